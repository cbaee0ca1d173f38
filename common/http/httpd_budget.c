/* Bounds the memory of unfinished requests, unread responses and unauthenticated connections.
 * Each I/O thread adds up what its connections hold whenever they may have grown by a few
 * megabytes. Above the budget it drops the holders with the largest product of size and waiting
 * time, so small and quick requests are served whatever others do. New connections, and responses
 * that are being read, normally finish by themselves and are only dropped at twice the budget. */
#include <sys/eventfd.h>
#include <sys/param.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/timefmt.h"
#include "common/http/httpd_http2.h"

enum {
    GROWTH_PER_COUNT = 2 << 20,
    GROWTH_PER_VISIT = 256,     /* more of it, so that many idle watches are counted less often */
    SMALL_REQUEST = 16 << 10,   /* never refused once it is complete */
    GRACE_MS = 2000,            /* before a client counts as slow */
    READER_BYTES_PER_MS = 1000, /* a client that reads more slowly falls behind */
    SHARED_DIVISOR = 16,        /* of a body that the cache holds anyway, or that is compressed */
    RESPONSE_SHARE = 4, /* a response counts as at most this part, so that any size can be sent */
    WARNING_PERIOD_MS = 10000,
};

struct holder {
    struct httpd_connection *connection;
    struct http2_exchange *exchange; /* NULL for HTTP/1.1, or for the connection itself */
    struct httpd_request *request;   /* if that is what holds the memory */
    size_t bytes;
    int64_t waited_ms;
    bool in_grace;
};

struct census {
    struct holder *holders;
    size_t count, capacity, visited;
    size_t bytes, slow_bytes; /* of all holders, and of those that are not in their grace period */
    size_t budget;
    int64_t now_ms;
};

void httpd_budget_note_growth(struct httpd_loop *l, size_t bytes)
{
    long long left = atomic_fetch_sub(&l->growth_left, (long long)bytes);
    if (left > 0 && left <= (long long)bytes)
        eventfd_write(l->wake, 1);
}

void httpd_note_authenticated(struct httpd_request *r)
{
    atomic_store_explicit(&r->connection->is_authenticated, true, memory_order_relaxed);
}

size_t httpd_request_bytes(const struct httpd_request *r)
{
    size_t upload = !r->upload             ? 0
                    : r->connection->http2 ? HTTP2_WINDOW_BYTES
                                           : 2 * HTTP1_UPLOAD_BYTES;
    return HTTPD_REQUEST_BYTES + r->text.cap + r->header_count * sizeof *r->headers + r->body_cap +
           upload;
}

bool httpd_budget_charge(struct httpd_request *r)
{
    struct httpd *h = r->connection->loop->server;
    size_t bytes = httpd_request_bytes(r);
    if (bytes <= SMALL_REQUEST || h->options.trusts_clients)
        return true;
    r->charged = bytes;
    return atomic_fetch_add(&h->handled_bytes, bytes) < h->options.memory_budget;
}

/* --- counting --- */

static void add_holder(struct census *census, struct holder holder)
{
    ARRAY_RESERVE(census->holders, census->count, census->capacity);
    census->holders[census->count++] = holder;
    census->bytes += holder.bytes;
    census->slow_bytes += holder.in_grace ? 0 : holder.bytes;
}

static void count_request(struct census *census, struct httpd_request *r, struct http2_exchange *x)
{
    int64_t began_ms = x ? x->active_ms : r->connection->active_ms;
    size_t bytes = httpd_request_bytes(r) + (x ? x->cookies.cap + x->authority.cap : 0);
    add_holder(census,
               (struct holder){r->connection, x, r, bytes, census->now_ms - began_ms, false});
}

/* Returns for how long the client has been reading too slowly. */
static int64_t update_lag(struct httpd_reader *reader, uint64_t sent, int64_t now_ms)
{
    int64_t earned_ms = (int64_t)((sent - reader->sent) / READER_BYTES_PER_MS);
    reader->kept_up_ms = reader->kept_up_ms ? MIN(reader->kept_up_ms + earned_ms, now_ms) : now_ms;
    reader->sent = sent;
    return now_ms - reader->kept_up_ms;
}

static void count_response(struct census *census, struct httpd_response *response,
                           struct http2_exchange *x)
{
    struct holder holder = {.connection = response->connection, .exchange = x};
    struct httpd_stream *stream = response->stream;
    struct httpd_body *body = &response->body;
    if (stream) {
        pthread_mutex_lock(&stream->mutex);
        holder.bytes = stream->queued;
        if (holder.bytes)
            holder.waited_ms = update_lag(&stream->reader, stream->sent, census->now_ms);
        pthread_mutex_unlock(&stream->mutex);
    } else {
        holder.bytes = HTTPD_REQUEST_BYTES + (size_t)body->len;
        holder.waited_ms = update_lag(&body->reader, body->sent, census->now_ms);
    }
    holder.in_grace = holder.waited_ms < GRACE_MS;
    if (holder.in_grace && stream)
        return; /* all watchers share the same events */
    if (holder.in_grace && body->release != free)
        holder.bytes /= SHARED_DIVISOR;
    holder.bytes = MIN(holder.bytes, census->budget / RESPONSE_SHARE);
    add_holder(census, holder);
}

static void count_exchanges(struct census *census, const struct http2_session *session)
{
    for (struct http2_exchange *x = LIST_FIRST(&session->exchanges); x;
         x = LIST_NEXT(x, in_session)) {
        census->visited++;
        if (x->request)
            count_request(census, x->request, x);
        else if (x->state == EXCHANGE_SENDING)
            count_response(census, &x->response, x);
    }
}

static void count_connection(struct census *census, struct httpd_connection *c)
{
    pthread_mutex_lock(&c->mutex);
    enum httpd_phase phase = c->phase;
    pthread_mutex_unlock(&c->mutex);
    census->visited++;
    if (phase == HTTPD_HANDED || phase == HTTPD_UPGRADED || phase == HTTPD_ABANDONED ||
        (c->loop->server->options.trusts_clients && phase != HTTPD_HANDSHAKE))
        return;
    if (c->tls && !c->peer.cn && !atomic_load(&c->is_authenticated) && phase != HTTPD_STREAMING) {
        int64_t age_ms = census->now_ms - c->opened_ms;
        size_t bytes = (size_t)HTTPD_CONNECTION_BYTES * (c->http2 ? 2 : 1) + c->handshake_bytes;
        add_holder(census, (struct holder){c, NULL, NULL, bytes, age_ms, age_ms < GRACE_MS});
    }
    if (phase == HTTPD_HTTP2)
        count_exchanges(census, c->http2);
    else if (phase == HTTPD_READING && c->http1.request)
        count_request(census, c->http1.request, NULL);
    else if (phase == HTTPD_SENDING || phase == HTTPD_STREAMING)
        count_response(census, &c->http1.response, NULL);
}

/* --- dropping --- */

static int costliest_first(const void *a, const void *b)
{
    const struct holder *x = a, *y = b;
    int64_t cost_x = (int64_t)x->bytes * (x->waited_ms + 1);
    int64_t cost_y = (int64_t)y->bytes * (y->waited_ms + 1);
    return (cost_x < cost_y) - (cost_x > cost_y);
}

static void drop(const struct holder *holder)
{
    struct httpd_connection *c = holder->connection;
    if (c->fd < 0)
        return; /* it has been dropped with its connection */
    if (holder->request && holder->request->body && (!holder->exchange || holder->exchange->id)) {
        httpd_request_drop_body(holder->request);
        holder->request->refusal = 429;
        if (holder->exchange) /* an HTTP/1.1 client listens only when it has sent the rest */
            http2_hand_over(holder->exchange);
    } else if (holder->exchange) {
        http2_exchange_close(holder->exchange);
        httpd_look(c);
    } else {
        httpd_close(c);
    }
}

static void drop_above(struct httpd_loop *l, struct census *census, size_t limit)
{
    if (census->slow_bytes <= limit && census->bytes <= 2 * limit)
        return;
    array_sort(census->holders, census->count, sizeof *census->holders, costliest_first);
    for (size_t i = 0; i < census->count; i++) {
        const struct holder *holder = &census->holders[i];
        if (census->bytes <= 2 * limit && (holder->in_grace || census->slow_bytes <= limit))
            continue;
        if (census->now_ms - l->warned_ms > WARNING_PERIOD_MS) {
            l->warned_ms = census->now_ms;
            log_warn("The memory budget for clients is used up; dropping the slowest requests",
                     "client", holder->connection->peer.address);
        }
        drop(holder);
        census->bytes -= holder->bytes;
        census->slow_bytes -= holder->in_grace ? 0 : holder->bytes;
    }
}

/* A thread may use what the others leave, and always its equal share. A thread that has more than
 * its share is asked to count again when this one needs the memory. */
static size_t claim_share(struct httpd_loop *l, size_t wanted)
{
    struct httpd *h = l->server;
    size_t handled = atomic_load(&h->handled_bytes), others = 0;
    size_t budget = h->options.memory_budget - MIN(handled, h->options.memory_budget / 2);
    size_t share = budget / h->loop_count;
    for (unsigned i = 0; i < h->loop_count; i++)
        others += &h->loops[i] == l ? 0 : atomic_load(&h->loops[i].claimed_bytes);
    size_t limit = MAX(share, budget - MIN(others, budget)), claimed = MIN(wanted, limit);
    atomic_store(&l->claimed_bytes, claimed);
    for (unsigned i = 0; i < h->loop_count && others + claimed > budget; i++)
        if (&h->loops[i] != l && atomic_load(&h->loops[i].claimed_bytes) > share)
            httpd_budget_note_growth(&h->loops[i], budget);
    return limit;
}

void httpd_budget_enforce(struct httpd_loop *l)
{
    if (!l->connections) {
        atomic_store(&l->claimed_bytes, 0);
        return;
    }
    if (!httpd_budget_is_due(l))
        return;
    struct census census = {.budget = l->server->options.memory_budget,
                            .now_ms = time_monotonic_ms()};
    atomic_store(&l->growth_left, (long long)MIN((size_t)GROWTH_PER_COUNT, census.budget / 8));
    for (struct httpd_connection *c = l->connections; c; c = c->next)
        count_connection(&census, c);
    atomic_fetch_add(&l->growth_left, (long long)census.visited * GROWTH_PER_VISIT);
    drop_above(l, &census, claim_share(l, MAX(census.slow_bytes, census.bytes / 2)));
    free(census.holders);
}
