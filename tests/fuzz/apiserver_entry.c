/* What decides who may enter: configuration files, tokens, key sets, claims, a webhook's user. */
#include <string.h>
#include "apiserver/admission/manifests.h"
#include "apiserver/audit/audit_internal.h"
#include "apiserver/auth/authorizers.h"
#include "apiserver/auth/jwt.h"
#include "apiserver/auth/oidc.h"
#include "apiserver/auth/token_bootstrap.h"
#include "apiserver/server/server.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "tests/fuzz/json_mutator.h"
#include "tests/unit/apiserver/kinds.h"

#define HEAD(kind) "apiVersion: apiserver.config.k8s.io/v1\nkind: " kind "Configuration\n"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_as_configuration(const char *text)
{
    struct authentication_config *c = authentication_config_parse(text, NULL, NULL);
    if (c)
        c->base.free(&c->base);
    /* With these words, an escape, a tag or UTF-16, it could name a file to be opened. */
    bool may_name_file =
        strstr(text, "kubeConfigFile") || strstr(text, "InCluster") || strpbrk(text, "\\!\xff");
    struct authorizers *chain = may_name_file ? NULL : authorizers_parse(text, NULL);
    if (chain)
        chain->base.free(&chain->base);
    cleanup_json cJSON *policy = audit_policy_parse(text, NULL);
    struct request_info info;
    const char *path = strlen(text) % 2 ? "/api/v1/nodes/n/status" : "/livez";
    request_info_parse((struct request_line){.method = "GET", .path = path}, &info);
    audit_policy_evaluate(policy, NULL, &info);
    request_info_clear(&info);
}

static void read_as_manifest(const char *text)
{
    static const char *const kinds[] = {"ValidatingAdmissionPolicy", "MutatingAdmissionPolicy",
                                        "ValidatingWebhookConfiguration"};
    cleanup_json cJSON *files = cJSON_CreateObject();
    json_map_set_str(files, "a.yaml", text);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        cJSON_Delete(manifest_objects_parse(kinds[i], files, NULL));
}

static void read_as_credentials(const char *text)
{
    static struct authentication_config *c;
    if (!c)
        c = authentication_config_parse(
            HEAD("Authentication") "jwt: [{issuer: {url: 'https://i', audiences: [a]},\n"
                                   "  claimMappings: {username: {expression: claims.u},\n"
                                   "    groups: {claim: g, prefix: p},\n"
                                   "    extra: [{key: a.b/c, valueExpression: claims.e}]}}]",
            NULL, NULL);
    cleanup_json cJSON *json = json_parse(text, strlen(text), NULL);
    cleanup_buf struct buf token = {0};
    buf_adds(&token, "eyJhbGciOiJSUzI1NiJ9."); /* {"alg":"RS256"} */
    buf_add_base64_url(&token, text, strlen(text));
    buf_adds(&token, ".AAAA");
    if (oidc_authenticate(c, text, false, NULL) || oidc_authenticate(c, token.data, false, NULL) ||
        token_bootstrap_authenticate(text))
        abort();
    if (cJSON_IsObject(json))
        cJSON_Delete(
            oidc_map_claims(c->expressions, json_get(c->document, "jwt")->child, json, NULL));
    struct jwt_keys *keys = jwt_keys_of_set(json, NULL);
    cJSON_Delete(jwt_verify(keys, json_str_or(json, "token", token.data), NULL));
    jwt_keys_free(keys);
    struct api_user user = {0};
    api_user_from_json(&user, json);
    api_user_clear(&user);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_free char *text = mem_strndup((const char *)data, size);
    read_as_configuration(text);
    read_as_manifest(text);
    read_as_credentials(text);
    return 0;
}
