/* Decides which watch caches a start leaves for later, and loads them on a thread that ends when
 * it is done. A small store is always read whole: that takes less than the second for which a 429
 * would send a client away. */
#include "apiserver/storage/deferred.h"
#include "apiserver/storage/cacher_internal.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum { LARGE_STORE = 15000, LARGE_RESOURCE = 500, RETRY_MS = 1000, RETRIES_PER_WARNING = 30 };

#define CUSTOM "*"

/* What may be deferred, by its name in the store, in the order in which it is loaded. Before you
 * add a resource, make all code that reads its cache directly ask cache_is_loading(). */
static const char *const deferrable[] = {"pods",
                                         "configmaps",
                                         "secrets",
                                         "endpointslices",
                                         "services/endpoints",
                                         "deployments",
                                         "replicasets",
                                         "statefulsets",
                                         "daemonsets",
                                         "controllerrevisions",
                                         "jobs",
                                         "cronjobs",
                                         "persistentvolumeclaims",
                                         CUSTOM};

static size_t rank_of(const struct cache *cache)
{
    const char *name = cache->custom ? CUSTOM : cache->resource->storage_prefix;
    size_t rank = 0;
    while (rank < ARRAY_LEN(deferrable) && !same_text(deferrable[rank], name))
        rank++;
    return rank;
}

/* --- the start --- */

static bool defer_if_large(struct cache *cache, struct load *load, struct error **err)
{
    bool may_defer = cache->storage->defers_loads &&
                     (cache->is_on_demand || rank_of(cache) < ARRAY_LEN(deferrable));
    int64_t count =
        may_defer ? load_count(cache->storage, load, cache->prefix, !cache->custom, err) : 0;
    cache->is_deferred = count >= LARGE_RESOURCE;
    return count >= 0;
}

static int compare_prefixes(const void *a, const void *b)
{
    return strcmp((*(struct cache *const *)a)->prefix, (*(struct cache *const *)b)->prefix);
}

bool load_essential_objects(struct storage *storage, struct load *load, struct error **err)
{
    int64_t total =
        storage->loads_all_first ? 0 : load_count(storage, load, storage_prefix(), false, err);
    if (total < 0)
        return false;
    storage->defers_loads = total >= LARGE_STORE;
    array_sort(load->caches.items, load->caches.count, sizeof(struct cache *), compare_prefixes);
    cleanup_free char *from = mem_strdup(storage_prefix());
    for (size_t i = 0; i < load->caches.count; i++) {
        struct cache *cache = load->caches.items[i];
        if (!defer_if_large(cache, load, err))
            return false;
        if (!cache->is_deferred)
            continue;
        cache->loading = true;
        if (!cache->is_on_demand)
            cache_begin_queue(cache);
        cache->first_revision = load->revision;
        if (!load_range(storage, load, from, cache->prefix, err))
            return false;
        free(from);
        from = key_after_prefix(cache->prefix);
    }
    return load_range(storage, load, from, storage_prefix_end(), err);
}

bool load_custom_objects(struct cache *cache, bool may_defer, struct error **err)
{
    struct load load = {0};
    cache_begin_queue(cache);
    if (may_defer && !defer_if_large(cache, &load, err))
        return false;
    cache->first_revision = load.revision;
    return cache->is_deferred || cache_load_late(cache, err);
}

/* --- the background --- */

static bool load_cache(struct cache *cache, struct error **err)
{
    struct storage *s = cache->storage;
    int64_t began = time_monotonic_ms();
    pthread_mutex_lock(&s->load_mutex);
    bool ok = !cache->loading || cache_load_late(cache, err);
    pthread_mutex_unlock(&s->load_mutex);
    if (!ok)
        return false;
    log_info("Loaded a watch cache", "resource", cache->name, "ms",
             log_int(time_monotonic_ms() - began));
    pthread_mutex_lock(&s->mutex);
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->mutex);
    return true;
}

static int compare_ranks(const void *a, const void *b)
{
    return (int)rank_of(*(struct cache *const *)a) - (int)rank_of(*(struct cache *const *)b);
}

static bool load_remaining(struct storage *s, bool warns)
{
    cleanup_caches struct caches all = storage_all_caches(s);
    array_sort(all.items, all.count, sizeof(struct cache *), compare_ranks);
    bool ok = true;
    for (size_t i = 0; i < all.count && !s->stopping; i++) {
        struct cache *cache = all.items[i];
        cleanup_error struct error *err = NULL;
        if (!cache->is_deferred || cache->is_on_demand || !cache->loading ||
            load_cache(cache, &err))
            continue;
        ok = false;
        s->deferred_load_fails = true;
        if (warns)
            log_warn("A watch cache cannot be loaded yet", "resource", cache->name, "err",
                     error_message(err));
    }
    return ok;
}

static void *run_loader(void *storage)
{
    struct storage *s = storage;
    for (int round = 0; !load_remaining(s, round % RETRIES_PER_WARNING == 0); round++)
        time_sleep_ms(RETRY_MS);
    s->deferred_load_fails = false;
    s->defers_loads = false;
    return NULL;
}

bool storage_load_deferred(struct storage *storage, struct error **err)
{
    if (!storage->defers_loads)
        return true;
    storage->has_load_thread = thread_start(&storage->load_thread, run_loader, storage);
    if (!storage->has_load_thread)
        error_setf(err, "cannot start the thread that loads the watch caches");
    return storage->has_load_thread;
}

/* --- for requests --- */

bool storage_load_is_failing(const struct storage *storage)
{
    return storage->deferred_load_fails;
}

bool cache_is_loading(struct cache *cache)
{
    if (cache && cache->is_on_demand)
        cache_note_use(cache);
    return cache && cache->loading;
}

bool cache_require_loaded(struct cache *cache, struct error **err)
{
    if (!cache_is_loading(cache))
        return true;
    error_set(err, 429, "TooManyRequests", "storage is (re)initializing");
    if (err)
        (*err)->details = mem_strdup("{\"retryAfterSeconds\":1}");
    return false;
}

bool cache_wait_loaded(struct cache *cache, struct error **err)
{
    if (!cache_is_loading(cache))
        return true;
    struct storage *s = cache->storage;
    int64_t deadline = time_monotonic_ms() + s->timeout_ms;
    pthread_mutex_lock(&s->mutex);
    while (cache->loading && !s->stopping && time_monotonic_ms() < deadline)
        thread_cond_wait_until(&s->changed, &s->mutex, deadline);
    pthread_mutex_unlock(&s->mutex);
    return cache_require_loaded(cache, err);
}
