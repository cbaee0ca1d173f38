/* A gzip encoder for responses that stay open, with no compressor state between calls. */
#pragma once
#include "common/base/buf.h"

/* Zero-initialized is a new stream. */
struct gzip_stream {
    uint32_t checksum, length;
    bool has_header;
};
/* Appends a piece that the client can decode at once. Without `compresses`, it is only framed. */
void gzip_stream_add(struct gzip_stream *stream, const char *bytes, size_t length, bool compresses,
                     struct buf *out);
void gzip_stream_finish(struct gzip_stream *stream, struct buf *out);
