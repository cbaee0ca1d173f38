/* How long a Job waits before it replaces pods that failed: 10 s, then twice as long each time, at
 * most 10 minutes. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>

/* Is this the status of one of the init containers that keep running? */
bool is_sidecar_status(const cJSON *status, const cJSON *init_containers);
/* When the pod ended, in seconds; as near as can be told when it did not say. */
int64_t pod_finish_time(const cJSON *pod);
/* Milliseconds from now (seconds) until a replacement may be made after so many failures in a row;
 * 0: at once. */
int64_t replacement_delay_ms(int64_t failures, int64_t last_failure, int64_t now);
