#include "addons/ingress-controller/listeners.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/http/httpd.h"
#include "common/linux/host_address.h"

bool listeners_open(struct listeners *listeners, struct error **err)
{
    static const char *const addresses[SOCKET_COUNT] = {[SOCKET_HTTP4] = "0.0.0.0:8080",
                                                        [SOCKET_HTTP6] = "[::]:8080",
                                                        [SOCKET_TLS4] = "0.0.0.0:8443",
                                                        [SOCKET_TLS6] = "[::]:8443"};
    bool ok = true;
    for (int i = 0; i < SOCKET_COUNT; i++) {
        listeners->fds[i] = -1;
        if (!ok || (addresses[i][0] == '[' && !host_has_ipv6()))
            continue;
        listeners->fds[i] = httpd_listen_ipv6_only(addresses[i], &(int){0}, err);
        ok = listeners->fds[i] >= 0;
    }
    return ok;
}

void listeners_close(struct listeners *listeners)
{
    for (int i = 0; i < SOCKET_COUNT; i++) {
        if (listeners->fds[i] >= 0)
            close(listeners->fds[i]);
        listeners->fds[i] = -1;
    }
}

void listeners_wait(const struct listeners *listeners, int wake_fd)
{
    struct pollfd waits[SOCKET_COUNT + 1] = {[SOCKET_COUNT] = {wake_fd, POLLIN, 0}};
    for (int i = 0; i < SOCKET_COUNT; i++)
        waits[i] = (struct pollfd){.fd = listeners->fds[i], .events = POLLIN};
    while (poll(waits, SOCKET_COUNT + 1, -1) < 0 && errno == EINTR)
        continue;
}

char *listeners_variable(const struct listeners *listeners)
{
    struct buf variable = {0};
    buf_adds(&variable, "NGINX=");
    for (int i = 0; i < SOCKET_COUNT; i++)
        if (listeners->fds[i] >= 0)
            buf_printf(&variable, "%d;", listeners->fds[i]);
    return buf_take(&variable);
}

void listeners_inherit(const struct listeners *listeners)
{
    for (int i = 0; i < SOCKET_COUNT; i++)
        if (listeners->fds[i] >= 0)
            fcntl(listeners->fds[i], F_SETFD, 0);
}
