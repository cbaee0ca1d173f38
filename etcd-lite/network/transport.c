/* Makes and accepts connections between members: name lookup, TCP, TLS (tls_pump.c), the greeting,
 * and one byte that accepts or refuses it, all under one timeout. After that the stream is its
 * user's. A handshake finishes once, but is freed only when libuv's last callback for it has
 * come. */
#include "etcd-lite/network/transport.h"
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/base/accept.h"
#include "common/base/backoff.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/network/peer_locations.h"
#include "etcd-lite/network/tls_pump.h"

#define GREETING_MAGIC 0x31504b53u /* "SKP1" */
#define HANDSHAKE_MS   5000 /* at least; see handshake_timeout() */
#define HANDSHAKE_MAX  8    /* times as long, for members that keep missing it */
#define MAX_PENDING    64 /* connections that have not said who they are */
#define DISCOVERY_MS   2000 /* between two rounds of greetings to the discovery file's URLs */
#define DISCOVERY_MAX  16

/* All integers little-endian; the URL follows. */
struct greeting {
    uint32_t magic;
    uint16_t kind;
    uint16_t url_len;
    uint64_t cluster_id, from, to;
};
#define GREETING_OK 'Y' /* else a transport_refusal */
/* Behind the URL, and a NUL where it ends for who does not know of them. */
struct greeting_data {
    uint64_t ours, yours; /* ids of data; 0: not known */
};

struct handshake {
    struct handshake *next, **link;
    struct transport *t;
    bool incoming, finished, written;
    enum connection_kind kind;
    uint64_t peer, began_ms;
    struct url url;
    char url_text[URL_MAX];
    uv_getaddrinfo_t lookup;
    uv_poll_t poll;
    uv_timer_t timer;
    int fd;
    bool lookup_active, poll_active;
    int busy; /* callbacks still to come */
    uv_stream_t *stream;
    uv_write_t write;
    char out[sizeof(struct greeting) + URL_MAX];
    size_t out_len;
    char in[sizeof(struct greeting) + URL_MAX];
    size_t in_len, in_want;
    transport_connected *done;
    void *userdata;
};

struct transport {
    struct transport_options o;
    struct tls_end tls;
    struct url listen;
    char *advertise_url;
    int listen_fd;
    uv_poll_t listener;
    uv_timer_t pause; /* of the listener */
    bool listening, stopped;
    struct handshake *handshakes;
    unsigned n_incoming, attempts;
    unsigned late_handshakes; /* since the last prompt one */
    struct peer_locations locations;
    uint64_t next_discovery_ms;
};

static void free_handle(uv_handle_t *h)
{
    free(h);
}

void transport_close_stream(uv_stream_t *stream)
{
    if (stream && !uv_is_closing((uv_handle_t *)stream))
        uv_close((uv_handle_t *)stream, free_handle);
}

/* --- handshakes --- */
static void release(struct handshake *h)
{
    if (--h->busy > 0 || !h->finished)
        return;
    if (h->link) {
        *h->link = h->next;
        if (h->next)
            h->next->link = h->link;
    }
    free(h);
}

static void on_timer_closed(uv_handle_t *handle)
{
    release(handle->data);
}

static void on_poll_closed(uv_handle_t *handle)
{
    struct handshake *h = handle->data;
    if (h->fd >= 0)
        close(h->fd);
    h->fd = -1;
    release(h);
}

static struct transport_caller caller_of(const struct handshake *h)
{
    struct greeting g;
    memcpy(&g, h->in, sizeof(g));
    return (struct transport_caller){h->kind, g.cluster_id, g.from, g.to, h->in + sizeof(g)};
}

static void on_greeted(void *userdata, uv_stream_t *stream)
{
    (void)userdata;
    transport_close_stream(stream);
}

/* Greets whoever is at our former URL and at those of the discovery file. A member there refuses the
 * connection, which is addressed to nobody, but learns where we are. */
static void greet_discovered(struct transport *t)
{
    cleanup_buf struct buf text = {0};
    if (!t->o.resolve || uv_now(t->o.loop) < t->next_discovery_ms)
        return;
    t->next_discovery_ms = uv_now(t->o.loop) + DISCOVERY_MS;
    const char *listed = t->o.resolve(t->o.userdata, t->o.member_id, t->attempts);
    if (listed)
        transport_connect(t, CONNECTION_RPC, 0, listed, on_greeted, NULL);
    const char *file = t->o.discovery_file;
    char *rest = file && buf_read_file(&text, file, NULL) ? text.data : NULL;
    for (int i = 0; rest && i < DISCOVERY_MAX; i++)
        transport_connect(t, CONNECTION_RPC, 0, strsep(&rest, "\n"), on_greeted, NULL);
}

static void finish_handshake(struct handshake *h, bool ok)
{
    if (h->finished)
        return;
    h->finished = true;
    if (ok && uv_now(h->t->o.loop) - h->began_ms < HANDSHAKE_MS / 2)
        h->t->late_handshakes = 0;
    if (h->incoming)
        h->t->n_incoming--;
    uv_close((uv_handle_t *)&h->timer, on_timer_closed);
    if (h->lookup_active)
        uv_cancel((uv_req_t *)&h->lookup);
    if (h->poll_active)
        uv_close((uv_handle_t *)&h->poll, on_poll_closed);
    uv_stream_t *stream = h->stream;
    h->stream = NULL;
    if (stream) {
        uv_read_stop(stream);
        stream->data = NULL;
    }
    if (stream && (!ok || h->t->stopped)) {
        transport_close_stream(stream);
        stream = NULL;
    }
    if (!h->incoming && !ok && h->peer && !h->t->stopped) {
        peer_locations_failed(&h->t->locations, h->peer, h->url_text);
        greet_discovered(h->t);
    }
    if (!h->incoming) {
        h->done(h->userdata, stream);
    } else if (stream && h->kind == CONNECTION_RPC) {
        h->t->o.on_rpc(h->t->o.userdata, h->peer, stream);
    } else if (stream && h->kind >= CONNECTION_MEMBERS) {
        struct transport_caller caller = caller_of(h);
        h->t->o.on_query(h->t->o.userdata, &caller, stream);
    } else if (stream) {
        h->in[h->in_len] = '\0';
        h->t->o.on_raft(h->t->o.userdata, h->peer, h->in + sizeof(struct greeting), stream);
    }
}

static unsigned handshake_timeout(const struct transport *t)
{
    int64_t first = t->o.handshake_ms > HANDSHAKE_MS ? t->o.handshake_ms : HANDSHAKE_MS;
    return (unsigned)backoff_delay(first, HANDSHAKE_MAX * first, t->late_handshakes);
}

static void on_timeout(uv_timer_t *timer)
{
    struct handshake *h = timer->data;
    h->t->late_handshakes += h->stream != NULL; /* a host that is absent is not slow */
    finish_handshake(h, false);
}

static struct handshake *new_handshake(struct transport *t, bool incoming)
{
    struct handshake *h = mem_alloc(sizeof(*h));
    h->t = t;
    h->incoming = incoming;
    h->fd = -1;
    h->next = t->handshakes;
    if (h->next)
        h->next->link = &h->next;
    h->link = &t->handshakes;
    t->handshakes = h;
    uv_timer_init(t->o.loop, &h->timer);
    h->timer.data = h;
    h->busy = 1;
    h->began_ms = uv_now(t->o.loop);
    uv_timer_start(&h->timer, on_timeout, handshake_timeout(t), 0);
    return h;
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    (void)suggested;
    struct handshake *h = handle->data;
    *buf = h ? uv_buf_init(h->in + h->in_len, (unsigned)(h->in_want - h->in_len))
             : uv_buf_init(NULL, 0);
}

static void answer_greeting(struct handshake *h);

static void on_written(uv_write_t *w, int status)
{
    struct handshake *h = w->data;
    h->written = status == 0;
    if (status != 0)
        finish_handshake(h, false);
    else if (h->incoming)
        finish_handshake(h, h->out[0] == GREETING_OK);
    release(h);
}

static void write_out(struct handshake *h)
{
    uv_buf_t buf = uv_buf_init(h->out, (unsigned)h->out_len);
    h->write.data = h;
    h->busy++;
    if (uv_write(&h->write, h->stream, &buf, 1, on_written) != 0) {
        finish_handshake(h, false);
        release(h);
    }
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    (void)buf;
    struct handshake *h = stream->data;
    if (!h || n == 0)
        return;
    if (n < 0) {
        finish_handshake(h, false);
        return;
    }
    h->in_len += (size_t)n;
    if (h->in_len < h->in_want)
        return;
    if (h->incoming) {
        answer_greeting(h);
        return;
    }
    char answer = h->in[0];
    if (!h->peer && h->kind == CONNECTION_RPC) {
        finish_handshake(h, false);
        return;
    }
    if (answer == REFUSED_OTHER_CLUSTER)
        log_error("A member refuses us: cluster ID mismatch; is its or our data directory another "
                  "cluster's?",
                  "peer", h->url.host, "port", h->url.port);
    else if (answer == REFUSED_OTHER_MEMBER)
        log_error("A member refuses us: its member ID is not the expected one", "peer", h->url.host,
                  "port", h->url.port);
    struct transport *t = h->t;
    uint64_t peer = h->peer;
    finish_handshake(h, answer == GREETING_OK && h->written);
    if (answer == REFUSED_YOUR_DATA && !t->stopped)
        t->o.on_other_data(t->o.userdata, peer, t->o.member_id);
    if (answer == REFUSED_OUR_DATA && !t->stopped)
        t->o.on_other_data(t->o.userdata, peer, peer);
    if (answer != GREETING_OK && t->o.on_refused && !t->stopped)
        t->o.on_refused(t->o.userdata, peer, (enum transport_refusal)answer);
}

/* Does each have the data that the other remembers? */
static char check_data(const struct handshake *h, const struct greeting *g)
{
    const struct transport_options *o = &h->t->o;
    const char *url = h->in + sizeof(*g);
    size_t len = strnlen(url, g->url_len);
    struct greeting_data d;
    if (!o->data_id || g->url_len != len + 1 + sizeof(d))
        return GREETING_OK;
    memcpy(&d, url + len + 1, sizeof(d));
    uint64_t known = o->data_of(o->userdata, g->from);
    bool theirs = known && d.ours != known, ours = d.yours && d.yours != o->data_id;
    if (theirs)
        o->on_other_data(o->userdata, g->from, g->from);
    if (ours)
        o->on_other_data(o->userdata, g->from, o->member_id);
    if (!theirs && !ours)
        o->on_data(o->userdata, g->from, d.ours);
    return (char)(theirs ? REFUSED_YOUR_DATA : ours ? REFUSED_OUR_DATA : GREETING_OK);
}

static void learn_location(struct transport *t, uint64_t member, const char *url)
{
    struct url parsed;
    if (strcmp(url, t->advertise_url) != 0 && url_parse(url, &parsed, NULL) &&
        parsed.tls == t->listen.tls)
        peer_locations_learn(&t->locations, member, url);
}

static void answer_greeting(struct handshake *h)
{
    struct greeting g;
    memcpy(&g, h->in, sizeof(g));
    if (g.magic != GREETING_MAGIC || g.kind < CONNECTION_RAFT || g.kind > CONNECTION_REPLACE ||
        g.url_len >= URL_MAX) {
        finish_handshake(h, false);
        return;
    }
    h->in_want = sizeof(g) + g.url_len;
    if (h->in_len < h->in_want)
        return;
    uv_read_stop(h->stream);
    h->kind = g.kind;
    h->peer = g.from;
    h->out[0] = GREETING_OK;
    h->out_len = 1;
    h->in[h->in_len] = '\0';
    struct transport_caller caller = caller_of(h);
    if (g.kind < CONNECTION_MEMBERS && h->t->o.on_caller)
        h->t->o.on_caller(h->t->o.userdata, &caller);
    if (!h->t->o.on_rpc) {
        finish_handshake(h, false);
        return;
    }
    if (g.kind >= CONNECTION_MEMBERS) {
        write_out(h);
        return;
    }
    if (g.cluster_id == h->t->o.cluster_id)
        learn_location(h->t, g.from, h->in + sizeof(g));
    if (g.cluster_id != h->t->o.cluster_id) {
        log_error("Refusing a member of another cluster: cluster ID mismatch", "url",
                  h->in + sizeof(g));
        h->out[0] = REFUSED_OTHER_CLUSTER;
    } else if (g.to != h->t->o.member_id) {
        h->out[0] = REFUSED_OTHER_MEMBER;
    } else if (h->t->o.is_removed(h->t->o.userdata, g.from)) {
        h->out[0] = (char)REFUSED_REMOVED;
    } else {
        h->out[0] = check_data(h, &g);
    }
    write_out(h);
}

static void on_tls_failed(const char *why)
{
    log_warn("TLS handshake with a member failed", "reason", why);
}

/* The socket is connected: put TLS on it, make it a stream, greet. */
static void start_stream(struct handshake *h, int fd, bool tls)
{
    int one = 1;
    /* ms until a connection is made anew. The kernel acknowledges, however slow the member is. */
    unsigned user_timeout = 5000;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof(one));
    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &user_timeout, sizeof(user_timeout));
    uv_stream_t *stream;
    int rc;
    if (tls) {
        fd = tls_pump_start(h->t->o.loop, &h->t->tls, fd, h->incoming ? NULL : h->url.host,
                            on_tls_failed);
        if (fd < 0) {
            finish_handshake(h, false);
            return;
        }
        stream = mem_alloc(sizeof(uv_pipe_t));
        uv_pipe_init(h->t->o.loop, (uv_pipe_t *)stream, 0);
        rc = uv_pipe_open((uv_pipe_t *)stream, fd);
    } else {
        stream = mem_alloc(sizeof(uv_tcp_t));
        uv_tcp_init(h->t->o.loop, (uv_tcp_t *)stream);
        rc = uv_tcp_open((uv_tcp_t *)stream, fd);
    }
    h->stream = stream;
    stream->data = h;
    if (rc != 0) {
        close(fd);
        finish_handshake(h, false);
        return;
    }
    if (h->incoming) {
        h->in_want = sizeof(struct greeting);
    } else {
        h->in_want = 1;
        size_t url_len = strlen(h->t->advertise_url);
        struct greeting g = {GREETING_MAGIC,     (uint16_t)h->kind, (uint16_t)url_len,
                             h->t->o.cluster_id, h->t->o.member_id, h->peer};
        h->out_len = sizeof(g) + url_len;
        memcpy(h->out + sizeof(g), h->t->advertise_url, url_len);
        if (h->t->o.data_id && h->kind != CONNECTION_MEMBERS) {
            struct greeting_data d = {h->t->o.data_id, h->t->o.data_of(h->t->o.userdata, h->peer)};
            h->out[h->out_len++] = '\0';
            memcpy(h->out + h->out_len, &d, sizeof(d));
            h->out_len += sizeof(d);
        }
        g.url_len = (uint16_t)(h->out_len - sizeof(g));
        memcpy(h->out, &g, sizeof(g));
        write_out(h);
    }
    if (!h->finished && uv_read_start(stream, on_alloc, on_read) != 0)
        finish_handshake(h, false);
}

/* --- connecting --- */
static void on_connected(uv_poll_t *poll, int status, int events)
{
    (void)events;
    struct handshake *h = poll->data;
    if (h->finished)
        return;
    int error = 0;
    socklen_t len = sizeof(error);
    if (status < 0 || getsockopt(h->fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0 || error) {
        finish_handshake(h, false);
        return;
    }
    int fd = h->fd;
    h->fd = -1;
    h->poll_active = false;
    uv_poll_stop(poll);
    /* Another handle will watch this socket: the poll must be off it first. Duplicating is
     * simplest. */
    int dup_fd = fcntl(fd, F_DUPFD_CLOEXEC, 3);
    h->fd = fd;
    uv_close((uv_handle_t *)poll, on_poll_closed);
    if (dup_fd < 0)
        finish_handshake(h, false);
    else
        start_stream(h, dup_fd, h->url.tls);
}

static bool start_connecting(struct handshake *h, const struct addrinfo *to)
{
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || (connect(fd, to->ai_addr, to->ai_addrlen) < 0 && errno != EINPROGRESS)) {
        if (fd >= 0)
            close(fd);
        return false;
    }
    h->fd = fd;
    uv_poll_init(h->t->o.loop, &h->poll, fd);
    h->poll.data = h;
    h->poll_active = true;
    h->busy++;
    uv_poll_start(&h->poll, UV_WRITABLE, on_connected);
    return true;
}

static void on_resolved(uv_getaddrinfo_t *lookup, int status, struct addrinfo *res)
{
    struct handshake *h = lookup->data;
    h->lookup_active = false;
    if (status != 0 || h->finished || !start_connecting(h, res))
        finish_handshake(h, false);
    uv_freeaddrinfo(res);
    release(h);
}

/* libuv runs only two lookups at a time, so an IP address must not wait in line behind names that
 * a DNS server does not answer for. Returns false for a name. */
static bool connect_without_lookup(struct handshake *h)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST}, *res;
    if (getaddrinfo(h->url.host, h->url.port, &hints, &res) != 0)
        return false;
    if (!start_connecting(h, res))
        uv_timer_start(&h->timer, on_timeout, 0, 0); /* the caller is told later */
    freeaddrinfo(res);
    return true;
}

bool transport_connect(struct transport *t, enum connection_kind kind, uint64_t to, const char *url,
                       transport_connected *done, void *userdata)
{
    struct url parsed;
    url = peer_locations_choose(&t->locations, to, url);
    /* A member that took a lost one's place, or its address, is where that one was. */
    if (strcmp(url, t->advertise_url) == 0) {
        peer_locations_failed(&t->locations, to, url);
        if (to && !t->stopped)
            greet_discovered(t);
        return false;
    }
    if (t->stopped || !url_parse(url, &parsed, NULL) || (parsed.tls && !t->tls.files))
        return false;
    struct handshake *h = new_handshake(t, false);
    h->kind = kind;
    h->peer = to;
    h->url = parsed;
    snprintf(h->url_text, sizeof(h->url_text), "%s", url);
    h->done = done;
    h->userdata = userdata;
    if (connect_without_lookup(h))
        return true;
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    h->lookup.data = h;
    h->busy++;
    h->lookup_active = true;
    if (uv_getaddrinfo(t->o.loop, &h->lookup, on_resolved, parsed.host, parsed.port, &hints) != 0) {
        h->lookup_active = false;
        h->busy--;
        h->finished = true; /* done is not called when we return false */
        uv_close((uv_handle_t *)&h->timer, on_timer_closed);
        return false;
    }
    return true;
}

/* --- listening --- */
static void on_incoming(uv_poll_t *poll, int status, int events);

static void resume_accepting(uv_timer_t *pause)
{
    struct transport *t = pause->data;
    uv_poll_start(&t->listener, UV_READABLE, on_incoming);
}

static void on_incoming(uv_poll_t *poll, int status, int events)
{
    (void)events;
    struct transport *t = poll->data;
    if (status < 0)
        return;
    int fd;
    while ((fd = accept_client(t->listen_fd, NULL, NULL)) >= 0) {
        if (t->n_incoming >= MAX_PENDING) {
            close(fd);
            continue;
        }
        t->n_incoming++;
        start_stream(new_handshake(t, true), fd, t->listen.tls);
    }
    if (fd == ACCEPT_PAUSE) {
        uv_poll_stop(poll);
        uv_timer_start(&t->pause, resume_accepting, ACCEPT_PAUSE_MS, 0);
    }
}

static bool start_listening(struct transport *t, struct error **err)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC,
                             .ai_socktype = SOCK_STREAM,
                             .ai_flags = AI_PASSIVE},
                    *res;
    int rc = getaddrinfo(t->listen.host, t->listen.port, &hints, &res);
    if (rc != 0) {
        error_setf(err, "cannot resolve %s: %s", t->listen.host, gai_strerror(rc));
        return false;
    }
    int one = 1;
    t->listen_fd = socket(res->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    setsockopt(t->listen_fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
    bool ok = t->listen_fd >= 0 && bind(t->listen_fd, res->ai_addr, res->ai_addrlen) == 0 &&
              listen(t->listen_fd, 64) == 0;
    if (!ok)
        error_set_errno(err, errno, "cannot listen for members on %s", t->o.listen_url);
    freeaddrinfo(res);
    return ok;
}

bool transport_connect_raft(struct transport *t, uint64_t id, const char *address,
                            transport_connected *done, void *userdata)
{
    const char *url = t->o.resolve(t->o.userdata, id, t->attempts++);
    /* Raft keeps the first address that it heard of; members move. */
    if (!url && !t->o.is_removed(t->o.userdata, id))
        url = address;
    return url && transport_connect(t, CONNECTION_RAFT, id, url, done, userdata);
}

struct transport *transport_new(const struct transport_options *o, struct error **err)
{
    struct transport *t = mem_alloc(sizeof(*t));
    t->o = *o;
    t->listen_fd = -1;
    t->advertise_url = mem_strdup(o->advertise_url);
    bool ok = !o->listen_url || url_parse(o->listen_url, &t->listen, err);
    if (ok && strlen(o->advertise_url) + 1 + sizeof(struct greeting_data) >= URL_MAX) {
        error_setf(err, "peer URL is too long");
        ok = false;
    }
    if (ok && o->tls.files.cert_file && *o->tls.files.cert_file) {
        t->tls = (struct tls_end){.files = tls_files_new(&o->tls.files), .allowed = o->tls.allowed};
        struct tls_credentials *first = tls_files_read(t->tls.files, err);
        tls_credentials_release(first);
        ok = first != NULL;
    } else if (ok && t->listen.tls) {
        error_setf(
            err,
            "https peer URLs need --peer-cert-file, --peer-key-file and --peer-trusted-ca-file");
        ok = false;
    }
    if (!ok || (o->listen_url && !start_listening(t, err))) {
        transport_free(t);
        return NULL;
    }
    if (!o->listen_url)
        return t;
    uv_poll_init(o->loop, &t->listener, t->listen_fd);
    uv_timer_init(o->loop, &t->pause);
    t->listener.data = t->pause.data = t;
    t->listening = true;
    uv_poll_start(&t->listener, UV_READABLE, on_incoming);
    return t;
}

bool transport_is_greeting(const struct transport *t)
{
    return t->n_incoming > 0;
}

void transport_stop(struct transport *t)
{
    if (t->stopped)
        return;
    t->stopped = true;
    if (t->listening) {
        uv_close((uv_handle_t *)&t->listener, NULL);
        uv_close((uv_handle_t *)&t->pause, NULL);
    }
    t->listening = false;
    for (struct handshake *h = t->handshakes, *next; h; h = next) {
        next = h->next;
        finish_handshake(h, false);
    }
}

void transport_free(struct transport *t)
{
    if (!t)
        return;
    if (t->listen_fd >= 0)
        close(t->listen_fd);
    tls_files_free(t->tls.files);
    peer_locations_clear(&t->locations);
    free(t->advertise_url);
    free(t);
}
