/* The flags that say who may enter. Strings are NULL when not given, and live as long as the
 * process. */
#pragma once
#include "common/component.h"

struct oidc_options {
    char *issuer_url, *client_id, *ca_file, *signing_algs, *required_claims;
    char *username_claim, *username_prefix, *groups_claim, *groups_prefix;
};
struct authentication_options {
    bool anonymous, anonymous_given, bootstrap_tokens;
    char *token_file, *config_file;
    struct oidc_options oidc;
    char *webhook_file, *webhook_version;
    int64_t webhook_ttl_ms;
};
struct authorization_options {
    char *modes, *config_file;
    char *webhook_file, *webhook_version;
    int64_t authorized_ttl_ms, unauthorized_ttl_ms;
};

/* Before requests are served. Without them: anonymous requests are let in; Node and RBAC decide. */
bool authentication_configure(const struct authentication_options *o,
                              const char *service_account_issuers, struct error **err);
bool authorization_configure(const struct authorization_options *o, struct error **err);

/* Rows for a table of flags. */
/* clang-format off */
#define AUTHENTICATION_FLAGS(o)                                                                    \
    {"anonymous-auth", FLAG_BOOL, &(o).anonymous,                                                  \
     "let requests without credentials read health and version"},                                  \
    {"token-auth-file", FLAG_STRING, &(o).token_file,                                              \
     "CSV file of fixed bearer tokens: token,user,uid,\"groups\""},                                \
    {"enable-bootstrap-token-auth", FLAG_BOOL, &(o).bootstrap_tokens,                              \
     "accept the tokens of bootstrap-token-* Secrets in kube-system"},                             \
    {"authentication-config", FLAG_STRING, &(o).config_file,                                       \
     "AuthenticationConfiguration: OIDC issuers, anonymous paths; reloaded when it changes"},      \
    {"oidc-issuer-url", FLAG_STRING, &(o).oidc.issuer_url, "issuer of ID tokens"},                 \
    {"oidc-client-id", FLAG_STRING, &(o).oidc.client_id, "audience that they must name"},          \
    {"oidc-ca-file", FLAG_STRING, &(o).oidc.ca_file, "CA of the issuer; the system's by default"}, \
    {"oidc-signing-algs", FLAG_STRINGS, &(o).oidc.signing_algs, "RS256 by default"},               \
    {"oidc-required-claim", FLAG_STRINGS, &(o).oidc.required_claims,                               \
     "claim=value; may be repeated"},                                                              \
    {"oidc-username-claim", FLAG_STRING, &(o).oidc.username_claim, "sub by default"},              \
    {"oidc-username-prefix", FLAG_STRING, &(o).oidc.username_prefix,                               \
     "the issuer and # by default, unless the claim is email; -: none"},                           \
    {"oidc-groups-claim", FLAG_STRING, &(o).oidc.groups_claim, "claim that lists the groups"},     \
    {"oidc-groups-prefix", FLAG_STRING, &(o).oidc.groups_prefix, "put before each group"},         \
    {"authentication-token-webhook-config-file", FLAG_STRING, &(o).webhook_file,                   \
     "kubeconfig of a webhook that answers TokenReviews"},                                         \
    {"authentication-token-webhook-version", FLAG_STRING, &(o).webhook_version,                    \
     "v1, or v1beta1 by default"},                                                                 \
    {"authentication-token-webhook-cache-ttl", FLAG_DURATION_MS, &(o).webhook_ttl_ms,              \
     "how long its answers hold"}
#define AUTHORIZATION_FLAGS(o)                                                                     \
    {"authorization-mode", FLAG_STRINGS, &(o).modes,                                               \
     "who decides, in order: Node, RBAC, Webhook, AlwaysAllow, AlwaysDeny; default Node,RBAC"},    \
    {"authorization-config", FLAG_STRING, &(o).config_file,                                        \
     "AuthorizationConfiguration, in place of these flags; reloaded when it changes"},             \
    {"authorization-webhook-config-file", FLAG_STRING, &(o).webhook_file,                          \
     "kubeconfig of a webhook that answers SubjectAccessReviews"},                                 \
    {"authorization-webhook-version", FLAG_STRING, &(o).webhook_version,                           \
     "v1, or v1beta1 by default"},                                                                 \
    {"authorization-webhook-cache-authorized-ttl", FLAG_DURATION_MS, &(o).authorized_ttl_ms,       \
     "how long its yes holds"},                                                                    \
    {"authorization-webhook-cache-unauthorized-ttl", FLAG_DURATION_MS, &(o).unauthorized_ttl_ms,   \
     "how long its no holds"}
/* clang-format on */
