/* ClusterTrustBundles and PodCertificateRequests are served as v1 and as v1beta1. They are stored
 * as v1beta1, which has all fields and which kube-apiserver can read before 1.37 too. */
#pragma once
#include "apiserver/kinds/kind.h"

/* The hooks from_stored and to_stored: a copy of the object in the version of `resource`. */
cJSON *certificates_convert(const struct resource *resource, const cJSON *object);
