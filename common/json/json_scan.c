/* Each kind of character becomes a mask with one bit for each byte of a block. A running XOR over
 * the quotes gives the bytes inside strings, and the brackets outside them are counted. */
#include "common/json/json_scan.h"
#include "common/json/json_lanes.h"

enum { BLOCK = 64 };

struct masks {
    uint64_t quotes, backslashes, opening, closing;
};

static struct masks classify(const char *block)
{
    struct masks m = {0};
#pragma GCC unroll 4
    for (int i = 0; i < BLOCK; i += JSON_LANES) {
        json_lanes bytes = json_lanes_load(block + i);
        json_lanes folded = bytes | 0x20; /* '[' becomes '{', and ']' becomes '}' */
        m.quotes |= json_lanes_bits(bytes == '"') << i;
        m.backslashes |= json_lanes_bits(bytes == '\\') << i;
        m.opening |= json_lanes_bits(folded == '{') << i;
        m.closing |= json_lanes_bits(folded == '}') << i;
    }
    return m;
}

/* The bytes that a backslash escapes, among the block's first `len`. */
static uint64_t find_escaped(struct json_scan *scan, uint64_t backslashes, size_t len)
{
    uint64_t escaped = scan->escaped, last = (uint64_t)1 << (len - 1), backslash = 0;
    for (backslashes &= ~escaped; backslashes; backslashes &= ~(backslash | escaped)) {
        backslash = backslashes & -backslashes;
        escaped |= backslash << 1;
    }
    scan->escaped = backslash == last;
    return escaped;
}

static uint64_t find_strings(struct json_scan *scan, uint64_t quotes)
{
    uint64_t inside = quotes ^ scan->in_string;
    for (int shift = 1; shift < BLOCK; shift *= 2)
        inside ^= inside << shift;
    scan->in_string = inside >> (BLOCK - 1);
    return inside;
}

/* Within a string: the next quote or the end, or the first of the backslashes before that. */
static const char *skip_plain_text(const char *at, const char *end)
{
    const char *quote = memchr(at, '"', (size_t)(end - at)), *to = quote ? quote : end;
    while (to > at && to[-1] == '\\')
        to--;
    return to;
}

const char *json_scan_out(struct json_scan *scan, size_t depth, const char *at, const char *end)
{
    while (at < end) {
        size_t len = end - at < BLOCK ? (size_t)(end - at) : BLOCK;
        char padded[BLOCK];
        if (len < BLOCK)
            memcpy(memset(padded, ' ', sizeof padded), at, len);
        struct masks m = classify(len < BLOCK ? padded : at);
        uint64_t escaped = find_escaped(scan, m.backslashes, len);
        uint64_t text = escaped | find_strings(scan, m.quotes & ~escaped);
        for (uint64_t left = (m.opening | m.closing) & ~text; left; left &= left - 1) {
            int i = __builtin_ctzll(left);
            scan->depth += 2 * (m.opening >> i & 1) - 1;
            if (scan->depth == depth) {
                scan->in_string = scan->escaped = false;
                return at + i + 1;
            }
        }
        at += len;
        if (scan->in_string && !m.quotes && !scan->escaped)
            at = skip_plain_text(at, end);
    }
    return end;
}
