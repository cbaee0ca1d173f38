/* The admission plug-ins DefaultStorageClass, DefaultIngressClass, RuntimeClass and
 * PersistentVolumeClaimResize: what a class means for the objects that name it, or name none. Of
 * several default classes the newest wins. Also StorageObjectInUseProtection, which puts its
 * finalizer on new volumes and claims. */
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/storage/cacher.h"
#include "apiserver/storage/packed.h"
#include "common/api/volumes.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/quantity.h"

/* --- the default of several classes --- */

struct search {
    const char *const *annotations; /* one of them says "true" */
    cJSON *best;
};

/* The newest one; of two of the same age, the first by name. */
static bool is_better(const cJSON *a, const cJSON *b)
{
    if (storage_class_is_simulated(a) != storage_class_is_simulated(b))
        return storage_class_is_simulated(b);
    int age = strcmp(json_str_or(a, "metadata.creationTimestamp", ""),
                     json_str_or(b, "metadata.creationTimestamp", ""));
    return age ? age > 0
               : strcmp(json_str_or(a, "metadata.name", ""), json_str_or(b, "metadata.name", "")) <
                     0;
}

static bool consider_default_class(void *ctx, const cJSON *class)
{
    struct search *s = ctx;
    const cJSON *annotations = json_path(class, "metadata.annotations");
    for (const char *const *a = s->annotations; *a; a++) {
        const char *value = json_map_str(annotations, *a);
        if (!value || strcmp(value, "true") != 0)
            continue;
        if (!s->best || is_better(class, s->best)) {
            json_cleanup(&s->best);
            s->best = json_dup(class);
        }
        break;
    }
    return true;
}

/* A test on simulated nodes may bring volumes without a class, which a claim with one cannot have. */
static bool awaits_own_volume(const struct admission_request *a, const cJSON *claim)
{
    if (json_str(claim, "spec.volumeName") || json_path(claim, "spec.selector"))
        return true;
    bool found = false;
    storage_catch_up(a->storage, NULL); /* the volume may come just before its claim */
    cleanup_buf struct buf unpacked = {0};
    cleanup_cache_walk struct cache_walk walk;
    cache_walk_start(&walk, storage_cache(a->storage, resource_find("", "v1", "persistentvolumes")));
    for (const struct stored *s; !found && (s = cache_walk_next(&walk));) {
        const char *text = stored_text(s, &unpacked);
        cleanup_json cJSON *volume = memmem(text, s->len, SIMULATED_PROVISIONER, strlen(SIMULATED_PROVISIONER)) ? NULL : json_parse(text, s->len, NULL);
        found = volume && !*volume_class(volume, NULL) && !json_str(volume, "spec.claimRef.uid");
    }
    return found;
}

static void set_default(const struct admission_request *a, cJSON *object, const char *path, const char *group,
                        const char *plural, const char *const *annotations)
{
    struct search s = {.annotations = annotations};
    admission_each(a->storage, group, plural, "", consider_default_class, &s);
    if (s.best && !(storage_class_is_simulated(s.best) && awaits_own_volume(a, object)))
        json_set_str(object, path, json_str(s.best, "metadata.name"));
    json_cleanup(&s.best);
}

static bool has_annotation(const cJSON *object, const char *key)
{
    return json_map_str(json_path(object, "metadata.annotations"), key) != NULL;
}

bool default_storage_class_mutate(struct admission_request *a, struct error **err)
{
    (void)err;
    cJSON *claim = a->object;
    static const char *const annotations[] = {"storageclass.kubernetes.io/is-default-class",
                                              "storageclass.beta.kubernetes.io/is-default-class",
                                              NULL};
    /* "" is a choice, too: none. */
    if (!json_path(claim, "spec.storageClassName") &&
        !has_annotation(claim, "volume.beta.kubernetes.io/storage-class"))
        set_default(a, claim, "spec.storageClassName", "storage.k8s.io", "storageclasses",
                    annotations);
    return true;
}

bool default_ingress_class_mutate(struct admission_request *a, struct error **err)
{
    (void)err;
    cJSON *ingress = a->object;
    static const char *const annotations[] = {"ingressclass.kubernetes.io/is-default-class", NULL};
    if (!json_path(ingress, "spec.ingressClassName") &&
        !has_annotation(ingress, "kubernetes.io/ingress.class"))
        set_default(a, ingress, "spec.ingressClassName", "networking.k8s.io", "ingressclasses",
                    annotations);
    return true;
}

/* --- StorageObjectInUseProtection: its controllers take the finalizer away --- */

static void ensure_finalizer(cJSON *object, const char *finalizer)
{
    cJSON *list = json_ensure_array(object, "metadata.finalizers");
    const cJSON *f;
    cJSON_ArrayForEach(f, list)
    {
        if (cJSON_IsString(f) && !strcmp(f->valuestring, finalizer))
            return;
    }
    cJSON_AddItemToArray(list, cJSON_CreateString(finalizer));
}

bool storage_object_protection_mutate(struct admission_request *a, struct error **err)
{
    (void)err;
    bool is_class = strcmp(a->r->kind, "VolumeAttributesClass") == 0;
    ensure_finalizer(a->object, is_class           ? "kubernetes.io/vac-protection"
                                : a->r->namespaced ? "kubernetes.io/pvc-protection"
                                                   : "kubernetes.io/pv-protection");
    return true;
}

/* --- RuntimeClass --- */

static bool refuse(const struct admission_request *a, struct error **err, char *why_taken)
{
    admission_refuse(a, why_taken, err);
    free(why_taken);
    return false;
}

static bool merge_selector(const struct admission_request *a, cJSON *pod, const cJSON *class, struct error **err)
{
    const cJSON *wanted;
    cJSON_ArrayForEach(wanted, json_path(class, "scheduling.nodeSelector"))
    {
        const char *has = json_map_str(json_path(pod, "spec.nodeSelector"), wanted->string);
        if (has && strcmp(has, cJSON_GetStringValue(wanted)) != 0)
            return refuse(a, err,
                          mem_printf("conflict: runtimeClass.scheduling.nodeSelector[%s] = %s; "
                                     "pod.spec.nodeSelector[%s] = %s",
                                     wanted->string, cJSON_GetStringValue(wanted), wanted->string,
                                     has));
        json_map_set(json_ensure_object(pod, "spec.nodeSelector"), wanted->string,
                     json_dup(wanted));
    }
    return true;
}

static void merge_tolerations(cJSON *pod, const cJSON *class)
{
    const cJSON *wanted, *has;
    cJSON_ArrayForEach(wanted, json_path(class, "scheduling.tolerations"))
    {
        cJSON *list = json_ensure_array(pod, "spec.tolerations");
        bool present = false;
        cJSON_ArrayForEach(has, list)
        {
            present |= json_equal(has, wanted);
        }
        if (!present)
            cJSON_AddItemToArray(list, json_dup(wanted));
    }
}

bool runtime_class_mutate(struct admission_request *a, struct error **err)
{
    cJSON *pod = a->object;
    const char *name = json_str_or(pod, "spec.runtimeClassName", "");
    const cJSON *said = json_path(pod, "spec.overhead");
    cleanup_json cJSON *class = NULL;
    if (*name) {
        struct error *why = NULL;
        cleanup_stored struct stored *s = storage_seen(
            a->storage, resource_find("node.k8s.io", "v1", "runtimeclasses"), "", name, &why);
        class = s ? json_parse(s->json, s->len, NULL) : NULL;
        bool missing = why && why->code == 404;
        if (why && !missing) {
            error_move(err, why);
            return false;
        }
        error_free(why);
        if (!class)
            return refuse(a, err,
                          mem_printf("pod rejected: RuntimeClass \"%s\" not found", name));
        if (!merge_selector(a, pod, class, err))
            return false;
        merge_tolerations(pod, class);
    }
    const cJSON *overhead = json_path(class, "overhead.podFixed");
    if (said && said->child && !json_equal(said, overhead))
        return refuse(a, err,
                      mem_strdup(overhead
                                     ? "pod rejected: Pod's Overhead doesn't match RuntimeClass's "
                                       "defined Overhead"
                                     : "pod rejected: Pod Overhead set without corresponding "
                                       "RuntimeClass defined Overhead"));
    if (overhead && overhead->child)
        json_set(pod, "spec.overhead", json_dup(overhead));
    return true;
}

/* --- PersistentVolumeClaimResize --- */

static int64_t size_of(const cJSON *claim)
{
    return quantity_text_value(json_str(claim, "spec.resources.requests.storage"));
}

bool claim_resize_validate(struct admission_request *a, struct error **err)
{
    const cJSON *claim = a->object, *old = a->old;
    if (size_of(claim) <= size_of(old))
        return true;
    if (strcmp(json_str_or(old, "status.phase", ""), "Bound") != 0)
        return refuse(a, err,
                      mem_strdup("Only bound persistent volume claims can be expanded"));
    const char *name = json_str_or(old, "spec.storageClassName", "");
    cleanup_stored struct stored *s =
        *name ? storage_get(a->storage,
                            resource_find("storage.k8s.io", "v1", "storageclasses"), "", name, NULL)
              : NULL;
    cleanup_json cJSON *class = s ? json_parse(s->json, s->len, NULL) : NULL;
    if (json_bool(class, "allowVolumeExpansion", false))
        return true;
    return refuse(a, err,
                  mem_strdup("only dynamically provisioned pvc can be resized and the storageclass "
                             "that provisions the pvc must support resize"));
}
