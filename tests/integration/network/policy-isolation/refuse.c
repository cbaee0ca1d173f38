/* For LD_PRELOAD: makes the kernel seem to lack something.
 *
 *   REFUSE_TEXT           nftables transactions that contain this text fail
 *   REFUSE_BRIDGE_FAMILY  so do those about the bridge family
 *   REFUSE_BR_NETFILTER   the module seems not to be loaded */
#include <errno.h>
#include <fcntl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_refused(const struct iovec *part)
{
    const char *text = getenv("REFUSE_TEXT");
    if (text && memmem(part->iov_base, part->iov_len, text, strlen(text)))
        return true;
    long size = getenv("REFUSE_BRIDGE_FAMILY") ? (long)part->iov_len : 0;
    for (const struct nlmsghdr *h = part->iov_base; NLMSG_OK(h, size); h = NLMSG_NEXT(h, size))
        if (((const struct nfgenmsg *)NLMSG_DATA(h))->nfgen_family == NFPROTO_BRIDGE)
            return true;
    return false;
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    int domain = 0;
    getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &(socklen_t){sizeof domain});
    for (size_t i = 0; domain == AF_NETLINK && i < message->msg_iovlen; i++) {
        if (is_refused(&message->msg_iov[i])) {
            errno = EOPNOTSUPP;
            return -1;
        }
    }
    return syscall(SYS_sendmsg, fd, message, flags);
}

int access(const char *name, int type)
{
    if (!getenv("REFUSE_BR_NETFILTER") || !strstr(name, "/proc/sys/net/bridge"))
        return faccessat(AT_FDCWD, name, type, 0);
    errno = ENOENT;
    return -1;
}
