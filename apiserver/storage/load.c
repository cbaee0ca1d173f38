/* Reads a range of objects from the store at one revision. A small cluster fits into the first
 * page. For the rest, the keys are listed first and cut into pages, which several threads fetch and
 * decode. That also spares the store from counting all remaining keys for every page, which etcd's
 * API demands of a range with a limit. */
#include <inttypes.h>
#include "apiserver/storage/cacher_internal.h"
#include "apiserver/storage/packed.h"
#include "common/json/json_arena.h"
#include "common/base/mem.h"

/* The time-out is for one page. A load that fails is repeated. */
enum { PAGE = 500, SMALL_PAGE = 100, KEYS_PAGE = 20000, THREADS_MAX = 4, TIMEOUT_MS = 60000 };

struct loader {
    struct storage *storage;
    struct load *load;
    const char *end;
    struct bound {
        char *key;
        bool is_needed; /* the page that begins here has a key that is loaded or counted now */
    } * bounds;         /* page i reaches from bounds[i] to before bounds[i + 1] */
    size_t bound_count;
    atomic_size_t next_page;
    pthread_mutex_t lock; /* of the load's trees and counts, and of the failure */
    struct error *failure;
};

/* limit 0: none. only: "keys", "count" or NULL. */
static bool fetch_range(struct loader *l, const char *from, const char *end, int limit,
                        const char *only, struct etcd_range *range, struct error **err)
{
    cleanup_buf struct buf body = {0};
    buf_addc(&body, '{');
    etcd_add_bytes(&body, "key", from, strlen(from));
    buf_addc(&body, ',');
    etcd_add_bytes(&body, "range_end", end, strlen(end));
    if (only)
        buf_printf(&body, ",\"%s_only\":true", only);
    buf_printf(&body, ",\"limit\":\"%d\",\"revision\":\"%" PRIu64 "\"}", limit, l->load->revision);
    if (!etcd_range_read(l->storage->etcd, body.data, TIMEOUT_MS, range, err))
        return false;
    if (!l->load->revision)
        l->load->revision = range->revision;
    return true;
}

/* The number of caches if there is none. */
static size_t find_cache(const struct load *load, const char *key)
{
    size_t i = 0;
    while (i < load->caches.count && !cache_has_key(load->caches.items[i], key))
        i++;
    return i;
}

static bool is_loaded_later(const struct load *load, const char *key)
{
    return unserved_is_custom(key) && find_cache(load, key) == load->caches.count;
}

static bool load_object(struct loader *l, const struct etcd_kv *kv, struct error **err)
{
    struct load *load = l->load;
    const char *key = kv->key;
    size_t i = find_cache(load, key);
    const struct cache *cache = i < load->caches.count ? load->caches.items[i] : NULL;
    cleanup_stored struct stored *object = NULL;
    if (cache && !storage_read_kv(cache, kv, true, &object, err))
        return false;
    pthread_mutex_lock(&l->lock);
    if (!cache)
        unserved_count(&load->unserved, key);
    bool is_large = object && tree_count(load->trees[i].root) >= PACK_FROM_COUNT;
    pthread_mutex_unlock(&l->lock);
    if (!object)
        return true;
    struct stored *kept = packer_pack(is_large ? cache->packer : NULL, object);
    pthread_mutex_lock(&l->lock);
    stored_unref(tree_put(&load->trees[i], kept));
    pthread_mutex_unlock(&l->lock);
    return true;
}

static void add_bound(struct loader *l, const char *key)
{
    ARRAY_GROW(l->bounds, l->bound_count);
    l->bounds[l->bound_count++] = (struct bound){mem_strdup(key), false};
}

/* The last bound so far is where the keys begin. */
static bool find_bounds(struct loader *l, struct error **err)
{
    for (bool more = true; more;) {
        cleanup_etcd_range struct etcd_range keys = {0};
        if (!fetch_range(l, l->bounds[l->bound_count - 1].key, l->end, KEYS_PAGE, "keys", &keys,
                         err))
            return false;
        size_t bounds_before = l->bound_count;
        for (size_t i = 0; i < keys.kv_count; i++) {
            if ((i + 1) % SMALL_PAGE == 0)
                add_bound(l, keys.kvs[i].key);
            struct bound *page = &l->bounds[l->bound_count - 1];
            page->is_needed = page->is_needed || !is_loaded_later(l->load, keys.kvs[i].key);
        }
        more = keys.more && l->bound_count > bounds_before;
    }
    l->bounds[l->bound_count - 1].is_needed = true; /* its keys may not all have been listed */
    add_bound(l, l->end);
    return true;
}

static bool load_objects(struct loader *l, const struct etcd_range *range, struct error **err)
{
    bool ok = true;
    for (size_t i = 0; ok && i < range->kv_count; i++)
        ok = load_object(l, &range->kvs[i], err);
    return ok;
}

static void *load_pages(void *loader)
{
    struct loader *l = loader;
    for (size_t i; (i = atomic_fetch_add(&l->next_page, 1)) + 1 < l->bound_count;) {
        if (!l->bounds[i].is_needed)
            continue;
        struct error *err = NULL;
        json_arena_enter();
        cleanup_etcd_range struct etcd_range page = {0};
        bool is_loaded =
            fetch_range(l, l->bounds[i].key, l->bounds[i + 1].key, 0, NULL, &page, &err) &&
            load_objects(l, &page, &err);
        json_arena_leave();
        if (is_loaded)
            continue;
        atomic_store(&l->next_page, l->bound_count);
        pthread_mutex_lock(&l->lock);
        error_move(l->failure ? NULL : &l->failure, err);
        pthread_mutex_unlock(&l->lock);
    }
    return NULL;
}

static bool load_in_parallel(struct loader *l, struct error **err)
{
    enum { PAGES_PER_THREAD = 20 };
    pthread_t threads[THREADS_MAX - 1];
    size_t started = 0;
    while (started < ARRAY_LEN(threads) && (started + 1) * PAGES_PER_THREAD < l->bound_count &&
           !pthread_create(&threads[started], NULL, load_pages, l))
        started++;
    load_pages(l);
    while (started)
        pthread_join(threads[--started], NULL);
    if (!l->failure)
        return true;
    error_move(err, l->failure);
    return false;
}

char *key_after_prefix(const char *prefix)
{
    char *key = mem_strdup(prefix);
    key[strlen(key) - 1]++;
    return key;
}

int64_t load_count(struct storage *storage, struct load *load, const char *prefix, bool loads_first,
                   struct error **err)
{
    struct loader l = {.storage = storage, .load = load, .lock = PTHREAD_MUTEX_INITIALIZER};
    cleanup_free char *end = key_after_prefix(prefix);
    cleanup_etcd_range struct etcd_range range = {0};
    bool ok =
        fetch_range(&l, prefix, end, loads_first, loads_first ? NULL : "count", &range, err) &&
        load_objects(&l, &range, err);
    return ok ? range.total : -1;
}

bool load_range(struct storage *storage, struct load *load, const char *from, const char *end,
                struct error **err)
{
    struct loader l = {
        .storage = storage, .load = load, .end = end, .lock = PTHREAD_MUTEX_INITIALIZER};
    cleanup_etcd_range struct etcd_range first = {0};
    if (!fetch_range(&l, from, end, PAGE, NULL, &first, err))
        return false;
    const char *resume_at = first.more && first.kv_count ? first.kvs[--first.kv_count].key : NULL;
    bool ok = load_objects(&l, &first, err);
    if (ok && resume_at) {
        add_bound(&l, resume_at);
        ok = find_bounds(&l, err) && load_in_parallel(&l, err);
    }
    for (size_t i = 0; i < l.bound_count; i++)
        free(l.bounds[i].key);
    free(l.bounds);
    return ok;
}
