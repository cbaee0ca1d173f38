/* The container runtime's handlers: which one a pod uses, and what it supports.
 * https://kubernetes.io/docs/concepts/containers/runtime-class/ */
#pragma once
#include "kubelet/kubelet.h"

/* Returns the handler of the pod's RuntimeClass, or "" for the runtime's default; the caller frees
 * it. Fails if the class does not exist, or if the pod needs a user namespace and the handler has
 * none. */
char *runtime_handler_choose(struct kubelet *k, const cJSON *pod, struct error **err);

/* Whether a handler, or with NULL the default one, can make mounts recursively read-only. */
bool runtime_handler_has_recursive_read_only(struct kubelet *k, const char *handler);
