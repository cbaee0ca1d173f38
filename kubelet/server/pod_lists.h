/* The responses to /pods and /runningpods/. */
#pragma once
#include "common/http/httpd.h"
#include "kubelet/kubelet.h"

/* The pods that are bound to the node, and static pods. Does not block. */
void pod_lists_serve_all(struct kubelet *k, struct httpd_request *r);
/* Names and images of what the runtime is running. Waits for the runtime. */
void pod_lists_serve_running(struct kubelet *k, struct httpd_request *r);
