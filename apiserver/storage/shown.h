/* How clients see a stored object, and whether its bytes can be sent as they are. */
#pragma once
#include "apiserver/object/resource.h"
#include "apiserver/storage/stored.h"

/* False if resource_from_stored() would change nothing. It never blocks. With a conversion webhook
 * it is always false, because readers pass such objects through conversion_show() first. */
bool stored_needs_conversion(const struct resource *r, const struct stored *s);
/* The object as clients of r see it: a new tree, or NULL with an error. It blocks if r has a
 * conversion webhook. */
cJSON *stored_view(const struct resource *r, const struct stored *s, struct error **err);
