#include "kubelet/files/dns_relay.h"
#include <poll.h>
#include <resolv.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

/* The time-out leaves a second server its turn within a resolver's five seconds. A sole server gets
 * the C library's default. */
enum { QUERIES_MAX = 128, SERVER_TIMEOUT_SECONDS = 2, BUSY_PAUSE_MS = 5 };

static atomic_int running_queries;

int dns_relay_listen(const char *path, struct error **err)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof address.sun_path) {
        error_setf(err, "%s is too long for a socket", path);
        return -1;
    }
    memcpy(address.sun_path, path, strlen(path));
    unlink(path);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    /* The DNS pod need not run as root, and every local user can query these servers anyway. */
    if (fd >= 0 && bind(fd, (struct sockaddr *)&address, sizeof address) == 0 &&
        chmod(path, 0666) == 0 && listen(fd, SOMAXCONN) == 0)
        return fd;
    error_set_errno(err, errno, "listen on %s", path);
    if (fd >= 0)
        close(fd);
    return -1;
}

/* Returns the length of the response, or -1. */
static int resolve(const uint8_t *query, int length, uint8_t response[NS_MAXMSG])
{
    struct __res_state resolver = {0};
    if (res_ninit(&resolver) != 0)
        return -1;
    resolver.retrans = resolver.nscount > 1 ? SERVER_TIMEOUT_SECONDS : RES_TIMEOUT;
    resolver.retry = 2;
    int received = res_nsend(&resolver, query, length, response, NS_MAXMSG);
    res_nclose(&resolver);
    return received;
}

static void answer_connection(int fd)
{
    const struct timeval timeout = {.tv_sec = SERVER_TIMEOUT_SECONDS};
    uint8_t prefix[2], query[NS_PACKETSZ], response[sizeof prefix + NS_MAXMSG];
    if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) != 0 ||
        recv(fd, prefix, sizeof prefix, MSG_WAITALL) != sizeof prefix)
        return;
    int length = prefix[0] << 8 | prefix[1];
    if (length < NS_HFIXEDSZ || length > NS_PACKETSZ ||
        recv(fd, query, (size_t)length, MSG_WAITALL) != length)
        return;
    /* After an outage, the backlog is full of queries whose senders have given up. */
    if (poll(&(struct pollfd){.fd = fd}, 1, 0) > 0)
        return;
    length = resolve(query, length, response + sizeof prefix);
    if (length <= 0)
        return;
    response[0] = (uint8_t)(length >> 8);
    response[1] = (uint8_t)length;
    send(fd, response, sizeof prefix + (size_t)length, MSG_NOSIGNAL | MSG_DONTWAIT);
}

static void end_connection(int *fd)
{
    close(*fd);
    free(fd);
    running_queries--;
}

static void *serve_connection(void *fd)
{
    answer_connection(*(int *)fd);
    end_connection(fd);
    return NULL;
}

void dns_relay_accept(int listener, int timeout_ms)
{
    if (poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, timeout_ms) <= 0)
        return;
    int fd = running_queries < QUERIES_MAX ? accept4(listener, NULL, NULL, SOCK_CLOEXEC) : -1;
    if (fd < 0) {
        time_sleep_ms(BUSY_PAUSE_MS);
        return;
    }
    running_queries++;
    int *argument = mem_dup(&fd, sizeof fd);
    pthread_t thread;
    if (thread_start(&thread, serve_connection, argument))
        pthread_detach(thread);
    else
        end_connection(argument);
}
