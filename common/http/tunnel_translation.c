/* Two tunnel codecs between a WebSocket client and the runtime's SPDY. Port-forward only wraps and
 * unwraps bytes. Exec and attach map each channel to a SPDY stream: input waits until the runtime
 * has accepted all streams, and the exit status is held back until the output has ended. */
#include "common/http/tunnel_translation.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/http/websocket.h"
#include "common/http/spdy.h"

/* SPDY's own bytes, in messages. */
static const char translation_port_forward[] = "SPDY/3.1+portforward.k8s.io";
/* Messages that begin with a channel's number; 255 and a number closes that channel. */
static const char translation_channels[] = "v5.channel.k8s.io";

enum channel { STDIN, STDOUT, STDERR, STATUS, RESIZE, CHANNELS, CLOSE = 255 };
enum { NONE = SPDY_STREAMS_MAX, STATUS_MAX = 64 * 1024, CLOSE_NORMAL = 1000, CLOSE_ERROR = 1011 };
enum { PONG_PERIOD_MS = 5000 };

struct translation {
    struct tunnel_codec codec; /* first: it is what others see */
    struct websocket socket;
    struct spdy spdy;
    size_t stream_of[CHANNELS], count; /* NONE: not asked for */
    enum channel channel_of[SPDY_STREAMS_MAX];
    size_t replies;
    bool ended[CHANNELS]; /* for those not asked for, too */
    bool closing;         /* the message that comes in closes a channel */
    unsigned channel;     /* that it is for; CHANNELS: none that we have */
    bool at_begin;        /* of it: its channel is not known */
    bool has_new_output;
    int64_t input_pong_ms;
    struct buf status;
    struct buf *to_server, *to_client; /* of the call that is under way */
};

static struct translation *translation_of(struct tunnel_codec *codec)
{
    return (struct translation *)codec;
}

static struct translation *new_translation(const char *told, const char *asked)
{
    struct translation *t = mem_alloc(sizeof(*t));
    t->codec.told = told;
    t->codec.asked = asked;
    return t;
}

void translation_free(struct tunnel_codec *codec)
{
    if (codec)
        buf_free(&translation_of(codec)->status);
    free(codec);
}

/* --- port-forward --- */

static void add_unwrapped(void *ctx, const void *p, size_t n, bool begins)
{
    (void)begins; /* where messages end means nothing to SPDY */
    if (n)
        buf_add(ctx, p, n);
}

static bool unwrap(struct tunnel_codec *codec, const void *p, size_t n, struct buf *to_server,
                   struct buf *to_client)
{
    return websocket_feed(&translation_of(codec)->socket, p, n, add_unwrapped, to_server,
                          to_client);
}

static bool wrap(struct tunnel_codec *codec, const void *p, size_t n, struct buf *to_server,
                 struct buf *to_client)
{
    (void)codec, (void)to_server;
    websocket_frame(to_client, WEBSOCKET_BINARY, p, n);
    return true;
}

static void end_wrapped(struct tunnel_codec *codec, struct buf *to_client)
{
    if (!translation_of(codec)->socket.closed)
        websocket_close_frame(to_client, CLOSE_NORMAL);
}

struct tunnel_codec *translation_new_port_forward(void)
{
    struct translation *t = new_translation(translation_port_forward, "portforward.k8s.io");
    t->codec.from_client = unwrap;
    t->codec.from_server = wrap;
    t->codec.server_ended = end_wrapped;
    return &t->codec;
}

/* --- exec and attach: the client --- */

/* kubectl gives up when it has read no pong for a minute. The answers to its pings can be later than
 * that when either side is slow, so unsolicited pongs travel with the data. One that shares a TLS
 * record with the output is read even if kubectl has been blocked on that output for longer. */
static void add_pong(struct buf *to_client)
{
    websocket_frame(to_client, WEBSOCKET_PONG, NULL, 0);
}

static void open_spdy_streams(struct tunnel_codec *codec, struct buf *to_server)
{
    static const char *const types[] = {"stdin", "stdout", "stderr", "error", "resize"};
    struct translation *t = translation_of(codec);
    const char *values[CHANNELS];
    for (size_t i = 0; i < t->count; i++)
        values[i] = types[t->channel_of[i]];
    spdy_open(&t->spdy, to_server, "streamtype", values, t->count);
}

/* An empty message says that the connection stands, as Kubernetes does it. Not together with the
 * 101: kubectl 1.30 to 1.33 complains of what comes before it has made its channels
 * (kubernetes/kubernetes issue 131189). */
static void send_ready_message(const struct translation *t)
{
    char channel = (char)(!t->ended[STDOUT] ? STDOUT : !t->ended[STDERR] ? STDERR : STATUS);
    websocket_frame(t->to_client, WEBSOCKET_BINARY, &channel, 1);
}

/* Runtimes forget what comes before they have taken a stream. */
static bool is_ready(struct tunnel_codec *codec)
{
    return translation_of(codec)->replies >= translation_of(codec)->count;
}

static void close_channel(struct translation *t, unsigned channel)
{
    if (channel != STDIN || t->ended[STDIN])
        return; /* only the client's own can be closed by it, and resize never needs to */
    t->ended[STDIN] = true;
    spdy_data(t->to_server, t->stream_of[STDIN], NULL, 0, true);
}

static void take_message(void *ctx, const void *bytes, size_t n, bool begins)
{
    struct translation *t = ctx;
    const unsigned char *p = bytes;
    if (begins) {
        t->at_begin = true;
        t->closing = false;
        t->channel = CHANNELS;
    }
    if (n && t->at_begin) {
        t->at_begin = false;
        t->closing = *p == CLOSE;
        t->channel = *p == STDIN || *p == RESIZE ? *p : CHANNELS;
        p++;
        n--;
    }
    if (n && t->closing) {
        close_channel(t, *p);
        t->closing = false;
    } else if (n && t->channel < CHANNELS && !t->ended[t->channel]) {
        spdy_data(t->to_server, t->stream_of[t->channel], p, n, false);
    }
}

static bool from_client(struct tunnel_codec *codec, const void *p, size_t n, struct buf *to_server,
                        struct buf *to_client)
{
    struct translation *t = translation_of(codec);
    t->to_server = to_server;
    int64_t now_ms = time_monotonic_ms();
    if (now_ms - t->input_pong_ms >= PONG_PERIOD_MS) {
        t->input_pong_ms = now_ms;
        add_pong(to_client);
    }
    return websocket_feed(&t->socket, p, n, take_message, t, to_client);
}

/* --- the runtime --- */

static void add_message(struct buf *out, enum channel channel, const void *p, size_t n)
{
    cleanup_buf struct buf message = {0};
    buf_reserve(&message, n + 1);
    buf_addc(&message, (char)channel);
    buf_add(&message, p, n);
    websocket_frame(out, WEBSOCKET_BINARY, message.data, message.len);
}

static void take_event(void *ctx, size_t stream, enum spdy_event e, const void *p, size_t n)
{
    struct translation *t = ctx;
    enum channel channel = t->channel_of[stream];
    switch (e) {
    case SPDY_REPLY:
        if (++t->replies == t->count)
            send_ready_message(t);
        break;
    case SPDY_FIN:
    case SPDY_RESET:
        t->ended[channel] = true;
        break;
    case SPDY_DATA:
        if (channel == STATUS && t->status.len + n <= STATUS_MAX)
            buf_add(&t->status, p, n); /* clients parse each message of it by itself */
        if (channel == STDOUT || channel == STDERR) {
            add_message(t->to_client, channel, p, n);
            t->has_new_output = true;
        }
        break;
    }
}

/* Clients leave when they have the status: it goes last. */
static void send_status_and_close(struct translation *t, struct buf *to_client)
{
    static const char failure[] = TUNNEL_LOST_STATUS;
    if (t->socket.closed)
        return;
    if (t->status.len)
        add_message(to_client, STATUS, t->status.data, t->status.len);
    else
        add_message(to_client, STATUS, failure, sizeof(failure) - 1);
    websocket_close_frame(to_client, t->status.len ? CLOSE_NORMAL : CLOSE_ERROR);
    t->socket.closed = true;
}

static bool from_server(struct tunnel_codec *codec, const void *p, size_t n, struct buf *to_server,
                        struct buf *to_client)
{
    struct translation *t = translation_of(codec);
    t->to_client = to_client;
    t->has_new_output = false;
    bool goes_on = spdy_feed(&t->spdy, p, n, take_event, t, to_server);
    if (t->has_new_output)
        add_pong(to_client);
    if (!t->ended[STATUS] || !t->ended[STDOUT] || !t->ended[STDERR])
        return goes_on;
    send_status_and_close(t, to_client);
    return false;
}

static void server_ended(struct tunnel_codec *codec, struct buf *to_client)
{
    send_status_and_close(translation_of(codec), to_client);
}

struct tunnel_codec *translation_new_channels(const struct translation_streams *streams)
{
    struct translation *t = new_translation(translation_channels, "v4.channel.k8s.io");
    t->input_pong_ms = time_monotonic_ms();
    t->codec.begin = open_spdy_streams;
    t->codec.is_ready = is_ready;
    t->codec.from_client = from_client;
    t->codec.from_server = from_server;
    t->codec.server_ended = server_ended;
    const bool wanted[CHANNELS] = {streams->in, streams->out, streams->err, true, streams->tty};
    static const enum channel order[] = {STATUS, STDIN, STDOUT, STDERR, RESIZE};
    for (size_t i = 0; i < ARRAY_LEN(order); i++) {
        enum channel channel = order[i];
        t->ended[channel] = !wanted[channel];
        t->stream_of[channel] = wanted[channel] ? t->count : NONE;
        if (wanted[channel])
            t->channel_of[t->count++] = channel;
    }
    return &t->codec;
}

struct tunnel_codec *translation_for(const struct httpd_request *request,
                                     const struct translation_streams *streams)
{
    const char *upgrade = httpd_header(request, "Upgrade");
    if (!upgrade || strcasecmp(upgrade, "websocket") != 0 ||
        !httpd_header_lists(request, "Sec-WebSocket-Protocol",
                            streams ? translation_channels : translation_port_forward))
        return NULL;
    return streams ? translation_new_channels(streams) : translation_new_port_forward();
}
