/* Defaults for the apiVersion, kind and metadata of a custom resource, or of one embedded in it. */
#pragma once
#include "apiserver/schema/field_errors.h"

/* schema: of the resource, at p. Only an embedded one may have such defaults, and they must be
 * valid. */
void check_metadata_defaults(const cJSON *schema, bool is_root, const struct field_path *p,
                             struct field_errors *e);
