/* One thread accepts the clients of all sockets, which come and go with Services, and hands them to
 * libmicrohttpd's thread. The library does not listen itself: it has only one socket, and spins
 * when it runs out of descriptors. */
#include "kube-proxy/services/health_page.h"
#include <errno.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/resource.h>
#include "common/base/accept.h"
#include "common/base/address.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/http/microhttpd_listener.h"

enum { IDLE_SECONDS = 30, CONNECTIONS_MAX = 4096, CONNECTION_BYTES = 16 << 10 };

struct health_page {
    health_page_fn *fn;
    void *userdata;
    struct MHD_Daemon *daemon;
    int listeners, stop; /* an epoll instance, and an eventfd */
    size_t listener_count;
    pthread_t thread;
    pthread_mutex_t lock; /* keeps a listener open while a client is accepted */
};

static size_t descriptor_limit(void)
{
    struct rlimit limit = {.rlim_max = 1024};
    getrlimit(RLIMIT_NOFILE, &limit);
    return limit.rlim_max; /* httpd_listen() raises the soft limit to it */
}

static struct health_request describe_request(struct MHD_Connection *connection, const char *path)
{
    struct sockaddr_storage from = {0}, to = {0};
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    if (!info ||
        getsockname(info->connect_fd, (struct sockaddr *)&to, &(socklen_t){sizeof to}) != 0 ||
        getpeername(info->connect_fd, (struct sockaddr *)&from, &(socklen_t){sizeof from}) != 0)
        return (struct health_request){.path = path};
    in_port_t port = to.ss_family == AF_INET ? ((struct sockaddr_in *)&to)->sin_port
                                             : ((struct sockaddr_in6 *)&to)->sin6_port;
    struct address own = address_of_socket(&to);
    return (struct health_request){path, ntohs(port), own.family == AF_INET6,
                                   address_of_socket(&from), own};
}

static enum MHD_Result serve_page(void *server, struct MHD_Connection *connection, const char *path,
                                  const char *method, const char *version, const char *body,
                                  size_t *body_left, void **request)
{
    (void)method;
    (void)version;
    (void)body;
    if (!*request || *body_left) { /* an answer before the request's end closes the connection */
        *request = server;
        *body_left = 0;
        return MHD_YES;
    }
    const struct health_page *page = server;
    struct health_answer answer = {0};
    struct health_request described = describe_request(connection, path);
    unsigned status = page->fn(page->userdata, &described, &answer);
    cleanup_buf struct buf text = answer.json;
    if (status == 404)
        buf_adds(&text, "404 page not found\n");
    struct MHD_Response *r =
        MHD_create_response_from_buffer(text.len, text.data, MHD_RESPMEM_MUST_COPY);
    if (!r)
        return MHD_NO;
    MHD_add_response_header(r, "Content-Type",
                            status == 404 ? "text/plain; charset=utf-8" : "application/json");
    MHD_add_response_header(r, "X-Content-Type-Options", "nosniff");
    if (*answer.weight)
        MHD_add_response_header(r, "X-Load-Balancing-Endpoint-Weight", answer.weight);
    enum MHD_Result queued = MHD_queue_response(connection, status, r);
    MHD_destroy_response(r);
    return queued;
}

/* Returns false if accepting must pause. */
static bool accept_one(struct health_page *page)
{
    struct epoll_event ready;
    struct sockaddr_storage from;
    socklen_t from_len = sizeof from;
    int fd = ACCEPT_NONE;
    pthread_mutex_lock(&page->lock);
    if (epoll_wait(page->listeners, &ready, 1, 0) == 1)
        fd = accept_client(ready.data.fd, (struct sockaddr *)&from, &from_len);
    pthread_mutex_unlock(&page->lock);
    if (fd >= 0) /* The library closes it after a failure, as at its connection limit. */
        MHD_add_connection(page->daemon, fd, (struct sockaddr *)&from, from_len);
    return fd != ACCEPT_PAUSE;
}

static void *accept_clients(void *argument)
{
    struct health_page *page = argument;
    struct pollfd fds[] = {{.fd = page->stop, .events = POLLIN},
                           {.fd = page->listeners, .events = POLLIN}};
    while (poll(fds, ARRAY_LEN(fds), -1) < 0 || !fds[0].revents)
        if (!accept_one(page))
            time_sleep_ms(ACCEPT_PAUSE_MS);
    return NULL;
}

static void free_page(struct health_page *page)
{
    if (page->daemon)
        MHD_stop_daemon(page->daemon);
    if (page->listeners >= 0)
        close(page->listeners);
    if (page->stop >= 0)
        close(page->stop);
    pthread_mutex_destroy(&page->lock);
    free(page);
}

struct health_page *health_page_start(health_page_fn *fn, void *userdata, struct error **err)
{
    struct health_page *page = mem_alloc(sizeof *page);
    *page = (struct health_page){.fn = fn,
                                 .userdata = userdata,
                                 .listeners = epoll_create1(EPOLL_CLOEXEC),
                                 .stop = eventfd(0, EFD_CLOEXEC)};
    pthread_mutex_init(&page->lock, NULL);
    unsigned connections = (unsigned)MIN(descriptor_limit() / 8, CONNECTIONS_MAX);
    page->daemon = MHD_start_daemon(
        MICROHTTPD_LISTENER_FLAGS, 0, NULL, NULL, serve_page, page, MHD_OPTION_CONNECTION_TIMEOUT,
        IDLE_SECONDS, MHD_OPTION_CONNECTION_LIMIT, connections, MHD_OPTION_PER_IP_CONNECTION_LIMIT,
        connections / 4, MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)CONNECTION_BYTES,
        MHD_OPTION_THREAD_STACK_SIZE, THREAD_STACK_SIZE, MHD_OPTION_END);
    if (page->listeners >= 0 && page->stop >= 0 && page->daemon &&
        thread_start(&page->thread, accept_clients, page))
        return page;
    error_setf(err, "cannot start an HTTP server, for lack of descriptors or threads");
    free_page(page);
    return NULL;
}

void health_page_stop(struct health_page *page)
{
    eventfd_write(page->stop, 1);
    pthread_join(page->thread, NULL);
    free_page(page);
}

int health_page_listen(struct health_page *page, health_page_listen_fn *open_socket,
                       const char *address, struct error **err)
{
    if (page->listener_count >= descriptor_limit() / 4) {
        error_setf(err, "health checks already use a quarter of kube-proxy's file descriptors");
        return -1;
    }
    int port, listener = open_socket(address, &port, err);
    if (listener < 0)
        return -1;
    struct epoll_event wanted = {.events = EPOLLIN, .data.fd = listener};
    if (epoll_ctl(page->listeners, EPOLL_CTL_ADD, listener, &wanted) != 0) {
        error_set_errno(err, errno, "watching the socket");
        close(listener);
        return -1;
    }
    page->listener_count++;
    return listener;
}

void health_page_close(struct health_page *page, int listener)
{
    pthread_mutex_lock(&page->lock);
    epoll_ctl(page->listeners, EPOLL_CTL_DEL, listener, NULL);
    close(listener);
    pthread_mutex_unlock(&page->lock);
    page->listener_count--;
}
