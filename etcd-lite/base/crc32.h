/* The two bit orders of CRC-32 (polynomial 0x04C11DB7) in the store's files. Every written byte
 * passes through them several times. Both go on from `crc`, which is 0 at first. */
#pragma once
#include <isa-l/crc.h>
#include <stddef.h>
#include <stdint.h>

/* The same as zlib's crc32(). */
static inline uint32_t crc32_zlib(uint32_t crc, const void *data, size_t len)
{
    return crc32_gzip_refl(crc, data, len);
}

/* High bit first and without inversions, as in libraft's files. */
static inline uint32_t crc32_raft(uint32_t crc, const void *data, size_t len)
{
    return ~crc32_ieee(~crc, data, len);
}
