/* Endpoints.subsets: addresses grouped by the ports that they have in common. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>

/* Ports that have different sets of addresses cannot share a subset, so repacking may repeat
 * addresses. It does so at most this often. */
enum { SUBSETS_REPEATS_MAX = 50000 };

/* Repacks and sorts an array of EndpointSubset, so that equal meanings give equal JSON. Returns a
 * new array, or NULL above the limit. */
cJSON *subsets_pack(const cJSON *subsets);
/* Leaves `most` addresses, counting each in all its subsets. Those that are not ready go first, and
 * each subset keeps its share. Returns whether there were more. */
bool subsets_truncate(cJSON *subsets, int most);
