/* The Services' table as nftables text: its maps, its base chains, and the rules of the chains that
 * rules.c asks for. Templates have marks, "@" and a letter, in the place of what differs between
 * the IP families and by the options: see value_of. nftables' own "@name" passes unchanged only if
 * the name does not begin with such a letter. */
#include "kube-proxy/services/rules_table.h"
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include "common/base/mem.h"
#include "common/linux/host_port_tables.h"
#include "common/network/rejected_set.h"

const char *const rules_map_names[RULES_MAP_COUNT] = {
    [RULES_SERVICE_IPS] = "service-ips",
    [RULES_NODE_PORTS] = "node-ports",
    [RULES_TARGETS] = "targets",
    [RULES_NODE_TARGETS] = "node-targets",
    [RULES_LOCAL_TARGETS] = "local-targets",
    [RULES_LOCAL_NODE_TARGETS] = "local-node-targets",
    [RULES_TARGET_PORTS] = "target-ports",
    [RULES_NODE_TARGET_PORTS] = "node-target-ports",
    [RULES_LOCAL_TARGET_PORTS] = "local-target-ports",
    [RULES_LOCAL_NODE_TARGET_PORTS] = "local-node-target-ports",
    [RULES_NO_ENDPOINTS] = "no-endpoints",
    [RULES_NO_ENDPOINT_NODE_PORTS] = "no-endpoint-node-ports",
    [RULES_FIREWALL] = "firewall",
    [RULES_HAIRPIN] = "hairpin",
    [RULES_CLUSTER_IPS] = "cluster-ips",
};

/* After typeof, numgen only names a type for libnftables. The kernel need not have it. */
static const char *const map_types[RULES_MAP_COUNT] = {
    [RULES_SERVICE_IPS] = "map @N { typeof @K : verdict; }",
    [RULES_NODE_PORTS] = "map @N { typeof @k : verdict; }",
    [RULES_TARGETS] = "map @N { typeof @K . numgen random mod 2 : @F daddr; }",
    [RULES_NODE_TARGETS] = "map @N { typeof @k . numgen random mod 2 : @F daddr; }",
    [RULES_LOCAL_TARGETS] = "map @N { typeof @K . numgen random mod 2 : @F daddr; }",
    [RULES_LOCAL_NODE_TARGETS] = "map @N { typeof @k . numgen random mod 2 : @F daddr; }",
    [RULES_TARGET_PORTS] = "map @N { typeof @K : th dport; }",
    [RULES_NODE_TARGET_PORTS] = "map @N { typeof @k : th dport; }",
    [RULES_LOCAL_TARGET_PORTS] = "map @N { typeof @K : th dport; }",
    [RULES_LOCAL_NODE_TARGET_PORTS] = "map @N { typeof @k : th dport; }",
    [RULES_NO_ENDPOINTS] = "map @N { typeof @K : verdict; }",
    [RULES_NO_ENDPOINT_NODE_PORTS] = "map @N { typeof @k : verdict; }",
    [RULES_FIREWALL] = "map @N { typeof @K : verdict; }",
    [RULES_HAIRPIN] = "set @N { typeof @F saddr . @F daddr; }",
    [RULES_CLUSTER_IPS] = "set @N { typeof @F daddr; }",
};

const char *rules_family(const struct rules_options *o)
{
    return o->family == AF_INET ? "ip" : "ip6";
}

/* Several ranges are a set. */
static char *one_or_set(const char *ranges)
{
    return mem_printf(strchr(ranges, ',') ? "{ %s }" : "%s", ranges);
}

/* Matches if the field, "saddr" or "daddr", is an address of this node. The caller frees it. */
static char *local_match(const struct rules_options *o, const char *field)
{
    return o->own_addresses ? mem_printf("%s %s { %s }", rules_family(o), field, o->own_addresses)
                            : mem_printf("fib %s type local", field);
}

/* "mod N" follows. `meta random` has no such operator, but its hash is just as evenly spread. */
static const char *random_number(const struct rules_options *o)
{
    return o->lacks_numgen ? "jhash meta random" : "numgen random";
}

/* What stands for a mark of a template; the caller frees. NULL: it is none. */
static char *value_of(char mark, const struct rules_options *o, const char *name)
{
    bool v4 = o->family == AF_INET;
    switch (mark) {
    case 'N': /* the map's name, or the chain's */
        return mem_strdup(name);
    case 'F':
        return mem_strdup(rules_family(o));
    case 'K': /* what maps know a Service's address by */
        return mem_printf("%s daddr . meta l4proto . th dport", rules_family(o));
    case 'k': /* and a node port */
        return mem_strdup("meta l4proto . th dport");
    case 'S':
        return one_or_set(o->service_cidrs);
    case 'P': /* comes from a pod */
        return mem_printf("%s %s", o->pods_by, o->pods);
    case 'p': /* comes from elsewhere */
        return mem_printf("%s != %s", o->pods_by, o->pods);
    case 'O':
        return one_or_set(o->non_masquerade_cidrs);
    case 'A': { /* is addressed to this node, where it has node ports */
        const char *family = rules_family(o), *loopback = v4 ? "127.0.0.0/8" : "::1";
        cleanup_free char *outward = o->localhost_node_ports
                                         ? mem_strdup("")
                                         : mem_printf("%s daddr != %s ", family, loopback);
        cleanup_free char *local = local_match(o, "daddr");
        if (!o->node_port_addresses)
            return mem_printf("%s%s", outward, local);
        cleanup_free char *ranges = one_or_set(o->node_port_addresses);
        return mem_printf("%s%s daddr %s %s", outward, family, ranges, local);
    }
    case 'L': /* comes from this node */
        return local_match(o, "saddr");
    case 'M':
        return mem_printf("0x%x", o->masquerade_mark);
    case 'm':
        return mem_printf("0x%x", ~o->masquerade_mark);
    default:
        return NULL;
    }
}

static void print_template(struct buf *out, const struct rules_options *o, const char *name,
                           const char *text)
{
    for (const char *p = text; *p; p++) {
        cleanup_free char *value = p[0] == '@' ? value_of(p[1], o, name) : NULL;
        if (value) {
            buf_adds(out, value);
            p++;
        } else {
            buf_addc(out, *p);
        }
    }
}

static void print_services_chain(struct buf *out, const struct rules_options *o)
{
    print_template(out, o, "", " chain services {\n");
    /* Who is no pod may send packets for a Service through any node; and an endpoint on another one
     * would answer past it. */
    if (*o->service_cidrs && o->masquerade_all)
        print_template(out, o, "", "  @F daddr @S meta mark set meta mark | @M\n");
    else if (*o->service_cidrs && o->pods)
        print_template(out, o, "", "  @F daddr @S @p meta mark set meta mark | @M\n");
    print_template(out, o, "", "  @K vmap @service-ips\n");
    if (!o->node_port_addresses || *o->node_port_addresses)
        print_template(out, o, "", "  @A @k vmap @node-ports\n");
    print_template(out, o, "", " }\n");
}

/* Needs a rule of its own, because it stops matching when the set is full. */
#define NOTE_REJECTED "update @" REJECTED_SET_NAME " { @F saddr . @F daddr . tcp dport }\n"

/* Those that elements of the maps lead to. */
static void print_filter_chains(struct buf *out, const struct rules_options *o)
{
    const char *address = o->family == AF_INET ? "ipv4_addr" : "ipv6_addr";
    buf_printf(out,
               " set " REJECTED_SET_NAME
               " { type %s . %s . inet_service; size %d; flags dynamic,timeout; timeout %ds; }\n",
               address, address, REJECTED_SET_SIZE, REJECTED_SET_SECONDS);
    print_template(out, o, "",
                   " chain reject-service {\n"
                   "  " NOTE_REJECTED
                   "  meta l4proto tcp reject with tcp reset\n"
                   "  reject\n"
                   " }\n");
}

void rules_print_maps(struct buf *out, const struct rules_options *o)
{
    print_template(out, o, "",
                   "add table @F " RULES_TABLE "\nflush table @F " RULES_TABLE
                   "\ntable @F " RULES_TABLE " {\n");
    for (int i = 0; i < RULES_MAP_COUNT; i++) {
        print_template(out, o, rules_map_names[i], map_types[i]);
        buf_adds(out, "\n");
    }
    print_filter_chains(out, o);
    buf_adds(out, "}\n");
    for (int i = 0; i < RULES_MAP_COUNT; i++)
        buf_printf(out, "flush %.3s %s " RULES_TABLE " %s\n", map_types[i], rules_family(o),
                   rules_map_names[i]);
}

void rules_print_hooks(struct buf *out, const struct rules_options *o)
{
    print_template(out, o, "", "table @F " RULES_TABLE " {\n");
    print_services_chain(out, o);
    if (o->localhost_node_ports)
        buf_adds(out, " chain " RULES_LOCALHOST_CHAIN
                      " { type filter hook input priority 0; policy accept;\n"
                      "  " LOOPBACK_GUARD_RULE "\n }\n");
    print_template(out, o, "",
                   " chain without-endpoints {\n"
                   "  @K vmap @no-endpoints\n");
    if (!o->node_port_addresses || *o->node_port_addresses)
        print_template(out, o, "", "  @A @k vmap @no-endpoint-node-ports\n");
    print_template(out, o, "",
                   " }\n"
                   " chain unknown-services {\n");
    if (o->mode != PROXY_MODE_IPTABLES)
        print_template(out, o, "", "  ct state new @F daddr @cluster-ips goto reject-service\n");
    /* What is still addressed to the Services' range here is no Service; it must never leave by a
     * default route. It is not refused, so that the client tries again: the Service may be new. */
    if (*o->service_cidrs)
        print_template(out, o, "", "  ct state new @F daddr @S " NOTE_REJECTED);
    /* Kubernetes' iptables mode lets it leave, so a network that overlaps the range is reachable. */
    if (*o->service_cidrs && o->mode != PROXY_MODE_IPTABLES)
        print_template(out, o, "", "  @F daddr @S drop\n");
    print_template(
        out, o, "",
        " }\n"
        /* Before the destination is translated. */
        " chain firewall-prerouting { type filter hook prerouting priority -110; policy accept;\n"
        "  ct state new @K vmap @firewall\n"
        " }\n"
        " chain firewall-output { type filter hook output priority -110; policy accept;\n"
        "  ct state new @K vmap @firewall\n"
        " }\n"
        " chain filter-input { type filter hook input priority 0; policy accept;\n"
        "  ct state new ct status & dnat != dnat jump without-endpoints\n"
        " }\n"
        " chain filter-forward { type filter hook forward priority 0; policy accept;\n");
    /* Packets that connection tracking has lost would reach the pod's peer with the pod's own
     * address. The rule also breaks asymmetric routes, so Kubernetes' nftables mode omits it. */
    if (o->mode != PROXY_MODE_NFTABLES)
        buf_adds(out, "  ct state invalid drop\n");
    print_template(
        out, o, "",
        "  ct state new ct status & dnat != dnat jump without-endpoints\n"
        "  jump unknown-services\n"
        " }\n"
        " chain filter-output { type filter hook output priority 0; policy accept;\n");
    /* That mode also leaves the node's own connections to an external address alone. */
    if (o->mode == PROXY_MODE_IPTABLES)
        print_template(out, o, "", "  @F daddr @cluster-ips");
    print_template(
        out, o, "",
        "  ct state new ct status & dnat != dnat jump without-endpoints\n"
        "  jump unknown-services\n"
        " }\n"
        " chain nat-prerouting { type nat hook prerouting priority -100; policy accept;\n"
        "  jump services\n"
        " }\n"
        " chain nat-output { type nat hook output priority -100; policy accept;\n"
        "  jump services\n"
        " }\n"
        " chain nat-postrouting { type nat hook postrouting priority 100; policy accept;\n"
        "  meta mark & @M == @M meta mark set meta mark & @m masquerade fully-random\n"
        /* A pod that reaches itself through its Service must see the answers come from there. */
        "  ct status & dnat == dnat @F saddr . @F daddr @hairpin masquerade fully-random\n");
    /* Beyond the cluster nobody knows the way to a pod. */
    if (o->non_masquerade_cidrs && o->pods)
        print_template(out, o, "", "  @P @F daddr != @O masquerade fully-random\n");
    buf_adds(out, " }\n}\n");
}

/* --- chains that Services need --- */

/* A transaction swaps rules and elements at once, but a packet on its way between the two may still
 * draw a number that is gone: the second try is for it. */
void rules_print_pick(struct buf *out, const struct rules_options *o, enum rules_map targets,
                      size_t n, uint16_t port)
{
    bool by_port = targets == RULES_NODE_TARGETS || targets == RULES_LOCAL_NODE_TARGETS;
    cleanup_free char *key = value_of(by_port ? 'k' : 'K', o, "");
    cleanup_free char *to_port =
        port ? mem_printf("%u", port)
             : mem_printf("%s map @%s", key, rules_map_names[rules_ports_of(targets)]);
    const size_t tries[] = {n, 1};
    for (size_t i = 0; i < ARRAY_LEN(tries); i++)
        buf_printf(
            out, "meta l4proto { tcp, udp, sctp } dnat to %s . %s mod %zu map @%s : %s\n",
            key, random_number(o), tries[i], rules_map_names[targets], to_port);
}

void rules_print_spread(struct buf *out, const struct rules_options *o, const struct proxy_group *g)
{
    char ip[ADDRESS_TEXT_MAX];
    buf_printf(out, "meta l4proto %s dnat %s to %s mod %zu map { ",
               proxy_protocol_name(g->protocol), rules_family(o), random_number(o), g->count);
    for (size_t i = 0; i < g->count; i++)
        buf_printf(out, "%s%zu : %s . %d", i ? ", " : "", i, address_text(&g->endpoints[i].ip, ip),
                   g->endpoints[i].port);
    buf_adds(out, " }\n");
}

void rules_print_firewall(struct buf *out, const struct rules_options *o,
                          const struct ranges *sources)
{
    buf_printf(out, "%s saddr != { ", rules_family(o));
    ranges_print_addresses(sources, o->family, out);
    buf_adds(out, " } drop\n");
}

void rules_print_masquerade(struct buf *out, const struct rules_options *o, const char *chain)
{
    print_template(out, o, chain, "meta mark set meta mark | @M\ngoto @N\n");
}

void rules_print_by_source(struct buf *out, const struct rules_options *o, const char *inside,
                           const char *masquerade_inside, const char *outside)
{
    if (o->pods)
        print_template(out, o, inside, "@P goto @N\n");
    /* The address may be this node's own, and then the client's too. */
    print_template(out, o, masquerade_inside, "@L goto @N\n");
    if (outside)
        print_template(out, o, outside, "goto @N\n");
}

const char *rules_endpoint_text(const struct proxy_endpoint *e, char out[RULES_ENDPOINT_TEXT_MAX])
{
    char ip[ADDRESS_TEXT_MAX];
    snprintf(out, RULES_ENDPOINT_TEXT_MAX, e->ip.family == AF_INET ? "%s:%d" : "[%s]:%d",
             address_text(&e->ip, ip), e->port);
    return out;
}

void rules_print_affinity(struct buf *out, const struct rules_options *o,
                          const struct proxy_group *g, char *const *clients)
{
    const char *family = rules_family(o), *protocol = proxy_protocol_name(g->protocol);
    char to[RULES_ENDPOINT_TEXT_MAX];
    for (int known = 1; known >= 0; known--) {
        for (size_t i = 0; i < g->count; i++) {
            if (known)
                buf_printf(out, "%s saddr @%s ", family, clients[i]);
            else if (i + 1 < g->count)
                buf_printf(out, "%s mod %zu == 0 ", random_number(o), g->count - i);
            buf_printf(out, "update @%s { %s saddr timeout %ds } meta l4proto %s dnat to %s\n",
                       clients[i], family, g->affinity_seconds, protocol,
                       rules_endpoint_text(&g->endpoints[i], to));
        }
    }
    /* A set may be full: then clients are not remembered. */
    rules_print_spread(out, o, g);
}

void rules_print_clients(struct buf *out, const struct rules_options *o, const char *name)
{
    print_template(out, o, name,
                   "add set @F " RULES_TABLE
                   " @N { typeof @F saddr; size 65536; flags dynamic,timeout; }\n");
}

void rules_print_chain(struct buf *declared, struct buf *filled, const struct rules_options *o,
                       const char *name, const char *rules)
{
    const char *family = rules_family(o);
    buf_printf(declared, "add chain %s " RULES_TABLE " %s\n", family, name);
    buf_printf(filled, "flush chain %s " RULES_TABLE " %s\n", family, name);
    for (const char *p = rules; *p;) {
        size_t n = strcspn(p, "\n");
        buf_printf(filled, "add rule %s " RULES_TABLE " %s %.*s\n", family, name, (int)n, p);
        p += n + (p[n] == '\n');
    }
}
