/* Webhook configurations and admission policies from files (KEP-5793). They apply from the first
 * request on, and cannot be seen or changed through the API. */
#pragma once
#include "apiserver/object/resource.h"

/* --- manifests.c --- */
/* Loads and follows a plugin's staticManifestsDir, which its configuration must have. */
bool manifests_configure(const char *plugin, const cJSON *configuration, struct error **err);

/* --- manifest_objects.c --- */
/* `files` maps paths to their texts. Returns a map from `kind`, and from the kind of its bindings,
 * to arrays of valid objects with defaults, in the order of their names. */
cJSON *manifest_objects_parse(const char *kind, const cJSON *files, struct error **err);
/* For writes through the API: refuses, or warns about, a name that is reserved for files. */
void manifest_names_reserve(const struct resource *r, const cJSON *object, bool is_new,
                            struct field_errors *errors);
