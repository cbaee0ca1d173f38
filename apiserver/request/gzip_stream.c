/* One gzip member (RFC 1952) whose pieces are compressed independently. Each ends with an empty
 * stored block (RFC 1951 section 3.2.4), without which Go's decoder holds its output back. */
#include "apiserver/request/gzip_stream.h"
#include <endian.h>
#include <sys/param.h>
#include <zlib.h>

static void add_header(struct gzip_stream *stream, struct buf *out)
{
    static const unsigned char header[10] = {0x1f, 0x8b, Z_DEFLATED};
    if (!stream->has_header)
        buf_add(out, header, sizeof header);
    stream->has_header = true;
}

static void add_stored_block(const char *bytes, uint16_t length, bool is_last, struct buf *out)
{
    const uint16_t lengths[] = {htole16(length), htole16((uint16_t)~length)};
    buf_addc(out, (char)is_last);
    buf_add(out, lengths, sizeof lengths);
    buf_add(out, bytes, length);
}

/* False, with nothing appended, if the bytes do not shrink or zlib has no memory. */
static bool add_compressed(const char *bytes, size_t length, struct buf *out)
{
    enum { MEMORY_LEVEL = 7 };
    buf_reserve(out, length);
    z_stream z = {.next_in = (Bytef *)bytes,
                  .avail_in = (uInt)length,
                  .next_out = (Bytef *)out->data + out->len,
                  .avail_out = (uInt)length};
    if (deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, -MAX_WBITS, MEMORY_LEVEL, Z_DEFAULT_STRATEGY) !=
        Z_OK)
        return false;
    bool fits = deflate(&z, Z_SYNC_FLUSH) == Z_OK && z.avail_out > 0;
    if (fits)
        out->len += z.total_out;
    deflateEnd(&z);
    return fits;
}

void gzip_stream_add(struct gzip_stream *stream, const char *bytes, size_t length, bool compresses,
                     struct buf *out)
{
    add_header(stream, out);
    stream->checksum = (uint32_t)crc32_z(stream->checksum, (const Bytef *)bytes, length);
    stream->length += (uint32_t)length;
    if (compresses && add_compressed(bytes, length, out))
        return;
    for (size_t at = 0; at < length; at += UINT16_MAX)
        add_stored_block(bytes + at, (uint16_t)MIN(length - at, UINT16_MAX), false, out);
    add_stored_block("", 0, false, out);
}

void gzip_stream_finish(struct gzip_stream *stream, struct buf *out)
{
    add_header(stream, out);
    add_stored_block("", 0, true, out);
    const uint32_t trailer[] = {htole32(stream->checksum), htole32(stream->length)};
    buf_add(out, trailer, sizeof trailer);
}
