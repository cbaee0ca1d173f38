/* Certificates, their keys and trusted authorities, from PEM files that are looked at whenever a
 * connection begins: renewed ones are taken without a restart. Thread-safe. */
#pragma once
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdbool.h>
#include "common/base/error.h"

struct tls_files_options { /* strings are copied; NULL: none */
    const char *cert_file; /* what the other side is shown */
    const char *key_file;  /* NULL: in cert_file */
    const char *pair_text; /* certificate and key as PEM, where there is no cert_file */
    const char *ca_file;   /* whose certificates are good */
    /* A second set of CAs, which is trusted like the first. tls_client_issuers() tells them apart.
     */
    const char *proxy_ca_file;
    const char *crl_file;   /* which of them are revoked */
    bool system_trust;      /* without a ca_file: the system's authorities */
    const char *priorities; /* GnuTLS' words for versions and ciphers; NULL: its own choice */
};
struct tls_files;
struct tls_files *tls_files_new(const struct tls_files_options *o);
void tls_files_free(struct tls_files *f); /* NULL: none. Credentials in use stay good. */

/* One reading of the files. */
struct tls_credentials {
    unsigned users;
    gnutls_certificate_credentials_t x509;
    gnutls_priority_t priority;
    gnutls_x509_trust_list_t client_cas, proxy_cas; /* NULL without a proxy_ca_file */
};
/* For one session; the caller releases it after the session's end. When changed files cannot be
 * read (half-written, perhaps), what was read before goes on; NULL with an error when nothing was.
 */
struct tls_credentials *tls_files_read(struct tls_files *f, struct error **err);
void tls_credentials_release(struct tls_credentials *c); /* NULL: none */

/* Whom a server lets in, beside that an authority of its own vouches for him: comma-separated
 * lists, NULL for anybody. Borrowed strings. */
struct tls_allowed {
    const char *common_names; /* one is the certificate's */
    const char *hostnames;    /* for one of them the certificate is good, by its subjectAltName */
};
/* Is the certificate that the client has shown good, for clients, and of somebody allowed? */
bool tls_client_is_allowed(gnutls_session_t session, const struct tls_allowed *allowed);

enum { TLS_BY_CLIENT_CA = 1, TLS_BY_PROXY_CA = 2 };
/* Which of the two sets of CAs have issued a client's certificate that the session has verified. */
unsigned tls_client_issuers(const struct tls_credentials *c, gnutls_session_t session);
