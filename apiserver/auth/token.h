/* Tokens of service accounts: JWTs bound to a pod, a Secret or a node, good as long as those live.
 * https://kubernetes.io/docs/reference/access-authn-authz/service-accounts-admin/#bound-service-account-tokens
 */
#pragma once
#include "apiserver/auth/auth.h"

/* Loads the keys of config; without any, no token is good and none is given. */
bool token_start(const struct api_config *config, struct storage *storage, struct error **err);
/* Starts the thread that adds tokens to Secrets of type kubernetes.io/service-account-token. Call
 * it after token_start(). */
bool token_filler_start(const struct api_config *config, struct storage *storage,
                        struct error **err);
/* Whose token is it? audiences: array of strings of which one must be named by the token, or NULL
 * for the API's own. *found (may be NULL): those that are, a new array. It waits for the store
 * only if the cache lacks what the token names. */
bool token_authenticate(const char *token, const cJSON *audiences, bool may_wait,
                        struct api_user *out, cJSON **found, struct error **err);
/* Adds Kubernetes' audit annotations if the token that has authenticated the request is a Secret's.
 */
void token_annotate_legacy_use(struct api_request *req, const char *token);
/* What tokens for this API are meant for: an array of strings. */
const cJSON *token_api_audiences(void);
/* Those of `wanted` that are `named` (a string or an array); a new array. */
cJSON *token_common_audiences(const cJSON *wanted, const cJSON *named);
/* serviceaccounts/token: request is a decoded TokenRequest, filled in. Worker thread. */
bool token_request(struct api_request *req, cJSON *request, struct error **err);
/* Writes down when tokens of Secrets were used. Now and again, on a thread that may wait. */
bool token_keep_usage(struct storage *storage, struct error **err);
/* /openid/v1/jwks and /.well-known/openid-configuration; true when it was one of them. */
bool token_issuer_serve(struct api_request *req);

/* Whether checking a token may block, because a cache that it reads is still loading. */
bool token_must_ask_store(void);
