/* Keys, certificates and certificate requests as PEM text, by GnuTLS. The caller frees all
 * returned text. */
#pragma once
#include <stdint.h>
#include "common/json/json.h"

enum x509_usage { X509_CLIENT = 1, X509_SERVER = 2, X509_CA = 4 };
struct x509_subject {
    const char *common_name;   /* or NULL */
    const char *organizations; /* comma-separated, or NULL */
    const cJSON *names;        /* an array of DNS names and IP addresses, or NULL */
    unsigned usage;            /* of enum x509_usage */
};

char *x509_new_key(struct error **err); /* ECDSA P-256 */
/* type: RSA3072, RSA4096, ECDSAP256, ECDSAP384, ECDSAP521 or ED25519. */
char *x509_new_key_of_type(const char *type, struct error **err);
/* Erases a key's text before it frees it. */
void x509_key_cleanup(char **key);
#define cleanup_x509_key __attribute__((cleanup(x509_key_cleanup)))
char *x509_public_key(const char *key, struct error **err);
/* Signs a certificate for `key`. With ca_certificate NULL it is self-signed. */
char *x509_issue(const struct x509_subject *subject, const char *key, const char *ca_certificate,
                 const char *ca_key, int64_t expires, struct error **err);
/* Returns a CA's certificate with a later expiry. What the CA has signed stays valid. */
char *x509_extend_ca(const char *certificate, const char *key, int64_t expires, struct error **err);
char *x509_request(const struct x509_subject *subject, const char *key, struct error **err);

/* These read the first certificate of the text, which may be NULL or malformed. */
int64_t x509_expiry(const char *certificate); /* seconds since 1970; 0 if unreadable */
bool x509_is_valid_at(const char *certificate, int64_t seconds);
char *x509_common_name(const char *certificate); /* "" if it has none; NULL if unreadable */
bool x509_has_name(const char *certificate, const char *name);
bool x509_belongs_to_key(const char *certificate, const char *key);
bool x509_is_signed_by(const char *certificate, const char *ca_certificate);
/* The SHA-256 of the SubjectPublicKeyInfo in hex, as kubeadm pins a CA; NULL if unreadable. */
char *x509_pin(const char *certificate);
/* Returns only the certificate with this pin out of a bundle, or NULL. */
char *x509_find_pinned(const char *bundle, const char *pin);
