/* The client API of one listen URL: its HTTP routes, and the call (struct call) that lets one
 * handler serve both JSON and gRPC. Answering a call, failing it, or failing to parse it frees it.
 * The handlers stand in gateway_*.c, gRPC's methods in gateway_rpc.c. */
#include "etcd-lite/gateway/gateway.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "etcd-lite/gateway/gateway_internal.h"

#define HTTP_THREADS 2

enum { GRPC_INTERNAL = 13 };

static const struct route {
    const char *path;
    gateway_handler *handler; /* POST */
} routes[] = {
    {"/v3/kv/range", handle_range},
    {"/v3/kv/put", handle_put},
    {"/v3/kv/deleterange", handle_delete_range},
    {"/v3/kv/txn", handle_txn},
    {"/v3/kv/compaction", handle_compaction},
    {"/v3/watch", handle_watch},
    {"/v3/lease/grant", handle_lease_grant},
    {"/v3/lease/revoke", handle_lease_revoke},
    {"/v3/kv/lease/revoke", handle_lease_revoke},
    {"/v3/lease/keepalive", handle_lease_keep_alive},
    {"/v3/lease/timetolive", handle_lease_time_to_live},
    {"/v3/kv/lease/timetolive", handle_lease_time_to_live},
    {"/v3/lease/leases", handle_lease_leases},
    {"/v3/kv/lease/leases", handle_lease_leases},
    {"/v3/maintenance/status", handle_status},
    {"/v3/maintenance/alarm", handle_alarm},
    {"/v3/maintenance/defragment", handle_defragment},
    {"/v3/maintenance/hash", handle_hash_kv},
    {"/v3/maintenance/hashkv", handle_hash_kv},
    {"/v3/maintenance/transfer-leadership", handle_move_leader},
    {"/v3/cluster/member/list", handle_member_list},
    {"/v3/cluster/member/add", handle_member_add},
    {"/v3/cluster/member/remove", handle_member_remove},
    {"/v3/cluster/member/update", handle_member_update},
    {"/v3/cluster/member/promote", handle_member_promote},
    {"/v3/maintenance/snapshot", handle_snapshot},
    {"/v3/auth/status", handle_auth_status},
    {"/v3/auth/enable", handle_auth_enable},
    {"/v3/auth/disable", handle_auth_nothing},
    {"/v3/auth/authenticate", handle_authenticate},
    {"/v3/auth/user/list", handle_auth_nothing},
    {"/v3/auth/user/add", handle_auth_add},
    {"/v3/auth/user/get", handle_auth_user},
    {"/v3/auth/user/delete", handle_auth_user},
    {"/v3/auth/user/changepw", handle_auth_user},
    {"/v3/auth/user/grant", handle_auth_user},
    {"/v3/auth/user/revoke", handle_auth_user},
    {"/v3/auth/role/list", handle_auth_nothing},
    {"/v3/auth/role/add", handle_auth_add},
    {"/v3/auth/role/get", handle_auth_role},
    {"/v3/auth/role/delete", handle_auth_role},
    {"/v3/auth/role/grant", handle_auth_role},
    {"/v3/auth/role/revoke", handle_auth_role},
};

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
        msg_print_json(t, response, &b);
        size_t len = b.len;
        call_metric_end(&c->metric, 0);
        store_metric_record(STORE_CLIENT_SENT_BYTES, (double)len);
        httpd_reply_take(c->req, 200, "application/json", buf_take(&b), len);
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

bool call_refused_by_learner(struct call *c, gateway_handler *handler)
{
    struct server_status st;
    server_get_status(c->g->server, &st);
    /* Whether a range may be read here is seen when it is parsed. */
    if (!st.is_learner || handler == handle_range || handler == handle_status ||
        handler == handle_snapshot)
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
    if (st.leader || !call_requires_leader(c))
        return false;
    call_fail(c, KV_NO_LEADER);
    return true;
}

/* --- requests --- */
static void route_request(struct httpd_request *req, void *userdata)
{
    struct gateway *g = userdata;
    const char *path = httpd_path(req);
    for (size_t i = 0; i < ARRAY_LEN(routes) && !g->monitors_only; i++) {
        if (strcmp(routes[i].path, path) != 0)
            continue;
        if (strcmp(httpd_method(req), "POST") != 0) {
            reply_wrong_method(req);
            return;
        }
        struct call *c = mem_alloc(sizeof(*c));
        c->g = g;
        c->req = req;
        c->metric = call_metric_begin(gateway_rpc_path(routes[i].handler));
        size_t len;
        httpd_body(req, &len);
        store_metric_record(STORE_CLIENT_RECEIVED_BYTES, (double)len);
        if (!call_refused_without_leader(c) && !call_refused_by_learner(c, routes[i].handler))
            routes[i].handler(c);
        return;
    }
    handle_monitor(g->server, req);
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
    free(g);
}

struct gateway *gateway_start(struct server *s, const struct gateway_options *o, struct error **err)
{
    struct gateway *g = mem_alloc(sizeof(*g));
    g->server = s;
    g->max_txn_ops = o->max_txn_ops;
    g->max_request = o->max_request;
    g->monitors_only = o->monitors_only;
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
