/* Structural schemas: pruning and defaulting.
 * https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/
 */
#include "apiserver/structural/structural.h"
#include <string.h>
#include "common/mem.h"

/* The schema of a member that is no property of its own; NULL: there is none. */
static const cJSON *additional(const cJSON *schema)
{
    const cJSON *a = json_get(schema, "additionalProperties");
    return cJSON_IsObject(a) ? a : NULL;
}

bool structural_has_rules(const cJSON *schema)
{
    const cJSON *p;
    if (cJSON_GetArraySize(json_get(schema, "x-kubernetes-validations")))
        return true;
    cJSON_ArrayForEach (p, json_get(schema, "properties"))
        if (structural_has_rules(p))
            return true;
    const cJSON *items = json_get(schema, "items"), *more = additional(schema);
    return (items && structural_has_rules(items)) || (more && structural_has_rules(more));
}

/* The metadata of an embedded object is Kubernetes' own. */
static void prune_metadata(cJSON *metadata, const char *path, struct strict_errors *strict)
{
    const struct schema_type *t = schema_find_type("meta.k8s.io", "v1", "ObjectMeta");
    for (cJSON *v = cJSON_IsObject(metadata) ? metadata->child : NULL, *next; v; v = next) {
        next = v->next;
        if (schema_field(t, v->string))
            continue;
        cleanup_free char *at = mem_printf("%s.%s", path, v->string);
        strict_note(strict, "unknown", at);
        cJSON_Delete(cJSON_DetachItemViaPointer(metadata, v));
    }
}

/* keep: what the schema does not know may stay. Below an array that keeps such things its items do
 * too; below a property only that property's own schema says so. */
static void prune(const cJSON *schema, bool keep, cJSON *value, const char *path,
                  struct strict_errors *strict)
{
    keep |= structural_flag(schema, PRESERVE);
    if (cJSON_IsArray(value)) {
        const cJSON *items = json_get(schema, "items");
        int i = 0;
        for (cJSON *v = value->child; v; v = v->next) {
            cleanup_free char *at = mem_printf("%s[%d]", path, i++);
            if (items || !keep)
                prune(items, keep, v, at, strict);
        }
        return;
    }
    if (!cJSON_IsObject(value))
        return;
    const cJSON *properties = json_get(schema, "properties"),
                *more = json_get(schema, "additionalProperties");
    bool embedded = structural_flag(schema, EMBEDDED);
    for (cJSON *v = value->child, *next; v; v = next) {
        next = v->next;
        const cJSON *own = json_get(properties, v->string);
        bool deep = cJSON_IsObject(v) || cJSON_IsArray(v);
        if (!deep && (own || more || keep))
            continue;
        cleanup_free char *at =
            *path ? mem_printf("%s.%s", path, v->string) : mem_strdup(v->string);
        if (embedded && is_kinds_own(v->string)) {
            if (!strcmp(v->string, "metadata"))
                prune_metadata(v, at, strict);
        } else if (own || more) { /* additionalProperties: true lets names in, but says nothing of
                                     what is below */
            prune(own ? own : additional(schema), false, v, at, strict);
        } else if (!keep) {
            strict_note(strict, "unknown", at);
            cJSON_Delete(cJSON_DetachItemViaPointer(value, v));
        }
    }
}

void structural_prune(const cJSON *schema, cJSON *value, const char *path,
                      struct strict_errors *strict)
{
    prune(schema, false, value, path, strict);
}

/* --- nulls --- */
static bool has_default(const cJSON *schema)
{
    const cJSON *otherwise = json_get(schema, "default");
    return otherwise && !cJSON_IsNull(otherwise);
}

void structural_drop_nulls(const cJSON *schema, cJSON *value)
{
    const cJSON *properties = json_get(schema, "properties"), *more = additional(schema),
                *items = json_get(schema, "items");
    for (cJSON *v = cJSON_IsObject(value) || cJSON_IsArray(value) ? value->child : NULL, *next; v;
         v = next) {
        next = v->next;
        const cJSON *own = cJSON_IsArray(value) ? items : json_get(properties, v->string);
        if (!own && cJSON_IsObject(value))
            own = more;
        if (!own)
            continue;
        if (!cJSON_IsNull(v))
            structural_drop_nulls(own, v);
        else if (cJSON_IsObject(value) && !structural_flag(own, "nullable") && !has_default(own))
            cJSON_Delete(cJSON_DetachItemViaPointer(value, v));
    }
}

/* --- defaulting --- */
static bool wants_default(const cJSON *schema, const cJSON *v)
{
    return has_default(schema) && (!v || (cJSON_IsNull(v) && !structural_flag(schema, "nullable")));
}

/* v, or the default that takes its place. */
static cJSON *value_or_default(const cJSON *schema, cJSON *parent, cJSON *v)
{
    if (!wants_default(schema, v))
        return v;
    cJSON *otherwise = json_dup(json_get(schema, "default"));
    if (v->string) {
        json_set_key(otherwise, v->string);
    }
    cJSON_ReplaceItemViaPointer(parent, v, otherwise);
    return otherwise;
}

void structural_default(const cJSON *schema, cJSON *value)
{
    const cJSON *properties = json_get(schema, "properties"), *p, *more = additional(schema),
                *items = json_get(schema, "items");
    for (cJSON *v = cJSON_IsArray(value) && cJSON_IsObject(items) ? value->child : NULL; v;
         v = v->next) {
        v = value_or_default(items, value, v);
        structural_default(items, v);
    }
    if (!cJSON_IsObject(value))
        return;
    cJSON_ArrayForEach (p, properties) {
        cJSON *v = json_get(value, p->string);
        if (wants_default(p, v)) {
            json_map_set(value, p->string, json_dup(json_get(p, "default")));
            v = json_get(value, p->string);
        }
        if (v)
            structural_default(p, v);
    }
    for (cJSON *v = more ? value->child : NULL; v; v = v->next) {
        if (json_get(properties, v->string))
            continue;
        v = value_or_default(more, value, v);
        structural_default(more, v);
    }
}
