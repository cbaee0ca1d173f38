/* Base64, RFC 4648. All of the cluster's objects pass here, several times each: two digits at once.
 */
#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include "common/base/base64_blocks.h"
#include "common/base/buf.h"

#define INVALID 0xff

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

static struct {
    char pairs[4096][2];    /* the digits of 12 bits */
    uint32_t bytes[4][256]; /* what a digit adds to the three bytes that four make; the fourth:
                               INVALID */
    pthread_once_t once;
} tables = {.once = PTHREAD_ONCE_INIT};

static void make_tables(void)
{
    uint8_t values[256]; /* of digits, standard or URL-safe */
    memset(values, INVALID, sizeof values);
    for (unsigned i = 0; i < 64; i++)
        values[(unsigned char)digits[i]] = (uint8_t)i;
    values['-'] = 62;
    values['_'] = 63;
    for (unsigned c = 0; c < 256; c++) {
        uint8_t v = values[c], bad = v == INVALID ? INVALID : 0;
        const uint8_t parts[4][4] = {{(uint8_t)(v << 2), 0, 0, bad},
                                     {v >> 4, (uint8_t)(v << 4), 0, bad},
                                     {0, v >> 2, (uint8_t)(v << 6), bad},
                                     {0, 0, v, bad}};
        for (unsigned i = 0; i < 4; i++)
            memcpy(&tables.bytes[i][c], parts[i], 4);
    }
    for (unsigned i = 0; i < 4096; i++) {
        tables.pairs[i][0] = digits[i >> 6];
        tables.pairs[i][1] = digits[i & 63];
    }
}

void buf_add_base64(struct buf *b, const void *p, size_t n)
{
    pthread_once(&tables.once, make_tables);
    const unsigned char *s = p;
    buf_reserve(b, (n + 2) / 3 * 4);
    char *o = b->data + b->len;
    size_t blocks = base64_encode_blocks(s, n, o);
    s += blocks * BASE64_BLOCK_BYTES;
    n -= blocks * BASE64_BLOCK_BYTES;
    o += blocks * BASE64_BLOCK_DIGITS;
    for (; n >= 3; n -= 3, s += 3, o += 4) {
        uint32_t v = (uint32_t)s[0] << 16 | (uint32_t)s[1] << 8 | s[2];
        memcpy(o, tables.pairs[v >> 12], 2);
        memcpy(o + 2, tables.pairs[v & 4095], 2);
    }
    if (n) {
        unsigned second = n == 2 ? s[1] : 0;
        *o++ = digits[s[0] >> 2];
        *o++ = digits[(s[0] & 3) << 4 | second >> 4];
        *o++ = n == 2 ? digits[(second & 15) << 2] : '=';
        *o++ = '=';
    }
    *o = '\0';
    b->len = (size_t)(o - b->data);
}

bool buf_add_base64_decoded(struct buf *b, const char *text, size_t n)
{
    pthread_once(&tables.once, make_tables);
    size_t padding = 0;
    while (n && text[n - 1] == '=' && padding < 2) {
        n--;
        padding++;
    }
    if (n % 4 == 1 || (padding && (n + padding) % 4))
        return false;
    buf_reserve(b, n / 4 * 3 + 4);
    const unsigned char *s = (const unsigned char *)text;
    char *o = b->data + b->len;
    size_t blocks = base64_decode_blocks(s, n, o);
    s += blocks * BASE64_BLOCK_DIGITS;
    n -= blocks * BASE64_BLOCK_DIGITS;
    o += blocks * BASE64_BLOCK_BYTES;
    uint32_t seen = 0; /* of all bytes */
    for (; n >= 4; n -= 4, s += 4, o += 3) {
        uint32_t three = tables.bytes[0][s[0]] | tables.bytes[1][s[1]] | tables.bytes[2][s[2]] |
                         tables.bytes[3][s[3]];
        seen |= three;
        memcpy(o, &three, 4);
    }
    if (n) { /* two digits make a byte, three make two */
        uint32_t rest =
            tables.bytes[0][s[0]] | tables.bytes[1][s[1]] | (n == 3 ? tables.bytes[2][s[2]] : 0);
        seen |= rest;
        memcpy(o, &rest, 2);
        o += n - 1;
    }
    if (((const uint8_t *)&seen)[3]) {
        b->data[b->len] = '\0';
        return false;
    }
    *o = '\0';
    b->len = (size_t)(o - b->data);
    return true;
}

void buf_add_base64_url(struct buf *b, const void *p, size_t n)
{
    size_t start = b->len;
    buf_add_base64(b, p, n);
    while (b->len > start && b->data[b->len - 1] == '=')
        b->data[--b->len] = '\0';
    for (char *c = b->data + start; c < b->data + b->len; c++)
        *c = *c == '+' ? '-' : *c == '/' ? '_' : *c;
}
