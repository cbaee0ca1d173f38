/* A file of rules for faults, of `skiff test` or `skiff chaos`: a YAML list of rules, in which an
 * item "seed: NUMBER" gives the default seed. */
#pragma once
#include "common/json/json.h"

enum { RULE_FILE_RULES_MAX = 5000, RULE_FILE_BYTES_MAX = 2 << 20 };

/* Returns the text, which the caller frees. `expected` begins the error if it cannot be read. */
char *rule_file_read(const char *path, const char *expected, struct error **err);
/* Returns the array of rules, which may be empty. Leaves *seed alone if there is none. */
cJSON *rule_file_parse(const char *text, int64_t *seed, struct error **err);
/* The text of a file, which the caller frees. */
char *rule_file_print(const cJSON *rules, int64_t seed);
/* A new array of the items of "a, b", without the spaces around them. NULL has none. */
cJSON *rule_file_split(const char *list);

/* Mixes a value into a hash, with SplitMix64's output function. All that a seed decides comes from
 * this. */
static inline uint64_t fault_scramble(uint64_t hash, uint64_t value)
{
    uint64_t x = hash + (value + 1) * UINT64_C(0x9e3779b97f4a7c15);
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}
