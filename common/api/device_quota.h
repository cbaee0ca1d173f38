/* What ResourceClaims take from ResourceQuotas. A device counts under its class, and under the
 * extended resources that the class provides, however it was requested. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>

/* Adds a DeviceClass to `names`, an object that device_quota_add_claim() reads. */
void device_quota_note_class(cJSON *names, const cJSON *class);
/* Can this be the claim for the extended resources that the pod is already charged for? The caller
 * must accept only one such claim per pod. */
bool device_quota_pod_covers(const cJSON *pod, const cJSON *claim);
/* Adds the most that the claim can be given to `used`. `pod` covers the claim, or is NULL. */
void device_quota_add_claim(const cJSON *claim, const cJSON *names, const cJSON *pod, cJSON *used);
