/* Which requests are traced, and what their spans say.
 *
 * A request has one server span, and below it one span for each step of the pipeline, end to end. A
 * client's traceparent counts only if the client is privileged, as in Kubernetes: else anybody
 * could fill the collector. */
#include "apiserver/tracing/tracing.h"
#include <arpa/inet.h>
#include <limits.h>
#include "apiserver/auth/auth.h"
#include "apiserver/config/config_file.h"
#include "apiserver/object/random.h"
#include "apiserver/outbound/batcher.h"
#include "apiserver/outbound/outbound.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/trace/otlp.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

/* The time-out is OpenTelemetry's default for an export. */
enum { MILLION = 1000000, TIMEOUT_MS = 10000, ANSWER_MAX = 65536 };

struct trace {
    struct span_context client;
    struct span request, step;
    const char *method;
    int64_t to_wall_clock_us;
    struct buf ended; /* the steps so far, encoded */
    char header[TRACEPARENT_LENGTH + 1];
};

/* Constant after tracing_start. */
static struct {
    struct batcher *batcher; /* NULL: no tracing */
    int64_t per_million;
    char *url;
    char host[HOST_NAME_MAX + 1];
} tracing;

static bool export_spans(void *url, const struct buf *spans, struct error **err)
{
    enum { GRPC_PREFIX = 5 }; /* "not compressed", and the length */
    cleanup_buf struct buf resource = {0}, body = {0};
    otlp_resource_string(&resource, "service.name", "apiserver");
    otlp_resource_string(&resource, "service.instance.id", tracing.host);
    buf_add(&body, (char[GRPC_PREFIX]){0}, GRPC_PREFIX);
    otlp_export_request(&resource, spans, &body);
    uint32_t length = htonl((uint32_t)(body.len - GRPC_PREFIX));
    memcpy(body.data + 1, &length, sizeof length);
    struct outbound_call call = {.method = "POST",
                                 .url = url,
                                 .grpc = true,
                                 .body = body.data,
                                 .body_len = body.len,
                                 .timeout_ms = TIMEOUT_MS,
                                 .answer_max = ANSWER_MAX};
    outbound_exchange(&call, 1);
    bool ok = outbound_succeeded(&call, err); /* a gRPC call that fails has no message */
    outbound_call_clear(&call);
    return ok;
}

static bool read_config(const char *file, struct error **err)
{
    static const struct config_format format = {
        CONFIG_API_VERSIONS, "TracingConfiguration",
        "{endpoint: string, samplingRatePerMillion: integer}"};
    cleanup_free char *text = config_read_text(file, err);
    cleanup_json cJSON *config = text ? config_parse(&format, text, err) : NULL;
    if (!config)
        return false;
    cleanup_field_errors struct field_errors errors = {0};
    const char *endpoint = json_str_or(config, "endpoint", "localhost:4317");
    if (text_after(endpoint, "dns:///"))
        endpoint = text_after(endpoint, "dns:///");
    if (strchr(endpoint, '/') || !strchr(endpoint, ':'))
        field_invalid_str(&errors, PATH_ROOT("endpoint"), endpoint, "must be host:port");
    tracing.url = mem_printf("http://%s/opentelemetry.proto.collector.trace.v1.TraceService/Export",
                             endpoint);
    tracing.per_million = json_int(config, "samplingRatePerMillion", 0);
    if (tracing.per_million < 0 || tracing.per_million > MILLION)
        field_invalid_int(&errors, PATH_ROOT("samplingRatePerMillion"), tracing.per_million,
                          "must be between 0 and one million");
    return config_is_valid(&errors, err);
}

bool tracing_start(const char *config_file, struct error **err)
{
    if (!read_config(config_file, err)) {
        error_wrap(err, "invalid tracing configuration");
        return false;
    }
    gethostname(tracing.host, sizeof tracing.host - 1);
    const struct batcher_options batching = {.name = "the trace collector",
                                             .capacity = 2048,
                                             .max_items = 512,
                                             .max_bytes = 2 << 20,
                                             .max_wait_ms = 1000,
                                             .attempts = 3,
                                             .backoff_ms = 5000,
                                             .separator = "",
                                             .send = export_spans,
                                             .target = tracing.url};
    tracing.batcher = batcher_start(&batching, err);
    return tracing.batcher != NULL;
}

void tracing_stop(void)
{
    batcher_stop(tracing.batcher);
}

/* --- spans --- */

static void begin_step(struct trace *t, const char *name, int64_t start_us)
{
    t->step = (struct span){.context = span_context_new(&t->request.context),
                            .parent = &t->request.context,
                            .name = name,
                            .start_us = start_us};
    traceparent_print(&t->step.context, t->header);
}

/* Gives the time. */
static int64_t end_step(struct trace *t)
{
    t->step.end_us = time_monotonic_us() + t->to_wall_clock_us;
    span_encode(&t->step, &t->ended);
    return t->step.end_us;
}

struct trace *trace_begin(const struct api_request *req)
{
    if (!tracing.batcher)
        return NULL;
    struct span_context client = {0};
    const char *header = httpd_header(req->http, "Traceparent");
    bool continues = header &&
                     (api_user_in_group(&req->user, GROUP_MASTERS) ||
                      api_user_in_group(&req->user, "system:monitoring")) &&
                     traceparent_parse(header, &client);
    if (continues ? !client.sampled : (int64_t)(random_bits() % MILLION) >= tracing.per_million)
        return NULL;
    struct trace *t = mem_alloc(sizeof *t);
    struct span *s = &t->request;
    t->client = client;
    t->method = httpd_method(req->http); /* a literal */
    t->to_wall_clock_us = time_now_micros() - time_monotonic_us();
    *s = (struct span){.context = span_context_new(continues ? &client : NULL),
                       .parent = continues ? &t->client : NULL,
                       .is_server = true,
                       .start_us = req->started_us + t->to_wall_clock_us};
    span_set_string(s, "http.request.method", t->method);
    span_set_string(s, "url.scheme", "https");
    span_set_string(s, "url.path", req->info.path);
    span_set_string(s, "user_agent.original", httpd_header(req->http, "User-Agent"));
    span_set_string(s, "client", httpd_client_address(req->http));
    span_set_string(s, "audit-id", req->audit_id);
    begin_step(t, "authentication", s->start_us);
    return t;
}

void trace_step(struct trace *t, const char *name)
{
    if (t)
        begin_step(t, name, end_step(t));
}

const char *trace_parent_header(const struct trace *t)
{
    return t ? t->header : NULL;
}

/* "GET /api/v1/namespaces/{:namespace}/pods/{:name}/log"; the caller frees it. */
static char *span_name(const char *method, const struct request_info *i)
{
    if (!i->is_resource)
        return mem_strdup(method);
    return mem_printf("%s /%s%s%s/%s%s/%s%s%s%s", method, i->prefix, *i->group ? "/" : "", i->group,
                      i->version, *i->ns ? "/namespaces/{:namespace}" : "", i->resource,
                      *i->name ? "/{:name}" : "", *i->subresource ? "/" : "", i->subresource);
}

void trace_end(struct trace *t, const struct api_request *req)
{
    if (!t)
        return;
    cleanup_free char *name = span_name(t->method, &req->info);
    t->request.name = name;
    t->request.end_us = end_step(t);
    t->request.failed = req->status >= 500;
    span_set_int(&t->request, "http.response.status_code", req->status);
    span_encode(&t->request, &t->ended);
    batcher_add(tracing.batcher, &t->ended, NULL, NULL);
    buf_free(&t->request.attributes);
    buf_free(&t->ended);
    free(t);
}
