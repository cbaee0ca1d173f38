/* YAML as Kubernetes reads it. */
#include <check.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/json/yaml.h"
#include "tests/unit/suite.h"

START_TEST(test_duplicates)
{
    static const char text[] = "a: 1\nb: {x: 1, y: 2}\na: [2]\nb:\n  x: 3\n  x: 4\n";
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(yaml_to_json(text, sizeof text - 1, &err));
    ck_assert_str_eq(error_message(err), "yaml: line 3: key \"a\" already set in map");
    cleanup_buf struct buf noted = {0};
    cleanup_json cJSON *o = yaml_to_json_noting(text, sizeof text - 1, &noted, NULL);
    cleanup_free char *shown = json_text(o);
    ck_assert_str_eq(shown, "{\"a\":[2],\"b\":{\"x\":4}}");
    ck_assert_str_eq(buf_str(&noted), "\n  line 3: key \"a\" already set in map"
                                      "\n  line 6: key \"x\" already set in map"
                                      "\n  line 4: key \"b\" already set in map");
}
END_TEST

START_TEST(test_values)
{
    static const struct {
        const char *yaml, *json; /* NULL: refused */
    } cases[] = {
        {"{a: yes, b: 'yes', c: ~, d: 010, e: 1_000, f: 1.5, g: 0x1f}",
         "{\"a\":true,\"b\":\"yes\",\"c\":null,\"d\":8,\"e\":1000,\"f\":1.5,\"g\":31}"},
        {"a: &x {k: 1}\nb: {<<: *x, k: 2, l: 3}\nc: {<<: *x}",
         "{\"a\":{\"k\":1},\"b\":{\"k\":2,\"l\":3},\"c\":{\"k\":1}}"},
        {"a: |\n  x\n  y\n", "{\"a\":\"x\\ny\\n\"}"},
        {"[&x !!str 010, *x, {a: !!str no}, 1, !!int '2']", "[\"010\",\"010\",{\"a\":\"no\"},1,2]"},
        {"[&x 1, *x, &x 2, *x]", "[1,1,2,2]"},
        {"{&k 010: a, b: *k, c: {*k : d}}", "{\"010\":\"a\",\"b\":8,\"c\":{\"010\":\"d\"}}"},
        {"{a: {<<: [&x {k: 1}, {k: 2, l: 2}]}, b: *x}", "{\"a\":{\"k\":1,\"l\":2},\"b\":{\"k\":1}}"},
        {"&x [*x]", NULL},
        {"[*x]", NULL},
        {"", "null"},
        {"{[a]: 1}", NULL},
        {"a: [", NULL},
        {"a: {<<: 1}", NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_error struct error *err = NULL;
        cleanup_json cJSON *o = yaml_to_json(cases[i].yaml, strlen(cases[i].yaml), &err);
        ck_assert_msg((o != NULL) == (cases[i].json != NULL), "%s", cases[i].yaml);
        ck_assert(o || err);
        cleanup_free char *shown = o ? json_text(o) : NULL;
        if (o)
            ck_assert_str_eq(shown, cases[i].json);
    }
}
END_TEST

static void check_printed(const char *text, const char *quote)
{
    cleanup_json cJSON *map = cJSON_CreateObject();
    json_map_set_str(map, text, text);
    cleanup_buf struct buf printed = {0};
    yaml_print(map, &printed);
    cleanup_free char *scalar = mem_printf("%s%s%s", quote, text, quote);
    cleanup_free char *wanted = mem_printf("%s: %s\n", scalar, scalar);
    ck_assert_str_eq(printed.data, wanted);
    cleanup_json cJSON *again = yaml_to_json(printed.data, printed.len, NULL);
    ck_assert_msg(json_equal(map, again), "%s", text);
}

START_TEST(test_quoting)
{
    cleanup_json cJSON *quoted = json_split_commas(
        "y,Y,n,N,yes,Off,~,12,<<,=,.inf,-.Inf,.NaN,0X1F,-0B1,0xFFFFFFFFFFFFFFFFFF,1.0e+999,1:30,"
        "-1:2:3.5,2026-01-02,2026-1-2T03:04:05Z,2026-01-02 3:04:05");
    cleanup_json cJSON *plain = json_split_commas(
        "yy,name,1.2.3,10.0.0.1:53,80:8080,1:60,0xG,0x,1e,100m,.info,2026-01-02-a,2026-01-023,fd00::1");
    const cJSON *text;
    cJSON_ArrayForEach (text, quoted)
        check_printed(text->valuestring, "\"");
    cJSON_ArrayForEach (text, plain)
        check_printed(text->valuestring, "");
    cleanup_json cJSON *read = yaml_plain_scalar("n");
    ck_assert(cJSON_IsString(read));
}
END_TEST

/* Many keys cost no more than sorting them. */
START_TEST(test_large_map)
{
    cleanup_buf struct buf b = {0};
    for (int i = 0; i < 100000; i++)
        buf_printf(&b, "key%d: %d\n", i, i);
    cleanup_json cJSON *o = yaml_to_json(b.data, b.len, NULL);
    ck_assert_int_eq(cJSON_GetArraySize(o), 100000);
}
END_TEST

START_TEST(test_limits)
{
    static const struct {
        const char *begin, *first, *second;
        int times;
        const char *message;
    } cases[] = {
        {"a: ", "[", "", 100000, "more than 990 levels of nesting"},
        {"", "- ", "", 100000, "more than 990 levels of nesting"},
        {"- &a ", "x", "\n- *a", 2000, "more than 3145728 bytes"},
        {"- &a ", "x", "\n- *a : 1", 2000, "more than 3145728 bytes"},
        {"- &a\n", "  - 1\n", "- *a\n", 1000, "more than 500000 values"},
        {"", "%TAG !a! b\n", "", 101, "too many directives"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_buf struct buf b = {0};
        buf_adds(&b, cases[i].begin);
        for (int k = 0; k < 2 * cases[i].times; k++)
            buf_adds(&b, k < cases[i].times ? cases[i].first : cases[i].second);
        cleanup_error struct error *err = NULL;
        ck_assert_ptr_null(yaml_to_json(b.data, b.len, &err));
        ck_assert_msg(strstr(error_message(err), cases[i].message), "%s", error_message(err));
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("yaml");
    TCase *t = tcase_create("yaml");
    tcase_add_test(t, test_duplicates);
    tcase_add_test(t, test_values);
    tcase_add_test(t, test_quoting);
    tcase_add_test(t, test_large_map);
    tcase_add_test(t, test_limits);
    suite_add_tcase(s, t);
    return suite_run(s);
}
