/* Chooses the node's address when --node-ip does not give it: the address of the host name, or that
 * of the interface with the default route, or as a last resort that of any connected interface.
 * Only global addresses that this machine really has are considered. */
#include "kubelet/node/address.h"
#include "common/address.h"
#include "common/buf.h"
#include "common/mem.h"
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <string.h>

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
char *default_interface(const char *routes)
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
char *default_interface_ipv6(const char *routes)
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

static bool from_socket(const struct sockaddr *from, struct address *out)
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

/* An address of this machine: of this interface (NULL: any) and family, and this very one unless
 * NULL. */
static char *own_address(const struct ifaddrs *all, const char *interface, int family,
                         const struct address *wanted)
{
    for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
        struct address a;
        char text[ADDRESS_TEXT_MAX];
        if ((!interface || strcmp(i->ifa_name, interface) == 0) && (i->ifa_flags & IFF_UP) &&
            from_socket(i->ifa_addr, &a) && a.family == family &&
            (!wanted || address_equal(&a, wanted)))
            return mem_strdup(address_text(&a, text));
    }
    return NULL;
}

static char *by_name(const struct ifaddrs *all, const char *hostname, int family)
{
    const struct addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    char *address = NULL;
    if (getaddrinfo(hostname, NULL, &hints, &found) != 0)
        return NULL;
    for (const struct addrinfo *i = found; i && !address; i = i->ai_next) {
        struct address a;
        if (from_socket(i->ai_addr, &a))
            address = own_address(all, NULL, family, &a);
    }
    freeaddrinfo(found);
    return address;
}

static char *by_route(const struct ifaddrs *all, int family)
{
    cleanup_buf struct buf routes = {0};
    if (!buf_read_file(&routes, family == AF_INET ? "/proc/net/route" : "/proc/net/ipv6_route",
                       NULL))
        return NULL;
    cleanup_free char *interface = family == AF_INET ? default_interface(buf_str(&routes))
                                                     : default_interface_ipv6(buf_str(&routes));
    return interface ? own_address(all, interface, family, NULL) : NULL;
}

char *node_find_address(const char *hostname, bool prefer_ipv6)
{
    const int families[] = {prefer_ipv6 ? AF_INET6 : AF_INET, prefer_ipv6 ? AF_INET : AF_INET6};
    struct ifaddrs *all = NULL;
    char *found = NULL;
    if (getifaddrs(&all) != 0)
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(families) && !found; i++) {
        found = by_name(all, hostname, families[i]);
        if (!found)
            found = by_route(all, families[i]);
    }
    freeifaddrs(all);
    return found;
}

static bool is_for_guests(const char *interface)
{
    static const char *const prefixes[] = {"br-",     "cali",  "cilium", "cni",   "docker",
                                           "flannel", "kube-", "lxcbr",  "lxdbr", "podman",
                                           "skiff",   "veth",  "virbr"};
    for (size_t i = 0; i < ARRAY_LEN(prefixes); i++)
        if (strncmp(interface, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

char *node_find_any_address(bool prefer_ipv6)
{
    const int families[] = {prefer_ipv6 ? AF_INET6 : AF_INET, prefer_ipv6 ? AF_INET : AF_INET6};
    struct ifaddrs *all = NULL;
    char *found = NULL;
    if (getifaddrs(&all) != 0)
        return NULL;
    for (size_t f = 0; f < ARRAY_LEN(families); f++)
        for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next)
            if ((i->ifa_flags & IFF_RUNNING) && !(i->ifa_flags & IFF_LOOPBACK) &&
                !is_for_guests(i->ifa_name))
                found = own_address(all, i->ifa_name, families[f], NULL);
    freeifaddrs(all);
    return found;
}
