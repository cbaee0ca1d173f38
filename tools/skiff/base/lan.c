/* Reads the machine's IPv4 addresses with getifaddrs(), which gives the label in place of the
 * interface's name, and changes the floating ones through netlink. */
#include "tools/skiff/base/lan.h"
#include <errno.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/floating_label.h"
#include "common/linux/netlink.h"
#include "tools/skiff/base/network.h"

uint32_t lan_number_of(const char *address)
{
    struct in_addr parsed;
    return inet_pton(AF_INET, address, &parsed) == 1 ? ntohl(parsed.s_addr) : 0;
}

const char *lan_text_of(uint32_t number, char out[ADDRESS_TEXT_MAX])
{
    return inet_ntop(AF_INET, &(struct in_addr){htonl(number)}, out, ADDRESS_TEXT_MAX);
}

static uint32_t number_in(const struct sockaddr *address)
{
    return address && address->sa_family == AF_INET
               ? ntohl(((const struct sockaddr_in *)(const void *)address)->sin_addr.s_addr)
               : 0;
}

/* interface: NULL for any. */
static bool find_on(const char *interface, uint32_t address, struct lan *out)
{
    struct ifaddrs *all = NULL;
    if (getifaddrs(&all) != 0)
        return false;
    bool found = false;
    for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next) {
        uint32_t own = number_in(i->ifa_addr), mask = number_in(i->ifa_netmask);
        struct lan lan = {.first = own & mask, .last = own | ~mask};
        snprintf(lan.interface, sizeof lan.interface, "%.*s", (int)strcspn(i->ifa_name, ":"),
                 i->ifa_name);
        lan_text_of(own, lan.own);
        found = own && mask != UINT32_MAX && (address & mask) == lan.first &&
                !(i->ifa_flags & (IFF_LOOPBACK | IFF_POINTOPOINT | IFF_NOARP)) &&
                (!interface || same_text(interface, lan.interface));
        if (found)
            *out = lan;
    }
    freeifaddrs(all);
    return found;
}

bool lan_find(const char *address, struct lan *out)
{
    cleanup_free char *routed = network_route_interface(address);
    uint32_t number = lan_number_of(address);
    return find_on(routed, number, out) || find_on(NULL, number, out);
}

bool lan_is_attached(const struct lan *lan)
{
    struct lan now;
    return find_on(lan->interface, lan_number_of(lan->own), &now) && same_text(now.own, lan->own);
}

bool lan_holds_floating(const char *address)
{
    cleanup_free char *label = network_interface_of(address);
    return label && floating_label_matches(label);
}

struct held_address {
    uint32_t index, address; /* the address in network byte order */
    char label[FLOATING_LABEL_SIZE];
};
struct held_addresses {
    struct held_address *items;
    size_t count;
};

static int read_attribute(const struct nlattr *attribute, void *argument)
{
    struct held_address *held = argument;
    if (mnl_attr_get_type(attribute) == IFA_LOCAL)
        held->address = mnl_attr_get_u32(attribute);
    else if (mnl_attr_get_type(attribute) == IFA_LABEL)
        snprintf(held->label, sizeof held->label, "%s", mnl_attr_get_str(attribute));
    return MNL_CB_OK;
}

static int add_if_floating(const struct nlmsghdr *message, void *argument)
{
    struct held_addresses *list = argument;
    const struct ifaddrmsg *header = mnl_nlmsg_get_payload(message);
    struct held_address held = {.index = header->ifa_index};
    mnl_attr_parse(message, sizeof *header, read_attribute, &held);
    if (header->ifa_prefixlen == 32 && floating_label_matches(held.label)) {
        ARRAY_GROW(list->items, list->count);
        list->items[list->count++] = held;
    }
    return MNL_CB_OK;
}

static bool set_lifetime(struct netlink *netlink, const struct held_address *held, unsigned seconds)
{
    struct netlink_request request;
    struct ifaddrmsg *header =
        netlink_request_begin(&request, seconds ? RTM_NEWADDR : RTM_DELADDR,
                              NLM_F_ACK | (seconds ? NLM_F_REPLACE : 0), sizeof *header);
    *header =
        (struct ifaddrmsg){.ifa_family = AF_INET, .ifa_prefixlen = 32, .ifa_index = held->index};
    struct ifa_cacheinfo lifetime = {.ifa_prefered = seconds, .ifa_valid = seconds};
    mnl_attr_put_u32(request.header, IFA_LOCAL, held->address);
    mnl_attr_put_strz(request.header, IFA_LABEL, held->label);
    if (seconds)
        mnl_attr_put(request.header, IFA_CACHEINFO, sizeof lifetime, &lifetime);
    return netlink_exchange(netlink, request.header, NULL, NULL) || errno == EADDRNOTAVAIL;
}

/* 0 seconds remove them. */
static bool set_lifetimes(unsigned seconds, struct error **err)
{
    cleanup_netlink struct netlink netlink = {0};
    if (!netlink_open(&netlink, NETLINK_ROUTE, err))
        return false;
    struct netlink_request request;
    struct ifaddrmsg *header =
        netlink_request_begin(&request, RTM_GETADDR, NLM_F_DUMP, sizeof *header);
    header->ifa_family = AF_INET;
    struct held_addresses list = {0};
    bool ok = netlink_list(&netlink, request.header, add_if_floating, &list);
    for (size_t i = 0; ok && i < list.count; i++)
        ok = set_lifetime(&netlink, &list.items[i], seconds);
    if (!ok)
        error_set_errno(err, errno, "%s the floating addresses", seconds ? "renew" : "remove");
    free(list.items);
    return ok;
}

bool lan_renew_floating(unsigned seconds, struct error **err)
{
    return set_lifetimes(seconds, err);
}

bool lan_remove_floating(struct error **err)
{
    return set_lifetimes(0, err);
}
