/* One thread for each kind lists and then watches. Watches are short, so that one to an apiserver
 * that was powered off is given up within seconds. Until the next list succeeds, the last known
 * objects stay. */
#include "tools/flow/web/inventory.h"
#include <string.h>
#include "common/client/kube_client.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "tools/flow/web/summary.h"

enum {
    OBJECTS_MAX = 5000, /* of each kind */
    PAGE_SIZE = 500,
    WATCH_SECONDS = 6,
    WATCH_TIMEOUT_MS = 9000,
    RETRY_MS = 1000,
    FORBIDDEN_RETRY_MS = 30000,
};

static const struct source {
    const char *kind, *api_version, *resource;
} sources[] = {
    {"Node", "v1", "nodes"},
    {"Pod", "v1", "pods"},
    {"Service", "v1", "services"},
    {"Deployment", "apps/v1", "deployments"},
    {"StatefulSet", "apps/v1", "statefulsets"},
    {"DaemonSet", "apps/v1", "daemonsets"},
    {"Job", "batch/v1", "jobs"},
    {"Ingress", "networking.k8s.io/v1", "ingresses"},
};

struct watcher {
    struct inventory *inventory;
    const struct source *source;
    /* Only its thread uses these. */
    const char *namespace; /* NULL: all */
    char *resource_version;
    struct buf line;
    /* These are under the inventory's lock. */
    struct strmap summaries; /* JSON text, by namespace and name */
    const char *access;      /* see `Access` in page/types.d.ts */
    bool truncated;
};

struct inventory {
    struct api *api;
    bool one_namespace;
    pthread_mutex_t lock;
    int64_t version;
    struct watcher watchers[ARRAY_LEN(sources)];
};

static char *key_of(const cJSON *object)
{
    return mem_printf("%s/%s", json_str_or(object, "metadata.namespace", ""),
                      json_str_or(object, "metadata.name", ""));
}

/* Returns whether the summary has changed. */
static bool store(struct strmap *summaries, const char *kind, const cJSON *object)
{
    cleanup_free char *key = key_of(object);
    cleanup_json cJSON *summary = summary_of(kind, object);
    char *text = json_text(summary);
    cleanup_free char *old = strmap_put(summaries, key, text);
    return !old || strcmp(old, text) != 0;
}

static void set_resource_version(struct watcher *w, const cJSON *object)
{
    free(w->resource_version);
    w->resource_version = mem_strdup(json_str(object, "metadata.resourceVersion"));
}

static void add_collection_path(const struct watcher *w, struct buf *path)
{
    kube_path(path, w->source->api_version, w->source->resource, w->namespace, NULL, NULL);
}

static bool read_pages(struct watcher *w, struct strmap *summaries, bool *truncated,
                       struct error **err)
{
    cleanup_buf struct buf next = {0};
    do {
        cleanup_buf struct buf path = {0};
        add_collection_path(w, &path);
        buf_printf(&path, "?limit=%d", PAGE_SIZE);
        kube_query(&path, "continue", buf_str(&next));
        cleanup_json cJSON *page = api_get(w->inventory->api, path.data, err);
        set_resource_version(w, page);
        if (!page)
            return false;
        const cJSON *object;
        cJSON_ArrayForEach (object, json_get(page, "items"))
            store(summaries, w->source->kind, object);
        buf_clear(&next);
        buf_adds(&next, json_str_or(page, "metadata.continue", ""));
    } while (next.len && summaries->count < OBJECTS_MAX);
    *truncated = next.len > 0;
    return true;
}

static bool list(struct watcher *w, struct error **err)
{
    struct inventory *inventory = w->inventory;
    struct strmap summaries = {0};
    bool truncated = false, listed = read_pages(w, &summaries, &truncated, err);
    if (listed || (*err)->code == 403) {
        pthread_mutex_lock(&inventory->lock);
        struct strmap old = w->summaries;
        w->summaries = summaries;
        summaries = old;
        w->access = !listed ? "none" : w->namespace ? "namespace" : "all";
        w->truncated = truncated;
        inventory->version++;
        pthread_mutex_unlock(&inventory->lock);
    }
    strmap_clear(&summaries, free);
    return listed;
}

/* Returns false if the watch cannot continue. */
static bool apply_event(struct watcher *w, const cJSON *event)
{
    const char *type = json_str_or(event, "type", "ERROR");
    const cJSON *object = json_get(event, "object");
    set_resource_version(w, same_text(type, "ERROR") ? NULL : object);
    if (!one_of(type, "ADDED,MODIFIED,DELETED"))
        return w->resource_version != NULL;
    cleanup_free char *key = key_of(object);
    bool changed = true;
    pthread_mutex_lock(&w->inventory->lock);
    if (same_text(type, "DELETED")) {
        free(strmap_remove(&w->summaries, key));
    } else if (w->summaries.count < OBJECTS_MAX || strmap_has(&w->summaries, key)) {
        changed = store(&w->summaries, w->source->kind, object);
    } else {
        changed = !w->truncated;
        w->truncated = true;
    }
    w->inventory->version += changed;
    pthread_mutex_unlock(&w->inventory->lock);
    return true;
}

static bool on_watch_bytes(void *watcher, const char *bytes, size_t length)
{
    struct watcher *w = watcher;
    const char *end = bytes + length, *newline;
    for (; (newline = memchr(bytes, '\n', (size_t)(end - bytes))); bytes = newline + 1) {
        buf_add(&w->line, bytes, (size_t)(newline - bytes));
        cleanup_json cJSON *event = json_parse(buf_str(&w->line), w->line.len, NULL);
        buf_clear(&w->line);
        if (!apply_event(w, event))
            return false;
    }
    buf_add(&w->line, bytes, (size_t)(end - bytes));
    return true;
}

static bool watch(struct watcher *w, struct error **err)
{
    cleanup_buf struct buf path = {0};
    add_collection_path(w, &path);
    buf_printf(&path, "?watch=true&allowWatchBookmarks=true&timeoutSeconds=%d", WATCH_SECONDS);
    kube_query(&path, "resourceVersion", w->resource_version);
    buf_clear(&w->line);
    const struct api_call call = {.path = path.data, .timeout_ms = WATCH_TIMEOUT_MS};
    return api_stream(w->inventory->api, &call, on_watch_bytes, w, err);
}

static void *run_watcher(void *watcher)
{
    struct watcher *w = watcher;
    bool namespaced = !same_text(w->source->kind, "Node");
    const char *own = namespaced ? api_namespace(w->inventory->api) : NULL;
    w->namespace = w->inventory->one_namespace ? own : NULL;
    for (;;) {
        cleanup_error struct error *err = NULL;
        int64_t began = time_monotonic_ms();
        bool listed = w->resource_version || list(w, &err);
        if (listed && w->resource_version)
            watch(w, &err);
        bool forbidden = err && err->code == 403;
        if (!listed && forbidden && own && !w->namespace) {
            w->namespace = own;
            continue;
        }
        if (err && err->code) /* also for a user who may list but not watch */
            set_resource_version(w, NULL);
        int64_t pause_ms = !listed && forbidden ? FORBIDDEN_RETRY_MS : RETRY_MS;
        int64_t left = began + pause_ms - time_monotonic_ms();
        if (left > 0)
            time_sleep_ms(left);
    }
    return NULL;
}

struct inventory *inventory_new(struct api *api, bool one_namespace)
{
    struct inventory *inventory = mem_alloc(sizeof *inventory);
    *inventory = (struct inventory){.api = api,
                                    .one_namespace = one_namespace,
                                    .lock = PTHREAD_MUTEX_INITIALIZER,
                                    .version = 1};
    for (size_t i = 0; i < ARRAY_LEN(sources); i++)
        inventory->watchers[i] =
            (struct watcher){.inventory = inventory, .source = &sources[i], .access = "unknown"};
    return inventory;
}

void inventory_start(struct inventory *inventory)
{
    for (size_t i = 0; i < ARRAY_LEN(sources); i++)
        thread_start_detached(run_watcher, &inventory->watchers[i], NULL);
}

static void print_objects(const struct inventory *inventory, struct buf *out)
{
    const char *namespace = api_namespace(inventory->api);
    buf_adds(out, ",\"namespace\":");
    json_print_string(namespace, strlen(namespace), out);
    buf_printf(out, ",\"oneNamespace\":%s,\"kinds\":{",
               inventory->one_namespace ? "true" : "false");
    for (size_t i = 0; i < ARRAY_LEN(sources); i++) {
        const struct watcher *w = &inventory->watchers[i];
        buf_printf(out, "%s\"%s\":{\"access\":\"%s\",\"truncated\":%s,\"items\":[", i ? "," : "",
                   w->source->kind, w->access, w->truncated ? "true" : "false");
        STRMAP_EACH (entry, &w->summaries)
            buf_printf(out, "%s%s", entry == w->summaries.first ? "" : ",",
                       (const char *)entry->value);
        buf_adds(out, "]}");
    }
    buf_addc(out, '}');
}

void inventory_print(struct inventory *inventory, int64_t known_version, struct buf *out)
{
    pthread_mutex_lock(&inventory->lock);
    buf_printf(out, "{\"version\":%lld", (long long)inventory->version);
    if (known_version != inventory->version)
        print_objects(inventory, out);
    pthread_mutex_unlock(&inventory->lock);
    buf_addc(out, '}');
}
