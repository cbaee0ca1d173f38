/* Keeps the writes of a replaced leader out of the store, even those that were under way when it
 * was paused or cut off (common/client/lease_fence.h).
 *
 * A Lease in kube-system has a fence: an empty key, outside the prefix of the objects, that is
 * written together with each change of the holder. A leader's transactions compare that key's
 * revision. The Lease's own revision would not do, because renewals change it. */
#pragma once
#include <stdint.h>
#include "apiserver/object/resource.h"
#include "common/base/error.h"

struct fence {
    char *key;         /* NULL: the writes depend on no Lease */
    uint64_t revision; /* the key must not have been written after this */
};

/* Makes this thread's writes depend on the Lease that the header names. NULL ends that. Fails with
 * 400 if the header is malformed. */
bool fence_set_from_header(const char *header, struct error **err);
const struct fence *fence_of_thread(void);

/* --- for storage.c --- */
/* The key of an object's fence, which the caller frees, or NULL if it has none. */
char *fence_key(const struct resource *r, const char *ns, const char *name);
