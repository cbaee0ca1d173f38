#include "flow/diagnosis/diagnosis.h"
#include "flow/diagnosis/examine.h"

static const char *const replica_counts[][3] = {
    {"Deployment,ReplicaSet,StatefulSet,ReplicationController", "status.readyReplicas",
     "spec.replicas"},
    {"DaemonSet", "status.numberReady", "status.desiredNumberScheduled"},
};

static void add_summary(struct buf *text, const cJSON *object)
{
    if (is_being_deleted(object)) {
        buf_adds(text, ": being deleted");
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(replica_counts); i++)
        if (field_is(object, "kind", replica_counts[i][0]))
            buf_printf(text, ": %lld of %lld pods ready",
                       (long long)json_int(object, replica_counts[i][1], 0),
                       (long long)json_int(object, replica_counts[i][2], 0));
    if (field_is(object, "kind", "Job"))
        buf_printf(text, ": %lld of %lld completions",
                   (long long)json_int(object, "status.succeeded", 0),
                   (long long)json_int(object, "spec.completions", 1));
    if (field_is(object, "kind", "CronJob"))
        buf_printf(text, ": schedule \"%s\", last run %s", json_str_or(object, "spec.schedule", ""),
                   json_str_or(object, "status.lastScheduleTime", "never"));
    if (field_is(object, "kind", "Service"))
        buf_printf(
            text, ": %s %s", json_str_or(object, "spec.type", ""),
            json_str_or(object, "spec.clusterIP", json_str_or(object, "spec.externalName", "")));
    if (json_str(object, "status.phase"))
        buf_printf(text, ": %s", json_str(object, "status.phase"));
    if (field_is(object, "kind", "Pod") && json_str(object, "spec.nodeName"))
        buf_printf(text, " on %s", json_str(object, "spec.nodeName"));
}

/* An object may be missing because the API refused to create it. */
static void examine_missing(struct inquiry *inquiry, const struct kind *kind, const cJSON *object)
{
    const cJSON *step, *last = NULL;
    cJSON_ArrayForEach (step, inquiry_steps(inquiry, kind, namespace_of(object), name_of(object)))
        if (field_is(step, "type", "write") &&
            same_text(json_str_or(step, "object.name", ""), name_of(object)) &&
            same_text(json_str_or(step, "object.resource", ""), kind->resource) &&
            json_int(step, "time", 0) >= json_int(last, "time", 0))
            last = step;
    if (field_is(last, "verb", "create") && !json_get(last, "subresource") &&
        json_str(last, "error"))
        report_refusal(inquiry, object, "be created", json_str(last, "error"));
}

static void note_circumstances(struct inquiry *inquiry, const cJSON *object)
{
    cleanup_buf struct buf names = {0};
    STRMAP_EACH (entry, &inquiry->unreadable)
        buf_printf(&names, "%s%s", names.len ? ", " : "", entry->key);
    if (names.len && inquiry->reported)
        add_note(inquiry, "An administrator may see more; you may not read: %s.", names.data);
    if (is_being_deleted(inquiry_get(inquiry, "namespaces", NULL, namespace_of(object), NULL)))
        add_note(inquiry, "The namespace is being deleted; see `kubectl flow namespace/%s`.",
                 namespace_of(object));
}

/* A component that is down comes first, because it may be why the rest is not moving. */
static int rank_of(const cJSON *finding)
{
    return !field_is(finding, "state", "stuck") ? 2 : !field_is(finding, "cause", "component-down");
}

static cJSON *conclude(struct inquiry *inquiry, const cJSON *object, bool exists)
{
    cJSON *diagnosis = cJSON_CreateObject(), *findings = cJSON_CreateArray();
    const cJSON *finding;
    for (int rank = 0; rank <= 2; rank++)
        cJSON_ArrayForEach (finding, inquiry->findings)
            if (rank_of(finding) == rank)
                cJSON_AddItemToArray(findings, json_dup(finding));
    cleanup_buf struct buf summary = {0};
    buf_printf(&summary, "%s %s%s", kind_of(object), name_of(object),
               exists ? "" : " does not exist");
    if (exists)
        add_summary(&summary, object);
    else if (*namespace_of(object))
        buf_printf(&summary, " in the namespace %s", namespace_of(object));
    json_set_str(diagnosis, "object.kind", kind_of(object));
    json_set_str(diagnosis, "object.namespace", json_str(object, "metadata.namespace"));
    json_set_str(diagnosis, "object.name", name_of(object));
    json_set_str(diagnosis, "state", exists ? json_str_or(findings->child, "state", "ok") : "gone");
    json_set_str(diagnosis, "summary", summary.data);
    json_set(diagnosis, "findings", findings);
    json_set(diagnosis, "notes", json_dup(inquiry->notes));
    return diagnosis;
}

static void examine_root(struct inquiry *inquiry, const cJSON *object)
{
    if (examine(inquiry, object) || !json_path(object, "spec.template.spec.containers") ||
        field_is(object, "kind", "Job") || json_int(object, "spec.replicas", 1) == 0)
        return;
    cleanup_free char *link = mem_printf("%s %s", kind_of(object), name_of(object));
    json_append_str(inquiry->chain, link);
    examine_services_of(inquiry, object);
}

cJSON *diagnose(struct api *api, const struct kinds *kinds, const struct kind *kind,
                const char *namespace, const char *name, struct error **err)
{
    cleanup_free char *path = kind_path(kind, namespace, name);
    struct error *failure = NULL;
    cleanup_json cJSON *object = api_get(api, path, &failure);
    bool exists = object != NULL;
    if (!exists && failure->code != 404) {
        error_move(err, failure);
        return NULL;
    }
    error_free(failure);
    struct inquiry inquiry;
    inquiry_init(&inquiry, api, kinds);
    if (exists) {
        examine_root(&inquiry, object);
    } else {
        object = cJSON_CreateObject();
        json_set_str(object, "kind", kind->name);
        json_set_str(object, "metadata.namespace", kind->namespaced ? namespace : NULL);
        json_set_str(object, "metadata.name", name);
        examine_missing(&inquiry, kind, object);
    }
    note_circumstances(&inquiry, object);
    cJSON *diagnosis = conclude(&inquiry, object, exists);
    inquiry_clear(&inquiry);
    return diagnosis;
}
