#include "flow/path/fetch.h"
#include "common/client/kube_client.h"

enum { TIMEOUT_MS = 3000 };
enum { NOT_TRIED = -3, REFUSED, NOT_HTTP, NO_ANSWER };
#define TEST_PATH "/.well-known/kubectl-flow"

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
    return json_create_number(status);
}

/* Returns the program's HTTP status, or one of the values above. scheme: "" or "https:". */
static int fetch(struct trace *t, const cJSON *pod, const char *scheme, int port, const char *path)
{
    cleanup_buf struct buf url = {0};
    kube_path(&url, "v1", "pods", namespace_of(pod), NULL, NULL);
    buf_printf(&url, "/%s%s:%d/proxy", scheme, name_of(pod), port);
    cleanup_free char *copy = mem_strdup(path + (*path == '/'));
    for (char *rest = copy, *segment; (segment = strsep(&rest, "/"));) {
        if (same_text(segment, ".."))
            return NOT_TRIED;
        buf_addc(&url, '/');
        buf_add_urlencoded(&url, segment);
    }
    cleanup_json cJSON *status = api_observe(t->query->api, url.data, send_request,
                                             &(struct request){t->query->api, url.data});
    if (status && json_number_int(status) != NOT_TRIED)
        return (int)json_number_int(status);
    trace_note(t, "You may not get pods/proxy, so no request was sent to the pod.");
    return NOT_TRIED;
}

enum listener fetch_test(struct trace *t, const cJSON *pod, int port)
{
    int status = fetch(t, pod, "", port, TEST_PATH);
    return status > 0 ? LISTENER_OPEN : status == REFUSED ? LISTENER_NONE : LISTENER_UNKNOWN;
}

static bool check_prefix(struct trace *t, const cJSON *pod, int port)
{
    const char *rest = t->prefix ? text_after(t->pod_path, t->prefix) : NULL;
    /* A probe below the prefix shows that the program expects it. */
    const char *probed =
        json_str_or(first_at(pod, "spec.containers"), "readinessProbe.httpGet.path", "");
    if (!rest || text_after(probed, t->prefix) || fetch(t, pod, "", port, rest) != 200)
        return false;
    cJSON *hop = hop_add(t, "Program", "Pod", pod);
    hop_break(
        hop, "path-prefix",
        "The program answers 404 for %s, but serves /%s: the Ingress does not remove the prefix %s.",
        t->pod_path, rest + (*rest == '/'), t->prefix);
    hop_advise(
        hop,
        "Add the annotation nginx.ingress.kubernetes.io/rewrite-target, or make the program serve %s.",
        t->prefix);
    json_set_str(hop, "certainty", "likely");
    return true;
}

static bool check_rewrite(struct trace *t, const cJSON *pod, int port, int status)
{
    const char *name = strrchr(t->url.path, '/');
    bool loses_file = name && strchr(name, '.') && same_text(t->pod_path, "/");
    if (same_text(t->pod_path, t->url.path) ||
        (!loses_file && (status != 404 || fetch(t, pod, "", port, t->url.path) != 200)))
        return false;
    cJSON *hop = hop_add(t, "Program", "Pod", pod);
    hop_break(hop, "rewrite", "The Ingress' rewrite-target turns %s into %s, %s.", t->url.path,
              t->pod_path,
              loses_file ? "so the file's name is lost"
                         : "but the program serves only the original path");
    hop_advise(hop, "Remove rewrite-target, or keep the rest of the path with a capture group.");
    json_set_str(hop, "certainty", "likely");
    return true;
}

static void check_tls(struct trace *t, const cJSON *pod, int port)
{
    if (fetch(t, pod, "https:", port, TEST_PATH) > 0)
        return;
    int status = fetch(t, pod, "", port, TEST_PATH);
    if (status <= 0 || status == 400) {
        trace_doubt(t, "Whether pod %s answers HTTPS is not known.", name_of(pod));
        return;
    }
    cJSON *hop = hop_add(t, "Program", "Pod", pod);
    hop_break(hop, "backend-protocol", "The program speaks plain HTTP on port %d, but gets HTTPS.",
              port);
    hop_advise(hop, "Remove the annotation nginx.ingress.kubernetes.io/backend-protocol.");
}

void fetch_check_answer(struct trace *t, const cJSON *pod, int port)
{
    if (!t->query->may_fetch || !t->pod_path || *t->url.query)
        return;
    if (t->pod_gets_tls) {
        check_tls(t, pod, port);
        return;
    }
    int status = fetch(t, pod, "", port, t->pod_path);
    if (check_rewrite(t, pod, port, status))
        return;
    if ((status == NOT_HTTP || status == 400) && fetch(t, pod, "https:", port, TEST_PATH) > 0) {
        cJSON *hop = hop_add(t, "Program", "Pod", pod);
        hop_break(hop, "backend-protocol",
                  "The program expects HTTPS on port %d, but gets plain HTTP.", port);
        hop_advise(hop,
                   t->is_routed
                       ? "Add the annotation nginx.ingress.kubernetes.io/backend-protocol: HTTPS."
                       : "Use https:// in the URL.");
    } else if (status >= 500) {
        cJSON *hop = hop_add(t, "Program", "Pod", pod);
        hop_break(hop, "program-error", "The request arrives, but the program answers %d for %s.",
                  status, t->pod_path);
        hop_advise(hop, "Read its log: kubectl -n %s logs %s", namespace_of(pod), name_of(pod));
        json_set_str(hop, "certainty", "likely");
    } else if (status >= 400 && !(status == 404 && check_prefix(t, pod, port))) {
        trace_doubt(t, "The program itself answers %d for %s in pod %s.", status, t->pod_path,
                    name_of(pod));
    } else if (status == NO_ANSWER || status == NOT_HTTP || status == REFUSED) {
        trace_doubt(t, "A test request through the API server got no HTTP answer from pod %s.",
                    name_of(pod));
    }
}
