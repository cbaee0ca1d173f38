/* Verifies the certificate of a server that is not ours by the rules of Go's crypto/x509, which is
 * what such servers are tested with. Errors have Go's wording. Thread-safe. */
#pragma once
#include <gnutls/gnutls.h>
#include <stdbool.h>
#include "common/base/error.h"

/* The reason of an HTTP client's error when tls_verify_chain() has refused the server. */
#define TLS_UNTRUSTED_SERVER "UntrustedServer"

/* Does the PEM text hold at least one readable certificate? */
bool tls_check_bundle(const char *bundle, struct error **err);

/* Is the chain (DER, the server's own certificate first) valid now for `host`, a DNS name or an IP
 * address? `bundle` holds the trusted certificates as PEM; its unreadable blocks are skipped. NULL
 * stands for the system's CAs, or for the file that SSL_CERT_FILE names, together with the files in
 * the directories of SSL_CERT_DIR. */
bool tls_verify_chain(const gnutls_datum_t *chain, unsigned length, const char *bundle,
                      const char *host, struct error **err);
/* The same for a URI among the subject alternative names, such as a SPIFFE ID. */
bool tls_verify_chain_for_uri(const gnutls_datum_t *chain, unsigned length, const char *bundle,
                              const char *uri, struct error **err);
