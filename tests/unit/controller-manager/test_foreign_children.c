/* An object in one namespace cannot pass for the child of a workload in another, whatever UID its
 * owner reference has. */
#include "common/base/text.h"
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define JOBS     "batch/v1/jobs"
#define CRONJOBS "batch/v1/cronjobs"
#define SPEC                                                                                       \
    "'selector':{'matchLabels':{'app':'a'}},'template':{'metadata':{'labels':{'app':'a'}},"        \
    "'spec':{'containers':[{'name':'c','image':'i'}]}}"
#define CHILD_OF                                                                                   \
    "'labels':{'app':'a'},'ownerReferences':[{'apiVersion':'%s','kind':'%s','name':'a',"           \
    "'uid':'%s','controller':true}]"

static const struct workload {
    const char *controller, *api_version, *kind, *collection, *child_kind, *children;
} workloads[] = {
    {"replicaset-controller", "apps/v1", "ReplicaSet", "apps/v1/replicasets", "Pod", PODS},
    {"statefulset-controller", "apps/v1", "StatefulSet", "apps/v1/statefulsets", "Pod", PODS},
    {"daemonset-controller", "apps/v1", "DaemonSet", "apps/v1/daemonsets", "Pod", PODS},
    {"job-controller", "batch/v1", "Job", JOBS, "Pod", PODS},
    {"deployment-controller", "apps/v1", "Deployment", "apps/v1/deployments", "ReplicaSet",
     "apps/v1/replicasets"},
};
static atomic_int writes_to_tenant;

static void count_writes(struct httpd_request *r)
{
    writes_to_tenant +=
        !same_text(httpd_method(r), "GET") && strstr(httpd_path(r), "/namespaces/tenant/");
}

START_TEST(a_workload_neither_counts_nor_adopts_a_foreign_object)
{
    const struct workload *w = &workloads[_i / 3];
    struct cluster *c = cluster_new();
    cluster_observer = count_writes;
    add(c, NODES, "n1", "{}");
    add(c, w->collection, "x/a", "{'spec':{'replicas':1,'parallelism':1," SPEC "}}");
    cleanup_free char *uid = field_of(c, w->collection, "x/a", "metadata.uid");
    const char *const uids[] = {uid, "orphan/x", "x"};
    add(c, w->children, "tenant/a-0",
        "{'kind':'%s','metadata':{" CHILD_OF "},'spec':{'nodeName':'n1','replicas':1," SPEC "},"
        "'status':{'phase':'Running'}}",
        w->child_kind, w->api_version, w->kind, uids[_i % 3]);
    cluster_start(c, w->controller, NULL);
    fake_eventually(cluster_count(c, w->children, "x") == 1);
    fake_consistently(cluster_count(c, w->children, "x") == 1 && !writes_to_tenant);
    cluster_free(c);
}
END_TEST

START_TEST(foreign_jobs_do_not_push_out_the_history_of_a_cronjob)
{
    struct cluster *c = cluster_new();
    add(c, CRONJOBS, "x/a",
        "{'spec':{'schedule':'0 0 1 1 *','suspend':true,'successfulJobsHistoryLimit':1}}");
    cleanup_free char *uid = field_of(c, CRONJOBS, "x/a", "metadata.uid");
    static const char *const jobs[] = {"x/oldest", "x/kept", "tenant/newest"};
    for (size_t i = 0; i < ARRAY_LEN(jobs); i++)
        add(c, JOBS, jobs[i],
            "{'metadata':{" CHILD_OF "},'status':{'startTime':'202%zu-01-01T00:00:00Z',"
            "'conditions':[{'type':'Complete','status':'True'}]}}",
            "batch/v1", "CronJob", uid, i);
    cluster_start(c, "cronjob-controller", NULL);
    ASSERT_SETTLES(c, {JOBS, "x/oldest", GONE}, {JOBS, "x/kept", KEPT});
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("foreign children");
    TCase *t = tcase_create("foreign children");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, a_workload_neither_counts_nor_adopts_a_foreign_object, 0,
                        3 * ARRAY_LEN(workloads));
    tcase_add_test(t, foreign_jobs_do_not_push_out_the_history_of_a_cronjob);
    suite_add_tcase(s, t);
    return suite_run(s);
}
