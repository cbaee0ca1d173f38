/* Which resources the API serves: each one once, in its group's preferred version, or in another
 * one when that does not have it. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include "common/base/strmap.h"
#include "common/client/kube_client.h"

struct api_resource {
    char *api_version, *kind, *resource, *group;
    bool namespaced, can_delete, can_delete_collection, can_list, can_watch;
};
struct api_resources {
    struct api_resource *items;
    size_t count;
    struct error *failed; /* the first group that could not be asked, or NULL: the others are there
                             nonetheless */
    int failed_count;
    struct strmap failed_versions; /* their apiVersions */
    struct strmap served;          /* "APIVERSION/RESOURCE", in every version */
};
/* False when nothing could be learned. Subresources are left out. Free with ..._clear. */
bool discover_resources(struct kube_client *client, struct api_resources *out, struct error **err);
/* Adds what was known of the versions that could not be asked this time. */
void api_resources_keep_failed(struct api_resources *found, const struct api_resources *known);
void api_resources_clear(struct api_resources *r);
#define cleanup_resources __attribute__((cleanup(api_resources_clear)))

/* What was learned last, for who asks often. Zero-initialized; one thread at a time. */
struct discovery {
    struct api_resources resources;
    int64_t asked_ms;
};
/* At most so old. NULL when nothing could be learned. Valid until the next call. */
const struct api_resources *discovery_recall(struct discovery *d, struct kube_client *client,
                                             int64_t max_age_ms, struct error **err);

/* Whether discovery lists the resource in exactly this version. */
bool api_resource_is_served(const struct api_resources *r, const char *api_version,
                            const char *resource);
/* Whether these are Kubernetes' own Events, and not a custom resource of the same name. */
bool api_resource_is_events(const struct api_resource *r);
/* By kind, which may be in lower case, of this very version or else of the same group; NULL if
 * none.
 */
const struct api_resource *api_resource_of_kind(const struct api_resources *r,
                                                const char *api_version, const char *kind);
