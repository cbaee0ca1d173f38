/* Which pods preemption deletes, and when it deletes none. Each node has 4 CPUs. */
#include "tests/unit/scheduler/cluster.h"
#include "tests/unit/suite.h"

#define CPU(n)      "\"containers\":[{\"resources\":{\"requests\":{\"cpu\":\"" #n "\"}}}]"
#define APP(name)   "\"labels\":{\"app\":\"" name "\"}"
#define ZONE(name)  "\"zone\":\"" name "\""
#define TERMINATING "\"deletionTimestamp\":\"2020-01-01T00:00:00Z\""
#define SINCE(year) "\"startTime\":\"" #year "-01-01T00:00:00Z\""
#define PREEMPTED                                                                                  \
    "\"conditions\":[{\"type\":\"DisruptionTarget\",\"status\":\"True\",\"reason\":"               \
    "\"PreemptionByScheduler\"}]"
#define SELECTS(app) "\"labelSelector\":{\"matchLabels\":{\"app\":\"" app "\"}}"
#define TERM(kind, app)                                                                            \
    "\"affinity\":{\"" kind "\":{\"requiredDuringSchedulingIgnoredDuringExecution\":[{"            \
    "\"topologyKey\":\"zone\"," SELECTS(app) "}]}}"
#define SPREAD(app)                                                                                \
    "\"topologySpreadConstraints\":[{\"maxSkew\":1,\"topologyKey\":\"zone\","                      \
    "\"whenUnsatisfiable\":\"DoNotSchedule\"," SELECTS(app) "}]"

enum { INCOMING = 100, HIGH = 1000 };
static struct cluster cluster;

static void setup(void)
{
    cluster_init(&cluster);
    add_node(&cluster, "n1", ZONE("a"), "");
    add_node(&cluster, "n2", ZONE("b"), "");
}

static void teardown(void)
{
    cluster_clear(&cluster);
}

/* meta and status may be empty. */
static void run(const char *node, const char *name, int priority, const char *meta,
                const char *spec, const char *status)
{
    cleanup_free char *text =
        mem_printf("{\"metadata\":{\"name\":\"%s\",\"namespace\":\"default\",\"uid\":\"%s\"%s%s},"
                   "\"spec\":{\"nodeName\":\"%s\",\"priority\":%d,%s},\"status\":{%s}}",
                   name, name, *meta ? "," : "", meta, node, priority, spec, status);
    cleanup_pod struct pod_info *pod = parse_pod(text);
    cache_set_pod(&cluster.cache, pod);
}

/* "NODE: VICTIM..." for a pod with the label app=web that fits nowhere, or "" without a nominated
 * node. The pod keeps its nomination. The caller frees the result. */
static char *preempt_for(const char *spec)
{
    cleanup_free char *all = mem_printf("\"priority\":%d,%s", INCOMING, spec);
    cleanup_pod struct pod_info *pod = make_pod("incoming", APP("web"), all);
    struct outcome outcome;
    decide(&cluster, pod, &outcome);
    ck_assert_ptr_null(outcome.node);
    cleanup_buf struct buf text = {0};
    if (outcome.nominated)
        buf_printf(&text, "%s:", outcome.nominated);
    for (size_t i = 0; i < outcome.victim_count; i++)
        buf_printf(&text, " %s", outcome.victims[i]->name);
    cache_nominate(&cluster.cache, pod, outcome.nominated);
    outcome_clear(&outcome);
    return mem_strdup(buf_str(&text));
}

#define ASSERT_VICTIMS(spec, wanted)                                                               \
    do {                                                                                           \
        cleanup_free char *victims = preempt_for(spec);                                            \
        ck_assert_str_eq(victims, wanted);                                                         \
    } while (0)

/* The search begins at a random node, so these run with the better choice on each. */
static const char *const nodes[] = {"n1", "n2"};
#define BETTER                     nodes[_i]
#define WORSE                      nodes[1 - _i]
#define ASSERT_BETTER(spec, names) ASSERT_VICTIMS(spec, _i ? "n2: " names : "n1: " names)

START_TEST(the_smaller_sum_of_priorities_wins)
{
    run(WORSE, "a", 20, "", CPU(2), "");
    run(WORSE, "b", 11, "", CPU(2), "");
    run(BETTER, "c", 20, "", CPU(2), "");
    run(BETTER, "d", 10, "", CPU(2), "");
    ASSERT_BETTER(CPU(4), "c d");
}
END_TEST

START_TEST(a_victim_of_negative_priority_still_counts)
{
    run(WORSE, "a", -5, "", CPU(2), "");
    run(WORSE, "b", -9, "", CPU(2), "");
    run(BETTER, "c", -5, "", CPU(4), "");
    ASSERT_BETTER(CPU(4), "c");
}
END_TEST

START_TEST(the_pod_that_started_last_goes)
{
    run(WORSE, "a", 1, "", CPU(2), SINCE(2020));
    run(WORSE, "b", 1, "", CPU(2), SINCE(2022));
    run(BETTER, "c", 1, "", CPU(2), SINCE(2023));
    run(BETTER, "d", 1, "", CPU(2), SINCE(2021));
    ASSERT_BETTER(CPU(2), "c");
}
END_TEST

START_TEST(no_more_pods_go_while_the_victims_end)
{
    run("n1", "a", 1, "", CPU(4), "");
    run("n2", "b", 2, "", CPU(4), "");
    ASSERT_VICTIMS(CPU(4), "n1: a");
    ASSERT_VICTIMS(CPU(4), "n1:");
    run("n1", "a", 1, TERMINATING, CPU(4), PREEMPTED);
    ASSERT_VICTIMS(CPU(4), "n1:");
    cache_remove_pod(&cluster.cache, "a"); /* as after a restart of the scheduler */
    run("n1", "a", 1, TERMINATING, CPU(4), PREEMPTED);
    ASSERT_VICTIMS(CPU(4), "n1:");
}
END_TEST

/* A finalizer may hold such a pod for ever. */
START_TEST(a_pod_that_ends_for_another_reason_is_not_waited_for)
{
    run("n1", "stuck", 1, TERMINATING, CPU(0), "");
    run("n1", "a", 1, "", CPU(4), "");
    run("n2", "b", 2, "", CPU(4), "");
    ASSERT_VICTIMS(CPU(4), "n1: a");
    cache_remove_pod(&cluster.cache, "a");
    run("n1", "overtaker", HIGH, "", CPU(4), "");
    ASSERT_VICTIMS(CPU(4), "n2: b");
}
END_TEST

START_TEST(only_the_pod_that_anti_affinity_names_goes)
{
    run("n1", "db", 2, APP("db"), CPU(1), "");
    run("n1", "bystander", 1, "", CPU(1), "");
    run("n2", "important-db", HIGH, APP("db"), CPU(1), "");
    run("n2", "other-db", 1, APP("db"), CPU(1), "");
    ASSERT_VICTIMS(TERM("podAntiAffinity", "db"), "n1: db");
}
END_TEST

START_TEST(only_the_pod_whose_anti_affinity_repels_goes)
{
    run("n1", "repels", 2, "", TERM("podAntiAffinity", "web"), "");
    run("n1", "repels-others", 1, "", TERM("podAntiAffinity", "db"), "");
    run("n2", "important", HIGH, "", TERM("podAntiAffinity", "web"), "");
    ASSERT_VICTIMS(CPU(1), "n1: repels");
}
END_TEST

START_TEST(a_pod_that_affinity_needs_does_not_go)
{
    run("n1", "db", 1, APP("db"), CPU(4), "");
    ASSERT_VICTIMS(CPU(1) "," TERM("podAffinity", "db"), "");
}
END_TEST

START_TEST(just_enough_pods_go_to_keep_the_skew)
{
    run("n1", "a", 4, APP("web"), CPU(0), "");
    run("n1", "b", 3, APP("web"), CPU(0), "");
    run("n1", "c", 2, APP("web"), CPU(0), "");
    run("n1", "bystander", 1, "", CPU(0), "");
    run("n2", "important", HIGH, APP("web"), CPU(4), "");
    ASSERT_VICTIMS(CPU(1) "," SPREAD("web"), "n1: b c");
}
END_TEST

int main(void)
{
    Suite *s = suite_create("preemption");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_loop_test(t, the_smaller_sum_of_priorities_wins, 0, ARRAY_LEN(nodes));
    tcase_add_loop_test(t, a_victim_of_negative_priority_still_counts, 0, ARRAY_LEN(nodes));
    tcase_add_loop_test(t, the_pod_that_started_last_goes, 0, ARRAY_LEN(nodes));
    tcase_add_test(t, no_more_pods_go_while_the_victims_end);
    tcase_add_test(t, a_pod_that_ends_for_another_reason_is_not_waited_for);
    tcase_add_test(t, only_the_pod_that_anti_affinity_names_goes);
    tcase_add_test(t, only_the_pod_whose_anti_affinity_repels_goes);
    tcase_add_test(t, a_pod_that_affinity_needs_does_not_go);
    tcase_add_test(t, just_enough_pods_go_to_keep_the_skew);
    suite_add_tcase(s, t);
    return suite_run(s);
}
