/* A relayed request has two parts. Its handler runs on a worker, because it reads the store and may
 * call admission webhooks. What the handler leaves in api_request.relay then runs on a fiber, which
 * waits for the backend and the client without a thread or a seat of flow control. The fiber is
 * cancelled when the client leaves or the server stops. */
#include "apiserver/server/relays.h"
#include <sys/param.h>
#include <sys/resource.h>
#include "apiserver/server/shares.h"
#include "common/base/fiber.h"
#include "common/base/fnv.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/http/httpd_waiting.h"

enum {
    /* A stream has up to two fibers with two mappings each, of the 65,530 that Linux allows. */
    STREAMS_MAX = 10000,
    STREAMS_PER_100_DESCRIPTORS = 40, /* each has two, and a fifth is left for everything else */
    WORKERS = 8,
    STOP_GRACE_MS = 3000,
};

struct relay {
    struct fiber *fiber;
    LIST_ENTRY(relay) link;
};

static struct shared_limit streams = SHARED_LIMIT("open streams", STREAMS_MAX);
static struct shared_limit bodies = SHARED_LIMIT("large proxied requests", 0);
static struct workers *pool;

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t ended;
    LIST_HEAD(relay_list, relay) running;
    size_t count; /* includes those whose fiber has not run yet */
    bool is_cancelled;
} relays = {.mutex = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER};

void relays_start(int64_t body_bytes)
{
    struct rlimit files;
    /* httpd_listen() raises the soft limit to the hard one. */
    if (getrlimit(RLIMIT_NOFILE, &files) == 0)
        streams.total =
            (int64_t)MIN(files.rlim_max / 100 * STREAMS_PER_100_DESCRIPTORS, (rlim_t)STREAMS_MAX);
    bodies.total = body_bytes;
    pool = workers_start(WORKERS);
}

struct share *relays_take_stream(const struct api_request *req, struct error **err)
{
    return share_take(&streams, req, 1, err);
}

static bool take_shares(struct server_request *q, struct error **err)
{
    q->stream_share = relays_take_stream(&q->pub, err);
    size_t bytes = q->stream_share ? httpd_leave_budget(q->pub.http) : 0;
    if (bytes)
        q->body_share = share_take(&bodies, &q->pub, (int64_t)bytes, err);
    return q->stream_share && (!bytes || q->body_share);
}

void relay_admit(struct server_request *q, void (*prepare)(struct server_request *))
{
    cleanup_error struct error *err = NULL;
    if (!take_shares(q, &err)) {
        q->terminated = true;
        reply_error_done(q, err);
        return;
    }
    q->work = prepare;
    uint64_t lane = text_hash(text_hash(FNV64_START, q->pub.user.name), q->pub.info.ns);
    if (!workers_add_to_lane(pool, q, (unsigned)lane))
        reply_too_many_done(q);
}

static void cancel_fiber(void *fiber)
{
    fiber_cancel(fiber);
}

static void add_to_count(int change)
{
    pthread_mutex_lock(&relays.mutex);
    relays.count += (size_t)change;
    pthread_cond_signal(&relays.ended);
    pthread_mutex_unlock(&relays.mutex);
}

static void run_relay(void *request)
{
    struct server_request *q = request;
    struct relay self = {.fiber = fiber_current()};
    pthread_mutex_lock(&relays.mutex);
    LIST_INSERT_HEAD(&relays.running, &self, link);
    if (relays.is_cancelled)
        fiber_cancel(self.fiber);
    pthread_mutex_unlock(&relays.mutex);

    httpd_on_abandoned(q->pub.http, cancel_fiber, self.fiber);
    q->pub.relay.run(&q->pub, q->pub.relay.data);
    request_done(q);

    pthread_mutex_lock(&relays.mutex);
    LIST_REMOVE(&self, link);
    pthread_mutex_unlock(&relays.mutex);
    add_to_count(-1);
}

void relay_or_finish(struct server_request *q)
{
    if (!q->pub.relay.run) {
        request_done(q);
        return;
    }
    request_leave_seats(q);
    add_to_count(1);
    if (fiber_start(run_relay, q))
        return;
    reply_too_many_done(q);
    add_to_count(-1);
}

/* --- stopping --- */

static void cancel_relays(void)
{
    pthread_mutex_lock(&relays.mutex);
    relays.is_cancelled = true;
    for (struct relay *r = LIST_FIRST(&relays.running); r; r = LIST_NEXT(r, link))
        fiber_cancel(r->fiber);
    pthread_mutex_unlock(&relays.mutex);
}

static void cancel_after_grace(void *unused)
{
    (void)unused;
    fiber_poll(NULL, 0, time_monotonic_ms() + STOP_GRACE_MS);
    cancel_relays();
}

void relays_begin_stop(void)
{
    if (!fiber_start(cancel_after_grace, NULL))
        cancel_relays();
}

void relays_stop(void)
{
    workers_stop(pool);
    cancel_relays();
    pthread_mutex_lock(&relays.mutex);
    while (relays.count)
        pthread_cond_wait(&relays.ended, &relays.mutex);
    pthread_mutex_unlock(&relays.mutex);
}
