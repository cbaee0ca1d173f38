/* Matches PersistentVolumes with claims and derives the names of ephemeral claims and CSI
 * attachments, in one place because several components must agree on them. A volume fits by size,
 * class, volume mode and access modes; of equally small ones the first by name is chosen. */
#include "common/api/volumes.h"
#include <stdlib.h>
#include <stdio.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/api/node_selector.h"
#include "common/api/quantity.h"
#include "common/api/selector.h"
#include "common/tls/sha256.h"

static const char *annotation(const cJSON *o, const char *key)
{
    return json_map_str(json_path(o, "metadata.annotations"), key);
}

const char *volume_class(const cJSON *o, bool *given)
{
    const char *beta = annotation(o, "volume.beta.kubernetes.io/storage-class");
    const char *class = beta ? beta : json_str(o, "spec.storageClassName");
    if (given)
        *given = class != NULL;
    return class ? class : "";
}

bool claim_is_bound(const cJSON *claim)
{
    return *json_str_or(claim, "spec.volumeName", "") && annotation(claim, CLAIM_BIND_COMPLETED) != NULL;
}

bool volume_names_claim(const cJSON *volume, const cJSON *claim)
{
    const cJSON *ref = json_path(volume, "spec.claimRef");
    const char *uid = json_str_or(ref, "uid", "");
    return ref && strcmp(json_str_or(ref, "name", ""), json_str_or(claim, "metadata.name", "")) == 0 &&
           strcmp(json_str_or(ref, "namespace", ""), json_str_or(claim, "metadata.namespace", "")) == 0 &&
           (!*uid || strcmp(uid, json_str_or(claim, "metadata.uid", "")) == 0);
}

char *volume_claim_key(const cJSON *volume)
{
    const cJSON *ref = json_path(volume, "spec.claimRef");
    return ref ? mem_printf("%s/%s", json_str_or(ref, "namespace", ""), json_str_or(ref, "name", ""))
               : NULL;
}

bool volume_is_provisioned_by(const cJSON *volume, const char *provisioner)
{
    const char *creator = json_map_str(json_path(volume, "metadata.annotations"), VOLUME_PROVISIONED_BY);
    return creator && same_text(creator, provisioner);
}

bool volume_is_deleted_with_claim(const cJSON *volume, const char *provisioner)
{
    return volume_is_provisioned_by(volume, provisioner) && *json_str_or(volume, "spec.claimRef.uid", "") &&
           same_text(json_str_or(volume, "spec.persistentVolumeReclaimPolicy", ""), "Delete");
}

bool volume_is_bound_to(const cJSON *volume, const cJSON *claim)
{
    return volume_names_claim(volume, claim) && *json_str_or(volume, "spec.claimRef.uid", "");
}

static const char *find_mismatch(const cJSON *volume, const cJSON *claim, bool in_any_class)
{
    struct quantity has = {0}, wants = {0};
    quantity_parse(json_str_or(volume, "spec.capacity.storage", "0"), &has);
    quantity_parse(json_str_or(claim, "spec.resources.requests.storage", "0"), &wants);
    if (has.nano < wants.nano)
        return "requested PV is too small";
    if (!in_any_class && strcmp(volume_class(volume, NULL), volume_class(claim, NULL)) != 0)
        return "storageClassName does not match";
    if (strcmp(json_str_or(volume, "spec.volumeAttributesClassName", ""),
               json_str_or(claim, "spec.volumeAttributesClassName", "")) != 0)
        return "volumeAttributesClassName does not match";
    if (strcmp(json_str_or(volume, "spec.volumeMode", "Filesystem"), json_str_or(claim, "spec.volumeMode", "Filesystem")) != 0)
        return "incompatible volumeMode";
    const cJSON *m;
    cJSON_ArrayForEach(m, json_path(claim, "spec.accessModes"))
    {
        if (cJSON_IsString(m) && !json_has_str(json_path(volume, "spec.accessModes"), m->valuestring))
            return "incompatible accessMode";
    }
    return NULL;
}

const char *volume_mismatch(const cJSON *volume, const cJSON *claim)
{
    return find_mismatch(volume, claim, false);
}

struct kube_object *volume_best(const struct kube_object_list *volumes, const cJSON *claim, bool delayed,
                                bool (*usable)(void *ctx, const struct kube_object *volume), void *ctx)
{
    struct kube_object *best = NULL;
    struct quantity best_size = {0};
    const cJSON *selector_json = json_path(claim, "spec.selector");
    struct label_selector *selector = selector_json ? label_selector_from_json(selector_json, NULL) : NULL;
    for (size_t i = 0; i < volumes->count; i++) {
        struct kube_object *v = volumes->items[i];
        const char *phase = json_str_or(v->json, "status.phase", "");
        bool reserved = json_path(v->json, "spec.claimRef") != NULL;
        if ((reserved && !volume_names_claim(v->json, claim)) || json_str(v->json, "metadata.deletionTimestamp") ||
            find_mismatch(v->json, claim, reserved) || (usable && !usable(ctx, v)))
            continue;
        if (reserved) {
            best = v; /* made for this claim */
            break;
        }
        if (delayed || strcmp(phase, "Available") != 0 || (selector_json && !selector))
            continue;
        if (selector && !label_selector_matches(selector, json_path(v->json, "metadata.labels")))
            continue;
        struct quantity size = {0};
        quantity_parse(json_str_or(v->json, "spec.capacity.storage", "0"), &size);
        if (!best || size.nano < best_size.nano || (size.nano == best_size.nano && strcmp(v->name, best->name) < 0)) {
            best = v;
            best_size = size;
        }
    }
    label_selector_free(selector);
    return best;
}

bool volume_fits_node(const cJSON *volume, const cJSON *labels, const char *name)
{
    return node_selector_matches(json_path(volume, "spec.nodeAffinity.required"), labels, name);
}

/* --- of pods --- */

char *pod_volume_claim(const cJSON *pod, const cJSON *volume, bool *ephemeral)
{
    if (ephemeral)
        *ephemeral = false;
    const char *name = json_str(volume, "persistentVolumeClaim.claimName");
    if (name)
        return mem_strdup(name);
    if (!json_get(volume, "ephemeral"))
        return NULL;
    if (ephemeral)
        *ephemeral = true;
    return mem_printf("%s-%s", json_str_or(pod, "metadata.name", ""), json_str_or(volume, "name", ""));
}

bool claim_is_of_pod(const cJSON *claim, const cJSON *pod)
{
    const cJSON *ref;
    cJSON_ArrayForEach(ref, json_path(claim, "metadata.ownerReferences"))
    {
        if (json_bool(ref, "controller", false) &&
            strcmp(json_str_or(ref, "uid", ""), json_str_or(pod, "metadata.uid", "-")) == 0)
            return true;
    }
    return false;
}

/* --- of CSI drivers --- */

char *volume_attachment_name(const char *driver, const char *handle, const char *node)
{
    cleanup_free char *all = mem_printf("%s%s%s", handle, driver, node);
    cleanup_free char *hash = sha256_hex(all);
    return mem_printf("csi-%s", hash);
}

char *volume_unique_name(const char *driver, const char *handle)
{
    return mem_printf("kubernetes.io/csi/%s^%s", driver, handle);
}

bool storage_class_is_simulated(const cJSON *class)
{
    return strcmp(json_str_or(class, "provisioner", ""), SIMULATED_PROVISIONER) == 0;
}

cJSON *volume_for_claim(const cJSON *claim, const cJSON *class, const char *provisioner)
{
    cJSON *v = cJSON_CreateObject();
    cleanup_free char *name = mem_printf("pvc-%s", json_str_or(claim, "metadata.uid", ""));
    json_set_str(v, "apiVersion", "v1");
    json_set_str(v, "kind", "PersistentVolume");
    json_set_str(v, "metadata.name", name);
    json_map_set_str(json_ensure_object(v, "metadata.annotations"), VOLUME_PROVISIONED_BY,
                     provisioner);
    json_set_str(v, "spec.capacity.storage",
                 json_str_or(claim, "spec.resources.requests.storage", "0"));
    if (json_path(claim, "spec.accessModes"))
        json_set(v, "spec.accessModes", json_dup(json_path(claim, "spec.accessModes")));
    json_set_str(v, "spec.persistentVolumeReclaimPolicy",
                 json_str_or(class, "reclaimPolicy", "Delete"));
    if (json_get(class, "mountOptions"))
        json_set(v, "spec.mountOptions", json_dup(json_get(class, "mountOptions")));
    json_set_str(v, "spec.storageClassName", json_str(class, "metadata.name"));
    json_set_str(v, "spec.volumeMode", "Filesystem");
    cJSON *ref = json_ensure_object(v, "spec.claimRef");
    json_set_str(ref, "kind", "PersistentVolumeClaim");
    json_set_str(ref, "apiVersion", "v1");
    json_set_str(ref, "namespace", json_str(claim, "metadata.namespace"));
    json_set_str(ref, "name", json_str(claim, "metadata.name"));
    json_set_str(ref, "uid", json_str(claim, "metadata.uid"));
    json_set_str(ref, "resourceVersion", json_str(claim, "metadata.resourceVersion"));
    return v;
}

void volume_require_node_label(cJSON *volume, const char *key, const char *value)
{
    cJSON *term = cJSON_CreateObject(), *expression = cJSON_CreateObject();
    json_set_str(expression, "key", key);
    json_set_str(expression, "operator", "In");
    json_append_str(json_ensure_array(expression, "values"), value);
    cJSON_AddItemToArray(json_ensure_array(term, "matchExpressions"), expression);
    cJSON_AddItemToArray(json_ensure_array(volume, "spec.nodeAffinity.required.nodeSelectorTerms"),
                         term);
}
