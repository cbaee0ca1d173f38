/* Tokens of OpenID Connect issuers: the JWTAuthenticators of an AuthenticationConfiguration.
 * https://kubernetes.io/docs/reference/access-authn-authz/authentication/#using-authentication-configuration
 */
#pragma once
#include "apiserver/auth/expression.h"
#include "apiserver/auth/options.h"
#include "apiserver/config/reload.h"

/* A valid AuthenticationConfiguration, compiled. */
struct authentication_config {
    struct compiled base;
    cJSON *document;
    struct auth_expressions *expressions;
    const char *algorithms;     /* joined by commas; NULL: all that are known */
    struct review_cache *users; /* by token */
    size_t issuer_count;
    struct issuer_keys *keys[]; /* for each item of the document's jwt */
};

/* --- authentication_config.c --- */
/* Issuers that are as in `before` (may be NULL) keep their keys. Free with base.free. */
struct authentication_config *
authentication_config_parse(const char *text, const struct authentication_config *before,
                            struct error **err);
/* --- oidc_flags.c --- */
bool oidc_flags_given(const struct oidc_options *o);
struct authentication_config *oidc_flags_config(const struct oidc_options *o, struct error **err);

/* --- oidc.c --- */
/* The token's UserInfo, a new document. NULL without an error: it is of none of the issuers. May
 * fail with AUTH_MUST_WAIT. */
cJSON *oidc_authenticate(const struct authentication_config *c, const char *token, bool may_wait,
                         struct error **err);

/* --- oidc_claims.c --- */
/* The UserInfo of verified claims, by the rules and mappings of one item of jwt. */
cJSON *oidc_map_claims(const struct auth_expressions *expressions, const cJSON *authenticator,
                       const cJSON *claims, struct error **err);

/* --- oidc_keys.c --- */
/* issuer: {url, discoveryURL, certificateAuthority}; copied. Fetches nothing yet. */
struct issuer_keys *issuer_keys_new(const cJSON *issuer);
/* Holds the keys once more if they were made for the same server; else NULL. */
struct issuer_keys *issuer_keys_share(struct issuer_keys *k, const cJSON *issuer);
void issuer_keys_release(struct issuer_keys *k);
/* Has the issuer signed it? When no known key says so, the keys are fetched anew, or it fails with
 * AUTH_MUST_WAIT. */
bool issuer_keys_verify(struct issuer_keys *k, const char *token, bool may_wait,
                        struct error **err);
/* GETs a text from a server that the issuer's authority vouches for; the caller frees it. */
char *issuer_fetch(const cJSON *issuer, const char *url, const char *bearer_token,
                   struct error **err);
