/* The hostname and the runtime handler of a pod's sandbox. */
#pragma once
#include "common/base/buf.h"
#include "common/pod/kubelet_api.h"

/* The hostname inside the pod, and its domain ("" if none). */
void pod_hostname(const cJSON *pod, const char *cluster_domain, struct buf *hostname,
                  struct buf *domain);
/* The name that the kernel gets, which the caller frees. NULL on the host's network. */
char *sandbox_hostname(const cJSON *pod, const char *cluster_domain);
/* Fails if the kernel would refuse that name, for which a runtime only says "Invalid argument". */
bool sandbox_check_hostname(const char *hostname, struct error **err);
/* The handler of the pod's RuntimeClass, or "" if it names none. The caller frees it. */
char *sandbox_runtime_handler(const struct kubelet_api *api, const cJSON *pod, struct error **err);
