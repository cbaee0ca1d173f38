#include "tools/sandbox-relay/relay_tcp.h"
#include <poll.h>
#include <stdatomic.h>
#include "common/base/mem.h"
#include "common/base/tcp.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "tools/sandbox-relay/silent_nodes.h"

enum { CONNECTIONS_MAX = 4096, NEXT_TARGET_MS = 250, CONNECT_MS = 20000 };

static atomic_int connections;

struct tcp_connection {
    int client;
    struct targets targets;
};

struct direction {
    int from, to;
    size_t sent, received;
    bool has_ended;
    char data[16384];
};

/* A node that is switched off does not refuse, so the next target is tried beside it after a
 * moment, as in RFC 8305. */
static int connect_to_any(const struct targets *targets)
{
    struct pollfd attempts[TARGETS_MAX];
    int started = 0, pending = 0, connected = -1;
    while (connected < 0 && (pending || started < targets->count)) {
        if (started < targets->count) {
            int fd = socket_connect(targets->network, SOCK_STREAM, &targets->endpoints[started++]);
            if (fd < 0)
                continue;
            attempts[pending++] = (struct pollfd){.fd = fd, .events = POLLOUT};
        }
        bool is_last = started == targets->count;
        if (poll(attempts, (nfds_t)pending, is_last ? CONNECT_MS : NEXT_TARGET_MS) == 0 && is_last)
            break;
        for (int i = pending - 1; i >= 0 && connected < 0; i--) {
            if (!attempts[i].revents)
                continue;
            if (attempts[i].revents & POLLERR)
                close(attempts[i].fd);
            else
                connected = attempts[i].fd;
            attempts[i] = attempts[--pending];
        }
    }
    while (pending)
        close(attempts[--pending].fd);
    return connected;
}

static struct pollfd awaited_event(const struct direction *d)
{
    if (d->sent < d->received)
        return (struct pollfd){.fd = d->to, .events = POLLOUT};
    return (struct pollfd){.fd = d->has_ended ? -1 : d->from, .events = POLLIN};
}

/* False if either connection has been reset, or its peer has vanished. */
static bool advance(struct direction *d)
{
    if (d->sent == d->received) {
        ssize_t size = recv(d->from, d->data, sizeof d->data, 0);
        if (size < 0)
            return errno == EAGAIN;
        if (size == 0) {
            d->has_ended = true;
            shutdown(d->to, SHUT_WR);
            return true;
        }
        d->sent = 0;
        d->received = (size_t)size;
    }
    ssize_t size = send(d->to, d->data + d->sent, d->received - d->sent, MSG_NOSIGNAL);
    if (size >= 0) {
        d->sent += (size_t)size;
    } else if (errno == EPIPE) { /* what the receiver wrote before it closed is still passed on */
        d->sent = d->received;
        d->has_ended = true;
    }
    return size >= 0 || errno == EAGAIN || errno == EPIPE;
}

static bool copy_both_ways(int client, int server)
{
    struct direction both[] = {{.from = client, .to = server}, {.from = server, .to = client}};
    for (size_t i = 0; i < ARRAY_LEN(both); i++) {
        tcp_allow_pauses(both[i].to);
        tcp_set_reset_on_close(both[i].to, true); /* also if this process dies */
    }
    while (!both[0].has_ended || !both[1].has_ended || tcp_has_unsent(client) ||
           tcp_has_unsent(server)) {
        struct pollfd fds[] = {awaited_event(&both[0]), awaited_event(&both[1])};
        if (poll(fds, ARRAY_LEN(fds), TCP_CHECK_PERIOD_MS) == 0) {
            tcp_abort_if_vanished(client);
            tcp_abort_if_vanished(server);
        }
        for (size_t i = 0; i < ARRAY_LEN(both); i++)
            if (fds[i].revents && !advance(&both[i]))
                return false;
    }
    tcp_set_reset_on_close(server, false);
    return true;
}

static void end_connection(struct tcp_connection *connection, bool has_failed)
{
    tcp_set_reset_on_close(connection->client, has_failed);
    close(connection->client);
    free(connection);
    connections--;
}

static void *serve_connection(void *argument)
{
    struct tcp_connection *connection = argument;
    silent_nodes_move_last(&connection->targets);
    cleanup_close int server = connect_to_any(&connection->targets);
    end_connection(connection, server < 0 || !copy_both_ways(connection->client, server));
    return NULL;
}

void tcp_accept(int listener, const struct targets *targets)
{
    int client = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (client < 0) {
        time_sleep_ms(10); /* without a free descriptor, the listener stays readable */
        return;
    }
    struct tcp_connection *connection = mem_alloc(sizeof *connection);
    *connection = (struct tcp_connection){.client = client, .targets = *targets};
    pthread_t thread;
    if (++connections <= CONNECTIONS_MAX && thread_start(&thread, serve_connection, connection))
        pthread_detach(thread);
    else
        end_connection(connection, true);
}
