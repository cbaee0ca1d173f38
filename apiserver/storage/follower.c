#include "apiserver/storage/follower.h"

static void note_change(struct cache_watcher *w, struct cache_event *e)
{
    (void)e;
    struct cache_follower *f = (struct cache_follower *)w;
    if (!atomic_exchange(&f->changed, true) && f->wake)
        sem_post(f->wake);
}

static void note_gap(struct cache_watcher *w)
{
    atomic_store(&((struct cache_follower *)w)->gap, true);
    note_change(w, NULL);
}

void cache_follow(struct cache_follower *f, struct cache *cache, sem_t *wake)
{
    f->cache = cache;
    f->wake = wake;
    note_gap(&f->watcher);
}

bool cache_follower_take(struct cache_follower *f)
{
    bool changed = atomic_exchange(&f->changed, false);
    if (!atomic_exchange(&f->gap, false))
        return changed;
    uint64_t revision;
    cache_unwatch(f->cache, &f->watcher);
    f->watcher = (struct cache_watcher){.deliver = note_change, .reset = note_gap};
    tree_root_unref(cache_watch_list(f->cache, &f->watcher, &revision));
    return true;
}
