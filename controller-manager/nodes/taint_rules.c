/* A rule's condition counts the pods that it has yet to evict. For the effect None it is a dry run,
 * which also counts the selected devices. The reasons and messages are those of Kubernetes, because
 * administrators' scripts wait for them. */
#include "controller-manager/nodes/taint_rules.h"
#include "common/api/devices.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/nodes/node_taints.h"

int64_t device_eviction_time(const cJSON *claim, const cJSON *result, const cJSON *taints)
{
    int64_t at = 0;
    enum eviction verdict =
        taints_evict(claim, json_get(result, "tolerations"), taints, time_now_seconds(), &at);
    return verdict == EVICT_NOW ? 0 : verdict == EVICT_LATER ? at : INT64_MAX;
}

static bool selects_result(const cJSON *rule, const cJSON *result)
{
    return taint_rule_selects(rule, json_str_or(result, "driver", ""),
                              json_str_or(result, "pool", ""), json_str_or(result, "device", ""));
}

int64_t taint_rule_eviction_time(const cJSON *rule, const cJSON *claim)
{
    int64_t earliest = INT64_MAX;
    const cJSON *result;
    cJSON_ArrayForEach (result, json_path(claim, CLAIM_RESULTS)) {
        if (!selects_result(rule, result))
            continue;
        cleanup_json cJSON *taints = cJSON_CreateArray();
        if (cJSON_AddItemToArray(taints, json_dup(json_path(rule, "spec.taint"))))
            json_set_str(taints->child, "effect", "NoExecute");
        int64_t at = device_eviction_time(claim, result, taints);
        earliest = at < earliest ? at : earliest;
    }
    return earliest;
}

bool taint_rule_has_effect(const cJSON *rule, const char *effect)
{
    return same_text(json_str_or(rule, "spec.taint.effect", ""), effect);
}

/* --- the condition --- */

struct affected {
    size_t devices, pods, namespaces;
};

static struct affected count_allocated(const cJSON *rule, const struct device_informers *from)
{
    cleanup_objects struct kube_object_list claims = {0};
    cleanup_strmap struct strmap pods = {0}, namespaces = {0};
    size_t devices = 0;
    informer_list(from->claims, &claims);
    for (size_t i = 0; i < claims.count; i++) {
        const cJSON *claim = claims.items[i]->json, *result, *user;
        cJSON_ArrayForEach (result, json_path(claim, CLAIM_RESULTS))
            devices += selects_result(rule, result);
        if (taint_rule_eviction_time(rule, claim) == INT64_MAX)
            continue;
        cJSON_ArrayForEach (user, json_path(claim, "status.reservedFor")) {
            cleanup_object struct kube_object *pod =
                informer_get_ns(from->pods, meta_ns(claim), json_str_or(user, "name", ""));
            if (pod && same_text(pod->uid, json_str_or(user, "uid", "")) && pod_active(pod->json)) {
                strmap_add(&pods, pod->uid);
                strmap_add(&namespaces, pod->ns);
            }
        }
    }
    return (struct affected){devices, pods.count, namespaces.count};
}

/* Only the newest generation of each pool counts. */
static size_t count_published(const cJSON *rule, struct informer *informer)
{
    cleanup_objects struct kube_object_list slices = {0};
    cleanup_strmap struct strmap newest = {0}, counts = {0};
    informer_list(informer, &slices);
    for (size_t i = 0; i < slices.count; i++) {
        const cJSON *spec = json_get(slices.items[i]->json, "spec"), *device;
        const char *driver = json_str_or(spec, "driver", ""),
                   *pool = json_str_or(spec, "pool.name", "");
        cleanup_free char *key = mem_printf("%s/%s", driver, pool);
        int64_t generation = json_int(spec, "pool.generation", 0);
        struct strmap_entry *known = strmap_at(&newest, key), *count = strmap_at(&counts, key);
        if (generation < known->number)
            continue;
        if (generation > known->number)
            count->number = 0;
        known->number = generation;
        cJSON_ArrayForEach (device, json_get(spec, "devices"))
            count->number +=
                taint_rule_selects(rule, driver, pool, json_str_or(device, "name", ""));
    }
    size_t sum = 0;
    STRMAP_EACH (pool, &counts)
        sum += (size_t)pool->number;
    return sum;
}

static void add_count(struct buf *text, size_t count, const char *one, const char *many,
                      const char *rest)
{
    buf_printf(text, "%s%zu %s%s", text->len ? " " : "", count, count == 1 ? one : many, rest);
}

void taint_rule_set_condition(cJSON *rule, const struct device_informers *from, int64_t evicted)
{
    cleanup_buf struct buf text = {0};
    const struct affected found = count_allocated(rule, from);
    const char *status = "False", *reason = evicted ? "Completed" : "NotStarted";
    if (taint_rule_has_effect(rule, "None")) {
        reason = "NoEffect";
        add_count(&text, count_published(rule, from->slices), "published device",
                  "published devices", " selected.");
        add_count(&text, found.devices, "allocated device", "allocated devices", " selected.");
        add_count(&text, found.pods, "pod", "pods", " would be evicted in");
        add_count(&text, found.namespaces, "namespace", "different namespaces",
                  " if the effect was NoExecute. This information will not be updated again. "
                  "Recreate the DeviceTaintRule to trigger an update.");
    } else if (!taint_rule_has_effect(rule, "NoExecute")) {
        reason = "OtherEffect";
        buf_adds(&text, "Eviction only happens for the NoExecute effect.");
    } else if (found.pods) {
        status = "True";
        reason = "PodsPendingEviction";
        add_count(&text, found.pods, "pod needs", "pods need", " to be evicted in");
        add_count(&text, found.namespaces, "namespace", "different namespaces", ".");
    }
    if (evicted)
        add_count(&text, (size_t)evicted, "pod", "pods", " evicted since starting the controller.");
    condition_set(conditions_ensure(rule), EVICTION_IN_PROGRESS, status, reason, buf_str(&text));
    json_set_int(condition_of(rule, EVICTION_IN_PROGRESS), "observedGeneration",
                 meta_generation(rule));
}
