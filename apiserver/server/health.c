/* What the server tells about itself: /healthz, /livez, /readyz, /version, /metrics,
 * /debug/api_priority_and_fairness and the index at /. Requests are counted for the metrics here
 * too. Of the health checks only those of etcd, KMS and the caches can fail; they are answered in
 * a callback, once the store has been asked. */
#include <string.h>

#include "apiserver/aggregator/aggregator.h"
#include "apiserver/encryption/encryption.h"
#include "apiserver/server/server.h"
#include "apiserver/storage/deferred.h"
#include "common/base/architecture.h"
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/program/features.h"
#include "common/program/zpages.h"

static struct metric *requests, *durations, *objects, *revision, *watchers, *under_way;
static struct metric *sli_durations, *terminations, *certificate_lives;
static atomic_int under_way_now[MUTATING + 1];

int health_under_way(int counted, int change)
{
    return change +
           atomic_fetch_add_explicit(&under_way_now[counted], change, memory_order_relaxed);
}

void health_init(void)
{
    if (requests)
        return;
    requests = metric_new(METRIC_COUNTER, "apiserver_request_total",
                          "Counter of apiserver requests broken out for each verb, group, version, "
                          "resource, scope and code.",
                          "verb,group,version,resource,subresource,scope,component,code", NULL);
    /* kubernetes-mixin's burn rates add errors to slow requests, and have no value unless there is
     * a series of errors for reads and one for writes. */
    metric_add(requests, "GET\037\037\037\037\037\037apiserver\037500", 0);
    metric_add(requests, "POST\037\037\037\037\037\037apiserver\037500", 0);
    static const double buckets[] = {0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1,  1.25, 1.5, 2,
                                     3,     4,     5,    6,   8,   10,  15,  20,  30, 45,   60,  0};
    durations = metric_new(METRIC_HISTOGRAM, "apiserver_request_duration_seconds",
                           "Response latency distribution in seconds for each verb, group, "
                           "version, resource and scope.",
                           "verb,group,version,resource,subresource,scope,component", buckets);
    sli_durations = metric_new(METRIC_HISTOGRAM, "apiserver_request_sli_duration_seconds",
                               "Response latency without the time spent in flow control's queues "
                               "and waiting for webhooks.",
                               "verb,group,version,resource,subresource,scope,component", buckets);
    terminations = metric_new(METRIC_COUNTER, "apiserver_request_terminations_total",
                              "Requests that the server ended to protect itself.",
                              "verb,group,version,resource,subresource,scope,component,code", NULL);
    static const double lives[] = {1800,   3600,   7200,    21600,   43200,    86400,    172800,
                                   345600, 604800, 2592000, 7776000, 15552000, 31104000, 0};
    certificate_lives =
        metric_new(METRIC_HISTOGRAM, "apiserver_client_certificate_expiration_seconds",
                   "Remaining lifetime of the certificates that authenticate requests.", "", lives);
    metrics_add_build_info();
    objects = metric_new(METRIC_GAUGE, "apiserver_storage_objects",
                         "Number of stored objects at the time of last check split by kind.",
                         "resource", NULL);
    watchers = metric_new(METRIC_GAUGE, "apiserver_longrunning_requests", "Watches that run now.",
                          "verb,resource", NULL);
    under_way =
        metric_new(METRIC_GAUGE, "apiserver_current_inflight_requests",
                   "Requests that are under way, watches and streams apart.", "request_kind", NULL);
    revision = metric_new(METRIC_GAUGE, "apiserver_watch_cache_resource_version",
                          "Revision of the store that the watch cache has reached.", "", NULL);
}

static const char *metric_verb(const struct request_info *i)
{
    static const char *const verbs[][2] = {
        {"get", "GET"},    {"list", "LIST"},   {"watch", "WATCH"},   {"create", "POST"},
        {"update", "PUT"}, {"patch", "PATCH"}, {"delete", "DELETE"}, {"deletecollection", "DELETE"},
        {"post", "POST"}};
    for (size_t k = 0; k < ARRAY_LEN(verbs); k++)
        if (!strcmp(verbs[k][0], i->verb))
            return verbs[k][1];
    return "other";
}

void health_count(const struct server_request *q)
{
    const struct api_request *req = &q->pub;
    const struct request_info *i = &req->info;
    const struct resource *r = req->resource; /* only names that we know become labels */
    const char *scope = !r ? "" : *i->name ? "resource" : *i->ns ? "namespace" : "cluster";
    const char *const values[] = {metric_verb(i),
                                  r ? r->group : "",
                                  r ? r->version : "",
                                  r ? r->plural : "",
                                  r && req->subresource ? req->subresource->name : "",
                                  scope,
                                  "apiserver"};
    cleanup_buf struct buf labels = {0};
    buf_reserve(&labels, 127);
    for (size_t k = 0; k < ARRAY_LEN(values); k++) {
        if (k)
            buf_addc(&labels, '\x1f');
        buf_adds(&labels, values[k]);
    }
    if (req->http && httpd_client_cn(req->http))
        metric_observe(certificate_lives, "",
                       (double)(httpd_client_cert_expiry(req->http) - time_now_seconds()));
    if (strcmp(i->verb, "watch") != 0) {
        int64_t us = time_monotonic_us() - req->started_us;
        metric_observe(durations, labels.data, (double)us / 1e6);
        if (!request_is_stream(i))
            metric_observe(sli_durations, labels.data,
                           (double)(us - q->queued_us - workers_outside_us(q)) / 1e6);
    }
    buf_addc(&labels, '\x1f');
    buf_add_uint(&labels, (unsigned)req->status);
    metric_add(requests, labels.data, 1);
    if (q->terminated)
        metric_add(terminations, labels.data, 1);
}

static void reply_plain(struct server_request *q, int status, const char *text)
{
    const char *type = "text/plain; charset=utf-8";
    httpd_add_header(q->pub.http, "X-Content-Type-Options", "nosniff");
    httpd_reply(api_answered(&q->pub, status), status, type, text, strlen(text));
    request_done(q);
}

/* What is looked at, under which paths. Those that ask nobody hold by themselves: requests are
 * answered only when the start-up is through. */
enum { LIVE = 1, READY = 2, ASKS_STORE = 4, HEALTHZ = 8, ASKS_KMS = 16, ASKS_CACHES = 32 };
static const struct {
    const char *name;
    unsigned where;
} checks[] = {
    {"ping", LIVE | READY},
    {"log", LIVE | READY},
    {"etcd", LIVE | READY | ASKS_STORE},
    {"etcd-readiness", READY | ASKS_STORE},
    {"kms-providers", READY | HEALTHZ | ASKS_KMS},
    {"informer-sync", READY | ASKS_CACHES},
    {"poststarthook/start-system-namespaces-controller", LIVE | READY},
    {"poststarthook/rbac/bootstrap-roles", LIVE | READY},
    {"poststarthook/scheduling/bootstrap-system-priority-classes", LIVE | READY},
    {"poststarthook/crd-informer-synced", LIVE | READY},
    {"poststarthook/bootstrap-controller", LIVE | READY},
};

static bool is_check_offered(size_t i, unsigned where)
{
    return (checks[i].where & where) &&
           (!(checks[i].where & ASKS_KMS) || encryption_kms_health() != KMS_UNUSED);
}

static bool has_check_failed(const struct server_request *q, size_t i, const struct error *store)
{
    return (store && (checks[i].where & ASKS_STORE)) ||
           ((checks[i].where & ASKS_CACHES) && storage_load_is_failing(q->pub.storage)) ||
           ((checks[i].where & ASKS_KMS) && encryption_kms_health() == KMS_FAILING);
}

static bool excluded(struct server_request *q, const char *name)
{
    const char *list[16];
    size_t n = httpd_query_all(q->pub.http, "exclude", list, ARRAY_LEN(list));
    for (size_t i = 0; i < n && i < ARRAY_LEN(list); i++)
        if (!strcmp(list[i], name))
            return true;
    return false;
}

static const char *endpoint_of(const struct request_info *i, const char **check, unsigned *where)
{
    *check = i->rest + (*i->rest == '/');
    *where = text_after(i->path, "/livez") ? LIVE : text_after(i->path, "/readyz") ? READY : LIVE | HEALTHZ;
    return *where == LIVE ? "livez" : *where == READY ? "readyz" : "healthz";
}

static bool is_check_selected(struct server_request *q, size_t i, const char *only, unsigned where)
{
    return (checks[i].where & where) && (!*only || !strcmp(checks[i].name, only)) &&
           !excluded(q, checks[i].name);
}

static void reply_checks(struct server_request *q, const struct error *store)
{
    const char *only;
    unsigned where;
    const char *endpoint = endpoint_of(&q->pub.info, &only, &where);
    cleanup_buf struct buf b = {0};
    bool failed = false;
    for (size_t i = 0; i < ARRAY_LEN(checks); i++) {
        if (!is_check_offered(i, where) || (*only && strcmp(checks[i].name, only) != 0))
            continue;
        bool bad = has_check_failed(q, i, store);
        if (excluded(q, checks[i].name)) {
            buf_printf(&b, "[+]%s excluded: ok\n", checks[i].name);
            continue;
        }
        failed |= bad;
        buf_printf(&b, bad ? "[-]%s failed: reason withheld\n" : "[+]%s ok\n", checks[i].name);
    }
    if (!failed && (!httpd_query(q->pub.http, "verbose") || *only)) {
        reply_plain(q, 200, "ok");
        return;
    }
    buf_printf(&b, "%s check %s\n", endpoint, failed ? "failed" : "passed");
    reply_plain(q, failed ? 500 : 200, buf_str(&b));
}

static void on_store_checked(void *userdata, const struct error *err)
{
    reply_checks(userdata, err);
}

void health_serve_version(struct server_request *q)
{
    /* Build metadata, not a pre-release: charts ask for ">= 1.2x". */
    char *text = mem_printf(
        "{\"major\":\"1\",\"minor\":\"%d\",\"emulationMajor\":\"1\",\"emulationMinor\":\"%d\","
        "\"minCompatibilityMajor\":\"1\",\"minCompatibilityMinor\":\"%d\",\"gitVersion\":\"%s+%s\","
        "\"gitCommit\":\"\",\"gitTreeState\":\"clean\",\"buildDate\":\"1970-01-01T00:00:00Z\","
        "\"goVersion\":\"\",\"compiler\":\"gcc\",\"platform\":\"linux/" ARCHITECTURE "\"}",
        emulated_minor(), emulated_minor(), emulated_minor() - 1, emulated_version(),
        strchr(SKIFF_VERSION, '-') + 1);
    reply_text(&q->pub, 200, text, strlen(text));
    request_done(q);
}

void health_serve_metrics(struct server_request *q)
{
    cleanup_resource_list const struct resource_list *all = resource_all();
    for (size_t i = 0; i < all->count; i++) {
        const struct resource *r = all->items[i];
        struct cache *c = r->stored_as ? NULL : storage_cache(q->pub.storage, r);
        if (!c)
            continue;
        cleanup_buf struct buf name = {0};
        api_resource_text(r, &name);
        metric_set(objects, name.data, (double)cache_count(c, NULL));
        cleanup_free char *labels = mem_printf("WATCH\x1f%s", r->plural);
        metric_set(watchers, labels, (double)cache_watcher_count(c));
    }
    metric_set(under_way, "readOnly", atomic_load(&under_way_now[READ_ONLY]));
    metric_set(under_way, "mutating", atomic_load(&under_way_now[MUTATING]));
    metric_set(revision, "", (double)storage_revision(q->pub.storage));
    flowcontrol_publish_metrics();
    struct buf b = {0};
    metrics_render(&b);
    aggregator_write_metrics(q->pub.storage, &b);
    encryption_write_metrics(&b);
    size_t len = b.len;
    httpd_reply_take(api_answered(&q->pub, 200), 200, "text/plain; version=0.0.4; charset=utf-8",
                     buf_take(&b), len);
    request_done(q);
}

/* "/": all paths that lead somewhere. */
void health_serve_index(struct server_request *q)
{
    static const char *const fixed[] = {"/.well-known/openid-configuration",
                                        "/api",
                                        "/api/v1",
                                        "/apis",
                                        "/flagz",
                                        "/healthz",
                                        "/livez",
                                        "/metrics",
                                        "/metrics/slis",
                                        "/openapi/v2",
                                        "/openapi/v3",
                                        "/openid/v1/jwks",
                                        "/readyz",
                                        "/statusz",
                                        "/version"};
    cleanup_resource_list const struct resource_list *all = resource_all();
    size_t n = 0;
    char **paths = mem_alloc((ARRAY_LEN(fixed) + 2 * all->count) * sizeof *paths);
    for (size_t i = 0; i < ARRAY_LEN(fixed); i++)
        if (!one_of(fixed[i], "/flagz,/statusz") || zpages_has(fixed[i]))
            paths[n++] = mem_strdup(fixed[i]);
    for (size_t i = 0; i < all->count; i++)
        if (*all->items[i]->group) {
            paths[n++] = mem_printf("/apis/%s", all->items[i]->group);
            paths[n++] = mem_printf("/apis/%s/%s", all->items[i]->group, all->items[i]->version);
        }
    array_sort(paths, n, sizeof *paths, text_compare);
    cleanup_json cJSON *index = cJSON_CreateObject();
    cJSON *list = cJSON_AddArrayToObject(index, "paths");
    for (size_t i = 0; i < n; i++)
        if (!i || strcmp(paths[i], paths[i - 1]) != 0)
            cJSON_AddItemToArray(list, cJSON_CreateString(paths[i]));
    for (size_t i = 0; i < n; i++)
        free(paths[i]);
    free(paths);
    char *text = json_text(index);
    reply_text(&q->pub, 200, text, strlen(text));
    request_done(q);
}

/* What the health checks say, as numbers. */
static void reply_slis(void *userdata, const struct error *store)
{
    struct server_request *q = userdata;
    struct buf b = {0};
    buf_adds(&b, "# HELP kubernetes_healthcheck [STABLE] This metric records the result of a single "
                 "healthcheck.\n# TYPE kubernetes_healthcheck gauge\n");
    for (size_t i = 0; i < ARRAY_LEN(checks); i++) {
        int good = !has_check_failed(q, i, store);
        if (checks[i].where & LIVE)
            buf_printf(&b, "kubernetes_healthcheck{name=\"%s\",type=\"livez\"} %d\n", checks[i].name,
                       good);
        if (is_check_offered(i, READY))
            buf_printf(&b, "kubernetes_healthcheck{name=\"%s\",type=\"readyz\"} %d\n", checks[i].name,
                       good);
    }
    size_t len = b.len;
    httpd_reply_take(api_answered(&q->pub, 200), 200, "text/plain; version=0.0.4; charset=utf-8",
                     buf_take(&b), len);
    request_done(q);
}

/* Asks the store only if the answer depends on it. */
void health_serve_checks(struct server_request *q)
{
    const char *only;
    unsigned where;
    endpoint_of(&q->pub.info, &only, &where);
    bool known = !*only, asks = false;
    for (size_t i = 0; i < ARRAY_LEN(checks); i++) {
        known |= is_check_offered(i, where) && !strcmp(checks[i].name, only);
        asks |= is_check_selected(q, i, only, where) && (checks[i].where & ASKS_STORE);
    }
    if (!known) {
        reply_plain(q, 404, "404 page not found\n");
    } else if (asks) {
        storage_consistent(q->pub.storage, on_store_checked, q);
    } else {
        reply_checks(q, NULL);
    }
}

void health_serve_flow_dump(struct server_request *q)
{
    cleanup_buf struct buf table = {0};
    if (q->server->flow_control &&
        flowcontrol_dump(q->pub.info.rest + 1, httpd_query(q->pub.http, "includeRequestDetails"), &table))
        reply_plain(q, 200, table.data);
    else
        reply_unknown_path_done(q);
}

void health_serve_zpage(struct server_request *q)
{
    if (!zpages_has(q->pub.info.path)) {
        reply_unknown_path_done(q);
        return;
    }
    struct zpage page = zpage_render(q->pub.info.path, httpd_header(q->pub.http, "Accept"));
    zpage_reply(&page, api_answered(&q->pub, page.status));
    request_done(q);
}

void health_serve_slis(struct server_request *q)
{
    storage_consistent(q->pub.storage, reply_slis, q);
}
