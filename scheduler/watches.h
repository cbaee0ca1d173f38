/* The informers that feed the cache and the queue. */
#pragma once
#include "scheduler/config/config.h"
#include "scheduler/framework.h"
#include "scheduler/queue.h"
#include "scheduler/workers.h"

/* The caller sets the first five members, which are borrowed, and zeroes the rest. */
struct watches {
    struct kube_client *client;
    const struct config *config;
    struct cache *cache;
    struct queue *queue;
    struct workers *workers; /* whose jobs wait for volumes and devices */

    struct owners owners;
    struct informer **informers;
    size_t count;
    struct strmap unlisted_pods, unlisted_nodes; /* during a list: what it has not shown yet */
};

void watches_start(struct watches *w);
bool watches_synced(const struct watches *w);
/* False if they were stopped first. */
bool watches_wait_synced(struct watches *w);
void watches_stop(struct watches *w);
/* Waits for the informers' threads, and frees them. */
void watches_clear(struct watches *w);
