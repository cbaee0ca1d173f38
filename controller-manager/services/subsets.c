/* Every port gets the set of its addresses, then ports with equal sets form one subset. An address
 * can therefore be in several subsets. Ports that are in the same subsets of the input share the
 * work, which so does not grow with the product of ports and addresses. */
#include "controller-manager/services/subsets.h"
#include <stdlib.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/services/port_order.h"

/* Equal addresses have the same entry of a map. */
struct member {
    const struct strmap_entry *address;
    bool ready;
};

/* A subset of the input. */
struct source {
    struct member *members;
    size_t count;
};

struct port {
    const char *key;
    const cJSON *json; /* NULL for the addresses of subsets without ports */
    size_t *sources;   /* positions */
    size_t source_count;
};

struct packer {
    struct source *sources;
    size_t source_count;
    size_t budget;                          /* how many more members may be merged */
    struct strmap addresses, ports;         /* key -> the JSON; key -> struct port */
    struct strmap by_sources, by_addresses; /* -> a subset of the result */
    cJSON *result;
};

static char *port_key(const cJSON *port)
{
    return mem_printf("%s %lld %s %s", json_str_or(port, "name", ""),
                      (long long)json_int(port, "port", 0), json_str_or(port, "protocol", ""),
                      json_str_or(port, "appProtocol", ""));
}

static char *address_key(const cJSON *address)
{
    return mem_printf("%s %s", json_str_or(address, "ip", ""),
                      json_str_or(address, "targetRef.uid", ""));
}

static void read_addresses(struct packer *p, struct source *source, const cJSON *list, bool ready)
{
    const cJSON *address;
    cJSON_ArrayForEach (address, list) {
        cleanup_free char *key = address_key(address);
        struct strmap_entry *entry = strmap_at(&p->addresses, key);
        if (!entry->value)
            entry->value = (void *)address;
        ARRAY_GROW(source->members, source->count);
        source->members[source->count++] = (struct member){entry, ready};
    }
}

/* Notes that the next source has the port. */
static void read_port(struct packer *p, const cJSON *json)
{
    cleanup_free char *key = port_key(json);
    struct strmap_entry *entry = strmap_at(&p->ports, key);
    if (!entry->value)
        entry->value = mem_dup(&(struct port){.key = entry->key, .json = json}, sizeof(struct port));
    struct port *port = entry->value;
    if (port->source_count && port->sources[port->source_count - 1] == p->source_count)
        return;
    ARRAY_GROW(port->sources, port->source_count);
    port->sources[port->source_count++] = p->source_count;
}

static void read_subset(struct packer *p, const cJSON *subset)
{
    struct source source = {0};
    read_addresses(p, &source, json_get(subset, "addresses"), true);
    read_addresses(p, &source, json_get(subset, "notReadyAddresses"), false);
    if (!source.count)
        return;
    const cJSON *port = cJSON_GetArrayItem(json_get(subset, "ports"), 0);
    do
        read_port(p, port);
    while (port && (port = port->next));
    ARRAY_GROW(p->sources, p->source_count);
    p->sources[p->source_count++] = source;
    p->budget += source.count;
}

static int compare_members(const void *left, const void *right)
{
    const struct member *a = left, *b = right;
    return a->address != b->address ? strcmp(a->address->key, b->address->key) : a->ready - b->ready;
}

/* Of equal addresses, one that is not ready is kept. Returns how many are left. */
static size_t sort_unique(struct member *members, size_t count)
{
    size_t kept = 0;
    array_sort(members, count, sizeof(*members), compare_members);
    for (size_t i = 0; i < count; i++)
        if (!kept || members[i].address != members[kept - 1].address)
            members[kept++] = members[i];
    return kept;
}

static cJSON *subset_with(struct packer *p, const struct member *members, size_t count)
{
    cleanup_buf struct buf key = {0};
    for (size_t i = 0; i < count; i++) {
        buf_adds(&key, members[i].address->key);
        buf_addc(&key, members[i].ready ? '+' : '!');
    }
    struct strmap_entry *subset = strmap_at(&p->by_addresses, buf_str(&key));
    if (!subset->value) {
        cJSON_AddItemToArray(p->result, subset->value = cJSON_CreateObject());
        for (size_t i = 0; i < count; i++)
            cJSON_AddItemToArray(
                json_ensure_array(subset->value, members[i].ready ? "addresses" : "notReadyAddresses"),
                json_dup(members[i].address->value));
    }
    return subset->value;
}

/* NULL when the budget is used up. */
static cJSON *merge_sources(struct packer *p, const struct port *port)
{
    cleanup_free struct member *members = NULL;
    size_t count = 0;
    for (size_t i = 0; i < port->source_count; i++) {
        const struct source *source = &p->sources[port->sources[i]];
        if (source->count > p->budget)
            return NULL;
        p->budget -= source->count;
        for (size_t j = 0; j < source->count; j++) {
            ARRAY_GROW(members, count);
            members[count++] = source->members[j];
        }
    }
    return subset_with(p, members, sort_unique(members, count));
}

static bool add_port(struct packer *p, const struct port *port)
{
    cleanup_buf struct buf key = {0};
    for (size_t i = 0; i < port->source_count; i++)
        buf_printf(&key, "%zu ", port->sources[i]);
    struct strmap_entry *subset = strmap_at(&p->by_sources, buf_str(&key));
    if (!subset->value)
        subset->value = merge_sources(p, port);
    if (subset->value && port->json)
        cJSON_AddItemToArray(json_ensure_array(subset->value, "ports"), json_dup(port->json));
    return subset->value != NULL;
}

static int compare_ports(const void *left, const void *right)
{
    return strcmp((*(struct port *const *)left)->key, (*(struct port *const *)right)->key);
}

static void free_port(void *port)
{
    free(((struct port *)port)->sources);
    free(port);
}

cJSON *subsets_pack(const cJSON *subsets)
{
    struct packer p = {.budget = SUBSETS_REPEATS_MAX, .result = cJSON_CreateArray()};
    const cJSON *subset;
    cJSON_ArrayForEach (subset, subsets)
        read_subset(&p, subset);
    cleanup_free struct port **ports = mem_alloc((p.ports.count + 1) * sizeof(*ports));
    size_t count = 0;
    STRMAP_EACH (port, &p.ports)
        ports[count++] = port->value;
    array_sort(ports, count, sizeof(*ports), compare_ports);
    for (size_t i = 0; p.result && i < count; i++) {
        if (!add_port(&p, ports[i])) {
            cJSON_Delete(p.result);
            p.result = NULL;
        }
    }
    cJSON_ArrayForEach (subset, p.result)
        sort_endpoints_ports(json_get(subset, "ports"));
    for (size_t i = 0; i < p.source_count; i++)
        free(p.sources[i].members);
    free(p.sources);
    strmap_clear(&p.ports, free_port);
    strmap_clear(&p.addresses, NULL);
    strmap_clear(&p.by_sources, NULL);
    strmap_clear(&p.by_addresses, NULL);
    return p.result;
}

static int count_addresses(const cJSON *subsets, const char *list)
{
    int count = 0;
    const cJSON *subset;
    cJSON_ArrayForEach (subset, subsets)
        count += cJSON_GetArraySize(json_get(subset, list));
    return count;
}

/* Returns how many of `most` are unused, or -1 if addresses were removed. */
static int truncate_lists(cJSON *subsets, const char *list, int most)
{
    int total = count_addresses(subsets, list), left = most;
    if (total <= most)
        return most - total;
    cJSON *subset;
    cJSON_ArrayForEach (subset, subsets) {
        cJSON *addresses = json_get(subset, list);
        int size = cJSON_GetArraySize(addresses), share = (int)(((int64_t)size * most + total - 1) / total);
        share = share < left ? share : left;
        left -= share;
        for (; size > share; size--)
            cJSON_Delete(cJSON_DetachItemViaPointer(addresses, addresses->child->prev));
        if (!share)
            json_remove(subset, list);
    }
    return -1;
}

bool subsets_truncate(cJSON *subsets, int most)
{
    int left = truncate_lists(subsets, "addresses", most);
    if (truncate_lists(subsets, "notReadyAddresses", left < 0 ? 0 : left) >= 0 && left >= 0)
        return false;
    for (cJSON *subset = subsets->child, *next; subset; subset = next) {
        next = subset->next;
        if (!json_get(subset, "addresses") && !json_get(subset, "notReadyAddresses"))
            cJSON_Delete(cJSON_DetachItemViaPointer(subsets, subset)); /* the API would refuse it */
    }
    return true;
}
