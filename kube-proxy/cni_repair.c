/* Works from the plugin's own configuration and files, so that the two never disagree. */
#include "kube-proxy/cni_repair.h"
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include "common/host_port_tables.h"
#include "common/log.h"
#include "common/mem.h"
#include "common/pod_bridge.h"
#include "kube-proxy/cni_config.h"
#include "kube-proxy/conntrack.h"
#include "kube-proxy/table_query.h"

struct cni_repair {
    char *conf_dir;
    struct nft *nft;
    struct timespec conf_modified; /* of the directory, when it was last read */
    bool retry;
};

struct cni_repair *cni_repair_new(const char *conf_dir, struct nft *nft)
{
    struct cni_repair *r = mem_alloc(sizeof *r);
    *r = (struct cni_repair){.conf_dir = mem_strdup(conf_dir ? conf_dir : ""), .nft = nft};
    return r;
}

void cni_repair_free(struct cni_repair *r)
{
    free(r->conf_dir);
    free(r);
}

/* The pods' interfaces outlive a bridge that somebody deleted. */
static bool attach_orphaned_ports(struct netlink *n, const struct link *bridge, struct error **err)
{
    struct link_list links;
    bool ok = link_list_all(n, &links, err);
    for (size_t i = 0; ok && i < links.count; i++)
        if (!links.items[i].master && pod_bridge_is_port(&links.items[i]))
            ok = link_attach(n, links.items[i].name, bridge, err);
    free(links.items);
    return ok;
}

static bool repair_bridge(const struct cni_network *network, bool *created, struct error **err)
{
    cleanup_netlink struct netlink n = {0};
    struct link bridge;
    if (!netlink_open(&n, NETLINK_ROUTE, err) || !link_find(&n, network->bridge, &bridge, err))
        return false;
    *created = bridge.index == 0;
    if (!link_ensure_bridge(&n, network->bridge, network->mtu, &bridge, err) ||
        (*created && !attach_orphaned_ports(&n, &bridge, err)))
        return false;
    for (size_t i = 0; i < network->range_count; i++)
        if (!pod_bridge_set_range(&n, &bridge, &network->ranges[i].start, network->ranges[i].prefix,
                                  err))
            return false;
    return true;
}

static bool table_is_missing(const char *rules, int family)
{
    return host_port_tables_has_family(rules, family) &&
           !table_has_rules(family, HOST_PORTS_TABLE, HOST_PORTS_CHAIN);
}

/* A UDP flow that began while the rules were missing would bypass them for as long as it lasts. */
static void forget_udp_flows(const char *rules)
{
    static const char match[] = "udp dport ";
    struct rules_udp_list ports = {0};
    for (const char *p = rules; (p = strstr(p, match)); p++) {
        ARRAY_GROW(ports.items, ports.count);
        ports.items[ports.count++] =
            (struct rules_udp){.port = (uint16_t)strtoul(p + strlen(match), NULL, 10)};
    }
    if (ports.count) {
        conntrack_clean(AF_INET, &ports, NULL);
        conntrack_clean(AF_INET6, &ports, NULL);
    }
    rules_udp_clear(&ports);
}

/* Returns false without an error while the plugin holds the lock. */
static bool repair_host_ports(struct cni_repair *r, const struct cni_network *network,
                              bool new_bridge, struct error **err)
{
    cleanup_free char *lock_path = mem_printf("%s/lock", network->data_dir);
    cleanup_free char *dir = mem_printf("%s/" HOST_PORTS_DIRECTORY, network->data_dir);
    cleanup_close int lock = open(lock_path, O_RDONLY | O_CLOEXEC);
    if (lock < 0) /* no pod has started yet */
        return true;
    if (flock(lock, LOCK_EX | LOCK_NB) != 0)
        return false;
    cleanup_buf struct buf text = {0}, commands = {0};
    host_port_tables_read_rules(dir, &text);
    const char *rules = buf_str(&text);
    bool missing = table_is_missing(rules, AF_INET) || table_is_missing(rules, AF_INET6);
    if (missing) {
        host_port_tables_print(&commands, rules);
        if (!nft_run(r->nft, buf_str(&commands), err))
            return false;
        forget_udp_flows(rules);
        log_info("Restored the hostPort rules");
    }
    /* This is safe only with the table, which keeps pods away from the node's loopback addresses.
     */
    if ((missing || new_bridge) && host_port_tables_has_family(rules, AF_INET))
        link_set("ipv4", network->bridge, "route_localnet", "1");
    return true;
}

void cni_repair_run(struct cni_repair *r, struct kernel_changes changed)
{
    struct stat dir;
    if (stat(r->conf_dir, &dir) != 0)
        return;
    bool everything = r->retry || dir.st_mtim.tv_sec != r->conf_modified.tv_sec ||
                      dir.st_mtim.tv_nsec != r->conf_modified.tv_nsec;
    if (!everything && !changed.network && !changed.ruleset)
        return;
    r->conf_modified = dir.st_mtim;
    r->retry = false;
    cleanup_cni_network struct cni_network network = {0};
    if (!cni_network_read(r->conf_dir, &network))
        return;
    cleanup_error struct error *bridge_error = NULL, *ports_error = NULL;
    bool new_bridge = false;
    if (everything || changed.network)
        r->retry = !repair_bridge(&network, &new_bridge, &bridge_error);
    if (network.data_dir && (everything || changed.ruleset || new_bridge))
        r->retry |= !repair_host_ports(r, &network, new_bridge, &ports_error);
    if (bridge_error)
        log_error("Could not set up the pods' bridge", "err", error_message(bridge_error));
    if (ports_error)
        log_error("Could not restore the hostPort rules", "err", error_message(ports_error));
}
