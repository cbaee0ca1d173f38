/* Validation of whole objects after defaulting, in Kubernetes' words. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "apiserver/schema/field_errors.h"

struct resource;

/* What is wrong with an object of this kind, a custom one too: its metadata, what the schema's
 * rules say (rules.c), and what its kind alone knows. old is NULL on create; sub is "" or the
 * subresource's name ("status", "ephemeralcontainers"). */
void validate_object(const struct resource *r, const cJSON *object, const cJSON *old,
                     const char *sub, struct field_errors *errors);
