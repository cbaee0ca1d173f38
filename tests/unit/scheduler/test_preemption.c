/* Which pods preemption deletes, and when it deletes none. Each node has 4 CPUs. */
#include "scheduler/selector_index.h"
#include "tests/unit/scheduler/cluster.h"
#include "tests/unit/suite.h"
#include "tests/unit/tables.h"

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
    cleanup_pod struct pod_info *pod = pod_info_parse(text, strlen(text), POD_TEXT_ALL);
    cache_set_pod(&cluster.cache, pod);
}

/* "NODE: VICTIM..." for a pod with the label app=web that fits nowhere, or "" without a nominated
 * node. The pod keeps its nomination. The caller frees the result. */
static char *preempt_for(const char *spec)
{
    cleanup_free char *json =
        mem_printf("{\"metadata\":{\"name\":\"incoming\",\"namespace\":\"default\","
                   "\"uid\":\"incoming\",%s},\"spec\":{\"priority\":%d,%s}}",
                   APP("web"), INCOMING, spec);
    cleanup_pod struct pod_info *pod = pod_info_parse(json, strlen(json), POD_TEXT_ALL);
    struct outcome outcome;
    cache_lock(&cluster.cache);
    decide(&cluster, pod, &outcome);
    cache_unlock(&cluster.cache);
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

/* The pods of the lowest priority are those that a budget selects. */
static const struct {
    const char *status, *victims;
} budgets[] = {
    {"'disruptionsAllowed':2", "n1: a b"},
    {"'disruptionsAllowed':1", "n2: c"},
    {"'disruptionsAllowed':1,'disruptedPods':{'a':'2020-01-01T00:00:00Z'}", "n1: a b"},
    {"'disruptionsAllowed':0", "n2: c"},
};

static void assert_victims_with_budget(const char *status, const char *wanted)
{
    struct fake_api *api = fake_api_new();
    cleanup_free char *budget = with_double_quotes(
        mem_printf("{'metadata':{'name':'db','namespace':'default'},"
                   "'spec':{'selector':{'matchLabels':{'app':'db'}}},'status':{%s}}",
                   status));
    fake_add(api, "policy/v1/poddisruptionbudgets", budget);
    struct kube_client *client = fake_client(api);
    const struct owners owners = {
        .budgets = informer_new(&(struct informer_options){
            .client = client, .api_version = "policy/v1", .resource = "poddisruptionbudgets"})};
    selector_index_add_to_budgets(owners.budgets);
    informer_start(owners.budgets);
    ck_assert(informer_wait_synced(owners.budgets));
    cluster.algorithm.owners = &owners;
    ASSERT_VICTIMS(CPU(4), wanted);
    cluster.algorithm.owners = NULL;
    informer_free(owners.budgets);
    kube_client_free(client);
    fake_api_free(api);
}

START_TEST(a_node_without_violations_of_a_budget_wins)
{
    run("n1", "a", 2, APP("db"), CPU(2), "");
    run("n1", "b", 1, APP("db"), CPU(2), "");
    run("n2", "c", 50, "", CPU(4), "");
    assert_victims_with_budget(budgets[_i].status, budgets[_i].victims);
}
END_TEST

START_TEST(the_node_with_fewer_violations_wins)
{
    run(WORSE, "a", 2, APP("db"), CPU(2), "");
    run(WORSE, "b", 1, APP("db"), CPU(2), "");
    run(BETTER, "c", 50, APP("db"), CPU(4), "");
    assert_victims_with_budget("'disruptionsAllowed':0", _i ? "n2: c" : "n1: c");
}
END_TEST

#define VICTIMS(node, uid) "'" node "':{'Pods':[{'UID':'" uid "'}]}"

/* Without the extender, "a" on n1 would be the victim. */
static const struct {
    const char *answer;
    bool is_ignorable;
    const char *victims;
} reviews[] = {
    {VICTIMS("n2", "b"), false, "n2: b"},
    {"", false, ""},
    {VICTIMS("n1", "b"), false, ""},
    {VICTIMS("n1", "absent"), false, ""},
    {VICTIMS("absent", "a"), false, ""},
    {"'n1':{'Pods':[{}]}", false, ""},
    {VICTIMS("n2", "b") "," VICTIMS("n1", "b"), false, ""},
    {VICTIMS("n2", "b") "," VICTIMS("n1", "b"), true, "n1: a"},
};

static void review_victims(struct httpd_request *request, void *answer)
{
    fake_reply(request, 200, answer);
}

START_TEST(an_extender_can_name_only_victims_that_are_on_the_node)
{
    cleanup_json cJSON *answer = quoted_json("{'NodeNameToMetaVictims':{%s}}", reviews[_i].answer);
    struct httpd *server = httpd_start(&(struct httpd_options){.address = "127.0.0.1:0",
                                                               .threads = 1,
                                                               .max_body = 1 << 20,
                                                               .handler = review_victims,
                                                               .userdata = answer},
                                       NULL);
    ck_assert_ptr_nonnull(server);
    cleanup_free char *yaml =
        mem_printf("extenders: [{urlPrefix: 'http://127.0.0.1:%d', preemptVerb: preempt, "
                   "httpTimeout: 1m, ignorable: %s}]",
                   httpd_port(server), reviews[_i].is_ignorable ? "true" : "false");
    cluster_configure(&cluster, yaml);
    ck_assert(config_connect_extenders(cluster.config, NULL));
    cluster.algorithm.extenders = cluster.config->extenders;
    cluster.algorithm.extender_count = 1;
    run("n1", "a", 1, "", CPU(4), "");
    run("n2", "b", 2, "", CPU(4), "");
    ASSERT_VICTIMS(CPU(4), reviews[_i].victims);
    httpd_stop(server);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("preemption");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 60);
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
    tcase_add_loop_test(t, a_node_without_violations_of_a_budget_wins, 0, ARRAY_LEN(budgets));
    tcase_add_loop_test(t, the_node_with_fewer_violations_wins, 0, ARRAY_LEN(nodes));
    tcase_add_loop_test(t, an_extender_can_name_only_victims_that_are_on_the_node, 0,
                        ARRAY_LEN(reviews));
    suite_add_tcase(s, t);
    return suite_run(s);
}
