/* Deletes the pods of a ResourceClaim when one of its devices has a NoExecute taint that the claim
 * does not, or no longer, tolerate. The key is the claim's; a toleration's time counts from the
 * taint's timeAdded, so nothing is remembered here.
 * https://kubernetes.io/docs/concepts/resource-management/dynamic-resource-allocation/device-taints/
 */
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/nodes/node_taints.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define RESULTS "status.allocation.devices.results"

struct device_taints {
    struct informer *claims, *slices, *pods;
    struct recorder *recorder;
};

/* Pools go by "driver/pool"; caller frees. */
static char *pool_of_slice(const cJSON *slice)
{
    return mem_printf("%s/%s", json_str_or(slice, "spec.driver", ""),
                      json_str_or(slice, "spec.pool.name", ""));
}

static char *pool_of_result(const cJSON *result)
{
    return mem_printf("%s/%s", json_str_or(result, "driver", ""), json_str_or(result, "pool", ""));
}

/* In the pool's newest generation; NULL when it has none there. */
static const cJSON *taints_of_device(const struct kube_object_list *slices, const char *name)
{
    const cJSON *taints = NULL, *device;
    int64_t newest = 0;
    for (size_t i = 0; i < slices->count; i++) {
        int64_t generation = json_int(slices->items[i]->json, "spec.pool.generation", 0);
        if (generation > newest) {
            newest = generation;
            taints = NULL;
        }
        cJSON_ArrayForEach (device, json_path(slices->items[i]->json, "spec.devices"))
            if (generation == newest && same_text(json_str_or(device, "name", ""), name))
                taints = json_get(device, "taints");
    }
    return taints;
}

/* Seconds since 1970; INT64_MAX: never. */
static int64_t eviction_time(struct device_taints *s, const cJSON *claim)
{
    int64_t earliest = INT64_MAX;
    const cJSON *result;
    cJSON_ArrayForEach (result, json_path(claim, RESULTS)) {
        cleanup_free char *pool = pool_of_result(result);
        cleanup_objects struct kube_object_list slices = {0};
        informer_by_index(s->slices, "pool", pool, &slices);
        const cJSON *taints = taints_of_device(&slices, json_str_or(result, "device", ""));
        int64_t at = 0;
        enum eviction verdict =
            taints_evict(claim, json_get(result, "tolerations"), taints, time_now_seconds(), &at);
        if (verdict == EVICT_NOW)
            return 0;
        if (verdict == EVICT_LATER && at < earliest)
            earliest = at;
    }
    return earliest;
}

static bool evict_user(struct controller *c, const char *ns, const cJSON *user, struct error **err)
{
    struct device_taints *s = c->state;
    if (!same_text(json_str_or(user, "resource", ""), "pods") || *json_str_or(user, "apiGroup", ""))
        return true;
    cleanup_object struct kube_object *pod =
        informer_get_ns(s->pods, ns, json_str_or(user, "name", ""));
    if (!pod || !same_text(pod->uid, json_str_or(user, "uid", "")) ||
        !json_str(pod->json, "spec.nodeName"))
        return false; /* again later: it is being bound, or its reservation is about to go */
    if (meta_deleting(pod->json) || pod_terminal(pod->json))
        return true;
    recorder_event(s->recorder, pod->json, "Normal", "DeviceTaintManagerEviction",
                   "Marking for deletion");
    return patch_pod_condition(c->client, pod->json, NULL, "DisruptionTarget", "True",
                               "DeletionByDeviceTaintManager",
                               "Device Taint manager: deleting due to NoExecute taint", err) &&
           delete_pod(c->client, pod->json, -1, err);
}

static bool sync_claim_eviction(struct controller *c, const char *key, struct error **err)
{
    struct device_taints *s = c->state;
    cleanup_object struct kube_object *claim = informer_get(s->claims, key);
    int64_t at = claim ? eviction_time(s, claim->json) : INT64_MAX, now = time_now_seconds();
    if (at > now) {
        if (at < INT64_MAX / 2000)
            workqueue_add_after(c->queue, key, (at - now) * 1000);
        return true;
    }
    bool done = true;
    const cJSON *user;
    cJSON_ArrayForEach (user, json_path(claim->json, "status.reservedFor"))
        done &= evict_user(c, claim->ns, user, done ? err : NULL);
    return done;
}

static void on_slice(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct device_taints *s = c->state;
    cleanup_free char *pool = pool_of_slice((event == INFORMER_DELETED ? old : new_object)->json);
    cleanup_objects struct kube_object_list claims = {0};
    informer_by_index(s->claims, "pool", pool, &claims);
    for (size_t i = 0; i < claims.count; i++)
        workqueue_add(c->queue, claims.items[i]->key);
}

static void index_slice_pool(const cJSON *slice, void (*add)(void *, const char *), void *ctx)
{
    cleanup_free char *pool = pool_of_slice(slice);
    add(ctx, pool);
}

static void index_claim_pools(const cJSON *claim, void (*add)(void *, const char *), void *ctx)
{
    const cJSON *result;
    cJSON_ArrayForEach (result, json_path(claim, RESULTS)) {
        cleanup_free char *pool = pool_of_result(result);
        add(ctx, pool);
    }
}

static void setup_device_taint_eviction(struct controller *c)
{
    struct device_taints *s = c->state = mem_alloc(sizeof *s);
    s->recorder = manager_recorder(c->manager, "device-taint-eviction-controller");
    s->claims = manager_informer(c->manager, "resource.k8s.io/v1", "resourceclaims");
    s->slices = manager_informer(c->manager, "resource.k8s.io/v1", "resourceslices");
    s->pods = manager_informer(c->manager, "v1", "pods");
    manager_index(c->manager, s->claims, "pool", index_claim_pools);
    manager_index(c->manager, s->slices, "pool", index_slice_pool);
    informer_add_handler(s->claims, controller_enqueue_object, c);
    informer_add_handler(s->slices, on_slice, c);
}

const struct controller_type device_taint_eviction_controller = {
    .name = "device-taint-eviction-controller",
    .works_without = "devicetaintrules",
    .queue = "device-taint-eviction",
    .workers = 1,
    .setup = setup_device_taint_eviction,
    .reconcile = sync_claim_eviction,
    .free_state = controller_free_state,
};
