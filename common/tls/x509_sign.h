/* Signs a certificate for a parsed request. Every new certificate is made by this function. */
#pragma once
#include <gnutls/x509.h>
#include <stdint.h>
#include "common/base/error.h"

struct x509_terms {
    const char *ca_certificate;    /* PEM; NULL for a self-signed certificate */
    const char *signing_key;       /* PEM */
    int64_t not_before, not_after; /* seconds since 1970 */
    unsigned key_usage;            /* GNUTLS_KEY_* bits; 0 omits the extension */
    const char *const *purposes;   /* OIDs of extended key usages, ending with NULL */
    const char *requester;         /* see issuance.h; may be NULL */
    gnutls_datum_t draft; /* optional: a certificate in DER that takes the place of the request */
    bool is_ca;
    bool copy_alt_names; /* from the request */
    bool add_subject_key_id;
};

/* Takes only the subject, the public key and, if asked to, the subjectAltNames from the request.
 * Returns PEM text, which the caller frees. */
char *x509_sign(gnutls_x509_crq_t request, const struct x509_terms *terms, struct error **err);
