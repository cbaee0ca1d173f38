/* The EndpointSlices of each Service, as records that the user makes. A change parses one slice,
 * however many the Service has. Thread-safe, with one thread that calls slice_cache_set(). */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>

/* Returns "namespace/service", or NULL if the slice belongs to no Service. The caller frees it. */
char *slice_service_key(const cJSON *slice);

struct slice_cache_handlers {
    /* Makes the record of a slice. `previous` is the record that it replaces, or NULL. */
    void *(*parse)(void *userdata, const cJSON *slice, const void *previous);
    void (*release)(void *record);
    /* Called without the lock, after the slices of a Service have changed. */
    void (*changed)(void *userdata, const char *ns, const char *service);
    void *userdata;
};

struct slice_cache;
struct slice_cache *slice_cache_new(const struct slice_cache_handlers *handlers);
void slice_cache_free(struct slice_cache *cache);
/* An object_feed_fn. The slice needs its metadata.labels; NULL removes it. */
void slice_cache_set(void *cache, const char *key, const cJSON *slice);

/* Calls `visit` for each record, with the lock held. Afterwards it calls the handler `changed` for
 * the Services of those for which it returned true. Any thread. */
void slice_cache_visit(struct slice_cache *cache, bool (*visit)(void *userdata, const void *record),
                       void *userdata);

struct slice_records {
    void **items;
    size_t count;
};
/* The records of "namespace/service", in the order in which the slices came. They are borrowed
 * until slice_cache_unlock(). */
struct slice_records slice_cache_lock(struct slice_cache *cache, const char *service_key);
void slice_cache_unlock(struct slice_cache *cache);
