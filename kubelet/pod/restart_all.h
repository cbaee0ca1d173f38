/* The restart rule action RestartAllContainers: when a container exits with a matching code, all
 * containers of the pod are killed, and the pod starts again from its first init container. It
 * keeps its sandbox and volumes. */
#pragma once
#include "kubelet/pod/pod.h"

/* Kills the containers that were created before the last such exit, and marks them as replaced.
 * True while one of them still runs; nothing may start until then. For the pod's worker, without
 * the lock. */
bool pod_restart_all_if_due(struct pod *p, const struct kube_object *o);
/* Is this instance from before the last such exit? */
bool pod_instance_is_outdated(struct pod *p, const cJSON *pod, const struct runtime_container *c);
/* Adds the condition AllContainersRestarting to the status of a pod that has had such an exit. With
 * the lock held. */
void restart_all_condition(struct pod *p, const cJSON *pod, cJSON *status);
