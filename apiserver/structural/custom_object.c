/* Decoding, defaults and validation of whole custom objects. apiVersion, kind and metadata follow
 * Kubernetes' own rules, and all else the schema. A request with malformed metadata is refused, but
 * a stored object is repaired, so that it can always be read. */
#include <math.h>
#include "apiserver/patch/go_value.h"
#include "apiserver/structural/custom.h"
#include "apiserver/structural/rules.h"
#include "apiserver/structural/structural.h"
#include "common/base/mem.h"

/* All but metadata, kind and apiVersion, which are Kubernetes' own. */
static void prune(const struct custom_type *c, cJSON *object, struct strict_errors *strict)
{
    const cJSON *properties = json_get(c->schema, "properties");
    cleanup_json_index struct json_index index = {0};
    for (cJSON *v = c->unpruned ? NULL : object->child, *next; v; v = next) {
        next = v->next;
        if (is_kinds_own(v->string))
            continue;
        const cJSON *own = json_index_get(&index, properties, v->string);
        if (own) {
            structural_prune(own, v, v->string, strict);
        } else if (!keeps_unknown(c->schema)) {
            strict_note(strict, "unknown", v->string);
            cJSON_Delete(cJSON_DetachItemViaPointer(object, v));
        }
    }
}

static bool decode_own_metadata(const struct schema_type *t, cJSON *object,
                                struct strict_errors *strict, struct error **err)
{
    strict_drop_duplicates(object, strict);
    /* Metadata is Kubernetes' own; the rest stays for pruning. */
    const struct schema_field metadata = {.name = "metadata",
                                          .type =
                                              schema_find_type("meta.k8s.io", "v1", "ObjectMeta"),
                                          .value = SCHEMA_MESSAGE,
                                          .flags = SCHEMA_VALUE};
    const struct schema_type meta_only = {.group = t->group,
                                          .version = t->version,
                                          .package = t->package,
                                          .name = t->name,
                                          .fields = &metadata,
                                          .field_count = 1,
                                          .flags = SCHEMA_IS_KIND | SCHEMA_PRESERVE_UNKNOWN};
    return schema_decode(&meta_only, object, strict, err);
}

bool custom_decode(const struct schema_type *t, cJSON *object, struct strict_errors *strict,
                   struct error **err)
{
    const struct custom_type *c = custom_of(t);
    if (!decode_own_metadata(t, object, strict, err))
        return false;
    prune(c, object, strict);
    return !c->has_embedded || structural_decode_embedded(c->schema, object, strict, err);
}

bool custom_decode_unpruned(const struct schema_type *t, cJSON *object, struct error **err)
{
    const struct custom_type *c = custom_of(t);
    return decode_own_metadata(t, object, NULL, err) &&
           (!c->has_embedded || structural_decode_embedded(c->schema, object, NULL, err));
}

void custom_drop_nulls(const struct schema_type *t, cJSON *object)
{
    if (!custom_of(t)->unpruned)
        structural_drop_nulls(custom_of(t)->schema, object);
}

void custom_default(const struct schema_type *t, cJSON *object)
{
    structural_default(custom_of(t)->schema, object);
}

static const char *go_type_of(const cJSON *v)
{
    if (cJSON_IsNumber(v))
        return v->valuedouble == floor(v->valuedouble) ? "int64" : "float64";
    return cJSON_IsString(v)   ? "string"
           : cJSON_IsBool(v)   ? "bool"
           : cJSON_IsArray(v)  ? "[]interface {}"
           : cJSON_IsObject(v) ? "map[string]interface {}"
                               : "<nil>";
}

/* One of the three values that the scale subresource shows. Earlier releases stored values of any
 * type there, which may stay. */
static void check_scale_value(const struct custom_type *c, const cJSON *object, const cJSON *old,
                              const char *member, struct field_errors *e)
{
    const char *path = json_map_str(c->scale, member);
    const cJSON *v = path && *path == '.' ? json_path(object, path + 1) : NULL;
    if (!v)
        return;
    bool selector = !strcmp(member, "labelSelectorPath");
    const char *expected = selector ? "string" : "int64";
    if (strcmp(go_type_of(v), expected) != 0) {
        cleanup_buf struct buf why = {0};
        buf_printf(&why, "%s accessor error: ", path);
        go_print_value(v, &why);
        buf_printf(&why, " is of the type %s, expected %s", go_type_of(v), expected);
        if (!json_equal_at(object, old, path + 1))
            field_invalid_bare(e, PATH_ROOT(path), selector ? "\"\"" : "0", buf_str(&why));
        return;
    }
    if (v->valuedouble < 0)
        field_invalid(e, PATH_ROOT(path), v, "should be a non-negative integer");
    else if (v->valuedouble > INT32_MAX)
        field_invalid(e, PATH_ROOT(path), v, "should be less than or equal to %d", INT32_MAX);
}

/* Mistakes that were stored earlier count too, but must not keep finalizers from being removed. */
static void check_embedded(const struct custom_type *c, const cJSON *object, const cJSON *old,
                           struct field_errors *errors)
{
    structural_check_embedded(c->schema, object, NULL, errors);
    if (!json_path(old, "metadata.deletionTimestamp"))
        return;
    cleanup_field_errors struct field_errors known = {0};
    structural_check_embedded(c->schema, old, NULL, &known);
    field_errors_subtract(errors, &known);
}

/* Errors with which rules (x-kubernetes-validations) cannot be evaluated. */
static bool hides_rules(enum field_error_type type)
{
    return type == FIELD_NOT_SUPPORTED || type == FIELD_REQUIRED || type == FIELD_TOO_LONG ||
           type == FIELD_TOO_MANY || type == FIELD_TYPE_INVALID;
}

bool custom_validate_type(const struct schema_type *t, const cJSON *object,
                          struct field_errors *errors)
{
    cleanup_free char *expected = group_version_text(t->group, t->version);
    const char *kind = json_str_or(object, "kind", ""),
               *version = json_str_or(object, "apiVersion", "");
    size_t before = errors->count;
    if (strcmp(kind, t->name) != 0)
        field_invalid_str(errors, PATH_ROOT("kind"), kind, "must be %s", t->name);
    if (strcmp(version, expected) != 0)
        field_invalid_str(errors, PATH_ROOT("apiVersion"), version, "must be %s", expected);
    return errors->count == before;
}

void custom_validate(const struct schema_type *t, const cJSON *object, const cJSON *old,
                     bool status_only, struct field_errors *errors)
{
    const struct custom_type *c = custom_of(t);
    size_t before = errors->count;
    if (!status_only) {
        structural_validate(c->schema, object, old, NULL, errors);
        check_scale_value(c, object, old, "specReplicasPath", errors);
        if (c->has_embedded)
            check_embedded(c, object, old, errors);
    } else if (json_get(object, "status")) {
        structural_validate(json_path(c->schema, "properties.status"), json_get(object, "status"),
                            json_get(old, "status"), PATH_ROOT("status"), errors);
    }
    check_scale_value(c, object, old, "statusReplicasPath", errors);
    check_scale_value(c, object, old, "labelSelectorPath", errors);
    if (field_errors_full(errors))
        return;
    for (size_t i = before; c->rules && i < errors->count; i++)
        if (hides_rules(errors->items[i].type)) {
            field_invalid(errors, PATH_ROOT("<nil>"), NULL,
                          "some validation rules were not checked because the object was invalid; "
                          "correct the existing errors to "
                          "complete validation");
            return;
        }
    if (c->rules)
        rules_validate(c->rules, object, old, errors);
}

void custom_prune(const struct schema_type *t, cJSON *object)
{
    prune(custom_of(t), object, NULL);
    custom_drop_nulls(t, object);
    if (custom_of(t)->has_embedded)
        structural_repair_embedded(custom_of(t)->schema, object);
}

void custom_read_stored(const struct schema_type *t, cJSON *object)
{
    structural_repair_metadata(json_get(object, "metadata"));
    if (!json_path(object, "metadata.generation"))
        json_set_int(object, "metadata.generation", 1);
    custom_default(t, object);
    custom_prune(t, object);
}
