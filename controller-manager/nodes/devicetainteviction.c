/* Deletes the pods of a ResourceClaim when one of its devices has a NoExecute taint that the claim
 * does not, or no longer, tolerate. Taints come from ResourceSlices and DeviceTaintRules, and
 * a toleration's time counts from their timeAdded. A key is a claim's, or "rule:UID" for the status
 * of a rule.
 * https://kubernetes.io/docs/concepts/resource-management/dynamic-resource-allocation/device-taints/
 */
#include "common/json/json.h"
#include "common/api/devices.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/nodes/taint_rules.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

#define RULES    "devicetaintrules"
#define RULE_KEY "rule:"

enum { STATUS_DELAY_MS = 1000, STATUS_PERIOD_MS = 10000 };

struct device_taints {
    struct informer *claims, *slices, *pods;
    struct informer *rules; /* NULL while their gate is off */
    struct strmap evicted;  /* pods, by the UID of the rule; only the worker uses it */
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
    cJSON_ArrayForEach (result, json_path(claim, CLAIM_RESULTS)) {
        cleanup_free char *pool = pool_of_result(result);
        cleanup_objects struct kube_object_list slices = {0};
        informer_by_index(s->slices, "pool", pool, &slices);
        const cJSON *taints = taints_of_device(&slices, json_str_or(result, "device", ""));
        int64_t at = device_eviction_time(claim, result, taints);
        earliest = at < earliest ? at : earliest;
    }
    return earliest;
}

/* Lists the rules that will evict the claim's pods, and lowers *earliest to the first one's time.
 */
static void find_evicting_rules(struct device_taints *s, const cJSON *claim,
                                struct kube_object_list *out, int64_t *earliest)
{
    cleanup_objects struct kube_object_list rules = {0};
    if (s->rules)
        informer_list(s->rules, &rules);
    for (size_t i = 0; i < rules.count; i++) {
        if (!taint_rule_has_effect(rules.items[i]->json, "NoExecute"))
            continue;
        int64_t at = taint_rule_eviction_time(rules.items[i]->json, claim);
        if (at != INT64_MAX)
            object_list_add(out, rules.items[i]);
        *earliest = at < *earliest ? at : *earliest;
    }
}

static bool are_all_current(struct controller *c, struct informer *informer, const char *resource,
                            const struct kube_object_list *objects, struct error **err)
{
    for (size_t i = 0; i < objects->count; i++)
        if (!is_spec_current(c->client, informer_api_version(informer), resource,
                             objects->items[i]->json, err))
            return false;
    return true;
}

/* A taint may just have been removed from a slice, or its rule deleted. */
static bool are_taints_current(struct controller *c, const cJSON *claim,
                               const struct kube_object_list *rules, struct error **err)
{
    struct device_taints *s = c->state;
    const cJSON *result;
    cJSON_ArrayForEach (result, json_path(claim, CLAIM_RESULTS)) {
        cleanup_free char *pool = pool_of_result(result);
        cleanup_objects struct kube_object_list slices = {0};
        informer_by_index(s->slices, "pool", pool, &slices);
        if (!are_all_current(c, s->slices, "resourceslices", &slices, err))
            return false;
    }
    return are_all_current(c, s->rules, RULES, rules, err);
}

static bool evict_user(struct controller *c, const char *ns, const cJSON *user, int64_t *evicted,
                       struct error **err)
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
    bool done = patch_pod_condition(c->client, pod->json, NULL, "DisruptionTarget", "True",
                                    "DeletionByDeviceTaintManager",
                                    "Device Taint manager: deleting due to NoExecute taint", err) &&
                delete_pod(c->client, pod->json, false, err);
    *evicted += done;
    return done;
}

static void enqueue_rule(struct controller *c, const struct kube_object *rule, int64_t delay_ms)
{
    cleanup_free char *key = mem_printf(RULE_KEY "%s", rule->uid);
    workqueue_add_after(c->queue, key, delay_ms);
}

static bool sync_claim_eviction(struct controller *c, const char *key, struct error **err)
{
    struct device_taints *s = c->state;
    cleanup_object struct kube_object *claim = informer_get(s->claims, key);
    if (!claim)
        return true;
    cleanup_objects struct kube_object_list rules = {0};
    int64_t at = eviction_time(s, claim->json), now = time_now_seconds(), evicted = 0;
    find_evicting_rules(s, claim->json, &rules, &at);
    bool done = true;
    const cJSON *user;
    if (at <= now) {
        if (!are_taints_current(c, claim->json, &rules, err))
            return false;
        cJSON_ArrayForEach (user, json_path(claim->json, "status.reservedFor"))
            done &= evict_user(c, claim->ns, user, &evicted, done ? err : NULL);
    } else if (at < INT64_MAX / 2000) {
        workqueue_add_after(c->queue, key, (at - now) * 1000);
    }
    for (size_t i = 0; i < rules.count; i++) {
        strmap_count(&s->evicted, rules.items[i]->uid, evicted);
        enqueue_rule(c, rules.items[i], STATUS_DELAY_MS);
    }
    return done;
}

static bool sync_rule_status(struct controller *c, const char *uid, struct error **err)
{
    struct device_taints *s = c->state;
    cleanup_objects struct kube_object_list found = {0};
    informer_by_index(s->rules, "uid", uid, &found);
    if (!found.count) {
        strmap_remove(&s->evicted, uid);
        return true;
    }
    const cJSON *old = found.items[0]->json;
    int64_t observed = json_int(condition_of(old, EVICTION_IN_PROGRESS), "observedGeneration", -1);
    if (observed == meta_generation(old) && !taint_rule_has_effect(old, "NoExecute"))
        return true;
    cleanup_json cJSON *rule = json_dup(old);
    taint_rule_set_condition(rule, &(struct device_informers){s->claims, s->slices, s->pods},
                             strmap_number(&s->evicted, uid, 0));
    if (condition_is(rule, EVICTION_IN_PROGRESS, "True"))
        enqueue_rule(c, found.items[0], STATUS_PERIOD_MS); /* its pods may end by themselves */
    if (json_equal(rule, old))
        return true;
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *stored =
        update_status(c->client, informer_api_version(s->rules), RULES, rule, &e);
    return write_settled(stored != NULL, &e, "NotFound", err);
}

static bool sync_claim_or_rule(struct controller *c, const char *key, struct error **err)
{
    const char *uid = text_after(key, RULE_KEY);
    return uid ? sync_rule_status(c, uid, err) : sync_claim_eviction(c, key, err);
}

static void on_rule(void *userdata, enum informer_event event, const struct kube_object *old,
                    const struct kube_object *rule)
{
    struct controller *c = userdata;
    struct device_taints *s = c->state;
    if (event == INFORMER_UPDATED && json_equal_at(old->json, rule->json, "spec"))
        return;
    enqueue_rule(c, rule ? rule : old, 0);
    if (!rule || !taint_rule_has_effect(rule->json, "NoExecute"))
        return;
    cleanup_objects struct kube_object_list claims = {0};
    informer_list(s->claims, &claims);
    for (size_t i = 0; i < claims.count; i++)
        if (taint_rule_eviction_time(rule->json, claims.items[i]->json) != INT64_MAX)
            workqueue_add(c->queue, claims.items[i]->key);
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
    cJSON_ArrayForEach (result, json_path(claim, CLAIM_RESULTS)) {
        cleanup_free char *pool = pool_of_result(result);
        add(ctx, pool);
    }
}

static void index_uid(const cJSON *rule, void (*add)(void *, const char *), void *ctx)
{
    add(ctx, meta_uid(rule));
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
    if (!taint_rule_api_version())
        return;
    s->rules = manager_informer(c->manager, taint_rule_api_version(), RULES);
    manager_index(c->manager, s->rules, "uid", index_uid);
    informer_add_handler(s->rules, on_rule, c);
}

static void free_device_taint_eviction(struct controller *c)
{
    struct device_taints *s = c->state;
    strmap_clear(&s->evicted, NULL);
    free(s);
}

const struct controller_type device_taint_eviction_controller = {
    .name = "device-taint-eviction-controller",
    .works_without = "devicetaintrules",
    .queue = "device-taint-eviction",
    .workers = 1,
    .setup = setup_device_taint_eviction,
    .reconcile = sync_claim_or_rule,
    .free_state = free_device_taint_eviction,
};
