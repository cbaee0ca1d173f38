/* Threads that run short jobs, and timers. Threads come when there is work and go when there is
 * none, so an idle kubelet has hardly any. Jobs may block (a call to the runtime): up to
 * max_threads at once. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct pool;
struct pool *pool_new(unsigned max_threads);
/* A pool in which one owner's jobs get at most `share` threads. It keeps its last thread. */
struct pool *pool_new_shared(unsigned max_threads, unsigned share);
void pool_run(struct pool *p, void (*fn)(void *arg), void *arg);
/* The same for a job that counts against the share of an owner, such as a namespace. */
void pool_run_for(struct pool *p, const char *owner, void (*fn)(void *arg), void *arg);
/* Removes such a job if it is still waiting for its owner's share, and returns whether it was. */
bool pool_cancel_waiting(struct pool *p, const char *owner, void (*fn)(void *arg), void *arg);
void pool_run_after(struct pool *p, int64_t delay_ms, void (*fn)(void *arg), void *arg);
/* Removes one timer with this function and argument. False if there is none, or it has fired. */
bool pool_cancel_timer(struct pool *p, void (*fn)(void *arg), void *arg);
/* False if jobs are waiting for a thread and none has started since the last call with this mark,
 * which starts as 0. */
bool pool_has_advanced(struct pool *p, uint64_t *mark);
/* No further job starts; waits for those that run. */
void pool_stop(struct pool *p);
/* After pool_stop. What is left, timers too, is called on this thread to let go of what it holds:
 * it must look whether it is still wanted. */
void pool_free(struct pool *p);
