/* Signals and identity of a component's process.
 * The main thread waits here for the signal to stop. While it waits, it looks at how busy the
 * process is, and returns unused memory to the kernel. */
#include "common/base/architecture.h"
#include "common/program/component.h"
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "common/linux/service_notify.h"
#include "common/base/timefmt.h"
#include "common/program/crash.h"
#include "common/json/json_arena.h"

/* Process-wide because signals are: set by component_init_signals(), written by the handler. */
static int stop_fd = -1;
static atomic_bool stopping;
static pthread_rwlock_t state_in_use = PTHREAD_RWLOCK_INITIALIZER;

static void wake(void)
{
    uint64_t one = 1;
    if (stop_fd >= 0 && write(stop_fd, &one, sizeof(one)) < 0) {
        /* full counter: the waiter is woken already */
    }
}

static void on_stop_signal(int signo)
{
    (void)signo;
    int saved = errno;
    atomic_store(&stopping, true);
    wake();
    errno = saved;
}

static void on_sigpipe(int signo)
{
    (void)signo;
}

void component_init_signals(void)
{
    if (stop_fd >= 0)
        return;
    service_notify_init();
    stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (stop_fd < 0)
        abort();
    /* Handlers, not SIG_IGN and no blocked mask: programs that we start get the defaults back. */
    struct sigaction sa = {.sa_handler = on_sigpipe, .sa_flags = SA_RESTART};
    sigemptyset(&sa.sa_mask);
    sigaction(SIGPIPE, &sa, NULL);
    sa.sa_handler = on_stop_signal;
    sigaction(SIGTERM, &sa, NULL);
    sigaction(SIGINT, &sa, NULL);
}

#define SETTLED_MS     3000 /* by then the start is over */
#define REST_PERIOD_MS 2000
#define HEAP_PERIOD    5  /* looks: walking the heap takes longer */
#define CALM_SHARE     20 /* a process that used less than a twentieth of one processor is calm */
#define BUSY_PERIOD_MS 20000
#define BUSY_SHARE     200 /* a busy process spends at most this part of the time on its heap */

struct rest {
    unsigned looks;
    int64_t processor_ms; /* used at the last look */
    size_t resident;      /* after the heap was last given back */
    int64_t due_ms;       /* when a busy process does that again; monotonic */
};

static int64_t processor_time_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* Bytes; 0 when unknown. */
static size_t resident_memory(void)
{
    size_t size = 0, resident = 0;
    cleanup_fclose FILE *f = fopen("/proc/self/statm", "re");
    if (!f || fscanf(f, "%zu %zu", &size, &resident) != 2)
        return 0;
    return resident * (size_t)sysconf(_SC_PAGESIZE);
}

/* Gives memory back when the process has been calm since the last look. A busy one does so less
 * often, or when it has grown by a half: heartbeats alone keep a large cluster's programs busy. */
static void release(struct rest *r)
{
    int64_t now = processor_time_ms();
    bool first = r->looks == 0;
    bool calm = first || now - r->processor_ms < REST_PERIOD_MS / CALM_SHARE;
    int64_t began_ms = time_monotonic_ms();
    bool heap = r->looks++ % HEAP_PERIOD == 0 &&
                (calm || began_ms >= r->due_ms || resident_memory() > r->resident + r->resident / 2);
    r->processor_ms = now;
    if (heap) {
        json_arena_trim();
        mem_release_heap();
        r->resident = resident_memory();
        int64_t pause_ms = (time_monotonic_ms() - began_ms) * BUSY_SHARE;
        r->due_ms = began_ms + (pause_ms > BUSY_PERIOD_MS ? pause_ms : BUSY_PERIOD_MS);
    }
}

/* The main thread has nothing else to do while the others work, so it is the one that returns the
 * heap memory freed after startup, and later after a burst of work. */
void component_wait(void)
{
    component_init_signals();
    service_notify_ready("Running");
    crash_set_serving(true);
    struct rest rest = {0};
    while (!atomic_load(&stopping)) {
        struct pollfd p = {.fd = stop_fd, .events = POLLIN};
        int rc = poll(&p, 1, rest.looks == 0 ? SETTLED_MS : (int)time_until_tick_ms(REST_PERIOD_MS));
        if (rc < 0 && errno != EINTR)
            break;
        if (rc == 0) {
            service_watchdog_run_probe();
            release(&rest);
        }
    }
    crash_set_serving(false);
    service_notify("STOPPING=1");
    pthread_rwlock_wrlock(&state_in_use);
    pthread_rwlock_unlock(&state_in_use);
}

bool component_enter(void)
{
    pthread_rwlock_rdlock(&state_in_use);
    if (!component_stopping())
        return true;
    component_leave();
    return false;
}

void component_leave(void)
{
    pthread_rwlock_unlock(&state_in_use);
}

void component_request_stop(void)
{
    atomic_store(&stopping, true);
    wake();
}

bool component_stopping(void)
{
    return atomic_load(&stopping);
}

const char *component_user_agent(const char *component, struct buf *b)
{
    buf_printf(b, "%s/%s (linux/" ARCHITECTURE ") skiff/%s", component, KUBERNETES_VERSION,
               SKIFF_VERSION);
    return buf_str(b);
}
