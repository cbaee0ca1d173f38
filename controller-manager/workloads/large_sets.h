/* What a ReplicaSet with many pods remembers between syncs, so that a step of a slow rollout does
 * not read them all: which pods are available, and which to delete next. Thread-safe. */
#pragma once
#include <stdint.h>
#include "common/client/informer.h"

enum { LARGE_SET_PODS = 100 };

struct large_sets;
/* Adds a handler to `pods`, which needs the index "controller". Call it before adding the handler
 * that queues the sets. */
struct large_sets *large_sets_new(struct informer *pods);
void large_sets_free(struct large_sets *sets);
void large_sets_forget(struct large_sets *sets, const char *set_uid);

struct availability {
    int64_t available;    /* active pods that have been ready for long enough */
    int64_t next_seconds; /* until one more is available; 0 if none is waiting */
};
struct availability large_sets_availability(struct large_sets *sets,
                                            const struct kube_object *owner,
                                            int64_t min_ready_seconds, int64_t now);

/* Moves the next `count` pods of the remembered order to `out`. If there are not that many, it
 * returns false, and the caller reads and ranks the pods and calls large_sets_keep_order(). */
bool large_sets_take_victims(struct large_sets *sets, const struct kube_object *owner, size_t count,
                             struct kube_object_list *out);
/* Remembers the order for a minute, unless an active pod was added or changed since the call above.
 * The list is taken. */
void large_sets_keep_order(struct large_sets *sets, const char *set_uid,
                           struct kube_object_list order);
