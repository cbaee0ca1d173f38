/* The client's side of HTTP's CONNECT and of SOCKS5, and the URLs that name such proxies.
 * It does no I/O of its own. Responses are read in exact pieces, because what follows them belongs
 * to the tunnel. No message repeats the credentials. */
#include "common/http/proxy.h"
#include <arpa/inet.h>
#include <strings.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/text.h"

enum { HEAD_MAX = 16384 };
enum { SOCKS_VERSION = 5, SOCKS_CONNECT = 1, SOCKS_LOGIN_VERSION = 1 };
enum { SOCKS_NO_LOGIN = 0, SOCKS_PASSWORD = 2 };
enum { SOCKS_IPV4 = 1, SOCKS_NAME = 3, SOCKS_IPV6 = 4 };

/* --- the URL --- */

static char *unescape(const char *text)
{
    char *plain = mem_strdup(text), *to = plain;
    for (; *text; text++) {
        bool is_escape = *text == '%' && hex_digit(text[1]) >= 0 && hex_digit(text[2]) >= 0;
        *to++ = (char)(is_escape ? hex_digit(text[1]) * 16 + hex_digit(text[2]) : *text);
        text += is_escape ? 2 : 0;
    }
    *to = '\0';
    return plain;
}

static uint16_t port_number(const char *text)
{
    long port = text[strspn(text, "0123456789")] ? 0 : strtol(text, NULL, 10);
    return port <= UINT16_MAX ? (uint16_t)port : 0;
}

static bool parse_address(const char *address, struct proxy *out)
{
    bool is_ipv6 = *address == '[';
    size_t length = strcspn(address + is_ipv6, is_ipv6 ? "]" : ":");
    const char *rest = address + is_ipv6 + length;
    if (!length || (is_ipv6 && *rest++ != ']') || (*rest && *rest != ':'))
        return false;
    out->host = mem_strndup(address + is_ipv6, length);
    out->port = mem_strdup(*rest ? rest + 1 : out->is_socks ? "1080" : "80");
    return port_number(out->port) != 0;
}

bool proxy_parse(const char *url, struct proxy *out, struct error **err)
{
    *out = (struct proxy){.is_socks = strncasecmp(url, "socks5://", strlen("socks5://")) == 0};
    if (!out->is_socks && strncasecmp(url, "http://", strlen("http://")) != 0) {
        error_setf(err, "proxy-url must begin with http:// or socks5://");
        return false;
    }
    const char *start = strchr(url, ':') + strlen("://");
    cleanup_free char *authority = mem_strndup(start, strcspn(start, "/?#"));
    char *at = strrchr(authority, '@');
    if (at) {
        char *password = authority;
        *at = '\0';
        out->user = unescape(strsep(&password, ":"));
        out->password = unescape(password ? password : "");
    }
    if (parse_address(at ? at + 1 : authority, out))
        return true;
    error_setf(err, "proxy-url has no valid host and port");
    return false;
}

void proxy_clear(struct proxy *proxy)
{
    free(proxy->host);
    free(proxy->port);
    free(proxy->user);
    free(proxy->password);
    *proxy = (struct proxy){0};
}

bool proxy_check_url(const char *url, struct error **err)
{
    cleanup_proxy struct proxy proxy = {0};
    return !url || proxy_parse(url, &proxy, err);
}

/* --- the exchange --- */

struct dialogue {
    const struct proxy *proxy;
    const struct proxy_link *link;
    const char *host, *port;
    struct error **err;
};

static bool fail(const struct dialogue *d, const char *reason)
{
    error_setf(d->err, "%s", reason);
    return false;
}

static bool send_bytes(const struct dialogue *d, void *bytes, size_t length)
{
    return d->link->transfer(d->link->context, false, bytes, length, d->err);
}

static bool read_bytes(const struct dialogue *d, void *bytes, size_t length)
{
    return d->link->transfer(d->link->context, true, bytes, length, d->err);
}

static bool ask(const struct dialogue *d, struct buf *request, void *reply, size_t length)
{
    return send_bytes(d, request->data, request->len) && read_bytes(d, reply, length);
}

static bool connect_by_http(const struct dialogue *d)
{
    const char *host = d->host;
    cleanup_free char *authority =
        mem_printf(strchr(host, ':') ? "[%s]:%s" : "%s:%s", host, d->port);
    if (strpbrk(authority, " \r\n"))
        return fail(d, "the server's name is invalid");
    cleanup_buf struct buf request = {0}, head = {0};
    buf_printf(&request, "CONNECT %s HTTP/1.1\r\nHost: %s\r\n", authority, authority);
    if (d->proxy->user) {
        cleanup_free char *pair = mem_printf("%s:%s", d->proxy->user, d->proxy->password);
        buf_adds(&request, "Proxy-Authorization: Basic ");
        buf_add_base64(&request, pair, strlen(pair));
        buf_adds(&request, "\r\n");
    }
    buf_adds(&request, "\r\n");
    if (!send_bytes(d, request.data, request.len))
        return false;
    for (int line_ends = 0; line_ends < 2 && head.len < HEAD_MAX;) {
        char byte;
        if (!read_bytes(d, &byte, 1))
            return false;
        buf_addc(&head, byte);
        line_ends = byte == '\n' ? line_ends + 1 : byte == '\r' ? line_ends : 0;
    }
    const char *status = text_after(buf_str(&head), "HTTP/1.") ? strchr(head.data, ' ') : NULL;
    long code = status && head.len < HEAD_MAX ? strtol(status, NULL, 10) : 0;
    if (code / 100 == 2)
        return true;
    if (!code)
        return fail(d, "the response is not that of an HTTP proxy");
    error_setf(d->err, "the proxy responded with the status code %ld", code);
    return false;
}

static bool add_counted(const struct dialogue *d, struct buf *request, const char *text)
{
    if (strlen(text) > UINT8_MAX)
        return fail(d, "a name or password is too long for SOCKS5");
    buf_addc(request, (char)strlen(text));
    buf_adds(request, text);
    return true;
}

static bool log_in_by_socks(const struct dialogue *d)
{
    uint8_t greeting[] = {SOCKS_VERSION, d->proxy->user ? 2 : 1, SOCKS_NO_LOGIN, SOCKS_PASSWORD};
    uint8_t reply[2];
    if (!send_bytes(d, greeting, 2U + greeting[1]) || !read_bytes(d, reply, sizeof reply))
        return false;
    if (reply[0] != SOCKS_VERSION)
        return fail(d, "the response is not that of a SOCKS5 proxy");
    if (reply[1] == SOCKS_NO_LOGIN)
        return true;
    if (reply[1] != SOCKS_PASSWORD || !d->proxy->user)
        return fail(d, "the proxy requires authentication");
    cleanup_buf struct buf request = {0};
    buf_addc(&request, SOCKS_LOGIN_VERSION);
    return add_counted(d, &request, d->proxy->user) &&
           add_counted(d, &request, d->proxy->password) && ask(d, &request, reply, sizeof reply) &&
           (!reply[1] || fail(d, "the proxy refused the user name and password"));
}

static bool add_socks_address(const struct dialogue *d, struct buf *request)
{
    struct in6_addr address;
    bool is_ipv4 = inet_pton(AF_INET, d->host, &address) == 1;
    if (!is_ipv4 && inet_pton(AF_INET6, d->host, &address) != 1) {
        buf_addc(request, SOCKS_NAME);
        return add_counted(d, request, d->host);
    }
    buf_addc(request, is_ipv4 ? SOCKS_IPV4 : SOCKS_IPV6);
    buf_add(request, &address, is_ipv4 ? sizeof(struct in_addr) : sizeof address);
    return true;
}

static bool connect_by_socks(const struct dialogue *d)
{
    cleanup_buf struct buf request = {0};
    buf_add(&request, (uint8_t[]){SOCKS_VERSION, SOCKS_CONNECT, 0}, 3);
    if (!add_socks_address(d, &request))
        return false;
    uint16_t port = htons(port_number(d->port));
    buf_add(&request, &port, sizeof port);
    struct {
        uint8_t version, status, reserved, address_type, first_of_address;
    } reply;
    if (!log_in_by_socks(d) || !ask(d, &request, &reply, sizeof reply))
        return false;
    if (reply.status) {
        error_setf(d->err, "the proxy responded with the SOCKS error %d", reply.status);
        return false;
    }
    /* The rest is the proxy's own address and port. A name begins with its length. */
    uint8_t rest[UINT8_MAX + sizeof port];
    size_t left = reply.address_type == SOCKS_IPV4   ? sizeof(struct in_addr) - 1
                  : reply.address_type == SOCKS_IPV6 ? sizeof(struct in6_addr) - 1
                                                     : reply.first_of_address;
    return read_bytes(d, rest, left + sizeof port);
}

bool proxy_open_tunnel(const struct proxy *proxy, const struct proxy_link *link, const char *host,
                       const char *port, struct error **err)
{
    const struct dialogue dialogue = {proxy, link, host, port, err};
    return proxy->is_socks ? connect_by_socks(&dialogue) : connect_by_http(&dialogue);
}
