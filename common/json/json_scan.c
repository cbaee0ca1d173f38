/* Each kind of character becomes a mask with one bit for each byte of a block. A running XOR over
 * the quotes gives the bytes inside strings, and the brackets outside them are counted. AVX2 makes
 * this twice as fast as the portable vectors. */
#include "common/json/json_scan.h"
#include "common/json/json_lanes.h"
#ifdef __x86_64__
#include <immintrin.h>
#endif

enum { BLOCK = 64 };

struct masks {
    uint64_t quotes, backslashes, opening, closing;
};

/* What differs between processors. The functions that take it are compiled once for each. */
struct steps {
    struct masks (*classify)(const char *block);
    uint64_t (*running_xor)(uint64_t bits);
    bool counts_bits; /* in one instruction */
};

static inline struct masks classify(const char *block)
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

static inline uint64_t running_xor(uint64_t bits)
{
#pragma GCC unroll 6
    for (int shift = 1; shift < BLOCK; shift *= 2)
        bits ^= bits << shift;
    return bits;
}

/* The bytes that a backslash escapes, among the block's first `len`. */
static inline uint64_t find_escaped(struct json_scan *scan, uint64_t backslashes, size_t len)
{
    uint64_t first = scan->escaped, escaping = backslashes & ~first;
    for (uint64_t twins; (twins = escaping & escaping << 1);)
        escaping ^= twins & -twins;
    scan->escaped = escaping >> (len - 1) & 1;
    return escaping << 1 | first;
}

/* Within a string: the next quote or the end, or the first of the backslashes before that. */
static const char *skip_plain_text(const char *at, const char *end)
{
    const char *quote = memchr(at, '"', (size_t)(end - at)), *to = quote ? quote : end;
    while (to > at && to[-1] == '\\')
        to--;
    return to;
}

/* Returns how many of the block's bytes it takes to come down to `depth`, or 0. */
__attribute__((always_inline)) static inline int
scan_block(struct steps steps, struct json_scan *scan, size_t depth, struct masks m, size_t len)
{
    uint64_t escaped = find_escaped(scan, m.backslashes, len);
    uint64_t strings = steps.running_xor(m.quotes & ~escaped) ^ -(uint64_t)scan->in_string;
    scan->in_string = strings >> (BLOCK - 1);
    uint64_t opening = m.opening & ~(strings | escaped), closing = m.closing & ~(strings | escaped);
    uint64_t empty = opening & closing >> 1; /* most brackets of managedFields are "{}" */
    opening ^= empty;
    closing ^= empty << 1;
    if (steps.counts_bits && scan->depth - depth > (size_t)__builtin_popcountll(closing)) {
        scan->depth += (size_t)(__builtin_popcountll(opening) - __builtin_popcountll(closing));
        return 0;
    }
    for (uint64_t left = opening | closing; left; left &= left - 1) {
        int i = __builtin_ctzll(left);
        scan->depth += 2 * (opening >> i & 1) - 1;
        if (scan->depth == depth)
            return i + 1;
    }
    return 0;
}

__attribute__((always_inline)) static inline const char *
scan_out(struct steps steps, struct json_scan *state, size_t depth, const char *at, const char *end)
{
    struct json_scan scan = *state;
    int taken = 0;
    while (end - at >= BLOCK) {
        struct masks m = steps.classify(at);
        if ((taken = scan_block(steps, &scan, depth, m, BLOCK)))
            break;
        at += BLOCK;
        if (!m.quotes && scan.in_string && !scan.escaped)
            at = skip_plain_text(at, end);
    }
    if (!taken && at < end) {
        char padded[BLOCK];
        memcpy(memset(padded, ' ', sizeof padded), at, (size_t)(end - at));
        taken = scan_block(steps, &scan, depth, steps.classify(padded), (size_t)(end - at));
    }
    if (taken)
        scan.in_string = scan.escaped = false; /* they describe the end of the block */
    *state = scan;
    return taken ? at + taken : end;
}

const char *json_scan_out_portably(struct json_scan *scan, size_t depth, const char *at,
                                   const char *end)
{
    return scan_out((struct steps){classify, running_xor, false}, scan, depth, at, end);
}

#ifdef __x86_64__
#define WITH_AVX2 __attribute__((target("avx2,popcnt,pclmul")))

WITH_AVX2 static inline uint64_t find_with_avx2(__m256i low, __m256i high, char wanted)
{
    __m256i all = _mm256_set1_epi8(wanted);
    return (uint32_t)_mm256_movemask_epi8(_mm256_cmpeq_epi8(low, all)) |
           (uint64_t)(uint32_t)_mm256_movemask_epi8(_mm256_cmpeq_epi8(high, all)) << (BLOCK / 2);
}

WITH_AVX2 static inline struct masks classify_with_avx2(const char *block)
{
    __m256i low = _mm256_loadu_si256((const void *)block), fold = _mm256_set1_epi8(0x20),
            high = _mm256_loadu_si256((const void *)(block + BLOCK / 2));
    return (struct masks){find_with_avx2(low, high, '"'), find_with_avx2(low, high, '\\'),
                          find_with_avx2(low | fold, high | fold, '{'),
                          find_with_avx2(low | fold, high | fold, '}')};
}

/* It is a multiplication without carries by all ones. */
WITH_AVX2 static inline uint64_t running_xor_with_avx2(uint64_t bits)
{
    return (uint64_t)_mm_cvtsi128_si64(
        _mm_clmulepi64_si128(_mm_cvtsi64_si128((long long)bits), _mm_set1_epi8(-1), 0));
}

WITH_AVX2 static const char *scan_out_with_avx2(struct json_scan *scan, size_t depth,
                                                const char *at, const char *end)
{
    const struct steps steps = {classify_with_avx2, running_xor_with_avx2, true};
    return scan_out(steps, scan, depth, at, end);
}
#endif

const char *json_scan_out(struct json_scan *scan, size_t depth, const char *at, const char *end)
{
#ifdef __x86_64__
    if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("popcnt") &&
        __builtin_cpu_supports("pclmul"))
        return scan_out_with_avx2(scan, depth, at, end);
#endif
    return json_scan_out_portably(scan, depth, at, end);
}
