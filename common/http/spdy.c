/* Just enough SPDY/3.1 framing for tunnel_translation.c. The parser is incremental and passes data on as
 * it arrives, without buffering a frame. Header blocks are compressed when streams are opened, but
 * those that the server sends are skipped, so nothing is ever inflated. */
#include "common/http/spdy.h"

#include <string.h>
#include <zlib.h>

enum { CONTROL = 0x80, VERSION = 3, FLAG_FIN = 1, DATA_MAX = 0xffffff };
enum frame_type { SYN_STREAM = 1, SYN_REPLY, RST_STREAM, SETTINGS, PING = 6, GOAWAY };

static void add_u32(struct buf *b, uint32_t v)
{
    buf_add(b,
            (unsigned char[]){(unsigned char)(v >> 24), (unsigned char)(v >> 16),
                              (unsigned char)(v >> 8), (unsigned char)v},
            4);
}

static uint32_t read_u32(const unsigned char *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

static void add_control(struct buf *b, enum frame_type type, unsigned flags, size_t len)
{
    buf_add(b, (unsigned char[]){CONTROL, VERSION, 0, (unsigned char)type}, 4);
    add_u32(b, (uint32_t)flags << 24 | (uint32_t)len);
}

/* What a client opens has odd ids. */
static uint32_t id_of(size_t stream)
{
    return (uint32_t)(2 * stream + 1);
}

void spdy_add_string(struct buf *out, const char *text, size_t len)
{
    add_u32(out, (uint32_t)len);
    buf_add(out, text, len);
}

/* The smallest window will do. No dictionary is set, so the stream says that none is needed. */
static void add_compressed(z_stream *z, struct buf *out, const struct buf *plain)
{
    unsigned char piece[256];
    z->next_in = (unsigned char *)plain->data;
    z->avail_in = (unsigned)plain->len;
    do {
        z->next_out = piece;
        z->avail_out = sizeof(piece);
        deflate(z, Z_SYNC_FLUSH);
        buf_add(out, piece, sizeof(piece) - z->avail_out);
    } while (!z->avail_out);
}

void spdy_open(struct spdy *s, struct buf *out, const char *header, const char *const *values,
               size_t n)
{
    z_stream z = {0};
    s->streams = n;
    if (deflateInit2(&z, Z_DEFAULT_COMPRESSION, Z_DEFLATED, 9, 1, Z_DEFAULT_STRATEGY) != Z_OK)
        return; /* out of memory; the server will wait in vain, and end it */
    for (size_t i = 0; i < n; i++) {
        cleanup_buf struct buf plain = {0}, block = {0};
        add_u32(&plain, 1);
        spdy_add_string(&plain, header, strlen(header));
        spdy_add_string(&plain, values[i], strlen(values[i]));
        add_compressed(&z, &block, &plain);
        add_control(out, SYN_STREAM, 0, 10 + block.len);
        add_u32(out, id_of(i));
        add_u32(out, 0);
        buf_add(out, "\0", 2); /* priority, slot */
        buf_add(out, block.data, block.len);
    }
    deflateEnd(&z);
}

void spdy_data(struct buf *out, size_t stream, const void *p, size_t n, bool fin)
{
    do {
        size_t take = n < DATA_MAX ? n : DATA_MAX;
        n -= take;
        add_u32(out, id_of(stream));
        add_u32(out, (uint32_t)(fin && !n ? FLAG_FIN : 0) << 24 | (uint32_t)take);
        if (!take) /* p may be NULL */
            break;
        buf_add(out, p, take);
        p = (const char *)p + take;
    } while (n);
}

struct feed {
    struct spdy *s;
    void (*event)(void *ctx, size_t stream, enum spdy_event e, const void *p, size_t n);
    void *ctx;
    struct buf *reply;
};

/* Streams that we do not have are not told of. */
static void emit_stream_event(const struct feed *f, uint32_t id, enum spdy_event e, const void *p,
                              size_t n)
{
    id &= 0x7fffffff;
    if (id & 1 && id / 2 < f->s->streams)
        f->event(f->ctx, id / 2, e, p, n);
}

static bool is_control(const struct spdy *s)
{
    return s->head[0] & CONTROL;
}

static bool head_is_sound(const struct spdy *s)
{
    if (!is_control(s))
        return true;
    unsigned type = (unsigned)(s->head[2] << 8 | s->head[3]);
    uint32_t least = type == RST_STREAM ? 8 : type == SYN_REPLY || type == PING ? 4 : 0;
    return (s->head[0] & 0x7f) == 0 && s->head[1] == VERSION && s->len >= least;
}

static bool end_control(const struct feed *f)
{
    struct spdy *s = f->s;
    switch (s->head[2] << 8 | s->head[3]) {
    case SYN_REPLY: /* its headers say nothing; nobody else's compression depends on them */
        emit_stream_event(f, read_u32(s->body), SPDY_REPLY, NULL, 0);
        if (s->head[4] & FLAG_FIN)
            emit_stream_event(f, read_u32(s->body), SPDY_FIN, NULL, 0);
        return true;
    case RST_STREAM:
        emit_stream_event(f, read_u32(s->body), SPDY_RESET, NULL, 0);
        return true;
    case PING:
        if (!(s->body[3] & 1)) { /* not an answer to one of ours */
            add_control(f->reply, PING, 0, 4);
            buf_add(f->reply, s->body, 4);
        }
        return true;
    case GOAWAY:
        return false;
    default: /* settings, windows, what the server might open */
        return true;
    }
}

static bool end_frame(const struct feed *f)
{
    struct spdy *s = f->s;
    bool goes_on = true;
    if (is_control(s))
        goes_on = end_control(f);
    else if (s->head[4] & FLAG_FIN)
        emit_stream_event(f, read_u32(s->head), SPDY_FIN, NULL, 0);
    s->head_len = 0;
    return goes_on;
}

static void take_body(const struct feed *f, const unsigned char *p, size_t n)
{
    struct spdy *s = f->s;
    if (!is_control(s))
        emit_stream_event(f, read_u32(s->head), SPDY_DATA, p, n);
    else
        for (size_t i = 0; i < n && s->at + i < sizeof(s->body); i++)
            s->body[s->at + i] = p[i];
    s->at += (uint32_t)n;
}

bool spdy_feed(struct spdy *s, const void *bytes, size_t n,
               void (*event)(void *ctx, size_t stream, enum spdy_event e, const void *p, size_t n),
               void *ctx, struct buf *reply)
{
    const struct feed f = {.s = s, .event = event, .ctx = ctx, .reply = reply};
    const unsigned char *p = bytes;
    while (n) {
        if (s->head_len < sizeof(s->head)) {
            s->head[s->head_len++] = *p++;
            n--;
            if (s->head_len < sizeof(s->head))
                continue;
            s->at = 0;
            s->len = read_u32(s->head + 4) & DATA_MAX;
            if (!head_is_sound(s))
                return false;
        }
        size_t take = n < s->len - s->at ? n : s->len - s->at;
        if (take)
            take_body(&f, p, take);
        p += take;
        n -= take;
        if (s->at == s->len && !end_frame(&f))
            return false;
    }
    return true;
}
