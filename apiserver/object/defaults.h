/* Defaults of whole objects, built-in or custom. */
#pragma once
#include "apiserver/object/resource.h"

void default_whole_object(const struct resource *r, cJSON *object);
/* Keeps the first of equal owner references, and warns about the others unless `warn` is NULL.
 * is_mutated: by a patch or by admission. default_whole_object() does this without a warning. */
void drop_repeated_owners(cJSON *object, bool is_mutated, void (*warn)(void *, const char *),
                          void *context);
