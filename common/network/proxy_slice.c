#include "common/network/proxy_slice.h"
#include <netinet/in.h>
#include <string.h>
#include "common/base/fnv.h"
#include "common/base/legacy_address.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/json/json_find.h"

bool proxy_protocol_parse(const char *text, uint8_t *protocol)
{
    if (!text || strcmp(text, "TCP") == 0)
        *protocol = IPPROTO_TCP;
    else if (strcmp(text, "UDP") == 0)
        *protocol = IPPROTO_UDP;
    else if (strcmp(text, "SCTP") == 0)
        *protocol = IPPROTO_SCTP;
    else
        return false;
    return true;
}

uint64_t proxy_machine_of_node(const char *name)
{
    return fnv64(FNV64_START, name, strlen(name));
}

uint64_t proxy_machine_of_address(const struct address *ip)
{
    return fnv64(FNV64_START, ip, sizeof *ip);
}

static void add_port(struct proxy_slice *slice, const cJSON *port)
{
    uint8_t protocol;
    int64_t number = json_int(port, "port", 0);
    if (!proxy_protocol_parse(json_str(port, "protocol"), &protocol) || number < 1 ||
        number > UINT16_MAX)
        return;
    ARRAY_GROW(slice->ports, slice->port_count);
    slice->ports[slice->port_count++] = (struct proxy_slice_port){
        mem_strdup(json_str_or(port, "name", "")), protocol, (uint16_t)number};
}

static int compare_ports(const void *left, const void *right)
{
    const struct proxy_slice_port *a = left, *b = right;
    return a->protocol != b->protocol ? a->protocol - b->protocol : strcmp(a->name, b->name);
}

/* The API allows 1,000 endpoints in a slice, so the position fits. */
static uint16_t intern_zone_hints(struct proxy_slice *slice, const cJSON *zones)
{
    if (cJSON_GetArraySize(zones) == 0)
        return 0;
    for (size_t i = 0; i < slice->zone_hint_count; i++)
        if (json_equal(slice->zone_hints[i], zones))
            return (uint16_t)(i + 1);
    ARRAY_GROW(slice->zone_hints, slice->zone_hint_count);
    slice->zone_hints[slice->zone_hint_count++] = json_dup(zones);
    return (uint16_t)slice->zone_hint_count;
}

static void add_endpoint(struct proxy_slice *slice, const cJSON *endpoint, const char *node_name)
{
    const cJSON *conditions = json_get(endpoint, "conditions"),
                *hints = json_get(endpoint, "hints");
    struct proxy_slice_endpoint *e = &slice->endpoints[slice->endpoint_count++];
    /* All addresses of one endpoint are fungible; clients use the first. */
    const cJSON *first = cJSON_GetArrayItem(json_get(endpoint, "addresses"), 0);
    if (!address_parse(CANONICAL_ADDRESS(cJSON_GetStringValue(first)), &e->ip) ||
        e->ip.family != slice->family)
        e->ip = (struct address){0};
    e->ready = json_bool(conditions, "ready", true);
    e->serving = json_bool(conditions, "serving", true);
    e->terminating = json_bool(conditions, "terminating", false);
    const char *node = json_str(endpoint, "nodeName");
    e->has_node = node != NULL;
    e->machine = node ? proxy_machine_of_node(node) : proxy_machine_of_address(&e->ip);
    e->local = strcmp(json_str_or(endpoint, "nodeName", ""), node_name) == 0;
    e->has_node_hints = cJSON_GetArraySize(json_get(hints, "forNodes")) > 0;
    e->hinted_here = json_find(json_get(hints, "forNodes"), "name", node_name);
    e->zone_hints = intern_zone_hints(slice, json_get(hints, "forZones"));
}

struct proxy_slice *proxy_slice_new(const cJSON *json, const char *node_name)
{
    struct proxy_slice *slice = mem_alloc(sizeof *slice);
    const char *type = json_str_or(json, "addressType", "IPv4");
    slice->family = strcmp(type, "IPv4") == 0 ? AF_INET : strcmp(type, "IPv6") == 0 ? AF_INET6 : 0;
    const cJSON *endpoints = json_get(json, "endpoints"), *item;
    cJSON_ArrayForEach (item, json_get(json, "ports"))
        add_port(slice, item);
    array_sort(slice->ports, slice->port_count, sizeof *slice->ports, compare_ports);
    slice->endpoints =
        mem_alloc(((size_t)cJSON_GetArraySize(endpoints) + 1) * sizeof *slice->endpoints);
    cJSON_ArrayForEach (item, endpoints)
        add_endpoint(slice, item, node_name);
    return slice;
}

void proxy_slice_free(void *proxy_slice)
{
    struct proxy_slice *slice = proxy_slice;
    for (size_t i = 0; i < slice->port_count; i++)
        free(slice->ports[i].name);
    for (size_t i = 0; i < slice->zone_hint_count; i++)
        cJSON_Delete(slice->zone_hints[i]);
    free(slice->ports);
    free(slice->endpoints);
    free(slice->zone_hints);
    free(slice);
}

uint16_t proxy_slice_port(const struct proxy_slice *slice, const char *name, uint8_t protocol)
{
    const struct proxy_slice_port wanted = {.name = (char *)name, .protocol = protocol};
    const struct proxy_slice_port *port =
        array_search(&wanted, slice->ports, slice->port_count, sizeof wanted, compare_ports);
    return port ? port->number : 0;
}

bool proxy_slice_hints_zone(const struct proxy_slice *slice,
                            const struct proxy_slice_endpoint *endpoint, const char *zone)
{
    return endpoint->zone_hints &&
           json_find(slice->zone_hints[endpoint->zone_hints - 1], "name", zone);
}
