/* A set gets a record when a sync first asks about it, and the pod handler keeps the record up to
 * date. The handler runs just after the cache has changed, so it may report a pod that a sync has
 * read already; all of its updates can be repeated without harm. */
#include "controller-manager/workloads/large_sets.h"
#include <pthread.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/objects.h"

enum { ORDER_LIFETIME_MS = 60000 };

struct large_set {
    char *ns;
    int64_t min_ready_seconds;     /* 0: the next two are not kept */
    struct strmap available;       /* keys of pods */
    struct strmap waiting;         /* key of a ready pod -> when it will be available, in seconds */
    struct kube_object_list order; /* the pod to delete first comes last */
    int64_t order_expires_ms;      /* 0: a pod has changed since the ranking began */
};

struct large_sets {
    struct informer *pods;
    pthread_mutex_t lock;
    struct strmap sets; /* UID -> struct large_set */
};

static void free_set(void *value)
{
    struct large_set *set = value;
    if (!set)
        return;
    strmap_clear(&set->available, NULL);
    strmap_clear(&set->waiting, NULL);
    kube_object_list_clear(&set->order);
    free(set->ns);
    free(set);
}

static struct large_set *ensure_set(struct large_sets *sets, const struct kube_object *owner)
{
    struct strmap_entry *entry = strmap_at(&sets->sets, owner->uid);
    if (!entry->value)
        entry->value =
            mem_dup(&(struct large_set){.ns = mem_strdup(owner->ns)}, sizeof(struct large_set));
    return entry->value;
}

/* NULL if the pod is NULL, or belongs to no set with a record. */
static struct large_set *set_of(const struct large_sets *sets, const struct kube_object *pod)
{
    struct large_set *set =
        pod && sets->sets.count ? strmap_get(&sets->sets, controller_uid(pod->json)) : NULL;
    return set && !strcmp(set->ns, pod->ns) ? set : NULL;
}

static void note_pod(struct large_set *set, const struct kube_object *pod, int64_t now)
{
    if (!set->min_ready_seconds || !pod_active(pod->json))
        return;
    int64_t seconds = pod_available_in(pod->json, set->min_ready_seconds, now);
    if (seconds == 0)
        strmap_add(&set->available, pod->key);
    else if (seconds > 0)
        strmap_at(&set->waiting, pod->key)->number = now + seconds;
}

static void forget_pod(struct large_set *set, const struct kube_object *pod)
{
    strmap_remove(&set->available, pod->key);
    strmap_remove(&set->waiting, pod->key);
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    (void)event;
    struct large_sets *sets = userdata;
    pthread_mutex_lock(&sets->lock);
    struct large_set *before = set_of(sets, old), *set = set_of(sets, new_object);
    if (before)
        forget_pod(before, old);
    if (set) {
        forget_pod(set, new_object); /* a sync may have read this version already */
        note_pod(set, new_object, time_now_seconds());
    }
    if (set && pod_active(new_object->json))
        set->order_expires_ms = 0;
    pthread_mutex_unlock(&sets->lock);
}

struct large_sets *large_sets_new(struct informer *pods)
{
    struct large_sets *sets = mem_alloc(sizeof *sets);
    sets->pods = pods;
    pthread_mutex_init(&sets->lock, NULL);
    informer_add_change_handler(pods, on_pod, sets);
    return sets;
}

void large_sets_free(struct large_sets *sets)
{
    strmap_clear(&sets->sets, free_set);
    pthread_mutex_destroy(&sets->lock);
    free(sets);
}

void large_sets_forget(struct large_sets *sets, const char *set_uid)
{
    pthread_mutex_lock(&sets->lock);
    free_set(strmap_remove(&sets->sets, set_uid));
    pthread_mutex_unlock(&sets->lock);
}

/* --- availability --- */

static void read_all_pods(const struct large_sets *sets, struct large_set *set, const cJSON *owner,
                          int64_t now)
{
    cleanup_objects struct kube_object_list pods = {0};
    children_of(sets->pods, owner, &pods);
    strmap_clear(&set->available, NULL);
    strmap_clear(&set->waiting, NULL);
    for (size_t i = 0; i < pods.count; i++)
        note_pod(set, pods.items[i], now);
}

struct availability large_sets_availability(struct large_sets *sets,
                                            const struct kube_object *owner,
                                            int64_t min_ready_seconds, int64_t now)
{
    struct availability result = {0};
    pthread_mutex_lock(&sets->lock);
    struct large_set *set = ensure_set(sets, owner);
    if (set->min_ready_seconds != min_ready_seconds) {
        set->min_ready_seconds = min_ready_seconds;
        read_all_pods(sets, set, owner->json, now);
    }
    STRMAP_EACH (pod, &set->waiting) {
        int64_t seconds = pod->number - now;
        if (seconds <= 0) {
            strmap_add(&set->available, pod->key);
            strmap_remove(&set->waiting, pod->key);
        } else if (!result.next_seconds || seconds < result.next_seconds) {
            result.next_seconds = seconds;
        }
    }
    result.available = (int64_t)set->available.count;
    pthread_mutex_unlock(&sets->lock);
    return result;
}

/* --- the order of deletion --- */

bool large_sets_take_victims(struct large_sets *sets, const struct kube_object *owner, size_t count,
                             struct kube_object_list *out)
{
    pthread_mutex_lock(&sets->lock);
    struct large_set *set = ensure_set(sets, owner);
    int64_t now_ms = time_monotonic_ms();
    while (now_ms < set->order_expires_ms && out->count < count && set->order.count) {
        cleanup_object struct kube_object *pod = set->order.items[--set->order.count];
        cleanup_object struct kube_object *current = informer_get(sets->pods, pod->key);
        /* A pod that has changed has ended, or left the set. */
        if (current && !strcmp(current->resource_version, pod->resource_version) &&
            !strcmp(current->uid, pod->uid))
            object_list_add(out, pod);
    }
    bool enough = out->count == count;
    if (!enough) {
        kube_object_list_clear(out);
        kube_object_list_clear(&set->order);
        set->order_expires_ms = now_ms + ORDER_LIFETIME_MS;
    }
    pthread_mutex_unlock(&sets->lock);
    return enough;
}

void large_sets_keep_order(struct large_sets *sets, const char *set_uid,
                           struct kube_object_list order)
{
    pthread_mutex_lock(&sets->lock);
    struct large_set *set = strmap_get(&sets->sets, set_uid);
    for (size_t i = order.count; set && set->order_expires_ms && i-- > 0;)
        object_list_add(&set->order, order.items[i]);
    pthread_mutex_unlock(&sets->lock);
    kube_object_list_clear(&order);
}
