/* Keeps many similar JSON documents in little memory: each holds only the strings and numbers in
 * which it differs from an earlier document of the same structure. A packed document is immutable
 * and reference-counted, and is read by unpacking it. Thread-safe. */
#pragma once
#include <cjson/cJSON.h>
#include <stddef.h>

struct json_packed;
/* A copy of a tree with less than 4 GB of text. It is compared only with documents of its `family`,
 * which is any text. */
struct json_packed *json_pack(const cJSON *tree, const char *family);
struct json_packed *json_packed_ref(struct json_packed *packed);
void json_packed_unref(struct json_packed *packed); /* accepts NULL */

/* How many nodes json_unpack() needs. */
size_t json_unpacked_nodes(const struct json_packed *packed);
/* Returns a read-only tree, which is valid as long as both arguments are. Its `prev` pointers are
 * not set. */
cJSON *json_unpack(const struct json_packed *packed, cJSON *nodes);
