/* Each source goes round one cycle: generate a key, create a request, poll it until the signer has
 * answered, and begin again at beginRefreshAt. The pod keeps its last certificate meanwhile. A
 * request that is denied or has failed ends the cycle for good, as in Kubernetes. */
#include "kubelet/credential/pod_certificate.h"
#include <pthread.h>
#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/tls/pem_certificates.h"
#include "common/base/timefmt.h"
#include "common/tls/x509.h"

enum {
    POLL_MIN_MS = 100,
    POLL_MAX_MS = 10000,
    RETRY_MIN_MS = 1000,
    OVERDUE_MS = 10 * 60 * 1000,
    REFRESH_MIN_MS = 60000, /* in case our clock is far ahead of the signer's */
};

/* Times are milliseconds of the wall clock. */
struct projection {
    char *key, *chain; /* NULL until the first certificate is issued */
    int64_t refresh_at, expires_at;
    bool overdue_reported, expiry_reported;

    char *next_key;        /* NULL unless a certificate is being obtained */
    char *name;            /* of the request for it; NULL until that has been created */
    const char *version;   /* of the API in which it was created */
    int64_t began_at;      /* when next_key was generated */
    int64_t due_at;        /* the next step */
    int64_t last_step_at;  /* shows when the clock was set back */
    struct error *failure; /* of the last step */
    bool refused;
};

/* By pod UID, a map from "volume/index" to struct projection. The lock guards the outer map. */
static struct strmap pods;
static pthread_mutex_t pods_lock = PTHREAD_MUTEX_INITIALIZER;

/* What the steps of one sync share. */
struct sync {
    const struct kubelet_api *api;
    const cJSON *pod, *node;
    const char *ns;
    int64_t now;
};

static struct projection *projection_of(const cJSON *pod, const char *volume, int index)
{
    cleanup_free char *key = mem_printf("%s/%d", volume, index);
    pthread_mutex_lock(&pods_lock);
    struct strmap_entry *entry = strmap_at(&pods, json_str_or(pod, "metadata.uid", ""));
    if (!entry->value)
        entry->value = mem_alloc(sizeof(struct strmap));
    struct strmap *projections = entry->value;
    pthread_mutex_unlock(&pods_lock);
    entry = strmap_at(projections, key);
    if (!entry->value)
        entry->value = mem_alloc(sizeof(struct projection));
    return entry->value;
}

static void forget_request(struct projection *p)
{
    x509_key_cleanup(&p->next_key);
    free(p->name);
    p->next_key = p->name = NULL;
}

static void free_projection(void *projection)
{
    struct projection *p = projection;
    forget_request(p);
    x509_key_cleanup(&p->key);
    free(p->chain);
    error_free(p->failure);
    free(p);
}

void pod_certificates_forget(const char *uid)
{
    pthread_mutex_lock(&pods_lock);
    struct strmap *projections = strmap_remove(&pods, uid);
    pthread_mutex_unlock(&pods_lock);
    if (projections)
        strmap_clear(projections, free_projection);
    free(projections);
}

/* --- creating a request --- */

static cJSON *build_request(const struct sync *s, const cJSON *source, const char *key,
                            struct error **err)
{
    const char *account_name = json_str_or(s->pod, "spec.serviceAccountName", "default");
    cleanup_free char *path = kube_path_new("v1", "serviceaccounts", s->ns, account_name, NULL);
    cleanup_json cJSON *account = NULL;
    if (!kubelet_api_ask(s->api, "GET", path, NULL, &account, err))
        return NULL;
    cleanup_free char *pem = x509_request(&(struct x509_subject){0}, key, err);
    cleanup_buf struct buf der = {0}, stub = {0};
    struct pem_block block;
    const char *text = pem;
    if (!text || !pem_next_block(&text, &block) || !pem_block_decode(&block, &der, NULL))
        return NULL;
    buf_add_base64(&stub, der.data, der.len);

    const char *name = json_str(s->pod, "metadata.name"), *uid = json_str(s->pod, "metadata.uid");
    cJSON *request = cJSON_CreateObject(), *owner = cJSON_CreateObject();
    json_set_str(request, "kind", "PodCertificateRequest");
    json_set_str(request, "metadata.generateName", "req-");
    json_set_str(owner, "apiVersion", "v1");
    json_set_str(owner, "kind", "Pod");
    json_set_str(owner, "name", name);
    json_set_str(owner, "uid", uid);
    cJSON_AddItemToArray(json_ensure_array(request, "metadata.ownerReferences"), owner);
    cJSON *spec = json_ensure_object(request, "spec");
    json_set_str(spec, "signerName", json_str(source, "signerName"));
    json_set_str(spec, "podName", name);
    json_set_str(spec, "podUID", uid);
    json_set_str(spec, "serviceAccountName", account_name);
    json_set_str(spec, "serviceAccountUID", json_str(account, "metadata.uid"));
    json_set_str(spec, "nodeName", json_str(s->node, "metadata.name"));
    json_set_str(spec, "nodeUID", json_str(s->node, "metadata.uid"));
    json_set_nonzero(spec, "maxExpirationSeconds", json_int(source, "maxExpirationSeconds", 0));
    json_set_str(spec, "stubPKCS10Request", buf_str(&stub));
    if (json_get(source, "userAnnotations"))
        json_set(spec, "unverifiedUserAnnotations", json_dup(json_get(source, "userAnnotations")));
    return request;
}

static void create_request(const struct sync *s, const cJSON *source, struct projection *p)
{
    static const char *const versions[] = {"certificates.k8s.io/v1", "certificates.k8s.io/v1beta1"};
    if (!p->next_key) {
        p->began_at = s->now;
        p->next_key = x509_new_key_of_type(json_str_or(source, "keyType", ""), &p->failure);
    }
    cleanup_json cJSON *request =
        p->next_key ? build_request(s, source, p->next_key, &p->failure) : NULL;
    for (size_t i = 0; request && i < ARRAY_LEN(versions); i++) {
        if (i + 1 == ARRAY_LEN(versions) && !(p->failure && p->failure->code == 404))
            break;
        error_free(p->failure);
        p->failure = NULL;
        p->version = versions[i];
        json_set_str(request, "apiVersion", p->version);
        cleanup_free char *path =
            kube_path_new(p->version, "podcertificaterequests", s->ns, NULL, NULL);
        cleanup_json cJSON *created = NULL;
        if (kubelet_api_ask(s->api, "POST", path, request, &created, &p->failure))
            p->name = mem_strdup(json_str(created, "metadata.name"));
    }
    error_wrap(&p->failure, "while creating a PodCertificateRequest");
}

/* --- reading the answer --- */

static int64_t status_time(const cJSON *request, const char *path)
{
    int64_t micros = 0;
    return time_parse(json_str_or(request, path, ""), &micros) ? micros / 1000 : 0;
}

static void accept_certificate(const struct sync *s, const cJSON *request, struct projection *p)
{
    struct buf chain = {0};
    pem_add_certificates(&chain, json_str_or(request, "status.certificateChain", ""), NULL);
    x509_key_cleanup(&p->key);
    free(p->chain);
    p->key = p->next_key;
    p->next_key = NULL;
    p->chain = buf_take(&chain);
    p->refresh_at = status_time(request, "status.beginRefreshAt");
    p->expires_at = status_time(request, "status.notAfter");
    p->overdue_reported = p->expiry_reported = false;
    p->due_at = p->refresh_at > s->now ? p->refresh_at : s->now + REFRESH_MIN_MS;
}

static void accept_refusal(const struct sync *s, const cJSON *condition, bool denied,
                           struct projection *p)
{
    error_setf(&p->failure, "PodCertificateRequest %s/%s %s, reason=\"%s\", message=\"%s\"", s->ns,
               p->name, denied ? "was denied" : "failed", json_str_or(condition, "reason", ""),
               json_str_or(condition, "message", ""));
    s->api->event(s->api->userdata, s->pod, NULL, "Warning", denied ? "Denied" : "Failed",
                  error_message(p->failure));
    p->refused = true;
}

/* True if the signer has answered. A list is used because a node may read all of its requests that
 * way, even from an API server that has not seen this one yet. */
static bool poll_request(const struct sync *s, struct projection *p)
{
    cleanup_buf struct buf path = {0};
    kube_path(&path, p->version, "podcertificaterequests", s->ns, NULL, NULL);
    cleanup_buf struct buf selector = {0};
    kube_selector_add(&selector, "metadata.name", "=", p->name);
    kube_selector_add(&selector, "spec.nodeName", "=", json_str_or(s->node, "metadata.name", ""));
    kube_query(&path, "fieldSelector", selector.data);
    cleanup_json cJSON *list = NULL;
    if (!kubelet_api_ask(s->api, "GET", path.data, NULL, &list, &p->failure))
        return false;
    const cJSON *request = cJSON_GetArrayItem(json_get(list, "items"), 0);
    if (!request) { /* it was deleted: create another one for the same key */
        free(p->name);
        p->name = NULL;
        return false;
    }
    const cJSON *denied = condition_of(request, "Denied"),
                *failed = condition_of(request, "Failed");
    if (denied || failed)
        accept_refusal(s, denied ? denied : failed, denied != NULL, p);
    else if (condition_of(request, "Issued"))
        accept_certificate(s, request, p);
    else
        return false;
    forget_request(p);
    return true;
}

/* --- the cycle --- */

/* Takes the next step if it is due. True if the signer has answered. */
static bool advance(const struct sync *s, const cJSON *source, struct projection *p)
{
    bool clock_set_back = p->next_key && s->now < p->last_step_at;
    if (p->refused || (s->now < p->due_at && !clock_set_back))
        return false;
    p->last_step_at = s->now;
    error_free(p->failure);
    p->failure = NULL;
    if (!p->name)
        create_request(s, source, p);
    else if (poll_request(s, p))
        return true;
    if (p->failure && p->key) /* without a certificate, the event FailedMount reports it */
        log_warn("Could not renew a pod's certificate", "namespace", s->ns, "pod",
                 json_str(s->pod, "metadata.name"), "err", error_message(p->failure));
    /* Polling adds at most a quarter to the time that the signer takes. */
    int64_t pause = (s->now - p->began_at) / 4, shortest = p->failure ? RETRY_MIN_MS : POLL_MIN_MS;
    p->due_at = s->now + (pause < shortest ? shortest : pause > POLL_MAX_MS ? POLL_MAX_MS : pause);
    return false;
}

static void warn_once(const struct sync *s, bool *reported, const char *reason, const char *message)
{
    if (!*reported)
        s->api->event(s->api->userdata, s->pod, NULL, "Warning", reason, message);
    *reported = true;
}

static void sync_projection(const struct sync *s, const cJSON *source, struct projection *p,
                            struct certificate_progress *progress)
{
    progress->answered |= advance(s, source, p);
    if (p->key && s->now > p->refresh_at + OVERDUE_MS)
        warn_once(s, &p->overdue_reported, "CertificateOverdueForRefresh",
                  "PodCertificate refresh overdue");
    if (p->key && s->now > p->expires_at)
        warn_once(s, &p->expiry_reported, "CertificateExpired", "PodCertificate expired");
    int64_t delay = p->due_at - s->now;
    if (!p->refused && (!progress->delay_ms || delay < progress->delay_ms))
        progress->delay_ms = delay;
}

bool pod_has_certificates(const cJSON *pod)
{
    const cJSON *volume, *source;
    cJSON_ArrayForEach (volume, json_path(pod, "spec.volumes"))
        cJSON_ArrayForEach (source, json_path(volume, "projected.sources"))
            if (json_get(source, "podCertificate"))
                return true;
    return false;
}

struct certificate_progress pod_certificates_sync(const struct kubelet_api *api, const cJSON *pod,
                                                  const cJSON *node, int64_t now_ms)
{
    const struct sync s = {api, pod, node, json_str_or(pod, "metadata.namespace", ""), now_ms};
    struct certificate_progress progress = {0};
    const cJSON *volume, *item;
    cJSON_ArrayForEach (volume, json_path(pod, "spec.volumes")) {
        int index = 0;
        cJSON_ArrayForEach (item, json_path(volume, "projected.sources")) {
            const cJSON *source = json_get(item, "podCertificate");
            if (source)
                sync_projection(&s, source,
                                projection_of(pod, json_str_or(volume, "name", ""), index),
                                &progress);
            index++;
        }
    }
    return progress;
}

bool pod_certificate_get(const cJSON *pod, const char *volume, int index,
                         struct pod_credential *out, struct error **err)
{
    const struct projection *p = projection_of(pod, volume, index);
    *out = (struct pod_credential){p->key, p->chain};
    if (!p->key)
        error_setf(err, "%s",
                   p->failure ? error_message(p->failure) : "credential bundle is not issued yet");
    return p->key != NULL;
}
