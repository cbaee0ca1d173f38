/* Volumes, claims and classes of attributes in use do not go: their finalizer is taken away only
 * when nobody uses them. A bound claim also gets the condition Unused.
 * https://kubernetes.io/docs/concepts/storage/persistent-volumes/#storage-object-in-use-protection
 */
#include <stdlib.h>
#include <string.h>
#include "common/api/volumes.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/program/features.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/volumes/localvolumes.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define PVC_FINALIZER "kubernetes.io/pvc-protection"
#define VAC_FINALIZER "kubernetes.io/vac-protection"
#define CLAIM_INDEX   "claim"

enum { RECHECK_MS = 15000 };

struct protection {
    struct informer *objects, *pods;
    bool warned_of_role;
};

/* --- claims --- */

/* Only pods that have a node count: to others no kubelet gives a claim that is going. The claim of
 * an ephemeral volume goes with its pod, so a pod that has been shut down does not hold it. */
static bool pod_holds_claim(const cJSON *pod, const cJSON *claim)
{
    bool shut_down =
        meta_deleting(pod) && json_int(pod, "metadata.deletionGracePeriodSeconds", -1) == 0;
    const cJSON *volume;
    cJSON_ArrayForEach (volume, json_path(pod, "spec.volumes")) {
        bool ephemeral;
        cleanup_free char *name = pod_volume_claim(pod, volume, &ephemeral);
        if (name && !strcmp(name, meta_name(claim)) &&
            (!ephemeral || (!shut_down && claim_is_of_pod(claim, pod))))
            return *json_str_or(pod, "spec.nodeName", "");
    }
    return false;
}

/* The cache says no: does the API as well? */
static bool used_for_sure(struct controller *c, const struct kube_object *claim, bool *used,
                          struct error **err)
{
    cleanup_free char *path = kube_path_new("v1", "pods", claim->ns, NULL, NULL);
    cleanup_json cJSON *list = kube_get(c->client, path, err);
    const cJSON *pod;
    cJSON_ArrayForEach (pod, json_get(list, "items"))
        *used = *used || pod_holds_claim(pod, claim->json);
    if (*used) /* the cache may never see that pod */
        workqueue_add_after(c->queue, claim->key, RECHECK_MS);
    return list != NULL;
}

/* Here, pending pods count and finished ones do not (KEP-5541). */
static bool is_referenced(const struct protection *p, const char *key)
{
    cleanup_objects struct kube_object_list pods = {0};
    informer_by_index(p->pods, CLAIM_INDEX, key, &pods);
    for (size_t i = 0; i < pods.count; i++)
        if (!pod_terminal(pods.items[i]->json))
            return true;
    return false;
}

static bool sync_unused_condition(struct controller *c, const struct kube_object *claim, struct error **err)
{
    struct protection *p = c->state;
    /* A condition from before the version was lowered must not go stale: people delete by it. */
    bool is_wanted = feature_enabled(FEATURE_PersistentVolumeClaimUnusedSinceTime) ||
                     condition_of(claim->json, "Unused");
    if (!is_wanted || strcmp(json_str_or(claim->json, "status.phase", ""), "Bound") != 0)
        return true;
    bool used = is_referenced(p, claim->key);
    const char *status = used ? "False" : "True";
    if (condition_is(claim->json, "Unused", status))
        return true;
    cleanup_json cJSON *changed = json_dup(claim->json);
    condition_set(conditions_ensure(changed), "Unused", status, used ? "PodUsingPVC" : "NoPodsUsingPVC",
                  used ? "A pod is currently referencing this PVC"
                       : "No pods are currently referencing this PVC");
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = update_status(c->client, "v1", "persistentvolumeclaims", changed, &e);
    if (!kube_error_is(e, "Forbidden"))
        return write_settled(answer != NULL, &e, "NotFound", err);
    if (!p->warned_of_role) /* an older kube-apiserver's role for this controller lacks the right */
        log_warn("Cannot set the condition Unused of claims", "err", error_message(e));
    p->warned_of_role = true;
    return true;
}

static bool reconcile_claim(struct controller *c, const char *key, struct error **err)
{
    struct protection *p = c->state;
    cleanup_object struct kube_object *claim = informer_get(p->objects, key);
    if (!claim)
        return true;
    bool has = meta_has_finalizer(claim->json, PVC_FINALIZER), going = meta_deleting(claim->json);
    if (has == !going)
        return going || sync_unused_condition(c, claim, err);
    if (!going)
        return set_finalizer(c->client, "v1", "persistentvolumeclaims", claim->json, PVC_FINALIZER,
                             true, err);
    cleanup_objects struct kube_object_list users = {0};
    informer_by_index(p->pods, CLAIM_INDEX, key, &users);
    bool used = false;
    for (size_t i = 0; i < users.count && !used; i++)
        used = pod_holds_claim(users.items[i]->json, claim->json);
    if (!used && !used_for_sure(c, claim, &used, err))
        return false;
    if (used) {
        log_debug(2, "A claim that is to go is in use", "claim", key);
        return true; /* the pod's end brings us back */
    }
    return set_finalizer(c->client, "v1", "persistentvolumeclaims", claim->json, PVC_FINALIZER,
                         false, err);
}

static void enqueue_claim(void *ctx, const char *key)
{
    struct controller *c = ctx;
    workqueue_add(c->queue, key);
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    if (event != INFORMER_UPDATED || meta_deleting(new_object->json) ||
        pod_terminal(old->json) != pod_terminal(new_object->json))
        index_pod_claims((new_object ? new_object : old)->json, enqueue_claim, userdata);
}

static void setup_claims(struct controller *c)
{
    struct protection *p = mem_alloc(sizeof *p);
    c->state = p;
    p->objects = manager_informer(c->manager, "v1", "persistentvolumeclaims");
    p->pods = manager_informer(c->manager, "v1", "pods");
    manager_index(c->manager, p->pods, CLAIM_INDEX, index_pod_claims);
    informer_add_handler(p->objects, controller_enqueue_object, c);
    informer_add_handler(p->pods, on_pod, c);
}

/* --- volumes --- */

static bool reconcile_volume(struct controller *c, const char *key, struct error **err)
{
    struct protection *p = c->state;
    cleanup_object struct kube_object *volume = informer_get(p->objects, key);
    if (!volume)
        return true;
    bool has = meta_has_finalizer(volume->json, VOLUME_PROTECTION), going = meta_deleting(volume->json);
    if (has == !going || (going && !strcmp(json_str_or(volume->json, "status.phase", ""), "Bound")))
        return true;
    if (going && !strcmp(json_str_or(volume->json, "status.phase", ""), "Released") &&
        local_volume_is_deleted_with_claim(volume->json))
        return true; /* the binder removes the finalizer */
    return set_finalizer(c->client, "v1", "persistentvolumes", volume->json, VOLUME_PROTECTION,
                         !going, err);
}

static void setup_volumes(struct controller *c)
{
    struct protection *p = mem_alloc(sizeof *p);
    c->state = p;
    p->objects = manager_informer(c->manager, "v1", "persistentvolumes");
    informer_add_handler(p->objects, controller_enqueue_object, c);
}

/* --- VolumeAttributesClasses --- */

struct attributes {
    struct informer *classes, *claims, *volumes;
};

/* Where claims and volumes name one: as wanted, as it is, and as it is being changed to. */
static const char *const class_paths[] = {
    "spec.volumeAttributesClassName", "status.currentVolumeAttributesClassName",
    "status.modifyVolumeStatus.targetVolumeAttributesClassName"};

static bool names_class(const cJSON *user, const char *class)
{
    for (size_t i = 0; i < ARRAY_LEN(class_paths); i++)
        if (!strcmp(json_str_or(user, class_paths[i], ""), class))
            return true;
    return false;
}

static bool has_user(struct informer *users, const char *class)
{
    cleanup_objects struct kube_object_list all = {0};
    informer_list(users, &all);
    for (size_t i = 0; i < all.count; i++)
        if (names_class(all.items[i]->json, class))
            return true;
    return false;
}

/* False if a user is found, or if the list fails. */
static bool is_unused_now(struct controller *c, const char *resource, const char *class,
                          struct error **err)
{
    cleanup_free char *path = kube_path_new("v1", resource, NULL, NULL, NULL);
    cleanup_json cJSON *list = kube_get(c->client, path, err);
    const cJSON *user;
    cJSON_ArrayForEach (user, json_get(list, "items"))
        if (names_class(user, class))
            return false;
    return list != NULL;
}

static bool reconcile_class(struct controller *c, const char *key, struct error **err)
{
    struct attributes *s = c->state;
    cleanup_object struct kube_object *class = informer_get(s->classes, key);
    if (!class)
        return true;
    bool has = meta_has_finalizer(class->json, VAC_FINALIZER), going = meta_deleting(class->json);
    if (has == !going || (going && (has_user(s->claims, key) || has_user(s->volumes, key))))
        return true;
    if (going && !(is_unused_now(c, "persistentvolumeclaims", key, err) &&
                   is_unused_now(c, "persistentvolumes", key, err)))
        return false;
    return set_finalizer(c->client, "storage.k8s.io/v1", "volumeattributesclasses", class->json,
                         VAC_FINALIZER, !going, err);
}

/* Who has let go of a class may have been its last user. */
static void on_class_user(void *userdata, enum informer_event event, const struct kube_object *old,
                          const struct kube_object *new_object)
{
    struct controller *c = userdata;
    for (size_t i = 0; event != INFORMER_ADDED && i < ARRAY_LEN(class_paths); i++) {
        const char *class = json_str_or(old->json, class_paths[i], "");
        if (*class && !(new_object && names_class(new_object->json, class)))
            workqueue_add(c->queue, class);
    }
}

static void setup_classes(struct controller *c)
{
    struct attributes *s = mem_alloc(sizeof *s);
    c->state = s;
    s->classes = manager_informer(c->manager, "storage.k8s.io/v1", "volumeattributesclasses");
    s->claims = manager_informer(c->manager, "v1", "persistentvolumeclaims");
    s->volumes = manager_informer(c->manager, "v1", "persistentvolumes");
    informer_add_handler(s->classes, controller_enqueue_object, c);
    informer_add_handler(s->claims, on_class_user, c);
    informer_add_handler(s->volumes, on_class_user, c);
}

const struct controller_type pvc_protection_controller = {
    .name = "persistentvolumeclaim-protection-controller",
    .queue = "pvcprotection",
    .workers = 1,
    .setup = setup_claims,
    .reconcile = reconcile_claim,
    .free_state = controller_free_state};
const struct controller_type pv_protection_controller = {
    .name = "persistentvolume-protection-controller",
    .queue = "pvprotection",
    .workers = 1,
    .setup = setup_volumes,
    .reconcile = reconcile_volume,
    .free_state = controller_free_state};
const struct controller_type vac_protection_controller = {
    .name = "volumeattributesclass-protection-controller",
    .queue = "vacprotection",
    .workers = 1,
    .setup = setup_classes,
    .reconcile = reconcile_class,
    .free_state = controller_free_state};
