/* Lets a higher layer see every object that this server has written to the store. */
#pragma once
#include "apiserver/storage/stored.h"

struct storage_write {
    const struct resource *resource;
    struct stored *old;    /* NULL: the object was created */
    struct stored *object; /* NULL: the object was removed */
    uint64_t revision;
    bool encrypted;           /* at rest */
    int64_t store_started_us; /* monotonic: when the transaction was sent */
};
/* Called on the writer's thread, with borrowed objects, and must not block. Set it before the
 * storage starts. */
extern void (*storage_observer)(const struct storage_write *write);
