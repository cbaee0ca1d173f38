/* The sanitizers' settings. They are linked into the programs, so that they also hold in pods and
 * test machines, which do not inherit the environment. */
#include <dlfcn.h>
#include <link.h>
#include <stdarg.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/program/crash.h"

#define HOOK __attribute__((visibility("default"), no_sanitize("address", "thread", "undefined")))

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

HOOK void __sanitizer_on_print(const char *text)
{
    crash_log_append(text);
}

/* Programs exit without freeing their state; the churn test looks for leaks. Pods have memory
 * limits, and some suites preload a library. */
HOOK const char *__asan_default_options(void)
{
    return "detect_leaks=0:quarantine_size_mb=16:verify_asan_link_order=0:handle_abort=1";
}

HOOK const char *__ubsan_default_options(void)
{
    return "print_stacktrace=1";
}

HOOK const char *__tsan_default_options(void)
{
    return "report_thread_leaks=0:atexit_sleep_ms=0:second_deadlock_stack=1";
}

/* gRPC and Abseil are not instrumented, so their locks are invisible. Only their own calls of the C
 * library are ignored; our code is checked also when they call it. */
HOOK const char *__tsan_default_suppressions(void)
{
    return "called_from_lib:libgrpc_unsecure.so\n"
           "called_from_lib:libgpr.so\n"
           "called_from_lib:libstdc++.so\n"
           "called_from_lib:libabsl_cord.so\n"
           "called_from_lib:libabsl_cord_internal.so\n"
           "called_from_lib:libabsl_graphcycles_internal.so\n"
           "called_from_lib:libabsl_status.so\n"
           "called_from_lib:libabsl_strings.so\n"
           "called_from_lib:libabsl_synchronization.so\n"
           "called_from_lib:libabsl_time_zone.so\n"
           /* glibc frees an ended thread's storage under a lock of its own. */
           "race:_dl_deallocate_tls\n"
           /* It does the same with its shared copy of resolv.conf when that file changes. */
           "race:__libc_alloc_buffer_allocate\n";
}

/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

#ifdef __SANITIZE_THREAD__
/* ThreadSanitizer's own functions, which the ones below replace. */
int checked_epoll_ctl(int set, int operation, int fd,
                      struct epoll_event *event) __asm__("__interceptor_epoll_ctl");
int checked_close(int fd) __asm__("__interceptor_close");
int checked_connect(int fd, __CONST_SOCKADDR_ARG address,
                    socklen_t length) __asm__("__interceptor_connect");

/* libraft closes an eventfd just before libuv takes it off its own thread's epoll set, which is
 * harmless. libuv passes an event with that call; our threaded servers pass NULL and are checked.
 * It ends in a tail call, so that called_from_lib still sees which library has called. */
#define TAIL_CALLS __attribute__((optimize("O2", "optimize-sibling-calls")))
HOOK TAIL_CALLS int epoll_ctl(int set, int operation, int fd, struct epoll_event *event)
{
    if (operation == EPOLL_CTL_DEL && event)
        return (int)syscall(SYS_epoll_ctl, set, operation, fd, event);
    return checked_epoll_ctl(set, operation, fd, event);
}

void AnnotateIgnoreWritesBegin(const char *file, int line);
void AnnotateIgnoreWritesEnd(const char *file, int line);

/* gRPC closes the connections that we hand to it. If that call were suppressed like its others, the
 * next file with that number would be taken for the connection. It is recorded, but not checked. */
HOOK int close(int fd)
{
    struct dl_find_object caller;
    if (_dl_find_object(__builtin_return_address(0), &caller) != 0 ||
        !strstr(caller.dlfo_link_map->l_name, "/libgrpc"))
        return checked_close(fd);
    AnnotateIgnoreWritesBegin(__FILE__, __LINE__);
    int result = checked_close(fd);
    AnnotateIgnoreWritesEnd(__FILE__, __LINE__);
    return result;
}

/* AF_UNSPEC aborts a connection, which any thread may do. It would count as a new descriptor. */
HOOK TAIL_CALLS int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t length)
{
    if (address.__sockaddr__->sa_family == AF_UNSPEC)
        return (int)syscall(SYS_connect, fd, address.__sockaddr__, length);
    return checked_connect(fd, address, length);
}

/* libuv closes files this way. Unseen, that would make a reused descriptor seem shared. */
HOOK long syscall(long number, ...)
{
    static long (*_Atomic unchecked)(long, ...);
    long a[6];
    va_list arguments;
    va_start(arguments, number);
    for (int i = 0; i < 6; i++) /* the kernel ignores what a call does not take */
        a[i] = va_arg(arguments, long);
    va_end(arguments);
    if (number == SYS_close)
        return close((int)a[0]);
    if (!unchecked)
        unchecked = dlsym(RTLD_NEXT, "syscall");
    return unchecked(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
#endif
