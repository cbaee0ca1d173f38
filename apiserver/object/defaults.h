/* Defaults of whole objects, built-in or custom. */
#pragma once
#include "apiserver/object/resource.h"

void default_whole_object(const struct resource *r, cJSON *object);
