/* apiserver_flowcontrol_*. Requests count in their flow schema, under the mutex that they hold
 * anyway; the registry of metrics hears of it when somebody asks for /metrics. Histograms of
 * utilization are kept by each level's queue set, and count nanoseconds as in Kubernetes. */
#include <string.h>
#include "apiserver/flowcontrol/flowcontrol_internal.h"
#include "common/program/component.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

#define PREFIX "apiserver_flowcontrol_"
#define LABELS "flow_schema,priority_level"

void flow_observe(struct flow_histogram *h, int64_t microseconds)
{
    flow_histogram_add(h, flow_duration_bounds, (double)microseconds * 1e-6, 1);
}

struct histogram_row {
    const char *name, *help, *label_names;
    const char
        *first_label; /* its value with the separator, if it precedes the usual ones; or "" */
    const double *bounds;
    const struct flow_histogram *observed;
};

static void publish_histograms(const struct histogram_row *rows, size_t count, const char *labels)
{
    for (const struct histogram_row *row = rows; row < rows + count; row++) {
        cleanup_free char *all = mem_printf("%s%s", row->first_label, labels);
        struct metric *m =
            metric_new(METRIC_HISTOGRAM, row->name, row->help, row->label_names, row->bounds);
        if (row->observed->count)
            metric_observe_counts(m, all, row->observed->counts, row->observed->sum);
    }
}

static void publish_observations(const char *labels, const struct flow_counts *c)
{
    static const char waits[] = PREFIX "request_wait_duration_seconds",
                      waits_help[] = "Time that requests spent in a queue.";
    const struct histogram_row rows[] = {
        {waits, waits_help, "execute," LABELS, "true\x1f", flow_duration_bounds, &c->waited},
        {waits, waits_help, "execute," LABELS, "false\x1f", flow_duration_bounds,
         &c->waited_in_vain},
        {PREFIX "request_execution_seconds", "Time that requests held their seats.", LABELS, "",
         flow_duration_bounds, &c->executed},
        {PREFIX "request_queue_length_after_enqueue",
         "Length of a queue after a request has joined it.", LABELS, "", flow_queue_length_bounds,
         &c->queue_lengths},
        {PREFIX "work_estimated_seats", "Seats that requests were estimated to need.", LABELS, "",
         flow_seat_bounds, &c->seats},
    };
    publish_histograms(rows, ARRAY_LEN(rows), labels);
}

static void publish_utilization(struct priority_level *l)
{
    static const char requests[] = PREFIX "priority_level_request_utilization",
                      requests_help[] = "Requests as a fraction of their limit, each nanosecond.";
    struct utilization *u = &l->set.utilization;
    const struct histogram_row rows[] = {
        {PREFIX "priority_level_seat_utilization",
         "Seats in use as a fraction of the limit, each nanosecond.", "phase,priority_level",
         "executing\x1f", flow_seat_utilization_bounds, &u->seats},
        {requests, requests_help, "phase,priority_level", "executing\x1f",
         flow_request_utilization_bounds, &u->executing},
        {requests, requests_help, "phase,priority_level", "waiting\x1f",
         flow_request_utilization_bounds, &u->waiting},
        {PREFIX "demand_seats",
         "Seats in use or waited for as a fraction of the limit, each nanosecond.",
         "priority_level", "", flow_demand_bounds, &u->demand},
    };
    queue_set_advance(&l->set, time_monotonic_us());
    publish_histograms(rows, ARRAY_LEN(rows), l->name);
    *u = (struct utilization){0};
}

static void publish_rejections(const char *labels, const struct flow_counts *c)
{
    static const char *const reasons[REJECTIONS] = {"queue-full", "concurrency-limit", "time-out"};
    struct metric *m = metric_new(METRIC_COUNTER, PREFIX "rejected_requests_total",
                                  "Requests that were answered with 429.", LABELS ",reason", NULL);
    for (size_t i = 0; i < REJECTIONS; i++) {
        cleanup_free char *all = mem_printf("%s\x1f%s", labels, reasons[i]);
        if (c->rejected[i])
            metric_add(m, all, (double)c->rejected[i]);
    }
}

void flow_publish_counts(struct flow_schema *s)
{
    const struct flow_counts *c = &s->counts;
    bool changed = c->waited.count || c->executed.count || c->waiting;
    for (size_t i = 0; i < REJECTIONS; i++)
        changed |= c->rejected[i] > 0;
    if (!changed)
        return;
    cleanup_free char *labels = mem_printf("%s\x1f%s", s->name, s->level->name);
    const struct {
        enum metric_type type;
        const char *name, *help;
        int64_t change;
    } rows[] = {
        {METRIC_COUNTER, PREFIX "dispatched_requests_total", "Requests that got their seats.",
         (int64_t)c->waited.count},
        {METRIC_GAUGE, PREFIX "current_inqueue_requests", "Requests in queues.", c->waiting},
        {METRIC_GAUGE, PREFIX "current_inqueue_seats", "Seats waited for.", c->waiting_seats},
        {METRIC_GAUGE, PREFIX "current_executing_requests", "Requests with seats.", c->executing},
        {METRIC_GAUGE, PREFIX "current_executing_seats", "Seats in use.", c->executing_seats},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        metric_add(metric_new(rows[i].type, rows[i].name, rows[i].help, LABELS, NULL), labels,
                   (double)rows[i].change);
    publish_rejections(labels, c);
    publish_observations(labels, c);
    s->counts = (struct flow_counts){0};
}

static void publish_level(struct priority_level *l)
{
    const struct {
        const char *name, *help;
        double value;
    } rows[] = {
        {PREFIX "nominal_limit_seats", "Seats by the level's shares.", (double)l->nominal},
        {PREFIX "lower_limit_seats", "Seats that it does not lend.", (double)l->lower},
        {PREFIX "upper_limit_seats", "Seats with all that it may borrow.", (double)l->upper},
        {PREFIX "current_limit_seats", "Seats that it has now.", (double)l->set.limit},
        {PREFIX "demand_seats_high_watermark", "Peak demand in the last period.",
         (double)l->demand.peak},
        {PREFIX "demand_seats_average", "Mean demand in the last period.", l->demand.mean},
        {PREFIX "demand_seats_stdev", "Standard deviation of that demand.", l->demand.deviation},
        {PREFIX "demand_seats_smoothed", "Demand by which seats are lent.", l->smoothed_demand},
        {PREFIX "current_r", "Virtual time of fair queuing, in seat-seconds.", l->set.r},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        metric_set(metric_new(METRIC_GAUGE, rows[i].name, rows[i].help, "priority_level", NULL),
                   l->name, rows[i].value);
    publish_utilization(l);
}

void flowcontrol_publish_metrics(void)
{
    pthread_mutex_lock(&flow_state.mutex);
    for (struct flow_schema *s = flow_state.schemas; s; s = s->next)
        flow_publish_counts(s);
    for (struct flow_schema *s = flow_state.retired; s; s = s->next)
        flow_publish_counts(s);
    for (struct priority_level *l = flow_state.levels; l; l = l->next)
        publish_level(l);
    pthread_mutex_unlock(&flow_state.mutex);
}
