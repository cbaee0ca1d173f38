/* See crash.h. The heap may be damaged when this code runs, so it allocates nothing. */
#include "common/program/crash.h"
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include "common/base/mem.h"
#include "common/json/json_trimmed.h"

enum { NAME_MAX_LEN = 64, LOWEST_LOG_FD = 10 };

static int log_fd = -1; /* opened at the start, before the program gives up its privileges */
static struct stat log_file;
static atomic_int serving_pid; /* a forked child may exit */

/* Makes its system calls directly, because the sanitizers intercept the C library's. */
__attribute__((no_sanitize("address", "thread", "undefined"))) void
crash_log_append(const char *text)
{
    struct stat file;
    /* A program that closes inherited descriptors may have reused the number. */
    if (log_fd < 0 || syscall(SYS_fstat, log_fd, &file) != 0 || file.st_ino != log_file.st_ino ||
        file.st_dev != log_file.st_dev)
        return;
    const volatile char *end = text;
    while (*end)
        end++;
    syscall(SYS_write, log_fd, text, end - text);
}

static void report(const char *reason, const char *detail)
{
    char line[256], digits[16] = "", *pid = digits + sizeof digits - 1;
    for (pid_t rest = getpid(); rest; rest /= 10)
        *--pid = (char)('0' + rest % 10);
    const char *parts[] = {"[", pid, "] crashed: ", reason, detail, "\n"};
    char *end = stpncpy(line, program_invocation_short_name, NAME_MAX_LEN);
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        end = stpcpy(end, parts[i]);
    crash_log_append(line);
    syscall(SYS_write, STDERR_FILENO, line, end - line);
}

static void on_fatal_signal(int number, siginfo_t *info, void *context)
{
    (void)context;
    /* systemd reports it itself when its watchdog ends a program. */
    bool is_watchdog = number == SIGABRT && info->si_pid == 1 &&
                       (info->si_code == SI_USER || info->si_code == SI_QUEUE);
    if (!is_watchdog)
        report("signal SIG", sigabbrev_np(number));
    (void)raise(number); /* now with its default action */
}

static void report_unexpected_exit(void)
{
    if (atomic_load(&serving_pid) == getpid())
        report("it exited without a request to stop", "");
}

void crash_set_serving(bool serving)
{
    atomic_store(&serving_pid, serving ? getpid() : 0);
}

void crash_reporting_start(void)
{
    const char *path = secure_getenv("SKIFF_FAULT_LOG");
    cleanup_close int fd = path ? open(path, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
    if (fd >= 0 && fstat(fd, &log_file) == 0) /* low numbers have a meaning to some programs */
        log_fd = fcntl(fd, F_DUPFD_CLOEXEC, LOWEST_LOG_FD);
    if (log_fd >= 0)
        json_check_trimmed(crash_log_append);

    static const int fatal[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL, SIGTRAP, SIGSYS};
    const struct sigaction action = {.sa_sigaction = on_fatal_signal,
                                     .sa_flags = SA_SIGINFO | SA_RESETHAND};
    for (size_t i = 0; i < ARRAY_LEN(fatal); i++) {
        struct sigaction before; /* a sanitizer's handler says more than ours */
        if (sigaction(fatal[i], NULL, &before) == 0 && before.sa_handler == SIG_DFL)
            sigaction(fatal[i], &action, NULL);
    }
    (void)atexit(report_unexpected_exit);
}
