/* API versions that Skiff does not serve, but in which kube-apiserver stores or stored objects. */
#pragma once
#include "apiserver/object/resource.h"

/* The type of a kind in a served version, or in an older one that has the same fields; or NULL. */
const struct schema_type *older_version_type(const char *api_version, const char *kind);

/* A new document in the version that `resource` stores. Fails if `object` is of another kind or of
 * a version that cannot be converted. */
cJSON *older_version_convert(const struct resource *resource, const cJSON *object,
                             struct error **err);
