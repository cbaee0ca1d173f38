/* What the endpoints and endpointslice controllers share: which pods stand behind a Service, and
 * what its endpoints show of them. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "controller-manager/framework/controller.h"

/* Marks Endpoints that are a lock for leader election, and belong to no Service. */
#define LEADER_ANNOTATION "control-plane.alpha.kubernetes.io/leader"

bool service_has_selector(const cJSON *service); /* and is no ExternalName */
bool service_headless(const cJSON *service);
/* Pods of the Service's namespace that its selector matches. */
void service_pods(const cJSON *service, struct informer *pods, struct kube_object_list *out);
bool service_selects(const cJSON *service, const cJSON *pod);
/* The pod's first address of a family ("IPv4", "IPv6"), or NULL. */
const char *pod_ip(const cJSON *pod, const char *family);
/* IPv4 when the Service does not say. index 0 or 1; NULL when there is no such. */
const char *service_ip_family(const cJSON *service, int index);
/* Terminal pods and pods without an address never are endpoints; pods being deleted only if asked
 * for. */
bool pod_is_endpoint(const cJSON *pod, bool include_terminating);
/* {"kind": "Pod", namespace, name, uid} */
cJSON *pod_target_ref(const cJSON *pod);
/* The pod's hostname if it makes a DNS name under this (headless) Service, else NULL. */
const char *pod_endpoint_hostname(const cJSON *pod, const cJSON *service);
