/* Seeded objects of any built-in type, with the fields of the emulated version in a random order.
 */
#pragma once
#include <stdlib.h>
#include <string.h>
#include "apiserver/schema/versioned.h"
#include "common/base/mem.h"
#include "common/json/json.h"

struct generator {
    unsigned seed;
    unsigned percent; /* of the fields that are set */
    int depth;
};

static inline unsigned pick(struct generator *g, size_t count)
{
    return (unsigned)((size_t)rand_r(&g->seed) % count);
}

/* One of the JSON values that `choices` has, separated by '|'. */
static inline cJSON *pick_value(struct generator *g, const char *choices)
{
    size_t count = 1;
    for (const char *c = choices; *c; c++)
        count += *c == '|';
    for (unsigned skipped = pick(g, count); skipped; skipped--)
        choices = strchr(choices, '|') + 1;
    return json_parse(choices, strcspn(choices, "|"), NULL);
}

/* Words that tables react to, escapes, and lengths around the limits of vectors and varints. */
static inline cJSON *random_string(struct generator *g)
{
    static const char *const pieces[] = {"a",   "\"", "\\",   "\n", "\t\r",   "\x01", JSON_NUL,
                                         "<&>", "é",  "日本", "😀",  "\u2028", "{[",   "]},:"};
    static const size_t lengths[] = {0, 15, 16, 17, 31, 127, 128, 300};
    if (pick(g, 3))
        return pick_value(g, "\"\"|\"True\"|\"True\"|\"False\"|\"Ready\"|\"Always\"|\"Running\"|"
                             "\"Failed\"|\"Complete\"|\"Initialized\"|\"InternalIP\"|\"In\"");
    cleanup_buf struct buf text = {0};
    size_t length = pick(g, 300) ? lengths[pick(g, ARRAY_LEN(lengths))] : 16384;
    for (unsigned rarity = 1 + pick(g, 100); text.len < length;)
        buf_adds(&text, pieces[pick(g, rarity) ? 0 : pick(g, ARRAY_LEN(pieces))]);
    return cJSON_CreateString(buf_str(&text));
}

static inline cJSON *random_object(struct generator *g, const struct schema_type *type);

static inline cJSON *random_value(struct generator *g, const struct schema_field *field)
{
    static const char *const choices[] = {
        [SCHEMA_BOOL] = "true|false",
        [SCHEMA_INT32] = "0|1|127|128|-1|2147483647|-2147483648",
        [SCHEMA_INT64] = "0|3|-7|999999999999999|1000000000000000|9007199254740995",
        [SCHEMA_DOUBLE] = "0|1.5|-2e30",
        [SCHEMA_BYTES] = "\"\"|\"AA==\"|\"/+8A/w==\"",
        [SCHEMA_TIME] = "\"2024-02-29T23:59:59Z\"|\"1969-12-31T00:00:01Z\"",
        [SCHEMA_MICROTIME] = "\"2026-01-01T00:00:00.000001Z\"|\"1960-06-01T12:00:00.500000Z\"",
        [SCHEMA_DURATION] = "\"0s\"|\"3780s\"",
        [SCHEMA_QUANTITY] = "\"0\"|\"100m\"|\"1Gi\"",
        [SCHEMA_INT_OR_STRING] = "0|-3|8080|\"\"|\"25%\"",
        [SCHEMA_PROPS_OR_ARRAY] = "[{},{\"type\":\"string\"}]",
        [SCHEMA_PROPS_OR_BOOL] = "true|false",
        [SCHEMA_PROPS_OR_STRINGS] = "[\"a\",\"\\n\"]",
    };
    if (field->value == SCHEMA_MESSAGE || (field->type && pick(g, 2)))
        return random_object(g, field->type);
    if (field->value == SCHEMA_STRING)
        return random_string(g);
    if (choices[field->value])
        return pick_value(g, choices[field->value]);
    cJSON *free_form = pick_value(g, "{}|{\"k:{\\\"a\\\":1}\":{\".\":{}}}|{\"a\":[1.5,null,[]]}");
    json_map_set(free_form, "text", random_string(g));
    return free_form;
}

static inline cJSON *random_list(struct generator *g, const struct schema_field *field)
{
    cJSON *list = cJSON_CreateArray();
    for (unsigned count = 1 + pick(g, 2); count; count--)
        cJSON_AddItemToArray(list, random_value(g, field));
    return list;
}

static inline cJSON *random_field(struct generator *g, const struct schema_field *field)
{
    if (field->shape == SCHEMA_ONE)
        return random_value(g, field);
    if (field->shape == SCHEMA_LIST)
        return random_list(g, field);
    cJSON *map = cJSON_CreateObject();
    for (unsigned count = 1 + pick(g, 2); count; count--) {
        cleanup_json cJSON *key = random_string(g);
        json_map_set(map, key->valuestring,
                     field->shape == SCHEMA_MAP ? random_value(g, field) : random_list(g, field));
    }
    return map;
}

static inline cJSON *random_object(struct generator *g, const struct schema_type *type)
{
    enum { SCHEMAS_DEEP = 2 }; /* JSONSchemaProps contains itself */
    cJSON *object = cJSON_CreateObject();
    bool is_schema = !strcmp(type->name, "JSONSchemaProps");
    g->depth += is_schema;
    size_t order[UINT8_MAX + 1] = {0};
    for (size_t i = 0; i < type->field_count; i++) {
        size_t other = pick(g, i + 1);
        order[i] = order[other];
        order[other] = i;
    }
    for (size_t i = 0; i < type->field_count && g->depth <= SCHEMAS_DEEP; i++) {
        const struct schema_field *field = &type->fields[order[i]];
        if (schema_field_exists(field) && pick(g, 100) < g->percent)
            json_map_set(object, field->name, random_field(g, field));
    }
    g->depth -= is_schema;
    return object;
}
