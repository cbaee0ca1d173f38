/* One gzip member (RFC 1952) whose pieces are compressed independently. Each ends with an empty
 * stored block (RFC 1951 section 3.2.4), without which Go's decoder holds its output back.
 * ISA-L compresses several times as fast as zlib at its lowest level, and about as well. */
#include "apiserver/request/gzip_stream.h"
#include <endian.h>
#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>
#include <sys/param.h>
#include <zlib.h>
#include "common/base/mem.h"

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

/* False, with nothing appended, if the bytes do not shrink. */
static bool add_compressed(const char *bytes, size_t length, struct buf *out)
{
    if (!length || length > UINT32_MAX)
        return false;
    buf_reserve(out, length);
    cleanup_free struct isal_zstream *z = mem_alloc(sizeof *z);
    isal_deflate_stateless_init(z);
    z->level = 1;
    z->flush = FULL_FLUSH;
    z->next_in = (uint8_t *)bytes;
    z->next_out = (uint8_t *)out->data + out->len;
    z->avail_in = z->avail_out = (uint32_t)length;
    bool fits = isal_deflate_stateless(z) == COMP_OK && z->avail_out > 0;
    if (fits)
        out->len += z->total_out;
    return fits;
}

void gzip_stream_add(struct gzip_stream *stream, const char *bytes, size_t length, bool compresses,
                     struct buf *out)
{
    add_header(stream, out);
    stream->checksum = crc32_gzip_refl(stream->checksum, (const unsigned char *)bytes, length);
    stream->length += length;
    if (compresses && add_compressed(bytes, length, out))
        return;
    for (size_t at = 0; at < length; at += UINT16_MAX)
        add_stored_block(bytes + at, (uint16_t)MIN(length - at, UINT16_MAX), false, out);
    add_stored_block("", 0, false, out);
}

void gzip_stream_join(struct gzip_stream *stream, const struct gzip_stream *later)
{
    stream->checksum =
        (uint32_t)crc32_combine64(stream->checksum, later->checksum, (z_off64_t)later->length);
    stream->length += later->length;
}

void gzip_stream_finish(struct gzip_stream *stream, struct buf *out)
{
    add_header(stream, out);
    add_stored_block("", 0, true, out);
    const uint32_t trailer[] = {htole32(stream->checksum), htole32((uint32_t)stream->length)};
    buf_add(out, trailer, sizeof trailer);
}
