/* Generates a P-256 key and its CertificateSigningRequest, submits it and awaits the certificate.
 * The request is named after its public key, so creating it twice is harmless. The answer is
 * awaited with a watch, whose first event is the request's current state. */
#include "kubelet/certificate/request.h"
#include <string.h>
#include "common/address.h"
#include "common/conditions.h"
#include "common/json.h"
#include "common/log.h"
#include "common/mem.h"

#define REQUESTS_PATH "/apis/certificates.k8s.io/v1/certificatesigningrequests"
enum { WATCH_SECONDS = 300 };

void certificate_request_clear(struct certificate_request *request)
{
    wipe_buffer(&request->key);
    cJSON_Delete(request->object);
    request->object = NULL;
}

static int set_identity(gnutls_x509_crq_t crq, const char *node_name, const char *names)
{
    static const char group[] = "system:nodes";
    cleanup_free char *user = mem_printf("system:node:%s", node_name);
    int rc = gnutls_x509_crq_set_dn_by_oid(crq, GNUTLS_OID_X520_ORGANIZATION_NAME, 0, group,
                                           sizeof group - 1);
    if (rc >= 0)
        rc = gnutls_x509_crq_set_dn_by_oid(crq, GNUTLS_OID_X520_COMMON_NAME, 0, user,
                                           (unsigned)strlen(user));
    cleanup_free char *list = mem_strdup(names);
    for (char *rest = list; rest && rc >= 0;) {
        const char *name = strsep(&rest, ",");
        struct address a;
        if (address_parse(name, &a))
            rc = gnutls_x509_crq_set_subject_alt_name(
                crq, GNUTLS_SAN_IPADDRESS, a.bytes, (unsigned)address_size(&a), GNUTLS_FSAN_APPEND);
        else
            rc = gnutls_x509_crq_set_subject_alt_name(crq, GNUTLS_SAN_DNSNAME, name,
                                                      (unsigned)strlen(name), GNUTLS_FSAN_APPEND);
    }
    return rc;
}

/* The PKCS #10 request in PEM. The caller frees it with gnutls_free(). */
static int encode_request(gnutls_x509_privkey_t key, const char *node_name, const char *names,
                          gnutls_datum_t *pem)
{
    gnutls_x509_crq_t crq;
    int rc = gnutls_x509_crq_init(&crq);
    if (rc < 0)
        return rc;
    rc = gnutls_x509_crq_set_version(crq, 1);
    if (rc >= 0)
        rc = set_identity(crq, node_name, names);
    if (rc >= 0)
        rc = gnutls_x509_crq_set_key(crq, key);
    if (rc >= 0)
        rc = gnutls_x509_crq_sign2(crq, key, GNUTLS_DIG_SHA256, 0);
    /* GnuTLS would label the block NEW CERTIFICATE REQUEST, which the API rejects. */
    gnutls_datum_t der = {0};
    if (rc >= 0)
        rc = gnutls_x509_crq_export2(crq, GNUTLS_X509_FMT_DER, &der);
    if (rc >= 0)
        rc = gnutls_pem_base64_encode2("CERTIFICATE REQUEST", &der, pem);
    gnutls_free(der.data);
    gnutls_x509_crq_deinit(crq);
    return rc;
}

static cJSON *new_object(const unsigned char *key_id, const gnutls_datum_t *pem, bool serving)
{
    cleanup_buf struct buf name = {0}, encoded = {0};
    buf_adds(&name, "csr-");
    for (int i = 0; i < 8; i++)
        buf_printf(&name, "%02x", key_id[i]);
    buf_add_base64(&encoded, pem->data, pem->size);
    cJSON *object = cJSON_CreateObject();
    json_set_str(object, "apiVersion", "certificates.k8s.io/v1");
    json_set_str(object, "kind", "CertificateSigningRequest");
    json_set_str(object, "metadata.name", buf_str(&name));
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
    gnutls_x509_privkey_t key = NULL;
    gnutls_datum_t request_pem = {0}, key_pem = {0};
    unsigned char key_id[64];
    size_t key_id_len = sizeof key_id;
    int rc = gnutls_x509_privkey_init(&key);
    if (rc >= 0)
        rc = gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA,
                                          GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
    if (rc >= 0)
        rc = gnutls_x509_privkey_get_key_id(key, 0, key_id, &key_id_len);
    if (rc >= 0)
        rc = encode_request(key, node_name, names, &request_pem);
    if (rc >= 0)
        rc = gnutls_x509_privkey_export2(key, GNUTLS_X509_FMT_PEM, &key_pem);
    if (rc >= 0) {
        buf_add(&out->key, key_pem.data, key_pem.size);
        explicit_bzero(key_pem.data, key_pem.size);
        out->object = new_object(key_id, &request_pem, names != NULL);
    } else {
        error_setf(err, "generating a certificate request: %s", gnutls_strerror(rc));
    }
    gnutls_free(request_pem.data);
    gnutls_free(key_pem.data);
    if (key)
        gnutls_x509_privkey_deinit(key);
    return rc >= 0;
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
    cleanup_free char *path =
        mem_printf(REQUESTS_PATH "?watch=true&fieldSelector=metadata.name%%3D%s&timeoutSeconds=%d",
                   o->name, WATCH_SECONDS);
    if (!kube_stream_quiet(client, path, on_event, o, stop, (WATCH_SECONDS + 30) * 1000, err))
        return false;
    if (o->failure)
        error_move(err, o->failure);
    else if (!o->certificates.len)
        error_setf(err, "certificate signing request %s is not approved and signed yet", o->name);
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
    bool ok = wait_for_certificate(client, stop, &o, err);
    if (ok && !key_pair_parse(buf_str(&o.certificates), buf_str(&request->key), out, NULL)) {
        error_set(err, 0, REQUEST_REJECTED,
                  "certificate signing request %s has a certificate that is not for its key",
                  o.name);
        ok = false;
    }
    buf_free(&o.certificates);
    return ok;
}
