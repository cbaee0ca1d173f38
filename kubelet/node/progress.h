/* Notices that the kubelet cannot work on pods, although it runs and its runtime reports that it is
 * ready. Any progress counts, so a busy or slow kubelet passes. */
#pragma once
#include "kubelet/kubelet.h"

/* Zero-initialized, and used by one thread. */
struct progress {
    int64_t checked_ms;
    uint64_t workers_mark;
    unsigned listings;
    int64_t workers_stalled_ms, listings_stalled_ms; /* durations */
};

/* Call it every few seconds. Returns NULL, or a static message for the node's Ready condition once
 * there has been no progress for --runtime-request-timeout and another minute. Time during which
 * the runtime is down does not count. now_ms is monotonic. */
const char *progress_check(struct progress *progress, struct kubelet *k, bool is_runtime_up,
                           int64_t now_ms);
