/* Small containers whose environment or arguments would expand to gigabytes. */
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/pod/env.h"
#include "tests/unit/suite.h"

#define TOO_LARGE "the container's environment and arguments expand to more than 8 MiB"

static void add_variable(cJSON *container, const char *name, const char *value)
{
    cJSON *variable = cJSON_CreateObject();
    json_set_str(variable, "name", name);
    json_set_str(variable, "value", value);
    cJSON_AddItemToArray(json_get(container, "env"), variable);
}

/* A has 100,000 bytes. */
static cJSON *new_container(void)
{
    cJSON *container = cJSON_CreateObject();
    cJSON_AddArrayToObject(container, "env");
    cleanup_free char *value = mem_printf("%100000s", "");
    add_variable(container, "A", value);
    return container;
}

static const char *outcome(const cJSON *container, struct error **err)
{
    const struct downward_source downward = {0};
    cleanup_env struct env_list env = {0};
    return env_build(&downward, container, NULL, NULL, &env, err) ? "built" : error_message(*err);
}

START_TEST(variables_that_double_are_refused)
{
    cleanup_json cJSON *container = new_container();
    cleanup_error struct error *err = NULL;
    for (int i = 0; i < 10; i++) {
        add_variable(container, "A", "$(A)$(A)");
        if (i == 3)
            ck_assert_str_eq(outcome(container, &err), "built");
    }
    ck_assert_str_eq(outcome(container, &err), TOO_LARGE);
}
END_TEST

static const struct {
    const char *path, *item;
} lists[] = {
    {"command", "\"$(A)\""},
    {"args", "\"$(A)\""},
    {"startupProbe.exec.command", "\"$(A)\""},
    {"livenessProbe.exec.command", "\"$(A)\""},
    {"readinessProbe.exec.command", "\"$(A)\""},
    {"volumeMounts", "{\"subPathExpr\":\"$(A)\"}"},
};

START_TEST(all_references_count_towards_the_limit)
{
    cleanup_json cJSON *container = new_container();
    cleanup_error struct error *err = NULL;
    cJSON *list = cJSON_CreateArray();
    json_set(container, lists[_i].path, list);
    for (int i = 0; i < 100; i++) {
        cJSON_AddItemToArray(list, cJSON_Parse(lists[_i].item));
        if (i == 60)
            ck_assert_str_eq(outcome(container, &err), "built");
    }
    ck_assert_str_eq(outcome(container, &err), TOO_LARGE);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("env_limit");
    TCase *t = tcase_create("env_limit");
    tcase_set_timeout(t, 120);
    tcase_add_test(t, variables_that_double_are_refused);
    tcase_add_loop_test(t, all_references_count_towards_the_limit, 0, ARRAY_LEN(lists));
    suite_add_tcase(s, t);
    return suite_run(s);
}
