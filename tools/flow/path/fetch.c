/* A GET request can do work, so one is sent only if the query allows it, never twice, and each is
 * listed in the result. It does not pass the ingress controller and has the pod's address as its
 * Host, so a status below 500 proves no fault. */
#include "tools/flow/path/fetch.h"
#include "common/base/timefmt.h"
#include "common/client/kube_client.h"

/* A person waits, and silence is one of the results. */
enum { TIMEOUT_MS = 3000, LOG_DELAY_MS = 250 };
enum { NOT_TRIED = -3, REFUSED, NOT_HTTP, NO_ANSWER };

struct request {
    struct api *api;
    const char *path;
};

static bool ignore_body(void *userdata, const char *bytes, size_t length)
{
    (void)userdata, (void)bytes, (void)length;
    return false;
}

/* Only the status is kept. The API server's own refusals are recognized by Kubernetes' messages. */
static cJSON *send_request(void *context)
{
    const struct request *request = context;
    cleanup_error struct error *err = NULL;
    const struct api_call call = {.path = request->path, .timeout_ms = TIMEOUT_MS};
    int status = api_stream(request->api, &call, ignore_body, NULL, &err) ? 200 : err->code;
    if (err && strstr(err->message, "error trying to reach service"))
        status = strcasestr(err->message, "connection refused") ? REFUSED : NOT_HTTP;
    else if (status == 403 && strstr(error_message(err), "pods/proxy"))
        status = NOT_TRIED;
    if (status >= 400) /* the pod's log is read next */
        time_sleep_ms(LOG_DELAY_MS);
    return json_create_number(status);
}

static void list_request(struct trace *t, const cJSON *pod, const char *url, int status)
{
    if (status == NOT_TRIED) {
        trace_note(t, SAY("forbidden/proxy"));
        return;
    }
    cJSON *request = cJSON_CreateObject();
    json_set(request, "object", reference_to(pod));
    json_set_str(request, "url", url);
    json_set_nonzero(request, "status", status > 0 ? status : 0);
    json_set(
        request, "text",
        phrase_json(SAY("request/sent", ARG(url, url), ARG(status, json_get(request, "status")))));
    cJSON_AddItemToArray(t->requests, request);
}

/* Returns the program's HTTP status, or one of the values above. scheme: "" or "https:". */
static int fetch(struct trace *t, const cJSON *pod, const char *scheme, int port, const char *path)
{
    cleanup_buf struct buf url = {0};
    kube_path(&url, "v1", "pods", namespace_of(pod), NULL, NULL);
    buf_printf(&url, "/%s%s:%d/proxy", scheme, name_of(pod), port);
    cleanup_free char *copy = mem_strdup(path + (*path == '/'));
    for (char *rest = copy, *segment; (segment = strsep(&rest, "/"));) {
        if (one_of(segment, ".,..") || (!*segment && rest))
            return NOT_TRIED;
        buf_addc(&url, '/');
        buf_add_urlencoded(&url, segment);
    }
    const cJSON *status = json_get(t->responses, url.data);
    if (!status) {
        cJSON *answer = api_observe(t->query->api, url.data, send_request,
                                    &(struct request){t->query->api, url.data});
        status = answer = answer ? answer : json_create_number(NOT_TRIED);
        json_map_set(t->responses, url.data, answer);
        cleanup_free char *address = mem_printf(
            "%s//%s:%d/%s", *scheme ? scheme : "http:", name_of(pod), port, path + (*path == '/'));
        list_request(t, pod, address, answer->valueint);
    }
    return status->valueint;
}

static bool may_fetch(const struct trace *t)
{
    return t->query->may_fetch && t->pod_path && !*t->url.query;
}

enum listener fetch_test(struct trace *t, const cJSON *pod, int port)
{
    int status = may_fetch(t) ? fetch(t, pod, t->pod_gets_tls ? "https:" : "", port, t->pod_path)
                              : NOT_TRIED;
    return status > 0 ? LISTENER_OPEN : status == REFUSED ? LISTENER_NONE : LISTENER_UNKNOWN;
}

/* The program speaks the other one of HTTP and HTTPS, if a request in that gets a better answer. */
static bool check_protocol(struct trace *t, const cJSON *pod, int port, int status)
{
    if (status != NOT_HTTP && (t->pod_gets_tls ? status != NO_ANSWER : status != 400))
        return false;
    int other = fetch(t, pod, t->pod_gets_tls ? "" : "https:", port, t->pod_path);
    if (other <= 0 || other == 400)
        return false;
    cJSON *hop = hop_add(t, "Program", "Pod", pod);
    hop_break(hop, SAY("backend-protocol", ARG(getsTLS, t->pod_gets_tls), ARG(port, port),
                       ARG(isRouted, t->is_routed)));
    cleanup_json cJSON *answer = json_create_number(other);
    confirm_observed(hop, "request", answer);
    fix_set(hop, t->ingress, t->ingress, INGRESS_ANNOTATION("backend-protocol"),
            cJSON_CreateString(t->pod_gets_tls ? "HTTP" : "HTTPS"));
    return true;
}

static bool explain_rewrite(struct trace *t, cJSON *hop, const cJSON *pod, int port, int status)
{
    if (same_text(t->pod_path, t->url.path) || (status >= 400 && status != 404))
        return false;
    const struct phrase *phrase =
        SAY("rewrite", ARG(path, t->url.path), ARG(sent, t->pod_path), ARG(status, status));
    if (status != 404 || (t->query->may_vary && fetch(t, pod, "", port, t->url.path) == 200))
        hop_break(hop, phrase);
    else
        hop_mark(hop, "warning", phrase);
    fix_name(hop, t->ingress, INGRESS_ANNOTATION("rewrite-target"));
    return true;
}

/* An API often has nothing at its prefix and a page at /, so only a path below them can tell. */
static bool explain_prefix(struct trace *t, cJSON *hop, const cJSON *pod, int port)
{
    const char *rest = t->prefix ? text_after(t->pod_path, t->prefix) : NULL;
    /* A probe below the prefix shows that the program expects it. */
    const char *probed =
        json_str_or(first_at(pod, "spec.containers"), "readinessProbe.httpGet.path", "");
    if (!rest || text_after(probed, t->prefix))
        return false;
    rest += *rest == '/';
    bool is_served = *rest && t->query->may_vary && fetch(t, pod, "", port, rest) == 200;
    const struct phrase *phrase = SAY("path-prefix", ARG(path, t->pod_path),
                                      ARG(served, is_served ? rest : NULL), ARG(prefix, t->prefix));
    if (is_served)
        hop_break(hop, phrase);
    else
        hop_mark(hop, "warning", phrase);
    return true;
}

void fetch_check_answer(struct trace *t, const cJSON *pod, int port)
{
    if (!may_fetch(t))
        return;
    int status = fetch(t, pod, t->pod_gets_tls ? "https:" : "", port, t->pod_path);
    const char *name = strrchr(t->url.path, '/');
    bool loses_file = name && strchr(name, '.') && same_text(t->pod_path, "/");
    if (status == NOT_TRIED || check_protocol(t, pod, port, status) ||
        (status > 0 && status < 400 && !loses_file))
        return;
    cJSON *hop = hop_add(t, "Program", "Pod", pod);
    if (status >= 500)
        hop_break(hop, SAY("program-error", ARG(status, status), ARG(path, t->pod_path),
                           ARG(namespace, namespace_of(pod)), ARG(pod, name_of(pod))));
    else if (status <= 0)
        hop_mark(hop, "warning", SAY("request/no-answer", ARG(pod, name_of(pod))));
    else if (!explain_rewrite(t, hop, pod, port, status) &&
             !(status == 404 && explain_prefix(t, hop, pod, port)))
        hop_mark(hop, "warning",
                 SAY("request/refused", ARG(status, status), ARG(path, t->pod_path),
                     ARG(pod, name_of(pod))));
    json_set_nonzero(hop, "status", status > 0 ? status : 0);
    cite_observed(hop, "request", json_get(hop, "status"));
    if (field_is(hop, "state", "warning")) {
        t->advising = hop;
        if (t->doubt)
            trace_note(t, QUOTE(t->doubt));
        cJSON_Delete(t->doubt);
        t->doubt = json_dup(json_get(hop, "text"));
    }
}
