/* A resource is data: one declarative descriptor and a few hooks (built-in and custom resources
 * alike). */
#pragma once
#include <cjson/cJSON.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "common/base/error.h"
#include "common/base/buf.h"
#include "common/base/text.h"

struct schema_type;
struct field_errors;
struct allocator;
struct api_request;
struct write;
struct cache;
struct conversion;
struct resource;

/* Where resources come from that come and go: a CustomResourceDefinition. Freed when nobody holds
 * any of its resources; built-in ones have no origin and live as long as the process, so for them
 * holding costs nothing. */
struct resource_origin {
    atomic_int holders;
    atomic_bool replaced; /* the definition has changed or gone: who watches is to come again */
    struct cache *cache;  /* of the objects; held. NULL: none are stored */
    const struct resource **versions; /* all that the definition has, served or not */
    size_t version_count;
    uint32_t serial;  /* not 0, and another one for each state of each definition */
    bool unlisted;    /* served, but not in discovery */
    bool terminating; /* no objects may be created */
    void (*free)(struct resource_origin *o);
};

enum resource_verb {
    VERB_CREATE = 1,
    VERB_GET = 2,
    VERB_LIST = 4,
    VERB_WATCH = 8,
    VERB_UPDATE = 16,
    VERB_PATCH = 32,
    VERB_DELETE = 64,
    VERB_DELETECOLLECTION = 128,
    VERBS_ALL = 255,
};

struct resource_column {
    const char *name, *type, *format, *description;
    int priority; /* 0: always; 1: -o wide */
};

struct subresource {
    const char *name;                   /* "status", "scale", "binding", "log", "eviction" */
    const char *group, *version, *kind; /* of the body; NULL: the parent's */
    unsigned verbs;
    /* Answers, on a worker. NULL: it shows the whole object and is written as that is. */
    void (*handle)(struct write *w);
    /* What a write may change: `asked` (taken) with all else as it is in `old`. NULL: all but the
     * status. */
    cJSON *(*confine)(const struct resource *r, cJSON *asked, const cJSON *old);
    /* Takes the place of the kind's own validation, unless NULL. */
    void (*validate)(const cJSON *object, const cJSON *old, struct field_errors *errors);
    /* Of one that answers with text: the kind whose fields are its parameters. */
    const char *options;
    bool is_status;
    bool long_running; /* has a thread of its own, and no deadline */
    bool opaque;       /* body, parameters and Accept are another server's to read */
};

static inline bool subresource_is_status(const struct subresource *sub)
{
    return sub && sub->is_status;
}

struct resource {
    struct resource_origin *origin; /* NULL: built-in */
    const char *group;              /* "" for core */
    const char *version, *kind, *plural, *singular;
    const char *list_kind;          /* NULL: the kind and "List" */
    const char *const *short_names; /* NULL-terminated, or NULL */
    const char *const *categories;  /* NULL-terminated, or NULL */
    bool namespaced;
    unsigned verbs;
    const struct subresource *subresources; /* ended by a NULL name, or NULL */
    const char *storage_prefix; /* under /registry/: "pods", "services/specs", "minions"; NULL:
                                   never stored (reviews, bindings) */
    const struct schema_type *type;
    const struct resource_column *columns; /* ended by a NULL name; NULL: Name and Age */
    int columns_since; /* minor version before which it has the default columns, or 0 */
    /* Fills one row: adds exactly as many cells as there are columns. */
    void (*row)(const cJSON *object, cJSON *cells);
    /* What `row` and `row_conditions` read beside the name and the two timestamps, as paths for
     * json_fields_add(). Nothing else is parsed. NULL: everything but managedFields. */
    const char *row_fields;
    /* The row's conditions as JSON text; NULL hook, or NULL from it: none. */
    const char *(*row_conditions)(const cJSON *object);
    /* Selectable fields beside metadata.name and metadata.namespace: dotted paths into the object,
     * NULL-terminated. */
    const char *const *field_selectors;
    /* Value when an absent field has one ("spec.unschedulable" is "false"); NULL hook: "". */
    const char *(*field_default)(const char *path);
    /* Value of a selectable field that is no plain path (an event's "source"); NULL hook, or NULL
     * from it: the path decides. */
    const char *(*field_value)(const cJSON *object, const char *path);
    /* Other names under which fields may be selected: {name, field, name, field, ..., NULL}, or
     * NULL. */
    const char *const *field_aliases;

    /* Another form of the objects of `stored_as` (events.k8s.io/v1 shows core/v1 Events): storage
     * and watch cache know only that one. Both hooks give a new object, owned by the caller. NULL:
     * the resource stores its own form. */
    const struct resource *stored_as;
    cJSON *(*from_stored)(const struct resource *shown, const cJSON *stored);
    cJSON *(*to_stored)(const struct resource *stored, const cJSON *object);
    bool converts_only_names; /* so the stored form has the same metadata and table row */
    bool validate_as_stored;  /* what is wrong is told of the stored form */
    /* Custom resources have `convert` instead of the hooks above, and `conversion` if it calls a
     * webhook (crd/conversion.h). */
    struct conversion *conversion;
    bool (*convert)(const struct resource *to, cJSON **objects, size_t count, struct error **err);

    /* Where scale finds its numbers; NULL: spec.replicas, status.replicas, spec.selector. The
     * selector is text when named. */
    const char *scale_spec, *scale_status, *scale_selector;

    /* Answers get and list by itself, on a worker thread: the objects are not stored. NULL: the
     * watch cache does. */
    void (*read)(struct write *w);
    void (*create)(struct write *w); /* the same for create (reviews, bindings) */

    const char *deprecation;     /* a warning that goes with every answer, or NULL */
    const char *removed_release; /* of a deprecated one, such as "1.38"; or NULL */
    bool hidden;                 /* is not served in this configuration (kinds/availability.h) */
    bool has_status;             /* status is written through /status only */
    bool defaults_stored;        /* earlier releases stored it without defaults that it gets now */
    bool escaped_like_go;        /* clients compare its bytes with what Go's JSON encoder writes */
    bool returns_deleted;        /* a deletion is answered with the object, not with a Status */
    bool any_finalizers;         /* their names need no domain */
    bool orphans_by_default; /* its dependents stay unless the client names a propagation policy */
    bool generation;         /* metadata.generation counts spec changes */
    bool generation_counts_annotations; /* too: its controller acts on them */
    bool needs_resource_version;        /* is never overwritten blindly */
    bool is_namespace;                  /* its name is its namespace */
    bool validates_status;              /* else what a controller writes there is its own affair */
    const char
        *status_keeps; /* a path that /status may not change ("metadata": any of it), or NULL */
    const char *pod_template;          /* its path; "": the object is a pod; NULL: it has none */
    const struct allocator *allocator; /* of what is taken and given back with an object, or NULL */
    const char
        *companion;  /* the resource whose object of the same name is deleted with it, or NULL */
    int ttl_seconds; /* events */
    bool create_on_update; /* PUT of a missing object makes it (leases, endpoints, events, ...) */

    /* Hooks; each may be NULL. `old` is NULL on create. sub is NULL for the object itself. */
    void (*set_defaults)(
        cJSON *object); /* all of them, the schema's too; idempotent. NULL: the schema's */
    void (*note_requestor)(const struct write *w, cJSON *object); /* on create, before admission */
    /* The two paths that a write cannot come to own in managedFields. NULL hook: status; or for
     * /status, spec and status_keeps. */
    const char *const *(*unowned)(const struct subresource *sub);
    void (*begin_deletion)(cJSON *object);
    /* Seconds that a deleted object stays; asked: the client's wish, or NULL. */
    int64_t (*grace_period)(const cJSON *object, const int64_t *asked);
    bool (*is_held)(
        const cJSON *object); /* by finalizers of its own, beside those of its metadata */
    cJSON *(*as_judged)(
        const cJSON *object); /* a new document, which the schema's rules see in its place */
    bool (*prepare)(cJSON *object, const cJSON *old, const struct subresource *sub,
                    struct error **err);
    void (*validate)(const cJSON *object, const cJSON *old, const struct subresource *sub,
                     struct field_errors *errors);
    void (*warnings)(const cJSON *object, const cJSON *old, void (*warn)(void *, const char *),
                     void *ctx);
};

/* One state of what is served, in the order of discovery: the built-in resources, then custom ones.
 * A list never changes: whoever loops over it sees one state of the world. */
struct resource_list {
    atomic_int holders;
    unsigned long generation; /* another one with every change */
    size_t count, builtin;    /* the built-in ones come first */
    size_t unlisted; /* more items, behind `count`, that only resource_find_served() sees */
    const struct resource *items[];
};
/* Held, with all that is in it, until the caller releases it. */
const struct resource_list *resource_all(void);
void resource_list_release(const struct resource_list *l);
void resource_list_cleanup(const struct resource_list **l);
#define cleanup_resource_list __attribute__((cleanup(resource_list_cleanup)))
/* Adds a built-in resource, before any thread looks one up. */
void resource_register(struct resource *r);
/* The built-in resources alone, hidden ones too; for ever. */
const struct resource_list *resource_builtin(void);
/* Replaces all custom resources; holds what is in the list, which is copied. Unlisted ones must
 * come last. */
void resource_set_custom(const struct resource *const *list, size_t count);

/* Built-in resources. NULL when there is none. */
const struct resource *resource_find(const char *group, const char *version, const char *plural);
const struct resource *resource_find_kind(const char *group, const char *version, const char *kind);
/* Any resource that is served, held until the caller releases it. */
const struct resource *resource_find_served(const char *group, const char *version,
                                            const char *plural);
/* The stored resource with the apiVersion and kind of `reference`, which may be NULL. */
const struct resource *resource_of_reference(const struct resource_list *served,
                                             const cJSON *reference);
/* r; either may get NULL. */
const struct resource *resource_hold(const struct resource *r);
void resource_release(const struct resource *r);
void resource_origin_release(struct resource_origin *o);
static inline bool resource_is_pod(const struct resource *r)
{
    return r->pod_template && !*r->pod_template;
}

/* The spec of the pod, or of the pod template, in an object; NULL if it has none. */
cJSON *resource_pod_spec(const struct resource *r, const cJSON *object);

/* Has its definition changed or gone since r was made? */
static inline bool resource_is_replaced(const struct resource *r)
{
    return r->origin && atomic_load(&r->origin->replaced);
}

const struct subresource *resource_subresource(const struct resource *r,
                                               const char *name); /* or NULL */
char *resource_list_kind(const struct resource *r);               /* caller frees */

/* --- between what is stored and what clients see (object/versions.c). New documents; NULL with an
 * error. May block for a conversion webhook: not for I/O threads. --- */
cJSON *resource_from_stored(const struct resource *r, const cJSON *stored, struct error **err);
cJSON *resource_to_stored(const struct resource *r, const cJSON *object, struct error **err);
/* As resource_from_stored(), but `stored` itself where both look alike; what had to be made goes to
 * *made, for the caller to delete. */
const cJSON *resource_shown(const struct resource *r, const cJSON *stored, cJSON **made,
                            struct error **err);
/* An object of one resource as another one shows it that is stored as the same. */
cJSON *resource_convert(const struct resource *from, const struct resource *to, const cJSON *object,
                        struct error **err);
/* The first step of resource_from_stored() for a custom resource, in place. It never blocks. */
void resource_read_custom(const struct resource *r, cJSON *stored);
/* Can what clients see differ from what is stored? */
static inline bool resource_converts(const struct resource *r)
{
    return r->from_stored || r->convert;
}
/* The resource whose form is stored: r itself, or r->stored_as. */
static inline const struct resource *resource_stored(const struct resource *r)
{
    return r->stored_as ? r->stored_as : r;
}
