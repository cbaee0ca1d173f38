/* The gzip encoder of all responses. It keeps no compressor state between calls. */
#pragma once
#include "common/base/buf.h"

/* Zero-initialized is a new stream. */
struct gzip_stream {
    uint32_t checksum;
    size_t length;
    bool has_header;
};
/* Appends a piece that the client can decode at once. Without `compresses`, it is only framed. */
void gzip_stream_add(struct gzip_stream *stream, const char *bytes, size_t length, bool compresses,
                     struct buf *out);
/* Continues the stream with pieces that were encoded by `later`, which began with has_header set.
 * The caller sends those pieces. */
void gzip_stream_join(struct gzip_stream *stream, const struct gzip_stream *later);
void gzip_stream_finish(struct gzip_stream *stream, struct buf *out);
