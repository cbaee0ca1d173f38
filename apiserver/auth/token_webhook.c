#include "apiserver/auth/token_webhook.h"
#include "apiserver/auth/auth.h"
#include "apiserver/auth/review_cache.h"
#include "apiserver/outbound/remote.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"

/* Constant after token_webhook_configure. */
static struct {
    struct remote remote;
    char *api_version;
    int64_t ttl_ms;
    struct review_cache *cache;           /* NULL: there is no webhook */
} webhook = {.remote.timeout_ms = 30000}; /* as in Kubernetes */

bool token_webhook_configure(const struct authentication_options *o, struct error **err)
{
    const char *version = o->webhook_version ? o->webhook_version : "v1beta1";
    if (!one_of(version, "v1,v1beta1")) {
        error_setf(err, "--authentication-token-webhook-version must be v1 or v1beta1");
        return false;
    }
    webhook.api_version = mem_printf("authentication.k8s.io/%s", version);
    webhook.ttl_ms = o->webhook_ttl_ms;
    webhook.cache = review_cache_new();
    return remote_load(&webhook.remote, o->webhook_file, err);
}

static cJSON *cached_review(const cJSON *spec, bool may_wait, struct error **err)
{
    cleanup_free char *question = json_text(spec);
    cJSON *status = review_cache_get(webhook.cache, question);
    if (status)
        return status;
    if (!may_wait) {
        auth_must_wait(err);
        return NULL;
    }
    struct error *why = NULL;
    status = remote_review(&webhook.remote, webhook.api_version, "TokenReview", spec, &why);
    if (!status) {
        log_error("Failed to make webhook authenticator request", "err", error_message(why));
        error_move(err, why);
    } else if (!*json_str_or(status, "error", "")) {
        review_cache_put(webhook.cache, question, status, webhook.ttl_ms);
    }
    return status;
}

cJSON *token_webhook_review(const char *token, const cJSON *audiences, bool may_wait,
                            struct error **err)
{
    if (!webhook.cache)
        return NULL;
    cleanup_json cJSON *spec = cJSON_CreateObject();
    json_set_str(spec, "token", token);
    json_set(spec, "audiences", json_dup(audiences));
    cJSON *status = cached_review(spec, may_wait, err);
    if (json_bool(status, "authenticated", false) && *json_str_or(status, "user.username", ""))
        return status;
    if (*json_str_or(status, "error", ""))
        error_setf(err, "%s", json_str(status, "error"));
    cJSON_Delete(status);
    return NULL;
}
