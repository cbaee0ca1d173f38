/* What expressions cost, when they run and as an estimate; and what values are whose form is
 * declared. */
#include "tests/unit/cel/expressions.h"
#include "tests/unit/suite.h"

/* An object with a name of at most 20 characters, up to 10 ports, a list that is a set, a date and
 * a field whose name is no identifier. */
static const struct cel_schema name = {.type = &cel_string_type, .max_size = 20},
                               port = {.type = &cel_int_type, .max_size = 1},
                               ports = {.type = &cel_list_type, .items = &port, .max_size = 10},
                               set = {.type = &cel_list_type,
                                      .items = &name,
                                      .max_size = 5,
                                      .list_kind = CEL_LIST_SET},
                               day = {.type = &cel_timestamp_type, .form = CEL_FORM_DATE};
static const struct cel_field fields[] = {{"__namespace__", "namespace", &name},
                                          {"a__dash__b", "a-b", &name},
                                          {"day", "day", &day},
                                          {"name", "name", &name},
                                          {"ports", "ports", &ports},
                                          {"set", "set", &set}};
static const struct cel_schema object = {.field_count = ARRAY_LEN(fields), .fields = fields};
static const struct cel_type object_type = {
    .kind = CEL_KIND_STRUCT, .name = "object", .schema = &object};
static const struct cel_schema self = {
    .type = &object_type, .field_count = ARRAY_LEN(fields), .fields = fields};
static const struct cel_variable variable = {"self", &object_type};
static const struct cel_env env = {.variables = &variable, .variable_count = 1};

static struct cel_program *compile(const char *expression)
{
    cleanup_error struct error *err = NULL;
    struct cel_program *p = cel_compile(&env, expression, &err);
    ck_assert_msg(p != NULL, "%s: %s", expression, error_message(err));
    return p;
}

START_TEST(estimates)
{
    static const struct {
        const char *expression;
        uint64_t min, max;
    } cases[] = {
        {"self.name == 'x'", 3, 3},
        {"self.name.startsWith('web')", 3, 3},
        {"self.name.matches('^[a-z]+$')", 4, 8},
        {"self.ports.all(p, p > 0)", 3, 53},
        {"self.ports.all(p, self.ports.all(q, p != q || true))", 3, 663},
        {"self.name + self.name == ''", 4, 8},
        {"self.ports.isSorted()", 2, 12},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct cel_program *p = compile(cases[i].expression);
        struct cel_cost cost = cel_estimate(p, NULL);
        ck_assert_msg(cost.min == cases[i].min && cost.max == cases[i].max, "%s: %llu to %llu",
                      cases[i].expression, (unsigned long long)cost.min,
                      (unsigned long long)cost.max);
        cel_program_free(p);
    }
}
END_TEST

/* The expected costs are those of kube-apiserver 1.34. */
START_TEST(elements_of_computed_lists)
{
    const struct cel_schema text = {.type = &cel_string_type, .max_size = 8000},
                            *schemas[] = {&text};
    const struct cel_variable string = {"self", &cel_string_type};
    struct cel_program *p =
        cel_compile(&(struct cel_env){.variables = &string, .variable_count = 1},
                    "self.split('.').all(q, q.matches('^[a-z]+$'))", NULL);
    ck_assert_uint_eq(cel_estimate(p, schemas).max, 12849602);
    cel_program_free(p);
}
END_TEST

START_TEST(an_argument_of_unknown_type_costs_as_much_as_a_string)
{
    struct cel_program *text = compile("['10.0.0.1'].all(v, cidr('::/0').containsIP(v))"),
                       *any = compile("dyn(['10.0.0.1']).all(v, cidr('::/0').containsIP(v))");
    ck_assert_uint_eq(cel_estimate(any, NULL).max,
                      cel_estimate(text, NULL).max + 1); /* for dyn() */
    cel_program_free(text);
    cel_program_free(any);
}
END_TEST

START_TEST(types_that_double)
{
    for (int steps = 4; steps <= 64; steps *= 4) {
        cleanup_buf struct buf text = {0};
        buf_adds(&text, "[1]");
        for (int i = 0; i < steps; i++)
            buf_adds(&text, ".map(x,{x:x})");
        cleanup_error struct error *err = NULL;
        struct cel_program *p = cel_compile(&env, text.data, &err);
        ck_assert(steps == 4 ? p != NULL
                             : !p && strstr(error_message(err), "too complex to check"));
        cel_program_free(p);
    }
}
END_TEST

static struct cel_value run_on(struct cel_run *run, const char *expression, const cJSON *json,
                               uint64_t limit)
{
    struct cel_program *p = compile(expression);
    struct cel_value value = cel_from_json(&run->arena, json, &self);
    run->variables = &value;
    run->limit = limit;
    struct cel_value v = cel_evaluate(p, run);
    if (v.kind == CEL_STRING)
        v.text = arena_strndup(&run->arena, v.text, v.size);
    cel_program_free(p);
    return v;
}

START_TEST(limit)
{
    static const char text[] = "{\"ports\":[1,2,3,4,5,6,7,8]}";
    cleanup_json cJSON *json = json_parse(text, strlen(text), NULL);
    struct cel_run run = {0};
    ck_assert(cel_is_true(run_on(&run, "self.ports.all(p, p > 0)", json, 0)));
    uint64_t cost = run.cost;
    ck_assert(cel_is_true(run_on(&run, "self.ports.all(p, p > 0)", json, cost)));
    struct cel_value v = run_on(&run, "self.ports.all(p, p > 0) || true", json, cost - 1);
    ck_assert_int_eq(v.kind, CEL_ERROR);
    ck_assert_str_eq(v.text, CEL_COST_EXCEEDED);
    /* What grows without end is stopped as well. */
    v = run_on(&run, "lists.range(100000000).size() > 0", json, UINT64_MAX);
    ck_assert_int_eq(v.kind, CEL_ERROR);
    cel_run_clear(&run);
}
END_TEST

START_TEST(declared_values)
{
    static const char text[] = "{\"name\":\"x\",\"a-b\":\"y\",\"namespace\":\"z\",\"day\":\"2026-"
                               "05-01\",\"set\":[\"a\",\"b\"],\"unknown\":1,\"ports\":null}";
    static const char *const good[] = {
        "self.a__dash__b == 'y' && self.namespace == 'z' && self.__namespace__ == 'z'",
        "self.day.getMonth() == 4 && self.day < timestamp('2026-05-02T00:00:00Z')",
        "self.set == ['b', 'a'] && self.set + ['b', 'c'] == ['a', 'b', 'c']", "!has(self.ports)"};
    cleanup_json cJSON *json = json_parse(text, strlen(text), NULL);
    struct cel_run run = {0};
    for (size_t i = 0; i < ARRAY_LEN(good); i++)
        ck_assert_msg(cel_is_true(run_on(&run, good[i], json, 0)), "%s", good[i]);
    cleanup_error struct error *err = NULL;
    ck_assert(!cel_compile(&env, "self.unknown == 1", &err));
    ck_assert(strstr(error_message(err), "undefined field 'unknown'"));
    cel_run_clear(&run);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("cel cost");
    TCase *t = tcase_create("cost");
    tcase_add_test(t, estimates);
    tcase_add_test(t, elements_of_computed_lists);
    tcase_add_test(t, an_argument_of_unknown_type_costs_as_much_as_a_string);
    tcase_add_test(t, types_that_double);
    tcase_add_test(t, limit);
    tcase_add_test(t, declared_values);
    suite_add_tcase(s, t);
    return suite_run(s);
}
