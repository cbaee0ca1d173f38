/* What the cache keeps up to date, and how much of the cluster a decision looks at. */
#include <limits.h>
#include "scheduler/hints.h"
#include "tests/unit/scheduler/cluster.h"
#include "tests/unit/suite.h"

enum { NODES = 6, PODS = 40, STEPS = 400 };

#define ASK(cpu)  "\"containers\":[{\"resources\":{\"requests\":{\"cpu\":\"" cpu "\"}}}]"
#define APP(name) "\"labelSelector\":{\"matchLabels\":{\"app\":\"" name "\"}}"
#define BY(key)   "\"topologyKey\":\"" key "\""
#define HOST      "kubernetes.io/hostname"
#define SPREAD(c) "\"topologySpreadConstraints\":[{\"maxSkew\":1," c "}]"
#define REQUIRED(kind, term)                                                                       \
    "\"affinity\":{\"" kind "\":{\"requiredDuringSchedulingIgnoredDuringExecution\":[{" term "}]}}"
#define PREFERRED(kind, term)                                                                      \
    "\"affinity\":{\"" kind "\":{\"preferredDuringSchedulingIgnoredDuringExecution\":"             \
    "[{\"weight\":7,\"podAffinityTerm\":{" term "}}]}}"

static const char *const specs[] = {
    ASK("100m"),
    SPREAD(BY("zone") "," APP("a")),
    SPREAD(BY(HOST) "," APP("b") ",\"nodeTaintsPolicy\":\"Honor\""),
    SPREAD(BY("zone") "," APP("a") ",\"whenUnsatisfiable\":\"ScheduleAnyway\""),
    "\"nodeSelector\":{\"zone\":\"1\"}," SPREAD(BY(HOST) "," APP("a")),
    REQUIRED("podAffinity", BY("zone") "," APP("b")),
    REQUIRED("podAntiAffinity", BY(HOST) "," APP("c")),
    PREFERRED("podAffinity", BY("zone") ",\"labelSelector\":{},"
                                        "\"namespaceSelector\":{\"matchLabels\":{\"team\":\"0\"}}"),
    PREFERRED("podAntiAffinity", BY(HOST) "," APP("a")),
};

/* Each number says which variant of the object exists; 0 is none. */
struct world {
    unsigned nodes[NODES], pods[PODS], team;
};

static void apply_node(struct cluster *c, const struct world *w, unsigned i)
{
    unsigned variant = w->nodes[i];
    cleanup_free char *name = mem_printf("n%u", i);
    cleanup_free char *zone = mem_printf("\"zone\":\"%u\"", variant % 3);
    const char *taint = "\"spec\":{\"taints\":[{\"key\":\"k\",\"effect\":\"NoSchedule\"}]}";
    if (variant)
        add_node(c, name, variant % 7 ? zone : "", variant % 5 ? "" : taint);
    else
        cache_remove_node(&c->cache, name);
}

static void apply_pod(struct cluster *c, const struct world *w, unsigned i)
{
    unsigned variant = w->pods[i];
    cleanup_free char *name = mem_printf("p%u", i), *node = mem_printf("n%u", variant % NODES);
    cleanup_free char *meta =
        mem_printf("\"labels\":{%s\"app\":\"%c\"}%s", variant % 5 ? "" : "\"a\":\"b\",",
                   'a' + variant / 7 % 3, variant % 11 ? "" : ",\"deletionTimestamp\":\"now\"");
    if (variant)
        add_pod(c, node, name, meta, specs[variant / 100 % ARRAY_LEN(specs)]);
    else
        cache_remove_pod(&c->cache, name);
}

static void apply_team(struct cluster *c, const struct world *w)
{
    cleanup_json cJSON *labels = cJSON_CreateObject();
    json_set_str(labels, "team", w->team % 2 ? "1" : "0");
    cache_set_namespace(&c->cache, "default", labels);
}

/* Each node's verdict and score. */
static char *describe_decision(struct cluster *c, const char *spec)
{
    cleanup_pod struct pod_info *p = make_pod("incoming", "\"labels\":{\"app\":\"a\"}", spec);
    struct node_info *feasible[NODES];
    int64_t totals[NODES] = {0};
    struct buf text = {0};
    struct cycle cycle;
    cycle_begin(&cycle, p, c->config->profiles, &c->cache, NULL);
    cycle_pre_filter(&cycle);
    cycle.nodes = feasible;
    for (unsigned i = 0, events = 0; i < NODES; i++) {
        cleanup_free char *name = mem_printf("n%u", i);
        struct node_info *n = cache_node(&c->cache, name);
        enum verdict verdict = n && n->known ? cycle_filter(&cycle, n, &events) : 9;
        buf_printf(&text, "%d", (int)verdict);
        if (verdict == VERDICT_FITS)
            feasible[cycle.node_count++] = n;
    }
    cycle_score(&cycle, totals);
    for (size_t i = 0; i < cycle.node_count; i++)
        buf_printf(&text, " %d", (int)totals[i]);
    cycle_end(&cycle);
    return buf_take(&text);
}

static void change_something(struct cluster *c, struct world *w, unsigned *seed)
{
    unsigned kind = (unsigned)rand_r(seed) % 10, which = (unsigned)rand_r(seed);
    unsigned variant = rand_r(seed) % 4 ? (unsigned)rand_r(seed) : 0;
    if (kind < 3) {
        w->nodes[which % NODES] = variant;
        apply_node(c, w, which % NODES);
    } else if (kind < 9) {
        w->pods[which % PODS] = variant;
        apply_pod(c, w, which % PODS);
    } else {
        w->team = variant;
        apply_team(c, w);
    }
}

START_TEST(a_changed_cache_decides_like_a_new_one)
{
    unsigned seed = 1;
    struct world w = {0};
    struct cluster kept, fresh;
    cluster_init(&kept);
    apply_team(&kept, &w);
    for (int step = 0; step < STEPS; step++) {
        change_something(&kept, &w, &seed);
        if (step % 50 == 0) /* the next cycle frees what was not used */
            kept.cache.cycles = UINT_MAX;
        cluster_init(&fresh);
        apply_team(&fresh, &w);
        for (unsigned i = 0; i < NODES; i++)
            apply_node(&fresh, &w, i);
        for (unsigned i = 0; i < PODS; i++)
            apply_pod(&fresh, &w, i);
        for (size_t i = 0; i < ARRAY_LEN(specs) - (size_t)step / 100; i++) {
            cleanup_free char *got = describe_decision(&kept, specs[i]);
            cleanup_free char *wanted = describe_decision(&fresh, specs[i]);
            ck_assert_msg(!strcmp(got, wanted), "step %d, %s: %s, not %s", step, specs[i], got,
                          wanted);
        }
        cluster_clear(&fresh);
    }
    cluster_clear(&kept);
}
END_TEST

START_TEST(a_large_cluster_is_sampled_in_turns)
{
    struct cluster c;
    cluster_init(&c);
    for (int i = 0; i < 1000; i++) {
        cleanup_free char *name = mem_printf("n%d", i);
        cleanup_free char *zone = mem_printf("\"topology.kubernetes.io/zone\":\"%d\"", i / 500);
        add_node(&c, name, zone, "");
    }
    cleanup_pod struct pod_info *p = make_pod("p", "", "");
    struct outcome o;
    decide(&c, p, &o);
    ck_assert_uint_eq(o.evaluated, 420);
    ck_assert_uint_eq(c.algorithm.next_node, 420);
    ck_assert_str_eq(c.cache.nodes[1]->name, "n500"); /* zones alternate */
    cluster_configure(&c, "percentageOfNodesToScore: 100");
    decide(&c, p, &o);
    ck_assert_uint_eq(o.evaluated, 1000);

    /* An identical pod fails without a look at any node, until the cache changes. */
    cleanup_pod struct pod_info *big = make_pod("big", "", ASK("5"));
    cleanup_pod struct pod_info *twin = make_pod("twin", "", ASK("5"));
    struct outcome again;
    decide(&c, big, &o);
    decide(&c, twin, &again);
    ck_assert_uint_eq(again.evaluated, 0);
    ck_assert_str_eq(again.message, o.message);
    outcome_clear(&again);
    set_node(&c, "large", "{\"status\":{\"allocatable\":{\"cpu\":\"8\",\"pods\":\"9\"}}}");
    decide(&c, twin, &again);
    ck_assert_str_eq(again.node->name, "large");
    outcome_clear(&o);
    cluster_clear(&c);
}
END_TEST

START_TEST(a_decision_is_explained_within_bounds)
{
    struct cluster c;
    cluster_init(&c);
    for (int i = 0; i < 60; i++) {
        cleanup_free char *name = mem_printf("n%d", i);
        add_node(&c, name, "", i % 2 ? "\"spec\":{\"unschedulable\":true}" : "");
    }
    cleanup_pod struct pod_info *p = make_pod("p", "", "");
    struct outcome o;
    schedule_pod(&c.algorithm, p, c.config->profiles, true, &o);
    cleanup_json cJSON *scores = parse_json(o.scores), *rejections = parse_json(o.rejections);
    ck_assert_int_eq(cJSON_GetArraySize(scores), 5);
    ck_assert_str_eq(scores->child->string, o.node->name);
    ck_assert_int_eq(cJSON_GetArraySize(rejections), 20);
    ck_assert_str_eq(json_str(rejections, "n1"), "node(s) were unschedulable");
    outcome_clear(&o);
    cluster_clear(&c);
}
END_TEST

START_TEST(a_pod_that_is_being_resized_holds_the_larger_amount)
{
#define RESIZED(spec_cpu, reason)                                                                  \
    "{\"spec\":{\"nodeName\":\"n\",\"containers\":[{\"name\":\"c\",\"resources\":{\"requests\":"   \
    "{\"cpu\":\"" spec_cpu "\"}}}]},\"status\":{\"conditions\":[{\"reason\":\"" reason "\"}],"     \
    "\"containerStatuses\":[{\"name\":\"c\",\"resources\":{\"requests\":{\"cpu\":\"2\"}}}]}}"
    cleanup_pod struct pod_info *shrinks = parse_pod(RESIZED("1", ""));
    cleanup_pod struct pod_info *grows = parse_pod(RESIZED("3", "Deferred"));
    cleanup_pod struct pod_info *never = parse_pod(RESIZED("99", "Infeasible"));
    ck_assert_int_eq(shrinks->template->requests.cpu, 2000);
    ck_assert_int_eq(grows->template->requests.cpu, 3000);
    ck_assert_int_eq(never->template->requests.cpu, 2000);
#define POD_RESIZED(spec_cpu, reason)                                                              \
    "{\"spec\":{\"nodeName\":\"n\",\"resources\":{\"requests\":{\"cpu\":\"" spec_cpu "\"}}},"      \
    "\"status\":{\"conditions\":[{\"reason\":\"" reason                                            \
    "\"}],\"resources\":{\"requests\":{\"cpu\":\"2\"}}}}"
    cleanup_pod struct pod_info *pod_shrinks = parse_pod(POD_RESIZED("1", ""));
    cleanup_pod struct pod_info *pod_grows = parse_pod(POD_RESIZED("3", "Deferred"));
    cleanup_pod struct pod_info *pod_never = parse_pod(POD_RESIZED("99", "Infeasible"));
    ck_assert_int_eq(pod_shrinks->template->requests.cpu, 2000);
    ck_assert_int_eq(pod_grows->template->requests.cpu, 3000);
    ck_assert_int_eq(pod_never->template->requests.cpu, 2000);
}
END_TEST

START_TEST(changes_wake_only_the_pods_that_they_can_help)
{
    struct cluster c;
    cluster_init(&c);
    add_node(&c, "n", "", "");
    add_pod(&c, "n", "other", "", ASK("3"));
    for (int i = 0; retries_are_cheap(&c.cache); i++) {
        cleanup_free char *name = mem_printf("n%d", i);
        add_node(&c, name, "", "");
    }
    cleanup_pod struct pod_info *b = make_pod("b", "\"labels\":{\"app\":\"b\"}", "");
    static const struct {
        const char *waiting;
        unsigned event;
        bool helps;
    } cases[] = {
        {ASK("1"), EVENT_ROOM, true},
        {ASK("2"), EVENT_ROOM, false},
        {ASK("2") ",\"priority\":1", EVENT_ROOM, true},
        {REQUIRED("podAffinity", BY(HOST) "," APP("b")), EVENT_POD_ADD, true},
        {REQUIRED("podAffinity", BY(HOST) "," APP("c")), EVENT_POD_ADD, false},
        {REQUIRED("podAntiAffinity", BY(HOST) "," APP("b")), EVENT_POD_ADD, false},
        {REQUIRED("podAntiAffinity", BY(HOST) "," APP("b")), EVENT_POD_DELETE, true},
        {SPREAD(BY(HOST) "," APP("b")), EVENT_POD_LABEL, true},
        {SPREAD(BY(HOST) "," APP("c")), EVENT_POD_LABEL, false},
    };
    const struct cluster_change change = {&c.cache, c.config, cache_node(&c.cache, "n"), b, b, ""};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_pod struct pod_info *waiting = make_pod("w", "", cases[i].waiting);
        ck_assert_msg(change_may_help(&change, waiting, cases[i].event) == cases[i].helps,
                      "case %zu", i);
    }
    cluster_clear(&c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("cache");
    TCase *t = tcase_create("cache");
    tcase_set_timeout(t, 120);
    tcase_add_test(t, a_changed_cache_decides_like_a_new_one);
    tcase_add_test(t, a_large_cluster_is_sampled_in_turns);
    tcase_add_test(t, a_decision_is_explained_within_bounds);
    tcase_add_test(t, a_pod_that_is_being_resized_holds_the_larger_amount);
    tcase_add_test(t, changes_wake_only_the_pods_that_they_can_help);
    suite_add_tcase(s, t);
    return suite_run(s);
}
