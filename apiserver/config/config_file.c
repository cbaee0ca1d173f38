#include "apiserver/config/config_file.h"
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/yaml.h"

static bool has_type(const cJSON *value, const char *type)
{
    int64_t ms;
    if (cJSON_IsString(value))
        return !strcmp(type, "string") ||
               (!strcmp(type, "duration") && component_parse_duration(value->valuestring, &ms));
    if (cJSON_IsNumber(value))
        return !strcmp(type, "integer") && (double)json_number_int(value) == value->valuedouble;
    if (cJSON_IsBool(value))
        return !strcmp(type, "boolean");
    return !cJSON_IsNull(value) && !strcmp(type, cJSON_IsArray(value) ? "array" : "object");
}

static void check_shape(struct field_errors *e, const struct field_path *p, cJSON *value,
                        const cJSON *shape)
{
    const char *type = cJSON_IsString(shape)  ? shape->valuestring
                       : cJSON_IsArray(shape) ? "array"
                                              : "object";
    if (!strcmp(type, "any"))
        return;
    if (!has_type(value, type)) {
        field_invalid(e, p, value, "must be of type %s", type);
        return;
    }
    int i = 0;
    for (cJSON *m = value->child, *next; m; m = next, i++) {
        next = m->next;
        if (cJSON_IsArray(value))
            check_shape(e, PATH_INDEX(p, i), m, shape->child);
        else if (!json_get(shape, m->string))
            field_forbidden(e, PATH_CHILD(p, m->string), "unknown field");
        else if (cJSON_IsNull(m))
            cJSON_Delete(cJSON_DetachItemViaPointer(value, m));
        else
            check_shape(e, PATH_CHILD(p, m->string), m, json_get(shape, m->string));
    }
}

void config_check_shape(struct field_errors *e, const struct field_path *p, cJSON *value,
                        const char *shape)
{
    cleanup_json cJSON *parsed = yaml_to_json(shape, strlen(shape), NULL);
    check_shape(e, p, value, parsed);
}

cJSON *config_parse(const struct config_format *format, const char *text, struct error **err)
{
    cleanup_buf struct buf repeated = {0};
    cleanup_json cJSON *document = yaml_to_json_noting(text, strlen(text), &repeated, err);
    if (!document)
        return NULL;
    if (repeated.len) {
        error_setf(err, "strict decoding error:%s", repeated.data);
        return NULL;
    }
    cleanup_field_errors struct field_errors errors = {0};
    cleanup_json cJSON *shape = yaml_to_json(format->shape, strlen(format->shape), NULL);
    json_map_set_str(shape, "apiVersion", "string");
    json_map_set_str(shape, "kind", "string");
    config_require_one_of(&errors, NULL, document, "apiVersion", format->api_versions);
    config_require_one_of(&errors, NULL, document, "kind", format->kind);
    if (!errors.count)
        check_shape(&errors, NULL, document, shape);
    return config_is_valid(&errors, err) ? json_dup(document) : NULL;
}

char *config_read_text(const char *path, struct error **err)
{
    cleanup_buf struct buf text = {0};
    return buf_read_file(&text, path, err) ? mem_strdup(buf_str(&text)) : NULL;
}

int64_t config_duration_ms(const cJSON *object, const char *member, int64_t otherwise)
{
    int64_t ms = 0;
    return component_parse_duration(json_str_or(object, member, "0"), &ms) && ms ? ms : otherwise;
}

bool config_is_valid(const struct field_errors *errors, struct error **err)
{
    cleanup_buf struct buf all = {0};
    for (size_t i = 0; i < errors->count; i++)
        buf_printf(&all, "%s%s: %s", i ? ", " : "", errors->items[i].field, errors->items[i].body);
    if (errors->count)
        error_setf(err, errors->count > 1 ? "[%s]" : "%s", all.data);
    return !errors->count;
}

void config_require_one_of(struct field_errors *e, const struct field_path *p, const cJSON *object,
                           const char *member, const char *words)
{
    const char *word = json_str_or(object, member, "");
    if (!*word)
        field_required(e, PATH_CHILD(p, member), "");
    else if (!one_of(word, words))
        field_not_supported(e, PATH_CHILD(p, member), word, words);
}

void config_require_unique(struct field_errors *e, const struct field_path *p, const cJSON *list,
                           const cJSON *item, const char *dotted)
{
    const char *value = json_str_or(item, dotted, "");
    for (const cJSON *other = list->child; *value && other != item; other = other->next)
        if (!strcmp(value, json_str_or(other, dotted, ""))) {
            field_duplicate_str(e, PATH_CHILD(p, dotted), value);
            return;
        }
}
