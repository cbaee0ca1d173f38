#include "scheduler/devices/stock.h"
#include <string.h>
#include "common/json/json.h"
#include "common/api/devices.h"
#include "common/base/mem.h"

struct device_stock {
    struct informer *slices, *claims;
    unsigned long long slices_version; /* when the inventory was indexed */
    struct inventory inventory;
    /* What has been taken from the inventory. */
    struct kube_object_list counted; /* all claims, in the informer's order */
    struct strmap allocated;         /* UID -> how many of those have it and an allocation */
    cJSON *assumed;                  /* an array of AllocationResults */
};

struct device_stock *device_stock_new(struct informer *slices, struct informer *claims)
{
    struct device_stock *stock = mem_alloc(sizeof *stock);
    stock->slices = slices;
    stock->claims = claims;
    return stock;
}

static void clear(struct device_stock *stock)
{
    inventory_clear(&stock->inventory);
    kube_object_list_clear(&stock->counted);
    strmap_clear(&stock->allocated, NULL);
    cJSON_Delete(stock->assumed);
    stock->assumed = NULL;
}

void device_stock_free(struct device_stock *stock)
{
    if (stock)
        clear(stock);
    free(stock);
}

static void count_claim(struct device_stock *stock, const struct kube_object *claim, int sign)
{
    const cJSON *allocation = json_path(claim->json, "status.allocation");
    if (!allocation)
        return;
    inventory_count(&stock->inventory, allocation, sign);
    strmap_count(&stock->allocated, claim->uid, sign);
    if (extended_claim_owner(claim->json)) /* it was assumed before it had a UID */
        strmap_count(&stock->allocated, claim->key, sign);
}

/* The informer keeps a changed claim in its place and appends new ones, so most pairs are the same
 * object. Any other order is only slower. */
static void update_claims(struct device_stock *stock)
{
    struct kube_object_list now = {0};
    size_t next = 0;
    informer_list(stock->claims, &now);
    for (size_t i = 0; i < stock->counted.count; i++) {
        const struct kube_object *old = stock->counted.items[i];
        if (next < now.count && now.items[next] == old) {
            next++;
            continue;
        }
        count_claim(stock, old, -1);
        if (next < now.count && strcmp(now.items[next]->uid, old->uid) == 0)
            count_claim(stock, now.items[next++], 1);
    }
    for (; next < now.count; next++)
        count_claim(stock, now.items[next], 1);
    kube_object_list_clear(&stock->counted);
    stock->counted = now;
}

static void update_assumed(struct device_stock *stock, const struct strmap *assumed)
{
    const cJSON *allocation;
    cJSON_ArrayForEach (allocation, stock->assumed)
        inventory_count(&stock->inventory, allocation, -1);
    cJSON_Delete(stock->assumed);
    stock->assumed = cJSON_CreateArray();
    STRMAP_EACH (claim, assumed) {
        if (strmap_has(&stock->allocated, claim->key))
            continue;
        inventory_count(&stock->inventory, claim->value, 1);
        cJSON_AddItemToArray(stock->assumed, json_dup(claim->value));
    }
}

struct inventory *device_stock_update(struct device_stock *stock, const struct strmap *assumed)
{
    unsigned long long version = informer_resource_version(stock->slices);
    if (version != stock->slices_version) {
        clear(stock);
        stock->slices_version = version;
        informer_list(stock->slices, &stock->inventory.slices);
        inventory_index(&stock->inventory);
    }
    update_claims(stock);
    update_assumed(stock, assumed);
    return &stock->inventory;
}
