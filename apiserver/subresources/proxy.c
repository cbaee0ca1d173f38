/* The apiserver's reverse proxy: the client's request is sent on, and the answer is passed back as
 * it comes; an upgrade becomes a tunnel. Authorization, impersonation and hop-by-hop headers are
 * left out, and redirects and links in HTML are rewritten to lead through the proxy again. Where a
 * pod, service or node is reached is decided in proxy_target.c. */
#include "apiserver/auth/request_header.h"
#include "apiserver/backend/backend.h"
#include "apiserver/subresources/proxy.h"
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "apiserver/backend/clean_path.h"
#include "apiserver/request/query.h"
#include "apiserver/subresources/connect.h"
#include "apiserver/subresources/html_links.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/path.h"
#include "common/http/httpd_upload.h"
#include "common/http/httpd_waiting.h"
#include "common/http/tunnel.h"

/* RFC 9110 section 7.6.1: between two neighbours only. */
static bool hop_by_hop(const char *name)
{
    static const char *const names[] = {"Connection",       "Keep-Alive", "Proxy-Authenticate",
                                        "Proxy-Connection", "TE",         "Proxy-Authorization",
                                        "Trailer",          "Upgrade",    "Transfer-Encoding"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (!strcasecmp(name, names[i]))
            return true;
    return false;
}

struct transfer {
    struct passage passage;
    const struct proxy_route *route;
    struct buf headers; /* of the request */
    bool no_body;
    bool is_page; /* its links are rewritten */
    struct html_links links;
};

/* --- the request --- */

/* Credentials and impersonation are for the apiserver, not for the backend. */
static bool is_for_us(const char *name)
{
    return !strcasecmp(name, "Authorization") || !strncasecmp(name, "Impersonate-", 12);
}

static void pass_header(void *ctx, const char *name, const char *value)
{
    struct transfer *t = ctx;
    if (hop_by_hop(name) || is_for_us(name) || !strcasecmp(name, "Host") ||
        !strcasecmp(name, "Content-Length") || !strcasecmp(name, "Expect") ||
        !strncasecmp(name, "X-Forwarded-", 12) || !strcasecmp(name, "Sec-WebSocket-Protocol") ||
        request_header_names_user(t->passage.req, name) ||
        (t->route->withholds && t->route->withholds(name)))
        return;
    http_add_header(&t->headers, name, value);
}

static void prepare_headers(struct transfer *t)
{
    struct httpd_request *http = t->passage.req->http;
    httpd_headers_prefixed(http, "", pass_header, t);
    tunnel_add_protocols(http, &t->headers);
    if (tunnel_wanted(http)) {
        http_add_header(&t->headers, "Connection", "Upgrade");
        http_add_header(&t->headers, "Upgrade", httpd_header(http, "Upgrade"));
    }
    if (t->route->headers)
        buf_adds(&t->headers, t->route->headers);
    const char *host = httpd_header(http, "Host"), *before = httpd_header(http, "X-Forwarded-For");
    cleanup_free char *from = mem_strdup(httpd_client_address(http));
    char *port = from ? strrchr(from, ':') : NULL;
    if (port)
        *port = 0;
    cleanup_free char *chain =
        mem_printf("%s%s%s", before ? before : "", before ? ", " : "", from ? from : "");
    http_add_header(&t->headers, "X-Forwarded-For", chain);
    cleanup_free char *uri = escape_url_path(t->passage.req->info.path);
    http_add_header(&t->headers, "X-Forwarded-Uri", uri);
    http_add_header(&t->headers, "X-Forwarded-Proto", "https");
    if (host)
        http_add_header(&t->headers, "X-Forwarded-Host", host);
}

/* --- the answer --- */

/* A redirection within the server leads through us again. */
static void add_location(struct transfer *t, const char *value)
{
    struct httpd_request *http = t->passage.req->http;
    const char *path = value;
    size_t n = strlen(t->route->server);
    if (!strncmp(value, t->route->server, n) && (!value[n] || value[n] == '/'))
        path = value + n;
    bool inside = path != value || (*value == '/' && value[1] != '/');
    cleanup_free char *rewritten =
        inside ? mem_printf("%s%s", t->links.prefix, *path ? path : "/") : mem_strdup(value);
    httpd_add_header(http, "Location", rewritten);
}

/* The server adds its own Date, and its own Content-Type and Content-Length as start_answer() says. */
static void pass_answer_headers(struct transfer *t, const struct http_response *r)
{
    for (const char *line = NULL; (line = http_next_header(r, line));) {
        const char *value = strstr(line, ": ");
        cleanup_free char *name = mem_strndup(line, (size_t)(value - line));
        if (!strcasecmp(name, "Location"))
            add_location(t, value + 2);
        else if (!hop_by_hop(name) && strcasecmp(name, "Content-Length") && strcasecmp(name, "Content-Type") &&
                 strcasecmp(name, "Date"))
            httpd_add_header(t->passage.req->http, name, value + 2);
    }
}

static bool start_answer(void *userdata, const struct http_response *r)
{
    struct transfer *t = userdata;
    struct httpd_request *http = t->passage.req->http;
    if (t->route->refuses_redirects && r->status / 100 == 3 && http_header(r, "Location")) {
        static const char why[] =
            "the backend attempted to redirect this request, which is not permitted";
        httpd_reply(api_answered(t->passage.req, 502), 502, "text/plain", why, sizeof why - 1);
        return false;
    }
    pass_answer_headers(t, r);
    const char *type = http_header(r, "Content-Type"), *length = http_header(r, "Content-Length");
    t->is_page = type && !http_header(r, "Content-Encoding") && *t->links.prefix && !strncasecmp(type, "text/html", 9);
    if (length && !t->is_page && r->status != 204 && !http_header(r, "Transfer-Encoding"))
        httpd_declare_length(http, length);
    http = api_answered(t->passage.req, r->status);
    if (t->no_body || r->status == 204 || r->status == 304)
        httpd_reply(http, r->status, type, "", 0);
    else
        passage_start(&t->passage, http, r->status, type);
    return true;
}

static bool pass_body(void *userdata, const char *bytes, size_t len)
{
    struct transfer *t = userdata;
    if (!t->is_page)
        return passage_write(&t->passage, bytes, len);
    cleanup_buf struct buf out = {0};
    html_links_feed(&t->links, bytes, len, &out);
    return passage_write(&t->passage, buf_str(&out), out.len);
}

/* What a page that ended within a tag still owes. */
static void end_body(struct passage *p)
{
    struct transfer *t = (struct transfer *)p;
    cleanup_buf struct buf left = {0};
    html_links_end(&t->links, &left);
    if (left.len)
        passage_write(p, left.data, left.len);
}

static void reply_unreachable(struct api_request *req, const char *why)
{
    cleanup_error struct error *err = NULL;
    error_set(&err, 503, "ServiceUnavailable", "error trying to reach service: %s", why);
    err->details = mem_strdup("{}");
    api_reply_error(req, err);
}

static void relay_upgraded(struct transfer *t, struct connection *server, const struct http_response *r)
{
    static const struct tunnel_relay_options options = {.passes_half_close = true};
    const char *protocol = http_header(r, "Upgrade");
    pass_answer_headers(t, r);
    if (protocol)
        httpd_add_header(t->passage.req->http, "Upgrade", protocol);
    tunnel_relay(api_answered(t->passage.req, 101), server, &r->body, &options);
}

static void pass_request(struct api_request *req, const struct proxy_route *route, const char *path)
{
    struct httpd_request *http = req->http;
    struct transfer t = {
        .passage = {.req = req, .end = end_body},
        .route = route,
        .links = {.prefix = route->prefix ? route->prefix : "", .server = route->server}};
    cleanup_free char *url = mem_printf("%s%s", route->server, path);
    cleanup_free char *method = mem_strdup(httpd_method(http)); /* these outlive the request */
    t.no_body = !strcmp(method, "HEAD");
    prepare_headers(&t);
    size_t len = 0;
    cleanup_free char *body = httpd_take_body(http, &len);
    bool has_body = len || !strcmp(method, "POST") || !strcmp(method, "PUT") || !strcmp(method, "PATCH");
    struct http_body_source source;
    struct httpd_upload *upload = httpd_take_upload(http, &source);
    struct connection *upgraded = NULL;
    struct http_request q = {.method = method,
                             .url = url,
                             .unix_socket = route->unix_socket,
                             .headers = buf_str(&t.headers),
                             .body = !has_body || upload ? NULL : len ? body : "",
                             .body_len = len,
                             .source = upload ? &source : NULL,
                             .upgraded = tunnel_wanted(http) ? &upgraded : NULL,
                             .timeout_ms = route->timeout_ms,
                             .body_resets_timeout = true,
                             .on_head = start_answer,
                             .on_body = pass_body,
                             .userdata = &t};
    cleanup_http_response struct http_response r = {0};
    cleanup_error struct error *err = NULL;
    passage_exchange(&t.passage, route->backend, &q, &r, &err);
    httpd_upload_release(upload);
    buf_free(&t.headers);
    if (upgraded)
        relay_upgraded(&t, upgraded, &r);
    else if (req->http)
        reply_unreachable(req, error_message(err));
}

void proxy_forward(struct api_request *req, const struct proxy_route *route)
{
    cleanup_free char *path = escape_url_path(route->path);
    cleanup_buf struct buf target = {0};
    buf_adds(&target, path);
    const char *query = httpd_query_string(req->http);
    if (*query)
        buf_addc(&target, '?');
    if (route->trusts_us)
        query_add_unambiguous(query, &target);
    else
        buf_adds(&target, query);
    pass_request(req, route, target.data);
}

/* Relative links in a page at "/" need the slash. */
static void redirect_to_root(struct write *w, const char *prefix)
{
    struct httpd_request *http = w->req->http;
    const char *query = httpd_query_string(http);
    cleanup_free char *to = mem_printf("%s/%s%s", prefix, *query ? "?" : "", query);
    httpd_add_header(http, "Location", to);
    httpd_reply(api_answered(w->req, 301), 301, NULL, "", 0);
}

/* What admission sees and the backend gets. As in Kubernetes, it has no empty or dot segments. */
static char *proxied_path(const char *rest)
{
    cleanup_free char *path = path_clean_absolute(rest);
    bool ends_in_slash = path[1] && rest[strlen(rest) - 1] == '/';
    return mem_printf("%s%s", path, ends_in_slash ? "/" : "");
}

struct proxy_relay {
    struct proxy_target target;
    char *path, *prefix;
};

static void free_proxy_relay(void *data)
{
    struct proxy_relay *relay = data;
    proxy_target_clear(&relay->target);
    free(relay->path);
    free(relay->prefix);
    free(relay);
}

static void run_proxy_relay(struct api_request *req, void *data)
{
    const struct proxy_relay *relay = data;
    const struct backend *b =
        relay->target.is_kubelet ? backend_kubelets(req->config) : backend_others();
    proxy_forward(req, &(struct proxy_route){.server = relay->target.server,
                                             .path = relay->path,
                                             .backend = b,
                                             .prefix = relay->prefix});
}

void proxy_handle(struct write *w)
{
    const struct request_info *info = &w->req->info;
    cleanup_free char *own_part = mem_strndup(info->path, (size_t)(info->rest - info->path));
    cleanup_free char *prefix = escape_url_path(own_part), *path = proxied_path(info->rest);
    if (!*info->rest && !tunnel_wanted(w->req->http) && same_text(info->verb, "get")) {
        redirect_to_root(w, prefix);
        return;
    }
    cleanup_error struct error *err = NULL;
    struct proxy_target target;
    if (!admit_connection(w, *info->rest ? path : "", &err)) {
        api_reply_error(w->req, err);
        return;
    }
    if (!proxy_find(w, &target, &err) || !backend_check_server(target.server, &err)) {
        api_reply_error(w->req, err);
        proxy_target_clear(&target);
        return;
    }
    struct proxy_relay relay = {target, mem_strdup(path), *info->rest ? mem_strdup(prefix) : NULL};
    w->req->relay = (struct api_relay){run_proxy_relay, mem_dup(&relay, sizeof relay), free_proxy_relay};
}
