/* From a pod to its node's kubelet: what pods/log and the streams (exec, attach, portforward)
 * share. */
#pragma once
#include "apiserver/write/write.h"

/* The container's name in the pod (wanted may be NULL or ""); NULL with an error. */
const char *pod_choose_container(const cJSON *pod, const char *wanted, struct error **err);
