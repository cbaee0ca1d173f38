/* Fields of the API's types on which nothing in Skiff acts. None of them is accepted silently. */
#pragma once
#include "apiserver/object/resource.h"

/* Warns about them, unless `old`, which may be NULL, already uses them. */
void inactive_fields_warn(const struct resource *resource, const cJSON *object, const cJSON *old,
                          void (*warn)(void *context, const char *text), void *context);
