#include "common/pod/resources.h"
#include <string.h>
#include "common/api/quantity.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/json/json.h"
#include "common/pod/containers.h"

/* -1: the list does not have it. */
static int64_t amount_of(const cJSON *list, const char *resource)
{
    const char *text = json_map_str(list, resource);
    if (!text)
        return -1;
    return strcmp(resource, "cpu") == 0 ? quantity_text_milli(text) : quantity_text_value(text);
}

int64_t container_resource(const cJSON *container, bool limit, const char *resource)
{
    const cJSON *resources = json_get(container, "resources");
    int64_t request = limit ? -1 : amount_of(json_get(resources, "requests"), resource);
    return request >= 0 ? request : amount_of(json_get(resources, "limits"), resource);
}

int64_t container_limit(const cJSON *pod, const cJSON *container, const char *resource)
{
    int64_t own = container_resource(container, true, resource);
    return own > 0 ? own : container_resource(json_get(pod, "spec"), true, resource);
}

void pod_effective_resources(const cJSON *pod, struct pod_resources *out)
{
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(pod, &all);
    *out = (struct pod_resources){0};
    static const char *const names[] = {"cpu", "memory"};
    int64_t *requests[] = {&out->cpu_request_milli, &out->memory_request};
    int64_t *limits[] = {&out->cpu_limit_milli, &out->memory_limit};
    for (size_t r = 0; r < ARRAY_LEN(names); r++) {
        int64_t sidecars = 0, sidecar_limits = 0, sum = 0, limit_sum = 0, init_max = 0,
                init_limit_max = 0;
        bool declared = true;
        for (size_t i = 0; i < all.count && all.items[i].kind != CONTAINER_EPHEMERAL; i++) {
            int64_t request = container_resource(all.items[i].spec, false, names[r]);
            int64_t limit = container_resource(all.items[i].spec, true, names[r]);
            request = request < 0 ? 0 : request;
            if (limit <= 0)
                declared = false;
            switch (all.items[i].kind) {
            case CONTAINER_SIDECAR:
                sidecars = saturating_add(sidecars, request);
                sidecar_limits = saturating_add(sidecar_limits, limit);
                break;
            case CONTAINER_INIT: /* runs beside the sidecars that started before it */
                if (saturating_add(request, sidecars) > init_max)
                    init_max = saturating_add(request, sidecars);
                if (saturating_add(limit, sidecar_limits) > init_limit_max)
                    init_limit_max = saturating_add(limit, sidecar_limits);
                break;
            case CONTAINER_MAIN:
                sum = saturating_add(sum, request);
                limit_sum = saturating_add(limit_sum, limit);
                break;
            case CONTAINER_EPHEMERAL: /* never counted */
                break;
            }
        }
        sum = saturating_add(sum, sidecars);
        limit_sum = saturating_add(limit_sum, sidecar_limits);
        *requests[r] = sum > init_max ? sum : init_max;
        *limits[r] = !declared || !all.count      ? -1
                     : limit_sum > init_limit_max ? limit_sum
                                                  : init_limit_max;
        /* What the pod as a whole is given counts instead of its containers' sums. */
        int64_t request = amount_of(json_path(pod, "spec.resources.requests"), names[r]);
        int64_t limit = amount_of(json_path(pod, "spec.resources.limits"), names[r]);
        if (request >= 0)
            *requests[r] = request;
        if (limit > 0)
            *limits[r] = limit;
        const char *overhead = json_map_str(json_path(pod, "spec.overhead"), names[r]);
        if (overhead) {
            int64_t extra = r == 0 ? quantity_text_milli(overhead) : quantity_text_value(overhead);
            *requests[r] = saturating_add(*requests[r], extra);
            if (*limits[r] >= 0)
                *limits[r] = saturating_add(*limits[r], extra);
        }
    }
}
