/* Tokens by which a new node first logs in: "abcdef.0123456789abcdef", kept in Secrets of
 * kube-system. https://kubernetes.io/docs/reference/access-authn-authz/bootstrap-tokens/ */
#pragma once
#include <cjson/cJSON.h>

/* Its UserInfo, a new document; NULL when it is no good bootstrap token. Does not block. */
cJSON *token_bootstrap_authenticate(const char *token);
