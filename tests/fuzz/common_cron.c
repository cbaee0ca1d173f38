/* A CronJob's schedule, which may name a time zone. Its next time is its last one at that time. */
#include <assert.h>
#include "common/api/cron.h"
#include "common/base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_free char *text = mem_strndup((const char *)data, size);
    cleanup_cron struct cron_schedule schedule = {0};
    if (!cron_parse(text, NULL, &schedule, NULL))
        return 0;
    int64_t now = 1700000000 + (int64_t)(size % 64) * 20000003, count;
    int64_t next = cron_next(&schedule, now);
    if (next) {
        int64_t last = cron_last(&schedule, now, next, &count);
        assert(next > now && last == next && count == 1);
    }
    return 0;
}
