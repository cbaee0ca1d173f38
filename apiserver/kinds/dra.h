/* How the descriptors of resource.k8s.io differ between versions. */
#pragma once
#include "apiserver/object/resource.h"

/* For the emulated version. Call it before the kinds are registered. */
void dra_choose_field_selectors(void);
/* Gives a copy of a v1 descriptor the conversions of v1beta1. */
void dra_use_v1beta1(struct resource *r);
