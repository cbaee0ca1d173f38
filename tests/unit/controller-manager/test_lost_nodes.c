/* The pods of a lost node stop being ready, also if another program has declared the node lost. */
#include <check.h>
#include "common/api/conditions.h"
#include "tests/unit/controller-manager/cluster.h"
#include "tests/unit/suite.h"

static void set_ready(struct cluster *c, const char *node, const char *status, const char *reason)
{
    cleanup_free char *patch = mem_printf(
        "{\"status\":{\"conditions\":[{\"type\":\"Ready\",\"status\":\"%s\",\"reason\":\"%s\"}]}}",
        status, reason);
    fake_change(c->api, "v1/nodes", "", node, patch);
}

/* A ready node, and a ready pod of the same name on it. */
static void add_node(struct cluster *c, const char *name)
{
    static const char ready[] =
        "\"status\":{\"conditions\":[{\"type\":\"Ready\",\"status\":\"True\"}]}";
    cleanup_free char *node = mem_printf("{\"metadata\":{\"name\":\"%s\"},%s}", name, ready);
    cleanup_free char *pod = mem_printf(
        "{\"metadata\":{\"name\":\"%s\",\"namespace\":\"x\"},\"spec\":{\"nodeName\":\"%s\"},%s}",
        name, name, ready);
    cluster_add(c, "v1/nodes", node);
    cluster_add(c, "v1/pods", pod);
}

static bool pod_is_ready(struct cluster *c, const char *name)
{
    cleanup_free char *text = fake_field(c->api, "v1/pods", "x", name, "status");
    cleanup_json cJSON *pod = cJSON_CreateObject();
    json_set(pod, "status", json_parse(text, strlen(text), NULL));
    return pod_ready(pod);
}

/* The grace period is long, so the controller itself declares no node lost. A pod on a node that
 * was not ready before shows that the controller has started. */
static void start(struct cluster *c)
{
    struct manager_options options;
    manager_default_options(&options);
    options.node_monitor_grace_period_ms = 3600 * 1000;
    add_node(c, "early");
    set_ready(c, "early", "False", "KubeletNotReady");
    cluster_start(c, "node-lifecycle-controller", &options);
    fake_eventually(!pod_is_ready(c, "early"));
}

START_TEST(another_program_sets_the_condition)
{
    struct cluster *c = cluster_new();
    add_node(c, "lost");
    add_node(c, "healthy");
    start(c);
    set_ready(c, "healthy", "Unknown", "SetByHand");
    set_ready(c, "lost", "Unknown", "NodeStatusUnknown");
    fake_eventually(!pod_is_ready(c, "lost"));
    ck_assert(pod_is_ready(c, "healthy"));
    cluster_free(c);
}
END_TEST

START_TEST(the_node_was_lost_before_the_controller_started)
{
    struct cluster *c = cluster_new();
    add_node(c, "lost");
    set_ready(c, "lost", "Unknown", "NodeStatusUnknown");
    start(c);
    fake_eventually(!pod_is_ready(c, "lost"));
    cluster_free(c);
}
END_TEST

START_TEST(a_kubelet_that_reports_a_failure_keeps_its_pods_until_it_is_lost)
{
    struct cluster *c = cluster_new();
    add_node(c, "failing");
    add_node(c, "later");
    start(c);
    set_ready(c, "failing", "False", "KubeletNotReady");
    /* There is one worker, so the first change has been handled before the second. */
    set_ready(c, "later", "Unknown", "NodeStatusUnknown");
    fake_eventually(!pod_is_ready(c, "later"));
    ck_assert(pod_is_ready(c, "failing"));
    set_ready(c, "failing", "Unknown", "NodeStatusUnknown");
    fake_eventually(!pod_is_ready(c, "failing"));
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("lost nodes");
    TCase *cases = tcase_create("lost nodes");
    tcase_set_timeout(cases, 60);
    tcase_add_test(cases, another_program_sets_the_condition);
    tcase_add_test(cases, the_node_was_lost_before_the_controller_started);
    tcase_add_test(cases, a_kubelet_that_reports_a_failure_keeps_its_pods_until_it_is_lost);
    suite_add_tcase(suite, cases);
    return suite_run(suite);
}
