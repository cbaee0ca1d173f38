/* The queues and threads that send spans. Each destination has its own, so that a slow one does not
 * hold up the other. A batch that fails is tried again while the next one fills. One lock guards
 * everything, and is never held during a request. */
#include "common/trace/span_export.h"
#include <limits.h>
#include <sys/eventfd.h>
#include "common/program/component.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/trace/otlp.h"
#include "common/trace/span_collector.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum {
    BATCH_MS = 100,
    HEARTBEAT_MS = 5000,
    RETRY_MS = 1000,
    ATTEMPTS = 3, /* traces may be lost */
    STOP_MS = 200,
    LOG_PERIOD_MS = 600000,
    /* What may wait for each destination, and is sent as one request. The flow collector accepts no
     * more. */
    QUEUE_MAX = 1000000,
    QUEUE_MAX_SPANS = 4096,
    QUEUE_MAX_FAILING = 128 << 10,
    BURST = 5000, /* spans that may come at once */
    SPANS_PER_SECOND = 500,
};

struct destination {
    const char *name;
    span_post_fn *post;
    void *target;
    bool wants_heartbeat;
    pthread_t thread;
    pthread_cond_t changed;
    /* The lock guards the rest. */
    struct buf queue;
    size_t queued;
    int64_t due_ms;  /* when the next request leaves; 0: none is planned */
    int64_t dropped; /* spans that this destination has missed */
    int64_t quiet_until_ms;
    bool failing, ended;
};

bool span_export_flow_flag;
atomic_bool span_export_running;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    struct destination destinations[2];
    size_t count;
    struct buf resource; /* the attributes that never change */
    struct metric *dropped_metric;
    int stop_fd;
    bool stopping, has_election, leader;
    int64_t budget, refilled_ms;
} exporter;

/* --- with the lock held --- */

static void count_dropped(struct destination *d, size_t count)
{
    d->dropped += (int64_t)count;
    metric_add(exporter.dropped_metric, d->name, (double)count);
}

static void send_by(struct destination *d, int64_t at_ms)
{
    if (d->due_ms && d->due_ms <= at_ms)
        return;
    d->due_ms = at_ms;
    pthread_cond_signal(&d->changed);
}

/* Releases the lock during the request. */
static bool post_spans(struct destination *d, const struct buf *spans, struct error **err)
{
    cleanup_buf struct buf resource = {0}, request = {0};
    buf_add(&resource, exporter.resource.data, exporter.resource.len);
    otlp_resource_int(&resource, "skiff.spans.dropped", d->dropped);
    otlp_resource_int(&resource, "skiff.sent_unix_nano", time_now_micros() * 1000);
    if (exporter.stopping)
        otlp_resource_bool(&resource, "skiff.stopping", true);
    if (exporter.has_election)
        otlp_resource_bool(&resource, "skiff.leader", exporter.leader);
    pthread_mutex_unlock(&lock);
    otlp_export_request(&resource, spans, &request);
    bool ok = d->post(d->target, &request, exporter.stop_fd, err);
    pthread_mutex_lock(&lock);
    return ok;
}

static void wait_until(struct destination *d, const int64_t *at_ms)
{
    while (!exporter.stopping && (!*at_ms || time_monotonic_ms() < *at_ms)) {
        if (*at_ms)
            thread_cond_wait_until(&d->changed, &lock, *at_ms);
        else
            pthread_cond_wait(&d->changed, &lock);
    }
}

static void log_loss(struct destination *d, const struct error *err)
{
    int64_t now = time_monotonic_ms();
    if (now < d->quiet_until_ms || exporter.stopping)
        return;
    d->quiet_until_ms = now + LOG_PERIOD_MS;
    pthread_mutex_unlock(&lock);
    log_warn("Dropping spans until the collector accepts them", "collector", d->name, "err",
             error_message(err));
    pthread_mutex_lock(&lock);
}

static void send_batch(struct destination *d)
{
    cleanup_buf struct buf spans = d->queue;
    size_t count = d->queued;
    d->queue = (struct buf){0};
    d->queued = 0;
    d->due_ms = 0;
    for (int attempt = 1;; attempt++) {
        cleanup_error struct error *err = NULL;
        d->failing = !post_spans(d, &spans, &err);
        if (!d->failing || !count)
            return;
        bool refused = err && err->code / 100 == 4 && err->code != 429;
        bool give_up = refused || attempt == ATTEMPTS || exporter.stopping;
        if (give_up) {
            count_dropped(d, count);
            log_loss(d, err);
        }
        wait_until(d, &(int64_t){time_monotonic_ms() + RETRY_MS});
        if (give_up)
            return;
    }
}

static void *run_destination(void *destination)
{
    struct destination *d = destination;
    pthread_mutex_lock(&lock);
    for (bool last = false; !last;) {
        wait_until(d, &d->due_ms);
        last = exporter.stopping;
        if (!last || (!d->failing && (d->queued || d->wants_heartbeat)))
            send_batch(d);
        if (d->wants_heartbeat && !d->due_ms)
            d->due_ms = time_monotonic_ms() + HEARTBEAT_MS;
    }
    d->ended = true;
    pthread_cond_broadcast(&d->changed);
    pthread_mutex_unlock(&lock);
    return NULL;
}

static void add_destination(const char *name, span_post_fn *post, void *target, bool heartbeat)
{
    struct destination *d = &exporter.destinations[exporter.count];
    *d = (struct destination){.name = name,
                              .post = post,
                              .target = target,
                              .wants_heartbeat = heartbeat,
                              .due_ms = heartbeat ? time_monotonic_ms() + BATCH_MS : 0};
    thread_cond_init(&d->changed);
    if (!thread_start(&d->thread, run_destination, d)) {
        log_warn("Cannot start the thread that sends spans", "collector", name);
        return;
    }
    pthread_setname_np(d->thread, "spans");
    metric_add(exporter.dropped_metric, name, 0);
    exporter.count++;
}

static void describe_process(const struct span_export_options *o)
{
    char host[HOST_NAME_MAX + 1] = "", instance[37];
    const char *node = o->host ? o->host : getenv("NODE_NAME");
    gethostname(host, sizeof host - 1);
    struct span_context random = span_context_new(NULL);
    uuid_text(random.trace_id, instance);
    otlp_resource_string(&exporter.resource, "service.name", o->service);
    otlp_resource_string(&exporter.resource, "service.version", SKIFF_VERSION);
    otlp_resource_string(&exporter.resource, "service.instance.id", instance);
    otlp_resource_string(&exporter.resource, "host.name", node && *node ? node : host);
}

/* --- the public side --- */

void span_export_start(const struct span_export_options *o)
{
    struct span_collector *collector = span_collector_from_environment();
    if (!collector && !o->post_to_flow)
        return;
    pthread_mutex_lock(&lock);
    describe_process(o);
    exporter.dropped_metric =
        metric_new(METRIC_COUNTER, "skiff_spans_dropped_total",
                   "Spans that a collector has missed, because it was slow or absent or because "
                   "there were too many.",
                   "collector", NULL);
    exporter.stop_fd = eventfd(0, EFD_CLOEXEC);
    exporter.stopping = false;
    exporter.budget = BURST;
    exporter.refilled_ms = time_monotonic_ms();
    if (o->post_to_flow)
        add_destination("flow", o->post_to_flow, o->flow_target, true);
    if (collector)
        add_destination("otlp", span_collector_post, collector, false);
    span_export_running = exporter.count > 0;
    pthread_mutex_unlock(&lock);
}

void span_export_stop(void)
{
    if (!atomic_exchange(&span_export_running, false))
        return;
    int64_t deadline_ms = time_monotonic_ms() + STOP_MS;
    pthread_mutex_lock(&lock);
    exporter.stopping = true;
    for (size_t i = 0; i < exporter.count; i++) {
        struct destination *d = &exporter.destinations[i];
        pthread_cond_broadcast(&d->changed);
    }
    for (size_t i = 0; i < exporter.count; i++) {
        struct destination *d = &exporter.destinations[i];
        while (!d->ended && thread_cond_wait_until(&d->changed, &lock, deadline_ms))
            continue;
    }
    size_t count = exporter.count;
    exporter.count = 0;
    pthread_mutex_unlock(&lock);
    eventfd_write(exporter.stop_fd, 1);
    for (size_t i = 0; i < count; i++) {
        pthread_join(exporter.destinations[i].thread, NULL);
        buf_free(&exporter.destinations[i].queue);
    }
    close(exporter.stop_fd);
    buf_free(&exporter.resource);
}

bool span_export_admit(void)
{
    pthread_mutex_lock(&lock);
    int64_t now = time_monotonic_ms();
    int64_t earned = (now - exporter.refilled_ms) * SPANS_PER_SECOND / 1000;
    if (earned) {
        exporter.budget = exporter.budget + earned < BURST ? exporter.budget + earned : BURST;
        exporter.refilled_ms = now;
    }
    bool admitted = exporter.budget > 0;
    exporter.budget -= admitted;
    pthread_mutex_unlock(&lock);
    if (!admitted)
        span_export_count_dropped(1);
    return admitted;
}

void span_export_add(const struct buf *spans, size_t count)
{
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < exporter.count; i++) {
        struct destination *d = &exporter.destinations[i];
        if (d->queue.len + spans->len > (d->failing ? QUEUE_MAX_FAILING : QUEUE_MAX) ||
            d->queued + count > QUEUE_MAX_SPANS) {
            count_dropped(d, count);
            continue;
        }
        if (!d->queued)
            send_by(d, time_monotonic_ms() + BATCH_MS);
        buf_add(&d->queue, spans->data, spans->len);
        d->queued += count;
        if (d->queue.len > QUEUE_MAX / 4)
            send_by(d, time_monotonic_ms());
    }
    pthread_mutex_unlock(&lock);
}

void span_export_flush(void)
{
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < exporter.count; i++) {
        struct destination *d = &exporter.destinations[i];
        if (d->queued)
            send_by(d, time_monotonic_ms());
    }
    pthread_mutex_unlock(&lock);
}

void span_export_count_dropped(size_t count)
{
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < exporter.count; i++) {
        struct destination *d = &exporter.destinations[i];
        count_dropped(d, count);
    }
    pthread_mutex_unlock(&lock);
}

void span_export_set_leader(bool leader)
{
    pthread_mutex_lock(&lock);
    exporter.has_election = true;
    exporter.leader = leader;
    for (size_t i = 0; i < exporter.count; i++) {
        struct destination *d = &exporter.destinations[i];
        if (d->wants_heartbeat)
            send_by(d, time_monotonic_ms() + BATCH_MS);
    }
    pthread_mutex_unlock(&lock);
}
