#include "tools/skiff/base/vrrp.h"
#include <netinet/ip.h>
#include <poll.h>
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "tools/skiff/base/patience.h"

enum { VRRP_PROTOCOL = 112, ROUTER_IDS = 255, LISTEN_MS = 2000 };

struct vrrp_channel vrrp_channel_of(const char *address)
{
    /* IANA has not assigned these. Switches forward 224.0.0.0/24 without IGMP (RFC 4541). */
    enum { FIRST_GROUP = 151, GROUPS = 100 };
    uint32_t number = lan_number_of(address);
    struct vrrp_channel channel = {.router_id = 1 + number % ROUTER_IDS};
    lan_text_of(INADDR_UNSPEC_GROUP + FIRST_GROUP + number / ROUTER_IDS % GROUPS, channel.group);
    return channel;
}

int vrrp_listen(const struct lan *lan, const char *address)
{
    struct vrrp_channel channel = vrrp_channel_of(address);
    struct ip_mreqn membership = {.imr_multiaddr = {htonl(lan_number_of(channel.group))},
                                  .imr_ifindex = (int)if_nametoindex(lan->interface)};
    int fd = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, VRRP_PROTOCOL);
    if (fd >= 0 && setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &membership, sizeof membership)) {
        close(fd);
        return -1;
    }
    return fd;
}

/* The start of an announcement in an IP packet without options. */
struct packet {
    struct iphdr ip;
    uint8_t version_and_type, router_id, priority, address_count;
    uint16_t interval, checksum;
    uint32_t first_address;
};

bool vrrp_receive(int listener, const char *address, struct vrrp_announcement *last)
{
    struct vrrp_channel channel = vrrp_channel_of(address);
    bool has_any = false;
    struct packet packet;
    for (ssize_t size; (size = recv(listener, &packet, sizeof packet, 0)) >= 0;) {
        /* A holder that stops announces the priority 0. */
        if (size != sizeof packet || ntohl(packet.ip.daddr) != lan_number_of(channel.group) ||
            ntohl(packet.first_address) != lan_number_of(address) || !packet.priority)
            continue;
        lan_text_of(ntohl(packet.ip.saddr), last->sender);
        last->priority = packet.priority;
        has_any = true;
    }
    return has_any;
}

char *vrrp_find_holder(const struct lan *lan, const char *address)
{
    cleanup_close int listener = vrrp_listen(lan, address);
    int64_t deadline_ms = time_monotonic_ms() + patience_ms(LISTEN_MS);
    for (int64_t left_ms; listener >= 0 && (left_ms = deadline_ms - time_monotonic_ms()) > 0;) {
        poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, (int)left_ms);
        struct vrrp_announcement announcement;
        if (vrrp_receive(listener, address, &announcement))
            return mem_strdup(announcement.sender);
    }
    return NULL;
}
