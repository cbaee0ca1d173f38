/* The component's side of the broker, and the operations that either side performs.
 * A file is opened directly if its permissions allow that, and by the broker otherwise.
 * Each request has a socket of its own for the reply, so threads need no lock. */
#include "common/base/broker.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include "common/base/buf.h"
#include "common/base/descriptor_message.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"

static bool has_broker;

void broker_enable(void)
{
    has_broker = true;
}

static int fail(int error)
{
    errno = error;
    return -1;
}

static bool listen_at(int fd, const struct sockaddr_un *address)
{
    struct stat status;
    if (lstat(address->sun_path, &status) == 0 && S_ISSOCK(status.st_mode))
        unlink(address->sun_path); /* left by a process that was killed */
    /* The file gets the socket's mode. */
    return fchmod(fd, 0600) == 0 &&
           bind(fd, (const struct sockaddr *)address, sizeof *address) == 0 &&
           listen(fd, 1024) == 0;
}

static int open_socket(const char *path, bool listens)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (!memccpy(address.sun_path, path, '\0', sizeof address.sun_path))
        return fail(ENAMETOOLONG);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || (listens ? listen_at(fd, &address)
                           : connect(fd, (struct sockaddr *)&address, sizeof address) == 0))
        return fd;
    int error = errno;
    close(fd);
    return fail(error);
}

static bool make_parent(const char *path)
{
    cleanup_free char *copy = mem_strdup(path);
    const char *parent = dirname(copy);
    return access(parent, F_OK) == 0 || make_directories(parent, 0700, NULL);
}

int broker_perform(enum broker_operation operation, const char *path, const char *new_path)
{
    struct stat status;
    switch (operation) {
    case BROKER_OPEN:
        return open(path, O_RDONLY | O_CLOEXEC);
    case BROKER_CONNECT:
        return open_socket(path, false);
    case BROKER_LISTEN:
        return make_parent(path) ? open_socket(path, true) : -1;
    case BROKER_APPEND:
        return make_parent(path) ? open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600) : -1;
    case BROKER_IS_REGULAR:
        return lstat(path, &status) == 0 && S_ISREG(status.st_mode) ? 0 : fail(EINVAL);
    case BROKER_RENAME:
        return rename(path, new_path);
    case BROKER_UNLINK:
        return unlink(path);
    }
    return fail(EINVAL);
}

static int ask_broker(enum broker_operation operation, const char *path, const char *new_path)
{
    if (!has_broker)
        return broker_perform(operation, path, new_path);
    struct broker_request request = {.operation = (int)operation};
    if (!memccpy(request.path, path, '\0', sizeof request.path) ||
        !memccpy(request.new_path, new_path, '\0', sizeof request.new_path))
        return fail(ENAMETOOLONG);
    int reply[2], error = 0, fd = -1;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, reply) != 0)
        return -1;
    if (!descriptor_message_send(BROKER_FD, &request, sizeof request, reply[1]))
        error = errno;
    close(reply[1]);
    if (error == EPIPE) {
        log_error("The broker has exited; stopping, so that the service is restarted");
        kill(getpid(), SIGTERM);
    }
    if (!error && !descriptor_message_receive(reply[0], &error, sizeof error, &fd))
        error = EIO;
    close(reply[0]);
    if (error)
        return fail(error);
    return operation > BROKER_APPEND ? 0 : fd >= 0 ? fd : fail(EMFILE);
}

/* After a failed call. The store changes its working directory, and its broker does not. */
static bool needs_broker(const char *path)
{
    return has_broker && (errno == EACCES || (errno == ENOENT && *path != '/'));
}

static int try_then_ask(enum broker_operation operation, const char *path)
{
    int fd = broker_perform(operation, path, ""), error = errno;
    if (fd >= 0 || !needs_broker(path))
        return fd;
    fd = ask_broker(operation, path, "");
    return fd < 0 && errno == EACCES ? fail(error) : fd;
}

int broker_open(const char *path)
{
    return try_then_ask(BROKER_OPEN, path);
}

int broker_stat(const char *path, struct stat *status)
{
    if (stat(path, status) == 0)
        return 0;
    cleanup_close int fd = needs_broker(path) ? ask_broker(BROKER_OPEN, path, "") : -1;
    return fd < 0 ? -1 : fstat(fd, status);
}

char **broker_list(const char *path)
{
    cleanup_close int fd = broker_open(path);
    DIR *directory = fd < 0 ? NULL : fdopendir(fd);
    if (!directory)
        return NULL;
    fd = -1;
    char **names = NULL;
    size_t count = 0;
    for (const struct dirent *entry; (entry = readdir(directory));) {
        ARRAY_GROW(names, count);
        names[count++] = mem_strdup(entry->d_name);
    }
    closedir(directory);
    array_sort(names, count, sizeof *names, text_compare);
    ARRAY_GROW(names, count);
    names[count] = NULL;
    return names;
}

int broker_connect(const char *path)
{
    /* The server may check that its client is root. */
    return ask_broker(BROKER_CONNECT, path, "");
}

int broker_listen(const char *path)
{
    return ask_broker(BROKER_LISTEN, path, "");
}

int broker_append(const char *path)
{
    return ask_broker(BROKER_APPEND, path, "");
}

int broker_is_regular(const char *path)
{
    return ask_broker(BROKER_IS_REGULAR, path, "");
}

int broker_rename(const char *from, const char *to)
{
    return ask_broker(BROKER_RENAME, from, to);
}

int broker_unlink(const char *path)
{
    return ask_broker(BROKER_UNLINK, path, "");
}
