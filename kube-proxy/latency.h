/* kubeproxy_network_programming_duration_seconds: the time from the change of a Pod or Service,
 * which the controller notes on the EndpointSlice, until the kernel has the rules for it. */
#pragma once
#include <cjson/cJSON.h>
#include <stddef.h>
#include <stdint.h>

struct latency_batch {
    int64_t *times; /* microseconds since 1970; the owner frees it */
    size_t count, capacity;
};

/* Changes from before this call are not measured: they did not wait for this process. */
void latency_start(void);
/* Notes the time of an EndpointSlice's change, if it has a new one. old may be NULL. */
void latency_batch_add(struct latency_batch *b, const cJSON *old, const cJSON *slice);
void latency_batch_move(struct latency_batch *to, struct latency_batch *from);
/* The rules for all noted changes are in the kernel now. Empties the batch. */
void latency_batch_observe(struct latency_batch *b);
