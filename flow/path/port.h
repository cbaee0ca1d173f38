/* Whether a pod listens on the port to which requests are sent. */
#pragma once
#include "flow/path/trace.h"

/* The number of a pod's named container port, or 0. */
int port_by_name(const cJSON *pod, const char *name);
/* Adds the broken hop for a targetPort whose name the pod does not have. */
void port_explain_name(struct trace *t, const cJSON *service, const cJSON *pod, const char *name);
/* Adds the hop for a ready pod's port. Unless a readiness probe shows that the port is open, this
 * may send one GET request to it through the apiserver. `service` may be NULL. */
void port_check(struct trace *t, const cJSON *service, const cJSON *pod, int port);
