#include "common/http/microhttpd_listener.h"
#include <assert.h>
#include <poll.h>
#include "common/base/accept.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

struct microhttpd_listener {
    struct MHD_Daemon *daemon;
    struct pollfd sockets[MICROHTTPD_SOCKETS_MAX];
    size_t count;
    pthread_t thread;
};

static void accept_one(const struct microhttpd_listener *l, int listener)
{
    struct sockaddr_storage from;
    socklen_t from_len = sizeof from;
    int fd = accept_client(listener, (struct sockaddr *)&from, &from_len);
    if (fd == ACCEPT_PAUSE)
        time_sleep_ms(ACCEPT_PAUSE_MS);
    else if (fd >= 0) /* The library closes it after a failure, as at its connection limit. */
        MHD_add_connection(l->daemon, fd, (struct sockaddr *)&from, from_len);
}

static void *accept_clients(void *listener)
{
    struct microhttpd_listener *l = listener;
    for (;;) {
        poll(l->sockets, l->count, -1);
        for (size_t i = 0; i < l->count; i++)
            if (l->sockets[i].revents)
                accept_one(l, l->sockets[i].fd);
    }
    return NULL;
}

static void free_listener(struct microhttpd_listener *l)
{
    for (size_t i = 0; i < l->count; i++)
        close(l->sockets[i].fd);
    if (l->daemon)
        MHD_stop_daemon(l->daemon);
    free(l);
}

struct microhttpd_listener *microhttpd_listener_start_all(struct MHD_Daemon *daemon, const int *fds,
                                                          size_t count, struct error **err)
{
    assert(count > 0 && count <= MICROHTTPD_SOCKETS_MAX);
    struct microhttpd_listener *l = mem_alloc(sizeof *l);
    l->daemon = daemon;
    for (; l->count < count; l->count++)
        l->sockets[l->count] = (struct pollfd){.fd = fds[l->count], .events = POLLIN};
    if (daemon && thread_start(&l->thread, accept_clients, l))
        return l;
    error_setf(err, daemon ? "cannot start a thread" : "libmicrohttpd does not start");
    free_listener(l);
    return NULL;
}

struct microhttpd_listener *microhttpd_listener_start(struct MHD_Daemon *daemon, int fd,
                                                      struct error **err)
{
    return microhttpd_listener_start_all(daemon, &fd, 1, err);
}
