/* GnuTLS validates a certification path: signatures, validity periods, basic constraints, name
 * constraints and critical extensions. But it tries only the first issuer of the right name, so a
 * bundle with an old and a new CA of one name would fail. This file therefore searches all paths
 * and has GnuTLS validate each. It also matches the host name itself, because GnuTLS falls back to
 * the common name. */
#include "common/tls/tls_verify.h"
#include <arpa/inet.h>
#include <gnutls/x509-ext.h>
#include <gnutls/x509.h>
#include <string.h>
#include <strings.h>
#include "common/base/broker.h"
#include "common/base/buf.h"
#include "common/base/text.h"
#include "common/base/mem.h"
#include "common/tls/pem.h"
#include "common/base/timefmt.h"
#include "common/tls/system_cas.h"

enum {
    PATH_LENGTH_MAX = 10,
    CANDIDATES_MAX = 100, /* issuers tried in one search, as in Go */
    NAME_BYTES_MAX = 256,
};

/* --- lists of certificates --- */

struct certificates {
    gnutls_x509_crt_t *items;
    size_t count;
};

static void certificates_clear(struct certificates *list)
{
    for (size_t i = 0; i < list->count; i++)
        gnutls_x509_crt_deinit(list->items[i]);
    free(list->items);
}
#define cleanup_certificates __attribute__((cleanup(certificates_clear)))

static void append_certificate(struct certificates *list, gnutls_x509_crt_t taken)
{
    ARRAY_GROW(list->items, list->count);
    list->items[list->count++] = taken;
}

static bool import_certificate(struct certificates *list, const gnutls_datum_t *data,
                               gnutls_x509_crt_fmt_t format)
{
    gnutls_x509_crt_t certificate;
    if (gnutls_x509_crt_init(&certificate) < 0)
        return false;
    if (gnutls_x509_crt_import(certificate, data, format) < 0) {
        gnutls_x509_crt_deinit(certificate);
        return false;
    }
    append_certificate(list, certificate);
    return true;
}

static bool load_bundle(struct certificates *roots, const char *bundle, struct error **err)
{
    const char *problem = "unable to parse bytes as PEM block";
    struct pem_block block;
    while (pem_next_block(&bundle, &block))
        if (pem_has_label(&block, "CERTIFICATE") &&
            !import_certificate(roots, &block.text, GNUTLS_X509_FMT_PEM))
            problem = "failed to parse certificate: x509: malformed certificate";
    if (!roots->count)
        error_setf(err, "unable to load root certificates: %s", problem);
    return roots->count > 0;
}

static void load_file(struct certificates *roots, const char *path)
{
    struct stat status;
    cleanup_buf struct buf bundle = {0};
    if (broker_stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
        buf_read_file(&bundle, path, NULL))
        load_bundle(roots, buf_str(&bundle), NULL);
}

static void load_directory(struct certificates *roots, const char *directory)
{
    char **names = broker_list(directory);
    for (char **name = names; name && *name; name++) {
        cleanup_free char *path = mem_printf("%s/%s", directory, *name);
        load_file(roots, path);
    }
    text_list_free(names);
}

/* A system without CAs trusts no server, which is not an error here. */
static void load_system_roots(struct certificates *roots)
{
    const char *file = getenv("SSL_CERT_FILE");
    load_file(roots, file && *file ? file : system_cas_file());
    cleanup_free char *directories = mem_strdup(getenv("SSL_CERT_DIR"));
    for (char *rest = directories, *directory; (directory = strsep(&rest, ":"));)
        load_directory(roots, directory);
}

bool tls_check_bundle(const char *bundle, struct error **err)
{
    cleanup_certificates struct certificates roots = {0};
    return load_bundle(&roots, bundle, err);
}

/* --- the server's own certificate --- */

static bool check_period(gnutls_x509_crt_t certificate, struct error **err)
{
    int64_t now = time_now_seconds(), from = gnutls_x509_crt_get_activation_time(certificate),
            until = gnutls_x509_crt_get_expiration_time(certificate);
    if (from <= now && now <= until)
        return true;
    char now_text[TIME_TEXT_MAX], limit_text[TIME_TEXT_MAX];
    error_setf(err, "x509: certificate has expired or is not yet valid: current time %s is %s %s",
               time_format(now, now_text), now < from ? "before" : "after",
               time_format(now < from ? from : until, limit_text));
    return false;
}

/* A wildcard stands for exactly the first label (RFC 6125, section 6.4.3). */
static bool dns_name_matches(const char *pattern, const char *host)
{
    if (!strncmp(pattern, "*.", 2) && *host != '.' && strchr(host, '.')) {
        pattern++;
        host = strchr(host, '.');
    }
    size_t length = strlen(host);
    length -= length && host[length - 1] == '.';
    return length && strlen(pattern) == length && !strncasecmp(pattern, host, length);
}

/* Looks for host among the subject alternative names, and lists the others of its type. `family` is
 * AF_UNSPEC for a DNS name; an address must be in the form that inet_ntop() prints. */
static bool has_alternative_name(gnutls_x509_crt_t certificate, const char *host, int family,
                                 struct buf *others)
{
    for (unsigned i = 0;; i++) {
        char name[NAME_BYTES_MAX + 1] = "", address[INET6_ADDRSTRLEN];
        size_t size = NAME_BYTES_MAX;
        int type = gnutls_x509_crt_get_subject_alt_name(certificate, i, name, &size, NULL);
        if (type < 0 && type != GNUTLS_E_SHORT_MEMORY_BUFFER)
            return false;
        const char *text = NULL;
        if (family == AF_UNSPEC && type == GNUTLS_SAN_DNSNAME && strlen(name) == size)
            text = name;
        if (family != AF_UNSPEC && type == GNUTLS_SAN_IPADDRESS && (size == 4 || size == 16))
            text = inet_ntop(size == 4 ? AF_INET : AF_INET6, name, address, sizeof address);
        if (!text)
            continue;
        if (dns_name_matches(text, host))
            return true;
        buf_printf(others, "%s%s", others->len ? ", " : "", text);
    }
}

static bool relies_on_common_name(gnutls_x509_crt_t certificate, const char *host)
{
    char name[NAME_BYTES_MAX];
    size_t size = sizeof name;
    if (gnutls_x509_crt_get_subject_alt_name(certificate, 0, name, &size, NULL) !=
        GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE)
        return false;
    size = sizeof name;
    return gnutls_x509_crt_get_dn_by_oid(certificate, GNUTLS_OID_X520_COMMON_NAME, 0, 0, name,
                                         &size) == 0 &&
           dns_name_matches(name, host);
}

static bool check_host(gnutls_x509_crt_t certificate, const char *host, struct error **err)
{
    struct in6_addr bytes;
    char address[INET6_ADDRSTRLEN];
    int family = strchr(host, ':') ? AF_INET6 : AF_INET;
    if (inet_pton(family, host, &bytes) == 1 && inet_ntop(family, &bytes, address, sizeof address))
        host = address;
    else
        family = AF_UNSPEC;
    cleanup_buf struct buf others = {0};
    if (has_alternative_name(certificate, host, family, &others))
        return true;
    if (others.len)
        error_setf(err, "x509: certificate is valid for %.1000s, not %s", others.data, host);
    else if (relies_on_common_name(certificate, host))
        error_setf(err, "x509: certificate relies on legacy Common Name field, use SANs instead");
    else if (family != AF_UNSPEC)
        error_setf(
            err, "x509: cannot validate certificate for %s because it doesn't contain any IP SANs",
            host);
    else
        error_setf(err, "x509: certificate is not valid for any names, but wanted to match %s",
                   host);
    return false;
}

static bool check_uri(gnutls_x509_crt_t certificate, const char *uri, struct error **err)
{
    int type = 0;
    for (unsigned i = 0; type >= 0 || type == GNUTLS_E_SHORT_MEMORY_BUFFER; i++) {
        char name[NAME_BYTES_MAX];
        size_t size = sizeof name;
        type = gnutls_x509_crt_get_subject_alt_name(certificate, i, name, &size, NULL);
        if (type == GNUTLS_SAN_URI && size == strlen(uri) && !memcmp(name, uri, size))
            return true;
    }
    error_setf(err, "x509: certificate is not valid for %s", uri);
    return false;
}

/* --- the path to a trusted certificate --- */

struct search {
    const struct certificates *sent, *roots;
    gnutls_x509_crt_t path[PATH_LENGTH_MAX + 1]; /* the server's certificate first */
    unsigned candidates;
    struct error *reason; /* why a correctly signed path was rejected; or NULL */
};

static bool names_issuer(gnutls_x509_crt_t certificate, gnutls_x509_crt_t issuer)
{
    gnutls_datum_t wanted = {0}, subject = {0};
    bool same = gnutls_x509_crt_get_raw_issuer_dn(certificate, &wanted) >= 0 &&
                gnutls_x509_crt_get_raw_dn(issuer, &subject) >= 0 && wanted.size == subject.size &&
                !memcmp(wanted.data, subject.data, wanted.size);
    gnutls_free(wanted.data);
    gnutls_free(subject.data);
    return same;
}

/* Key identifiers are only hints for Go, while GnuTLS rejects an issuer with another one. They
 * differ when a CA was issued again for the same key. The search owns its copy of the root, whose
 * own signature is never checked, so that copy can be given the identifier that is asked for. */
static void adopt_key_identifier(gnutls_x509_crt_t root, gnutls_x509_crt_t certificate)
{
    unsigned char id[NAME_BYTES_MAX];
    size_t size = sizeof id;
    gnutls_datum_t extension = {0};
    if (gnutls_x509_crt_get_authority_key_id(certificate, id, &size, NULL) >= 0 &&
        gnutls_x509_ext_export_subject_key_id(&(gnutls_datum_t){id, (unsigned)size}, &extension) >=
            0)
        gnutls_x509_crt_set_extension_by_oid(root, GNUTLS_X509EXT_OID_SUBJECT_KEY_ID,
                                             extension.data, extension.size, 0);
    gnutls_free(extension.data);
}

/* Checks the period and the extended key usage of every certificate on the path. */
static bool check_usable(struct search *s, unsigned length)
{
    struct error **err = s->reason ? NULL : &s->reason;
    for (unsigned i = 0; i < length; i++) {
        if (!check_period(s->path[i], err))
            return false;
        if (!gnutls_x509_crt_check_key_purpose(s->path[i], GNUTLS_KP_TLS_WWW_SERVER, 0)) {
            error_setf(err, "x509: certificate specifies an incompatible key usage");
            return false;
        }
    }
    return true;
}

static bool is_valid_with_root(struct search *s, unsigned length, gnutls_x509_crt_t root)
{
    if (!gnutls_x509_crt_check_issuer(s->path[length - 1], root))
        adopt_key_identifier(root, s->path[length - 1]);
    s->path[length] = root;
    unsigned status = 0, flags = GNUTLS_VERIFY_DISABLE_TIME_CHECKS; /* check_usable() names dates */
    int rc = gnutls_x509_crt_list_verify(s->path, length + 1, &root, 1, NULL, 0, flags, &status);
    return rc >= 0 && !status && check_usable(s, length + 1);
}

static bool is_on_path(const struct search *s, unsigned length, gnutls_x509_crt_t certificate)
{
    for (unsigned i = 0; i < length; i++)
        if (s->path[i] == certificate)
            return true;
    return false;
}

/* Depth-first: can the first `length` certificates of the path be continued to a root? */
static bool complete_path(struct search *s, unsigned length)
{
    gnutls_x509_crt_t last = s->path[length - 1];
    for (size_t i = 0; i < s->roots->count; i++)
        if (names_issuer(last, s->roots->items[i]) && s->candidates++ < CANDIDATES_MAX &&
            is_valid_with_root(s, length, s->roots->items[i]))
            return true;
    for (size_t i = 1; i < s->sent->count && length < PATH_LENGTH_MAX; i++) {
        gnutls_x509_crt_t issuer = s->sent->items[i];
        if (is_on_path(s, length, issuer) || !names_issuer(last, issuer) ||
            s->candidates++ >= CANDIDATES_MAX)
            continue;
        s->path[length] = issuer;
        if (complete_path(s, length + 1))
            return true;
    }
    return false;
}

static bool is_root(const struct certificates *roots, gnutls_x509_crt_t certificate)
{
    for (size_t i = 0; i < roots->count; i++)
        if (gnutls_x509_crt_equals(roots->items[i], certificate))
            return true;
    return false;
}

static bool check_path(const struct certificates *sent, const struct certificates *roots,
                       struct error **err)
{
    struct search s = {.sent = sent, .roots = roots, .path = {sent->items[0]}};
    bool trusted = is_root(roots, s.path[0]) ? check_usable(&s, 1) : complete_path(&s, 1);
    if (!trusted)
        error_setf(err, "%s",
                   s.reason ? s.reason->message : "x509: certificate signed by unknown authority");
    error_free(s.reason);
    return trusted;
}

typedef bool name_check(gnutls_x509_crt_t certificate, const char *name, struct error **err);

static bool verify_chain(const gnutls_datum_t *chain, unsigned length, const char *bundle,
                         name_check *check_name, const char *name, struct error **err)
{
    cleanup_certificates struct certificates sent = {0}, roots = {0};
    if (!bundle)
        load_system_roots(&roots);
    else if (!load_bundle(&roots, bundle, err))
        return false;
    for (unsigned i = 0; i < length; i++)
        import_certificate(&sent, &chain[i], GNUTLS_X509_FMT_DER);
    if (!sent.count || sent.count < length) {
        error_setf(err, "tls: failed to parse certificate from server");
        return false;
    }
    if (check_period(sent.items[0], err) && check_name(sent.items[0], name, err) &&
        check_path(&sent, &roots, err))
        return true;
    error_wrap(err, "tls: failed to verify certificate");
    return false;
}

bool tls_verify_chain(const gnutls_datum_t *chain, unsigned length, const char *bundle,
                      const char *host, struct error **err)
{
    return verify_chain(chain, length, bundle, check_host, host, err);
}

bool tls_verify_chain_for_uri(const gnutls_datum_t *chain, unsigned length, const char *bundle,
                              const char *uri, struct error **err)
{
    return verify_chain(chain, length, bundle, check_uri, uri, err);
}
