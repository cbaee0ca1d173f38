/* Lets one thread at a time work on a volume. Other volumes are not held up. */
#pragma once
#include <stdint.h>
#include "common/base/error.h"

struct volume_lock;

/* Longer than a request for statistics can take, and short enough for a pod to notice that it was
 * deleted. */
enum { VOLUME_LOCK_WAIT_MS = 30000 };

/* `name` identifies the volume on this node. Fails if the lock is still held after `wait_ms`. */
struct volume_lock *volume_lock_take(const char *name, int64_t wait_ms, struct error **err);
void volume_lock_release(struct volume_lock **lock); /* *lock may be NULL */
#define cleanup_volume_lock __attribute__((cleanup(volume_lock_release)))
