/* metadata.managedFields: who owns which field. Kept on every write; asked on server-side apply.
 * https://kubernetes.io/docs/reference/using-api/server-side-apply/ */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "apiserver/schema/schema.h"
#include "common/base/error.h"

/* The other versions of a kind. Each manager's fields are named as in the version that it wrote. */
struct kind_versions {
    const void *context;
    /* NULL if the kind has no such version (any more). A NULL hook knows no other version. */
    const struct schema_type *(*find)(const void *context, const char *api_version);
    /* A new document in a version that find() knows, or NULL with an error. May block. A NULL hook
     * means that the versions differ in apiVersion alone. */
    cJSON *(*convert)(const void *context, const cJSON *object, const char *api_version,
                      struct error **err);
    /* The path that the scale subresource writes in a version; NULL if it has none. */
    const char *(*replicas)(const void *context, const char *api_version);
};

/* Who writes. */
struct field_manager {
    const char *name;        /* ?fieldManager=, or the user agent up to its first "/" */
    const char *api_version; /* of the object as it was sent */
    const char *subresource; /* "" for the object itself */
    const char *unowned[2];  /* paths that this request cannot change, such as "status"; or NULL */
    const char *replicas;    /* the one path that the scale subresource writes; NULL for others */
    bool new_sets_as_text;   /* a new object gets its field sets in the form of unparsed.h */
    struct kind_versions versions;
};

/* After a create (old NULL) or an update that was no apply: the writer owns what it changed, and
 * nobody what it removed. Changes object's managedFields, starting from those that the object
 * brings (clients may change them directly; not by subresources), or else from old's. An existing
 * object without managedFields gets none. If a conversion fails, old's are kept. */
void managed_update(const struct schema_type *type, cJSON *object, const cJSON *old,
                    const struct field_manager *who);
/* Server-side apply: what `applied` says, merged into live (NULL: none yet), without what this
 * manager applied earlier and says no more. `applied` is not decoded, since false, 0, "" and null
 * are values that a manager owns. The result carries its managedFields. NULL and 409 Conflict when
 * others own what would change and force is not given; 400 for an applied document that cannot be.
 */
cJSON *managed_apply(const struct schema_type *type, const cJSON *live, const cJSON *applied,
                     const struct field_manager *who, bool force, struct error **err);
/* Whether two objects are equal apart from the times in their managedFields. */
bool managed_equal_but_for_times(const cJSON *a, const cJSON *b);
