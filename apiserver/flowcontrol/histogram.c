#include "apiserver/flowcontrol/histogram.h"

const double flow_duration_bounds[] = {0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 0};
const double flow_queue_length_bounds[] = {10, 25, 50, 100, 250, 500, 1000, 0};
const double flow_seat_bounds[] = {1, 2, 4, 10, 0};
const double flow_seat_utilization_bounds[] = {0.1, 0.2, 0.3,  0.4,  0.5, 0.6, 0.7,
                                               0.8, 0.9, 0.95, 0.99, 1,   0};
const double flow_request_utilization_bounds[] = {0.001, 0.003, 0.01, 0.03, 0.1,
                                                  0.25,  0.5,   0.75, 1,    0};
const double flow_demand_bounds[] = {0.2, 0.4, 0.6, 0.8, 1, 1.2, 1.4, 1.7, 2, 2.8, 4, 6, 0};

void flow_histogram_add(struct flow_histogram *h, const double *bounds, double value,
                        uint64_t weight)
{
    size_t i = 0;
    while (bounds[i] > 0 && value > bounds[i])
        i++;
    h->counts[i] += weight;
    h->count += weight;
    h->sum += value * (double)weight;
}
