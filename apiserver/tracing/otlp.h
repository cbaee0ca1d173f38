/* Spans as OTLP's protobuf, and their context as W3C Trace Context has it. */
#pragma once
#include "common/buf.h"

struct span_context {
    unsigned char trace_id[16], span_id[8];
    bool sampled;
};
enum { TRACEPARENT_LENGTH = 55 };
bool traceparent_parse(const char *text, struct span_context *out);
void traceparent_print(const struct span_context *c, char out[TRACEPARENT_LENGTH + 1]);

struct span {
    struct span_context context;
    const struct span_context *parent; /* NULL: none */
    const char *name;
    bool is_server, failed;
    int64_t start_us, end_us; /* since 1970 */
    struct buf attributes;    /* encoded; the owner frees it */
};
/* Sets nothing when the value is NULL or empty. */
void span_set_string(struct span *s, const char *key, const char *value);
void span_set_int(struct span *s, const char *key, int64_t value);
/* Appends it in a form that may be joined with others for otlp_export_request. */
void span_encode(const struct span *s, struct buf *out);
/* Appends an ExportTraceServiceRequest in gRPC's frame. */
void otlp_export_request(const char *service, const char *instance, const struct buf *spans,
                         struct buf *out);
