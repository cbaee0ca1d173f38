/* Fibers: functions that wait for sockets without holding a thread.
 *
 * A few threads run all fibers, and switch between them only inside the functions below. So a fiber
 * must not block in any other way, and must not hold a lock or rely on a thread-local variable
 * across these calls. On an ordinary thread the same functions block, so code that uses them works
 * on both. Deadlines are monotonic milliseconds; INT64_MAX means none. */
#pragma once
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

struct fiber;

/* Runs run(argument) on a new fiber. Returns false if the system has no resources for it. */
bool fiber_start(void (*run)(void *), void *argument);
/* NULL on an ordinary thread. Valid until the fiber's function returns. */
struct fiber *fiber_current(void);

/* Makes the fiber's current and future waits fail. Any thread. */
void fiber_cancel(struct fiber *fiber);
/* Whether the caller is a fiber that has been cancelled. */
bool fiber_is_cancelled(void);

/* As poll(): the number of ready descriptors, 0 at the deadline, or -1 with errno, which is
 * ECANCELED for a cancelled fiber and never EINTR. */
int fiber_poll(struct pollfd *fds, nfds_t count, int64_t deadline_ms);
/* For fibers only. Returns when a descriptor is ready, at the deadline, after fiber_wake(), or for
 * no reason. The caller finds out which. */
void fiber_suspend(const struct pollfd *fds, nfds_t count, int64_t deadline_ms);
/* Ends the fiber's current or next fiber_suspend(). Any thread. */
void fiber_wake(struct fiber *fiber);
/* Lets other fibers run now and then. Call it in each turn of a loop that may never have to wait.
 * Returns false if the fiber has been cancelled. */
bool fiber_yield(void);
/* Calls a function that blocks, on a helper thread if the caller is a fiber. Returns false without
 * calling it if no thread became free before the deadline or the cancellation. */
bool fiber_call_blocking(void (*function)(void *), void *argument, int64_t deadline_ms);

/* A condition variable for threads and fibers. Initialize `threads` as usual, and zero the rest. */
struct fiber_cond {
    pthread_cond_t threads;
    LIST_HEAD(fiber_list, fiber) fibers;
};
/* Returns false at the deadline, or if the fiber has been cancelled. */
bool fiber_cond_wait(struct fiber_cond *cond, pthread_mutex_t *mutex, int64_t deadline_ms);
/* Call it with the mutex held. */
void fiber_cond_broadcast(struct fiber_cond *cond);
