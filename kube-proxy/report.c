#include "kube-proxy/report.h"
#include <pthread.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "common/client/recorder.h"
#include "common/json/json.h"

/* Objects that keep changing their problems must not fill the memory. */
enum { REMEMBERED_MAX = 10000 };

static struct {
    pthread_mutex_t lock;
    struct kube_client *client;
    const char *node_name;
    struct recorder *recorder; /* most nodes never report anything, so its thread starts late */
    struct strmap warnings;    /* the recent ones */
    int64_t forget_at_ms;
    char *failures[REPORT_PART_COUNT];
} state = {.lock = PTHREAD_MUTEX_INITIALIZER};

void report_start(struct kube_client *client, const char *node_name)
{
    pthread_mutex_lock(&state.lock);
    state.client = client;
    state.node_name = node_name;
    pthread_mutex_unlock(&state.lock);
}

void report_stop(void)
{
    pthread_mutex_lock(&state.lock);
    recorder_free(state.recorder);
    state.recorder = NULL;
    state.client = NULL;
    strmap_clear(&state.warnings, NULL);
    pthread_mutex_unlock(&state.lock);
}

static bool is_new_warning(const char *warning)
{
    int64_t now = time_monotonic_ms();
    if (now >= state.forget_at_ms || state.warnings.count >= REMEMBERED_MAX) {
        strmap_clear(&state.warnings, NULL);
        state.forget_at_ms = now + REPORT_REPEAT_MS;
    }
    return strmap_add(&state.warnings, warning);
}

static bool start_recorder(void)
{
    if (state.client && !state.recorder)
        state.recorder = recorder_new(state.client, "kube-proxy", state.node_name);
    return state.recorder != NULL;
}

void report_warning(const cJSON *object, const char *reason, const char *fmt, ...)
{
    char message[1024];
    va_list arguments;
    va_start(arguments, fmt);
    vsnprintf(message, sizeof message, fmt, arguments);
    va_end(arguments);
    cleanup_free char *name = mem_printf("%s/%s", json_str_or(object, "metadata.namespace", ""),
                                         json_str_or(object, "metadata.name", ""));
    cleanup_free char *warning =
        mem_printf("%s %s %s %s", name, json_str_or(object, "metadata.uid", ""), reason, message);
    pthread_mutex_lock(&state.lock);
    if (is_new_warning(warning)) {
        log_warn(message, "kind", json_str_or(object, "kind", ""), "object", name);
        if (start_recorder())
            recorder_event(state.recorder, object, "Warning", reason, "%s", message);
    }
    pthread_mutex_unlock(&state.lock);
}

void report_node_event(const char *node, const char *type, const char *reason, const char *fmt, ...)
{
    if (!node)
        return;
    cleanup_json cJSON *object = cJSON_CreateObject();
    json_set_str(object, "apiVersion", "v1");
    json_set_str(object, "kind", "Node");
    json_set_str(object, "metadata.name", node);
    json_set_str(object, "metadata.uid", node); /* as the kubelet does, for `kubectl describe` */
    va_list arguments;
    va_start(arguments, fmt);
    pthread_mutex_lock(&state.lock);
    if (start_recorder())
        recorder_event_from(state.recorder, state.node_name, object, NULL, type, reason, fmt,
                            arguments);
    pthread_mutex_unlock(&state.lock);
    va_end(arguments);
}

void report_result(enum report_part part, const struct error *failure)
{
    pthread_mutex_lock(&state.lock);
    free(state.failures[part]);
    state.failures[part] = failure ? mem_strdup(error_message(failure)) : NULL;
    pthread_mutex_unlock(&state.lock);
}

int report_render_failures(const void *unused, const char *parameter, struct buf *body)
{
    static const char *const names[REPORT_PART_COUNT] = {[REPORT_SERVICES] = "Services",
                                                         [REPORT_POLICIES] = "NetworkPolicies",
                                                         [REPORT_POD_NETWORK] = "pod network"};
    (void)unused;
    (void)parameter;
    cleanup_json cJSON *failures = cJSON_CreateObject();
    pthread_mutex_lock(&state.lock);
    for (size_t i = 0; i < REPORT_PART_COUNT; i++)
        if (state.failures[i])
            json_map_set_str(failures, names[i], state.failures[i]);
    pthread_mutex_unlock(&state.lock);
    json_print(failures, body);
    return 200;
}
