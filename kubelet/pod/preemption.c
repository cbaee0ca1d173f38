/* The choice of victims is that of Kubernetes' kubelet: as few Guaranteed pods as possible, then as
 * few Burstable ones, then as few BestEffort ones. Victims stop counting as users of the node's
 * resources at once, so that a second critical pod does not choose them again. */
#include "kubelet/pod/preemption.h"
#include <sys/param.h>
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"

#define MESSAGE "Preempted in order to admit critical pod"

enum { WAIT_MIN_MS = 10000, POLL_MS = 100 };
enum qos { BEST_EFFORT, BURSTABLE, GUARANTEED };

struct occupant {
    struct pod *pod;
    struct kube_object *object;
    enum qos qos;
    bool is_victim;
    int64_t *requests; /* one for each shortage */
};

struct choice {
    const struct shortages *shortages;
    struct occupant *occupants; /* the pods that may be preempted */
    size_t count;
    int64_t *missing; /* one for each shortage */
};

static bool may_preempt(const cJSON *pod, const cJSON *other)
{
    return !pod_is_critical(other) ||
           (json_path(pod, "spec.priority") && json_path(other, "spec.priority") &&
            json_int(pod, "spec.priority", 0) > json_int(other, "spec.priority", 0));
}

/* With the other pod's lock held. */
static void add_occupant(struct choice *choice, struct pod *other)
{
    struct kube_object *object = other->effective ? other->effective : other->object;
    const char *class = pod_qos_class(object->json);
    int64_t *requests = mem_alloc(choice->shortages->count * sizeof *requests);
    for (size_t i = 0; i < choice->shortages->count; i++)
        requests[i] = admission_request(object->json, choice->shortages->items[i].resource);
    ARRAY_GROW(choice->occupants, choice->count);
    choice->occupants[choice->count++] =
        (struct occupant){.pod = pod_ref(other),
                          .object = kube_object_ref(object),
                          .qos = same_text(class, "Guaranteed")  ? GUARANTEED
                                 : same_text(class, "Burstable") ? BURSTABLE
                                                                 : BEST_EFFORT,
                          .requests = requests};
}

static void find_occupants(struct choice *choice, const struct pod *p, const cJSON *pod)
{
    struct pod **list = pods_all(p->kubelet);
    for (size_t i = 0; list[i]; i++) {
        pthread_mutex_lock(&list[i]->lock);
        if (list[i] != p && pod_holds_resources(list[i]) && may_preempt(pod, list[i]->object->json))
            add_occupant(choice, list[i]);
        pthread_mutex_unlock(&list[i]->lock);
    }
    pods_free_list(list);
}

static void choice_clear(struct choice *choice)
{
    for (size_t i = 0; i < choice->count; i++) {
        pod_unref(choice->occupants[i].pod);
        kube_object_unref(choice->occupants[i].object);
        free(choice->occupants[i].requests);
    }
    free(choice->occupants);
    free(choice->missing);
}

/* Computes what is missing without the victims and without all pods of the classes below `qos`.
 * Returns whether anything is. */
static bool update_missing(struct choice *choice, int qos)
{
    bool is_short = false;
    for (size_t r = 0; r < choice->shortages->count; r++) {
        const struct shortage *shortage = &choice->shortages->items[r];
        int64_t missing = saturating_add(shortage->requested, shortage->used) - shortage->capacity;
        for (size_t i = 0; i < choice->count && missing > 0; i++)
            if (choice->occupants[i].is_victim || (int)choice->occupants[i].qos < qos)
                missing -= choice->occupants[i].requests[r];
        choice->missing[r] = MAX(missing, 0);
        is_short |= missing > 0;
    }
    return is_short;
}

/* The sum of the squares of the fractions that would still be missing without this pod. */
static double distance(const struct choice *choice, const struct occupant *occupant)
{
    double sum = 0;
    for (size_t r = 0; r < choice->shortages->count; r++) {
        int64_t left = choice->missing[r] - occupant->requests[r];
        double fraction = left > 0 ? (double)left / (double)choice->missing[r] : 0;
        sum += fraction * fraction;
    }
    return sum;
}

static bool is_better_victim(const struct choice *choice, const struct occupant *a,
                             const struct occupant *b)
{
    double nearer = distance(choice, b) - distance(choice, a);
    if (nearer != 0)
        return nearer > 0;
    struct pod_resources x, y;
    pod_effective_resources(a->object->json, &x);
    pod_effective_resources(b->object->json, &y);
    return x.memory_request != y.memory_request ? x.memory_request < y.memory_request
                                                : x.cpu_request_milli <= y.cpu_request_milli;
}

/* Returns false if no pod of that class is left. */
static bool add_victim(struct choice *choice, int qos)
{
    struct occupant *best = NULL;
    for (size_t i = 0; i < choice->count; i++) {
        struct occupant *next = &choice->occupants[i];
        if ((int)next->qos == qos && !next->is_victim &&
            (!best || is_better_victim(choice, next, best)))
            best = next;
    }
    if (best)
        best->is_victim = true;
    return best != NULL;
}

static void explain_failure(const struct choice *choice, struct error **err)
{
    cleanup_buf struct buf list = {0};
    for (size_t r = 0; r < choice->shortages->count; r++)
        if (choice->missing[r])
            buf_printf(&list, "(res: %s, q: %lld), ", choice->shortages->items[r].resource,
                       (long long)choice->missing[r]);
    error_set(
        err, 0, "UnexpectedAdmissionError",
        "Unexpected error while attempting to recover from admission failure: preemption: error finding a set of pods to preempt: no set of running pods found to reclaim resources: [%s]",
        buf_str(&list));
}

/* Returns how long to wait for it at most. */
static int64_t terminate_victim(const struct occupant *victim)
{
    int64_t grace = json_int(victim->object->json, "spec.terminationGracePeriodSeconds", 30);
    pthread_mutex_lock(&victim->pod->lock);
    victim->pod->is_preempted = true;
    pthread_mutex_unlock(&victim->pod->lock);
    kubelet_event(victim->pod->kubelet, victim->object->json, NULL, "Warning", "Preempting",
                  MESSAGE);
    pod_end_by_kubelet(victim->pod, "Preempting", MESSAGE, grace);
    return MAX(MIN(saturate_seconds(grace), INT32_MAX) * 1500, WAIT_MIN_MS);
}

bool preemption_start(struct pod *p, const cJSON *pod, const struct shortages *shortages,
                      struct error **err)
{
    struct choice choice = {shortages, .missing = mem_alloc(shortages->count * sizeof(int64_t))};
    find_occupants(&choice, p, pod);
    bool is_possible = !update_missing(&choice, GUARANTEED + 1);
    if (!is_possible)
        explain_failure(&choice, err);
    for (int qos = GUARANTEED; is_possible && qos >= BEST_EFFORT; qos--)
        while (update_missing(&choice, qos) && add_victim(&choice, qos))
            continue;
    for (size_t i = 0; i < choice.count; i++)
        if (choice.occupants[i].is_victim) {
            int64_t deadline_ms = time_monotonic_ms() + terminate_victim(&choice.occupants[i]);
            p->preemption_deadline_ms = MAX(p->preemption_deadline_ms, deadline_ms);
        }
    choice_clear(&choice);
    return is_possible;
}

bool preemption_is_pending(struct pod *p)
{
    if (time_monotonic_ms() >= p->preemption_deadline_ms)
        return false;
    bool is_pending = false;
    struct pod **list = pods_all(p->kubelet);
    for (size_t i = 0; list[i]; i++) {
        pthread_mutex_lock(&list[i]->lock);
        is_pending |= list[i]->is_preempted && !list[i]->resources_released;
        pthread_mutex_unlock(&list[i]->lock);
    }
    pods_free_list(list);
    if (is_pending)
        pod_wake_after(p, POLL_MS);
    else
        p->preemption_deadline_ms = 0;
    return is_pending;
}
