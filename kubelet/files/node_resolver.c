/* One thread reads the node's resolv.conf every two seconds, and accepts the relay's connections
 * in between. If pods can reach all of its servers, the DNS server gets a copy and asks them
 * itself. Otherwise every query takes the relay, so that the servers keep their order. */
#include "kubelet/files/node_resolver.h"
#include <netdb.h>
#include <resolv.h>
#include "common/base/address.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/network/node_resolver.h"
#include "kubelet/files/dns_relay.h"
#include "kubelet/files/resolv.h"

enum { CHECK_PERIOD_MS = 2000 };

static struct {
    const char *resolv_conf, *cluster_dns;
    char *published_path;
    int listener;
    bool can_relay; /* the C library reads no other file than /etc/resolv.conf */
    bool is_failing;
} state;

/* Loopback and IPv6 link-local addresses, and those of a family that pods may lack. */
static bool names_node_only_server(const char *line)
{
    char text[64];
    struct address address;
    if (sscanf(line, " nameserver %63s", text) != 1)
        return false;
    if (!address_parse(text, &address)) /* unspecified, or with a zone */
        return true;
    if (address.family == AF_INET)
        return address.bytes[0] == IN_LOOPBACKNET || !strchr(state.cluster_dns, '.');
    return address.bytes[0] == 0 || address.bytes[0] == 0xfe || !strchr(state.cluster_dns, ':');
}

struct server_counts {
    int all, node_only;
};

/* Appends all lines to `others` except those of node-only servers. */
static struct server_counts filter_servers(const char *resolv_conf, struct buf *others)
{
    struct server_counts counts = {0};
    cleanup_free char *copy = mem_strdup(resolv_conf);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        counts.all += text_after(line + strspn(line, " \t"), "nameserver") != NULL;
        if (names_node_only_server(line))
            counts.node_only++;
        else
            buf_printf(others, "%s\n", line);
    }
    return counts;
}

void node_resolver_adapt_for_pod(struct buf *resolv_conf)
{
    if (!state.can_relay)
        return;
    cleanup_buf struct buf others = {0};
    struct server_counts counts = filter_servers(buf_str(resolv_conf), &others);
    if (!counts.all || counts.node_only < counts.all)
        return;
    buf_clear(resolv_conf);
    buf_printf(resolv_conf, "nameserver %.*s\n%s", (int)strcspn(state.cluster_dns, ", "),
               state.cluster_dns, buf_str(&others));
}

static bool is_own_address(const char *text)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_DGRAM};
    struct addrinfo *address;
    if (getaddrinfo(text, NULL, &hints, &address) != 0)
        return false;
    cleanup_close int fd = socket(address->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_own = fd >= 0 && bind(fd, address->ai_addr, address->ai_addrlen) == 0;
    freeaddrinfo(address);
    return is_own;
}

/* Whether a socket is bound to port 53 of 127.0.0.1 or of all addresses. Binding the port to find
 * out could make a server fail that is just starting. */
static bool has_loopback_server(void)
{
    cleanup_buf struct buf sockets = {0}, sockets6 = {0};
    buf_read_file(&sockets, "/proc/net/udp", NULL);
    buf_read_file(&sockets6, "/proc/net/udp6", NULL);
    cleanup_free char *loopback = mem_printf(": %08X:0035 ", htonl(INADDR_LOOPBACK));
    return strstr(buf_str(&sockets), loopback) || strstr(buf_str(&sockets), ": 00000000:0035 ") ||
           strstr(buf_str(&sockets6), ": 00000000000000000000000000000000:0035 ");
}

/* A server at the node's own address may ignore the pods' interface or subnet. Without any server
 * in the file, the C library asks 127.0.0.1. */
static bool needs_relay(void)
{
    cleanup_buf struct buf text = {0};
    buf_read_file(&text, state.resolv_conf, NULL);
    bool names_server = false;
    for (char *rest = text.data, *line; (line = strsep(&rest, "\n"));) {
        char address[64];
        if (sscanf(line, " nameserver %63s", address) != 1)
            continue;
        if (names_node_only_server(line) || is_own_address(address))
            return true;
        names_server = true;
    }
    return !names_server && has_loopback_server();
}

static void publish_upstream(void)
{
    cleanup_buf struct buf wanted = {0}, published = {0};
    if (state.can_relay && needs_relay())
        buf_adds(&wanted, NODE_RESOLVER_USE_RELAY);
    else
        resolv_conf_read(state.resolv_conf, &wanted);
    if (buf_read_file(&published, state.published_path, NULL) &&
        same_text(buf_str(&published), buf_str(&wanted)))
        return;
    cleanup_error struct error *err = NULL;
    bool ok = buf_write_file_atomic(state.published_path, buf_str(&wanted), wanted.len, 0644, &err);
    if (!ok && !state.is_failing)
        log_warn("Could not publish the node's name servers", "err", error_message(err));
    state.is_failing = !ok;
}

static void *follow_resolver(void *unused)
{
    for (;;) {
        int64_t next_check_ms = time_next_tick_ms(CHECK_PERIOD_MS);
        for (int64_t left; (left = next_check_ms - time_monotonic_ms()) > 0;)
            dns_relay_accept(state.listener, (int)left);
        publish_upstream();
    }
    return unused;
}

bool node_resolver_start(const char *directory, const char *resolv_conf, const char *cluster_dns,
                         struct error **err)
{
    if (!directory || !*directory)
        return true;
    cleanup_free char *socket_path = mem_printf("%s/" NODE_RESOLVER_SOCKET, directory);
    state.listener =
        make_directories(directory, 0755, err) ? dns_relay_listen(socket_path, err) : -1;
    if (state.listener < 0)
        return false;
    state.resolv_conf = resolv_conf;
    state.cluster_dns = cluster_dns;
    state.published_path = mem_printf("%s/" NODE_RESOLVER_FILE, directory);
    state.can_relay = same_text(resolv_conf, _PATH_RESCONF) && *cluster_dns;
    publish_upstream();
    return thread_start_detached(follow_resolver, NULL, err);
}
