/* Each scheduler is a thread with an epoll set, a heap of deadlines and a queue of runnable fibers.
 * Schedulers start with their first fiber. A fiber never moves to another one, because compilers
 * keep the addresses of thread-local variables, such as errno, across calls. */
#include "common/base/fiber.h"
#include <limits.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <ucontext.h>
#include "common/base/heap.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#include <sanitizer/lsan_interface.h>
#endif
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#endif

enum {
    SCHEDULERS_MAX = 4,
    HELPER_THREADS_MAX = 32,
    EVENTS_MAX = 256,
    CALLS_PER_TURN = 16, /* of fiber_yield() */
    RETRY_MS = 50,       /* when epoll or the helper threads have no room */
    TRIM_AFTER_MS = 500, /* of waiting; then the unused part of the stack is released */
    FRAME_MARGIN = 1024, /* bytes below a frame that are still in use: callees and the red zone */
};

struct context {
    ucontext_t registers;
    const void *stack; /* its lowest address */
    size_t stack_size;
    void *sanitizer_state;
};

struct scheduler {
    int epoll, wake;
    bool is_started;
    struct context context;
    struct heap timers;
    pthread_mutex_t mutex; /* guards what follows */
    TAILQ_HEAD(fiber_queue, fiber) runnable;
    size_t runnable_count;
    bool is_asleep;
};

struct fiber {
    struct scheduler *scheduler;
    struct context context;
    char *mapping; /* a guard page, then the stack */
    void (*run)(void *);
    void *argument;
    atomic_bool is_cancelled;
    bool is_finished, has_timer;
    unsigned yield_calls;
    uintptr_t frame; /* the deepest one while it is suspended */
    int64_t deadline_ms, timer_ms;
    size_t timer_place;
    LIST_ENTRY(fiber) in_cond;
    bool is_runnable; /* under the scheduler's mutex, as is the link */
    TAILQ_ENTRY(fiber) in_runnable;
};

static _Thread_local struct fiber *current;

static size_t page_size(void)
{
    return (size_t)sysconf(_SC_PAGESIZE);
}

/* --- switching stacks --- */

/* On the stack that has just been entered. */
static void finish_switch(const struct context *own, struct context *previous)
{
#ifdef __SANITIZE_ADDRESS__
    __sanitizer_finish_switch_fiber(own->sanitizer_state, &previous->stack, &previous->stack_size);
#else
    (void)own, (void)previous;
#endif
}

/* Not with swapcontext(), about which AddressSanitizer warns. */
static void switch_context(struct context *from, struct context *to, bool is_last)
{
    volatile bool has_returned = false;
    getcontext(&from->registers);
    if (has_returned) {
        finish_switch(from, to);
        return;
    }
    has_returned = true;
#if defined(__SANITIZE_ADDRESS__)
    __sanitizer_start_switch_fiber(is_last ? NULL : &from->sanitizer_state, to->stack,
                                   to->stack_size);
#elif defined(__SANITIZE_THREAD__)
    from->sanitizer_state = __tsan_get_current_fiber();
    __tsan_switch_to_fiber(to->sanitizer_state, 0);
#endif
    (void)is_last;
    setcontext(&to->registers);
}

static void enter_fiber(void)
{
    struct fiber *f = current;
    finish_switch(&f->context, &f->scheduler->context);
    f->run(f->argument);
    f->is_finished = true;
    switch_context(&f->context, &f->scheduler->context, true);
}

static __attribute__((noinline)) void prepare_context(struct context *context, void *stack)
{
    context->stack = stack;
    context->stack_size = THREAD_STACK_SIZE;
    getcontext(&context->registers);
    context->registers.uc_stack = (stack_t){.ss_sp = stack, .ss_size = THREAD_STACK_SIZE};
    makecontext(&context->registers, enter_fiber, 0);
#if defined(__SANITIZE_ADDRESS__)
    __lsan_register_root_region(stack, THREAD_STACK_SIZE);
#elif defined(__SANITIZE_THREAD__)
    context->sanitizer_state = __tsan_create_fiber(0);
#endif
}

static bool map_stack(struct fiber *f)
{
    size_t size = page_size() + THREAD_STACK_SIZE;
    f->mapping = mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (f->mapping == MAP_FAILED)
        return false;
    if (mprotect(f->mapping + page_size(), THREAD_STACK_SIZE, PROT_READ | PROT_WRITE) == 0)
        return true;
    munmap(f->mapping, size);
    return false;
}

/* A TLS handshake leaves several pages behind that a waiting fiber does not need. */
static void trim_stack(const struct fiber *f)
{
    size_t unused = f->frame - FRAME_MARGIN - (uintptr_t)f->mapping;
    madvise(f->mapping, unused - unused % page_size(), MADV_DONTNEED);
}

static void free_fiber(struct fiber *f)
{
#if defined(__SANITIZE_ADDRESS__)
    __lsan_unregister_root_region(f->context.stack, f->context.stack_size);
    ASAN_UNPOISON_MEMORY_REGION(f->context.stack, f->context.stack_size);
#elif defined(__SANITIZE_THREAD__)
    __tsan_destroy_fiber(f->context.sanitizer_state);
#endif
    munmap(f->mapping, page_size() + THREAD_STACK_SIZE);
    free(f);
}

/* --- schedulers --- */

void fiber_wake(struct fiber *fiber)
{
    struct scheduler *s = fiber->scheduler;
    pthread_mutex_lock(&s->mutex);
    if (!fiber->is_runnable) {
        fiber->is_runnable = true;
        TAILQ_INSERT_TAIL(&s->runnable, fiber, in_runnable);
        s->runnable_count++;
    }
    bool was_asleep = s->is_asleep;
    s->is_asleep = false;
    pthread_mutex_unlock(&s->mutex);
    if (was_asleep)
        eventfd_write(s->wake, 1);
}

/* Takes this fiber off the queue, or the first one if it is NULL. */
static struct fiber *dequeue(struct scheduler *s, struct fiber *f)
{
    pthread_mutex_lock(&s->mutex);
    if (!f)
        f = TAILQ_FIRST(&s->runnable);
    if (f && f->is_runnable) {
        f->is_runnable = false;
        TAILQ_REMOVE(&s->runnable, f, in_runnable);
        s->runnable_count--;
    }
    pthread_mutex_unlock(&s->mutex);
    return f;
}

static bool is_timer_earlier(const void *a, const void *b)
{
    return ((const struct fiber *)a)->timer_ms < ((const struct fiber *)b)->timer_ms;
}

static void set_timer(struct fiber *f, int64_t at_ms)
{
    if (f->has_timer)
        heap_remove(&f->scheduler->timers, f);
    f->timer_ms = at_ms;
    f->has_timer = at_ms != INT64_MAX;
    if (f->has_timer)
        heap_push(&f->scheduler->timers, f);
}

/* A timer that is earlier than its fiber's deadline is for trimming the stack. */
static void fire_timers(struct scheduler *s)
{
    int64_t now = time_monotonic_ms();
    for (struct fiber *f; (f = heap_first(&s->timers)) && f->timer_ms <= now;) {
        bool is_due = f->deadline_ms <= now;
        set_timer(f, is_due ? INT64_MAX : f->deadline_ms);
        if (is_due)
            fiber_wake(f);
        else
            trim_stack(f);
    }
}

static int timeout_until(int64_t deadline_ms)
{
    if (deadline_ms == INT64_MAX)
        return -1;
    int64_t left = deadline_ms - time_monotonic_ms();
    return left < 0 ? 0 : (int)MIN(left, INT_MAX);
}

/* Returns the number of runnable fibers. */
static size_t set_asleep(struct scheduler *s, bool if_idle)
{
    pthread_mutex_lock(&s->mutex);
    size_t count = s->runnable_count;
    s->is_asleep = if_idle && !count;
    pthread_mutex_unlock(&s->mutex);
    return count;
}

static void wait_for_events(struct scheduler *s)
{
    const struct fiber *first = heap_first(&s->timers);
    int timeout_ms = set_asleep(s, true) ? 0 : timeout_until(first ? first->timer_ms : INT64_MAX);
    struct epoll_event events[EVENTS_MAX];
    int count = epoll_wait(s->epoll, events, EVENTS_MAX, timeout_ms);
    set_asleep(s, false);
    for (int i = 0; i < count; i++)
        if (events[i].data.ptr)
            fiber_wake(events[i].data.ptr);
    fire_timers(s);
}

static void resume(struct scheduler *s, struct fiber *f)
{
    current = f;
    switch_context(&s->context, &f->context, false);
    current = NULL;
    if (f->is_finished)
        free_fiber(dequeue(s, f));
}

static void *run_scheduler(void *scheduler)
{
    struct scheduler *s = scheduler;
    pthread_setname_np(pthread_self(), "fibers");
    for (;;) {
        wait_for_events(s);
        struct fiber *f;
        for (size_t turns = set_asleep(s, false); turns && (f = dequeue(s, NULL)); turns--)
            resume(s, f);
    }
    return NULL;
}

static bool start_scheduler(struct scheduler *s)
{
    *s = (struct scheduler){.epoll = epoll_create1(EPOLL_CLOEXEC),
                            .wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                            .timers = HEAP_OF(struct fiber, timer_place, is_timer_earlier),
                            .mutex = PTHREAD_MUTEX_INITIALIZER};
    TAILQ_INIT(&s->runnable);
    struct epoll_event event = {.events = EPOLLIN | EPOLLET}; /* so nobody has to read it */
    s->is_started = epoll_ctl(s->epoll, EPOLL_CTL_ADD, s->wake, &event) == 0 &&
                    thread_start_detached(run_scheduler, s, NULL);
    if (!s->is_started) {
        close(s->epoll);
        close(s->wake);
    }
    return s->is_started;
}

static struct scheduler *choose_scheduler(void)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static struct scheduler schedulers[SCHEDULERS_MAX];
    static unsigned long next;
    static long cores;
    pthread_mutex_lock(&mutex);
    if (!cores)
        cores = sysconf(_SC_NPROCESSORS_ONLN);
    struct scheduler *s = &schedulers[next++ % MAX(1, MIN(cores, SCHEDULERS_MAX))];
    bool is_running = s->is_started || start_scheduler(s);
    pthread_mutex_unlock(&mutex);
    return is_running ? s : NULL;
}

bool fiber_start(void (*run)(void *), void *argument)
{
    struct fiber *f = mem_alloc(sizeof *f);
    f->run = run;
    f->argument = argument;
    f->scheduler = choose_scheduler();
    if (!f->scheduler || !map_stack(f)) {
        free(f);
        return false;
    }
    prepare_context(&f->context, f->mapping + page_size());
    fiber_wake(f);
    return true;
}

/* --- waiting --- */

struct fiber *fiber_current(void)
{
    return current;
}

void fiber_cancel(struct fiber *fiber)
{
    atomic_store(&fiber->is_cancelled, true);
    fiber_wake(fiber);
}

bool fiber_is_cancelled(void)
{
    return current && atomic_load(&current->is_cancelled);
}

static __attribute__((noinline)) void return_to_scheduler(struct fiber *f)
{
    f->frame = (uintptr_t)__builtin_frame_address(0);
    switch_context(&f->context, &f->scheduler->context, false);
}

void fiber_suspend(const struct pollfd *fds, nfds_t count, int64_t deadline_ms)
{
    struct fiber *f = current;
    int epoll = f->scheduler->epoll;
    int64_t now = time_monotonic_ms();
    for (nfds_t i = 0; i < count; i++) {
        /* epoll's flags have the values of poll's. */
        struct epoll_event event = {.events = (uint16_t)fds[i].events, .data.ptr = f};
        if (fds[i].fd >= 0 && epoll_ctl(epoll, EPOLL_CTL_ADD, fds[i].fd, &event) != 0)
            deadline_ms = MIN(deadline_ms, now + RETRY_MS);
    }
    f->deadline_ms = deadline_ms;
    set_timer(f, MIN(deadline_ms, now + TRIM_AFTER_MS));
    return_to_scheduler(f);
    set_timer(f, INT64_MAX);
    for (nfds_t i = 0; i < count; i++)
        if (fds[i].fd >= 0)
            epoll_ctl(epoll, EPOLL_CTL_DEL, fds[i].fd, NULL);
}

int fiber_poll(struct pollfd *fds, nfds_t count, int64_t deadline_ms)
{
    while (!fiber_is_cancelled()) {
        if (current)
            fiber_suspend(fds, count, deadline_ms);
        int ready = poll(fds, count, current ? 0 : timeout_until(deadline_ms));
        if (ready < 0 ? errno != EINTR : ready > 0 || time_monotonic_ms() >= deadline_ms)
            return ready;
    }
    errno = ECANCELED;
    return -1;
}

bool fiber_yield(void)
{
    if (current && ++current->yield_calls % CALLS_PER_TURN == 0) {
        fiber_wake(current);
        return_to_scheduler(current);
    }
    return !fiber_is_cancelled();
}

/* Ignores a cancellation. */
static void suspend_on(struct fiber_cond *cond, pthread_mutex_t *mutex, int64_t deadline_ms)
{
    struct fiber *f = current;
    LIST_INSERT_HEAD(&cond->fibers, f, in_cond);
    pthread_mutex_unlock(mutex);
    fiber_suspend(NULL, 0, deadline_ms);
    pthread_mutex_lock(mutex);
    LIST_REMOVE(f, in_cond);
}

bool fiber_cond_wait(struct fiber_cond *cond, pthread_mutex_t *mutex, int64_t deadline_ms)
{
    if (!current && deadline_ms == INT64_MAX)
        return pthread_cond_wait(&cond->threads, mutex) == 0;
    if (!current)
        return thread_cond_wait_until(&cond->threads, mutex, deadline_ms);
    if (!fiber_is_cancelled())
        suspend_on(cond, mutex, deadline_ms);
    return !fiber_is_cancelled() && time_monotonic_ms() < deadline_ms;
}

void fiber_cond_broadcast(struct fiber_cond *cond)
{
    pthread_cond_broadcast(&cond->threads);
    for (struct fiber *f = LIST_FIRST(&cond->fibers); f; f = LIST_NEXT(f, in_cond))
        fiber_wake(f);
}

/* --- functions that block --- */

struct blocking_call {
    void (*function)(void *);
    void *argument;
    pthread_mutex_t mutex;
    struct fiber_cond finished;
    bool is_finished;
};

static void *run_blocking_call(void *argument)
{
    struct blocking_call *call = argument;
    call->function(call->argument);
    pthread_mutex_lock(&call->mutex);
    call->is_finished = true;
    fiber_cond_broadcast(&call->finished);
    pthread_mutex_unlock(&call->mutex);
    return NULL;
}

bool fiber_call_blocking(void (*function)(void *), void *argument, int64_t deadline_ms)
{
    static atomic_int helpers;
    if (!current) {
        function(argument);
        return true;
    }
    struct blocking_call call = {.function = function,
                                 .argument = argument,
                                 .mutex = PTHREAD_MUTEX_INITIALIZER,
                                 .finished.threads = PTHREAD_COND_INITIALIZER};
    while (atomic_fetch_add(&helpers, 1) >= HELPER_THREADS_MAX ||
           !thread_start_detached(run_blocking_call, &call, NULL)) {
        atomic_fetch_sub(&helpers, 1);
        int64_t now = time_monotonic_ms();
        if (now >= deadline_ms || fiber_poll(NULL, 0, now + RETRY_MS) < 0)
            return false;
    }
    pthread_mutex_lock(&call.mutex);
    while (!call.is_finished)
        suspend_on(&call.finished, &call.mutex, INT64_MAX);
    pthread_mutex_unlock(&call.mutex);
    atomic_fetch_sub(&helpers, 1);
    return true;
}
