/* Every address gets the set of its ports, then addresses with equal port sets form one subset. */
#include "controller-manager/services/subsets.h"
#include <stdlib.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "controller-manager/framework/objects.h"

struct subset_address {
    const cJSON *address;
    const char *ip;
    bool ready;
    const cJSON **ports;
    size_t port_count;
    char *identity, *port_set;
};

static int compare_ports(const void *pa, const void *pb)
{
    const cJSON *a = *(const cJSON *const *)pa, *b = *(const cJSON *const *)pb;
    int by_name = strcmp(json_str_or(a, "name", ""), json_str_or(b, "name", ""));
    if (by_name)
        return by_name;
    int64_t na = json_int(a, "port", 0), nb = json_int(b, "port", 0);
    if (na != nb)
        return na < nb ? -1 : 1;
    return strcmp(json_str_or(a, "protocol", ""), json_str_or(b, "protocol", ""));
}

static int compare_addresses(const void *pa, const void *pb)
{
    const struct subset_address *a = pa, *b = pb;
    int c = strcmp(a->port_set, b->port_set);
    if (!c)
        c = strcmp(a->ip, b->ip);
    return c ? c : strcmp(a->identity, b->identity);
}

static bool have_same_ports(const struct subset_address *a, const struct subset_address *b)
{
    bool same = a->port_count == b->port_count;
    for (size_t i = 0; same && i < a->port_count; i++)
        same = json_equal(a->ports[i], b->ports[i]);
    return same;
}

cJSON *subsets_pack(const struct subset_entry *entries, size_t count)
{
    struct subset_address *addresses = mem_alloc((count + 1) * sizeof(*addresses));
    size_t n = 0;
    struct strmap by_identity = {0}; /* -> index + 1 */
    for (size_t i = 0; i < count; i++) {
        const struct subset_entry *e = &entries[i];
        cleanup_free char *identity =
            mem_printf("%s/%s/%d", json_str_or(e->address, "ip", ""),
                       json_str_or(e->address, "targetRef.uid", ""), e->ready);
        size_t at = (size_t)(uintptr_t)strmap_get(&by_identity, identity);
        if (!at) {
            addresses[n] = (struct subset_address){
                .address = e->address, .ip = json_str_or(e->address, "ip", ""), .ready = e->ready,
                .identity = mem_strdup(identity)};
            at = ++n;
            strmap_put(&by_identity, identity, (void *)(uintptr_t)at);
        }
        struct subset_address *a = &addresses[at - 1];
        if (e->port) {
            ARRAY_GROW(a->ports, a->port_count);
            a->ports[a->port_count++] = e->port;
        }
    }
    strmap_clear(&by_identity, NULL);

    for (size_t i = 0; i < n; i++) {
        struct subset_address *a = &addresses[i];
        struct buf b = {0};
        array_sort(a->ports, a->port_count, sizeof(*a->ports), compare_ports);
        size_t kept = 0;
        for (size_t p = 0; p < a->port_count; p++)
            if (!p || !json_equal(a->ports[p], a->ports[p - 1]))
                a->ports[kept++] = a->ports[p];
        a->port_count = kept;
        if (i && have_same_ports(a, a - 1)) {
            a->port_set = mem_strdup(a[-1].port_set);
            continue;
        }
        for (size_t p = 0; p < kept; p++) {
            cleanup_free char *text = json_canonical_text(a->ports[p]);
            buf_adds(&b, text);
        }
        a->port_set = buf_take(&b);
    }
    array_sort(addresses, n, sizeof(*addresses), compare_addresses);

    cJSON *subsets = cJSON_CreateArray(), *subset = NULL;
    for (size_t i = 0; i < n; i++) {
        struct subset_address *a = &addresses[i];
        if (!i || strcmp(a->port_set, addresses[i - 1].port_set) != 0) {
            subset = cJSON_CreateObject();
            cJSON_AddItemToArray(subsets, subset);
            for (size_t p = 0; p < a->port_count; p++)
                cJSON_AddItemToArray(json_ensure_array(subset, "ports"), json_dup(a->ports[p]));
        }
        cJSON_AddItemToArray(
            json_ensure_array(subset, a->ready ? "addresses" : "notReadyAddresses"),
            json_dup(a->address));
    }
    for (size_t i = 0; i < n; i++) {
        free(addresses[i].ports);
        free(addresses[i].identity);
        free(addresses[i].port_set);
    }
    free(addresses);
    return subsets;
}
