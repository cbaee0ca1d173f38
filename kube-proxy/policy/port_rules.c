/* Prints each port's chains whenever this node's pods or policies change, and passes on those whose
 * text differs from the last time. A port is tied to the pod that has its address. Its chains hold
 * that pod's addresses as constants, since older nftables cannot look up raw bytes in a set. */
#include "kube-proxy/policy/port_rules.h"
#include <stdarg.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "kube-proxy/kernel/nft.h"
#include "kube-proxy/policy/elements.h"

/* A tag is a packet's priority, which pods cannot set: a veth pair clears it in both directions. */
enum { TAG_BASE = 0x53000000, TAG_MASK = 0xffffff };

/* Solicitations and advertisements of neighbours (RFC 4861), and the offsets of their target and of
 * their only option. An option of type 14 is a nonce; the others have a MAC address. */
#define NDP            "ether type ip6 icmpv6 type 135-136"
#define NDP_TARGET     "@nh,384,128"
#define NDP_HAS_MAC    "ip6 length 32 @nh,512,8 != 14"
#define NDP_OPTION_MAC "@nh,528,48"

/* Interfaces go by their names. For an index, libnftables fills a cache that its other users in
 * this process free without a lock. */
// clang-format off
static const char table_text[] =
    "table " POLICY_PORT_TABLE " {\n"
    " map from { type ifname : verdict; }\n"
    " map to { type ifname : verdict; }\n"
    " map out { type ifname : verdict; }\n"
    " set isolated-senders { type ifname; }\n"
    /* These would hide an address from the checks, or let a pod pose as a router. */
    " chain unusual {\n"
    "  ether type { 0x8100, 0x88a8 } drop\n"
    "  ether type arp meta length > 46 drop\n"
    "  ether type ip6 icmpv6 type { nd-router-solicit, nd-router-advert, nd-redirect } drop\n"
    "  " NDP " ip6 nexthdr != icmpv6 drop\n"
    "  " NDP " ip6 length != { 24, 32 } drop\n"
    " }\n"
    " chain no-addresses {\n"
    "  ether type { ip, ip6, arp } drop\n"
    " }\n"
    " chain known-source {\n"
    "  ether type != { ip, ip6 } drop\n"
    "  ip6 saddr :: drop\n"
    "  ip6 saddr fe80::/10 drop\n"
    " }\n"
    " chain unicast {\n"
    "  ether daddr & 01:00:00:00:00:00 == 01:00:00:00:00:00 drop\n"
    "  ip daddr 224.0.0.0/3 drop\n"
    "  ip6 daddr fe80::/10 drop\n"
    "  ip6 daddr ff00::/8 drop\n"
    " }\n"
    /* Before br_netfilter (0) and the table that replaces it (-300). */
    " chain prerouting { type filter hook prerouting priority -310; policy accept;\n"
    "  iifname vmap @from\n"
    " }\n"
    " chain forward { type filter hook forward priority -310; policy accept;\n"
    "  ether type arp accept\n"
    "  " NDP " ip6 hoplimit 255 accept\n"
    "  iifname @isolated-senders jump known-source\n"
    "  iifname @isolated-senders jump unicast\n"
    "  oifname vmap @to\n"
    " }\n"
    " chain output { type filter hook output priority -310; policy accept;\n"
    "  oifname vmap @out\n"
    " }\n"
    "}\n";

/* The part in the policies' table, which needs no bridge family. */
static const char inet_text[] =
    "table " POLICY_TABLE " {\n"
    " set ports { type ifname; }\n"
    " set egress-link-local { type ipv6_addr; }\n"
    " set ingress-link-local { type ipv6_addr; }\n"
    " map ingress-ports { type classid : verdict; }\n"
    " set bridges { type ifname; }\n"
    /* Frames for 01:80:c2:00:00:0x reach the node on the port itself, past the bridge's hooks. */
    " chain prerouting { type filter hook prerouting priority -450; policy accept;\n"
    "  iifname @ports drop\n"
    " }\n"
    " chain forward-ports { type filter hook forward priority 9; policy accept;\n"
    "  jump always\n"
    /* The node routes even these addresses back to the link that they came from. */
    "  ip6 saddr @egress-link-local drop\n"
    "  ip6 daddr @ingress-link-local drop\n"
    /* This hook does not see the port that gets a copy, so none does. */
    "  iifname @bridges meta pkttype { broadcast, multicast } drop\n"
    "  meta priority vmap @ingress-ports\n"
    " }\n"
    "}\n";

const char port_rules_probe[] =
    "table " POLICY_PORT_TABLE "-trial { chain c { type filter hook forward priority 0; }; }\n"
    "delete table " POLICY_PORT_TABLE "-trial\n";
// clang-format on

enum port_chain { FROM, TO, OUT, PORT_CHAINS };
static const char *const chain_names[PORT_CHAINS] = {"from", "to", "out"};

/* What is wanted for a port. It outlasts its pod's object, as the pod's processes may. */
struct port_state {
    bool privileged, isolated[POLICY_DIRECTIONS], is_gone;
    struct address listed[2]; /* the pod's IPv4 and IPv6 address in the API */
    char *commands;           /* that last filled its chains */
    struct element_list elements;
};

struct port_rules {
    bool has_bridge_family;
    struct strmap states; /* the key of a port -> struct port_state */
    struct elements elements;
};

struct port_rules *port_rules_new(void)
{
    return mem_alloc(sizeof(struct port_rules));
}

static void forget_kernel(struct port_state *state)
{
    free(state->commands);
    state->commands = NULL;
    element_list_clear(&state->elements);
}

void port_rules_free(struct port_rules *r)
{
    STRMAP_EACH (h, &r->states)
        forget_kernel(h->value);
    strmap_clear(&r->states, free);
    elements_clear(&r->elements);
    free(r);
}

void port_rules_reset(struct port_rules *r, bool has_bridge_family, struct buf *out)
{
    r->has_bridge_family = has_bridge_family;
    STRMAP_EACH (h, &r->states)
        forget_kernel(h->value);
    elements_clear(&r->elements);
    buf_adds(out, inet_text);
    if (has_bridge_family) {
        nft_print_removal(out, POLICY_PORT_TABLE);
        buf_adds(out, table_text);
    }
}

/* --- the chains of a port --- */

struct printer {
    const struct pod_port *port;
    const struct port_state *state;
    char mac[18], tag[16];
    enum port_chain chain;
    struct buf out;
};

static void start_chain(struct printer *w, enum port_chain chain)
{
    w->chain = chain;
    buf_printf(&w->out,
               "add chain " POLICY_PORT_TABLE " %s-%u\nflush chain " POLICY_PORT_TABLE " %s-%u\n",
               chain_names[chain], w->port->index, chain_names[chain], w->port->index);
}

__attribute__((format(printf, 2, 3))) static void add_rule(struct printer *w, const char *fmt, ...)
{
    char rule[256];
    va_list arguments;
    va_start(arguments, fmt);
    vsnprintf(rule, sizeof rule, fmt, arguments);
    va_end(arguments);
    buf_printf(&w->out, "add rule " POLICY_PORT_TABLE " %s-%u %s\n", chain_names[w->chain],
               w->port->index, rule);
}

/* field: "saddr" or "daddr". Does nothing if there is no address. */
static void add_address_rule(struct printer *w, const char *field, const struct address *ip,
                             const char *action)
{
    char text[ADDRESS_TEXT_MAX];
    if (ip->family)
        add_rule(w, "%s %s %s %s", ip->family == AF_INET ? "ip" : "ip6", field,
                 address_text(ip, text), action);
}

static void print_number(struct buf *out, const uint8_t *bytes, size_t size)
{
    buf_adds(out, "0x");
    for (size_t i = 0; i < size; i++)
        buf_printf(out, "%02x", bytes[i]);
}

/* An interface may have an address of a family that the API does not list for its pod. */
static const struct address *own_address(const struct printer *w, size_t family)
{
    if (w->state->listed[family].family)
        return &w->state->listed[family];
    return family == 0 ? &w->port->ipv4 : &w->port->ipv6;
}

/* The policies cannot recognize an address that is not listed, so an isolated pod loses it. */
static void accept_own_addresses(struct printer *w, const char *field, enum policy_direction d)
{
    for (size_t family = 0; family < 2; family++)
        add_address_rule(w, field,
                         w->state->isolated[d] ? &w->state->listed[family] : own_address(w, family),
                         "accept");
}

static void print_neighbour_checks(struct printer *w)
{
    char text[ADDRESS_TEXT_MAX];
    if (own_address(w, 0)->family)
        add_rule(w, "arp saddr ip %s arp saddr ether %s accept",
                 address_text(own_address(w, 0), text), w->mac);
    cleanup_buf struct buf foreign_target = {0}, mac = {0};
    const struct address *targets[] = {&w->port->link_local, own_address(w, 1)};
    for (size_t i = 0; i < ARRAY_LEN(targets) && targets[i]->family; i++) {
        buf_adds(&foreign_target, " " NDP_TARGET " != ");
        print_number(&foreign_target, targets[i]->bytes, sizeof targets[i]->bytes);
    }
    add_rule(w, "ether type ip6 icmpv6 type nd-neighbor-advert%s drop", buf_str(&foreign_target));
    print_number(&mac, w->port->mac, sizeof w->port->mac);
    add_rule(w, NDP " " NDP_HAS_MAC " " NDP_OPTION_MAC " != %s drop", buf_str(&mac));
}

static void print_source_checks(struct printer *w)
{
    add_rule(w, "ether saddr != %s drop", w->mac);
    add_rule(w, "jump unusual");
    print_neighbour_checks(w);
    accept_own_addresses(w, "saddr", POLICY_EGRESS);
    if (!w->state->listed[1].family)
        add_address_rule(w, "saddr", &w->port->ipv6, "icmpv6 type 135-136 accept");
    add_address_rule(w, "saddr", &w->port->link_local, "accept");
    add_rule(w, "ip6 saddr :: ip6 daddr ff00::/8 accept"); /* duplicate address detection */
    add_rule(w, "jump no-addresses");
}

/* The bridge floods frames for MAC addresses that it does not know. */
static void drop_frames_for_others(struct printer *w)
{
    if (!w->state->privileged)
        add_rule(w, "ether daddr != %s ether daddr & 01:00:00:00:00:00 == 00:00:00:00:00:00 drop",
                 w->mac);
}

static void print_destination_checks(struct printer *w)
{
    const struct port_state *state = w->state;
    drop_frames_for_others(w);
    if (state->isolated[POLICY_INGRESS])
        add_rule(w, "jump known-source");
    accept_own_addresses(w, "daddr", POLICY_INGRESS);
    /* The sender's policies were asked about the destination address, which is not this pod's. */
    if (!state->privileged)
        add_rule(w, "iifname @isolated-senders drop");
    if (!state->isolated[POLICY_INGRESS])
        return;
    cleanup_free char *tag = mem_printf("meta priority set %s accept", w->tag);
    if (state->privileged) {
        add_rule(w, "%s", tag);
        return;
    }
    add_address_rule(w, "daddr", &w->port->broadcast, tag);
    add_rule(w, "ip daddr 224.0.0.0/3 %s", tag);
    add_rule(w, "ip6 daddr ff00::/8 %s", tag);
    add_rule(w, "drop");
}

static void print_routed_checks(struct printer *w)
{
    drop_frames_for_others(w);
    if (!w->state->isolated[POLICY_INGRESS] || w->state->privileged)
        return;
    add_rule(w, NDP " accept");
    for (size_t family = 0; family < 2; family++)
        if (!w->state->listed[family].family)
            add_address_rule(w, "daddr", own_address(w, family), "drop");
}

static void print_chains(struct printer *w)
{
    const struct port_state *state = w->state;
    /* Without its pod, no policy applies to the address. */
    bool is_closed =
        state->is_gone && (state->isolated[POLICY_INGRESS] || state->isolated[POLICY_EGRESS]);
    for (int chain = 0; chain < PORT_CHAINS; chain++) {
        start_chain(w, chain);
        if (is_closed)
            add_rule(w, "drop");
        else if (chain == FROM && !state->privileged)
            print_source_checks(w);
        else if (chain == TO)
            print_destination_checks(w);
        else if (chain == OUT)
            print_routed_checks(w);
    }
}

/* --- changes --- */

static struct pod_isolation find_pod(const struct pod_port *port, const struct policies *policies)
{
    struct pod_isolation found = policies_isolation(policies, &port->ipv4);
    return found.pod ? found : policies_isolation(policies, &port->ipv6);
}

static void update_state(struct port_state *state, const struct pod_isolation *found)
{
    state->is_gone = !found->pod;
    if (!found->pod)
        return;
    state->privileged = found->pod->privileged;
    for (int d = 0; d < POLICY_DIRECTIONS; d++)
        state->isolated[d] = found->chains[d] != NULL;
    memset(state->listed, 0, sizeof state->listed);
    for (size_t i = 0; i < found->pod->address_count; i++)
        state->listed[found->pod->addresses[i].family == AF_INET6] = found->pod->addresses[i];
}

static void print_port(const struct pod_port *port, struct port_state *state,
                       const char *ingress_chain, struct element_list *elements, struct buf *out)
{
    struct printer w = {.port = port, .state = state};
    unsigned tag = TAG_BASE | (port->index & TAG_MASK);
    snprintf(w.tag, sizeof w.tag, "%x:%x", tag >> 16, tag & 0xffff);
    link_mac_text(port->mac, w.mac);
    print_chains(&w);
    if (!state->commands || !same_text(state->commands, buf_str(&w.out)))
        buf_adds(out, buf_str(&w.out));
    free(state->commands);
    state->commands = buf_take(&w.out);
    for (int chain = 0; chain < PORT_CHAINS; chain++)
        element_list_add(elements, POLICY_PORT_TABLE " %s\t\"%s\" : goto %s-%u", chain_names[chain],
                         port->name, chain_names[chain], port->index);
    if (state->isolated[POLICY_EGRESS])
        element_list_add(elements, POLICY_PORT_TABLE " isolated-senders\t\"%s\"", port->name);
    if (ingress_chain)
        element_list_add(elements, POLICY_TABLE " ingress-ports\t%s : goto %s", w.tag,
                         ingress_chain);
}

static void add_inet_elements(const struct port_rules *r, const struct pod_port *port,
                              const struct port_state *state, struct element_list *elements)
{
    char link_local[ADDRESS_TEXT_MAX];
    if (*port->bridge && !state->privileged)
        element_list_add(elements, POLICY_TABLE " ports\t\"%s\"", port->name);
    for (int d = 0; d < POLICY_DIRECTIONS; d++) {
        if (!state->isolated[d])
            continue;
        element_list_add(elements, POLICY_TABLE " %s-link-local\t%s", policy_direction_names[d],
                         address_text(&port->link_local, link_local));
        if (*port->bridge && !r->has_bridge_family)
            element_list_add(elements, POLICY_TABLE " bridges\t\"%s\"", port->bridge);
    }
}

static void update_port(struct port_rules *r, const char *key, struct pod_port *port,
                        const struct policies *policies, struct buf *out)
{
    struct pod_isolation found = find_pod(port, policies);
    struct port_state *state = strmap_get(&r->states, key);
    if (!state && !found.pod)
        return;
    if (!state) {
        state = mem_alloc(sizeof *state);
        strmap_put(&r->states, key, state);
    }
    port->is_settled = true;
    update_state(state, &found);
    struct element_list elements = {0};
    if (r->has_bridge_family)
        print_port(port, state, found.chains[POLICY_INGRESS], &elements, out);
    add_inet_elements(r, port, state, &elements);
    elements_replace(&r->elements, &state->elements, &elements);
}

static void remove_port(struct port_rules *r, const char *key, struct buf *out)
{
    struct port_state *state = strmap_get(&r->states, key);
    for (int chain = 0; state->commands && chain < PORT_CHAINS; chain++)
        buf_printf(out,
                   "flush chain " POLICY_PORT_TABLE " %s-%s\n"
                   "delete chain " POLICY_PORT_TABLE " %s-%s\n",
                   chain_names[chain], key, chain_names[chain], key);
    elements_replace(&r->elements, &state->elements, NULL);
    forget_kernel(state);
    free(strmap_remove(&r->states, key));
}

void port_rules_take_changes(struct port_rules *r, const struct strmap *ports,
                             const struct policies *policies, struct buf *removals,
                             struct buf *additions)
{
    STRMAP_EACH (h, ports)
        update_port(r, h->key, h->value, policies, additions);
    cleanup_buf struct buf old_chains = {0};
    STRMAP_EACH (h, &r->states)
        if (!strmap_has(ports, h->key))
            remove_port(r, h->key, &old_chains);
    elements_take_changes(&r->elements, removals, additions);
    buf_adds(removals, buf_str(&old_chains));
}
