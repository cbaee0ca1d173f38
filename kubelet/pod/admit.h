/* Pods that must not start on this node, though they were bound to it. */
#pragma once
#include "kubelet/kubelet.h"

/* Why a pod is refused, in Kubernetes' words (caller frees the message), or NULL. *reason: a static
 * string. */
char *admit_refuses(const struct kubelet *k, const cJSON *pod, const char **reason);
/* The same for what the node has too little of, beside its other pods; *reason ("OutOfcpu") is the
 * caller's too. */
char *admit_resources(struct kubelet *k, const struct pod *p, const cJSON *pod, char **reason);
/* used, capacity: maps of quantities. */
char *admit_hugepages(const cJSON *pod, const cJSON *used, const cJSON *capacity, char **reason);
/* Is a sysctl one that each pod has for itself and that cannot harm others? */
bool admit_sysctl_is_safe(const char *name);
/* pods that may use further ones: "kernel.msg*,net.core.somaxconn" (may be NULL). Gives the
 * message, or NULL. */
char *admit_sysctls(const cJSON *pod, const char *allowed);

/* Why a pod must not start here now, in Kubernetes' words (caller frees), or NULL. */
char *pod_refused_under_pressure(const cJSON *pod, unsigned pressure);
