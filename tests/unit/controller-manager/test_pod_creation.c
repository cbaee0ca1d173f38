/* Workloads leave the names of their pods to the API server, and create none twice. */
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define TEMPLATE                                                                                   \
    "'template':{'metadata':{'labels':{'app':'a'}},'spec':{'containers':[{'name':'c'}]}}"
#define SELECTOR "'selector':{'matchLabels':{'app':'a'}}"

static const struct {
    const char *controller, *collection, *spec;
} workloads[] = {
    {"replicaset-controller", "apps/v1/replicasets", "'replicas':1," SELECTOR},
    {"replicationcontroller-controller", "v1/replicationcontrollers",
     "'replicas':1,'selector':{'app':'a'}"},
    {"daemonset-controller", "apps/v1/daemonsets", SELECTOR},
    {"job-controller", "batch/v1/jobs", "'completions':1," SELECTOR},
};

static atomic_int creations, named_creations;

static void count_creations(struct httpd_request *r)
{
    if (strcmp(httpd_method(r), "POST") != 0 || !strstr(httpd_path(r), "/pods"))
        return;
    size_t length;
    const char *text = httpd_body(r, &length);
    cleanup_json cJSON *pod = json_parse(text, length, NULL);
    named_creations += json_str(pod, "metadata.name") != NULL;
    creations++;
}

static struct cluster *begin(const char *controller)
{
    struct cluster *c = cluster_new();
    cluster_observer = count_creations;
    add(c, NODES, "n1", "{}");
    cluster_start(c, controller, NULL);
    fake_eventually(manager_running(c->manager));
    return c;
}

START_TEST(a_lost_answer_gives_no_second_pod)
{
    struct cluster *c = begin(workloads[_i].controller);
    fake_lag(c->api, PODS);
    cluster_lost_pod_answers = 1;
    add(c, workloads[_i].collection, "x/a", "{'spec':{%s," TEMPLATE "}}", workloads[_i].spec);
    fake_eventually(creations > 0);
    fake_consistently(creations == 1);
    fake_lag(c->api, NULL);
    fake_consistently(creations == 1);
    ck_assert_int_eq(named_creations, 0);
    cleanup_json cJSON *pod = cluster_find(c, PODS, NULL, NULL);
    fake_delete(c->api, PODS, "x", meta_name(pod));
    fake_eventually(creations == 2);
    cluster_free(c);
}
END_TEST

static void remove_a_pod(struct cluster *c)
{
    cleanup_json cJSON *pod = cluster_find(c, PODS, NULL, NULL);
    if (pod)
        fake_delete(c->api, PODS, "x", meta_name(pod));
}

START_TEST(a_workload_whose_pods_vanish_is_slowed_down)
{
    struct cluster *c = begin(workloads[_i].controller);
    add(c, workloads[_i].collection, "x/a", "{'spec':{%s," TEMPLATE "}}", workloads[_i].spec);
    fake_repeat(remove_a_pod(c), has_event(c, "ReplacedTooOften"));
    ck_assert_int_gt(creations, 100);
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("pod creation");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, a_lost_answer_gives_no_second_pod, 0, ARRAY_LEN(workloads));
    tcase_add_loop_test(t, a_workload_whose_pods_vanish_is_slowed_down, 0, ARRAY_LEN(workloads));
    suite_add_tcase(s, t);
    return suite_run(s);
}
