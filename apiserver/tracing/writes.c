/* Turns what the storage layer has written, and the refusals that requests were answered with, into
 * spans. The thread of a request only copies a few strings and takes references to the two objects.
 * One other thread compares the objects and encodes the spans, a batch at a time. */
#include "apiserver/tracing/writes.h"
#include "apiserver/admission/webhook_observer.h"
#include "apiserver/storage/observer.h"
#include "apiserver/tracing/changes.h"
#include "common/http/http_client.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/trace/span_export.h"
#include "common/trace/span_step.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum {
    BATCH_MS = 80,
    DETAILED_BATCH_MAX = 100, /* the writes of a larger batch are reported without their changes */
    CHUNK_BYTES = 32768,
    STRING_MAX = 256,
    MESSAGE_MAX = 500,
    WEBHOOKS_MAX = 16,
    POST_TIMEOUT_MS = 3000, /* traces may be lost */
};

struct webhook_call {
    char name[128];
    int64_t started_us, ended_us; /* monotonic */
    bool allowed;
};

struct webhook_calls {
    struct webhook_call *items;
    size_t count;
};

struct record {
    struct record *next;
    struct stored *old, *object;
    uint64_t revision;                              /* 0: refused */
    int64_t started_us, store_started_us, ended_us; /* monotonic */
    struct span_object about;
    const char *verb, *subresource, *user, *agent, *traceparent, *failure;
    bool confidential;
    struct webhook_calls webhooks;
    char text[];
};

static _Thread_local struct {
    const struct api_request *req;
    const char *traceparent;
    uint64_t revision; /* the last that it wrote */
    struct webhook_calls webhooks;
} request;

static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    pthread_t thread;
    struct record *first, **end;
    atomic_size_t offered; /* writes since this batch began, with those that were dropped */
    bool running;
    struct http_client *http;
} queue = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

/* --- on the writer's thread --- */

static bool is_secret(const struct resource *r)
{
    return !*r->group && same_text(r->plural, "secrets");
}

static bool is_recorded(const struct resource *r)
{
    return !(same_text(r->plural, "events") &&
             (!*r->group || same_text(r->group, "events.k8s.io"))) &&
           !same_text(r->group, "coordination.k8s.io");
}

static void free_record(struct record *r)
{
    stored_unref(r->old);
    stored_unref(r->object);
    free(r->webhooks.items);
    free(r);
}

/* Queues a copy of the record and of its strings. */
static void enqueue(const struct record *draft)
{
    struct record local = *draft;
    const char **strings[] = {&local.about.group, &local.about.resource, &local.about.kind,
                              &local.about.ns,    &local.about.name,     &local.subresource,
                              &local.verb,        &local.user,           &local.agent,
                              &local.traceparent, &local.failure};
    size_t lengths[ARRAY_LEN(strings)], total = 0;
    for (size_t i = 0; i < ARRAY_LEN(strings); i++) {
        size_t max = strings[i] == &local.failure ? MESSAGE_MAX : STRING_MAX;
        lengths[i] = *strings[i] ? strnlen(*strings[i], max) : 0;
        total += lengths[i] + 1;
    }
    struct record *r = mem_alloc(sizeof *r + total);
    char *text = r->text;
    for (size_t i = 0; i < ARRAY_LEN(strings); text += lengths[i++] + 1)
        if (*strings[i])
            *strings[i] = memcpy(text, *strings[i], lengths[i]);
    local.ended_us = time_monotonic_us();
    *r = local;
    pthread_mutex_lock(&queue.lock);
    bool accepted = queue.running, is_first = accepted && !queue.first;
    if (accepted) {
        *queue.end = r;
        queue.end = &r->next;
    }
    pthread_mutex_unlock(&queue.lock);
    if (is_first)
        pthread_cond_signal(&queue.changed);
    if (!accepted)
        free_record(r);
}

static void describe_request(const struct api_request *req, struct record *r)
{
    const char *verb = req->info.verb;
    if (same_text(verb, "patch")) {
        const char *type = httpd_header(req->http, "Content-Type");
        verb = type && text_after(type, "application/apply-patch") ? "apply" : verb;
    }
    r->verb = same_text(verb, "deletecollection") ? "delete" : verb;
    r->subresource = req->info.subresource;
    r->user = req->user.name;
    r->agent = httpd_header(req->http, "User-Agent");
    r->started_us = req->started_us;
    r->webhooks = request.webhooks;
    request.webhooks = (struct webhook_calls){0};
}

static void observe_webhook(const char *name, int64_t started_us, bool allowed)
{
    struct webhook_calls *calls = &request.webhooks;
    if (!request.req || calls->count == WEBHOOKS_MAX)
        return;
    ARRAY_GROW(calls->items, calls->count);
    struct webhook_call *call = &calls->items[calls->count++];
    *call = (struct webhook_call){
        .started_us = started_us, .ended_us = time_monotonic_us(), .allowed = allowed};
    snprintf(call->name, sizeof call->name, "%s", name);
}

static struct span_object object_of_kind(const struct resource *r)
{
    return (struct span_object){.group = r->group, .resource = r->plural, .kind = r->kind};
}

static void observe_write(const struct storage_write *w)
{
    request.revision = w->revision;
    if (!is_recorded(w->resource))
        return;
    queue.offered++;
    if (!span_export_admit())
        return;
    struct record r = {.old = w->old ? stored_ref(w->old) : NULL,
                       .object = w->object ? stored_ref(w->object) : NULL,
                       .revision = w->revision,
                       .started_us = w->store_started_us,
                       .store_started_us = w->store_started_us,
                       .about = object_of_kind(w->resource),
                       .verb = w->object ? "update" : "delete",
                       .user = "system:apiserver",
                       .traceparent = request.traceparent,
                       .confidential = w->encrypted || is_secret(w->resource)};
    /* A request's side effects, such as the usage of a quota, are the server's own writes. */
    const struct api_request *req = request.req;
    if (req && req->http && same_text(req->info.resource, w->resource->plural))
        describe_request(req, &r);
    if (!w->old)
        r.verb = "create";
    enqueue(&r);
}

void write_spans_set_request(const struct api_request *req)
{
    if (!storage_observer)
        return;
    request.req = req;
    request.traceparent = req ? httpd_header(req->http, "Traceparent") : NULL;
    request.revision = 0;
    free(request.webhooks.items);
    request.webhooks = (struct webhook_calls){0};
}

static bool asks_to_store(const struct api_request *req)
{
    return !one_of(req->info.verb, "get,list") && !api_is_long_running(req) &&
           !api_is_opaque(req) && resource_stored(req->resource)->storage_prefix &&
           !same_text(req->info.subresource, "token") && !httpd_query(req->http, "dryRun");
}

static void observe_refusal(const struct api_request *req, const cJSON *status)
{
    const char *reason = json_str_or(status, "reason", "Failure");
    /* Controllers work from caches that lag behind, so for them these are routine. */
    if (request.traceparent && one_of(reason, "Conflict,NotFound,AlreadyExists"))
        return;
    if (!span_export_admit())
        return;
    /* Validation, patches and webhooks may quote the object in their messages. */
    struct record r = {.about = object_of_kind(req->resource),
                       .traceparent = request.traceparent,
                       .failure = json_str_or(status, "message", reason)};
    if (is_secret(req->resource))
        r.failure = one_of(reason, "Invalid,Forbidden,Conflict,AlreadyExists,NotFound,BadRequest")
                        ? reason
                        : "Failure";
    r.about.ns = req->resource->namespaced ? req->info.ns : NULL;
    r.about.name = req->info.name;
    if (!*r.about.name && !same_text(reason, "NotFound") && !is_secret(req->resource))
        r.about.name = json_str(status, "details.name");
    describe_request(req, &r);
    enqueue(&r);
}

void write_spans_note_body(const struct api_request *req, const char *text, size_t len)
{
    static const char beginning[] = "{\"kind\":\"Status\",";
    if (req != request.req || len < sizeof beginning ||
        memcmp(text, beginning, sizeof beginning - 1) != 0 || !is_recorded(req->resource) ||
        !asks_to_store(req))
        return;
    cleanup_json cJSON *status = json_parse(text, len, NULL);
    if (json_int(status, "code", 0) >= 400)
        observe_refusal(req, status);
}

void write_spans_note_answer(const struct api_request *req)
{
    if (req != request.req)
        return;
    if (request.traceparent)
        httpd_add_header(req->http, REVISION_HEADER, log_int((long long)request.revision));
    write_spans_set_request(NULL); /* the header's text goes with the answer */
}

/* --- on the encoder's thread --- */

struct encoder {
    struct span span;
    struct buf spans, changes;
    size_t count; /* of spans */
    int64_t to_wall_clock_us;
    bool detailed;
};

static struct json_slice text_of(const struct stored *s)
{
    return s ? (struct json_slice){s->json, s->json + s->len} : (struct json_slice){0};
}

static void set_slice(struct span *span, const char *key, struct json_slice value)
{
    char text[STRING_MAX];
    if (!value.at)
        return;
    value = json_slice_string(&value);
    size_t len = (size_t)(value.end - value.at);
    if (!len || len >= sizeof text)
        return;
    memcpy(text, value.at, len);
    text[len] = '\0';
    span_set_string(span, key, text);
}

static void set_owner(struct span *span, const struct stored *s)
{
    if (!strstr(s->json, "\"ownerReferences\":"))
        return;
    struct json_slice owner,
        owners = json_slice_member(json_slice_member(text_of(s), "metadata"), "ownerReferences");
    while (owners.at && json_next_item(&owners, &owner)) {
        struct json_slice controller = json_slice_member(owner, "controller");
        if (controller.at && json_slice_is(&controller, "true"))
            set_slice(span, "k8s.object.owner.uid", json_slice_member(owner, "uid"));
    }
}

static bool is_core(const struct record *r, const char *resource)
{
    return !*r->about.group && same_text(r->about.resource, resource);
}

/* False for a Node's heartbeat, which changes nothing but times. */
static bool set_changes(struct encoder *e, const struct record *r)
{
    bool may_be_heartbeat = r->old && is_core(r, "nodes");
    if (!e->detailed && !may_be_heartbeat) {
        span_set_bool(&e->span, "skiff.changes.omitted", true);
        return true;
    }
    buf_clear(&e->changes);
    if (!changes_describe(text_of(r->old), text_of(r->object),
                          r->confidential ? CHANGES_PATHS_ONLY : CHANGES_WITH_VALUES, &e->changes))
        span_set_bool(&e->span, "skiff.changes.truncated", true);
    bool any = e->changes.len > strlen("[]");
    if (any)
        span_set_string(&e->span, "skiff.changes", e->changes.data);
    return any || !may_be_heartbeat;
}

/* They are phases of the write whose span has just been built. */
static void encode_webhooks(struct encoder *e, const struct record *r)
{
    for (size_t i = 0; i < r->webhooks.count; i++) {
        const struct webhook_call *call = &r->webhooks.items[i];
        struct span phase = {.context = span_context_new(&e->span.context),
                             .parent = &e->span.context,
                             .name = "webhook",
                             .failed = !call->allowed,
                             .failure = "the webhook denied the request or did not answer",
                             .start_us = call->started_us + e->to_wall_clock_us,
                             .end_us = call->ended_us + e->to_wall_clock_us};
        span_set_object(&phase, &r->about);
        span_set_string(&phase, "skiff.summary", call->name);
        span_encode(&phase, &e->spans);
        buf_free(&phase.attributes);
        e->count++;
    }
}

static void encode_record(struct encoder *e, struct record *r)
{
    struct span *span = &e->span;
    const struct stored *s = r->object ? r->object : r->old;
    buf_clear(&span->attributes);
    if (r->object && !set_changes(e, r))
        return;
    if (s) {
        r->about.ns = s->ns;
        r->about.name = s->name;
        r->about.uid = s->uid;
        span_set_int(span, "skiff.revision", (int64_t)r->revision);
        span_set_int(span, "skiff.store.duration_us", r->ended_us - r->store_started_us);
        set_owner(span, s);
    }
    if (s && !r->object)
        span_set_bool(span, "skiff.removed", true);
    if (s && is_core(r, "pods") && strstr(s->json, "\"nodeName\":"))
        set_slice(span, "k8s.node.name",
                  json_slice_member(json_slice_member(text_of(s), "spec"), "nodeName"));
    span_set_object(span, &r->about);
    span_set_string(span, "skiff.verb", r->verb);
    span_set_string(span, "skiff.subresource", r->subresource);
    span_set_string(span, "user.name", r->user);
    span_set_string(span, "user_agent.original", r->agent);
    struct span_context step;
    if (r->traceparent && traceparent_parse(r->traceparent, &step))
        span_add_link(span, &step);
    span->context = s ? span_context_of_revision(r->revision) : span_context_new(NULL);
    span->failed = !s;
    span->failure = r->failure;
    span->start_us = r->started_us + e->to_wall_clock_us;
    span->end_us = r->ended_us + e->to_wall_clock_us;
    span_encode(span, &e->spans);
    e->count++;
    encode_webhooks(e, r);
}

static void encode_batch(struct record *first, size_t offered)
{
    struct encoder e = {.span = {.name = "write", .is_server = true},
                        .to_wall_clock_us = time_now_micros() - time_monotonic_us(),
                        .detailed = offered <= DETAILED_BATCH_MAX};
    for (struct record *r = first, *next; r; r = next) {
        next = r->next;
        encode_record(&e, r);
        free_record(r);
        if (e.count && (!next || e.spans.len > CHUNK_BYTES)) {
            span_export_add(&e.spans, e.count);
            buf_clear(&e.spans);
            e.count = 0;
        }
    }
    span_export_flush();
    buf_free(&e.span.attributes);
    buf_free(&e.spans);
    buf_free(&e.changes);
}

static void *run_encoder(void *unused)
{
    (void)unused;
    pthread_mutex_lock(&queue.lock);
    while (queue.running || queue.first) {
        while (queue.running && !queue.first)
            pthread_cond_wait(&queue.changed, &queue.lock);
        queue.offered = 0;
        int64_t due_ms = time_monotonic_ms() + BATCH_MS;
        while (queue.running && thread_cond_wait_until(&queue.changed, &queue.lock, due_ms))
            continue;
        struct record *first = queue.first;
        size_t offered = queue.offered;
        queue.first = NULL;
        queue.end = &queue.first;
        pthread_mutex_unlock(&queue.lock);
        encode_batch(first, offered);
        pthread_mutex_lock(&queue.lock);
    }
    pthread_mutex_unlock(&queue.lock);
    return NULL;
}

/* --- start and stop --- */

static bool post_to_flow(void *socket_path, const struct buf *body, int stop_fd, struct error **err)
{
    const struct http_request q = {.method = "POST",
                                   .url = "http://flow/flow/v1/traces",
                                   .unix_socket = socket_path,
                                   .headers = "Content-Type: application/x-protobuf\r\n",
                                   .body = body->data,
                                   .body_len = body->len,
                                   .timeout_ms = POST_TIMEOUT_MS,
                                   .wake_fd = stop_fd};
    cleanup_http_response struct http_response answer = {0};
    if (!http_exchange(queue.http, &q, &answer, err))
        return false;
    if (answer.status >= 300)
        error_set(err, answer.status, "", "the collector responded with the status code %d",
                  answer.status);
    return answer.status < 300;
}

void write_spans_start(const char *flow_socket)
{
    bool has_flow = flow_socket && *flow_socket;
    queue.http = has_flow ? http_client_new(NULL, 1, 30000) : NULL;
    span_export_start(&(struct span_export_options){.service = "apiserver",
                                                    .post_to_flow = has_flow ? post_to_flow : NULL,
                                                    .flow_target = (void *)flow_socket});
    if (!spans_enabled())
        return;
    queue.end = &queue.first;
    queue.running = true;
    if (!thread_start(&queue.thread, run_encoder, NULL)) {
        log_warn("Cannot start the thread that reports writes");
        return;
    }
    pthread_setname_np(queue.thread, "spans");
    storage_observer = observe_write;
    webhook_observer = observe_webhook;
}

void write_spans_stop(void)
{
    if (!storage_observer)
        return;
    pthread_mutex_lock(&queue.lock);
    queue.running = false;
    pthread_cond_signal(&queue.changed);
    pthread_mutex_unlock(&queue.lock);
    pthread_join(queue.thread, NULL);
    span_export_stop();
}
