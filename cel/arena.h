/* A compiled expression lives in one arena, and each evaluation in another. */
#pragma once
#include <stdbool.h>
#include "common/arena.h"

/* How much one holds at most. Taking from an arena never fails; whoever lets an expression decide
 * how much is taken asks cel_arena_is_full() from time to time. */
#define CEL_ARENA_MAX ((size_t)64 << 20)

static inline bool cel_arena_is_full(const struct arena *a)
{
    return a->taken > CEL_ARENA_MAX;
}
