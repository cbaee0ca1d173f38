/* The Deployment controller alone, so that a test decides what its ReplicaSets report. */
#include "controller-manager/workloads/rollout.h"
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define DEPLOYMENTS "apps/v1/deployments"
#define SETS        "apps/v1/replicasets"
#define SPEC                                                                                       \
    "'spec':{'replicas':%d,'selector':{'matchLabels':{'app':'a'}},"                                \
    "'strategy':{'type':'RollingUpdate','rollingUpdate':{'maxSurge':1,'maxUnavailable':1}},"       \
    "'template':{'metadata':{'labels':{'app':'a'}},'spec':{'hostname':'%s'}}}"

static void add_set(struct cluster *c, const char *key, int replicas, int available)
{
    add(c, SETS, key,
        "{'metadata':{'labels':{'app':'a'}}," SPEC ",'status':{'availableReplicas':%d}}", replicas,
        name_of_key(key), available);
}

START_TEST(pods_that_are_about_to_be_deleted_are_not_available)
{
    struct cluster *c = cluster_new();
    add(c, DEPLOYMENTS, "x/a", "{" SPEC "}", 4, "new");
    add_set(c, "x/old", 2, 3);
    add_set(c, "x/new", 3, 2);
    cluster_start(c, "deployment-controller", NULL);
    ASSERT_SETTLES(c, {SETS, "x/new", "spec.replicas", "4"}, {SETS, "x/old", "spec.replicas", "1"});
    cluster_free(c);
}
END_TEST

START_TEST(a_long_name_is_cut_to_make_room_for_the_hash)
{
    struct cluster *c = cluster_new();
    cleanup_free char *key = mem_printf("x/%0253d", 0);
    add(c, DEPLOYMENTS, key, "{" SPEC "}", 1, "new");
    cluster_start(c, "deployment-controller", NULL);
    fake_eventually(cluster_count(c, SETS, "x") == 1);
    cleanup_json cJSON *set = cluster_find(c, SETS, NULL, NULL);
    ck_assert_uint_eq(strlen(meta_name(set)), 253);
    ck_assert_str_eq(strchr(meta_name(set), '-') + 1,
                     json_map_str(meta_labels(set), "pod-template-hash"));
    cluster_free(c);
}
END_TEST

START_TEST(sets_of_the_same_second_are_ordered_by_revision)
{
    cleanup_json cJSON *newer = cJSON_CreateObject();
    cleanup_json cJSON *older = cJSON_CreateObject();
    json_set_str(newer, "metadata.name", "a");
    json_set_str(older, "metadata.name", "b");
    meta_set_annotation(newer, REVISION_ANNOTATION, "2");
    meta_set_annotation(older, REVISION_ANNOTATION, "1");
    cJSON *sets[] = {newer, older};
    sort_sets(sets, ARRAY_LEN(sets), OLDEST_FIRST);
    ck_assert_ptr_eq(sets[0], older);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("deployment");
    TCase *t = tcase_create("deployment");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, pods_that_are_about_to_be_deleted_are_not_available);
    tcase_add_test(t, a_long_name_is_cut_to_make_room_for_the_hash);
    tcase_add_test(t, sets_of_the_same_second_are_ordered_by_revision);
    suite_add_tcase(s, t);
    return suite_run(s);
}
