/* What `skiff chaos` counts as downtime, how much of it is allowed, and which container was killed.
 */
#include "common/base/mem.h"
#include "tools/skiff/chaos/downtime.h"
#include "tools/skiff/chaos/forced_stops.h"
#include "tests/unit/suite.h"
#include "tests/unit/documents.h"

/* In `pattern`, which is repeated, "." is a success, "x" a failure and "s" an answer after 2 s. */
static const struct {
    const char *pattern;
    int count, usual_ms, down_ms;
    const char *fault;
    int given_ms;
    bool is_fast, is_allowed;
} cases[] = {
    {".", 100, 5, 0, "drain", -1, true, true},
    {"xx.", 141, 5, 14000, "pause", -1, true, false},
    {"x..", 99, 5, 9700, "pause", -1, true, false},
    {"s..", 99, 5, 9700, "pause", -1, true, false},
    {"s..", 99, 900, 0, "pause", -1, true, true}, /* it is always slow */
    {"x...................", 100, 5, 500, "kill", -1, true, true},
    {"x", 1, 5, 100, "restart", -1, true, false},
    {"x", 1, 5, 100, "restart", 1000, true, true},
    {"s", 1, 5, 100, "restart", -1, true, true},
    {"x", 1, 5, 100, "kill", 0, true, false},
    {"x.", 600, 5, 59900, "power-off", -1, true, false},
    {"x.", 600, 5, 59900, "power-off", -1, false, true},
    {"x.", 600, 5, 59900, "power-off", 5000, false, false},
    {"x.", 600, 5, 59900, "pause", -1, false, false},
    {"x", 100, 5, 10000, "power-off", -1, false, false},
};

START_TEST(failed_time_is_counted_and_limited)
{
    struct outage_log log = {.slowness = 1};
    outage_log_add(&log, 0, cases[_i].usual_ms, NULL);
    int64_t now = 1000;
    outage_log_restart(&log, now);
    for (int i = 0; i < cases[_i].count; i++, now += OUTAGE_INTERVAL_MS) {
        char result = cases[_i].pattern[(size_t)i % strlen(cases[_i].pattern)];
        outage_log_add(&log, now, now + (result == 's' ? 2000 : 5), result == 'x' ? "503" : NULL);
    }
    struct outage outage = outage_log_sum_up(&log, now);
    outage_log_clear(&log);
    ck_assert_int_eq(outage.down_ms, cases[_i].down_ms);
    const struct downtime_limits limits = {cases[_i].given_ms, cases[_i].is_fast, 1};
    cleanup_buf struct buf verdict = {0};
    ck_assert_int_eq(downtime_is_allowed(&limits, cases[_i].fault, &outage, &verdict),
                     cases[_i].is_allowed);
    ck_assert_int_eq(!strstr(buf_str(&verdict), "requests failed"), cases[_i].is_allowed);
}
END_TEST

/* The pod is deleted at second 10, with a grace period of 30. */
static const struct {
    int timestamp, grace, exit_code, finished;
    bool was_killed;
} stops[] = {{40, 30, 137, 40, true},
             {10, 0, 137, 40, true},
             {40, 30, 137, 12, false},
             {10, 0, 137, 12, false},
             {40, 30, 0, 40, false}};

START_TEST(only_a_kill_at_the_end_of_the_grace_period_counts)
{
    cleanup_free char *text = mem_printf(
        "metadata: {deletionTimestamp: '2026-01-01T00:00:%dZ', deletionGracePeriodSeconds: %d}\n"
        "spec: {terminationGracePeriodSeconds: 30}\n"
        "status: {containerStatuses: [{state: {terminated: {exitCode: %d, finishedAt: "
        "'2026-01-01T00:00:%dZ'}}}]}",
        stops[_i].timestamp, stops[_i].grace, stops[_i].exit_code, stops[_i].finished);
    cleanup_json cJSON *pod = parse_yaml(text);
    ck_assert_int_eq(forced_stops_find(pod) != NULL, stops[_i].was_killed);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("chaos verdicts");
    TCase *all = tcase_create("all");
    tcase_add_loop_test(all, failed_time_is_counted_and_limited, 0, ARRAY_LEN(cases));
    tcase_add_loop_test(all, only_a_kill_at_the_end_of_the_grace_period_counts, 0,
                        ARRAY_LEN(stops));
    tcase_set_timeout(all, 120);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
