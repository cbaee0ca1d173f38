/* Kubernetes' warnings about what is valid in a built-in object but deprecated or hardly meant. */
#pragma once
#include "apiserver/object/resource.h"

/* `old` is NULL on create. */
void warnings_find(const struct resource *resource, const cJSON *object, const cJSON *old,
                   void (*warn)(void *context, const char *text), void *context);
