/* Levels lend the seats that they do not need to levels that need more (KEP-1040, "Dispatching").
 */
#include <math.h>
#include "apiserver/flowcontrol/flowcontrol_internal.h"

#define SMOOTHING 0.977 /* a period: demand is half forgotten after five minutes */

void flow_measure_demand(struct priority_level *levels, int64_t now_us)
{
    for (struct priority_level *l = levels; l; l = l->next) {
        l->demand = queue_set_end_period(&l->set, now_us);
        double envelope = l->demand.mean + l->demand.deviation;
        l->smoothed_demand =
            fmax(envelope, SMOOTHING * l->smoothed_demand + (1 - SMOOTHING) * envelope);
    }
}

/* What a level may not lend, or has asked for of its own seats. */
static double seats_claimed(const struct priority_level *l)
{
    double peak = (double)l->demand.peak;
    return fmax((double)l->lower, l->set.exempt ? peak : fmin((double)l->nominal, peak));
}

static double seats_at(const struct priority_level *l, double proportion)
{
    double claimed = seats_claimed(l), target = fmax(0.001, fmax(claimed, l->smoothed_demand));
    return fmin((double)l->upper, fmax(claimed, proportion * target));
}

/* The proportion of their targets at which the limited levels together get these seats. */
static double fair_proportion(const struct priority_level *levels, double seats)
{
    double low = 0, high = 1000 * seats;
    for (int step = 0; step < 64; step++) {
        double middle = (low + high) / 2, sum = 0;
        for (const struct priority_level *l = levels; l; l = l->next)
            sum += l->set.exempt ? 0 : seats_at(l, middle);
        *(sum < seats ? &low : &high) = middle;
    }
    return high;
}

void flow_share_seats(struct priority_level *levels)
{
    double seats = 0, lower = 0, claimed = 0;
    for (const struct priority_level *l = levels; l; l = l->next) {
        seats += (double)l->nominal;
        if (l->set.exempt) {
            seats -= seats_claimed(l);
        } else {
            lower += (double)l->lower;
            claimed += seats_claimed(l);
        }
    }
    double proportion = fair_proportion(levels, seats);
    for (struct priority_level *l = levels; l; l = l->next) {
        double limit = (double)l->lower;
        if (l->set.exempt)
            limit = seats_claimed(l);
        else if (seats > claimed)
            limit = seats_at(l, proportion);
        else if (seats > lower)
            limit += (seats_claimed(l) - limit) * (seats - lower) / (claimed - lower);
        /* A level with a share keeps one seat, so that its first request need not wait a period. */
        l->set.limit = llround(fmax(limit, l->nominal > 0));
    }
}
