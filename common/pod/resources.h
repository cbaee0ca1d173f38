/* The requests and limits that apply to a pod and to its containers. CPU is in millicores, memory
 * and storage in bytes. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>

struct pod_resources {
    int64_t cpu_request_milli, memory_request; /* effective, with init containers */
    int64_t cpu_limit_milli, memory_limit;     /* -1 unless all containers have one */
};
void pod_effective_resources(const cJSON *pod, struct pod_resources *out);
/* One resource of a container; the request falls back to the limit. -1 when there is none. */
int64_t container_resource(const cJSON *container, bool limit, const char *resource);
/* The container's limit, or else its pod's. Not positive when there is none. */
int64_t container_limit(const cJSON *pod, const cJSON *container, const char *resource);
