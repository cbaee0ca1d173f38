#include "common/linux/id_map.h"
#include <inttypes.h>
#include <stdio.h>
#include "common/base/buf.h"

/* Returns the ID after the range that contains `id`, or `id` if none does. */
static uint32_t end_of_range(const char *map, uint32_t id)
{
    uint32_t first, count;
    for (int used; sscanf(map, "%" SCNu32 " %*u %" SCNu32 "%n", &first, &count, &used) == 2;
         map += used)
        if (id >= first && id - first < count)
            return first + count;
    return id;
}

uint32_t id_map_count_from(const char *path, uint32_t first)
{
    cleanup_buf struct buf map = {0};
    if (!buf_read_file(&map, path, NULL))
        return UINT32_MAX - first;
    uint32_t end = first;
    for (uint32_t next; (next = end_of_range(buf_str(&map), end)) > end;)
        end = next;
    return end - first;
}

bool id_map_is_partial(void)
{
    return id_map_count_from(ID_MAP_USERS, 0) < UINT32_MAX;
}
