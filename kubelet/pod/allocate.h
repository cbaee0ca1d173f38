/* Gives a pod its devices and exclusive CPUs, and decides what becomes of one that cannot get them.
 */
#pragma once
#include "kubelet/pod/pod.h"

/* Call it before a sandbox is created. If it returns false, the pod has been rejected or should be
 * tried again later. */
bool pod_allocate_devices(struct pod *p, const struct kube_object *o);
