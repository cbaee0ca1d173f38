/* Reports the objects in the store whose resource Skiff does not serve, such as those of an alpha
 * API. They stay in the store unchanged. */
#include "apiserver/storage/cacher_internal.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"

bool unserved_is_custom(const char *key)
{
    const char *rest = text_after(key, storage_prefix());
    return rest && rest[strcspn(rest, "./")] == '.';
}

void unserved_count(struct strmap *counts, const char *key)
{
    static const char *const not_objects[] = {"masterleases", "peerserverleases", "ranges"};
    if (strncmp(key, storage_prefix(), strlen(storage_prefix())) != 0 || unserved_is_custom(key))
        return;
    key += strlen(storage_prefix());
    cleanup_free char *resource = mem_strndup(key, strcspn(key, "/"));
    for (size_t i = 0; i < ARRAY_LEN(not_objects); i++)
        if (strcmp(resource, not_objects[i]) == 0)
            return;
    strmap_count(counts, resource, 1);
}

void unserved_report(const struct strmap *counts)
{
    STRMAP_EACH (entry, counts) {
        log_warn("The store has objects of a resource that is not served; they are left unchanged",
                 "resource", entry->key, "objects", log_int(entry->number));
    }
}
