/* From a version of a CustomResourceDefinition to the schema's own nodes.
 *
 * Server-side apply and OpenAPI read these nodes as they read those of built-in types. Pruning,
 * defaults and validation go by the definition's JSON instead (custom_object.c). */
#include <string.h>
#include "apiserver/structural/custom.h"
#include "apiserver/structural/rules.h"
#include "apiserver/structural/structural.h"
#include "common/base/mem.h"
#include "common/base/sort.h"

/* Moves text, which may be NULL, into the arena. */
static const char *keep_text(struct arena *owner, char *text)
{
    cleanup_free char *taken = text;
    return arena_strdup(owner, taken);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct schema_field *)a)->name, ((const struct schema_field *)b)->name);
}

struct place {
    struct arena *owner; /* of the nodes */
    const char *group, *version, *package;
};

static const struct schema_type *object_type(const struct place *at, const cJSON *schema,
                                             const char *name);

static bool is_type(const cJSON *schema, const char *type)
{
    const char *is = json_map_str(schema, "type");
    return is && !strcmp(is, type);
}

static uint8_t scalar_value(const cJSON *schema)
{
    if (cJSON_IsTrue(json_get(schema, "x-kubernetes-int-or-string")))
        return SCHEMA_INT_OR_STRING;
    const char *format = json_map_str(schema, "format");
    if (is_type(schema, "string"))
        return SCHEMA_STRING;
    if (is_type(schema, "boolean"))
        return SCHEMA_BOOL;
    if (is_type(schema, "number"))
        return SCHEMA_DOUBLE;
    if (is_type(schema, "integer"))
        return format && !strcmp(format, "int32") ? SCHEMA_INT32 : SCHEMA_INT64;
    return SCHEMA_ANY;
}

/* One value: a scalar, an object with properties, or anything. */
static void set_value(struct schema_field *f, const struct place *at, const cJSON *schema,
                      const char *parent)
{
    const cJSON *properties = json_get(schema, "properties");
    bool embedded = cJSON_IsTrue(json_get(schema, "x-kubernetes-embedded-resource"));
    if (is_type(schema, "object") && (embedded || (properties && properties->child))) {
        f->value = SCHEMA_MESSAGE;
        f->type = object_type(at, schema, arena_printf(at->owner, "%.512s.%s", parent, f->name));
    } else {
        f->value = is_type(schema, "object") ? SCHEMA_RAW : scalar_value(schema);
    }
    if (f->value != SCHEMA_MESSAGE && keeps_unknown(schema))
        f->flags |= SCHEMA_DEDUCED;
    const char *format = json_str_or(schema, "format", "");
    if (f->value == SCHEMA_STRING && *format && strcmp(format, "byte") != 0)
        f->flags |= SCHEMA_ANY_SCALAR;
}

static char *joined(const cJSON *list)
{
    struct buf b = {0};
    const cJSON *k;
    cJSON_ArrayForEach (k, list)
        buf_printf(&b, "%s%s", b.len ? "," : "", cJSON_IsString(k) ? k->valuestring : "");
    return b.len ? buf_take(&b) : NULL;
}

static void set_field(struct schema_field *f, const struct place *at, const cJSON *schema,
                      const char *parent);

/* What a list or a map has in it. */
static void set_element(struct schema_field *f, const struct place *at, const cJSON *schema,
                        const char *parent)
{
    const cJSON *more = json_get(schema, "additionalProperties");
    if (!is_type(schema, "array") && (!more || cJSON_IsFalse(more))) {
        set_value(f, at, schema, parent);
        return;
    }
    struct schema_field *element = arena_alloc(at->owner, sizeof *element);
    *element = (struct schema_field){0};
    set_field(element, at, schema, parent);
    struct schema_type *nested = arena_alloc(at->owner, sizeof *nested);
    *nested = (struct schema_type){.name = parent, .fields = element, .field_count = 1};
    f->value = SCHEMA_ANY;
    f->type = nested;
    f->flags |= SCHEMA_NESTED;
}

static void set_field(struct schema_field *f, const struct place *at, const cJSON *schema,
                      const char *parent)
{
    f->name = schema->string;
    f->description = json_map_str(schema, "description");
    f->flags = SCHEMA_KEEP_ZERO;
    const cJSON *items = json_get(schema, "items"),
                *more = json_get(schema, "additionalProperties");
    const char *list = json_map_str(schema, "x-kubernetes-list-type"),
               *map = json_map_str(schema, "x-kubernetes-map-type");
    const cJSON *otherwise = json_get(schema, "default");
    f->default_value = otherwise ? keep_text(at->owner, json_text(otherwise))
                                 : NULL; /* counts for keys of lists */
    if (is_type(schema, "array") && cJSON_IsObject(items)) {
        f->shape = SCHEMA_LIST;
        f->list_type = !list                  ? SCHEMA_LIST_ATOMIC
                       : !strcmp(list, "set") ? SCHEMA_LIST_SET
                       : !strcmp(list, "map") ? SCHEMA_LIST_MAP
                                              : SCHEMA_LIST_ATOMIC;
        f->list_keys = keep_text(at->owner, joined(json_get(schema, "x-kubernetes-list-map-keys")));
        set_element(f, at, items, parent);
    } else if (is_type(schema, "array")) {
        f->value = SCHEMA_ANY;
    } else if (is_type(schema, "object") && more && !cJSON_IsFalse(more)) {
        f->shape = SCHEMA_MAP;
        if (cJSON_IsObject(more))
            set_element(f, at, more, parent);
        else
            f->value = SCHEMA_ANY;
    } else {
        set_value(f, at, schema, parent);
    }
    if (map && !strcmp(map, "atomic"))
        f->list_type = SCHEMA_MAP_ATOMIC;
}

/* kind: the root, or an embedded object: with Kubernetes' own metadata. */
static void add_fields(struct schema_type *t, const struct place *at, const cJSON *schema,
                       bool kind)
{
    const cJSON *properties = json_get(schema, "properties"), *p;
    cleanup_json_index struct json_index index = {0};
    struct schema_field *fields =
        arena_alloc(at->owner, sizeof *fields * (size_t)(cJSON_GetArraySize(properties) + 1));
    uint16_t n = 0;
    if (kind)
        fields[n++] =
            (struct schema_field){.name = "metadata",
                                  .type = schema_find_type("meta.k8s.io", "v1", "ObjectMeta"),
                                  .description = "Metadata of the object.",
                                  .value = SCHEMA_MESSAGE,
                                  .flags = SCHEMA_VALUE};
    cJSON_ArrayForEach (p, properties) {
        if (n == UINT16_MAX || (kind && is_kinds_own(p->string)))
            continue;
        struct schema_field *f = &fields[n++];
        *f = (struct schema_field){0};
        set_field(f, at, p, t->name);
        if (json_index_find(&index, json_get(schema, "required"), NULL, p->string))
            f->flags |= SCHEMA_REQUIRED;
    }
    array_sort(fields, n, sizeof *fields, by_name);
    t->fields = fields;
    t->field_count = n;
}

static const struct schema_type *object_type(const struct place *at, const cJSON *schema,
                                             const char *name)
{
    struct schema_type *t = arena_alloc(at->owner, sizeof *t);
    *t = (struct schema_type){.group = at->group,
                              .version = at->version,
                              .package = at->package,
                              .name = name,
                              .description = json_map_str(schema, "description"),
                              .flags = SCHEMA_PRESERVE_UNKNOWN |
                                       (keeps_unknown(schema) ? SCHEMA_UNKNOWN_DEDUCED : 0)};
    bool embedded = cJSON_IsTrue(json_get(schema, "x-kubernetes-embedded-resource"));
    if (embedded)
        t->flags |= SCHEMA_IS_KIND;
    add_fields(t, at, schema, embedded);
    return t;
}

/* "com.example.stable.v1" of stable.example.com/v1. */
static char *package_of(const char *group, const char *version)
{
    struct buf b = {0};
    for (const char *end = group + strlen(group); end > group;) {
        const char *start = end;
        while (start > group && start[-1] != '.')
            start--;
        buf_printf(&b, "%.*s.", (int)(end - start), start);
        end = start > group ? start - 1 : group;
    }
    buf_adds(&b, version);
    return buf_take(&b);
}

static void set_list_type(struct arena *owner, struct custom_type *c, const char *kind)
{
    struct schema_field *fields = arena_alloc(owner, 2 * sizeof *fields);
    fields[0] = (struct schema_field){.name = "items",
                                      .type = &c->type,
                                      .description = "The objects.",
                                      .value = SCHEMA_MESSAGE,
                                      .shape = SCHEMA_LIST,
                                      .flags = SCHEMA_REQUIRED};
    fields[1] = (struct schema_field){.name = "metadata",
                                      .type = schema_find_type("meta.k8s.io", "v1", "ListMeta"),
                                      .description = "Metadata of the list.",
                                      .value = SCHEMA_MESSAGE};
    c->list =
        (struct schema_type){.group = c->type.group,
                             .version = c->type.version,
                             .package = c->type.package,
                             .name = kind ? kind : arena_printf(owner, "%sList", c->type.name),
                             .fields = fields,
                             .field_count = 2,
                             .flags = SCHEMA_IS_KIND | SCHEMA_IS_LIST};
}

/* Paths without their leading dot. */
static const char *const *selectable_fields(struct arena *owner, const cJSON *list)
{
    int n = cJSON_GetArraySize(list), i = 0;
    if (!n)
        return NULL;
    const char **out = arena_alloc(owner, sizeof *out * (size_t)(n + 1));
    const cJSON *f;
    cJSON_ArrayForEach (f, list) {
        const char *path = json_str_or(f, "jsonPath", "");
        out[i++] = path + (*path == '.');
    }
    return out;
}

struct custom_type *custom_type_new(struct arena *owner, const cJSON *definition,
                                    const cJSON *version)
{
    const char *group = json_str(definition, "spec.group");
    struct custom_type *c = arena_alloc(owner, sizeof *c);
    const char *name = json_str(version, "name");
    struct place at = {owner, group, name, keep_text(owner, package_of(group, name))};
    c->schema = json_path(version, "schema.openAPIV3Schema");
    c->columns = json_get(version, "additionalPrinterColumns");
    EACH (column, c->columns)
        if (!c->malformed_column && jsonpath_is_malformed(json_str_or(column, "jsonPath", "")))
            c->malformed_column = column;
    c->has_status = json_path(version, "subresources.status") != NULL;
    c->has_embedded = structural_uses(c->schema, EMBEDDED);
    c->unpruned = json_bool(definition, "spec.preserveUnknownFields", false);
    c->scale = json_path(version, "subresources.scale");
    c->rules = rules_compile(c->schema);
    c->selectable = selectable_fields(owner, json_get(version, "selectableFields"));
    c->type = (struct schema_type){
        .group = group,
        .version = at.version,
        .package = at.package,
        .name = json_str(definition, "spec.names.kind"),
        .description = json_map_str(c->schema, "description"),
        .decode = custom_decode,
        .flags = SCHEMA_IS_KIND | SCHEMA_PRESERVE_UNKNOWN | SCHEMA_IS_CUSTOM |
                 (c->unpruned || keeps_unknown(c->schema) ? SCHEMA_UNKNOWN_DEDUCED : 0)};
    add_fields(&c->type, &at, c->unpruned ? NULL : c->schema, true);
    set_list_type(owner, c, json_str(definition, "spec.names.listKind"));
    return c;
}
