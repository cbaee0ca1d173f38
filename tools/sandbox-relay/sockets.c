#include "tools/sandbox-relay/sockets.h"
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include "common/base/mem.h"

bool endpoint_parse(const char *address, int port, union endpoint *out)
{
    memset(out, 0, sizeof *out);
    if (!address || port < 1 || port > UINT16_MAX)
        return false;
    if (strchr(address, ':')) {
        out->v6.sin6_family = AF_INET6;
        out->v6.sin6_port = htons((uint16_t)port);
        return inet_pton(AF_INET6, address, &out->v6.sin6_addr) == 1;
    }
    out->v4.sin_family = AF_INET;
    out->v4.sin_port = htons((uint16_t)port);
    return inet_pton(AF_INET, address, &out->v4.sin_addr) == 1;
}

/* The IPv6 member covers all bytes of the union. */
bool endpoint_equal(const union endpoint *a, const union endpoint *b)
{
    return memcmp((const char *)&a->v6, (const char *)&b->v6, sizeof a->v6) == 0;
}

/* A socket stays in the namespace in which it was made, and setns() moves only this thread. */
static int socket_in(int network, int family, int type)
{
    if (network == OWN_NETWORK)
        return socket(family, type | SOCK_CLOEXEC, 0);
    cleanup_close int own = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    if (own < 0 || setns(network, CLONE_NEWNET) != 0)
        return -1;
    int fd = socket(family, type | SOCK_CLOEXEC, 0);
    if (setns(own, CLONE_NEWNET) != 0)
        abort(); /* the thread's next socket would be on the wrong side */
    return fd;
}

int socket_listen(int network, int type, const union endpoint *local, struct error **err)
{
    int fd = socket_in(network, local->any.sa_family, type);
    /* For UDP, SO_REUSEADDR would let us take the datagrams of another program. */
    int is_stream = (type & ~SOCK_NONBLOCK) == SOCK_STREAM;
    if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &is_stream, sizeof is_stream) == 0 &&
        bind(fd, &local->any, sizeof *local) == 0 && (!is_stream || listen(fd, SOMAXCONN) == 0))
        return fd;
    error_set_errno(err, errno, "listen");
    if (fd >= 0)
        close(fd);
    return -1;
}

int socket_connect(int network, int type, const union endpoint *remote)
{
    int fd = socket_in(network, remote->any.sa_family, type | SOCK_NONBLOCK);
    if (fd < 0 || connect(fd, &remote->any, sizeof *remote) == 0 || errno == EINPROGRESS)
        return fd;
    close(fd);
    return -1;
}
