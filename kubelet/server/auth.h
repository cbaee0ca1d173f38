/* Authenticates and authorizes requests to the kubelet's server. Bearer tokens are checked with a
 * TokenReview, and permissions with a SubjectAccessReview on nodes/<subresource>. The results are
 * cached briefly, as in Kubernetes.
 * https://kubernetes.io/docs/reference/access-authn-authz/kubelet-authn-authz/ */
#pragma once
#include <stdbool.h>
#include "common/http/httpd.h"
#include "kubelet/kubelet.h"

/* Set by flags before the server starts. */
extern struct server_auth_settings {
    bool accepts_tokens;
    int64_t token_ms, allowed_ms; /* how long a successful review is cached */
} server_auth_settings;

struct server_auth;
struct server_auth *server_auth_new(struct kubelet *k, bool anonymous);

/* A request's attributes. Static strings. */
struct server_attributes {
    const char *verb; /* "get", "create", ... */
    /* Such as "stats", "metrics", "log" or "proxy". Permission for either one is enough. */
    const char *subresources[2];
};
void server_attributes(const char *method, const char *path, struct server_attributes *out);

enum server_verdict {
    SERVER_ALLOWED,
    SERVER_UNKNOWN_USER,
    SERVER_FORBIDDEN,
    SERVER_REVIEW_FAILED,
    SERVER_MUST_ASK
};
/* Decides from the client certificate and the caches alone, so an I/O thread may call it. Returns
 * SERVER_MUST_ASK if they are not enough. *who gets the user's name if it is known; the caller
 * frees it. */
enum server_verdict server_auth_known(struct server_auth *a, const struct httpd_request *r,
                                      char **who);
/* The same, but asks the API server if necessary. May block. */
enum server_verdict server_auth_ask(struct server_auth *a, const struct httpd_request *r,
                                    char **who);
