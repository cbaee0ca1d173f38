/* The unary CRI calls: each builds a protobuf request, blocks until the runtime answers and is
 * counted in the runtime metrics. Most results are copied into plain structs. Image volumes, at the
 * end, use containerd's snapshot API instead. Streaming URLs are in stream.c, events in
 * events.c. */
#include "kubelet/cri/cri.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/timefmt.h"
#include "kubelet/cri/containerd_snapshots.pb-c.h"
#include "kubelet/cri/containerd_tasks.pb-c.h"
#include "common/cri-client/rpc.h"
#include "common/cri-client/rpc_message.h"
#include "kubelet/metrics.h"
#include <signal.h>
#include <stdio.h>
#include <string.h>

#define POLL_TIMEOUT_MS 10000 /* for calls that are repeated, and must not hold up the node's Lease */

static bool rpc_call(void *userdata, const char *method, const ProtobufCMessage *request,
                     const ProtobufCMessageDescriptor *answer_type, int64_t timeout_ms,
                     ProtobufCMessage **answer, struct error **err)
{
    cleanup_buf struct buf bytes = {0}, reply = {0};
    rpc_pack(request, &bytes);
    bool ok;
    if (*method == '/') {
        ok = rpc_unary_with(userdata, "containerd-namespace", "k8s.io", method, bytes.data, bytes.len, timeout_ms, &reply, err);
    } else {
        char path[128];
        snprintf(path, sizeof(path), "/runtime.v1.%s", method);
        ok = rpc_unary(userdata, path, bytes.data, bytes.len, timeout_ms, &reply, err);
    }
    if (!ok)
        return false;
    *answer = protobuf_c_message_unpack(answer_type, NULL, reply.len, (const uint8_t *)buf_str(&reply));
    if (!*answer) {
        error_setf(err, "the runtime's answer to %s is malformed", method);
        return false;
    }
    return true;
}

struct cri cri_over_rpc(struct rpc_client *client, int64_t timeout_ms)
{
    return (struct cri){rpc_call, client, timeout_ms};
}

struct rpc_client *cri_rpc_client(const struct cri *c)
{
    return c->call == rpc_call ? c->userdata : NULL;
}

static void *call_runtime(const struct cri *c, const char *method, const void *request,
                          const ProtobufCMessageDescriptor *answer_type, int64_t timeout_ms,
                          struct error **err)
{
    ProtobufCMessage *answer = NULL;
    int64_t began = time_now_micros();
    bool ok = c->call(c->userdata, method, request, answer_type, timeout_ms, &answer, err);
    kubelet_metrics_runtime(method, ok, (double)(time_now_micros() - began) / 1e6);
    return ok ? answer : NULL;
}

#define cleanup_answer __attribute__((cleanup(rpc_message_cleanup)))

#define DESCRIPTOR(lower) (&runtime__v1__##lower##_response__descriptor)

/* All map entries that protobuf-c generates look alike. */
struct map_entry {
    ProtobufCMessage base;
    char *key;
    char *value;
};
static const char *map_get(void *entries, size_t n, const char *key)
{
    struct map_entry **e = entries;
    for (size_t i = 0; i < n; i++)
        if (strcmp(e[i]->key, key) == 0)
            return e[i]->value;
    return NULL;
}

void runtime_container_clear(struct runtime_container *c)
{
    char **all[] = {&c->id,        &c->sandbox_id, &c->name,    &c->pod_uid,  &c->pod_name,         &c->pod_namespace,
                    &c->image,     &c->image_ref,  &c->reason,  &c->message,  &c->log_path,         &c->termination_path,
                    &c->termination_policy};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        free(*all[i]);
    cJSON_Delete(c->user);
    memset(c, 0, sizeof(*c));
}

void runtime_sandbox_clear(struct runtime_sandbox *s)
{
    free(s->id);
    free(s->pod_uid);
    free(s->pod_name);
    free(s->pod_namespace);
    free(s->handler);
    free(s->ip);
    memset(s, 0, sizeof(*s));
}

void runtime_containers_clear(struct runtime_containers *l)
{
    for (size_t i = 0; i < l->count; i++)
        runtime_container_clear(&l->items[i]);
    free(l->items);
    *l = (struct runtime_containers){0};
}

void runtime_sandboxes_clear(struct runtime_sandboxes *l)
{
    for (size_t i = 0; i < l->count; i++)
        runtime_sandbox_clear(&l->items[i]);
    free(l->items);
    *l = (struct runtime_sandboxes){0};
}

bool cri_version(const struct cri *c, char **name, char **version, struct error **err)
{
    Runtime__V1__VersionRequest request = RUNTIME__V1__VERSION_REQUEST__INIT;
    request.version = "v1";
    cleanup_answer Runtime__V1__VersionResponse *answer =
        call_runtime(c, "RuntimeService/Version", &request, DESCRIPTOR(version), POLL_TIMEOUT_MS, err);
    if (!answer)
        return false;
    *name = mem_strdup(answer->runtime_name);
    *version = mem_strdup(answer->runtime_version);
    return true;
}

/* What containerd 1.x, which lacks RuntimeConfig, says of its settings when it is asked for all of its state. */
static const char *driver_in_settings(const char *text)
{
    cleanup_json cJSON *config = text ? json_parse(text, strlen(text), NULL) : NULL;
    const cJSON *containerd = json_get(config, "containerd");
    const cJSON *runtime = json_get(json_get(containerd, "runtimes"), json_str_or(containerd, "defaultRuntimeName", ""));
    const cJSON *systemd = json_get(json_get(runtime, "options"), "SystemdCgroup");
    return cJSON_IsBool(systemd) ? cJSON_IsTrue(systemd) ? "systemd" : "cgroupfs" : NULL;
}

bool cri_cgroup_driver(const struct cri *c, const char **driver, struct error **err)
{
    *driver = NULL;
    cleanup_error struct error *failure = NULL;
    Runtime__V1__RuntimeConfigRequest request = RUNTIME__V1__RUNTIME_CONFIG_REQUEST__INIT;
    cleanup_answer Runtime__V1__RuntimeConfigResponse *answer = call_runtime(
        c, "RuntimeService/RuntimeConfig", &request, DESCRIPTOR(runtime_config), c->timeout_ms, &failure);
    if (answer) {
        if (answer->linux)
            *driver = answer->linux->cgroup_driver == RUNTIME__V1__CGROUP_DRIVER__SYSTEMD ? "systemd" : "cgroupfs";
        return true;
    }
    if (!failure || failure->code != 501) {
        error_move(err, failure);
        failure = NULL;
        return false;
    }
    Runtime__V1__StatusRequest all = RUNTIME__V1__STATUS_REQUEST__INIT;
    all.verbose = true;
    cleanup_answer Runtime__V1__StatusResponse *status =
        call_runtime(c, "RuntimeService/Status", &all, DESCRIPTOR(status), c->timeout_ms, err);
    if (status)
        *driver = driver_in_settings(map_get(status->info, status->n_info, "config"));
    return status != NULL;
}

bool cri_supports_cdi(const struct cri *c, bool *supported, struct error **err)
{
    cleanup_free char *name = NULL, *version = NULL;
    if (!cri_version(c, &name, &version, err))
        return false;
    const char *number = version + (*version == 'v');
    *supported = strcmp(name, "containerd") != 0;
    if (*supported || strverscmp(number, "1.7.2") < 0)
        return true;
    Runtime__V1__StatusRequest all = RUNTIME__V1__STATUS_REQUEST__INIT;
    all.verbose = true;
    cleanup_answer Runtime__V1__StatusResponse *status =
        call_runtime(c, "RuntimeService/Status", &all, DESCRIPTOR(status), c->timeout_ms, err);
    const char *text = status ? map_get(status->info, status->n_info, "config") : NULL;
    cleanup_json cJSON *config = text ? json_parse(text, strlen(text), NULL) : NULL;
    *supported = json_bool(config, "enableCDI", strverscmp(number, "2") >= 0);
    return status != NULL;
}

static int compare_handlers(const void *a, const void *b)
{
    const Runtime__V1__RuntimeHandler *const *x = a, *const *y = b;
    return strcmp((*x)->name, (*y)->name);
}

/* Sorted, because containerd's order changes and the Node would be written each time. */
static cJSON *handlers_json(Runtime__V1__RuntimeHandler **handlers, size_t count)
{
    if (!count)
        return NULL;
    array_sort(handlers, count, sizeof(*handlers), compare_handlers);
    cJSON *list = cJSON_CreateArray();
    for (size_t i = 0; i < count; i++) {
        const Runtime__V1__RuntimeHandlerFeatures *features = handlers[i]->features;
        cJSON *entry = cJSON_CreateObject();
        json_set_str(entry, "name", handlers[i]->name);
        json_set_bool(entry, "features.recursiveReadOnlyMounts", features && features->recursive_read_only_mounts);
        json_set_bool(entry, "features.userNamespaces", features && features->user_namespaces);
        cJSON_AddItemToArray(list, entry);
    }
    return list;
}

bool cri_status(const struct cri *c, char **runtime_not_ready, char **network_not_ready, bool *strict_groups,
                cJSON **handlers, struct error **err)
{
    Runtime__V1__StatusRequest request = RUNTIME__V1__STATUS_REQUEST__INIT;
    cleanup_answer Runtime__V1__StatusResponse *answer =
        call_runtime(c, "RuntimeService/Status", &request, DESCRIPTOR(status), POLL_TIMEOUT_MS, err);
    if (!answer)
        return false;
    bool runtime = false, network = false;
    *strict_groups = answer->features && answer->features->supplemental_groups_policy;
    *handlers = handlers_json(answer->runtime_handlers, answer->n_runtime_handlers);
    *runtime_not_ready = *network_not_ready = NULL;
    for (size_t i = 0; answer->status && i < answer->status->n_conditions; i++) {
        const Runtime__V1__RuntimeCondition *k = answer->status->conditions[i];
        bool is_runtime = strcmp(k->type, "RuntimeReady") == 0;
        if (!is_runtime && strcmp(k->type, "NetworkReady") != 0)
            continue;
        *(is_runtime ? &runtime : &network) = true;
        if (!k->status) {
            char **out = is_runtime ? runtime_not_ready : network_not_ready;
            free(*out);
            *out = mem_printf("%s=false reason:%s message:%s", k->type, k->reason, k->message);
        }
    }
    if (!runtime)
        *runtime_not_ready = mem_strdup("RuntimeReady condition is missing");
    if (!network)
        *network_not_ready = mem_strdup("NetworkReady condition is missing");
    return true;
}

/* The count of attempts decides, because the clock may have been set back between two of them. */
static int newest_sandbox_first(const void *a, const void *b)
{
    const struct runtime_sandbox *x = a, *y = b;
    if (x->attempt != y->attempt)
        return x->attempt < y->attempt ? 1 : -1;
    return x->created_at < y->created_at ? 1 : x->created_at > y->created_at ? -1 : 0;
}

static int newest_container_first(const void *a, const void *b)
{
    const struct runtime_container *x = a, *y = b;
    if (x->restart_count != y->restart_count)
        return x->restart_count < y->restart_count ? 1 : -1;
    return x->created_at < y->created_at ? 1 : x->created_at > y->created_at ? -1 : 0;
}

bool cri_list_sandboxes(const struct cri *c, const char *pod_uid, struct runtime_sandboxes *out, struct error **err)
{
    Runtime__V1__ListPodSandboxRequest request = RUNTIME__V1__LIST_POD_SANDBOX_REQUEST__INIT;
    Runtime__V1__PodSandboxFilter filter = RUNTIME__V1__POD_SANDBOX_FILTER__INIT;
    Runtime__V1__PodSandboxFilter__LabelSelectorEntry entry =
        RUNTIME__V1__POD_SANDBOX_FILTER__LABEL_SELECTOR_ENTRY__INIT;
    Runtime__V1__PodSandboxFilter__LabelSelectorEntry *entries[] = {&entry};
    if (pod_uid) {
        entry.key = CRI_LABEL_POD_UID;
        entry.value = (char *)pod_uid;
        filter.n_label_selector = 1;
        filter.label_selector = entries;
        request.filter = &filter;
    }
    cleanup_answer Runtime__V1__ListPodSandboxResponse *answer =
        call_runtime(c, "RuntimeService/ListPodSandbox", &request, DESCRIPTOR(list_pod_sandbox),
                     c->timeout_ms, err);
    if (!answer)
        return false;
    *out = (struct runtime_sandboxes){mem_alloc((answer->n_items + 1) * sizeof(*out->items)), 0};
    for (size_t i = 0; i < answer->n_items; i++) {
        const Runtime__V1__PodSandbox *s = answer->items[i];
        const char *uid = map_get(s->labels, s->n_labels, CRI_LABEL_POD_UID);
        if (!uid || !*uid)
            continue;
        struct runtime_sandbox *o = &out->items[out->count++];
        o->id = mem_strdup(s->id);
        o->pod_uid = mem_strdup(uid);
        o->pod_name = mem_strdup(s->metadata ? s->metadata->name : "");
        o->pod_namespace = mem_strdup(s->metadata ? s->metadata->namespace_ : "");
        o->handler = mem_strdup(s->runtime_handler);
        o->attempt = s->metadata ? s->metadata->attempt : 0;
        o->ready = s->state == RUNTIME__V1__POD_SANDBOX_STATE__SANDBOX_READY;
        o->created_at = s->created_at;
    }
    array_sort(out->items, out->count, sizeof(*out->items), newest_sandbox_first);
    return true;
}

static enum container_state container_state_of(Runtime__V1__ContainerState s)
{
    switch (s) {
    case RUNTIME__V1__CONTAINER_STATE__CONTAINER_CREATED:
        return CONTAINER_CREATED;
    case RUNTIME__V1__CONTAINER_STATE__CONTAINER_RUNNING:
        return CONTAINER_RUNNING;
    case RUNTIME__V1__CONTAINER_STATE__CONTAINER_EXITED:
        return CONTAINER_EXITED;
    default:
        return CONTAINER_UNKNOWN;
    }
}

static void read_annotations(struct runtime_container *o, void *annotations, size_t n)
{
    const char *hash = map_get(annotations, n, CRI_ANNOTATION_HASH);
    const char *restarts = map_get(annotations, n, CRI_ANNOTATION_RESTARTS);
    o->hash = hash ? strtoull(hash, NULL, 16) : 0;
    o->restart_count = restarts ? atoi(restarts) : 0;
    const char *grace = map_get(annotations, n, CRI_ANNOTATION_GRACE);
    o->grace_seconds = grace ? strtoll(grace, NULL, 10) : INT64_MAX;
}

bool cri_list_containers(const struct cri *c, const char *pod_uid, struct runtime_containers *out, struct error **err)
{
    Runtime__V1__ListContainersRequest request = RUNTIME__V1__LIST_CONTAINERS_REQUEST__INIT;
    Runtime__V1__ContainerFilter filter = RUNTIME__V1__CONTAINER_FILTER__INIT;
    Runtime__V1__ContainerFilter__LabelSelectorEntry entry =
        RUNTIME__V1__CONTAINER_FILTER__LABEL_SELECTOR_ENTRY__INIT;
    Runtime__V1__ContainerFilter__LabelSelectorEntry *entries[] = {&entry};
    if (pod_uid) {
        entry.key = CRI_LABEL_POD_UID;
        entry.value = (char *)pod_uid;
        filter.n_label_selector = 1;
        filter.label_selector = entries;
        request.filter = &filter;
    }
    cleanup_answer Runtime__V1__ListContainersResponse *answer =
        call_runtime(c, "RuntimeService/ListContainers", &request, DESCRIPTOR(list_containers),
                     c->timeout_ms, err);
    if (!answer)
        return false;
    *out = (struct runtime_containers){mem_alloc((answer->n_containers + 1) * sizeof(*out->items)), 0};
    for (size_t i = 0; i < answer->n_containers; i++) {
        const Runtime__V1__Container *k = answer->containers[i];
        const char *uid = map_get(k->labels, k->n_labels, CRI_LABEL_POD_UID);
        const char *name = map_get(k->labels, k->n_labels, CRI_LABEL_CONTAINER_NAME);
        if (!uid || !*uid || !name)
            continue;
        struct runtime_container *o = &out->items[out->count++];
        o->id = mem_strdup(k->id);
        o->sandbox_id = mem_strdup(k->pod_sandbox_id);
        o->name = mem_strdup(name);
        o->pod_uid = mem_strdup(uid);
        o->pod_name = mem_strdup(map_get(k->labels, k->n_labels, CRI_LABEL_POD_NAME));
        o->pod_namespace = mem_strdup(map_get(k->labels, k->n_labels, CRI_LABEL_POD_NAMESPACE));
        o->image = mem_strdup(k->image ? k->image->image : "");
        o->image_ref = mem_strdup(k->image_ref);
        o->state = container_state_of(k->state);
        o->created_at = k->created_at;
        read_annotations(o, k->annotations, k->n_annotations);
    }
    array_sort(out->items, out->count, sizeof(*out->items), newest_container_first);
    return true;
}

bool cri_sandbox_status(const struct cri *c, struct runtime_sandbox *s, struct error **err)
{
    Runtime__V1__PodSandboxStatusRequest request = RUNTIME__V1__POD_SANDBOX_STATUS_REQUEST__INIT;
    request.pod_sandbox_id = s->id;
    cleanup_answer Runtime__V1__PodSandboxStatusResponse *answer =
        call_runtime(c, "RuntimeService/PodSandboxStatus", &request, DESCRIPTOR(pod_sandbox_status),
                     c->timeout_ms, err);
    if (!answer || !answer->status) {
        if (answer)
            error_setf(err, "the runtime gave no status of sandbox %s", s->id);
        return false;
    }
    const Runtime__V1__PodSandboxStatus *status = answer->status;
    s->ready = status->state == RUNTIME__V1__POD_SANDBOX_STATE__SANDBOX_READY;
    const Runtime__V1__NamespaceOption *ns =
        status->linux && status->linux->namespaces ? status->linux->namespaces->options : NULL;
    s->host_network = ns && ns->network == RUNTIME__V1__NAMESPACE_MODE__NODE;
    free(s->ip);
    s->ip = NULL;
    if (status->network && *status->network->ip) {
        cleanup_buf struct buf ips = {0};
        buf_adds(&ips, status->network->ip);
        for (size_t i = 0; i < status->network->n_additional_ips; i++)
            buf_printf(&ips, ",%s", status->network->additional_ips[i]->ip);
        s->ip = buf_take(&ips);
    }
    s->has_status = true;
    return true;
}

static cJSON *describe_user(const Runtime__V1__ContainerUser *user)
{
    if (!user || !user->linux)
        return NULL;
    const Runtime__V1__LinuxContainerUser *ids = user->linux;
    cJSON *out = cJSON_CreateObject();
    json_set_int(out, "linux.uid", ids->uid);
    json_set_int(out, "linux.gid", ids->gid);
    for (size_t i = 0; i < ids->n_supplemental_groups; i++)
        cJSON_AddItemToArray(json_ensure_array(out, "linux.supplementalGroups"), cJSON_CreateNumber((double)ids->supplemental_groups[i]));
    return out;
}

bool cri_container_status(const struct cri *c, struct runtime_container *k, struct error **err)
{
    Runtime__V1__ContainerStatusRequest request = RUNTIME__V1__CONTAINER_STATUS_REQUEST__INIT;
    request.container_id = k->id;
    cleanup_answer Runtime__V1__ContainerStatusResponse *answer =
        call_runtime(c, "RuntimeService/ContainerStatus", &request, DESCRIPTOR(container_status),
                     c->timeout_ms, err);
    if (!answer || !answer->status) {
        if (answer)
            error_setf(err, "the runtime gave no status of container %s", k->id);
        return false;
    }
    const Runtime__V1__ContainerStatus *s = answer->status;
    char **texts[] = {&k->image, &k->image_ref, &k->reason, &k->message, &k->log_path, &k->termination_path,
                      &k->termination_policy};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        free(*texts[i]);
        *texts[i] = NULL;
    }
    k->state = container_state_of(s->state);
    k->created_at = s->created_at;
    k->started_at = s->started_at;
    k->finished_at = s->finished_at;
    k->exit_code = s->exit_code;
    k->image = mem_strdup(s->image ? s->image->image : "");
    k->image_ref = mem_strdup(s->image_ref);
    k->reason = mem_strdup(s->reason);
    k->message = mem_strdup(s->message);
    k->log_path = mem_strdup(s->log_path);
    cJSON_Delete(k->user);
    k->user = describe_user(s->user);
    read_annotations(k, s->annotations, s->n_annotations);
    k->termination_policy = mem_strdup(map_get(s->annotations, s->n_annotations, CRI_ANNOTATION_TERMINATION_POLICY));
    const char *path = map_get(s->annotations, s->n_annotations, CRI_ANNOTATION_TERMINATION_PATH);
    for (size_t i = 0; path && *path && i < s->n_mounts; i++)
        if (strcmp(s->mounts[i]->container_path, path) == 0)
            k->termination_path = mem_strdup(s->mounts[i]->host_path);
    k->has_status = true;
    return true;
}

bool cri_run_sandbox(const struct cri *c, cri_sandbox_config *config, const char *handler, char **id, struct error **err)
{
    Runtime__V1__RunPodSandboxRequest request = RUNTIME__V1__RUN_POD_SANDBOX_REQUEST__INIT;
    request.config = config;
    if (handler)
        request.runtime_handler = (char *)handler;
    cleanup_answer Runtime__V1__RunPodSandboxResponse *answer = call_runtime(
        c, "RuntimeService/RunPodSandbox", &request, DESCRIPTOR(run_pod_sandbox), 2 * c->timeout_ms, err);
    if (!answer)
        return false;
    *id = mem_strdup(answer->pod_sandbox_id);
    return true;
}

/* Calls whose request is one id and whose answer says nothing. */
bool cri_stop_sandbox(const struct cri *c, const char *id, struct error **err)
{
    Runtime__V1__StopPodSandboxRequest request = RUNTIME__V1__STOP_POD_SANDBOX_REQUEST__INIT;
    request.pod_sandbox_id = (char *)id;
    cleanup_answer void *answer = call_runtime(c, "RuntimeService/StopPodSandbox", &request,
                                               DESCRIPTOR(stop_pod_sandbox), c->timeout_ms, err);
    return answer != NULL;
}

bool cri_remove_sandbox(const struct cri *c, const char *id, struct error **err)
{
    Runtime__V1__RemovePodSandboxRequest request = RUNTIME__V1__REMOVE_POD_SANDBOX_REQUEST__INIT;
    request.pod_sandbox_id = (char *)id;
    cleanup_answer void *answer =
        call_runtime(c, "RuntimeService/RemovePodSandbox", &request, DESCRIPTOR(remove_pod_sandbox),
                     c->timeout_ms, err);
    return answer != NULL;
}

bool cri_start_container(const struct cri *c, const char *id, struct error **err)
{
    Runtime__V1__StartContainerRequest request = RUNTIME__V1__START_CONTAINER_REQUEST__INIT;
    request.container_id = (char *)id;
    cleanup_answer void *answer = call_runtime(c, "RuntimeService/StartContainer", &request,
                                               DESCRIPTOR(start_container), c->timeout_ms, err);
    return answer != NULL;
}

static bool remove_container(const struct cri *c, const char *id, struct error **err)
{
    Runtime__V1__RemoveContainerRequest request = RUNTIME__V1__REMOVE_CONTAINER_REQUEST__INIT;
    request.container_id = (char *)id;
    cleanup_answer void *answer = call_runtime(c, "RuntimeService/RemoveContainer", &request,
                                               DESCRIPTOR(remove_container), c->timeout_ms, err);
    return answer != NULL;
}

#define TASKS "/containerd.services.tasks.v1.Tasks/"

static bool call_tasks(const struct cri *c, const char *method, const void *request)
{
    cleanup_answer void *answer = call_runtime(c, method, request, &containerd__services__tasks__v1__task_response__descriptor,
                                               c->timeout_ms, NULL);
    return answer != NULL;
}

void cri_end_forgotten_task(const struct cri *c, const char *id)
{
    Containerd__Services__Tasks__V1__KillRequest kill_all = CONTAINERD__SERVICES__TASKS__V1__KILL_REQUEST__INIT;
    Containerd__Services__Tasks__V1__TaskRequest task = CONTAINERD__SERVICES__TASKS__V1__TASK_REQUEST__INIT;
    kill_all.container_id = task.container_id = (char *)id;
    kill_all.signal = SIGKILL;
    kill_all.all = true;
    if (call_tasks(c, TASKS "Kill", &kill_all))
        call_tasks(c, TASKS "Wait", &task);
    call_tasks(c, TASKS "Delete", &task); /* unless containerd has done so by now */
}

bool cri_remove_container(const struct cri *c, const char *id, struct error **err)
{
    struct error *failure = NULL;
    if (remove_container(c, id, &failure))
        return true;
    if (strstr(error_message(failure), "cannot delete running task")) {
        error_free(failure);
        cri_end_forgotten_task(c, id);
        return remove_container(c, id, err);
    }
    error_move(err, failure);
    return false;
}

bool cri_update_resources(const struct cri *c, const char *id, cri_resources *resources, struct error **err)
{
    Runtime__V1__UpdateContainerResourcesRequest request = RUNTIME__V1__UPDATE_CONTAINER_RESOURCES_REQUEST__INIT;
    request.container_id = (char *)id;
    request.linux = resources;
    cleanup_answer void *answer =
        call_runtime(c, "RuntimeService/UpdateContainerResources", &request,
                     DESCRIPTOR(update_container_resources), c->timeout_ms, err);
    return answer != NULL;
}

bool cri_stop_container(const struct cri *c, const char *id, int64_t grace_seconds, struct error **err)
{
    Runtime__V1__StopContainerRequest request = RUNTIME__V1__STOP_CONTAINER_REQUEST__INIT;
    request.container_id = (char *)id;
    request.timeout = grace_seconds;
    cleanup_answer void *answer =
        call_runtime(c, "RuntimeService/StopContainer", &request, DESCRIPTOR(stop_container),
                     c->timeout_ms + grace_seconds * 1000, err);
    return answer != NULL;
}

bool cri_create_container(const struct cri *c, const char *sandbox_id, cri_container_config *config,
                          cri_sandbox_config *sandbox_config, char **id, struct error **err)
{
    Runtime__V1__CreateContainerRequest request = RUNTIME__V1__CREATE_CONTAINER_REQUEST__INIT;
    request.pod_sandbox_id = (char *)sandbox_id;
    request.config = config;
    request.sandbox_config = sandbox_config;
    cleanup_answer Runtime__V1__CreateContainerResponse *answer =
        call_runtime(c, "RuntimeService/CreateContainer", &request, DESCRIPTOR(create_container),
                     c->timeout_ms, err);
    if (!answer)
        return false;
    *id = mem_strdup(answer->container_id);
    return true;
}

void cri_read_exec_response(const Runtime__V1__ExecSyncResponse *answer, size_t max, struct buf *output, int *exit_code)
{
    const ProtobufCBinaryData *parts[] = {&answer->stdout, &answer->stderr};
    for (size_t i = 0; i < 2; i++)
        buf_add(output, parts[i]->data, parts[i]->len > max ? max : parts[i]->len);
    *exit_code = answer->exit_code;
}

static Runtime__V1__ImageStatusResponse *image_status(const struct cri *c, const char *image, bool verbose,
                                                      struct error **err)
{
    Runtime__V1__ImageStatusRequest request = RUNTIME__V1__IMAGE_STATUS_REQUEST__INIT;
    Runtime__V1__ImageSpec spec = RUNTIME__V1__IMAGE_SPEC__INIT;
    spec.image = (char *)image;
    request.image = &spec;
    request.verbose = verbose;
    return call_runtime(c, "ImageService/ImageStatus", &request, DESCRIPTOR(image_status),
                        c->timeout_ms, err);
}

/* Of an image that was there a moment ago. */
static Runtime__V1__ImageStatusResponse *present_image(const struct cri *c, const char *image, bool verbose,
                                                       struct error **err)
{
    Runtime__V1__ImageStatusResponse *answer = image_status(c, image, verbose, err);
    if (!answer || answer->image)
        return answer;
    error_set(err, 404, "NotFound", "image %s is gone", image);
    runtime__v1__image_status_response__free_unpacked(answer, NULL);
    return NULL;
}

bool cri_image_status(const struct cri *c, const char *image, char **ref, struct error **err)
{
    cleanup_answer Runtime__V1__ImageStatusResponse *answer = image_status(c, image, false, err);
    if (!answer)
        return false;
    *ref = answer->image && *answer->image->id ? mem_strdup(answer->image->id) : NULL;
    return true;
}

bool cri_image_user(const struct cri *c, const char *image, int64_t *uid, char **username, struct error **err)
{
    cleanup_answer Runtime__V1__ImageStatusResponse *answer = present_image(c, image, false, err);
    if (!answer)
        return false;
    *uid = answer->image->uid ? answer->image->uid->value : -1;
    *username = mem_strdup(answer->image->username);
    return true;
}

bool cri_pull_image(const struct cri *c, const char *image, cri_auth *auth, cri_sandbox_config *sandbox, char **ref,
                    struct error **err)
{
    Runtime__V1__PullImageRequest request = RUNTIME__V1__PULL_IMAGE_REQUEST__INIT;
    Runtime__V1__ImageSpec spec = RUNTIME__V1__IMAGE_SPEC__INIT;
    spec.image = (char *)image;
    if (sandbox) { /* the pod's annotations; the entries of all maps of strings have one layout */
        spec.annotations = (void *)sandbox->annotations;
        spec.n_annotations = sandbox->n_annotations;
    }
    request.image = &spec;
    request.auth = auth;
    request.sandbox_config = sandbox;
    cleanup_answer Runtime__V1__PullImageResponse *answer =
        call_runtime(c, "ImageService/PullImage", &request, DESCRIPTOR(pull_image), 0, err);
    if (!answer)
        return false;
    *ref = mem_strdup(answer->image_ref);
    return true;
}

Runtime__V1__ListImagesResponse *cri_list_images(const struct cri *c, int64_t timeout_ms,
                                                 struct error **err)
{
    Runtime__V1__ListImagesRequest request = RUNTIME__V1__LIST_IMAGES_REQUEST__INIT;
    return call_runtime(c, "ImageService/ListImages", &request, DESCRIPTOR(list_images),
                        timeout_ms ? timeout_ms : c->timeout_ms, err);
}

bool cri_image_fs(const struct cri *c, uint64_t *used, char **mountpoint, struct error **err)
{
    Runtime__V1__ImageFsInfoRequest request = RUNTIME__V1__IMAGE_FS_INFO_REQUEST__INIT;
    cleanup_answer Runtime__V1__ImageFsInfoResponse *answer = call_runtime(
        c, "ImageService/ImageFsInfo", &request, DESCRIPTOR(image_fs_info), c->timeout_ms, err);
    if (!answer)
        return false;
    if (!answer->n_image_filesystems) {
        error_setf(err, "the runtime gave no image file system");
        return false;
    }
    const Runtime__V1__FilesystemUsage *fs = answer->image_filesystems[0];
    *used = fs->used_bytes ? fs->used_bytes->value : 0;
    *mountpoint = mem_strdup(fs->fs_id ? fs->fs_id->mountpoint : "");
    return true;
}

bool cri_list_writable_layers(const struct cri *c, struct writable_layer **out, size_t *count, struct error **err)
{
    Runtime__V1__ListContainerStatsRequest request = RUNTIME__V1__LIST_CONTAINER_STATS_REQUEST__INIT;
    cleanup_answer Runtime__V1__ListContainerStatsResponse *answer =
        call_runtime(c, "RuntimeService/ListContainerStats", &request,
                     DESCRIPTOR(list_container_stats), c->timeout_ms, err);
    if (!answer)
        return false;
    *out = mem_alloc((answer->n_stats + 1) * sizeof(**out));
    *count = 0;
    for (size_t i = 0; i < answer->n_stats; i++) {
        const Runtime__V1__ContainerStats *s = answer->stats[i];
        if (!s->attributes || !s->writable_layer)
            continue;
        (*out)[(*count)++] = (struct writable_layer){
            .id = mem_strdup(s->attributes->id),
            .bytes = s->writable_layer->used_bytes ? s->writable_layer->used_bytes->value : 0,
            .inodes = s->writable_layer->inodes_used ? s->writable_layer->inodes_used->value : 0,
        };
    }
    return true;
}

void writable_layers_free(struct writable_layer *l, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free(l[i].id);
    free(l);
}

bool cri_remove_image(const struct cri *c, const char *image, struct error **err)
{
    Runtime__V1__RemoveImageRequest request = RUNTIME__V1__REMOVE_IMAGE_REQUEST__INIT;
    Runtime__V1__ImageSpec spec = RUNTIME__V1__IMAGE_SPEC__INIT;
    spec.image = (char *)image;
    request.image = &spec;
    cleanup_answer void *answer = call_runtime(c, "ImageService/RemoveImage", &request,
                                               DESCRIPTOR(remove_image), c->timeout_ms, err);
    return answer != NULL;
}

bool cri_reopen_log(const struct cri *c, const char *container_id, struct error **err)
{
    Runtime__V1__ReopenContainerLogRequest request = RUNTIME__V1__REOPEN_CONTAINER_LOG_REQUEST__INIT;
    request.container_id = (char *)container_id;
    cleanup_answer void *answer =
        call_runtime(c, "RuntimeService/ReopenContainerLog", &request,
                     DESCRIPTOR(reopen_container_log), c->timeout_ms, err);
    return answer != NULL;
}

/* --- an image's file system --- */

#define SNAPSHOTS "/containerd.services.snapshots.v1.Snapshots/"

void image_view_clear(struct image_view *v)
{
    free(v->type);
    free(v->source);
    free(v->options);
    *v = (struct image_view){0};
}

/* The name by which containerd knows an image's unpacked layers. */
static char *chain_of(const struct cri *c, const char *image, struct error **err)
{
    cleanup_answer Runtime__V1__ImageStatusResponse *answer = present_image(c, image, true, err);
    if (!answer)
        return NULL;
    const char *info = map_get(answer->info, answer->n_info, "info");
    cleanup_json cJSON *details = info ? json_parse(info, strlen(info), NULL) : NULL;
    const char *chain = json_str(details, "chainID");
    if (!chain)
        error_setf(err, "the runtime does not report the layers of image %s", image);
    return mem_strdup(chain);
}

/* CRI names the folder that has the images' files, and that is named after who made it. */
char *cri_snapshotter(const struct cri *c, struct error **err)
{
    uint64_t used;
    cleanup_free char *folder = NULL;
    if (!cri_image_fs(c, &used, &folder, err))
        return NULL;
    const char *name = strstr(folder, "io.containerd.snapshotter.v1.");
    return mem_strdup(name ? name + strlen("io.containerd.snapshotter.v1.") : "overlayfs");
}

static bool take_view(const Containerd__Services__Snapshots__V1__ViewSnapshotResponse *answer, struct image_view *out,
                      struct error **err)
{
    if (answer->n_mounts != 1) {
        error_setf(err, "the runtime gave %zu mounts for an image", answer->n_mounts);
        return false;
    }
    const Containerd__Services__Snapshots__V1__Mount *m = answer->mounts[0];
    cleanup_buf struct buf options = {0};
    for (size_t i = 0; i < m->n_options; i++)
        if (strcmp(m->options[i], "ro") != 0 && strcmp(m->options[i], "rbind") != 0)
            buf_printf(&options, "%s%s", options.len ? "," : "", m->options[i]);
    *out = (struct image_view){mem_strdup(m->type), mem_strdup(m->source), mem_strdup(buf_str(&options))};
    return true;
}

/* True if there is none, too. */
static bool remove_view(const struct cri *c, const char *maker, const char *key, struct error **err)
{
    Containerd__Services__Snapshots__V1__RemoveSnapshotRequest request =
        CONTAINERD__SERVICES__SNAPSHOTS__V1__REMOVE_SNAPSHOT_REQUEST__INIT;
    request.snapshotter = (char *)maker;
    request.key = (char *)key;
    cleanup_error struct error *failure = NULL;
    cleanup_answer void *answer =
        call_runtime(c, SNAPSHOTS "Remove", &request,
                     &containerd__services__snapshots__v1__remove_snapshot_response__descriptor,
                     c->timeout_ms, &failure);
    if (answer || failure->code == 404)
        return true;
    error_move(err, failure);
    failure = NULL;
    return false;
}

bool cri_remove_view(const struct cri *c, const char *key, struct error **err)
{
    cleanup_free char *maker = cri_snapshotter(c, err);
    return maker && remove_view(c, maker, key, err);
}

bool cri_view_image(const struct cri *c, const char *image, const char *key, struct image_view *out, struct error **err)
{
    cleanup_free char *chain = chain_of(c, image, err);
    cleanup_free char *maker = chain ? cri_snapshotter(c, err) : NULL;
    if (!maker || !remove_view(c, maker, key, err))
        return false;
    Containerd__Services__Snapshots__V1__ViewSnapshotRequest request =
        CONTAINERD__SERVICES__SNAPSHOTS__V1__VIEW_SNAPSHOT_REQUEST__INIT;
    Containerd__Services__Snapshots__V1__ViewSnapshotRequest__LabelsEntry keep =
        CONTAINERD__SERVICES__SNAPSHOTS__V1__VIEW_SNAPSHOT_REQUEST__LABELS_ENTRY__INIT;
    Containerd__Services__Snapshots__V1__ViewSnapshotRequest__LabelsEntry *labels[] = {&keep};
    keep.key = (char *)"containerd.io/gc.root"; /* else its garbage collection takes what nothing refers to */
    keep.value = (char *)"kubelet";
    request.snapshotter = maker;
    request.key = (char *)key;
    request.parent = chain;
    request.labels = labels;
    request.n_labels = 1;
    cleanup_answer Containerd__Services__Snapshots__V1__ViewSnapshotResponse *answer =
        call_runtime(c, SNAPSHOTS "View", &request,
                     &containerd__services__snapshots__v1__view_snapshot_response__descriptor,
                     c->timeout_ms, err);
    return answer && take_view(answer, out, err);
}
