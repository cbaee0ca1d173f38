#include "controller-manager/nodes/node_taints.h"
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "controller-manager/framework/objects.h"

const char *node_ready_status(const cJSON *node)
{
    return json_str_or(condition_of(node, "Ready"), "status", "");
}

static cJSON *taint_new(const char *key, const char *effect, const char *now)
{
    cJSON *t = cJSON_CreateObject();
    json_map_set_str(t, "key", key);
    json_map_set_str(t, "effect", effect);
    json_map_set_str(t, "timeAdded", now);
    return t;
}

/* Makes the taints of one effect, among the keys that are ours, be exactly the wanted ones. */
static cJSON *with_taints(const cJSON *taints, const char *effect, const char *const *keys,
                          const bool *wanted, size_t count, const char *now)
{
    cJSON *out = cJSON_CreateArray();
    bool changed = false, *present = mem_alloc(count * sizeof(*present));
    const cJSON *item;
    cJSON_ArrayForEach(item, taints)
    {
        struct taint t = taint_from_json(item);
        bool keep = true;
        for (size_t i = 0; i < count && strcmp(t.effect, effect) == 0; i++) {
            if (strcmp(t.key, keys[i]) != 0)
                continue;
            keep = wanted[i];
            present[i] = wanted[i];
        }
        changed = changed || !keep;
        if (keep)
            cJSON_AddItemToArray(out, json_dup(item));
    }
    for (size_t i = 0; i < count; i++) {
        if (!wanted[i] || present[i])
            continue;
        cJSON_AddItemToArray(out, taint_new(keys[i], effect, now));
        changed = true;
    }
    free(present);
    if (changed)
        return out;
    cJSON_Delete(out);
    return NULL;
}

cJSON *taints_for_conditions(const cJSON *node, const cJSON *taints, const char *now)
{
    static const char *const keys[] = {TAINT_NOT_READY,
                                       TAINT_UNREACHABLE,
                                       "node.kubernetes.io/memory-pressure",
                                       "node.kubernetes.io/disk-pressure",
                                       "node.kubernetes.io/network-unavailable",
                                       "node.kubernetes.io/pid-pressure",
                                       "node.kubernetes.io/unschedulable"};
    const char *ready = node_ready_status(node);
    const bool wanted[] = {strcmp(ready, "False") == 0,
                           strcmp(ready, "Unknown") == 0,
                           condition_is(node, "MemoryPressure", "True"),
                           condition_is(node, "DiskPressure", "True"),
                           condition_is(node, "NetworkUnavailable", "True"),
                           condition_is(node, "PIDPressure", "True"),
                           json_bool(node, "spec.unschedulable", false)};
    return with_taints(taints, "NoSchedule", keys, wanted, ARRAY_LEN(keys), now);
}

cJSON *taints_for_eviction(const cJSON *taints, const char *key, const char *now)
{
    static const char *const keys[] = {TAINT_NOT_READY, TAINT_UNREACHABLE};
    const bool wanted[] = {key && strcmp(key, keys[0]) == 0, key && strcmp(key, keys[1]) == 0};
    return with_taints(taints, "NoExecute", keys, wanted, ARRAY_LEN(keys), now);
}

bool has_no_execute_taint(const cJSON *taints)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, taints) if (strcmp(taint_from_json(item).effect, "NoExecute") ==
                                         0) return true;
    return false;
}

cJSON *no_execute_taints(const cJSON *taints)
{
    cJSON *found = cJSON_CreateArray();
    const cJSON *item;
    cJSON_ArrayForEach (item, taints) {
        if (strcmp(taint_from_json(item).effect, "NoExecute") == 0)
            cJSON_AddItemToArray(found, json_dup(item));
    }
    return found;
}

/* As in Kubernetes the first toleration that matches counts. */
static const cJSON *toleration_of(const cJSON *tolerations, const struct taint *t)
{
    const cJSON *toleration;
    cJSON_ArrayForEach (toleration, tolerations) {
        if (toleration_tolerates(toleration, t))
            return toleration;
    }
    return NULL;
}

static int64_t starts_to_count(const cJSON *object, const cJSON *taint, int64_t seen)
{
    int64_t added = json_time(taint, "timeAdded", 0), created = meta_created(object);
    int64_t since = added > 0 && added <= seen ? added : seen;
    return created > since && created <= seen ? created : since;
}

enum eviction taints_evict(const cJSON *object, const cJSON *tolerations, const cJSON *taints,
                           int64_t seen, int64_t *at)
{
    bool limited = false;
    const cJSON *item;
    cJSON_ArrayForEach(item, taints)
    {
        struct taint t = taint_from_json(item);
        if (strcmp(t.effect, "NoExecute") != 0)
            continue;
        const cJSON *toleration = toleration_of(tolerations, &t);
        if (!toleration)
            return EVICT_NOW;
        const cJSON *seconds = json_get(toleration, "tolerationSeconds");
        if (!cJSON_IsNumber(seconds))
            continue;
        int64_t length = seconds->valuedouble < INT32_MAX ? json_number_int(seconds) : INT32_MAX;
        int64_t end = length > 0 ? starts_to_count(object, item, seen) + length : 0;
        *at = limited && *at < end ? *at : end;
        limited = true;
    }
    return limited ? EVICT_LATER : EVICT_NEVER;
}

enum zone_state zone_state_of(size_t ready, size_t not_ready, double threshold)
{
    if (ready == 0 && not_ready > 0)
        return ZONE_FULL_DISRUPTION;
    if (not_ready > 2 && (double)not_ready / (double)(ready + not_ready) >= threshold)
        return ZONE_PARTIAL_DISRUPTION;
    return ZONE_NORMAL;
}
