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
    const cJSON *bytes;              /* quantities of huge pages and ephemeral storage, by name */
};
/* Whether the pod requests any of the resources in `bytes`. If not, those may be NULL. */
bool admission_needs_bytes(const cJSON *pod);
/* Checks that the pod fits beside the others. Extended resources are not counted. */
bool admission_check_fit(const cJSON *pod, const struct node_amounts *used,
                         const struct node_amounts *allocatable, bool is_port_taken,
                         struct error **err);
