/* Keys, certificates and certificate requests by GnuTLS.
 * Our own certificates are valid from 1970 on, so that a machine without a clock battery can use
 * them before it has learned the time. */
#include "common/tls/x509.h"
#include <arpa/inet.h>
#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/tls/x509_cleanup.h"
#include "common/tls/x509_sign.h"
#include "common/tls/issuance.h"
#include "common/tls/subject.h"

#define PEM_CERTIFICATE "-----BEGIN CERTIFICATE-----"

enum { START_OF_1970 = 1 };

static void key_cleanup(gnutls_x509_privkey_t *key)
{
    if (*key)
        gnutls_x509_privkey_deinit(*key);
}
static void public_key_cleanup(gnutls_pubkey_t *key)
{
    if (*key)
        gnutls_pubkey_deinit(*key);
}
static void request_cleanup(gnutls_x509_crq_t *request)
{
    if (*request)
        gnutls_x509_crq_deinit(*request);
}
#define cleanup_key        __attribute__((cleanup(key_cleanup)))
#define cleanup_public_key __attribute__((cleanup(public_key_cleanup)))
#define cleanup_request    __attribute__((cleanup(request_cleanup)))

/* Makes a call unless an earlier one has failed, and keeps the first error code in rc. */
#define THEN(rc, call) ((rc) = (rc) < 0 ? (rc) : (call))

static gnutls_datum_t datum_of(const char *text)
{
    return (gnutls_datum_t){(unsigned char *)(text ? text : ""), text ? (unsigned)strlen(text) : 0};
}

static int read_certificate(const char *pem, gnutls_x509_crt_t *certificate)
{
    gnutls_datum_t data = datum_of(pem);
    int rc = gnutls_x509_crt_init(certificate);
    return THEN(rc, gnutls_x509_crt_import(*certificate, &data, GNUTLS_X509_FMT_PEM));
}

static int read_key(const char *pem, gnutls_x509_privkey_t *key)
{
    gnutls_datum_t data = datum_of(pem);
    int rc = gnutls_x509_privkey_init(key);
    return THEN(rc, gnutls_x509_privkey_import2(*key, &data, GNUTLS_X509_FMT_PEM, NULL, 0));
}

/* Turns the outcome of a chain of calls into text or an error. Frees the datum. */
static char *result_of(int rc, gnutls_datum_t *pem, const char *action, struct error **err)
{
    char *text = rc < 0 ? NULL : mem_strndup((const char *)pem->data, pem->size);
    if (pem->data)
        explicit_bzero(pem->data, pem->size); /* it may be a key */
    gnutls_free(pem->data);
    if (!text)
        error_setf(err, "%s: %s", action, gnutls_strerror(rc));
    return text;
}

char *x509_new_key_of_type(const char *type, struct error **err)
{
    static const struct {
        const char *name;
        gnutls_pk_algorithm_t algorithm;
        unsigned bits;
    } types[] = {
        {"RSA3072", GNUTLS_PK_RSA, 3072},
        {"RSA4096", GNUTLS_PK_RSA, 4096},
        {"ECDSAP256", GNUTLS_PK_ECDSA, GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1)},
        {"ECDSAP384", GNUTLS_PK_ECDSA, GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP384R1)},
        {"ECDSAP521", GNUTLS_PK_ECDSA, GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP521R1)},
        {"ED25519", GNUTLS_PK_EDDSA_ED25519, GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_ED25519)},
    };
    size_t i = 0;
    while (i < ARRAY_LEN(types) && strcmp(types[i].name, type) != 0)
        i++;
    if (i == ARRAY_LEN(types)) {
        error_setf(err, "unknown key type \"%s\"", type);
        return NULL;
    }
    cleanup_key gnutls_x509_privkey_t key = NULL;
    gnutls_datum_t pem = {0};
    int rc = gnutls_x509_privkey_init(&key);
    THEN(rc, gnutls_x509_privkey_generate(key, types[i].algorithm, types[i].bits, 0));
    THEN(rc, gnutls_x509_privkey_export2_pkcs8(key, GNUTLS_X509_FMT_PEM, NULL, GNUTLS_PKCS_PLAIN,
                                               &pem));
    return result_of(rc, &pem, "generate a key", err);
}

char *x509_new_key(struct error **err)
{
    return x509_new_key_of_type("ECDSAP256", err);
}

void x509_key_cleanup(char **key)
{
    if (*key)
        explicit_bzero(*key, strlen(*key));
    free(*key);
}

char *x509_public_key(const char *key, struct error **err)
{
    gnutls_privkey_t private = NULL;
    cleanup_public_key gnutls_pubkey_t public = NULL;
    gnutls_datum_t data = datum_of(key), pem = {0};
    int rc = gnutls_privkey_init(&private);
    THEN(rc, gnutls_privkey_import_x509_raw(private, &data, GNUTLS_X509_FMT_PEM, NULL, 0));
    THEN(rc, gnutls_pubkey_init(&public));
    THEN(rc, gnutls_pubkey_import_privkey(public, private, 0, 0));
    THEN(rc, gnutls_pubkey_export2(public, GNUTLS_X509_FMT_PEM, &pem));
    gnutls_privkey_deinit(private);
    return result_of(rc, &pem, "read a key", err);
}

static int add_name(gnutls_x509_crq_t request, const char *name)
{
    unsigned char bytes[16]; /* also of 0.0.0.0, which clients may dial */
    unsigned size = inet_pton(AF_INET, name, bytes) == 1    ? 4
                    : inet_pton(AF_INET6, name, bytes) == 1 ? 16
                                                            : 0;
    if (size)
        return gnutls_x509_crq_set_subject_alt_name(request, GNUTLS_SAN_IPADDRESS, bytes, size,
                                                    GNUTLS_FSAN_APPEND);
    return gnutls_x509_crq_set_subject_alt_name(request, GNUTLS_SAN_DNSNAME, name,
                                                (unsigned)strlen(name), GNUTLS_FSAN_APPEND);
}

static int add_to_subject(gnutls_x509_crq_t request, const char *oid, const char *value)
{
    return gnutls_x509_crq_set_dn_by_oid(request, oid, 0, value, (unsigned)strlen(value));
}

static int build_request(const struct x509_subject *subject, gnutls_x509_privkey_t key,
                         gnutls_x509_crq_t *request)
{
    cleanup_json cJSON *organizations = json_split_commas(subject->organizations);
    const cJSON *item;
    int rc = gnutls_x509_crq_init(request);
    THEN(rc, gnutls_x509_crq_set_version(*request, 1));
    THEN(rc, gnutls_x509_crq_set_key(*request, key));
    cJSON_ArrayForEach (item, organizations)
        THEN(rc, add_to_subject(*request, GNUTLS_OID_X520_ORGANIZATION_NAME, item->valuestring));
    if (subject->common_name)
        THEN(rc, add_to_subject(*request, GNUTLS_OID_X520_COMMON_NAME, subject->common_name));
    cJSON_ArrayForEach (item, subject->names)
        THEN(rc, add_name(*request, item->valuestring));
    bool is_eddsa = rc >= 0 && gnutls_x509_privkey_get_pk_algorithm(key) == GNUTLS_PK_EDDSA_ED25519;
    return THEN(rc, gnutls_x509_crq_sign2(*request, key,
                                          is_eddsa ? GNUTLS_DIG_SHA512 : GNUTLS_DIG_SHA256, 0));
}

char *x509_request(const struct x509_subject *subject, const char *key, struct error **err)
{
    cleanup_key gnutls_x509_privkey_t own = NULL;
    cleanup_request gnutls_x509_crq_t request = NULL;
    gnutls_datum_t der = {0}, pem = {0};
    int rc = read_key(key, &own);
    THEN(rc, build_request(subject, own, &request));
    /* GnuTLS would label it NEW CERTIFICATE REQUEST, which the API refuses. */
    THEN(rc, gnutls_x509_crq_export2(request, GNUTLS_X509_FMT_DER, &der));
    THEN(rc, gnutls_pem_base64_encode2("CERTIFICATE REQUEST", &der, &pem));
    gnutls_free(der.data);
    return result_of(rc, &pem, "create a certificate request", err);
}

static int set_usage(gnutls_x509_crt_t certificate, const struct x509_terms *terms)
{
    int rc = gnutls_x509_crt_set_ca_status(certificate, terms->is_ca);
    if (terms->key_usage)
        THEN(rc, gnutls_x509_crt_set_key_usage(certificate, terms->key_usage));
    for (const char *const *purpose = terms->purposes; *purpose; purpose++)
        THEN(rc, gnutls_x509_crt_set_key_purpose_oid(certificate, *purpose, 0));
    return rc;
}

static int set_key_ids(gnutls_x509_crt_t certificate, gnutls_x509_crt_t issuer, bool of_subject)
{
    unsigned char id[64];
    size_t size = sizeof id;
    int rc = gnutls_x509_crt_get_key_id(certificate, 0, id, &size);
    if (of_subject)
        THEN(rc, gnutls_x509_crt_set_subject_key_id(certificate, id, size));
    size = sizeof id;
    if (issuer && gnutls_x509_crt_get_subject_key_id(issuer, id, &size, NULL) == 0)
        THEN(rc, gnutls_x509_crt_set_authority_key_id(certificate, id, size));
    return rc;
}

static int sign(gnutls_x509_crt_t certificate, gnutls_x509_crt_t issuer, gnutls_x509_privkey_t key,
                int64_t begins, int64_t expires, gnutls_datum_t *pem)
{
    int rc = gnutls_x509_crt_set_activation_time(certificate, (time_t)begins);
    THEN(rc, gnutls_x509_crt_set_expiration_time(certificate, (time_t)expires));
    THEN(rc, gnutls_x509_crt_sign2(certificate, issuer, key, GNUTLS_DIG_SHA256, 0));
    return THEN(rc, gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_PEM, pem));
}

char *x509_sign(gnutls_x509_crq_t request, const struct x509_terms *terms, struct error **err)
{
    cleanup_key gnutls_x509_privkey_t signer = NULL;
    cleanup_certificate gnutls_x509_crt_t certificate = NULL;
    cleanup_certificate gnutls_x509_crt_t issuer = NULL;
    gnutls_datum_t pem = {0};
    int rc = read_key(terms->signing_key, &signer);
    if (terms->ca_certificate)
        THEN(rc, read_certificate(terms->ca_certificate, &issuer));
    if (rc < 0)
        return result_of(rc, &pem, "reading the CA for signing", err);
    rc = gnutls_x509_crt_init(&certificate);
    if (terms->draft.size)
        THEN(rc, gnutls_x509_crt_import(certificate, &terms->draft, GNUTLS_X509_FMT_DER));
    else
        THEN(rc, gnutls_x509_crt_set_crq(certificate, request));
    THEN(rc, gnutls_x509_crt_set_version(certificate, 3));
    if (terms->copy_alt_names)
        THEN(rc, gnutls_x509_crt_set_crq_extension_by_oid(certificate, request,
                                                          GNUTLS_X509EXT_OID_SAN, 0));
    THEN(rc, set_usage(certificate, terms));
    THEN(rc, set_key_ids(certificate, issuer, terms->add_subject_key_id));
    THEN(rc, issuance_set_serial(certificate, terms->requester));
    THEN(rc, sign(certificate, issuer ? issuer : certificate, signer, terms->not_before,
                  terms->not_after, &pem));
    return result_of(rc, &pem, "sign a certificate", err);
}

char *x509_issue(const struct x509_subject *subject, const char *key, const char *ca_certificate,
                 const char *ca_key, int64_t expires, struct error **err)
{
    cleanup_key gnutls_x509_privkey_t own = NULL;
    cleanup_request gnutls_x509_crq_t request = NULL;
    int rc = read_key(key, &own);
    THEN(rc, build_request(subject, own, &request));
    if (rc < 0) {
        error_setf(err, "sign a certificate: %s", gnutls_strerror(rc));
        return NULL;
    }
    const char *purposes[3] = {0};
    size_t count = 0;
    if (subject->usage & X509_SERVER)
        purposes[count++] = GNUTLS_KP_TLS_WWW_SERVER;
    if (subject->usage & X509_CLIENT)
        purposes[count] = GNUTLS_KP_TLS_WWW_CLIENT;
    struct x509_terms terms = {.ca_certificate = ca_certificate,
                               .signing_key = ca_certificate ? ca_key : key,
                               .not_before = START_OF_1970,
                               .not_after = expires,
                               .key_usage = GNUTLS_KEY_DIGITAL_SIGNATURE,
                               .purposes = purposes,
                               .is_ca = (subject->usage & X509_CA) != 0,
                               .copy_alt_names = subject->names != NULL,
                               .add_subject_key_id = true};
    if (terms.is_ca)
        terms.key_usage |= GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN;
    return x509_sign(request, &terms, err);
}

char *x509_extend_ca(const char *certificate, const char *key, int64_t expires, struct error **err)
{
    cleanup_certificate gnutls_x509_crt_t ca = NULL;
    cleanup_certificate gnutls_x509_crt_t old = NULL;
    cleanup_key gnutls_x509_privkey_t signer = NULL;
    gnutls_datum_t pem = {0};
    int rc = read_certificate(certificate, &ca);
    THEN(rc, read_certificate(certificate, &old));
    THEN(rc, read_key(key, &signer));
    THEN(rc, issuance_set_serial(ca, NULL));
    THEN(rc, sign(ca, old, signer, START_OF_1970, expires, &pem));
    return result_of(rc, &pem, "renew a CA certificate", err);
}

int64_t x509_expiry(const char *certificate)
{
    cleanup_certificate gnutls_x509_crt_t parsed = NULL;
    if (read_certificate(certificate, &parsed) < 0)
        return 0;
    time_t end = gnutls_x509_crt_get_expiration_time(parsed);
    return end == (time_t)-1 ? 0 : end;
}

bool x509_is_valid_at(const char *certificate, int64_t seconds)
{
    cleanup_certificate gnutls_x509_crt_t parsed = NULL;
    return read_certificate(certificate, &parsed) >= 0 &&
           gnutls_x509_crt_get_activation_time(parsed) <= seconds &&
           seconds <= gnutls_x509_crt_get_expiration_time(parsed);
}

char *x509_common_name(const char *certificate)
{
    cleanup_certificate gnutls_x509_crt_t parsed = NULL;
    if (read_certificate(certificate, &parsed) < 0)
        return NULL;
    char *name = subject_common_name(parsed);
    return name ? name : mem_strdup("");
}

bool x509_has_name(const char *certificate, const char *name)
{
    cleanup_certificate gnutls_x509_crt_t parsed = NULL;
    return read_certificate(certificate, &parsed) >= 0 &&
           gnutls_x509_crt_check_hostname(parsed, name);
}

bool x509_belongs_to_key(const char *certificate, const char *key)
{
    cleanup_certificate gnutls_x509_crt_t parsed = NULL;
    cleanup_key gnutls_x509_privkey_t own = NULL;
    unsigned char a[64], b[64];
    size_t a_size = sizeof a, b_size = sizeof b;
    int rc = read_certificate(certificate, &parsed);
    THEN(rc, read_key(key, &own));
    THEN(rc, gnutls_x509_crt_get_key_id(parsed, 0, a, &a_size));
    THEN(rc, gnutls_x509_privkey_get_key_id(own, 0, b, &b_size));
    return rc >= 0 && a_size == b_size && memcmp(a, b, a_size) == 0;
}

bool x509_is_signed_by(const char *certificate, const char *ca_certificate)
{
    cleanup_certificate gnutls_x509_crt_t parsed = NULL;
    cleanup_certificate gnutls_x509_crt_t ca = NULL;
    unsigned status = 0;
    int rc = read_certificate(certificate, &parsed);
    THEN(rc, read_certificate(ca_certificate, &ca));
    THEN(rc, gnutls_x509_crt_verify(parsed, &ca, 1, GNUTLS_VERIFY_DISABLE_TIME_CHECKS, &status));
    return rc >= 0 && status == 0;
}

char *x509_pin(const char *certificate)
{
    cleanup_certificate gnutls_x509_crt_t parsed = NULL;
    cleanup_public_key gnutls_pubkey_t key = NULL;
    gnutls_datum_t der = {0}, hex = {0};
    unsigned char hash[32];
    int rc = read_certificate(certificate, &parsed);
    THEN(rc, gnutls_pubkey_init(&key));
    THEN(rc, gnutls_pubkey_import_x509(key, parsed, 0));
    THEN(rc, gnutls_pubkey_export2(key, GNUTLS_X509_FMT_DER, &der));
    THEN(rc, gnutls_hash_fast(GNUTLS_DIG_SHA256, der.data, der.size, hash));
    THEN(rc, gnutls_hex_encode2(&(gnutls_datum_t){hash, sizeof hash}, &hex));
    gnutls_free(der.data);
    return result_of(rc, &hex, "hash a certificate", NULL);
}

char *x509_find_pinned(const char *bundle, const char *pin)
{
    enum { CERTIFICATES_MAX = 100 };
    const char *at = strstr(bundle, PEM_CERTIFICATE);
    for (int i = 0; at && i < CERTIFICATES_MAX; i++, at = strstr(at + 1, PEM_CERTIFICATE)) {
        cleanup_free char *found = x509_pin(at);
        if (!found || strcmp(found, pin) != 0)
            continue;
        /* It is encoded again so that nothing else in the bundle comes along. */
        cleanup_certificate gnutls_x509_crt_t parsed = NULL;
        gnutls_datum_t pem = {0};
        int rc = read_certificate(at, &parsed);
        THEN(rc, gnutls_x509_crt_export2(parsed, GNUTLS_X509_FMT_PEM, &pem));
        return result_of(rc, &pem, "encode a certificate", NULL);
    }
    return NULL;
}
