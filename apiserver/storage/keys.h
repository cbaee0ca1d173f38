/* Keys of the store that are not API objects. Names are relative to /registry/. These calls block.
 */
#pragma once
#include "apiserver/storage/storage.h"

/* Each apiserver that publishes an endpoint keeps one key below this. */
#define APISERVER_LEASES "masterleases/"

struct storage_key {
    char *name;
    uint64_t revision; /* of its last change */
    struct buf value;
};
struct storage_key_list {
    struct storage_key *items;
    size_t count;
};

/* A consistent read of the keys that begin with a prefix, in order. */
bool storage_key_list_read(struct storage *storage, const char *prefix,
                           struct storage_key_list *out, struct error **err);
/* The same for one key: the list is empty if it does not exist. */
bool storage_key_list_read_one(struct storage *storage, const char *name,
                               struct storage_key_list *out, struct error **err);
void storage_key_list_clear(struct storage_key_list *list);
#define cleanup_storage_key_list __attribute__((cleanup(storage_key_list_clear)))

/* Writes the key, or deletes it if `value` is NULL. Fails with 409 if it has changed since it was
 * read. */
bool storage_key_replace(struct storage *storage, const struct storage_key *key,
                         const struct buf *value, struct error **err);
