/* Every port gets the set of its addresses, then ports with equal sets form one subset. An address
 * can therefore be in several subsets. */
#include "controller-manager/services/subsets.h"
#include <stdlib.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "controller-manager/framework/objects.h"

/* One address at one port. Equal addresses, and equal ports, have the same entry of a map. */
struct pair {
    const struct strmap_entry *port, *address;
    bool ready;
};

static const struct strmap_entry *intern(struct strmap *known, char *key_taken, const cJSON *value)
{
    cleanup_free char *key = key_taken;
    struct strmap_entry *entry = strmap_at(known, key);
    if (!entry->value)
        entry->value = (void *)value;
    return entry;
}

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

static int compare_pairs(const void *left, const void *right)
{
    const struct pair *a = left, *b = right;
    if (a->port != b->port)
        return strcmp(a->port->key, b->port->key);
    return a->address != b->address ? strcmp(a->address->key, b->address->key) : a->ready - b->ready;
}

/* Of equal pairs, one that is not ready is kept. Returns how many are left. */
static size_t sort_unique(struct pair *pairs, size_t count)
{
    size_t kept = 0;
    array_sort(pairs, count, sizeof(*pairs), compare_pairs);
    for (size_t i = 0; i < count; i++)
        if (!kept || pairs[i].port != pairs[kept - 1].port || pairs[i].address != pairs[kept - 1].address)
            pairs[kept++] = pairs[i];
    return kept;
}

/* pairs: those of one port. */
static void add_port(cJSON *subsets, struct strmap *by_addresses, const struct pair *pairs, size_t count)
{
    cleanup_buf struct buf key = {0};
    for (size_t i = 0; i < count; i++) {
        buf_adds(&key, pairs[i].address->key);
        buf_addc(&key, pairs[i].ready ? '+' : '!');
    }
    struct strmap_entry *subset = strmap_at(by_addresses, buf_str(&key));
    if (!subset->value) {
        cJSON_AddItemToArray(subsets, subset->value = cJSON_CreateObject());
        for (size_t i = 0; i < count; i++)
            cJSON_AddItemToArray(
                json_ensure_array(subset->value, pairs[i].ready ? "addresses" : "notReadyAddresses"),
                json_dup(pairs[i].address->value));
    }
    if (pairs->port->value)
        cJSON_AddItemToArray(json_ensure_array(subset->value, "ports"), json_dup(pairs->port->value));
}

cJSON *subsets_pack(const struct subset_entry *entries, size_t count)
{
    cleanup_strmap struct strmap ports = {0}, addresses = {0}, by_addresses = {0};
    cleanup_free struct pair *pairs = mem_alloc((count + 1) * sizeof(*pairs));
    for (size_t i = 0; i < count; i++)
        pairs[i] = (struct pair){intern(&ports, port_key(entries[i].port), entries[i].port),
                                 intern(&addresses, address_key(entries[i].address), entries[i].address),
                                 entries[i].ready};
    count = sort_unique(pairs, count);
    cJSON *subsets = cJSON_CreateArray();
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && pairs[end].port == pairs[first].port)
            end++;
        add_port(subsets, &by_addresses, pairs + first, end - first);
    }
    return subsets;
}
