/* Each source has a thread, so that a node that does not answer costs one timeout in all. */
#include "tools/flow/web/logs.h"
#include <string.h>
#include "common/client/kube_client.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "tools/flow/client/mask.h"

enum {
    SOURCES_MAX = 16,
    TIMEOUT_MS = 3000,
    FIRST_LINES = 100,
    LINES_MAX = 1000,
    BYTES_MAX = 1 << 20
};

struct source {
    struct api *api;
    struct buf pod_path, path, text;
    struct mask mask;
    struct error *err;
    pthread_t thread;
    bool started;
};

static bool add_bytes(void *text, const char *bytes, size_t length)
{
    buf_add(text, bytes, length);
    return ((struct buf *)text)->len < BYTES_MAX;
}

static void *read_source(void *argument)
{
    struct source *source = argument;
    const struct api_call call = {.path = source->path.data, .timeout_ms = TIMEOUT_MS};
    api_stream(source->api, &call, add_bytes, &source->text, &source->err);
    /* A program may log its own variables. */
    cleanup_json cJSON *pod =
        source->text.len
            ? api_request(
                  source->api,
                  &(struct api_call){.path = source->pod_path.data, .timeout_ms = TIMEOUT_MS}, NULL)
            : NULL;
    mask_learn(&source->mask, source->pod_path.data, pod);
    return NULL;
}

static void build_paths(struct source *source, const char *namespace, const char *description)
{
    cleanup_free char *pod = mem_strdup(description);
    char *since = pod;
    strsep(&since, "/");
    const char *container = strsep(&since, "/");
    struct buf *path = &source->path;
    kube_path(&source->pod_path, "v1", "pods", namespace, pod, NULL);
    kube_path(path, "v1", "pods", namespace, pod, "log");
    buf_printf(path, "?timestamps=true&tailLines=%d", since && *since ? LINES_MAX : FIRST_LINES);
    kube_query(path, "container", container ? container : "");
    kube_query(path, "sinceTime", since && *since ? since : NULL);
}

/* Waits for the source, and frees it. */
static cJSON *finish_source(struct source *source)
{
    if (source->started)
        pthread_join(source->thread, NULL);
    else
        read_source(source);
    cJSON *result = cJSON_CreateObject();
    cleanup_free char *text = json_text_of_bytes(buf_str(&source->text), source->text.len),
                      *masked = mask_message(&source->mask, text);
    json_set_str(result, source->err ? "error" : "text",
                 source->err ? source->err->message : masked);
    error_free(source->err);
    mask_clear(&source->mask);
    buf_free(&source->pod_path);
    buf_free(&source->path);
    buf_free(&source->text);
    return result;
}

cJSON *logs_read(struct api *api, const char *namespace, const char *sources, struct error **err)
{
    cleanup_json cJSON *descriptions = json_split_commas(sources);
    if (cJSON_GetArraySize(descriptions) > SOURCES_MAX) {
        error_set(err, 400, "BadRequest", "at most %d logs can be read at once", SOURCES_MAX);
        return NULL;
    }
    struct source all[SOURCES_MAX] = {0};
    size_t count = 0;
    const cJSON *description;
    cJSON_ArrayForEach (description, descriptions) {
        struct source *source = &all[count++];
        source->api = api;
        build_paths(source, namespace, description->valuestring);
        source->started = thread_start(&source->thread, read_source, source);
    }
    cJSON *results = cJSON_CreateArray();
    for (size_t i = 0; i < count; i++)
        cJSON_AddItemToArray(results, finish_source(&all[i]));
    return results;
}
