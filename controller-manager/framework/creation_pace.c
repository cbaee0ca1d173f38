/* Each owner has a leaky bucket, which a new generation of its spec empties, and so does the
 * success of a Job's pod. The allowance lets a workload replace all its pods several times over, so
 * that only a loop reaches it. It follows the number that the owner has had, because the number in
 * its spec may never be reached. */
#include "controller-manager/framework/creation_pace.h"
#include <pthread.h>
#include <sys/param.h>
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "common/json/json.h"
#include "controller-manager/framework/objects.h"

enum {
    ALLOWANCE = 100,
    ALLOWANCE_PER_OBJECT = 3,
    REPLACE_ALL_MS = 30000, /* beyond the allowance, but at least one object a second */
    FASTEST_MS = 50,        /* and at most the 20 that Kubernetes' client limit allows */
};

struct bucket {
    int64_t progress, most_objects;
    double each_ms;             /* in which one creation leaks out */
    double empty_ms, resume_ms; /* monotonic times */
    bool is_reported;
};

struct creation_pace {
    pthread_mutex_t lock;
    struct strmap buckets; /* by the owner's uid */
    size_t sweep_at;       /* this number of buckets */
};

struct creation_pace *creation_pace_new(void)
{
    struct creation_pace *pace = mem_alloc(sizeof(*pace));
    pthread_mutex_init(&pace->lock, NULL);
    return pace;
}

void creation_pace_free(struct creation_pace *pace)
{
    strmap_clear(&pace->buckets, free);
    pthread_mutex_destroy(&pace->lock);
    free(pace);
}

static int64_t progress_of(const cJSON *owner)
{
    return meta_generation(owner) + json_int(owner, "status.succeeded", 0);
}

bool creation_pace_defers(struct controller *c, const struct kube_object *owner)
{
    pthread_mutex_lock(&c->creations->lock);
    const struct bucket *bucket = strmap_get(&c->creations->buckets, owner->uid);
    bool applies = bucket && bucket->progress == progress_of(owner->json);
    int64_t wait_ms = applies ? (int64_t)bucket->resume_ms - time_monotonic_ms() : 0;
    pthread_mutex_unlock(&c->creations->lock);
    if (wait_ms > 0)
        workqueue_add_after(c->queue, owner->key, wait_ms);
    return wait_ms > 0;
}

static void remove_empty_buckets(struct creation_pace *pace, double now)
{
    if (pace->buckets.count < pace->sweep_at)
        return;
    STRMAP_EACH (entry, &pace->buckets) {
        const struct bucket *bucket = entry->value;
        if (bucket->empty_ms <= now)
            free(strmap_remove(&pace->buckets, entry->key));
    }
    pace->sweep_at = 2 * pace->buckets.count;
}

/* Returns true when the bucket overflows for the first time. */
static bool fill(struct bucket *bucket, int64_t progress, int64_t created, int64_t existing,
                 double now)
{
    if (bucket->progress != progress || bucket->empty_ms <= now)
        *bucket = (struct bucket){.progress = progress, .each_ms = 1000, .empty_ms = now};
    double level = (bucket->empty_ms - now) / bucket->each_ms + (double)created;
    bucket->most_objects = MAX(bucket->most_objects, existing + created);
    double objects = (double)bucket->most_objects;
    bucket->each_ms = MAX(MIN(REPLACE_ALL_MS / objects, 1000), FASTEST_MS);
    bucket->empty_ms = now + level * bucket->each_ms;
    bucket->resume_ms =
        bucket->empty_ms - (ALLOWANCE + ALLOWANCE_PER_OBJECT * objects) * bucket->each_ms;
    bool is_first = bucket->resume_ms > now && !bucket->is_reported;
    bucket->is_reported |= is_first;
    return is_first;
}

void creation_pace_count(struct controller *c, struct recorder *recorder, const cJSON *owner,
                         int64_t created, int64_t existing)
{
    if (!created)
        return;
    double now = (double)time_monotonic_ms();
    pthread_mutex_lock(&c->creations->lock);
    remove_empty_buckets(c->creations, now);
    struct strmap_entry *entry = strmap_at(&c->creations->buckets, meta_uid(owner));
    if (!entry->value)
        entry->value = mem_alloc(sizeof(struct bucket));
    bool has_overflowed = fill(entry->value, progress_of(owner), created, existing, now);
    pthread_mutex_unlock(&c->creations->lock);
    if (has_overflowed)
        recorder_event(recorder, owner, "Warning", "ReplacedTooOften",
                       "What is created for this object keeps failing, disappearing or not "
                       "matching its selector. Further replacements are slowed down.");
}
