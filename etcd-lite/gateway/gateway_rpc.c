/* etcd's services over gRPC: the same handlers as behind the JSON paths. */
#include <unistd.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/gateway/gateway_internal.h"

#define OVERHEAD (512u << 10) /* what etcd lets a message be larger than a request */
enum { GRPC_OK = 0, GRPC_CODE_INTERNAL = 13 };

static void on_message(void *userdata, struct rpc *r, char *message, size_t len)
{
    struct gateway *g = userdata;
    const struct route *route = rpc_get_method(r)->data;
    if (!message) {
        /* An open watch goes on without further requests. */
        if (route->type == CALL_BIDI_STREAM && rpc_data(r))
            return;
        if (route->type == CALL_BIDI_STREAM)
            rpc_finish(r, GRPC_OK, NULL);
        else
            rpc_finish(r, GRPC_CODE_INTERNAL, "the request has no message");
        return;
    }
    struct call *c = mem_alloc(sizeof(*c));
    c->g = g;
    c->rpc = r;
    c->message = message;
    c->message_len = len;
    if (rpc_data(r) ||
        (!call_refused_without_leader(c) && !call_refused_by_learner(c, route)))
        route->handler(c);
}

/* The routes as the gRPC server takes them. The caller frees the array. */
static struct rpc_method *methods_of_routes(void)
{
    struct rpc_method *methods = mem_alloc(route_count * sizeof(*methods));
    for (size_t i = 0; i < route_count; i++)
        methods[i] = (struct rpc_method){.path = routes[i].grpc_path,
                                         .type = routes[i].type,
                                         .on_message = on_message,
                                         .on_gone = routes[i].on_gone,
                                         .data = &routes[i]};
    return methods;
}

void gateway_add_rpc(void *gateway, int fd)
{
    struct gateway *g = gateway;
    pthread_mutex_lock(&g->rpc_lock);
    if (!g->rpc && !g->rpc_failed && !g->monitors_only && !atomic_load(&g->stopping)) {
        cleanup_error struct error *e = NULL;
        g->rpc_methods = methods_of_routes();
        g->rpc = rpc_server_start(&(struct rpc_server_options){.methods = g->rpc_methods,
 .max_streams = g->max_streams,
                                                               .n_methods = route_count,
                                                               .max_message =
                                                                   g->max_request + OVERHEAD,
                                                               .userdata = g},
                                  &e);
        g->rpc_failed = !g->rpc;
        if (g->rpc_failed)
            log_error("Cannot serve gRPC clients", "err", error_message(e));
    }
    if (g->rpc && !atomic_load(&g->stopping))
        rpc_server_add(g->rpc, fd);
    else
        close(fd);
    pthread_mutex_unlock(&g->rpc_lock);
}
