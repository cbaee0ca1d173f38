/* See crash.h. The heap may be damaged when this code runs, so it allocates nothing. */
#include "common/program/crash.h"
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include "common/base/mem.h"
#include "common/json/json_trimmed.h"
#include "common/linux/child.h"
#include "common/program/backtrace.h"
#include "skiff_version.h"

enum { PART_MAX_LEN = 64, LINE_PARTS_MAX = 8, DIGITS_SIZE = 24 };
enum { LOWEST_LOG_FD = 10, REPORT_SECONDS = 2 };

static const int fatal_signals[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL, SIGTRAP, SIGSYS};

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

static const char *format_number(char digits[DIGITS_SIZE], uintptr_t number, unsigned base)
{
    char *first = &digits[DIGITS_SIZE - 1];
    *first = '\0';
    do {
        *--first = "0123456789abcdef"[number % base];
        number /= base;
    } while (number);
    return first;
}

/* Each line is written at once, because a damaged stack may end the report early. It begins with
 * the program's name and ID, because other programs may write to the same log. */
static void write_line(const char *const *parts)
{
    char line[LINE_PARTS_MAX * PART_MAX_LEN], digits[DIGITS_SIZE] = "";
    char *end = stpncpy(line, program_invocation_short_name, PART_MAX_LEN);
    end = stpcpy(stpcpy(stpcpy(end, "["), format_number(digits, (uintptr_t)getpid(), 10)), "] ");
    for (; *parts; parts++)
        end = stpncpy(end, *parts, PART_MAX_LEN);
    end = stpcpy(end, "\n");
    crash_log_append(line);
    syscall(SYS_write, STDERR_FILENO, line, end - line);
}

static void write_frame(const struct backtrace_frame *frame)
{
    char digits[DIGITS_SIZE] = "";
    write_line(ARGV("  at ", frame->file ? frame->file : "?", "+0x",
                    format_number(digits, frame->offset, 16)));
}

static void write_build(void)
{
    char id[BUILD_ID_SIZE];
    backtrace_build_id(id);
    write_line(ARGV("  Skiff " SKIFF_VERSION ", build ID ", *id ? id : "unknown"));
}

static void report_signal(const siginfo_t *info, ucontext_t *context)
{
    char digits[DIGITS_SIZE] = "";
    bool is_fault = info->si_code > 0; /* otherwise a process has sent it */
    void *address = is_fault ? info->si_addr : NULL;
    write_line(ARGV("crashed: signal SIG", sigabbrev_np(info->si_signo),
                    is_fault ? " at address 0x" : NULL,
                    format_number(digits, (uintptr_t)address, 16)));
    write_build();
    backtrace_walk(context, address, write_frame);
}

static void on_fatal_signal(int number, siginfo_t *info, void *context)
{
    static atomic_flag is_reported = ATOMIC_FLAG_INIT;
    /* systemd reports it itself when its watchdog ends a program. */
    bool is_watchdog = number == SIGABRT && info->si_pid == 1 &&
                       (info->si_code == SI_USER || info->si_code == SI_QUEUE);
    if (atomic_flag_test_and_set(&is_reported))
        sleep(REPORT_SECONDS); /* one bug often stops several threads; let the first one finish */
    else if (!is_watchdog)
        report_signal(info, context);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

static void report_unexpected_exit(void)
{
    if (atomic_load(&serving_pid) != getpid())
        return;
    write_line(ARGV("crashed: it exited without a request to stop"));
    write_build();
    backtrace_walk(NULL, NULL, write_frame);
}

void crash_remove_fatal_signals(sigset_t *set)
{
    for (size_t i = 0; i < ARRAY_LEN(fatal_signals); i++)
        sigdelset(set, fatal_signals[i]);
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

    /* All signals are blocked in the handler, so a second fault there ends the program. */
    struct sigaction action = {.sa_sigaction = on_fatal_signal,
                               .sa_flags = SA_SIGINFO | SA_ONSTACK};
    sigfillset(&action.sa_mask);
    for (size_t i = 0; i < ARRAY_LEN(fatal_signals); i++) {
        struct sigaction before; /* a sanitizer's handler says more than ours */
        if (sigaction(fatal_signals[i], NULL, &before) == 0 && before.sa_handler == SIG_DFL)
            sigaction(fatal_signals[i], &action, NULL);
    }
    (void)atexit(report_unexpected_exit);
}
