/* Turns the results of requests that are sent at a steady rate into the time for which users would
 * have noticed a fault. Times are monotonic. */
#pragma once
#include <stdint.h>
#include "common/base/buf.h"

enum { OUTAGE_INTERVAL_MS = 100, OUTAGE_ERROR_MAX = 200 };

struct outage {
    int64_t down_ms;        /* during which some of the requests failed or stalled */
    int64_t longest_gap_ms; /* between two successful answers */
    int failed, stalled, total;
    char last_error[OUTAGE_ERROR_MAX];
};

struct outage_log {
    int slowness; /* by which the interval and all limits are multiplied */
    int64_t since_ms;
    struct logged_request *requests; /* in the order of their ends */
    size_t count;
    int64_t usual_ms; /* how long an answer took before the first restart; 0 until then */
    char last_error[OUTAGE_ERROR_MAX];
};

/* `error` is NULL after a success. */
void outage_log_add(struct outage_log *log, int64_t began_ms, int64_t ended_ms, const char *error);
/* Forgets the requests so far. The first call learns from them how long an answer usually takes. */
void outage_log_restart(struct outage_log *log, int64_t now_ms);
struct outage outage_log_sum_up(const struct outage_log *log, int64_t now_ms);
void outage_log_clear(struct outage_log *log);

/* Appends, for example, "2.1 s (7 of 130 requests failed, 3 more stalled)". */
void outage_describe(const struct outage *outage, struct buf *out);
