/* pods/log: the kubelet's answer, passed through as it comes. A client that reads slowly slows the
 * kubelet down, and one that is gone ends the transfer. The handler finds the kubelet, and leaves
 * the transfer to a relay. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/backend/backend.h"
#include "apiserver/subresources/pod_log.h"
#include "apiserver/request/query.h"
#include "apiserver/write/write.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/program/features.h"

enum { ERROR_BODY_MAX = 10000 };

struct log_options {
    const char *container, *since_time;
    bool follow, previous, timestamps;
    int64_t tail, since, limit; /* -1: not given */
    const char *stream;
};

/* --- what is asked for --- */

static bool parse_int(struct write *w, const char *name, int64_t least, int64_t *out,
                      struct field_errors *errors, struct error **err)
{
    const char *text = httpd_query(w->req->http, name);
    *out = -1;
    if (!query_int(w->req->http, name, out, err))
        return false;
    if (text && *out < least)
        field_invalid_int(errors, PATH_ROOT(name), *out, "must be greater than %s",
                          least ? "0" : "or equal to 0");
    return true;
}

static bool parse_options(struct write *w, struct log_options *o, struct error **err)
{
    struct httpd_request *http = w->req->http;
    cleanup_field_errors struct field_errors errors = {0};
    *o = (struct log_options){
        .container = httpd_query(http, "container"),
        .since_time = httpd_query(http, "sinceTime"),
        .stream = httpd_query(http, "stream"),
        .follow = query_bool(http, "follow"),
        .previous = query_bool(http, "previous"),
        .timestamps = query_bool(http, "timestamps"),
    };
    if (!parse_int(w, "tailLines", 0, &o->tail, &errors, err) ||
        !parse_int(w, "limitBytes", 1, &o->limit, &errors, err) ||
        !parse_int(w, "sinceSeconds", 1, &o->since, &errors, err))
        return false;
    int64_t micros;
    if (o->since_time && *o->since_time && !time_parse(o->since_time, &micros)) {
        api_error_bad_request(
            err,
            "parsing time \"%s\" as \"2006-01-02T15:04:05Z07:00\": cannot parse \"%s\" as \"2006\"",
            o->since_time, o->since_time);
        return false;
    }
    if (o->since >= 0 && o->since_time && *o->since_time)
        field_forbidden(&errors, PATH_ROOT(""),
                        "at most one of `sinceTime` or `sinceSeconds` may be specified");
    if (o->stream && !feature_enabled(FEATURE_PodLogsQuerySplitStreams))
        field_forbidden(&errors, PATH_ROOT("stream"), "may not be specified");
    else if (o->stream && *o->stream && strcmp(o->stream, "All") && strcmp(o->stream, "Stdout") &&
        strcmp(o->stream, "Stderr"))
        field_not_supported(&errors, PATH_ROOT("stream"), o->stream, "All,Stderr,Stdout");
    return field_errors_check(&errors, "", "PodLogOptions", w->name, err);
}

/* --- where it is --- */

static void add_names(struct buf *b, const cJSON *containers)
{
    const cJSON *c;
    cJSON_ArrayForEach(c, containers)
        buf_printf(b, "%s%s", c == containers->child ? "" : " ", json_str_or(c, "name", ""));
}

static bool has_container(const cJSON *pod, const char *name)
{
    static const char *const lists[] = {"spec.containers", "spec.initContainers",
                                        "spec.ephemeralContainers"};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        const cJSON *c;
        cJSON_ArrayForEach(
            c, json_path(pod, lists[i])) if (!strcmp(json_str_or(c, "name", ""), name)) return true;
    }
    return false;
}

const char *pod_choose_container(const cJSON *pod, const char *wanted, struct error **err)
{
    const char *name = json_str_or(pod, "metadata.name", "");
    if (wanted && *wanted) {
        if (has_container(pod, wanted))
            return wanted;
        api_error_bad_request(err, "container %s is not valid for pod %s", wanted, name);
        return NULL;
    }
    const cJSON *containers = json_path(pod, "spec.containers"),
                *init = json_path(pod, "spec.initContainers");
    int n = cJSON_GetArraySize(containers);
    if (n == 1)
        return json_str_or(containers->child, "name", "");
    cleanup_buf struct buf b = {0};
    buf_printf(&b, "a container name must be specified for pod %s", name);
    if (n > 1) {
        buf_adds(&b, ", choose one of: [");
        add_names(&b, containers);
        buf_addc(&b, ']');
        if (cJSON_GetArraySize(init)) {
            buf_adds(&b, " or one of the init containers: [");
            add_names(&b, init);
            buf_addc(&b, ']');
        }
    }
    api_error_bad_request(err, "%s", buf_str(&b));
    return NULL;
}

static void add_parameter(struct buf *b, const char *name, const char *value)
{
    buf_printf(b, "%c%s=", strchr(buf_str(b), '?') ? '&' : '?', name);
    buf_add_urlencoded(b, value);
}

static void add_number(struct buf *b, const char *name, int64_t value)
{
    cleanup_free char *text = mem_printf("%lld", (long long)value);
    if (value >= 0)
        add_parameter(b, name, text);
}

/* True with an empty url: the pod has no node yet, or a simulated one, and so no log. */
static bool log_url(struct write *w, const struct log_options *o, struct buf *url,
                    struct error **err)
{
    cleanup_stored struct stored *s = storage_get(w->req->storage, w->stored, w->ns, w->name, err);
    cleanup_json cJSON *pod = s ? json_parse(s->json, s->len, err) : NULL;
    const char *container = pod ? pod_choose_container(pod, o->container, err) : NULL;
    if (!container)
        return false;
    const char *node = json_str_or(pod, "spec.nodeName", "");
    if (!*node)
        return true;
    struct error *why = NULL;
    cleanup_free char *base = backend_kubelet_url(w->req->storage, node, &why);
    if (!base) {
        bool is_simulated = error_is(why, NODE_IS_SIMULATED);
        if (is_simulated)
            api_warn(w->req, why->message);
        error_move(is_simulated ? NULL : err, why);
        return is_simulated;
    }
    if (query_bool(w->req->http, "skiffSockets")) { /* see docs/reference/flow-reference.md */
        buf_printf(url, "%s/podSockets/%s/%s", base, w->ns, w->name);
        return true;
    }
    buf_printf(url, "%s/containerLogs/%s/%s/", base, w->ns, w->name);
    buf_add_urlencoded(url, container);
    if (o->follow)
        add_parameter(url, "follow", "true");
    if (o->previous)
        add_parameter(url, "previous", "true");
    if (o->timestamps)
        add_parameter(url, "timestamps", "true");
    if (o->since_time && *o->since_time)
        add_parameter(url, "sinceTime", o->since_time);
    add_number(url, "sinceSeconds", o->since);
    add_number(url, "tailLines", o->tail);
    add_number(url, "limitBytes", o->limit);
    if (o->stream && *o->stream)
        add_parameter(url, "stream", o->stream);
    return true;
}

/* --- passing it on --- */

struct transfer {
    struct passage passage;
    struct buf error_body;
};

/* As Kubernetes: bytes, or base64 for who cannot take those. */
static const char *const protocols[] = {"binary.k8s.io", "base64.binary.k8s.io"};

/* A follower's client sees the answer begin, also while the container is silent. */
static bool on_head(void *userdata, const struct http_response *r)
{
    struct transfer *t = userdata;
    if (r->status != 200)
        return true;
    struct api_request *req = t->passage.req;
    if (httpd_wants_websocket(req->http)) {
        const char *protocol = httpd_header_first_of(req->http, "Sec-WebSocket-Protocol", protocols,
                                                     ARRAY_LEN(protocols));
        passage_start_messages(&t->passage, api_answered(req, 101),
                               protocol == protocols[1] ? HTTPD_BASE64 : HTTPD_BINARY, protocol);
    } else {
        passage_start(&t->passage, api_answered(req, 200), 200, "text/plain");
    }
    return true;
}

static bool on_body(void *userdata, const char *bytes, size_t len)
{
    struct transfer *t = userdata;
    if (t->passage.stream)
        return passage_write(&t->passage, bytes, len);
    if (t->error_body.len < ERROR_BODY_MAX)
        buf_add(&t->error_body, bytes, len);
    return true;
}

static void kubelet_error(const char *pod, int status, const char *text, struct error **err)
{
    switch (status) {
    case 400:
        error_set(err, 400, "BadRequest", "%s", text);
        break;
    case 404:
        error_set(err, 404, "NotFound",
                  "the server could not find the requested resource ( pods/log %s)", pod);
        break;
    case 401:
        error_set(err, 401, "Unauthorized",
                  "the server has asked for the client to provide credentials ( pods/log %s)",
                  pod);
        break;
    case 403:
        error_set(err, 403, "Forbidden", "%s ( pods/log %s)", *text ? text : "forbidden", pod);
        break;
    default:
        error_set(err, 500, "InternalError", "Internal error occurred: %s",
                  *text ? text : "the kubelet gave no reason");
        break;
    }
}

static void pass_through(struct api_request *req, void *data)
{
    const char *url = data;
    struct transfer t = {.passage.req = req};
    struct http_request q = {
        .method = "GET", .url = url, .on_head = on_head, .on_body = on_body, .userdata = &t};
    cleanup_http_response struct http_response r = {0};
    cleanup_error struct error *err = NULL, *why = NULL;
    passage_exchange(&t.passage, backend_kubelets(req->config), &q, &r, &why);
    if (!t.passage.stream) {
        if (r.status >= 300)
            kubelet_error(req->info.name, r.status, buf_str(&t.error_body), &err);
        else
            error_set(&err, 500, "InternalError", "Get \"%s\": %s", url,
                      why ? error_message(why) : "the kubelet gave no log");
        api_reply_error(req, err);
    }
    buf_free(&t.error_body);
}

void pod_log(struct write *w)
{
    cleanup_error struct error *err = NULL;
    struct log_options o;
    cleanup_buf struct buf url = {0};
    if (!parse_options(w, &o, &err) || !log_url(w, &o, &url, &err)) {
        api_reply_error(w->req, err);
        return;
    }
    if (url.len)
        w->req->relay = (struct api_relay){pass_through, buf_take(&url), free};
    else
        httpd_reply(api_answered(w->req, 200), 200, "text/plain", "", 0);
}
