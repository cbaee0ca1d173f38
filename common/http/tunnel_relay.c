/* One poll loop serves both directions; "up" is from the client to the server. A side is read only
 * when its earlier bytes have been written, so a slow receiver slows the sender, for any time.
 * A side that ends with an error is passed on as an error, after the bytes that it had sent. */
#include "common/http/tunnel_relay.h"
#include <stdatomic.h>
#include "common/base/fiber.h"
#include "common/base/mem.h"
#include "common/base/tcp.h"
#include "common/base/timefmt.h"

enum {
    TLS_RECORD = 16384,
    PIECE = TLS_RECORD - 64, /* with a codec's framing, it still fits into one record */
    PIECES_PER_TURN = 16,
    BURST_BYTES = 2 * PIECE, /* within two milliseconds */
    HUNG_UP_MS = 2000,       /* for a server to take more of what a client sent before it left */
    REPLIES_MAX = 1 << 20,   /* answers to pings that their sender does not read */
    RESCUED_MAX = 64L << 20, /* bytes, of all tunnels together */
};

static atomic_size_t rescued_by_all;

struct flow {
    struct buf out; /* from `sent` on, it waits to be written */
    size_t sent;
    bool has_ended; /* the source sends no more */
    bool is_broken; /* and that was an error */
    bool is_done;   /* nothing is left to pass on, not even the end */
    bool is_corked;
    int64_t burst_ms;
    size_t burst_bytes; /* read since then */
};

struct relay {
    const struct tunnel_relay_options *options;
    struct httpd_upgrade *client;
    struct connection *server;
    struct flow up, down;
    bool server_has_closed; /* writes to it would fail, or cause a reset */
    bool client_hung_up;    /* although not all that it sent has been read */
    size_t rescued;         /* its part of rescued_by_all */
    int64_t checked_ms;
};

static size_t backlog(const struct flow *flow)
{
    return flow->out.len - flow->sent;
}

/* --- reading --- */

/* Like connection_read() and connection_write(). */
static ssize_t client_result(ssize_t result)
{
    return result == HTTPD_UPGRADE_LATER ? 0 : result == HTTPD_UPGRADE_OVER ? -1 : result;
}

static void translate(struct relay *r, struct flow *flow, const char *bytes, size_t len)
{
    struct tunnel_codec *codec = r->options->codec;
    if (len && !codec)
        buf_add(&flow->out, bytes, len);
    else if (len && flow == &r->up)
        flow->has_ended |= !codec->from_client(codec, bytes, len, &r->up.out, &r->down.out);
    else if (len)
        flow->has_ended |= !codec->from_server(codec, bytes, len, &r->up.out, &r->down.out);
    if (codec && flow == &r->down && flow->has_ended) {
        codec->server_ended(codec, &flow->out);
        flow->is_broken = false; /* the codec has reported it */
    }
}

static bool wants_input(const struct relay *r, const struct flow *flow)
{
    struct tunnel_codec *codec = r->options->codec;
    return !backlog(flow) && !flow->has_ended && !flow->is_done &&
           (flow != &r->up || !codec || !codec->is_ready || codec->is_ready(codec));
}

static void count_burst(struct flow *flow, size_t len)
{
    int64_t now_ms = time_monotonic_ms();
    if (now_ms - flow->burst_ms > 1) {
        flow->burst_ms = now_ms;
        flow->burst_bytes = 0;
    }
    flow->burst_bytes += len;
}

/* Returns whether there was anything. Not inlined, so that a waiting fiber does not keep the
 * buffer. */
static __attribute__((noinline)) bool fetch(struct relay *r, struct flow *flow)
{
    bool is_up = flow == &r->up;
    char piece[TLS_RECORD];
    ssize_t count = is_up ? client_result(httpd_upgrade_read(r->client, piece, TLS_RECORD))
                          : connection_read(r->server, piece, PIECE);
    if (count < 0) {
        flow->has_ended = true;
        flow->is_broken =
            is_up ? httpd_upgrade_is_broken(r->client) : connection_is_broken(r->server);
    }
    size_t len = count > 0 ? (size_t)count : 0;
    count_burst(flow, len);
    translate(r, flow, piece, len);
    return count != 0;
}

/* --- a server that closes without waiting for its reader --- */

static void note_closed_server(struct relay *r)
{
    const struct tunnel_relay_options *o = r->options;
    if (o->server_has_closed && !r->server_has_closed)
        r->server_has_closed = o->server_has_closed(o->userdata, connection_fd(r->server));
}

/* The kernel soon drops what a closed socket cannot send, so that part is read into memory. It is
 * at most one send buffer. */
static void rescue_last_output(struct relay *r)
{
    size_t before = r->down.out.len;
    while (!r->down.has_ended && !tcp_has_end_arrived(connection_fd(r->server)) &&
           rescued_by_all < RESCUED_MAX) {
        size_t length = r->down.out.len;
        if (!fetch(r, &r->down) &&
            connection_wait(r->server, CONNECTION_READ, time_monotonic_ms() + 100, -1) !=
                CONNECTION_READY)
            break;
        rescued_by_all += r->down.out.len - length;
    }
    r->rescued += r->down.out.len - before;
}

/* --- writing --- */

static ssize_t write_up(struct relay *r, const char *bytes, size_t len)
{
    if (r->down.out.cap) /* output has come since the tunnel was last idle, so more may wait */
        note_closed_server(r);
    ssize_t count = r->server_has_closed ? -1 : connection_write(r->server, bytes, len);
    if (count >= 0 || r->options->passes_half_close)
        return count;
    r->server_has_closed = true; /* its last output is still to be read */
    return (ssize_t)len;
}

static bool deliver(struct relay *r, struct flow *flow)
{
    const char *bytes = flow->out.data + flow->sent;
    ssize_t count = flow == &r->up
                        ? write_up(r, bytes, backlog(flow))
                        : client_result(httpd_upgrade_write(r->client, bytes, backlog(flow)));
    flow->is_done = count < 0;
    flow->sent += count < 0 ? backlog(flow) : (size_t)count;
    if (!backlog(flow)) {
        buf_clear(&flow->out);
        flow->sent = 0;
    }
    return count != 0;
}

static bool pass_end_on(struct relay *r, const struct flow *flow)
{
    if (!r->options->passes_half_close || flow->is_broken)
        return true;
    return flow == &r->up ? connection_end_output(r->server) : httpd_upgrade_end_output(r->client);
}

/* The kernel's cost is per packet, so the pieces of a burst are sent together. */
static void set_cork(struct relay *r, struct flow *flow, bool is_on)
{
    if (flow->is_corked != is_on)
        tcp_set_cork(flow == &r->up ? connection_fd(r->server) : httpd_upgrade_fd(r->client),
                     is_on);
    flow->is_corked = is_on;
}

static bool move_piece(struct relay *r, struct flow *flow)
{
    bool has_fetched = wants_input(r, flow) && fetch(r, flow);
    if (!backlog(flow) || backlog(flow) >= PIECE / 2)
        set_cork(r, flow, backlog(flow) > 0);
    return (backlog(flow) && deliver(r, flow)) || has_fetched;
}

/* Returns whether anything has happened. */
static bool advance(struct relay *r, struct flow *flow)
{
    bool has_moved = false;
    for (int i = 0; i < PIECES_PER_TURN && move_piece(r, flow); i++)
        has_moved = true;
    if (flow->has_ended && !backlog(flow) && !flow->is_done)
        has_moved |= flow->is_done = pass_end_on(r, flow);
    return has_moved;
}

/* --- the loop --- */

static bool is_over(const struct relay *r)
{
    if (!r->options->passes_half_close)
        return r->up.is_done || r->down.is_done;
    return (r->up.is_done && (r->down.is_done || r->up.is_broken)) ||
           (r->down.is_done && r->down.is_broken);
}

static short awaited_events(const struct relay *r, const struct flow *from, const struct flow *to)
{
    bool has_output = backlog(to) || (to->has_ended && !to->is_done);
    return (short)((wants_input(r, from) ? POLLIN : 0) | (has_output ? POLLOUT : 0));
}

/* Returns false if the tunnel must be given up. */
static bool wait_for_sockets(struct relay *r)
{
    struct flow *flows[] = {&r->up, &r->down};
    for (size_t i = 0; i < ARRAY_LEN(flows); i++)
        if (!backlog(flows[i]))
            buf_free(&flows[i]->out); /* most tunnels are idle */
    struct pollfd fds[] = {
        {.fd = httpd_upgrade_fd(r->client), .events = awaited_events(r, &r->up, &r->down)},
        {.fd = connection_fd(r->server), .events = awaited_events(r, &r->down, &r->up)},
    };
    bool is_leaving = r->client_hung_up && !r->options->passes_half_close;
    if (!r->client_hung_up && !r->options->passes_half_close)
        fds[0].events |= POLLRDHUP;
    /* poll() would report a hang-up for ever. */
    if (!fds[0].events && r->client_hung_up)
        fds[0].fd = -1;
    if (!fds[1].events)
        fds[1].fd = -1;
    int64_t deadline_ms =
        is_leaving ? time_monotonic_ms() + HUNG_UP_MS : r->checked_ms + TCP_CHECK_PERIOD_MS;
    /* Runtimes write a few kilobytes at a time. Waking for each would cost every later hop a
     * packet, so a busy source is left alone for a millisecond. */
    for (size_t i = 0; i < ARRAY_LEN(flows) && !is_leaving; i++) {
        if (fds[i].events & POLLIN && flows[i]->burst_bytes >= BURST_BYTES) {
            fds[i].events &= ~POLLIN;
            deadline_ms = time_monotonic_ms() + 1;
        }
    }
    int ready = fiber_poll(fds, ARRAY_LEN(fds), deadline_ms);
    r->client_hung_up |= (fds[0].revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0;
    return ready >= 0 && (ready || !is_leaving) &&
           !(r->options->passes_half_close && fds[0].revents & POLLERR);
}

static void check_server(struct relay *r)
{
    int64_t now_ms = time_monotonic_ms();
    if (now_ms - r->checked_ms < TCP_CHECK_PERIOD_MS)
        return;
    r->checked_ms = now_ms;
    tcp_abort_if_vanished(connection_fd(r->server));
    if (backlog(&r->down))
        note_closed_server(r);
    if (backlog(&r->down) && r->server_has_closed && r->options->server_has_closed)
        rescue_last_output(r);
}

/* Returns false if it has been given up. */
static bool run_relay(struct relay *r)
{
    while (fiber_yield() && backlog(&r->up) <= REPLIES_MAX &&
           backlog(&r->down) <= REPLIES_MAX + r->rescued) {
        bool has_moved = advance(r, &r->up);
        has_moved |= advance(r, &r->down);
        if (is_over(r))
            return true;
        check_server(r);
        if (!has_moved && !wait_for_sockets(r))
            break;
    }
    return false;
}

/* A server that has half-closed may still be reading. poll() would only report its hang-up. */
static void wait_until_sent(int fd)
{
    enum { PAUSE_MS = 500 };
    while (tcp_has_unsent(fd) && fiber_poll(NULL, 0, time_monotonic_ms() + PAUSE_MS) == 0)
        tcp_abort_if_vanished(fd);
}

void tunnel_relay(struct httpd_request *request, struct connection *server, const struct buf *early,
                  const struct tunnel_relay_options *options)
{
    struct relay r = {.options = options, .server = server, .checked_ms = time_monotonic_ms()};
    r.client = httpd_upgrade(request);
    if (!r.client) {
        connection_close(server);
        return;
    }
    connection_allow_pauses(server);
    note_closed_server(&r);
    if (options->codec && options->codec->begin)
        options->codec->begin(options->codec, &r.up.out);
    translate(&r, &r.down, early->data, early->len);
    bool has_finished = run_relay(&r);
    buf_free(&r.up.out);
    buf_free(&r.down.out);
    rescued_by_all -= r.rescued;
    if (options->passes_half_close && has_finished && !r.up.is_broken && !r.down.is_broken)
        wait_until_sent(connection_fd(server));
    tcp_set_reset_on_close(connection_fd(server), !has_finished || r.up.is_broken);
    connection_close(server);
    if (has_finished && r.down.is_broken) /* the alert needs room behind the data */
        fiber_poll(&(struct pollfd){.fd = httpd_upgrade_fd(r.client), .events = POLLOUT}, 1,
                   INT64_MAX);
    if (has_finished && !r.down.is_broken)
        httpd_upgrade_end(r.client);
    else
        httpd_upgrade_abort(r.client);
}
