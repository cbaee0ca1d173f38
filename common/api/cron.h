/* When something is to happen, in the form of cron: "30 2 * * mon-fri", "@daily", "@every 90m".
 * What is allowed, what it means and what is said of mistakes is as in robfig/cron, by which
 * Kubernetes reads schedules.
 * https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/#schedule-syntax */
#pragma once
#include <stdint.h>
#include "common/base/error.h"
#include "common/base/time_zone.h"

struct cron_schedule {
    uint64_t minutes, hours, days, months, weekdays; /* a bit for each value */
    bool any_day, any_weekday;                       /* "*": the other one decides alone */
    int64_t every;                                   /* seconds; 0: the bits say when */
    struct time_zone *zone;
};
/* zone: whose clock it goes by, which passes to the schedule; NULL: the one that the text names
 * ("TZ=Europe/Rome 0 2 * * *"), or the machine's own. */
bool cron_parse(const char *text, struct time_zone *zone, struct cron_schedule *out,
                struct error **err);
void cron_clear(struct cron_schedule *s);
#define cleanup_cron __attribute__((cleanup(cron_clear)))

/* The first time after a moment. An hour that summer time leaps over has no times, one that comes
 * twice has them twice. 0: there is none within five years. */
int64_t cron_next(const struct cron_schedule *s, int64_t after);
/* The last time up to `now`, but after `since` (from which "@every" counts); 0: none. *count gets
 * how many there were. As in Kubernetes, both are estimated from the interval between the first two
 * times, so the last time of an irregular schedule is not found if it lies further back than two
 * such intervals or so. */
int64_t cron_last(const struct cron_schedule *s, int64_t since, int64_t now, int64_t *count);
