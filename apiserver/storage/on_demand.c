/* Events are half of a large cluster's objects, and usually nobody reads them. Their cache is
 * therefore emptied when it is large and unused, and the next list or watch loads it again.
 * Idle time is counted in calls, so that a pause of the process cannot empty the cache between a
 * request's cache_is_loading() and its read. */
#include "apiserver/storage/cacher_internal.h"
#include "apiserver/storage/deferred.h"
#include "common/base/log.h"
#include "common/base/timefmt.h"

enum { UNLOAD_FROM_COUNT = 15000, IDLE_ROUNDS = 30 };

void cache_note_use(struct cache *cache)
{
    pthread_mutex_lock(&cache->tree_mutex);
    cache->idle_rounds = 0;
    pthread_mutex_unlock(&cache->tree_mutex);
}

void cache_unload_if_idle(struct cache *cache)
{
    if (!cache->is_on_demand)
        return;
    if (cache_watcher_count(cache))
        cache_note_use(cache);
    pthread_mutex_lock(&cache->loading_mutex);
    pthread_mutex_lock(&cache->tree_mutex);
    bool unloads =
        ++cache->idle_rounds > IDLE_ROUNDS && tree_count(cache->tree.root) >= UNLOAD_FROM_COUNT;
    /* With this reference, the objects are freed after the locks are released. */
    struct tree_root *objects = unloads ? tree_snapshot(&cache->tree) : NULL;
    if (unloads)
        cache->loading = true;
    pthread_mutex_unlock(&cache->tree_mutex);
    if (unloads) {
        struct tree empty;
        tree_init(&empty);
        cache_load(cache, &empty, 0);
        log_info("Unloaded a watch cache that nobody reads", "resource", cache->name);
    }
    pthread_mutex_unlock(&cache->loading_mutex);
    tree_root_unref(objects);
}

bool cache_awaits_demand(struct cache *cache)
{
    return cache_is_loading(cache) && cache->is_on_demand && !cache->storage->defers_loads;
}

bool cache_load_on_demand(struct cache *cache, struct error **err)
{
    struct storage *s = cache->storage;
    int64_t deadline = time_monotonic_ms() + s->timeout_ms;
    pthread_mutex_lock(&s->load_mutex);
    cleanup_error struct error *why = NULL;
    /* Requests that queued behind a failing load do not each try again. */
    if (cache->loading && time_monotonic_ms() < deadline && !cache_load_late(cache, &why)) {
        log_warn("A watch cache cannot be loaded", "resource", cache->name, "err",
                 error_message(why));
        error_set(err, 503, "ServiceUnavailable", "%s cannot be read from the store", cache->name);
    }
    pthread_mutex_unlock(&s->load_mutex);
    return !why && cache_require_loaded(cache, err);
}
