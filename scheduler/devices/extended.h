/* Extended resources that a DeviceClass provides (KEP-5004). On a node that does not advertise such
 * a resource, the scheduler creates a ResourceClaim for the pod's requests. The cache is locked. */
#pragma once
#include "common/client/informer.h"
#include "scheduler/cache/cache.h"

#define CLAIMS_BY_OWNER "owner" /* an index: the UID of the controlling owner */

/* Fills cache->device_resources, which stays empty while DRAExtendedResource is off. */
void extended_resources_index(struct cache *cache, struct informer *classes);
/* Does the pod request a resource that some class provides? */
bool extended_resources_wanted(const struct cache *cache, const struct pod_template *t);
/* The name of the class that has to satisfy this request on this node, or NULL. */
const char *extended_resource_class(const struct cache *cache, const struct node_info *n,
                                    const struct scalar *request);

/* The claim that the pod needs on this node, or NULL. Its key serves as its UID until it is stored.
 * Appends the requestMappings for the pod's status to the array `mappings`. */
struct kube_object *extended_claim_new(const struct cache *cache, const struct pod_info *pod,
                                       const struct node_info *n, cJSON *mappings);
/* A reference to the claim that a failed binding of the pod has left behind, or NULL. */
struct kube_object *extended_claim_left_over(struct informer *claims, const struct pod_info *pod);
