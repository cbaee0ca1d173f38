/* How long the probe may be down in one fault. */
#pragma once
#include "tools/skiff/chaos/outage.h"

struct downtime_limits {
    int64_t given_ms; /* --max-downtime; negative for the defaults */
    bool fails_over_fast;
    int slowness;
};

/* Appends the reason to `verdict` if the outage is too much for this fault, such as "drain". */
bool downtime_is_allowed(const struct downtime_limits *limits, const char *fault,
                         const struct outage *outage, struct buf *verdict);
