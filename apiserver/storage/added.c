/* The watch caches of custom resources, which come and go while the storage runs. The thread that
 * adds one also loads its objects; changes that arrive from etcd meanwhile are queued in that cache
 * and applied after the load, so no other resource is held up. Such a cache is reference-counted
 * and freed by its last holder. */
#include <inttypes.h>
#include <string.h>

#include "apiserver/storage/cacher_internal.h"
#include "apiserver/storage/storage.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/json/json_arena.h"

#define PAGE            500
#define LOAD_TIMEOUT_MS 10000

static void forget_waiting(struct cache *c);

/* --- who holds them ---
 * The caches of built-in resources live as long as the storage: they have no holders. */

/* With the mutex. */
static struct cache *hold_cache(struct cache *c)
{
    c->holders++;
    return c;
}

static struct cache *hold_custom(struct storage *s, const char *key)
{
    pthread_mutex_lock(&s->custom_mutex);
    struct cache *c = s->custom;
    while (c && !cache_has_key(c, key))
        c = c->next;
    if (c)
        hold_cache(c);
    pthread_mutex_unlock(&s->custom_mutex);
    return c;
}

void cache_release(struct cache *c)
{
    if (!c || !c->custom)
        return;
    struct storage *s = c->storage;
    pthread_mutex_lock(&s->custom_mutex);
    bool last = --c->holders == 0;
    for (struct cache **link = &s->custom; last && *link; link = &(*link)->next) {
        if (*link == c) {
            *link = c->next;
            break;
        }
    }
    pthread_mutex_unlock(&s->custom_mutex);
    if (last) {
        forget_waiting(c);
        pthread_mutex_destroy(&c->loading_mutex);
        cache_free(c);
    }
}

void cache_cleanup(struct cache **c)
{
    cache_release(*c);
}

struct cache *storage_find_cache(struct storage *s, const char *key)
{
    for (size_t i = 0; i < s->cache_count; i++)
        if (cache_has_key(s->caches[i], key))
            return s->caches[i];
    return hold_custom(s, key);
}

struct caches storage_all_caches(struct storage *s)
{
    pthread_mutex_lock(&s->custom_mutex);
    struct caches all = {.count = s->cache_count};
    for (struct cache *c = s->custom; c; c = c->next)
        all.count++;
    all.items = mem_alloc(all.count * sizeof *all.items);
    memcpy(all.items, s->caches, s->cache_count * sizeof *all.items);
    size_t n = s->cache_count;
    for (struct cache *c = s->custom; c; c = c->next)
        all.items[n++] = hold_cache(c);
    pthread_mutex_unlock(&s->custom_mutex);
    return all;
}

void caches_release(struct caches *all)
{
    for (size_t i = 0; i < all->count; i++)
        cache_release(all->items[i]);
    free(all->items);
    *all = (struct caches){0};
}

/* --- loading one --- */

/* Custom resources differ in nothing that the storage looks at. */
static struct cache *new_cache(struct storage *s, const struct resource *r)
{
    static const struct resource any;
    struct cache *c = cache_new(s, r);
    c->resource = &any;
    cache_index_init(&c->index, &any);
    c->custom = c->loading = true;
    c->holders = 1;
    c->waiting_end = &c->waiting;
    pthread_mutex_init(&c->loading_mutex, NULL);
    return c;
}

/* *revision 0: the newest one, which is told. */
static bool load_page(struct storage *s, struct cache *c, uint64_t *revision, struct buf *from, struct tree *tree,
                      bool *more, struct error **err)
{
    cleanup_buf struct buf body = {0}, key = {0};
    cleanup_free char *end = mem_strdup(c->prefix);
    end[c->prefix_len - 1]++; /* behind '/' */
    buf_addc(&body, '{');
    etcd_add_bytes(&body, "key", from->data, from->len);
    buf_addc(&body, ',');
    etcd_add_bytes(&body, "range_end", end, c->prefix_len);
    buf_printf(&body, ",\"limit\":\"%d\",\"revision\":\"%" PRIu64 "\"}", PAGE, *revision);
    cleanup_json cJSON *answer = NULL;
    if (etcd_call(s->etcd, "/v3/kv/range", body.data, true, LOAD_TIMEOUT_MS, &answer, err) != ETCD_DONE)
        return false;
    if (!*revision)
        *revision = etcd_header_revision(answer);
    const cJSON *kvs = json_get(answer, "kvs"), *kv;
    cJSON_ArrayForEach(kv, kvs)
    {
        buf_clear(&key);
        struct stored *o = NULL;
        if (etcd_bytes(kv, "key", &key) && !storage_read_kv(c, key.data, kv, true, &o, err))
            return false;
        if (o)
            stored_unref(tree_put(tree, o));
    }
    *more = json_bool(answer, "more", false) && cJSON_GetArraySize(kvs) > 0;
    if (*more) {
        buf_clear(from);
        buf_add(from, key.data, key.len + 1); /* with its NUL: the next possible key */
    }
    return true;
}

/* --- changes that come while it is loaded --- */

struct change_waiting {
    struct change_waiting *next;
    struct stored *object; /* NULL: the key was deleted */
    uint64_t revision;
    char key[];
};

static void forget_waiting(struct cache *c)
{
    for (struct change_waiting *w = c->waiting, *next; w; w = next) {
        next = w->next;
        stored_unref(w->object);
        free(w);
    }
    c->waiting = NULL;
    c->waiting_end = &c->waiting;
}

void cache_change(struct cache *c, const char *key, struct stored *object, uint64_t revision)
{
    if (!c->custom) {
        cache_apply(c, key, object, revision);
        return;
    }
    pthread_mutex_lock(&c->loading_mutex);
    if (c->loading) {
        struct change_waiting *w = mem_alloc(sizeof *w + strlen(key) + 1);
        w->object = object;
        w->revision = revision;
        strcpy(w->key, key);
        *c->waiting_end = w;
        c->waiting_end = &w->next;
    } else if (revision > c->loaded) {
        cache_apply(c, key, object, revision);
    } else {
        stored_unref(object); /* the load has shown it */
    }
    pthread_mutex_unlock(&c->loading_mutex);
}

void cache_replace(struct cache *c, struct tree *tree, uint64_t revision)
{
    if (c->custom)
        pthread_mutex_lock(&c->loading_mutex);
    cache_load(c, tree, revision);
    if (!c->custom)
        return;
    c->loading = false; /* a load still under way is discarded */
    c->loaded = revision;
    forget_waiting(c);
    pthread_mutex_unlock(&c->loading_mutex);
}

static void finish_loading(struct cache *c, struct tree *tree, uint64_t revision)
{
    pthread_mutex_lock(&c->loading_mutex);
    if (c->loading) {
        cache_load(c, tree, revision);
        c->loaded = revision;
        for (struct change_waiting *w = c->waiting; w; w = w->next) {
            if (w->revision <= revision)
                continue;
            cache_apply(c, w->key, w->object, w->revision);
            w->object = NULL;
        }
        forget_waiting(c);
        c->loading = false;
    } else {
        tree_clear(tree);
    }
    pthread_mutex_unlock(&c->loading_mutex);
}

/* --- adding one --- */

/* The objects as they were at one revision, not earlier than what has been followed by now. */
static bool load_objects(struct storage *s, struct cache *c, struct error **err)
{
    uint64_t revision = 0;
    struct tree tree;
    tree_init(&tree);
    cleanup_buf struct buf from = {0};
    buf_add(&from, c->prefix, c->prefix_len);
    for (bool more = true; more;) {
        json_arena_enter();
        bool is_loaded = load_page(s, c, &revision, &from, &tree, &more, err);
        json_arena_leave();
        if (!is_loaded) {
            tree_clear(&tree);
            return false;
        }
    }
    finish_loading(c, &tree, revision);
    return true;
}

struct cache *storage_add_cache(struct storage *s, const struct resource *r, struct error **err)
{
    cleanup_free char *prefix = mem_printf("%s%s/", storage_prefix(), r->storage_prefix);
    struct cache *c = hold_custom(s, prefix);
    if (c)
        return c;
    c = new_cache(s, r);
    pthread_mutex_lock(&s->custom_mutex);
    c->next = s->custom;
    s->custom = c;
    pthread_mutex_unlock(&s->custom_mutex);
    if (load_objects(s, c, err))
        return c;
    cache_release(c);
    return NULL;
}
