/* The client API of one listen URL: its HTTP server, and the call (struct call) that lets one
 * handler serve both JSON and gRPC. Answering a call, failing it, or failing to parse it frees it.
 * The handlers are defined in gateway_*.c and listed in routes.h. */
#include "etcd-lite/gateway/gateway.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/protobuf_wire.h"
#include "common/base/text.h"
#include "etcd-lite/gateway/gateway_internal.h"

#define HTTP_THREADS 2
#define PROTOBUF     "application/x-protobuf"

enum { GRPC_INTERNAL = 13 };

void reply_error(struct httpd_request *req, int http_status, int grpc_code, const char *message)
{
    cleanup_buf struct buf b = {0};
    buf_adds(&b, "{\"error\":");
    json_print_string(message, strlen(message), &b);
    buf_adds(&b, ",\"message\":");
    json_print_string(message, strlen(message), &b);
    buf_printf(&b, ",\"code\":%d}", grpc_code);
    httpd_reply(req, http_status, "application/json", b.data, b.len);
}

void reply_not_found(struct httpd_request *req)
{
    reply_error(req, 404, kv_status_info(KV_LEASE_NOT_FOUND)->grpc_code, "Not Found");
}

void reply_wrong_method(struct httpd_request *req)
{
    reply_error(req, 405, kv_status_info(KV_UNIMPLEMENTED)->grpc_code, "Method Not Allowed");
}

/* --- calls --- */
void call_free(struct call *c)
{
    call_metric_end(&c->metric, 0);
    arena_free(&c->arena);
    buf_free(&c->out);
    free(c->message);
    free(c);
}

static bool parse_failed(struct call *c, const char *why)
{
    call_metric_end(&c->metric, kv_status_info(KV_INVALID_ARGUMENT)->grpc_code);
    if (c->rpc)
        rpc_finish(c->rpc, GRPC_INTERNAL, why);
    else
        reply_error(c->req, 400, kv_status_info(KV_INVALID_ARGUMENT)->grpc_code, why);
    call_free(c);
    return false;
}

bool call_parse(struct call *c, const struct msg_type *t)
{
    c->request = arena_alloc(&c->arena, t->size);
    if (c->rpc)
        return msg_decode(t, c->message, c->message_len, c->request, &c->arena) ||
               parse_failed(c, "grpc: error unmarshalling request");
    size_t len;
    const char *body = httpd_body(c->req, &len);
    cleanup_error struct error *e = NULL;
    while (len > 0 && json_is_space(*body)) {
        body++;
        len--;
    }
    return len == 0 || msg_parse_json(t, body, len, NULL, c->request, &c->arena, &e) ||
           parse_failed(c, error_message(e));
}

bool call_parse_many(struct call *c, const struct msg_type *t)
{
    size_t len, used;
    const char *body = httpd_body(c->req, &len);
    do {
        cleanup_error struct error *e = NULL;
        void *request = msg_list_add(&c->many, t->size, &c->arena);
        if (!msg_parse_json(t, body, len, &used, request, &c->arena, &e))
            return parse_failed(c, error_message(e));
        body += used;
        len -= used;
    } while (len > 0);
    return true;
}

void call_submit(struct call *c, enum op_kind kind, op_done *done)
{
    c->op.kind = kind;
    c->op.done = done;
    server_submit(c->g->server, &c->op);
}

void call_fail(struct call *c, enum kv_status status)
{
    const struct kv_status_info *i = kv_status_info(status);
    call_metric_end(&c->metric, i->grpc_code);
    if (c->rpc)
        rpc_finish(c->rpc, i->grpc_code, i->message);
    else
        reply_error(c->req, i->http_status, i->grpc_code, i->message);
    call_free(c);
}

void call_send(struct call *c, const struct msg_type *t, const void *response)
{
    struct buf b = {0};
    msg_encode(t, response, &b);
    size_t len = b.len;
    rpc_send(c->rpc, buf_take(&b), len, NULL, NULL);
}

void call_answer(struct call *c, const struct msg_type *t, const void *response)
{
    if (c->rpc) {
        call_send(c, t, response);
        rpc_finish(c->rpc, 0, NULL);
    } else {
        struct buf b = {0};
        const char *accept = httpd_header(c->req, "Accept");
        bool as_protobuf = accept && strcmp(accept, PROTOBUF) == 0;
        if (as_protobuf) {
            buf_reserve(&b, msg_wire_size(t, response) + WIRE_HEAD_MAX);
            msg_encode(t, response, &b);
        } else {
            msg_print_json(t, response, &b);
        }
        size_t len = b.len;
        call_metric_end(&c->metric, 0);
        store_metric_record(STORE_CLIENT_SENT_BYTES, (double)len);
        httpd_reply_take(c->req, 200, as_protobuf ? PROTOBUF : "application/json", buf_take(&b), len);
    }
    call_free(c);
}

struct response_header *call_header(struct call *c)
{
    struct response_header *h = arena_alloc(&c->arena, sizeof(*h));
    struct state *st = server_state(c->g->server);
    server_fill_header(c->g->server, h);
    pthread_rwlock_rdlock(&st->lock);
    h->revision = mvcc_revision(st->kv);
    pthread_rwlock_unlock(&st->lock);
    return h;
}

void call_on_proposed(struct server *s, struct op *op, enum kv_status status)
{
    (void)s;
    struct call *c = (struct call *)op;
    if (status)
        call_fail(c, status);
    else
        call_answer(c, op->result->type, op->result->response);
}

bool call_refused_by_learner(struct call *c, const struct route *route)
{
    struct server_status st;
    server_get_status(c->g->server, &st);
    if (!st.is_learner || route->on_learners)
        return false;
    call_fail(c, KV_NOT_FOR_LEARNER);
    return true;
}

bool call_requires_leader(const struct call *c)
{
    if (c->rpc)
        return rpc_metadata_is(c->rpc, "hasleader", "true");
    const char *value = httpd_header(c->req, "grpc-metadata-hasleader");
    return value && strcmp(value, "true") == 0;
}

bool call_refused_without_leader(struct call *c)
{
    struct server_status st;
    server_get_status(c->g->server, &st);
    /* etcd notices a dead leader only after the election timeout, and its clients do not try again. */
    if (st.leader || st.is_electing || !call_requires_leader(c))
        return false;
    call_fail(c, KV_NO_LEADER);
    return true;
}

/* --- requests --- */
/* Keeps out a web page whose name has been made to resolve to this machine (DNS rebinding). */
static bool is_host_allowed(const struct gateway *g, const struct httpd_request *req)
{
    if (!g->allowed_hosts || !*g->allowed_hosts || one_of("*", g->allowed_hosts))
        return true;
    const char *header = httpd_header(req, "Host"), *host = header ? header : "";
    cleanup_free char *name =
        *host == '[' ? mem_strndup(host + 1, strcspn(host + 1, "]")) : mem_strndup(host, strcspn(host, ":"));
    return one_of(name, g->allowed_hosts);
}

static void route_request(struct httpd_request *req, void *userdata)
{
    struct gateway *g = userdata;
    if (!is_host_allowed(g, req)) {
        enum { MISDIRECTED_REQUEST = 421, PERMISSION_DENIED = 7 };
        reply_error(req, MISDIRECTED_REQUEST, PERMISSION_DENIED, "the host is not in --host-whitelist");
        return;
    }
    const struct route *route = g->monitors_only ? NULL : route_find_json(httpd_path(req));
    if (!route) {
        handle_monitor(g->server, req);
        return;
    }
    if (strcmp(httpd_method(req), "POST") != 0) {
        reply_wrong_method(req);
        return;
    }
    struct call *c = mem_alloc(sizeof(*c));
    c->g = g;
    c->req = req;
    c->metric = call_metric_begin(route->grpc_path, route->type);
    size_t len;
    httpd_body(req, &len);
    store_metric_record(STORE_CLIENT_RECEIVED_BYTES, (double)len);
    if (!call_refused_without_leader(c) && !call_refused_by_learner(c, route))
        route->handler(c);
}

static void too_large(struct httpd_request *req, void *userdata)
{
    (void)userdata;
    const struct kv_status_info *i = kv_status_info(KV_REQUEST_TOO_LARGE);
    reply_error(req, i->http_status, i->grpc_code, i->message);
}

static void add_http(void *gateway, int fd, const struct sockaddr *from, socklen_t from_len)
{
    struct gateway *g = gateway;
    httpd_add_connection(g->httpd, fd, from, from_len);
}

static void gateway_free(struct gateway *g)
{
    pthread_mutex_destroy(&g->lock);
    pthread_mutex_destroy(&g->rpc_lock);
    tls_files_free(g->tls.files);
    free(g->rpc_methods);
    free(g);
}

struct gateway *gateway_start(struct server *s, const struct gateway_options *o, struct error **err)
{
    struct gateway *g = mem_alloc(sizeof(*g));
    g->server = s;
    g->max_txn_ops = o->max_txn_ops;
    g->max_request = o->max_request;
    g->monitors_only = o->monitors_only;
    g->max_streams = o->max_streams;
    g->allowed_hosts = o->allowed_hosts;
    pthread_mutex_init(&g->lock, NULL);
    pthread_mutex_init(&g->rpc_lock, NULL);
    const struct tls_files_options *files =
        o->tls ? &o->tls->files : &(struct tls_files_options){0};
    bool names = o->tls && (o->tls->allowed.common_names || o->tls->allowed.hostnames);
    struct httpd_options h = {.cert_file = files->cert_file,
                              .key_file = files->key_file,
                              .client_ca_file = files->ca_file,
                              .client_crl_file = files->crl_file,
                              .require_client_cert = o->tls && (o->tls->required || files->ca_file),
                              .allowed_clients = names ? &o->tls->allowed : NULL,
                              .threads = o->monitors_only ? 1 : HTTP_THREADS,
                              /* base64 and JSON around what max_request counts */
                              .max_body = o->max_request * 2 + 65536,
                              .trusts_clients = true,
                              .handler = route_request,
                              .too_large = too_large,
                              .userdata = g};
    g->httpd = httpd_start(&h, err);
    if (!g->httpd) {
        gateway_free(g);
        return NULL;
    }
    g->tls = (struct tls_end){.open = !h.require_client_cert, .protocol = "h2"};
    if (o->tls) {
        g->tls.files = tls_files_new(files);
        g->tls.allowed = o->tls->allowed;
    }
    struct front_options f = {.address = o->address,
                              .tls = o->tls ? &g->tls : NULL,
                              .monitors_only = o->monitors_only,
                              .http = add_http,
                              .grpc = gateway_add_rpc,
                              .userdata = g};
    g->front = front_start(&f, err);
    if (!g->front) {
        httpd_stop(g->httpd);
        gateway_free(g);
        return NULL;
    }
    return g;
}

int gateway_port(const struct gateway *g)
{
    return front_port(g->front);
}

void gateway_stop(struct gateway *g)
{
    if (!g)
        return;
    front_close(g->front);
    /* Under each lock, so that whoever looked before is through. */
    pthread_mutex_lock(&g->lock);
    pthread_mutex_lock(&g->rpc_lock);
    atomic_store(&g->stopping, true);
    pthread_mutex_unlock(&g->rpc_lock);
    pthread_mutex_unlock(&g->lock);
    gateway_end_streams(g);
    rpc_server_stop(g->rpc);
    front_free(g->front);
    httpd_stop(g->httpd);
    gateway_free(g);
}
