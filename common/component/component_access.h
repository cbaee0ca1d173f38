/* Authenticates and authorizes the readers of a component's metrics through the API server, as
 * Kubernetes' components do. */
#pragma once
#include <cjson/cJSON.h>
#include <gnutls/gnutls.h>
#include <stdbool.h>

struct kube_client;
enum access_verdict { ACCESS_ALLOWED, ACCESS_UNKNOWN_USER, ACCESS_FORBIDDEN, ACCESS_REVIEW_FAILED };
/* May the token's user get the path? Blocks. */
enum access_verdict component_access(struct kube_client *client, const char *token,
                                     const char *path);
/* The same for a user that is known, given as a UserInfo. */
enum access_verdict component_access_of_user(struct kube_client *client, const cJSON *user,
                                             const char *path);
/* The UserInfo of a client whose certificate has been verified. The caller frees it. */
cJSON *component_user_of_certificate(gnutls_session_t session);
