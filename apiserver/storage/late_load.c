/* Loads one watch cache while the others already follow the store. The changes that arrive
 * meanwhile are queued and applied after the load, so watches can resume from any revision since
 * the one that was loaded. */
#include "apiserver/storage/cacher_internal.h"
#include "common/base/mem.h"

struct change_waiting {
    struct change_waiting *next;
    struct stored *object; /* NULL: the key was deleted */
    uint64_t revision;
    char key[];
};

void cache_drop_queue(struct cache *c)
{
    for (struct change_waiting *w = c->waiting, *next; w; w = next) {
        next = w->next;
        stored_unref(w->object);
        free(w);
    }
    c->waiting = NULL;
    c->waiting_end = &c->waiting;
    c->is_queuing = false;
}

void cache_change(struct cache *c, const char *key, struct stored *object, uint64_t revision)
{
    pthread_mutex_lock(&c->loading_mutex);
    if (c->loading && c->is_queuing) {
        size_t key_size = strlen(key) + 1;
        struct change_waiting *w = mem_alloc(sizeof *w + key_size);
        w->object = object;
        w->revision = revision;
        memcpy(w->key, key, key_size);
        *c->waiting_end = w;
        c->waiting_end = &w->next;
    } else if (!c->loading && revision > c->loaded) {
        unreadable_forget(c->storage, key);
        cache_apply(c, key, object, revision);
    } else {
        stored_unref(object); /* the load includes it */
    }
    pthread_mutex_unlock(&c->loading_mutex);
}

void cache_miss_change(struct cache *c)
{
    pthread_mutex_lock(&c->loading_mutex);
    cache_drop_queue(c);
    pthread_mutex_unlock(&c->loading_mutex);
}

void cache_replace(struct cache *c, struct tree *tree, uint64_t revision)
{
    pthread_mutex_lock(&c->loading_mutex);
    cache_load(c, tree, revision);
    c->loading = false; /* a load still under way is discarded */
    c->loaded = revision;
    cache_drop_queue(c);
    pthread_mutex_unlock(&c->loading_mutex);
}

/* What an earlier attempt found unreadable may have been rewritten since. */
void cache_begin_queue(struct cache *c)
{
    pthread_mutex_lock(&c->loading_mutex);
    if (c->loading && !c->is_queuing) {
        c->is_queuing = true;
        c->first_revision = 0;
        unreadable_forget_cache(c);
    }
    pthread_mutex_unlock(&c->loading_mutex);
}

static void apply_queue(struct cache *c)
{
    for (struct change_waiting *w = c->waiting; w; w = w->next) {
        if (w->revision <= c->loaded)
            continue;
        unreadable_forget(c->storage, w->key);
        cache_apply(c, w->key, w->object, w->revision);
        w->object = NULL;
    }
}

bool cache_load_late(struct cache *c, struct error **err)
{
    struct tree tree;
    tree_init(&tree);
    cache_begin_queue(c);
    struct load load = {.caches = {1, &c}, .trees = &tree, .revision = c->first_revision};
    cleanup_free char *end = key_after_prefix(c->prefix);
    bool ok = load_range(c->storage, &load, c->prefix, end, err);
    pthread_mutex_lock(&c->loading_mutex);
    if (ok && c->loading && !c->is_queuing) {
        error_setf(err, "an object that cannot be read was written meanwhile");
        ok = false;
    }
    if (ok && c->loading) {
        cache_load(c, &tree, load.revision);
        c->loaded = load.revision;
        apply_queue(c);
        c->loading = false;
    } else {
        tree_clear(&tree);
    }
    cache_drop_queue(c);
    pthread_mutex_unlock(&c->loading_mutex);
    return ok;
}
