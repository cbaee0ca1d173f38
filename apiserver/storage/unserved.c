/* Reports the objects in the store whose resource Skiff does not serve, such as those of an alpha
 * API. They stay in the store unchanged. */
#include "apiserver/storage/cacher_internal.h"
#include "common/base/log.h"
#include "common/base/mem.h"

void unserved_count(struct strmap *counts, const char *key)
{
    static const char *const not_objects[] = {"masterleases", "peerserverleases", "ranges"};
    if (strncmp(key, storage_prefix(), strlen(storage_prefix())) != 0)
        return;
    key += strlen(storage_prefix());
    cleanup_free char *resource = mem_strndup(key, strcspn(key, "/"));
    if (strchr(resource, '.')) /* the group of a custom resource, which is loaded later */
        return;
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
