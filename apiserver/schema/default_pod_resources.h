/* Defaults of a pod's spec.resources (KEP-2837), and its QoS class. The gate
 * PodLevelResourcesFixDefaulting moves the defaults from before admission to after it, so that they
 * include the containers that webhooks add. */
#pragma once
#include <cjson/cJSON.h>

void default_pod_resources_before_admission(cJSON *spec);
/* For a new pod and for a resize. */
void default_pod_resources_after_admission(cJSON *spec);
/* The status.qosClass of a new pod. */
const char *default_qos_class(const cJSON *pod);
