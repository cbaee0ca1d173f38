/* The PodResources API, from which monitoring agents learn which container has which devices. */
#pragma once
#include "kubelet/kubelet.h"

/* Serves pod-resources/kubelet.sock in the kubelet's directory. */
bool pod_resources_serve(struct kubelet *k, struct error **err);
