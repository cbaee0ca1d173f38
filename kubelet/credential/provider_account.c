#include "kubelet/credential/provider_account.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/program/features.h"
#include "kubelet/credential/token.h"

enum { TOKEN_SECONDS = 3600 };

bool provider_account_check(const cJSON *attributes, struct error **err)
{
    if (!feature_enabled(FEATURE_KubeletServiceAccountTokenForCredentialProviders))
        error_setf(
            err,
            "tokenAttributes needs the feature gate KubeletServiceAccountTokenForCredentialProviders");
    else if (!*json_str_or(attributes, "serviceAccountTokenAudience", ""))
        error_setf(err, "tokenAttributes.serviceAccountTokenAudience is required");
    else if (!cJSON_IsBool(json_get(attributes, "requireServiceAccount")))
        error_setf(err, "tokenAttributes.requireServiceAccount is required");
    else if (!one_of(json_str_or(attributes, "cacheType", "Token"), "Token,ServiceAccount"))
        error_setf(err, "tokenAttributes.cacheType must be Token or ServiceAccount");
    else
        return true;
    return false;
}

/* Returns whether the account has them all. */
static bool copy_annotations(const cJSON *account, const cJSON *keys, cJSON *request)
{
    const cJSON *annotations = json_path(account, "metadata.annotations"), *key;
    bool has_all = true;
    cJSON_ArrayForEach (key, keys) {
        const char *value =
            cJSON_IsString(key) ? json_map_str(annotations, key->valuestring) : NULL;
        if (value)
            json_map_set_str(json_ensure_object(request, "serviceAccountAnnotations"),
                             key->valuestring, value);
        has_all &= value != NULL;
    }
    return has_all;
}

char *provider_account_add(const struct provider_account *who, const cJSON *attributes,
                           cJSON *request, struct error **err)
{
    if (!who->account)
        return json_bool(attributes, "requireServiceAccount", true) ? NULL : mem_strdup("");
    if (!copy_annotations(who->account,
                          json_get(attributes, "requiredServiceAccountAnnotationKeys"), request))
        return NULL;
    copy_annotations(who->account, json_get(attributes, "optionalServiceAccountAnnotationKeys"),
                     request);
    const char *audience = json_str(attributes, "serviceAccountTokenAudience");
    cleanup_free char *token = volume_token(who->api, who->pod, audience, TOKEN_SECONDS, NULL, err);
    if (!token)
        return NULL;
    json_set_str(request, "serviceAccountToken", token);
    bool is_per_account = same_text(json_str_or(attributes, "cacheType", ""), "ServiceAccount");
    struct buf scope = {0};
    buf_adds(&scope, is_per_account ? json_str_or(who->account, "metadata.uid", "") : token);
    if (json_get(request, "serviceAccountAnnotations"))
        json_print(json_get(request, "serviceAccountAnnotations"), &scope);
    return buf_take(&scope);
}
