/* Warnings about the formats in a CustomResourceDefinition's schemas that nothing validates. */
#pragma once
#include <cjson/cJSON.h>

/* Warns once about each such format that `old`, which may be NULL, does not have. */
void definition_format_warnings(const cJSON *definition, const cJSON *old,
                                void (*warn)(void *context, const char *text), void *context);
