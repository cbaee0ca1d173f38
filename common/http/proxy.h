/* Tunnels through a proxy: HTTP's CONNECT (RFC 9110, section 9.3.6) and SOCKS5 (RFC 1928, 1929). */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include "common/base/error.h"

struct proxy {
    bool is_socks;
    char *host, *port;
    char *user, *password; /* NULL without credentials */
};
/* Reads SCHEME://[USER[:PASSWORD]@]HOST[:PORT], with the scheme http or socks5. The error does not
 * repeat the URL, which may hold a password. Clear the result also after a failure. */
bool proxy_parse(const char *url, struct proxy *out, struct error **err);
void proxy_clear(struct proxy *proxy);
#define cleanup_proxy __attribute__((cleanup(proxy_clear)))
/* Whether proxy_parse() accepts the URL. NULL means no proxy, and is accepted. */
bool proxy_check_url(const char *url, struct error **err);

/* The connection to a proxy. */
struct proxy_link {
    /* Reads or writes exactly `length` bytes, or sets an error. */
    bool (*transfer)(void *context, bool reads, void *bytes, size_t length, struct error **err);
    void *context;
};
/* Asks the proxy for a tunnel to a host, whose name the proxy resolves. */
bool proxy_open_tunnel(const struct proxy *proxy, const struct proxy_link *link, const char *host,
                       const char *port, struct error **err);
