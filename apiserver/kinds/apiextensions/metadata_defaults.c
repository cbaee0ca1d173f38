#include "apiserver/kinds/apiextensions/metadata_defaults.h"
#include "apiserver/structural/structural.h"
#include "common/base/mem.h"

enum { LEVEL_STEPS = 50 };

/* Validates a resource that has nothing but this value. place: the path of the value in it. */
static void check_default(const cJSON *value, const struct field_path *place,
                          const struct field_path *p, struct field_errors *e)
{
    cleanup_json cJSON *resource = json_dup(value), *schema = cJSON_CreateObject();
    for (; place; place = place->parent) {
        cJSON *parent = place->name ? cJSON_CreateObject() : cJSON_CreateArray();
        json_set_key(resource, place->name);
        cJSON_AddItemToArray(parent, resource);
        resource = parent;
        field_errors_charge(e, p, LEVEL_STEPS);
    }
    if (!json_get(resource, "apiVersion"))
        json_map_set_str(resource, "apiVersion", "v1");
    if (!json_get(resource, "kind"))
        json_map_set_str(resource, "kind", "Any");
    json_set_bool(schema, EMBEDDED, true);
    cleanup_error struct error *malformed = NULL;
    cleanup_field_errors struct field_errors invalid = {0};
    if (structural_decode_embedded(schema, resource, NULL, &malformed))
        structural_check_embedded(schema, resource, NULL, &invalid);
    cleanup_free char *text = field_errors_text(&invalid);
    if (malformed || invalid.count)
        field_invalid(e, p, value, "must result in valid metadata: %s",
                      malformed ? error_message(malformed) : text);
}

/* forbidden: why no default may be here, or NULL. */
static void check_below(const cJSON *schema, const struct field_path *place, const char *forbidden,
                        const struct field_path *p, struct field_errors *e)
{
    if (!cJSON_IsObject(schema) || field_errors_full(e))
        return;
    if (structural_flag(schema, EMBEDDED)) {
        field_forbidden(e, PATH_CHILD(p, EMBEDDED), "must not be used inside of resource meta");
        return;
    }
    const cJSON *value = json_get(schema, "default");
    if (value && forbidden)
        field_forbidden(e, PATH_CHILD(p, "default"), "must not be set %s", forbidden);
    else if (value)
        check_default(value, place, PATH_CHILD(p, "default"), e);
    const struct field_path properties = {p, "properties", NULL, 0};
    EACH (property, json_get(schema, "properties"))
        check_below(property, PATH_CHILD(place, property->string), forbidden,
                    PATH_KEY(&properties, property->string), e);
    check_below(json_get(schema, "items"), PATH_INDEX(place, 0), forbidden, PATH_CHILD(p, "items"),
                e);
    check_below(json_get(schema, "additionalProperties"), place,
                "inside additionalProperties applying to object metadata",
                PATH_CHILD(p, "additionalProperties"), e);
}

void check_metadata_defaults(const cJSON *schema, bool is_root, const struct field_path *p,
                             struct field_errors *e)
{
    const struct field_path properties = {p, "properties", NULL, 0};
    EACH (property, json_get(schema, "properties")) {
        if (!is_kinds_own(property->string))
            continue;
        cleanup_free char *forbidden =
            is_root ? mem_printf("in top-level %s", property->string) : NULL;
        check_below(property, PATH_ROOT(property->string), forbidden,
                    PATH_KEY(&properties, property->string), e);
    }
}
