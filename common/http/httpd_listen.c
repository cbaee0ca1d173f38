/* Listening sockets. A file of its own, so that programs that only listen do not link the server.
 */
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/resource.h>
#include "common/http/httpd.h"
#include "common/base/mem.h"
#include "common/base/broker.h"
#include "common/base/text.h"

static void raise_fd_limit(void)
{
    struct rlimit limit;
    if (!getrlimit(RLIMIT_NOFILE, &limit) && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        setrlimit(RLIMIT_NOFILE, &limit);
    }
}

static int open_listener(const char *address, int ipv6_only, int *port, struct error **err)
{
    static const char unix_scheme[] = "unix://";
    raise_fd_limit();
    if (!strncmp(address, unix_scheme, sizeof unix_scheme - 1)) {
        *port = 0;
        const char *path = address + sizeof unix_scheme - 1;
        int listener = broker_listen(path);
        if (listener < 0)
            error_set_errno(err, errno, "listen on %s", path);
        return listener;
    }
    cleanup_free char *host = mem_strdup(address);
    char *colon = strrchr(host, ':');
    if (!colon) {
        error_setf(err, "listen address %s has no port", address);
        return -1;
    }
    *colon = 0;
    char *name = host;
    if (*name == '[' && colon > name && colon[-1] == ']') {
        colon[-1] = 0;
        name++;
    }
    struct addrinfo hints = {.ai_family = AF_UNSPEC,
                             .ai_socktype = SOCK_STREAM,
                             .ai_flags = AI_PASSIVE | AI_NUMERICSERV};
    struct addrinfo *info = NULL;
    int rc = getaddrinfo(*name ? name : "::", colon + 1, &hints, &info);
    if (rc) {
        error_setf(err, "listen address %s: %s", address, gai_strerror(rc));
        return -1;
    }
    bool ipv6 = info->ai_family == AF_INET6;
    int fd = socket(info->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int on = 1;
    /* Connections inherit TCP_NODELAY. Without it an event or a frame waits up to 40 ms for the
     * acknowledgement of the one before. */
    bool ok = fd >= 0 && !setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) &&
              !setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) &&
              (!ipv6 || !setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &ipv6_only, sizeof ipv6_only)) &&
              !bind(fd, info->ai_addr, info->ai_addrlen) && !listen(fd, 1024);
    int saved = errno;
    freeaddrinfo(info);
    if (!ok) {
        error_set_errno(err, saved, "listen on %s", address);
        if (fd >= 0)
            close(fd);
        return -1;
    }
    struct sockaddr_in6 bound = {0}; /* an IPv4 address has its port in the same place */
    socklen_t len = sizeof bound;
    getsockname(fd, (struct sockaddr *)&bound, &len);
    *port = ntohs(bound.sin6_port);
    return fd;
}

int httpd_listen(const char *address, int *port, struct error **err)
{
    return open_listener(address, false, port, err);
}

int httpd_listen_dual_stack(const char *address, int *port, struct error **err)
{
    const char *port_text = text_after(address, "0.0.0.0:");
    cleanup_free char *both = port_text ? mem_printf("[::]:%s", port_text) : NULL;
    int fd = both ? httpd_listen(both, port, NULL) : -1;
    return fd >= 0 ? fd : httpd_listen(address, port, err);
}

int httpd_listen_ipv6_only(const char *address, int *port, struct error **err)
{
    return open_listener(address, true, port, err);
}
