#include "common/tls/sha256.h"
#include <gnutls/crypto.h>
#include <string.h>
#include "common/base/mem.h"

char *sha256_hex(const char *text)
{
    unsigned char digest[32] = {0};
    gnutls_hash_fast(GNUTLS_DIG_SHA256, text, strlen(text), digest);
    char *hex = mem_alloc(65);
    for (size_t i = 0; i < sizeof digest; i++) {
        hex[2 * i] = "0123456789abcdef"[digest[i] >> 4];
        hex[2 * i + 1] = "0123456789abcdef"[digest[i] & 15];
    }
    return hex;
}
