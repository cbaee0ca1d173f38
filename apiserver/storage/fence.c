#include "apiserver/storage/fence.h"
#include <string.h>
#include "apiserver/storage/prefix.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/lease_fence.h"

enum { REVISION_DIGITS_MAX = 18, NAME_LENGTH_MAX = 253 };

static _Thread_local struct fence current;

static char *key_of_lease(const char *name)
{
    return mem_printf("lease_fence:%s%s", storage_prefix(), name);
}

bool fence_set_from_header(const char *header, struct error **err)
{
    free(current.key);
    current = (struct fence){0};
    if (!header)
        return true;
    size_t digits = strspn(header, "0123456789");
    if (!digits || digits > REVISION_DIGITS_MAX || header[digits] != ' ' || !header[digits + 1] ||
        strlen(header + digits + 1) > NAME_LENGTH_MAX) {
        error_set(err, 400, "BadRequest",
                  "the header " LEASE_FENCE_HEADER " must be a resourceVersion and a Lease's name");
        return false;
    }
    current = (struct fence){key_of_lease(header + digits + 1), strtoull(header, NULL, 10)};
    return true;
}

const struct fence *fence_of_thread(void)
{
    return &current;
}

char *fence_key(const struct resource *r, const char *ns, const char *name)
{
    bool has_fence = same_text(r->plural, "leases") && same_text(r->group, "coordination.k8s.io") &&
                     ns && same_text(ns, LEASE_FENCE_NAMESPACE);
    return has_fence ? key_of_lease(name) : NULL;
}
