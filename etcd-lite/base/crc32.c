/* Carry-less multiplication folds long data into one block with the same checksum, and a table does
 * the rest. See Gopal et al., "Fast CRC Computation for Generic Polynomials Using PCLMULQDQ
 * Instruction" (Intel, 2009). */
#include "etcd-lite/base/crc32.h"
#include <pthread.h>
#include <zlib.h>
#ifdef __x86_64__
#include <immintrin.h>
#endif

enum { BLOCK = 16, POLYNOMIAL = 0x04c11db7 };
enum bit_order { LOW_FIRST, HIGH_FIRST };

#ifdef __x86_64__
__attribute__((target("pclmul,ssse3"))) static void
fold_blocks(enum bit_order order, uint32_t state, const uint8_t *data, size_t len, uint8_t *out)
{
    /* For each half of a block, the power of x that moves it on by one block, modulo the
     * polynomial. */
    __m128i factors = _mm_set_epi64x(0x0ccaa009e, 0x1751997d0);
    __m128i bytes = _mm_setr_epi8(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
    __m128i carried = _mm_cvtsi32_si128((int)state), sum = carried;
    if (order == HIGH_FIRST) {
        factors = _mm_set_epi64x(0xc5b9cd4c, 0xe8a45605);
        bytes = _mm_xor_si128(bytes, _mm_set1_epi8(BLOCK - 1));
        carried = _mm_slli_si128(carried, BLOCK - sizeof state);
    }
    for (size_t at = 0; at < len; at += BLOCK) {
        __m128i block = _mm_loadu_si128((const void *)(data + at));
        sum = _mm_xor_si128(carried, _mm_shuffle_epi8(block, bytes));
        carried = _mm_xor_si128(_mm_clmulepi64_si128(sum, factors, 0x00),
                                _mm_clmulepi64_si128(sum, factors, 0x11));
    }
    _mm_storeu_si128((void *)out, _mm_shuffle_epi8(sum, bytes));
}
#endif

/* Returns how many bytes it has folded into `out`, which is then to be summed from state 0. */
static size_t fold(enum bit_order order, uint32_t state, const void *data, size_t len,
                   uint8_t out[BLOCK])
{
#ifdef __x86_64__
    if (len > BLOCK && __builtin_cpu_supports("pclmul") && __builtin_cpu_supports("ssse3")) {
        fold_blocks(order, state, data, len - len % BLOCK, out);
        return len - len % BLOCK;
    }
#else
    (void)order, (void)state, (void)data, (void)len, (void)out;
#endif
    return 0;
}

uint32_t crc32_zlib(uint32_t crc, const void *data, size_t len)
{
    uint8_t block[BLOCK] = {0};
    size_t done = fold(LOW_FIRST, ~crc, data, len, block);
    if (done)
        crc = (uint32_t)crc32_z(UINT32_MAX, block, BLOCK);
    return len > done ? (uint32_t)crc32_z(crc, (const uint8_t *)data + done, len - done) : crc;
}

static uint32_t table[256];

static void fill_table(void)
{
    for (uint32_t byte = 0; byte < 256; byte++) {
        uint32_t crc = byte << 24;
        for (int bit = 0; bit < 8; bit++)
            crc = crc << 1 ^ (crc >> 31 ? POLYNOMIAL : 0);
        table[byte] = crc;
    }
}

static uint32_t sum_bytes(uint32_t crc, const uint8_t *data, size_t from, size_t to)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, fill_table);
    for (size_t i = from; i < to; i++)
        crc = crc << 8 ^ table[crc >> 24 ^ data[i]];
    return crc;
}

uint32_t crc32_raft(uint32_t crc, const void *data, size_t len)
{
    uint8_t block[BLOCK] = {0};
    size_t done = fold(HIGH_FIRST, crc, data, len, block);
    return sum_bytes(done ? sum_bytes(0, block, 0, BLOCK) : crc, data, done, len);
}
