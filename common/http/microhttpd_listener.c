#include "common/http/microhttpd_listener.h"
#include <poll.h>
#include <stdatomic.h>
#include "common/base/accept.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

struct microhttpd_listener {
    struct MHD_Daemon *daemon;
    int fd;
    pthread_t thread;
    atomic_bool is_stopping;
};

static void *accept_clients(void *listener)
{
    struct microhttpd_listener *l = listener;
    for (;;) {
        poll(&(struct pollfd){.fd = l->fd, .events = POLLIN}, 1, -1);
        if (l->is_stopping)
            return NULL;
        struct sockaddr_storage from;
        socklen_t from_len = sizeof from;
        int fd = accept_client(l->fd, (struct sockaddr *)&from, &from_len);
        if (fd == ACCEPT_PAUSE)
            time_sleep_ms(ACCEPT_PAUSE_MS);
        else if (fd >= 0) /* The library closes it after a failure, as at its connection limit. */
            MHD_add_connection(l->daemon, fd, (struct sockaddr *)&from, from_len);
    }
}

static void free_listener(struct microhttpd_listener *l)
{
    close(l->fd);
    if (l->daemon)
        MHD_stop_daemon(l->daemon);
    free(l);
}

struct microhttpd_listener *microhttpd_listener_start(struct MHD_Daemon *daemon, int fd,
                                                      struct error **err)
{
    struct microhttpd_listener *l = mem_alloc(sizeof *l);
    l->daemon = daemon;
    l->fd = fd;
    if (daemon && thread_start(&l->thread, accept_clients, l))
        return l;
    error_setf(err, daemon ? "cannot start a thread" : "libmicrohttpd does not start");
    free_listener(l);
    return NULL;
}

void microhttpd_listener_stop(struct microhttpd_listener *listener)
{
    listener->is_stopping = true;
    shutdown(listener->fd, SHUT_RDWR); /* ends the thread's poll() */
    pthread_join(listener->thread, NULL);
    free_listener(listener);
}
