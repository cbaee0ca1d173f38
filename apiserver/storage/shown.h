/* How clients see a stored object, and whether its bytes can be sent as they are. */
#pragma once
#include "apiserver/object/resource.h"
#include "apiserver/storage/stored.h"
#include "common/json/json_skim.h"

/* False if resource_from_stored() would change nothing. It never blocks. With a conversion webhook
 * it is always false, because readers pass such objects through conversion_show() first. */
bool stored_needs_conversion(const struct resource *r, const struct stored *s);
/* The object's text as clients of r see it, which may be in `scratch`. With a conversion webhook,
 * pass the result of conversion_show(). It never blocks. */
struct json_slice stored_shown_text(const struct resource *r, const struct stored *s,
                                    struct buf *scratch);
/* The object as clients of r see it: a new tree, or NULL with an error. It blocks if r has a
 * conversion webhook. */
cJSON *stored_view(const struct resource *r, const struct stored *s, struct error **err);
