/* Each slice is known twice: by its own key, so that an update finds the record that it replaces,
 * and in the list of its Service. Only the lists are shared with readers, so a slice is parsed and
 * released without the lock. */
#include "common/network/slice_cache.h"
#include <pthread.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"

struct cached_slice {
    char *service_key;
    void *record;
};

struct slice_cache {
    struct slice_cache_handlers handlers;
    struct strmap slices;   /* key -> struct cached_slice; only slice_cache_set() uses it */
    pthread_mutex_t lock;   /* of `services` */
    struct strmap services; /* key -> struct slice_records */
};

struct slice_cache *slice_cache_new(const struct slice_cache_handlers *handlers)
{
    struct slice_cache *cache = mem_alloc(sizeof *cache);
    cache->handlers = *handlers;
    pthread_mutex_init(&cache->lock, NULL);
    return cache;
}

static void free_slice(const struct slice_cache *cache, struct cached_slice *slice)
{
    if (!slice)
        return;
    cache->handlers.release(slice->record);
    free(slice->service_key);
    free(slice);
}

static void free_records(void *records)
{
    free(((struct slice_records *)records)->items);
    free(records);
}

void slice_cache_free(struct slice_cache *cache)
{
    STRMAP_EACH (slice, &cache->slices)
        free_slice(cache, slice->value);
    strmap_clear(&cache->slices, NULL);
    strmap_clear(&cache->services, free_records);
    pthread_mutex_destroy(&cache->lock);
    free(cache);
}

char *slice_service_key(const cJSON *slice)
{
    const char *name =
        json_map_str(json_path(slice, "metadata.labels"), "kubernetes.io/service-name");
    return name && *name ? mem_printf("%s/%s", json_str_or(slice, "metadata.namespace", ""), name)
                         : NULL;
}

/* NULL for a slice that belongs to no Service. */
static struct cached_slice *parse_slice(const struct slice_cache *cache, const cJSON *json,
                                        const struct cached_slice *old)
{
    char *service_key = slice_service_key(json);
    if (!service_key)
        return NULL;
    struct cached_slice *slice = mem_alloc(sizeof *slice);
    slice->service_key = service_key;
    slice->record = cache->handlers.parse(cache->handlers.userdata, json, old ? old->record : NULL);
    return slice;
}

static void **place_of(const struct slice_cache *cache, const struct cached_slice *slice)
{
    const struct slice_records *records = strmap_get(&cache->services, slice->service_key);
    void **place = records->items;
    while (*place != slice->record)
        place++;
    return place;
}

static void remove_record(struct slice_cache *cache, const struct cached_slice *slice)
{
    struct slice_records *records = strmap_get(&cache->services, slice->service_key);
    void **place = place_of(cache, slice);
    records->count--;
    memmove(place, place + 1, (size_t)(records->items + records->count - place) * sizeof *place);
    if (records->count == 0)
        free_records(strmap_remove(&cache->services, slice->service_key));
}

static void add_record(struct slice_cache *cache, const struct cached_slice *slice)
{
    struct strmap_entry *service = strmap_at(&cache->services, slice->service_key);
    if (!service->value)
        service->value = mem_alloc(sizeof(struct slice_records));
    struct slice_records *records = service->value;
    ARRAY_GROW(records->items, records->count);
    records->items[records->count++] = slice->record;
}

static void notify(const struct slice_cache *cache, const char *service_key)
{
    size_t length = strcspn(service_key, "/");
    cleanup_free char *ns = mem_strndup(service_key, length);
    cache->handlers.changed(cache->handlers.userdata, ns, service_key + length + 1);
}

void slice_cache_set(void *slice_cache, const char *key, const cJSON *slice)
{
    struct slice_cache *cache = slice_cache;
    struct cached_slice *old = strmap_remove(&cache->slices, key);
    struct cached_slice *now = slice ? parse_slice(cache, slice, old) : NULL;
    bool same_service = old && now && strcmp(old->service_key, now->service_key) == 0;
    pthread_mutex_lock(&cache->lock);
    if (same_service)
        *place_of(cache, old) = now->record;
    if (old && !same_service)
        remove_record(cache, old);
    if (now && !same_service)
        add_record(cache, now);
    pthread_mutex_unlock(&cache->lock);
    if (old && !same_service)
        notify(cache, old->service_key);
    if (now) {
        strmap_put(&cache->slices, key, now);
        notify(cache, now->service_key);
    }
    free_slice(cache, old);
}

void slice_cache_visit(struct slice_cache *cache, bool (*visit)(void *userdata, const void *record),
                       void *userdata)
{
    cleanup_strmap struct strmap changed = {0};
    pthread_mutex_lock(&cache->lock);
    STRMAP_EACH (service, &cache->services) {
        const struct slice_records *records = service->value;
        for (size_t i = 0; i < records->count; i++)
            if (visit(userdata, records->items[i]))
                strmap_add(&changed, service->key);
    }
    pthread_mutex_unlock(&cache->lock);
    STRMAP_EACH (service, &changed)
        notify(cache, service->key);
}

struct slice_records slice_cache_lock(struct slice_cache *cache, const char *service_key)
{
    pthread_mutex_lock(&cache->lock);
    const struct slice_records *records = strmap_get(&cache->services, service_key);
    return records ? *records : (struct slice_records){0};
}

void slice_cache_unlock(struct slice_cache *cache)
{
    pthread_mutex_unlock(&cache->lock);
}
