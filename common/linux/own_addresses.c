#include "common/linux/own_addresses.h"
#include <ifaddrs.h>
#include <netinet/in.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/base/mem.h"

size_t own_addresses(struct address **out)
{
    struct ifaddrs *list = NULL;
    size_t count = 0;
    *out = NULL;
    if (getifaddrs(&list) != 0)
        return 0;
    for (struct ifaddrs *a = list; a; a = a->ifa_next) {
        if (!a->ifa_addr ||
            (a->ifa_addr->sa_family != AF_INET && a->ifa_addr->sa_family != AF_INET6))
            continue;
        struct address own = {.family = (uint8_t)a->ifa_addr->sa_family};
        const void *addr = a->ifa_addr;
        const void *bytes = own.family == AF_INET
                                ? (const void *)&((const struct sockaddr_in *)addr)->sin_addr
                                : (const void *)&((const struct sockaddr_in6 *)addr)->sin6_addr;
        memcpy(own.bytes, bytes, address_size(&own));
        ARRAY_GROW(*out, count);
        (*out)[count++] = own;
    }
    freeifaddrs(list);
    return count;
}

static bool is_loopback_or_link_local(const struct address *ip)
{
    struct in6_addr v6;
    memcpy(&v6, ip->bytes, sizeof v6);
    return ip->family == AF_INET ? ip->bytes[0] == IN_LOOPBACKNET
                                 : IN6_IS_ADDR_LOOPBACK(&v6) || IN6_IS_ADDR_LINKLOCAL(&v6);
}

char *own_addresses_text(int family)
{
    cleanup_free struct address *all = NULL;
    size_t count = own_addresses(&all);
    struct buf list = {0};
    buf_adds(&list, family == AF_INET ? "127.0.0.0/8" : "::1");
    for (size_t i = 0; i < count; i++) {
        char text[ADDRESS_TEXT_MAX];
        if (all[i].family == family && !is_loopback_or_link_local(&all[i]))
            buf_printf(&list, ", %s", address_text(&all[i], text));
    }
    return buf_take(&list);
}
