/* Tokens that are kept in Secrets of type kubernetes.io/service-account-token. They have no end of
 * their own: they are good as long as their Secret has them and their account is the same.
 * https://kubernetes.io/docs/concepts/configuration/secret/#serviceaccount-token-secrets */
#include <string.h>
#include "apiserver/auth/jwt.h"
#include "apiserver/auth/token_internal.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json_find.h"

#define CLAIM(name)   "kubernetes.io/serviceaccount/" name
#define LEGACY_ISSUER "kubernetes/serviceaccount"
#define INVALID_SINCE "kubernetes.io/legacy-token-invalid-since"
/* Kubernetes' tokens lack this claim, so whoever may create Secrets can bring a revoked one back.
 */
#define SECRET_UID_CLAIM CLAIM("secret.uid")

char *token_sign_for_secret(const struct stored *secret, const struct stored *account,
                            struct error **err)
{
    cleanup_json cJSON *claims = cJSON_CreateObject();
    cleanup_free char *subject = mem_printf(SA_USER_PREFIX "%s:%s", account->ns, account->name);
    json_map_set_str(claims, "iss", LEGACY_ISSUER);
    json_map_set_str(claims, CLAIM("namespace"), account->ns);
    json_map_set_str(claims, CLAIM("secret.name"), secret->name);
    json_map_set_str(claims, SECRET_UID_CLAIM, secret->uid);
    json_map_set_str(claims, CLAIM("service-account.name"), account->name);
    json_map_set_str(claims, CLAIM("service-account.uid"), account->uid);
    json_map_set_str(claims, "sub", subject);
    return jwt_sign(token_keys(), claims, err);
}

/* --- whose is it? --- */

bool token_is_of_secret(const cJSON *claims)
{
    return !strcmp(json_str_or(claims, "iss", ""), LEGACY_ISSUER);
}

static const char *claim_text(const cJSON *claims, const char *name)
{
    const char *text = json_map_str(claims, name);
    return text ? text : "";
}

/* The Secret, if it has this token; NULL if not. */
static cJSON *secret_with(const char *ns, const cJSON *claims, const char *token)
{
    cleanup_stored struct stored *s =
        token_cached("secrets", ns, claim_text(claims, CLAIM("secret.name")));
    const char *uid = json_map_str(claims, SECRET_UID_CLAIM);
    if (!s || (uid && !same_text(uid, s->uid)) || token_object_deleted_before(s, INT64_MAX))
        return NULL;
    cJSON *secret = json_parse(s->json, s->len, NULL);
    const char *encoded = json_map_str(json_get(secret, "data"), "token");
    cleanup_buf struct buf kept = {0};
    if (encoded && same_text(json_str_or(secret, "type", ""), TOKEN_SECRET_TYPE) &&
        buf_add_base64_decoded(&kept, encoded, strlen(encoded)) && !strcmp(buf_str(&kept), token))
        return secret;
    cJSON_Delete(secret);
    return NULL;
}

/* Was it made by the cluster, as earlier releases did? Then the account names it. */
static bool is_named_by(const struct stored *account, const char *secret)
{
    cleanup_json cJSON *object = json_parse(account->json, account->len, NULL);
    return json_find(json_get(object, "secrets"), "name", secret);
}

bool token_authenticate_secret(const char *token, const cJSON *claims, struct api_user *out,
                               struct error **err)
{
    const char *ns = claim_text(claims, CLAIM("namespace")),
               *account = claim_text(claims, CLAIM("service-account.name")),
               *uid = claim_text(claims, CLAIM("service-account.uid")),
               *name = claim_text(claims, CLAIM("secret.name"));
    cleanup_free char *user = mem_printf(SA_USER_PREFIX "%s:%s", ns, account);
    cleanup_stored struct stored *s = token_cached("serviceaccounts", ns, account);
    bool known = *ns && *account && !strcmp(json_str_or(claims, "sub", ""), user) && s &&
                 !strcmp(s->uid, uid) && !token_object_deleted_before(s, INT64_MAX);
    cleanup_json cJSON *secret = known ? secret_with(ns, claims, token) : NULL;
    if (!secret)
        return token_invalidated(err, "service account token has been invalidated");
    token_note_use(ns, secret);
    if (json_map_str(json_path(secret, "metadata.labels"), INVALID_SINCE)) {
        error_setf(err,
                   "the token in secret %s/%s for service account %s/%s has been marked invalid. "
                   "Use tokens from the TokenRequest API or manually created secret-based tokens, "
                   "or remove the '" INVALID_SINCE "' label from the secret to temporarily allow "
                   "use of this token",
                   ns, name, ns, account);
        return false;
    }
    cleanup_free char *group = mem_printf("system:serviceaccounts:%s", ns);
    api_user_set(out, user,
                 (const char *const[]){"system:serviceaccounts", group, GROUP_AUTHENTICATED, NULL});
    out->uid = mem_strdup(uid);
    if (is_named_by(s, name))
        out->warning = "Use tokens from the TokenRequest API or manually created secret-based "
                       "tokens instead of auto-generated secret-based tokens.";
    return true;
}

void token_annotate_secret(struct api_request *req, const cJSON *claims)
{
    api_annotate(req, "authentication.k8s.io/legacy-token", req->user.name);
    api_annotate(req,
                 req->user.warning ? "authentication.k8s.io/legacy-token-autogenerated-secret"
                                   : "authentication.k8s.io/legacy-token-manual-secret",
                 claim_text(claims, CLAIM("secret.name")));
}
