/* One dead replica of three fails every third request, and users notice that for as long as it
 * lasts. So the time between two bad requests counts as down if it is at most a second, whatever
 * has succeeded in between. A request is bad if it fails, or takes a second longer than twice the
 * usual time. */
#include "tools/skiff/chaos/outage.h"
#include <stdio.h>
#include <sys/param.h>
#include "common/base/mem.h"
#include "common/base/sort.h"

enum { JOINED_MS = 1000, STALL_MS = 1000 };

struct logged_request {
    int64_t began_ms, ended_ms;
    bool has_failed;
};

static int compare_times(const void *left, const void *right)
{
    int64_t a = *(const int64_t *)left, b = *(const int64_t *)right;
    return (a > b) - (a < b);
}

void outage_log_add(struct outage_log *log, int64_t began_ms, int64_t ended_ms, const char *error)
{
    if (began_ms < log->since_ms)
        return;
    ARRAY_GROW(log->requests, log->count);
    log->requests[log->count++] = (struct logged_request){began_ms, ended_ms, error != NULL};
    if (error)
        snprintf(log->last_error, sizeof log->last_error, "%s", error);
}

static int64_t median_duration_ms(const struct outage_log *log)
{
    cleanup_free int64_t *durations = mem_alloc((log->count + 1) * sizeof *durations);
    size_t count = 0;
    for (size_t i = 0; i < log->count; i++)
        if (!log->requests[i].has_failed)
            durations[count++] = log->requests[i].ended_ms - log->requests[i].began_ms;
    array_sort(durations, count, sizeof *durations, compare_times);
    return durations[count / 2];
}

void outage_log_restart(struct outage_log *log, int64_t now_ms)
{
    if (!log->usual_ms)
        log->usual_ms = median_duration_ms(log) + 1;
    outage_log_clear(log);
    log->since_ms = now_ms;
}

static int64_t sum_down_time(int64_t *bad_ms, size_t count, int64_t slowness)
{
    array_sort(bad_ms, count, sizeof *bad_ms, compare_times);
    int64_t down_ms = 0;
    for (size_t i = 0; i < count; i++)
        down_ms += i + 1 < count && bad_ms[i + 1] - bad_ms[i] <= JOINED_MS * slowness
                       ? bad_ms[i + 1] - bad_ms[i]
                       : OUTAGE_INTERVAL_MS * slowness;
    return down_ms;
}

struct outage outage_log_sum_up(const struct outage_log *log, int64_t now_ms)
{
    struct outage outage = {.total = (int)log->count};
    int64_t stall_ms = (int64_t)STALL_MS * log->slowness + 2 * log->usual_ms;
    int64_t success_ms = log->since_ms;
    cleanup_free int64_t *bad_ms = mem_alloc((log->count + 1) * sizeof *bad_ms);
    size_t bad_count = 0;
    for (size_t i = 0; i < log->count; i++) {
        const struct logged_request *request = &log->requests[i];
        if (request->has_failed || request->ended_ms - request->began_ms > stall_ms) {
            bad_ms[bad_count++] = request->began_ms;
            ++*(request->has_failed ? &outage.failed : &outage.stalled);
        }
        if (!request->has_failed) {
            outage.longest_gap_ms = MAX(outage.longest_gap_ms, request->ended_ms - success_ms);
            success_ms = request->ended_ms;
        }
    }
    outage.longest_gap_ms = MAX(outage.longest_gap_ms, now_ms - success_ms);
    outage.down_ms = sum_down_time(bad_ms, bad_count, log->slowness);
    snprintf(outage.last_error, sizeof outage.last_error, "%s", log->last_error);
    return outage;
}

void outage_log_clear(struct outage_log *log)
{
    free(log->requests);
    log->requests = NULL;
    log->count = 0;
    log->last_error[0] = '\0';
}

void outage_describe(const struct outage *outage, struct buf *out)
{
    buf_printf(out, "%.1f s (%d of %d requests failed", (double)outage->down_ms / 1000,
               outage->failed, outage->total);
    if (outage->stalled)
        buf_printf(out, ", %d more stalled", outage->stalled);
    buf_addc(out, ')');
}
