/* The health of a pod's devices, in its containers' allocatedResourcesStatus. */
#pragma once
#include "kubelet/pod/pod.h"

/* Adds it to a computed status. A pod whose devices were released keeps what `old_status` says. */
void device_health_status(const struct pod *p, const cJSON *pod, const cJSON *old_status,
                          cJSON *status);
/* Makes the pods that have devices update their status. */
void device_health_changed(struct kubelet *k);
