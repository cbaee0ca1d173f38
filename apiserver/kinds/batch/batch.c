/* CronJobs and Jobs: columns, defaults, descriptors, and the checks of schedule and time zone. A
 * new Job gets its selector and pod labels from its UID and name, unless manualSelector is set. The
 * spec of a Job is validated in job_spec.c, its status in job_status.c. */
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include "apiserver/kinds/kind.h"
#include "common/api/conditions.h"
#include "common/api/cron.h"
#include "common/base/timefmt.h"

/* --- checks that the schema names --- */

void check_cron_schedule(const cJSON *schedule, const struct field_path *p, struct field_errors *e)
{
    cleanup_error struct error *why = NULL;
    cleanup_cron struct cron_schedule read = {0};
    if (!cron_parse(schedule->valuestring, time_zone_load("", NULL), &read, &why))
        field_invalid_str(e, p, schedule->valuestring, "%s", error_message(why));
    if (strstr(schedule->valuestring, "TZ"))
        field_invalid_str(e, p, schedule->valuestring,
                          "cannot use TZ or CRON_TZ in schedule, use timeZone field instead");
}

/* https://data.iana.org/time-zones/theory.html#naming */
static bool is_zone_name(const char *zone)
{
    enum { PART_MAX = 14 };
    for (const char *part = zone;; part++) {
        size_t n = strcspn(part, "/");
        bool dots = (n == 1 && *part == '.') || (n == 2 && !strncmp(part, "..", 2));
        if (!n || n > PART_MAX || dots || *part == '-' ||
            strspn(part, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.-_+") < n)
            return false;
        part += n;
        if (!*part)
            return true;
    }
}

void check_time_zone(const cJSON *zone, const struct field_path *p, struct field_errors *e)
{
    const char *name = zone->valuestring;
    if (!*name) {
        field_invalid_str(e, p, name, "timeZone must be nil or non-empty string");
        return;
    }
    if (!is_zone_name(name)) {
        field_invalid_str(e, p, name, "unknown time zone %s", name);
        return;
    }
    if (!strcasecmp(name, "Local"))
        field_invalid_str(
            e, p, name,
            "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones");
    cleanup_error struct error *why = NULL;
    time_zone_free(time_zone_load(name, &why));
    if (why)
        field_invalid_str(e, p, name, "%s", error_message(why));
}

/* --- CronJob --- */

static const struct resource_column columns_cronjob[] = {
    COL_NAME,
    COL("Schedule", "When the job runs, in cron's form."),
    COL("Timezone", "Time zone of the schedule."),
    COL("Suspend", "Whether the schedule rests."),
    COLI("Active", "Jobs that run now."),
    COL("Last Schedule", "When a job was started last."),
    COL_AGE,
    WIDE("Containers", "Names of the containers of the template."),
    WIDE("Images", "Images of the containers of the template."),
    WIDE("Selector", "Pods that belong to the object."),
    COL_END,
};

static void row_cronjob(const cJSON *o, cJSON *cells)
{
    const char *last = json_str(o, "status.lastScheduleTime");
    cell_name(cells, o);
    cell_path(cells, o, "spec.schedule", "");
    cell_path(cells, o, "spec.timeZone", "<none>");
    cell_str(cells, !json_path(o, "spec.suspend")         ? "<unset>"
                    : json_bool(o, "spec.suspend", false) ? "True"
                                                          : "False");
    cell_int(cells, cJSON_GetArraySize(json_path(o, "status.active")));
    if (last)
        cell_age(cells, last);
    else
        cell_str(cells, "<none>");
    cell_created(cells, o);
    cell_containers(cells, json_path(o, "spec.jobTemplate.spec.template.spec"));
    cell_selector(cells, json_path(o, "spec.jobTemplate.spec.selector"));
}

static void default_failure_policy(cJSON *job_spec)
{
    EACH (rule, json_path(job_spec, "podFailurePolicy.rules"))
        EACH (pattern, json_get(rule, "onPodConditions"))
            default_string(pattern, "status", "True");
}

static void default_cronjob(cJSON *o)
{
    cJSON *spec = default_object(o, "spec");
    default_string(spec, "concurrencyPolicy", "Allow");
    default_bool(spec, "suspend", false);
    default_int(spec, "successfulJobsHistoryLimit", 3);
    default_int(spec, "failedJobsHistoryLimit", 1);
    /* As in Kubernetes, the rest of the template's job is defaulted when one is made of it. */
    default_failure_policy(json_path(spec, "jobTemplate.spec"));
    default_pod_template(json_path(spec, "jobTemplate.spec.template"));
}

enum { NAME_MAX_LENGTH = 52 }; /* a job adds the minute of its start */

static void validate_cronjob(const cJSON *object, const cJSON *old, const struct subresource *sub,
                             struct field_errors *e)
{
    (void)sub;
    const char *name = json_str_or(object, "metadata.name", "");
    const struct field_path template = {SPEC, "jobTemplate", NULL, 0},
                            job = {&template, "spec", NULL, 0};
    const cJSON *spec = json_path(object, "spec.jobTemplate.spec"),
                *selector = json_get(spec, "selector");
    if (!old && strlen(name) > NAME_MAX_LENGTH)
        field_invalid_str(e, PATH_CHILD(PATH_ROOT("metadata"), "name"), name,
                          "must be no more than 52 characters");
    if (selector)
        field_invalid(e, PATH_CHILD(&job, "selector"), selector,
                      "`selector` will be auto-generated");
    if (json_bool(spec, "manualSelector", false))
        field_not_supported(e, PATH_CHILD(&job, "manualSelector"), "true", "nil,false");
}

static struct resource resource_cronjobs = {
    .group = "batch",
    .version = "v1",
    .kind = "CronJob",
    .plural = "cronjobs",
    .singular = "cronjob",
    .short_names = NAMES("cj"),
    .categories = NAMES("all"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "cronjobs",
    .columns = columns_cronjob,
    .row = row_cronjob,
    .row_fields = "status spec -spec.jobTemplate spec.jobTemplate.spec.selector" CONTAINER_FIELDS(
        "spec.jobTemplate.spec.template"),
    .generation = true,
    .has_status = true,
    .prepare = workload_prepare,
    .set_defaults = default_cronjob,
    .validate = validate_cronjob,
    .pod_template = "spec.jobTemplate.spec.template",
};

/* --- Job --- */

static const struct resource_column columns_job[] = {
    COL_NAME,
    COL("Status", "State of the job."),
    COL("Completions", "Pods that succeeded, of those wanted."),
    COL("Duration", "How long the job took, or has run."),
    COL_AGE,
    WIDE("Containers", "Names of the containers of the template."),
    WIDE("Images", "Images of the containers of the template."),
    WIDE("Selector", "Pods that belong to the object."),
    COL_END,
};

static const char *job_status(const cJSON *o)
{
    if (condition_is(o, "Complete", "True"))
        return "Complete";
    if (condition_is(o, "Failed", "True"))
        return "Failed";
    if (json_path(o, "metadata.deletionTimestamp"))
        return "Terminating";
    static const char *const others[] = {"Suspended", "FailureTarget", "SuccessCriteriaMet"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (condition_is(o, others[i], "True"))
            return others[i];
    return "Running";
}

static void cell_duration(cJSON *cells, const char *start, const char *end)
{
    int64_t from, to = tables_now() * 1000000;
    char text[TIME_TEXT_MAX];
    if (!start || !time_parse(start, &from) || (end && !time_parse(end, &to)))
        cell_str(cells, "");
    else
        cell_str(cells, time_human_duration((to - from) / 1000000, text));
}

static void row_job(const cJSON *o, cJSON *cells)
{
    long long succeeded = (long long)json_int(o, "status.succeeded", 0),
              parallelism = (long long)json_int(o, "spec.parallelism", 0);
    cleanup_buf struct buf done = {0};
    if (json_path(o, "spec.completions"))
        buf_printf(&done, "%lld/%lld", succeeded, (long long)json_int(o, "spec.completions", 0));
    else if (parallelism > 1)
        buf_printf(&done, "%lld/1 of %lld", succeeded, parallelism);
    else
        buf_printf(&done, "%lld/1", succeeded);
    cell_name(cells, o);
    cell_str(cells, job_status(o));
    cell_str(cells, buf_str(&done));
    cell_duration(cells, json_str(o, "status.startTime"), json_str(o, "status.completionTime"));
    cell_created(cells, o);
    cell_containers(cells, template_spec(o));
    cell_selector(cells, json_path(o, "spec.selector"));
}

static const char *job_field_value(const cJSON *job, const char *path)
{
    static _Thread_local char text[24];
    if (strcmp(path, "status.successful") != 0)
        return NULL;
    snprintf(text, sizeof text, "%lld", (long long)json_int(job, "status.succeeded", 0));
    return text;
}

static void add_if_absent(cJSON *map, const char *key, const char *value)
{
    if (!json_get(map, key))
        json_map_set_str(map, key, value);
}

/* In Kubernetes, a Job whose labels are defaulted shares one map with its template, so it also gets
 * the labels that are generated later. This value in the map's unused `valueint` marks that case;
 * like the sharing, it does not survive serialization. */
enum { LABELS_OF_TEMPLATE = 1 };

/* A job finds its pods by its uid, unless somebody chose a selector. Who sets these labels
 * otherwise is refused by the validation. */
static bool job_prepare(cJSON *job, const cJSON *old, const struct subresource *sub,
                        struct error **err)
{
    if (!old && !json_bool(job, "spec.manualSelector", false)) {
        const char *uid = json_str_or(job, "metadata.uid", ""),
                   *name = json_str_or(job, "metadata.name", "");
        cJSON *labels = json_ensure_object(job, "spec.template.metadata.labels");
        add_if_absent(labels, "job-name", name);
        add_if_absent(labels, "batch.kubernetes.io/job-name", name);
        add_if_absent(labels, "controller-uid", uid);
        add_if_absent(labels, "batch.kubernetes.io/controller-uid", uid);
        const cJSON *own = json_path(job, "metadata.labels");
        if (own && own->valueint == LABELS_OF_TEMPLATE)
            json_set(job, "metadata.labels", json_dup(labels));
        add_if_absent(json_ensure_object(job, "spec.selector.matchLabels"),
                      "batch.kubernetes.io/controller-uid", uid);
    }
    return workload_prepare(job, old, sub, err);
}

static void default_job_spec(cJSON *spec)
{
    if (!cJSON_IsObject(spec))
        return;
    default_pod_template(default_object(spec, "template"));
    if (!json_get(spec, "completions") && !json_get(spec, "parallelism"))
        default_int(spec, "completions", 1);
    default_int(spec, "parallelism", 1);
    default_int(spec, "backoffLimit", json_get(spec, "backoffLimitPerIndex") ? INT32_MAX : 6);
    default_missing(spec, "completionMode", "NonIndexed");
    default_bool(spec, "suspend", false);
    default_missing(spec, "podReplacementPolicy",
                    json_get(spec, "podFailurePolicy") ? "Failed" : "TerminatingOrFailed");
    default_bool(spec, "manualSelector", false);
    default_failure_policy(spec);
}

static void default_job(cJSON *o)
{
    cJSON *spec = default_object(o, "spec"), *meta = default_object(o, "metadata");
    const cJSON *labels = json_path(spec, "template.metadata.labels");
    if (labels && meta && !cJSON_GetArraySize(json_get(meta, "labels"))) {
        cJSON *own = json_dup(labels);
        own->valueint = LABELS_OF_TEMPLATE;
        json_map_set(meta, "labels", own);
    }
    default_job_spec(spec);
}

static struct resource resource_jobs = {
    .group = "batch",
    .version = "v1",
    .kind = "Job",
    .plural = "jobs",
    .singular = "job",
    .categories = NAMES("all"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "jobs",
    .columns = columns_job,
    .row = row_job,
    .row_fields = "status spec -spec.template" CONTAINER_FIELDS("spec.template"),
    .field_selectors = NAMES("status.successful"),
    .field_value = job_field_value,
    .generation = true,
    .has_status = true,
    .prepare = job_prepare,
    .set_defaults = default_job,
    .validate = validate_job,
    .validates_status = true,
    .pod_template = "spec.template",
    .orphans_by_default = true,
};

struct resource *const kinds_batch[] = {&resource_cronjobs, &resource_jobs, NULL};
