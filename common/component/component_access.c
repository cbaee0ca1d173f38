#include "common/component/component_access.h"
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/log.h"

enum { TIMEOUT_MS = 10000 }; /* as Kubernetes' delegated authentication and authorization */

static cJSON *review(struct kube_client *client, const char *api, const char *kind,
                     const char *path, cJSON *spec_taken)
{
    cleanup_json cJSON *body = cJSON_CreateObject();
    json_map_set_str(body, "apiVersion", api);
    json_map_set_str(body, "kind", kind);
    json_map_set(body, "spec", spec_taken);
    cleanup_error struct error *err = NULL;
    cJSON *answer = kube_request_timeout(client, "POST", path, NULL, body, TIMEOUT_MS, &err);
    if (!answer)
        log_warn("Could not authorize a request for metrics", "review", kind, "err",
                 error_message(err));
    return answer;
}

enum access_verdict component_access(struct kube_client *client, const char *token,
                                     const char *path)
{
    cJSON *spec = cJSON_CreateObject();
    json_map_set_str(spec, "token", token);
    cleanup_json cJSON *who = review(client, "authentication.k8s.io/v1", "TokenReview",
                                     "/apis/authentication.k8s.io/v1/tokenreviews", spec);
    const cJSON *user = json_path(who, "status.user");
    if (!json_bool(who, "status.authenticated", false) || !user)
        return ACCESS_UNKNOWN_USER;
    spec = cJSON_CreateObject();
    json_map_set_str(spec, "user", json_str_or(user, "username", ""));
    json_map_set_str(spec, "uid", json_str(user, "uid"));
    if (json_get(user, "groups"))
        json_map_set(spec, "groups", json_dup(json_get(user, "groups")));
    if (json_get(user, "extra"))
        json_map_set(spec, "extra", json_dup(json_get(user, "extra")));
    json_set_str(spec, "nonResourceAttributes.path", path);
    json_set_str(spec, "nonResourceAttributes.verb", "get");
    cleanup_json cJSON *may = review(client, "authorization.k8s.io/v1", "SubjectAccessReview",
                                     "/apis/authorization.k8s.io/v1/subjectaccessreviews", spec);
    return json_bool(may, "status.allowed", false) ? ACCESS_ALLOWED : ACCESS_FORBIDDEN;
}
