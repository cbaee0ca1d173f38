/* The content of a projected volume's source clusterTrustBundle. */
#pragma once
#include "common/base/buf.h"
#include "common/pod/kubelet_api.h"

/* Appends the certificates of the bundles that `source` selects, as PEM and each only once. The
 * bundles are at most max_age_ms old. Finding none is an error unless the source is optional. */
bool trust_bundle_read(struct object_cache *cache, const cJSON *source, int64_t max_age_ms,
                       struct buf *out, struct error **err);
