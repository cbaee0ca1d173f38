/* No controller deletes something, or removes a finalizer, because of what a lagging cache or an
 * unserved version shows. */
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define MAPS     "v1/configmaps"
#define RELICS   "museum.example/v1/relics"
#define ART_V1   "museum.example/v1/paintings"
#define ART_V2   "museum.example/v2/paintings"
#define JOBS     "batch/v1/jobs"
#define DAEMONS  "apps/v1/daemonsets"
#define SETS     "apps/v1/replicasets"
#define STATEFUL "apps/v1/statefulsets"
#define DEVICES  "resource.k8s.io/v1/resourceclaims"
#define OWNED_BY(api_version, kind, name)                                                          \
    "'ownerReferences':[{'apiVersion':'" api_version "','kind':'" kind "','name':'" name "',"      \
    "'uid':'%s','controller':true,'blockOwnerDeletion':true}]"
#define TEMPLATE(more)                                                                             \
    "'selector':{'matchLabels':{'app':'a'}},'template':{'metadata':{'labels':{'app':'a'}},"        \
    "'spec':{" more "'containers':[{'name':'c','image':'i'}]}}"

static void start(struct cluster *c, const char *controllers, int64_t discovery_period_ms)
{
    struct manager_options options;
    manager_default_options(&options);
    options.discovery_period_ms = discovery_period_ms;
    options.pod_gc_period_ms = 20;
    options.namespace_settle_ms = 0;
    cluster_start(c, controllers, &options);
    fake_eventually(manager_running(c->manager));
}

static struct cluster *begin(const char *controllers)
{
    struct cluster *c = cluster_new();
    start(c, controllers, 30000);
    return c;
}

/* --- the garbage collector --- */

static void wait_for_collector(struct cluster *c)
{
    add(c, MAPS, "x/probe",
        "{'kind':'ConfigMap','metadata':{" OWNED_BY("v1", "ConfigMap", "none") "}}", "none");
    fake_eventually(!exists(c, MAPS, "x/probe"));
}

static void add_dependent_of_relic(struct cluster *c)
{
    cleanup_free char *uid = field_of(c, RELICS, "x/r", "metadata.uid");
    add(c, MAPS, "x/child",
        "{'kind':'ConfigMap','metadata':{" OWNED_BY("museum.example/v1", "Relic", "r") "}}", uid);
}

START_TEST(an_owner_in_an_unserved_version_is_not_gone)
{
    struct cluster *c = begin("garbage-collector-controller");
    wait_for_collector(c);
    cluster_unserved = "/apis/museum.example/v1/";
    fake_lag(c->api, RELICS);
    add(c, RELICS, "x/r", "{'kind':'Relic'}");
    add_dependent_of_relic(c);
    fake_consistently(is_alive(c, MAPS, "x/child"));
    fake_delete(c->api, RELICS, "x", "r");
    cluster_unserved = NULL;
    fake_eventually(!exists(c, MAPS, "x/child"));
    cluster_free(c);
}
END_TEST

START_TEST(an_unseen_owner_is_followed_to_the_new_version_of_its_reference)
{
    bool is_deleted_first = _i == 0;
    struct cluster *c = begin("garbage-collector-controller");
    wait_for_collector(c);
    cluster_unserved = "/apis/museum.example/v0/";
    fake_lag(c->api, RELICS);
    add(c, RELICS, "x/r", "{'kind':'Relic'}");
    cleanup_free char *uid = field_of(c, RELICS, "x/r", "metadata.uid");
    add(c, MAPS, "x/child",
        "{'kind':'ConfigMap','metadata':{" OWNED_BY("museum.example/v0", "Relic", "r") "}}", uid);
    if (is_deleted_first)
        fake_delete(c->api, RELICS, "x", "r");
    fake_consistently(is_alive(c, MAPS, "x/child"));
    change(c, MAPS, "x/child", "{'metadata':{" OWNED_BY("museum.example/v1", "Relic", "r") "}}",
           uid);
    if (!is_deleted_first) {
        fake_consistently(is_alive(c, MAPS, "x/child"));
        fake_delete(c->api, RELICS, "x", "r");
    }
    fake_eventually(!exists(c, MAPS, "x/child"));
    cluster_free(c);
}
END_TEST

START_TEST(a_deletion_before_the_first_list_of_a_new_version_is_noticed)
{
    struct cluster *c = cluster_new();
    add(c, ART_V2, "x/p", "{'apiVersion':'museum.example/v2','kind':'Painting'}");
    add(c, ART_V1, "x/p", "{'apiVersion':'museum.example/v1','kind':'Painting'}");
    cleanup_free char *uid = field_of(c, ART_V2, "x/p", "metadata.uid");
    change(c, ART_V1, "x/p", "{'metadata':{'uid':'%s'}}", uid);
    start(c, "garbage-collector-controller", 50);
    wait_for_collector(c);
    add(c, MAPS, "x/child",
        "{'kind':'ConfigMap','metadata':{" OWNED_BY("museum.example/v1", "Painting", "p") "}}",
        uid);
    cluster_failing = "GET /apis/museum.example/v1/paintings$";
    cluster_unserved = "/apis/museum.example/v2";
    fake_eventually(cluster_failures > 0);
    time_sleep_ms(1500); /* The collector finds the owner alive meanwhile. */
    ck_assert(is_alive(c, MAPS, "x/child"));
    fake_delete(c->api, ART_V1, "x", "p");
    cluster_failing = NULL;
    fake_eventually(!exists(c, MAPS, "x/child"));
    cluster_free(c);
}
END_TEST

START_TEST(a_new_kind_is_collected_while_another_group_is_down)
{
    struct cluster *c = cluster_new();
    cluster_unserved = "/apis/museum.example/v1";
    start(c, "garbage-collector-controller", 50);
    wait_for_collector(c);
    cluster_unavailable = "/apis/apps/v1";
    fake_consistently(!exists(c, MAPS, "x/probe")); /* lets a discovery in progress end */
    cluster_unserved = NULL;
    add(c, RELICS, "x/r", "{'kind':'Relic'}");
    add_dependent_of_relic(c);
    request_deletion(c, RELICS, "x/r", "Foreground");
    fake_eventually(!exists(c, RELICS, "x/r") && !exists(c, MAPS, "x/child"));
    cluster_free(c);
}
END_TEST

START_TEST(a_dependent_that_is_seen_late_is_still_orphaned)
{
    struct cluster *c = begin("garbage-collector-controller");
    add(c, RELICS, "x/r", "{'kind':'Relic'}");
    wait_for_collector(c);
    fake_lag(c->api, MAPS);
    add_dependent_of_relic(c);
    request_deletion(c, RELICS, "x/r", "Orphan");
    fake_eventually(!exists(c, RELICS, "x/r"));
    fake_lag(c->api, NULL);
    fake_eventually(!exists(c, MAPS, "x/child") ||
                    shows(c, MAPS, "x/child", "metadata.ownerReferences", "[]"));
    ck_assert(is_alive(c, MAPS, "x/child"));
    cluster_free(c);
}
END_TEST

START_TEST(a_deletion_that_only_a_watch_reports_is_checked)
{
    struct cluster *c = begin("garbage-collector-controller");
    add(c, RELICS, "x/r", "{'kind':'Relic'}");
    add_dependent_of_relic(c);
    wait_for_collector(c);
    pthread_mutex_lock(&c->api->lock);
    cJSON *relic = fake_find(c->api, RELICS, "x", "r")->json;
    fake_stamp(c->api, relic);
    fake_publish(c->api, "DELETED", RELICS, "x", relic);
    pthread_mutex_unlock(&c->api->lock);
    fake_consistently(is_alive(c, MAPS, "x/child"));
    cluster_free(c);
}
END_TEST

START_TEST(a_namespace_with_an_unserved_resource_is_not_empty)
{
    struct cluster *c = begin("namespace-controller");
    cluster_unserved = "/apis/museum.example/v1/";
    add(c, "v1/namespaces", "x", "{'spec':{'finalizers':['kubernetes']}}");
    add(c, RELICS, "x/r", "{'kind':'Relic'}");
    request_deletion(c, "v1/namespaces", "x", NULL);
    fake_consistently(exists(c, "v1/namespaces", "x"));
    cluster_unserved = NULL;
    fake_eventually(!exists(c, "v1/namespaces", "x"));
    ck_assert(!exists(c, RELICS, "x/r"));
    cluster_free(c);
}
END_TEST

/* --- workloads --- */

/* The caller frees the key. */
static char *wait_for_only_pod(struct cluster *c)
{
    fake_eventually(cluster_count(c, PODS, "x") == 1);
    cluster_wait_seen(c, "pods");
    cleanup_json cJSON *pod = cluster_find(c, PODS, NULL, NULL);
    return mem_printf("x/%s", meta_name(pod));
}

/* Makes a change that the cache shows, and undoes it with one that the cache does not show. */
static void flip(struct cluster *c, const char *collection, const char *key, const char *seen,
                 const char *unseen)
{
    cleanup_free char *ns = namespace_of_key(key);
    const char *patches[] = {seen, unseen};
    pthread_mutex_lock(&c->api->lock);
    struct fake_object *object = fake_find(c->api, collection, ns, name_of_key(key));
    for (size_t i = 0; i < ARRAY_LEN(patches); i++) {
        cleanup_free char *text = with_double_quotes(mem_strdup(patches[i]));
        cleanup_json cJSON *patch = json_parse(text, strlen(text), NULL);
        c->api->lagging = i ? collection : NULL;
        c->api->lagging_since = c->api->rv;
        fake_merge(object->json, patch);
        json_set_int(object->json, "metadata.generation", meta_generation(object->json) + 1);
        cluster_changed(c->api, object);
    }
    pthread_mutex_unlock(&c->api->lock);
}

START_TEST(a_daemon_stays_on_a_node_that_fits_again)
{
    struct cluster *c = begin("daemonset-controller");
    add(c, NODES, "n1", "{'metadata':{'labels':{'disk':'ssd'}}}");
    add(c, DAEMONS, "x/a", "{'spec':{" TEMPLATE("'nodeSelector':{'disk':'ssd'},") "}}");
    cleanup_free char *pod = wait_for_only_pod(c);
    flip(c, NODES, "n1", "{'metadata':{'labels':{'disk':'none'}}}",
         "{'metadata':{'labels':{'disk':'ssd'}}}");
    fake_consistently(is_alive(c, PODS, pod));
    fake_lag(c->api, NULL);
    change(c, NODES, "n1", "{'metadata':{'labels':{'disk':'none'}}}");
    fake_eventually(!is_alive(c, PODS, pod));
    cluster_free(c);
}
END_TEST

START_TEST(a_pod_stays_if_its_workload_wants_it_again)
{
    static const char *const workloads[][4] = {
        {"replicaset-controller", SETS, "{'spec':{'replicas':0}}", "{'spec':{'replicas':1}}"},
        {"statefulset-controller", STATEFUL, "{'spec':{'replicas':0}}", "{'spec':{'replicas':1}}"},
        {"job-controller", JOBS, "{'spec':{'suspend':true}}", "{'spec':{'suspend':false}}"},
        {"daemonset-controller", DAEMONS,
         "{'spec':{'template':{'spec':{'nodeSelector':{'a':'b'}}}}}",
         "{'spec':{'template':{'spec':{'nodeSelector':null}}}}"}};
    const char *const *workload = workloads[_i];
    struct cluster *c = begin(workload[0]);
    add(c, NODES, "n1", "{}");
    add(c, workload[1], "x/a", "{'spec':{'replicas':1,'parallelism':1," TEMPLATE("") "}}");
    cleanup_free char *pod = wait_for_only_pod(c);
    cleanup_free char *uid = field_of(c, PODS, pod, "metadata.uid");
    fake_consistently(is_alive(c, PODS, pod)); /* lets the status be written */
    flip(c, workload[1], "x/a", workload[2], workload[3]);
    fake_consistently(is_alive(c, PODS, pod) && shows(c, PODS, pod, "metadata.uid", uid));
    cluster_free(c);
}
END_TEST

START_TEST(a_pod_that_was_taken_out_of_its_set_is_not_scaled_down)
{
    struct cluster *c = begin("replicaset-controller");
    add(c, SETS, "x/a", "{'spec':{'replicas':1," TEMPLATE("") "}}");
    cleanup_free char *pod = wait_for_only_pod(c);
    fake_lag(c->api, PODS);
    change(c, PODS, pod, "{'metadata':{'labels':{'app':'debugged'}}}");
    change(c, SETS, "x/a", "{'spec':{'replicas':0}}");
    fake_consistently(is_alive(c, PODS, pod));
    change(c, PODS, pod, "{'metadata':{'labels':{'app':'a'}}}");
    change(c, SETS, "x/a", "{'metadata':{'labels':{'sync':'again'}}}");
    fake_eventually(!is_alive(c, PODS, pod));
    cluster_free(c);
}
END_TEST

START_TEST(claims_are_not_given_to_a_pod_under_an_outdated_policy)
{
    struct cluster *c = begin("statefulset-controller");
    add(c, STATEFUL, "x/a",
        "{'spec':{'replicas':1,'volumeClaimTemplates':[{'metadata':{'name':'d'}}]," TEMPLATE(
            "") "}}");
    free(wait_for_only_pod(c));
    fake_consistently(exists(c, CLAIMS, "x/d-a-0")); /* lets the status be written */
    flip(c, STATEFUL, "x/a",
         "{'spec':{'replicas':0,'persistentVolumeClaimRetentionPolicy':{'whenScaled':'Delete'}}}",
         "{'spec':{'persistentVolumeClaimRetentionPolicy':{'whenScaled':'Retain'}}}");
    fake_consistently(shows(c, CLAIMS, "x/d-a-0", "metadata.ownerReferences", ""));
    cluster_free(c);
}
END_TEST

START_TEST(a_pod_stays_tracked_while_the_cache_lacks_its_job)
{
    struct cluster *c = begin("job-controller");
    fake_lag(c->api, JOBS);
    add(c, JOBS, "x/a", "{'spec':{" TEMPLATE("") "}}");
    cleanup_free char *uid = field_of(c, JOBS, "x/a", "metadata.uid");
    add(c, PODS, "x/p",
        "{'metadata':{'finalizers':['" JOB_TRACKING "']," OWNED_BY("batch/v1", "Job", "a") "}}",
        uid);
    fake_consistently(shows(c, PODS, "x/p", "metadata.finalizers", "[\"" JOB_TRACKING "\"]"));
    fake_delete(c->api, JOBS, "x", "a");
    fake_eventually(shows(c, PODS, "x/p", "metadata.finalizers", "[]"));
    cluster_free(c);
}
END_TEST

/* --- nodes and Services --- */

/* By taint eviction, and by the pod garbage collector. */
START_TEST(a_pod_stays_on_a_node_whose_taint_was_removed)
{
    struct cluster *c =
        begin(_i ? "pod-garbage-collector-controller" : "taint-eviction-controller");
    add(c, NODES, "n1", "{}");
    add(c, PODS, "x/p", "{'spec':{'nodeName':'n1'},'status':{'phase':'Running'}}");
    if (_i)
        request_deletion(c, PODS, "x/p", NULL);
    cluster_wait_seen(c, "pods");
    const char *tainted =
        "{'spec':{'taints':[{'key':'node.kubernetes.io/out-of-service','effect':'NoExecute'}]}}";
    flip(c, NODES, "n1", tainted, "{'spec':{'taints':null}}");
    fake_consistently((_i ? exists : is_alive)(c, PODS, "x/p"));
    change(c, NODES, "n1", "%s", tainted);
    fake_eventually(!(_i ? exists : is_alive)(c, PODS, "x/p"));
    cluster_free(c);
}
END_TEST

START_TEST(a_device_claim_is_not_deleted_for_an_earlier_pod_of_that_name)
{
    struct cluster *c = begin("resourceclaim-controller");
    add(c, PODS, "x/p", "{'spec':{'nodeName':'n1'}}");
    cluster_wait_seen(c, "pods");
    fake_lag(c->api, PODS);
    fake_delete(c->api, PODS, "x", "p");
    add(c, PODS, "x/p", "{'spec':{'nodeName':'n1'}}");
    cleanup_free char *uid = field_of(c, PODS, "x/p", "metadata.uid");
    add(c, DEVICES, "x/gpu", "{'metadata':{" OWNED_BY("v1", "Pod", "p") "}}", uid);
    fake_consistently(is_alive(c, DEVICES, "x/gpu"));
    cluster_free(c);
}
END_TEST

START_TEST(the_endpoints_of_a_service_that_was_created_again_stay)
{
    struct cluster *c = begin("endpoints-controller");
    add(c, "v1/services", "x/s", "{}");
    add(c, "v1/endpoints", "x/s", "{}");
    cluster_wait_seen(c, "services");
    cluster_wait_seen(c, "endpoints");
    pthread_mutex_lock(&c->api->lock);
    struct fake_object *old = fake_find(c->api, "v1/services", "x", "s");
    cJSON *again = json_dup(old->json);
    fake_remove(c->api, old);
    c->api->lagging = "v1/services";
    c->api->lagging_since = c->api->rv;
    fake_insert(c->api, "v1/services", "x", again);
    pthread_mutex_unlock(&c->api->lock);
    fake_consistently(exists(c, "v1/endpoints", "x/s"));
    cluster_free(c);
}
END_TEST

START_TEST(a_token_stays_while_the_cache_lacks_its_account)
{
    struct cluster *c = begin("serviceaccount-token-controller");
    fake_lag(c->api, "v1/serviceaccounts");
    add(c, "v1/serviceaccounts", "x/new", "{}");
    static const char *const keys[] = {"x/new", "x/absent"};
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        add(c, "v1/secrets", keys[i],
            "{'type':'kubernetes.io/service-account-token',"
            "'metadata':{'annotations':{'kubernetes.io/service-account.name':'%s'}}}",
            name_of_key(keys[i]));
    ASSERT_SETTLES(c, {"v1/secrets", "x/absent", GONE}, {"v1/secrets", "x/new", KEPT});
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("stale caches");
    TCase *t = tcase_create("stale caches");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, an_owner_in_an_unserved_version_is_not_gone);
    tcase_add_loop_test(t, an_unseen_owner_is_followed_to_the_new_version_of_its_reference, 0, 2);
    tcase_add_test(t, a_deletion_before_the_first_list_of_a_new_version_is_noticed);
    tcase_add_test(t, a_new_kind_is_collected_while_another_group_is_down);
    tcase_add_test(t, a_dependent_that_is_seen_late_is_still_orphaned);
    tcase_add_test(t, a_deletion_that_only_a_watch_reports_is_checked);
    tcase_add_test(t, a_namespace_with_an_unserved_resource_is_not_empty);
    tcase_add_test(t, a_daemon_stays_on_a_node_that_fits_again);
    tcase_add_loop_test(t, a_pod_stays_if_its_workload_wants_it_again, 0, 4);
    tcase_add_test(t, a_pod_that_was_taken_out_of_its_set_is_not_scaled_down);
    tcase_add_test(t, claims_are_not_given_to_a_pod_under_an_outdated_policy);
    tcase_add_test(t, a_pod_stays_tracked_while_the_cache_lacks_its_job);
    tcase_add_loop_test(t, a_pod_stays_on_a_node_whose_taint_was_removed, 0, 2);
    tcase_add_test(t, a_device_claim_is_not_deleted_for_an_earlier_pod_of_that_name);
    tcase_add_test(t, a_token_stays_while_the_cache_lacks_its_account);
    tcase_add_test(t, the_endpoints_of_a_service_that_was_created_again_stay);
    suite_add_tcase(s, t);
    return suite_run(s);
}
