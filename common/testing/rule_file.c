#include "common/testing/rule_file.h"
#include <inttypes.h>
#include "common/base/mem.h"
#include "common/base/number.h"
#include "common/base/text.h"
#include "common/json/yaml.h"
#include "common/json/yaml_documents.h"

#define WORD_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-./"

char *rule_file_read(const char *path, const char *expected, struct error **err)
{
    cleanup_fclose FILE *file = fopen(path, "re");
    cleanup_free char *text = file ? mem_alloc(RULE_FILE_BYTES_MAX + 2) : NULL;
    size_t size = file ? fread(text, 1, RULE_FILE_BYTES_MAX + 1, file) : 0;
    if (!file || ferror(file))
        error_set_errno(err, errno, "%s", expected);
    else if (size > RULE_FILE_BYTES_MAX || strlen(text) != size)
        error_setf(err, "must be UTF-8 text of at most %d MiB", RULE_FILE_BYTES_MAX >> 20);
    else
        return mem_strdup(text);
    return NULL;
}

struct collection {
    cJSON *rules;
    int count;
    int64_t *seed;
};

static bool read_seed(const cJSON *item, int64_t *seed, struct error **err)
{
    cleanup_free char *text = json_text(item->child);
    if (!item->child->next && number_parse(text, 0, INT64_MAX, seed))
        return true;
    error_setf(err, "a seed must be an item of its own, such as \"- seed: 7\"");
    return false;
}

static bool collect(void *userdata, const cJSON *document, size_t line, struct error **err)
{
    (void)line;
    struct collection *found = userdata;
    const cJSON *item;
    for (item = cJSON_IsArray(document) ? document->child : NULL; item; item = item->next) {
        if (json_get(item, "seed")) {
            if (!read_seed(item, found->seed, err))
                return false;
        } else if (++found->count <= RULE_FILE_RULES_MAX) {
            cJSON_AddItemToArray(found->rules, json_dup(item));
        }
    }
    if (cJSON_IsArray(document) && found->count <= RULE_FILE_RULES_MAX)
        return true;
    error_setf(err, "must be a list of at most %d rules, such as \"- {fault: ...}\"",
               RULE_FILE_RULES_MAX);
    return false;
}

cJSON *rule_file_parse(const char *text, int64_t *seed, struct error **err)
{
    struct collection found = {.rules = cJSON_CreateArray()};
    found.seed = seed;
    struct yaml_visitor visitor = {.visit = collect, .userdata = &found};
    if (yaml_each_document(text, strlen(text), &visitor, err))
        return found.rules;
    cJSON_Delete(found.rules);
    return NULL;
}

static void print_value(const cJSON *value, struct buf *out)
{
    const char *text = cJSON_GetStringValue(value);
    if (text && *text && *text != '-' && !text[strspn(text, WORD_CHARACTERS)] &&
        !yaml_needs_quotes(text))
        buf_adds(out, text);
    else
        json_print(value, out);
}

char *rule_file_print(const cJSON *rules, int64_t seed)
{
    struct buf out = {0};
    const cJSON *rule, *field;
    cJSON_ArrayForEach (rule, rules) {
        buf_adds(&out, "- {");
        cJSON_ArrayForEach (field, rule) {
            buf_printf(&out, "%s%s: ", field == rule->child ? "" : ", ", field->string);
            print_value(field, &out);
        }
        buf_adds(&out, "}\n");
    }
    buf_printf(&out, "- seed: %" PRId64 "\n", seed);
    return buf_take(&out);
}

cJSON *rule_file_split(const char *list)
{
    cJSON *items = cJSON_CreateArray();
    while (list && *(list += strspn(list, ", \t\r\n"))) {
        size_t length = strcspn(list, ",");
        while (json_is_space(list[length - 1]))
            length--;
        cleanup_free char *item = mem_strndup(list, length);
        json_append_str(items, item);
        list += length;
    }
    return items;
}
