/* Appends records of protobuf's wire format to a buffer. These functions do not keep the buffer's
 * final NUL. https://protobuf.dev/programming-guides/encoding/ */
#pragma once
#include <string.h>
#include "common/base/buf.h"

enum { WIRE_VARINT = 0, WIRE_FIXED64 = 1, WIRE_BYTES = 2 };
enum { WIRE_VARINT_MAX = 10, WIRE_HEAD_MAX = 2 * WIRE_VARINT_MAX };

/* Where at least that many bytes can be written. wire_advance() then counts those that were. */
static inline char *wire_reserve(struct buf *b, size_t bytes)
{
    if (b->cap - b->len <= bytes)
        buf_reserve(b, bytes);
    return b->data + b->len;
}

static inline void wire_advance(struct buf *b, const char *end)
{
    b->len = (size_t)(end - b->data);
}

static inline char *wire_write_varint(char *to, uint64_t value)
{
    for (; value >= 0x80; value >>= 7)
        *to++ = (char)(value | 0x80);
    *to++ = (char)value;
    return to;
}

/* A tag, and the value or length that follows it. */
static inline char *wire_write_head(char *to, uint32_t number, unsigned type, uint64_t value)
{
    return wire_write_varint(wire_write_varint(to, number << 3 | type), value);
}

static inline void wire_put_head(struct buf *b, uint32_t number, unsigned type, uint64_t value)
{
    wire_advance(b, wire_write_head(wire_reserve(b, WIRE_HEAD_MAX), number, type, value));
}

static inline void wire_put_int(struct buf *b, uint32_t number, int64_t value)
{
    wire_put_head(b, number, WIRE_VARINT, (uint64_t)value);
}

static inline void wire_put_bytes(struct buf *b, uint32_t number, const void *bytes, size_t length)
{
    char *to = wire_write_head(wire_reserve(b, WIRE_HEAD_MAX + length), number, WIRE_BYTES, length);
    wire_advance(b, mempcpy(to, bytes, length));
}

/* Begins a record whose content is appended next, and returns the place for wire_close(). Its
 * length gets one byte, and the content is moved if that is not enough. */
static inline size_t wire_open(struct buf *b, uint32_t number)
{
    wire_put_head(b, number, WIRE_BYTES, 0);
    return b->len;
}

static inline void wire_close(struct buf *b, size_t begin)
{
    size_t length = b->len - begin;
    if (length >= 0x80) {
        size_t more = (size_t)(63 - __builtin_clzll(length)) / 7;
        wire_reserve(b, more);
        memmove(b->data + begin + more, b->data + begin, length);
        b->len += more;
    }
    wire_write_varint(b->data + begin - 1, length);
}
