#include "apiserver/encryption/ciphers.h"
#include <gnutls/gnutls.h>
#include <gnutls/crypto.h>
#include <sodium/crypto_secretbox.h>
#include <string.h>

enum { BLOCK = 16, GCM_NONCE = 12, TAG = 16, BOX_NONCE = 24, INFO = 32, DERIVED_KEY = 32 };

/* Room for n more bytes, which count as written. */
static unsigned char *extend(struct buf *out, size_t n)
{
    buf_reserve(out, n + 1);
    out->len += n;
    out->data[out->len] = 0;
    return (unsigned char *)out->data + out->len - n;
}

static gnutls_datum_t datum(const unsigned char *at, size_t len)
{
    return (gnutls_datum_t){(unsigned char *)at, (unsigned)len};
}

static bool fill_randomly(unsigned char *at, size_t n)
{
    return gnutls_rnd(GNUTLS_RND_RANDOM, at, n) == 0;
}

static gnutls_cipher_hd_t start_aes(bool gcm, struct bytes key, const unsigned char *nonce)
{
    static const gnutls_cipher_algorithm_t algorithms[2][3] = {
        {GNUTLS_CIPHER_AES_128_CBC, GNUTLS_CIPHER_AES_192_CBC, GNUTLS_CIPHER_AES_256_CBC},
        {GNUTLS_CIPHER_AES_128_GCM, GNUTLS_CIPHER_AES_192_GCM, GNUTLS_CIPHER_AES_256_GCM}};
    gnutls_datum_t k = datum(key.at, key.len), iv = datum(nonce, gcm ? GCM_NONCE : BLOCK);
    gnutls_cipher_hd_t h;
    bool fits = key.len == 16 || key.len == 24 || key.len == 32;
    return fits && gnutls_cipher_init(&h, algorithms[gcm][key.len / 8 - 2], &k, &iv) == 0 ? h
                                                                                          : NULL;
}

static void end_aes(gnutls_cipher_hd_t *h)
{
    if (*h)
        gnutls_cipher_deinit(*h);
}
#define cleanup_aes __attribute__((cleanup(end_aes)))

static bool seal_cbc(struct bytes key, const char *context, struct bytes plain, struct buf *out)
{
    (void)context;
    size_t padding = BLOCK - plain.len % BLOCK; /* PKCS #7 */
    unsigned char *iv = extend(out, BLOCK + plain.len + padding);
    memset(mempcpy(iv + BLOCK, plain.at, plain.len), (int)padding, padding);
    cleanup_aes gnutls_cipher_hd_t h = fill_randomly(iv, BLOCK) ? start_aes(false, key, iv) : NULL;
    return h && gnutls_cipher_encrypt(h, iv + BLOCK, plain.len + padding) == 0;
}

static bool open_cbc(struct bytes key, const char *context, struct bytes sealed, struct buf *out)
{
    (void)context;
    if (sealed.len <= BLOCK || sealed.len % BLOCK)
        return false;
    size_t n = sealed.len - BLOCK;
    unsigned char *plain = extend(out, n);
    cleanup_aes gnutls_cipher_hd_t h = start_aes(false, key, sealed.at);
    if (!h || gnutls_cipher_decrypt2(h, sealed.at + BLOCK, n, plain, n) != 0)
        return false;
    size_t padding = plain[n - 1];
    if (!padding || padding > BLOCK)
        return false;
    for (size_t i = n - padding; i < n; i++)
        if (plain[i] != padding)
            return false;
    out->len -= padding;
    out->data[out->len] = 0;
    return true;
}

static bool seal_gcm(struct bytes key, const char *context, struct bytes plain, struct buf *out)
{
    unsigned char *nonce = extend(out, GCM_NONCE + plain.len + TAG), *text = nonce + GCM_NONCE;
    cleanup_aes gnutls_cipher_hd_t h =
        fill_randomly(nonce, GCM_NONCE) ? start_aes(true, key, nonce) : NULL;
    return h && gnutls_cipher_add_auth(h, context, strlen(context)) == 0 &&
           gnutls_cipher_encrypt2(h, plain.at, plain.len, text, plain.len) == 0 &&
           gnutls_cipher_tag(h, text + plain.len, TAG) == 0;
}

static bool open_gcm(struct bytes key, const char *context, struct bytes sealed, struct buf *out)
{
    if (sealed.len < GCM_NONCE + TAG)
        return false;
    size_t n = sealed.len - GCM_NONCE - TAG;
    unsigned char tag[TAG];
    cleanup_aes gnutls_cipher_hd_t h = start_aes(true, key, sealed.at);
    return h && gnutls_cipher_add_auth(h, context, strlen(context)) == 0 &&
           gnutls_cipher_decrypt2(h, sealed.at + GCM_NONCE, n, extend(out, n), n) == 0 &&
           gnutls_cipher_tag(h, tag, TAG) == 0 &&
           gnutls_memcmp(tag, sealed.at + GCM_NONCE + n, TAG) == 0;
}

static bool seal_box(struct bytes key, const char *context, struct bytes plain, struct buf *out)
{
    (void)context;
    unsigned char *nonce = extend(out, BOX_NONCE + TAG + plain.len);
    return fill_randomly(nonce, BOX_NONCE) &&
           crypto_secretbox_easy(nonce + BOX_NONCE, plain.at, plain.len, nonce, key.at) == 0;
}

static bool open_box(struct bytes key, const char *context, struct bytes sealed, struct buf *out)
{
    (void)context;
    return sealed.len >= BOX_NONCE + TAG &&
           crypto_secretbox_open_easy(extend(out, sealed.len - BOX_NONCE - TAG),
                                      sealed.at + BOX_NONCE, sealed.len - BOX_NONCE, sealed.at,
                                      key.at) == 0;
}

static bool derive_key(struct bytes seed, const unsigned char *info, unsigned char key[DERIVED_KEY])
{
    gnutls_datum_t s = datum(seed.at, seed.len), i = datum(info, INFO);
    return seed.len >= DERIVED_KEY &&
           gnutls_hkdf_expand(GNUTLS_MAC_SHA256, &s, &i, key, DERIVED_KEY) == 0;
}

static bool seal_derived(struct bytes seed, const char *context, struct bytes plain,
                         struct buf *out)
{
    unsigned char key[DERIVED_KEY], *info = extend(out, INFO);
    return fill_randomly(info, INFO) && derive_key(seed, info, key) &&
           seal_gcm((struct bytes){key, sizeof key}, context, plain, out);
}

static bool open_derived(struct bytes seed, const char *context, struct bytes sealed,
                         struct buf *out)
{
    unsigned char key[DERIVED_KEY];
    return sealed.len >= INFO && derive_key(seed, sealed.at, key) &&
           open_gcm((struct bytes){key, sizeof key}, context,
                    (struct bytes){sealed.at + INFO, sealed.len - INFO}, out);
}

const struct cipher cipher_aescbc = {"aescbc", seal_cbc, open_cbc};
const struct cipher cipher_aesgcm = {"aesgcm", seal_gcm, open_gcm};
const struct cipher cipher_secretbox = {"secretbox", seal_box, open_box};
const struct cipher cipher_derived_aesgcm = {"kms", seal_derived, open_derived};
