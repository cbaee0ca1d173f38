/* The Retry-After of a priority level. It doubles while the level keeps rejecting requests, so that
 * clients back off, and shrinks again afterwards. It has neither a lock nor a clock. */
#pragma once
#include <stdint.h>

enum { RETRY_AFTER_MAX = 32 };

/* Zero-initialized. */
struct retry_after {
    int seconds;
    int64_t doubled_at;
    int64_t latest; /* the second of the last rejection */
    struct {
        int64_t second, count;
    } rejections[RETRY_AFTER_MAX + 1]; /* a ring */
};

/* Counts a rejection at this monotonic second, and returns how long its client should wait. */
int retry_after_rejection(struct retry_after *r, int64_t now);
