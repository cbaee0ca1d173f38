/* Fetches a pod's PersistentVolumeClaims and ResourceClaims, if the pod may use them. The
 * caller frees the objects, also after a failure. */
#pragma once
#include "common/pod/kubelet_api.h"

struct volume_claim_use {
    const cJSON *pod, *volume; /* an entry of spec.volumes that has a claim */
    bool is_starting;          /* the pod has no running sandbox */
    const char *mounted;       /* the PersistentVolume that it has mounted before, or NULL */
};
/* The reason of an error if the API server has not answered for the claim or its volume. */
#define CLAIM_UNKNOWN "ClaimUnknown"
bool volume_claim_fetch(const struct kubelet_api *api, const struct volume_claim_use *use,
                        cJSON **claim, cJSON **pv, struct error **err);

#define EXTENDED_CLAIM_STATUS "status.extendedResourceClaimStatus"
/* `pod_claim` is that status or an entry of spec.resourceClaims. *claim stays NULL if the pod's
 * status says that none is needed. */
bool resource_claim_fetch(const struct kubelet_api *api, const cJSON *pod, const cJSON *pod_claim,
                          cJSON **claim, struct error **err);
