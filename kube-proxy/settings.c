/* Validates kube-proxy's flags and derives the options of each IP family's nftables table: how pod
 * traffic is recognized, what is masqueraded, which addresses have node ports. NodeCIDR and
 * "primary" are resolved from the Node, so the same flags can give other options when it
 * changes. */
#include "kube-proxy/settings.h"
#include <ctype.h>
#include <net/if.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/network/ranges.h"

/* The next item of a list joined by commas, without spaces around it; NULL at its end. */
static char *next_item(const char **list)
{
    const char *p = *list + strspn(*list, ", ");
    size_t n = strcspn(p, ", ");
    *list = p + n;
    return n ? mem_strndup(p, n) : NULL;
}

struct cidr_range settings_range(const char *list, int family)
{
    for (char *item; (item = next_item(&list));) {
        struct cidr_range r;
        bool found =
            address_parse_cidr(item, &r.start, &r.prefix) && r.start.family == family && r.prefix;
        free(item);
        if (found)
            return r;
    }
    return (struct cidr_range){0};
}

/* --- are they right? --- */

static bool check_ranges(const char *flag, const char *list, struct error **err)
{
    int seen[2] = {0};
    for (char *item; (item = next_item(&list));) {
        cleanup_free char *text = item;
        struct address start;
        uint8_t prefix;
        if (!address_parse_cidr(text, &start, &prefix) || prefix == 0) {
            error_setf(err, "--%s: \"%s\" is not a range such as 10.244.0.0/16", flag, text);
            return false;
        }
        if (seen[start.family == AF_INET6]++) {
            error_setf(err, "--%s: at most one range of each IP family, joined by a comma", flag);
            return false;
        }
    }
    return true;
}

static bool check_interface(const char *flag, const char *name, struct error **err)
{
    size_t n = strlen(name);
    bool ok = n > 0 && n < IFNAMSIZ;
    for (size_t i = 0; i < n; i++)
        ok = ok && isgraph((unsigned char)name[i]) && !strchr("/\"\\*", name[i]);
    if (!ok)
        error_setf(err, "--%s: \"%s\" is not an interface's name", flag, name);
    return ok;
}

static bool check_detection(const struct settings *s, struct error **err)
{
    static const char *const modes[] = {"", "ClusterCIDR", "NodeCIDR"};
    for (size_t i = 0; i < ARRAY_LEN(modes); i++)
        if (strcmp(s->detect_local_mode, modes[i]) == 0)
            return true;
    if (strcmp(s->detect_local_mode, "BridgeInterface") == 0)
        return check_interface("pod-bridge-interface", s->bridge_interface, err);
    if (strcmp(s->detect_local_mode, "InterfaceNamePrefix") == 0)
        return check_interface("pod-interface-name-prefix", s->interface_prefix, err);
    error_setf(err,
               "--detect-local-mode: \"%s\" is none of ClusterCIDR, NodeCIDR, BridgeInterface and "
               "InterfaceNamePrefix",
               s->detect_local_mode);
    return false;
}

static bool check_node_port_addresses(const char *list, struct error **err)
{
    if (strcmp(list, "primary") == 0)
        return true;
    for (char *item; (item = next_item(&list));) {
        cleanup_free char *text = item;
        struct range r;
        int family;
        if (range_of_cidr(text, &family, &r))
            continue;
        error_setf(err,
                   strcmp(text, "primary") == 0
                       ? "--nodeport-addresses: can't use both '%s' and CIDRs"
                       : "--nodeport-addresses: \"%s\" is not a range such as 10.0.0.0/8",
                   text);
        return false;
    }
    return true;
}

static bool check_backend(const struct settings *s, struct error **err)
{
    if (s->backend && !one_of(s->backend, "auto,direct,vxlan,wireguard"))
        error_setf(err,
                   "--pod-network-backend: \"%s\" is none of auto, direct, vxlan and wireguard",
                   s->backend);
    else if (settings_backend(s) == BACKEND_WIREGUARD && !*s->cluster_cidr)
        error_setf(err, "--pod-network-backend=wireguard needs --cluster-cidr");
    else if (settings_backend(s) != BACKEND_AUTO && !s->configure_routes)
        error_setf(err, "--pod-network-backend has no effect with --configure-routes=false");
    else
        return true;
    return false;
}

enum pod_network_backend settings_backend(const struct settings *s)
{
    if (s->backend && strcmp(s->backend, "direct") == 0)
        return BACKEND_DIRECT;
    if (s->backend && strcmp(s->backend, "wireguard") == 0)
        return BACKEND_WIREGUARD;
    return s->backend && strcmp(s->backend, "vxlan") == 0 ? BACKEND_VXLAN : BACKEND_AUTO;
}

bool settings_check(const struct settings *s, struct error **err)
{
    struct address ip;
    if (s->masquerade_bit < 0 || s->masquerade_bit > 31) {
        error_setf(err, "--iptables-masquerade-bit must be within the range [0, 31]");
        return false;
    }
    if (*s->bind_address && strcmp(s->bind_address, "0.0.0.0") != 0 &&
        strcmp(s->bind_address, "::") != 0 && !address_parse(s->bind_address, &ip)) {
        error_setf(err, "--bind-address: \"%s\" is not an IP address", s->bind_address);
        return false;
    }
    if (s->floating_address && *s->floating_address && !address_parse(s->floating_address, &ip)) {
        error_setf(err, "--floating-address: \"%s\" is not an IP address", s->floating_address);
        return false;
    }
    return check_backend(s, err) && check_ranges("cluster-cidr", s->cluster_cidr, err) &&
           check_ranges("service-cluster-ip-range", s->service_cidr, err) &&
           check_detection(s, err) && check_node_port_addresses(s->node_port_addresses, err);
}

size_t settings_families(const struct settings *s, int families[2])
{
    size_t count = 0;
    const int all[] = {AF_INET, AF_INET6};
    for (size_t i = 0; i < 2; i++)
        if (s->both_families || settings_range(s->cluster_cidr, all[i]).prefix ||
            settings_range(s->service_cidr, all[i]).prefix)
            families[count++] = all[i];
    if (count == 0)
        families[count++] = AF_INET;
    return count;
}

/* --- node ports --- */

bool node_address(const cJSON *node, const char *type, int family, struct address *out)
{
    const cJSON *address;
    cJSON_ArrayForEach (address, json_path(node, "status.addresses")) {
        if (strcmp(json_str_or(address, "type", ""), type) == 0 &&
            address_parse(json_str(address, "address"), out) && out->family == family)
            return true;
    }
    return false;
}

bool settings_primary_address(const struct settings *s, const cJSON *node, int family,
                              struct address *out)
{
    return (address_parse(s->bind_address, out) && out->family == family) ||
           node_address(node, "InternalIP", family, out) ||
           node_address(node, "ExternalIP", family, out);
}

/* The family's addresses that have node ports. False: all do, as none of the family is named. */
static bool node_port_ranges(const struct settings *s, int family, const cJSON *node,
                             struct ranges *out)
{
    bool primary = strcmp(s->node_port_addresses, "primary") == 0, named = false;
    const char *list = s->node_port_addresses;
    struct address ip;
    if (primary && settings_primary_address(s, node, family, &ip))
        ranges_add(out, range_number_of(&ip), range_number_of(&ip));
    for (char *item; !primary && (item = next_item(&list));) {
        struct range r;
        int f;
        if (range_of_cidr(item, &f, &r) && f == family) {
            ranges_add(out, r.first, r.last);
            named = true;
        }
        free(item);
    }
    return primary || (named && !ranges_all(out, family));
}

bool settings_restrict_node_ports(const struct settings *s, int family)
{
    struct ranges ranges = {0};
    bool restricts = node_port_ranges(s, family, NULL, &ranges);
    ranges_clear(&ranges);
    return restricts;
}

bool settings_has_node_ports(const struct settings *s, const cJSON *node, const struct address *ip)
{
    struct ranges ranges = {0};
    bool has = !node_port_ranges(s, ip->family, node, &ranges) ||
               ranges_contain(&ranges, range_number_of(ip));
    ranges_clear(&ranges);
    return has;
}

/* --- a family's table --- */

static char *range_text(struct cidr_range r)
{
    char start[ADDRESS_TEXT_MAX];
    return r.prefix ? mem_printf("%s/%d", address_text(&r.start, start), r.prefix) : NULL;
}

struct cidr_range node_pod_range(const cJSON *node, int family)
{
    const cJSON *cidr;
    cJSON_ArrayForEach (cidr, json_path(node, "spec.podCIDRs")) {
        struct cidr_range r = cJSON_IsString(cidr) ? settings_range(cidr->valuestring, family)
                                                   : (struct cidr_range){0};
        if (r.prefix)
            return r;
    }
    return settings_range(json_str_or(node, "spec.podCIDR", ""), family);
}

struct rules_options settings_table_options(const struct settings *s, int family, const cJSON *node,
                                            const struct service_ranges *services)
{
    struct rules_options o = {
        .family = family,
        .mode = s->mode,
        .service_cidrs = service_ranges_text(services),
        .masquerade_mark = UINT32_C(1) << s->masquerade_bit,
        .masquerade_all = s->masquerade_all,
        .lacks_numgen = s->missing_options & KERNEL_BIT(KERNEL_NFT_NUMGEN),
        .localhost_node_ports = s->localhost_node_ports && family == AF_INET,
    };
    char *pods = NULL;
    bool by_interface = true;
    if (strcmp(s->detect_local_mode, "BridgeInterface") == 0) {
        pods = mem_printf("\"%s\"", s->bridge_interface);
    } else if (strcmp(s->detect_local_mode, "InterfaceNamePrefix") == 0) {
        pods = mem_printf("\"%s*\"", s->interface_prefix);
    } else {
        by_interface = false;
        pods = range_text(strcmp(s->detect_local_mode, "NodeCIDR") == 0
                              ? node_pod_range(node, family)
                              : settings_range(s->cluster_cidr, family));
    }
    if (pods) {
        o.pods = pods;
        o.pods_by = mem_strdup(by_interface        ? "iifname"
                               : family == AF_INET ? "ip saddr"
                                                   : "ip6 saddr");
    }
    if (s->configure_routes)
        o.non_masquerade_cidrs = range_text(settings_range(s->cluster_cidr, family));
    struct ranges ranges = {0};
    if (node_port_ranges(s, family, node, &ranges)) {
        struct buf text = {0};
        ranges_print_addresses(&ranges, family, &text);
        o.node_port_addresses = buf_take(&text);
    }
    ranges_clear(&ranges);
    return o;
}
