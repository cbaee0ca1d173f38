/* Routes the requests to the kubelet's API once auth.c has allowed them; exec, attach and
 * port-forward go to stream.c. The single I/O thread must not block, so access reviews and stats
 * run on a pool of the server's own, apart from the one that syncs pods, and logs are sessions. */
#include "kubelet/server/server.h"
#include "common/program/component.h"
#include "common/http/httpd.h"
#include "common/http/httpd_waiting.h"
#include "common/json/json.h"
#include "common/base/address.h"
#include "common/base/fiber.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/number.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/program/zpages.h"
#include "common/program/features.h"
#include "common/cri-client/logs.h"
#include "kubelet/node/node.h"
#include "kubelet/pod/pod.h"
#include "kubelet/server/auth.h"
#include "kubelet/server/pod_lists.h"
#include "kubelet/server/session.h"
#include "kubelet/server/sockets.h"
#include "kubelet/server/stream.h"
#include "kubelet/stats/stats.h"
#include "kubelet/server/node_logs.h"
#include <string.h>
#include <strings.h>
#include <unistd.h>

/* What waits for clients, or for the API on their behalf, never holds a thread that pods need. */
static struct pool *answering;
static struct pool *listing_sockets; /* which whoever may read a pod's log can keep busy */
static struct pool *reading_node_logs; /* NULL: they are not served */
static bool node_log_queries, debugging_handlers;
enum { ANSWERING_MAX = 64 };
#define NO_SUCH_ROUTE "404: Page Not Found" /* below a path that exists */

static void reply_text(struct httpd_request *r, int status, const char *text)
{
    httpd_reply(r, status, "text/plain; charset=utf-8", text, strlen(text));
}

/* --- logs --- */

struct log_request {
    struct kubelet *k;
    struct httpd_request *request;
    struct httpd_stream *stream;
    struct log_reader *reader;
    struct log_options options;
    char *path, *container_id;
    struct pod *pod;
};

static void log_request_free(struct log_request *j)
{
    if (j->reader)
        log_reader_free(j->reader);
    pod_unref(j->pod);
    free(j->path);
    free(j->container_id);
    free(j);
}

static void reader_left(void *userdata)
{
    struct log_request *j = userdata;
    log_reader_cancel(j->reader);
}

static bool write_log(void *userdata, const void *p, size_t n)
{
    enum { PIECE = 32 * 1024 };
    struct log_request *j = userdata;
    for (const char *at = p; n > 0;) {
        size_t piece = n < PIECE ? n : PIECE;
        if (!httpd_stream_write_wait(j->stream, at, piece))
            return false;
        at += piece;
        n -= piece;
    }
    return true;
}

static bool container_runs(void *userdata)
{
    struct log_request *j = userdata;
    pthread_mutex_lock(&j->pod->lock);
    bool runs = false;
    for (size_t i = 0; i < j->pod->containers.count; i++)
        if (strcmp(j->pod->containers.items[i].id, j->container_id) == 0)
            runs = j->pod->containers.items[i].state != CONTAINER_EXITED;
    pthread_mutex_unlock(&j->pod->lock);
    return runs;
}

static void serve_log(void *arg)
{
    struct log_request *j = arg;
    if (access(j->path, R_OK) != 0) {
        cleanup_free char *text = mem_printf("failed to try resolving symlinks in path \"%s\": lstat %s: no such file or directory",
                                             j->path, j->path);
        reply_text(j->request, 200, text); /* Kubernetes has sent its header by then */
        log_request_free(j);
        return;
    }
    j->stream = httpd_stream_start(j->request, 200, "text/plain", 64 * 1024, reader_left, j);
    cleanup_error struct error *failure = NULL;
    if (!logs_read(j->reader, j->path, j->container_id, &j->options, container_runs, write_log, j, &failure)) {
        log_warn("Could not read a log", "path", j->path, "err", error_message(failure));
        httpd_stream_fail(j->stream);
    }
    if (fiber_is_cancelled())
        httpd_stream_cut_off(j->stream);
    httpd_stream_end(j->stream);
    log_request_free(j);
}

/* Leaves *out alone without that parameter. Sets *is_invalid for a number below min, and fails for anything but a number. */
static bool query_number(struct httpd_request *r, const char *name, int64_t min, int64_t *out, bool *is_invalid)
{
    const char *text = httpd_query(r, name);
    if (text && !number_parse(text, INT64_MIN, INT64_MAX, out))
        return false;
    *is_invalid |= text && *out < min;
    return true;
}

static bool query_bool(struct httpd_request *r, const char *name)
{
    const char *text = httpd_query(r, name);
    return text && strcasecmp(text, "false") != 0 && strcmp(text, "0") != 0;
}

/* Responds itself if it fails. `tail` is the older name of tailLines. */
static bool read_log_options(struct httpd_request *r, struct log_options *o)
{
    *o = (struct log_options){.tail_lines = -1, .limit_bytes = -1, .follow = query_bool(r, "follow"),
                              .timestamps = query_bool(r, "timestamps")};
    int64_t seconds = 0, now_us = time_now_micros();
    const char *since = httpd_query(r, "sinceTime"), *stream = httpd_query(r, "stream"), *tail = httpd_query(r, "tail");
    bool is_invalid = false, has_since = since && *since, has_tail = tail && *tail;
    if ((!(has_tail && same_text(tail, "all")) && !query_number(r, has_tail ? "tail" : "tailLines", 0, &o->tail_lines, &is_invalid)) ||
        !query_number(r, "limitBytes", 1, &o->limit_bytes, &is_invalid) || !query_number(r, "sinceSeconds", 1, &seconds, &is_invalid) ||
        (has_since && !time_parse(since, &o->since_us))) {
        reply_text(r, 400, "{\"message\": \"Unable to decode query.\"}");
    } else if (is_invalid || (has_since && seconds) || (stream && !one_of(stream, "All,Stdout,Stderr"))) {
        reply_text(r, 422, "{\"message\": \"Invalid request.\"}");
    } else if (stream && !same_text(stream, "All") && !feature_enabled(FEATURE_PodLogsQuerySplitStreams)) {
        cleanup_free char *text = mem_printf(
            "unable to return the given log stream: \"%s\". Please enable PodLogsQuerySplitStreams feature gate in kubelet", stream);
        reply_text(r, 400, text);
    } else {
        if (seconds && seconds < now_us / 1000000)
            o->since_us = now_us - seconds * 1000000;
        o->stream = !stream ? 0 : same_text(stream, "Stdout") ? 1 : same_text(stream, "Stderr") ? 2 : 0;
        return true;
    }
    return false;
}

/* Why a container has no log, in Kubernetes' words and with its status code. With the pod's lock held. */
static char *why_no_log(const struct pod *p, const char *container, int *code)
{
    const cJSON *status = NULL, *s;
    static const char *const arrays[] = {"containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses"};
    for (size_t i = 0; i < ARRAY_LEN(arrays); i++)
        cJSON_ArrayForEach (s, json_get(p->status, arrays[i]))
            if (strcmp(json_str_or(s, "name", ""), container) == 0)
                status = s;
    const char *removed = json_str(status, "state.terminated.containerID"), *reason = json_str(status, "state.waiting.reason");
    if (removed && *removed) {
        *code = 200;
        return mem_printf("unable to retrieve container logs for %s", removed);
    }
    if (json_path(status, "state.terminated") || json_path(status, "lastState.terminated"))
        return mem_printf("container \"%s\" in pod \"%s\" is terminated", container, p->object->name);
    if (!reason && p->end_phase)
        return mem_printf("container \"%s\" in pod \"%s\" is not available", container, p->object->name);
    if (!reason)
        reason = "ContainerCreating";
    else if (strcmp(reason, "ErrImagePull") == 0)
        reason = "image can't be pulled";
    else if (strcmp(reason, "ImagePullBackOff") == 0)
        reason = "trying and failing to pull image";
    return mem_printf("container \"%s\" in pod \"%s\" is waiting to start: %s", container, p->object->name, reason);
}

/* /containerLogs/<namespace>/<pod>/<container> */
static void container_logs(struct kubelet *k, struct httpd_request *r, const char *rest)
{
    cleanup_free char *copy = mem_strdup(rest);
    char *save = NULL;
    const char *ns = strtok_r(copy, "/", &save), *name = strtok_r(NULL, "/", &save);
    const char *container = strtok_r(NULL, "/", &save);
    struct log_options options;
    if (!container || strtok_r(NULL, "/", &save)) {
        reply_text(r, 404, NO_SUCH_ROUTE);
        return;
    }
    if (!read_log_options(r, &options))
        return;
    cleanup_pod struct pod *p = pods_find(k, ns, name);
    if (!p) {
        cleanup_free char *text = mem_printf("pod \"%s\" does not exist", name);
        reply_text(r, 404, text);
        return;
    }
    bool previous = query_bool(r, "previous");
    cleanup_free char *path = NULL, *id = NULL, *why = NULL;
    int code = 400;
    pthread_mutex_lock(&p->lock);
    if (!pod_find_container(p->object->json, container, NULL)) {
        code = 404;
        why = mem_printf("container \"%s\" not found in pod \"%s\"", container, name);
    } else {
        /* Between two runs (back-off), the one that ended last is the previous one already. */
        const struct pod_container_state *state = pod_state(p, container);
        const struct runtime_container *newest = pod_instance(p, container, NULL);
        bool between = state && state->waiting_reason && newest && newest->state == CONTAINER_EXITED;
        int wanted = previous && !between ? 1 : 0, seen = 0;
        for (size_t i = 0; i < p->containers.count && !path; i++) {
            const struct runtime_container *c = &p->containers.items[i];
            if (strcmp(c->name, container) != 0 || c->state == CONTAINER_CREATED || seen++ != wanted)
                continue;
            path = mem_strdup(c->log_path);
            id = mem_strdup(c->id);
        }
        if (!path && previous)
            why = mem_printf("previous terminated container \"%s\" in pod \"%s\" not found", container, name);
        else if (!path)
            why = why_no_log(p, container, &code);
    }
    pthread_mutex_unlock(&p->lock);
    if (!path) {
        reply_text(r, code, why);
        return;
    }
    struct log_request *j = mem_alloc(sizeof(*j));
    j->k = k;
    j->request = r;
    j->options = options;
    j->reader = log_reader_new();
    j->path = mem_strdup(path);
    j->container_id = mem_strdup(id);
    j->pod = pod_ref(p);
    if (!session_start(SESSION_LOG, p, r, serve_log, j))
        log_request_free(j);
}

/* --- resource usage: collected on a thread that may block --- */

struct stats_request {
    struct kubelet *k;
    struct httpd_request *request;
    enum { SUMMARY, SUMMARY_SMALL, RESOURCE, CADVISOR, OWN, PROBES, SLIS } kind;
};

static void serve_stats(void *arg)
{
    struct stats_request *j = arg;
    cleanup_stats struct node_stats s = {0};
    cleanup_buf struct buf out = {0};
    const char *type = "text/plain; version=0.0.4; charset=utf-8";
    static const unsigned what[] = {
        [SUMMARY] = STATS_DISK | STATS_NETWORK | STATS_CLAIMS | STATS_DETAILS,
        [CADVISOR] = STATS_DISK | STATS_NETWORK | STATS_DETAILS,
        [OWN] = 0};
    if (j->kind == OWN)
        volume_stats_claims(j->k, &s);
    else if (j->kind < OWN)
        stats_collect(j->k, what[j->kind], &s);
    switch (j->kind) {
    case RESOURCE:
        stats_write_resource_metrics(&s, &out);
        break;
    case CADVISOR:
        stats_write_cadvisor_metrics(j->k, &s, &out);
        break;
    case OWN:
        metrics_render(&out);
        stats_write_claim_metrics(&s, &out);
        stats_write_volume_counts(j->k, &out);
        break;
    case PROBES:
        stats_write_probe_metrics(j->k, &out);
        break;
    case SLIS:
        metrics_render_health(&out, true);
        break;
    default:
        type = "application/json";
        s.shows_windows = query_bool(j->request, "skiffWindow");
        stats_write_summary(j->k, &s, j->kind == SUMMARY_SMALL, &out);
    }
    size_t len = out.len;
    httpd_reply_take(j->request, 200, type, buf_take(&out), len);
    free(j);
}

static bool stats_path(struct kubelet *k, struct httpd_request *r, const char *path)
{
    static const char *const paths[] = {[SUMMARY] = "/stats/summary", [RESOURCE] = "/metrics/resource",
                                        [CADVISOR] = "/metrics/cadvisor", [OWN] = "/metrics",
                                        [PROBES] = "/metrics/probes", [SLIS] = "/metrics/slis"};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        if (!paths[i] || (strcmp(path, paths[i]) != 0 && !(i == SUMMARY && same_text(path, "/stats/summary/"))))
            continue;
        struct stats_request *j = mem_alloc(sizeof(*j));
        j->k = k;
        j->request = r;
        j->kind = i == SUMMARY && query_bool(r, "only_cpu_and_memory") ? SUMMARY_SMALL : i;
        pool_run(answering, serve_stats, j);
        return true;
    }
    return false;
}

static void serve_node_logs(void *request)
{
    node_logs_serve(request, node_log_queries);
}

struct asked {
    struct kubelet *k;
    struct httpd_request *request;
};

static void serve_sockets(void *arg)
{
    cleanup_free struct asked *j = arg;
    sockets_serve(j->k, j->request, httpd_path(j->request) + strlen("/podSockets/"));
}

static void serve_running_pods(void *arg)
{
    cleanup_free struct asked *j = arg;
    pod_lists_serve_running(j->k, j->request);
}

static char *configz; /* set before the server starts */

static void serve_zpage(struct httpd_request *r)
{
    struct zpage page = zpage_render(httpd_path(r), httpd_header(r, "Accept"));
    zpage_reply(&page, r);
}

/* What reaches into containers or reads logs. False if the request is for something else. */
static bool dispatch_debugging(struct kubelet *k, struct httpd_request *r)
{
    const char *path = httpd_path(r);
    if (stream_serve(k, r))
        return true;
    if (strncmp(path, "/containerLogs/", 15) == 0)
        container_logs(k, r, path + 15);
    else if (strncmp(path, "/podSockets/", 12) == 0)
        pool_run(listing_sockets, serve_sockets, mem_dup(&(struct asked){k, r}, sizeof(struct asked)));
    else if (same_text(path, "/runningpods/"))
        pool_run(answering, serve_running_pods, mem_dup(&(struct asked){k, r}, sizeof(struct asked)));
    else if (reading_node_logs && strncmp(path, "/logs/", 6) == 0)
        pool_run(reading_node_logs, serve_node_logs, r);
    else if (configz && strcmp(path, "/configz") == 0)
        httpd_reply(r, 200, "application/json", configz, strlen(configz));
    else if (zpages_has(path))
        serve_zpage(r);
    else
        return false;
    return true;
}

/* The methods for the paths that begin with this element; NULL for any. */
static const char *allowed_methods(const char *first)
{
    if (one_of(first, "pods,runningpods,containerLogs,podSockets,logs"))
        return "GET";
    return one_of(first, "exec,attach,portForward,stats") ? "GET,POST" : same_text(first, "run") ? "POST" : NULL;
}

static void dispatch(struct kubelet *k, struct httpd_request *r, bool with_debugging)
{
    const char *path = httpd_path(r), *relative = path + (*path == '/');
    cleanup_free char *first = mem_strndup(relative, strcspn(relative, "/"));
    const char *methods = allowed_methods(first);
    cleanup_error struct error *unhealthy = NULL;
    if (!with_debugging && one_of(first, "run,exec,attach,portForward,containerLogs,podSockets,logs,runningpods")) {
        reply_text(r, 405, "Debug endpoints are disabled.\n");
    } else if (methods && !one_of(httpd_method(r), methods)) {
        reply_text(r, 405, "405: Method Not Allowed");
    } else if (one_of(path, "/logs,/runningpods,/stats")) {
        cleanup_free char *location = mem_printf("%s/%s%s", path, *httpd_query_string(r) ? "?" : "", httpd_query_string(r));
        cleanup_free char *text = mem_printf("<a href=\"%s/\">Moved Permanently</a>.\n\n", path);
        httpd_add_header(r, "Location", location);
        httpd_reply(r, 301, "text/html; charset=utf-8", text, strlen(text));
    } else if ((with_debugging && dispatch_debugging(k, r)) || stats_path(k, r, path)) {
        return;
    } else if (one_of(path, "/pods,/pods/")) {
        pod_lists_serve_all(k, r);
    } else if (one_of(path, "/healthz,/healthz/syncloop") && k->agent && !node_agent_healthy(k->agent, &unhealthy)) {
        reply_text(r, 500, error_message(unhealthy));
    } else if (one_of(path, "/healthz,/healthz/ping,/healthz/syncloop")) {
        reply_text(r, 200, same_text(path, "/healthz") && httpd_query(r, "verbose") ? "[+]ping ok\n[+]syncloop ok\nhealthz check passed\n" : "ok");
    } else {
        reply_text(r, 404, methods ? NO_SUCH_ROUTE : "404 page not found\n");
    }
}

/* --- who may --- */

static struct server_auth *auth; /* made before the server starts */

static void dispatch_or_refuse(struct kubelet *k, struct httpd_request *r,
                               enum server_verdict verdict, const char *who)
{
    if (verdict == SERVER_ALLOWED) {
        dispatch(k, r, debugging_handlers);
    } else if (verdict == SERVER_UNKNOWN_USER) {
        reply_text(r, 401, "Unauthorized");
    } else {
        struct server_attributes want;
        server_attributes(httpd_method(r), httpd_path(r), &want);
        if (verdict == SERVER_REVIEW_FAILED) {
            cleanup_free char *text = mem_printf("Authorization error (user=%s, verb=%s, resource=nodes, subresource=%s)",
                                                 who, want.verb, want.subresources[0]);
            reply_text(r, 500, text);
            return;
        }
        cleanup_free char *text =
            mem_printf("Forbidden (user=%s, verb=%s, resource=nodes, subresource(s)=[%s%s%s])\n", who ? who : "", want.verb,
                       want.subresources[0], want.subresources[1] ? " " : "",
                       want.subresources[1] ? want.subresources[1] : "");
        reply_text(r, 403, text);
    }
}

static void review_and_dispatch(void *arg)
{
    struct asked *j = arg;
    cleanup_free char *who = NULL;
    enum server_verdict verdict = server_auth_ask(auth, j->request, &who);
    dispatch_or_refuse(j->k, j->request, verdict, who);
    free(j);
}

static void route_request(struct httpd_request *r, void *userdata)
{
    struct kubelet *k = userdata;
    cleanup_free char *who = NULL;
    enum server_verdict verdict = server_auth_known(auth, r, &who);
    if (verdict != SERVER_MUST_ASK) {
        dispatch_or_refuse(k, r, verdict, who);
        return;
    }
    struct asked *j = mem_alloc(sizeof(*j));
    j->k = k;
    j->request = r;
    pool_run(answering, review_and_dispatch, j);
}

/* "0.0.0.0" means every address of both IP families, as in Kubernetes. */
static struct httpd *listen_on(struct httpd_options *options, const char *host, int port, struct error **err)
{
    cleanup_free char *address = address_join(host, port);
    if (strcmp(host, "0.0.0.0") == 0) {
        cleanup_free char *both = mem_printf("[::]:%d", port);
        options->address = both;
        struct httpd *h = httpd_start(options, NULL);
        if (h) /* else this machine has no IPv6 */
            return h;
    }
    options->address = address;
    struct httpd *h = httpd_start(options, err);
    if (!h)
        error_wrap(err, "serve on %s", address);
    return h;
}

static bool wants_body(struct httpd_request *r, void *userdata)
{
    (void)userdata;
    cleanup_free char *who = NULL;
    enum server_verdict verdict = server_auth_known(auth, r, &who);
    return verdict == SERVER_ALLOWED || verdict == SERVER_MUST_ASK;
}

static void route_read_only(struct httpd_request *r, void *kubelet)
{
    dispatch(kubelet, r, false);
}

static bool wants_no_body(struct httpd_request *r, void *userdata)
{
    (void)r, (void)userdata;
    return false;
}

static bool serve_read_only(struct kubelet *k, const struct server_options *o, struct error **err)
{
    struct httpd_options options = {
        .threads = 1,
        .max_body = 64 * 1024,
        .idle_timeout_seconds = 60,
        .wants_body = wants_no_body,
        .handler = route_read_only,
        .userdata = k,
    };
    return listen_on(&options, o->address, o->read_only_port, err) != NULL;
}

bool server_start_read_only(struct kubelet *k, const struct server_options *o, struct error **err)
{
    auth = server_auth_new(k, o->anonymous);
    answering = pool_new(ANSWERING_MAX);
    listing_sockets = pool_new(4);
    reading_node_logs = o->node_logs ? pool_new(ANSWERING_MAX) : NULL; /* a reader may pause */
    node_log_queries = o->node_log_queries;
    debugging_handlers = !o->no_debugging;
    configz = mem_strdup(o->configz);
    return !o->read_only_port || serve_read_only(k, o, err);
}

struct httpd *server_start(struct kubelet *k, const struct server_options *o, struct error **err)
{
    if (!server_start_read_only(k, o, err))
        return NULL;
    struct httpd_options options = {
        .cert_file = o->cert_file,
        .key_file = o->key_file,
        .client_ca_file = o->client_ca_file,
        .threads = 1,
        .max_body = 64 * 1024,
        .idle_timeout_seconds = 60,
        .wants_body = wants_body,
        .handler = route_request,
        .userdata = k,
    };
    return listen_on(&options, o->address, o->port, err);
}
