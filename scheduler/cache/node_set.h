/* The nodes that count for a topology spread constraint, and their domains. Pods with the same
 * node affinity, tolerations and topology keys share a set, which is kept up to date. */
#pragma once
#include "scheduler/cache/count_map.h"
#include "scheduler/cache/topology.h"

struct node_set_rules {
    const struct pod_template *pod;
    bool honor_affinity, honor_taints;
    struct topology *topology;  /* whose domains are counted */
    struct topology **required; /* a member has a domain in each of these */
    size_t required_count;
};

struct node_set {
    struct node_set_rules rules;
    uint8_t *members; /* a bit for each node id */
    size_t size;
    struct count_map domains; /* the number of members in each */
    size_t refs;              /* of pod counters */
};

static inline bool node_set_has(const struct node_set *s, const struct node_info *n)
{
    return n->id / 8 < s->size && (s->members[n->id / 8] >> n->id % 8 & 1);
}

/* Valid until the next scheduling cycle, or as long as the caller counts itself in `refs`. */
struct node_set *node_set_get(struct cache *c, const struct node_set_rules *rules);
/* Call these around a change of the node's labels or taints, while the topologies have it. */
void node_sets_remove_node(struct cache *c, const struct node_info *n);
void node_sets_add_node(struct cache *c, const struct node_info *n);
/* Frees the sets without references. */
void node_sets_sweep(struct cache *c);
