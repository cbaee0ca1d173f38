#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/json/json_skim.h"
#include "common/base/mem.h"
#include "tests/unit/suite.h"

static cJSON *parse(const char *text)
{
    struct error *err = NULL;
    cJSON *o = json_parse(text, strlen(text), &err);
    ck_assert_msg(o != NULL, "%s: %s", text, error_message(err));
    return o;
}

START_TEST(parses_one_document_only)
{
    static const char *const bad[] = {"",      "{",   "[1,",        "{\"a\":}",
                                      "{} {}", "nul", "{\"a\":1}x", "\"abc"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        cleanup_error struct error *err = NULL;
        ck_assert_ptr_null(json_parse(bad[i], strlen(bad[i]), &err));
        ck_assert_ptr_nonnull(err);
    }
    cleanup_json cJSON *ok = parse(" {\"a\": [1, 2]} \n");
    ck_assert_int_eq(cJSON_GetArraySize(json_get(ok, "a")), 2);
}
END_TEST

/* CVE-2020-8564: the error about a malformed pull secret is logged. */
START_TEST(an_error_does_not_quote_the_document)
{
    static const char text[] = "{\"auths\":{\"a\":{\"password\":\"private\" \"auth\":\"private\"}}}";
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(json_parse(text, strlen(text), &err));
    ck_assert_str_eq(error_message(err), "invalid character '\"' after object key:value pair");
}
END_TEST

START_TEST(deep_nesting_is_refused)
{
    size_t n = 1000000;
    cleanup_free char *text = mem_alloc(n + 1);
    memset(text, '[', n);
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(json_parse(text, n, &err));
    ck_assert_ptr_nonnull(err);
}
END_TEST

START_TEST(paths)
{
    cleanup_json cJSON *o =
        parse("{\"spec\":{\"n\":3,\"s\":\"x\",\"b\":true,\"map\":{\"a.b/c\":\"v\"}}}");
    ck_assert_str_eq(json_str(o, "spec.s"), "x");
    ck_assert_int_eq(json_int(o, "spec.n", -1), 3);
    ck_assert_int_eq(json_int(o, "spec.s", -1), -1);
    ck_assert(json_bool(o, "spec.b", false));
    ck_assert_ptr_null(json_path(o, "spec.none.deeper"));
    ck_assert_ptr_null(json_str(NULL, "a"));
    ck_assert_str_eq(json_map_str(json_path(o, "spec.map"), "a.b/c"), "v");
    ck_assert_ptr_null(json_get(o, "SPEC")); /* case matters */
    json_set_str(o, "status.phase", "Running");
    json_set_int(o, "spec.n", 4);
    json_map_set_str(json_path(o, "spec.map"), "a.b/c", NULL);
    json_remove(o, "spec.b");
    json_set_str(o, "spec.none.x", NULL);
    cleanup_free char *text = json_text(o);
    ck_assert_str_eq(
        text, "{\"spec\":{\"n\":4,\"s\":\"x\",\"map\":{}},\"status\":{\"phase\":\"Running\"}}");
}
END_TEST

START_TEST(equality_ignores_member_order)
{
    cleanup_json cJSON *a = parse("{\"x\":[1,{\"p\":1,\"q\":2}],\"y\":null}");
    cleanup_json cJSON *b = parse("{\"y\":null,\"x\":[1,{\"q\":2,\"p\":1}]}");
    cleanup_json cJSON *c = parse("{\"x\":[1,{\"q\":2,\"p\":1}]}");
    cleanup_json cJSON *d = parse("{\"x\":[{\"q\":2,\"p\":1},1],\"y\":null}");
    ck_assert(json_equal(a, b));
    ck_assert(!json_equal(a, c));
    ck_assert(!json_equal(c, a));
    ck_assert(!json_equal(a, d));
}
END_TEST

START_TEST(printing)
{
    cleanup_json cJSON *o = cJSON_CreateObject();
    json_map_set(o, "big", cJSON_CreateNumber(9007199254740991.0));
    json_map_set(o, "frac", cJSON_CreateNumber(0.1));
    json_map_set_str(o, "text", "a\"\\\n\x01\xc3\xa9\xff");
    cleanup_free char *text = json_text(o);
    ck_assert_str_eq(text, "{\"big\":9007199254740991,\"frac\":0.1,"
                           "\"text\":\"a\\\"\\\\\\n\\u0001\xc3\xa9\xef\xbf\xbd\"}");
    cleanup_json cJSON *again = parse(text);
    ck_assert_str_eq(json_str(again, "text"), "a\"\\\n\x01\xc3\xa9\xef\xbf\xbd");
}
END_TEST

START_TEST(read_in_place)
{
    static const char text[] = " { \"a\" : {\"x\":[1,{\"}\":\"]\"}]}, \"q\\\\\":\"say \\\"}\\\" "
                               "\\\\\", \"n\":\"17\",\"m\":18,\"t\":true } ";
    struct json_slice all = {text, text + sizeof text - 1}, name, value, item;
    ck_assert(json_next_member(&all, &name, &value) && json_slice_is(&name, "a"));
    ck_assert(json_slice_is(&value, "{\"x\":[1,{\"}\":\"]\"}]}"));
    ck_assert(json_next_member(&value, &name, &item) && json_slice_is(&name, "x"));
    struct json_slice first, second;
    ck_assert(json_next_item(&item, &first) && json_slice_is(&first, "1"));
    ck_assert(json_next_item(&item, &second) && json_slice_is(&second, "{\"}\":\"]\"}"));
    ck_assert(!json_next_item(&item, &first));
    ck_assert(json_next_member(&all, &name, &value) && json_slice_is(&name, "q\\\\"));
    struct json_slice said = json_slice_string(&value);
    ck_assert(json_slice_is(&said, "say \\\"}\\\" \\\\"));
    ck_assert(json_next_member(&all, &name, &value));
    ck_assert_uint_eq(json_slice_uint(&value), 17);
    ck_assert(json_next_member(&all, &name, &value));
    ck_assert_uint_eq(json_slice_uint(&value), 18);
    ck_assert(json_next_member(&all, &name, &value) && json_slice_is(&value, "true"));
    ck_assert_uint_eq(json_slice_uint(&value), 0);
    ck_assert(!json_next_member(&all, &name, &value));
    static const char *const bad[] = {
        "", "{", "{\"", "{\"a\"", "{\"a\":", "{a:1}", "[1]", "{}", "x"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        all = (struct json_slice){bad[i], bad[i] + strlen(bad[i])};
        ck_assert_msg(!json_next_member(&all, &name, &value), "%s", bad[i]);
    }
}
END_TEST

START_TEST(every_byte_of_a_string_is_printed_alike)
{
    for (unsigned c = 1; c < 256;
         c++) /* within and behind what is looked at eight bytes at a time */
        for (size_t at = 0; at < 19; at++) {
            char text[20] = "abcdefghijklmnopqrs";
            text[at] = (char)c;
            bool plain = c >= 0x20 && c < 0x80 && c != '"' && c != '\\';
            ck_assert_uint_eq(json_plain_length(text, 19), plain ? 19 : at);
            cleanup_buf struct buf b = {0};
            json_print_string(text, 19, &b);
            cleanup_json cJSON *back = json_parse(b.data, b.len, NULL);
            ck_assert_ptr_nonnull(back);
            if (c < 0x80)
                ck_assert_str_eq(back->valuestring, text);
        }
}
END_TEST

static const struct {
    const char *text, *error;
} syntax[] = {
    {"{}", NULL},
    {" [1, -0.5e+3, \"a\\u00e9\\n\", true, false, null, {\"a\": [[]]}] \n", NULL},
    {"", "unexpected end of JSON input"},
    {"{\"a\"", "unexpected end of JSON input"},
    {"{\"a\":1", "unexpected end of JSON input"},
    {"[1,", "unexpected end of JSON input"},
    {"\"abc", "unexpected end of JSON input"},
    {"kind: Pod", "invalid character 'k' looking for beginning of value"},
    {"{'a':1}", "invalid character '\\'' looking for beginning of object key string"},
    {"{\"a\":1,}", "invalid character '}' looking for beginning of object key string"},
    {"{\"a\" 1}", "invalid character '1' after object key"},
    {"{\"a\":1 \"b\":2}", "invalid character '\"' after object key:value pair"},
    {"[1 2]", "invalid character '2' after array element"},
    {"[1,]", "invalid character ']' looking for beginning of value"},
    {"{} x", "invalid character 'x' after top-level value"},
    {"{}}", "invalid character '}' after top-level value"},
    {"[trux]", "invalid character 'x' in literal true (expecting 'e')"},
    {"[nil]", "invalid character 'i' in literal null (expecting 'u')"},
    {"[01]", "invalid character '1' after array element"},
    {"[1.x]", "invalid character 'x' after decimal point in numeric literal"},
    {"[-x]", "invalid character 'x' in numeric literal"},
    {"[1ex]", "invalid character 'x' in exponent of numeric literal"},
    {"\"\\q\"", "invalid character 'q' in string escape code"},
    {"\"\\u12g4\"", "invalid character 'g' in \\u hexadecimal character escape"},
    {"\"a\nb\"", "invalid character '\\n' in string literal"},
    {"\x01", "invalid character '\\x01' looking for beginning of value"},
};

START_TEST(says_what_go_says_of_bad_json)
{
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *o = json_parse(syntax[_i].text, strlen(syntax[_i].text), &err);
    ck_assert_str_eq(err ? error_message(err) : "good", syntax[_i].error ? syntax[_i].error : "good");
    ck_assert(!o == !!err);
}
END_TEST

START_TEST(nesting_is_bounded)
{
    for (int depth = JSON_DEPTH_MAX - 1; depth <= JSON_DEPTH_MAX + 1; depth++) {
        cleanup_buf struct buf b = {0};
        for (int i = 0; i < depth; i++)
            buf_addc(&b, '[');
        for (int i = 0; i < depth; i++)
            buf_addc(&b, ']');
        cleanup_error struct error *err = NULL;
        cleanup_json cJSON *o = json_parse(b.data, b.len, &err);
        ck_assert_str_eq(err ? error_message(err) : "good", depth > JSON_DEPTH_MAX ? "exceeded max depth" : "good");
    }
}
END_TEST

/* cJSON's own parser makes the same tree of it. */
static const char *const documents[] = {
    "null",
    " [ ] ",
    "{ }",
    "[true,false,null,0,-0,-7,12,123456789012345,1234567890123456,-99999999999999999999,0.5,-1.25e3,1E-2,3e+2,2147483647,2147483648,"
    "-2147483649]",
    "[\"\",\"a\",\"with \\\" and \\\\ and \\/\",\"\\b\\f\\n\\r\\t\",\"\\u0041\\u00e9\\u20ac\\ud83d\\ude00\",\"\xc3\xa9 \xe2\x82\xac\",\"tail\\\\\"]",
    "{\"a\":{\"b\":[{\"c\":[]},{},[[1],[2,[3]]]]},\"a\":2,\"\":\"\",\"long key of more than eight bytes\\n\":[1 , 2]\t}\r\n",
};

static void same_links(const cJSON *a, const cJSON *b)
{
    for (; a && b; a = a->next, b = b->next) {
        ck_assert_int_eq(a->type & ~cJSON_StringIsConst, b->type); /* ours share their keys */
        ck_assert_int_eq(a->valueint, b->valueint);
        ck_assert(a->valuedouble == b->valuedouble);
        ck_assert(!a->string == !b->string && (!a->string || !strcmp(a->string, b->string)));
        if (!cJSON_IsNumber(a)) /* ours keep digits there that a double would lose */
            ck_assert(!a->valuestring == !b->valuestring && (!a->valuestring || !strcmp(a->valuestring, b->valuestring)));
        ck_assert(!a->next || a->next->prev == a);
        if (a->child) {
            const cJSON *last = a->child;
            while (last->next)
                last = last->next;
            ck_assert_ptr_eq(a->child->prev, last);
        }
        same_links(a->child, b->child);
    }
    ck_assert(!a && !b);
}

START_TEST(makes_the_tree_that_cjson_makes)
{
    cleanup_json cJSON *ours = parse(documents[_i]), *theirs = cJSON_Parse(documents[_i]);
    ck_assert_ptr_nonnull(theirs);
    same_links(ours, theirs);
}
END_TEST

START_TEST(half_a_surrogate_pair_is_replaced)
{
    cleanup_json cJSON *o = parse("[\"\\ud83d\",\"\\ude00x\",\"\\ud83d\\u0041\",\"\\ud83d\\n\"]");
    cleanup_free char *text = json_text(o);
    ck_assert_str_eq(text, "[\"\xef\xbf\xbd\",\"\xef\xbf\xbdx\",\"\xef\xbf\xbd" "A\",\"\xef\xbf\xbd\\n\"]");
}
END_TEST

static const struct {
    const char *text, *printed; /* NULL: as it was */
} numbers[] = {
    {"9007199254740993", NULL},
    {"9223372036854775807", NULL},
    {"-9223372036854775808", NULL},
    {"12345678901234567890123", NULL},
    {"0.1", NULL},
    {"1.10", NULL},
    {"3.14159265358979323846", NULL},
    {"1e-7", NULL},
    {"0.30000000000000004", NULL},
    {"1.0", "1"}, /* clients whose field is an integer read no point */
    {"1e3", "1000"},
    {"-0", "0"},
};

START_TEST(numbers_keep_their_digits)
{
    cleanup_json cJSON *v = parse(numbers[_i].text), *copy = json_dup(v);
    cleanup_free char *text = json_text(copy);
    ck_assert_str_eq(text, numbers[_i].printed ? numbers[_i].printed : numbers[_i].text);
    ck_assert(json_equal(v, copy));
}
END_TEST

START_TEST(whole_numbers_are_exact)
{
    cleanup_json cJSON *o = parse("{\"a\":9007199254740993,\"b\":9007199254740992,\"c\":99999999999999999999}");
    ck_assert(!json_equal(json_get(o, "a"), json_get(o, "b")));
    ck_assert_int_eq(json_int(o, "a", 0), 9007199254740993);
    ck_assert_int_eq(json_int(o, "c", 0), INT64_MAX);
    json_set_int(o, "b", INT64_MIN + 1);
    cleanup_free char *text = json_text(json_get(o, "b"));
    ck_assert_str_eq(text, "-9223372036854775807");
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(json_parse("1e400", 5, &err));
    ck_assert_str_eq(error_message(err), "json: cannot unmarshal number 1e400 into Go value of type float64");
}
END_TEST

START_TEST(text_keeps_what_is_in_it)
{
    static const char text[] = "[\"a\\u0000b\",\"\\u0000\"]";
    cleanup_json cJSON *o = parse(text);
    cleanup_free char *printed = json_text(o);
    ck_assert_str_eq(printed, text);
    cleanup_buf struct buf bytes = {0};
    json_add_bytes_of_text(&bytes, o->child->valuestring);
    ck_assert_uint_eq(bytes.len, 3);
    ck_assert_mem_eq(bytes.data, "a\0b", 3);
    cleanup_free char *back = json_text_of_bytes("a\0b", 3);
    ck_assert_str_eq(back, o->child->valuestring);
    /* Bytes that are no UTF-8 say U+FFFD each, as in Go; those of our own NUL too. */
    cleanup_json cJSON *bad = parse("\"\xc0\x80x\xff\"");
    ck_assert_str_eq(bad->valuestring, "\xef\xbf\xbd\xef\xbf\xbdx\xef\xbf\xbd");
}
END_TEST

/* More names than can be shared, and some too long for it. */
START_TEST(keys_outlive_their_first_document)
{
    for (int i = 0; i < 5000; i++) {
        cleanup_free char *key = mem_printf("%0*d", i % 50, i);
        cleanup_free char *text = mem_printf("{\"%s\":true}", key);
        cJSON *first = json_parse(text, strlen(text), NULL);
        cleanup_json cJSON *copy = json_dup(first);
        json_set_key(first->child, "other");
        cJSON_Delete(first);
        json_set_key(copy->child, copy->child->string);
        ck_assert(cJSON_IsTrue(json_get(copy, key)));
    }
}
END_TEST

START_TEST(watch_events_lose_only_managed_fields)
{
    const char *text = "{\"object\":{\"metadata\":{\"managedFields\":[{\"k:\\\"]\":{}}],\"name\":"
                       "\"a\"},\"spec\":{\"managedFields\":[1]}}}";
    cleanup_json cJSON *event = json_parse_watch_event(text, strlen(text), NULL);
    ck_assert(cJSON_IsNull(json_path(event, "object.metadata.managedFields")));
    ck_assert_str_eq(json_str(event, "object.metadata.name"), "a");
    ck_assert(cJSON_IsArray(json_path(event, "object.spec.managedFields")));
    for (size_t len = 0; len < strlen(text); len++)
        ck_assert_ptr_null(json_parse_watch_event(text, len, NULL));
}
END_TEST

START_TEST(inserts_at_every_index)
{
    static const struct {
        const char *before;
        int index;
        const char *after; /* with 9 appended, which needs the link to the last element */
    } cases[] = {
        {"[]", 0, "[0,9]"},        {"[1]", 0, "[0,1,9]"},         {"[1,2]", 0, "[0,1,2,9]"},
        {"[1,2]", 1, "[1,0,2,9]"}, {"[1,2,3]", 2, "[1,2,0,3,9]"}, {"[1,2]", 2, "[1,2,0,9]"},
        {"[1,2]", 7, "[1,2,0,9]"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_json cJSON *array = json_parse(cases[i].before, strlen(cases[i].before), NULL);
        json_array_insert(array, cases[i].index, json_create_number(0));
        cJSON_AddItemToArray(array, json_create_number(9));
        cleanup_free char *text = json_text(array);
        ck_assert_str_eq(text, cases[i].after);
        for (const cJSON *item = array->child; item->next; item = item->next)
            ck_assert_ptr_eq(item->next->prev, item);
    }
    json_array_insert(NULL, 0, cJSON_CreateObject()); /* freed, or the sanitized run fails */
}
END_TEST

int main(void)
{
    Suite *s = suite_create("json");
    TCase *t = tcase_create("json");
    tcase_add_test(t, keys_outlive_their_first_document);
    tcase_add_test(t, watch_events_lose_only_managed_fields);
    tcase_add_test(t, parses_one_document_only);
    tcase_add_test(t, an_error_does_not_quote_the_document);
    tcase_add_test(t, deep_nesting_is_refused);
    tcase_add_loop_test(t, says_what_go_says_of_bad_json, 0, (int)ARRAY_LEN(syntax));
    tcase_add_test(t, nesting_is_bounded);
    tcase_add_loop_test(t, makes_the_tree_that_cjson_makes, 0, (int)ARRAY_LEN(documents));
    tcase_add_test(t, half_a_surrogate_pair_is_replaced);
    tcase_add_loop_test(t, numbers_keep_their_digits, 0, (int)ARRAY_LEN(numbers));
    tcase_add_test(t, whole_numbers_are_exact);
    tcase_add_test(t, text_keeps_what_is_in_it);
    tcase_add_test(t, paths);
    tcase_add_test(t, inserts_at_every_index);
    tcase_add_test(t, equality_ignores_member_order);
    tcase_add_test(t, printing);
    tcase_add_test(t, read_in_place);
    tcase_add_test(t, every_byte_of_a_string_is_printed_alike);
    suite_add_tcase(s, t);
    return suite_run(s);
}
