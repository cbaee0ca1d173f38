/* Events on their way to the backends: a log file, a webhook, or both.
 *
 * Each backend has a queue and a thread (outbound/batcher.h). In the blocking modes no thread
 * blocks: the backend sends at once whatever has gathered, and the request is continued by a
 * callback when its event is out. */
#include <stdatomic.h>
#include "apiserver/audit/audit_internal.h"
#include "apiserver/config/config_file.h"
#include "apiserver/outbound/batcher.h"
#include "apiserver/outbound/remote.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/program/validate_only.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

enum {
    BLOCKING_BATCH_MAX = 400,
    /* Both as in Kubernetes; the pauses back off. */
    WEBHOOK_TIMEOUT_MS = 30000,
    WEBHOOK_ATTEMPTS = 5,
    LOG_BATCH_BYTES = 1 << 18
};
enum { LOG, WEBHOOK, BACKENDS };

const struct audit_options audit_default_options = {
    .log_max_megabytes = 100,
    .log_max_days = 366,
    .log_max_backups = 100,
    .webhook_backoff_ms = 10000,
    .log = {.buffer_size = 10000,
            .max_size = 1,
            .max_batch_bytes = 10 << 20,
            .max_event_bytes = 100 << 10},
    .webhook = {.buffer_size = 10000,
                .max_size = 400,
                .max_wait_ms = 30000,
                .throttle = true,
                .throttle_burst = 15,
                .max_batch_bytes = 10 << 20,
                .max_event_bytes = 100 << 10},
};

struct backend {
    const char *name, *default_mode;
    void (*print)(const struct audit_record *r, struct buf *out);
    const char *event_end;
    struct batcher *batcher; /* NULL: not configured */
    bool blocking, strict;
    size_t max_event_bytes;
};

/* Constant after audit_start. */
static struct {
    cJSON *policy; /* NULL: no audit */
    struct backend backends[BACKENDS];
    struct audit_log *log;
    struct remote webhook;
    struct metric *events, *levels, *errors, *rejected;
} audit = {.backends = {
               [LOG] = {.name = "log",
                        .default_mode = "blocking",
                        .print = audit_print_json,
                        .event_end = "\n"},
               [WEBHOOK] = {.name = "webhook",
                            .default_mode = "batch",
                            .print = audit_print_json,
                            .event_end = ""},
           }};

/* --- start and stop --- */

static bool check_backend(const char *mode, const struct audit_backend_options *o, double qps,
                          struct error **err)
{
    if (!one_of(mode, "batch,blocking,blocking-strict"))
        error_setf(err, "invalid mode %s, allowed modes are \"batch,blocking,blocking-strict\"",
                   mode);
    else if (o->version && strcmp(o->version, AUDIT_API_VERSION) != 0)
        error_setf(err, "the version must be " AUDIT_API_VERSION);
    else if (o->buffer_size <= 0 || o->max_size <= 0 ||
             (o->throttle && !(qps > 0 && o->throttle_burst > 0)))
        error_setf(
            err,
            "the sizes of buffer and batch, and the throttle's qps and burst, must be positive");
    else if (o->max_event_bytes <= 0 || o->max_batch_bytes < o->max_event_bytes)
        error_setf(err, "the max event size must be positive and at most the max batch size");
    else
        return true;
    return false;
}

/* batching: says how to send; the rest is filled in. */
static bool start_backend(struct backend *b, const struct audit_backend_options *o,
                          struct batcher_options batching, struct error **err)
{
    const char *mode = o->mode ? o->mode : b->default_mode;
    double qps = o->throttle_qps ? strtod(o->throttle_qps, NULL) : 10;
    if (!check_backend(mode, o, qps, err)) {
        error_wrap(err, "--audit-%s-* flags", b->name);
        return false;
    }
    b->blocking = strcmp(mode, "batch") != 0;
    b->strict = !strcmp(mode, "blocking-strict");
    b->max_event_bytes = o->truncate ? (size_t)o->max_event_bytes : SIZE_MAX;
    batching.capacity = b->blocking ? 0 : o->buffer_size; /* a connection has one request */
    batching.max_items = b->blocking ? BLOCKING_BATCH_MAX : o->max_size;
    if (b->blocking) {
        batching.attempts = 1; /* every request would wait for the pauses */
    } else {
        batching.max_wait_ms = o->max_wait_ms;
        batching.per_second = o->throttle ? qps : 0;
        batching.burst = o->throttle_burst;
    }
    b->batcher = batcher_start(&batching, err);
    return b->batcher != NULL;
}

static bool start_log(const struct audit_options *o, struct error **err)
{
    if ((o->log_format && !one_of(o->log_format, "json,legacy")) || o->log_max_days < 0 ||
        o->log_max_backups < 0 || o->log_max_megabytes < 0) {
        error_setf(
            err,
            "--audit-log-format must be json or legacy, and --audit-log-max* can't be negative");
        return false;
    }
    if (o->log_format && !strcmp(o->log_format, "legacy"))
        audit.backends[LOG].print = audit_print_legacy;
    /* During a check, the running server has the file open. */
    if (!validate_only && !(audit.log = audit_log_open(o, err)))
        return false;
    struct batcher_options batching = {.name = "the audit log",
                                       .max_bytes = LOG_BATCH_BYTES,
                                       .separator = "",
                                       .send = audit_log_write,
                                       .target = audit.log};
    return start_backend(&audit.backends[LOG], &o->log, batching, err);
}

static bool post_events(void *webhook, const struct buf *events, struct error **err)
{
    cleanup_buf struct buf list = {0};
    buf_adds(&list, "{\"kind\":\"EventList\",\"apiVersion\":\"" AUDIT_API_VERSION
                    "\",\"metadata\":{},\"items\":[");
    buf_add(&list, events->data, events->len);
    buf_adds(&list, "]}");
    return remote_post(webhook, &list, WEBHOOK_TIMEOUT_MS, NULL, err);
}

static bool start_webhook(const struct audit_options *o, struct error **err)
{
    struct batcher_options batching = {.name = "the audit webhook",
                                       .max_bytes = o->webhook.max_batch_bytes,
                                       .attempts = WEBHOOK_ATTEMPTS,
                                       .backoff_ms = o->webhook_backoff_ms,
                                       .separator = ",",
                                       .send = post_events,
                                       .target = &audit.webhook};
    return remote_load(&audit.webhook, o->webhook_file, err) &&
           start_backend(&audit.backends[WEBHOOK], &o->webhook, batching, err);
}

bool audit_start(const struct audit_options *o, struct error **err)
{
    bool has_backend = o->log_path || o->webhook_file;
    cleanup_free char *text = o->policy_file ? config_read_text(o->policy_file, err) : NULL;
    cleanup_json cJSON *policy = text ? audit_policy_parse(text, err) : NULL;
    if (o->policy_file && !policy) {
        error_wrap(err, "loading audit policy file");
        return false;
    }
    if (!policy || !has_backend) {
        if (policy || has_backend)
            log_warn("Auditing is off: it needs --audit-policy-file and a log or a webhook");
        return true;
    }
    audit.policy = json_dup(policy);
    audit.events = metric_new(METRIC_COUNTER, "apiserver_audit_event_total",
                              "Audit events that were made.", "", NULL);
    audit.levels = metric_new(METRIC_COUNTER, "apiserver_audit_level_total",
                              "Requests by their audit level.", "level", NULL);
    audit.errors = metric_new(METRIC_COUNTER, "apiserver_audit_error_total",
                              "Audit events that a backend has lost.", "plugin", NULL);
    audit.rejected = metric_new(METRIC_COUNTER, "apiserver_audit_requests_rejected_total",
                                "Requests refused because they could not be audited.", "", NULL);
    return (!o->log_path || start_log(o, err)) && (!o->webhook_file || start_webhook(o, err));
}

void audit_flush(void)
{
    for (size_t i = 0; i < BACKENDS; i++)
        batcher_stop(audit.backends[i].batcher);
}

void audit_stop(void)
{
    audit_flush();
    audit_log_close(audit.log);
}

/* --- events --- */

/* An event that blocking backends still have. */
struct delivery {
    atomic_int pending;
    atomic_bool failed;
    enum audit_stage stage;
    audit_done_fn *done;
    void *userdata;
    struct receipt {
        struct delivery *delivery;
        struct backend *backend;
    } receipts[BACKENDS];
};

static void release_delivery(struct delivery *d)
{
    if (atomic_fetch_sub(&d->pending, 1) > 1)
        return;
    if (d->failed && d->stage == AUDIT_REQUEST_RECEIVED)
        metric_add(audit.rejected, "", 1);
    if (d->done)
        d->done(d->userdata, !d->failed);
    free(d);
}

static void count_if_lost(void *backend, bool sent)
{
    if (!sent)
        metric_add(audit.errors, ((struct backend *)backend)->name, 1);
}

static void settle_receipt(void *receipt, bool sent)
{
    struct receipt *r = receipt;
    count_if_lost(r->backend, sent);
    if (!sent && r->backend->strict)
        r->delivery->failed = true;
    release_delivery(r->delivery);
}

static void queue_event(const struct audit_record *r, struct receipt *receipt)
{
    struct backend *b = receipt->backend;
    cleanup_buf struct buf text = {0};
    b->print(r, &text);
    if (text.len > b->max_event_bytes) {
        buf_clear(&text);
        audit_print_truncated(r, &text);
    }
    bool fits = text.len <= b->max_event_bytes;
    buf_adds(&text, b->event_end);
    if (!fits) {
        count_if_lost(b, false);
        if (b->strict)
            receipt->delivery->failed = true;
    } else if (b->blocking) {
        atomic_fetch_add(&receipt->delivery->pending, 1);
        batcher_add(b->batcher, &text, settle_receipt, receipt);
    } else {
        batcher_add(b->batcher, &text, count_if_lost, b);
    }
}

void audit_emit(struct audit_record *r, enum audit_stage stage, audit_done_fn *done, void *userdata)
{
    if (r->scope.omitted_stages & (1u << stage)) {
        if (done)
            done(userdata, true);
        return;
    }
    if (stage != AUDIT_REQUEST_RECEIVED) {
        char now[TIME_TEXT_MAX];
        json_set_str(r->event, "stage", audit_stage_names[stage]);
        json_set_str(r->event, "stageTimestamp", time_format_micro(time_now_micros(), now));
    }
    metric_add(audit.events, "", 1);
    struct delivery *d = mem_alloc(sizeof *d);
    *d = (struct delivery){.pending = 1, .stage = stage, .done = done, .userdata = userdata};
    for (size_t i = 0; i < BACKENDS; i++) {
        d->receipts[i] = (struct receipt){d, &audit.backends[i]};
        if (audit.backends[i].batcher)
            queue_event(r, &d->receipts[i]);
    }
    release_delivery(d);
}

struct audit_record *audit_record_new(struct api_request *req)
{
    if (!audit.policy)
        return NULL;
    const struct api_user *user = req->user.name ? &req->user : NULL;
    struct audit_record r = {.scope = audit_policy_evaluate(audit.policy, user, &req->info)};
    metric_add(audit.levels, audit_level_names[r.scope.level], 1);
    if (r.scope.level == AUDIT_NONE)
        return NULL;
    if (user)
        api_note_credential(req);
    r.last_stage = user ? AUDIT_RESPONSE_COMPLETE : AUDIT_RESPONSE_STARTED;
    r.event = audit_event_new(req, user, r.scope.level);
    return mem_dup(&r, sizeof r);
}

void audit_finish(struct audit_record *r, audit_done_fn *done, void *userdata)
{
    audit_emit(r, r->last_stage, done, userdata);
    cJSON_Delete(r->event);
    buf_free(&r->request_object);
    buf_free(&r->response_object);
    free(r);
}
