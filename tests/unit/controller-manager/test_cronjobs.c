/* CronJobs against an API in this process. Schedules of once a year, for CronJobs made long ago:
 * their last time is known, and the next one does not come while a test runs. */
#include <check.h>
#include <time.h>
#include "tests/unit/controller-manager/cluster.h"
#include "tests/unit/suite.h"

#define YEARLY        "\"schedule\":\"0 0 1 1 *\""
#define CREATED(when) "\"creationTimestamp\":\"" when "\""

static struct cluster *begin(const char *created, const char *spec, const char *status)
{
    struct cluster *c = cluster_new();
    cluster_add(c, "v1/namespaces",
                "{\"apiVersion\":\"v1\",\"kind\":\"Namespace\",\"metadata\":{\"name\":\"x\"}}");
    cleanup_free char *text = mem_printf(
        "{\"apiVersion\":\"batch/v1\",\"kind\":\"CronJob\",\"metadata\":{\"name\":\"c\",\"namespace\":\"x\",%s},"
        "\"spec\":{%s,\"jobTemplate\":{\"metadata\":{\"labels\":{\"a\":\"b\"}},\"spec\":{\"parallelism\":7}}},"
        "\"status\":{%s}}",
        created, spec, status);
    cluster_add(c, "batch/v1/cronjobs", text);
    return c;
}

/* This year's first minute, in a time zone that is so many seconds ahead of UTC. */
static int64_t new_year(int offset)
{
    time_t now = time(NULL) + offset;
    struct tm tm;
    gmtime_r(&now, &tm);
    tm = (struct tm){.tm_year = tm.tm_year, .tm_mday = 1};
    return (int64_t)timegm(&tm) - offset;
}

static char *name_of_this_year(void)
{
    return mem_printf("c-%lld", (long long)new_year(0) / 60);
}

static void add_job(struct cluster *c, const char *name, const char *condition, const char *started)
{
    cleanup_free char *uid = fake_field(c->api, "batch/v1/cronjobs", "x", "c", "metadata.uid");
    cleanup_free char *text = mem_printf(
        "{\"apiVersion\":\"batch/v1\",\"kind\":\"Job\",\"metadata\":{\"name\":\"%s\",\"namespace\":\"x\","
        "\"ownerReferences\":[{\"apiVersion\":\"batch/v1\",\"kind\":\"CronJob\",\"name\":\"c\",\"uid\":\"%s\","
        "\"controller\":true}]},\"status\":{\"startTime\":\"%s\",\"completionTime\":\"%s\",\"conditions\":["
        "{\"type\":\"%s\",\"status\":\"True\"}]}}",
        name, uid, started, started, condition);
    cluster_add(c, "batch/v1/jobs", text);
}

static bool status_is(struct cluster *c, const char *field, const char *want)
{
    cleanup_free char *path = mem_printf("status.%s", field),
                      *have = fake_field(c->api, "batch/v1/cronjobs", "x", "c", path);
    return !strcmp(have, want);
}

static int active_jobs(struct cluster *c)
{
    cleanup_free char *text = fake_field(c->api, "batch/v1/cronjobs", "x", "c", "status.active");
    cleanup_json cJSON *active = json_parse(text, strlen(text), NULL);
    return cJSON_GetArraySize(active);
}

static bool event_is(const cJSON *event, const void *reason_and_message)
{
    cleanup_free char *text =
        mem_printf("%s: %s", json_str_or(event, "reason", ""), json_str_or(event, "message", ""));
    return !strncmp(text, reason_and_message, strlen(reason_and_message));
}

static bool has_event(struct cluster *c, const char *reason_and_message)
{
    cleanup_json cJSON *event = cluster_find(c, "v1/events", event_is, reason_and_message);
    return event != NULL;
}

static bool job_is(const cJSON *job, const void *name)
{
    return !strcmp(meta_name(job), name);
}

static bool has_job(struct cluster *c, const char *name)
{
    cleanup_json cJSON *job = cluster_find(c, "batch/v1/jobs", job_is, name);
    return job != NULL;
}

/* Until the controller has seen all that happened, and a moment more in which it could do too much.
 */
static void settle(struct cluster *c)
{
    for (int writes = -1, quiet = 0; quiet < 10; quiet++) {
        nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
        int now = fake_counter(c->api, &c->api->writes);
        quiet = now == writes ? quiet : 0;
        writes = now;
    }
}

START_TEST(a_job_when_it_is_time)
{
    struct cluster *c =
        begin(CREATED("2020-05-01T00:00:00Z"),
              YEARLY ",\"timeZone\":\"Europe/Rome\",\"concurrencyPolicy\":\"Allow\"", "");
    cluster_start(c, "cronjob-controller", NULL);
    cleanup_free char *name = mem_printf("c-%lld", (long long)new_year(3600) / 60),
                      *created = mem_printf("SuccessfulCreate: Created job %s", name);
    fake_eventually(active_jobs(c) == 1);
    settle(c);
    ck_assert_int_eq(cluster_count(c, "batch/v1/jobs", "x"), 1);
    cleanup_json cJSON *job = cluster_find(c, "batch/v1/jobs", job_is, name);
    ck_assert_ptr_nonnull(job);
    ck_assert_int_eq(json_int(job, "spec.parallelism", 0), 7);
    ck_assert_str_eq(json_map_str(meta_labels(job), "a"), "b");
    ck_assert_str_eq(json_str(controller_ref(job), "kind"), "CronJob");
    const char *scheduled = meta_annotation(job, "batch.kubernetes.io/cronjob-scheduled-timestamp");
    ck_assert_msg(strstr(scheduled, "-01-01T00:00:00+01:00") != NULL, "%s", scheduled);
    fake_eventually(has_event(c, created));
    /* It ends well. */
    fake_change(
        c->api, "batch/v1/jobs", "x", name,
        "{\"status\":{\"completionTime\":\"2026-01-01T00:00:07Z\",\"conditions\":[{\"type\":\"Complete\",\"status\":\"True\"}]}}");
    fake_eventually(active_jobs(c) == 0 &&
                    status_is(c, "lastSuccessfulTime", "2026-01-01T00:00:07Z"));
    cleanup_free char *completed =
        mem_printf("SawCompletedJob: Saw completed job: %s, condition: Complete", name);
    fake_eventually(has_event(c, completed));
    settle(c);
    ck_assert_int_eq(cluster_count(c, "batch/v1/jobs", "x"), 1);
    cluster_free(c);
}
END_TEST

/* The controller dies after each of its first writes. */
START_TEST(one_job_whoever_dies_when)
{
    struct cluster *c = begin(CREATED("2020-05-01T00:00:00Z"), YEARLY, "");
    cluster_writes_left = _i;
    cluster_start(c, "cronjob-controller", NULL);
    fake_eventually(fake_counter(c->api, &cluster_writes_left) == 0);
    settle(c);
    cluster_stop_manager(c);
    cluster_writes_left = -1;
    cluster_start(c, "cronjob-controller", NULL);
    fake_eventually(active_jobs(c) == 1);
    settle(c);
    ck_assert_int_eq(cluster_count(c, "batch/v1/jobs", "x"), 1);
    cluster_free(c);
}
END_TEST

static const struct {
    const char *policy, *event;
    bool old_stays, new_starts;
} policies[] = {
    {"Allow", "SuccessfulCreate: ", true, true},
    {"Forbid",
     "JobAlreadyActive: Not starting job because prior execution is running and concurrency policy is Forbid",
     true, false},
    {"Replace", "SuccessfulDelete: Deleted job c-1", false, true}};

START_TEST(a_job_that_still_runs)
{
    cleanup_free char *spec =
                          mem_printf(YEARLY ",\"concurrencyPolicy\":\"%s\"", policies[_i].policy),
                      *name = name_of_this_year();
    struct cluster *c = begin(CREATED("2020-05-01T00:00:00Z"), spec,
                              "\"lastScheduleTime\":\"2020-06-01T00:00:00Z\"");
    add_job(c, "c-1", "None", "2020-06-01T00:00:00Z");
    cleanup_free char *uid = fake_field(c->api, "batch/v1/jobs", "x", "c-1", "metadata.uid");
    cleanup_free char *active = mem_printf(
        "{\"status\":{\"active\":[{\"kind\":\"Job\",\"name\":\"c-1\",\"namespace\":\"x\",\"uid\":\"%s\"}]}}",
        uid);
    fake_change(c->api, "batch/v1/cronjobs", "x", "c", active);
    cluster_start(c, "cronjob-controller", NULL);
    fake_eventually(has_event(c, policies[_i].event));
    if (policies[_i].new_starts)
        fake_eventually(!status_is(c, "lastScheduleTime", "2020-06-01T00:00:00Z"));
    settle(c);
    ck_assert_int_eq(has_job(c, "c-1"), policies[_i].old_stays);
    ck_assert_int_eq(has_job(c, name), policies[_i].new_starts);
    ck_assert_int_eq(active_jobs(c), policies[_i].old_stays + policies[_i].new_starts);
    /* What was not allowed begins when the other one has ended. */
    fake_change(c->api, "batch/v1/jobs", "x", "c-1",
                "{\"status\":{\"conditions\":[{\"type\":\"Failed\",\"status\":\"True\"}]}}");
    fake_eventually(has_job(c, name) && active_jobs(c) == 1);
    cluster_free(c);
}
END_TEST

START_TEST(a_start_that_was_not_noted_forbids_the_next)
{
    struct cluster *c =
        begin(CREATED("2020-05-01T00:00:00Z"), YEARLY ",\"concurrencyPolicy\":\"Forbid\"", "");
    add_job(c, "c-1", "None", "2021-01-01T00:00:00Z");
    fake_change(c->api, "batch/v1/jobs", "x", "c-1",
                "{\"metadata\":{\"annotations\":{\"batch.kubernetes.io/"
                "cronjob-scheduled-timestamp\":\"2021-01-01T00:00:00Z\"}}}");
    cluster_start(c, "cronjob-controller", NULL);
    fake_eventually(has_event(c, "JobAlreadyActive") && active_jobs(c) == 1);
    ck_assert_int_eq(cluster_count(c, "batch/v1/jobs", "x"), 1);
    cluster_free(c);
}
END_TEST

START_TEST(a_finished_run_that_was_not_noted_is_not_repeated)
{
    cleanup_free char *name = name_of_this_year();
    struct cluster *c =
        begin(CREATED("2020-05-01T00:00:00Z"), YEARLY ",\"successfulJobsHistoryLimit\":0", "");
    add_job(c, name, "Complete", "2021-01-01T00:00:00Z");
    cluster_start(c, "cronjob-controller", NULL);
    fake_eventually(has_event(c, "DiffersFromKubernetes: Added the start of job"));
    settle(c);
    ck_assert_int_eq(cluster_count(c, "batch/v1/jobs", "x"), 0);
    cluster_free(c);
}
END_TEST

START_TEST(old_jobs_go)
{
    struct cluster *c = begin(
        CREATED("2020-05-01T00:00:00Z"),
        YEARLY ",\"suspend\":true,\"successfulJobsHistoryLimit\":2,\"failedJobsHistoryLimit\":1",
        "\"active\":[{\"name\":\"lost\",\"uid\":\"u\"}]");
    static const char *const jobs[][3] = {
        {"a", "Complete", "2026-01-01T00:00:00Z"}, {"b", "Complete", "2025-01-01T00:00:00Z"},
        {"c", "Complete", "2026-03-01T00:00:00Z"}, {"d", "Failed", "2025-01-01T00:00:00Z"},
        {"e", "Failed", "2026-01-01T00:00:00Z"},   {"f", "None", "2020-01-01T00:00:00Z"}};
    for (size_t i = 0; i < ARRAY_LEN(jobs); i++)
        add_job(c, jobs[i][0], jobs[i][1], jobs[i][2]);
    cluster_start(c, "cronjob-controller", NULL);
    fake_eventually(!has_job(c, "b") && !has_job(c, "d"));
    fake_eventually(active_jobs(c) == 0 &&
                    status_is(c, "lastSuccessfulTime", "2026-03-01T00:00:00Z"));
    fake_eventually(has_event(c, "MissingJob: Active job went missing: lost"));
    fake_eventually(
        has_event(c, "UnexpectedJob: Saw a job that the controller did not create or forgot: f"));
    settle(c);
    ck_assert_int_eq(cluster_count(c, "batch/v1/jobs", "x"),
                     4); /* and no new one: it is suspended */
    cluster_free(c);
}
END_TEST

static const struct {
    const char *created, *spec, *event; /* or "" */
    int jobs;
} schedules[] = {
    {CREATED("2020-05-01T00:00:00Z"), YEARLY ",\"startingDeadlineSeconds\":1", "", 0},
    {CREATED("2020-05-01T00:00:00Z"), YEARLY ",\"startingDeadlineSeconds\":99999999", "", 1},
    {CREATED("1820-05-01T00:00:00Z"), YEARLY,
     "TooManyMissedTimes: too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew",
     1},
    {CREATED("2020-05-01T00:00:00Z"), "\"schedule\":\"x * * * *\"",
     "UnparseableSchedule: unparseable schedule: \"x * * * *\" : failed to parse int from x", 0},
    {CREATED("2020-05-01T00:00:00Z"), "\"schedule\":\"0 0 31 2 *\"",
     "InvalidSchedule: invalid schedule: 0 0 31 2 *", 0},
    {CREATED("2020-05-01T00:00:00Z"), YEARLY ",\"timeZone\":\"Mars/Olympus\"",
     "UnknownTimeZone: invalid timeZone: \"Mars/Olympus\": unknown time zone Mars/Olympus", 0},
    {CREATED("2020-05-01T00:00:00Z"), YEARLY ",\"suspend\":true", "", 0},
};

START_TEST(what_schedules_do)
{
    struct cluster *c = begin(schedules[_i].created, schedules[_i].spec, "");
    cluster_start(c, "cronjob-controller", NULL);
    fake_eventually(manager_running(c->manager));
    if (*schedules[_i].event)
        fake_eventually(has_event(c, schedules[_i].event));
    fake_eventually(cluster_count(c, "batch/v1/jobs", "x") >= schedules[_i].jobs);
    settle(c);
    ck_assert_int_eq(cluster_count(c, "batch/v1/jobs", "x"), schedules[_i].jobs);
    cluster_free(c);
}
END_TEST

/* A changed schedule has no past; it goes on with its next time. */
START_TEST(changes_and_seconds)
{
    struct cluster *c = begin(CREATED("2020-05-01T00:00:00Z"), "\"schedule\":\"0 0 31 2 *\"", "");
    cluster_start(c, "cronjob-controller", NULL);
    fake_eventually(has_event(c, "InvalidSchedule"));
    fake_change(c->api, "batch/v1/cronjobs", "x", "c", "{\"spec\":{" YEARLY "}}");
    settle(c);
    ck_assert_int_eq(cluster_count(c, "batch/v1/jobs", "x"), 0);
    cluster_add(
        c, "batch/v1/cronjobs",
        "{\"apiVersion\":\"batch/v1\",\"kind\":\"CronJob\",\"metadata\":{\"name\":\"s\",\"namespace\":\"x\"},"
        "\"spec\":{\"schedule\":\"@every 2s\",\"jobTemplate\":{\"spec\":{}}}}");
    fake_eventually(cluster_count(c, "batch/v1/jobs", "x") >= 1);
    cluster_free(c);
}
END_TEST

START_TEST(the_schedule_goes_on_after_the_clock_was_set_back)
{
    struct cluster *c = begin(CREATED("2999-01-01T00:00:00Z"),
                              "\"schedule\":\"@every 2s\",\"successfulJobsHistoryLimit\":1",
                              "\"lastScheduleTime\":\"2999-01-02T00:00:00Z\","
                              "\"lastSuccessfulTime\":\"2999-01-02T00:00:00Z\"");
    add_job(c, "future", "Complete", "2999-01-02T00:00:00Z");
    add_job(c, "recent", "Complete", "2020-01-01T00:00:00Z");
    cluster_start(c, "cronjob-controller", NULL);
    fake_eventually(active_jobs(c) >= 1);
    ck_assert(!status_is(c, "lastScheduleTime", "2999-01-02T00:00:00Z"));
    fake_eventually(status_is(c, "lastSuccessfulTime", "2020-01-01T00:00:00Z"));
    fake_eventually(!has_job(c, "future"));
    ck_assert(has_job(c, "recent"));
    fake_eventually(has_event(c, "DiffersFromKubernetes: Following the schedule"));
    cluster_free(c);
}
END_TEST

/* The clock may be the wrong one, and this year's run must not be repeated when it is corrected. */
START_TEST(a_last_run_in_the_future_starts_nothing_early)
{
    struct cluster *c = begin(CREATED("2020-05-01T00:00:00Z"), YEARLY,
                              "\"lastScheduleTime\":\"2999-01-01T00:00:00Z\"");
    cluster_start(c, "cronjob-controller", NULL);
    settle(c);
    ck_assert_int_eq(cluster_count(c, "batch/v1/jobs", "x"), 0);
    ck_assert(status_is(c, "lastScheduleTime", "2999-01-01T00:00:00Z"));
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("cronjobs");
    TCase *t = tcase_create("cronjobs");
    tcase_set_timeout(t, 30);
    tcase_add_test(t, a_job_when_it_is_time);
    tcase_add_loop_test(t, one_job_whoever_dies_when, 1, 3);
    tcase_add_loop_test(t, a_job_that_still_runs, 0, ARRAY_LEN(policies));
    tcase_add_test(t, a_start_that_was_not_noted_forbids_the_next);
    tcase_add_test(t, a_finished_run_that_was_not_noted_is_not_repeated);
    tcase_add_test(t, old_jobs_go);
    tcase_add_loop_test(t, what_schedules_do, 0, ARRAY_LEN(schedules));
    tcase_add_test(t, changes_and_seconds);
    tcase_add_test(t, the_schedule_goes_on_after_the_clock_was_set_back);
    tcase_add_test(t, a_last_run_in_the_future_starts_nothing_early);
    suite_add_tcase(s, t);
    return suite_run(s);
}
