#include "apiserver/faults/changes.h"
#include <ctype.h>
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

#define UNTELLING                                                                                  \
    "metadata.managedFields,metadata.resourceVersion,metadata.generation,apiVersion,kind"
enum { PATH_LENGTH_MAX = 160, VALUE_LENGTH_MAX = 63, FIELDS_MAX = 2000 };

/* Times and messages differ between runs. Go's clients also send zero values of absent fields. */
static void add_value(const cJSON *value, const char *path, struct strmap *fields)
{
    cleanup_free char *text =
        cJSON_IsString(value) ? mem_strdup(value->valuestring) : json_text(value);
    if (!*text || one_of(text, "0,null") || strlen(text) > VALUE_LENGTH_MAX || strchr(text, ' ') ||
        time_parse(text, &(int64_t){0}))
        return;
    cleanup_free char *field = mem_printf("%s=%s", path, text);
    strmap_add(fields, field);
}

static void add_fields(const cJSON *value, const char *path, struct strmap *fields)
{
    if (!value || one_of(path, UNTELLING) || strlen(path) > PATH_LENGTH_MAX)
        return;
    if (!cJSON_IsObject(value) && !cJSON_IsArray(value))
        add_value(value, path, fields);
    for (const cJSON *item = value->child; item && fields->count < FIELDS_MAX; item = item->next) {
        const char *key = cJSON_IsObject(value) ? item->string
                                                : json_str_or(item, "type", json_str(item, "name"));
        cleanup_free char *inner =
            mem_printf("%s%s%.*s", path, *path && key ? "." : "", PATH_LENGTH_MAX, key ? key : "");
        add_fields(item, inner, fields);
    }
}

/* How far a counter has come at one write depends on timing, so words come before numbers. */
static int compare_changes(const void *left, const void *right)
{
    const char *a = *(const char *const *)left, *b = *(const char *const *)right;
    int order =
        !!isdigit((unsigned char)strrchr(a, '=')[1]) - !!isdigit((unsigned char)strrchr(b, '=')[1]);
    if (!order)
        order = (int)strlen(a) - (int)strlen(b);
    return order ? order : strcmp(a, b);
}

cJSON *changes_list(const cJSON *stored, const cJSON *asked, bool only_status)
{
    cleanup_strmap struct strmap before = {0}, after = {0};
    const char *root = only_status ? "status" : "";
    add_fields(only_status ? json_get(stored, root) : stored, root, &before);
    add_fields(only_status ? json_get(asked, root) : asked, root, &after);
    cleanup_free const char **sorted = mem_alloc((after.count + 1) * sizeof *sorted);
    size_t count = 0;
    STRMAP_EACH (field, &after)
        if (!strmap_has(&before, field->key))
            sorted[count++] = field->key;
    array_sort(sorted, count, sizeof *sorted, compare_changes);
    cJSON *changes = cJSON_CreateArray();
    for (size_t i = 0; i < count; i++)
        json_append_str(changes, sorted[i]);
    return changes;
}
