/* What objects take with them into the store and give back: a Service's addresses and ports. */
#pragma once
#include "apiserver/storage/storage.h"

struct claims {
    struct storage_claim *items;
    int count;
};
void claims_clear(struct claims *c);

/* Decides whether an object may be stored with the values that it was given. */
struct allocation_check {
    bool (*run)(void *context, cJSON *allocated, struct error **err);
    void *context;
};

struct allocator {
    /* Chooses what is missing and collects what must be claimed and released in the same
     * transaction. attempt: 0, 1, ... after ClaimTaken; from the second on the choice is made among
     * what is known to be free. old is NULL on create. */
    bool (*allocate)(struct storage *storage, cJSON *object, const cJSON *old, int attempt,
                     struct claims *out, struct error **err);
    /* After ClaimTaken: false with the error for what was asked for by name; true when it was our
     * own choice that was taken (try again). asked: the object before allocate(). */
    bool (*explain_taken)(struct storage *storage, const cJSON *asked, const cJSON *old,
                          struct error **err);
    /* Stores a new object together with what it takes. The check, unless NULL, sees each choice. */
    struct stored *(*create)(struct storage *storage, const struct stored *witness,
                             const cJSON *object, const struct allocation_check *check,
                             struct error **err);
    void (*release)(const cJSON *object, struct claims *out);
};
