/* The defaults ask what a well-made application can achieve. It is warned of a drain or a restart,
 * so it need not lose a request. With Kubernetes' timing it cannot keep traffic away from a dead
 * node until that is NotReady, but its other pods can answer. */
#include "tools/skiff/chaos/downtime.h"
#include "common/base/text.h"

enum { DEFAULT_MS = 5000, UNTIL_NOT_READY_MS = 90000 };

bool downtime_is_allowed(const struct downtime_limits *limits, const char *fault,
                         const struct outage *outage, struct buf *verdict)
{
    bool is_default = limits->given_ms < 0;
    bool awaits_not_ready =
        is_default && !limits->fails_over_fast && one_of(fault, "power-off,partition");
    int64_t default_ms = (int64_t)DEFAULT_MS * limits->slowness;
    int64_t allowed_ms = awaits_not_ready ? (int64_t)UNTIL_NOT_READY_MS * limits->slowness
                         : is_default     ? default_ms
                                          : limits->given_ms;
    cleanup_buf struct buf rule = {0};
    if (outage->down_ms > allowed_ms)
        buf_printf(&rule, "--max-downtime allows %g s", (double)allowed_ms / 1000);
    else if (is_default && outage->failed && one_of(fault, "drain,restart"))
        buf_printf(&rule, "without --max-downtime no request may fail in a %s", fault);
    else if (awaits_not_ready && outage->longest_gap_ms > default_ms)
        buf_printf(&rule, "no request succeeded for %.1f s, where %g s are allowed",
                   (double)outage->longest_gap_ms / 1000, (double)default_ms / 1000);
    else
        return true;
    buf_adds(verdict, "the probe was down for ");
    outage_describe(outage, verdict);
    buf_printf(verdict, ", and %s", rule.data);
    return false;
}
