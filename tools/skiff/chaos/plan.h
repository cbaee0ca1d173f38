/* The faults that a seed gives, without end. */
#pragma once
#include "tools/skiff/chaos/test_cluster.h"

#define CHAOS_KINDS                                                                                \
    "kill-pod,pause-pod,kill-component,pause-component,drain,power-off,partition,restart"

struct chaos_plan {
    uint64_t seed;
    const cJSON *kinds; /* from chaos_kinds_parse() */
    const struct test_cluster *cluster;
    const cJSON *workloads; /* from pods_count_own() */
    bool has_long_faults;   /* some last until a node is NotReady */
};

/* Reads a list of kinds, in which "kill" and "pause" stand for two, and "all" for all. NULL if a
 * word is none of them. */
cJSON *chaos_kinds_parse(const char *list);
/* Returns the rule with this index, or NULL if the kinds need an application and there is none. */
cJSON *chaos_plan_rule(const struct chaos_plan *plan, uint64_t index);
