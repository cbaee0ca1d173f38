#include "common/base/tcp.h"
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#ifndef TCP_RTO_MAX_MS
#define TCP_RTO_MAX_MS 44 /* Linux 6.15; earlier kernels probe at least every two minutes */
#endif

enum { SILENCE_MS = 30000, UNANSWERED_PROBES = 3 };

static void set_tcp_option(int fd, int option, int value)
{
    setsockopt(fd, IPPROTO_TCP, option, &value, sizeof value);
}

void tcp_allow_pauses(int fd)
{
    set_tcp_option(fd, TCP_NODELAY, 1);
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
    set_tcp_option(fd, TCP_KEEPIDLE, 10);
    set_tcp_option(fd, TCP_KEEPINTVL, 5);
    set_tcp_option(fd, TCP_KEEPCNT, 4);
    set_tcp_option(fd, TCP_USER_TIMEOUT, 0);
    set_tcp_option(fd, TCP_RTO_MAX_MS, TCP_CHECK_PERIOD_MS);
}

static bool read_info(int fd, struct tcp_info *info)
{
    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, info, &(socklen_t){sizeof *info}) == 0 &&
           info->tcpi_state != TCP_CLOSE;
}

void tcp_abort_if_vanished(int fd)
{
    struct tcp_info info = {0};
    if (!read_info(fd, &info) || info.tcpi_last_ack_recv < SILENCE_MS)
        return;
    /* Silence alone proves nothing, because the probes of a closed window become rare. */
    bool is_data_unanswered =
        info.tcpi_retransmits && info.tcpi_last_data_sent < info.tcpi_last_ack_recv;
    if (!is_data_unanswered && info.tcpi_probes < UNANSWERED_PROBES)
        return;
    const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};
    if (connect(fd, &nowhere, sizeof nowhere) != 0) /* see connect(2) */
        shutdown(fd, SHUT_RDWR);
}

bool tcp_has_unsent(int fd)
{
    int unsent = 0;
    struct tcp_info info = {0};
    return ioctl(fd, SIOCOUTQNSD, &unsent) == 0 && unsent > 0 && read_info(fd, &info);
}

bool tcp_has_end_arrived(int fd)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLRDHUP}, 1, 0) > 0;
}

void tcp_set_cork(int fd, bool is_on)
{
    set_tcp_option(fd, TCP_CORK, is_on);
}

void tcp_set_reset_on_close(int fd, bool resets)
{
    const struct linger linger = {.l_onoff = resets};
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
}
