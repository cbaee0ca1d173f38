/* A scheduler name with its plugins and their arguments. It is read from the configuration
 * (config/config.h), into whose JSON the pointers lead, and never changes afterwards. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { PLUGINS_MAX = 24, SCORED_RESOURCES_MAX = 64, UTILIZATION_MAX = 100 };

struct scored_resources {
    size_t count;
    struct scored_resource {
        enum { RESOURCE_CPU, RESOURCE_MEMORY, RESOURCE_STORAGE, RESOURCE_SCALAR } kind;
        const char *name;
        int64_t weight;
    } items[SCORED_RESOURCES_MAX];
};

struct profile {
    const char *name;
    int node_percentage; /* percentageOfNodesToScore; 0: it depends on the cluster's size */
    const struct plugin *filters[PLUGINS_MAX], *scorers[PLUGINS_MAX];
    int64_t weights[PLUGINS_MAX]; /* of the scorers */
    size_t filter_count, scorer_count;
    bool preempts, deallocates_claims; /* the postFilter plugins */
    bool awaits_claims;                /* DynamicResources is a preEnqueue plugin */

    /* NodeResourcesFit */
    enum { LEAST_ALLOCATED, MOST_ALLOCATED, REQUESTED_TO_CAPACITY_RATIO } strategy;
    struct scored_resources fit_resources;
    int64_t shape[UTILIZATION_MAX + 1]; /* the score for each percentage of utilization */
    const cJSON *ignored_resources, *ignored_groups;
    bool checks_all_resources; /* its filter runs, and ignores nothing */
    /* NodeResourcesBalancedAllocation */
    struct scored_resources balanced_resources;
    /* NodeAffinity */
    const cJSON *added_required, *added_preferred;
    /* PodTopologySpread */
    bool system_spreading, has_hard_defaults;
    const cJSON *default_constraints;
    /* InterPodAffinity */
    int64_t hard_affinity_weight;
    bool ignores_existing_preferences;
    /* DefaultPreemption */
    int64_t candidate_percentage, candidate_minimum;
    /* VolumeBinding and DynamicResources */
    int64_t volume_timeout_ms, device_filter_timeout_ms, device_timeout_ms;
    int64_t volume_shape[UTILIZATION_MAX + 1];
};
