#include "kubelet/probe/probe.h"
#include "common/json/json.h"
#include "common/base/saturate.h"

static int64_t positive(const cJSON *probe, const char *field, int64_t otherwise)
{
    int64_t v = json_int(probe, field, otherwise);
    return v <= 0 ? otherwise : v > INT32_MAX ? INT32_MAX : v;
}

void probe_settings_from_json(const cJSON *probe, struct probe_settings *out)
{
    int64_t delay = json_int(probe, "initialDelaySeconds", 0);
    *out = (struct probe_settings){
        .initial_delay_ms = saturate_seconds(delay < 0 ? 0 : delay) * 1000,
        .period_ms = positive(probe, "periodSeconds", 10) * 1000,
        .timeout_ms = positive(probe, "timeoutSeconds", 1) * 1000,
        .success_threshold = (int)positive(probe, "successThreshold", 1),
        .failure_threshold = (int)positive(probe, "failureThreshold", 3),
    };
}

bool probe_count(struct probe_run *r, const struct probe_settings *s, enum check_result result)
{
    if (result == CHECK_UNKNOWN)
        return false; /* keeps what was known */
    if (r->count && r->last == result) {
        if (r->count < INT32_MAX)
            r->count++;
    } else {
        r->last = result;
        r->count = 1;
    }
    return r->count >= (result == CHECK_SUCCESS ? s->success_threshold : s->failure_threshold);
}

const double probe_bucket_seconds[PROBE_BUCKETS] = {.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10};

void probe_totals_add(struct probe_totals *t, enum check_result result, double seconds)
{
    if (result == CHECK_FAILURE) {
        t->failed++;
        return;
    }
    *(result == CHECK_UNKNOWN ? &t->unknown : &t->successful) += 1;
    t->seconds += seconds;
    for (size_t i = 0; i < PROBE_BUCKETS; i++)
        t->buckets[i] += seconds <= probe_bucket_seconds[i];
}
