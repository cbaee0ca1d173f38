#include "common/component/component_access.h"
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/log.h"
#include "common/tls/subject.h"
#include "common/tls/x509_cleanup.h"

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
    return component_access_of_user(client, user, path);
}

enum access_verdict component_access_of_user(struct kube_client *client, const cJSON *user,
                                             const char *path)
{
    if (json_has_str(json_get(user, "groups"), "system:masters"))
        return ACCESS_ALLOWED; /* also while the API is down */
    cJSON *spec = cJSON_CreateObject();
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
    if (!may)
        return ACCESS_REVIEW_FAILED;
    return json_bool(may, "status.allowed", false) ? ACCESS_ALLOWED : ACCESS_FORBIDDEN;
}

cJSON *component_user_of_certificate(gnutls_session_t session)
{
    cJSON *user = cJSON_CreateObject(), *groups = json_ensure_array(user, "groups");
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &(unsigned){0});
    cleanup_certificate gnutls_x509_crt_t certificate = NULL;
    if (!chain || gnutls_x509_crt_init(&certificate) < 0 ||
        gnutls_x509_crt_import(certificate, chain, GNUTLS_X509_FMT_DER) < 0)
        return user;
    cleanup_free char *name = subject_common_name(certificate);
    if (!name)
        return user;
    json_set_str(user, "username", name);
    char *group;
    for (unsigned i = 0; (group = subject_organization(certificate, i)); i++) {
        json_append_str(groups, group);
        free(group);
    }
    json_append_str(groups, "system:authenticated");
    return user;
}
