/* A hash that takes eight bytes at a time, for tables in memory. Collisions are easy to construct,
 * so the table must bound its searches or hold no keys that clients choose. */
#pragma once
#include <stdint.h>
#include <string.h>

static inline uint32_t quick_hash(const char *bytes, size_t len)
{
    const uint64_t golden_ratio = 0x9e3779b97f4a7c15;
    uint64_t hash = len, word = 0;
    for (size_t at = 0; at + sizeof word < len; at += sizeof word) {
        memcpy(&word, bytes + at, sizeof word);
        hash = (hash ^ word) * golden_ratio;
        hash ^= hash >> 32;
    }
    if (len >= sizeof word)
        memcpy(&word, bytes + len - sizeof word, sizeof word);
    else
        for (size_t at = 0; at < len; at++)
            word = word << 8 | (unsigned char)bytes[at];
    return (uint32_t)((hash ^ word ^ word >> 32) * golden_ratio >> 32);
}
