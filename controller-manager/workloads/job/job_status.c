/* Decides whether a Job ends and builds its next status; job.c writes it. A Job ends in two steps:
 * FailureTarget or SuccessCriteriaMet fixes the outcome, and Failed or Complete follows when no pod
 * is active or terminating and none has the tracking finalizer. */
#include "controller-manager/workloads/job/job_status.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/timefmt.h"
#include "common/program/features.h"
#include "controller-manager/framework/objects.h"

/* How many uids uncountedTerminatedPods may have: it stays below 20 KB. */
enum { UNCOUNTED_MAX = 500 };

/* --- the end --- */

static bool already_ending(const struct job_state *s, struct job_end *end)
{
    static const char *const conditions[] = {"SuccessCriteriaMet", "FailureTarget"};
    for (size_t i = 0; i < ARRAY_LEN(conditions); i++) {
        const cJSON *c = condition_find(json_get(s->status, "conditions"), conditions[i]);
        if (c && strcmp(json_str_or(c, "status", ""), "True") == 0) {
            *end = (struct job_end){conditions[i], json_str_or(c, "reason", ""),
                                    json_str_or(c, "message", ""), NULL};
            return true;
        }
    }
    return false;
}

/* Containers that are restarted in place count towards the limit by their restarts. */
static bool restarted_too_often(const struct job_state *s, int64_t limit)
{
    if (strcmp(json_str_or(s->spec, "template.spec.restartPolicy", ""), "OnFailure") != 0)
        return false;
    static const char *const lists[] = {"initContainerStatuses", "containerStatuses"};
    int64_t restarts = 0;
    for (size_t i = 0; i < s->count; i++) {
        const cJSON *status = json_get(s->pods[i].json, "status"), *c;
        for (size_t l = 0; l < ARRAY_LEN(lists) && !pod_terminal(s->pods[i].json); l++)
            cJSON_ArrayForEach (c, json_get(status, lists[l]))
                restarts += json_int(c, "restartCount", 0);
    }
    return restarts > 0 && restarts >= limit;
}

int64_t job_deadline_in(const struct job_state *s, int64_t now)
{
    const cJSON *seconds = json_get(s->spec, "activeDeadlineSeconds");
    if (!seconds || s->suspended)
        return -1;
    int64_t left =
        json_time(s->status, "startTime", now) + saturate_seconds(json_number_int(seconds)) - now;
    return left > 0 ? left : 0;
}

static void set_failure_target(struct job_end *end, const char *reason, const char *message)
{
    *end = (struct job_end){"FailureTarget", reason, message, NULL};
}

void job_end_find(const struct job_state *s, int64_t now, struct job_end *end)
{
    *end = (struct job_end){0};
    if (already_ending(s, end))
        return;
    int64_t limit = json_int(s->spec, "backoffLimit", 6), bad = index_set_total(&s->failed_indexes);
    const cJSON *most_bad = json_get(s->spec, "maxFailedIndexes");
    char *message = NULL;
    if (s->failure_message)
        set_failure_target(end, "PodFailurePolicy", s->failure_message);
    else if (s->failed > limit || restarted_too_often(s, limit))
        set_failure_target(end, "BackoffLimitExceeded",
                           "Job has reached the specified backoff limit");
    else if (job_deadline_in(s, now) == 0)
        set_failure_target(end, "DeadlineExceeded",
                           "Job was active longer than specified deadline");
    else if (s->per_index && most_bad && bad > json_number_int(most_bad))
        set_failure_target(end, "MaxFailedIndexesExceeded",
                           "Job has exceeded the specified maximal number of failed indexes");
    else if (s->per_index && bad > 0 && bad + s->succeeded >= s->completions)
        set_failure_target(end, "FailedIndexes", "Job has failed indexes");
    else if (s->indexed && success_policy_met(json_get(s->spec, "successPolicy"), s->completions,
                                              &s->completed, &message))
        *end = (struct job_end){"SuccessCriteriaMet", "SuccessPolicy", message, message};
}

bool job_failure_is_provisional(const struct job_state *s)
{
    struct job_end end;
    if (already_ending(s, &end))
        return false;
    for (const struct job_pod *p = s->pods; p < s->pods + s->count; p++)
        if (p->terminating && p->failed && p->tracked && p->record == NOT_RECORDED)
            return true;
    return restarted_too_often(s, json_int(s->spec, "backoffLimit", 6));
}

void job_end_if_complete(const struct job_state *s, struct job_end *end)
{
    /* Without a number of completions any pod's success tells that the work is done; the others
     * come to their end. */
    bool enough = s->completions < 0 ? s->succeeded > 0 : s->succeeded >= s->completions;
    if (enough && s->active == 0)
        *end = (struct job_end){"SuccessCriteriaMet", "CompletionsReached",
                                "Reached expected number of succeeded pods", NULL};
}

void job_end_clear(struct job_end *e)
{
    free(e->made);
    *e = (struct job_end){0};
}

/* --- conditions and numbers --- */

/* An absent condition is not added as "False". True if anything changed. */
static bool set_condition(cJSON *status, const char *type, const char *value, const char *reason,
                          const char *message, int64_t now)
{
    cJSON *c = condition_find(json_get(status, "conditions"), type);
    if (c ? strcmp(json_str_or(c, "status", ""), value) == 0 &&
                strcmp(json_str_or(c, "reason", ""), reason) == 0 &&
                strcmp(json_str_or(c, "message", ""), message) == 0
          : strcmp(value, "False") == 0)
        return false;
    if (!c) {
        c = cJSON_CreateObject();
        cJSON_AddItemToArray(json_ensure_array(status, "conditions"), c);
    }
    char text[TIME_TEXT_MAX];
    time_format(now, text);
    json_map_set_str(c, "type", type);
    json_map_set_str(c, "status", value);
    json_map_set_str(c, "lastProbeTime", text);
    json_map_set_str(c, "lastTransitionTime", text);
    json_map_set_str(c, "reason", reason);
    json_map_set_str(c, "message", message);
    return true;
}

static void set_time(cJSON *status, const char *name, int64_t seconds)
{
    char text[TIME_TEXT_MAX];
    json_map_set_str(status, name, time_format(seconds, text));
}

static void set_suspension(const struct job_state *s, cJSON *status, int64_t now)
{
    /* The deadline runs from the last time that the Job was started. */
    if (s->suspended &&
        set_condition(status, "Suspended", "True", "JobSuspended", "Job suspended", now) &&
        feature_enabled(FEATURE_MutableSchedulingDirectivesForSuspendedJobs))
        json_remove(status, "startTime");
    else if (!s->suspended &&
             set_condition(status, "Suspended", "False", "JobResumed", "Job resumed", now))
        set_time(status, "startTime", now);
}

/* --- pods that have ended --- */

struct recording {
    const struct job_state *s;
    const struct job_end *end;
    cJSON *succeeded, *failed; /* uids */
    int entries;
};

static void record_pod_uid(struct recording *r, const struct job_pod *p, bool success)
{
    cJSON_AddItemToArray(success ? r->succeeded : r->failed, cJSON_CreateString(meta_uid(p->json)));
    r->entries++;
}

/* Records how the pod ended, unless that is on record already. True if its finalizer may go. */
static bool record_ended_pod(struct recording *r, const struct job_pod *p)
{
    const struct job_state *s = r->s;
    bool over = r->end->condition || meta_deleting(s->job),
         failing = r->end->condition && strcmp(r->end->condition, "FailureTarget") == 0;
    if (p->record != NOT_RECORDED || (p->succeeded && s->indexed))
        return true;
    if (!p->succeeded && !over && (!p->failed || p->kept))
        return false;
    /* Of a Job that fails, every pod has failed that has not succeeded. */
    bool counts = p->succeeded || ((p->failed || failing) && p->failure != POD_FAILURE_IGNORE);
    if (!counts || !p->in_range)
        return true;
    if (r->entries >= UNCOUNTED_MAX)
        return false; /* the next time */
    record_pod_uid(r, p, p->succeeded);
    return true;
}

/* Pods whose finalizer is gone move from the lists of uids to the counters. Returns how many pods
 * still have theirs. */
static size_t count_ended(const struct job_state *s, const struct job_end *end, cJSON *status,
                          bool *settled)
{
    const cJSON *before = json_get(s->status, "uncountedTerminatedPods");
    struct recording r = {
        .s = s, .end = end, .succeeded = cJSON_CreateArray(), .failed = cJSON_CreateArray()};
    size_t tracked = 0;
    for (size_t i = 0; i < s->count; i++)
        if (s->pods[i].record != NOT_RECORDED)
            record_pod_uid(&r, &s->pods[i], s->pods[i].record == RECORDED_SUCCEEDED);
    int64_t good =
                cJSON_GetArraySize(json_get(before, "succeeded")) - cJSON_GetArraySize(r.succeeded),
            bad = cJSON_GetArraySize(json_get(before, "failed")) - cJSON_GetArraySize(r.failed);
    for (size_t i = 0; i < s->count; i++) {
        settled[i] = s->pods[i].tracked && record_ended_pod(&r, &s->pods[i]);
        tracked += s->pods[i].tracked;
    }
    json_set_nonzero(status, "succeeded",
                     s->indexed ? s->succeeded : json_int(s->status, "succeeded", 0) + good);
    json_set_nonzero(status, "failed", json_int(s->status, "failed", 0) + bad);
    cJSON *uncounted = cJSON_CreateObject();
    if (r.succeeded->child)
        json_map_set(uncounted, "succeeded", r.succeeded);
    else
        cJSON_Delete(r.succeeded);
    if (r.failed->child)
        json_map_set(uncounted, "failed", r.failed);
    else
        cJSON_Delete(r.failed);
    json_map_set(status, "uncountedTerminatedPods", uncounted);
    return tracked;
}

static void set_indexes(const struct job_state *s, cJSON *status)
{
    cleanup_free char *completed = s->indexed ? index_set_text(&s->completed) : NULL;
    json_map_set_str(status, "completedIndexes", completed && *completed ? completed : NULL);
    cleanup_free char *failed = s->per_index ? index_set_text(&s->failed_indexes) : NULL;
    json_map_set_str(status, "failedIndexes", failed);
}

cJSON *job_status_new(const struct job_state *s, const struct job_end *end, int64_t now,
                      bool *settled)
{
    cJSON *status = cJSON_IsObject(s->status) ? json_dup(s->status) : cJSON_CreateObject();
    if (!json_get(status, "startTime") && !s->suspended)
        set_time(status, "startTime", now);
    if (!end->condition && !meta_deleting(s->job))
        set_suspension(s, status, now);
    json_set_nonzero(status, "active", s->active);
    json_set_int(status, "ready", s->ready);
    json_set_int(status, "terminating", s->terminating);
    size_t tracked = count_ended(s, end, status, settled);
    set_indexes(s, status);
    if (!end->condition)
        return status;
    set_condition(status, end->condition, "True", end->reason, end->message, now);
    /* Over when the last pod has gone and been counted. */
    if (s->active == 0 && s->terminating == 0 && tracked == 0) {
        bool success = strcmp(end->condition, "SuccessCriteriaMet") == 0;
        set_condition(status, success ? "Complete" : "Failed", "True", end->reason, end->message,
                      now);
        /* The API refuses an end before the start, which a clock that was set back would give. */
        int64_t start = json_time(status, "startTime", now);
        if (success)
            set_time(status, "completionTime", start > now ? start : now);
    }
    return status;
}
