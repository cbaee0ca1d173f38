/* What the controllers' informers keep of the objects that a large cluster has most of. A
 * controller that reads another field of a pod or node must add it in cached_fields.c, and must
 * never write such an object back whole. */
#pragma once
#include "common/client/informer.h"

/* Sets `fields`, `strip` and `packed_family` for the options' resource. */
void choose_cached_fields(struct informer_options *options);
