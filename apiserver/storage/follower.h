/* For who reads a cache anew whenever something in it has changed, and needs no single events. */
#pragma once
#include <semaphore.h>
#include <stdatomic.h>
#include "apiserver/storage/cacher.h"

struct cache_follower {
    struct cache_watcher watcher; /* first */
    struct cache *cache;
    sem_t *wake;
    atomic_bool changed, gap;
};
/* For ever. The start counts as a change. wake, which may be NULL, is posted once for all changes
 * until the next cache_follower_take(). */
void cache_follow(struct cache_follower *f, struct cache *cache, sem_t *wake);
/* Has something changed since the last call? Call it before reading the cache, one thread at a
 * time. */
bool cache_follower_take(struct cache_follower *f);
