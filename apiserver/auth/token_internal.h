/* What the files token*.c share; nobody else includes this. */
#pragma once
#include <cjson/cJSON.h>
#include "apiserver/auth/auth.h"
#include "apiserver/storage/storage.h"

#define TOKEN_SECRET_TYPE "kubernetes.io/service-account-token"

struct jwt_keys;
const struct jwt_keys *token_keys(void);
/* A core resource's object as the watch cache has it; a reference, or NULL. Asks the store while
 * that cache is loading. */
struct stored *token_cached(const char *plural, const char *ns, const char *name);
/* Whether the object has a deletionTimestamp before this time, in microseconds since 1970. */
bool token_object_deleted_before(const struct stored *object, int64_t micros);

/* Signs a token that is valid while this Secret holds it. The caller frees it. */
char *token_sign_for_secret(const struct stored *secret, const struct stored *account,
                            struct error **err);
/* Do the claims, whose signature is good, say that it is in a Secret? */
bool token_is_of_secret(const cJSON *claims);
/* Its token was used: the Secret will say so. Does not block. */
void token_note_use(const char *ns, const cJSON *secret);
bool token_authenticate_secret(const char *token, const cJSON *claims, struct api_user *out,
                               struct error **err);
/* Names the user and the Secret in the request's audit annotations. */
void token_annotate_secret(struct api_request *req, const cJSON *claims);
/* Refuses a token with a good signature because the cache lacks its account or what it is bound to.
 * Returns false. */
bool token_invalidated(struct error **err, const char *why);
