/* The checks of a kubelet's admission that need only API objects. They repeat what the scheduler
 * checks, for pods that name their node themselves. An error has the reason and the message for the
 * pod's Event. */
#pragma once
#include <cjson/cJSON.h>
#include <stdint.h>
#include "common/base/error.h"

/* What the status of a rejected pod has before that message. */
#define ADMISSION_REJECTED "Pod was rejected: "

/* Checks the OS, sysctls (see sysctls.h), declared features, node affinity and NoExecute taints.
 * `node` is NULL if it is not known yet. */
bool admission_check_pod(const cJSON *pod, const cJSON *node, const char *allowed_sysctls,
                         struct error **err);

/* What a node has, or what its other pods have requested. */
struct node_amounts {
    int64_t pods, cpu_milli, memory; /* a node that has 0 is not limited */
    /* Quantities of the other resources, by name. An extended resource that a node does not have is
     * not limited, because it may belong to the whole cluster. */
    const cJSON *scalars;
};
/* Whether the pod requests any of the resources in `scalars`. If not, those may be NULL. */
bool admission_needs_scalars(const cJSON *pod);
/* Whether this is the name of an extended resource, such as example.com/dongle. */
bool admission_is_extended(const char *resource);
/* What the pod needs of a resource: 1 of "pods", and millicores of "cpu". */
int64_t admission_request(const cJSON *pod, const char *resource);

struct shortage {
    char *resource;
    int64_t requested, used, capacity;
};
struct shortages {
    struct shortage *items;
    size_t count;
};
void shortages_clear(struct shortages *all);
#define cleanup_shortages __attribute__((cleanup(shortages_clear)))
/* Lists the resources of which the node has too little left for the pod. */
struct shortages admission_find_shortages(const cJSON *pod, const struct node_amounts *used,
                                          const struct node_amounts *allocatable);
/* Fails with the first shortage, or else if one of the pod's host ports is taken. */
bool admission_check_fit(const struct shortages *shortages, bool is_port_taken, struct error **err);
