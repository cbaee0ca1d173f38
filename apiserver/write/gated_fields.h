/* What a write does with fields that the emulated version lacks, or whose feature gate is off.
 *
 * An object that already uses a feature keeps it, so lowering the version loses nothing. So does a
 * new object whose controller uses it, such as the pod of a ReplicaSet. `old` is NULL on create. */
#pragma once
#include "apiserver/write/write.h"

/* Treats the fields of other versions as unknown ones: removes them, and warns or fails as the
 * request's fieldValidation says. */
bool gated_fields_check_version(struct write *w, cJSON *object, const cJSON *old,
                                struct error **err);
/* Silently removes the fields whose gate is off. Fails for a value that needs such a gate. */
bool gated_fields_drop(const struct write *w, cJSON *object, const cJSON *old, struct error **err);
/* Warns about fields whose gate is on although Skiff lacks the feature. */
void gated_fields_warn(const struct write *w, const cJSON *object, const cJSON *old);
