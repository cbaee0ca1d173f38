/* Output is read from pipes while a pidfd reports the program's exit. The end of a pipe says
 * nothing about that: a program may close it early, or pass it on to a daemon. Input from a
 * buffer is passed as a file in memory, so nothing here ever waits to write. */
#include "common/linux/child.h"
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include "common/base/mem.h"
#include "common/base/timefmt.h"

/* KILL_WAIT_MS: a process that waits for a disk may outlive SIGKILL indefinitely. */
enum { STREAMS = 3, DEFAULT_OUTPUT_MAX = 64 << 20, POLL_MS = 10, KILL_WAIT_MS = 5000 };

struct child {
    const struct child_command *command;
    pid_t pid;           /* 0 once it has been reaped */
    int pidfd;           /* -1 if the kernel or a seccomp filter refuses it */
    int theirs[STREAMS]; /* become the program's descriptors 0, 1 and 2 */
    int ours[STREAMS];   /* the reading ends of pipes, or -1 */
};

static void close_all(int *fds, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        mem_cleanup_close(&fds[i]);
        fds[i] = -1;
    }
}

/* The copy is above 2, so that setting up one standard stream cannot overwrite another. */
static int duplicate(int fd)
{
    return fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, STREAMS);
}

/* A file, unlike a pipe, cannot block us or raise SIGPIPE when the program does not read it. */
static int open_input(const struct buf *input)
{
    cleanup_close int file = memfd_create("input", MFD_CLOEXEC);
    if (file < 0 || pwrite(file, buf_str(input), input->len, 0) != (ssize_t)input->len)
        return -1;
    return duplicate(file);
}

static int open_stream(struct child *child, int number, const struct child_stream *stream)
{
    if (stream->fd)
        return duplicate(*stream->fd);
    if (!stream->buffer) {
        cleanup_close int null = open("/dev/null", O_RDWR | O_CLOEXEC);
        return duplicate(null);
    }
    if (number == STDIN_FILENO)
        return open_input(stream->buffer);
    if (number == STDERR_FILENO && stream->buffer == child->command->out.buffer)
        return duplicate(child->theirs[STDOUT_FILENO]);
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return -1;
    child->ours[number] = ends[0];
    cleanup_close int writing = ends[1];
    return duplicate(writing);
}

static size_t count_strings(const char *const *strings)
{
    size_t count = 0;
    while (strings && strings[count])
        count++;
    return count;
}

static bool is_overridden(const char *variable, const char *const *overrides)
{
    for (; overrides && *overrides; overrides++)
        if (strncmp(variable, *overrides, strcspn(variable, "=") + 1) == 0)
            return true;
    return false;
}

/* The caller frees the array, but not the strings. */
static const char **merge_environment(const char *const *added)
{
    size_t inherited_count = count_strings((const char *const *)environ);
    size_t added_count = count_strings(added), count = 0;
    const char **all = mem_alloc((inherited_count + added_count + 1) * sizeof *all);
    for (size_t i = 0; i < inherited_count; i++)
        if (!is_overridden(environ[i], added))
            all[count++] = environ[i];
    for (size_t i = 0; i < added_count; i++)
        if (!is_overridden(added[i], added + i + 1))
            all[count++] = added[i];
    return all;
}

static void init_attributes(posix_spawnattr_t *attributes, bool own_session)
{
    sigset_t signals;
    sigemptyset(&signals);
    posix_spawnattr_init(attributes);
    posix_spawnattr_setsigmask(attributes, &signals);
    sigaddset(&signals, SIGPIPE);
    posix_spawnattr_setsigdefault(attributes, &signals);
    posix_spawnattr_setflags(attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                             (own_session ? POSIX_SPAWN_SETSID : 0));
}

/* Returns 0 or an errno value. */
static int start(struct child *child)
{
    const struct child_command *command = child->command;
    const struct child_stream *streams[STREAMS] = {&command->in, &command->out, &command->err};
    cleanup_free const char **environment = merge_environment(command->env);
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    init_attributes(&attributes, command->own_session);
    int failure = posix_spawn_file_actions_init(&actions);
    for (int i = 0; i < STREAMS && !failure; i++) {
        int fd = child->theirs[i] = open_stream(child, i, streams[i]);
        failure = fd < 0 ? errno : posix_spawn_file_actions_adddup2(&actions, fd, i);
    }
    if (!failure)
        failure = posix_spawnp(&child->pid, command->argv[0], &actions, &attributes,
                               (char *const *)command->argv, (char *const *)environment);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    close_all(child->theirs, STREAMS);
    return failure;
}

/* Waits for output or the exit, for at most the given time. */
static void wait_for_event(struct child *child, int64_t ms)
{
    struct pollfd fds[STREAMS] = {{.fd = child->pidfd, .events = POLLIN},
                                  {.fd = child->ours[STDOUT_FILENO], .events = POLLIN},
                                  {.fd = child->ours[STDERR_FILENO], .events = POLLIN}};
    int64_t longest = child->pidfd < 0 ? POLL_MS : INT32_MAX;
    if (poll(fds, STREAMS, (int)(ms < longest ? ms : longest)) <= 0)
        return;
    for (int i = STDOUT_FILENO; i < STREAMS; i++)
        if (fds[i].revents && !(fds[i].revents & POLLIN))
            close_all(&child->ours[i], 1);
}

/* Reads all that is in the pipe now. Returns false if the program must be stopped. */
static bool collect(const struct child_command *command, int fd, struct buf *output,
                    struct error **err)
{
    int available = 0;
    if (fd < 0 || ioctl(fd, FIONREAD, &available) != 0 || available == 0)
        return true;
    size_t limit = command->output_max ? command->output_max : DEFAULT_OUTPUT_MAX;
    if (output->len + (size_t)available > limit) {
        error_setf(err, "%s printed more than %zu bytes", command->argv[0], limit);
        return false;
    }
    buf_reserve(output, (size_t)available + 1);
    ssize_t got = read(fd, output->data + output->len, (size_t)available);
    output->len += got > 0 ? (size_t)got : 0;
    output->data[output->len] = '\0';
    if (!command->on_output || command->on_output(command->context))
        return true;
    error_setf(err, "%s was cancelled", command->argv[0]);
    return false;
}

static int exit_code(const char *program, int status, struct error **err)
{
    if (WIFSIGNALED(status)) {
        error_setf(err, "%s was killed by signal %d", program, WTERMSIG(status));
        return 128 + WTERMSIG(status);
    }
    if (WEXITSTATUS(status))
        error_setf(err, "%s failed with exit code %d", program, WEXITSTATUS(status));
    return WEXITSTATUS(status);
}

static int supervise(struct child *child, struct error **err)
{
    const struct child_command *command = child->command;
    int64_t deadline = command->timeout_ms == CHILD_NO_TIMEOUT
                           ? INT64_MAX
                           : time_monotonic_ms() + command->timeout_ms;
    for (;;) {
        int64_t left = deadline - time_monotonic_ms();
        wait_for_event(child, left > 0 ? left : 0);
        int status = 0;
        pid_t reaped = waitpid(child->pid, &status, WNOHANG);
        if (reaped)
            child->pid = 0;
        if (reaped < 0) {
            error_set_errno(err, errno, "wait for %s", command->argv[0]);
            return CHILD_ABORTED;
        }
        if (!collect(command, child->ours[STDOUT_FILENO], command->out.buffer, err) ||
            !collect(command, child->ours[STDERR_FILENO], command->err.buffer, err))
            return CHILD_ABORTED;
        if (reaped)
            return exit_code(command->argv[0], status, err);
        if (left <= 0) {
            error_setf(err, "%s did not finish within %g s", command->argv[0],
                       (double)command->timeout_ms / 1000);
            return CHILD_TIMED_OUT;
        }
    }
}

/* A process that hangs in the kernel, on a dead disk for example, survives SIGKILL. It is left
 * behind, so that the caller's deadline still holds. */
static void kill_and_reap(const struct child *child)
{
    kill(child->command->own_session ? -child->pid : child->pid, SIGKILL);
    int64_t deadline = time_monotonic_ms() + KILL_WAIT_MS;
    while (waitpid(child->pid, NULL, WNOHANG) == 0 && time_monotonic_ms() < deadline)
        time_sleep_ms(POLL_MS);
}

/* An ignored SIGCHLD is inherited from whoever started us, and discards exit codes. */
static void keep_exit_codes(void)
{
    struct sigaction action;
    if (sigaction(SIGCHLD, NULL, &action) == 0 && action.sa_handler == SIG_IGN)
        signal(SIGCHLD, SIG_DFL);
}

int child_run(const struct child_command *command, struct error **err)
{
    assert(command->timeout_ms > 0 || command->timeout_ms == CHILD_NO_TIMEOUT);
    keep_exit_codes();
    struct child child = {.command = command, .theirs = {-1, -1, -1}, .ours = {-1, -1, -1}};
    int result = CHILD_NOT_STARTED, failure = start(&child);
    if (failure) {
        error_set_errno(err, failure, "run %s", command->argv[0]);
    } else {
        child.pidfd = (int)syscall(SYS_pidfd_open, child.pid, 0);
        result = supervise(&child, err);
        if (child.pid)
            kill_and_reap(&child);
        close_all(&child.pidfd, 1);
    }
    close_all(child.ours, STREAMS);
    return result;
}
