/* The queue of future events, and the clocks, random numbers and log that follow from it. */
#include <inttypes.h>
#include <stdarg.h>
#include <unistd.h>
#include "tests/chaos/simulation/system/system.h"

#define EVENTS_MAX 3000000
#define CPU_PERIOD (100 * MS)
#define EPOCH      (1800000000 * SECOND)

struct event {
    int64_t time;
    struct process *process;
    callback *run;
    void *data;
};

struct world world;
static struct event queue[1 << 16]; /* sorted, with the next one last */
static size_t queued, handled;

uint64_t mix(uint64_t hash, uint64_t value)
{
    hash = (hash ^ value) * 0xbf58476d1ce4e5b9U + 1;
    hash = (hash ^ hash >> 29) * 0x94d049bb133111ebU;
    return hash ^ hash >> 32;
}

int64_t random_below(int64_t limit)
{
    world.random += 0x9e3779b97f4a7c15U;
    return (int64_t)(mix(world.random, world.random >> 30) % (uint64_t)limit);
}

bool one_in(int64_t n)
{
    return random_below(n) == 0;
}

int64_t random_delay(int64_t typical)
{
    return 1 + random_below(typical * (one_in(40) ? 20 : 2));
}

void schedule(struct process *process, int64_t delay, callback *run, void *data)
{
    if (queued == ARRAY_LEN(queue))
        violation("too many events are waiting");
    size_t i = queued++;
    for (; i > 0 && queue[i - 1].time <= world.now + delay; i--)
        queue[i] = queue[i - 1];
    queue[i] = (struct event){world.now + delay, process, run, data};
}

void unschedule(const void *data)
{
    size_t i = 0;
    while (i < queued && queue[i].data != data)
        i++;
    if (i < queued)
        memmove(queue + i, queue + i + 1, (--queued - i) * sizeof(*queue));
}

void process_block(int64_t duration)
{
    struct host *h = world.process->host;
    h->blocked_until = MAX(h->blocked_until, world.now) + duration;
}

static int64_t time_until_runnable(const struct process *p)
{
    int64_t wait = MAX(p->paused_until, p->host->blocked_until) - world.now;
    int64_t phase = (world.now + p->host->number * CPU_PERIOD / HOSTS) % CPU_PERIOD;
    return wait <= 0 && world.throttled && phase >= CPU_PERIOD / 10 ? CPU_PERIOD - phase : wait;
}

static void dispatch_events(void *unused)
{
    while (!world.finished) {
        if (queued == 0 || ++handled > EVENTS_MAX)
            violation("the schedule does not end");
        struct event e = queue[--queued];
        world.now = e.time;
        world.process = e.process;
        world.fingerprint = mix(world.fingerprint, (uint64_t)e.time + world.random);
        if (e.process && e.process->dead)
            continue;
        int64_t wait = e.process ? time_until_runnable(e.process) : 0;
        if (wait > 0)
            schedule(e.process, wait, e.run, e.data);
        else
            e.run(e.data);
    }
}

void world_run(void)
{
    while (!world.finished) { /* again after each abandon_event() */
        world.process = NULL;
        thread_spawn(dispatch_events, NULL);
    }
}

void world_reset(uint64_t seed, bool verbose)
{
    heap_reset();
    threads_reset();
    queued = handled = 0;
    world = (struct world){.seed = seed, .random = mix(seed, 0), .verbose = verbose};
    for (struct host *h = world.hosts; h < world.hosts + HOSTS; h++) {
        h->number = (int)(h - world.hosts);
        h->clock_offset = (100 + random_below(1000)) * SECOND;
        disk_erase(h);
    }
}

void trace(const char *format, ...)
{
    if (!world.verbose)
        return;
    printf("%10.6f h%c ", (double)world.now / SECOND,
           world.process ? '0' + world.process->host->number : '-');
    va_list arguments;
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

void violation(const char *format, ...)
{
    printf("seed %" PRIu64 ": ", world.seed);
    va_list arguments;
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
    _exit(VIOLATION_STATUS);
}

void __wrap___assert_fail(const char *condition, const char *file, unsigned line,
                          const char *function)
{
    trace("aborts");
    violation("assertion failed in %s: %s", function, condition);
}

void __wrap_log_write(char severity, const char *file, int line, const char *message, ...)
{
    if (!world.verbose)
        return;
    cleanup_buf struct buf pairs = {0};
    va_list arguments;
    va_start(arguments, message);
    for (const char *key, *value;
         (key = va_arg(arguments, const char *)) && (value = va_arg(arguments, const char *));)
        buf_printf(&pairs, " %s=%s", key, value);
    va_end(arguments);
    trace("%c %s%s", severity, message, buf_str(&pairs));
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *out)
{
    int64_t time = world.now + (clock == CLOCK_REALTIME ? EPOCH : 0) +
                   (world.process ? world.process->host->clock_offset : 0);
    *out = (struct timespec){time / SECOND, time % SECOND * 1000};
    return 0;
}

ssize_t __wrap_getrandom(void *out, size_t len, unsigned flags)
{
    for (size_t i = 0; i < len; i++)
        ((uint8_t *)out)[i] = (uint8_t)random_below(256);
    return (ssize_t)len;
}

int __wrap_gnutls_rnd(int level, void *out, size_t len)
{
    __wrap_getrandom(out, len, 0);
    return 0;
}
