/* Which pods are deleted from a node that was tainted before the controller started. */
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define FOR_AN_HOUR "{'operator':'Exists','effect':'NoExecute','tolerationSeconds':3600}"

static void add_node(struct cluster *c, const char *name, const char *key, const char *effect)
{
    add(c, NODES, name,
        "{'kind':'Node','spec':{'taints':[{'key':'%s','effect':'%s',"
        "'timeAdded':'2020-01-01T00:00:00Z'}]}}",
        key, effect);
}

static void add_pod(struct cluster *c, const char *key, const char *node, const char *toleration)
{
    add(c, PODS, key,
        "{'apiVersion':'v1','kind':'Pod','metadata':{'creationTimestamp':'2019-01-01T00:00:00Z'},"
        "'spec':{'nodeName':'%s','tolerations':[%s]},'status':{'phase':'Running'}}",
        node, toleration);
}

START_TEST(only_pods_that_do_not_tolerate_the_taint_are_deleted)
{
    struct cluster *c = cluster_new();
    add_node(c, "tainted", "example.com/broken", "NoExecute");
    add_node(c, "closed", "example.com/broken", "NoSchedule");
    add_node(c, "lost", "node.kubernetes.io/unreachable", "NoExecute");
    add_pod(c, "x/intolerant", "tainted", "");
    add_pod(c, "x/mistaken", "tainted", "{'key':'example.com/other','operator':'Exists'}");
    add_pod(c, "x/tolerant", "tainted", "{'key':'example.com/broken','operator':'Exists'}");
    add_pod(c, "x/elsewhere", "closed", "");
    /* The hour begins when the controller sees the taint, whatever its timeAdded says. */
    add_pod(c, "x/patient", "tainted", FOR_AN_HOUR);
    add_pod(c, "x/waiting", "lost", FOR_AN_HOUR);
    cluster_start(c, "taint-eviction-controller", NULL);
    ASSERT_SETTLES(c, {PODS, "x/intolerant", DELETED}, {PODS, "x/mistaken", DELETED},
                   {PODS, "x/tolerant", KEPT}, {PODS, "x/elsewhere", KEPT},
                   {PODS, "x/patient", KEPT}, {PODS, "x/waiting", KEPT});
    cleanup_free char *conditions = field_of(c, PODS, "x/intolerant", "status.conditions");
    ck_assert_ptr_nonnull(strstr(conditions, "DeletionByTaintManager"));
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("taint eviction");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 120);
    tcase_add_test(t, only_pods_that_do_not_tolerate_the_taint_are_deleted);
    suite_add_tcase(s, t);
    return suite_run(s);
}
