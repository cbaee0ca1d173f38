#pragma once
#include <pthread.h>
#include <stdatomic.h>
#include "common/http/httpd.h"
#include "etcd-lite/gateway/front.h"
#include "etcd-lite/gateway/gateway.h"
#include "etcd-lite/base/metrics.h"
#include "etcd-lite/gateway/routes.h"
#include "etcd-lite/gateway/rpc.h"
#include "etcd-lite/network/tls_pump.h"

struct watch_stream;
struct gateway {
    struct server *server;
    struct front *front;
    struct tls_end tls; /* of gRPC connections */
    struct httpd *httpd;
    size_t max_request, max_txn_ops;
    int64_t max_streams;
    const char *allowed_hosts;
    bool monitors_only;
    pthread_mutex_t lock; /* of streams */
    struct watch_stream *streams;
    pthread_mutex_t rpc_lock;
    struct rpc_server *rpc; /* NULL until the first gRPC client comes */
    struct rpc_method *rpc_methods;
    bool rpc_failed;
    atomic_bool stopping;
};

/* One request on its way: by HTTP (req), in JSON, or by gRPC (rpc), in protobuf. */
struct call {
    struct op op; /* first: op.done gets it back */
    struct gateway *g;
    struct httpd_request *req;
    struct call_metric metric; /* of req; a gRPC call has its own */
    struct rpc *rpc;
    char *message; /* gRPC: what came; the request points into it */
    size_t message_len;
    struct arena arena;
    void *request; /* parsed */
    /* HTTP: several requests in one body */
    size_t next;
    struct msg_list many;
    struct buf out;
};
void call_free(struct call *c);
/* Parses what came into call->request; answers and frees the call on failure. An empty JSON body is
 * {}. */
bool call_parse(struct call *c, const struct msg_type *t);
/* HTTP: one or more JSON documents, into call->many. */
bool call_parse_many(struct call *c, const struct msg_type *t);
void call_submit(struct call *c, enum op_kind kind, op_done *done);
/* These answer and free the call. */
void call_fail(struct call *c, enum kv_status status);
void call_answer(struct call *c, const struct msg_type *t, const void *response);
/* gRPC: one message of a stream; the call goes on. */
void call_send(struct call *c, const struct msg_type *t, const void *response);
/* What a change may add must fit into the quota; if it does not, the alarm is raised. */
enum kv_status call_check_quota(struct call *c, size_t cost);
struct response_header *call_header(struct call *c); /* with the current revision; any thread */
/* op_done for proposals: answers with their result. */
void call_on_proposed(struct server *s, struct op *op, enum kv_status status);
void reply_error(struct httpd_request *req, int http_status, int grpc_code, const char *message);
void reply_not_found(struct httpd_request *req);
void reply_wrong_method(struct httpd_request *req);

/* A learner answers what concerns itself, and reads of what it has; etcd's clients go elsewhere
 * with all else. Answers and frees the call when it is refused. */
bool call_refused_by_learner(struct call *c, const struct route *route);
/* Whether the client has sent the metadata "hasleader: true". */
bool call_requires_leader(const struct call *c);
/* Answers and frees the call if it requires a leader and there is none. */
bool call_refused_without_leader(struct call *c);
/* Answers every path outside the API. */
void handle_monitor(struct server *s, struct httpd_request *req);
void gateway_end_streams(struct gateway *g);

/* gateway_rpc.c: takes a plain connection whose client speaks HTTP/2. */
void gateway_add_rpc(void *gateway, int fd);
