/* How OwnerReferencesPermissionEnforcement finds the kinds of aggregated APIs. */
#pragma once

/* Returns the JSON array `resources` of the version's aggregated discovery, or NULL if no other
 * server serves that version. The caller frees it. */
typedef char *remote_discovery_fn(const char *api_version);
/* Call it before requests are served. */
void owner_references_set_discovery(remote_discovery_fn *discover);
