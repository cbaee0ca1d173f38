/* Reads a range of objects from the store at one revision. A small cluster fits into the first
 * page. For the rest, the keys are listed first and cut into pages, which several threads fetch and
 * decode. That also spares the store from counting all remaining keys for every page, which etcd's
 * API demands of a range with a limit. */
#include <inttypes.h>
#include "apiserver/storage/cacher_internal.h"
#include "apiserver/storage/packed.h"
#include "common/json/json.h"
#include "common/json/json_arena.h"
#include "common/base/mem.h"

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
static cJSON *fetch_range(struct loader *l, const char *from, const char *end, int limit,
                          const char *only, struct error **err)
{
    cleanup_buf struct buf body = {0};
    buf_addc(&body, '{');
    etcd_add_bytes(&body, "key", from, strlen(from));
    buf_addc(&body, ',');
    etcd_add_bytes(&body, "range_end", end, strlen(end));
    if (only)
        buf_printf(&body, ",\"%s_only\":true", only);
    buf_printf(&body, ",\"limit\":\"%d\",\"revision\":\"%" PRIu64 "\"}", limit, l->load->revision);
    cJSON *answer = NULL;
    enum etcd_outcome outcome =
        etcd_call(l->storage->etcd, "/v3/kv/range", body.data, true, TIMEOUT_MS, &answer, err);
    if (outcome == ETCD_DONE && !l->load->revision)
        l->load->revision = etcd_header_revision(answer);
    return answer;
}

static char *key_of(const cJSON *kv)
{
    struct buf key = {0};
    etcd_bytes(kv, "key", &key);
    return buf_take(&key);
}

/* The number of caches if there is none. */
static size_t find_cache(const struct load *load, const char *key)
{
    size_t i = 0;
    while (i < load->caches.count && !cache_has_key(load->caches.items[i], key))
        i++;
    return i;
}

static bool is_loaded_later(const struct load *load, const cJSON *kv)
{
    cleanup_free char *key = key_of(kv);
    return unserved_is_custom(key) && find_cache(load, key) == load->caches.count;
}

static bool load_object(struct loader *l, const cJSON *kv, struct error **err)
{
    struct load *load = l->load;
    cleanup_free char *key = key_of(kv);
    size_t i = find_cache(load, key);
    const struct cache *cache = i < load->caches.count ? load->caches.items[i] : NULL;
    cleanup_stored struct stored *object = NULL;
    if (cache && !storage_read_kv(cache, key, kv, true, &object, err))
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

static const cJSON *last_kv(const cJSON *answer)
{
    const cJSON *kvs = json_get(answer, "kvs");
    return cJSON_GetArrayItem(kvs, cJSON_GetArraySize(kvs) - 1);
}

static void add_bound(struct loader *l, char *key_taken)
{
    ARRAY_GROW(l->bounds, l->bound_count);
    l->bounds[l->bound_count++] = (struct bound){key_taken, false};
}

/* The last bound so far is where the keys begin. */
static bool find_bounds(struct loader *l, struct error **err)
{
    for (bool more = true; more;) {
        cleanup_json cJSON *answer =
            fetch_range(l, l->bounds[l->bound_count - 1].key, l->end, KEYS_PAGE, "keys", err);
        if (!answer)
            return false;
        const cJSON *kv;
        size_t count = 0, bounds_before = l->bound_count;
        cJSON_ArrayForEach (kv, json_get(answer, "kvs")) {
            if (++count % SMALL_PAGE == 0)
                add_bound(l, key_of(kv));
            struct bound *page = &l->bounds[l->bound_count - 1];
            page->is_needed = page->is_needed || !is_loaded_later(l->load, kv);
        }
        more = json_bool(answer, "more", false) && l->bound_count > bounds_before;
    }
    l->bounds[l->bound_count - 1].is_needed = true; /* its keys may not all have been listed */
    add_bound(l, mem_strdup(l->end));
    return true;
}

static bool load_objects(struct loader *l, const cJSON *answer, const cJSON *except,
                         struct error **err)
{
    const cJSON *kv;
    cJSON_ArrayForEach (kv, json_get(answer, "kvs"))
        if (kv != except && !load_object(l, kv, err))
            return false;
    return true;
}

static void *load_pages(void *loader)
{
    struct loader *l = loader;
    for (size_t i; (i = atomic_fetch_add(&l->next_page, 1)) + 1 < l->bound_count;) {
        if (!l->bounds[i].is_needed)
            continue;
        struct error *err = NULL;
        json_arena_enter();
        cleanup_json cJSON *answer =
            fetch_range(l, l->bounds[i].key, l->bounds[i + 1].key, 0, NULL, &err);
        bool is_loaded = answer && load_objects(l, answer, NULL, &err);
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
    cleanup_json cJSON *answer =
        fetch_range(&l, prefix, end, loads_first, loads_first ? NULL : "count", err);
    return answer && load_objects(&l, answer, NULL, err) ? (int64_t)etcd_uint(answer, "count") : -1;
}

bool load_range(struct storage *storage, struct load *load, const char *from, const char *end,
                struct error **err)
{
    struct loader l = {
        .storage = storage, .load = load, .end = end, .lock = PTHREAD_MUTEX_INITIALIZER};
    cleanup_json cJSON *first = fetch_range(&l, from, end, PAGE, NULL, err);
    if (!first)
        return false;
    const cJSON *resume_at = json_bool(first, "more", false) ? last_kv(first) : NULL;
    bool ok = load_objects(&l, first, resume_at, err);
    if (ok && resume_at) {
        add_bound(&l, key_of(resume_at));
        ok = find_bounds(&l, err) && load_in_parallel(&l, err);
    }
    for (size_t i = 0; i < l.bound_count; i++)
        free(l.bounds[i].key);
    free(l.bounds);
    return ok;
}
