#include "tools/skiff/base/arp_probe.h"
#include <errno.h>
#include <linux/if_packet.h>
#include <netinet/if_ether.h>
#include <poll.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/linux/netlink_link.h"
#include "tools/skiff/base/patience.h"

enum { ROUNDS = 3, ROUND_MS = 300 };

struct probe {
    int socket;
    struct link link;
    struct link_list own_links; /* a second card in the same network answers for this machine */
    const cJSON *addresses;
    cJSON *answers;
};

static bool send_requests(const struct probe *probe)
{
    struct sockaddr_ll everyone = {.sll_family = AF_PACKET,
                                   .sll_protocol = htons(ETH_P_ARP),
                                   .sll_ifindex = (int)probe->link.index,
                                   .sll_halen = ETH_ALEN};
    memset(everyone.sll_addr, 0xff, ETH_ALEN);
    struct ether_arp request = {.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN,
                                           sizeof request.arp_tpa, htons(ARPOP_REQUEST)}};
    memcpy(request.arp_sha, probe->link.mac, ETH_ALEN);
    const cJSON *address;
    cJSON_ArrayForEach (address, probe->addresses)
        if (inet_pton(AF_INET, address->valuestring, request.arp_tpa) == 1 &&
            sendto(probe->socket, &request, sizeof request, 0, (struct sockaddr *)&everyone,
                   sizeof everyone) < 0)
            return false;
    return true;
}

static void note_packet(struct probe *probe, const struct ether_arp *packet)
{
    for (size_t i = 0; i < probe->own_links.count; i++)
        if (memcmp(probe->own_links.items[i].mac, packet->arp_sha, ETH_ALEN) == 0)
            return;
    char sender[ADDRESS_TEXT_MAX], mac[sizeof "00:00:00:00:00:00"];
    link_mac_text(packet->arp_sha, mac);
    if (inet_ntop(AF_INET, packet->arp_spa, sender, sizeof sender) &&
        json_has_str(probe->addresses, sender))
        json_map_set_str(probe->answers, sender, mac);
}

static void collect_answers(struct probe *probe)
{
    int64_t deadline_ms = time_monotonic_ms() + patience_ms(ROUND_MS);
    for (int64_t left_ms; (left_ms = deadline_ms - time_monotonic_ms()) > 0;) {
        poll(&(struct pollfd){.fd = probe->socket, .events = POLLIN}, 1, (int)left_ms);
        struct ether_arp packet;
        while (recv(probe->socket, &packet, sizeof packet, MSG_DONTWAIT) == sizeof packet)
            note_packet(probe, &packet);
    }
}

cJSON *arp_probe(const struct lan *lan, const cJSON *addresses, struct error **err)
{
    cleanup_netlink struct netlink netlink = {0};
    struct probe probe = {.addresses = addresses};
    if (!netlink_open(&netlink, NETLINK_ROUTE, err) ||
        !link_find(&netlink, lan->interface, &probe.link, err) ||
        !link_list_all(&netlink, &probe.own_links, err))
        return NULL;
    cleanup_close int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct sockaddr_ll local = {.sll_family = AF_PACKET,
                                .sll_protocol = htons(ETH_P_ARP),
                                .sll_ifindex = (int)probe.link.index};
    probe.socket = fd;
    probe.answers = cJSON_CreateObject();
    bool ok = fd >= 0 && bind(fd, (struct sockaddr *)&local, sizeof local) == 0;
    for (int round = 0; ok && round < ROUNDS && (ok = send_requests(&probe)); round++)
        collect_answers(&probe);
    if (!ok) {
        error_set_errno(err, errno, "send an ARP probe on %s", lan->interface);
        cJSON_Delete(probe.answers);
    }
    free(probe.own_links.items);
    return ok ? probe.answers : NULL;
}
