/* With the static CPU policy, keeps containers off the CPUs that others have for themselves. */
#pragma once
#include "kubelet/kubelet.h"

/* Gives the shared CPUs to every running container that has others. A job for the pool. */
void shared_cpus_apply(void *kubelet);
