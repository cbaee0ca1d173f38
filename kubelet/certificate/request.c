/* Generates a P-256 key and its CertificateSigningRequest, submits it and awaits the certificate.
 * The request is named after its content, so creating it twice is harmless. The answer is
 * awaited with a watch, whose first event is the request's current state. */
#include "kubelet/certificate/request.h"
#include <inttypes.h>
#include <string.h>
#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/tls/x509.h"

#define REQUESTS_PATH "/apis/certificates.k8s.io/v1/certificatesigningrequests"
enum { WATCH_SECONDS = 300 };

void certificate_request_clear(struct certificate_request *request)
{
    wipe_buffer(&request->key);
    cJSON_Delete(request->object);
    request->object = NULL;
}

static cJSON *new_object(const char *pem, bool serving)
{
    cleanup_free char *name = mem_printf("csr-%016" PRIx64, text_hash(TEXT_HASH_START, pem));
    cleanup_buf struct buf encoded = {0};
    buf_add_base64(&encoded, pem, strlen(pem));
    cJSON *object = cJSON_CreateObject();
    json_set_str(object, "apiVersion", "certificates.k8s.io/v1");
    json_set_str(object, "kind", "CertificateSigningRequest");
    json_set_str(object, "metadata.name", name);
    json_set_str(object, "spec.request", buf_str(&encoded));
    json_set_str(object, "spec.signerName",
                 serving ? "kubernetes.io/kubelet-serving"
                         : "kubernetes.io/kube-apiserver-client-kubelet");
    cJSON *usages = json_ensure_array(object, "spec.usages");
    json_append_str(usages, "digital signature");
    json_append_str(usages, serving ? "server auth" : "client auth");
    return object;
}

bool certificate_request_init(struct certificate_request *out, const char *node_name,
                              const char *names, struct error **err)
{
    cleanup_free char *user = mem_printf("system:node:%s", node_name);
    cleanup_json cJSON *list = names ? json_split_commas(names) : NULL;
    struct x509_subject subject = {
        .common_name = user, .organizations = "system:nodes", .names = list};
    cleanup_x509_key char *key = x509_new_key(err);
    cleanup_free char *pem = key ? x509_request(&subject, key, err) : NULL;
    if (!pem)
        return false;
    buf_adds(&out->key, key);
    out->object = new_object(pem, names != NULL);
    return true;
}

struct outcome {
    const char *name;
    struct buf certificates; /* PEM */
    struct error *failure;
};

static bool on_event(void *userdata, const char *line, size_t len)
{
    struct outcome *o = userdata;
    cleanup_json cJSON *event = json_parse_watch_event(line, len, NULL);
    const char *type = json_str_or(event, "type", "");
    const cJSON *conditions = json_path(event, "object.status.conditions");
    const cJSON *denied = condition_find(conditions, "Denied");
    const cJSON *refusal = denied ? denied : condition_find(conditions, "Failed");
    const char *encoded = json_str_or(event, "object.status.certificate", "");
    if (strcmp(type, "ERROR") == 0)
        error_setf(&o->failure, "watching certificate signing request %s: %s", o->name,
                   json_str_or(event, "object.message", ""));
    else if (refusal)
        error_set(&o->failure, 0, REQUEST_REJECTED, "certificate signing request %s %s: %s: %s",
                  o->name, denied ? "is denied" : "failed", json_str_or(refusal, "reason", ""),
                  json_str_or(refusal, "message", ""));
    else if (*encoded)
        buf_add_base64_decoded(&o->certificates, encoded, strlen(encoded));
    else if (strcmp(type, "DELETED") == 0)
        error_setf(&o->failure, "certificate signing request %s was deleted", o->name);
    return !o->failure && !o->certificates.len;
}

static bool wait_for_certificate(struct kube_client *client, const volatile bool *stop,
                                 struct outcome *o, struct error **err)
{
    cleanup_buf struct buf path = {0};
    buf_printf(&path, REQUESTS_PATH "?watch=true&timeoutSeconds=%d", WATCH_SECONDS);
    kube_query_field(&path, "metadata.name", o->name);
    if (!kube_stream_quiet(client, path.data, on_event, o, stop, (WATCH_SECONDS + 30) * 1000, err))
        return false;
    if (o->failure)
        error_move(err, o->failure);
    else if (!o->certificates.len)
        error_setf(err, "certificate signing request %s is not approved and signed yet", o->name);
    return o->certificates.len > 0;
}

/* The request of an earlier attempt may be signed by now. Unlike a watch, this needs no second
 * connection, which a load balancer with one dead backend of two would fail every time. */
static bool fetch_certificate(struct kube_client *client, struct outcome *o)
{
    cleanup_free char *path = mem_printf(REQUESTS_PATH "/%s", o->name);
    cleanup_json cJSON *request = kube_get(client, path, NULL);
    const char *encoded = json_str_or(request, "status.certificate", "");
    buf_add_base64_decoded(&o->certificates, encoded, strlen(encoded));
    return o->certificates.len > 0;
}

bool certificate_request_submit(const struct certificate_request *request,
                                struct kube_client *client, const volatile bool *stop,
                                struct key_pair *out, struct error **err)
{
    struct outcome o = {.name = json_str(request->object, "metadata.name")};
    struct error *failure = NULL;
    cleanup_json cJSON *created = kube_create(client, REQUESTS_PATH, request->object, &failure);
    if (!created && !kube_error_is(failure, "AlreadyExists")) {
        error_wrap(&failure, "creating a certificate signing request");
        error_move(err, failure);
        return false;
    }
    error_free(failure);
    if (created)
        log_info("Requested a certificate", "csr", o.name, "signer",
                 json_str(request->object, "spec.signerName"));
    bool ok =
        (!created && fetch_certificate(client, &o)) || wait_for_certificate(client, stop, &o, err);
    if (ok && !key_pair_parse(buf_str(&o.certificates), buf_str(&request->key), out, NULL)) {
        error_set(err, 0, REQUEST_REJECTED,
                  "certificate signing request %s has a certificate that is not for its key",
                  o.name);
        ok = false;
    }
    buf_free(&o.certificates);
    return ok;
}
