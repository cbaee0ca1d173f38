/* Three controllers of CertificateSigningRequests: one approves kubelets' client certificates after
 * a SubjectAccessReview, one signs what is approved (see signer.c), and one removes old requests
 * every hour. Kubelets' serving certificates are approved in node_certificates.c.
 * https://kubernetes.io/docs/reference/access-authn-authz/certificate-signing-requests/ */
#include "controller-manager/certificates/certificates.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/tls/x509.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"
#include "controller-manager/certificates/signer.h"

enum { LEAST_S = 600, KEPT_S = 3600, PENDING_KEPT_S = 24 * 3600 };
#define API  "certificates.k8s.io/v1"
#define TICK "tick"

struct requests {
    struct informer *requests;
};

static bool has_certificate(const cJSON *request)
{
    return *json_str_or(request, "status.certificate", "") != 0;
}

bool csr_is_pending(const cJSON *request)
{
    return !has_certificate(request) && !condition_of(request, "Approved") &&
           !condition_of(request, "Denied");
}

const char **csr_usages(const cJSON *request)
{
    const cJSON *list = json_path(request, "spec.usages"), *u;
    const char **usages = mem_alloc(((size_t)cJSON_GetArraySize(list) + 1) * sizeof *usages);
    size_t n = 0;
    cJSON_ArrayForEach(u, list)
    {
        if (cJSON_IsString(u))
            usages[n++] = u->valuestring;
    }
    return usages;
}

static bool update_subresource(struct controller *c, const cJSON *request, const char *sub,
                               struct error **err)
{
    cleanup_free char *path =
        kube_path_new(API, "certificatesigningrequests", NULL, meta_name(request), sub);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = kube_update(c->client, path, request, &e);
    return write_settled(answer, &e, "NotFound", err);
}

static void add_condition(cJSON *request, const char *type, const char *reason, const char *message)
{
    cJSON *condition = cJSON_CreateObject();
    json_map_set_str(condition, "type", type);
    json_map_set_str(condition, "status", "True");
    json_map_set_str(condition, "reason", reason);
    json_map_set_str(condition, "message", message);
    cJSON_AddItemToArray(json_ensure_array(request, "status.conditions"), condition);
}

/* --- signing --- */

static int64_t seconds_for(struct controller *c, const cJSON *request)
{
    int64_t most = manager_config(c->manager)->cluster_signing_duration_ms / 1000,
            wanted = json_int(request, "spec.expirationSeconds", most);
    return wanted >= most ? most : wanted < LEAST_S ? LEAST_S : wanted;
}

static bool sign(struct controller *c, const char *key, struct error **err)
{
    struct requests *r = c->state;
    const struct manager_options *o = manager_config(c->manager);
    cleanup_object struct kube_object *cached = informer_get(r->requests, key);
    if (!cached || !condition_of(cached->json, "Approved") ||
        condition_of(cached->json, "Failed") || has_certificate(cached->json))
        return true;
    const char *signer = json_str_or(cached->json, "spec.signerName", "");
    const char *cert_file = o->cluster_signing_cert_file, *key_file = o->cluster_signing_key_file;
    for (const struct signer_files *own = o->signers; own && own->signer; own++)
        if (own->cert_file && !strcmp(own->signer, signer)) {
            cert_file = own->cert_file;
            key_file = own->key_file;
        }
    if (!signer_known(signer) || !cert_file || !key_file)
        return true;
    cleanup_csr struct csr csr = {0};
    if (!csr_parse_base64(json_str(cached->json, "spec.request"), &csr, err)) {
        error_wrap(err, "unable to parse csr \"%s\"", key);
        return false;
    }
    cleanup_json cJSON *request = json_dup(cached->json);
    cleanup_free const char **usages = csr_usages(request);
    cleanup_free char *why = NULL, *pem = NULL;
    if (signer_accepts(signer, &csr, usages, &why)) {
        const struct signer_terms terms = {.ca_cert_file = cert_file,
                                           .ca_key_file = key_file,
                                           .usages = usages,
                                           .requester = json_str(request, "spec.username"),
                                           .now = time_now_seconds(),
                                           .seconds = seconds_for(c, request)};
        pem = signer_sign(&csr, &terms, err);
        if (!pem)
            return false;
        cleanup_buf struct buf encoded = {0};
        buf_add_base64(&encoded, pem, strlen(pem));
        json_set_str(request, "status.certificate", buf_str(&encoded));
        log_info("Signing a certificate", "request", key, "signer", signer);
    } else {
        add_condition(request, "Failed", "SignerValidationFailure", why);
    }
    return update_subresource(c, request, "status", err);
}

/* --- approving --- */

static bool allowed(struct controller *c, const cJSON *request, const char *subresource, bool *yes,
                    struct error **err)
{
    static const char *const copied[] = {"uid", "groups", "extra"};
    cleanup_json cJSON *review = cJSON_CreateObject();
    json_map_set_str(review, "apiVersion", "authorization.k8s.io/v1");
    json_map_set_str(review, "kind", "SubjectAccessReview");
    cJSON *spec = json_ensure_object(review, "spec");
    json_map_set_str(spec, "user", json_str(request, "spec.username"));
    for (size_t i = 0; i < ARRAY_LEN(copied); i++) {
        const cJSON *v = json_get(json_get(request, "spec"), copied[i]);
        if (v)
            json_map_set(spec, copied[i], json_dup(v));
    }
    cJSON *what = json_ensure_object(spec, "resourceAttributes");
    json_map_set_str(what, "group", "certificates.k8s.io");
    json_map_set_str(what, "resource", "certificatesigningrequests");
    json_map_set_str(what, "subresource", subresource);
    json_map_set_str(what, "verb", "create");
    cleanup_free char *path =
        kube_path_new("authorization.k8s.io/v1", "subjectaccessreviews", NULL, NULL, NULL);
    cleanup_json cJSON *answer = kube_create(c->client, path, review, err);
    *yes = json_bool(answer, "status.allowed", false);
    return answer != NULL;
}

bool csr_approve(struct controller *c, const cJSON *request, const char *message,
                 struct error **err)
{
    cleanup_json cJSON *approved = json_dup(request);
    add_condition(approved, "Approved", "AutoApproved", message);
    return update_subresource(c, approved, "approval", err);
}

static bool approve(struct controller *c, const char *key, struct error **err)
{
    static const struct {
        const char *subresource, *message;
    } ways[] = {
        {"selfnodeclient",
         "Auto approving self kubelet client certificate after SubjectAccessReview."},
        {"nodeclient", "Auto approving kubelet client certificate after SubjectAccessReview."},
    };
    struct requests *r = c->state;
    cleanup_object struct kube_object *cached = informer_get(r->requests, key);
    if (!cached || !csr_is_pending(cached->json) ||
        strcmp(json_str_or(cached->json, "spec.signerName", ""), SIGNER_KUBELET_CLIENT) != 0)
        return true;
    cleanup_csr struct csr csr = {0};
    if (!csr_parse_base64(json_str(cached->json, "spec.request"), &csr, err)) {
        error_wrap(err, "unable to parse csr \"%s\"", key);
        return false;
    }
    cleanup_free const char **usages = csr_usages(cached->json);
    cleanup_free char *why = NULL;
    if (!signer_accepts(SIGNER_KUBELET_CLIENT, &csr, usages, &why))
        return true;
    bool own = !strcmp(json_str_or(cached->json, "spec.username", ""), csr.common_name);
    for (size_t i = own ? 0 : 1; i < ARRAY_LEN(ways); i++) {
        bool yes = false;
        if (!allowed(c, cached->json, ways[i].subresource, &yes, err))
            return false;
        if (yes)
            return csr_approve(c, cached->json, ways[i].message, err);
    }
    log_debug(2, "A kubelet's request was not approved", "request", key);
    return false; /* the right may be granted later */
}

/* --- cleaning --- */

static int64_t condition_time(const cJSON *request, const char *type)
{
    const cJSON *c = condition_of(request, type);
    return c ? json_time(c, "lastUpdateTime", 0) : 0;
}

static bool is_old(const cJSON *request, int64_t now)
{
    const char *encoded = json_str_or(request, "status.certificate", "");
    int64_t approved = condition_time(request, "Approved"),
            denied = condition_time(request, "Denied"), failed = condition_time(request, "Failed");
    cleanup_buf struct buf pem = {0};
    if (*encoded && buf_add_base64_decoded(&pem, encoded, strlen(encoded))) {
        int64_t end = x509_expiry(buf_str(&pem));
        if (end && end < now)
            return true;
    }
    if (*encoded && approved && now - approved > KEPT_S)
        return true;
    if ((denied && now - denied > KEPT_S) || (failed && now - failed > KEPT_S))
        return true;
    if (approved)
        return !*encoded && now - approved > PENDING_KEPT_S;
    return !denied && !failed && now - meta_created(request) > PENDING_KEPT_S;
}

static bool clean(struct controller *c, const char *key, struct error **err)
{
    struct requests *r = c->state;
    int64_t now = time_now_seconds();
    (void)err;
    cleanup_objects struct kube_object_list all = {0};
    informer_list(r->requests, &all);
    for (size_t i = 0; i < all.count && !manager_stopping(c->manager); i++) {
        if (!is_old(all.items[i]->json, now))
            continue;
        cleanup_free char *path =
            kube_path_new(API, "certificatesigningrequests", NULL, all.items[i]->name, NULL);
        cleanup_error struct error *e = NULL;
        log_info("Removing a CertificateSigningRequest", "request", all.items[i]->name);
        if (!delete_observed(c->client, path, all.items[i]->json, (struct deletion){0}, &e))
            log_warn("Cannot remove a CertificateSigningRequest", "request", all.items[i]->name,
                     "err", error_message(e));
    }
    workqueue_add_after(c->queue, key, manager_config(c->manager)->csr_clean_period_ms);
    return true;
}

/* --- the frame --- */

static void setup_signing_requests(struct controller *c)
{
    struct requests *r = mem_alloc(sizeof *r);
    c->state = r;
    r->requests = manager_informer(c->manager, API, "certificatesigningrequests");
    informer_add_handler(r->requests, controller_enqueue_object, c);
}

static void setup_cleaner(struct controller *c)
{
    struct requests *r = mem_alloc(sizeof *r);
    c->state = r;
    r->requests = manager_informer(c->manager, API, "certificatesigningrequests");
}

static void start_cleaner(struct controller *c)
{
    workqueue_add_after(c->queue, TICK, manager_config(c->manager)->csr_clean_period_ms);
}

const struct controller_type csr_signing_controller = {
    .name = "certificatesigningrequest-signing-controller",
    .queue = "csrsigning",
    .workers = 1,
    .setup = setup_signing_requests,
    .reconcile = sign,
    .free_state = controller_free_state};
const struct controller_type csr_approving_controller = {
    .name = "certificatesigningrequest-approving-controller",
    .queue = "csrapproving",
    .workers = 1,
    .setup = setup_signing_requests,
    .reconcile = approve,
    .free_state = controller_free_state};
const struct controller_type csr_cleaner_controller = {
    .name = "certificatesigningrequest-cleaner-controller",
    .queue = "csrcleaner",
    .workers = 1,
    .setup = setup_cleaner,
    .start = start_cleaner,
    .reconcile = clean,
    .free_state = controller_free_state};
