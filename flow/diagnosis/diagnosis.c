/* The three questions: one object, everything, and a URL. Each starts the same examinations at
 * another place. From a workload they also go up to its Services and their routes, so that the
 * findings do not depend on what was asked. */
#include "flow/diagnosis/diagnosis.h"
#include "flow/diagnosis/examine.h"
#include "flow/diagnosis/verdict.h"
#include "flow/path/path.h"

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
    if (is_being_deleted(inquiry_get(inquiry, "namespaces", NULL, namespace_of(object), NULL)))
        add_note(inquiry, "The namespace is being deleted; see `kubectl flow namespace/%s`.",
                 namespace_of(object));
}

/* "6 of 6 pods ready" alone would contradict the verdict. */
static void add_reservation(struct buf *text, const cJSON *object)
{
    for (size_t i = 0; i < ARRAY_LEN(replica_counts); i++) {
        int64_t wanted = json_int(object, replica_counts[i][2], 0);
        int64_t updated = json_int(object, "status.updatedReplicas",
                                   json_int(object, "status.updatedNumberScheduled", 0));
        if (!field_is(object, "kind", replica_counts[i][0]) ||
            json_int(object, replica_counts[i][1], 0) < wanted || is_being_deleted(object))
            continue;
        bool is_rolling = !field_is(object, "kind", "ReplicaSet,ReplicationController") &&
                          (updated < wanted || json_int(object, "status.replicas", 0) > updated);
        buf_clear(text);
        buf_printf(text, "%s %s: %s", kind_of(object), name_of(object),
                   is_rolling
                       ? "the new version is not rolling out; old pods still run"
                       : "it does not work as intended, although its pods are reported as ready");
    }
}

static cJSON *conclude(struct inquiry *inquiry, const cJSON *object, bool exists)
{
    cJSON *diagnosis = verdict_of(inquiry, false);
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
    if (!exists)
        json_set_str(diagnosis, "state", "gone");
    else if (field_is(diagnosis, "state", "stuck"))
        add_reservation(&summary, object);
    json_set_str(diagnosis, "summary", summary.data);
    return diagnosis;
}

static void examine_root(struct inquiry *inquiry, const cJSON *object)
{
    bool waits = examine(inquiry, object);
    if (field_is(object, "kind", "Service"))
        examine_routes_to(inquiry, object);
    if (field_is(object, "kind", "Service") && !waits)
        examine_clients_of(inquiry, object);
    if (field_is(object, "kind", "Pod") && !waits && !pod_has_ended(object) &&
        !json_path(object, "metadata.ownerReferences"))
        examine_services_of(inquiry, object);
    if (is_being_deleted(object) || !json_path(object, "spec.template.spec.containers") ||
        field_is(object, "kind", "Job") || json_int(object, "spec.replicas", 1) == 0)
        return;
    cleanup_free char *link = mem_printf("%s %s", kind_of(object), name_of(object));
    json_append_str(inquiry->chain, link);
    examine_services_of(inquiry, object);
    if (!waits)
        examine_autoscalers_of(inquiry, object);
}

cJSON *diagnose(struct api *api, const struct kinds *kinds, const struct kind *kind,
                const char *namespace, const char *name, bool may_fetch, struct error **err)
{
    cleanup_free char *path = kind_path(kind, namespace, name);
    struct error *failure = NULL;
    cleanup_json cJSON *object = api_request(
        api, &(struct api_call){.path = path, .accept = is_secret(kind) ? ONLY_METADATA : NULL},
        &failure);
    if (object && is_secret(kind))
        json_set_str(object, "kind", kind->name);
    bool exists = object != NULL;
    if (!exists && failure->code != 404) {
        error_move(err, failure);
        return NULL;
    }
    error_free(failure);
    struct inquiry inquiry;
    inquiry_init(&inquiry, api, kinds);
    inquiry.may_fetch = may_fetch;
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

static bool examine_everything(struct inquiry *inquiry, const char *namespace, struct error **err)
{
    const struct kind *kind = kinds_resolve(inquiry->kinds, namespace ? "pods" : "namespaces", err);
    cleanup_free char *collection = kind ? kind_path(kind, namespace, NULL) : NULL;
    cleanup_free char *path = kind ? mem_printf("%s?limit=1", collection) : NULL;
    cleanup_json cJSON *allowed = kind ? api_get(inquiry->api, path, err) : NULL;
    if (!allowed)
        return false;
    const cJSON *item;
    if (!namespace) {
        cJSON_ArrayForEach (item, inquiry_list(inquiry, "nodes", NULL, NULL))
            examine(inquiry, item);
        cJSON_ArrayForEach (item, inquiry_list(inquiry, "namespaces", NULL, NULL))
            examine(inquiry, item);
        return true;
    }
    bool missing;
    item = inquiry_get(inquiry, "namespaces", NULL, namespace, &missing);
    if (missing) {
        error_set(err, 404, "NotFound", "the namespace %s does not exist", namespace);
        return false;
    }
    cleanup_json cJSON *assumed = cJSON_CreateObject();
    json_set_str(assumed, "apiVersion", "v1");
    json_set_str(assumed, "kind", "Namespace");
    json_set_str(assumed, "metadata.name", namespace);
    examine(inquiry, item ? item : assumed);
    return true;
}

cJSON *diagnose_all(struct api *api, const struct kinds *kinds, const char *namespace,
                    bool may_fetch, struct error **err)
{
    __attribute__((cleanup(inquiry_clear))) struct inquiry inquiry;
    inquiry_init(&inquiry, api, kinds);
    inquiry.may_fetch = may_fetch;
    if (!examine_everything(&inquiry, namespace, err))
        return NULL;
    cJSON *diagnosis = verdict_of(&inquiry, true);
    const cJSON *finding;
    int stuck = 0;
    cJSON_ArrayForEach (finding, json_get(diagnosis, "findings"))
        stuck += field_is(finding, "state", "stuck");
    cleanup_buf struct buf summary = {0};
    buf_printf(&summary, "%s%s", namespace ? "Namespace " : "All namespaces",
               namespace ? namespace : "");
    if (stuck)
        buf_printf(&summary, ": %d problem%s", stuck, stuck == 1 ? "" : "s");
    json_set_str(diagnosis, "summary", summary.data);
    json_set_str(diagnosis, "namespace", namespace);
    return diagnosis;
}

/* The path may only show that pods are missing, or seem whole while the application is broken. */
static void add_to_summary(cJSON *path, const cJSON *finding)
{
    bool is_broken = field_is(path, "state", "broken");
    if (!field_is(finding, "state", "stuck") ||
        strstr(json_str_or(finding, "message", ""), json_str_or(path, "summary", "")) ||
        (is_broken &&
         !field_is(path, "cause", "pods-not-ready,no-pods,no-endpoints,program-error")))
        return;
    cleanup_free char *summary =
        mem_printf("%s %s",
                   field_is(path, "state", "ok") ? "The path leads to pods, but there is a problem:"
                                                 : json_str_or(path, "summary", ""),
                   json_str_or(finding, "message", ""));
    json_set_str(path, "summary", summary);
    json_set_str(path, "advice", json_str(finding, "advice"));
    json_set_str(path, "certainty", json_str(finding, "certainty"));
}

cJSON *diagnose_url(struct api *api, const struct kinds *kinds, struct path_query query,
                    struct error **err)
{
    __attribute__((cleanup(inquiry_clear))) struct inquiry inquiry;
    inquiry_init(&inquiry, api, kinds);
    query.get = inquiry.reader.get;
    query.context = inquiry.reader.context;
    query.api = api;
    query.may_connect = true;
    cJSON *path = path_trace(&query, err);
    if (!path)
        return NULL;
    const cJSON *service = object_of_hop(&inquiry, hop_with(path, "object.kind", "Service"));
    inquiry.only_service = service ? name_of(service) : NULL;
    examine(&inquiry, object_of_hop(&inquiry, hop_with(path, "object.kind", "Ingress,HTTPRoute")));
    if (service && !examine(&inquiry, service) && !query.from)
        examine_clients_of(&inquiry, service);
    cleanup_json cJSON *verdict = verdict_of(&inquiry, false);
    cJSON *findings = json_ensure_array(path, "findings"), *finding;
    /* A test request settles what the diagnosis alone can only suspect. */
    cJSON_ArrayForEach (finding, json_get(verdict, "findings"))
        if (!field_is(path, "state", "ok") || !field_is(finding, "cause", "target-port") ||
            !field_is(finding, "certainty", "likely"))
            cJSON_AddItemToArray(findings, json_dup(finding));
    add_to_summary(path, findings->child);
    return path;
}
