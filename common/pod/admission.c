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

static bool is_counted_in_bytes(const char *resource)
{
    return text_after(resource, "hugepages-") || same_text(resource, "ephemeral-storage");
}

bool admission_needs_bytes(const cJSON *pod)
{
    cleanup_json cJSON *requests = quota_pod_amounts(pod, "requests");
    const cJSON *request;
    cJSON_ArrayForEach (request, requests)
        if (is_counted_in_bytes(request->string))
            return true;
    return false;
}

static bool check_amount(const char *resource, int64_t requested, int64_t used, int64_t capacity,
                         struct error **err)
{
    if (requested <= 0 || saturating_add(requested, used) <= capacity)
        return true;
    cleanup_free char *reason = mem_printf("OutOf%s", resource);
    error_setf(err,
               "Node didn't have enough resource: %s, requested: %lld, used: %lld, capacity: %lld",
               resource, (long long)requested, (long long)used, (long long)capacity);
    if (err)
        error_set_reason(*err, reason);
    return false;
}

static bool check_bytes(const cJSON *pod, const cJSON *used, const cJSON *allocatable,
                        struct error **err)
{
    cleanup_json cJSON *requests = quota_pod_amounts(pod, "requests");
    const cJSON *request;
    cJSON_ArrayForEach (request, requests) {
        const char *name = request->string;
        if (is_counted_in_bytes(name) &&
            !check_amount(name, quantity_text_value(json_map_str(requests, name)),
                          quantity_text_value(json_map_str(used, name)),
                          quantity_text_value(json_map_str(allocatable, name)), err))
            return false;
    }
    return true;
}

bool admission_check_fit(const cJSON *pod, const struct node_amounts *used,
                         const struct node_amounts *allocatable, bool is_port_taken,
                         struct error **err)
{
    struct pod_resources own;
    pod_effective_resources(pod, &own);
    const struct {
        const char *name;
        int64_t own, used, capacity;
    } limits[] = {
        {"pods", 1, used->pods, allocatable->pods},
        {"cpu", own.cpu_request_milli, used->cpu_milli, allocatable->cpu_milli},
        {"memory", own.memory_request, used->memory, allocatable->memory},
    };
    for (size_t i = 0; i < ARRAY_LEN(limits); i++)
        if (limits[i].capacity > 0 &&
            !check_amount(limits[i].name, limits[i].own, limits[i].used, limits[i].capacity, err))
            return false;
    if (is_port_taken)
        error_set(
            err, 0, "NodePorts",
            "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports");
    return !is_port_taken && check_bytes(pod, used->bytes, allocatable->bytes, err);
}
