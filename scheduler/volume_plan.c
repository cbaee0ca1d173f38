/* Carries out a volume plan on a thread of the binder: it reserves the chosen volumes or names the
 * node for the provisioner, and then waits until the claims are bound. */
#include "scheduler/volumes.h"
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/api/volumes.h"

void volume_plan_free(struct volume_plan *plan, struct cache *cache)
{
    if (!plan)
        return;
    for (size_t i = 0; i < plan->count; i++) {
        free(strmap_remove(&cache->assumed_claims, plan->steps[i].claim));
        if (plan->steps[i].volume)
            free(strmap_remove(&cache->assumed_volumes, plan->steps[i].volume));
        free(plan->steps[i].claim);
        free(plan->steps[i].volume);
    }
    free(plan->steps);
    free(plan);
}

static bool reserve_volume(struct kube_client *client, const struct kube_object *volume,
                           const struct kube_object *claim, struct error **err)
{
    if (volume_is_bound_to(volume->json, claim->json))
        return true;
    cleanup_json cJSON *changed = json_dup(volume->json);
    if (!json_path(changed, "spec.claimRef"))
        json_map_set_str(json_ensure_object(changed, "metadata.annotations"), BOUND_BY_CONTROLLER,
                         "yes");
    cJSON *ref = json_ensure_object(changed, "spec.claimRef");
    json_set_str(ref, "kind", "PersistentVolumeClaim");
    json_set_str(ref, "apiVersion", "v1");
    json_set_str(ref, "namespace", claim->ns);
    json_set_str(ref, "name", claim->name);
    json_set_str(ref, "uid", claim->uid);
    json_set_str(ref, "resourceVersion", claim->resource_version);
    cleanup_free char *path = kube_path_new("v1", "persistentvolumes", NULL, volume->name, NULL);
    cleanup_json cJSON *answer = kube_update(client, path, changed, err);
    return answer != NULL;
}

static bool select_node(struct kube_client *client, const struct kube_object *claim,
                        const char *node, struct volume_step *step, struct error **err)
{
    const char *selected =
        json_map_str(json_path(claim->json, "metadata.annotations"), CLAIM_SELECTED_NODE);
    if (selected && !strcmp(selected, node)) {
        step->written = strtoull(claim->resource_version, NULL, 10);
        return true;
    }
    cleanup_json cJSON *changed = json_dup(claim->json);
    json_map_set_str(json_ensure_object(changed, "metadata.annotations"), CLAIM_SELECTED_NODE,
                     node);
    cleanup_free char *path =
        kube_path_new("v1", "persistentvolumeclaims", claim->ns, claim->name, NULL);
    cleanup_json cJSON *answer = kube_update(client, path, changed, err);
    if (answer)
        step->written = strtoull(json_str_or(answer, "metadata.resourceVersion", "0"), NULL, 10);
    return answer != NULL;
}

/* A provisioner, or a user, may have given the claim a volume that the node cannot reach. */
static enum volume_progress check_bound_claim(const struct owners *owners,
                                              const struct kube_object *claim, const char *node,
                                              const cJSON *node_labels, struct error **err)
{
    cleanup_object struct kube_object *volume =
        informer_get(owners->volumes, json_str_or(claim->json, "spec.volumeName", ""));
    if (!volume)
        return VOLUMES_WAIT;
    if (volume_fits_node(volume->json, node_labels, node))
        return VOLUMES_BOUND;
    error_setf(err,
               "pv \"%s\" node affinity doesn't match node \"%s\": no matching NodeSelectorTerms",
               volume->name, node);
    return VOLUMES_FAILED;
}

enum volume_progress volume_plan_advance(struct volume_plan *plan, struct kube_client *client,
                                         const struct owners *owners, const char *node,
                                         const cJSON *node_labels, struct error **err)
{
    bool all = true;
    for (size_t i = 0; i < plan->count; i++) {
        struct volume_step *step = &plan->steps[i];
        cleanup_object struct kube_object *claim = informer_get(owners->claims, step->claim);
        if (!claim) {
            error_setf(err, "persistentvolumeclaim \"%s\" not found", step->claim);
            return VOLUMES_FAILED;
        }
        if (claim_is_bound(claim->json)) {
            enum volume_progress progress =
                check_bound_claim(owners, claim, node, node_labels, err);
            if (progress == VOLUMES_FAILED)
                return progress;
            all = all && progress == VOLUMES_BOUND;
            continue;
        }
        if (!step->done) {
            cleanup_object struct kube_object *volume =
                step->volume ? informer_get(owners->volumes, step->volume) : NULL;
            if (step->volume && !volume) {
                error_setf(err, "persistentvolume \"%s\" not found", step->volume);
                return VOLUMES_FAILED;
            }
            if (!(volume ? reserve_volume(client, volume, claim, err)
                         : select_node(client, claim, node, step, err)))
                return VOLUMES_FAILED;
            step->done = true;
        }
        const char *selected =
            json_map_str(json_path(claim->json, "metadata.annotations"), CLAIM_SELECTED_NODE);
        if (!step->volume && strtoull(claim->resource_version, NULL, 10) >= step->written &&
            (!selected || strcmp(selected, node) != 0)) {
            error_setf(err, "provisioning failed for PVC \"%s\"", claim->name);
            return VOLUMES_FAILED;
        }
        all = false;
    }
    if (!all && time_monotonic_ms() > plan->deadline_ms) {
        error_setf(err, "context deadline exceeded");
        return VOLUMES_FAILED;
    }
    return all ? VOLUMES_BOUND : VOLUMES_WAIT;
}
