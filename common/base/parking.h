/* Waiting for a descriptor or a time without a thread. A thread costs about 40 KB, mostly in the
 * kernel, and an idle component would have up to a hundred that only wait. Thread-safe. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Calls `resume` once, on a new thread, when `fd` is readable or the monotonic time `until_ms` has
 * come. `fd` may be -1; otherwise it must stay open, and must not be parked twice at a time. If the
 * system has no thread left, the call is made on the one that watches all descriptors, and delays
 * the others.
 * Returns false, and calls nothing, if the system lacks the resources for that thread. */
bool parking_add(int fd, int64_t until_ms, void (*resume)(void *userdata), void *userdata);
