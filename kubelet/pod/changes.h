/* Lets a thread wait until any pod has been synced or removed. */
#pragma once
#include <stdint.h>

/* Returns the number of this change. Numbers start at 1. */
uint64_t pod_changes_announce(void);
/* Waits for a change after `seen`, and returns the latest number. After the timeout that is `seen`.
 */
uint64_t pod_changes_wait(uint64_t seen, int64_t timeout_ms);
