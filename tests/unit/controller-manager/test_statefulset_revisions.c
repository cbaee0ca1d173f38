/* Which revision a StatefulSet's pod keeps while the template changes. */
#include "controller-manager/workloads/history.h"
#include "controller-manager/workloads/statefulset/pod.h"
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define SETS     "apps/v1/statefulsets"
#define REVISION "metadata.labels.controller-revision-hash"

static struct cluster *begin_rolling_update(void)
{
    struct cluster *c = cluster_new();
    add(c, SETS, "x/a",
        "{'spec':{'replicas':3,'updateStrategy':{'type':'RollingUpdate'},"
        "'selector':{'matchLabels':{'app':'a'}},'template':{'metadata':{'labels':{'app':'a'}},"
        "'spec':{'containers':[{'name':'c','image':'good'}]}}}}");
    cluster_start(c, "statefulset-controller", NULL);
    with_kubelets(c, shows(c, SETS, "x/a", "status.readyReplicas", "3"));
    return c;
}

static void change_template(struct cluster *c)
{
    change(c, SETS, "x/a", "{'spec':{'template':{'metadata':{'annotations':{'new':'yes'}}}}}");
}

START_TEST(a_starting_pod_of_a_working_revision_is_waited_for)
{
    struct cluster *c = begin_rolling_update();
    fake_delete(c->api, PODS, "x", "a-0");
    fake_eventually(exists(c, PODS, "x/a-0"));
    cleanup_free char *uid = field_of(c, PODS, "x/a-0", "metadata.uid");
    cluster_wait_seen(c, "pods");
    change_template(c);
    fake_consistently(shows(c, PODS, "x/a-0", "metadata.uid", uid));
    cluster_free(c);
}
END_TEST

START_TEST(an_evicted_pod_that_the_rollout_has_not_reached_returns_unchanged)
{
    struct cluster *c = begin_rolling_update();
    cleanup_free char *good = field_of(c, PODS, "x/a-0", REVISION);
    change_template(c);
    fake_eventually(!is_alive(c, PODS, "x/a-2"));
    fake_delete(c->api, PODS, "x", "a-2");
    fake_eventually(shows(c, SETS, "x/a", "status.updatedReplicas", "1"));
    fake_delete(c->api, PODS, "x", "a-0");
    fake_eventually(exists(c, PODS, "x/a-0"));
    ck_assert(shows(c, PODS, "x/a-0", REVISION, good));
    cluster_free(c);
}
END_TEST

/* CVE-2026-2270 */
START_TEST(a_revision_cannot_move_a_pod_to_another_namespace)
{
    cleanup_json cJSON *set =
        parse_and_free(mem_strdup("{'metadata':{'name':'a','namespace':'x','uid':'own'}}"));
    cleanup_json cJSON *revision = parse_and_free(
        mem_strdup("{'data':{'metadata':{'namespace':'y'},'spec':{'template':{'metadata':"
                   "{'name':'b','namespace':'y','ownerReferences':[{'uid':'foreign'}]}}}}}"));
    cleanup_json cJSON *pod = stateful_pod_new(set, revision_template(revision), "r", 0);
    ck_assert_str_eq(meta_ns(pod), "x");
    ck_assert_str_eq(meta_name(pod), "a-0");
    ck_assert_str_eq(controller_uid(pod), "own");
    ck_assert_int_eq(cJSON_GetArraySize(json_path(pod, "metadata.ownerReferences")), 1);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("statefulset revisions");
    TCase *t = tcase_create("statefulset revisions");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, a_starting_pod_of_a_working_revision_is_waited_for);
    tcase_add_test(t, an_evicted_pod_that_the_rollout_has_not_reached_returns_unchanged);
    tcase_add_test(t, a_revision_cannot_move_a_pod_to_another_namespace);
    suite_add_tcase(s, t);
    return suite_run(s);
}
