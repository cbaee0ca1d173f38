/* Observations that are collected under flow control's mutex, and published later. */
#pragma once
#include <stddef.h>
#include <stdint.h>

enum { HISTOGRAM_BUCKETS_MAX = 14 };

struct flow_histogram {
    uint64_t counts[HISTOGRAM_BUCKETS_MAX], count;
    double sum;
};

/* Upper bounds in ascending order, as for metric_new(). */
extern const double flow_duration_bounds[], flow_queue_length_bounds[], flow_seat_bounds[],
    flow_seat_utilization_bounds[], flow_request_utilization_bounds[], flow_demand_bounds[];

/* Adds a value `weight` times. */
void flow_histogram_add(struct flow_histogram *h, const double *bounds, double value,
                        uint64_t weight);
