/* What the garbage collector and the controllers of namespaces, pods and finished Jobs delete, what
 * they keep, and that a failed request only delays them. */
#include "common/base/text.h"
#include "common/program/component.h"
#include "controller-manager/nodes/node_taints.h"
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define MAPS       "v1/configmaps"
#define SECRETS    "v1/secrets"
#define NAMESPACES "v1/namespaces"
#define JOBS       "batch/v1/jobs"
#define OWNERS     "metadata.ownerReferences"
#define HELD       "'finalizers':['example.com/hold']"
#define LONG_AGO   "'2020-01-01T00:00:00Z'"
#define ENDING     "'deletionTimestamp':" LONG_AGO

static struct manager_options options;

static struct cluster *new_cluster(void)
{
    manager_default_options(&options);
    options.pod_gc_period_ms = 20;
    options.namespace_settle_ms = 0;
    return cluster_new();
}

/* --- the garbage collector --- */

static void add_map(struct cluster *c, const char *key, const char *metadata)
{
    add(c, MAPS, key, "{'kind':'ConfigMap','metadata':{%s}}", metadata);
}

/* Adds an owner reference to a Secret or Node, which is created if need be. */
static void add_owner(struct cluster *c, const char *collection, const char *key,
                      const char *owners_collection, const char *owner, bool blocks)
{
    if (!exists(c, collection, key))
        add(c, collection, key, "{'kind':'%s'}", strchr(key, '/') ? "Secret" : "Node");
    cleanup_free char *uid = field_of(c, owners_collection, owner, "metadata.uid");
    cleanup_free char *earlier = field_of(c, collection, key, OWNERS);
    const char *kind = !strcmp(owners_collection, MAPS)      ? "ConfigMap"
                       : !strcmp(owners_collection, SECRETS) ? "Secret"
                                                             : "Node";
    change(c, collection, key,
           "{'metadata':{'ownerReferences':[{'apiVersion':'v1','kind':'%s','name':'%s','uid':'%s',"
           "'blockOwnerDeletion':%s}%s%s}}",
           kind, name_of_key(owner), *uid ? uid : owner, blocks ? "true" : "false",
           *earlier ? "," : "]", *earlier ? earlier + 1 : "");
}

static void depends_on(struct cluster *c, const char *secret, const char *map)
{
    add_owner(c, SECRETS, secret, MAPS, map, true);
}

static void start_collector(struct cluster *c)
{
    cluster_start(c, "garbage-collector-controller", &options);
    depends_on(c, "x/probe", "x/absent");
    fake_eventually(!exists(c, SECRETS, "x/probe"));
}

START_TEST(an_object_goes_when_it_has_no_owner_left)
{
    struct cluster *c = new_cluster();
    add_map(c, "x/alive", "");
    add_map(c, "x/held", HELD "," ENDING);
    add_map(c, "x/prepared", "'finalizers':['foregroundDeletion']");
    add_map(c, "x/replaced", "");
    add_map(c, "y/foreign", "");
    add(c, NODES, "n1", "{'kind':'Node'}");
    depends_on(c, "x/of-alive", "x/alive");
    cleanup_free char *only_alive = field_of(c, SECRETS, "x/of-alive", OWNERS);
    depends_on(c, "x/of-both", "x/alive");
    depends_on(c, "x/of-both", "x/absent");
    depends_on(c, "x/of-held", "x/held");
    depends_on(c, "x/of-prepared", "x/prepared");
    cleanup_free char *only_held = field_of(c, SECRETS, "x/of-held", OWNERS);
    cleanup_free char *only_prepared = field_of(c, SECRETS, "x/of-prepared", OWNERS);
    depends_on(c, "x/of-held", "x/absent"); /* so that they are examined */
    depends_on(c, "x/of-prepared", "x/absent");
    depends_on(c, "x/of-replaced", "x/replaced");
    depends_on(c, "x/of-foreign", "y/foreign");
    add_owner(c, SECRETS, "x/of-node", NODES, "n1", true);
    add_owner(c, SECRETS, "x/of-absent-node", NODES, "absent", true);
    add_owner(c, SECRETS, "x/grandchild", SECRETS, "x/of-replaced", true);
    add_map(c, "x/of-node", "");
    add_owner(c, NODES, "of-map", MAPS, "x/of-node", true); /* which is invalid */
    cluster_unserved = "/api/v1/configmaps/";               /* as without a namespace */
    fake_delete(c->api, MAPS, "x", "replaced");
    add_map(c, "x/replaced", "");
    start_collector(c);
    fake_eventually(has_event(c, "name: of-node"));
    fake_delete(c->api, MAPS, "x", "of-node");
    ASSERT_SETTLES(c, {SECRETS, "x/of-alive", KEPT}, {SECRETS, "x/of-both", OWNERS, only_alive},
                   {SECRETS, "x/of-held", OWNERS, only_held},
                   {SECRETS, "x/of-prepared", OWNERS, only_prepared},
                   {SECRETS, "x/of-replaced", GONE}, {SECRETS, "x/grandchild", GONE},
                   {SECRETS, "x/of-foreign", GONE}, {SECRETS, "x/of-node", KEPT},
                   {SECRETS, "x/of-absent-node", GONE}, {NODES, "of-map", KEPT},
                   {MAPS, "x/replaced", KEPT});
    cluster_free(c);
}
END_TEST

START_TEST(a_foreground_deletion_waits_only_for_dependents_that_block_it)
{
    struct cluster *c = new_cluster();
    add_map(c, "x/owner", "");
    add_map(c, "x/other", "");
    depends_on(c, "x/child", "x/owner");
    depends_on(c, "x/shared", "x/other");
    cleanup_free char *only_other = field_of(c, SECRETS, "x/shared", OWNERS);
    depends_on(c, "x/shared", "x/owner");
    add_owner(c, SECRETS, "x/grandchild", SECRETS, "x/child", true);
    add_owner(c, SECRETS, "x/loose", MAPS, "x/owner", false);
    change(c, SECRETS, "x/grandchild", "{'metadata':{" HELD "}}");
    change(c, SECRETS, "x/loose", "{'metadata':{" HELD "}}");
    start_collector(c);
    request_deletion(c, MAPS, "x/owner", "Foreground");
    ASSERT_SETTLES(c, {MAPS, "x/owner", DELETED}, {SECRETS, "x/child", DELETED},
                   {SECRETS, "x/grandchild", DELETED}, {SECRETS, "x/loose", DELETED},
                   {SECRETS, "x/shared", OWNERS, only_other}, {SECRETS, "x/shared", KEPT});
    fake_delete(c->api, SECRETS, "x", "grandchild");
    fake_eventually(!exists(c, MAPS, "x/owner") && !exists(c, SECRETS, "x/child"));
    cluster_free(c);
}
END_TEST

START_TEST(the_namespaced_owner_of_a_cluster_scoped_object_is_not_looked_for)
{
    struct cluster *c = new_cluster();
    cluster_failing = "GET /api/v1/configmaps/";
    add_owner(c, NODES, "n1", MAPS, "x/absent", true);
    start_collector(c);
    fake_consistently(cluster_failures == 0 && is_alive(c, NODES, "n1"));
    cluster_free(c);
}
END_TEST

/* Each reference has "bait" in a place that must never reach the API. */
static const char *const bad_references[] = {
    "'apiVersion':'v1%2Fnamespaces%2Fy%2Fsecrets%2Fbait?','kind':'Node','name':'n'",
    "'apiVersion':'v1%2Fbait?watch=1&','kind':'node','name':'n'",
    "'apiVersion':'apps/bait','kind':'Deployment','name':'n'",
    "'apiVersion':'apps/v1#','kind':'Deployment','name':'bait'",
    "'apiVersion':'museum.example/v2','kind':'Relic','name':'bait'", /* only v1 has it */
};
static atomic_int baits_taken;

static void count_baits(struct httpd_request *r)
{
    baits_taken += strstr(httpd_path(r), "bait") || strstr(httpd_path(r), "/deployments/") ||
                   strstr(httpd_query_string(r), "bait");
}

START_TEST(a_bad_owner_reference_is_not_requested_and_harms_nothing_else)
{
    struct cluster *c = new_cluster();
    cluster_observer = count_baits;
    for (size_t i = 0; i < ARRAY_LEN(bad_references); i++) {
        cleanup_free char *key = mem_printf("x/bad-%zu", i);
        add(c, MAPS, key, "{'kind':'ConfigMap','metadata':{'ownerReferences':[{%s,'uid':'u%zu'}]}}",
            bad_references[i], i);
    }
    start_collector(c);
    fake_consistently(baits_taken == 0 &&
                      cluster_count(c, MAPS, "x") == (int)ARRAY_LEN(bad_references));
    depends_on(c, "y/garbage", "y/absent");
    fake_eventually(!exists(c, SECRETS, "y/garbage"));
    cluster_free(c);
}
END_TEST

START_TEST(a_dependent_in_another_namespace_does_not_block_a_foreground_deletion)
{
    struct cluster *c = new_cluster();
    add_map(c, "y/owner", "");
    depends_on(c, "y/child", "y/owner");
    depends_on(c, "x/stranger", "y/owner");
    change(c, SECRETS, "x/stranger", "{'metadata':{" HELD "}}");
    start_collector(c);
    request_deletion(c, MAPS, "y/owner", "Foreground");
    fake_eventually(!exists(c, MAPS, "y/owner") && !exists(c, SECRETS, "y/child"));
    cluster_free(c);
}
END_TEST

START_TEST(objects_that_own_each_other_are_deleted)
{
    struct cluster *c = new_cluster();
    add(c, SECRETS, "x/a", "{'kind':'Secret'}");
    add_owner(c, SECRETS, "x/b", SECRETS, "x/a", true);
    add_owner(c, SECRETS, "x/a", SECRETS, "x/b", true);
    start_collector(c);
    request_deletion(c, SECRETS, "x/a", "Foreground");
    fake_eventually(!exists(c, SECRETS, "x/a") && !exists(c, SECRETS, "x/b"));
    cluster_free(c);
}
END_TEST

#define ORPHAN_RETRIES "workqueue_retries_total{name=\"garbage_collector_attempt_to_orphan\"} "

START_TEST(a_dependent_is_deleted_as_its_own_finalizer_says)
{
    struct cluster *c = new_cluster();
    depends_on(c, "x/child", "x/absent");
    change(c, SECRETS, "x/child", "{'metadata':{'finalizers':['orphan']}}");
    add_owner(c, SECRETS, "x/grandchild", SECRETS, "x/child", true);
    start_collector(c);
    ASSERT_SETTLES(c, {SECRETS, "x/child", GONE}, {SECRETS, "x/grandchild", OWNERS, "[]"});
    cleanup_buf struct buf metrics = {0};
    metrics_render(&metrics);
    const char *retries = strstr(metrics.data, ORPHAN_RETRIES);
    ck_assert_msg(strstr(metrics.data, "attempt_to_orphan") &&
                      (!retries || text_after(retries, ORPHAN_RETRIES "0\n")),
                  "orphaning needed a retry");
    cluster_free(c);
}
END_TEST

#define OWNER_PATH "/api/v1/namespaces/x/configmaps/owner"
#define CHILD_PATH "/api/v1/namespaces/x/secrets/child"
static const struct {
    const char *propagation, *failing;
    bool owner_waits, child_waits;
} failures[] = {
    {"Background", "GET " OWNER_PATH, false, true},
    {"Background", "GET " CHILD_PATH, false, true},
    {"Background", "DELETE " CHILD_PATH, false, true},
    {"Foreground", "GET " OWNER_PATH, true, true},
    {"Foreground", "DELETE " CHILD_PATH, true, true},
    {"Foreground", "PATCH " OWNER_PATH, true, false},
    {"Orphan", "GET " CHILD_PATH, true, true},
    {"Orphan", "PATCH " CHILD_PATH, true, true},
    {"Orphan", "GET " OWNER_PATH, true, true},
    {"Orphan", "PATCH " OWNER_PATH, true, true},
};

START_TEST(the_collector_repeats_a_failed_request_before_it_goes_on)
{
    struct cluster *c = new_cluster();
    add_map(c, "x/owner", "");
    depends_on(c, "x/child", "x/owner");
    start_collector(c);
    cluster_failing = failures[_i].failing;
    request_deletion(c, MAPS, "x/owner", failures[_i].propagation);
    wait_for_retry();
    ck_assert_int_eq(exists(c, MAPS, "x/owner"), failures[_i].owner_waits);
    ck_assert(!failures[_i].child_waits || is_alive(c, SECRETS, "x/child"));
    cluster_failing = NULL;
    fake_eventually(!exists(c, MAPS, "x/owner"));
    if (strcmp(failures[_i].propagation, "Orphan") == 0)
        ck_assert(shows(c, SECRETS, "x/child", OWNERS, "[]"));
    else
        fake_eventually(!exists(c, SECRETS, "x/child"));
    cluster_free(c);
}
END_TEST

/* --- namespaces --- */

static struct cluster *begin_namespace_deletion(struct cluster *c, const char *finalizers)
{
    add(c, NAMESPACES, "x", "{'spec':{'finalizers':[%s]}}", finalizers);
    add(c, NAMESPACES, "y", "{'spec':{'finalizers':['kubernetes']}}");
    add(c, NODES, "n1", "{}");
    add(c, SECRETS, "x/s", "{}");
    add(c, SECRETS, "y/s", "{}");
    add(c, "v1/events", "x/e", "{}");
    request_deletion(c, NAMESPACES, "x", NULL);
    cluster_start(c, "namespace-controller", &options);
    return c;
}

START_TEST(pods_go_first_and_the_end_of_the_last_wakes_the_controller)
{
    struct cluster *c = new_cluster();
    add(c, PODS, "x/p",
        "{'metadata':{" ENDING ",'deletionGracePeriodSeconds':3600},'spec':{'nodeName':'n1'}}");
    add(c, PODS, "y/p", "{}");
    begin_namespace_deletion(c, "'kubernetes','example.com/other'");
    ASSERT_SETTLES(c, {NAMESPACES, "x", "status.conditions", "*"}, {SECRETS, "x/s", KEPT});
    fake_delete(c->api, PODS, "x", "p");
    ASSERT_SETTLES(c, {NAMESPACES, "x", "spec.finalizers", "[\"example.com/other\"]"},
                   {SECRETS, "x/s", GONE}, {"v1/events", "x/e", GONE}, {NAMESPACES, "y", KEPT},
                   {PODS, "y/p", KEPT}, {SECRETS, "y/s", KEPT}, {NODES, "n1", KEPT});
    cluster_free(c);
}
END_TEST

/* A Job keeps a failed pod until it has a replacement, which the namespace refuses. */
START_TEST(jobs_go_with_the_pods_that_they_hold)
{
    struct cluster *c = new_cluster();
    add(c, "batch/v1/jobs", "x/j", "{}");
    add(c, PODS, "x/p", "{'metadata':{" ENDING ",'finalizers':['" JOB_TRACKING "']}}");
    begin_namespace_deletion(c, "'kubernetes'");
    ASSERT_SETTLES(c, {"batch/v1/jobs", "x/j", GONE}, {SECRETS, "x/s", KEPT});
    cluster_free(c);
}
END_TEST

static const struct {
    const char *failing, *reason;
} obstacles[] = {
    {"GET /apis", "DiscoveryFailed"},
    {"GET /apis/apps/v1", "DiscoveryFailed"},
    {"GET /api/v1/namespaces/x/pods", "ContentDeletionFailed"},
    {"GET /api/v1/namespaces/x/secrets", "ContentDeletionFailed"},
    {"DELETE /api/v1/namespaces/x/secrets", "ContentDeletionFailed"},
    {"PUT /api/v1/namespaces/x/status", ""},
    {"PUT /api/v1/namespaces/x/finalize", "ContentRemoved"},
    {"GET /api/v1/namespaces/x", ""},
};

START_TEST(a_namespace_stays_while_a_request_about_it_fails)
{
    cluster_failing = obstacles[_i].failing;
    struct cluster *c = begin_namespace_deletion(new_cluster(), "'kubernetes'");
    wait_for_retry();
    cleanup_free char *conditions = field_of(c, NAMESPACES, "x", "status.conditions");
    ck_assert(exists(c, NAMESPACES, "x") && strstr(conditions, obstacles[_i].reason));
    /* Pods that may be there may need it. */
    ck_assert(!strstr(obstacles[_i].failing, "/pods") || is_alive(c, SECRETS, "x/s"));
    cluster_failing = NULL;
    fake_eventually(!exists(c, NAMESPACES, "x"));
    ck_assert(!exists(c, SECRETS, "x/s"));
    cluster_free(c);
}
END_TEST

/* CVE-2024-7598: NetworkPolicies are among what must outlast the pods. */
START_TEST(nothing_goes_while_discovery_does_not_show_pods)
{
    struct cluster *c = new_cluster();
    add(c, "coordination.k8s.io/v1/leases", "x/l", "{}");
    cluster_failing = "GET /api/v1$";
    begin_namespace_deletion(c, "'kubernetes'");
    wait_for_retry();
    ck_assert(is_alive(c, "coordination.k8s.io/v1/leases", "x/l"));
    cluster_failing = NULL;
    fake_eventually(!exists(c, NAMESPACES, "x"));
    cluster_free(c);
}
END_TEST

/* Another API server may still admit an object just after the deletion. */
START_TEST(a_namespace_keeps_its_content_until_the_deletion_has_settled)
{
    struct cluster *c = new_cluster();
    options.namespace_settle_ms = _i ? 3600000 : 100;
    begin_namespace_deletion(c, "'kubernetes'");
    if (_i)
        ASSERT_SETTLES(c, {SECRETS, "x/s", KEPT}, {NAMESPACES, "x", DELETED});
    else
        fake_eventually(!exists(c, NAMESPACES, "x"));
    cluster_free(c);
}
END_TEST

START_TEST(a_namespace_that_was_created_again_keeps_its_content)
{
    struct cluster *c = new_cluster();
    cluster_failing = "GET /api/v1/namespaces/x";
    begin_namespace_deletion(c, "'kubernetes'");
    wait_for_retry();
    fake_lag(c->api, NAMESPACES);
    fake_delete(c->api, NAMESPACES, "", "x");
    add(c, NAMESPACES, "x", "{'spec':{'finalizers':['kubernetes']}}");
    cluster_failing = NULL;
    ASSERT_SETTLES(c, {SECRETS, "x/s", KEPT}, {NAMESPACES, "x", "status", ""});
    cluster_free(c);
}
END_TEST

/* --- pods --- */

#define TERMINATING ENDING ",'deletionGracePeriodSeconds':30"

static void add_node(struct cluster *c, const char *name, const char *ready, const char *taint)
{
    add(c, NODES, name,
        "{'spec':{'taints':[{'key':'%s','effect':'NoExecute'}]},"
        "'status':{'conditions':[{'type':'Ready','status':'%s'}]}}",
        taint, ready);
}

static void add_pod(struct cluster *c, const char *key, const char *node, const char *phase,
                    const char *metadata)
{
    add(c, PODS, key, "{'metadata':{%s},'spec':{'nodeName':'%s'},'status':{'phase':'%s'}}",
        metadata, node, phase);
}

START_TEST(only_pods_that_no_kubelet_will_end_are_deleted_by_force)
{
    struct cluster *c = new_cluster();
    options.pod_gc_quarantine_ms = 0;
    options.terminated_pod_gc_threshold = 0;
    add_node(c, "off", "False", TAINT_OUT_OF_SERVICE);
    add_node(c, "back", "True", TAINT_OUT_OF_SERVICE);
    add_node(c, "silent", "Unknown", "other");
    add_node(c, "leaving", "True", "other");
    add_pod(c, "x/off", "off", "Running", TERMINATING);
    add_pod(c, "x/tolerates", "off", "Running", "");
    add_pod(c, "x/back", "back", "Running", TERMINATING);
    add_pod(c, "x/silent", "silent", "Running", TERMINATING);
    add_pod(c, "x/unscheduled", "", "Pending", TERMINATING "," HELD);
    add_pod(c, "x/pending", "", "Pending", "");
    add_pod(c, "x/finished", "back", "Succeeded", "");
    add_pod(c, "x/lost", "absent", "Running", HELD);
    add_pod(c, "x/lost-finished", "absent", "Succeeded", HELD);
    add_pod(c, "x/left", "leaving", "Running", "");
    cluster_start(c, "pod-garbage-collector-controller", &options);
    ASSERT_SETTLES(c, {PODS, "x/off", GONE}, {PODS, "x/tolerates", KEPT}, {PODS, "x/back", DELETED},
                   {PODS, "x/silent", DELETED}, {PODS, "x/unscheduled", "status.phase", "Failed"},
                   {PODS, "x/pending", KEPT}, {PODS, "x/finished", KEPT}, {PODS, "x/lost", DELETED},
                   {PODS, "x/lost", "status.phase", "Failed"}, {PODS, "x/lost-finished", DELETED},
                   {PODS, "x/lost-finished", "status.phase", "Succeeded"}, {PODS, "x/left", KEPT});
    fake_delete(c->api, NODES, "", "leaving");
    fake_eventually(!exists(c, PODS, "x/left"));
    cluster_free(c);
}
END_TEST

START_TEST(a_node_counts_as_gone_only_after_the_quarantine_and_if_the_api_says_so)
{
    static const char *const failing[] = {"GET /api/v1/nodes/n1", "PATCH /api/v1/namespaces/x/pods",
                                          NULL, NULL};
    struct cluster *c = new_cluster();
    options.pod_gc_quarantine_ms = _i == 2 ? 3600000 : 0;
    cluster_start(c, "pod-garbage-collector-controller", &options);
    fake_eventually(manager_running(c->manager));
    cluster_failing = failing[_i];
    fake_lag(c->api, NODES);
    if (_i == 3)
        add_node(c, "n1", "True", "other");
    add_pod(c, "x/p", "n1", "Running", "");
    if (cluster_failing)
        wait_for_retry();
    ASSERT_SETTLES(c, {PODS, "x/p", KEPT});
    cluster_free(c);
}
END_TEST

START_TEST(beyond_the_threshold_evicted_pods_go_first_and_then_the_oldest)
{
    struct cluster *c = new_cluster();
    options.terminated_pod_gc_threshold = 2;
    add_pod(c, "x/running", "", "Running", "'creationTimestamp':'2019-01-01T00:00:00Z'");
    add_pod(c, "x/a-new", "", "Failed", "");
    add_pod(c, "x/b-old", "", "Succeeded", "'creationTimestamp':" LONG_AGO);
    add_pod(c, "x/c-old", "", "Failed", "'creationTimestamp':" LONG_AGO);
    add(c, PODS, "x/evicted", "{'status':{'phase':'Failed','reason':'Evicted'}}");
    cluster_start(c, "pod-garbage-collector-controller", &options);
    ASSERT_SETTLES(c, {PODS, "x/running", KEPT}, {PODS, "x/a-new", KEPT}, {PODS, "x/b-old", GONE},
                   {PODS, "x/c-old", KEPT}, {PODS, "x/evicted", GONE});
    cluster_free(c);
}
END_TEST

/* --- finished Jobs --- */

static void add_job(struct cluster *c, const char *key, const char *ttl, const char *condition,
                    const char *status, int64_t seconds_ago)
{
    char time[TIME_TEXT_MAX];
    add(c, JOBS, key,
        "{'metadata':{'creationTimestamp':" LONG_AGO "},'spec':{%s%s},"
        "'status':{'conditions':[{'type':'%s','status':'%s','lastTransitionTime':'%s'}]}}",
        *ttl ? "'ttlSecondsAfterFinished':" : "", ttl, condition, status,
        time_format(time_now_seconds() - seconds_ago, time));
}

START_TEST(a_job_goes_when_it_has_been_finished_for_its_time_to_live)
{
    struct cluster *c = new_cluster();
    add_job(c, "x/complete", "3600", "Complete", "True", 3600);
    add_job(c, "x/failed", "0", "Failed", "True", 0);
    add_job(c, "x/recent", "3600", "Complete", "True", 1800);
    add_job(c, "x/unlimited", "", "Complete", "True", 3600);
    add_job(c, "x/running", "0", "Complete", "False", 3600);
    add_job(c, "x/failing", "0", "FailureTarget", "True", 3600);
    add_job(c, "x/prolonged", "0", "Complete", "True", 0);
    cleanup_free char *uid = field_of(c, JOBS, "x/failed", "metadata.uid");
    add(c, PODS, "x/p", "{'metadata':{'ownerReferences':[{'uid':'%s'}]}}", uid);
    cluster_failing = "GET /apis/batch/v1/namespaces/x/jobs/";
    cluster_start(c, "ttl-after-finished-controller", &options);
    wait_for_retry();
    fake_lag(c->api, JOBS);
    change(c, JOBS, "x/prolonged", "{'spec':{'ttlSecondsAfterFinished':3600}}");
    cluster_failing = NULL;
    ASSERT_SETTLES(c, {JOBS, "x/complete", GONE},
                   {JOBS, "x/failed", "metadata.finalizers", "[\"foregroundDeletion\"]"},
                   {JOBS, "x/recent", KEPT}, {JOBS, "x/unlimited", KEPT}, {JOBS, "x/running", KEPT},
                   {JOBS, "x/failing", KEPT}, {JOBS, "x/prolonged", KEPT});
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("cleanup");
    TCase *t = tcase_create("garbage collector");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, an_object_goes_when_it_has_no_owner_left);
    tcase_add_test(t, a_foreground_deletion_waits_only_for_dependents_that_block_it);
    tcase_add_test(t, the_namespaced_owner_of_a_cluster_scoped_object_is_not_looked_for);
    tcase_add_test(t, a_bad_owner_reference_is_not_requested_and_harms_nothing_else);
    tcase_add_test(t, a_dependent_in_another_namespace_does_not_block_a_foreground_deletion);
    tcase_add_test(t, objects_that_own_each_other_are_deleted);
    tcase_add_test(t, a_dependent_is_deleted_as_its_own_finalizer_says);
    tcase_add_loop_test(t, the_collector_repeats_a_failed_request_before_it_goes_on, 0,
                        ARRAY_LEN(failures));
    suite_add_tcase(s, t);
    t = tcase_create("namespaces");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, pods_go_first_and_the_end_of_the_last_wakes_the_controller);
    tcase_add_test(t, nothing_goes_while_discovery_does_not_show_pods);
    tcase_add_loop_test(t, a_namespace_stays_while_a_request_about_it_fails, 0,
                        ARRAY_LEN(obstacles));
    tcase_add_loop_test(t, a_namespace_keeps_its_content_until_the_deletion_has_settled, 0, 2);
    tcase_add_test(t, jobs_go_with_the_pods_that_they_hold);
    tcase_add_test(t, a_namespace_that_was_created_again_keeps_its_content);
    suite_add_tcase(s, t);
    t = tcase_create("pods and jobs");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, only_pods_that_no_kubelet_will_end_are_deleted_by_force);
    tcase_add_loop_test(t, a_node_counts_as_gone_only_after_the_quarantine_and_if_the_api_says_so,
                        0, 4);
    tcase_add_test(t, beyond_the_threshold_evicted_pods_go_first_and_then_the_oldest);
    tcase_add_test(t, a_job_goes_when_it_has_been_finished_for_its_time_to_live);
    suite_add_tcase(s, t);
    return suite_run(s);
}
