/* Asks the kernel for one socket, as sock_diag(7) describes. */
#include "kubelet/server/peer_socket.h"
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include "common/linux/netlink.h"

union socket_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* Returns the port. */
static uint16_t copy_address(const union socket_address *from, uint32_t *to)
{
    if (from->any.sa_family == AF_INET) {
        *to = from->v4.sin_addr.s_addr;
        return from->v4.sin_port;
    }
    memcpy(to, &from->v6.sin6_addr, sizeof from->v6.sin6_addr);
    return from->v6.sin6_port;
}

static bool describe_peer(int fd, struct inet_diag_req_v2 *query)
{
    union socket_address own = {.v6 = {0}}, peer = {.v6 = {0}};
    if (getsockname(fd, &own.any, &(socklen_t){sizeof own}) != 0 ||
        getpeername(fd, &peer.any, &(socklen_t){sizeof peer}) != 0)
        return false;
    query->sdiag_family = (uint8_t)peer.any.sa_family;
    query->sdiag_protocol = IPPROTO_TCP;
    query->id.idiag_sport = copy_address(&peer, query->id.idiag_src);
    query->id.idiag_dport = copy_address(&own, query->id.idiag_dst);
    query->id.idiag_cookie[0] = query->id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
    return true;
}

static int read_state(const struct nlmsghdr *answer, void *state)
{
    const struct inet_diag_msg *peer = mnl_nlmsg_get_payload(answer);
    *(enum peer_socket_state *)state =
        peer->idiag_state == TCP_ESTABLISHED ? PEER_SOCKET_OPEN : PEER_SOCKET_CLOSED;
    return MNL_CB_STOP;
}

enum peer_socket_state peer_socket_state(int fd)
{
    enum peer_socket_state state = PEER_SOCKET_UNKNOWN;
    cleanup_netlink struct netlink kernel = {0};
    struct netlink_request request;
    struct inet_diag_req_v2 *query =
        netlink_request_begin(&request, SOCK_DIAG_BY_FAMILY, 0, sizeof *query);
    if (describe_peer(fd, query) && netlink_open(&kernel, NETLINK_SOCK_DIAG, NULL) &&
        !netlink_exchange(&kernel, request.header, read_state, &state) && errno == ENOENT)
        return PEER_SOCKET_CLOSED;
    return state;
}
