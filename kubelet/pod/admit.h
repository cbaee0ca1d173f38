/* Pods that must not start on this node, though they were bound to it. */
#pragma once
#include "kubelet/kubelet.h"

/* An error has Kubernetes' reason and message for refusing the pod. */
bool admit_pod(const struct kubelet *k, const cJSON *pod, struct error **err);
/* The same for what the node has too little of, beside its other pods. A critical pod preempts
 * those instead, if that helps. */
bool admit_resources(struct kubelet *k, struct pod *p, const cJSON *pod, struct error **err);

/* Why a pod must not start here now, in Kubernetes' words (caller frees), or NULL. */
char *pod_refused_under_pressure(const cJSON *pod, unsigned pressure);
