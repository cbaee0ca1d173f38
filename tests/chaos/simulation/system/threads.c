/* Threads as coroutines. One runs until it sleeps, syncs a file, or waits for a loop or another
 * thread. The store holds no lock at those points, so its real locks are never contended. */
#include <errno.h>
#include <ucontext.h>
#include "common/base/timefmt.h"
#include "tests/chaos/simulation/system/system.h"
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#endif

#define THREADS 256
#define POLL    (20 * MS)

struct thread {
    bool used;
    struct process *process; /* NULL for the one that dispatches events */
    struct thread *resumer;
    callback *run;
    void *data;
    ucontext_t context;
};

static struct thread threads[THREADS], outside, *current = &outside;
static _Alignas(16) char stacks[THREADS][256 << 10];

void threads_reset(void)
{
    for (size_t i = 0; i < THREADS; i++)
        threads[i].used = false;
}

static void switch_to(struct thread *next)
{
    struct thread *previous = current;
    current = next;
#ifdef __SANITIZE_ADDRESS__ /* it warns about swapcontext() */
    volatile bool returned = false;
    getcontext(&previous->context);
    if (returned)
        return;
    returned = true;
    setcontext(&next->context);
#else
    swapcontext(&previous->context, &next->context);
#endif
}

struct thread *thread_current(void)
{
    return current;
}

void thread_suspend(void)
{
    switch_to(current->resumer);
}

void thread_resume(void *thread)
{
    ((struct thread *)thread)->resumer = current;
    switch_to(thread);
}

static void run_thread(void)
{
    current->run(current->data);
    current->used = false;
    thread_suspend();
}

static __attribute__((noinline)) void prepare_context(ucontext_t *context, char *stack)
{
#ifdef __SANITIZE_ADDRESS__
    ASAN_UNPOISON_MEMORY_REGION(stack, sizeof(stacks[0]));
#endif
    if (!context->uc_stack.ss_sp)
        getcontext(context);
    context->uc_stack = (stack_t){.ss_sp = stack, .ss_size = sizeof(stacks[0])};
    makecontext(context, run_thread, 0);
}

void thread_spawn(callback *run, void *data)
{
    struct thread *t = threads;
    while (t->used && !(t->process && t->process->dead))
        if (++t == threads + THREADS)
            violation("too many threads");
    t->used = true;
    t->process = world.process;
    t->run = run;
    t->data = data;
    prepare_context(&t->context, stacks[t - threads]);
    thread_resume(t);
}

void thread_sleep(int64_t duration)
{
    if (!current->process) {
        process_block(MIN(duration, world.sync_delay));
        return;
    }
    schedule(current->process, duration, thread_resume, current);
    thread_suspend();
}

void abandon_event(void)
{
    for (struct thread *t = current; t != &outside; t = t->resumer)
        t->used = false;
    switch_to(&outside);
}

struct posix_thread {
    void *(*run)(void *data);
    void *data;
    bool finished;
};

static void run_posix_thread(void *thread)
{
    struct posix_thread *t = thread;
    t->run(t->data);
    t->finished = true;
}

int __wrap_pthread_create(pthread_t *id, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *data)
{
    struct posix_thread *t = mem_dup(&(struct posix_thread){run, data, false}, sizeof(*t));
    *id = (pthread_t)t;
    thread_spawn(run_posix_thread, t);
    return 0;
}

int __wrap_pthread_join(pthread_t id, void **result)
{
    while (!((struct posix_thread *)id)->finished)
        thread_sleep(POLL);
    return 0;
}

/* Callers must expect to be woken without a signal. */
int __wrap_pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex,
                                  clockid_t clock, const struct timespec *until)
{
    pthread_mutex_unlock(mutex);
    thread_sleep(POLL);
    pthread_mutex_lock(mutex);
    return time_monotonic_us() < until->tv_sec * SECOND + until->tv_nsec / 1000 ? 0 : ETIMEDOUT;
}

int __wrap_pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    violation("pthread_cond_wait() is not simulated");
    return EINVAL;
}

int __wrap_pthread_setname_np(pthread_t id, const char *name)
{
    return 0;
}

int __wrap_nanosleep(const struct timespec *duration, struct timespec *left)
{
    thread_sleep(duration->tv_sec * SECOND + duration->tv_nsec / 1000);
    return 0;
}
