/* Workloads that grow, or lose all their pods, are not slowed down. e2e/runaway-workloads.sh has
 * those that are. */
#include <sys/param.h>
#include "common/json/json.h"
#include "controller-manager/framework/creation_pace.h"
#include "tests/unit/suite.h"

static const int64_t sizes[] = {1, 40, 5000, 150000};

START_TEST(all_pods_can_be_created_three_times_without_a_pause)
{
    enum { BURST = 500 };
    struct controller c = {.creations = creation_pace_new()};
    cJSON *json = cJSON_Parse("{\"metadata\":{\"uid\":\"u\",\"generation\":1}}");
    const struct kube_object owner = {.json = json, .uid = "u", .key = "x/a"};
    for (int round = 0; round < 3; round++)
        for (int64_t existing = 0; existing < sizes[_i]; existing += BURST) {
            creation_pace_count(&c, NULL, json, MIN(BURST, sizes[_i] - existing), existing);
            ck_assert(!creation_pace_defers(&c, &owner));
        }
    creation_pace_free(c.creations);
    cJSON_Delete(json);
}
END_TEST

START_TEST(a_job_whose_pods_succeed_is_not_slowed_down)
{
    struct controller c = {.creations = creation_pace_new()};
    cJSON *json = cJSON_Parse("{\"metadata\":{\"uid\":\"u\",\"generation\":1}}");
    const struct kube_object owner = {.json = json, .uid = "u", .key = "x/a"};
    for (int succeeded = 0; succeeded < 1000; succeeded++) {
        json_set_int(json, "status.succeeded", succeeded);
        creation_pace_count(&c, NULL, json, 1, 0);
        ck_assert(!creation_pace_defers(&c, &owner));
    }
    creation_pace_free(c.creations);
    cJSON_Delete(json);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("creation_pace");
    TCase *t = tcase_create("creation_pace");
    tcase_add_loop_test(t, all_pods_can_be_created_three_times_without_a_pause, 0,
                        sizeof sizes / sizeof *sizes);
    tcase_add_test(t, a_job_whose_pods_succeed_is_not_slowed_down);
    suite_add_tcase(s, t);
    return suite_run(s);
}
