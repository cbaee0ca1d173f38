/* A GnuTLS priority string cannot list cipher suites. It lists key exchanges, ciphers and MACs,
 * enables every combination of them, and applies the ciphers to TLS 1.3 too. So when suites are
 * configured, a session starts with TLS 1.3 only. If the ClientHello does not offer that version, a
 * hook chooses one of the configured suites and enables exactly that one. */
#include "common/tls/tls_policy.h"
#include <gnutls/x509.h>
#include <stdint.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/text.h"

struct tls_policy tls_policy;

#define NO_ALGORITHMS ":-KX-ALL:-CIPHER-ALL:-MAC-ALL"
#define AEAD_CIPHERS  ":-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305"
#define CBC_CIPHERS   ":+AES-128-CBC:+AES-256-CBC" /* versions before 1.2 have no others */

static const struct version {
    const char *name;
    const char *earlier; /* the versions before 1.3 that are enabled */
    const char *ciphers; /* when no suites are configured */
} versions[] = {
    {"VersionTLS10", ":+VERS-TLS1.2:+VERS-TLS1.1:+VERS-TLS1.0", AEAD_CIPHERS CBC_CIPHERS},
    {"VersionTLS11", ":+VERS-TLS1.2:+VERS-TLS1.1", AEAD_CIPHERS CBC_CIPHERS},
    {"VersionTLS12", ":+VERS-TLS1.2", AEAD_CIPHERS},
    {"VersionTLS13", "", AEAD_CIPHERS},
};

/* The suites that Kubernetes knows, the preferred ones first. */
static const struct suite {
    const char *name;
    uint16_t id;
    const char *algorithms; /* NULL: a suite of TLS 1.3 */
} suites[] = {
    {"TLS_AES_128_GCM_SHA256", 0x1301, NULL},
    {"TLS_AES_256_GCM_SHA384", 0x1302, NULL},
    {"TLS_CHACHA20_POLY1305_SHA256", 0x1303, NULL},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", 0xc02b, "+ECDHE-ECDSA:+AES-128-GCM:+AEAD"},
    {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", 0xc02f, "+ECDHE-RSA:+AES-128-GCM:+AEAD"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", 0xc02c, "+ECDHE-ECDSA:+AES-256-GCM:+AEAD"},
    {"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", 0xc030, "+ECDHE-RSA:+AES-256-GCM:+AEAD"},
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", 0xcca9,
     "+ECDHE-ECDSA:+CHACHA20-POLY1305:+AEAD"},
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", 0xcca9, "+ECDHE-ECDSA:+CHACHA20-POLY1305:+AEAD"},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", 0xcca8, "+ECDHE-RSA:+CHACHA20-POLY1305:+AEAD"},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", 0xcca8, "+ECDHE-RSA:+CHACHA20-POLY1305:+AEAD"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", 0xc009, "+ECDHE-ECDSA:+AES-128-CBC:+SHA1"},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", 0xc013, "+ECDHE-RSA:+AES-128-CBC:+SHA1"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", 0xc00a, "+ECDHE-ECDSA:+AES-256-CBC:+SHA1"},
    {"TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", 0xc014, "+ECDHE-RSA:+AES-256-CBC:+SHA1"},
    {"TLS_RSA_WITH_AES_128_GCM_SHA256", 0x009c, "+RSA:+AES-128-GCM:+AEAD"},
    {"TLS_RSA_WITH_AES_256_GCM_SHA384", 0x009d, "+RSA:+AES-256-GCM:+AEAD"},
    {"TLS_RSA_WITH_AES_128_CBC_SHA", 0x002f, "+RSA:+AES-128-CBC:+SHA1"},
    {"TLS_RSA_WITH_AES_256_CBC_SHA", 0x0035, "+RSA:+AES-256-CBC:+SHA1"},
    {"TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA", 0xc012, "+ECDHE-RSA:+3DES-CBC:+SHA1"},
    {"TLS_RSA_WITH_3DES_EDE_CBC_SHA", 0x000a, "+RSA:+3DES-CBC:+SHA1"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", 0xc023, "+ECDHE-ECDSA:+AES-128-CBC:+SHA256"},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", 0xc027, "+ECDHE-RSA:+AES-128-CBC:+SHA256"},
    {"TLS_RSA_WITH_AES_128_CBC_SHA256", 0x003c, "+RSA:+AES-128-CBC:+SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_RC4_128_SHA", 0xc007, "+ECDHE-ECDSA:+ARCFOUR-128:+SHA1"},
    {"TLS_ECDHE_RSA_WITH_RC4_128_SHA", 0xc011, "+ECDHE-RSA:+ARCFOUR-128:+SHA1"},
    {"TLS_RSA_WITH_RC4_128_SHA", 0x0005, "+RSA:+ARCFOUR-128:+SHA1"},
};

/* X25519 comes first: it is the one key that Go and OpenSSL send unasked, and any other would take
 * a second hello. */
static const struct curve {
    const char *id, *priority;
} curves[] = {{"29", ":+GROUP-X25519"},
              {"23", ":+GROUP-SECP256R1"},
              {"24", ":+GROUP-SECP384R1"},
              {"25", ":+GROUP-SECP521R1"}};
/* Kubernetes knows them, but Debian 12's GnuTLS does not. */
#define HYBRID_CURVES "4587,4588,4589"

/* --- the flags --- */

/* NULL when the flag's value is unknown. */
static const struct version *min_version(void)
{
    const char *name = tls_policy.min_version;
    for (size_t i = 0; i < ARRAY_LEN(versions); i++)
        if (same_text(versions[i].name, name && *name ? name : "VersionTLS12"))
            return &versions[i];
    return NULL;
}

static bool has_suites(void)
{
    return tls_policy.cipher_suites && *tls_policy.cipher_suites;
}

static bool is_known_suite(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(suites); i++)
        if (same_text(suites[i].name, name))
            return true;
    return false;
}

static bool has_curves(void)
{
    return tls_policy.curves && *tls_policy.curves;
}

static bool validate_curves(struct error **err)
{
    bool is_usable = false;
    cleanup_free char *ids = mem_strdup(tls_policy.curves);
    for (char *rest = ids, *id; (id = strsep(&rest, ","));) {
        size_t i = 0;
        while (i < ARRAY_LEN(curves) && !same_text(curves[i].id, id))
            i++;
        if (i == ARRAY_LEN(curves) && !one_of(id, HYBRID_CURVES)) {
            error_setf(err, "--tls-curve-preferences: unknown curve \"%s\"", id);
            return false;
        }
        is_usable |= i < ARRAY_LEN(curves);
    }
    if (!is_usable)
        error_setf(err, "--tls-curve-preferences must include 23, 24, 25 or 29");
    return is_usable;
}

bool tls_policy_validate(struct error **err)
{
    if (!min_version()) {
        error_setf(err, "--tls-min-version: unknown tls version \"%s\"", tls_policy.min_version);
        return false;
    }
    cleanup_free char *names = has_suites() ? mem_strdup(tls_policy.cipher_suites) : NULL;
    for (char *rest = names, *name; (name = strsep(&rest, ","));)
        if (!is_known_suite(name)) {
            error_setf(err, "Cipher suite %s not supported or doesn't exist", name);
            return false;
        }
    return !has_curves() || validate_curves(err);
}

/* --- priority strings --- */

/* `earlier` enables versions before 1.3. The caller frees the result. */
static char *build_priorities(const char *earlier, const char *algorithms)
{
    struct buf text = {0};
    buf_adds(&text,
             has_curves() ? "NORMAL:-GROUP-ALL" : "NORMAL:-GROUP-ALL:+GROUP-X25519:+GROUP-ALL");
    for (size_t i = 0; has_curves() && i < ARRAY_LEN(curves); i++)
        if (one_of(curves[i].id, tls_policy.curves))
            buf_adds(&text, curves[i].priority);
    buf_printf(&text, ":%%SERVER_PRECEDENCE:-VERS-ALL%s%s%s",
               tls_policy.without_tls13 ? "" : ":+VERS-TLS1.3", earlier, algorithms);
    return buf_take(&text);
}

char *tls_policy_priorities(struct error **err)
{
    if (!tls_policy_validate(err))
        return NULL;
    if (has_suites() && !tls_policy.without_tls13)
        return build_priorities("", AEAD_CIPHERS);
    return build_priorities(min_version()->earlier, min_version()->ciphers);
}

char *tls_policy_client_priorities(struct error **err)
{
    if (!tls_policy_validate(err))
        return NULL;
    if (!has_suites() || !*min_version()->earlier)
        return tls_policy_priorities(err);
    cleanup_buf struct buf algorithms = {0};
    buf_adds(&algorithms, NO_ALGORITHMS);
    for (const struct suite *s = suites; s < suites + ARRAY_LEN(suites); s++)
        if (s->algorithms && one_of(s->name, tls_policy.cipher_suites))
            buf_printf(&algorithms, ":%s", s->algorithms);
    if (!tls_policy.without_tls13 && !strstr(algorithms.data, "+AEAD"))
        return tls_policy_priorities(err); /* TLS 1.3 alone, which needs such a cipher */
    return build_priorities(min_version()->earlier, algorithms.data);
}

/* --- choosing a suite for one client --- */

/* Is the value in this list of big-endian 16-bit numbers? */
static bool list_contains(const unsigned char *list, size_t bytes, unsigned value)
{
    for (size_t i = 0; i + 1 < bytes; i += 2)
        if (((unsigned)list[i] << 8 | list[i + 1]) == value)
            return true;
    return false;
}

static int note_tls13(void *offered, unsigned extension, const unsigned char *data, unsigned size)
{
    enum { SUPPORTED_VERSIONS = 43, TLS13 = 0x0304 }; /* RFC 8446, section 4.2.1 */
    if (extension == SUPPORTED_VERSIONS && size > 1 && list_contains(data + 1, size - 1, TLS13))
        *(bool *)offered = true;
    return 0;
}

/* The suites follow the version, the random bytes and the session ID (RFC 5246, 7.4.1.2). */
static bool offers_suite(const gnutls_datum_t *hello, unsigned id)
{
    enum { SESSION_ID_AT = 2 + 32 };
    if (hello->size <= SESSION_ID_AT)
        return false;
    size_t at = SESSION_ID_AT + 1 + (size_t)hello->data[SESSION_ID_AT] + 2;
    if (hello->size < at)
        return false;
    size_t bytes = (size_t)hello->data[at - 2] << 8 | hello->data[at - 1];
    return bytes <= hello->size - at && list_contains(hello->data + at, bytes, id);
}

static bool has_rsa_certificate(gnutls_session_t session)
{
    void *credentials = NULL;
    gnutls_datum_t der;
    gnutls_x509_crt_t certificate;
    if (gnutls_credentials_get(session, GNUTLS_CRD_CERTIFICATE, &credentials) < 0 ||
        gnutls_certificate_get_crt_raw(credentials, 0, 0, &der) < 0 ||
        gnutls_x509_crt_init(&certificate) < 0)
        return false;
    bool rsa = gnutls_x509_crt_import(certificate, &der, GNUTLS_X509_FMT_DER) >= 0 &&
               gnutls_x509_crt_get_pk_algorithm(certificate, NULL) == GNUTLS_PK_RSA;
    gnutls_x509_crt_deinit(certificate);
    return rsa;
}

static int choose_suite(gnutls_session_t session, const gnutls_datum_t *hello)
{
    bool offers_tls13 = false;
    gnutls_ext_raw_parse(&offers_tls13, note_tls13, hello, GNUTLS_EXT_RAW_FLAG_TLS_CLIENT_HELLO);
    if (offers_tls13 && !tls_policy.without_tls13)
        return 0;
    bool rsa = has_rsa_certificate(session);
    for (const struct suite *s = suites; s < suites + ARRAY_LEN(suites); s++) {
        if (!s->algorithms || !one_of(s->name, tls_policy.cipher_suites) ||
            rsa == (strstr(s->name, "_ECDSA_") != NULL) || !offers_suite(hello, s->id))
            continue;
        cleanup_free char *algorithms = mem_printf(NO_ALGORITHMS ":%s", s->algorithms);
        cleanup_free char *priorities = build_priorities(min_version()->earlier, algorithms);
        return gnutls_priority_set_direct(session, priorities, NULL);
    }
    return GNUTLS_E_NO_CIPHER_SUITES;
}

/* Go ignores the keyUsage of a client certificate, so Kubernetes' signers issue some without
 * digitalSignature. GnuTLS accepts those only in its compatibility mode. That mode also keeps
 * extensions such as the extended master secret from being negotiated, so it starts afterwards. */
static int before_message(gnutls_session_t session, unsigned type, unsigned when, unsigned incoming,
                          const gnutls_datum_t *message)
{
    (void)when;
    if (incoming && type == GNUTLS_HANDSHAKE_CERTIFICATE_VERIFY)
        gnutls_session_enable_compatibility_mode(session);
    if (type == GNUTLS_HANDSHAKE_CLIENT_HELLO && has_suites() && *min_version()->earlier)
        return choose_suite(session, message);
    return 0;
}

void tls_policy_attach(gnutls_session_t session)
{
    gnutls_handshake_set_hook_function(session, GNUTLS_HANDSHAKE_ANY, GNUTLS_HOOK_PRE,
                                       before_message);
}
