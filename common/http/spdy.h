/* The client's end of a SPDY/3.1 connection, as container runtimes serve exec and attach: a few
 * streams, opened all at once. Without I/O of its own: bytes in, bytes out. Flow control is left to
 * TCP, as the runtimes' servers do.
 * https://www.chromium.org/spdy/spdy-protocol/spdy-protocol-draft3-1/ */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "common/base/buf.h"

enum { SPDY_STREAMS_MAX = 8 };
enum spdy_event {
    SPDY_REPLY, /* the server has taken the stream */
    SPDY_DATA,
    SPDY_FIN,   /* the server has said all on it */
    SPDY_RESET, /* the stream is over */
};

/* Zero-initialized. */
struct spdy {
    unsigned char head[8],
        body[8]; /* of a frame; of a control frame's body as much as is looked at */
    size_t head_len;
    uint32_t at, len; /* of the frame's body */
    size_t streams;
};
/* A name or a value as it stands in a header block, before the compression. */
void spdy_add_string(struct buf *out, const char *text, size_t len);
/* Opens streams 0 to n - 1, each with one header. Once for a connection: what is opened together
 * shares one compression. */
void spdy_open(struct spdy *s, struct buf *out, const char *header, const char *const *values,
               size_t n);
/* Not before the stream's SPDY_REPLY: servers forget what comes earlier. */
void spdy_data(struct buf *out, size_t stream, const void *p, size_t n, bool fin);
/* Takes what the server sent; answers to pings are appended to reply. False when the server goes
 * away or broke the protocol: nothing more of it is to be read. */
bool spdy_feed(struct spdy *s, const void *bytes, size_t n,
               void (*event)(void *ctx, size_t stream, enum spdy_event e, const void *p, size_t n),
               void *ctx, struct buf *reply);
