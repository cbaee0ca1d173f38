/* openAPIV3Schema of a CustomResourceDefinition's version. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "apiserver/schema/field_errors.h"

/* status: the version has a status subresource. unchanged: it was accepted before. p: where the
 * schema stands. */
void validate_structural_schema(const cJSON *schema, bool status, bool unchanged,
                                const struct field_path *p, struct field_errors *e);
/* The part of that which decides whether the schema is structural. */
void check_schema_structure(const cJSON *schema, const struct field_path *p,
                            struct field_errors *e);
