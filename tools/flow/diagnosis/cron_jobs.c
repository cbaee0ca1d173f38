/* A CronJob is judged by its unfinished Jobs and by the last one that has finished, so a failure
 * counts until a later run has succeeded. */
#include "tools/flow/diagnosis/container.h"

/* A Job that was deleted for its successor leaves only Events. */
static void check_replaced(struct inquiry *inquiry, const cJSON *cron_job)
{
    if (!field_is(cron_job, "spec.concurrencyPolicy", "Replace") ||
        json_path(cron_job, "status.lastSuccessfulTime") || inquiry->last_stuck ||
        !inquiry_event(inquiry, cron_job, (struct event_filter){.reasons = "SuccessfulDelete"}))
        return;
    cJSON *finding = report(inquiry, cron_job, STUCK, NULL, SAY("schedule/replaced"));
    cite_part(finding, cron_job, json_get(cron_job, "status"));
    fix_name(finding, cron_job, "spec.concurrencyPolicy");
}

static void check_overrun(struct inquiry *inquiry, const cJSON *cron_job, const cJSON *job)
{
    const cJSON *skipped =
        inquiry_event(inquiry, cron_job, (struct event_filter){.reasons = "JobAlreadyActive"});
    if (!json_int(job, "status.active", 0) || inquiry->last_stuck ||
        event_time(skipped) <= seconds_at(job, "metadata.creationTimestamp"))
        return;
    cJSON *finding =
        report(inquiry, cron_job, HINT, NULL, SAY("schedule/overrun", ARG(job, name_of(job))));
    cite_event(finding, skipped);
    fix_name(finding, cron_job, "spec.jobTemplate.spec.activeDeadlineSeconds");
}

static bool has_finished(const cJSON *job)
{
    return condition_is(job, "Failed", "True") || condition_is(job, "Complete", "True");
}

static const cJSON *latest_job(struct inquiry *inquiry, const cJSON *cron_job, bool only_finished)
{
    const cJSON *job, *latest = NULL;
    cJSON_ArrayForEach (job, inquiry_list(inquiry, "jobs.batch", namespace_of(cron_job), NULL))
        if (is_owned_by(job, cron_job) && (!only_finished || has_finished(job)))
            latest = newer_object(latest, job);
    return latest;
}

void follow_jobs(struct inquiry *inquiry, const cJSON *cron_job)
{
    if (json_bool(cron_job, "spec.suspend", false))
        return;
    const cJSON *job, *latest = latest_job(inquiry, cron_job, false);
    cJSON_ArrayForEach (job, inquiry_list(inquiry, "jobs.batch", namespace_of(cron_job), NULL))
        if (job == latest || (is_owned_by(job, cron_job) && !has_finished(job)))
            examine(inquiry, job);
}

/* Has the template been changed between these two runs? */
static bool runs_differ(const cJSON *a, const cJSON *b)
{
    return !json_equal_at(a, b, "spec.template.spec") ||
           !json_equal_at(a, b, "spec.activeDeadlineSeconds");
}

/* While a Job runs, the one before it shows how it is likely to end. */
static void check_last_run(struct inquiry *inquiry, const cJSON *cron_job, const cJSON *running)
{
    const cJSON *last = latest_job(inquiry, cron_job, true);
    if (!last || last == running || !condition_is(last, "Failed", "True") ||
        seconds_at(cron_job, "status.lastSuccessfulTime") >
            seconds_at(condition_of(last, "Failed"), "lastTransitionTime"))
        return;
    bool is_changed = runs_differ(last, running);
    cJSON *cause = is_changed ? NULL : cause_below(inquiry, last);
    const cJSON *condition = condition_of(last, "Failed");
    cJSON *finding =
        report(inquiry, cron_job, is_changed ? HINT : STUCK, NULL,
               SAY("last-run-failed", ARG(running, name_of(running)), ARG(job, name_of(last)),
                   ARG(message, json_str(condition, "message")), ARG(isChanged, is_changed)));
    confirm_part(finding, last, condition);
    mark_consequence(inquiry, finding, cause);
}

/* The Event with which the last of its scheduled Jobs has finished, or NULL. */
static const cJSON *last_outcome(struct inquiry *inquiry, const cJSON *cron_job)
{
    cleanup_free char *prefix = mem_printf("%s-", name_of(cron_job));
    const cJSON *event, *last = NULL;
    cJSON_ArrayForEach (event, inquiry_list(inquiry, "events", namespace_of(cron_job), NULL)) {
        const char *minute = text_after(json_str_or(event, "involvedObject.name", ""), prefix);
        if (minute && !minute[strspn(minute, "0123456789")] &&
            field_is(event, "involvedObject.kind", "Job") &&
            field_is(event, "reason",
                     "Completed,DeadlineExceeded,BackoffLimitExceeded,PodFailurePolicy,"
                     "MaxFailedIndexesExceeded,FailedIndexes") &&
            event_time(event) >= event_time(last) &&
            event_time(event) >= seconds_at(cron_job, "metadata.creationTimestamp"))
            last = event;
    }
    return last;
}

/* With failedJobsHistoryLimit: 0 or ttlSecondsAfterFinished, a failed Job leaves only Events. */
static void check_deleted_run(struct inquiry *inquiry, const cJSON *cron_job, const cJSON *latest)
{
    const cJSON *outcome = last_outcome(inquiry, cron_job),
                *jobs = inquiry_list(inquiry, "jobs.batch", namespace_of(cron_job), NULL);
    const char *name = json_str_or(outcome, "involvedObject.name", "");
    if (!field_is(outcome, "type", "Warning") || !jobs || find_object(jobs, name) ||
        seconds_at(cron_job, "status.lastSuccessfulTime") > event_time(outcome))
        return;
    bool is_changed = inquiry_age_of_spec(inquiry, cron_job) < inquiry->now - event_time(outcome),
         is_deadline = field_is(outcome, "reason", "DeadlineExceeded");
    cJSON *finding = report(
        inquiry, cron_job, is_changed ? HINT : STUCK, NULL,
        SAY("last-run-failed",
            ARG(running, latest && !has_finished(latest) ? name_of(latest) : NULL), ARG(job, name),
            ARG(message, json_str(outcome, "message")), ARG(isChanged, is_changed)));
    confirm_event(finding, outcome);
    advise(finding, SAY("last-run-failed/deleted", ARG(isDeadline, is_deadline)));
    if (is_deadline)
        fix_name(finding, cron_job, "spec.jobTemplate.spec.activeDeadlineSeconds");
}

void examine_cron_job(struct inquiry *inquiry, const cJSON *cron_job)
{
    if (check_suspended(inquiry, cron_job))
        return;
    const cJSON *latest = latest_job(inquiry, cron_job, false);
    if (!latest)
        add_doubt(inquiry, SAY("schedule/no-job", ARG(cronJob, name_of(cron_job))));
    check_replaced(inquiry, cron_job);
    check_overrun(inquiry, cron_job, latest);
    check_last_run(inquiry, cron_job, latest);
    check_deleted_run(inquiry, cron_job, latest);
    const cJSON *warning = inquiry_event(
        inquiry, cron_job,
        (struct event_filter){
            .reasons =
                "FailedCreate,UnknownTimeZone,UnparseableSchedule,InvalidSchedule,MissSchedule"});
    const char *message = json_str_or(warning, "message", "");
    if (event_time(warning) <= seconds_at(latest, "metadata.creationTimestamp"))
        check_component(inquiry, cron_job,
                        (struct duty){"controller-manager", NULL, SAY("action/start-jobs")});
    else if (field_is(warning, "reason", "FailedCreate"))
        report_refusal(inquiry, cron_job, SAY("action/create-job"), message);
    else
        confirm_event(report(inquiry, cron_job, STUCK, "controller-manager",
                             SAY("schedule", ARG(message, message))),
                      warning);
}
