/* Whether an extension server can be used: its Service has the port and ready endpoints, and the
 * server answers the discovery of its group version. The same round keeps that answer and the
 * server's OpenAPI. Every apiserver asks for itself; reasons and messages are Kubernetes'. */
#include "apiserver/aggregator/availability.h"
#include <string.h>
#include "apiserver/aggregator/documents.h"
#include "apiserver/backend/client_config.h"
#include "common/program/component.h"
#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/tls/tls_verify.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum {
    ANSWER_MS = 5000, /* as in Kubernetes */
    AVAILABLE_EVERY_MS = 10000,
    UNAVAILABLE_EVERY_MS = 1000,
    OPENAPI_EVERY_MS = 60000,
    DOCUMENT_BYTES_MAX = 16 << 20,
};

/* --- the condition --- */

const struct resource *apiservice_resource(void)
{
    return resource_find("apiregistration.k8s.io", "v1", "apiservices");
}

bool apiservice_is_available(const cJSON *apiservice)
{
    return condition_is(apiservice, "Available", "True");
}

struct report {
    const cJSON *spec;
    const char *reason, *message;
    bool became_unavailable;
};

static cJSON *set_available(void *userdata, cJSON *current, const struct stored *stored,
                            struct error **err)
{
    (void)stored, (void)err;
    struct report *report = userdata;
    bool available = one_of(report->reason, "Local,Passed,Skipped");
    cleanup_json cJSON *object = json_dup(current);
    condition_set(conditions_ensure(object), "Available", available ? "True" : "False",
                  report->reason, report->message);
    bool outdated = !json_equal(json_get(current, "spec"), report->spec);
    report->became_unavailable =
        !outdated && !available && !condition_is(current, "Available", "False");
    return outdated || json_equal(object, current) ? NULL : json_dup(object);
}

void apiservice_report(struct storage *storage, const cJSON *apiservice, const char *reason,
                       const char *message)
{
    struct report report = {json_get(apiservice, "spec"), reason, message, false};
    struct storage_update u = {.change = set_available, .userdata = &report};
    const char *name = json_str_or(apiservice, "metadata.name", "");
    stored_unref(storage_update(storage, apiservice_resource(), "", name, &u, NULL));
    if (!report.became_unavailable)
        return;
    cleanup_free char *labels = mem_printf("%s\x1f%s", name, reason);
    metric_add(metric_new(METRIC_COUNTER, "aggregator_unavailable_apiservice_total",
                          "How often an APIService has become unavailable.", "name,reason", NULL),
               labels, 1);
}

/* --- the Service --- */

static bool serves_port(const cJSON *slice, const char *port_name)
{
    bool ready = false, named = false;
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(slice, "endpoints"))
        ready |= json_bool(item, "conditions.ready", true);
    cJSON_ArrayForEach (item, json_get(slice, "ports"))
        named |= !strcmp(json_str_or(item, "name", ""), port_name);
    return ready && named;
}

static bool check_endpoints(struct storage *storage, const char *ns, const char *name,
                            const char *port_name, struct error **err)
{
    cleanup_free struct stored **slices = NULL;
    size_t count = 0;
    if (!storage_list(storage, resource_find("discovery.k8s.io", "v1", "endpointslices"), ns,
                      &slices, &count, NULL, NULL))
        return true; /* the server may well answer while the store does not */
    bool found = false, serves = false;
    for (size_t i = 0; i < count; i++) {
        cleanup_stored struct stored *s = slices[i];
        if (!stored_has_label(s, "kubernetes.io/service-name", name))
            continue;
        cleanup_json cJSON *slice = json_parse(s->json, s->len, NULL);
        found = true;
        serves |= serves_port(slice, port_name);
    }
    if (!found)
        error_set(err, 0, "EndpointsNotFound",
                  "cannot find endpointslices for service/%s in \"%s\"", name, ns);
    else if (!serves)
        error_set(err, 0, "MissingEndpoints",
                  "endpointslices for service/%s in \"%s\" have no addresses with port name \"%s\"",
                  name, ns, port_name);
    return serves;
}

static bool check_service(const struct remote_api *r, struct error **err)
{
    if (client_config_is_routed(json_get(r->object, "spec")))
        return true;
    const cJSON *wanted = json_path(r->object, "spec.service"), *port;
    const char *ns = json_str_or(wanted, "namespace", ""), *name = json_str_or(wanted, "name", "");
    long long number = json_int(wanted, "port", 443);
    cleanup_stored struct stored *s =
        storage_seen(r->storage, resource_find("", "v1", "services"), ns, name, NULL);
    if (!s) {
        error_set(err, 0, "ServiceNotFound", "service/%s in \"%s\" is not present", name, ns);
        return false;
    }
    cleanup_json cJSON *service = json_parse(s->json, s->len, NULL);
    if (strcmp(json_str_or(service, "spec.type", ""), "ClusterIP") != 0)
        return true;
    cJSON_ArrayForEach (port, json_path(service, "spec.ports")) {
        if (json_int(port, "port", 0) == number)
            return check_endpoints(r->storage, ns, name, json_str_or(port, "name", ""), err);
    }
    error_set(err, 0, "ServicePortError", "service/%s in \"%s\" is not listening on port %lld",
              name, ns, number);
    return false;
}

/* --- the server --- */

/* *document stays NULL when a good answer is no JSON. */
static bool get_document(struct remote_api *r, const struct backend *backend, const char *path,
                         cJSON **document, struct error **err)
{
    cleanup_free char *server = remote_server(r, err);
    if (!server)
        return false;
    cleanup_free char *url = mem_printf("%s%s", server, path);
    struct http_request q = {.method = "GET",
                             .url = url,
                             .headers = "Accept: application/json\r\n"
                                        "X-Remote-User: system:kube-aggregator\r\n"
                                        "X-Remote-Group: system:masters\r\n",
                             .timeout_ms = ANSWER_MS,
                             .body_max = DOCUMENT_BYTES_MAX};
    cleanup_http_response struct http_response answer = {0};
    bool answered = http_exchange(backend->http, &q, &answer, err);
    if (answered && answer.status / 100 == 2) {
        *document = json_parse(buf_str(&answer.body), answer.body.len, NULL);
        return true;
    }
    if (answered)
        error_setf(err, "bad status from %s: %d", url, answer.status);
    error_wrap(err, "failing or missing response from %s", url);
    return false;
}

bool availability_get(struct remote_api *r, const char *path, cJSON **document, struct error **err)
{
    return get_document(r, &r->backend, path, document, err);
}

/* A server need not have any; what it gave before stays when it fails. */
static void refresh_openapi(struct remote_api *r, const char *prefix)
{
    cleanup_free char *path = mem_printf("/openapi/v3%s", prefix);
    cleanup_json cJSON *v2 = NULL;
    cleanup_json cJSON *v3 = NULL;
    if (get_document(r, &r->backend, path, &v3, NULL) && json_str(v3, "openapi"))
        remote_set_document(r, REMOTE_OPENAPI_V3, json_text(v3));
    if (get_document(r, &r->backend, "/openapi/v2", &v2, NULL))
        remote_set_document(r, REMOTE_OPENAPI_V2, documents_openapi_v2(v2, prefix));
}

/* As in Kubernetes, a server is available even if its certificate cannot be verified. Its answer is
 * then discarded, so its discovery stays stale, and requests for it fail. */
static void probe_untrusted_server(struct remote_api *r, const char *prefix, struct error **err)
{
    if (!r->said_available)
        log_warn("An aggregated API server is not trusted", "apiservice", r->name, "err",
                 error_message(*err));
    error_cleanup(err);
    *err = NULL;
    cleanup_json cJSON *discarded = NULL;
    get_document(r, &r->probe, prefix, &discarded, err);
}

/* Returns whether requests can be passed on. Sets the error if the server is not available. */
static bool check_server(struct remote_api *r, int64_t *openapi_due_ms, struct error **err)
{
    cleanup_free char *prefix = mem_printf("/apis/%s/%s", r->group, r->version);
    cleanup_json cJSON *list = NULL;
    if (!get_document(r, &r->backend, prefix, &list, err)) {
        if (error_is(*err, TLS_UNTRUSTED_SERVER))
            probe_untrusted_server(r, prefix, err);
        if (*err)
            error_set_reason(*err, "FailedDiscoveryCheck");
        return false;
    }
    bool changed =
        remote_set_document(r, REMOTE_RESOURCES, documents_resources(list, r->group, r->version));
    if (changed || time_monotonic_ms() >= *openapi_due_ms) {
        refresh_openapi(r, prefix);
        *openapi_due_ms = time_monotonic_ms() + OPENAPI_EVERY_MS;
    }
    return true;
}

/* --- the thread --- */

/* False when there is to be none. */
static bool wait_for_next_check(struct remote_api *r)
{
    int64_t until = time_monotonic_ms() + (r->answers ? AVAILABLE_EVERY_MS : UNAVAILABLE_EVERY_MS);
    pthread_mutex_lock(&r->mutex);
    while (!r->retired && !r->check_now && thread_cond_wait_until(&r->wake, &r->mutex, until)) {
    }
    r->check_now = false;
    bool retired = r->retired;
    pthread_mutex_unlock(&r->mutex);
    return !retired && !component_stopping();
}

static void *keep_checking(void *arg)
{
    cleanup_remote struct remote_api *r = arg;
    int64_t openapi_due_ms = 0;
    do {
        cleanup_error struct error *err = NULL;
        r->answers = check_service(r, &err) && check_server(r, &openapi_due_ms, &err);
        apiservice_report(r->storage, r->object, err ? err->reason : "Passed",
                          err ? err->message : "all checks passed");
    } while (wait_for_next_check(r));
    return NULL;
}

bool availability_start(struct remote_api *r)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, keep_checking, remote_hold(r)) != 0) {
        remote_cleanup(&r);
        return false;
    }
    pthread_detach(thread);
    return true;
}

static void raise_flag(struct remote_api *r, bool *flag)
{
    pthread_mutex_lock(&r->mutex);
    *flag = true;
    pthread_cond_signal(&r->wake);
    pthread_mutex_unlock(&r->mutex);
}

void availability_check_now(struct remote_api *r)
{
    raise_flag(r, &r->check_now);
}

void availability_stop(struct remote_api *r)
{
    raise_flag(r, &r->retired);
}
