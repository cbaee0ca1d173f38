/* Queries and reports each have their own threads and their own limit, and take no seats of
 * priority and fairness. So long polls cannot delay reports, and a collector that hangs cannot
 * delay any other request. */
#include "apiserver/server/flow_route.h"
#include "apiserver/aggregator/aggregator.h"
#include "common/base/text.h"
#include "common/http/tunnel.h"

enum { IDLE_CONNECTIONS = 4, IDLE_MS = 30000 };

struct traffic {
    unsigned threads, limit; /* requests beyond the threads wait, up to the limit */
    int timeout_ms;
    struct workers *pool;
    atomic_uint under_way;
};
static struct traffic queries = {.threads = 64, .limit = 64, .timeout_ms = 45000};
/* The collector is on this machine, and traces may be lost. */
static struct traffic reports = {.threads = 2, .limit = 64, .timeout_ms = 3000};
static const char *collector_socket;
static struct backend collector;
static atomic_bool stopping;

void flow_route_start(const char *socket_path)
{
    collector_socket = socket_path;
    collector.http = http_client_new(NULL, IDLE_CONNECTIONS, IDLE_MS);
    queries.pool = workers_start(queries.threads);
    reports.pool = workers_start(reports.threads);
}

void flow_route_stop(void)
{
    stopping = true;
    workers_stop(queries.pool);
    workers_stop(reports.pool);
}

bool flow_route_takes(const struct api_request *req)
{
    return collector_socket && req->info.route == ROUTE_FLOW;
}

static struct traffic *traffic_of(const struct server_request *q)
{
    return same_text(q->pub.info.verb, "post") ? &reports : &queries;
}

static void forward(struct server_request *q)
{
    struct traffic *traffic = traffic_of(q);
    struct proxy_route route = {.server = "http://flow",
                                .unix_socket = collector_socket,
                                .backend = &collector,
                                .timeout_ms = traffic->timeout_ms};
    cleanup_error struct error *err = NULL;
    if (stopping)
        error_set(&err, 503, "ServiceUnavailable", "the server is shutting down");
    else if (tunnel_wanted(q->pub.http))
        api_error_bad_request(&err, "the flow collector accepts no upgrades");
    else
        aggregator_forward_as_user(&q->pub, route, &err);
    if (err)
        api_reply_error(&q->pub, err);
    traffic->under_way--;
    request_done(q);
}

void flow_route_serve(struct server_request *q)
{
    if (!collector_socket) {
        reply_unknown_path_done(q);
        return;
    }
    struct traffic *traffic = traffic_of(q);
    q->work = forward;
    if (traffic->under_way++ < traffic->limit && workers_add(traffic->pool, q))
        return;
    traffic->under_way--;
    reply_too_many_done(q);
}
