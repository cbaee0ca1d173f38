/* WATCH requests, from their options to the end of their stream. A watch either resumes after a
 * resourceVersion or begins with the present state (watch_initial.c). Once it has started, only the
 * keeper thread frees it. Watches that need a conversion webhook go on in watch_converted.c. */
#include <inttypes.h>
#include <pthread.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "apiserver/schema/protobuf.h"
#include "apiserver/server/faulty_watch.h"
#include "apiserver/server/relays.h"
#include "apiserver/server/shares.h"
#include "apiserver/server/watch_internal.h"
#include "apiserver/storage/deferred.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/http/tunnel.h"

/* WATCH: a stream of events to one client.
 *
 * The cache's thread hands each event to each watcher (watch_deliver), which filters it and queues
 * the shared bytes on the client's stream; nobody waits for a slow client, its stream is cut off. A
 * watch that begins with the present state takes a snapshot and is registered in the same moment;
 * events that come while the snapshot is written wait in `pending`. One thread, the keeper, sends
 * bookmarks, ends what has lasted long enough, and buries what is gone. */

#define WATCHES_PER_PAUSE_MS 200
#define PENDING_MAX      100000
#define BOOKMARK_LAST_MS 2000 /* one more so long before the end */
#define FUTURE_MS        5000 /* how long the store may take to reach what the client has seen */
#define STOP_MS          2000 /* how long a stopping server stays open for watches to end */
#define MIN_TIMEOUT_S                                                                              \
    1800 /* Kubernetes' --min-request-timeout: a random time from this to its double */

static void watch_deliver(struct cache_watcher *base, struct cache_event *e)
{
    struct watch *w = (struct watch *)base;
    if (w->over)
        return;
    if (!w->starting) {
        watch_send(w, e);
        return;
    }
    if (w->pending_count == PENDING_MAX) {
        w->over = true;
        atomic_store(&w->gone, true);
        return;
    }
    ARRAY_RESERVE(w->pending, w->pending_count, w->pending_cap);
    w->pending[w->pending_count++] = cache_event_ref(e);
    if (w->converts)
        sem_post(&w->wake);
}

static void watch_reset(struct cache_watcher *base)
{
    struct watch *w = (struct watch *)base;
    w->over = true;
    atomic_store(&w->gone, true); /* the client lists again */
}

/* --- life and death --- */

void watch_wake_keeper(struct watches *all)
{
    pthread_mutex_lock(&all->mutex);
    pthread_cond_signal(&all->wake);
    pthread_mutex_unlock(&all->mutex);
}

static void on_gone(void *userdata)
{
    struct watch *w = userdata;
    atomic_store(&w->gone, true);
    watch_wake_keeper(w->watches);
}

void watch_drop_pending(struct watch *w)
{
    for (size_t i = 0; i < w->pending_count; i++)
        cache_event_unref(w->pending[i]);
    free(w->pending);
    w->pending = NULL;
    w->pending_count = w->pending_cap = 0;
}

static void watch_free(struct watch *w)
{
    watch_drop_pending(w);
    if (w->faults)
        faulty_watch_free(w->faults);
    filter_clear(&w->filter);
    share_release(w->share);
    resource_release(w->resource);
    free(w->ns);
    if (w->converts)
        sem_destroy(&w->wake);
    free(w);
}

/* Called by the keeper thread only, after w was taken off the list. */
static void free_ended_watch(struct watch *w)
{
    cache_unwatch(w->cache, &w->base);
    if (w->audit)
        audit_finish(w->audit, NULL, NULL);
    watch_gzip_finish(w);
    httpd_stream_end(w->stream);
    watch_free(w);
}

/* After a restore the store is where it was when the backup was made. To clients who have seen later
 * revisions nothing would ever happen: they are told to list anew. */
bool watch_check_history(const struct watch *w, int64_t now_ms, struct error **err)
{
    uint64_t since = w->base.since, revision = storage_revision(w->watches->storage);
    if (since <= revision || now_ms < w->started_ms + FUTURE_MS)
        return true;
    error_set(err, 410, "Expired",
              "resource version %" PRIu64 " is not of this store's history, which is at %" PRIu64,
              since, revision);
    return false;
}

static void end_if_from_future(struct watch *w, int64_t now)
{
    cleanup_error struct error *err = NULL;
    if (watch_check_history(w, now, &err))
        return;
    cache_lock_watchers(w->cache);
    if (!w->over && !w->starting)
        watch_write_error(w, err);
    w->over = true;
    cache_unlock_watchers(w->cache);
    atomic_store(&w->gone, true);
}

static void tend_watch(struct watch *w, int64_t now)
{
    if (w->faults)
        faulty_watch_tend(w, now);
    if (w->converts)
        return; /* only its own thread writes to it */
    end_if_from_future(w, now);
    int64_t left = w->deadline_ms - now;
    bool last = !w->last_bookmark_sent && left <= BOOKMARK_LAST_MS;
    if (!w->bookmarks || (now < w->bookmark_ms && !last))
        return;
    w->bookmark_ms = now + BOOKMARK_MS;
    w->last_bookmark_sent |= last;
    uint64_t revision = cache_lock_watchers(w->cache);
    if (!w->over && !w->starting)
        watch_write_bookmark(w, revision > w->base.since ? revision : w->base.since, false);
    cache_unlock_watchers(w->cache);
}

/* As in Kubernetes, a changed definition ends the watches of its objects: clients come again and
 * see the new form. */
bool watch_is_over(const struct watch *w, int64_t now)
{
    return atomic_load(&w->gone) || now >= w->deadline_ms || resource_is_replaced(w->resource);
}

static void *run_keeper(void *arg)
{
    struct watches *all = arg;
    pthread_mutex_lock(&all->mutex);
    for (;;) {
        int64_t now = time_monotonic_ms();
        struct watch *dead = NULL;
        int count = 0;
        for (struct watch *w = all->list, *next; w; w = next, count++) {
            next = w->next;
            if (!atomic_load(&w->ready))
                continue;
            tend_watch(w, now); /* a short watch, too, has its last bookmark */
            bool over = watch_is_over(w, now) || all->stopping;
            if (over && w->converts && !atomic_load(&w->ended)) {
                atomic_store(&w->gone, true);
                sem_post(&w->wake);
            } else if (over) {
                *w->link = w->next;
                if (w->next)
                    w->next->link = w->link;
                w->next = dead;
                dead = w;
            }
        }
        pthread_mutex_unlock(&all->mutex);
        bool buried = dead != NULL;
        while (dead) {
            struct watch *next = dead->next;
            free_ended_watch(dead);
            dead = next;
        }
        if (count >= WATCHES_PER_PAUSE_MS) /* many that end one after another share a pass */
            time_sleep_ms(count / WATCHES_PER_PAUSE_MS);
        pthread_mutex_lock(&all->mutex);
        if (all->stopping && !all->list)
            break;
        if (buried)
            continue;
        /* When stopping, some are still being set up. */
        thread_cond_wait_until(&all->wake, &all->mutex, time_next_tick_ms(all->stopping ? 10 : faults_are_on ? FAULTY_WATCH_TICK_MS : 1000));
    }
    all->has_stopped = true;
    pthread_cond_signal(&all->stopped);
    pthread_mutex_unlock(&all->mutex);
    return NULL;
}

struct watches *watches_start(struct storage *storage)
{
    struct watches *all = mem_alloc(sizeof *all);
    all->storage = storage;
    pthread_mutex_init(&all->mutex, NULL);
    pthread_cond_init(&all->wake, NULL);
    pthread_cond_init(&all->stopped, NULL);
    if (pthread_create(&all->keeper, NULL, run_keeper, all))
        abort();
    return all;
}

void watches_begin_stop(struct watches *all)
{
    int64_t until = time_monotonic_ms() + STOP_MS;
    pthread_mutex_lock(&all->mutex);
    all->stopping = true;
    pthread_cond_signal(&all->wake);
    while (!all->has_stopped && time_monotonic_ms() < until)
        thread_cond_wait_until(&all->stopped, &all->mutex, until);
    pthread_mutex_unlock(&all->mutex);
}

void watches_stop(struct watches *all)
{
    pthread_join(all->keeper, NULL);
    /* `all` is not freed: the clients whose watches have just ended ask again, to be refused. */
}

/* --- starting --- */

static void watch_request_free(void *p)
{
    struct watch_request *r = p;
    if (r->w)
        watch_free(r->w);
    list_options_clear(&r->options);
    free(r);
}

static int64_t random_timeout(void)
{
    uint32_t bits = 0;
    if (getrandom(&bits, sizeof bits, 0) != sizeof bits)
        bits = (uint32_t)time_monotonic_ms();
    return MIN_TIMEOUT_S + bits % MIN_TIMEOUT_S;
}

bool watch_enlist(struct server_request *q)
{
    struct watch_request *r = q->state;
    struct watch *w = r->w;
    struct watches *all = w->watches;
    int64_t now = time_monotonic_ms();
    w->deadline_ms = now + 1000 * (r->options.timeout_seconds > 0 ? r->options.timeout_seconds
                                                                  : random_timeout());
    w->started_ms = now;
    w->bookmark_ms = now + BOOKMARK_MS;
    pthread_mutex_lock(&all->mutex);
    bool ok = !all->stopping;
    if (ok) {
        w->next = all->list;
        w->link = &all->list;
        if (w->next)
            w->next->link = &w->next;
        all->list = w;
        r->w = NULL;
    }
    pthread_mutex_unlock(&all->mutex);
    if (!ok) {
        cleanup_error struct error *err = NULL;
        error_set(&err, 503, "ServiceUnavailable", "the server is shutting down");
        reply_error_done(q, err);
    }
    return ok;
}

/* A client that offers one protocol of its own is agreed with. NULL: there are none, or several. */
static char *only_protocol(const struct httpd_request *http)
{
    struct buf all = {0};
    tunnel_protocols(http, " ", &all);
    char *protocols = buf_take(&all);
    if (protocols && *protocols && !strchr(protocols, ' '))
        return protocols;
    free(protocols);
    return NULL;
}

void watch_start_stream(struct server_request *q, struct watch *w, size_t queue)
{
    if (httpd_wants_websocket(q->pub.http)) {
        cleanup_free char *protocol = only_protocol(q->pub.http);
        w->stream = httpd_messages_start(api_answered(&q->pub, 101), HTTPD_LINES, protocol, queue,
                                         on_gone, w);
    } else {
        const char *type =
            w->accept.protobuf ? PROTOBUF_MEDIA_TYPE ";stream=watch" : "application/json";
        watch_gzip_start(w, q);
        w->stream = httpd_stream_start(api_answered(&q->pub, 200), 200, type, queue, on_gone, w);
    }
    w->audit = q->audit;
    q->audit = NULL;
    request_done(q);
}

/* The watch begins behind a revision that the client knows. */
static void watch_since(struct server_request *q)
{
    struct watch_request *r = q->state;
    struct watch *w = r->w;
    w->base.since = r->options.revision;
    if (!watch_enlist(q))
        return;
    watch_start_stream(q, w, QUEUE_BYTES);
    cleanup_error struct error *err = NULL;
    bool ok = cache_watch(w->cache, &w->base, &err);
    struct watches *all = w->watches;
    if (!ok) {
        watch_write_error(w, err);
        atomic_store(&w->gone, true);
    }
    atomic_store(&w->ready, true);
    if (!ok)
        watch_wake_keeper(all);
}

static void from_now_ready(void *userdata, const struct error *failed)
{
    struct server_request *q = userdata;
    if (!read_may_go_on(q, failed))
        return;
    if (q->pub.resource->conversion)
        watch_converted(q, true);
    else
        request_to_worker(q, watch_from_now);
}

static bool prepare_watch(struct server_request *q, struct watch_request *r, struct error **err)
{
    struct api_request *req = &q->pub;
    struct watch *w = r->w;
    w->base.deliver = watch_deliver;
    w->base.reset = watch_reset;
    w->watches = q->server->watches;
    w->resource = resource_hold(req->resource);
    w->accept = req->accept;
    w->is_websocket = httpd_wants_websocket(req->http);
    w->accept.protobuf &= !w->is_websocket;
    w->cache = storage_cache(req->storage, req->resource);
    if (!w->cache) {
        api_error_method_not_allowed(err);
        return false;
    }
    if (!table_parse_include(httpd_query(req->http, "includeObject"), &w->include)) {
        api_error_bad_request(err, "includeObject: Unsupported value: supported values: "
                                   "\"Metadata\", \"None\", \"Object\"");
        return false;
    }
    if (!list_options_parse(req->http, true, &r->options, err))
        return false;
    w->bookmarks = r->options.bookmarks;
    if (!filter_of_request(req, &w->filter, err))
        return false;
    w->filter.ns = w->ns = mem_strdup(w->filter.ns); /* it outlives the request */
    w->base.selection = filter_selection(&w->filter);
    if (w->is_websocket && !(w->share = relays_take_stream(req, err)))
        return false;
    return cache_require_loaded(w->cache, err);
}

void serve_watch(struct server_request *q)
{
    struct watch_request *r = mem_alloc(sizeof *r);
    r->w = mem_alloc(sizeof *r->w);
    r->w->filter.ns = "";
    q->state = r;
    q->state_free = watch_request_free;
    cleanup_error struct error *err = NULL;
    if (!prepare_watch(q, r, &err)) {
        reply_error_done(q, err);
        return;
    }
    const struct list_options *o = &r->options;
    if (faults_are_on)
        faulty_watch_attach(r->w, &q->pub, o);
    if (o->has_revision && o->revision && !o->has_initial_events) {
        if (q->pub.resource->conversion) {
            watch_converted(q, false);
            return;
        }
        if (httpd_wants_websocket(q->pub.http)) /* takes a thread that may wait */
            request_to_worker(q, watch_since);
        else
            watch_since(q);
        return;
    }
    if (!o->has_revision)
        storage_consistent(q->pub.storage, from_now_ready, q);
    else
        storage_wait_revision(q->pub.storage, o->revision, from_now_ready, q);
}
