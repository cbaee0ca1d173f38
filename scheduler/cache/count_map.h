/* A hash map from small numbers to counts, with open addressing. It stores only the counts that
 * are not zero. Zero-initialized is empty. */
#pragma once
#include <stdint.h>

struct count_entry {
    uint32_t key; /* 0: the slot is empty */
    int32_t count;
};
struct count_map {
    struct count_entry *slots;
    uint32_t capacity; /* 0 or a power of two */
    uint32_t size;     /* the number of keys */
};

static inline uint32_t count_map_home(const struct count_map *m, uint32_t key)
{
    return (uint32_t)((uint64_t)(key * 2654435769u) * m->capacity >> 32);
}

/* The key 0 always has the count 0. */
static inline int32_t count_map_get(const struct count_map *m, uint32_t key)
{
    if (!m->size)
        return 0;
    uint32_t i = count_map_home(m, key);
    while (m->slots[i].key && m->slots[i].key != key)
        i = (i + 1) & (m->capacity - 1);
    return m->slots[i].count;
}

/* Does nothing for the key 0. */
void count_map_add(struct count_map *m, uint32_t key, int32_t amount);
void count_map_clear(struct count_map *m);
