/* Conversion webhooks: other versions of custom resources, made by a server of whoever defined
 * them.
 * https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning/#webhook-conversion
 *
 * Everything here may block for as long as that server takes, and is not for I/O threads. What was
 * converted is remembered for a while, so that lists and watches ask once about each state of an
 * object. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "apiserver/object/resource.h"
#include "apiserver/storage/storage.h"

struct conversion;
/* Where Services are looked up. Once, at the start. */
void conversion_start(struct storage *storage);
/* NULL when the definition, which must outlive it, has no webhook or no other versions. */
struct conversion *conversion_new(const cJSON *definition);
void conversion_free(struct conversion *c); /* may be NULL */

/* Turns each object, in whatever version it is, into the version of `to` (in place). Without a
 * webhook, only its apiVersion changes. False with the error for the client; then not all of them
 * are. */
bool conversion_convert(const struct resource *to, cJSON **objects, size_t count,
                        struct error **err);
/* Puts in the place of each stored object (held; the old one is released) what `to` shows of it. */
bool conversion_show(const struct resource *to, struct stored **items, size_t count,
                     struct error **err);
