/* The method and its constants are from Muła and Lemire, "Faster Base64 Encoding and Decoding Using
 * AVX2 Instructions" (https://arxiv.org/abs/1704.00605). Each half of a vector holds 12 bytes but
 * is read or written as 16, so the loops stop before the end of the input. */
#include "common/base/base64_blocks.h"
#ifdef __x86_64__
#include <immintrin.h>

#define IN_BOTH_HALVES(...) _mm256_broadcastsi128_si256(_mm_setr_epi8(__VA_ARGS__))
enum { HALF = BASE64_BLOCK_BYTES / 2 };

__attribute__((target("avx2"))) static size_t encode(const unsigned char *bytes, size_t len,
                                                     char *out)
{
    const __m256i spread = IN_BOTH_HALVES(1, 0, 2, 1, 4, 3, 5, 4, 7, 6, 8, 7, 10, 9, 11, 10);
    const __m256i offsets =
        IN_BOTH_HALVES(65, 71, -4, -4, -4, -4, -4, -4, -4, -4, -4, -4, -19, -16, 0, 0);
    size_t blocks = len / BASE64_BLOCK_BYTES - 1;
    for (size_t i = 0; i < blocks; i++, bytes += BASE64_BLOCK_BYTES, out += BASE64_BLOCK_DIGITS) {
        __m256i in = _mm256_loadu2_m128i((const void *)(bytes + HALF), (const void *)bytes);
        in = _mm256_shuffle_epi8(in, spread);
        __m256i even =
            _mm256_mulhi_epu16(in & _mm256_set1_epi32(0x0fc0fc00), _mm256_set1_epi32(0x04000040));
        __m256i odd =
            _mm256_mullo_epi16(in & _mm256_set1_epi32(0x003f03f0), _mm256_set1_epi32(0x01000010));
        __m256i values = even | odd;
        __m256i range = _mm256_sub_epi8(_mm256_subs_epu8(values, _mm256_set1_epi8(51)),
                                        _mm256_cmpgt_epi8(values, _mm256_set1_epi8(25)));
        _mm256_storeu_si256((void *)out,
                            _mm256_add_epi8(values, _mm256_shuffle_epi8(offsets, range)));
    }
    return blocks;
}

__attribute__((target("avx2"))) static size_t decode(const unsigned char *digits, size_t len,
                                                     char *out)
{
    /* A byte is a digit if the entries for its two nibbles have no bit in common. */
    const __m256i by_low =
        IN_BOTH_HALVES(21, 17, 17, 17, 17, 17, 17, 17, 17, 17, 19, 26, 27, 27, 27, 26);
    const __m256i by_high =
        IN_BOTH_HALVES(16, 16, 1, 2, 4, 8, 4, 8, 16, 16, 16, 16, 16, 16, 16, 16);
    const __m256i offsets =
        IN_BOTH_HALVES(0, 16, 19, 4, -65, -65, -71, -71, 0, 0, 0, 0, 0, 0, 0, 0);
    const __m256i gather = IN_BOTH_HALVES(2, 1, 0, 6, 5, 4, 10, 9, 8, 14, 13, 12, -1, -1, -1, -1);
    const __m256i nibble = _mm256_set1_epi8(15);
    size_t blocks = len / BASE64_BLOCK_DIGITS - 1;
    for (size_t i = 0; i < blocks; i++, digits += BASE64_BLOCK_DIGITS, out += BASE64_BLOCK_BYTES) {
        __m256i in = _mm256_loadu_si256((const void *)digits);
        __m256i high = _mm256_srli_epi32(in, 4) & nibble;
        if (!_mm256_testz_si256(_mm256_shuffle_epi8(by_low, in & nibble),
                                _mm256_shuffle_epi8(by_high, high)))
            return i;
        __m256i range = _mm256_add_epi8(high, _mm256_cmpeq_epi8(in, _mm256_set1_epi8('/')));
        __m256i values = _mm256_add_epi8(in, _mm256_shuffle_epi8(offsets, range));
        __m256i pairs = _mm256_maddubs_epi16(values, _mm256_set1_epi16(0x0140));
        __m256i bytes =
            _mm256_shuffle_epi8(_mm256_madd_epi16(pairs, _mm256_set1_epi32(0x00011000)), gather);
        _mm_storeu_si128((void *)out, _mm256_castsi256_si128(bytes));
        _mm_storeu_si128((void *)(out + HALF), _mm256_extracti128_si256(bytes, 1));
    }
    return blocks;
}

size_t base64_encode_blocks(const unsigned char *bytes, size_t len, char *out)
{
    return len > BASE64_BLOCK_BYTES && __builtin_cpu_supports("avx2") ? encode(bytes, len, out) : 0;
}

size_t base64_decode_blocks(const unsigned char *digits, size_t len, char *out)
{
    return len > BASE64_BLOCK_DIGITS && __builtin_cpu_supports("avx2") ? decode(digits, len, out)
                                                                       : 0;
}
#else
size_t base64_encode_blocks(const unsigned char *bytes, size_t len, char *out)
{
    (void)bytes, (void)len, (void)out;
    return 0;
}

size_t base64_decode_blocks(const unsigned char *digits, size_t len, char *out)
{
    (void)digits, (void)len, (void)out;
    return 0;
}
#endif
