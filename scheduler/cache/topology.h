/* The values of a node label as small numbers, in an array indexed by node. Node selectors and
 * topology keys then compare numbers instead of searching each node's labels. A topology is built
 * when a pod first names its key, and is kept up to date until it is no longer used. */
#pragma once
#include "scheduler/cache/node_info.h"

struct cache;

struct topology {
    uint32_t *domains; /* by node id; 0: the node lacks the label */
    size_t size;
    const char *key;
    struct strmap values; /* struct topology_value */
    uint32_t last_domain;
    size_t refs; /* of pod counters and node sets */
    bool used;   /* since the last sweep */
};

/* The node's domain, or 0. In the topology NULL, each node is a domain of its own. */
static inline uint32_t topology_domain(const struct topology *t, const struct node_info *n)
{
    return !t ? n->id : n->id < t->size ? t->domains[n->id] : 0;
}

/* Valid until the next scheduling cycle, or as long as the caller counts itself in `refs`. */
struct topology *topology_get(struct cache *c, const char *key);
/* The domain of the nodes with this value; 0 if there are none. */
uint32_t topology_find(const struct topology *t, const char *value);

/* Call these around a change of the node's labels. */
void topologies_remove_node(struct cache *c, const struct node_info *n);
void topologies_add_node(struct cache *c, const struct node_info *n);
/* Frees the topologies that were not used since the last call. */
void topologies_sweep(struct cache *c);
