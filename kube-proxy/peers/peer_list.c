#include "kube-proxy/peers/peer_list.h"
#include "common/api/node_nat.h"
#include "common/base/legacy_address.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "common/linux/own_addresses.h"
#include "kube-proxy/settings.h"

enum { PROXY_HEALTH_PORT = 10256, KUBELET_PORT = 10250, API_PORT_INDEX = 2 };

struct builder {
    struct peer_list list;
    struct address *own;
    size_t own_count;
};

/* A node reports its own address, and must not direct the others' probes at their local services.
 */
static bool is_other_machine(const struct builder *b, const struct address *ip)
{
    static const struct cidr_range local[] = {
        {{AF_INET, {127}}, 8}, {{AF_INET, {169, 254}}, 16}, {{AF_INET6, {0xfe, 0x80}}, 10}};
    for (size_t i = 0; i < ARRAY_LEN(local); i++)
        if (address_within(ip, &local[i].start, local[i].prefix))
            return false;
    for (size_t i = 0; i < b->own_count; i++)
        if (address_equal(&b->own[i], ip))
            return false;
    return true;
}

static struct peer *add_peer(struct peer_list *list, const char *name, const struct address *ip)
{
    ARRAY_GROW(list->items, list->count);
    list->items[list->count] =
        (struct peer){.name = name, .address = *ip, .ports = {PROXY_HEALTH_PORT, KUBELET_PORT}};
    return &list->items[list->count++];
}

static bool find_internal_address(const cJSON *node, struct address *ip)
{
    const cJSON *address;
    cJSON_ArrayForEach (address, json_path(node, "status.addresses"))
        if (same_text(json_str_or(address, "type", ""), "InternalIP"))
            return address_parse(json_str_or(address, "address", ""), ip);
    return false;
}

static void add_node(struct builder *b, const struct kube_object *node, bool has_pod_range)
{
    struct address ip;
    if (node_is_behind_nat(node->json) || !find_internal_address(node->json, &ip) ||
        !is_other_machine(b, &ip))
        return;
    struct peer *peer = add_peer(&b->list, node->name, &ip);
    peer->is_node = true;
    if (has_pod_range)
        peer->pods = node_pod_range(node->json, ip.family);
}

static void add_apiserver(struct builder *b, const char *address, uint16_t port)
{
    struct peer_list *list = &b->list;
    struct address ip;
    if (!address || !address_parse(CANONICAL_ADDRESS(address), &ip) || !is_other_machine(b, &ip))
        return;
    size_t i = 0;
    while (i < list->count && !address_equal(&list->items[i].address, &ip))
        i++;
    struct peer *peer = i < list->count ? &list->items[i] : add_peer(list, address, &ip);
    peer->ports[API_PORT_INDEX] = port;
}

struct peer_list peer_list_new(const char *own_name, const struct kube_object_list *nodes,
                               const cJSON *apiservers, bool has_pod_ranges)
{
    struct builder b = {0};
    b.own_count = own_addresses(&b.own);
    for (size_t i = 0; i < nodes->count; i++)
        if (!same_text(nodes->items[i]->name, own_name))
            add_node(&b, nodes->items[i], has_pod_ranges);
    const cJSON *endpoint, *port = cJSON_GetArrayItem(json_get(apiservers, "ports"), 0);
    cJSON_ArrayForEach (endpoint, json_get(apiservers, "endpoints"))
        add_apiserver(&b,
                      cJSON_GetStringValue(cJSON_GetArrayItem(json_get(endpoint, "addresses"), 0)),
                      (uint16_t)json_int(port, "port", 0));
    free(b.own);
    return b.list;
}
