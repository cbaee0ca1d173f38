/* What the replicas of a workload have in common, parsed once and interned. Pending pods with the
 * same template are identical to the plugins, except for their volume and resource claims. The
 * template of a bound pod has only what affects other pods. */
#pragma once
#include "scheduler/records/excerpt.h"
#include "scheduler/records/labels.h"
#include "scheduler/records/resources.h"

struct host_port {
    int port;
    char protocol[8];
    char ip[48]; /* "" for every address */
};

enum term_kind {
    TERM_AFFINITY,
    TERM_ANTI_AFFINITY,
    TERM_PREFERRED, /* anti-affinity has a negative weight */
    TERM_KINDS,
};
/* One term of pod affinity or anti-affinity. */
struct pod_term {
    const struct pod_matcher *matcher;
    char *topology_key;
    int weight;
};
struct pod_terms {
    struct pod_term *items;
    size_t count;
};

struct spread_constraint {
    const char *topology_key;
    const struct pod_matcher *matcher;
    int max_skew, min_domains; /* min_domains 0: not given */
    bool hard, honor_affinity, honor_taints;
};

struct pod_template {
    struct interned interned;
    struct resources requests;
    int64_t nonzero_cpu, nonzero_memory; /* with defaults for missing requests, for scoring */
    struct host_port *ports;
    size_t port_count;
    struct pod_terms terms[TERM_KINDS];

    /* Of pending pods only. The pointers below point into `json`, and are NULL when absent. */
    cJSON *json;
    const cJSON *spec, *tolerations, *node_selector, *required_nodes, *preferred_nodes;
    const cJSON *controller; /* its ownerReference */
    const char *scheduler_name;
    unsigned needed_features; /* that its node must declare */
    struct spread_constraint *spread;
    size_t spread_count;
    bool may_preempt, gated, claims_devices;
};

/* `text` is a Pod in JSON, reduced to the fields that pod_info.c lists: the given copy of
 * an excerpt with these fields. */
const struct pod_template *pod_template_intern(const char *text, bool pending,
                                               const struct excerpt_field *fields, int copy);
/* Everything of a TopologySpreadConstraint but its selector. Strings point into the JSON. */
struct spread_constraint spread_constraint_from_json(const cJSON *json);
