/* Fields of the API's types on which nothing in Skiff acts. None of them is accepted silently. */
#pragma once
#include "apiserver/object/resource.h"

/* Removes the fields that Kubernetes 1.36 drops because their feature gate is off by default,
 * unless `old`, which may be NULL, already uses them. */
void inactive_fields_drop(const struct resource *resource, cJSON *object, const cJSON *old);
/* Warns about the other ones, unless `old` already uses them. */
void inactive_fields_warn(const struct resource *resource, const cJSON *object, const cJSON *old,
                          void (*warn)(void *context, const char *text), void *context);
