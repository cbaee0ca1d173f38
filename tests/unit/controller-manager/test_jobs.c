/* Whole Jobs against an API in this process, whose pods end as each test says; controllers die and
 * come back. */
#include <check.h>
#include "tests/unit/controller-manager/cluster.h"
#include "controller-manager/workloads/job/job_state.h"
#include "tests/unit/controller-manager/jobs.h"
#include "tests/unit/suite.h"

#define LONG_AGO "2020-01-01T00:00:00Z" /* pods that failed then are replaced at once */

static void add_job(struct cluster *c, const char *name, const char *spec)
{
    cleanup_free char *text = mem_printf(
        "{\"apiVersion\":\"batch/v1\",\"kind\":\"Job\",\"metadata\":{\"name\":\"%s\",\"namespace\":\"x\","
        "\"generation\":1},\"spec\":{%s,\"selector\":{\"matchLabels\":{\"job\":\"%s\"}},\"template\":{"
        "\"metadata\":{\"labels\":{\"job\":\"%s\"}},\"spec\":{\"restartPolicy\":\"Never\",\"containers\":["
        "{\"name\":\"c\"}]}}}}",
        name, spec, name, name);
    cluster_add(c, "batch/v1/jobs", text);
}

static struct cluster *begin(const char *controllers, const char *spec)
{
    struct cluster *c = cluster_new();
    cluster_add(c, "v1/namespaces",
                "{\"apiVersion\":\"v1\",\"kind\":\"Namespace\",\"metadata\":{\"name\":\"x\"}}");
    add_job(c, "j", spec);
    cluster_start(c, controllers, NULL);
    return c;
}

static bool field_is(struct cluster *c, const char *name, const char *path, const char *want)
{
    cleanup_free char *have = fake_field(c->api, "batch/v1/jobs", "x", name, path);
    return !strcmp(have, want);
}

static bool status_is(struct cluster *c, const char *name, const char *want)
{
    cleanup_free char *text = fake_field(c->api, "batch/v1/jobs", "x", name, "status");
    cleanup_json cJSON *status = json_parse(text, strlen(text), NULL);
    cleanup_free char *have = job_status_words(status);
    return !strcmp(have, want);
}

/* "Type=Status/Reason" of each, in their order. */
static bool conditions_are(struct cluster *c, const char *name, const char *want)
{
    cleanup_free char *text = fake_field(c->api, "batch/v1/jobs", "x", name, "status.conditions");
    cleanup_json cJSON *conditions = json_parse(text, strlen(text), NULL);
    cleanup_buf struct buf b = {0};
    const cJSON *o;
    cJSON_ArrayForEach (o, conditions)
        buf_printf(&b, "%s%s=%s/%s", b.len ? " " : "", json_str(o, "type"), json_str(o, "status"),
                   json_str(o, "reason"));
    return !strcmp(buf_str(&b), want);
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

static bool pod_is(const cJSON *pod, const void *hostname)
{
    return !strcmp(json_str_or(pod, "spec.hostname", ""), hostname);
}

/* --- kubelets --- */

enum fate { STAYS, RUNS, SUCCEEDS, FAILS, IS_EVICTED };
typedef enum fate fate_fn(const cJSON *pod);
static int exit_code = 1;

static void end_containers(cJSON *pod, int code)
{
    cJSON *statuses = cJSON_CreateArray(), *s = cJSON_CreateObject();
    json_set_str(s, "name", "c");
    json_set_int(s, "state.terminated.exitCode", code);
    json_set_str(s, "state.terminated.finishedAt", LONG_AGO);
    cJSON_AddItemToArray(statuses, s);
    json_set(pod, "status.containerStatuses", statuses);
}

static void end_pod(cJSON *pod, const char *phase, int code)
{
    end_containers(pod, code);
    json_set_str(pod, "status.phase", phase);
    json_remove(pod, "status.conditions");
}

/* With the API's lock held. */
static void meet_fate(struct cluster *c, struct fake_object *o, enum fate fate)
{
    if (fate == STAYS)
        return;
    if (!json_str(o->json, "spec.nodeName"))
        json_set_str(o->json, "spec.nodeName", "n1");
    if (fate == RUNS) {
        json_set_str(o->json, "status.phase", "Running");
        condition_set(json_ensure_array(o->json, "status.conditions"), "Ready", "True", "", "");
    } else if (fate == IS_EVICTED) {
        end_containers(o->json, 143);
        cluster_delete_object(c->api, o, NULL);
        return;
    } else {
        end_pod(o->json, fate == SUCCEEDS ? "Succeeded" : "Failed",
                fate == SUCCEEDS ? 0 : exit_code);
    }
    cluster_changed(c->api, o);
}

/* One round of all kubelets: what is being deleted ends, all else as fate says. */
static void round_of_kubelets(struct cluster *c, fate_fn *fate)
{
    pthread_mutex_lock(&c->api->lock);
    for (struct fake_object *o = c->api->objects, *next; o; o = next) {
        next = o->next;
        if (strcmp(o->collection, "v1/pods") != 0)
            continue;
        if (!meta_deleting(o->json)) {
            if (!pod_terminal(o->json))
                meet_fate(c, o, fate(o->json));
            continue;
        }
        bool ends = !pod_terminal(o->json),
             waits = json_int(o->json, "metadata.deletionGracePeriodSeconds", 0) != 0;
        if (ends)
            end_pod(o->json, "Failed", 143);
        json_remove(o->json, "metadata.deletionGracePeriodSeconds");
        if (ends || waits)
            cluster_changed(c->api, o);
    }
    pthread_mutex_unlock(&c->api->lock);
}

static enum fate run_only(const cJSON *pod)
{
    return pod_ready(pod) ? STAYS : RUNS;
}

static enum fate run_and_succeed(const cJSON *pod)
{
    return pod_ready(pod) ? SUCCEEDS : RUNS;
}

static enum fate fail_all(const cJSON *pod)
{
    (void)pod;
    return FAILS;
}

#define with_fate(c, fate, condition) fake_repeat(round_of_kubelets(c, fate), condition)

#define COMPLETE "SuccessCriteriaMet=True/CompletionsReached Complete=True/CompletionsReached"

/* --- one after the other --- */

static int running_pods(struct cluster *c, bool tracked_ones)
{
    int n = 0;
    pthread_mutex_lock(&c->api->lock);
    for (struct fake_object *o = c->api->objects; o; o = o->next)
        n += !strcmp(o->collection, "v1/pods") &&
             (tracked_ones ? meta_has_finalizer(o->json, JOB_TRACKING) : pod_active(o->json));
    pthread_mutex_unlock(&c->api->lock);
    return n;
}

START_TEST(a_job_comes_to_its_end)
{
    struct cluster *c =
        begin("job-controller", "\"parallelism\":2,\"completions\":5,\"backoffLimit\":6");
    fake_eventually(status_is(c, "j", "active 2"));
    with_fate(c, run_only, status_is(c, "j", "active 2 ready 2"));
    ck_assert(field_is(c, "j", "status.terminating", "0"));
    with_fate(c, run_and_succeed, conditions_are(c, "j", COMPLETE));
    ck_assert(status_is(c, "j", "succeeded 5"));
    ck_assert(field_is(c, "j", "status.ready", "0") &&
              !field_is(c, "j", "status.completionTime", ""));
    ck_assert(field_is(c, "j", "status.uncountedTerminatedPods", "{}"));
    ck_assert_int_eq(cluster_count(c, "v1/pods", "x"), 5);
    ck_assert_int_eq(running_pods(c, true), 0);
    fake_eventually(has_event(c, "SuccessfulCreate: Created pod: j-"));
    fake_eventually(has_event(c, "Completed: Job completed"));
    cluster_free(c);
}
END_TEST

START_TEST(each_index_has_its_pod)
{
    struct cluster *c = begin(
        "job-controller",
        "\"completionMode\":\"Indexed\",\"parallelism\":3,\"completions\":4,\"backoffLimit\":6");
    fake_eventually(cluster_count(c, "v1/pods", "x") == 3);
    cleanup_json cJSON *pod = cluster_find(c, "v1/pods", pod_is, "j-2");
    ck_assert_ptr_nonnull(pod);
    ck_assert_int_eq(strncmp(meta_name(pod), "j-2-", 4), 0);
    ck_assert_str_eq(meta_annotation(pod, JOB_INDEX), "2");
    ck_assert_str_eq(json_map_str(meta_labels(pod), JOB_INDEX), "2");
    with_fate(c, run_and_succeed, conditions_are(c, "j", COMPLETE));
    ck_assert(status_is(c, "j", "succeeded 4 completed 0-3"));
    ck_assert_int_eq(cluster_count(c, "v1/pods", "x"), 4);
    /* An elastic one. */
    add_job(
        c, "e",
        "\"completionMode\":\"Indexed\",\"parallelism\":5,\"completions\":5,\"backoffLimit\":6");
    with_fate(c, run_only, status_is(c, "e", "active 5 ready 5"));
    fake_change(c->api, "batch/v1/jobs", "x", "e",
                "{\"spec\":{\"parallelism\":2,\"completions\":2}}");
    with_fate(c, run_only, status_is(c, "e", "active 2 ready 2") && running_pods(c, false) == 2);
    with_fate(c, run_and_succeed, conditions_are(c, "e", COMPLETE));
    ck_assert(status_is(c, "e", "succeeded 2 completed 0,1"));
    cluster_free(c);
}
END_TEST

START_TEST(a_job_rests_and_goes_on)
{
    struct cluster *c =
        begin("job-controller",
              "\"suspend\":true,\"parallelism\":2,\"completions\":2,\"backoffLimit\":0");
    fake_eventually(conditions_are(c, "j", "Suspended=True/JobSuspended"));
    ck_assert(field_is(c, "j", "status.startTime", "") && cluster_count(c, "v1/pods", "x") == 0);
    fake_change(c->api, "batch/v1/jobs", "x", "j", "{\"spec\":{\"suspend\":false}}");
    with_fate(c, run_only, status_is(c, "j", "active 2 ready 2"));
    ck_assert(conditions_are(c, "j", "Suspended=False/JobResumed") &&
              !field_is(c, "j", "status.startTime", ""));
    fake_change(c->api, "batch/v1/jobs", "x", "j", "{\"spec\":{\"suspend\":true}}");
    with_fate(c, run_only,
              status_is(c, "j", "") &&
                  cluster_count(c, "v1/pods", "x") == 0); /* and nothing has failed */
    ck_assert(conditions_are(c, "j", "Suspended=True/JobSuspended") &&
              field_is(c, "j", "status.startTime", ""));
    fake_change(c->api, "batch/v1/jobs", "x", "j", "{\"spec\":{\"suspend\":false}}");
    with_fate(c, run_and_succeed, conditions_are(c, "j", "Suspended=False/JobResumed " COMPLETE));
    fake_eventually(has_event(c, "Suspended: Job suspended") &&
                    has_event(c, "Resumed: Job resumed"));
    cluster_free(c);
}
END_TEST

/* As when a controller died while it dismissed the pod, and the Job wants it again. */
START_TEST(a_pod_that_lost_its_finalizer_is_counted)
{
    struct cluster *c =
        begin("job-controller", "\"parallelism\":1,\"completions\":1,\"backoffLimit\":0");
    with_fate(c, run_only, status_is(c, "j", "active 1 ready 1"));
    cleanup_json cJSON *pod = cluster_find(c, "v1/pods", NULL, NULL);
    fake_change(c->api, "v1/pods", "x", meta_name(pod), "{\"metadata\":{\"finalizers\":null}}");
    fake_eventually(running_pods(c, true) == 1);
    with_fate(c, run_and_succeed, conditions_are(c, "j", COMPLETE));
    ck_assert_int_eq(cluster_count(c, "v1/pods", "x"), 1);
    cluster_free(c);
}
END_TEST

/* --- how Jobs fail --- */

static enum fate fail_first_index(const cJSON *pod)
{
    return pod_completion_index(pod) > 0 ? run_only(pod) : FAILS;
}

static enum fate fail_first_succeed_others(const cJSON *pod)
{
    return pod_completion_index(pod) > 0 ? SUCCEEDS : FAILS;
}

static enum fate succeed_first_index(const cJSON *pod)
{
    return pod_completion_index(pod) > 0 ? run_only(pod) : SUCCEEDS;
}

#define FAILED(reason) "FailureTarget=True/" reason " Failed=True/" reason
#define EXIT_POLICY(action)                                                                        \
    "\"podFailurePolicy\":{\"rules\":[{\"action\":\"" action                                       \
    "\",\"onExitCodes\":{\"operator\":\"In\",\"values\":[42]}}]}"

static const struct {
    const char *spec;
    fate_fn *fate;
    int exit_code;
    const char *conditions, *status, *event;
} ends[] = {
    {"\"parallelism\":1,\"completions\":2,\"backoffLimit\":2", fail_all, 1,
     FAILED("BackoffLimitExceeded"), "failed 3",
     "BackoffLimitExceeded: Job has reached the specified backoff limit"},
    {"\"parallelism\":2,\"completions\":2,\"backoffLimit\":2,\"activeDeadlineSeconds\":1", run_only,
     0, FAILED("DeadlineExceeded"), "failed 2",
     "DeadlineExceeded: Job was active longer than specified deadline"},
    {"\"parallelism\":1,\"completions\":2,\"backoffLimit\":2," EXIT_POLICY("FailJob"), fail_all, 42,
     FAILED("PodFailurePolicy"), "failed 1", "PodFailurePolicy: Container c for pod x/j-"},
    {"\"completionMode\":\"Indexed\",\"parallelism\":2,\"completions\":3,\"backoffLimit\":99,\"backoffLimitPerIndex\":2",
     fail_first_succeed_others, 1, FAILED("FailedIndexes"),
     "succeeded 2 failed 3 completed 1,2 failedIndexes=0", "FailedIndexes: Job has failed indexes"},
    {"\"completionMode\":\"Indexed\",\"parallelism\":3,\"completions\":3,\"backoffLimit\":99,\"backoffLimitPerIndex\":0,\"maxFailedIndexes\":0",
     fail_first_index, 1, FAILED("MaxFailedIndexesExceeded"),
     "failed 3 failedIndexes=0|failed 3 failedIndexes=0,1|failed 3 failedIndexes=0,2|failed 3 failedIndexes=0-2",
     "MaxFailedIndexesExceeded: Job has exceeded the specified maximal number of failed indexes"},
    {"\"completionMode\":\"Indexed\",\"parallelism\":2,\"completions\":3,\"backoffLimit\":99,\"backoffLimitPerIndex\":2," EXIT_POLICY(
         "FailIndex"),
     fail_first_succeed_others, 42, FAILED("FailedIndexes"),
     "succeeded 2 failed 1 completed 1,2 failedIndexes=0", "FailedIndexes: "},
    {"\"completionMode\":\"Indexed\",\"parallelism\":3,\"completions\":3,\"backoffLimit\":0,\"successPolicy\":{\"rules\":[{\"succeededIndexes\":\"0\"}]}",
     succeed_first_index, 0, "SuccessCriteriaMet=True/SuccessPolicy Complete=True/SuccessPolicy",
     "succeeded 1 completed 0|succeeded 1 failed 1 completed 0|succeeded 1 failed 2 completed 0",
     "Completed: Job completed"},
};

/* Pods that are told to end with the Job may have failed before this is on record: "a|b" are both
 * right. */
static bool is_one_of(const char *have, const char *wanted)
{
    size_t n = strlen(have);
    for (const char *w = wanted; w; w = strchr(w, '|') ? strchr(w, '|') + 1 : NULL)
        if (!strncmp(w, have, n) && (!w[n] || w[n] == '|'))
            return true;
    return false;
}

START_TEST(how_jobs_end)
{
    exit_code = ends[_i].exit_code;
    struct cluster *c = begin("job-controller", ends[_i].spec);
    with_fate(c, ends[_i].fate, conditions_are(c, "j", ends[_i].conditions));
    cleanup_free char *text = fake_field(c->api, "batch/v1/jobs", "x", "j", "status");
    cleanup_json cJSON *status = json_parse(text, strlen(text), NULL);
    cleanup_free char *have = job_status_words(status);
    ck_assert_msg(is_one_of(have, ends[_i].status), "have %s, want %s", have, ends[_i].status);
    ck_assert_int_eq(running_pods(c, true), 0);
    with_fate(c, ends[_i].fate, running_pods(c, false) == 0);
    fake_eventually(has_event(c, ends[_i].event));
    cluster_free(c);
}
END_TEST

START_TEST(pods_are_replaced_when_they_have_ended)
{
    struct cluster *c = begin(
        "job-controller",
        "\"parallelism\":2,\"completions\":2,\"backoffLimit\":6,\"podReplacementPolicy\":\"Failed\"");
    with_fate(c, run_only, status_is(c, "j", "active 2 ready 2"));
    pthread_mutex_lock(&c->api->lock);
    for (struct fake_object *o = c->api->objects; o; o = o->next) {
        if (!strcmp(o->collection, "v1/pods")) {
            meet_fate(c, o, IS_EVICTED);
            break;
        }
    }
    pthread_mutex_unlock(&c->api->lock);
    fake_eventually(status_is(c, "j", "active 1 ready 1 terminating 1"));
    ck_assert_int_eq(cluster_count(c, "v1/pods", "x"), 2);
    with_fate(c, run_only, status_is(c, "j", "active 2 ready 2 failed 1"));
    cluster_free(c);
}
END_TEST

static enum fate evict(const cJSON *pod)
{
    (void)pod;
    return IS_EVICTED;
}

START_TEST(an_evicted_pod_that_succeeds_at_once_has_not_failed)
{
    struct cluster *c = begin("job-controller", "\"completions\":1,\"backoffLimit\":0");
    with_fate(c, run_only, status_is(c, "j", "active 1 ready 1"));
    cleanup_json cJSON *pod = cluster_find(c, "v1/pods", NULL, NULL);
    round_of_kubelets(c, evict);
    cluster_wait_seen(c, "pods");
    time_sleep_ms(50);
    if (_i)
        fake_change(c->api, "v1/pods", "x", meta_name(pod),
                    "{\"status\":{\"phase\":\"Succeeded\"}}");
    fake_eventually(status_is(c, "j", _i ? "succeeded 1" : "terminating 1 failed 1"));
    cluster_free(c);
}
END_TEST

/* --- whose pods are whose --- */

START_TEST(pods_without_an_owner)
{
    struct cluster *c =
        begin("job-controller", "\"parallelism\":1,\"completions\":1,\"backoffLimit\":6");
    fake_eventually(status_is(c, "j", "active 1"));
    cluster_add(
        c, "v1/pods",
        "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"stray\",\"namespace\":\"x\",\"finalizers\":[\"a/b\","
        "\"batch.kubernetes.io/job-tracking\"]},\"status\":{\"phase\":\"Running\"}}");
    cleanup_free char *finalizers = NULL;
    fake_eventually(
        (free(finalizers),
         finalizers = fake_field(c->api, "v1/pods", "x", "stray", "metadata.finalizers"),
         !strcmp(finalizers, "[\"a/b\"]")));
    /* One that the selector matches is adopted, and is one too many. */
    fake_change(c->api, "v1/pods", "x", "stray", "{\"metadata\":{\"labels\":{\"job\":\"j\"}}}");
    fake_eventually(running_pods(c, false) == 1);
    /* A job that goes leaves nothing that holds its pods. */
    ck_assert_int_ge(running_pods(c, true), 1);
    fake_delete(c->api, "batch/v1/jobs", "x", "j");
    fake_eventually(running_pods(c, true) == 0);
    cluster_free(c);
}
END_TEST

START_TEST(jobs_of_others_and_jobs_that_are_over)
{
    struct cluster *c =
        begin("job-controller,ttl-after-finished-controller",
              "\"parallelism\":1,\"completions\":1,\"backoffLimit\":6,\"managedBy\":\"a.b/c\"");
    add_job(c, "k", "\"parallelism\":1,\"completions\":0,\"backoffLimit\":6");
    add_job(c, "t",
            "\"parallelism\":1,\"completions\":1,\"backoffLimit\":6,\"ttlSecondsAfterFinished\":1");
    fake_eventually(conditions_are(c, "k", COMPLETE));
    ck_assert(!field_is(c, "k", "status.startTime", ""));
    with_fate(c, run_and_succeed, conditions_are(c, "t", COMPLETE));
    ck_assert(field_is(c, "j", "status.conditions", "") &&
              field_is(c, "j", "status.startTime", ""));
    fake_eventually(field_is(c, "t", "spec", "") ||
                    !field_is(c, "t", "metadata.deletionTimestamp", ""));
    ck_assert(!field_is(c, "k", "spec", ""));
    cluster_free(c);
}
END_TEST

/* --- whatever happens ---
 * Pods succeed, fail and are evicted in any order, and the controller dies between any two of its
 * writes. In the end each pod has been counted once, and none was one too many. */

static int succeeded, failed, most_active;

static enum fate any_fate(const cJSON *pod)
{
    int n = rand() % 10;
    if (!pod_ready(pod))
        return n < 5 ? STAYS : RUNS;
    enum fate fate = n < 5 ? STAYS : n < 8 ? SUCCEEDS : n < 9 ? FAILS : IS_EVICTED;
    succeeded += fate == SUCCEEDS;
    failed += fate == FAILS || fate == IS_EVICTED;
    return fate;
}

static void restart(struct cluster *c)
{
    cluster_stop_manager(c);
    pthread_mutex_lock(&c->api->lock);
    cluster_writes_left = rand() % 3 ? rand() % 12 : -1;
    pthread_mutex_unlock(&c->api->lock);
    cluster_start(c, "job-controller", NULL);
}

static bool is_dead(struct cluster *c)
{
    return fake_counter(c->api, &cluster_writes_left) == 0;
}

START_TEST(every_pod_counts_once)
{
    srand((unsigned)_i + 1);
    succeeded = failed = most_active = 0;
    bool indexed = _i % 2;
    int completions = 1 + rand() % 12, parallelism = 1 + rand() % 6;
    cleanup_free char *spec = mem_printf(
        "\"completionMode\":\"%s\",\"parallelism\":%d,\"completions\":%d,\"backoffLimit\":999%s%s",
        indexed ? "Indexed" : "NonIndexed", parallelism, completions,
        indexed && rand() % 2 ? ",\"backoffLimitPerIndex\":999" : "",
        rand() % 2 ? ",\"podReplacementPolicy\":\"Failed\"" : "");
    struct cluster *c = begin("job-controller", spec);
    int64_t until = time_monotonic_ms() + 120000;
    while (!conditions_are(c, "j", COMPLETE) && time_monotonic_ms() < until) {
        round_of_kubelets(c, any_fate);
        int active = running_pods(c, false);
        most_active = active > most_active ? active : most_active;
        if (is_dead(c) || rand() % 50 == 0)
            restart(c);
        nanosleep(&(struct timespec){.tv_nsec = (rand() % 4) * 1000000}, NULL);
    }
    cluster_writes_left = -1;
    cleanup_free char *status = fake_field(c->api, "batch/v1/jobs", "x", "j", "status");
    ck_assert_msg(conditions_are(c, "j", COMPLETE), "%s does not end: %s", spec, status);
    cleanup_json cJSON *s = json_parse(status, strlen(status), NULL);
    ck_assert_msg(succeeded == completions && json_int(s, "succeeded", 0) == succeeded &&
                      json_int(s, "failed", 0) == failed,
                  "%s: %d pods succeeded, %d failed: %s", spec, succeeded, failed, status);
    ck_assert_msg(most_active <= parallelism, "%s: %d at once", spec, most_active);
    ck_assert_int_eq(running_pods(c, true), 0);
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("jobs");
    TCase *t = tcase_create("jobs");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, a_job_comes_to_its_end);
    tcase_add_test(t, each_index_has_its_pod);
    tcase_add_test(t, a_job_rests_and_goes_on);
    tcase_add_test(t, a_pod_that_lost_its_finalizer_is_counted);
    tcase_add_loop_test(t, how_jobs_end, 0, ARRAY_LEN(ends));
    tcase_add_test(t, pods_are_replaced_when_they_have_ended);
    tcase_add_loop_test(t, an_evicted_pod_that_succeeds_at_once_has_not_failed, 0, 2);
    tcase_add_test(t, pods_without_an_owner);
    tcase_add_test(t, jobs_of_others_and_jobs_that_are_over);
    tcase_add_loop_test(t, every_pod_counts_once, 0, 40);
    suite_add_tcase(s, t);
    return suite_run(s);
}
