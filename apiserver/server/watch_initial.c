/* The beginning of a watch that starts with the present state. The objects of a snapshot are sent
 * first, and events that come meanwhile wait in `pending`. A large snapshot is sent by a thread of
 * its own, as fast as the client reads, so that only a small part of it is unpacked at a time. */
#include <string.h>
#include "apiserver/server/shares.h"
#include "apiserver/server/watch_internal.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum { THREADS_MAX = 512, AHEAD_BYTES = 1 << 20, LOOK_MS = 200, EVENT_OVERHEAD = 4096 };

struct snapshot {
    struct watch *watch;
    struct tree_root *root;
    uint64_t revision;
    struct stored **items; /* those that the watch selects; the root holds them */
    size_t count, bytes;
    bool ends_with_bookmark;
    struct share *thread; /* NULL unless it is sent at the client's pace */
};

static struct shared_limit threads = SHARED_LIMIT("watches of large collections", THREADS_MAX);

static void select_items(struct snapshot *snapshot)
{
    struct watch *w = snapshot->watch;
    cleanup_buf struct buf prefix = {0};
    cache_prefix(w->cache, w->filter.ns, &prefix);
    struct tree_cursor cursor;
    tree_seek(&cursor, snapshot->root, prefix.data, false);
    size_t capacity = 0;
    for (struct stored *s; (s = tree_next(&cursor)) && !strncmp(s->key, prefix.data, prefix.len);) {
        if (!filter_matches(&w->filter, s))
            continue;
        ARRAY_RESERVE(snapshot->items, snapshot->count, capacity);
        snapshot->items[snapshot->count++] = s;
        snapshot->bytes += s->len;
    }
}

bool watch_wait_for_client(struct watch *w)
{
    while (!atomic_load(&w->watches->stopping)) {
        if (httpd_stream_wait_below(w->stream, AHEAD_BYTES, time_monotonic_ms() + LOOK_MS))
            return true;
        if (watch_is_over(w, time_monotonic_ms()))
            break;
    }
    return false;
}

/* Frees the snapshot, and hands the watch over to the cache and the keeper. */
static void finish_snapshot(struct snapshot *snapshot, bool complete)
{
    struct watch *w = snapshot->watch;
    struct cache *cache = w->cache;
    watch_gzip_end_initial(w);
    cache_lock_watchers(cache);
    if (!complete) {
        w->over = true;
        atomic_store(&w->gone, true);
    }
    if (snapshot->ends_with_bookmark && !w->over)
        watch_write_bookmark(w, snapshot->revision, true);
    for (size_t i = 0; i < w->pending_count && !w->over; i++)
        watch_send(w, w->pending[i]);
    watch_drop_pending(w);
    w->starting = false;
    atomic_store(&w->ready, true);
    cache_unlock_watchers(cache);
    tree_root_unref(snapshot->root);
    share_release(snapshot->thread);
    free(snapshot->items);
    free(snapshot);
}

static void send_snapshot(struct snapshot *snapshot)
{
    struct watch *w = snapshot->watch;
    cleanup_buf struct buf batch = {0};
    size_t sent = 0;
    while (sent < snapshot->count && !w->over && (!snapshot->thread || watch_wait_for_client(w)))
        watch_send_initial(w, snapshot->items[sent++], &batch);
    watch_flush(w, &batch);
    finish_snapshot(snapshot, sent == snapshot->count);
}

static void *send_paced(void *snapshot)
{
    send_snapshot(snapshot);
    return NULL;
}

void watch_from_now(struct server_request *q)
{
    const struct watch_request *r = q->state;
    const struct list_options *o = &r->options;
    struct watch *w = r->w;
    if (!watch_enlist(q))
        return;
    w->starting = true;
    struct snapshot *snapshot = mem_alloc(sizeof *snapshot);
    snapshot->watch = w;
    snapshot->root = cache_watch_list(w->cache, &w->base, &snapshot->revision);
    snapshot->ends_with_bookmark = o->has_initial_events && o->initial_events && o->bookmarks;
    if (!o->has_initial_events || o->initial_events)
        select_items(snapshot);
    cleanup_error struct error *err = NULL;
    if (snapshot->bytes > QUEUE_BYTES)
        snapshot->thread = share_take(&threads, &q->pub, 1, &err);
    bool may_grow = w->accept.form != FORM_OBJECT || resource_converts(w->resource);
    /* A client that takes long over the snapshot may also be that much behind afterwards. */
    watch_start_stream(q, w,
                       QUEUE_BYTES + snapshot->bytes * (may_grow ? 3 : 1) +
                           snapshot->count * EVENT_OVERHEAD);
    if (!snapshot->thread && !err) {
        send_snapshot(snapshot);
    } else if (err || !thread_start_detached(send_paced, snapshot, &err)) {
        watch_write_error(w, err);
        finish_snapshot(snapshot, false);
    }
}
