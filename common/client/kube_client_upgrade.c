#include "common/client/kube_client_upgrade.h"
#include <errno.h>
#include <fcntl.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/client/kube_client_internal.h"

/* The response takes one round trip. */
enum { RESPONSE_MS = 10000, HEAD_MAX = 16384 };

cJSON *kube_client_all_servers(struct kube_client *c)
{
    return kube_servers_all(c->servers);
}

static bool send_request(struct connection *to, const char *text, int64_t deadline_ms)
{
    while (*text) {
        ssize_t n = connection_write(to, text, strlen(text));
        if (n < 0 ||
            (!n && connection_wait(to, CONNECTION_WRITE, deadline_ms, -1) != CONNECTION_READY))
            return false;
        text += n;
    }
    return true;
}

static bool read_head(struct connection *from, struct buf *head, int64_t deadline_ms)
{
    while (!strstr(buf_str(head), "\r\n\r\n")) {
        char bytes[1024];
        if (head->len > HEAD_MAX ||
            connection_wait(from, CONNECTION_READ, deadline_ms, -1) != CONNECTION_READY)
            return false;
        ssize_t n = connection_read(from, bytes, sizeof bytes);
        if (n < 0)
            return false;
        buf_add(head, bytes, (size_t)n);
    }
    return true;
}

int kube_client_upgrade(struct kube_client *c, const char *server, const char *path,
                        const char *protocol, struct error **err)
{
    cleanup_connection struct connection *to =
        connection_open(server, c->tls, CONNECT_TIMEOUT_MS, -1, err);
    if (!to)
        return -1;
    cleanup_free char *token = kube_client_authorization(c);
    cleanup_free char *request = mem_printf(
        "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: %s\r\nConnection: Upgrade\r\nUpgrade: %s\r\n%s%s%s\r\n",
        path, connection_authority(to), c->config.user_agent, protocol, c->config.impersonation,
        token ? token : "", token ? "\r\n" : "");
    cleanup_buf struct buf head = {0};
    int64_t deadline_ms = time_monotonic_ms() + RESPONSE_MS;
    bool answered = send_request(to, request, deadline_ms) && read_head(to, &head, deadline_ms);
    explicit_bzero(request, strlen(request));
    if (token)
        explicit_bzero(token, strlen(token));
    const char *status = answered ? buf_str(&head) : "no response";
    if (!text_after(status, "HTTP/1.1 101 ")) {
        error_setf(err, "GET %s: %.*s", path, (int)strcspn(status, "\r"), status);
        return -1;
    }
    int fd = fcntl(connection_fd(to), F_DUPFD_CLOEXEC, 0);
    if (fd < 0)
        error_set_errno(err, errno, "duplicate a socket");
    return fd;
}
