/* Who asks, and what may they do.
 *
 * Authentication: a proxy's headers, a client certificate (CN = user, O = groups), a bearer token,
 * else anonymous. Authorization: system:masters may do all; for others the first authorizer with an
 * opinion decides. Nothing is allowed that no rule allows.
 *
 * Webhooks and OIDC issuers must be waited for. Functions with `may_wait` never block when it is
 * false: they fail with AUTH_MUST_WAIT, and are called again on a thread that may. */
#pragma once
#include <stdbool.h>
#include "apiserver/request/request.h"
#include "common/base/buf.h"
#include "common/base/error.h"

#define USER_ANONYMOUS        "system:anonymous"
#define GROUP_UNAUTHENTICATED "system:unauthenticated"
#define GROUP_AUTHENTICATED   "system:authenticated"
#define GROUP_MASTERS         "system:masters"
#define GROUP_NODES           "system:nodes"
#define NODE_USER_PREFIX      "system:node:"
#define SA_USER_PREFIX        "system:serviceaccount:"

#define AUTH_MUST_WAIT "MustWait"        /* an error's reason */
bool auth_must_wait(struct error **err); /* sets that error; false */

/* What is asked for (Kubernetes' authorizer.Attributes). No string is NULL but the selectors. */
struct auth_attributes {
    const struct api_user *user;
    const char *verb;
    bool is_resource;
    const char *group, *version, *resource, *subresource, *ns, *name; /* resources */
    const char *field_selector; /* of list, watch, deletecollection; NULL or "" when none */
    const char *label_selector; /* likewise */
    const char *path;           /* other paths */
};

enum auth_decision { AUTH_NO_OPINION, AUTH_ALLOW, AUTH_DENY, AUTH_UNDECIDED /* without waiting */ };
enum { AUTH_MAY_WAIT = 1, AUTH_EXPLAIN = 2 /* also say why it is allowed */ };
/* Appends the authorizers' reasons. Unless it is allowed, *failure tells of one that failed. Both
 * may be NULL. */
enum auth_decision auth_decide(const struct auth_attributes *a, unsigned flags, struct buf *reason,
                               struct error **failure);
/* Is a webhook among the authorizers? */
bool auth_has_webhook(void);
/* May the user do it? When not, a reason may be appended to `reason`. May block. */
bool auth_allowed(const struct auth_attributes *a, struct buf *reason);
void auth_attributes_of(const struct api_request *req, struct auth_attributes *out);
/* 403 with Kubernetes' words. */
void auth_forbidden(struct error **err, const struct auth_attributes *a, const char *reason);

/* The name of the node when the user is a kubelet; NULL for anybody else. */
const char *auth_node_name(const struct api_user *u);
/* Kubelets' rights. Fails with 429 if the answer depends on pods that are not loaded yet. */
bool node_authorize(const struct auth_attributes *a, bool may_wait, struct buf *reason,
                    struct error **err);

void node_graph_start(struct storage *storage);
/* Must have succeeded before node_graph_has() is called. */
bool node_graph_is_ready(bool may_wait, struct error **err);
/* Does a pod of the node need this object, or is it the node's own (a pod, an attachment, ...)?
 * Before the start (and in tests) nothing is known. */
bool node_graph_has(const char *node, const char *resource, const char *ns, const char *name);

/* Impersonate-User, -Group, -Uid: replaces req->user if the real user may do that. */
bool auth_impersonate(struct api_request *req, bool may_wait, struct error **err);
/* For httpd_headers_prefixed(): adds a value to a user's extra fields, a JSON object. The key is
 * the rest of the header's name in lower case, percent-decoded. */
void auth_add_extra(void *ctx, const char *rest, const char *value);
/* Sets req->scope, or fails with 403 Forbidden and Kubernetes' message. AUTH_EXPLAIN notes the
 * decision in the request's annotations. */
bool auth_authorize_with(struct api_request *req, unsigned flags, struct error **err);

/* Whose bearer token is it? audiences, found: as of token_authenticate. */
bool auth_authenticate_token(const char *token, const cJSON *audiences, bool may_wait,
                             struct api_user *user, cJSON **found, struct error **err);

/* create of the virtual resources of authentication.k8s.io and authorization.k8s.io; object is the
 * decoded body, changed in place into the answer. False with an error. */
bool access_review(struct api_request *req, cJSON *object, struct error **err);

bool auth_start(const struct api_config *config, struct storage *storage, struct error **err);
/* Sets req->user; false with 401 "Unauthorized". */
bool auth_authenticate(struct api_request *req, bool may_wait, struct error **err);
