#include "kubelet/cgroup/memory_qos.h"
#include <stdlib.h>
#include <unistd.h>
#include "common/base/log.h"
#include "common/base/saturate.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/program/features.h"
#include "kubelet/spec/spec.h"

#define FACTOR_BEFORE_1_37 0.9

static bool parse_factor(const char *text, double *factor, struct error **err)
{
    char *end;
    *factor = strtod(text, &end);
    if (!*end && *factor > 0 && *factor <= 1)
        return true;
    error_setf(err,
               "memoryThrottlingFactor %s must be greater than 0 and less than or equal to 1.0",
               text);
    return false;
}

bool memory_qos_configure(const char *factor, const char *policy, bool cgroup_v2,
                          struct memory_qos *out, struct error **err)
{
    *out = (struct memory_qos){0};
    bool has_factor = factor && *factor, has_policy = policy && *policy;
    bool tiered = has_policy && same_text(policy, "TieredReservation");
    double throttling = version_reached(37) ? 0 : FACTOR_BEFORE_1_37;
    if (has_factor && !parse_factor(factor, &throttling, err))
        return false;
    if (has_policy && !tiered && !same_text(policy, "None")) {
        error_setf(err, "memoryReservationPolicy must be None or TieredReservation");
        return false;
    }
    const char *missing = !feature_enabled(FEATURE_MemoryQoS) ? "the feature gate MemoryQoS"
                          : !cgroup_v2                        ? "cgroup v2"
                                                              : NULL;
    if (missing) {
        if (has_factor)
            log_warn("memoryThrottlingFactor has no effect", "needs", missing);
        if (tiered)
            log_warn("memoryReservationPolicy has no effect", "needs", missing);
        return true;
    }
    out->throttling_factor = throttling;
    if (tiered)
        out->reservation = RESERVE_TIERED;
    else if (!has_policy && !version_reached(36))
        out->reservation = RESERVE_HARD;
    return true;
}

static struct memory_bounds protect(const struct memory_qos *qos, const char *class, int64_t bytes)
{
    if (qos->reservation == RESERVE_NOTHING)
        return (struct memory_bounds){0};
    if (qos->reservation == RESERVE_HARD || same_text(class, "Guaranteed"))
        return (struct memory_bounds){.min = bytes};
    return (struct memory_bounds){.low = bytes};
}

/* Whole pages between request and limit, or -1 if that is not above the request. */
static int64_t throttle_at(const struct memory_qos *qos, int64_t request, int64_t limit)
{
    if (qos->throttling_factor <= 0 || limit <= request)
        return -1;
    double exact = (double)request + qos->throttling_factor * (double)(limit - request);
    int64_t high = exact < (double)limit ? (int64_t)exact : limit;
    high -= high % sysconf(_SC_PAGESIZE);
    return high > request ? high : -1;
}

static int64_t memory_of(const cJSON *spec, bool limit)
{
    int64_t bytes = container_resource(spec, limit, "memory");
    return bytes > 0 ? bytes : 0;
}

struct memory_bounds memory_qos_container(const struct memory_qos *qos, const cJSON *pod,
                                          const cJSON *container)
{
    int64_t request = memory_of(container, false), limit = memory_of(container, true);
    /* Since 1.37, a pod with a limit of its own is throttled as a whole instead. */
    if (!limit && (version_reached(37) ? !memory_of(json_get(pod, "spec"), true) : request > 0))
        limit = qos->pods_memory;
    struct memory_bounds bounds = protect(qos, pod_qos_class(pod), request);
    bounds.high = throttle_at(qos, request, limit);
    return bounds;
}

struct memory_bounds memory_qos_pod(const struct memory_qos *qos, const cJSON *pod)
{
    struct pod_resources r;
    pod_effective_resources(pod, &r);
    const char *class = pod_qos_class(pod);
    int64_t request = r.memory_request > 0 ? r.memory_request : 0;
    bool as_whole =
        version_reached(37) && (cJSON_GetArraySize(json_path(pod, "spec.resources.requests")) ||
                                cJSON_GetArraySize(json_path(pod, "spec.resources.limits")));
    struct memory_bounds bounds = protect(qos, class, request);
    bounds.high = as_whole ? throttle_at(qos, request, r.memory_limit) : -1;
    return bounds;
}

void memory_qos_classes(const struct memory_qos *qos, int64_t guaranteed_bytes,
                        int64_t burstable_bytes, struct memory_bounds *all,
                        struct memory_bounds *burstable)
{
    *burstable = protect(qos, "Burstable", burstable_bytes);
    *all = protect(qos, "Guaranteed", saturating_add(guaranteed_bytes, burstable_bytes));
    all->low = burstable->low; /* the kernel protects no cgroup further than its parent */
}
