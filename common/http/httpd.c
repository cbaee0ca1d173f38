/* The HTTP server's start, stop and I/O threads. The first thread accepts, and connections are
 * dealt out in turn; each stays with its thread's edge-triggered epoll. While a handler or an
 * upgrade has a connection, its events are only noted in `missed`, to be acted on when it is handed
 * back. */
#include "common/http/httpd.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/http/httpd_http2.h"
#include "common/base/accept.h"
#include "common/base/mem.h"
#include "common/base/tcp.h"
#include "common/base/timefmt.h"
#include "common/tls/tls_policy.h"

#define CONNECTION_LIMIT 65536U
#define ACCEPTS_MAX      64    /* at one go */
#define SWEEP_MS         TCP_CHECK_PERIOD_MS /* how often silent clients are looked for, at least */
#define GREETING_MS      10000 /* for the handshake */
#define READ_SECONDS     60    /* for a request, unless the options say otherwise */
#define LEAVE_MS         2000  /* until the client has gone too */
#define READ_REST_MS     (4 * 3600 * 1000) /* the same after a stream, whose reader may pause */
#define LAST_ANSWERS_MS  2000  /* a stop waits that long for clients to take their answers */

static _Thread_local struct httpd_loop *own_loop; /* the I/O thread's */

bool httpd_on_thread_of(const struct httpd_connection *c)
{
    return own_loop == c->loop;
}

/* --- who has to be looked at --- */

static void wake(struct httpd_loop *l)
{
    eventfd_write(l->wake, 1);
}

void httpd_look(struct httpd_connection *c)
{
    struct httpd_loop *l = c->loop;
    pthread_mutex_lock(&l->mutex);
    if (!c->queued) {
        c->queued = true;
        c->next_queued = l->queue;
        l->queue = c;
    }
    bool asleep = !l->awake && l != own_loop;
    l->awake |= asleep;
    pthread_mutex_unlock(&l->mutex);
    if (asleep)
        wake(l);
}

void httpd_hand_back(struct httpd_connection *c, enum httpd_phase phase, bool look)
{
    pthread_mutex_lock(&c->mutex);
    c->phase = phase;
    if (look || c->missed)
        httpd_look(c);
    pthread_mutex_unlock(&c->mutex);
}

static bool is_ours(const struct httpd_connection *c)
{
    return c->phase != HTTPD_HANDED && c->phase != HTTPD_UPGRADED;
}

static bool set_events(struct httpd_connection *c, int operation)
{
    uint32_t output = c->blocked || !c->is_plain_unix ? EPOLLOUT : 0;
    struct epoll_event event = {.events = EPOLLIN | output | EPOLLRDHUP | EPOLLET, .data.ptr = c};
    return epoll_ctl(c->loop->epoll, operation, c->fd, &event) == 0;
}

/* TCP reports room only after it had none. A Unix socket does so whenever its peer has read, which
 * would wake the I/O thread once more for every response. */
bool httpd_set_blocked(struct httpd_connection *c, bool blocked)
{
    bool has_changed = c->blocked != blocked;
    c->blocked = blocked;
    return !has_changed || !c->is_plain_unix || c->is_upgraded || set_events(c, EPOLL_CTL_MOD);
}

static void adopt(struct httpd_loop *l, struct httpd_connection *c)
{
    c->next = l->connections;
    if (c->next)
        c->next->link = &c->next;
    c->link = &l->connections;
    l->connections = c;
    httpd_budget_note_growth(l, HTTPD_CONNECTION_BYTES);
    if (atomic_load(&l->server->stopping) || !set_events(c, EPOLL_CTL_ADD))
        httpd_close(c);
}

static void look_at(struct httpd_loop *l, struct httpd_connection *c, uint32_t events)
{
    if (!c->link)
        adopt(l, c);
    pthread_mutex_lock(&c->mutex);
    bool ours = is_ours(c);
    if (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR))
        httpd_note_abandoned(&c->http1.response);
    events |= c->missed;
    c->missed = ours ? 0 : events;
    pthread_mutex_unlock(&c->mutex);
    if (c->http1.response.upload)
        http1_read_upload(c, events);
    if (ours && c->phase != HTTPD_CLOSED)
        httpd_step(c, events);
    httpd_budget_enforce(l);
}

static void look_at_queue(struct httpd_loop *l)
{
    pthread_mutex_lock(&l->mutex);
    struct httpd_connection *newest = l->queue, *oldest = NULL;
    l->queue = NULL;
    while (newest) { /* who came first is first */
        struct httpd_connection *c = newest;
        newest = c->next_queued;
        c->next_queued = oldest;
        oldest = c;
    }
    pthread_mutex_unlock(&l->mutex);
    while (oldest) {
        struct httpd_connection *c = oldest;
        oldest = c->next_queued;
        pthread_mutex_lock(&l->mutex);
        c->queued = false;
        pthread_mutex_unlock(&l->mutex);
        look_at(l, c, 0);
    }
}

/* Those that are closed, unless they are queued once more. */
static void free_closed_connections(struct httpd_loop *l)
{
    struct httpd_connection **link = &l->closed, *c;
    while ((c = *link)) {
        pthread_mutex_lock(&l->mutex);
        bool queued = c->queued;
        pthread_mutex_unlock(&l->mutex);
        if (queued) {
            link = &c->next;
            continue;
        }
        *link = c->next;
        atomic_fetch_sub(&l->server->connection_count, 1);
        httpd_connection_free(c);
    }
}

/* --- clients that are silent for too long, and the end --- */

bool httpd_read_timed_out(const struct httpd *h, int64_t elapsed_ms)
{
    return elapsed_ms > (int64_t)h->options.read_timeout_seconds * 1000;
}

bool httpd_idle_timed_out(const struct httpd *h, int64_t elapsed_ms)
{
    int64_t limit_ms = (int64_t)h->options.idle_timeout_seconds * 1000;
    return limit_ms && elapsed_ms > limit_ms;
}

static bool is_late(const struct httpd_connection *c, int64_t now)
{
    int64_t silent_ms = now - c->active_ms;
    const struct httpd *h = c->loop->server;
    if (c->has_streamed && (c->blocked || c->phase == HTTPD_LEAVING) && silent_ms <= READ_REST_MS)
        return false;
    switch (c->phase) {
    case HTTPD_HANDSHAKE:
        return silent_ms > GREETING_MS;
    case HTTPD_LEAVING:
        return silent_ms > LEAVE_MS;
    case HTTPD_HTTP2:
        return !c->http2->exchange_count && httpd_idle_timed_out(h, silent_ms);
    case HTTPD_READING:
        if (c->http1.request)
            return httpd_read_timed_out(h, silent_ms);
        /* fall through */
    case HTTPD_SENDING:
        return httpd_idle_timed_out(h, silent_ms);
    default:
        return false;
    }
}

/* When the server ends, only answers that are being sent may go on, for a while. */
static bool must_end(const struct httpd_connection *c, int64_t now)
{
    const struct httpd *h = c->loop->server;
    bool sending = c->phase == HTTPD_SENDING || (c->http2 && c->http2->exchange_count);
    return atomic_load(&h->ending) &&
           (!sending || now - atomic_load(&h->ending_ms) > LAST_ANSWERS_MS);
}

static void close_late_among(struct httpd_connection *first, int64_t now)
{
    for (struct httpd_connection *c = first, *next; c; c = next) {
        next = c->next;
        if (c->http2)
            http2_close_late_exchanges(c->http2, now);
        pthread_mutex_lock(&c->mutex);
        bool end = is_ours(c) && must_end(c, now), late = is_ours(c) && is_late(c, now);
        pthread_mutex_unlock(&c->mutex);
        if (end)
            httpd_close(c);
        else if (late)
            httpd_close_late(c);
        else
            tcp_abort_if_vanished(c->fd);
    }
}

static void close_late_connections(struct httpd_loop *l)
{
    int64_t now = time_monotonic_ms();
    if (now - l->swept_ms < l->server->sweep_ms && !atomic_load(&l->server->ending))
        return;
    l->swept_ms = now;
    atomic_store(&l->growth_left, 0); /* grace periods may have ended */
    close_late_among(l->connections, now);
}

/* --- new clients --- */

static bool listen_for_events(struct httpd_loop *l)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = l->server};
    return epoll_ctl(l->epoll, EPOLL_CTL_ADD, l->server->listener, &event) == 0;
}

/* False: none can be taken now, and the backlog must wait. */
static bool accept_clients(struct httpd *h)
{
    for (int i = 0; i < ACCEPTS_MAX; i++) {
        struct sockaddr_storage from;
        socklen_t len = sizeof from;
        if (atomic_load(&h->connection_count) >= CONNECTION_LIMIT)
            return false;
        int fd = accept_client(h->listener, (struct sockaddr *)&from, &len);
        if (fd < 0)
            return fd == ACCEPT_NONE;
        httpd_add_connection(h, fd, (struct sockaddr *)&from, len);
    }
    return true;
}

void httpd_add_connection(struct httpd *h, int fd, const struct sockaddr *from, socklen_t from_len)
{
    struct httpd_loop *l = &h->loops[atomic_fetch_add(&h->next_loop, 1) % h->loop_count];
    struct httpd_connection *c =
        atomic_load(&h->stopping) ? NULL : httpd_connection_new(l, fd, from_len ? from : NULL);
    if (!c) {
        close(fd);
        return;
    }
    atomic_fetch_add(&h->connection_count, 1);
    httpd_look(c);
}

/* --- I/O threads --- */

/* How long there is nothing to do, in ms; -1: until somebody wakes us. */
static int may_sleep(struct httpd_loop *l, bool deaf)
{
    pthread_mutex_lock(&l->mutex);
    bool work = l->queue != NULL;
    l->awake = work;
    pthread_mutex_unlock(&l->mutex);
    return work                                      ? 0
           : atomic_load(&l->server->ending) || deaf ? ACCEPT_PAUSE_MS
           : l->connections                          ? l->server->sweep_ms
                                                     : -1;
}

static void *serve_connections(void *arg)
{
    struct httpd_loop *l = own_loop = arg;
    struct httpd *h = l->server;
    bool first = l == h->loops, deaf = false;
    pthread_setname_np(pthread_self(), "httpd");
    while (!atomic_load(&h->ending) || l->connections) {
        struct epoll_event events[64];
        int n = epoll_wait(l->epoll, events, ARRAY_LEN(events), may_sleep(l, deaf));
        pthread_mutex_lock(&l->mutex);
        l->awake = true;
        pthread_mutex_unlock(&l->mutex);
        if (deaf && h->listener >= 0)
            deaf = !listen_for_events(l);
        for (int i = 0; i < n; i++) {
            if (events[i].data.ptr == h && h->listener >= 0 && !accept_clients(h)) {
                epoll_ctl(l->epoll, EPOLL_CTL_DEL, h->listener, NULL);
                deaf = true;
            } else if (events[i].data.ptr && events[i].data.ptr != h) {
                look_at(l, events[i].data.ptr, events[i].events);
            }
        }
        if (first && h->listener >= 0 && atomic_load(&h->stopping)) {
            close(h->listener);
            h->listener = -1;
        }
        look_at_queue(l);
        close_late_connections(l);
        httpd_budget_enforce(l);
        free_closed_connections(l);
    }
    look_at_queue(l); /* who came just now is closed at once */
    free_closed_connections(l);
    return NULL;
}

/* --- start and stop --- */

/* Reads them once, so that what is wrong is said at the start. */
static bool load_credentials(struct httpd *h, struct error **err)
{
    const struct httpd_options *o = &h->options;
    cleanup_free char *priorities = tls_policy_priorities(err);
    if (!priorities)
        return false;
    h->files = tls_files_new(&(struct tls_files_options){.cert_file = o->cert_file,
                                                         .key_file = o->key_file,
                                                         .ca_file = o->client_ca_file,
                                                         .proxy_ca_file = o->proxy_ca_file,
                                                         .crl_file = o->client_crl_file,
                                                         .system_trust = o->require_client_cert,
                                                         .priorities = priorities});
    struct tls_credentials *c = tls_files_read(h->files, err);
    tls_credentials_release(c);
    return c != NULL;
}

static void httpd_free(struct httpd *h)
{
    for (unsigned i = 0; i < h->loop_count; i++) {
        struct httpd_loop *l = &h->loops[i];
        close(l->epoll);
        close(l->wake);
        free(l->plain);
        free(l->cipher);
        pthread_mutex_destroy(&l->mutex);
    }
    if (h->listener >= 0)
        close(h->listener);
    tls_files_free(h->files);
    pthread_cond_destroy(&h->idle);
    pthread_mutex_destroy(&h->mutex);
    free(h);
}

static bool start_loop(struct httpd *h, struct error **err)
{
    struct httpd_loop *l = &h->loops[h->loop_count];
    l->server = h;
    l->epoll = epoll_create1(EPOLL_CLOEXEC);
    l->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    /* Edge-triggered: each write tells, and nobody has to read. */
    struct epoll_event event = {.events = EPOLLIN | EPOLLET};
    int rc = l->epoll < 0 || l->wake < 0 || epoll_ctl(l->epoll, EPOLL_CTL_ADD, l->wake, &event)
                 ? errno
                 : 0;
    l->plain = mem_alloc(HTTPD_RECORD);
    l->cipher = mem_alloc(HTTPD_CIPHER);
    pthread_mutex_init(&l->mutex, NULL);
    h->loop_count++;
    if (!rc && (rc = pthread_create(&l->thread, NULL, serve_connections, l)))
        l->thread = 0;
    if (rc)
        error_set_errno(err, rc, "start an I/O thread");
    return !rc;
}

struct httpd *httpd_start(const struct httpd_options *o, struct error **err)
{
    struct httpd *h = mem_alloc(sizeof *h);
    h->options = *o;
    if (!o->read_timeout_seconds)
        h->options.read_timeout_seconds = READ_SECONDS;
    if (!o->memory_budget)
        h->options.memory_budget = (size_t)HTTPD_DEFAULT_BUDGET_MIB << 20;
    unsigned tenth_ms = h->options.read_timeout_seconds * 100;
    h->sweep_ms = tenth_ms < SWEEP_MS ? (int)tenth_ms : SWEEP_MS;
    h->asks_certificate = o->client_ca_file || o->proxy_ca_file || o->require_client_cert;
    h->listener = -1;
    pthread_mutex_init(&h->mutex, NULL);
    pthread_cond_init(&h->idle, NULL);
    if ((o->cert_file && !load_credentials(h, err)) ||
        (o->address && (h->listener = httpd_listen(o->address, &h->port, err)) < 0)) {
        httpd_free(h);
        return NULL;
    }
    unsigned wanted = o->threads < 1 ? 1 : o->threads;
    bool ok = true;
    while (ok && h->loop_count < wanted && h->loop_count < HTTPD_MAX_LOOPS)
        ok = start_loop(h, err);
    /* Clients are given to any of the threads: they come when all are there. */
    if (ok && h->listener >= 0 && !listen_for_events(&h->loops[0])) {
        error_set_errno(err, errno, "wait for clients");
        ok = false;
    }
    if (!ok) {
        httpd_stop(h);
        return NULL;
    }
    /* What was pointed to is the caller's. */
    h->options.address = h->options.cert_file = h->options.key_file = h->options.client_ca_file =
        h->options.proxy_ca_file = h->options.client_crl_file = NULL;
    return h;
}

int httpd_port(const struct httpd *h)
{
    return h->port;
}

void httpd_answered(struct httpd *h)
{
    if (atomic_fetch_sub(&h->unanswered, 1) != 1 || !atomic_load(&h->stopping))
        return;
    pthread_mutex_lock(&h->mutex);
    pthread_cond_broadcast(&h->idle);
    pthread_mutex_unlock(&h->mutex);
}

static void wake_all(struct httpd *h)
{
    for (unsigned i = 0; i < h->loop_count; i++)
        wake(&h->loops[i]);
}

void httpd_stop(struct httpd *h)
{
    if (!h)
        return;
    atomic_store(&h->stopping, true);
    wake_all(h);
    pthread_mutex_lock(&h->mutex);
    while (atomic_load(&h->unanswered))
        pthread_cond_wait(&h->idle, &h->mutex);
    pthread_mutex_unlock(&h->mutex);
    atomic_store(&h->ending_ms, time_monotonic_ms());
    atomic_store(&h->ending, true);
    wake_all(h);
    httpd_upgrades_stop(h);
    for (unsigned i = 0; i < h->loop_count; i++)
        if (h->loops[i].thread)
            pthread_join(h->loops[i].thread, NULL);
    httpd_free(h);
}
