/* The watch caches of custom resources, which come and go while the storage runs. Each is loaded
 * on its own (late_load.c), so no other resource is held up. Such a cache is reference-counted
 * and freed by its last holder. */
#include <string.h>

#include "apiserver/storage/cacher_internal.h"
#include "apiserver/storage/storage.h"
#include "common/base/mem.h"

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
    if (last)
        cache_free(c);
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

/* --- adding one --- */

/* Custom resources differ in nothing that the storage looks at. */
static struct cache *new_cache(struct storage *s, const struct resource *r)
{
    static const struct resource any;
    struct cache *c = cache_new(s, r);
    c->resource = &any;
    cache_index_init(&c->index, &any);
    c->custom = true;
    c->loading = true;
    c->holders = 1;
    return c;
}

struct cache *storage_add_cache(struct storage *s, const struct resource *r, bool may_defer,
                                struct error **err)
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
    if (load_custom_objects(c, may_defer, err))
        return c;
    cache_release(c);
    return NULL;
}
