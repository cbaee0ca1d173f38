/* The warning about a TLS Secret whose certificate and key are no pair, in the words of Go's
 * tls.X509KeyPair(). */
#include "apiserver/warnings/rule.h"
#include "common/tls/pem.h"
#include "common/tls/x509_cleanup.h"

/* Importing a key takes more than linear time. One of 16,384 bits has 13 KB. */
enum { KEY_BYTES_MAX = 16384, LABELS_BYTES_MAX = 512 };

static bool ends_with_private_key(const char *label)
{
    return same_text(label, "PRIVATE KEY") ||
           (strlen(label) > strlen(" PRIVATE KEY") &&
            same_text(label + strlen(label) - strlen(" PRIVATE KEY"), " PRIVATE KEY"));
}

static bool is_certificate(const char *label)
{
    return same_text(label, "CERTIFICATE");
}

/* Finds the first block with a wanted label. The labels before it go to `skipped`. */
static bool find_block(const char *text, bool (*is_wanted)(const char *label),
                       struct pem_block *block, struct buf *skipped, size_t *skipped_count)
{
    for (*skipped_count = 0; pem_next_block(&text, block); ++*skipped_count) {
        cleanup_free char *label = mem_strndup(block->label, strcspn(block->label, "-\r\n"));
        if (is_wanted(label))
            return true;
        if (skipped->len < LABELS_BYTES_MAX)
            buf_printf(skipped, "%s%s", *skipped_count ? " " : "", label);
    }
    return false;
}

static bool find_certificate(const struct warner *w, const char *text, struct pem_block *block)
{
    cleanup_buf struct buf skipped = {0};
    size_t count;
    if (find_block(text, is_certificate, block, &skipped, &count))
        return true;
    if (!count)
        warn_at(w, NULL, "tls: failed to find any PEM data in certificate input");
    else if (count == 1 && ends_with_private_key(buf_str(&skipped)))
        warn_at(w, NULL,
                "tls: failed to find certificate PEM data in certificate input, but did find a "
                "private key; PEM inputs may have been switched");
    else
        warn_at(w, NULL,
                "tls: failed to find \"CERTIFICATE\" PEM block in certificate input after "
                "skipping PEM blocks of the following types: [%s]",
                buf_str(&skipped));
    return false;
}

static bool find_key(const struct warner *w, const char *text, struct pem_block *block)
{
    cleanup_buf struct buf skipped = {0};
    size_t count;
    if (find_block(text, ends_with_private_key, block, &skipped, &count))
        return true;
    if (!count)
        warn_at(w, NULL, "tls: failed to find any PEM data in key input");
    else if (is_certificate(buf_str(&skipped)))
        warn_at(w, NULL,
                "tls: found a certificate rather than a key in the PEM for the private key");
    else
        warn_at(w, NULL,
                "tls: failed to find PEM block with type ending in \"PRIVATE KEY\" in key input "
                "after skipping PEM blocks of the following types: [%s]",
                buf_str(&skipped));
    return false;
}

static const char *compare_keys(gnutls_x509_crt_t certificate, gnutls_x509_privkey_t key)
{
    if (gnutls_x509_crt_get_pk_algorithm(certificate, NULL) !=
        gnutls_x509_privkey_get_pk_algorithm(key))
        return "tls: private key type does not match public key type";
    unsigned char a[64], b[64];
    size_t a_size = sizeof a, b_size = sizeof b;
    bool is_pair = gnutls_x509_crt_get_key_id(certificate, 0, a, &a_size) >= 0 &&
                   gnutls_x509_privkey_get_key_id(key, 0, b, &b_size) >= 0 && a_size == b_size &&
                   memcmp(a, b, a_size) == 0;
    return is_pair ? NULL : "tls: private key does not match public key";
}

static const char *find_pair_problem(const struct pem_block *certificate_block,
                                     const struct pem_block *key_block)
{
    cleanup_certificate gnutls_x509_crt_t certificate = NULL;
    if (gnutls_x509_crt_init(&certificate) < 0 ||
        gnutls_x509_crt_import(certificate, &certificate_block->text, GNUTLS_X509_FMT_PEM) < 0)
        return "x509: malformed certificate";
    gnutls_x509_privkey_t key;
    if (key_block->text.size > KEY_BYTES_MAX || gnutls_x509_privkey_init(&key) < 0)
        return NULL;
    /* GnuTLS would try to decrypt an encrypted key, with as many rounds as that asks for. */
    bool is_read =
        pem_has_label(key_block, "PRIVATE KEY")
            ? gnutls_x509_privkey_import_pkcs8(key, &key_block->text, GNUTLS_X509_FMT_PEM, NULL,
                                               GNUTLS_PKCS_PLAIN) >= 0
            : (pem_has_label(key_block, "RSA PRIVATE KEY") ||
               pem_has_label(key_block, "EC PRIVATE KEY")) &&
                  gnutls_x509_privkey_import(key, &key_block->text, GNUTLS_X509_FMT_PEM) >= 0;
    const char *problem =
        is_read ? compare_keys(certificate, key) : "tls: failed to parse private key";
    gnutls_x509_privkey_deinit(key);
    return problem;
}

static const char *decode_member(const cJSON *data, const char *name, struct buf *out)
{
    const char *text = text_of(data, name);
    return buf_add_base64_decoded(out, text, strlen(text)) ? buf_str(out) : "";
}

void warn_of_tls_secret(const struct warner *w, const cJSON *secret, const struct field_path *path)
{
    if (!same_text(text_of(secret, "type"), "kubernetes.io/tls"))
        return;
    const cJSON *data = json_get(secret, "data");
    cleanup_buf struct buf certificate_text = {0}, key_text = {0};
    struct pem_block certificate, key;
    if (!find_certificate(w, decode_member(data, "tls.crt", &certificate_text), &certificate) ||
        !find_key(w, decode_member(data, "tls.key", &key_text), &key))
        return;
    const char *problem = find_pair_problem(&certificate, &key);
    if (problem)
        warn_at(w, path, "%s", problem);
}
