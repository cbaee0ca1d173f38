/* pods/exec, pods/attach, pods/portforward: after authorization and admission the client's
 * connection becomes a tunnel to the kubelet of the pod's node, with the options renamed to the
 * kubelet's query parameters. */
#include <string.h>
#include <strings.h>
#include "apiserver/auth/auth.h"
#include "apiserver/backend/backend.h"
#include "apiserver/request/query.h"
#include "apiserver/subresources/connect.h"
#include "apiserver/subresources/exit_status_guard.h"
#include "apiserver/subresources/pod_log.h"
#include "apiserver/write/write.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/http/tunnel_translation.h"
#include "common/program/features.h"

enum { COMMAND_MAX = 4096 };
enum stream { EXEC, ATTACH, PORT_FORWARD };

/* WebSocket clients ask by GET; to run something in a pod takes the right to create all the same.
 */
static bool may_create(struct write *w, struct error **err)
{
    return same_text(w->req->info.verb, "create") ||
           !feature_enabled(FEATURE_AuthorizePodWebsocketUpgradeCreatePermission) ||
           write_may_create(w, err);
}

/* What kubelet and runtime speak. A client that asks only for another is refused, and may come again with SPDY. */
static bool protocol_is_known(const struct httpd_request *http, bool forward, struct error **err)
{
    static const char *const channels[] = {"v5.channel.k8s.io", "v4.channel.k8s.io", "v4.base64.channel.k8s.io",
                                           "channel.k8s.io", "base64.channel.k8s.io"};
    /* The first is for kubectl, the others are older than that. */
    static const char *const ports[] = {"SPDY/3.1+portforward.k8s.io", "v4.channel.k8s.io", "v4.base64.channel.k8s.io",
                                        "channel.k8s.io", "base64.channel.k8s.io"};
    const char *const *known = forward ? ports : channels;
    if (strcasecmp(httpd_header(http, "Upgrade"), "websocket") != 0)
        return true;
    if (httpd_header_first_of(http, "Sec-WebSocket-Protocol", known, ARRAY_LEN(channels)))
        return true;
    cleanup_buf struct buf asked = {0};
    tunnel_protocols(http, " ", &asked);
    if (!asked.len)
        return true;
    cleanup_buf struct buf supported = {0};
    for (size_t k = 0; k < ARRAY_LEN(channels); k++)
        buf_printf(&supported, "%s%s", k ? " " : "", known[k]);
    api_error_bad_request(err, "unable to upgrade: requested protocol(s) are not supported: [%s]; supports [%s] and SPDY/3.1",
                          buf_str(&asked), buf_str(&supported));
    return false;
}

static void add_query_parameter(struct buf *b, const char *name, const char *value)
{
    buf_printf(b, "%c%s=", strchr(buf_str(b), '?') ? '&' : '?', name);
    buf_add_urlencoded(b, value);
}

static void add_all(struct buf *b, const struct httpd_request *http, const char *from,
                    const char *to, size_t max)
{
    cleanup_free const char **values = mem_alloc(max * sizeof *values);
    size_t n = httpd_query_all(http, from, values, max);
    for (size_t i = 0; i < n && i < max; i++)
        add_query_parameter(b, to, values[i]);
}

/* One parameter for each, because the kubelets of earlier releases read no lists. */
static void add_ports(struct buf *b, const struct httpd_request *http)
{
    cleanup_json cJSON *options = cJSON_CreateObject();
    connect_add_ports(options, http, NULL); /* admit_connection() has refused invalid ones */
    const cJSON *ports = json_get(options, "ports"), *port;
    cJSON_ArrayForEach (port, ports)
        buf_printf(b, "%cport=%d", port == ports->child ? '?' : '&', port->valueint);
}

static void add_flag(struct buf *b, const struct httpd_request *http, const char *from, const char *to)
{
    if (query_bool(http, from))
        add_query_parameter(b, to, "1");
}

static void add_options(struct write *w, enum stream stream, struct buf *path)
{
    const struct httpd_request *http = w->req->http;
    if (stream == PORT_FORWARD) {
        add_ports(path, http);
        return;
    }
    add_flag(path, http, "stdin", "input");
    add_flag(path, http, "stdout", "output");
    add_flag(path, http, "stderr", "error");
    add_flag(path, http, "tty", "tty");
    if (stream == EXEC)
        add_all(path, http, "command", "command", COMMAND_MAX);
}

/* The kubelet's address, and the path there. */
static char *find_kubelet(struct write *w, enum stream stream, struct buf *path, struct error **err)
{
    cleanup_stored struct stored *s = storage_get(w->req->storage, w->stored, w->ns, w->name, err);
    cleanup_json cJSON *pod = s ? json_parse(s->json, s->len, err) : NULL;
    if (!pod)
        return NULL;
    bool forward = stream == PORT_FORWARD;
    const char *container =
        forward ? "" : pod_choose_container(pod, httpd_query(w->req->http, "container"), err);
    if (!container)
        return NULL;
    const char *node = json_str_or(pod, "spec.nodeName", "");
    if (!*node) {
        api_error_bad_request(err, "pod %s does not have a host assigned", w->name);
        return NULL;
    }
    buf_printf(path, "/%s/%s/%s", forward ? "portForward" : w->sub, w->ns, w->name);
    if (!forward) {
        buf_addc(path, '/');
        buf_add_urlencoded(path, container);
    }
    add_options(w, stream, path);
    return backend_kubelet_url(w->req->storage, node, err);
}

/* Kubernetes' kubelet does not speak the WebSocket protocols of current clients, only SPDY. */
static struct tunnel_codec *choose_translation(const struct httpd_request *http, enum stream stream)
{
    const struct translation_streams streams = {
        .in = query_bool(http, "stdin"),
        .out = query_bool(http, "stdout"),
        .err = query_bool(http, "stderr") && !query_bool(http, "tty"),
        .tty = query_bool(http, "tty")};
    return translation_for(http, stream == PORT_FORWARD ? NULL : &streams);
}

struct stream_relay {
    char *server;
    struct buf path;
    struct tunnel_codec *codec;
};

static void free_stream_relay(void *data)
{
    struct stream_relay *relay = data;
    free(relay->server);
    buf_free(&relay->path);
    translation_free(relay->codec);
    free(relay);
}

static void run_stream_relay(struct api_request *req, void *data)
{
    struct stream_relay *relay = data;
    struct tunnel_target target = {.server = relay->server,
                                   .path = buf_str(&relay->path),
                                   .tls = backend_kubelets(req->config)->tls,
                                   .relay = {.codec = relay->codec}};
    cleanup_error struct error *failure = NULL, *err = NULL;
    struct tunnel *t = tunnel_open(req->http, &target, &failure);
    if (t) {
        struct tunnel_codec *guard =
            relay->codec ? NULL : exit_status_guard_new(tunnel_header(t, "X-Stream-Protocol-Version"));
        if (guard)
            tunnel_set_codec(t, guard);
        tunnel_run(t, api_answered(req, tunnel_status(t)));
        exit_status_guard_free(guard);
        return;
    }
    error_set(&err, 500, "", "error dialing backend: %s", error_message(failure));
    api_reply_error(req, err);
}

static bool prepare_stream(struct write *w, enum stream stream, struct stream_relay *relay,
                           struct error **err)
{
    if (!may_create(w, err) || !admit_connection(w, NULL, err))
        return false;
    relay->server = find_kubelet(w, stream, &relay->path, err);
    if (!relay->server)
        return false;
    if (!tunnel_wanted(w->req->http)) {
        api_error_bad_request(err, "Upgrade request required");
        return false;
    }
    relay->codec = choose_translation(w->req->http, stream);
    return protocol_is_known(w->req->http, stream == PORT_FORWARD, err);
}

static void serve_stream(struct write *w, enum stream stream)
{
    cleanup_error struct error *err = NULL;
    struct stream_relay *relay = mem_alloc(sizeof *relay);
    if (prepare_stream(w, stream, relay, &err)) {
        w->req->relay = (struct api_relay){run_stream_relay, relay, free_stream_relay};
        return;
    }
    free_stream_relay(relay);
    api_reply_error(w->req, err);
}

void pod_exec(struct write *w)
{
    serve_stream(w, EXEC);
}

void pod_attach(struct write *w)
{
    serve_stream(w, ATTACH);
}

void pod_port_forward(struct write *w)
{
    serve_stream(w, PORT_FORWARD);
}
