#include "kubelet/node/progress.h"
#include <sys/param.h>

enum {
    /* With the default timeout this makes three minutes, as for Kubernetes' PLEG. */
    MARGIN_MS = 60000,
    /* A longer gap between two checks means that the whole process or machine was paused. */
    GAP_MAX_MS = 30000,
};

const char *progress_check(struct progress *p, struct kubelet *k, bool is_runtime_up,
                           int64_t now_ms)
{
    int64_t elapsed_ms = p->checked_ms ? MIN(now_ms - p->checked_ms, GAP_MAX_MS) : 0;
    unsigned listings = atomic_load(&k->listings);
    bool are_workers_stuck = !pool_has_advanced(k->workers, &p->workers_mark) && is_runtime_up;
    bool is_listing_due = listings == p->listings && is_runtime_up;
    p->workers_stalled_ms = are_workers_stuck ? p->workers_stalled_ms + elapsed_ms : 0;
    p->listings_stalled_ms = is_listing_due ? p->listings_stalled_ms + elapsed_ms : 0;
    p->listings = listings;
    p->checked_ms = now_ms;
    if (p->listings_stalled_ms > k->cri.timeout_ms + MARGIN_MS)
        return "kubelet cannot work on pods: its periodic listing of containers does not complete";
    if (p->workers_stalled_ms > k->cri.timeout_ms + MARGIN_MS)
        return "kubelet cannot work on pods: all pod workers are stuck";
    return NULL;
}
