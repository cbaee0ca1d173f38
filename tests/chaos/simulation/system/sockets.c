/* TCP between the hosts, behind the socket calls and libuv's streams. A connection delivers its
 * bytes in order, in arbitrary pieces. Across a cut link they are retransmitted until it heals or
 * the connection times out, so old messages may arrive after those of newer connections. */
#include <errno.h>
#include "tests/chaos/simulation/system/system.h"

#define RETRANSMIT (200 * MS)
#define GIVE_UP    (5 * SECOND)

struct socket {
    struct host *host, *target;
    struct socket *peer;
    struct socket *backlog; /* the next connection to accept */
    struct handle *poll, *stream;
    unsigned references;
    struct buf in, out;
    size_t in_flight; /* the first bytes of `out` */
    int64_t sent_at, delayed_until;
    bool sending, ended, broken;
};

static struct socket *socket_of(int fd)
{
    return descriptor_of(fd)->socket;
}

static int open_socket(struct socket *s)
{
    s->references++;
    return descriptor_new((struct descriptor){.socket = s});
}

static bool is_cut(const struct host *from, const struct host *to)
{
    return from->cut_until[to->number] > world.now;
}

static int64_t travel_time(const struct host *from)
{
    int64_t delay = world.network_delay;
    if (delay)
        delay += random_below(delay / 2) - delay / 4;
    return MAX(from->blocked_until - world.now, 0) + delay + random_delay(from->latency);
}

static void consume(struct buf *b, size_t len)
{
    if (len)
        memmove(b->data, b->data + len, b->len - len);
    b->len -= len;
}

static void read_stream(struct socket *s)
{
    uv_stream_t *stream = (uv_stream_t *)s->stream->uv;
    uv_buf_t space = {0};
    size_t at = 0;
    while (s->stream->active && at < s->in.len) {
        stream->alloc_cb(s->stream->uv, 2048, &space);
        size_t len = MIN(space.len, s->in.len - at);
        memcpy(space.base, s->in.data + at, len);
        at += len;
        stream->read_cb(stream, (ssize_t)len, &space);
    }
    consume(&s->in, at);
    if (s->stream->active && (s->ended || s->broken)) {
        s->stream->active = false;
        stream->read_cb(stream, UV_EOF, &space);
    }
}

static void run_callbacks(void *socket)
{
    struct socket *s = socket;
    if (s->stream) {
        read_stream(s);
    } else if (s->poll->active) {
        uv_poll_t *poll = (uv_poll_t *)s->poll->uv;
        poll->poll_cb(poll, 0, UV_READABLE | UV_WRITABLE);
    }
}

static void notify(struct socket *s)
{
    const struct handle *h = s->stream ? s->stream : s->poll;
    if (h && h->active)
        loop_post(h->loop, run_callbacks, s);
}

static void break_socket(struct socket *s)
{
    s->broken = true;
    notify(s);
}

static void transmit(struct socket *s);

static void arrive(void *socket)
{
    struct socket *s = socket, *peer = s->peer;
    bool cut = is_cut(s->host, peer->host) || s->delayed_until > world.now;
    if (cut && !s->broken && world.now - s->sent_at < GIVE_UP) {
        schedule(NULL, random_below(RETRANSMIT), arrive, s);
        return;
    }
    if (cut || peer->broken || peer->references == 0) {
        break_socket(s);
        return;
    }
    buf_add(&peer->in, buf_str(&s->out), s->in_flight);
    consume(&s->out, s->in_flight);
    s->sending = false;
    if (s->out.len)
        transmit(s);
    else if (s->references == 0 && !s->broken)
        peer->ended = true;
    notify(peer);
}

static void transmit(struct socket *s)
{
    if (s->sending || s->broken || !s->peer)
        return;
    s->sending = true;
    s->sent_at = world.now;
    s->in_flight = one_in(30) ? (size_t)random_below((int64_t)s->out.len + 1) : s->out.len;
    schedule(NULL, travel_time(s->host), arrive, s);
}

void socket_release(struct socket *s)
{
    if (--s->references > 0)
        return;
    transmit(s);
    if (s->backlog)
        socket_release(s->backlog);
    if (s->host->listener == s)
        s->host->listener = NULL;
}

void sockets_close_all(struct process *process, bool silently)
{
    for (size_t i = 0; i < DESCRIPTORS; i++) {
        struct socket *s = process->descriptors[i].socket;
        if (s) {
            s->broken |= silently;
            socket_release(s);
        }
    }
}

void sockets_reset_some(struct process *process)
{
    for (size_t i = 0; i < DESCRIPTORS; i++) {
        struct socket *s = process->descriptors[i].socket;
        if (s && s->peer && one_in(2))
            break_socket(s);
    }
}

void sockets_delay_some(struct process *process, int64_t until)
{
    for (size_t i = 0; i < DESCRIPTORS; i++) {
        struct socket *s = process->descriptors[i].socket;
        if (s && s->peer && one_in(2))
            (one_in(2) ? s : s->peer)->delayed_until = until;
    }
}

/* --- connecting --- */
int __wrap_getaddrinfo(const char *name, const char *port, const struct addrinfo *hints,
                       struct addrinfo **out)
{
    static struct addrinfo answers[HOSTS];
    int number = name[1] - '0';
    answers[number].ai_addr = (void *)&world.hosts[number];
    *out = &answers[number];
    return 0;
}

void __wrap_freeaddrinfo(struct addrinfo *answer)
{
}

void __wrap_uv_freeaddrinfo(struct addrinfo *answer)
{
}

static void finish_lookup(void *data)
{
    uv_getaddrinfo_t *lookup = data;
    lookup->cb(lookup, 0, lookup->addrinfo);
}

int __wrap_uv_getaddrinfo(uv_loop_t *loop, uv_getaddrinfo_t *lookup, uv_getaddrinfo_cb done,
                          const char *name, const char *port, const struct addrinfo *hints)
{
    lookup->cb = done;
    loop_post(loop_of(loop), finish_lookup, lookup);
    return __wrap_getaddrinfo(name, port, hints, &lookup->addrinfo);
}

int __wrap_uv_cancel(uv_req_t *request)
{
    return UV_EBUSY;
}

int __wrap_socket(int family, int type, int protocol)
{
    struct socket s = {.host = world.process->host};
    return open_socket(mem_dup(&s, sizeof(s)));
}

static void establish(void *socket)
{
    struct socket *s = socket, *listener = s->target->listener;
    if (s->references == 0)
        return;
    if (is_cut(s->host, s->target) || is_cut(s->target, s->host)) {
        schedule(NULL, random_below(RETRANSMIT), establish, s);
    } else if (!listener) {
        break_socket(s);
    } else {
        struct socket accepted = {
            .host = s->target, .peer = s, .backlog = listener->backlog, .references = 1};
        listener->backlog = s->peer = mem_dup(&accepted, sizeof(accepted));
        notify(listener);
        notify(s);
    }
}

int __wrap_connect(int fd, struct host *address, socklen_t len)
{
    struct socket *s = socket_of(fd);
    s->target = address;
    schedule(NULL, travel_time(s->host) + world.network_delay, establish, s);
    errno = EINPROGRESS;
    return -1;
}

int __wrap_bind(int fd, const struct host *address, socklen_t len)
{
    errno = EADDRINUSE;
    return address->listener ? -1 : 0;
}

int __wrap_listen(int fd, int backlog)
{
    world.process->host->listener = socket_of(fd);
    return 0;
}

int __wrap_accept4(int fd, struct sockaddr *address, socklen_t *len, int flags)
{
    struct socket *listener = socket_of(fd), *s = listener->backlog;
    errno = EAGAIN;
    if (!s)
        return -1;
    listener->backlog = s->backlog;
    s->backlog = NULL;
    return descriptor_new((struct descriptor){.socket = s});
}

int __wrap_fcntl(int fd, int command, ...)
{
    if (command != F_DUPFD_CLOEXEC)
        violation("fcntl(%d) is not simulated", command);
    return open_socket(socket_of(fd));
}

int __wrap_setsockopt(int fd, int level, int name, const void *value, socklen_t len)
{
    return 0;
}

int __wrap_getsockopt(int fd, int level, int name, int *error, socklen_t *len)
{
    *error = socket_of(fd)->broken ? ECONNREFUSED : 0;
    return 0;
}

int __wrap_uv_poll_init(uv_loop_t *loop, uv_poll_t *poll, int fd)
{
    socket_of(fd)->poll = handle_init(loop, poll);
    return 0;
}

int __wrap_uv_poll_start(uv_poll_t *poll, int events, uv_poll_cb run)
{
    poll->poll_cb = run;
    handle_of(poll)->active = true;
    return 0;
}

int __wrap_uv_poll_stop(uv_poll_t *poll)
{
    return handle_stop(poll);
}

/* --- streams --- */
int __wrap_uv_tcp_init(uv_loop_t *loop, uv_tcp_t *tcp)
{
    handle_init(loop, tcp);
    return 0;
}

int __wrap_uv_tcp_open(uv_tcp_t *tcp, int fd)
{
    handle_of(tcp)->fd = fd;
    socket_of(fd)->stream = handle_of(tcp);
    return 0;
}

int __wrap_uv_read_start(uv_stream_t *stream, uv_alloc_cb allocate, uv_read_cb on_read)
{
    struct handle *h = handle_of(stream);
    struct socket *s = socket_of(h->fd);
    stream->alloc_cb = allocate;
    stream->read_cb = on_read;
    h->active = true;
    if (s->in.len || s->ended || s->broken)
        loop_post_after(h->loop, 0, run_callbacks, s);
    return 0;
}

int __wrap_uv_read_stop(uv_stream_t *stream)
{
    return handle_stop(stream);
}

bool stream_send(uv_stream_t *stream, const void *data, size_t len)
{
    struct socket *s = socket_of(handle_of(stream)->fd);
    buf_add(&s->out, data, len);
    transmit(s);
    return !s->broken;
}

static void finish_write(void *data)
{
    uv_write_t *request = data;
    request->cb(request, request->error);
}

int __wrap_uv_write(uv_write_t *request, uv_stream_t *stream, const uv_buf_t parts[], unsigned n,
                    uv_write_cb done)
{
    request->cb = done;
    for (unsigned i = 0; i < n; i++)
        request->error = stream_send(stream, parts[i].base, parts[i].len) ? 0 : UV_EPIPE;
    loop_post(handle_of(stream)->loop, finish_write, request);
    return 0;
}
