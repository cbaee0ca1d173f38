/* Preloaded into all programs of a sandbox, this library shifts the wall clock of each host.
 * The offset in seconds is the 64-bit number in the file $CHAOS_CLOCKS/HOSTNAME. The file is
 * mapped, so a jump reaches all processes of the host at the same instant, as on a real machine.
 * Monotonic clocks do not jump. */
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *offset;
static int (*real)(clockid_t, struct timespec *);

/* Not at the first call, which may come from inside a sanitizer's malloc(). */
__attribute__((constructor)) static void find_real_function(void)
{
    real = dlsym(RTLD_NEXT, "clock_gettime");
}

__attribute__((constructor)) static void map_offset(void)
{
    const char *directory = getenv("CHAOS_CLOCKS");
    char host[HOST_NAME_MAX + 1], path[PATH_MAX];
    if (!directory || gethostname(host, sizeof host) != 0)
        return;
    snprintf(path, sizeof path, "%s/%s", directory, host);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    void *mapped = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, fd, 0);
    if (mapped != MAP_FAILED)
        offset = mapped;
    close(fd);
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
    int result = real ? real(clock, now) : (int)syscall(SYS_clock_gettime, clock, now);
    if (result == 0 && offset && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
        now->tv_sec += *offset;
    return result;
}

int gettimeofday(struct timeval *restrict out, void *restrict zone)
{
    (void)zone;
    struct timespec now;
    int result = clock_gettime(CLOCK_REALTIME, &now);
    TIMESPEC_TO_TIMEVAL(out, &now);
    return result;
}

time_t time(time_t *out)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (out)
        *out = now.tv_sec;
    return now.tv_sec;
}
