/* Tests 16 bytes of JSON text at once. The compiler turns these vectors into SSE2 or NEON, or into
 * plain instructions on other processors. */
#pragma once
#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

enum { JSON_LANES = 16 };
typedef signed char json_lanes __attribute__((vector_size(JSON_LANES)));

static inline json_lanes json_lanes_load(const char *bytes)
{
    json_lanes lanes;
    memcpy(&lanes, bytes, sizeof lanes);
    return lanes;
}

/* One bit for each lane of a comparison's result. */
static inline uint64_t json_lanes_bits(json_lanes matches)
{
#ifdef __SSE2__
    return (uint64_t)_mm_movemask_epi8((__m128i)matches);
#else
    const uint64_t high_bits = 0x8080808080808080, gather = 0x0002040810204081;
    uint64_t halves[2];
    memcpy(halves, &matches, sizeof halves);
    return (le64toh(halves[0]) & high_bits) * gather >> 56 |
           (le64toh(halves[1]) & high_bits) * gather >> 56 << 8;
#endif
}

/* The lanes with a quote, a backslash, a control character or a byte outside ASCII. */
static inline uint64_t json_lanes_special(json_lanes bytes)
{
    return json_lanes_bits((bytes < ' ') | (bytes == '"') | (bytes == '\\'));
}

/* The first such byte; `end` if there is none. */
static inline const char *json_skip_plain(const char *at, const char *end)
{
    for (; end - at >= JSON_LANES; at += JSON_LANES) {
        uint64_t special = json_lanes_special(json_lanes_load(at));
        if (special)
            return at + __builtin_ctzll(special);
    }
    while (at < end && (signed char)*at >= ' ' && *at != '"' && *at != '\\')
        at++;
    return at;
}
