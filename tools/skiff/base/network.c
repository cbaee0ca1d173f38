/* This machine's addresses, routes and ports.
 * Routes come from netlink, and listening sockets from /proc/net.
 * Only network_can_connect() sends anything. */
#include "tools/skiff/base/network.h"
#include <ctype.h>
#include <errno.h>
#include <net/if.h>
#include <linux/rtnetlink.h>
#include <netdb.h>
#include <string.h>
#include <sys/ioctl.h>
#include "common/base/address.h"
#include "common/http/connection.h"
#include "common/linux/floating_label.h"
#include "common/linux/host_address.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/linux/netlink.h"
#include "common/base/text.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/patience.h"

static char *text_of(const struct address *address)
{
    char text[ADDRESS_TEXT_MAX];
    return mem_strdup(address_text(address, text));
}

char *network_interface_of(const char *text)
{
    struct address address;
    return address_parse(text, &address) ? host_interface_of(&address, false) : NULL;
}

bool network_has_address(const char *address)
{
    cleanup_free char *interface = network_interface_of(address);
    return interface != NULL;
}

char *network_other_family_address(const char *address)
{
    cleanup_free char *interface = network_interface_of(address);
    return host_address_on(strchr(address, ':') ? AF_INET : AF_INET6, interface);
}

int network_watch_addresses(void)
{
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
    struct sockaddr_nl groups = {.nl_family = AF_NETLINK,
                                 .nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};
    if (fd >= 0 && bind(fd, (struct sockaddr *)&groups, sizeof groups) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

bool network_addresses_changed(int watch)
{
    struct {
        struct nlmsghdr header;
        struct ifaddrmsg address;
        char attributes[1024];
    } event; /* each has a datagram of its own */
    bool changed = false;
    while (recv(watch, &event, sizeof event, 0) > 0)
        changed |=
            event.header.nlmsg_len > sizeof event ||
            (event.address.ifa_scope != RT_SCOPE_LINK && !floating_label_is_renewal(&event.header));
    return changed || errno == ENOBUFS;
}

struct route {
    struct address destination;
    uint8_t prefix;
    char interface[IF_NAMESIZE];
};
struct routes {
    struct route *items;
    size_t count;
};

static int add_route(const struct nlmsghdr *message, void *data)
{
    struct routes *routes = data;
    const struct rtmsg *header = mnl_nlmsg_get_payload(message);
    if (header->rtm_type != RTN_UNICAST || header->rtm_table != RT_TABLE_MAIN)
        return MNL_CB_OK;
    struct route route = {.destination.family = header->rtm_family, .prefix = header->rtm_dst_len};
    const struct nlattr *attribute = mnl_nlmsg_get_payload_offset(message, sizeof *header);
    const char *end = mnl_nlmsg_get_payload_tail(message);
    for (; mnl_attr_ok(attribute, (int)(end - (const char *)attribute));
         attribute = mnl_attr_next(attribute)) {
        uint16_t type = mnl_attr_get_type(attribute), size = mnl_attr_get_payload_len(attribute);
        if (type == RTA_DST && size <= sizeof route.destination.bytes)
            memcpy(route.destination.bytes, mnl_attr_get_payload(attribute), size);
        else if (type == RTA_OIF)
            if_indextoname(mnl_attr_get_u32(attribute), route.interface);
    }
    ARRAY_GROW(routes->items, routes->count);
    routes->items[routes->count++] = route;
    return MNL_CB_OK;
}

/* The caller frees the items. There are none if the kernel does not answer. */
static struct routes read_routes(int family)
{
    struct routes routes = {0};
    cleanup_netlink struct netlink netlink = {0};
    struct netlink_request request;
    struct rtmsg *header =
        netlink_request_begin(&request, RTM_GETROUTE, NLM_F_DUMP, sizeof *header);
    header->rtm_family = (unsigned char)family;
    if (netlink_open(&netlink, NETLINK_ROUTE, NULL))
        netlink_list(&netlink, request.header, add_route, &routes);
    return routes;
}

char *network_default_address(int family)
{
    char *address = host_address_by_route(family);
    return address ? address : host_address_any(family, false);
}

char *network_route_interface(const char *address)
{
    struct address target;
    if (!address_parse(address, &target))
        return NULL;
    struct routes routes = read_routes(target.family);
    const struct route *best = NULL;
    for (size_t i = 0; i < routes.count; i++) {
        const struct route *route = &routes.items[i];
        if (address_within(&target, &route->destination, route->prefix) &&
            (!best || route->prefix > best->prefix))
            best = route;
    }
    char *interface = best ? mem_strdup(best->interface) : NULL;
    free(routes.items);
    return interface;
}

static bool overlaps(const struct address *a, uint8_t a_prefix, const struct address *b,
                     uint8_t b_prefix)
{
    return a->family == b->family &&
           (address_within(a, b, b_prefix) || address_within(b, a, a_prefix));
}

bool network_ranges_overlap(const char *a, const char *b)
{
    struct address a_start, b_start;
    uint8_t a_prefix, b_prefix;
    return address_parse_cidr(a, &a_start, &a_prefix) &&
           address_parse_cidr(b, &b_start, &b_prefix) &&
           overlaps(&a_start, a_prefix, &b_start, b_prefix);
}

char *network_overlapping_route(const char *cidr)
{
    struct address start;
    uint8_t prefix;
    if (!address_parse_cidr(cidr, &start, &prefix))
        return NULL;
    struct routes routes = read_routes(start.family);
    char *found = NULL, text[ADDRESS_TEXT_MAX];
    for (size_t i = 0; i < routes.count && !found; i++) {
        const struct route *route = &routes.items[i];
        if (route->prefix > 1 && overlaps(&start, prefix, &route->destination, route->prefix))
            found = mem_printf("%s/%u on %s", address_text(&route->destination, text),
                               route->prefix, route->interface);
    }
    free(routes.items);
    return found;
}

char *network_nth_address(const char *cidr, unsigned offset)
{
    struct address address;
    uint8_t prefix;
    if (!address_parse_cidr(cidr, &address, &prefix))
        return NULL;
    for (size_t i = address_size(&address); i-- > 0 && offset; offset >>= 8) {
        offset += address.bytes[i];
        address.bytes[i] = (uint8_t)offset;
    }
    return text_of(&address);
}

static char *address_towards(const char *host, int family)
{
    struct addrinfo *all = NULL;
    if (getaddrinfo(host, "9", &(struct addrinfo){.ai_family = family, .ai_socktype = SOCK_DGRAM},
                    &all) != 0)
        return NULL;
    char *found = NULL;
    for (const struct addrinfo *i = all; i && !found; i = i->ai_next) {
        cleanup_close int fd = socket(i->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        struct sockaddr_storage own;
        socklen_t size = sizeof own;
        struct address address = {0};
        if (fd >= 0 && connect(fd, i->ai_addr, i->ai_addrlen) == 0 &&
            getsockname(fd, (struct sockaddr *)&own, &size) == 0)
            host_address_from_socket((struct sockaddr *)&own, &address);
        if (address.family)
            found = text_of(&address);
    }
    freeaddrinfo(all);
    return found;
}

char *network_address_towards(const char *host, int preferred_family)
{
    char *address = address_towards(host, preferred_family);
    return address ? address : address_towards(host, AF_UNSPEC);
}

bool network_set_isolated_address(bool present, struct error **err)
{
    cleanup_free char *interface = network_interface_of(ISOLATED_ADDRESS);
    if (present ? interface != NULL : !interface || strcmp(interface, ISOLATED_INTERFACE) != 0)
        return true;
    cleanup_close int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct ifreq request = {.ifr_name = ISOLATED_INTERFACE};
    struct sockaddr_in *value = (struct sockaddr_in *)&request.ifr_addr;
    bool ok = fd >= 0;
    if (present) {
        value->sin_family = AF_INET;
        inet_pton(AF_INET, ISOLATED_ADDRESS, &value->sin_addr);
        ok = ok && ioctl(fd, SIOCSIFADDR, &request) == 0;
        value->sin_addr.s_addr = INADDR_BROADCAST;
        ok = ok && ioctl(fd, SIOCSIFNETMASK, &request) == 0;
    } else {
        ok = ok && ioctl(fd, SIOCSIFFLAGS, &request) == 0; /* an alias that is down is removed */
    }
    if (!ok)
        error_set_errno(err, errno, "change the address " ISOLATED_ADDRESS " on lo");
    return ok;
}

char *network_split_port(const char *text, int *port)
{
    const char *rest = text_after(text, "https://");
    cleanup_free char *copy = mem_strdup(rest ? rest : text);
    size_t length = strlen(copy);
    if (length && copy[length - 1] == '/')
        copy[length - 1] = '\0';
    for (char *c = copy; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    char *host = copy, *colon = is_ip(copy, AF_INET6) ? NULL : strrchr(copy, ':');
    if (*host == '[') {
        char *bracket = strchr(++host, ']');
        if (!bracket || (bracket[1] && bracket + 1 != colon))
            return NULL;
        colon = bracket[1] ? colon : NULL;
        *bracket = '\0';
    }
    if (colon) {
        char *end;
        long number = strtol(colon + 1, &end, 10);
        if (!isdigit((unsigned char)colon[1]) || *end || number < 1 || number > 65535)
            return NULL;
        *port = (int)number;
        *colon = '\0';
    }
    return is_ip(host, 0) || !name_dns_subdomain(host) ? mem_strdup(host) : NULL;
}

bool network_can_connect(const char *host, int port, int usual_ms, struct error **err)
{
    cleanup_free char *authority = address_join(host, port);
    cleanup_free char *url = mem_printf("http://%s", authority);
    cleanup_connection struct connection *connection =
        connection_open(url, NULL, patience_ms(usual_ms), -1, err);
    return connection != NULL;
}

/* The inode of a socket that listens on the port, or 0. */
static unsigned long listening_socket(const char *table, bool is_tcp, int port)
{
    enum { TCP_STATE_LISTEN = 0x0a };
    cleanup_fclose FILE *file = fopen(table, "re");
    char line[512];
    while (file && fgets(line, sizeof line, file)) {
        unsigned local_port, state;
        unsigned long inode;
        if (sscanf(line, " %*u: %*[0-9A-F]:%x %*s %x %*s %*s %*s %*s %*s %lu", &local_port, &state,
                   &inode) == 3 &&
            (int)local_port == port && (!is_tcp || state == TCP_STATE_LISTEN))
            return inode;
    }
    return 0;
}

static bool process_has_socket(const char *pid, const char *socket_name)
{
    cleanup_free char *directory = mem_printf("/proc/%s/fd", pid);
    cleanup_names char **descriptors = directory_names(directory);
    for (char **fd = descriptors; *fd; fd++) {
        cleanup_free char *path = mem_printf("%s/%s", directory, *fd);
        char target[64] = {0};
        if (readlink(path, target, sizeof target - 1) > 0 && strcmp(target, socket_name) == 0)
            return true;
    }
    return false;
}

char *network_port_user(const char *protocol, int port)
{
    unsigned long inode = 0;
    for (int ipv6 = 0; ipv6 <= 1 && !inode; ipv6++) {
        cleanup_free char *table = mem_printf("/proc/net/%s%s", protocol, ipv6 ? "6" : "");
        inode = listening_socket(table, strcmp(protocol, "tcp") == 0, port);
    }
    if (!inode)
        return NULL;
    cleanup_free char *socket_name = mem_printf("socket:[%lu]", inode);
    cleanup_names char **pids = directory_names("/proc");
    for (char **pid = pids; *pid; pid++) {
        if (!isdigit((unsigned char)**pid) || !process_has_socket(*pid, socket_name))
            continue;
        cleanup_free char *path = mem_printf("/proc/%s/comm", *pid);
        cleanup_free char *name = file_text(path);
        if (name)
            return mem_printf("%.*s (pid %s)", (int)strcspn(name, "\n"), name, *pid);
    }
    return mem_strdup("another program");
}
