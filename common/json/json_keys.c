/* Members' names are kept once a process. The same few hundred stand in every object: sharing them
 * saves two in five allocations of a tree, and a quarter of its memory. */
#include <stdatomic.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/quick_hash.h"

/* First come, first served, and never freed, whatever names clients make up. The names lie next to
 * each other, because a parser looks at hundreds of them and would otherwise wait for memory. */
enum { SLOTS = 4096, PROBES = 4, SHARED_LEN_MAX = 39, POOL_BYTES = 48 << 10 };
static _Atomic(uint32_t) slots[SLOTS]; /* 0, or a name's tag and, below it, its offset */
static char pool[POOL_BYTES];
static atomic_uint pool_used = 1;

/* Returns the offset of a copy, or 0 if the pool is full. */
static uint32_t add_to_pool(const char *key, size_t len)
{
    unsigned offset = atomic_load(&pool_used);
    do {
        if (offset + len >= POOL_BYTES)
            return 0;
    } while (!atomic_compare_exchange_weak(&pool_used, &offset, offset + (unsigned)len + 1));
    memcpy(pool + offset, key, len);
    return offset;
}

/* NULL: there is no room for it. */
static char *share_key(const char *key, size_t len)
{
    uint32_t hash = quick_hash(key, len);
    uint32_t tag = (hash & 0xff000000) | (uint32_t)len << 16;
    for (unsigned probe = 0; probe < PROBES; probe++) {
        _Atomic(uint32_t) *slot = &slots[(hash + probe) % SLOTS];
        uint32_t there = atomic_load_explicit(slot, memory_order_acquire);
        if (!there) {
            uint32_t offset = add_to_pool(key, len);
            if (!offset)
                return NULL;
            if (atomic_compare_exchange_strong(slot, &there, tag | offset))
                return pool + offset;
        }
        if ((there & 0xffff0000) == tag && !memcmp(pool + (there & 0xffff), key, len))
            return pool + (there & 0xffff);
    }
    return NULL;
}

void json_set_key_n(cJSON *item, const char *key, size_t len)
{
    char *owned = item->type & cJSON_StringIsConst ? NULL : item->string;
    char *known = key && len <= SHARED_LEN_MAX ? share_key(key, len) : NULL;
    item->string = known ? known : mem_strndup(key, len);
    item->type = (item->type & ~cJSON_StringIsConst) | (known ? cJSON_StringIsConst : 0);
    if (owned)
        cJSON_free(owned); /* last: key may lie in it */
}

void json_set_key(cJSON *item, const char *key)
{
    json_set_key_n(item, key, key ? strlen(key) : 0);
}
