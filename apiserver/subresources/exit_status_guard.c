/* The error stream carries one Status in JSON. The guard sends a space on it as soon as it is open:
 * that does not change a Status that follows, and is an error by itself, also when the apiserver or
 * a load balancer dies. If the kubelet's side ends first, the guard adds a Status that says so. To
 * be able to do that at any time, it passes on only whole frames. */
#include "apiserver/subresources/exit_status_guard.h"
#include <string.h>
#include <sys/param.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/http/spdy.h"
#include "common/http/spdy_headers.h"

enum { HEAD_BYTES = 8, CONTROL_FRAME_MAX = 4096, CONTROL = 0x80, FLAG_FIN = 1 };
enum { SYN_STREAM = 1, SYN_REPLY = 2, RST_STREAM = 3, SYN_STREAM_FIELDS_BYTES = 10 };

struct guard {
    struct tunnel_codec codec; /* first, so that the guard can be found from it */
    struct buf first_frame;    /* of the client, while it arrives */
    bool has_seen_first_frame;
    bool has_error_stream; /* the client's first stream is that, as in client-go */
    bool owes_status;      /* the error stream is open, and the server has written nothing on it */
    struct buf frame;      /* of the server: a data frame's head, or a control frame so far */
    size_t data_left;
};

static size_t body_length(const struct buf *frame)
{
    const unsigned char *head = (const unsigned char *)frame->data;
    return (size_t)head[5] << 16 | (size_t)head[6] << 8 | head[7];
}

static bool is_control(const struct buf *frame)
{
    return (unsigned char)frame->data[0] & CONTROL;
}

/* How many more bytes `frame` needs: its head, and the body of a control frame. */
static size_t missing_bytes(const struct buf *frame)
{
    if (frame->len < HEAD_BYTES)
        return HEAD_BYTES - frame->len;
    return is_control(frame) ? HEAD_BYTES + body_length(frame) - frame->len : 0;
}

/* Returns how many of the bytes it has taken. */
static size_t collect(struct buf *frame, const char *bytes, size_t len)
{
    size_t taken = 0;
    while (taken < len && missing_bytes(frame) && missing_bytes(frame) <= CONTROL_FRAME_MAX) {
        size_t count = MIN(missing_bytes(frame), len - taken);
        buf_add(frame, bytes + taken, count);
        taken += count;
    }
    return taken;
}

/* Whether the frame is a control frame of this type, or with type 0 data, for the first stream. */
static bool is_for_first_stream(const struct buf *frame, int type)
{
    static const char id[] = {0, 0, 0, 1};
    if (!type)
        return memcmp(frame->data, id, sizeof id) == 0;
    return is_control(frame) && !frame->data[2] && frame->data[3] == type &&
           frame->len >= HEAD_BYTES + sizeof id &&
           memcmp(frame->data + HEAD_BYTES, id, sizeof id) == 0;
}

static bool opens_error_stream(const struct buf *frame)
{
    const size_t start = HEAD_BYTES + SYN_STREAM_FIELDS_BYTES;
    return frame->len > start && is_for_first_stream(frame, SYN_STREAM) &&
           spdy_first_headers_have(frame->data + start, frame->len - start, "streamtype", "error");
}

static bool from_client(struct tunnel_codec *codec, const void *bytes, size_t len,
                        struct buf *to_server, struct buf *to_client)
{
    (void)to_client;
    struct guard *g = (struct guard *)codec;
    buf_add(to_server, bytes, len);
    if (g->has_seen_first_frame)
        return true;
    size_t taken = collect(&g->first_frame, bytes, len);
    if (taken == len && missing_bytes(&g->first_frame))
        return true;
    g->has_seen_first_frame = true;
    g->has_error_stream = opens_error_stream(&g->first_frame);
    buf_free(&g->first_frame);
    return true;
}

static void report_missing_status(struct tunnel_codec *codec, struct buf *to_client)
{
    struct guard *g = (struct guard *)codec;
    if (g->owes_status)
        spdy_data(to_client, 0, TUNNEL_LOST_STATUS, strlen(TUNNEL_LOST_STATUS), false);
    g->owes_status = false;
}

static void pass_control_frame(struct guard *g, struct buf *to_client)
{
    if (is_for_first_stream(&g->frame, RST_STREAM))
        report_missing_status(&g->codec, to_client);
    buf_add(to_client, g->frame.data, g->frame.len);
    if (g->has_error_stream && is_for_first_stream(&g->frame, SYN_REPLY)) {
        spdy_data(to_client, 0, " ", 1, false);
        g->owes_status = true;
    }
    buf_clear(&g->frame);
}

/* What has arrived of a data frame becomes a frame of its own. */
static void pass_data(struct guard *g, const char *bytes, size_t len, struct buf *to_client)
{
    g->data_left -= len;
    char flags = (char)(g->data_left ? 0 : g->frame.data[4]);
    if (is_for_first_stream(&g->frame, 0) && len)
        g->owes_status = false;
    else if (is_for_first_stream(&g->frame, 0) && flags & FLAG_FIN)
        report_missing_status(&g->codec, to_client);
    const char rest_of_head[] = {flags, (char)(len >> 16), (char)(len >> 8), (char)len};
    buf_add(to_client, g->frame.data, HEAD_BYTES - sizeof rest_of_head);
    buf_add(to_client, rest_of_head, sizeof rest_of_head);
    buf_add(to_client, bytes, len);
    if (!g->data_left)
        buf_clear(&g->frame);
}

static bool from_server(struct tunnel_codec *codec, const void *data, size_t len,
                        struct buf *to_server, struct buf *to_client)
{
    (void)to_server;
    struct guard *g = (struct guard *)codec;
    const char *bytes = data, *end = bytes + len;
    while (bytes < end) {
        if (!g->data_left) {
            bytes += collect(&g->frame, bytes, (size_t)(end - bytes));
            if (missing_bytes(&g->frame))
                return bytes == end; /* or else the frame is too large */
            if (is_control(&g->frame)) {
                pass_control_frame(g, to_client);
                continue;
            }
            g->data_left = body_length(&g->frame);
        }
        size_t count = MIN(g->data_left, (size_t)(end - bytes));
        if (count || !g->data_left)
            pass_data(g, bytes, count, to_client);
        bytes += count;
    }
    return true;
}

struct tunnel_codec *exit_status_guard_new(const char *protocol)
{
    if (!protocol || !one_of(protocol, "v4.channel.k8s.io,v5.channel.k8s.io"))
        return NULL;
    struct guard *g = mem_alloc(sizeof *g);
    g->codec = (struct tunnel_codec){.from_client = from_client,
                                     .from_server = from_server,
                                     .server_ended = report_missing_status};
    return &g->codec;
}

void exit_status_guard_free(struct tunnel_codec *codec)
{
    struct guard *g = (struct guard *)codec;
    if (!g)
        return;
    buf_free(&g->first_frame);
    buf_free(&g->frame);
    free(g);
}
