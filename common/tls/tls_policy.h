/* --tls-min-version and --tls-cipher-suites: what the HTTPS servers of this process offer. The
 * values have Kubernetes' names, and as there the cipher suites of TLS 1.3 cannot be chosen. */
#pragma once
#include <gnutls/gnutls.h>
#include <stdbool.h>
#include "common/base/error.h"

/* Set before the first server starts. NULL and "" mean the default. */
extern struct tls_policy {
    char *min_version;   /* "VersionTLS12" */
    char *cipher_suites; /* IANA names, separated by commas */
    char *curves;        /* IANA numbers of key exchange groups, separated by commas */
    bool without_tls13;
} tls_policy;

/* Rows for a component's table of flags. */
#define TLS_POLICY_FLAGS                                                                             \
    {"tls-curve-preferences", FLAG_STRINGS, &tls_policy.curves,                                      \
     "Key exchange groups to allow, by their IANA numbers: 23, 24, 25 (NIST) or 29 (X25519)"},       \
        {"tls-min-version", FLAG_STRING, &tls_policy.min_version,                                    \
         "Minimum TLS version: VersionTLS10, VersionTLS11, VersionTLS12 (default) or VersionTLS13"}, \
    {                                                                                                \
        "tls-cipher-suites", FLAG_STRINGS, &tls_policy.cipher_suites,                                \
            "Cipher suites for TLS 1.2 and earlier, by their IANA names, separated by commas"        \
    }

/* False with an error when a value is unknown. */
bool tls_policy_validate(struct error **err);
/* The GnuTLS priority string for a server's sessions, which the caller frees; NULL with an error
 * when a value is unknown. */
char *tls_policy_priorities(struct error **err);
/* The same for a client's sessions. It allows every combination of the configured suites'
 * algorithms. */
char *tls_policy_client_priorities(struct error **err);
/* Call for each server session that has those priorities, before its handshake. */
void tls_policy_attach(gnutls_session_t session);
