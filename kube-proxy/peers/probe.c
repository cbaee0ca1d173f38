/* A round is up to PROBE_WAVES waves of connections, a fifth of the timeout apart. It ends with the
 * first answer of a component. The first two waves are always sent, and further ones only while
 * no pod has been reached. */
#include "kube-proxy/peers/probe.h"
#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

/* The kubelet listens on it only at 127.0.0.1, and no Service can have it at a node's address. The
 * ports of applications are not probed, as some count aborted connections. */
enum { CLOSED_PORT = 10248 };

/* An HTTP server answers this with an error, and a TLS server closes the connection. */
static const char request[] = "HEAD /probe HTTP/1.0\r\n\r\n";

static int connect_to(int fd, const struct address *ip, uint16_t port)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    memcpy(&v4.sin_addr, ip->bytes, sizeof v4.sin_addr);
    memcpy(&v6.sin6_addr, ip->bytes, sizeof v6.sin6_addr);
    return ip->family == AF_INET ? connect(fd, (struct sockaddr *)&v4, sizeof v4)
                                 : connect(fd, (struct sockaddr *)&v6, sizeof v6);
}

static void open_socket(struct probe *probe, const struct address *ip, struct probe_socket target)
{
    int fd = socket(ip->family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        probe->was_not_sent = true;
        return;
    }
    /* Closing with a reset leaves neither side in TIME_WAIT. */
    const struct linger reset = {.l_onoff = 1, .l_linger = 0};
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    if (connect_to(fd, ip, target.port) != 0 && errno != EINPROGRESS) {
        probe->was_not_sent |= errno != ENETUNREACH && errno != EHOSTUNREACH;
        close(fd);
        return;
    }
    probe->fds[probe->count] = (struct pollfd){.fd = fd, .events = POLLOUT};
    probe->sockets[probe->count++] = target;
}

/* Each wave has new sockets, because TCP repeats a lost SYN only after a second. */
static void send_wave(struct probe *probe, int64_t now_ms)
{
    const struct probe_targets *to = &probe->targets;
    bool is_first = probe->waves++ == 0;
    probe->next_wave_ms = now_ms + probe->timeout_ms / (PROBE_WAVES + 1);
    for (size_t i = 0; i < (is_first ? 1 : PROBE_PORTS_MAX); i++)
        if (to->ports[i] && !probe->accepted[i])
            open_socket(probe, &to->address,
                        (struct probe_socket){TARGET_COMPONENT, to->ports[i], now_ms});
    if (is_first)
        return;
    open_socket(probe, &to->address, (struct probe_socket){TARGET_KERNEL, CLOSED_PORT, now_ms});
    for (size_t i = 0; i < to->pod_count; i++)
        open_socket(probe, &to->pods[i], (struct probe_socket){TARGET_POD, CLOSED_PORT, now_ms});
}

static bool has_more_waves(const struct probe *probe)
{
    return probe->waves < (probe->pod_answered ? 2 : PROBE_WAVES);
}

/* A component gets the whole timeout from the moment its connection was accepted. */
static void note_accepted(struct probe *probe, const struct probe_socket *target, int64_t now_ms)
{
    int64_t allowed_ms = MAX(probe->timeout_ms, 3 * (now_ms - target->opened_ms));
    for (size_t i = 0; i < PROBE_PORTS_MAX; i++) {
        if (probe->targets.ports[i] != target->port || probe->accepted[i])
            continue;
        probe->accepted[i] = true;
        probe->deadline_ms = MAX(probe->deadline_ms, now_ms + allowed_ms);
    }
}

/* Returns whether the socket is still needed. */
static bool handle_event(struct probe *probe, size_t index, int64_t now_ms)
{
    struct pollfd *fd = &probe->fds[index];
    const struct probe_socket *target = &probe->sockets[index];
    int failure = 0;
    getsockopt(fd->fd, SOL_SOCKET, SO_ERROR, &failure, &(socklen_t){sizeof failure});
    bool was_connected = fd->events == POLLIN;
    if (failure && failure != ECONNREFUSED && failure != ECONNRESET && failure != EPIPE)
        return false;
    if (target->kind == TARGET_POD)
        probe->pod_answered = true;
    else
        probe->kernel_answered = true;
    if (was_connected)
        probe->answered_port = target->port;
    if (was_connected || target->kind != TARGET_COMPONENT)
        probe->slowest_ms = MAX(probe->slowest_ms, now_ms - target->opened_ms);
    for (size_t i = 0; i < PROBE_PORTS_MAX; i++)
        probe->refused[i] |= failure == ECONNREFUSED && probe->targets.ports[i] == target->port;
    if (was_connected || failure || target->kind != TARGET_COMPONENT)
        return false;
    note_accepted(probe, target, now_ms);
    fd->events = POLLIN;
    return send(fd->fd, request, sizeof request - 1, MSG_NOSIGNAL) > 0;
}

void probe_start(struct probe *probe, const struct probe_targets *targets, int64_t timeout_ms,
                 int64_t now_ms)
{
    *probe = (struct probe){
        .targets = *targets, .timeout_ms = timeout_ms, .deadline_ms = now_ms + timeout_ms};
    send_wave(probe, now_ms);
}

bool probe_needs_pods(const struct probe *probe, int64_t now_ms)
{
    return probe->waves == 1 && now_ms >= probe->next_wave_ms;
}

bool probe_step(struct probe *probe, int64_t now_ms)
{
    for (size_t i = 0; i < probe->count; i++) {
        struct pollfd *fd = &probe->fds[i];
        if (fd->revents && !handle_event(probe, i, now_ms)) {
            close(fd->fd);
            fd->fd = -1;
        }
        fd->revents = 0;
    }
    if (probe->answered_port)
        return true;
    if (!has_more_waves(probe))
        return now_ms >= probe->deadline_ms;
    if (now_ms >= probe->next_wave_ms) {
        send_wave(probe, now_ms);
        probe->deadline_ms = MAX(probe->deadline_ms, probe->next_wave_ms);
    }
    return false;
}

int64_t probe_due_ms(const struct probe *probe)
{
    return has_more_waves(probe) ? probe->next_wave_ms : probe->deadline_ms;
}

enum probe_result probe_finish(struct probe *probe)
{
    for (size_t i = 0; i < probe->count; i++)
        if (probe->fds[i].fd >= 0)
            close(probe->fds[i].fd);
    probe->count = 0;
    int hanging = 0;
    bool may_run = false; /* some component */
    for (size_t i = 0; i < PROBE_PORTS_MAX; i++) {
        hanging += probe->accepted[i];
        may_run |= probe->targets.ports[i] && (probe->accepted[i] || !probe->refused[i]);
    }
    if (probe->answered_port)
        return PROBE_ANSWERED;
    if (probe->was_not_sent)
        return PROBE_NOT_SENT;
    if (hanging >= 2)
        return PROBE_FROZEN;
    if (probe->pod_answered)
        return PROBE_POD_REACHED;
    return probe->kernel_answered && may_run ? PROBE_KERNEL_ONLY : PROBE_SILENT;
}
