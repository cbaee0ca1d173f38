#include "controller-manager/workloads/job/job_backoff.h"
#include <stdbool.h>
#include <string.h>
#include "common/base/backoff.h"
#include "common/base/saturate.h"
#include "common/json/json_find.h"
#include "common/linux/clock_jump.h"
#include "common/json/json.h"
#include "controller-manager/framework/objects.h"

enum { FIRST_DELAY_S = 10, LONGEST_DELAY_S = 600 };

bool is_sidecar_status(const cJSON *status, const cJSON *init_containers)
{
    const cJSON *c = json_find(init_containers, "name", json_str_or(status, "name", ""));
    return strcmp(json_str_or(c, "restartPolicy", ""), "Always") == 0;
}

/* The latest end among containers that have all ended; 0 when one has not. Of init containers
 * sidecars alone count: the others end before the pod's work begins. */
static int64_t last_exit(const cJSON *statuses, const cJSON *init_containers)
{
    int64_t last = 0;
    const cJSON *s;
    cJSON_ArrayForEach (s, statuses) {
        if (init_containers && !is_sidecar_status(s, init_containers))
            continue;
        int64_t at = json_time(s, "state.terminated.finishedAt", 0);
        if (!at)
            return 0;
        last = at > last ? at : last;
    }
    return last;
}

int64_t pod_finish_time(const cJSON *pod)
{
    int64_t ended = last_exit(json_path(pod, "status.containerStatuses"), NULL);
    const cJSON *init = json_path(pod, "spec.initContainers");
    int64_t sidecars = init ? last_exit(json_path(pod, "status.initContainerStatuses"), init) : 0;
    if (ended)
        return sidecars > ended ? sidecars : ended;
    const cJSON *ready = condition_of(pod, "Ready");
    if (ready && strcmp(json_str_or(ready, "status", ""), "False") == 0 &&
        json_time(ready, "lastTransitionTime", 0))
        return json_time(ready, "lastTransitionTime", 0);
    int64_t deleted = json_time(pod, "metadata.deletionTimestamp", 0);
    int64_t grace = saturate_seconds(json_int(pod, "metadata.deletionGracePeriodSeconds", 0));
    return deleted ? deleted - grace : meta_created(pod);
}

int64_t replacement_delay_ms(int64_t failures, int64_t last_failure, int64_t now)
{
    if (failures <= 0 || clock_is_far_ahead(last_failure, now))
        return 0;
    int64_t delay = backoff_delay(FIRST_DELAY_S, LONGEST_DELAY_S, failures - 1);
    int64_t left = last_failure + delay - now;
    return left > 0 ? left * 1000 : 0;
}
