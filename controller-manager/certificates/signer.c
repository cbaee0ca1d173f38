/* The rules of Kubernetes' built-in signers, and the terms they sign on; the controllers are in
 * certificates.c. Only subject, public key and subjectAltNames are copied from a request
 * (draft.h). Key usages come from spec.usages, and the certificate is never a CA's. */
#include "controller-manager/certificates/signer.h"
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/tls/x509.h"
#include "common/tls/x509_sign.h"
#include "controller-manager/certificates/draft.h"

enum { BACKDATE_S = 300, SHORT_S = 8 * 3600 };

/* --- who takes what --- */

bool signer_known(const char *signer)
{
    return !strcmp(signer, SIGNER_CLIENT) || !strcmp(signer, SIGNER_KUBELET_CLIENT) ||
           !strcmp(signer, SIGNER_KUBELET_SERVER) || !strcmp(signer, SIGNER_LEGACY);
}

static bool has_usage(const char *const *list, const char *text)
{
    for (; *list; list++)
        if (!strcmp(*list, text))
            return true;
    return false;
}

/* "key encipherment" may be left out: only RSA keys can do it. */
static bool usages_are(const char *const *usages, const char *main)
{
    size_t n = 0;
    for (; usages[n]; n++)
        if (strcmp(usages[n], main) && strcmp(usages[n], "digital signature") &&
            strcmp(usages[n], "key encipherment"))
            return false;
    return has_usage(usages, main) && has_usage(usages, "digital signature");
}

/* The checks are in Kubernetes' order, because the first fault is reported. */
static const char *kubelet_fault(const struct csr *csr, const char *const *usages, bool is_server)
{
    if (!csr->organizations[0] || csr->organizations[1] ||
        strcmp(csr->organizations[0], "system:nodes") != 0)
        return "subject organization is not system:nodes";
    if (csr->ambiguous_subject)
        return "subject has several common names or an unreadable attribute";
    if (is_server && !csr->dns_names && !csr->addresses)
        return "DNS or IP subjectAltName is required";
    if (!is_server && csr->dns_names)
        return "DNS subjectAltNames are not allowed";
    if (csr->emails)
        return "Email subjectAltNames are not allowed";
    if (!is_server && csr->addresses)
        return "IP subjectAltNames are not allowed";
    if (csr->uris)
        return "URI subjectAltNames are not allowed";
    if (is_server && !usages_are(usages, "server auth"))
        return "usages did not match [digital signature key encipherment server auth]";
    if (strncmp(csr->common_name, "system:node:", 12) != 0)
        return "subject common name does not begin with system:node:";
    if (!is_server && !usages_are(usages, "client auth"))
        return "usages did not match [client auth digital signature key encipherment]";
    return NULL;
}

static char *client_fault(const char *const *usages)
{
    for (const char *const *u = usages; *u; u++)
        if (strcmp(*u, "client auth") && strcmp(*u, "digital signature") &&
            strcmp(*u, "key encipherment"))
            return mem_printf("invalid usage for client certificate: %s", *u);
    return has_usage(usages, "client auth")
               ? NULL
               : mem_strdup("missing required usage for client certificate: client auth");
}

bool signer_accepts(const char *signer, const struct csr *csr, const char *const *usages,
                    char **why)
{
    *why = NULL;
    if (!strcmp(signer, SIGNER_CLIENT))
        *why = client_fault(usages);
    else if (!strcmp(signer, SIGNER_KUBELET_CLIENT))
        *why = mem_strdup(kubelet_fault(csr, usages, false));
    else if (!strcmp(signer, SIGNER_KUBELET_SERVER))
        *why = mem_strdup(kubelet_fault(csr, usages, true));
    return !*why;
}

/* --- the signature --- */

static const struct {
    const char *usage;
    unsigned key_usage;  /* RFC 5280 section 4.2.1.3 */
    const char *purpose; /* section 4.2.1.12 */
} usage_table[] = {
    {"signing", GNUTLS_KEY_DIGITAL_SIGNATURE, NULL},
    {"digital signature", GNUTLS_KEY_DIGITAL_SIGNATURE, NULL},
    {"content commitment", GNUTLS_KEY_NON_REPUDIATION, NULL},
    {"key encipherment", GNUTLS_KEY_KEY_ENCIPHERMENT, NULL},
    {"key agreement", GNUTLS_KEY_KEY_AGREEMENT, NULL},
    {"data encipherment", GNUTLS_KEY_DATA_ENCIPHERMENT, NULL},
    {"cert sign", GNUTLS_KEY_KEY_CERT_SIGN, NULL},
    {"crl sign", GNUTLS_KEY_CRL_SIGN, NULL},
    {"encipher only", GNUTLS_KEY_ENCIPHER_ONLY, NULL},
    {"decipher only", GNUTLS_KEY_DECIPHER_ONLY, NULL},
    {"any", 0, GNUTLS_KP_ANY},
    {"server auth", 0, GNUTLS_KP_TLS_WWW_SERVER},
    {"client auth", 0, GNUTLS_KP_TLS_WWW_CLIENT},
    {"code signing", 0, GNUTLS_KP_CODE_SIGNING},
    {"email protection", 0, GNUTLS_KP_EMAIL_PROTECTION},
    {"s/mime", 0, GNUTLS_KP_EMAIL_PROTECTION},
    {"ipsec end system", 0, "1.3.6.1.5.5.7.3.5"},
    {"ipsec tunnel", 0, "1.3.6.1.5.5.7.3.6"},
    {"ipsec user", 0, "1.3.6.1.5.5.7.3.7"},
    {"timestamping", 0, GNUTLS_KP_TIME_STAMPING},
    {"ocsp signing", 0, GNUTLS_KP_OCSP_SIGNING},
    {"microsoft sgc", 0, "1.3.6.1.4.1.311.10.3.3"},
    {"netscape sgc", 0, "2.16.840.1.113730.4.1"},
};

/* Returns the extended key usages, ending with NULL; the caller frees the array. */
static const char **translate_usages(const char *const *usages, unsigned *key_usage)
{
    const char **purposes = NULL;
    size_t count = 0;
    for (; *usages; usages++)
        for (size_t i = 0; i < ARRAY_LEN(usage_table); i++) {
            if (strcmp(usage_table[i].usage, *usages) != 0)
                continue;
            *key_usage |= usage_table[i].key_usage;
            if (usage_table[i].purpose) {
                ARRAY_GROW(purposes, count);
                purposes[count++] = usage_table[i].purpose;
            }
        }
    ARRAY_GROW(purposes, count);
    purposes[count] = NULL;
    return purposes;
}

static int64_t end_of_validity(const struct signer_terms *t, const char *ca_certificate)
{
    int64_t end = t->now + t->seconds, ca_end = x509_expiry(ca_certificate);
    if (t->seconds >= SHORT_S) /* a short life is not made shorter */
        end -= BACKDATE_S;
    return ca_end > 0 && end > ca_end ? ca_end : end;
}

char *signer_sign(const struct csr *csr, const struct signer_terms *terms, struct error **err)
{
    cleanup_buf struct buf ca = {0}, key_file = {0}, draft = {0};
    if (!certificate_draft(csr->request, &draft, err))
        return NULL;
    if (!buf_read_file(&ca, terms->ca_cert_file, err) ||
        !buf_read_file(&key_file, terms->ca_key_file, err)) {
        error_wrap(err, "reading the CA for signing");
        return NULL;
    }
    cleanup_x509_key char *key = buf_take(&key_file);
    unsigned key_usage = 0;
    cleanup_free const char **purposes = translate_usages(terms->usages, &key_usage);
    struct x509_terms certificate = {
        .ca_certificate = buf_str(&ca),
        .signing_key = key,
        .not_before = terms->now - BACKDATE_S, /* clocks differ */
        .not_after = end_of_validity(terms, buf_str(&ca)),
        .key_usage = key_usage,
        .purposes = purposes,
        .requester = terms->requester,
        .draft = {(unsigned char *)draft.data, (unsigned)draft.len}};
    return x509_sign(csr->request, &certificate, err);
}
