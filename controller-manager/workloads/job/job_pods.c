/* Chooses the pods that a Job should gain or lose, and builds new ones; job.c makes the requests.
 * The searches rely on the state's pods being sorted by completion index. With
 * backoffLimitPerIndex, a new pod inherits its index's failure count from the failed one, in an
 * annotation. */
#include "controller-manager/workloads/job/job_pods.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/workloads/job/job_backoff.h"

enum { GENERATED_PREFIX_MAX = 58 }; /* five characters follow */

int64_t job_wanted_pods(const struct job_state *s)
{
    if (s->suspended)
        return 0;
    if (s->completions < 0)
        return s->succeeded > 0 ? s->active : s->parallelism;
    int64_t left = s->completions - s->succeeded;
    left = left > 0 ? left : 0;
    return left < s->parallelism ? left : s->parallelism;
}

/* Pods stand in the order of their indexes. As a rule each active one has its own. */
static bool indexes_clash(const struct job_state *s)
{
    int64_t last = -1;
    for (size_t i = 0; i < s->count; i++) {
        const struct job_pod *p = &s->pods[i];
        if (!p->active)
            continue;
        if (!p->in_range || p->index == last)
            return true;
        last = p->index;
    }
    return false;
}

/* Pods are deleted in the ascending order of their keys (Kubernetes' controller.ActivePods). Unlike
 * a ReplicaSet, a Job compares times exactly and ignores the deletion cost. */
struct ranked_pod {
    const cJSON *pod;
    int64_t keys[8];
};

static int64_t most_restarts(const cJSON *statuses, const cJSON *init_containers)
{
    int64_t most = 0;
    const cJSON *status;
    cJSON_ArrayForEach (status, statuses) {
        int64_t restarts = json_int(status, "restartCount", 0);
        if (restarts > most && (!init_containers || is_sidecar_status(status, init_containers)))
            most = restarts;
    }
    return most;
}

static struct ranked_pod rank_pod(const struct job_pod *p)
{
    const cJSON *pod = p->json, *init = json_path(pod, "spec.initContainers");
    const char *phase = pod_phase(pod);
    bool is_ready = pod_ready(pod);
    return (struct ranked_pod){
        pod,
        {*json_str_or(pod, "spec.nodeName", "") != 0,
         strcmp(phase, "Running") == 0 ? 2 : strcmp(phase, "Unknown") == 0, is_ready,
         is_ready ? -json_time(condition_of(pod, "Ready"), "lastTransitionTime", INT64_MAX) : 0,
         -most_restarts(json_path(pod, "status.containerStatuses"), NULL),
         init ? -most_restarts(json_path(pod, "status.initContainerStatuses"), init) : 0,
         -meta_created(pod), p->index}};
}

static int by_keys(const void *a, const void *b)
{
    const struct ranked_pod *x = a, *y = b;
    for (size_t i = 0; i < ARRAY_LEN(x->keys); i++)
        if (x->keys[i] != y->keys[i])
            return x->keys[i] < y->keys[i] ? -1 : 1;
    return 0;
}

size_t job_surplus_pods(const struct job_state *s, int64_t at_least, const cJSON **out)
{
    if (at_least <= 0 && !(s->indexed && indexes_clash(s)))
        return 0;
    cleanup_free struct ranked_pod *ranked = mem_alloc((s->count + 1) * sizeof(*ranked));
    cleanup_free bool *taken = mem_alloc(s->count + 1);
    size_t active = 0, n = 0;
    for (size_t i = 0; i < s->count; i++)
        if (s->pods[i].active)
            ranked[active++] = rank_pod(&s->pods[i]);
    array_sort(ranked, active, sizeof(*ranked), by_keys);
    /* From the one that it would cost most to lose: the first of an index keeps it. */
    cleanup_indexes struct index_set seen = {0};
    for (size_t i = active; s->indexed && i-- > 0;) {
        int64_t index = pod_completion_index(ranked[i].pod);
        taken[i] = index < 0 || index >= s->completions || index_set_has(&seen, index);
        if (taken[i])
            out[n++] = ranked[i].pod;
        else
            index_set_add(&seen, index);
    }
    for (size_t i = 0; i < active && (int64_t)n < at_least; i++)
        if (!taken[i])
            out[n++] = ranked[i].pod;
    return n;
}

size_t job_pending_indexes(const struct job_state *s, size_t most, int64_t *out)
{
    cleanup_indexes struct index_set busy = {0};
    for (size_t i = 0; i < s->count; i++) {
        const struct job_pod *p = &s->pods[i];
        if (p->index >= 0 && (p->active || (s->only_failed && p->terminating)))
            index_set_add(&busy, p->index);
    }
    index_set_add_all(&busy, &s->completed);
    index_set_add_all(&busy, &s->failed_indexes);
    size_t n = 0;
    int64_t index = 0;
    for (size_t r = 0; r <= busy.count;
         r++) { /* what lies between the ranges, and behind the last one */
        int64_t end = r < busy.count ? busy.ranges[r].first : s->completions;
        while (index < end && index < s->completions && n < most)
            out[n++] = index++;
        index = r < busy.count ? busy.ranges[r].last + 1 : index;
    }
    return n;
}

const struct job_pod *job_kept_pod(const struct job_state *s, int64_t index)
{
    size_t low = 0, high = s->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (s->pods[middle].index < index)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < s->count && s->pods[low].index == index; low++)
        if (s->pods[low].kept)
            return &s->pods[low];
    return NULL;
}

/* --- a pod's template --- */

static void set_number(cJSON *map, const char *key, int64_t n)
{
    cleanup_free char *text = mem_printf("%lld", (long long)n);
    json_map_set_str(map, key, text);
}

/* JOB_COMPLETION_INDEX, unless the container has one of its own. */
static void add_index_variable(cJSON *container)
{
    const cJSON *v;
    cJSON_ArrayForEach (v, json_get(container, "env")) {
        if (strcmp(json_str_or(v, "name", ""), "JOB_COMPLETION_INDEX") == 0)
            return;
    }
    cJSON *variable = cJSON_CreateObject();
    json_set_str(variable, "name", "JOB_COMPLETION_INDEX");
    json_set_str(variable, "valueFrom.fieldRef.fieldPath", "metadata.labels['" JOB_INDEX "']");
    cJSON_AddItemToArray(json_ensure_array(container, "env"), variable);
}

/* What the index's earlier pods did is told by each to the next. */
static void add_failure_counts(const struct job_state *s, int64_t index, cJSON *annotations)
{
    const struct job_pod *before = job_kept_pod(s, index);
    int64_t failures = 0, ignored = 0;
    if (before) {
        bool counts = before->failure != POD_FAILURE_IGNORE;
        failures = pod_index_count(before->json, JOB_INDEX_FAILURES) + counts;
        ignored = pod_index_count(before->json, JOB_INDEX_IGNORED) + !counts;
    }
    set_number(annotations, JOB_INDEX_FAILURES, failures);
    if (ignored)
        set_number(annotations, JOB_INDEX_IGNORED, ignored);
}

static void give_index(const struct job_state *s, cJSON *pod, int64_t index)
{
    static const char *const lists[] = {"spec.initContainers", "spec.containers"};
    cJSON *annotations = json_ensure_object(pod, "metadata.annotations"), *c;
    set_number(annotations, JOB_INDEX, index);
    set_number(json_ensure_object(pod, "metadata.labels"), JOB_INDEX, index);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        cJSON_ArrayForEach (c, json_path(pod, lists[i]))
            add_index_variable(c);
    cleanup_free char *host = mem_printf("%s-%lld", meta_name(s->job), (long long)index);
    json_set_str(pod, "spec.hostname", host);
    /* A long name is cut, its index is not. */
    cleanup_free char *end = mem_printf("-%lld-", (long long)index);
    cleanup_free char *prefix =
        mem_printf("%.*s%s", GENERATED_PREFIX_MAX - (int)strlen(end), meta_name(s->job), end);
    json_set_str(pod, "metadata.generateName", prefix);
    if (s->per_index)
        add_failure_counts(s, index, annotations);
}

cJSON *job_pod_new(const struct job_state *s, int64_t index)
{
    cJSON *pod = pod_from_template(s->job, "batch/v1", "Job"),
          *finalizers = json_ensure_array(pod, "metadata.finalizers");
    if (!json_has_str(finalizers, JOB_TRACKING))
        cJSON_AddItemToArray(finalizers, cJSON_CreateString(JOB_TRACKING));
    if (index >= 0)
        give_index(s, pod, index);
    return pod;
}
