/* Pods with amounts and lists at their limits. */
#include "tests/unit/scheduler/cluster.h"
#include "tests/unit/suite.h"

#define REQUESTS(list) "\"containers\":[{\"resources\":{\"requests\":{" list "}}}]"

/* The node has 4 CPUs, 8Gi, 10Gi and 2 GPUs. */
static const struct {
    const char *resource, *half, *more_than_half;
} amounts[] = {
    {"cpu", "2", "2001m"},
    {"memory", "4Gi", "4097Mi"},
    {"ephemeral-storage", "5Gi", "5121Mi"},
    {"example.com/gpu", "1", "2"},
};

static char *spec_requesting(const char *resource, const char *amount)
{
    return mem_printf(REQUESTS("\"%s\":\"%s\""), resource, amount);
}

START_TEST(huge_requests_leave_the_sums_as_they_were)
{
    struct cluster c;
    cluster_init(&c);
    add_node(&c, "n", "", "");
    const char *resource = amounts[_i].resource;
    cleanup_free char *half = spec_requesting(resource, amounts[_i].half);
    cleanup_free char *more = spec_requesting(resource, amounts[_i].more_than_half);
    cleanup_free char *huge = spec_requesting(resource, "7Ei");
    cleanup_free char *refusal =
        mem_printf("0/1 nodes are available: 1 Insufficient %s. preemption: 0/1 nodes are "
                   "available: 1 No preemption victims found for incoming pod.",
                   resource);
    add_pod(&c, "n", "resident", "", half);
    add_pod(&c, "n", "huge-1", "", huge);
    add_pod(&c, "n", "huge-2", "", huge);
    cache_remove_pod(&c.cache, "huge-1");
    EXPECT_PLACE(&c, "", half, refusal);
    cache_remove_pod(&c.cache, "huge-2");
    EXPECT_PLACE(&c, "", half, "n");
    EXPECT_PLACE(&c, "", more, refusal);
    cluster_clear(&c);
}
END_TEST

START_TEST(a_node_forgets_the_resource_names_of_a_pod_that_has_gone)
{
    enum { COUNT = 30000 };
    struct cluster c;
    cluster_init(&c);
    add_node(&c, "n", "", "");
    cleanup_buf struct buf list = {0};
    for (int i = 0; i < COUNT; i++)
        buf_printf(&list, "%s\"a.io/%d\":\"1\"", i ? "," : "", i);
    cleanup_free char *many = mem_printf(REQUESTS("%s"), buf_str(&list));
    add_pod(&c, "n", "resident", "", REQUESTS("\"a.io/7\":\"2\""));
    add_pod(&c, "n", "many", "", many);
    const struct resources *requested = &cache_node(&c.cache, "n")->requested;
    ck_assert_int_eq(resources_scalar(requested, "a.io/7"), 3);
    cache_remove_pod(&c.cache, "many");
    ck_assert_uint_eq(requested->scalar_count, 1);
    ck_assert_int_eq(resources_scalar(requested, "a.io/7"), 2);
    cluster_clear(&c);
}
END_TEST

static char *spec_with_constraints(int count)
{
    struct buf spec = {0};
    buf_adds(&spec, "\"topologySpreadConstraints\":[");
    for (int i = 0; i < count; i++)
        buf_printf(&spec, "%s{\"topologyKey\":\"k%d\",\"whenUnsatisfiable\":\"ScheduleAnyway\"}",
                   i ? "," : "", i);
    buf_addc(&spec, ']');
    return buf_take(&spec);
}

START_TEST(too_many_spread_constraints_are_refused)
{
    struct cluster c;
    cluster_init(&c);
    add_node(&c, "n", "", "");
    cleanup_free char *most = spec_with_constraints(32), *more = spec_with_constraints(33);
    EXPECT_PLACE(&c, "", most, "n");
    cleanup_free char *message = place_of(&c, "", more);
    ck_assert_msg(strstr(message, "more than 32 topology spread constraints"), "%s", message);
    cluster_clear(&c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("amounts");
    TCase *t = tcase_create("amounts");
    tcase_set_timeout(t, 120);
    tcase_add_loop_test(t, huge_requests_leave_the_sums_as_they_were, 0, ARRAY_LEN(amounts));
    tcase_add_test(t, a_node_forgets_the_resource_names_of_a_pod_that_has_gone);
    tcase_add_test(t, too_many_spread_constraints_are_refused);
    suite_add_tcase(s, t);
    return suite_run(s);
}
