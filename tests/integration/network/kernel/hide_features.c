/* For /etc/ld.so.preload: hides the features that have a file in /etc/hidden-features. The names of
 * nftables expressions are misspelled on their way to the kernel, so the refusal is the real one.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_hidden(const char *feature)
{
    char path[64];
    snprintf(path, sizeof path, "/etc/hidden-features/%s", feature);
    return faccessat(AT_FDCWD, path, F_OK, 0) == 0;
}

static void misspell_expressions(int fd, const void *message, size_t size)
{
    static const char *const names[] = {"numgen", "fib", "hash", "masq"};
    int domain = 0;
    getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &(socklen_t){sizeof domain});
    for (size_t i = 0; domain == AF_NETLINK && i < sizeof names / sizeof *names; i++)
        for (char *at;
             (at = memmem(message, size, names[i], strlen(names[i]) + 1)) && is_hidden(names[i]);)
            *at = '_';
}

ssize_t send(int fd, const void *buf, size_t n, int flags)
{
    misspell_expressions(fd, buf, n);
    return sendto(fd, buf, n, flags, NULL, 0);
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    for (size_t i = 0; i < message->msg_iovlen; i++)
        misspell_expressions(fd, message->msg_iov[i].iov_base, message->msg_iov[i].iov_len);
    return syscall(SYS_sendmsg, fd, message, flags);
}

int access(const char *name, int type)
{
    if (!strstr(name, "/proc/sys/net/bridge") || !is_hidden("br_netfilter"))
        return faccessat(AT_FDCWD, name, type, 0);
    errno = ENOENT;
    return -1;
}
