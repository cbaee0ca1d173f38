#include "common/self_signed.h"
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <string.h>
#include "common/address.h"
#include "common/timefmt.h"

enum { DAY = 86400, LIFETIME = 10 * 365 * DAY };

/* These functions return GnuTLS's result. */

static int set_names(gnutls_x509_crt_t crt, const struct self_signed_names *names)
{
    struct address address;
    int rc = gnutls_x509_crt_set_dn_by_oid(crt, GNUTLS_OID_X520_COMMON_NAME, 0, names->common_name,
                                           (unsigned)strlen(names->common_name));
    if (rc >= 0)
        rc = gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_DNSNAME, names->dns_name,
                                                  (unsigned)strlen(names->dns_name),
                                                  GNUTLS_FSAN_SET);
    if (rc >= 0 && names->address && address_parse(names->address, &address))
        rc = gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_IPADDRESS, address.bytes,
                                                  (unsigned)address_size(&address),
                                                  GNUTLS_FSAN_APPEND);
    return rc;
}

static int sign_with_new_key(gnutls_x509_crt_t crt, gnutls_x509_privkey_t key)
{
    unsigned char serial[16] = {1}; /* positive, and always of the same length */
    time_t now = (time_t)time_now_seconds();
    int rc = gnutls_rnd(GNUTLS_RND_NONCE, serial + 1, sizeof serial - 1);
    if (rc >= 0)
        rc = gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA,
                                          GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_version(crt, 3);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_key(crt, key);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_serial(crt, serial, sizeof serial);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_activation_time(crt, now - DAY);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_expiration_time(crt, now + LIFETIME);
    return rc < 0 ? rc : gnutls_x509_crt_sign2(crt, crt, key, GNUTLS_DIG_SHA256, 0);
}

static void move_text(struct buf *to, gnutls_datum_t *text)
{
    if (!text->data)
        return;
    buf_add(to, text->data, text->size);
    explicit_bzero(text->data, text->size);
    gnutls_free(text->data);
}

bool self_signed_generate(const struct self_signed_names *names, struct buf *certificate,
                          struct buf *key, struct error **err)
{
    gnutls_x509_crt_t crt = NULL;
    gnutls_x509_privkey_t private_key = NULL;
    gnutls_datum_t crt_pem = {0}, key_pem = {0};
    int rc = gnutls_x509_crt_init(&crt);
    if (rc >= 0)
        rc = gnutls_x509_privkey_init(&private_key);
    if (rc >= 0)
        rc = set_names(crt, names);
    if (rc >= 0)
        rc = sign_with_new_key(crt, private_key);
    if (rc >= 0)
        rc = gnutls_x509_crt_export2(crt, GNUTLS_X509_FMT_PEM, &crt_pem);
    if (rc >= 0)
        rc = gnutls_x509_privkey_export2(private_key, GNUTLS_X509_FMT_PEM, &key_pem);
    if (rc < 0)
        error_setf(err, "generating a self-signed certificate: %s", gnutls_strerror(rc));
    move_text(certificate, &crt_pem);
    move_text(key, &key_pem);
    gnutls_x509_crt_deinit(crt);
    gnutls_x509_privkey_deinit(private_key);
    return rc >= 0;
}
