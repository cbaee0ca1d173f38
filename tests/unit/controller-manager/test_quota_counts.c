/* A deleted object of any cached kind frees its quota without waiting for the periodic count. */
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define QUOTAS "v1/resourcequotas"

START_TEST(a_deleted_workload_frees_its_quota)
{
    static const char *const kinds[][2] = {{"batch/v1/jobs", "count/jobs.batch"},
                                           {"apps/v1/statefulsets", "count/statefulsets.apps"}};
    struct cluster *c = cluster_new();
    add(c, kinds[_i][0], "x/a", "{}");
    add(c, QUOTAS, "x/q", "{'spec':{'hard':{'%s':'1'}}}", kinds[_i][1]);
    cluster_start(c, "resourcequota-controller,job-controller,statefulset-controller", NULL);
    cleanup_free char *one = mem_printf("{\"%s\":\"1\"}", kinds[_i][1]);
    cleanup_free char *none = mem_printf("{\"%s\":\"0\"}", kinds[_i][1]);
    fake_eventually(shows(c, QUOTAS, "x/q", "status.used", one));
    fake_delete(c->api, kinds[_i][0], "x", "a");
    fake_eventually(shows(c, QUOTAS, "x/q", "status.used", none));
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("quota counts");
    TCase *t = tcase_create("quota counts");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, a_deleted_workload_frees_its_quota, 0, 2);
    suite_add_tcase(s, t);
    return suite_run(s);
}
