/* The Pods gRPC API (KEP-4188): this node's pods, with the status that the kubelet has computed. */
#pragma once
#include "kubelet/kubelet.h"

/* Listens in <root-dir>/pods-api if the gate PodsAPI is on. Calls fail until `is_ready` is true. */
bool pods_api_serve(struct kubelet *k, bool (*is_ready)(void), struct error **err);
