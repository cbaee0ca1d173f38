#include "apiserver/flowcontrol/retry_after.h"
#include <sys/param.h>
#include "common/base/mem.h"

enum { REJECTIONS_PER_SECOND_TO_DOUBLE = 3 };

/* By the rejections in as many past seconds as clients are told to wait. */
static void adjust(struct retry_after *r, int64_t now)
{
    int64_t recent = 0;
    for (size_t i = 0; i < ARRAY_LEN(r->rejections); i++)
        if (now - r->rejections[i].second <= r->seconds)
            recent += r->rejections[i].count;
    if (recent >= (int64_t)REJECTIONS_PER_SECOND_TO_DOUBLE * r->seconds &&
        now - r->doubled_at >= r->seconds) {
        r->seconds = MIN(2 * r->seconds, RETRY_AFTER_MAX);
        r->doubled_at = now;
    } else if (recent < r->seconds && r->seconds > 1) {
        r->seconds--;
    }
}

int retry_after_rejection(struct retry_after *r, int64_t now)
{
    size_t place = (size_t)now % ARRAY_LEN(r->rejections);
    r->seconds = MAX(r->seconds, 1);
    if (now != r->latest) {
        adjust(r, now);
        r->latest = r->rejections[place].second = now;
        r->rejections[place].count = 0;
    }
    r->rejections[place].count++;
    return r->seconds;
}
