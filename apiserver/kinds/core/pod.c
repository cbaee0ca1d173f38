/* Pods and Bindings: subresources, the row of kubectl get, the first status, and what an update may
 * change. An update is checked by copying the mutable fields from the old spec and comparing the
 * rest. What a pod shares with pod templates is in schema/default_pod.c and
 * validation/pod_spec.c. */
#include <string.h>
#include "apiserver/kinds/kind.h"
#include "apiserver/kinds/strategy.h"
#include "apiserver/schema/default_pod_resources.h"
#include "apiserver/schema/members.h"
#include "apiserver/validation/apparmor.h"
#include "apiserver/validation/container_status.h"
#include "apiserver/validation/pod_annotations.h"
#include "common/api/apparmor.h"
#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/api/selector.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "common/program/features.h"

/* --- Binding --- */

static struct resource resource_bindings = {
    .group = "",
    .version = "v1",
    .kind = "Binding",
    .plural = "bindings",
    .singular = "binding",
    .namespaced = true,
    .verbs = VERB_CREATE,
    .create = pod_bind,
};

/* --- Pod --- */

/* The stored pod, with what identifies the write. */
static cJSON *unchanged_pod(const cJSON *asked, const cJSON *old)
{
    cJSON *pod = json_dup(old);
    static const char *const meta[] = {"name", "namespace", "uid", "resourceVersion",
                                       "managedFields"};
    for (size_t i = 0; i < sizeof meta / sizeof *meta; i++)
        copy_field(json_ensure_object(pod, "metadata"), json_get(asked, "metadata"), meta[i]);
    return pod;
}

static cJSON *confine_to_ephemeral_containers(const struct resource *r, cJSON *asked,
                                              const cJSON *old)
{
    (void)r;
    cJSON *pod = unchanged_pod(asked, old);
    copy_field(json_ensure_object(pod, "spec"), json_get(asked, "spec"), "ephemeralContainers");
    cJSON_Delete(asked);
    return pod;
}

static void take_resources(cJSON *pod, const cJSON *asked, const char *list)
{
    cleanup_json_index struct json_index index = {0};
    const cJSON *wanted = json_path(asked, list);
    cJSON *c;
    int matches = 0;
    cJSON_ArrayForEach (c, json_path(pod, list)) {
        const cJSON *found = json_index_find(&index, wanted, "name", json_str_or(c, "name", ""));
        if (!found)
            continue;
        copy_field(c, found, "resources");
        copy_field(c, found, "resizePolicy");
        matches++;
    }
    /* A list of other containers is taken as it is, so that validation refuses it. */
    if (matches != cJSON_GetArraySize(json_path(pod, list)) ||
        matches != cJSON_GetArraySize(wanted))
        json_set(pod, list, wanted ? json_dup(wanted) : cJSON_CreateArray());
}

static cJSON *confine_to_resources(const struct resource *r, cJSON *asked, const cJSON *old)
{
    (void)r;
    cJSON *pod = unchanged_pod(asked, old);
    take_resources(pod, asked, "spec.containers");
    take_resources(pod, asked, "spec.initContainers");
    if (feature_enabled(FEATURE_InPlacePodLevelResourcesVerticalScaling))
        copy_field(json_ensure_object(pod, "spec"), json_get(asked, "spec"), "resources");
    cJSON_Delete(asked);
    return pod;
}

static const struct subresource subs_pod[] = {
    {"attach", "", "v1", "PodAttachOptions", VERB_CREATE | VERB_GET, pod_attach,
     .long_running = true},
    {"binding", "", "v1", "Binding", VERB_CREATE, .handle = pod_bind},
    {"ephemeralcontainers", .verbs = VERBS_PART, .confine = confine_to_ephemeral_containers,
     .validate = validate_pod_ephemeral},
    {"eviction", "policy", "v1", "Eviction", VERB_CREATE, .handle = pod_evict},
    {"exec", "", "v1", "PodExecOptions", VERB_CREATE | VERB_GET, pod_exec, .long_running = true},
    {"log", .verbs = VERB_GET, .handle = pod_log, .options = "PodLogOptions", .long_running = true},
    {"portforward", "", "v1", "PodPortForwardOptions", VERB_CREATE | VERB_GET, pod_port_forward,
     .long_running = true},
    SUB_PROXY("PodProxyOptions"),
    {"resize", .verbs = VERBS_PART, .confine = confine_to_resources,
     .validate = validate_pod_resize},
    SUB_STATUS,
    SUB_END,
};

static const struct resource_column columns_pod[] = {
    COL_NAME,
    COL("Ready", "Containers that are ready, of all containers of the pod."),
    COL("Status", "Aggregate state of the containers of the pod."),
    COL("Restarts", "Restarts of the pod's containers, and when the last one was."),
    COL_AGE,
    WIDE("IP", "Address of the pod."),
    WIDE("Node", "Node that the pod is bound to."),
    WIDE("Nominated Node", "Node that the pod waits for after a preemption."),
    WIDE("Readiness Gates", "Readiness gates that are true, of all of them."),
    COL_END,
};

static void replace_text(struct buf *b, const char *text)
{
    buf_clear(b);
    buf_adds(b, text);
}

/* A sidecar: an init container that keeps running. */
static bool is_sidecar(const cJSON *init_container)
{
    return !strcmp(json_str_or(init_container, "restartPolicy", ""), "Always");
}

struct restarts {
    int64_t count;
    int64_t last; /* microseconds since 1970; 0: none known */
};

static void add_restarts(struct restarts *r, const cJSON *status)
{
    r->count += json_int(status, "restartCount", 0);
    int64_t finished;
    const char *text = json_str(status, "lastState.terminated.finishedAt");
    if (text && time_parse(text, &finished) && finished > r->last)
        r->last = finished;
}

/* "Error", or "Signal:9" or "ExitCode:1" when the runtime gave no reason. */
static void terminated_reason(struct buf *b, const char *prefix, const cJSON *terminated)
{
    const char *reason = json_str_or(terminated, "reason", "");
    buf_clear(b);
    if (*reason)
        buf_printf(b, "%s%s", prefix, reason);
    else if (json_int(terminated, "signal", 0))
        buf_printf(b, "%sSignal:%lld", prefix, (long long)json_int(terminated, "signal", 0));
    else
        buf_printf(b, "%sExitCode:%lld", prefix, (long long)json_int(terminated, "exitCode", 0));
}

/* Looks at init containers in order until one that is not done; true while the pod initializes. */
static bool init_status(const cJSON *pod, struct buf *reason, int *ready, struct restarts *all,
                        struct restarts *sidecars)
{
    const cJSON *specs = json_path(pod, "spec.initContainers"), *status;
    cleanup_json_index struct json_index index = {0};
    int i = -1;
    cJSON_ArrayForEach (status, json_path(pod, "status.initContainerStatuses")) {
        i++;
        bool sidecar =
            is_sidecar(json_index_find(&index, specs, "name", json_str_or(status, "name", "")));
        add_restarts(all, status);
        if (sidecar)
            add_restarts(sidecars, status);
        const cJSON *terminated = json_path(status, "state.terminated");
        const char *waiting = json_str_or(status, "state.waiting.reason", "");
        if (terminated && json_int(terminated, "exitCode", 0) == 0)
            continue;
        if (sidecar && json_bool(status, "started", false)) {
            *ready += json_bool(status, "ready", false);
            continue;
        }
        if (terminated) {
            terminated_reason(reason, "Init:", terminated);
        } else if (*waiting && strcmp(waiting, "PodInitializing") != 0) {
            buf_clear(reason);
            buf_printf(reason, "Init:%s", waiting);
        } else {
            buf_clear(reason);
            buf_printf(reason, "Init:%d/%d", i, cJSON_GetArraySize(specs));
        }
        return true;
    }
    return false;
}

static void container_status(const cJSON *pod, struct buf *reason, int *ready,
                             struct restarts *restarts)
{
    bool running = false;
    const cJSON *statuses = json_path(pod, "status.containerStatuses");
    /* The first container has the last word. */
    for (int i = cJSON_GetArraySize(statuses) - 1; i >= 0; i--) {
        const cJSON *status = cJSON_GetArrayItem(statuses, i);
        add_restarts(restarts, status);
        const cJSON *terminated = json_path(status, "state.terminated");
        const char *waiting = json_str_or(status, "state.waiting.reason", "");
        if (*waiting) {
            replace_text(reason, waiting);
        } else if (terminated) {
            terminated_reason(reason, "", terminated);
        } else if (json_bool(status, "ready", false) && json_path(status, "state.running")) {
            running = true;
            ++*ready;
        }
    }
    if (running && !strcmp(buf_str(reason), "Completed"))
        replace_text(reason, condition_is(pod, "Ready", "True") ? "Running" : "NotReady");
}

static const char *or_none(const char *s)
{
    return s && *s ? s : "<none>";
}

static void readiness_gates(const cJSON *pod, cJSON *cells)
{
    const cJSON *gates = json_path(pod, "spec.readinessGates"), *gate;
    int count = cJSON_GetArraySize(gates), passed = 0;
    cJSON_ArrayForEach (gate, gates)
        passed += condition_is(pod, json_str_or(gate, "conditionType", ""), "True");
    cleanup_buf struct buf b = {0};
    if (count)
        buf_printf(&b, "%d/%d", passed, count);
    cell_str(cells, count ? buf_str(&b) : "<none>");
}

#define STATUS_FIELDS(list)                                                                        \
    " " list ".name " list ".ready " list ".started " list ".restartCount " list ".state " list    \
    ".lastState"

static void row_pod(const cJSON *pod, cJSON *cells)
{
    const char *phase = json_str_or(pod, "status.phase", ""),
               *status_reason = json_str_or(pod, "status.reason", "");
    cleanup_buf struct buf reason = {0};
    buf_adds(&reason, *status_reason ? status_reason : phase);
    const cJSON *item;
    cJSON_ArrayForEach (item, json_path(pod, "status.conditions"))
        if (!strcmp(json_str_or(item, "type", ""), "PodScheduled") &&
            !strcmp(json_str_or(item, "reason", ""), "SchedulingGated"))
            replace_text(&reason, "SchedulingGated");

    int total = cJSON_GetArraySize(json_path(pod, "spec.containers")), ready = 0;
    cJSON_ArrayForEach (item, json_path(pod, "spec.initContainers"))
        total += is_sidecar(item);

    struct restarts restarts = {0}, sidecars = {0};
    bool initializing = init_status(pod, &reason, &ready, &restarts, &sidecars);
    if (!initializing || condition_is(pod, "Initialized", "True")) {
        restarts = sidecars;
        container_status(pod, &reason, &ready, &restarts);
    }
    if (json_path(pod, "metadata.deletionTimestamp")) {
        if (!strcmp(status_reason, "NodeLost"))
            replace_text(&reason, "Unknown");
        else if (strcmp(phase, "Succeeded") != 0 && strcmp(phase, "Failed") != 0)
            replace_text(&reason, "Terminating");
    }

    cell_name(cells, pod);
    cleanup_buf struct buf b = {0};
    buf_printf(&b, "%d/%d", ready, total);
    cell_str(cells, buf_str(&b));
    cell_str(cells, buf_str(&reason));
    buf_clear(&b);
    buf_printf(&b, "%lld", (long long)restarts.count);
    if (restarts.count && restarts.last) {
        char age[TIME_TEXT_MAX];
        buf_printf(&b, " (%s ago)",
                   time_human_duration(tables_now() - restarts.last / 1000000, age));
    }
    cell_str(cells, buf_str(&b));
    cell_age(cells, json_str(pod, "metadata.creationTimestamp"));
    const cJSON *ips = json_path(pod, "status.podIPs");
    const char *ip = ips && ips->child ? json_str(ips->child, "ip") : json_str(pod, "status.podIP");
    cell_str(cells, or_none(ip));
    cell_str(cells, or_none(json_str(pod, "spec.nodeName")));
    cell_str(cells, or_none(json_str(pod, "status.nominatedNodeName")));
    readiness_gates(pod, cells);
}

static const char *pod_field_default(const char *path)
{
    return !strcmp(path, "spec.hostNetwork") ? "false" : "";
}

static void add_gated_condition(cJSON *status)
{
    condition_set(json_ensure_array(status, "conditions"), "PodScheduled", "False",
                  "SchedulingGated", "Scheduling is blocked due to non-empty scheduling gates");
}

typedef void term_visitor(cJSON *term, const struct field_path *p, void *context);

/* Visits the terms of pod affinity and the spread constraints. */
static void each_selecting_term(const cJSON *spec, term_visitor *visit, void *context)
{
    static const char *const lists[] = {
        "affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution",
        "affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution",
        "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution",
        "affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution",
        "topologySpreadConstraints"};
    for (size_t l = 0; l < ARRAY_LEN(lists); l++) {
        int i = 0;
        cJSON *item;
        cJSON_ArrayForEach (item, json_path(spec, lists[l])) {
            const struct field_path *at = PATH_INDEX(PATH_CHILD(PATH_ROOT("spec"), lists[l]), i++);
            cJSON *inner = json_get(item, "podAffinityTerm");
            visit(inner ? inner : item, inner ? PATH_CHILD(at, "podAffinityTerm") : at, context);
        }
    }
}

struct indexed_labels {
    const cJSON *labels;
    struct json_index *index;
};

/* The pod's own values of the labels that a term names join its selector. */
static void join_selector(cJSON *term, const struct field_path *p, void *context)
{
    (void)p;
    const struct indexed_labels *own = context;
    cJSON *selector = json_get(term, "labelSelector");
    if (!cJSON_IsObject(selector))
        return;
    label_selector_join_keys(selector, json_get(term, "matchLabelKeys"), own->labels, own->index,
                             "In");
    label_selector_join_keys(selector, json_get(term, "mismatchLabelKeys"), own->labels, own->index,
                             "NotIn");
}

static void join_selectors(cJSON *pod)
{
    cleanup_json_index struct json_index index = {0};
    each_selecting_term(json_get(pod, "spec"), join_selector,
                        &(struct indexed_labels){json_path(pod, "metadata.labels"), &index});
}

/* After the keys have joined the selector, one that was there already appears twice. */
static void check_joined_selector(cJSON *term, const struct field_path *p, void *errors)
{
    cleanup_strmap struct strmap places = {0}, seen = {0};
    int count = 0;
    EACH (key, json_get(term, "matchLabelKeys"))
        strmap_at(&places, cJSON_IsString(key) ? key->valuestring : "")->number = count++;
    if (!count)
        return;
    EACH (label, json_path(term, "labelSelector.matchLabels"))
        strmap_add(&seen, label->string ? label->string : "");
    EACH (expression, json_path(term, "labelSelector.matchExpressions")) {
        const char *key = text_of(expression, "key");
        if (!strmap_add(&seen, key) && strmap_has(&places, key))
            field_invalid(errors, PATH_INDEX(p, (int)strmap_number(&places, key, 0)),
                          json_get(expression, "key"),
                          "exists in both matchLabelKeys and labelSelector");
    }
}

/* A client that does not know observedGeneration must not clear it. */
static void keep_observed_generations(cJSON *status, const cJSON *old)
{
    if (status && !json_get(status, "observedGeneration"))
        copy_field(status, old, "observedGeneration");
    cleanup_strmap struct strmap observed = {0};
    EACH (condition, json_get(old, "conditions"))
        if (json_get(condition, "observedGeneration"))
            strmap_put(&observed, text_of(condition, "type"), condition);
    EACH (condition, json_get(status, "conditions"))
        if (!json_get(condition, "observedGeneration"))
            copy_field(condition, strmap_get(&observed, text_of(condition, "type")),
                       "observedGeneration");
}

/* A client that does not know spec.resources must not clear it. */
static void update_pod_resources(cJSON *pod, const cJSON *old, const struct subresource *sub)
{
    if (!feature_enabled(FEATURE_PodLevelResourcesFixDefaulting))
        return;
    if (!json_path(pod, "spec.resources"))
        copy_field(json_get(pod, "spec"), json_get(old, "spec"), "resources");
    if (sub && same_text(sub->name, "resize"))
        default_pod_resources_after_admission(json_get(pod, "spec"));
}

static bool pod_prepare(cJSON *pod, const cJSON *old, const struct subresource *sub,
                        struct error **err)
{
    (void)err;
    if (old) {
        if (subresource_is_status(sub) && !json_path(pod, "status.qosClass") &&
            json_path(old, "status.qosClass"))
            json_set_str(pod, "status.qosClass", json_str(old, "status.qosClass"));
        if (subresource_is_status(sub))
            keep_observed_generations(json_get(pod, "status"), json_get(old, "status"));
        else
            update_pod_resources(pod, old, sub);
        return true;
    }
    default_pod_resources_after_admission(json_get(pod, "spec"));
    cJSON *status = cJSON_CreateObject();
    json_map_set_str(status, "phase", "Pending");
    json_map_set_str(status, "qosClass", default_qos_class(pod));
    if (cJSON_GetArraySize(json_path(pod, "spec.schedulingGates")))
        add_gated_condition(status);
    json_map_set(pod, "status", status);
    join_selectors(pod);
    apparmor_copy_annotations(pod);
    return true;
}

/* From 1.37, the schema requires the reference of an image volume, in templates too. */
static void check_image_volumes(const cJSON *volumes, struct field_errors *e)
{
    const struct field_path list = {PATH_ROOT("spec"), "volumes", NULL, 0};
    int i = 0;
    EACH (v, volumes) {
        const struct field_path at = {&list, NULL, NULL, i++}, image = {&at, "image", NULL, 0};
        if (!version_reached(37) && json_get(v, "image") && !*json_str_or(v, "image.reference", ""))
            field_required(e, PATH_CHILD(&image, "reference"), "");
    }
}

/* The ServiceAccount admission plugin sets the name, unless it is disabled. */
static void check_token_projections(const cJSON *spec, struct field_errors *e)
{
    const struct field_path list = {PATH_ROOT("spec"), "volumes", NULL, 0};
    int i = 0;
    EACH (volume, *text_of(spec, "serviceAccountName") ? NULL : json_get(spec, "volumes")) {
        const struct field_path at = {&list, NULL, NULL, i++},
                                sources = {&at, "projected.sources", NULL, 0};
        int k = 0;
        EACH (source, json_path(volume, "projected.sources"))
            check_unset(source, "serviceAccountToken",
                        "must not be specified when serviceAccountName is not set",
                        PATH_INDEX(&sources, k++), e);
    }
}

/* Templates may have padded names of images, as they always could. */
static void check_images(const cJSON *spec, const char *list, struct field_errors *e)
{
    int i = 0;
    EACH (c, json_get(spec, list))
        check_format(text_of(c, "image"), name_unpadded,
                     PATH_CHILD(PATH_INDEX(PATH_CHILD(SPEC, list), i++), "image"), e);
}

static void check_deadline(const cJSON *now, const cJSON *old, const struct field_path *p,
                           struct field_errors *e)
{
    const cJSON *n = json_get(now, "activeDeadlineSeconds"),
                *o = json_get(old, "activeDeadlineSeconds");
    const struct field_path at = {p, "activeDeadlineSeconds", NULL, 0};
    if (n && (n->valuedouble < 0 || n->valuedouble > INT32_MAX))
        field_invalid_int(e, &at, json_number_int(n),
                          "must be between 0 and 2147483647, inclusive");
    else if (n && o && o->valuedouble < n->valuedouble)
        field_invalid_int(e, &at, json_number_int(n),
                          "must be less than or equal to previous value");
    else if (o && !n)
        field_invalid(e, &at, NULL, "must not update from a positive integer to nil value");
}

static char *toleration_key(const cJSON *t)
{
    return mem_printf("%s\x1f%s\x1f%s\x1f%s", text_of(t, "key"), text_of(t, "operator"),
                      text_of(t, "value"), text_of(t, "effect"));
}

/* Tolerations may be added; of those that are there only tolerationSeconds may change. */
static void check_added_tolerations(const cJSON *now, const cJSON *old, const struct field_path *p,
                                    struct field_errors *e)
{
    cleanup_strmap struct strmap present = {0};
    EACH (n, now) {
        cleanup_free char *key = toleration_key(n);
        strmap_add(&present, key);
    }
    EACH (o, old) {
        cleanup_free char *key = toleration_key(o);
        if (!strmap_has(&present, key)) {
            field_forbidden(e, p,
                            "existing toleration can not be modified except its tolerationSeconds");
            return;
        }
    }
}

static void check_gates(const cJSON *now, const cJSON *old, const struct field_path *p,
                        struct field_errors *e)
{
    cleanup_strmap struct strmap before = {0};
    EACH (o, old) {
        strmap_add(&before, text_of(o, "name"));
    }
    EACH (n, now) {
        if (!strmap_has(&before, text_of(n, "name")))
            field_forbidden(e, p, "only deletion is allowed, but found new scheduling gate '%s'",
                            text_of(n, "name"));
    }
}

/* Makes the fields of `to` that may change equal to those of `from`. */
static void restore_images(cJSON *to, const cJSON *from)
{
    const cJSON *f = from ? from->child : NULL;
    for (cJSON *t = to ? to->child : NULL; t && f; t = t->next, f = f->next)
        json_set(t, "image",
                 json_get(f, "image") ? json_dup(json_get(f, "image")) : cJSON_CreateString(""));
}

static void check_added_selectors(cJSON *now, const cJSON *old, const struct field_path *p,
                                  struct field_errors *e)
{
    cleanup_members struct members by_name = members_of(now);
    EACH (label, old) {
        if (!json_equal(label, members_get(&by_name, label->string))) {
            field_invalid(
                e, p, now,
                "only additions to spec.nodeSelector are allowed (no mutations or deletions)");
            return;
        }
    }
}

static bool begins_with_items(const cJSON *list, const cJSON *beginning)
{
    const cJSON *item = list ? list->child : NULL;
    EACH (wanted, beginning) {
        if (!json_equal(item, wanted))
            return false;
        item = item->next;
    }
    return true;
}

/* The nodes that a gated pod requires may only become fewer. */
static void check_narrowed_affinity(const cJSON *spec, const cJSON *old, struct field_errors *e)
{
    static const char path[] =
        "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms";
    const cJSON *terms = json_path(spec, path), *before = json_path(old, path),
                *term = terms ? terms->child : NULL;
    if (before && cJSON_GetArraySize(terms) != cJSON_GetArraySize(before)) {
        field_invalid(e, PATH_CHILD(SPEC, path), terms,
                      "no additions/deletions to non-empty NodeSelectorTerms list are allowed");
        return;
    }
    int i = 0;
    for (const cJSON *was = before ? before->child : NULL; was && term;
         was = was->next, term = term->next, i++)
        if (!begins_with_items(json_get(term, "matchExpressions"),
                               json_get(was, "matchExpressions")) ||
            !begins_with_items(json_get(term, "matchFields"), json_get(was, "matchFields")))
            field_invalid(e, PATH_INDEX(PATH_CHILD(SPEC, path), i), term,
                          "only additions are allowed (no mutations or deletions)");
}

static void check_pod_update(const cJSON *spec, const cJSON *old, struct field_errors *e)
{
    const struct field_path *p = PATH_ROOT("spec");
    static const char *const lists[] = {"containers", "initContainers"};
    for (int i = 0; i < 2; i++) {
        if (cJSON_GetArraySize(json_get(spec, lists[i])) !=
            cJSON_GetArraySize(json_get(old, lists[i]))) {
            field_forbidden(e, PATH_CHILD(p, lists[i]),
                            "pod updates may not add or remove containers");
            return;
        }
    }
    check_deadline(spec, old, p, e);
    const cJSON *tolerations = json_get(spec, "tolerations"),
                *old_tolerations = json_get(old, "tolerations");
    if (!json_equal(tolerations, old_tolerations))
        check_added_tolerations(tolerations, old_tolerations, PATH_CHILD(p, "tolerations"), e);
    check_gates(json_get(spec, "schedulingGates"), json_get(old, "schedulingGates"),
                PATH_CHILD(p, "schedulingGates"), e);
    cleanup_json cJSON *munged = json_dup(spec);
    for (int i = 0; i < 2; i++)
        restore_images(json_get(munged, lists[i]), json_get(old, lists[i]));
    copy_field(munged, old, "activeDeadlineSeconds");
    copy_field(munged, old, "tolerations");
    copy_field(munged, old, "schedulingGates");
    const cJSON *grace = json_get(old, "terminationGracePeriodSeconds");
    if (cJSON_IsNumber(grace) && grace->valuedouble < 0 &&
        json_int(spec, "terminationGracePeriodSeconds", 0) == 1)
        copy_field(munged, old, "terminationGracePeriodSeconds");
    const cJSON *gates = json_get(old, "schedulingGates");
    if (gates && gates->child) { /* the nodes of a gated pod may still be narrowed */
        check_added_selectors(json_get(spec, "nodeSelector"), json_get(old, "nodeSelector"),
                              PATH_CHILD(p, "nodeSelector"), e);
        check_narrowed_affinity(spec, old, e);
        copy_field(munged, old, "nodeSelector");
        if (json_path(spec, "affinity.nodeAffinity") || json_path(old, "affinity.nodeAffinity")) {
            copy_field(munged, old, "affinity.nodeAffinity");
            if (!json_get(old, "affinity") && !cJSON_GetArraySize(json_get(munged, "affinity")))
                json_remove(munged, "affinity");
            else
                json_ensure_object(munged, "affinity");
        }
    }
    if (!json_equal(munged, old))
        field_forbidden(e, p,
                        "pod updates may not change fields other than "
                        "`spec.containers[*].image`,`spec.initContainers[*].image`,"
                        "`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to "
                        "existing tolerations),"
                        "`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was "
                        "previously negative)");
}

static void check_pod_ips(const cJSON *status, const char *list, const struct field_path *p,
                          struct field_errors *e)
{
    int i = 0;
    EACH (item, json_get(status, list))
        check_format(text_of(item, "ip"), name_ip, PATH_INDEX(PATH_CHILD(p, list), i++), e);
    if (!is_one_per_family(json_get(status, list)))
        field_invalid(e, PATH_CHILD(p, list), json_get(status, list),
                      "may specify no more than one IP for each IP family");
}

static void check_pod_status(const cJSON *pod, const cJSON *old, struct field_errors *e)
{
    const struct field_path *p = PATH_ROOT("status");
    const cJSON *status = json_get(pod, "status"),
                *host = cJSON_GetArrayItem(json_get(status, "hostIPs"), 0);
    const char *first = text_of(cJSON_GetArrayItem(json_get(status, "podIPs"), 0), "ip");
    if (!strcmp(json_str_or(status, "podIP", first),
                first)) /* else podIP counts, of an old client */
        check_pod_ips(status, "podIPs", p, e);
    check_pod_ips(status, "hostIPs", p, e);
    if (host && strcmp(text_of(host, "ip"), text_of(status, "hostIP")) != 0)
        field_invalid_str(e, PATH_CHILD(p, "hostIPs[0].ip"), text_of(host, "ip"),
                          "must be equal to `hostIP`");
    if (*text_of(status, "nominatedNodeName") && *json_str_or(old, "spec.nodeName", "") &&
        !json_equal_at(pod, old, "status.nominatedNodeName") &&
        feature_enabled(FEATURE_ClearingNominatedNodeNameAfterBinding))
        field_forbidden(e, PATH_CHILD(p, "nominatedNodeName"),
                        "may not be set on pods that are already bound to a node");
    if (json_path(old, "status.qosClass"))
        check_immutable(status, json_get(old, "status"), "qosClass", p, e);
    check_container_statuses(pod, old, e);
    int i = 0;
    cleanup_json_index struct json_index index = {0};
    EACH (claim, json_get(status, "resourceClaimStatuses")) {
        const struct field_path at = {PATH_CHILD(p, "resourceClaimStatuses"), NULL, NULL, i++};
        if (!json_index_find(&index, json_path(pod, "spec.resourceClaims"), "name",
                             text_of(claim, "name")))
            field_invalid_str(e, PATH_CHILD(&at, "name"), text_of(claim, "name"),
                              "must match the name of an entry in `spec.resourceClaims`");
    }
}

static void validate_pod(const cJSON *object, const cJSON *old, const struct subresource *sub,
                         struct field_errors *e)
{
    const cJSON *spec = json_get(object, "spec");
    check_pod_annotations(object, PATH_ROOT("metadata.annotations"), e);
    if (old)
        check_pod_annotations_kept(object, old, e);
    if (subresource_is_status(sub))
        check_pod_status(object, old, e);
    if (sub)
        return;
    if (old && json_equal(spec, json_get(old, "spec")))
        return;
    check_images(spec, "containers", e);
    check_images(spec, "initContainers", e);
    check_image_volumes(json_get(spec, "volumes"), e);
    if (old) {
        check_pod_update(spec, json_get(old, "spec"), e);
        return;
    }
    check_apparmor_fields_match(object, SPEC, e);
    check_token_projections(spec, e);
    each_selecting_term(spec, check_joined_selector, e);
    check_unset(spec, "ephemeralContainers", "cannot be set on create", SPEC, e);
    if (json_get(spec, "schedulingGates"))
        check_unset(spec, "nodeName", "cannot be set until all schedulingGates have been cleared",
                    SPEC, e);
}

static const char *row_conditions_pod(const cJSON *pod)
{
    const char *phase = json_str_or(pod, "status.phase", "");
    if (!strcmp(phase, "Succeeded"))
        return "[{\"type\":\"Completed\",\"status\":\"True\",\"reason\":\"Succeeded\","
               "\"message\":\"The pod has completed successfully.\"}]";
    if (!strcmp(phase, "Failed"))
        return "[{\"type\":\"Completed\",\"status\":\"True\",\"reason\":\"Failed\","
               "\"message\":\"The pod failed.\"}]";
    return NULL;
}

/* A pod that runs nowhere goes at once. */
static int64_t pod_grace_period(const cJSON *pod, const int64_t *asked)
{
    int64_t grace = asked ? *asked : json_int(pod, "spec.terminationGracePeriodSeconds", 0);
    if (!*json_str_or(pod, "spec.nodeName", "") ||
        one_of(json_str_or(pod, "status.phase", ""), "Failed,Succeeded"))
        return 0;
    return grace < 0 ? 1 : grace;
}

static struct resource resource_pods = {
    .group = "",
    .version = "v1",
    .kind = "Pod",
    .plural = "pods",
    .singular = "pod",
    .short_names = NAMES("po"),
    .categories = NAMES("all"),
    .namespaced = true,
    .verbs = VERBS_ALL,
    .subresources = subs_pod,
    .storage_prefix = "pods",
    .columns = columns_pod,
    .row = row_pod,
    .row_fields =
        "spec.containers.name spec.initContainers.name spec.initContainers.restartPolicy "
        "spec.nodeName spec.readinessGates status.phase status.reason status.podIP status.podIPs "
        "status.nominatedNodeName status.conditions.type status.conditions.status "
        "status.conditions.reason" STATUS_FIELDS("status.containerStatuses")
            STATUS_FIELDS("status.initContainerStatuses"),
    .row_conditions = row_conditions_pod,
    .field_selectors = NAMES("spec.nodeName", "spec.restartPolicy", "spec.schedulerName",
                             "spec.serviceAccountName", "spec.hostNetwork", "status.phase",
                             "status.podIP", "status.nominatedNodeName"),
    .field_default = pod_field_default,
    .has_status = true,
    .grace_period = pod_grace_period,
    .generation = true,
    .prepare = pod_prepare,
    .set_defaults = default_pod,
    .validate = validate_pod,
    .validates_status = true,
    .pod_template = "",
    .status_keeps = "metadata.ownerReferences",
    .returns_deleted = true,
};

struct resource *const kinds_core_pod[] = {&resource_bindings, &resource_pods, NULL};
