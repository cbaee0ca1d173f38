/* ResourceQuota's configuration: what may be consumed only in a namespace that has a quota for it.
 * https://kubernetes.io/docs/concepts/policy/resource-quotas/#limit-priority-class-consumption-by-default
 */
#pragma once
#include "apiserver/admission/admission.h"

/* Copies the limitedResources of a ResourceQuotaConfiguration. Call it before requests are served.
 */
bool limited_resources_configure(const cJSON *configuration, struct error **err);
/* Refuses a request that adds to the usage of something limited which no quota covers. */
bool limited_resources_validate(const struct admission_request *request, struct error **err);
