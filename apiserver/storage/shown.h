/* Whether the bytes of a stored object can be sent to a client as they are. */
#pragma once
#include "apiserver/object/resource.h"
#include "apiserver/storage/stored.h"

/* False if resource_from_stored() would change nothing. It never blocks. With a conversion webhook
 * it is always false, because readers pass such objects through conversion_show() first. */
bool stored_needs_conversion(const struct resource *r, const struct stored *s);
