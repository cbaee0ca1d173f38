/* ConfigMaps and Secrets that are missing, or have changed since a container read them.
 * Variables and subPath mounts are read once, when the container starts. The time of a change
 * comes from managedFields. The history, if there is one, rules out changes that did not touch
 * the data. */
#include "common/base/timefmt.h"
#include "common/client/kube_path.h"
#include "tools/flow/diagnosis/leads.h"

enum { CANDIDATES_SHOWN = 3 };

void add_candidates(struct inquiry *inquiry, cJSON *finding, const cJSON *user, const char *kind,
                    const char *name)
{
    cleanup_buf struct buf query = {0};
    kube_query_field(&query, "metadata.name", name);
    const cJSON *other, *near = inquiry_list(inquiry, kind, namespace_of(user), NULL);
    const cJSON *far =
        near ? cJSON_GetArrayItem(inquiry_list(inquiry, kind, NULL, query.data), 0) : NULL;
    int shown = 0;
    cJSON_ArrayForEach (other, near)
        if (names_are_similar(name_of(other), name) && shown++ < CANDIDATES_SHOWN)
            add_detail(finding,
                       SAY("candidate/similar", ARG(kind, kind), ARG(name, name_of(other))));
    if (far && !same_text(namespace_of(far), namespace_of(user)))
        add_detail(finding, SAY("candidate/elsewhere", ARG(namespace, namespace_of(far))));
}

static void report_missing_source(struct inquiry *inquiry, const cJSON *pod,
                                  const struct reference *source, bool is_absent)
{
    const char *kind = source->kind->name;
    cJSON *finding = report(inquiry, pod, STUCK, "kubelet",
                            SAY("missing-source", ARG(kind, kind), ARG(name, source->name),
                                ARG(namespace, namespace_of(pod))));
    set_cause(finding, same_text(kind, "Secret") ? "missing-secret" : "missing-config-map");
    set_subject(finding, kind, source->name);
    if (is_absent)
        confirm_absent(finding, kind, namespace_of(pod), source->name);
    add_candidates(inquiry, finding, pod, kind, source->name);
    fix_template(inquiry, finding, pod, source->field, "", NULL);
    add_changes(inquiry, finding, &pod, 1);
}

/* A Secret's keys are known only from its managedFields, so it is the kubelet that confirms them.
 */
static void check_key(struct inquiry *inquiry, const cJSON *pod, const struct reference *source,
                      const cJSON *field, const char *message)
{
    const char *key = cJSON_GetStringValue(field), *kind = source->kind->name;
    cleanup_json cJSON *keys =
        key ? container_source_keys(&(struct container){.inquiry = inquiry, .pod = pod}, kind,
                                    source->name)
            : NULL;
    bool is_said = key && has_word(message, key) &&
                   pattern_occurs(message, "couldn't find key|references non-existent");
    if (!key || (keys ? json_get(keys, key) != NULL : !is_said) ||
        !is_first_time(inquiry, "key %s %s %s", json_str_or(pod, "metadata.uid", ""), source->name,
                       key))
        return;
    cleanup_buf struct buf names = {0};
    add_keys(&names, keys);
    cJSON *finding = report(inquiry, pod, STUCK, "kubelet",
                            SAY("missing-key", ARG(kind, kind), ARG(name, source->name),
                                ARG(key, key), ARG(keys, names.data)));
    confirm_part(finding, pod, field);
    if (!is_said && same_text(kind, "Secret"))
        assume(finding, "managed-fields-list-all-keys");
    fix_template(inquiry, finding, pod, field, "", NULL);
    add_changes(inquiry, finding, &pod, 1);
}

bool check_sources(struct inquiry *inquiry, const cJSON *pod, const cJSON *part,
                   const char *message)
{
    size_t before = inquiry->reported;
    cleanup_references struct references all = sources_in(inquiry, pod, part);
    for (const struct reference *source = all.items; source && source < all.items + all.count;
         source++) {
        if (json_bool(source->parent, "optional", false))
            continue;
        cleanup_free char *not_found =
            mem_printf("%ss? \"\\Q%s\\E\" not found", source->kind->name, source->name);
        bool missing, is_said = pattern_occurs(message, not_found);
        const cJSON *item, *object = reference_get(inquiry, source, &missing);
        if (!missing && !is_said) {
            check_key(inquiry, pod, source, json_get(source->parent, "key"), message);
            cJSON_ArrayForEach (item, json_get(source->parent, "items"))
                check_key(inquiry, pod, source, json_get(item, "key"), message);
        } else if (!is_first_time(inquiry, "source %s %s", json_str_or(pod, "metadata.uid", ""),
                                  not_found)) {
            inquiry->reported++;
        } else if (object) {
            report(inquiry, pod, WORKING, "kubelet",
                   SAY("pending/source", ARG(kind, source->kind->name), ARG(name, source->name)));
        } else {
            report_missing_source(inquiry, pod, source, missing);
        }
    }
    return inquiry->reported != before;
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
    static const char *const lists[] = {"envFrom", "env", "volumeMounts"};
    const cJSON *item;
    if (!field_is(container->pod, "spec.restartPolicy", "Always"))
        return false;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        cJSON_ArrayForEach (item, json_get(container->spec, lists[i])) {
            struct reference source = container_source_of(container, item);
            const char *part = json_str(item, "subPath");
            enum use how = part ? SUB_PATH : json_get(item, "mountPath") ? VOLUME : VARIABLES;
            if (source.kind && check_source(container, source.kind->name, source.name,
                                            part ? part : json_str(source.parent, "key"), how))
                return true;
        }
    return false;
}
