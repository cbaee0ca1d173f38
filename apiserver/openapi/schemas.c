/* The type definitions of an OpenAPI document, v2 or v3. Writing a reference queues its type, and
 * definitions are written until the queue is empty. Built-in types come from the schema table;
 * custom ones are copied from their CustomResourceDefinition, in v2 without what it cannot
 * express. */
#include <stdlib.h>
#include <string.h>
#include "apiserver/crd/custom.h"
#include "apiserver/openapi/document.h"
#include "apiserver/openapi/operation.h"
#include "apiserver/schema/versioned.h"
#include "apiserver/structural/structural.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/json/json_index.h"
#include "common/program/features.h"

/* Scalars with a definition of their own. Meanings of "format" as Kubernetes publishes them. */
static const struct {
    int special;
    const char *name, *body;
} specials[] = {
    {SCHEMA_TIME, "io.k8s.apimachinery.pkg.apis.meta.v1.Time",
     "{\"type\":\"string\",\"format\":\"date-time\"}"},
    {SCHEMA_MICROTIME, "io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime",
     "{\"type\":\"string\",\"format\":\"date-time\"}"},
    {SCHEMA_DURATION, "io.k8s.apimachinery.pkg.apis.meta.v1.Duration", "{\"type\":\"string\"}"},
    {SCHEMA_QUANTITY, "io.k8s.apimachinery.pkg.api.resource.Quantity", NULL},
    {SCHEMA_INT_OR_STRING, "io.k8s.apimachinery.pkg.util.intstr.IntOrString", NULL},
    {SCHEMA_RAW, "io.k8s.apimachinery.pkg.runtime.RawExtension", "{\"type\":\"object\"}"},
    {SCHEMA_FIELDS_V1, "io.k8s.apimachinery.pkg.apis.meta.v1.FieldsV1", "{\"type\":\"object\"}"},
    {SCHEMA_ANY, "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSON", "{}"},
    {SCHEMA_PROPS_OR_ARRAY, "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaPropsOrArray",
     "{}"},
    {SCHEMA_PROPS_OR_BOOL, "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaPropsOrBool",
     "{}"},
    {SCHEMA_PROPS_OR_STRINGS,
     "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaPropsOrStringArray", "{}"},
};

static void add_ref(struct document *d, const char *name)
{
    cleanup_free char *ref = mem_printf("%s%s", d->v2 ? "#/definitions/" : "#/components/schemas/", name);
    json_member(&d->w, "$ref", ref);
}

static void add_special_ref(struct document *d, int special)
{
    d->specials |= 1u << special;
    for (size_t i = 0; i < ARRAY_LEN(specials); i++)
        if (specials[i].special == special)
            add_ref(d, specials[i].name);
}

static void add_type_ref(struct document *d, const struct schema_type *t)
{
    cleanup_free char *name = mem_printf("%s.%s", t->package, t->name);
    if (!strmap_has(&d->known, name)) {
        strmap_add(&d->known, name);
        ARRAY_GROW(d->types, d->type_count);
        d->types[d->type_count++] = t;
    }
    add_ref(d, name);
}

void document_add_ref(struct document *d, const struct schema_type *t)
{
    json_begin(&d->w, '{');
    add_type_ref(d, t);
    json_end(&d->w, '}');
}

void document_add_gvk(struct document *d, const char *group, const char *version, const char *kind)
{
    json_begin(&d->w, '{');
    json_member(&d->w, "group", group);
    json_member(&d->w, "kind", kind);
    json_member(&d->w, "version", version);
    json_end(&d->w, '}');
}

/* Sorted by name, whatever their order in error messages is. */
static void add_allowed_values(struct document *d, const struct schema_field *f)
{
    enum { VALUES_MAX = 80 };
    const struct schema_rules *r = schema_rules_of(f->rules);
    if (!r->published || !feature_enabled(FEATURE_OpenAPIEnums))
        return;
    cleanup_free char *values = mem_strdup(r->published);
    char *list[VALUES_MAX], *rest = values;
    size_t n = 0;
    while (rest && n < VALUES_MAX) {
        char *since = strsep(&rest, ","); /* "Gt@1.35" */
        list[n] = strsep(&since, "@");
        n += !since || version_reached(atoi(since + 2));
    }
    if (!n)
        return;
    array_sort(list, n, sizeof *list, text_compare);
    json_key(&d->w, "enum");
    json_begin(&d->w, '[');
    for (size_t i = 0; i < n; i++)
        json_string(&d->w, list[i]);
    json_end(&d->w, ']');
}


/* The default that v3 publishes for a value that Go writes even when it is not set, or NULL. */
static const char *zero_of(const struct schema_field *f)
{
    switch (f->value) {
    case SCHEMA_STRING:
        return "\"\"";
    case SCHEMA_BOOL:
        return "false";
    case SCHEMA_INT32:
    case SCHEMA_INT64:
    case SCHEMA_DOUBLE:
        return "0";
    default:
        return f->value == SCHEMA_MESSAGE && !schema_is_custom(f->type) ? "{}" : NULL;
    }
}

/* The members of the schema of one value of a field. In v3 a reference has no siblings. */
static void add_value(struct document *d, const struct schema_field *f, bool has_siblings)
{
    static const char *const plain[][2] = {
        [SCHEMA_STRING] = {"string"},          [SCHEMA_BOOL] = {"boolean"},
        [SCHEMA_INT32] = {"integer", "int32"}, [SCHEMA_INT64] = {"integer", "int64"},
        [SCHEMA_DOUBLE] = {"number", "double"}, [SCHEMA_BYTES] = {"string", "byte"}};
    if (f->value < ARRAY_LEN(plain)) {
        json_member(&d->w, "type", plain[f->value][0]);
        json_member(&d->w, "format", plain[f->value][1]);
        add_allowed_values(d, f);
        return;
    }
    bool wrapped = has_siblings && !d->v2;
    if (wrapped) {
        json_begin_member(&d->w, "allOf", '[');
        json_begin(&d->w, '{');
    }
    if (f->value == SCHEMA_MESSAGE)
        add_type_ref(d, f->type);
    else
        add_special_ref(d, f->value);
    if (wrapped) {
        json_end(&d->w, '}');
        json_end(&d->w, ']');
    }
}

static void add_elements(struct document *d, const struct schema_field *f, const char *type, const char *key)
{
    json_member(&d->w, "type", type);
    json_begin_member(&d->w, key, '{');
    json_bare_member(&d->w, "default", d->v2 ? NULL : zero_of(f));
    add_value(d, f, zero_of(f));
    json_end(&d->w, '}');
}

static void add_default(struct document *d, const struct schema_field *f)
{
    const char *published = schema_rules_of(f->rules)->published_default;
    const char *value = published ? published : f->default_value;
    bool always = f->flags & SCHEMA_ALWAYS || (f->type && same_text(f->type->name, "ListMeta") && f->number);
    if (!value && f->shape == SCHEMA_ONE && always && !(f->flags & SCHEMA_KEEP_ZERO))
        value = zero_of(f);
    if (d->v2 || !value || same_text(value, "none"))
        return;
    if (*value && strchr("\"-0123456789tf{", *value))
        json_bare_member(&d->w, "default", value);
    else
        json_member(&d->w, "default", value);
}



static void add_field(struct document *d, const struct schema_field *f)
{
    static const char *const list_types[] = {
        [SCHEMA_LIST_ATOMIC] = "atomic", [SCHEMA_LIST_SET] = "set", [SCHEMA_LIST_MAP] = "map"};
    struct json_writer *w = &d->w;
    json_begin(w, '{');
    json_member(w, "description", f->description);
    add_default(d, f);
    switch ((enum schema_shape)f->shape) {
    case SCHEMA_ONE:
        add_value(d, f, true);
        break;
    case SCHEMA_LIST:
        add_elements(d, f, "array", "items");
        break;
    case SCHEMA_MAP:
        add_elements(d, f, "object", "additionalProperties");
        break;
    case SCHEMA_MAP_OF_LISTS:
        json_member(w, "type", "object");
        json_begin_member(w, "additionalProperties", '{');
        add_elements(d, f, "array", "items");
        json_end(w, '}');
        break;
    }
    json_list_member(w, "x-kubernetes-list-map-keys", f->list_keys);
    if (emulated_minor() <= schema_rules_of(f->rules)->published_atomic)
        json_member(w, "x-kubernetes-list-type", "atomic");
    else if (f->list_type < ARRAY_LEN(list_types))
        json_member(w, "x-kubernetes-list-type", list_types[f->list_type]);
    if (f->list_type == SCHEMA_MAP_ATOMIC)
        json_member(w, "x-kubernetes-map-type", "atomic");
    if (f->list_type == SCHEMA_MAP_GRANULAR)
        json_member(w, "x-kubernetes-map-type", "granular");
    json_member(w, "x-kubernetes-patch-merge-key", f->merge_key);
    if (f->patch) {
        static const struct {
            unsigned bit;
            const char *name;
        } strategies[] = {{SCHEMA_PATCH_MERGE, "merge"},
                          {SCHEMA_PATCH_RETAIN_KEYS, "retainKeys"},
                          {SCHEMA_PATCH_REPLACE, "replace"}};
        cleanup_buf struct buf text = {0};
        for (size_t i = 0; i < ARRAY_LEN(strategies); i++)
            if (f->patch & strategies[i].bit)
                buf_printf(&text, "%s%s", text.len ? "," : "", strategies[i].name);
        json_member(w, "x-kubernetes-patch-strategy", buf_str(&text));
    }
    json_end(w, '}');
}

static void add_meta_property(struct document *d, const char *name, const char *description)
{
    json_key(&d->w, name);
    json_begin(&d->w, '{');
    json_member(&d->w, "description", description);
    json_member(&d->w, "type", "string");
    json_end(&d->w, '}');
}

#define API_VERSION_TEXT "Group and version of this representation of the object."
#define KIND_TEXT        "Kind of the object: which REST resource it represents."

/* What `kubectl explain` says of these three members of every custom resource, whatever its definition says. */
#define CONVENTIONS "https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md"
#define CUSTOM_API_VERSION_TEXT                                                                                        \
    "APIVersion defines the versioned schema of this representation of an object. Servers should convert recognized " \
    "schemas to the latest internal value, and may reject unrecognized values. More info: " CONVENTIONS "#resources"
#define CUSTOM_KIND_TEXT                                                                                             \
    "Kind is a string value representing the REST resource this object represents. Servers may infer this from the " \
    "endpoint the client submits requests to. Cannot be updated. In CamelCase. More info: " CONVENTIONS "#types-kinds"
#define CUSTOM_METADATA_TEXT "Standard object's metadata. More info: " CONVENTIONS "#metadata"

static void add_root_properties(struct document *d)
{
    static const struct schema_field metadata = {
        .name = "metadata", .description = CUSTOM_METADATA_TEXT, .value = SCHEMA_MESSAGE};
    struct schema_field f = metadata;
    f.type = schema_find_type("meta.k8s.io", "v1", "ObjectMeta");
    add_meta_property(d, "apiVersion", CUSTOM_API_VERSION_TEXT);
    add_meta_property(d, "kind", CUSTOM_KIND_TEXT);
    json_key(&d->w, f.name);
    add_field(d, &f);
}

/* --- custom types: as their definition says it --- */
/* OpenAPI v2 can not say these; Kubernetes leaves them out there. */
static bool is_v3_only(const char *member)
{
    static const char *const members[] = {"default", "nullable", "allOf", "anyOf", "oneOf", "not"};
    for (size_t i = 0; i < ARRAY_LEN(members); i++)
        if (!strcmp(members[i], member))
            return true;
    return false;
}

static void add_raw(struct document *d, const cJSON *schema);

/* In v2 a nullable field is not required: kubectl takes null for missing. */
static void add_required(struct document *d, const cJSON *schema, bool embedded)
{
    cleanup_json cJSON *names = cJSON_CreateArray();
    cleanup_json_index struct json_index index = {0};
    EACH (name, json_get(schema, "required")) {
        const char *text = cJSON_IsString(name) ? name->valuestring : "";
        const cJSON *own = json_index_get(&index, json_get(schema, "properties"), text);
        if (!d->v2 || !json_bool(own ? own : json_get(schema, "additionalProperties"), "nullable", false))
            json_append_str(names, text);
    }
    if (embedded && !json_has_str(names, "kind"))
        json_append_str(names, "kind");
    if (embedded && !json_has_str(names, "apiVersion"))
        json_append_str(names, "apiVersion");
    if (!names->child)
        return;
    cleanup_free char *text = json_text(names);
    json_key(&d->w, "required");
    json_bare(&d->w, text);
}

static void add_raw_properties(struct document *d, const cJSON *properties, bool is_resource)
{
    json_key(&d->w, "properties");
    json_begin(&d->w, '{');
    if (is_resource)
        add_root_properties(d);
    EACH (p, properties) {
        if (is_resource && is_kinds_own(p->string))
            continue;
        json_key(&d->w, p->string);
        add_raw(d, p);
    }
    json_end(&d->w, '}');
}

static void add_raw_members(struct document *d, const cJSON *schema, const struct schema_type *root)
{
    struct json_writer *w = &d->w;
    bool any = d->v2 && (cJSON_IsTrue(json_get(schema, "nullable")) ||
                         cJSON_IsTrue(json_get(schema, "x-kubernetes-preserve-unknown-fields")));
    bool embedded = !any && !root && json_bool(schema, "x-kubernetes-embedded-resource", false);
    bool is_resource = root || embedded;
    add_required(d, schema, embedded);
    if (is_resource && !json_get(schema, "properties"))
        add_raw_properties(d, NULL, true);
    if (!d->v2 && json_bool(schema, "x-kubernetes-int-or-string", false) && !json_get(schema, "anyOf") &&
        !json_get(schema, "allOf")) {
        json_key(w, "anyOf");
        json_bare(w, "[{\"type\":\"integer\"},{\"type\":\"string\"}]");
    }
    const cJSON *m;
    cJSON_ArrayForEach(m, schema)
    {
        if ((d->v2 && is_v3_only(m->string)) || !strcmp(m->string, "required"))
            continue;
        /* What may be anything has no type there. */
        if (any && !root && (!strcmp(m->string, "type") || !strcmp(m->string, "properties") || !strcmp(m->string, "items")))
            continue;
        if (!strcmp(m->string, "properties")) {
            add_raw_properties(d, m, is_resource);
        } else if ((!strcmp(m->string, "items") || !strcmp(m->string, "additionalProperties")) && cJSON_IsObject(m)) {
            json_key(w, m->string);
            add_raw(d, m);
        } else {
            cleanup_free char *text = json_text(m);
            json_key(w, m->string);
            json_bare(w, text);
        }
    }
}

static void add_raw(struct document *d, const cJSON *schema)
{
    json_begin(&d->w, '{');
    add_raw_members(d, schema, NULL);
    json_end(&d->w, '}');
}

static void add_custom(struct document *d, const struct schema_type *t)
{
    struct json_writer *w = &d->w;
    const cJSON *schema = custom_of(t)->schema;
    bool open = custom_of(t)->unpruned || cJSON_IsTrue(json_get(schema, "x-kubernetes-preserve-unknown-fields"));
    json_begin(w, '{');
    /* In v2 an object that may be anything has no properties at all: kubectl would know no others. */
    if (d->v2 && open)
        json_member(w, "type", "object");
    else
        add_raw_members(d, schema, t);
    const char *const *selectable = custom_of(t)->selectable;
    if (selectable) {
        json_key(w, "x-kubernetes-selectable-fields");
        json_begin(w, '[');
        for (; *selectable; selectable++) {
            json_begin(w, '{');
            json_member(w, "fieldPath", *selectable);
            json_end(w, '}');
        }
        json_end(w, ']');
    }
    json_key(w, "x-kubernetes-group-version-kind");
    json_begin(w, '[');
    document_add_gvk(d, t->group, t->version, t->name);
    json_end(w, ']');
    json_end(w, '}');
}

static void add_union(struct json_writer *w, const char *text)
{
    if (!text)
        return;
    cleanup_free char *copy = mem_strdup(text);
    char *rest = copy;
    json_begin_member(w, "x-kubernetes-unions", '[');
    json_begin(w, '{');
    json_member(w, "discriminator", strsep(&rest, ":"));
    json_begin_member(w, "fields-to-discriminateBy", '{');
    while (rest) {
        const char *field = strsep(&rest, ",");
        cleanup_buf struct buf value = {0};
        operation_add_words(&value, field);
        json_member(w, field, value.data);
    }
    json_end(w, '}');
    json_end(w, '}');
    json_end(w, ']');
}

static void add_type(struct document *d, const struct schema_type *t)
{
    if (t->flags & SCHEMA_IS_CUSTOM) {
        add_custom(d, t);
        return;
    }
    struct json_writer *w = &d->w;
    bool kind = t->flags & SCHEMA_IS_KIND, required = false;
    bool names_kind = kind && !same_text(t->name, "WatchEvent");
    json_begin(w, '{');
    json_member(w, "description", t->description);
    json_member(w, "type", "object");
    for (uint16_t i = 0; i < t->field_count; i++) {
        if (!schema_field_exists(&t->fields[i]) || !schema_field_published_as_required(&t->fields[i]))
            continue;
        if (!required) {
            json_key(w, "required");
            json_begin(w, '[');
        }
        required = true;
        json_string(w, t->fields[i].name);
    }
    if (required)
        json_end(w, ']');
    if (kind || t->field_count) {
        json_key(w, "properties");
        json_begin(w, '{');
        if (names_kind)
            add_meta_property(d, "apiVersion", API_VERSION_TEXT);
        for (uint16_t i = 0; i < t->field_count; i++) {
            if (!schema_field_exists(&t->fields[i]))
                continue;
            json_key(w, t->fields[i].name);
            add_field(d, &t->fields[i]);
        }
        if (names_kind)
            add_meta_property(d, "kind", KIND_TEXT);
        json_end(w, '}');
    }
    add_union(w, schema_rules_of(t->rules)->unions);
    if (t->flags & SCHEMA_ATOMIC)
        json_member(w, "x-kubernetes-map-type", "atomic");
    if (kind) {
        json_key(w, "x-kubernetes-group-version-kind");
        json_begin(w, '[');
        document_add_gvks(d, t);
        json_end(w, ']');
    }
    json_end(w, '}');
}

void document_add_schemas(struct document *d)
{
    while (d->written < d->type_count) {
        const struct schema_type *t = d->types[d->written++];
        cleanup_free char *name = mem_printf("%s.%s", t->package, t->name);
        json_key(&d->w, name);
        add_type(d, t);
    }
    for (size_t i = 0; i < ARRAY_LEN(specials); i++) {
        if (!(d->specials & 1u << specials[i].special))
            continue;
        json_key(&d->w, specials[i].name);
        if (specials[i].body)
            json_bare(&d->w, specials[i].body);
        else if (specials[i].special == SCHEMA_QUANTITY)
            json_bare(&d->w, d->v2 ? "{\"type\":\"string\"}"
                                   : "{\"oneOf\":[{\"type\":\"string\"},{\"type\":\"number\"}]}");
        else
            json_bare(&d->w, d->v2 ? "{\"type\":\"string\",\"format\":\"int-or-string\"}"
                                   : "{\"oneOf\":[{\"type\":\"integer\"},{\"type\":\"string\"}],\"format\":"
                                     "\"int-or-string\"}");
    }
}
