/* A policy's chains only accept; the drop is table.c's. What depends on pods (peers' addresses and
 * named ports) is in four sets that all policies share, so that no pod changes a policy's rules.
 *
 * ipBlocks and port numbers are plain rules. A policy has no sets of its own, because nftables
 * needs quadratic time for many sets, and reads all sets of ranges on the machine for every
 * transaction that changes an element. */
#include "kube-proxy/policy/rules_text.h"
#include <netinet/in.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/network/service.h"

/* A key cannot have a constant, but it can have an expression that always yields one. */
#define RULE_NUMBER "meta mark & 0 | %u"

enum {
    INLINE_PEERS_MAX = 2, /* so many are repeated for each protocol; more get a chain */
    CHAIN_RANGES_MAX = 32 /* more address ranges are spread over a tree of chains */
};

void policy_print_sets(const char *table, struct buf *out)
{
    buf_printf(out,
               "table %s {\n"
               " set peers4 { type mark . ipv4_addr; }\n"
               " set peers6 { type mark . ipv6_addr; }\n"
               " set ports4 { type mark . ipv4_addr . inet_proto . inet_service; }\n"
               " set ports6 { type mark . ipv6_addr . inet_proto . inet_service; }\n"
               "}\n",
               table);
}

/* An ICMP error counts as related if it quotes a connection, which any pod can do. */
#define FOREIGN_ERRORS(ip, version, icmp)                                                          \
    "  ct state invalid meta l4proto " icmp " " ip " saddr . " ip " saddr @confined" version       \
    " drop\n"                                                                                      \
    "  ct state related " ip " saddr . " ip " saddr @confined" version " " ip                      \
    " saddr . ct original " ip " saddr != @confined" version " " ip " saddr . ct reply " ip        \
    " saddr != @confined" version " drop\n"

void policy_print_hooks(struct buf *out)
{
    // clang-format off
    buf_adds(out,
        "table " POLICY_TABLE " {\n"
        " set self4 { typeof ip saddr . ip daddr; }\n"
        " set self6 { typeof ip6 saddr . ip6 daddr; }\n"
        " set confined4 { typeof ip saddr . ip daddr; }\n"
        " set confined6 { typeof ip6 saddr . ip6 daddr; }\n"
        " map egress-pods4 { typeof ip saddr : verdict; }\n"
        " map egress-pods6 { typeof ip6 saddr : verdict; }\n"
        " map ingress-pods4 { typeof ip daddr : verdict; }\n"
        " map ingress-pods6 { typeof ip6 daddr : verdict; }\n"
        " chain always {\n"
        "  ct state established accept\n"
        FOREIGN_ERRORS("ip", "4", "icmp")
        FOREIGN_ERRORS("ip6", "6", "icmpv6")
        "  ct state related accept\n"
        /* Neighbours on one bridge find each other by ICMPv6, as they do by ARP. */
        "  ip6 hoplimit 255 icmpv6 type 135-136 accept\n"
        "  ip saddr . ip daddr @self4 accept\n"
        "  ip6 saddr . ip6 daddr @self6 accept\n"
        " }\n"
        /* accept ends a base chain, not the hook: who may send must also be let in. */
        " chain forward-egress { type filter hook forward priority 10; policy accept;\n"
        "  jump always\n"
        "  ip saddr vmap @egress-pods4\n"
        "  ip6 saddr vmap @egress-pods6\n"
        " }\n"
        " chain forward-ingress { type filter hook forward priority 11; policy accept;\n"
        "  jump always\n"
        "  ip daddr vmap @ingress-pods4\n"
        "  ip6 daddr vmap @ingress-pods6\n"
        /* A route may lead through a pod. */
        "  rt ip nexthop vmap @ingress-pods4\n"
        "  rt ip6 nexthop vmap @ingress-pods6\n"
        " }\n"
        "}\n");
    // clang-format on
}

uint32_t policy_id_count(const struct policy *p)
{
    return (uint32_t)(p->directions[POLICY_INGRESS].count + p->directions[POLICY_EGRESS].count);
}

static uint32_t rule_id(const struct policy *p, uint32_t id, enum policy_direction d, size_t index)
{
    return id + (uint32_t)(index + (d == POLICY_EGRESS ? p->directions[POLICY_INGRESS].count : 0));
}

char *policy_chain_name(const struct policy *p, uint32_t id, enum policy_direction d)
{
    /* The number makes it unique. nftables' names have at most 255 characters. */
    return mem_printf("%s/%.100s/%u", policy_direction_names[d], p->key, id);
}

/* --- chains --- */

struct printer {
    const char *table, *top; /* top: the policy's chain */
    enum policy_direction direction;
    struct element_list *chains;
    size_t rule_count;
    struct buf *out;
};

static const char *add_chain(struct printer *w, const char *name)
{
    element_list_append(w->chains, name);
    buf_printf(w->out, "add chain %s %s\n", w->table, name);
    return w->chains->items[w->chains->count - 1];
}

static const char *add_subchain(struct printer *w)
{
    cleanup_free char *name = mem_printf("%s-%zu", w->top, w->chains->count);
    return add_chain(w, name);
}

/* target: the chain of a jump or goto, or "". */
static void add_rule(struct printer *w, const char *chain, const char *match, const char *verdict,
                     const char *target)
{
    w->rule_count++;
    buf_printf(w->out, "add rule %s %s %s %s%s%s\n", w->table, chain, match, verdict,
               *target ? " " : "", target);
}

static const char *peer_field(const struct printer *w, int family)
{
    if (w->direction == POLICY_INGRESS)
        return family == AF_INET ? "ip saddr" : "ip6 saddr";
    return family == AF_INET ? "ip daddr" : "ip6 daddr";
}

/* --- peers --- */

static char *match_addresses(const struct printer *w, struct range range, int family)
{
    const struct ranges one = {&range, 1};
    if (ranges_all(&one, family))
        return mem_strdup(family == AF_INET ? "meta nfproto ipv4" : "meta nfproto ipv6");
    struct buf match = {0};
    buf_printf(&match, "%s ", peer_field(w, family));
    ranges_print_addresses(&one, family, &match);
    return buf_take(&match);
}

/* Calls itself once for each power of CHAIN_RANGES_MAX. */
static void print_blocks(struct printer *w, const char *chain, struct ranges blocks, int family)
{
    size_t step = 1;
    while (step * CHAIN_RANGES_MAX < blocks.count)
        step *= CHAIN_RANGES_MAX;
    for (size_t i = 0; i < blocks.count; i += step) {
        struct ranges part = {blocks.items + i, blocks.count - i < step ? blocks.count - i : step};
        cleanup_free char *match = match_addresses(
            w, (struct range){part.items[0].first, part.items[part.count - 1].last}, family);
        if (part.count == 1) {
            add_rule(w, chain, match, "accept", "");
        } else {
            const char *subchain = add_subchain(w);
            print_blocks(w, subchain, part, family);
            add_rule(w, chain, match, "jump", subchain);
        }
    }
}

/* A rule's peers: either a few matches, or a chain that accepts them. */
struct peers {
    char *matches[INLINE_PEERS_MAX];
    int families[INLINE_PEERS_MAX]; /* 0: both */
    size_t count;
    const char *chain;
};

static void add_peer(struct printer *w, struct peers *peers, int family, char *match_taken)
{
    if (peers->chain) {
        add_rule(w, peers->chain, match_taken, "accept", "");
        free(match_taken);
        return;
    }
    peers->families[peers->count] = family;
    peers->matches[peers->count++] = match_taken;
}

static struct peers print_peers(struct printer *w, const struct policy_rule *rule, uint32_t id)
{
    struct peers peers = {0};
    if (rule->any_peer) {
        add_peer(w, &peers, 0, mem_strdup(""));
        return peers;
    }
    if ((rule->peer_count ? 2 : 0) + rule->blocks4.count + rule->blocks6.count > INLINE_PEERS_MAX)
        peers.chain = add_subchain(w);
    for (int version = 4; version <= 6; version += 2) {
        int family = version == 4 ? AF_INET : AF_INET6;
        const struct ranges *blocks = version == 4 ? &rule->blocks4 : &rule->blocks6;
        if (rule->peer_count)
            add_peer(w, &peers, family,
                     mem_printf(RULE_NUMBER " . %s @peers%d", id, peer_field(w, family), version));
        if (peers.chain)
            print_blocks(w, peers.chain, *blocks, family);
        for (size_t i = 0; !peers.chain && i < blocks->count; i++)
            add_peer(w, &peers, family, match_addresses(w, blocks->items[i], family));
    }
    return peers;
}

/* Accepts what matches `ports` and one of the peers. family: of `ports`, or 0. */
static void accept_peers(struct printer *w, const char *chain, const struct peers *peers,
                         const char *ports, int family)
{
    if (peers->chain)
        add_rule(w, chain, ports, "jump", peers->chain);
    for (size_t i = 0; i < peers->count; i++) {
        if (family && peers->families[i] && peers->families[i] != family)
            continue;
        cleanup_free char *match = mem_printf("%s %s", ports, peers->matches[i]);
        add_rule(w, chain, match, "accept", "");
    }
}

/* --- ports --- */

static char *match_ports(const char *protocol, range_number first, range_number last)
{
    return first == last ? mem_printf("%s dport %u", protocol, (unsigned)first)
                         : mem_printf("%s dport %u-%u", protocol, (unsigned)first, (unsigned)last);
}

/* The gaps between the ranges leave the chain, so that the peers follow once, not for each range.
 */
static void print_ports(struct printer *w, const struct peers *peers, const char *protocol,
                        const struct ranges *ports)
{
    if (ports->count == 0)
        return;
    cleanup_free char *span =
        match_ports(protocol, ports->items[0].first, ports->items[ports->count - 1].last);
    if (ports->count == 1) {
        accept_peers(w, w->top, peers, span, 0);
        return;
    }
    const char *chain = add_subchain(w);
    for (size_t i = 1; i < ports->count; i++) {
        cleanup_free char *gap =
            match_ports(protocol, ports->items[i - 1].last + 1, ports->items[i].first - 1);
        add_rule(w, chain, gap, "return", "");
    }
    accept_peers(w, chain, peers, "", 0);
    add_rule(w, w->top, span, "jump", chain);
}

static void print_rule(struct printer *w, const struct policy_rule *rule, uint32_t id)
{
    struct peers peers = print_peers(w, rule, id);
    if (rule->any_port) {
        accept_peers(w, w->top, &peers, "", 0);
    } else {
        print_ports(w, &peers, "tcp", &rule->tcp);
        print_ports(w, &peers, "udp", &rule->udp);
        print_ports(w, &peers, "sctp", &rule->sctp);
    }
    for (int version = 4; !rule->any_port && rule->named_count && version <= 6; version += 2) {
        cleanup_free char *named =
            mem_printf(RULE_NUMBER " . %s daddr . meta l4proto . th dport @ports%d", id,
                       version == 4 ? "ip" : "ip6", version);
        accept_peers(w, w->top, &peers, named, version == 4 ? AF_INET : AF_INET6);
    }
    for (size_t i = 0; i < peers.count; i++)
        free(peers.matches[i]);
}

size_t policy_print_chains(const char *table, const struct policy *p, uint32_t id,
                           struct element_list *chains, struct buf *out)
{
    struct printer w = {.table = table, .chains = chains, .out = out};
    for (int d = 0; d < POLICY_DIRECTIONS; d++) {
        const struct policy_rules *rules = &p->directions[d];
        cleanup_free char *name = policy_chain_name(p, id, d);
        w.direction = d;
        w.top = rules->count ? add_chain(&w, name) : NULL;
        for (size_t i = 0; i < rules->count; i++)
            print_rule(&w, &rules->items[i], rule_id(p, id, d, i));
    }
    return w.rule_count;
}

/* --- elements --- */

static void add_named_ports(const struct policy_rule *rule, uint32_t id,
                            const struct policy_pod *pod, int version, const char *ip,
                            struct element_list *out)
{
    for (size_t i = 0; i < rule->named_count; i++) {
        const struct policy_pod_port *ports;
        size_t count = policy_pod_find_ports(pod, &rule->named[i], &ports);
        for (size_t n = 0; n < count; n++)
            element_list_add(out, POLICY_TABLE " ports%d\t%u . %s . %s . %u", version, id, ip,
                             proxy_protocol_name(ports[n].protocol), ports[n].number);
    }
}

void policy_elements(const struct policy *p, uint32_t id, const struct policy_pod *pod,
                     const cJSON *namespace_labels, struct element_list *out)
{
    bool is_selected = pod->local && policy_selects(p, pod);
    for (int d = 0; d < POLICY_DIRECTIONS; d++) {
        for (size_t i = 0; i < p->directions[d].count; i++) {
            const struct policy_rule *rule = &p->directions[d].items[i];
            bool is_peer = policy_rule_names(p, rule, pod, namespace_labels);
            /* A port's name means what the pod at the connection's end calls so. */
            bool is_end = d == POLICY_INGRESS ? is_selected
                                              : is_peer || rule->any_peer || rule->blocks4.count ||
                                                    rule->blocks6.count;
            is_end &= rule->named_count && pod->port_count;
            for (size_t a = 0; (is_peer || is_end) && a < pod->address_count; a++) {
                char ip[ADDRESS_TEXT_MAX];
                int version = pod->addresses[a].family == AF_INET ? 4 : 6;
                address_text(&pod->addresses[a], ip);
                if (is_peer)
                    element_list_add(out, POLICY_TABLE " peers%d\t%u . %s", version,
                                     rule_id(p, id, d, i), ip);
                if (is_end)
                    add_named_ports(rule, rule_id(p, id, d, i), pod, version, ip, out);
            }
        }
    }
}
