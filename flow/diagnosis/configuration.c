/* ConfigMaps and Secrets that are missing, or have changed since a container read them.
 * Variables and subPath mounts are read once, when the container starts. The time of a change
 * comes from managedFields. The history, if there is one, rules out changes that did not touch
 * the data. */
#include "common/base/timefmt.h"
#include "flow/diagnosis/leads.h"

enum { CANDIDATES_SHOWN = 3 };

void add_candidates(struct inquiry *inquiry, cJSON *finding, const cJSON *user, const char *kind,
                    const char *name)
{
    cleanup_free char *query = mem_printf("fieldSelector=metadata.name%%3D%s", name);
    const cJSON *other, *near = inquiry_list(inquiry, kind, namespace_of(user), NULL);
    const cJSON *far =
        near ? cJSON_GetArrayItem(inquiry_list(inquiry, kind, NULL, query), 0) : NULL;
    int shown = 0;
    cJSON_ArrayForEach (other, near)
        if (names_are_similar(name_of(other), name) && shown++ < CANDIDATES_SHOWN)
            add_detail(finding,
                       SAY("candidate/similar", ARG(kind, kind), ARG(name, name_of(other))));
    if (far && !same_text(namespace_of(far), namespace_of(user)))
        add_detail(finding, SAY("candidate/elsewhere", ARG(namespace, namespace_of(far))));
}

/* Returns what stands between the prefix and the end, without case; the caller frees it. */
static char *between(const char *text, const char *prefix, const char *end)
{
    const char *start = strcasestr(text, prefix);
    const char *stop = start ? strstr(start += strlen(prefix), end) : NULL;
    return stop ? mem_strndup(start, (size_t)(stop - start)) : NULL;
}

void report_missing_source(struct inquiry *inquiry, const cJSON *pod, const char *kind,
                           const char *name)
{
    bool missing;
    if (inquiry_get(inquiry, kind, namespace_of(pod), name, &missing)) {
        report(inquiry, pod, WORKING, "kubelet",
               SAY("pending/source", ARG(kind, kind), ARG(name, name)));
        return;
    }
    cJSON *finding = report(
        inquiry, pod, STUCK, "kubelet",
        SAY("missing-source", ARG(kind, kind), ARG(name, name), ARG(namespace, namespace_of(pod))));
    set_cause(finding, same_text(kind, "Secret") ? "missing-secret" : "missing-config-map");
    set_subject(finding, kind, name);
    if (missing)
        confirm_absent(finding, kind, namespace_of(pod), name);
    add_candidates(inquiry, finding, pod, kind, name);
    fix_reference(inquiry, finding, pod, name);
    add_changes(inquiry, finding, &pod, 1);
}

bool check_missing_reference(struct inquiry *inquiry, const cJSON *pod, const char *message)
{
    static const char *const kinds[][2] = {{"configmap \"", "ConfigMap"},
                                           {"configmaps \"", "ConfigMap"},
                                           {"secret \"", "Secret"},
                                           {"secrets \"", "Secret"}};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        cleanup_free char *name = between(message, kinds[i][0], "\" not found");
        if (!name || strchr(name, '"'))
            continue;
        report_missing_source(inquiry, pod, kinds[i][1], name);
        return true;
    }
    if (!strstr(message, "couldn't find key") && !strstr(message, "references non-existent"))
        return false;
    cleanup_json cJSON *said = cJSON_CreateString(message);
    cleanup_free char *key = pattern_find(message, "key:? ([\\w.-]+)");
    cJSON *finding = report(inquiry, pod, STUCK, "kubelet", SAY("missing-key"));
    confirm_observed(finding, "kubelet", said);
    fix_reference(inquiry, finding, pod, key);
    add_detail(finding, QUOTE(message));
    cleanup_free char *map = pattern_find(message, "in (?:ConfigMap|Secret) [\\w-]+/([\\w.-]+)");
    cleanup_buf struct buf keys = {0};
    cleanup_json cJSON *present =
        container_source_keys(&(struct container){.inquiry = inquiry, .pod = pod},
                              strstr(message, "in Secret") ? "secrets" : "configmaps", map);
    add_keys(&keys, present);
    if (keys.len)
        add_detail(finding, SAY("missing-key/keys", ARG(keys, keys.data)));
    add_changes(inquiry, finding, &pod, 1);
    return true;
}

/* When the history last saw the data change: 0 for never, and -1 if it does not know. A key that
 * was added does not count, because it may be for another reader. */
static int64_t recorded_change(struct inquiry *inquiry, const cJSON *source, const char *kind,
                               const char *key, int64_t started)
{
    const cJSON *step, *change,
        *steps = inquiry_steps(inquiry, kinds_find(inquiry->kinds, "v1", kind),
                               namespace_of(source), name_of(source));
    int64_t latest = -1;
    cJSON_ArrayForEach (step, steps) {
        if (!json_get(step, "revision") || !field_is(step, "object.kind", kind) ||
            !field_is(step, "object.name", name_of(source)))
            continue;
        bool counts = !json_get(step, "changes") || field_is(step, "verb", "create");
        cJSON_ArrayForEach (change, json_get(step, "changes")) {
            const char *rest = text_after(json_str_or(change, "path", ""), "data");
            counts |= json_get(change, "old") && rest && (!*rest || !key || strstr(rest, key));
        }
        /* The object may have been created in the second in which the container started. */
        counts &= !field_is(step, "verb", "create") ||
                  seconds_at(source, "metadata.creationTimestamp") > started;
        int64_t at = counts ? json_int(step, "time", 0) / 1000000 : 0;
        latest = at > latest ? at : latest;
    }
    return latest;
}

/* When a manager of this key, or of any if it is NULL, last wrote to the object. */
static int64_t managed_change(const cJSON *source, const char *key)
{
    cleanup_free char *field = mem_printf("f:%s", key ? key : "");
    int64_t latest = 0;
    const cJSON *entry;
    cJSON_ArrayForEach (entry, json_path(source, "metadata.managedFields")) {
        const cJSON *data = json_path(entry, "fieldsV1.f:data");
        if (!data)
            data = json_path(entry, "fieldsV1.f:stringData");
        if (data && (!key || json_get(data, field)) && seconds_at(entry, "time") > latest)
            latest = seconds_at(entry, "time");
    }
    return latest;
}

static long long revision_of(const cJSON *object)
{
    return strtoll(json_str_or(object, "metadata.resourceVersion", "0"), NULL, 10);
}

/* The kubelet keeps only the files of a whole volume up to date. */
enum use { VARIABLES, SUB_PATH, VOLUME };

static bool check_source(const struct container *container, const char *kind, const char *name,
                         const char *key, enum use how)
{
    struct inquiry *inquiry = container->inquiry;
    const cJSON *pod = container->pod,
                *source = name ? inquiry_get(inquiry, kind, namespace_of(pod), name, NULL) : NULL;
    /* Timestamps have whole seconds, so within one the order of the writes decides. */
    int64_t later = seconds_at(container->status, "state.running.startedAt") +
                    (revision_of(source) < revision_of(pod));
    if (!source || managed_change(source, key) < later)
        return false;
    int64_t recorded = recorded_change(inquiry, source, kind, key,
                                       seconds_at(container->status, "state.running.startedAt"));
    if (recorded >= 0 && recorded < later)
        return false;
    if (how == VOLUME) {
        add_doubt(inquiry, SAY("stale-config/files", ARG(kind, kind), ARG(name, name)));
        return false;
    }
    cJSON *finding = report(inquiry, pod, STUCK, NULL,
                            SAY("stale-config", ARG(kind, kind), ARG(name, name),
                                ARG(container, container->name), ARG(isFile, how == SUB_PATH)));
    confirm_part(finding, pod, json_path(container->status, "state.running.startedAt"));
    struct logged_error error = container_error(container);
    if (error.count > 1 && error.is_ongoing) {
        cleanup_json cJSON *quoted = quote_error(&error);
        add_detail(finding,
                   SAY("lead/error", ARG(isError, true), ARG(repeats, true), ARG(error, quoted)));
    }
    add_changes(inquiry, finding, &pod, 1);
    assume(finding, "program-uses-the-change");
    const cJSON *workload = top_owner(inquiry, pod);
    bool can_restart = field_is(workload, "kind", "Deployment,StatefulSet,DaemonSet");
    char now[TIME_TEXT_MAX];
    advise(finding, SAY("stale-config/restart", ARG(canRestart, can_restart)));
    if (can_restart)
        fix_set(finding, workload, json_path(workload, "spec.template.metadata"),
                "annotations[kubectl.kubernetes.io/restartedAt]",
                cJSON_CreateString(time_format(inquiry->now, now)));
    return true;
}

bool check_stale_configuration(const struct container *container)
{
    static const struct {
        const char *kind, *all, *one, *volume;
    } sources[] = {
        {"ConfigMap", "configMapRef.name", "valueFrom.configMapKeyRef", "configMap.name"},
        {"Secret", "secretRef.name", "valueFrom.secretKeyRef", "secret.secretName"}};

    const cJSON *item;
    for (size_t i = 0;
         i < ARRAY_LEN(sources) && field_is(container->pod, "spec.restartPolicy", "Always"); i++) {
        cJSON_ArrayForEach (item, json_get(container->spec, "envFrom"))
            if (check_source(container, sources[i].kind, json_str(item, sources[i].all), NULL,
                             VARIABLES))
                return true;
        cJSON_ArrayForEach (item, json_get(container->spec, "env")) {
            const cJSON *reference = json_path(item, sources[i].one);
            if (check_source(container, sources[i].kind, json_str(reference, "name"),
                             json_str(reference, "key"), VARIABLES))
                return true;
        }
        cJSON_ArrayForEach (item, json_get(container->spec, "volumeMounts"))
            if (check_source(container, sources[i].kind,
                             json_str(container_volume(container, item), sources[i].volume),
                             json_str(item, "subPath"),
                             json_str(item, "subPath") ? SUB_PATH : VOLUME))
                return true;
    }
    return false;
}
