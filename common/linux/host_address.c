/* Finds the addresses by which other machines can reach this one, for IPv4 and IPv6. The addresses
 * come from getifaddrs(), and the default route from the tables in /proc/net. Loopback and
 * link-local addresses are never chosen. */
#include "common/linux/host_address.h"
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/floating_label.h"

/* Flags of a route: RTF_UP, RTF_REJECT (linux/route.h does not go together with net/if.h). */
enum { ROUTE_UP = 0x1, ROUTE_REJECT = 0x200 };

static void keep_lowest(char **best, unsigned long *best_metric, const char *interface,
                        unsigned long metric)
{
    if (*best && metric >= *best_metric)
        return;
    free(*best);
    *best = mem_strdup(interface);
    *best_metric = metric;
}

/* Iface Destination Gateway Flags RefCnt Use Metric Mask ... */
char *host_default_interface(const char *routes)
{
    char *best = NULL;
    unsigned long best_metric = 0;
    for (const char *line = routes; *line; line += strcspn(line, "\n"), line += *line == '\n') {
        char name[IF_NAMESIZE];
        unsigned long to, flags, metric, mask;
        if (sscanf(line, "%15s %lx %*x %lx %*d %*d %lu %lx", name, &to, &flags, &metric, &mask) ==
                5 &&
            !to && !mask && (flags & ROUTE_UP) && !(flags & ROUTE_REJECT))
            keep_lowest(&best, &best_metric, name, metric);
    }
    return best;
}

/* Destination, its prefix' length, source, its length, next hop, metric, references, uses, flags,
 * interface: all in hex. */
char *host_default_interface_ipv6(const char *routes)
{
    char *best = NULL;
    unsigned long best_metric = 0;
    for (const char *line = routes; *line; line += strcspn(line, "\n"), line += *line == '\n') {
        char name[IF_NAMESIZE];
        unsigned prefix;
        unsigned long metric, flags;
        if (sscanf(line, "%*32s %x %*32s %*x %*32s %lx %*x %*x %lx %15s", &prefix, &metric, &flags,
                   name) == 4 &&
            !prefix && (flags & ROUTE_UP) && !(flags & ROUTE_REJECT) && strcmp(name, "lo") != 0)
            keep_lowest(&best, &best_metric, name, metric);
    }
    return best;
}

static bool is_global(const struct address *a)
{
    if (a->family == AF_INET)
        return a->bytes[0] != 127 && (a->bytes[0] != 169 || a->bytes[1] != 254) &&
               a->bytes[0] < 224;
    struct in6_addr v6;
    memcpy(&v6, a->bytes, sizeof(v6));
    return !IN6_IS_ADDR_LOOPBACK(&v6) && !IN6_IS_ADDR_LINKLOCAL(&v6) &&
           !IN6_IS_ADDR_MULTICAST(&v6) && !IN6_IS_ADDR_V4MAPPED(&v6);
}

bool host_address_from_socket(const struct sockaddr *from, struct address *out)
{
    char text[ADDRESS_TEXT_MAX] = "";
    if (from && from->sa_family == AF_INET)
        inet_ntop(AF_INET, &((const struct sockaddr_in *)(const void *)from)->sin_addr, text,
                  sizeof(text));
    else if (from && from->sa_family == AF_INET6)
        inet_ntop(AF_INET6, &((const struct sockaddr_in6 *)(const void *)from)->sin6_addr, text,
                  sizeof(text));
    return address_parse(text, out) && is_global(out);
}

static void interfaces_cleanup(struct ifaddrs **all)
{
    if (*all)
        freeifaddrs(*all);
}
#define cleanup_interfaces __attribute__((cleanup(interfaces_cleanup)))

static struct ifaddrs *list_interfaces(void)
{
    struct ifaddrs *all = NULL;
    return getifaddrs(&all) == 0 ? all : NULL;
}

static bool leads_to_other_machines(const struct ifaddrs *interface)
{
    static const char *const for_guests[] = {"br-",     "cali",  "cilium", "cni",   "docker",
                                             "flannel", "kube-", "lxcbr",  "lxdbr", "podman",
                                             "skiff",   "veth",  "virbr"};
    for (size_t i = 0; i < ARRAY_LEN(for_guests); i++)
        if (text_after(interface->ifa_name, for_guests[i]))
            return false;
    return !(interface->ifa_flags & IFF_LOOPBACK) && !floating_label_matches(interface->ifa_name);
}

/* interface NULL: any that leads to other machines. */
static char *first_address(int family, const char *interface, unsigned flags)
{
    cleanup_interfaces struct ifaddrs *all = list_interfaces();
    for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
        struct address address;
        char text[ADDRESS_TEXT_MAX];
        if ((i->ifa_flags & flags) == flags &&
            (interface ? strcmp(i->ifa_name, interface) == 0 : leads_to_other_machines(i)) &&
            host_address_from_socket(i->ifa_addr, &address) && address.family == family)
            return mem_strdup(address_text(&address, text));
    }
    return NULL;
}

char *host_address_on(int family, const char *interface)
{
    return interface ? first_address(family, interface, IFF_UP) : NULL;
}

char *host_address_by_route(int family)
{
    cleanup_buf struct buf routes = {0};
    if (!buf_read_file(&routes, family == AF_INET ? "/proc/net/route" : "/proc/net/ipv6_route",
                       NULL))
        return NULL;
    cleanup_free char *interface = family == AF_INET
                                       ? host_default_interface(buf_str(&routes))
                                       : host_default_interface_ipv6(buf_str(&routes));
    return host_address_on(family, interface);
}

char *host_address_any(int family, bool connected)
{
    return first_address(family, NULL, connected ? IFF_UP | IFF_RUNNING : IFF_UP);
}

char *host_interface_of(const struct address *address, bool only_up)
{
    cleanup_interfaces struct ifaddrs *all = list_interfaces();
    for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
        struct address own;
        host_address_from_socket(i->ifa_addr, &own);
        if (own.family && address_equal(&own, address) && (!only_up || (i->ifa_flags & IFF_UP)))
            return mem_strdup(i->ifa_name);
    }
    return NULL;
}

bool host_has_ipv6(void)
{
    cleanup_close int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    return fd >= 0 || errno != EAFNOSUPPORT;
}
