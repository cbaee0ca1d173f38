/* The API side of the local-path provisioner: picks a node and creates a PersistentVolume that is
 * pinned to it and reserved for the claim. The name is "pvc-<claim's uid>", so a retry makes no
 * second volume. Nothing here touches a disk: growing a volume only changes its stated capacity. */
#include "controller-manager/volumes/localvolumes.h"
#include <stdlib.h>
#include <string.h>
#include "common/base/text.h"
#include "common/base/log.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/volumes.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define HOSTNAME_LABEL "kubernetes.io/hostname"

void index_pod_claims(const cJSON *pod, void (*add)(void *ctx, const char *value), void *ctx)
{
    const cJSON *v;
    cJSON_ArrayForEach(v, json_path(pod, "spec.volumes"))
    {
        cleanup_free char *claim = pod_volume_claim(pod, v, NULL);
        cleanup_free char *key = claim ? mem_printf("%s/%s", meta_ns(pod), claim) : NULL;
        if (key)
            add(ctx, key);
    }
}

/* --- where --- */

static bool node_usable(const cJSON *node, const cJSON *class)
{
    const cJSON *topologies = json_get(class, "allowedTopologies"), *t, *e, *v;
    bool allowed = !cJSON_GetArraySize(topologies);
    cJSON_ArrayForEach(t, topologies)
    {
        bool all = true;
        cJSON_ArrayForEach(e, json_get(t, "matchLabelExpressions"))
        {
            const char *have = json_map_str(meta_labels(node), json_str_or(e, "key", ""));
            bool found = false;
            cJSON_ArrayForEach(v, json_get(e, "values"))
            {
                found = found || (have && cJSON_IsString(v) && strcmp(v->valuestring, have) == 0);
            }
            all = all && found;
        }
        allowed = allowed || all;
    }
    return allowed && condition_is(node, "Ready", "True") &&
           !json_bool(node, "spec.unschedulable", false);
}

static size_t volumes_on(const struct kube_object_list *volumes, const struct kube_object *node)
{
    size_t n = 0;
    for (size_t i = 0; i < volumes->count; i++)
        n += json_path(volumes->items[i]->json, "spec.nodeAffinity") &&
             volume_fits_node(volumes->items[i]->json, meta_labels(node->json), node->name);
    return n;
}

/* Nobody waits for a pod: the usable node with the fewest volumes. */
static struct kube_object *any_node(struct informer *nodes, struct informer *volumes,
                                    const cJSON *class)
{
    cleanup_objects struct kube_object_list list = {0}, made = {0};
    informer_list(nodes, &list);
    informer_list(volumes, &made);
    struct kube_object *best = NULL;
    size_t fewest = 0;
    for (size_t i = 0; i < list.count; i++) {
        if (!node_usable(list.items[i]->json, class))
            continue;
        size_t n = volumes_on(&made, list.items[i]);
        if (!best || n < fewest) {
            best = list.items[i];
            fewest = n;
        }
    }
    return kube_object_ref(best);
}

/* The pod must be scheduled anew: its node cannot be had. */
static bool unselect_node(struct kube_client *client, struct recorder *recorder, cJSON **claim,
                          const char *node, struct error **err)
{
    recorder_event(recorder, *claim, "Warning", "ProvisioningFailed",
                   "failed to get target node: node \"%s\" not found", node);
    cleanup_json cJSON *changed = json_dup(*claim);
    map_remove(json_path(changed, "metadata.annotations"), CLAIM_SELECTED_NODE);
    cJSON *answer = update_object(client, "v1", "persistentvolumeclaims", changed, err);
    if (!answer)
        return false;
    cJSON_Delete(*claim);
    *claim = answer;
    return true;
}

/* --- what --- */

static cJSON *volume_for(const cJSON *claim, const cJSON *class, const struct kube_object *node)
{
    cJSON *v = volume_for_claim(claim, class, LOCAL_PROVISIONER);
    cleanup_free char *path = mem_printf(LOCAL_VOLUMES_DIR "/%s", meta_name(v));
    json_set_str(v, "spec.local.path", path);
    const char *label = json_map_str(meta_labels(node->json), HOSTNAME_LABEL);
    volume_require_node_label(v, HOSTNAME_LABEL, label ? label : node->name);
    return v;
}

bool local_volume_provision(struct kube_client *client, struct recorder *recorder,
                            struct informer *nodes, struct informer *volumes, cJSON **claim,
                            const cJSON *class, struct error **err)
{
    const char *refused = NULL;
    if (strcmp(json_str_or(*claim, "spec.volumeMode", "Filesystem"), "Filesystem") != 0)
        refused = "block volumes are not supported";
    else if (json_path(*claim, "spec.selector"))
        refused = "claim.Spec.Selector is not supported";
    else if (json_path(*claim, "spec.dataSourceRef"))
        refused = "data sources are not supported";
    else if (*json_str_or(*claim, "spec.volumeAttributesClassName", ""))
        refused = "volume attributes classes are not supported";
    const char *selected = meta_annotation(*claim, CLAIM_SELECTED_NODE);
    cleanup_object struct kube_object *node =
        selected ? informer_get(nodes, selected) : any_node(nodes, volumes, class);
    if (selected && !node)
        return unselect_node(client, recorder, claim, selected, err);
    if (!node)
        refused = "no node is ready for it";
    if (refused) {
        recorder_event(recorder, *claim, "Warning", "ProvisioningFailed",
                       "failed to provision volume with StorageClass \"%s\": %s", meta_name(class),
                       refused);
        return true;
    }
    cleanup_json cJSON *volume = volume_for(*claim, class, node);
    cleanup_error struct error *e = NULL;
    cleanup_free char *path = kube_path_new("v1", "persistentvolumes", NULL, NULL, NULL);
    cleanup_json cJSON *made = kube_create(client, path, volume, &e);
    if (made)
        recorder_event(recorder, *claim, "Normal", "ProvisioningSucceeded",
                       "Successfully provisioned volume %s using %s", meta_name(volume),
                       LOCAL_PROVISIONER);
    if (made || kube_error_is(e, "AlreadyExists"))
        return true; /* the watch brings it, and the claim is bound */
    recorder_event(recorder, *claim, "Warning", "ProvisioningFailed",
                   "failed to provision volume with StorageClass \"%s\": %s", meta_name(class),
                   error_message(e));
    return write_settled(false, &e, NULL, err);
}

bool local_volume_is_ours(const cJSON *volume)
{
    return volume_is_provisioned_by(volume, LOCAL_PROVISIONER);
}

bool local_volume_grow(struct kube_client *client, struct recorder *recorder, const cJSON *volume,
                       const cJSON *claim, struct error **err)
{
    recorder_event(recorder, claim, "Normal", "Resizing", "External resizer is resizing volume %s",
                   meta_name(volume));
    cleanup_json cJSON *changed = json_dup(volume);
    json_set_str(changed, "spec.capacity.storage",
                 json_str(claim, "spec.resources.requests.storage"));
    cleanup_json cJSON *answer = update_object(client, "v1", "persistentvolumes", changed, err);
    if (answer)
        recorder_event(recorder, claim, "Normal", "VolumeResizeSuccessful",
                       "Resize volume succeeded");
    return answer != NULL;
}

static bool reports_directory(const cJSON *node, const cJSON *volume)
{
    cleanup_free char *name = mem_printf(LOCAL_VOLUME_IN_USE "%s", meta_name(volume));
    return json_has_str(json_path(node, "status.volumesInUse"), name);
}

static bool is_directory_reported(struct informer *nodes, const cJSON *volume)
{
    cleanup_objects struct kube_object_list list = {0};
    informer_list(nodes, &list);
    for (size_t i = 0; i < list.count; i++)
        if (reports_directory(list.items[i]->json, volume))
            return true;
    return false;
}

bool local_volume_is_deleted_with_claim(const cJSON *volume)
{
    return volume_is_deleted_with_claim(volume, LOCAL_PROVISIONER);
}

enum directory { DIRECTORY_UNKNOWN, DIRECTORY_ABSENT, DIRECTORY_PRESENT };

/* What the volume's node says now. Only a ready node's silence means that there is no directory. */
static bool find_directory(struct kube_client *client, struct informer *nodes, const cJSON *volume,
                           enum directory *found, struct error **err)
{
    cleanup_objects struct kube_object_list list = {0};
    informer_list(nodes, &list);
    *found = is_directory_reported(nodes, volume) ? DIRECTORY_PRESENT : DIRECTORY_UNKNOWN;
    for (size_t i = 0; i < list.count && *found != DIRECTORY_PRESENT; i++) {
        const struct kube_object *node = list.items[i];
        if (!volume_fits_node(volume, meta_labels(node->json), node->name))
            continue;
        cleanup_free char *path = object_path("v1", "nodes", node->json);
        cleanup_json cJSON *live = NULL;
        if (!read_listed(client, path, &live, err))
            return false;
        if (reports_directory(live, volume))
            *found = DIRECTORY_PRESENT;
        else if (condition_is(live, "Ready", "True"))
            *found = DIRECTORY_ABSENT;
    }
    return true;
}

bool local_volume_delete(struct kube_client *client, struct recorder *recorder,
                         struct informer *nodes, const cJSON *volume, struct error **err)
{
    enum directory directory;
    if (!find_directory(client, nodes, volume, &directory, err))
        return false;
    if (directory == DIRECTORY_PRESENT)
        return true;
    if (meta_deleting(volume))
        return !meta_has_finalizer(volume, VOLUME_PROTECTION) ||
               set_finalizer(client, "v1", "persistentvolumes", volume, VOLUME_PROTECTION, false, err);
    /* A node that joins again removes the directory only if the volume still exists. */
    if (directory == DIRECTORY_UNKNOWN && !local_volume_is_new(volume)) {
        recorder_event(recorder, volume, "Warning", "VolumeFailedDelete",
                       "The volume's node is missing or not ready, so its directory cannot be "
                       "removed. If the node is gone for good, delete the PersistentVolume.");
        return true;
    }
    log_info("Deleting a released volume", "volume", meta_name(volume));
    cleanup_free char *path = object_path("v1", "persistentvolumes", volume);
    return delete_observed(client, path, volume, (struct deletion){0}, err);
}

bool local_volume_is_new(const cJSON *volume)
{
    return local_volume_is_ours(volume) && !meta_annotation(volume, LOCAL_VOLUME_CREATED);
}

bool local_volume_mark_created(struct kube_client *client, struct informer *nodes,
                               const cJSON *volume, struct error **err)
{
    if (!local_volume_is_new(volume) || !is_directory_reported(nodes, volume))
        return true;
    cleanup_json cJSON *changed = json_dup(volume);
    meta_set_annotation(changed, LOCAL_VOLUME_CREATED, "true");
    cleanup_json cJSON *answer = update_object(client, "v1", "persistentvolumes", changed, err);
    return answer != NULL;
}
