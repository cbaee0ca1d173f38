/* Chooses the examination for each kind, and keeps the chain that has led to the object at hand. A
 * kind without an examination of its own, such as a custom resource, is judged by what it owns, and
 * then by the conventions for conditions and observedGeneration. */
#include "flow/diagnosis/examine.h"

enum { CUSTOM_KINDS_MAX = 60, OPERATOR_PATIENCE_SECONDS = 10 };

static const char *const workload_types[] = {
    "deployments.apps", "statefulsets.apps", "daemonsets.apps",       "replicasets.apps",
    "cronjobs.batch",   "jobs.batch",        "replicationcontrollers"};
static const char *const other_types[] = {"pods", "persistentvolumeclaims",
                                          "ingresses.networking.k8s.io", "services",
                                          "horizontalpodautoscalers"};

static bool is_custom(const struct kind *kind)
{
    const char *suffix = strstr(kind->group, ".k8s.io");
    return strchr(kind->group, '.') && (!suffix || text_after(kind->group, "gateway."));
}

/* owner: NULL for the objects that have no owner. */
static size_t examine_owned(struct inquiry *inquiry, const cJSON *items, const cJSON *owner)
{
    size_t count = 0;
    const cJSON *item;
    cJSON_ArrayForEach (item, items)
        if (owner ? is_owned_by(item, owner) : !json_path(item, "metadata.ownerReferences")) {
            examine(inquiry, item);
            count++;
        }
    return count;
}

static size_t examine_contents(struct inquiry *inquiry, const char *namespace, const cJSON *owner)
{
    size_t count = 0, custom_kinds = 0;
    for (size_t i = 0; i < ARRAY_LEN(workload_types); i++)
        count += examine_owned(inquiry, inquiry_list(inquiry, workload_types[i], namespace, NULL),
                               owner);
    for (size_t i = 0; i < ARRAY_LEN(other_types); i++)
        count +=
            examine_owned(inquiry, inquiry_list(inquiry, other_types[i], namespace, NULL), owner);
    for (size_t i = 0; i < inquiry->kinds->count && custom_kinds < CUSTOM_KINDS_MAX; i++) {
        const struct kind *kind = &inquiry->kinds->items[i];
        if (!is_custom(kind) || !kind->listable || (*namespace && !kind->namespaced) ||
            kind != kinds_find(inquiry->kinds, kind->api_version, kind->name))
            continue;
        custom_kinds++;
        count += examine_owned(inquiry, inquiry_list_kind(inquiry, kind, namespace, NULL), owner);
    }
    return count;
}

size_t examine_dependents(struct inquiry *inquiry, const cJSON *owner)
{
    size_t count = examine_contents(inquiry, namespace_of(owner), owner);
    if (is_being_deleted(owner))
        count += examine_owned(
            inquiry, inquiry_list(inquiry, "configmaps", namespace_of(owner), NULL), owner);
    return count;
}

const cJSON *examine_workloads(struct inquiry *inquiry, const char *namespace,
                               bool (*matches)(const cJSON *template, const void *context),
                               const void *context)
{
    const cJSON *workload, *first = NULL;
    for (size_t i = 0; i < ARRAY_LEN(workload_types); i++)
        cJSON_ArrayForEach (workload, inquiry_list(inquiry, workload_types[i], namespace, NULL)) {
            const cJSON *template = json_path(workload, "spec.template");
            bool is_part = field_is(workload, "kind", "ReplicaSet,Job") &&
                           json_path(workload, "metadata.ownerReferences");
            if (is_part || !template || !matches(template, context))
                continue;
            examine(inquiry, workload);
            first = first ? first : workload;
        }
    return first;
}

const cJSON *top_owner(struct inquiry *inquiry, const cJSON *object)
{
    for (int depth = 0; depth < CHAIN_MAX; depth++) {
        const cJSON *reference = first_at(object, "metadata.ownerReferences");
        const cJSON *owner =
            field_is(reference, "apiVersion", "apps/v1,batch/v1")
                ? inquiry_get(inquiry, json_str_or(reference, "kind", ""), namespace_of(object),
                              json_str_or(reference, "name", ""), NULL)
                : NULL;
        if (!owner)
            break;
        object = owner;
    }
    return object;
}

void examine_namespace(struct inquiry *inquiry, const cJSON *namespace)
{
    examine_contents(inquiry, name_of(namespace), NULL);
    /* Their owners may be static pods' nodes, or of kinds that the user may not list. */
    const cJSON *pod, *pods = inquiry_list(inquiry, "pods", name_of(namespace), NULL);
    cJSON_ArrayForEach (pod, pods)
        if (!pod_has_ended(pod) || strmap_has(&inquiry->unreadable, "jobs"))
            examine(inquiry, pod);
}

bool check_conditions(struct inquiry *inquiry, const cJSON *object, const cJSON *conditions)
{
    static const char good[] = "Ready,Available,Established,NamesAccepted,Accepted,Programmed,"
                               "ResolvedRefs,Synced,Healthy,AbleToScale,ScalingActive";
    const cJSON *condition;
    cJSON_ArrayForEach (condition, conditions) {
        bool is_bad = field_is(condition, "type", good)
                          ? field_is(condition, "status", "False,Unknown")
                          : field_is(condition, "type", "Failed,Degraded,Stalled,Denied,Error") &&
                                field_is(condition, "status", "True");
        if (!is_bad)
            continue;
        cJSON *finding =
            report(inquiry, object, STUCK, NULL,
                   SAY("condition", ARG(type, json_str(condition, "type")),
                       ARG(status, json_str(condition, "status")),
                       ARG(reason, json_str_or(condition, "reason", "no reason given"))));
        confirm_part(finding, object, condition);
        add_detail(finding, QUOTE(json_str_or(condition, "message", "")));
        return true;
    }
    return false;
}

static void check_operator(struct inquiry *inquiry, const cJSON *object, const struct kind *kind,
                           size_t dependents)
{
    bool has_status = false;
    const cJSON *part;
    cJSON_ArrayForEach (part, json_get(kind->entry, "subresources"))
        has_status |= field_is(part, "subresource", "status");
    int64_t generation = json_int(object, "metadata.generation", 0);
    bool is_untouched = has_status && !json_get(object, "status") && !dependents;
    if (!is_untouched && json_int(object, "status.observedGeneration", generation) >= generation)
        return;
    bool is_late = inquiry_age_of_spec(inquiry, object) >= OPERATOR_PATIENCE_SECONDS;
    cJSON *finding = report(inquiry, object, is_late ? STUCK : WORKING, NULL,
                            SAY("operator", ARG(isUntouched, is_untouched),
                                ARG(resource, kind->resource), ARG(group, kind->group)));
    cite_part(finding, object, json_path(object, "metadata.generation"));
}

static void examine_other(struct inquiry *inquiry, const cJSON *object)
{
    const struct kind *kind =
        kinds_find(inquiry->kinds, json_str_or(object, "apiVersion", ""), kind_of(object));
    size_t before = inquiry->reported;
    size_t dependents = kind && is_custom(kind) ? examine_dependents(inquiry, object) : 0;
    const cJSON *service = json_path(object, "spec.service"), *parent;
    if (field_is(object, "kind", "APIService") && !condition_is(object, "Available", "True"))
        examine(inquiry, inquiry_get(inquiry, "services", json_str_or(service, "namespace", ""),
                                     json_str_or(service, "name", ""), NULL));
    if (inquiry->reported != before ||
        check_conditions(inquiry, object, json_path(object, "status.conditions")))
        return;
    cJSON_ArrayForEach (parent, json_path(object, "status.parents")) /* the Gateway API's routes */
        if (check_conditions(inquiry, object, json_get(parent, "conditions")))
            return;
    if (field_is(object, "kind", "HTTPRoute"))
        examine_route(inquiry, object);
    if (kind && is_custom(kind))
        check_operator(inquiry, object, kind, dependents);
}

static void dispatch(struct inquiry *inquiry, const cJSON *object)
{
    static const struct {
        const char *group, *kind;
        void (*examine)(struct inquiry *inquiry, const cJSON *object);
    } kinds[] = {
        {"v1", "Pod", examine_pod},
        {"v1", "ReplicationController", examine_replica_set},
        {"v1", "Service", examine_service},
        {"v1", "PersistentVolumeClaim", examine_claim},
        {"v1", "PersistentVolume", examine_volume},
        {"v1", "Node", examine_node},
        {"v1", "Namespace", examine_namespace},
        {"apps/", "Deployment", examine_deployment},
        {"apps/", "ReplicaSet", examine_replica_set},
        {"apps/", "StatefulSet", examine_stateful_set},
        {"apps/", "DaemonSet", examine_daemon_set},
        {"batch/", "Job", examine_job},
        {"batch/", "CronJob", examine_cron_job},
        {"networking.k8s.io/", "Ingress", examine_ingress},
        {"autoscaling/", "HorizontalPodAutoscaler", examine_autoscaler},
        {"policy/", "PodDisruptionBudget", examine_budget},
    };
    if (is_being_deleted(object)) {
        examine_deletion(inquiry, object);
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        if (same_text(kind_of(object), kinds[i].kind) &&
            text_after(json_str_or(object, "apiVersion", ""), kinds[i].group)) {
            kinds[i].examine(inquiry, object);
            return;
        }
    examine_other(inquiry, object);
}

bool examine(struct inquiry *inquiry, const cJSON *object)
{
    if (!object || inquiry->depth >= CHAIN_MAX)
        return false;
    const char *uid = json_str_or(object, "metadata.uid", name_of(object));
    const struct strmap_entry *earlier = strmap_find(&inquiry->examined, uid);
    if (earlier) {
        inquiry->reported += (size_t)earlier->number;
        if (strmap_get(&inquiry->causes, uid))
            inquiry->last_stuck = strmap_get(&inquiry->causes, uid);
        return earlier->number;
    }
    struct strmap_entry *entry = strmap_at(&inquiry->examined, uid);
    size_t before = inquiry->reported;
    inquiry->chain[inquiry->depth++] = object;
    cJSON *stuck_before = inquiry->last_stuck;
    inquiry->last_stuck = NULL;
    dispatch(inquiry, object);
    if (field_is(inquiry->last_stuck, "state", "stuck"))
        strmap_put(&inquiry->causes, uid, inquiry->last_stuck);
    else
        inquiry->last_stuck = stuck_before;
    inquiry->depth--;
    entry->number = inquiry->reported != before;
    return entry->number;
}
