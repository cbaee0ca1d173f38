#include "apiserver/kinds/apiextensions/format_warnings.h"
#include <string.h>
#include "apiserver/schema/schema.h"
#include "apiserver/structural/structural.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/program/features.h"

static bool is_recognized(const char *type, const char *format)
{
    if (!version_reached(36) && strcmp(type, "string") != 0)
        return true;
    if (strcmp(type, "integer") == 0)
        return strcmp(format, "int32") == 0 || strcmp(format, "int64") == 0;
    if (strcmp(type, "number") == 0)
        return strcmp(format, "float") == 0 || strcmp(format, "double") == 0;
    return (!*type || strcmp(type, "string") == 0) && format_is_known(format);
}

static void collect_in_schema(const cJSON *schema, struct strmap *formats)
{
    static const char *const single[] = {"items", "additionalProperties", "not"};
    static const char *const several[] = {"properties", "allOf", "anyOf", "oneOf"};
    if (!cJSON_IsObject(schema))
        return;
    const char *format = json_str_or(schema, "format", "");
    if (*format && !is_recognized(json_str_or(schema, "type", ""), format))
        strmap_add(formats, format);
    for (size_t i = 0; i < ARRAY_LEN(single); i++)
        collect_in_schema(json_get(schema, single[i]), formats);
    for (size_t i = 0; i < ARRAY_LEN(several); i++)
        EACH (inner, json_get(schema, several[i]))
            collect_in_schema(inner, formats);
}

static void collect(const cJSON *definition, struct strmap *formats)
{
    EACH (version, json_path(definition, "spec.versions"))
        collect_in_schema(json_path(version, "schema.openAPIV3Schema"), formats);
}

void definition_format_warnings(const cJSON *definition, const cJSON *old,
                                void (*warn)(void *context, const char *text), void *context)
{
    cleanup_strmap struct strmap formats = {0}, before = {0};
    collect(definition, &formats);
    collect(old, &before);
    STRMAP_EACH (format, &formats) {
        if (strmap_has(&before, format->key))
            continue;
        cleanup_buf struct buf text = {0};
        buf_adds(&text, "unrecognized format ");
        json_print_string(format->key, strlen(format->key), &text);
        warn(context, text.data);
    }
}
