/* Structural schemas: pruning and defaulting.
 * https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/
 */
#include "apiserver/structural/structural.h"
#include <string.h>
#include "common/json/json_limits.h"
#include "common/base/mem.h"

/* The schema of a member that is no property of its own; NULL: there is none. */
static const cJSON *additional(const cJSON *schema)
{
    const cJSON *a = json_get(schema, "additionalProperties");
    return cJSON_IsObject(a) ? a : NULL;
}

bool structural_uses(const cJSON *schema, const char *keyword)
{
    const cJSON *value = json_get(schema, keyword);
    if (value && (cJSON_IsTrue(value) || value->child))
        return true;
    EACH (property, json_get(schema, "properties"))
        if (structural_uses(property, keyword))
            return true;
    const cJSON *items = json_get(schema, "items"), *more = additional(schema);
    return (items && structural_uses(items, keyword)) || (more && structural_uses(more, keyword));
}

bool structural_has_rules(const cJSON *schema)
{
    return structural_uses(schema, "x-kubernetes-validations");
}

/* --- pruning --- */
struct pruner {
    struct json_index schemas;
    struct strict_errors *strict;
};

static void drop_unknown(struct pruner *pruner, cJSON *object, cJSON *member,
                         const struct field_path *p)
{
    if (strict_wants_more(pruner->strict)) {
        cleanup_free char *path = field_path_text(PATH_CHILD(p, member->string));
        strict_note(pruner->strict, "unknown", path);
    }
    cJSON_Delete(cJSON_DetachItemViaPointer(object, member));
}

/* keep: what the schema does not know may stay. Below an array that keeps such things its items do
 * too; below a property only that property's own schema says so. */
static void prune(struct pruner *pruner, const cJSON *schema, bool keep, cJSON *value,
                  const struct field_path *p)
{
    if (!value->child)
        return;
    keep |= structural_flag(schema, PRESERVE);
    if (cJSON_IsArray(value)) {
        const cJSON *items = json_get(schema, "items");
        int i = 0;
        for (cJSON *v = items || !keep ? value->child : NULL; v; v = v->next)
            prune(pruner, items, keep, v, PATH_INDEX(p, i++));
        return;
    }
    const cJSON *properties = json_get(schema, "properties"),
                *more = json_get(schema, "additionalProperties");
    bool embedded = structural_flag(schema, EMBEDDED);
    for (cJSON *v = value->child, *next; v; v = next) {
        next = v->next;
        const cJSON *own = json_index_get(&pruner->schemas, properties, v->string);
        if (embedded && is_kinds_own(v->string))
            continue;
        if (own || more) { /* additionalProperties: true lets names in, but says nothing of
                                             what is below */
            prune(pruner, own ? own : additional(schema), false, v, PATH_CHILD(p, v->string));
        } else if (!keep) {
            drop_unknown(pruner, value, v, p);
        }
    }
}

void structural_prune(const cJSON *schema, cJSON *value, const char *path,
                      struct strict_errors *strict)
{
    struct pruner pruner = {.strict = strict};
    prune(&pruner, schema, false, value, PATH_ROOT(path));
    json_index_clear(&pruner.schemas);
}

/* --- nulls --- */
static bool has_default(const cJSON *schema)
{
    const cJSON *otherwise = json_get(schema, "default");
    return otherwise && !cJSON_IsNull(otherwise);
}

static void drop_nulls(struct json_index *schemas, const cJSON *schema, cJSON *value)
{
    if (!value->child)
        return;
    const cJSON *properties = json_get(schema, "properties"), *more = additional(schema),
                *items = json_get(schema, "items");
    for (cJSON *v = cJSON_IsObject(value) || cJSON_IsArray(value) ? value->child : NULL, *next; v;
         v = next) {
        next = v->next;
        const cJSON *own =
            cJSON_IsArray(value) ? items : json_index_get(schemas, properties, v->string);
        if (!own && cJSON_IsObject(value))
            own = more;
        if (!own)
            continue;
        if (!cJSON_IsNull(v))
            drop_nulls(schemas, own, v);
        else if (cJSON_IsObject(value) && !structural_flag(own, "nullable") && !has_default(own))
            cJSON_Delete(cJSON_DetachItemViaPointer(value, v));
    }
}

void structural_drop_nulls(const cJSON *schema, cJSON *value)
{
    cleanup_json_index struct json_index schemas = {0};
    drop_nulls(&schemas, schema, value);
}

/* --- defaulting --- */

/* A default is copied for every item of a list and gets defaults of its own, so the result can be
 * exponentially larger than the schema and the value. */
struct defaulter {
    struct json_index schemas;
    struct json_index defaulted; /* for large "properties": those of them that have a default */
    const cJSON *root;
    struct json_size size; /* of the defaults; once they are large, of the whole value */
    bool measured;
};

/* Returns NULL if the value is too large already. */
static cJSON *copy_default(struct defaulter *d, const cJSON *schema, const char *key)
{
    enum { UNMEASURED_BYTES_MAX = 16 << 10 };
    if (!d->measured && d->size.bytes > UNMEASURED_BYTES_MAX) {
        d->size = (struct json_size){0};
        json_size_add(&d->size, d->root, 0);
        d->measured = true;
    }
    if (!json_size_check(&d->size, NULL))
        return NULL;
    cJSON *copy = json_dup(json_get(schema, "default"));
    json_set_key(copy, key);
    json_size_add(&d->size, copy, 0);
    return copy;
}

/* v, or the default that takes the place of a null. */
static cJSON *value_or_default(struct defaulter *d, const cJSON *schema, cJSON *parent, cJSON *v)
{
    bool wanted = cJSON_IsNull(v) && has_default(schema) && !structural_flag(schema, "nullable");
    cJSON *otherwise = wanted ? copy_default(d, schema, v->string) : NULL;
    if (!otherwise)
        return v;
    d->size.values--; /* the null is gone */
    d->size.bytes -= 1 + (v->string ? strlen(v->string) + 3 : 0);
    cJSON_ReplaceItemViaPointer(parent, v, otherwise);
    return otherwise;
}

static void add_if_missing(struct defaulter *d, const cJSON *property, cJSON *object,
                           struct json_index *members)
{
    if (!has_default(property) || json_index_get(members, object, property->string))
        return;
    cJSON *copy = copy_default(d, property, property->string);
    if (!copy)
        return;
    cJSON_AddItemToArray(object, copy);
    json_index_update(members, object, property->string, copy);
}

static void add_missing(struct defaulter *d, const cJSON *properties, cJSON *object)
{
    cleanup_json_index struct json_index members = {0};
    if (!json_index_is_large(properties)) {
        EACH (property, properties)
            add_if_missing(d, property, object, &members);
        return;
    }
    struct strmap *defaulted = json_index_table(&d->defaulted, properties);
    /* The first property is always listed, so that an empty table is one that was not filled. */
    EACH (property, defaulted->count ? NULL : properties)
        if (property == properties->child || has_default(property))
            strmap_put(defaulted, property->string, property);
    STRMAP_EACH (entry, defaulted)
        add_if_missing(d, entry->value, object, &members);
}

static void apply_defaults(struct defaulter *d, const cJSON *schema, cJSON *value)
{
    bool object = cJSON_IsObject(value);
    if ((!object && !value->child) || !json_size_check(&d->size, NULL))
        return;
    const cJSON *properties = object ? json_get(schema, "properties") : NULL,
                *others = object ? additional(schema) : json_get(schema, "items");
    add_missing(d, properties, value);
    for (cJSON *v = value->child; v; v = v->next) {
        const cJSON *own = json_index_get(&d->schemas, properties, v->string);
        own = own ? own : others;
        if (!cJSON_IsObject(own))
            continue;
        v = value_or_default(d, own, value, v);
        apply_defaults(d, own, v);
    }
}

void structural_default(const cJSON *schema, cJSON *value)
{
    struct defaulter d = {.root = value};
    apply_defaults(&d, schema, value);
    json_index_clear(&d.schemas);
    json_index_clear(&d.defaulted);
}
