/* Checks and generates the self-signed serving certificate: ECDSA P-256, valid for a year, for the
 * node's name and addresses. Key and certificate are replaced one after the other, so the check
 * also verifies that they belong together. main.c repeats it daily. */
#include "kubelet/server/certificate.h"
#include "common/address.h"
#include "common/buf.h"
#include "common/mem.h"
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <string.h>

enum {
    DAY = 24 * 3600,
    LIFE = 365 * DAY,
    RENEW_BEFORE = 30 * DAY,
    STARTED_BEFORE = 3600 /* clocks differ */
};

struct pair {
    gnutls_x509_crt_t crt;
    gnutls_x509_privkey_t key;
};

static void pair_clear(struct pair *p)
{
    if (p->crt)
        gnutls_x509_crt_deinit(p->crt);
    if (p->key)
        gnutls_x509_privkey_deinit(p->key);
}
#define cleanup_pair __attribute__((cleanup(pair_clear)))

static bool pair_init(struct pair *p)
{
    return gnutls_x509_crt_init(&p->crt) == 0 && gnutls_x509_privkey_init(&p->key) == 0;
}

/* --- the one that is there --- */

static bool read_pem(const char *path, struct buf *text, gnutls_datum_t *out)
{
    if (!buf_read_file(text, path, NULL))
        return false;
    *out = (gnutls_datum_t){(unsigned char *)text->data, (unsigned)text->len};
    return true;
}

static bool is_for_all(gnutls_x509_crt_t crt, const char *hostname, const char *addresses)
{
    cleanup_free char *list = mem_strdup(addresses);
    char *save = NULL;
    bool ok = gnutls_x509_crt_check_hostname(crt, hostname) != 0;
    for (char *ip = strtok_r(list, ",", &save); ip && ok; ip = strtok_r(NULL, ",", &save)) {
        struct address a;
        ok = address_parse(ip, &a) &&
             gnutls_x509_crt_check_ip(crt, a.bytes, (unsigned)address_size(&a), 0) != 0;
    }
    return ok;
}

static bool is_good(const char *cert_file, const char *key_file, const char *hostname,
                    const char *addresses, int64_t now)
{
    cleanup_pair struct pair p = {0};
    cleanup_buf struct buf cert = {0}, key = {0};
    gnutls_datum_t data;
    unsigned char of_cert[64], of_key[64];
    size_t cert_len = sizeof(of_cert), key_len = sizeof(of_key);
    return pair_init(&p) && read_pem(cert_file, &cert, &data) &&
           gnutls_x509_crt_import(p.crt, &data, GNUTLS_X509_FMT_PEM) == 0 &&
           read_pem(key_file, &key, &data) &&
           gnutls_x509_privkey_import(p.key, &data, GNUTLS_X509_FMT_PEM) == 0 &&
           gnutls_x509_crt_get_key_id(p.crt, 0, of_cert, &cert_len) == 0 &&
           gnutls_x509_privkey_get_key_id(p.key, 0, of_key, &key_len) == 0 && cert_len == key_len &&
           memcmp(of_cert, of_key, cert_len) == 0 &&
           gnutls_x509_crt_get_expiration_time(p.crt) > now + RENEW_BEFORE &&
           is_for_all(p.crt, hostname, addresses);
}

/* --- a new one --- */

static int set_names(gnutls_x509_crt_t crt, const char *hostname, const char *addresses,
                     int64_t now)
{
    cleanup_free char *name = mem_printf("%s@%lld", hostname, (long long)now),
                      *list = mem_strdup(addresses);
    char *save = NULL;
    int rc = gnutls_x509_crt_set_dn_by_oid(crt, GNUTLS_OID_X520_COMMON_NAME, 0, name,
                                           (unsigned)strlen(name));
    if (rc == 0)
        rc = gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_DNSNAME, hostname,
                                                  (unsigned)strlen(hostname), GNUTLS_FSAN_SET);
    for (char *ip = strtok_r(list, ",", &save); ip && rc == 0; ip = strtok_r(NULL, ",", &save)) {
        struct address a;
        if (address_parse(ip, &a))
            rc = gnutls_x509_crt_set_subject_alt_name(
                crt, GNUTLS_SAN_IPADDRESS, a.bytes, (unsigned)address_size(&a), GNUTLS_FSAN_APPEND);
    }
    return rc;
}

static int generate_self_signed(struct pair *p, const char *hostname, const char *addresses,
                                int64_t now)
{
    unsigned char serial[16];
    int rc = gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof(serial));
    serial[0] =
        (unsigned char)((serial[0] & 0x7f) | 0x40); /* positive, and of the same length always */
    if (rc == 0)
        rc = gnutls_x509_privkey_generate(p->key, GNUTLS_PK_ECDSA,
                                          GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
    if (rc == 0)
        rc = gnutls_x509_crt_set_version(p->crt, 3);
    if (rc == 0)
        rc = gnutls_x509_crt_set_serial(p->crt, serial, sizeof(serial));
    if (rc == 0)
        rc = set_names(p->crt, hostname, addresses, now);
    if (rc == 0)
        rc = gnutls_x509_crt_set_activation_time(p->crt, (time_t)(now - STARTED_BEFORE));
    if (rc == 0)
        rc = gnutls_x509_crt_set_expiration_time(p->crt, (time_t)(now + LIFE));
    if (rc == 0)
        rc = gnutls_x509_crt_set_basic_constraints(
            p->crt, 1, -1); /* a CA, so that clients can trust it directly */
    if (rc == 0)
        rc = gnutls_x509_crt_set_key_usage(p->crt,
                                           GNUTLS_KEY_DIGITAL_SIGNATURE | GNUTLS_KEY_KEY_CERT_SIGN);
    if (rc == 0)
        rc = gnutls_x509_crt_set_key_purpose_oid(p->crt, GNUTLS_KP_TLS_WWW_SERVER, 0);
    if (rc == 0)
        rc = gnutls_x509_crt_set_key(p->crt, p->key);
    return rc == 0 ? gnutls_x509_crt_sign2(p->crt, p->crt, p->key, GNUTLS_DIG_SHA256, 0) : rc;
}

static bool write_pair(const struct pair *p, const char *cert_file, const char *key_file,
                       struct error **err)
{
    gnutls_datum_t cert = {0}, key = {0};
    int rc = gnutls_x509_crt_export2(p->crt, GNUTLS_X509_FMT_PEM, &cert);
    if (rc >= 0)
        rc = gnutls_x509_privkey_export2(p->key, GNUTLS_X509_FMT_PEM, &key);
    if (rc < 0)
        error_setf(err, "write a certificate: %s", gnutls_strerror(rc));
    bool ok = rc >= 0 && buf_write_file_atomic(key_file, key.data, key.size, 0600, err) &&
              buf_write_file_atomic(cert_file, cert.data, cert.size, 0644, err);
    gnutls_free(cert.data);
    gnutls_free(key.data);
    return ok;
}

bool certificate_ensure(const char *dir, const char *hostname, const char *addresses, int64_t now,
                        char **cert_file, char **key_file, struct error **err)
{
    cleanup_free char *cert = mem_printf("%s/kubelet.crt", dir),
                      *key = mem_printf("%s/kubelet.key", dir);
    if (!is_good(cert, key, hostname, addresses, now)) {
        cleanup_pair struct pair p = {0};
        if (!make_directories(dir, 0755, err))
            return false;
        int rc = pair_init(&p) ? generate_self_signed(&p, hostname, addresses, now)
                               : GNUTLS_E_MEMORY_ERROR;
        if (rc != 0) {
            error_setf(err, "make a certificate: %s", gnutls_strerror(rc));
            return false;
        }
        if (!write_pair(&p, cert, key, err))
            return false;
    }
    *cert_file = mem_strdup(cert);
    *key_file = mem_strdup(key);
    return true;
}
