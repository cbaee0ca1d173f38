/* The data of the cache, which its indexes read and extend. cache.h has the operations on it. */
#pragma once
#include <pthread.h>
#include "common/base/buf.h"
#include "scheduler/cache/node_info.h"

struct cache {
    pthread_mutex_t lock;
    uint64_t generation;      /* grows with every change that could alter a decision */
    struct node_info **nodes; /* the known ones */
    size_t node_count, node_capacity;
    bool nodes_in_order;
    struct strmap nodes_by_name;
    uint32_t last_node_id, *free_ids;
    size_t free_id_count;
    struct strmap pods_by_uid; /* struct placed_pod */
    struct strmap nominated;   /* struct nomination, by the pod's UID */
    struct strmap namespaces;  /* their labels */
    struct strmap images;
    struct strmap claim_users; /* the number of pods for each PersistentVolumeClaim's key */
    struct strmap
        device_resources; /* extended resource -> name of the DeviceClass that provides it */

    /* Decided, but not in the API yet. */
    struct strmap assumed_volumes;     /* PersistentVolume -> claim's key (volumes.h) */
    struct strmap assumed_claims;      /* claim's key -> node */
    struct strmap assumed_allocations; /* ResourceClaim's UID -> its result (devices/plan.h) */

    /* Derived from the above on demand, and kept up to date. */
    struct strmap topologies, node_sets, postings, counters, shared_terms;
    unsigned cycles;
    int64_t swept_ms; /* monotonic */
    bool in_cycle;
    struct strmap released; /* the names of entries to free when the cycle ends */
    struct buf scratch;
};

/* NULL if there is no entry. An entry need not be `known`. */
static inline struct node_info *cache_node(const struct cache *c, const char *name)
{
    return strmap_get(&c->nodes_by_name, name);
}
