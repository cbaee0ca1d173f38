/* MemoryQoS (KEP-2570): the values of memory.min, memory.low and memory.high on cgroup v2. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "common/base/error.h"

enum memory_reservation {
    RESERVE_NOTHING,
    RESERVE_TIERED, /* memory.min for Guaranteed pods, memory.low for Burstable ones */
    RESERVE_HARD,   /* memory.min for both, as before 1.36 */
};

/* A node's policy. All zeros neither throttles nor protects. */
struct memory_qos {
    double throttling_factor;
    enum memory_reservation reservation;
    int64_t pods_memory; /* bytes; used as the limit of a container that has none */
};

/* In bytes. */
struct memory_bounds {
    int64_t min, low;
    int64_t high; /* -1: none; 0: left as it is */
};

/* Validates the two settings, each of which may be NULL, and sets all of *out but pods_memory.
 * Logs a warning about a setting that has no effect. */
bool memory_qos_configure(const char *factor, const char *policy, bool cgroup_v2,
                          struct memory_qos *out, struct error **err);
struct memory_bounds memory_qos_container(const struct memory_qos *qos, const cJSON *pod,
                                          const cJSON *container);
struct memory_bounds memory_qos_pod(const struct memory_qos *qos, const cJSON *pod);
/* For kubepods and its Burstable class, from the sums of the pods' requests. */
void memory_qos_classes(const struct memory_qos *qos, int64_t guaranteed_bytes,
                        int64_t burstable_bytes, struct memory_bounds *all,
                        struct memory_bounds *burstable);
