/* Builds the paths and queries of API requests. Every part may come from a field that a user wrote,
 * so each is escaped, or refused if it would change what the request addresses.
 *
 * A refusal replaces the path by its reason, and later additions keep it refused. The client sends
 * no such request and fails it with 400 BadRequest, so callers need no check of their own. */
#pragma once
#include <stdbool.h>
#include "common/base/buf.h"
#include "common/base/error.h"

/* Where an object lives: kube_path(&b, "apps/v1", "deployments", "default", "web", "status").
 * `b` must be empty. An api_version without a group goes under /api, all others under /apis.
 * A NULL or empty `ns` or `subresource` is left out. A NULL `name` means the collection, and an
 * empty one is refused. A NULL `resource` means the version's discovery document. */
void kube_path(struct buf *b, const char *api_version, const char *resource, const char *ns,
               const char *name, const char *subresource);
char *kube_path_new(const char *api_version, const char *resource, const char *ns, const char *name,
                    const char *subresource); /* caller frees */
/* Appends one more segment. "", "." and "..", and any with "/" or "%", are refused. */
void kube_path_add(struct buf *path, const char *segment);
/* The list of only the object at a path from kube_path(). The caller frees it. */
char *kube_path_as_list(const char *object_path);

/* Appends a query parameter, unless `value` is NULL. */
void kube_query(struct buf *path, const char *name, const char *value);
/* Appends a fieldSelector with one term. */
void kube_query_field(struct buf *path, const char *field, const char *value);
/* Appends a term to the text of a field selector. `relation` is "=" or "!=". */
void kube_selector_add(struct buf *selector, const char *field, const char *relation,
                       const char *value);

/* Whether the path may be sent. If not, the error is 400 BadRequest with the reason. */
bool kube_path_check(const char *path_and_query, struct error **err);
