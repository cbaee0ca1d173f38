/* A pod's last status exists only for a moment before the pod is gone, so it takes a watch. */
#include "tools/skiff/chaos/forced_stops.h"
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/client/informer.h"
#include "tools/skiff/base/console.h"

enum { STATUS_KILLED = 128 + SIGKILL, ROUNDING_SECONDS = 1 };

struct forced_stops {
    struct informer *pods;
    pthread_mutex_t lock;
    cJSON *sentences; /* by the pod's UID */
};

static int64_t seconds_at(const cJSON *object, const char *path)
{
    int64_t micros = 0;
    return time_parse(json_str_or(object, path, ""), &micros) ? micros / 1000000 : 0;
}

/* The kubelet's final deletion has no grace period, and moves the timestamp back by the first. */
const cJSON *forced_stops_find(const cJSON *pod)
{
    static const char *const lists[] = {"status.containerStatuses", "status.initContainerStatuses"};
    int64_t deleted = seconds_at(pod, "metadata.deletionTimestamp");
    int64_t grace = json_int(pod, "spec.terminationGracePeriodSeconds", 0);
    int64_t end = deleted - json_int(pod, "metadata.deletionGracePeriodSeconds", 0) + grace;
    const cJSON *status;
    for (size_t i = 0; deleted && grace && i < ARRAY_LEN(lists); i++)
        cJSON_ArrayForEach (status, json_path(pod, lists[i]))
            if (json_int(status, "state.terminated.exitCode", 0) == STATUS_KILLED &&
                seconds_at(status, "state.terminated.finishedAt") >= end - ROUNDING_SECONDS)
                return status;
    return NULL;
}

static void note_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *current)
{
    struct forced_stops *stops = userdata;
    const struct kube_object *pod = event == INFORMER_DELETED ? old : current;
    const cJSON *status = forced_stops_find(pod->json);
    if (!status)
        return;
    cleanup_free char *sentence = mem_printf(
        "the container %s in %s did not exit on SIGTERM, and was killed after its grace period of %" PRId64
        " s",
        json_str_or(status, "name", ""), pod->key,
        json_int(pod->json, "spec.terminationGracePeriodSeconds", 0));
    pthread_mutex_lock(&stops->lock);
    json_map_set_str(stops->sentences, json_str_or(pod->json, "metadata.uid", ""), sentence);
    pthread_mutex_unlock(&stops->lock);
}

static bool has_synced(void *informer, struct error **err)
{
    if (informer_synced(informer))
        return true;
    error_setf(err, "the pods cannot be listed");
    return false;
}

struct forced_stops *forced_stops_watch(struct kube_client *client, int64_t timeout_ms,
                                        struct error **err)
{
    struct forced_stops *stops = mem_alloc(sizeof *stops);
    pthread_mutex_init(&stops->lock, NULL);
    stops->sentences = cJSON_CreateObject();
    stops->pods = informer_new(
        &(struct informer_options){.client = client, .api_version = "v1", .resource = "pods"});
    informer_add_handler(stops->pods, note_pod, stops);
    informer_start(stops->pods);
    if (wait_until(timeout_ms, has_synced, stops->pods, err))
        return stops;
    forced_stops_free(stops);
    return NULL;
}

void forced_stops_describe(struct forced_stops *stops, const cJSON *uids, struct buf *out)
{
    pthread_mutex_lock(&stops->lock);
    const cJSON *sentence;
    cJSON_ArrayForEach (sentence, stops->sentences)
        if (json_has_str(uids, sentence->string))
            buf_printf(out, "%s%s", out->len ? "; " : "", sentence->valuestring);
    pthread_mutex_unlock(&stops->lock);
}

void forced_stops_free(struct forced_stops *stops)
{
    if (!stops)
        return;
    informer_free(stops->pods);
    cJSON_Delete(stops->sentences);
    pthread_mutex_destroy(&stops->lock);
    free(stops);
}
