/* For every kind, an object with zero values means the same in JSON, YAML and protobuf. */
#include <check.h>
#include <stdlib.h>
#include "apiserver/apply/empty_fields.h"
#include "apiserver/schema/decode.h"
#include "apiserver/schema/defaults.h"
#include "apiserver/schema/protobuf.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/json/yaml.h"
#include "tests/unit/suite.h"

/* The first rounds set every field, each to another of the zeros that a free-form value can have.
 * The later ones set a random half of the fields. */
static const char *const free_zeros[] = {"false", "0", "\"\"", "[]", "{}", "null"};
enum { ROUNDS = ARRAY_LEN(free_zeros) + 6 };

struct generator {
    size_t round;
    unsigned seed;
    int schema_depth; /* JSONSchemaProps contains itself */
};

static cJSON *zero_struct(struct generator *g, const struct schema_type *type);

static cJSON *zero_value(struct generator *g, const struct schema_field *field)
{
    static const char *const zeros[] = {
        [SCHEMA_STRING] = "\"\"",
        [SCHEMA_BOOL] = "false",
        [SCHEMA_INT32] = "0",
        [SCHEMA_INT64] = "0",
        [SCHEMA_DOUBLE] = "0",
        [SCHEMA_BYTES] = "\"\"",
        [SCHEMA_TIME] = "\"1970-01-01T00:00:00Z\"",
        [SCHEMA_MICROTIME] = "\"1970-01-01T00:00:00.000000Z\"",
        [SCHEMA_DURATION] = "\"0s\"",
        [SCHEMA_QUANTITY] = "\"0\"",
        [SCHEMA_FIELDS_V1] = "{}",
        [SCHEMA_PROPS_OR_BOOL] = "false",
        [SCHEMA_PROPS_OR_STRINGS] = "[\"\"]",
        [SCHEMA_PROPS_OR_ARRAY] = "[{}]",
    };
    if (field->value == SCHEMA_MESSAGE || (field->type && g->round % 2))
        return zero_struct(g, field->type);
    const char *text = zeros[field->value];
    if (field->value == SCHEMA_INT_OR_STRING)
        text = g->round % 2 ? "0" : "\"\"";
    else if (!text)
        text = free_zeros[g->round % ARRAY_LEN(free_zeros)];
    return json_parse(text, strlen(text), NULL);
}

static cJSON *zero_field(struct generator *g, const struct schema_field *field)
{
    cJSON *value = zero_value(g, field);
    if (field->shape == SCHEMA_LIST || field->shape == SCHEMA_MAP_OF_LISTS) {
        cJSON *list = cJSON_CreateArray();
        cJSON_AddItemToArray(list, value);
        value = list;
    }
    if (field->shape != SCHEMA_MAP && field->shape != SCHEMA_MAP_OF_LISTS)
        return value;
    cJSON *map = cJSON_CreateObject();
    json_map_set(map, "", value);
    return map;
}

static cJSON *zero_struct(struct generator *g, const struct schema_type *type)
{
    cJSON *object = cJSON_CreateObject();
    bool is_schema = !strcmp(type->name, "JSONSchemaProps");
    g->schema_depth += is_schema;
    for (size_t i = 0; i < type->field_count && g->schema_depth <= 2; i++)
        if (g->round < ARRAY_LEN(free_zeros) || rand_r(&g->seed) % 2)
            json_map_set(object, type->fields[i].name, zero_field(g, &type->fields[i]));
    g->schema_depth -= is_schema;
    return object;
}

/* The text that would be stored. Takes the object. */
static char *meaning(const struct schema_type *type, cJSON *taken)
{
    cleanup_json cJSON *object = taken;
    cleanup_error struct error *err = NULL;
    bool decoded = object && schema_decode(type, object, NULL, &err);
    ck_assert_msg(decoded, "%s: %s", type->name, error_message(err));
    schema_default(type, object);
    empty_fields_add_stored(type, object, NULL);
    struct buf text = {0};
    json_print_sorted(object, &text);
    return buf_take(&text);
}

static void check_same(const struct schema_type *type, const char *json, const char *encoding,
                       cJSON *taken)
{
    cleanup_free char *other = meaning(type, taken);
    size_t at = 0;
    while (json[at] && json[at] == other[at])
        at++;
    size_t from = at > 80 ? at - 80 : 0;
    ck_assert_msg(json[at] == other[at], "%s\nJSON: %.160s\n%s: %.160s", type->name, json + from,
                  encoding, other + from);
}

START_TEST(test_zeros)
{
    struct generator g = {.round = (size_t)_i, .seed = (unsigned)_i};
    size_t kinds = 0;
    for (size_t i = 0; i < schema_type_count(); i++) {
        const struct schema_type *type = schema_type_at(i);
        if ((type->flags & (SCHEMA_IS_KIND | SCHEMA_IS_LIST)) != SCHEMA_IS_KIND)
            continue;
        cleanup_json cJSON *object = zero_struct(&g, type);
        cleanup_free char *version = group_version_text(type->group, type->version);
        json_map_set_str(object, "apiVersion", version);
        json_map_set_str(object, "kind", type->name);
        cleanup_buf struct buf yaml = {0}, wire = {0};
        yaml_print(object, &yaml);
        ck_assert(protobuf_encode(object, &wire));
        cleanup_free char *json = meaning(type, json_dup(object));
        check_same(type, json, "YAML", yaml_to_json(yaml.data, yaml.len, NULL));
        check_same(type, json, "protobuf", protobuf_decode(wire.data, wire.len, NULL));
        kinds++;
    }
    ck_assert_uint_gt(kinds, 80);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("encodings");
    TCase *t = tcase_create("zeros");
    tcase_add_loop_test(t, test_zeros, 0, ROUNDS);
    suite_add_tcase(s, t);
    return suite_run(s);
}
