/* What several components need to know about the objects of resource.k8s.io. */
#pragma once
#include <cjson/cJSON.h>
#include "common/api/quantity.h"

#define CLAIM_RESULTS "status.allocation.devices.results"
/* Followed by a DeviceClass's name: the extended resource that every class provides. */
#define DEVICE_CLASS_RESOURCE "deviceclass.resource.kubernetes.io/"
/* Marks the claim that the scheduler creates for a pod's extended resources. */
#define EXTENDED_CLAIM_ANNOTATION "resource.kubernetes.io/extended-resource-claim"

/* The item of the list with the same driver, pool, device and shareID, or NULL. */
const cJSON *device_find(const cJSON *list, const cJSON *device);
/* The amount in nano-units, as the steps of a capacity's range see it: rounded up to a whole number
 * unless DRAFractionalCapacityRange is on. */
__int128 device_range_amount(struct quantity q);

/* The apiVersion of DeviceTaintRules in the emulated version; NULL if their gates are off. */
const char *taint_rule_api_version(void);
bool taint_rule_selects(const cJSON *rule, const char *driver, const char *pool,
                        const char *device);

/* The reference to the pod for whose extended resources the claim was created, or NULL. */
const cJSON *extended_claim_owner(const cJSON *claim);
