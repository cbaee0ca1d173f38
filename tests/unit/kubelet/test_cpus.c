/* Lists of CPUs, the choice of exclusive CPUs, and containers' shares of the swap space. */
#include <check.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "kubelet/cri/translate.h"
#include "kubelet/devices/cpus.h"
#include "tests/unit/suite.h"

START_TEST(lists)
{
    cpu_set_t set;
    ck_assert(cpus_parse("8,0-3,4,10-11\n", &set));
    cleanup_free char *text = cpus_format(&set);
    ck_assert_str_eq(text, "0-4,8,10-11");
    static const char *const wrong[] = {"-1", "1-", "3-2", "1,", ",1", "a", "1 2", "0-99999999999"};
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        ck_assert_msg(!cpus_parse(wrong[i], &set), "%s", wrong[i]);
}
END_TEST

/* Two packages of four cores; CPUs n and n + 8 are the threads of one core. */
START_TEST(choice)
{
    static const struct {
        const char *available;
        int count;
        const char *taken;
    } cases[] = {
        {"0-15", 2, "0,8"},
        {"1-15", 2, "1,9"},
        {"1-15", 1, "8"},
        {"1-15", 3, "1,8-9"},
        {"1-15", 8, "4-7,12-15"},
        {"0-15", 1, "0"},
        {"3-4,11-12", 4, "3-4,11-12"},
        {"3-4", 3, ""},
    };
    static struct cpu_topology t;
    cpus_parse("0-15", &t.online);
    for (int cpu = 0; cpu < 16; cpu++) {
        t.core[cpu] = (short)(cpu % 8);
        t.package[cpu] = (short)(cpu % 8 / 4);
    }
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cpu_set_t available, taken;
        cpus_parse(cases[i].available, &available);
        cpus_parse("", &taken);
        int before = CPU_COUNT(&available);
        ck_assert(cpus_take(&t, &available, cases[i].count, &taken) == (*cases[i].taken != 0));
        cleanup_free char *text = cpus_format(&taken);
        ck_assert_str_eq(text, cases[i].taken);
        ck_assert_int_eq(CPU_COUNT(&available) + CPU_COUNT(&taken), before);
    }
}
END_TEST

START_TEST(swap)
{
    static const char *const cases[][2] = {
        {"{\"requests\":{\"memory\":\"1Gi\"}}", "536870912"},
        {"{\"requests\":{\"memory\":\"1Gi\"},\"limits\":{\"memory\":\"1Gi\"}}", "0"},
        {"{\"requests\":{\"cpu\":\"1\"}}", "0"},
        {"{}", "0"},
    };
    const struct translate_node node = {
        .memory = 8LL << 30, .cgroup_v2 = true, .limits_swap = true, .swap = 4LL << 30};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_free char *text =
            mem_printf("{\"spec\":{\"containers\":[{\"resources\":%s}]}}", cases[i][0]);
        cleanup_json cJSON *pod = json_parse(text, strlen(text), NULL);
        cleanup_arena struct arena a = {0};
        const cri_resources *r =
            translate_resources(&a, &node, pod, json_path(pod, "spec.containers")->child, false);
        ck_assert_str_eq(r->unified[r->n_unified - 1]->key, "memory.swap.max");
        ck_assert_str_eq(r->unified[r->n_unified - 1]->value, cases[i][1]);
    }
}
END_TEST

START_TEST(no_swap_with_cgroup_v1)
{
    const char *text = "{\"resources\":{\"limits\":{\"memory\":\"1Gi\"}}}";
    cleanup_json cJSON *container = json_parse(text, strlen(text), NULL);
    cleanup_json cJSON *pod = cJSON_CreateObject();
    cleanup_arena struct arena a = {0};
    const struct translate_node node = {.memory = 8LL << 30, .limits_swap = _i};
    ck_assert_int_eq(
        translate_resources(&a, &node, pod, container, false)->memory_swap_limit_in_bytes,
        _i ? 1 << 30 : 0);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("cpus");
    TCase *t = tcase_create("all");
    tcase_add_test(t, lists);
    tcase_add_test(t, choice);
    tcase_add_test(t, swap);
    tcase_add_loop_test(t, no_swap_with_cgroup_v1, 0, 2);
    suite_add_tcase(s, t);
    return suite_run(s);
}
