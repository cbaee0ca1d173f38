/* Protobuf, tables and metadata are written from an object's text. For every kind and emulated
 * version, they must say what the whole parsed object says. */
#include <check.h>
#include "apiserver/apply/empty_fields.h"
#include "apiserver/kinds/builtin.h"
#include "apiserver/object/cells.h"
#include "apiserver/object/table.h"
#include "apiserver/schema/decode.h"
#include "apiserver/schema/protobuf.h"
#include "apiserver/structural/structural.h"
#include "common/json/json_indent.h"
#include "common/program/features.h"
#include "tests/unit/apiserver/random_objects.h"
#include "tests/unit/suite.h"

static const char *const versions[] = {"1.34", "1.35", "1.36", "1.37"};
static const unsigned percents[] = {100, 70, 70, 30};

static void emulate(const char *version)
{
    cleanup_error struct error *err = NULL;
    feature_flags.version = (char *)version;
    ck_assert_msg(features_configure(&err), "%s", error_message(err));
    kinds_register();
    kinds_register_metrics();
    tables_fixed_now = 1800000000;
}

static cJSON *random_kind(struct generator *g, const struct schema_type *type)
{
    cJSON *object = random_object(g, type);
    cleanup_free char *version = group_version_text(type->group, type->version);
    json_map_set_str(object, "apiVersion", version);
    json_map_set_str(object, "kind", type->name);
    return object;
}

/* Compact, or as another program may have stored it. No NUL follows it. */
static struct json_slice write_text(struct generator *g, const cJSON *object, struct buf *text)
{
    cleanup_free char *compact = json_text(object);
    if (pick(g, 4))
        buf_adds(text, compact);
    else
        json_indent(compact, strlen(compact), text);
    text->data = mem_realloc(text->data, text->len);
    return json_slice_of(text->data, text->len);
}

static void check_same(const char *kind, const cJSON *wanted, const cJSON *got)
{
    if (json_equal(wanted, got))
        return;
    cleanup_buf struct buf a = {0}, b = {0};
    json_print_sorted(wanted, &a);
    json_print_sorted(got, &b);
    size_t at = 0;
    while (a.data[at] && a.data[at] == b.data[at])
        at++;
    at = at > 80 ? at - 80 : 0;
    ck_abort_msg("%s\nwanted %.160s\ngot    %.160s", kind, a.data + at, b.data + at);
}

/* Protobuf cannot tell some zeros from absent fields. Neither does what we store. */
static void normalize(const struct schema_type *type, cJSON *object)
{
    cleanup_error struct error *err = NULL;
    ck_assert_msg(object && schema_decode(type, object, NULL, &err), "%s: %s", type->name,
                  error_message(err));
    empty_fields_add_stored(type, object, NULL);
}

static void check_protobuf(struct generator *g, const struct schema_type *type)
{
    cleanup_json cJSON *object = random_kind(g, type);
    cleanup_buf struct buf text = {0}, wire = {0};
    ck_assert(protobuf_encode_text(write_text(g, object, &text), &wire));
    cleanup_json cJSON *decoded = protobuf_decode(wire.data, wire.len, NULL);
    normalize(type, object);
    normalize(type, decoded);
    check_same(type->name, object, decoded);
}

START_TEST(test_protobuf_of_every_kind)
{
    emulate(versions[_i]);
    struct generator g = {.seed = (unsigned)_i};
    size_t kinds = 0;
    for (size_t i = 0; i < schema_type_count(); i++) {
        const struct schema_type *type = schema_type_at(i);
        if ((type->flags & (SCHEMA_IS_KIND | SCHEMA_IS_LIST)) != SCHEMA_IS_KIND)
            continue;
        for (size_t k = 0; k < ARRAY_LEN(percents); k++) {
            g.percent = percents[k];
            check_protobuf(&g, type);
        }
        kinds++;
    }
    ck_assert_uint_gt(kinds, 80);
}
END_TEST

START_TEST(test_protobuf_leaves_out_nulls_and_unknown_members)
{
    static const char with[] =
        "{\"x\":[{\"spec\":\"}\"}],\"kind\":\"Pod\",\"apiVersion\":\"v1\",\"status\":null,"
        "\"spec\":{\"\":1,\"nodeNam\":\"a\",\"nodeName\\u0000\":\"b\",\"n\\u006fdeName\":\"\\/\xff\","
        "\"priority\":1e2,\"volumes\":null}}";
    static const char without[] = "{\"kind\":\"Pod\",\"apiVersion\":\"v1\",\"spec\":{\"nodeName\":"
                                  "\"/\xef\xbf\xbd\",\"priority\":100}}";
    cleanup_buf struct buf got = {0}, wanted = {0};
    ck_assert(protobuf_encode_text(json_slice_of(with, strlen(with)), &got));
    ck_assert(protobuf_encode_text(json_slice_of(without, strlen(without)), &wanted));
    ck_assert_uint_eq(got.len, wanted.len);
    ck_assert_mem_eq(got.data, wanted.data, got.len);
}
END_TEST

static void check_table(struct generator *g, const struct resource *r)
{
    cleanup_json cJSON *object = random_kind(g, r->type), *cells = cJSON_CreateArray();
    json_ensure_object(object, "metadata");
    cleanup_buf struct buf text = {0}, written = {0};
    table_one((struct table){.resource = r, .meta_version = "v1"}, write_text(g, object, &text),
              &written);
    cleanup_json cJSON *table = json_parse(written.data, written.len, NULL);
    const cJSON *row = cJSON_GetArrayItem(json_get(table, "rows"), 0);
    (r->row ? r->row : row_default)(object, cells);
    check_same(r->kind, cells, json_get(row, "cells"));
    check_same(r->kind, json_get(object, "metadata"), json_path(row, "object.metadata"));
    const char *conditions = r->row_conditions ? r->row_conditions(object) : NULL;
    ck_assert(!conditions == !json_get(row, "conditions"));
}

/* The test also fails if a row asks for a field that was not parsed: see json_trimmed.h. */
START_TEST(test_table_and_metadata_of_every_resource)
{
    emulate(versions[_i]);
    struct generator g = {.seed = (unsigned)_i};
    const struct resource_list *all = resource_builtin();
    for (size_t i = 0; i < all->count; i++) {
        const struct resource *r = all->items[i];
        size_t rounds = ARRAY_LEN(percents) * (resource_is_pod(r) ? 20 : 2);
        for (size_t k = 0; k < rounds && r->type; k++) {
            g.percent = percents[k % ARRAY_LEN(percents)];
            check_table(&g, r);
        }
    }
    ck_assert_uint_gt(all->count, 60);
}
END_TEST

START_TEST(test_a_column_finds_the_same_in_its_fields)
{
    static const char text[] =
        "{\"a\":{\"a\":[{\"a\":1,\"b\":2},{\"a\":{\"b\":3}}],\"b\":{\"a\":4},"
        "\"a.b\":5,\"a-b\":6},\"b\":[[7],{\"a\":8}],\"a b\":9}";
    static const char *const parts[] = {".a", ".a", ".b",   "..b",   ".*",         "[0]",  "[*]",
                                        "-b", " ",  "\\.b", "['a']", "[?(@.b>1)]", "[1:]", "b"};
    cleanup_json cJSON *whole = json_parse(text, strlen(text), NULL);
    struct generator g = {.seed = 1};
    size_t found = 0;
    for (int round = 0; round < 3000; round++) {
        cleanup_buf struct buf path = {0};
        for (unsigned count = 1 + pick(&g, 4); count; count--)
            buf_adds(&path, parts[pick(&g, ARRAY_LEN(parts))]);
        struct json_fields fields = {0};
        jsonpath_add_fields(&fields, path.data);
        cleanup_json cJSON *part = json_parse_fields(text, strlen(text), &fields, NULL);
        cleanup_json cJSON *literals = NULL, *more_literals = NULL;
        const cJSON *wanted = jsonpath_find(whole, path.data, &literals);
        check_same(path.data, wanted, jsonpath_find(part, path.data, &more_literals));
        found += wanted != NULL;
        json_fields_clear(&fields);
    }
    ck_assert_uint_gt(found, 500);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("forms");
    TCase *t = tcase_create("from text");
    tcase_add_loop_test(t, test_protobuf_of_every_kind, 0, ARRAY_LEN(versions));
    tcase_add_test(t, test_protobuf_leaves_out_nulls_and_unknown_members);
    tcase_add_loop_test(t, test_table_and_metadata_of_every_resource, 0, ARRAY_LEN(versions));
    tcase_add_test(t, test_a_column_finds_the_same_in_its_fields);
    suite_add_tcase(s, t);
    return suite_run(s);
}
