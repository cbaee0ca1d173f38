/* Binds PersistentVolumeClaims to PersistentVolumes, has volumes provisioned, and reclaims those
 * whose claim is gone. One worker does all of it: two claims never look at the same free volume at
 * the same time.
 * https://kubernetes.io/docs/concepts/storage/persistent-volumes/#lifecycle-of-a-volume-and-claim
 */
#include <stdlib.h>
#include <string.h>
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/api/improvement.h"
#include "common/api/quantity.h"
#include "common/api/volumes.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/volumes/localvolumes.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

enum {
    LOOK_AGAIN_MS = 15000
}; /* Kubernetes' --pvclaimbinder-sync-period: tells again why a claim waits */

struct binder {
    struct informer *claims, *volumes, *classes, *nodes, *pods;
    struct recorder *recorder;
};

#define CLAIM_KEY  "claim/"
#define VOLUME_KEY "volume/"
#define BY_VOLUME  "volume" /* index of claims */
#define BY_CLAIM   "claim"  /* index of volumes */
#define BUILT_IN   "kubernetes.io/" /* prefix of the provisioners in Kubernetes itself */

static void enqueue_with_kind(struct controller *c, const char *kind, const char *key)
{
    cleanup_free char *text = mem_printf("%s%s", kind, key);
    workqueue_add(c->queue, text);
}

/* Replaces an object by what the API made of it. */
static bool replace_by_answer(cJSON **object, cJSON *answer)
{
    if (!answer)
        return false;
    cJSON_Delete(*object);
    *object = answer;
    return true;
}

static void report_improvement(struct controller *c, const cJSON *object, const char *message)
{
    struct binder *s = c->state;
    recorder_event(s->recorder, object, "Warning", REASON_DIFFERS_FROM_KUBERNETES, "%s", message);
}

static bool has_policy(const cJSON *volume, const char *policy)
{
    return same_text(json_str_or(volume, "spec.persistentVolumeReclaimPolicy", "Retain"), policy);
}

static const char *claim_phase(const cJSON *o)
{
    return json_str_or(o, "status.phase", "");
}

/* --- phases --- */

/* The add-on of kind's nodes creates hostPath volumes, and enlarges them when their claim asks. */
static bool is_of_local_path_addon(const cJSON *volume)
{
    return volume_is_provisioned_by(volume, LOCAL_PATH_ADDON);
}

/* A bound claim keeps its capacity, unless it has asked for more and its volume is a local
 * directory, which needs no step on the node. */
static void set_claim_capacity(cJSON *claim, const cJSON *volume, bool becomes_bound)
{
    bool wants_more = quantity_text_value(json_str(claim, "spec.resources.requests.storage")) >
                      quantity_text_value(json_str(claim, "status.capacity.storage"));
    bool is_directory = json_path(volume, "spec.local") || is_of_local_path_addon(volume);
    if (becomes_bound || (wants_more && is_directory))
        json_set(claim, "status.capacity", json_dup(json_path(volume, "spec.capacity")));
    const char *before_resize = meta_annotation(volume, PRE_RESIZE_CAPACITY);
    struct quantity parsed;
    if (becomes_bound && before_resize && quantity_parse(before_resize, &parsed))
        json_set_str(claim, "status.capacity.storage", before_resize);
}

static bool set_claim_status(struct controller *c, cJSON **claim, const char *phase,
                             const cJSON *volume, struct error **err)
{
    cleanup_json cJSON *changed = json_dup(*claim);
    json_set_str(changed, "status.phase", phase);
    if (volume) {
        json_set(changed, "status.accessModes", json_dup(json_path(volume, "spec.accessModes")));
        set_claim_capacity(changed, volume, strcmp(claim_phase(*claim), phase) != 0);
        if (same_text(claim_phase(*claim), phase) && !local_volume_is_ours(volume) &&
            !is_of_local_path_addon(volume) && !json_equal_at(changed, *claim, "status.capacity"))
            report_improvement(c, *claim,
                               "The claim has its local volume's new size. In Kubernetes it gets "
                               "that size when a kubelet mounts the volume.");
        /* From then on the driver's resizer tells which class the volume has. */
        if (!one_of(claim_phase(*claim), "Bound,Lost"))
            json_set_str(changed, "status.currentVolumeAttributesClassName",
                         json_str(volume, "spec.volumeAttributesClassName"));
    } else {
        json_remove(changed, "status.currentVolumeAttributesClassName");
        json_remove(changed, "status.accessModes");
        json_remove(changed, "status.capacity");
    }
    return json_equal(changed, *claim) ||
           replace_by_answer(
               claim, update_status(c->client, "v1", "persistentvolumeclaims", changed, err));
}

static bool set_volume_phase(struct controller *c, cJSON **volume, const char *phase,
                             const char *message, struct error **err)
{
    if (strcmp(claim_phase(*volume), phase) == 0 &&
        strcmp(json_str_or(*volume, "status.message", ""), message) == 0)
        return true;
    cleanup_json cJSON *changed = json_dup(*volume);
    if (strcmp(claim_phase(*volume), phase) != 0) {
        char now[40];
        json_set_str(changed, "status.lastPhaseTransitionTime", time_now_text(now));
    }
    json_set_str(changed, "status.phase", phase);
    json_set_str(changed, "status.message", *message ? message : NULL);
    return replace_by_answer(volume,
                             update_status(c->client, "v1", "persistentvolumes", changed, err));
}

/* --- binding: the volume names the claim first, so that a crash half-way is found and finished ---
 */

/* A volume that is given to a claim which has just been deleted, or bound elsewhere, is released
 * next, and may be deleted with its data. So the claim must be as the cache shows it. */
static bool is_claim_current(struct controller *c, const cJSON *claim, struct error **err)
{
    cleanup_free char *path = object_path("v1", "persistentvolumeclaims", claim);
    cleanup_json cJSON *live = NULL;
    return read_live(c->client, path, meta_uid(claim), &live, err) && live &&
           meta_version(live) == meta_version(claim);
}

static bool name_claim(struct controller *c, cJSON **volume, const cJSON *claim, struct error **err)
{
    if (volume_is_bound_to(*volume, claim))
        return true;
    if (!is_claim_current(c, claim, err))
        return false;
    cleanup_json cJSON *changed = json_dup(*volume);
    if (!json_path(changed, "spec.claimRef"))
        meta_set_annotation(changed, BOUND_BY_CONTROLLER, "yes");
    cJSON *ref = cJSON_CreateObject();
    json_set_str(ref, "kind", "PersistentVolumeClaim");
    json_set_str(ref, "namespace", meta_ns(claim));
    json_set_str(ref, "name", meta_name(claim));
    json_set_str(ref, "uid", meta_uid(claim));
    json_set_str(ref, "apiVersion", "v1");
    json_set_str(ref, "resourceVersion", json_str(claim, "metadata.resourceVersion"));
    json_set(changed, "spec.claimRef", ref);
    return replace_by_answer(volume,
                             update_object(c->client, "v1", "persistentvolumes", changed, err));
}

static bool name_volume(struct controller *c, cJSON **claim, const cJSON *volume,
                        struct error **err)
{
    bool named = *json_str_or(*claim, "spec.volumeName", "") != 0;
    if (named && claim_is_bound(*claim))
        return true;
    cleanup_json cJSON *changed = json_dup(*claim);
    if (!named) {
        json_set_str(changed, "spec.volumeName", meta_name(volume));
        meta_set_annotation(changed, BOUND_BY_CONTROLLER, "yes");
    }
    meta_set_annotation(changed, CLAIM_BIND_COMPLETED, "yes");
    return replace_by_answer(
        claim, update_object(c->client, "v1", "persistentvolumeclaims", changed, err));
}

static bool bind_claim_to_volume(struct controller *c, cJSON **volume, cJSON **claim,
                                 struct error **err)
{
    if (meta_deleting(*claim) && !claim_is_bound(*claim) && !volume_is_bound_to(*volume, *claim) &&
        !has_policy(*volume, "Retain")) {
        report_improvement(c, *claim,
                           "Not binding a claim that is being deleted. Kubernetes would bind it, "
                           "and then delete the volume's data.");
        return true;
    }
    return name_claim(c, volume, *claim, err) && set_volume_phase(c, volume, "Bound", "", err) &&
           name_volume(c, claim, *volume, err) && set_claim_status(c, claim, "Bound", *volume, err);
}

/* --- claims without a volume --- */

static struct kube_object *class_of(struct binder *s, const cJSON *claim)
{
    const char *name = volume_class(claim, NULL);
    return *name ? informer_get(s->classes, name) : NULL;
}

static bool class_is_default(const cJSON *class)
{
    const char *a = meta_annotation(class, CLASS_IS_DEFAULT);
    const char *beta = meta_annotation(class, "storageclass.beta.kubernetes.io/is-default-class");
    return (a && strcmp(a, "true") == 0) || (beta && strcmp(beta, "true") == 0);
}

/* A claim made before there was a default class gets it now; of several, the newest. */
static bool give_default_class(struct controller *c, cJSON **claim, struct error **err)
{
    struct binder *s = c->state;
    cleanup_objects struct kube_object_list classes = {0};
    informer_list(s->classes, &classes);
    const struct kube_object *best = NULL;
    for (size_t i = 0; i < classes.count; i++) {
        const struct kube_object *o = classes.items[i];
        if (!class_is_default(o->json) || storage_class_is_simulated(o->json)) /* admission decides on that one */
            continue;
        int64_t newer = best ? meta_created(o->json) - meta_created(best->json) : 1;
        if (newer > 0 || (newer == 0 && strcmp(o->name, best->name) < 0))
            best = o;
    }
    if (!best)
        return true;
    cleanup_json cJSON *changed = json_dup(*claim);
    json_set_str(changed, "spec.storageClassName", best->name);
    return replace_by_answer(
        claim, update_object(c->client, "v1", "persistentvolumeclaims", changed, err));
}

static void report_waiting_for_pod(struct binder *s, const cJSON *claim)
{
    cleanup_free char *key = mem_printf("%s/%s", meta_ns(claim), meta_name(claim));
    cleanup_objects struct kube_object_list pods = {0};
    informer_by_index(s->pods, "claim", key, &pods);
    cleanup_buf struct buf names = {0};
    int count = 0;
    for (size_t i = 0; i < pods.count; i++)
        if (!*json_str_or(pods.items[i]->json, "spec.nodeName", "") && !pod_terminal(pods.items[i]->json))
            buf_printf(&names, "%s%s", count++ ? "," : "", pods.items[i]->name);
    if (count)
        recorder_event(s->recorder, claim, "Normal", "WaitForPodScheduled",
                       "waiting for pod%s %s to be scheduled", count > 1 ? "s" : "", buf_str(&names));
    else
        recorder_event(s->recorder, claim, "Normal", "WaitForFirstConsumer",
                       "waiting for first consumer to be created before binding");
}

static bool provision_volume(struct controller *c, cJSON **claim, const cJSON *class,
                             const char *class_name, struct error **err)
{
    struct binder *s = c->state;
    if (manager_config(c->manager)->without_provisioning)
        return true;
    if (!class) {
        recorder_event(s->recorder, *claim, "Warning", "ProvisioningFailed",
                       "storageclass.storage.k8s.io \"%s\" not found", class_name);
        return true;
    }
    const char *provisioner = json_str_or(class, "provisioner", "");
    if (text_after(provisioner, BUILT_IN)) {
        recorder_event(s->recorder, *claim, "Warning", "ProvisioningFailed",
                       "no volume plugin matched name: %s", provisioner);
        return true;
    }
    const char *told = meta_annotation(*claim, CLAIM_PROVISIONER);
    if (!told || strcmp(told, provisioner) != 0) {
        cleanup_json cJSON *changed = json_dup(*claim);
        meta_set_annotation(changed, CLAIM_PROVISIONER, provisioner);
        meta_set_annotation(changed, "volume.beta.kubernetes.io/storage-provisioner", provisioner);
        if (!replace_by_answer(
                claim, update_object(c->client, "v1", "persistentvolumeclaims", changed, err)))
            return false;
    }
    if (strcmp(provisioner, LOCAL_PROVISIONER) != 0) {
        recorder_event(s->recorder, *claim, "Normal", "ExternalProvisioning",
                       "Waiting for a volume to be created either by the external provisioner '%s' "
                       "or manually by the "
                       "system administrator. If volume creation is delayed, please verify that "
                       "the provisioner is "
                       "running and correctly registered.",
                       provisioner);
        return true;
    }
    return meta_deleting(*claim) ||
           local_volume_provision(c->client, s->recorder, s->nodes, s->volumes, claim, class, err);
}

/* The key of a bound claim that names a volume, or NULL. The caller frees it. */
static char *bound_claim_naming(struct binder *s, const char *volume)
{
    cleanup_objects struct kube_object_list claims = {0};
    informer_by_index(s->claims, BY_VOLUME, volume, &claims);
    for (size_t i = 0; i < claims.count; i++)
        if (claim_is_bound(claims.items[i]->json) && !meta_deleting(claims.items[i]->json))
            return mem_strdup(claims.items[i]->key);
    return NULL;
}

struct volume_search {
    struct binder *binder;
    int most_modes;
};

/* A volume that was created again still holds the data of its Lost claim. */
static bool is_candidate(void *context, const struct kube_object *volume)
{
    const struct volume_search *search = context;
    if (cJSON_GetArraySize(json_path(volume->json, "spec.accessModes")) > search->most_modes)
        return false;
    cleanup_free char *owner = bound_claim_naming(search->binder, volume->name);
    return !owner;
}

/* The volume that is reserved for the claim, or else, unless it waits for its pod, the smallest of
 * those with the fewest access modes. The caller frees it. */
static cJSON *find_volume(struct controller *c, const cJSON *claim, bool delayed)
{
    enum { ACCESS_MODES = 4 };
    struct binder *s = c->state;
    cleanup_free char *key = mem_printf("%s/%s", meta_ns(claim), meta_name(claim));
    cleanup_objects struct kube_object_list reserved = {0}, unclaimed = {0};
    informer_by_index(s->volumes, BY_CLAIM, key, &reserved);
    const struct kube_object *best = volume_best(&reserved, claim, true, NULL, NULL);
    int most_modes = best ? cJSON_GetArraySize(json_path(best->json, "spec.accessModes")) - 1 : ACCESS_MODES;
    if (!delayed && most_modes > 0)
        informer_by_index(s->volumes, BY_CLAIM, "", &unclaimed);
    const struct kube_object *free_one = NULL;
    for (struct volume_search search = {s, 1}; !free_one && search.most_modes <= most_modes;
         search.most_modes++)
        free_one = volume_best(&unclaimed, claim, false, is_candidate, &search);
    if (best && free_one)
        report_improvement(c, claim,
                           "Binding the volume that is reserved for this claim. Kubernetes would "
                           "bind a free volume that has fewer access modes.");
    return best || free_one ? json_dup((best ? best : free_one)->json) : NULL;
}

static bool sync_unbound(struct controller *c, cJSON **claim, struct error **err)
{
    struct binder *s = c->state;
    bool given;
    const char *class_name = volume_class(*claim, &given);
    cleanup_object struct kube_object *class = class_of(s, *claim);
    bool delayed = class && strcmp(json_str_or(class->json, "volumeBindingMode", ""),
                                   "WaitForFirstConsumer") == 0;
    cleanup_json cJSON *volume = find_volume(c, *claim, delayed);
    if (volume)
        return bind_claim_to_volume(c, &volume, claim, err);
    if (!given && !give_default_class(c, claim, err))
        return false;
    if (!given && *volume_class(*claim, NULL))
        return true; /* the change queues it again */
    if (delayed && !meta_annotation(*claim, CLAIM_SELECTED_NODE)) {
        report_waiting_for_pod(s, *claim);
    } else if (*class_name) {
        if (!provision_volume(c, claim, class ? class->json : NULL, class_name, err))
            return false;
    } else {
        recorder_event(
            s->recorder, *claim, "Normal", "FailedBinding",
            "no persistent volumes available for this claim and no storage class is set");
    }
    return set_claim_status(c, claim, "Pending", NULL, err);
}

/* The claim wants a certain volume. */
static bool sync_named(struct controller *c, cJSON **claim, struct error **err)
{
    struct binder *s = c->state;
    const char *name = json_str_or(*claim, "spec.volumeName", "");
    cleanup_object struct kube_object *cached = informer_get(s->volumes, name);
    if (!cached)
        return set_claim_status(c, claim, "Pending", NULL, err); /* it may come yet */
    cleanup_json cJSON *volume = json_dup(cached->json);
    if (!json_path(volume, "spec.claimRef")) {
        cleanup_free char *owner = bound_claim_naming(s, name);
        cleanup_free char *deleted = mem_printf("the volume is marked for deletion \"%s\"", name);
        const char *why = meta_deleting(volume) ? deleted
                          : owner               ? "a bound claim names it"
                                                : volume_mismatch(volume, *claim);
        if (!why)
            return bind_claim_to_volume(c, &volume, claim, err);
        recorder_event(s->recorder, *claim, "Warning", "VolumeMismatch",
                       "Cannot bind to requested volume \"%s\": %s", name, why);
    } else if (volume_names_claim(volume, *claim)) {
        return bind_claim_to_volume(c, &volume, claim, err);
    } else {
        recorder_event(s->recorder, *claim, "Warning", "FailedBinding",
                       "volume \"%s\" already bound to a different claim.", name);
    }
    return set_claim_status(c, claim, "Pending", NULL, err);
}

/* --- bound claims --- */

static bool mark_claim_lost(struct controller *c, cJSON **claim, const char *reason,
                            const char *message, struct error **err)
{
    struct binder *s = c->state;
    if (strcmp(claim_phase(*claim), "Lost") != 0)
        recorder_event(s->recorder, *claim, "Warning", reason, "%s", message);
    return set_claim_status(c, claim, "Lost", NULL, err);
}

static bool sync_bound(struct controller *c, cJSON **claim, struct error **err)
{
    struct binder *s = c->state;
    const char *name = json_str_or(*claim, "spec.volumeName", "");
    if (!*name)
        return mark_claim_lost(
            c, claim, "ClaimLost",
            "Bound claim has lost reference to PersistentVolume. Data on the volume is lost!", err);
    cleanup_object struct kube_object *cached = informer_get(s->volumes, name);
    cleanup_free char *path = kube_path_new("v1", "persistentvolumes", NULL, name, NULL);
    cleanup_json cJSON *volume = NULL;
    if (cached && volume_is_bound_to(cached->json, *claim))
        volume = json_dup(cached->json);
    else if (!read_live(c->client, path, NULL, &volume, err))
        return false;
    if (!volume)
        return mark_claim_lost(
            c, claim, "ClaimLost",
            "Bound claim has lost its PersistentVolume. Data on the volume is lost!", err);
    if (json_path(volume, "spec.claimRef") && !volume_names_claim(volume, *claim))
        return mark_claim_lost(
            c, claim, "ClaimMisbound",
            "Two claims are bound to the same volume, this one is bound incorrectly", err);
    if (json_path(volume, "spec.claimRef") && !volume_is_bound_to(volume, *claim))
        report_improvement(c, *claim,
                           "Binding the claim again to its volume, which names it without a UID. "
                           "Kubernetes would mark the claim Lost.");
    return bind_claim_to_volume(c, &volume, claim, err);
}

static bool sync_claim(struct controller *c, const char *key, struct error **err)
{
    struct binder *s = c->state;
    cleanup_object struct kube_object *cached = informer_get(s->claims, key);
    if (!cached)
        return true;
    cleanup_json cJSON *claim = json_dup(cached->json);
    if (meta_annotation(claim, CLAIM_BIND_COMPLETED))
        return sync_bound(c, &claim, err);
    bool ok = *json_str_or(claim, "spec.volumeName", "") ? sync_named(c, &claim, err)
                                                         : sync_unbound(c, &claim, err);
    if (ok && !claim_is_bound(claim)) {
        cleanup_free char *again = mem_printf(CLAIM_KEY "%s", key);
        workqueue_add_after(c->queue, again, LOOK_AGAIN_MS);
    }
    return ok;
}

/* --- volumes --- */

static bool fail_volume(struct controller *c, cJSON **volume, const char *reason, const char *message,
                        struct error **err)
{
    struct binder *s = c->state;
    if (same_text(claim_phase(*volume), "Failed"))
        return true;
    recorder_event(s->recorder, *volume, "Warning", reason, "%s", message);
    return set_volume_phase(c, volume, "Failed", message, err);
}

/* The caller frees it. */
static char *why_not_deletable(struct controller *c, const cJSON *volume)
{
    const char *provisioner = meta_annotation(volume, VOLUME_PROVISIONED_BY);
    const char *path = json_str(volume, "spec.hostPath.path");
    if (provisioner)
        return mem_printf("no volume plugin matched name: %s", provisioner);
    if (path && !strstr(path, "/tmp/"))
        return mem_printf("host_path deleter only supports /tmp/.+ but received provided %s", path);
    if (path)
        report_improvement(c, volume,
                           "Keeping the volume. Kubernetes would delete it, and remove its path on "
                           "the controller-manager's machine.");
    return mem_printf("error getting deleter volume plugin for volume \"%s\": %s", meta_name(volume),
                      json_path(volume, "spec.nfs") || path
                          ? "no deletable volume plugin matched" : "no volume plugin matched");
}

static bool reclaim_volume(struct controller *c, cJSON **volume, struct error **err)
{
    struct binder *s = c->state;
    if (has_policy(*volume, "Recycle")) {
        if (!json_path(*volume, "spec.hostPath") && !json_path(*volume, "spec.nfs"))
            return fail_volume(c, volume, "VolumeFailedRecycle", "No recycler plugin found for the volume!", err);
        report_improvement(c, *volume, "Keeping the volume's files. Kubernetes would run a pod that deletes them.");
    }
    if (!has_policy(*volume, "Delete"))
        return true; /* its data is the administrator's business */
    if (local_volume_is_ours(*volume))
        return local_volume_delete(c->client, s->recorder, s->nodes, *volume, err);
    const char *provisioner = meta_annotation(*volume, VOLUME_PROVISIONED_BY);
    if (json_path(*volume, "spec.csi") || (provisioner && !text_after(provisioner, BUILT_IN)))
        return true; /* its own provisioner does that */
    cleanup_free char *message = why_not_deletable(c, *volume);
    return fail_volume(c, volume, "VolumeFailedDelete", message, err);
}

/* The status is written on the version whose claimRef was checked. */
static bool release_volume(struct controller *c, cJSON **volume, struct error **err)
{
    return (one_of(claim_phase(*volume), "Released,Failed") ||
            set_volume_phase(c, volume, "Released", "", err)) &&
           reclaim_volume(c, volume, err);
}

/* The claim that a volume is bound to, or NULL if the API server says that it is gone. */
static bool find_claim(struct controller *c, const cJSON *ref, cJSON **claim, struct error **err)
{
    struct binder *s = c->state;
    const char *ns = json_str_or(ref, "namespace", ""), *name = json_str_or(ref, "name", "");
    const char *uid = json_str_or(ref, "uid", "");
    cleanup_object struct kube_object *cached = informer_get_ns(s->claims, ns, name);
    if (cached && same_text(cached->uid, uid)) {
        *claim = json_dup(cached->json);
        return true;
    }
    if (!*ns || !*name) {
        error_setf(err, "spec.claimRef lacks the claim's name or namespace");
        return false;
    }
    cleanup_free char *path = kube_path_new("v1", "persistentvolumeclaims", ns, name, NULL);
    return read_live(c->client, path, uid, claim, err);
}

static void report_mode_mismatch(struct binder *s, const cJSON *volume, const cJSON *claim)
{
    if (same_text(json_str_or(volume, "spec.volumeMode", "Filesystem"),
                  json_str_or(claim, "spec.volumeMode", "Filesystem")))
        return;
    recorder_event(s->recorder, volume, "Warning", "VolumeMismatch",
                   "Cannot bind PersistentVolume to requested PersistentVolumeClaim \"%s\" due to "
                   "incompatible volumeMode.",
                   meta_name(claim));
    recorder_event(s->recorder, claim, "Warning", "VolumeMismatch",
                   "Cannot bind PersistentVolume \"%s\" to requested PersistentVolumeClaim due to "
                   "incompatible volumeMode.",
                   meta_name(volume));
}

static bool sync_volume(struct controller *c, const char *name, struct error **err)
{
    struct binder *s = c->state;
    cleanup_object struct kube_object *cached = informer_get(s->volumes, name);
    if (!cached)
        return true;
    cleanup_json cJSON *volume = json_dup(cached->json);
    const cJSON *ref = json_path(volume, "spec.claimRef");
    const char *uid = json_str_or(ref, "uid", "");
    cleanup_free char *key = ref ? volume_claim_key(volume) : bound_claim_naming(s, name);
    if (!ref && key) { /* it is not offered to the scheduler before its Lost claim has it again */
        enqueue_with_kind(c, CLAIM_KEY, key);
        return true;
    }
    if (!*uid)
        return set_volume_phase(c, &volume, "Available", "", err);
    cleanup_json cJSON *claim = NULL;
    if (!find_claim(c, ref, &claim, err))
        return false;
    if (!claim)
        return release_volume(c, &volume, err);
    const char *wanted = json_str_or(claim, "spec.volumeName", "");
    if (!*wanted) { /* half-way: the claim's side is missing */
        report_mode_mismatch(s, volume, claim);
        enqueue_with_kind(c, CLAIM_KEY, key);
        return true;
    }
    if (strcmp(wanted, name) == 0)
        return set_volume_phase(c, &volume, "Bound", "", err) &&
               local_volume_mark_created(c->client, s->nodes, volume, err);
    /* The claim got another volume. What was made for it goes, what we had chosen for it is free
     * again. */
    const char *provisioner = meta_annotation(volume, VOLUME_PROVISIONED_BY);
    if (provisioner && has_policy(volume, "Delete"))
        return release_volume(c, &volume, err);
    cleanup_json cJSON *changed = json_dup(volume);
    if (meta_annotation(volume, BOUND_BY_CONTROLLER)) {
        json_remove(changed, "spec.claimRef");
        map_remove(json_path(changed, "metadata.annotations"), BOUND_BY_CONTROLLER);
    } else {
        json_remove(changed, "spec.claimRef.uid");
    }
    return replace_by_answer(&volume,
                             update_object(c->client, "v1", "persistentvolumes", changed, err)) &&
           set_volume_phase(c, &volume, "Available", "", err);
}

/* Whether the volume depends on a claim that the cache lacks, or on the state of a node. */
static bool awaits_event(struct binder *s, const cJSON *volume)
{
    if (one_of(claim_phase(volume), "Released,Failed"))
        return local_volume_is_deleted_with_claim(volume);
    cleanup_free char *key = volume_claim_key(volume);
    cleanup_object struct kube_object *claim = key ? informer_get(s->claims, key) : NULL;
    return *json_str_or(volume, "spec.claimRef.uid", "") &&
           !(claim && volume_is_bound_to(volume, claim->json));
}

static bool sync_claim_or_volume(struct controller *c, const char *key, struct error **err)
{
    if (strncmp(key, CLAIM_KEY, strlen(CLAIM_KEY)) == 0)
        return sync_claim(c, key + strlen(CLAIM_KEY), err);
    /* A watch that is restarted can miss a claim that came and went. */
    struct binder *s = c->state;
    const char *name = key + strlen(VOLUME_KEY);
    cleanup_object struct kube_object *volume = informer_get(s->volumes, name);
    if (volume && awaits_event(s, volume->json))
        workqueue_add_after(c->queue, key, LOOK_AGAIN_MS);
    return sync_volume(c, name, err);
}

/* --- what happens --- */

/* Those of a StorageClass, and those that leave their class to the cluster's default. */
static void look_at_pending(struct controller *c, const char *class)
{
    struct binder *s = c->state;
    cleanup_objects struct kube_object_list claims = {0};
    informer_list(s->claims, &claims);
    for (size_t i = 0; i < claims.count; i++) {
        bool given;
        const char *wanted = volume_class(claims.items[i]->json, &given);
        if (!claim_is_bound(claims.items[i]->json) && (!given || same_text(wanted, class)))
            enqueue_with_kind(c, CLAIM_KEY, claims.items[i]->key);
    }
}

static void enqueue_indexed(struct controller *c, const char *kind, struct informer *informer,
                            const char *index, const char *value)
{
    cleanup_objects struct kube_object_list found = {0};
    informer_by_index(informer, index, value, &found);
    for (size_t i = 0; i < found.count; i++)
        enqueue_with_kind(c, kind, found.items[i]->key);
}

static void on_claim(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct binder *s = c->state;
    const struct kube_object *o = new_object ? new_object : old;
    const char *volume = json_str_or(o->json, "spec.volumeName", "");
    enqueue_with_kind(c, CLAIM_KEY, o->key);
    if (*volume && event != INFORMER_ADDED)
        enqueue_with_kind(c, VOLUME_KEY, volume);
    enqueue_indexed(c, VOLUME_KEY, s->volumes, BY_CLAIM, o->key);
}

static void on_volume(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct binder *s = c->state;
    const struct kube_object *o = new_object ? new_object : old;
    enqueue_indexed(c, CLAIM_KEY, s->claims, BY_VOLUME, o->name);
    enqueue_with_kind(c, VOLUME_KEY, o->key);
    cleanup_free char *claim = volume_claim_key(o->json);
    if (claim)
        enqueue_with_kind(c, CLAIM_KEY, claim);
    else if (event != INFORMER_DELETED && strcmp(claim_phase(o->json), "Available") == 0)
        look_at_pending(c, volume_class(o->json, NULL));
}

static void index_volume_name(const cJSON *claim, void (*add)(void *, const char *), void *ctx)
{
    const char *name = json_str_or(claim, "spec.volumeName", "");
    if (*name)
        add(ctx, name);
}

/* "" for a volume that names no claim. */
static void index_claim_key(const cJSON *volume, void (*add)(void *, const char *), void *ctx)
{
    cleanup_free char *key = volume_claim_key(volume);
    add(ctx, key ? key : "");
}

static void on_class(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *new_object)
{
    (void)old;
    if (event != INFORMER_DELETED)
        look_at_pending(userdata, new_object->name);
}

/* A node tells that it removed a directory, or is gone with all of them. */
static void on_node(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct binder *s = c->state;
    if ((event == INFORMER_ADDED && !json_path(new_object->json, "status.volumesInUse")) ||
        (event == INFORMER_UPDATED &&
         json_equal_at(old->json, new_object->json, "status.volumesInUse")))
        return;
    cleanup_objects struct kube_object_list volumes = {0};
    informer_list(s->volumes, &volumes);
    for (size_t i = 0; i < volumes.count; i++)
        if (strcmp(claim_phase(volumes.items[i]->json), "Released") == 0 ||
            local_volume_is_new(volumes.items[i]->json))
            enqueue_with_kind(c, VOLUME_KEY, volumes.items[i]->key);
}

static void setup_volume_binder(struct controller *c)
{
    struct binder *s = mem_alloc(sizeof(*s));
    c->state = s;
    s->recorder = manager_recorder(c->manager, "persistentvolume-controller");
    s->claims = manager_informer(c->manager, "v1", "persistentvolumeclaims");
    s->volumes = manager_informer(c->manager, "v1", "persistentvolumes");
    s->classes = manager_informer(c->manager, "storage.k8s.io/v1", "storageclasses");
    s->nodes = manager_informer(c->manager, "v1", "nodes");
    s->pods = manager_informer(c->manager, "v1", "pods");
    manager_index(c->manager, s->pods, "claim", index_pod_claims);
    manager_index(c->manager, s->claims, BY_VOLUME, index_volume_name);
    manager_index(c->manager, s->volumes, BY_CLAIM, index_claim_key);
    informer_add_handler(s->claims, on_claim, c);
    informer_add_handler(s->volumes, on_volume, c);
    informer_add_handler(s->classes, on_class, c);
    informer_add_handler(s->nodes, on_node, c);
}

const struct controller_type persistent_volume_binder = {.name =
                                                             "persistentvolume-binder-controller",
                                                         .queue = "volumes",
                                                         .workers = 1,
                                                         .setup = setup_volume_binder,
                                                         .reconcile = sync_claim_or_volume,
                                                         .free_state = controller_free_state};
