#include "apiserver/server/endpoint_address.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/text.h"
#include "common/linux/host_address.h"

/* For a server on loopback, as in tests, kube-apiserver publishes the address of the default route,
 * although it does not listen there. Without such a route it exits; we publish what there is. */
static char *replace_loopback(const char *loopback)
{
    int family = strchr(loopback, ':') ? AF_INET6 : AF_INET;
    char *address = host_address_by_route(family);
    if (!address)
        address = host_address_any(family, false);
    return address ? address : mem_strdup(loopback);
}

char *endpoint_address_choose(const char *advertised, const char *bind_address, bool is_explicit)
{
    if (!is_ip(advertised, 0) || one_of(advertised, "0.0.0.0,::"))
        return NULL;
    if (!text_after(advertised, "127.") && !same_text(advertised, "::1"))
        return mem_strdup(advertised);
    return !is_explicit && same_text(advertised, bind_address) ? replace_loopback(advertised)
                                                               : NULL;
}
