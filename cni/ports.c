/* hostPort by DNAT: writes each pod's nftables rules and loads them with libnftables. Connections
 * from the pods' own range or from 127.0.0.0/8 are masqueraded too, so that answers return through
 * the host. When a port is opened, its old UDP conntrack entries are dropped, or existing flows
 * would bypass the new rule. */
#include "cni/ports.h"
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <nftables/libnftables.h>
#include <string.h>
#include <sys/stat.h>
#include "cni/conntrack.h"
#include "cni/link.h"
#include "common/mem.h"

/* Mark of connections whose answers must come back by this host; kube-proxy's as well. */
#define MASQUERADE "0x4000"

void ports_print_rules(struct buf *out, const struct cni_config *c, const struct address *ips)
{
    for (size_t i = 0; i < c->port_count; i++) {
        const struct cni_port *p = &c->ports[i];
        for (size_t r = 0; r < c->range_count; r++) {
            const struct cni_range *range = &c->ranges[r];
            if (p->host_ip.family && p->host_ip.family != range->network.family)
                continue;
            bool v4 = range->network.family == AF_INET;
            const char *family = v4 ? "ip" : "ip6";
            char host[ADDRESS_TEXT_MAX], network[ADDRESS_TEXT_MAX], pod[ADDRESS_TEXT_MAX];
            address_text(&range->network, network);
            address_text(&ips[r], pod);
            cleanup_free char *match =
                p->host_ip.family
                    ? mem_printf("%s daddr %s %s dport %u", family, address_text(&p->host_ip, host),
                                 p->protocol, p->host)
                    : mem_printf("%s dport %u", p->protocol, p->host);
            /* A neighbour on the bridge would answer past this host, and nobody answers to loopback
             * addresses. */
            buf_printf(out,
                       "add rule %s host-ports to-pods %s %s saddr { %s%s/%u } meta mark set meta "
                       "mark | " MASQUERADE "\n",
                       family, match, family, v4 ? "127.0.0.0/8, " : "", network, range->prefix);
            buf_printf(out,
                       v4 ? "add rule %s host-ports to-pods %s dnat to %s:%u\n"
                          : "add rule %s host-ports to-pods %s dnat to [%s]:%u\n",
                       family, match, pod, p->container);
        }
    }
}

void ports_print_tables(struct buf *out, const char *rules)
{
    static const char *const families[] = {"ip", "ip6"};
    for (size_t i = 0; i < ARRAY_LEN(families); i++) {
        const char *f = families[i];
        /* Added first, so that there is one to delete. */
        buf_printf(out, "add table %s host-ports\ndelete table %s host-ports\n", f, f);
        cleanup_free char *any = mem_printf("add rule %s ", f);
        if (!strstr(rules, any))
            continue;
        buf_printf(out,
                   "table %s host-ports {\n"
                   " chain to-pods { }\n"
                   " chain prerouting { type nat hook prerouting priority -100; fib daddr type "
                   "local jump to-pods; }\n"
                   " chain output { type nat hook output priority -100; fib daddr type local jump "
                   "to-pods; }\n"
                   " chain postrouting { type nat hook postrouting priority 100;\n"
                   "  meta mark & " MASQUERADE " == " MASQUERADE " masquerade\n"
                   " }\n",
                   f);
        /* That the host's loopback addresses lead to pods (route_localnet) must not lead pods to
         * the host's. */
        if (strcmp(f, "ip") == 0)
            buf_adds(out, " chain input { type filter hook input priority 0;\n"
                          "  iifname != \"lo\" ip daddr 127.0.0.0/8 ct state != { established, "
                          "related } drop\n"
                          " }\n");
        buf_adds(out, "}\n");
    }
    buf_adds(out, rules);
}

/* libnftables is opened only when there is something for it to do: most pods have no such ports,
 * and loading it takes longer than all else. */
static bool run_nft_commands(const char *commands, struct error **err)
{
    void *library = dlopen("libnftables.so.1", RTLD_NOW);
    if (!library) {
        error_setf(err, "host ports need libnftables: %s", dlerror());
        return false;
    }
    __typeof__(nft_ctx_new) *create = (__typeof__(create))dlsym(library, "nft_ctx_new");
    __typeof__(nft_ctx_buffer_error) *buffer =
        (__typeof__(buffer))dlsym(library, "nft_ctx_buffer_error");
    __typeof__(nft_run_cmd_from_buffer) *run_buffer =
        (__typeof__(run_buffer))dlsym(library, "nft_run_cmd_from_buffer");
    __typeof__(nft_ctx_free) *free_context =
        (__typeof__(free_context))dlsym(library, "nft_ctx_free");
    __typeof__(nft_ctx_get_error_buffer) *message =
        (__typeof__(message))dlsym(library, "nft_ctx_get_error_buffer");
    bool complete = create && free_context && buffer && run_buffer && message;
    struct nft_ctx *ctx = complete ? create(NFT_CTX_DEFAULT) : NULL;
    if (!ctx) {
        error_setf(err, "libnftables cannot be used");
        return false;
    }
    buffer(ctx);
    bool ok = run_buffer(ctx, commands) == 0;
    if (!ok) {
        const char *text = message(ctx);
        error_setf(err, "nftables: %.*s", text ? (int)strcspn(text, "\n") : 0, text ? text : "");
    }
    free_context(ctx);
    return ok;
}

struct rules_file {
    struct timespec changed;
    char *text;
};

static int newest_first(const void *a, const void *b)
{
    const struct timespec *x = &((const struct rules_file *)a)->changed,
                          *y = &((const struct rules_file *)b)->changed;
    return x->tv_sec != y->tv_sec ? (x->tv_sec < y->tv_sec) - (x->tv_sec > y->tv_sec)
                                  : (x->tv_nsec < y->tv_nsec) - (x->tv_nsec > y->tv_nsec);
}

/* The files' rules, the youngest pod's first: if two have one port, the younger one gets it. */
static void read_rules(const char *dir, struct buf *out)
{
    struct rules_file *files = NULL;
    size_t count = 0;
    DIR *d = opendir(dir);
    for (struct dirent *e; d && (e = readdir(d));) {
        struct stat st;
        struct buf text = {0};
        cleanup_free char *path = mem_printf("%s/%s", dir, e->d_name);
        if (strchr(e->d_name, '.') || stat(path, &st) != 0 || !buf_read_file(&text, path, NULL))
            continue; /* a name with a dot is a file being written */
        ARRAY_GROW(files, count);
        files[count++] = (struct rules_file){st.st_mtim, buf_take(&text)};
    }
    if (d)
        closedir(d);
    if (count)
        qsort(files, count, sizeof *files, newest_first);
    for (size_t i = 0; i < count; i++) {
        buf_adds(out, files[i].text);
        free(files[i].text);
    }
    free(files);
}

/* Connections to 127.0.0.1:PORT lead through the bridge only while its `route_localnet` is on. That
 * would lead pods to the host's own loopback services too, were it not for a rule of the tables: it
 * is on only while they are there. */
static bool update_tables(const char *dir, const char *bridge, struct error **err)
{
    cleanup_buf struct buf rules = {0}, commands = {0};
    read_rules(dir, &rules);
    ports_print_tables(&commands, buf_str(&rules));
    bool guarded = strstr(buf_str(&rules), "add rule ip ") != NULL;
    if (!guarded)
        link_set("ipv4", bridge, "route_localnet", "0");
    if (!run_nft_commands(buf_str(&commands), err))
        return false;
    if (guarded)
        link_set("ipv4", bridge, "route_localnet", "1");
    return true;
}

/* Earlier versions left the setting on when the last pod with such ports had ended. */
static void leave_no_way_in(const char *dir, const char *bridge)
{
    cleanup_free char *folder = mem_printf("%s/host-ports", dir);
    cleanup_buf struct buf rules = {0};
    read_rules(folder, &rules);
    if (rules.len == 0)
        link_set("ipv4", bridge, "route_localnet", "0");
}

/* A container's ID may have dots. */
static char *file_of(const char *dir, const char *container)
{
    char *path = mem_printf("%s/%s", dir, container);
    for (char *p = path + strlen(dir); *p; p++)
        if (*p == '.')
            *p = '~';
    return path;
}

bool ports_open(const char *dir, const struct cni_config *c, const char *container,
                const struct address *ips, struct error **err)
{
    if (c->port_count == 0) {
        leave_no_way_in(dir, c->bridge);
        return true;
    }
    cleanup_free char *folder = mem_printf("%s/host-ports", dir),
                      *path = file_of(folder, container);
    cleanup_buf struct buf rules = {0};
    ports_print_rules(&rules, c, ips);
    if (!make_directories(folder, 0755, err) ||
        !buf_write_file_atomic(path, buf_str(&rules), rules.len, 0600, err) ||
        !update_tables(folder, c->bridge, err))
        return false;
    conntrack_forget_udp(c->ports, c->port_count);
    return true;
}

bool ports_close(const char *dir, const struct cni_config *c, const char *container,
                 struct error **err)
{
    cleanup_free char *folder = mem_printf("%s/host-ports", dir),
                      *path = file_of(folder, container);
    if (unlink(path) == 0)
        return update_tables(folder, c->bridge, err);
    if (errno == ENOENT)
        return true;
    error_set_errno(err, errno, "remove %s", path);
    return false;
}
