/* Fields that depend on the emulated version or on a feature gate. */
#pragma once
#include <cjson/cJSON.h>
#include "apiserver/schema/field_errors.h"
#include "apiserver/schema/schema.h"

enum restriction {
    FIELD_OF_OTHER_VERSION, /* the emulated version does not know it */
    FIELD_DISABLED,         /* the same, or its gate is off */
    FIELD_UNIMPLEMENTED,    /* its gate is on, but Skiff lacks the feature */
    RESTRICTION_COUNT
};

bool schema_field_exists(const struct schema_field *field);
/* Does the emulated version's OpenAPI mark it as required? */
bool schema_field_published_as_required(const struct schema_field *field);

/* Returns whether the value is to stay in its object. */
typedef bool restricted_field_fn(void *context, const struct schema_field *field,
                                 const cJSON *value, const struct field_path *path);
/* Calls `visit` for each field with this restriction in an object of a built-in type. The version
 * and the gates must not change after the first call. */
void schema_visit_restricted(const struct schema_type *type, cJSON *object,
                             enum restriction restriction, restricted_field_fn *visit,
                             void *context);
