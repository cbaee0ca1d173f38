/* Informers change their maps in memory, and one thread writes the changed ones every two seconds.
 * So a slow disk delays no event, and a burst of changes costs one write. While the API is
 * unreachable the maps do not change; only the copies that are delivered are adapted. */
#include "common/client/offline.h"
#include <stdatomic.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum {
    FLUSH_MS = 2000,
    /* An API server that restarts, or a network that comes up late, is no reason to go offline. */
    GRACE_MS = 10000,
};

static struct offline_options config;
static atomic_bool active;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* for the next two */
static struct strmap maps;                               /* file name -> struct saved_map */
static bool flush_failed;

struct offline_copy {
    char *resource;
    struct saved_map *objects; /* by namespace/name */
    struct strmap listed;
    int64_t failing_since_ms; /* 0: it is not */
    bool is_subset;           /* somebody else writes the map */
    bool is_offline, has_delivered;
    cJSON *context; /* of the last delivery */
};

void offline_flush(void)
{
    cleanup_error struct error *failure = NULL;
    pthread_mutex_lock(&lock);
    STRMAP_EACH (entry, &maps)
        saved_map_flush(entry->value, failure ? NULL : &failure);
    if (failure && !flush_failed)
        log_error("Cannot save objects for a restart without the API", "err",
                  error_message(failure));
    flush_failed = failure != NULL;
    pthread_mutex_unlock(&lock);
}

static void *keep_flushing(void *unused)
{
    for (;;) {
        time_sleep_ms(FLUSH_MS);
        offline_flush();
    }
    return unused;
}

bool offline_enable(const struct offline_options *options, struct error **err)
{
    config = *options;
    config.directory = mem_strdup(options->directory);
    make_directories(config.directory, 0700, NULL); /* a full disk must not stop the node */
    return thread_start_detached(keep_flushing, NULL, err);
}

bool offline_is_active(void)
{
    return active;
}

struct saved_map *offline_open_map(const char *name)
{
    if (!config.directory)
        return NULL;
    cleanup_free char *file = mem_printf("%s.json", name);
    pthread_mutex_lock(&lock);
    struct strmap_entry *entry = strmap_at(&maps, file);
    if (!entry->value)
        entry->value = saved_map_open(config.directory, file);
    struct saved_map *map = entry->value;
    pthread_mutex_unlock(&lock);
    return map;
}

/* --- saving --- */

struct offline_copy *offline_copy_new(const char *resource, const char *subset)
{
    if (!config.directory)
        return NULL;
    struct offline_copy *copy = mem_alloc(sizeof *copy);
    copy->resource = mem_strdup(resource);
    copy->objects = offline_open_map(subset ? subset : resource);
    copy->is_subset = subset != NULL;
    /* An informer that starts late need not wait for the API once more. */
    copy->is_offline = active;
    copy->failing_since_ms = time_monotonic_ms();
    return copy;
}

void offline_copy_free(struct offline_copy *copy)
{
    if (!copy)
        return;
    offline_flush();
    strmap_clear(&copy->listed, NULL);
    cJSON_Delete(copy->context);
    free(copy->resource);
    free(copy);
}

static char *key_of(const cJSON *object)
{
    return mem_printf("%s/%s", json_str_or(object, "metadata.namespace", ""),
                      json_str_or(object, "metadata.name", ""));
}

static void save_object(struct offline_copy *copy, const char *key, cJSON *object)
{
    json_remove(object, "metadata.managedFields");
    /* Heartbeats alone must not wear out an SD card. */
    if (same_text(copy->resource, "nodes")) {
        json_remove(object, "status.conditions");
        json_remove(object, "status.images");
        json_set_str(object, "metadata.resourceVersion", "1");
    }
    /* Schemas take megabytes, and are not needed to know what is served. */
    if (same_text(copy->resource, "customresourcedefinitions")) {
        cJSON *version;
        json_remove(object, "metadata.annotations");
        cJSON_ArrayForEach (version, json_path(object, "spec.versions"))
            json_remove(version, "schema");
    }
    saved_map_set(copy->objects, key, object);
}

void offline_copy_begin_list(struct offline_copy *copy)
{
    if (!copy)
        return;
    strmap_clear(&copy->listed, NULL);
    cJSON_Delete(copy->context);
    copy->context = NULL;
    copy->is_offline = false;
    copy->failing_since_ms = 0;
    if (atomic_exchange(&active, false))
        log_info("The API is back; replacing the saved objects");
}

void offline_copy_add_item(struct offline_copy *copy, const char *kind, const char *text,
                           size_t len)
{
    cleanup_json cJSON *object = copy && !copy->is_subset ? json_parse(text, len, NULL) : NULL;
    if (!object)
        return;
    cleanup_free char *key = key_of(object);
    json_set_str(object, "kind", kind);
    strmap_add(&copy->listed, key);
    save_object(copy, key, object);
}

void offline_copy_end_list(struct offline_copy *copy)
{
    if (!copy)
        return;
    if (!copy->is_subset)
        saved_map_retain(copy->objects, &copy->listed);
    strmap_clear(&copy->listed, NULL);
    copy->has_delivered = true;
}

void offline_copy_add_event(struct offline_copy *copy, const char *line, size_t len)
{
    if (!copy || copy->is_subset)
        return;
    cleanup_json cJSON *event = json_parse_watch_event(line, len, NULL);
    const char *type = json_str_or(event, "type", "");
    cleanup_free char *key = key_of(json_get(event, "object"));
    if (one_of(type, "ADDED,MODIFIED"))
        save_object(copy, key, json_get(event, "object"));
    else if (same_text(type, "DELETED"))
        saved_map_set(copy->objects, key, NULL);
}

/* --- delivering --- */

/* Returns whether it has changed. */
static bool refresh_context(struct offline_copy *copy)
{
    cleanup_buf struct buf text = {0};
    if (!buf_read_file(&text, config.context_file, NULL))
        return false;
    cleanup_json cJSON *old = copy->context;
    copy->context = json_parse(buf_str(&text), text.len, NULL);
    return copy->context && !json_equal(old, copy->context);
}

static cJSON *adapt_objects(struct offline_copy *copy)
{
    cleanup_json cJSON *keys = saved_map_keys(copy->objects);
    if (!keys)
        return NULL;
    cJSON *items = cJSON_CreateArray();
    for (const cJSON *key = keys->child; key; key = key->next) {
        cleanup_json cJSON *object = saved_map_get(copy->objects, key->valuestring);
        if (!cJSON_IsObject(object) || !config.adapt(copy->resource, object, copy->context))
            continue;
        cleanup_free char *text = json_text(object);
        json_append_str(items, text);
    }
    copy->has_delivered = true;
    return items;
}

cJSON *offline_copy_note_failure(struct offline_copy *copy, const struct error *failure)
{
    int64_t now = time_monotonic_ms();
    /* A server that refuses us has been reached. But credentials may expire while we are offline.
     */
    if (!copy->failing_since_ms || (failure->code && failure->code < 500))
        copy->failing_since_ms = now;
    if (!copy->is_offline && now - copy->failing_since_ms < GRACE_MS)
        return NULL;
    if (!copy->is_offline && !atomic_exchange(&active, true))
        log_warn("The API is unreachable; using the saved objects", "directory", config.directory);
    copy->is_offline = true;
    bool is_due = config.context_file ? refresh_context(copy) : !copy->has_delivered;
    return is_due ? adapt_objects(copy) : NULL;
}
