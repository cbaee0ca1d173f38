/* `skiff chaos` without a cluster: its rules, a seed's plan, and when pods count as recovered. */
#include <string.h>
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/json/yaml.h"
#include "tools/skiff/chaos/plan.h"
#include "tools/skiff/chaos/pods.h"
#include "tools/skiff/chaos/rules.h"
#include "tools/skiff/chaos/step.h"
#include "tests/unit/suite.h"
#include "tests/unit/documents.h"

static struct test_cluster make_cluster(void)
{
    return (struct test_cluster){.title = "the test",
                                 .hosts = parse_yaml("[cp-1, worker-1, worker-2]"),
                                 .control_planes = parse_yaml("[cp-1]"),
                                 .nodes = parse_yaml("[worker-1, worker-2]")};
}

static const char *const mistakes[][2] = {
    {"- seed: 1", "has no rules"},
    {"- {fault: 500, target: cp-1}", "must be one of"},
    {"- {fault: kill}", "the target must be"},
    {"- {fault: kill, target: cp-1}", "the target must be"},
    {"- {fault: kill, target: kubelet-leader}", "the target must be"},
    {"- {fault: kill, target: kubelet, for: 1s}", "no effect"},
    {"- {fault: restart, target: worker-1}", "NAMESPACE/NAME of a workload"},
    {"- {fault: restart, target: a/b, for: 1s}", "no effect"},
    {"- {fault: drain, target: a/b, container: c}", "no effect"},
    {"- {fault: pause, target: a/b, for: 5}", "duration"},
    {"- {fault: pause, target: a/b, replica: -1}", "whole number"},
    {"- {fault: partition, target: cp-1, loss: 0.3}", "percentage"},
    {"- {fault: partition, target: cp-1, to: cp-2}", "is not one of the fields"}};

START_TEST(mistakes_are_refused)
{
    int64_t seed;
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(chaos_rules_parse(mistakes[_i][0], &seed, &err));
    ck_assert_msg(strstr(error_message(err), mistakes[_i][1]), "%s", error_message(err));
}
END_TEST

/* Every fault, kind of target and field of 1.37.0-skiff.7. Later releases must read the same. */
#define RELEASED_RULES                                                                             \
    "- {fault: kill, target: shop/db, replica: 1, container: backup}\n"                            \
    "- {fault: kill, target: store-leader}\n"                                                      \
    "- {fault: pause, target: kubelet@worker-1, for: 20s}\n"                                       \
    "- {fault: drain, target: worker-1}\n"                                                         \
    "- {fault: power-off, target: 'cp-1,cp-2', for: 1h}\n"                                         \
    "- {fault: partition, target: cp-1, from: worker-2, for: 1m, one-way: true, loss: 30}\n"

START_TEST(a_released_rule_file_is_read_whole)
{
    static const int64_t durations_ms[] = {0, 0, 20000, 10000, 3600000, 60000};
    int64_t seed = 0;
    cleanup_json cJSON *rules = chaos_rules_parse("- seed: 7\n" RELEASED_RULES, &seed, NULL),
                       *wanted = parse_yaml(RELEASED_RULES);
    ck_assert(json_equal(rules, wanted));
    ck_assert_int_eq(seed, 7);
    for (int i = 0; i < (int)ARRAY_LEN(durations_ms); i++)
        ck_assert_int_eq(chaos_rule_duration_ms(cJSON_GetArrayItem(rules, i)), durations_ms[i]);
}
END_TEST

START_TEST(named_faults_may_list_hosts)
{
    cleanup_json cJSON *rules =
        chaos_rules_from_names("partition:cp-1, cp-2,kill:store-leader", "3s", NULL);
    cleanup_json cJSON *wanted = parse_yaml("[{fault: partition, target: 'cp-1,cp-2', for: 3s}, "
                                            "{fault: kill, target: store-leader}]");
    ck_assert(json_equal(rules, wanted));
}
END_TEST

/* With three workloads, a deck has nine cards, and a restart follows it. */
START_TEST(a_deck_has_every_kind_and_kills_every_workload)
{
    struct test_cluster cluster = make_cluster();
    cleanup_json cJSON *kinds = chaos_kinds_parse("all"),
                       *workloads = parse_yaml("{a/x: 1, a/y: 2, b/z: 3}");
    const struct chaos_plan plan = {(uint64_t)_i, kinds, &cluster, workloads, true};
    cleanup_strmap struct strmap seen = {0};
    for (uint64_t i = 10; i < 20; i++) {
        cleanup_json cJSON *rule = chaos_plan_rule(&plan, i), *again = chaos_plan_rule(&plan, i);
        ck_assert(json_equal(rule, again) && step_check_rule(&cluster, rule, NULL));
        strmap_count(&seen, json_str(rule, "fault"), 1);
        if (!strcmp(json_str(rule, "fault"), "kill"))
            strmap_count(&seen, json_str(rule, "target"), 1);
    }
    ck_assert_int_eq(strmap_number(&seen, "kill", 0), 4);
    ck_assert_int_eq(strmap_number(&seen, "pause", 0), 2);
    static const char *const once[] = {"drain", "power-off", "partition", "restart",
                                       "a/x",   "a/y",       "b/z"};
    for (size_t i = 0; i < ARRAY_LEN(once); i++)
        ck_assert_int_eq(strmap_number(&seen, once[i], 0), 1);
    test_cluster_close(&cluster);
}
END_TEST

START_TEST(restarts_leave_the_other_faults_of_a_seed_as_they_are)
{
    struct test_cluster cluster = make_cluster();
    cleanup_json cJSON *all = chaos_kinds_parse("all"),
                       *others = chaos_kinds_parse("kill,pause,drain,power-off,partition"),
                       *workloads = parse_yaml("{a/x: 1, a/y: 2, b/z: 3}");
    const struct chaos_plan with = {(uint64_t)_i, all, &cluster, workloads, true},
                            without = {(uint64_t)_i, others, &cluster, workloads, true};
    for (uint64_t i = 0; i < 30; i++) {
        cleanup_json cJSON *rule = chaos_plan_rule(&with, i + i / 9),
                           *wanted = chaos_plan_rule(&without, i);
        ck_assert(json_equal(rule, wanted));
    }
    test_cluster_close(&cluster);
}
END_TEST

#define POD(uid, node, id, more)                                                                   \
    "- {name: a/" uid ", workload: a/web, uid: " uid ", node: " node ", containers: {c: " id       \
    "}, " more "}\n"
static const char before[] =
    POD("p", "n1", "i1", "ready: true") POD("q", "n2", "i2", "ready: true");

static const struct {
    const char *now, *changes;
    bool is_whole, awaits_restart;
} recoveries[] = {
    {before, "", false, false}, /* the killed container is still reported */
    {POD("p", "n1", "i3", "ready: true, restarts: 1") POD("q", "n2", "i2", "ready: true"),
     "a/p restarted\n", true, false},
    {POD("p", "n1", "i3", "backOff: true") POD("q", "n2", "i2", "ready: true"), "", false, true},
    {POD("p", "n1", "i3", "backOff: true, restarts: 1") POD("q", "n2", "i2", "ready: true"),
     "a/p restarted\n", false, false},
    {POD("q", "n2", "i2", "ready: true") POD("r", "n2", "i3", "ready: true"),
     "a/p moved from n1 to n2\n", true, false},
    {POD("q", "n2", "i2", "ready: true"), "a/p left n1\n", false, false},
};

START_TEST(a_killed_container_must_be_replaced)
{
    cleanup_json cJSON *old = parse_yaml(before), *now = parse_yaml(recoveries[_i].now),
                       *ended = parse_yaml("[i1]");
    cleanup_buf struct buf changes = {0};
    pods_print_changes(old, now, "", &changes);
    ck_assert_int_eq(!pods_find_missing(old, now, ended), recoveries[_i].is_whole);
    ck_assert_int_eq(pods_await_restart(old, now), recoveries[_i].awaits_restart);
    ck_assert_str_eq(buf_str(&changes), recoveries[_i].changes);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("chaos");
    TCase *all = tcase_create("all");
    tcase_add_loop_test(all, mistakes_are_refused, 0, ARRAY_LEN(mistakes));
    tcase_add_test(all, a_released_rule_file_is_read_whole);
    tcase_add_test(all, named_faults_may_list_hosts);
    tcase_add_loop_test(all, a_deck_has_every_kind_and_kills_every_workload, 0, 20);
    tcase_add_loop_test(all, a_killed_container_must_be_replaced, 0, ARRAY_LEN(recoveries));
    tcase_add_loop_test(all, restarts_leave_the_other_faults_of_a_seed_as_they_are, 0, 5);
    tcase_set_timeout(all, 120);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
