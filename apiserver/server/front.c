/* The pipeline: every request begins and ends here.
 *
 * It arrives on an I/O thread, passes entry.c, and comes back to request_route, which hands it to
 * whoever serves its path. Nothing here blocks but run_handler, which runs on workers. */
#include <string.h>

#include "apiserver/aggregator/aggregator.h"
#include "apiserver/auth/request_header.h"
#include "apiserver/auth/token.h"
#include "apiserver/object/random.h"
#include "apiserver/openapi/serve.h"
#include "apiserver/outbound/outbound.h"
#include "apiserver/request/body.h"
#include "apiserver/request/query.h"
#include "apiserver/server/faulty_request.h"
#include "apiserver/server/flow_route.h"
#include "apiserver/server/nat_route.h"
#include "apiserver/server/relays.h"
#include "apiserver/server/shares.h"
#include "apiserver/storage/deferred.h"
#include "apiserver/storage/fence.h"
#include "apiserver/tracing/writes.h"
#include "apiserver/write/write.h"
#include "common/client/lease_fence.h"
#include "common/http/httpd_upload.h"
#include "common/json/json_limits.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/json/json_arena.h"
#include "common/program/features.h"

#define MAX_BODY ((size_t)JSON_TREE_BYTES_MAX)

/* --- a request's life --- */

static void set_audit_id(struct api_request *req)
{
    const char *given = httpd_header(req->http, "Audit-Id");
    size_t n = given ? strlen(given) : 0;
    if (n && n < sizeof req->audit_id) {
        memcpy(req->audit_id, given, n + 1);
        return;
    }
    uint64_t random[2] = {random_bits(), random_bits()};
    uuid_text((const unsigned char *)random, req->audit_id);
}

static void send_audited(void *response, bool accepted)
{
    (void)accepted; /* what was asked for is done by now */
    httpd_send_held(response);
}

/* With a blocking backend, a client has its answer only when the event is out. */
static void finish_audit(void *request, struct httpd_response *response)
{
    struct server_request *q = request;
    audit_finish(q->audit, send_audited, response);
    q->audit = NULL;
}

static void audit_answer(struct server_request *q)
{
    const struct api_request *req = &q->pub;
    audit_note_outcome(q->audit, req);
    if (req->user.name && (request_is_stream(&req->info) || !strcmp(req->info.verb, "watch")))
        audit_emit(q->audit, AUDIT_RESPONSE_STARTED, NULL, NULL);
    httpd_hold_answer(req->http, finish_audit, q);
}

void request_leave_seats(struct server_request *q)
{
    if (q->ticket.schema) {
        flowcontrol_add_headers(&q->ticket, q->pub.http);
        flowcontrol_leave(&q->ticket);
    }
}

static void note_answer(struct api_request *req)
{
    struct server_request *q = (struct server_request *)req;
    request_leave_seats(q);
    if (q->audit)
        audit_answer(q);
    if (q->reply_delay_ms) /* in place of the audit log's hold; request_done() finishes that */
        faulty_request_hold_reply(q);
    health_count(q);
    write_spans_note_answer(req);
}

static void note_body(struct api_request *req, const char *text, size_t len)
{
    struct server_request *q = (struct server_request *)req;
    if (q->audit)
        audit_note_response(q->audit, text, len);
    write_spans_note_body(req, text, len);
}

void request_done(struct server_request *q)
{
    if (q->audit)
        audit_finish(q->audit, NULL, NULL);
    trace_end(q->trace, &q->pub);
    if (q->counted)
        health_under_way(q->counted, -1);
    if (q->state_free)
        q->state_free(q->state);
    if (q->pub.relay.run)
        q->pub.relay.free_data(q->pub.relay.data);
    share_release(q->stream_share);
    share_release(q->body_share);
    resource_release(q->pub.resource);
    request_info_clear(&q->pub.info);
    api_user_clear(&q->pub.user);
    cJSON_Delete(q->pub.warnings);
    cJSON_Delete(q->pub.annotations);
    free(q);
}

void reply_error_done(struct server_request *q, const struct error *err)
{
    api_reply_error(&q->pub, err);
    request_done(q);
}

void reply_too_many_done(struct server_request *q)
{
    cleanup_error struct error *err = NULL;
    error_set(&err, 429, "TooManyRequests",
              "the server has received too many requests and has asked us to try again later");
    err->details = mem_printf("{\"retryAfterSeconds\":%d}",
                              q->ticket.retry_after ? q->ticket.retry_after : 1);
    q->terminated = true;
    reply_error_done(q, err);
}

void request_to_pool(struct server_request *q, struct workers *pool,
                     void (*fn)(struct server_request *))
{
    q->work = fn;
    if (!workers_add(pool, q))
        reply_too_many_done(q);
}

void request_to_worker(struct server_request *q, void (*fn)(struct server_request *))
{
    request_to_pool(q, q->server->workers, fn);
}

void request_to_long_worker(struct server_request *q, void (*fn)(struct server_request *))
{
    q->work = fn;
    if (!workers_add_long(q->server->workers, q))
        reply_too_many_done(q);
}

/* --- where it goes --- */

/* Refuses JSON with too many values before anybody builds its tree. YAML is checked as it is read.
 */
static bool check_value_count(const struct api_request *req, struct error **err)
{
    size_t len, begin = 0;
    const char *body = httpd_body(req->http, &len);
    if (len / 2 < JSON_TREE_VALUES_MAX) /* a value and its comma take two bytes or more */
        return true;
    while (begin < len - 1 && json_is_space(body[begin]))
        begin++;
    return (body[begin] != '{' && body[begin] != '[') ||
           json_size_check(&(struct json_size){.values = json_count_values(body, len)}, err);
}

static void run_handler(struct server_request *q)
{
    cleanup_error struct error *bad = NULL;
    if (time_monotonic_us() - q->pub.started_us > q->server->request_timeout_ms * 1000) {
        error_set(&bad, 504, "Timeout",
                  "Timeout: request did not complete within the allotted timeout");
        q->terminated = true;
        reply_error_done(q, bad); /* it has waited for a worker all the time */
        return;
    }
    json_arena_enter();
    bool readable = api_is_opaque(&q->pub) ||
                    (api_convert_body(&q->pub, q->audit, &bad) && check_value_count(&q->pub, &bad));
    json_arena_leave();
    if (!readable || !fence_set_from_header(httpd_header(q->pub.http, LEASE_FENCE_HEADER), &bad)) {
        reply_error_done(q, bad);
        return;
    }
    if (q->audit && !api_is_long_running(&q->pub))
        audit_note_request(q->audit, &q->pub);
    outbound_set_traceparent(trace_parent_header(q->trace));
    write_spans_set_request(&q->pub);
    json_arena_enter();
    storage_scope_limit_writes(&q->pub.scope);
    write_handle(&q->pub);
    storage_scope_limit_writes(NULL);
    fence_set_from_header(NULL, NULL);
    json_cleanup(&q->pub.decoded_body);
    json_arena_leave();
    write_spans_set_request(NULL);
    outbound_set_traceparent(NULL);
    if (q->pub.http && !q->pub.relay.run) {
        cleanup_error struct error *err = NULL;
        error_setf(&err, "nobody answered %s %s", q->pub.info.verb, q->pub.info.path);
        log_error("A request was not answered", "verb", q->pub.info.verb, "path", q->pub.info.path);
        api_reply_error(&q->pub, err);
    }
    relay_or_finish(q);
}

static void run_aggregator(struct server_request *q)
{
    aggregator_forward(&q->pub);
    relay_or_finish(q);
}

void reply_unknown_path_done(struct server_request *q)
{
    cleanup_error struct error *err = NULL;
    api_error_unknown_path(&err);
    reply_error_done(q, err);
}

static void run_openapi(struct server_request *q)
{
    if (openapi_serve(&q->pub))
        request_done(q);
    else
        reply_unknown_path_done(q);
}

/* Is there such a path at all, and does it take this verb? */
static bool check_route(struct api_request *req, enum resource_verb verb, struct error **err)
{
    struct request_info *i = &req->info;
    const struct resource *r = req->resource =
        resource_find_served(i->group, i->version, i->resource);
    if (!r) {
        api_error_unknown_path(err);
        return false;
    }
    bool collection_of_all = !*i->name && !*i->ns;
    if (!r->namespaced && *i->ns && (i->in_namespace || !r->is_namespace)) {
        api_error_unknown_path(err);
        return false;
    }
    unsigned verbs = r->verbs;
    if (*i->subresource) {
        req->subresource = resource_subresource(r, i->subresource);
        if (!req->subresource || (!req->subresource->opaque && i->rest[strspn(i->rest, "/")])) {
            api_error_unknown_path(err);
            return false;
        }
        verbs = req->subresource->verbs;
    }
    /* A proxy passes OPTIONS on. As in Kubernetes, it was authorized with an empty verb. */
    if (api_is_opaque(req) && !strcmp(httpd_method(req->http), "OPTIONS"))
        verb = VERB_GET;
    else if (api_is_long_running(req) && !api_is_opaque(req) && !strcmp(httpd_method(req->http), "HEAD"))
        verb = 0; /* it would run the command, and could not return the stream */
    bool missing_namespace = r->namespaced && !*i->ns && (verb != VERB_LIST && verb != VERB_WATCH);
    if (missing_namespace && (r->origin || !collection_of_all || !r->storage_prefix)) {
        api_error_unknown_path(err);
        return false;
    }
    bool wants_name =
        verb == VERB_UPDATE || verb == VERB_PATCH || verb == VERB_DELETE || verb == VERB_GET;
    bool refuses_name = verb == VERB_CREATE && !*i->subresource;
    if (!verb || !(verbs & verb) || missing_namespace ||
        (wants_name && !*i->name) || (refuses_name && *i->name)) {
        api_error_method_not_allowed(err);
        return false;
    }
    return storage_scope_check(&req->scope, r, i->ns, i->name, err);
}

static void note_deprecation(struct api_request *req)
{
    api_warn(req, req->resource->deprecation);
    api_annotate(req, "k8s.io/deprecated", "true");
    if (req->resource->removed_release)
        api_annotate(req, "k8s.io/removed-release", req->resource->removed_release);
}

static void dispatch(struct server_request *q, enum resource_verb verb)
{
    const struct api_request *req = &q->pub;
    bool plain_read = !req->subresource || !req->subresource->handle;
    if (req->resource->read && !*req->info.subresource)
        request_to_worker(q, run_handler);
    else if (verb == VERB_GET && plain_read)
        serve_get(q);
    else if (verb == VERB_LIST)
        serve_list(q);
    else if (verb == VERB_WATCH)
        serve_watch(q);
    else
        request_to_worker(q, run_handler);
}

static void load_and_dispatch(struct server_request *q)
{
    cleanup_error struct error *err = NULL;
    if (cache_load_on_demand(storage_cache(q->pub.storage, q->pub.resource), &err))
        dispatch(q, request_verb(q->pub.info.verb));
    else
        reply_error_done(q, err);
}

static void serve_resource(struct server_request *q)
{
    struct api_request *req = &q->pub;
    cleanup_error struct error *err = NULL;
    enum resource_verb verb = request_verb(req->info.verb);
    if (!check_route(req, verb, &err) ||
        (!api_is_opaque(req) && !accept_parse(httpd_header(req->http, "Accept"), req->resource,
                                              verb == VERB_WATCH, &req->accept, &err))) {
        reply_error_done(q, err);
        return;
    }
    if (req->resource->deprecation)
        note_deprecation(req);
    if (api_is_long_running(req)) {
        relay_admit(q, run_handler);
        return;
    }
    if (verb != VERB_WATCH) { /* what lasts is not limited by its number */
        q->counted = verb == VERB_GET || verb == VERB_LIST ? READ_ONLY : MUTATING;
        int64_t limit = q->server->max_under_way[q->counted];
        if (health_under_way(q->counted, 1) > limit && limit &&
            !api_user_in_group(&req->user, "system:masters")) {
            reply_too_many_done(q);
            return;
        }
    }
    if ((verb & (VERB_LIST | VERB_WATCH | VERB_DELETECOLLECTION)) &&
        cache_awaits_demand(storage_cache(req->storage, req->resource)))
        request_to_long_worker(q, load_and_dispatch);
    else
        dispatch(q, verb);
}

static bool wants_pretty(const struct httpd_request *http)
{
    const char *pretty = *httpd_query_string(http) ? httpd_query(http, "pretty") : NULL;
    if (pretty)
        return query_is_true(pretty);
    const char *agent = httpd_header(http, "User-Agent"); /* people who look with their own eyes */
    return agent && (!strncmp(agent, "curl", 4) || !strncmp(agent, "Wget", 4) ||
                     !strncmp(agent, "Mozilla/5.0", 11));
}

static struct server_request *new_request(struct api_server *s, struct httpd_request *http)
{
    struct server_request *q = mem_alloc(sizeof *q);
    q->server = s;
    q->pub.http = http;
    q->pub.storage = s->storage;
    q->pub.config = &s->config;
    q->pub.started_us = time_monotonic_us();
    q->pub.accept = (struct api_accept){
        .form = FORM_OBJECT, .meta_version = "v1", .pretty = wants_pretty(http)};
    request_info_parse(request_line_of(http), &q->pub.info);
    const char *encodings = httpd_header(http, "Accept-Encoding");
    q->pub.on_answer = note_answer;
    q->pub.on_body = note_body;
    q->pub.gzip = encodings && strstr(encodings, "gzip") != NULL &&
                  feature_enabled(FEATURE_APIResponseCompression) &&
                  (!strcmp(q->pub.info.verb, "get") || !strcmp(q->pub.info.verb, "list"));
    set_audit_id(&q->pub);
    return q;
}

/* A stranger's body is not waited for: headers are enough to refuse him. */
static bool wants_body(struct httpd_request *http, void *userdata)
{
    struct server_request *q = new_request(userdata, http);
    bool welcome = request_may_enter(q);
    request_done(q);
    return welcome;
}

/* Whether the body is only passed on to another server. */
static bool is_passed_on(const struct api_request *req)
{
    return aggregator_takes(req) ||
           (req->info.route == ROUTE_RESOURCE && !*req->info.group && same_text(req->info.subresource, "proxy"));
}

static bool streams_body(struct httpd_request *http, void *userdata)
{
    struct server_request *q = new_request(userdata, http);
    bool streams = is_passed_on(&q->pub);
    request_done(q);
    return streams;
}

static bool check_body(const struct server_request *q, struct error **err)
{
    if (q->too_large)
        error_set(err, 413, "RequestEntityTooLarge", "Request entity too large: limit is %zu",
                  MAX_BODY);
    else if (httpd_body_unread(q->pub.http) || /* the right came while the request was queued */
             (httpd_has_upload(q->pub.http) && !is_passed_on(&q->pub))) /* or its APIService went */
        error_set(err, 503, "ServiceUnavailable", "the request's body was not read; try again");
    else
        return true;
    return false;
}

static void refuse_method(struct server_request *q)
{
    cleanup_error struct error *err = NULL;
    api_error_method_not_allowed(&err);
    reply_error_done(q, err);
}

static void serve_discovery(struct server_request *q)
{
    if (discovery_serve(&q->pub))
        request_done(q);
    else
        reply_unknown_path_done(q);
}

static void serve_openapi(struct server_request *q)
{
    request_to_pool(q, q->server->documenting, run_openapi);
}

static void serve_token_issuer(struct server_request *q)
{
    if (token_issuer_serve(&q->pub))
        request_done(q);
    else
        reply_unknown_path_done(q);
}

/* Each consumes the request, and does not block. */
static void (*const route_handlers[ROUTE_COUNT])(struct server_request *) = {
    [ROUTE_NONE] = reply_unknown_path_done,
    [ROUTE_WRONG_METHOD] = refuse_method,
    [ROUTE_RESOURCE] = serve_resource,
    [ROUTE_DISCOVERY] = serve_discovery,
    [ROUTE_OPENAPI] = serve_openapi,
    [ROUTE_TOKEN_ISSUER] = serve_token_issuer,
    [ROUTE_HEALTH] = health_serve_checks,
    [ROUTE_VERSION] = health_serve_version,
    [ROUTE_METRICS] = health_serve_metrics,
    [ROUTE_HEALTH_METRICS] = health_serve_slis,
    [ROUTE_INDEX] = health_serve_index,
    [ROUTE_ZPAGE] = health_serve_zpage,
    [ROUTE_FLOW_CONTROL_DUMP] = health_serve_flow_dump,
    [ROUTE_FLOW] = flow_route_serve,
    [ROUTE_NODE_TUNNEL] = nat_route_serve_tunnel,
    [ROUTE_ADDRESSES] = nat_route_serve_addresses,
};

void request_route(struct server_request *q)
{
    struct api_request *req = &q->pub;
    cleanup_error struct error *err = NULL;
    trace_step(q->trace, req->info.verb);
    bool has_deadline = req->info.is_resource && !same_text(req->info.verb, "watch") && !request_is_stream(&req->info);
    if (!check_body(q, &err) || !query_check_path(req->http, &err) ||
        (has_deadline && !query_check_timeout(req->http, &err))) {
        reply_error_done(q, err);
        return;
    }
    if (aggregator_takes(req))
        relay_admit(q, run_aggregator);
    else
        route_handlers[req->info.route](q);
}

static void on_request(struct httpd_request *http, void *userdata)
{
    request_enter(new_request(userdata, http));
}

static void on_too_large(struct httpd_request *http, void *userdata)
{
    struct server_request *q = new_request(userdata, http);
    q->too_large = true;
    request_enter(q);
}

/* The two limits together are the seats of flow control; without it each holds for itself. */
static bool start_limits(struct api_server *s, const struct api_server_options *o,
                         struct error **err)
{
    int64_t seats = o->max_reads + o->max_writes;
    s->flow_control = o->flow_control && seats;
    s->max_under_way[READ_ONLY] = s->flow_control ? 0 : o->max_reads;
    s->max_under_way[MUTATING] = s->flow_control ? 0 : o->max_writes;
    return (!s->flow_control || flowcontrol_start(seats, request_seated, err)) &&
           flowcontrol_keep_objects(s->storage, s->flow_control, err);
}

bool server_start(struct api_server *s, const struct api_server_options *o, struct error **err)
{
    health_init();
    s->workers = workers_start(o->worker_threads);
    s->authenticating = workers_start(o->io_threads);
    s->authorizing = workers_start(o->io_threads);
    s->documenting = workers_start(o->io_threads);
    relays_start((o->client_memory_mib ? o->client_memory_mib : HTTPD_DEFAULT_BUDGET_MIB) << 20);
    outbound_on_wait(workers_leave, workers_return);
    s->request_timeout_ms = o->request_timeout_ms;
    if (!start_limits(s, o, err))
        return false;
    s->watches = watches_start(s->storage);
    cleanup_free char *address =
        strchr(o->bind_address, ':')
            ? mem_printf("[%s]:%lld", o->bind_address, (long long)o->secure_port)
            : mem_printf("%s:%lld", o->bind_address, (long long)o->secure_port);
    struct httpd_options h = {
        .address = address,
        .cert_file = o->cert_file,
        .key_file = o->key_file,
        .client_ca_file = o->client_ca_file,
        .proxy_ca_file = request_header_ca_file(&s->config.front_proxy),
        .http2 = !o->disable_http2,
        .threads = o->io_threads,
        .max_body = MAX_BODY,
        .memory_budget = (size_t)o->client_memory_mib << 20,
        .idle_timeout_seconds = 180,
        .read_timeout_seconds = (unsigned)((o->request_timeout_ms + 999) / 1000),
        .wants_body = wants_body,
        .streams_body = streams_body,
        .handler = on_request,
        .too_large = on_too_large,
        .userdata = s,
    };
    s->httpd = httpd_start(&h, err);
    return s->httpd != NULL;
}

void server_stop(struct api_server *s)
{
    relays_begin_stop();
    watches_begin_stop(s->watches);
    if (s->flow_control)
        flowcontrol_stop();
    httpd_stop(s->httpd);
    workers_stop(s->authenticating);
    workers_stop(s->authorizing);
    workers_stop(s->documenting);
    workers_stop(s->workers);
    relays_stop();
    watches_stop(s->watches);
    flow_route_stop();
}
