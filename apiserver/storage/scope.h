/* The keys that a request was authorized for. Routing already keeps a request within them; these
 * checks are a second defence, so that a mistake there gives an error and not another's object. */
#pragma once
#include <stdbool.h>
#include "common/base/error.h"

struct resource;

/* The strings are borrowed. With all of them NULL, nothing is allowed. */
struct storage_scope {
    const char *resource;  /* its plural */
    const char *ns, *name; /* "": any */
};

/* Is this key within the scope? With an empty or NULL `ns` or `name` it is a range. Objects of
 * other resources, which a request may affect, need only be in the scope's namespace. Fails with
 * 403, and logs that. */
bool storage_scope_check(const struct storage_scope *scope, const struct resource *r,
                         const char *ns, const char *name, struct error **err);

/* From now on, storage refuses this thread's writes outside the scope. NULL lifts the limit. */
void storage_scope_limit_writes(const struct storage_scope *scope);

/* --- for storage.c --- */
/* Checks a write against this thread's limit. A side effect may have any name. */
bool storage_scope_check_write(const struct resource *r, const char *ns, const char *name,
                               bool is_side_effect, struct error **err);
/* Sets and logs the error of a failed check. Returns false. */
bool storage_scope_refuse(const struct resource *r, const char *ns, const char *name,
                          struct error **err);
