#include "common/pod/admission.h"
#include <string.h>
#include "common/api/node_selector.h"
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "common/api/taints.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/json/json_find.h"
#include "common/pod/claims.h"
#include "common/pod/declared_features.h"
#include "common/pod/resources.h"
#include "common/pod/sysctls.h"

bool admission_check_pod(const cJSON *pod, const cJSON *node, const char *allowed_sysctls,
                         struct error **err)
{
    cleanup_free char *forbidden = sysctls_problem(pod, allowed_sysctls);
    cleanup_free char *missing =
        declared_features_text(declared_features_for_pod(pod) & ~declared_features_enabled());
    if (!same_text(json_str_or(pod, "spec.os.name", "linux"), "linux"))
        error_set(err, 0, "PodOSNotSupported",
                  "Failed to admit pod as the OS field doesn't match node OS");
    else if (forbidden)
        error_set(err, 0, "SysctlForbidden", "%s", forbidden);
    else if (*missing)
        error_set(err, 0, "PodFeatureUnsupported",
                  "Pod requires node features that are not available: %s", missing);
    else if (node && !node_suits_pod(json_get(pod, "spec"), json_path(node, "metadata.labels"),
                                     json_str_or(node, "metadata.name", "")))
        error_set(
            err, 0, "NodeAffinity",
            "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector");
    else if (untolerated_taint(json_path(node, "spec.taints"), json_path(pod, "spec.tolerations"),
                               true))
        error_set(
            err, 0, "TaintToleration",
            "Predicate TaintToleration failed: node(s) had taints that the pod didn't tolerate");
    else
        return true;
    return false;
}

bool admission_is_extended(const char *resource)
{
    return strchr(resource, '/') && !strstr(resource, "kubernetes.io/");
}

static bool is_scalar(const char *resource)
{
    return text_after(resource, "hugepages-") || same_text(resource, "ephemeral-storage") ||
           admission_is_extended(resource);
}

bool admission_needs_scalars(const cJSON *pod)
{
    cleanup_json cJSON *requests = quota_pod_amounts(pod, "requests");
    const cJSON *request;
    cJSON_ArrayForEach (request, requests)
        if (is_scalar(request->string))
            return true;
    return false;
}

int64_t admission_request(const cJSON *pod, const char *resource)
{
    if (same_text(resource, "pods"))
        return 1;
    if (one_of(resource, "cpu,memory")) {
        struct pod_resources own;
        pod_effective_resources(pod, &own);
        return same_text(resource, "cpu") ? own.cpu_request_milli : own.memory_request;
    }
    cleanup_json cJSON *requests = quota_pod_amounts(pod, "requests");
    return quantity_text_value(json_map_str(requests, resource));
}

void shortages_clear(struct shortages *all)
{
    for (size_t i = 0; i < all->count; i++)
        free(all->items[i].resource);
    free(all->items);
}

static void add_if_short(struct shortages *all, const char *resource, int64_t requested,
                         int64_t used, int64_t capacity)
{
    if (requested <= 0 || saturating_add(requested, used) <= capacity)
        return;
    ARRAY_GROW(all->items, all->count);
    all->items[all->count++] = (struct shortage){mem_strdup(resource), requested, used, capacity};
}

static bool is_provided_by_claim(const cJSON *pod, const char *resource)
{
    return json_find(json_path(pod, EXTENDED_CLAIM_STATUS ".requestMappings"), "resourceName",
                     resource) != NULL;
}

struct shortages admission_find_shortages(const cJSON *pod, const struct node_amounts *used,
                                          const struct node_amounts *allocatable)
{
    struct shortages all = {0};
    struct pod_resources own;
    pod_effective_resources(pod, &own);
    if (allocatable->pods > 0)
        add_if_short(&all, "pods", 1, used->pods, allocatable->pods);
    if (allocatable->cpu_milli > 0)
        add_if_short(&all, "cpu", own.cpu_request_milli, used->cpu_milli, allocatable->cpu_milli);
    if (allocatable->memory > 0)
        add_if_short(&all, "memory", own.memory_request, used->memory, allocatable->memory);
    cleanup_json cJSON *requests = quota_pod_amounts(pod, "requests");
    const cJSON *request;
    cJSON_ArrayForEach (request, requests) {
        const char *name = request->string, *capacity = json_map_str(allocatable->scalars, name);
        if (admission_is_extended(name) ? capacity && !is_provided_by_claim(pod, name)
                                        : is_scalar(name))
            add_if_short(&all, name, quantity_text_value(cJSON_GetStringValue(request)),
                         quantity_text_value(json_map_str(used->scalars, name)),
                         quantity_text_value(capacity));
    }
    return all;
}

bool admission_check_fit(const struct shortages *shortages, bool is_port_taken, struct error **err)
{
    if (shortages->count) {
        const struct shortage *first = shortages->items;
        cleanup_free char *reason = mem_printf("OutOf%s", first->resource);
        error_setf(
            err,
            "Node didn't have enough resource: %s, requested: %lld, used: %lld, capacity: %lld",
            first->resource, (long long)first->requested, (long long)first->used,
            (long long)first->capacity);
        if (err)
            error_set_reason(*err, reason);
    } else if (is_port_taken) {
        error_set(
            err, 0, "NodePorts",
            "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports");
    }
    return !shortages->count && !is_port_taken;
}
