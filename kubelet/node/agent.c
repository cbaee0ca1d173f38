/* Registers the Node and keeps it current, on one thread of its own: polls the runtime's readiness,
 * writes the CNI configuration for the podCIDRs, renews the Lease and reports the status. The Lease
 * is the heartbeat; the status is patched only when it differs or the report period is over. */
#include "common/linux/clock_jump.h"
#include "common/base/backoff.h"
#include "common/program/component.h"
#include "common/api/conditions.h"
#include "common/api/node_nat.h"
#include "common/api/quantity.h"
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/linux/wireguard_key.h"
#include "common/network/local_pods.h"
#include "common/pod/declared_features.h"
#include "kubelet/csi/csi.h"
#include "kubelet/node/kernel_check.h"
#include "kubelet/node/node.h"
#include "kubelet/node/progress.h"
#include "kubelet/pod/pod.h"
#include "kubelet/devices/plugins.h"
#include "kubelet/node/cni_watch.h"
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define LEASE_NAMESPACE "kube-node-lease"
#define IMAGES_MS       60000
#define CNI_MS          60000 /* somebody may have changed the folder, or the MTU */

struct node_agent {
    struct kubelet *k;
    struct node_config config;
    struct node_facts facts;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    bool woken, report_now;
    struct kube_object *node; /* the newest known; guarded by lock */
    bool node_is_from_watch;
    bool registered, runtime_answered;
    const char *stall; /* why the kubelet cannot work on pods, or NULL; guarded by lock */
    atomic_bool cni_changed;
    /* the thread's own */
    cJSON *lease;
    cJSON *images;
    int64_t images_at, lease_due, status_due, runtime_due, reported_at, cni_due;
    char *cni_cidrs; /* what was configured last */
    char *registration_failure; /* what was logged last */
    struct kernel_check kernel;
    struct progress progress;
    int lease_failures;
    bool started_told;
    int told_ready; /* what the last event said: -1 none, 0, 1 */
};

/* --- conditions --- */

static void add_condition(cJSON *array, const cJSON *old, const char *type, bool status, const char *reason,
                          const char *message, int64_t now)
{
    cJSON *c = cJSON_CreateObject();
    char text[TIME_TEXT_MAX];
    time_format(now, text);
    const cJSON *was = condition_find(old, type);
    const char *value = status ? "True" : "False";
    bool same = was && strcmp(json_str_or(was, "status", ""), value) == 0;
    json_set_str(c, "type", type);
    json_set_str(c, "status", value);
    json_set_str(c, "lastHeartbeatTime", text);
    json_set_str(c, "lastTransitionTime", same ? json_str_or(was, "lastTransitionTime", text) : text);
    json_set_str(c, "reason", reason);
    json_set_str(c, "message", message);
    cJSON_AddItemToArray(array, c);
}

cJSON *node_conditions(const cJSON *old, const struct node_pressure *p, const char *runtime_not_ready,
                       const char *network_not_ready, int64_t now)
{
    cJSON *a = cJSON_CreateArray();
    add_condition(a, old, "MemoryPressure", p->memory,
                  p->memory ? "KubeletHasInsufficientMemory" : "KubeletHasSufficientMemory",
                  p->memory ? "kubelet has insufficient memory available" : "kubelet has sufficient memory available", now);
    add_condition(a, old, "DiskPressure", p->disk, p->disk ? "KubeletHasDiskPressure" : "KubeletHasNoDiskPressure",
                  p->disk ? "kubelet has disk pressure" : "kubelet has no disk pressure", now);
    add_condition(a, old, "PIDPressure", p->pid, p->pid ? "KubeletHasInsufficientPID" : "KubeletHasSufficientPID",
                  p->pid ? "kubelet has insufficient PID available" : "kubelet has sufficient PID available", now);
    cleanup_buf struct buf why = {0};
    if (runtime_not_ready)
        buf_printf(&why, "container runtime is down: %s", runtime_not_ready);
    else if (network_not_ready)
        buf_printf(&why, "container runtime network not ready: %s", network_not_ready);
    add_condition(a, old, "Ready", !why.len, why.len ? "KubeletNotReady" : "KubeletReady",
                  why.len ? buf_str(&why) : "kubelet is posting ready status", now);
    return a;
}

/* --- events about the node --- */

static void status_event(struct node_agent *a, const char *reason)
{
    kubelet_event(a->k, NULL, NULL, "Normal", reason, "Node %s status is now: %s", a->k->node_name, reason);
}

static void tell_conditions(struct node_agent *a, const cJSON *old, const cJSON *conditions)
{
    static const char *const pressures[][3] = {
        {"MemoryPressure", "NodeHasInsufficientMemory", "NodeHasSufficientMemory"},
        {"DiskPressure", "NodeHasDiskPressure", "NodeHasNoDiskPressure"},
        {"PIDPressure", "NodeHasInsufficientPID", "NodeHasSufficientPID"},
    };
    for (size_t i = 0; i < ARRAY_LEN(pressures); i++) {
        const char *now = json_str_or(condition_find(conditions, pressures[i][0]), "status", "");
        const char *was = json_str_or(condition_find(old, pressures[i][0]), "status", "");
        if (strcmp(now, was) != 0)
            status_event(a, pressures[i][strcmp(now, "True") == 0 ? 1 : 2]);
    }
    int ready = strcmp(json_str_or(condition_find(conditions, "Ready"), "status", ""), "True") == 0;
    const char *was = json_str_or(condition_find(old, "Ready"), "status", "");
    int was_ready = strcmp(was, "True") == 0;
    if (ready != was_ready && ready != a->told_ready)
        status_event(a, ready ? "NodeReady" : "NodeNotReady");
    a->told_ready = ready;
}

/* --- images --- */

static int larger_first(const void *x, const void *y)
{
    const Runtime__V1__Image *a = *(Runtime__V1__Image *const *)x, *b = *(Runtime__V1__Image *const *)y;
    return a->size < b->size ? 1 : a->size > b->size ? -1 : strcmp(a->id, b->id);
}

static void refresh_images(struct node_agent *a)
{
    /* A call waits for a runtime that is down, and this thread also renews the Lease. */
    enum { NAMES_MAX = 5, TIMEOUT_MS = 5000 };
    Runtime__V1__ListImagesResponse *list = cri_list_images(&a->k->cri, TIMEOUT_MS, NULL);
    if (!list)
        return;
    array_sort(list->images, list->n_images, sizeof(*list->images), larger_first);
    cJSON *images = cJSON_CreateArray();
    for (size_t i = 0; i < list->n_images && (a->config.images_max < 0 || i < (size_t)a->config.images_max); i++) {
        const Runtime__V1__Image *m = list->images[i];
        cJSON *e = cJSON_CreateObject(), *names = json_ensure_array(e, "names");
        for (size_t n = 0; n < m->n_repo_digests && cJSON_GetArraySize(names) < NAMES_MAX; n++)
            cJSON_AddItemToArray(names, cJSON_CreateString(m->repo_digests[n]));
        for (size_t n = 0; n < m->n_repo_tags && cJSON_GetArraySize(names) < NAMES_MAX; n++)
            cJSON_AddItemToArray(names, cJSON_CreateString(m->repo_tags[n]));
        json_set_int(e, "sizeBytes", (int64_t)m->size);
        cJSON_AddItemToArray(images, e);
    }
    runtime__v1__list_images_response__free_unpacked(list, NULL);
    cJSON_Delete(a->images);
    a->images = images;
}

/* --- the runtime --- */

static bool replace(char **old, char *fresh)
{
    bool changed = !*old != !fresh || (fresh && strcmp(*old, fresh) != 0);
    free(*old);
    *old = fresh;
    return changed;
}

/* True when its readiness changed. */
static bool ask_runtime(struct node_agent *a)
{
    struct kubelet *k = a->k;
    cleanup_error struct error *failure = NULL;
    char *runtime = NULL, *network = NULL;
    bool strict_groups = false;
    cJSON *handlers = NULL;
    if (cri_status(&k->cri, &runtime, &network, &strict_groups, &handlers, &failure)) {
        atomic_store(&k->strict_groups, strict_groups);
        pthread_mutex_lock(&k->runtime_lock);
        cJSON_Delete(k->runtime_handlers);
        k->runtime_handlers = handlers;
        pthread_mutex_unlock(&k->runtime_lock);
    } else {
        runtime = mem_strdup(error_message(failure));
        network = NULL;
    }
    if (!network)
        network = mem_strdup(kernel_check_run(&a->kernel, a->config.cni_conf_dir, a->cni_cidrs && strchr(a->cni_cidrs, ':')));
    pthread_mutex_lock(&k->runtime_lock);
    bool network_came = k->network_not_ready && !network;
    bool changed = replace(&k->runtime_not_ready, runtime);
    changed |= replace(&k->network_not_ready, network);
    pthread_mutex_unlock(&k->runtime_lock);
    pthread_mutex_lock(&a->lock);
    a->runtime_answered = !failure;
    pthread_mutex_unlock(&a->lock);
    if (network_came && !runtime)
        pods_wake_all(k); /* those that waited for it */
    return changed;
}

/* Returns whether the verdict has changed. Only this thread writes k->runtime_not_ready. */
static bool check_progress(struct node_agent *a)
{
    const char *stall = progress_check(&a->progress, a->k, !a->k->runtime_not_ready, time_monotonic_ms());
    if (stall == a->stall)
        return false;
    if (stall)
        log_error("The node is not ready", "reason", stall);
    else if (!a->k->runtime_not_ready)
        log_info("The kubelet works on pods again");
    pthread_mutex_lock(&a->lock);
    a->stall = stall;
    pthread_mutex_unlock(&a->lock);
    return true;
}

/* --- registration --- */

static void set_addresses(struct node_agent *a, const cJSON *old, cJSON *status)
{
    enum reported_addresses reported = cloud_provider_addresses(&a->config.cloud, old);
    if (reported == ADDRESSES_NONE)
        return;
    cleanup_free char *ips = mem_strdup(reported == ADDRESSES_ALL ? a->k->node_ip : "");
    char *save = NULL;
    cJSON *list = json_ensure_array(status, "addresses");
    for (char *ip = strtok_r(ips, ",", &save); ip; ip = strtok_r(NULL, ",", &save)) {
        cJSON *e = cJSON_CreateObject();
        json_set_str(e, "type", "InternalIP");
        json_set_str(e, "address", ip);
        cJSON_AddItemToArray(list, e);
    }
    cJSON *e = cJSON_CreateObject();
    json_set_str(e, "type", "Hostname");
    json_set_str(e, "address", a->k->node_name);
    cJSON_AddItemToArray(list, e);
}

/* The node is not ready, whatever else holds. */
static void set_not_ready(cJSON *conditions, const cJSON *old, const char *message)
{
    char now[TIME_TEXT_MAX];
    time_format(time_now_seconds(), now);
    cJSON *ready = (cJSON *)condition_find(conditions, "Ready");
    const cJSON *was = condition_find(old, "Ready");
    bool same = strcmp(json_str_or(was, "status", ""), "False") == 0;
    json_set_str(ready, "status", "False");
    json_set_str(ready, "lastTransitionTime", same ? json_str_or(was, "lastTransitionTime", now) : now);
    json_set_str(ready, "reason", "KubeletNotReady");
    json_set_str(ready, "message", message);
}

static cJSON *status_now(struct node_agent *a, const cJSON *old)
{
    struct kubelet *k = a->k;
    cJSON *status = cJSON_CreateObject();
    node_set_facts(status, &a->facts, &a->config);
    if (k->device_plugins)
        device_plugins_report(k->device_plugins, status);
    node_set_extended_resources(status, old);
    k->allocatable_memory = quantity_text_value(json_str(status, "allocatable.memory"));
    set_addresses(a, old, status);
    json_set_int(status, "daemonEndpoints.kubeletEndpoint.Port", a->config.port);
    json_set_bool(status, "features.supplementalGroupsPolicy", atomic_load(&k->strict_groups));
    /* Not compared by worth_reporting(), because an older apiserver drops the field. */
    cJSON *declared = declared_features_json(declared_features_enabled());
    if (declared || json_get(old, "declaredFeatures"))
        json_set(status, "declaredFeatures", declared ? declared : cJSON_CreateNull());
    if (a->images)
        json_set(status, "images", json_dup(a->images));
    unsigned under = atomic_load(&k->pressure);
    struct node_pressure pressure = {under & PRESSURE_MEMORY, under & PRESSURE_DISK, under & PRESSURE_PID};
    pthread_mutex_lock(&k->runtime_lock);
    if (k->runtime_handlers)
        json_set(status, "runtimeHandlers", json_dup(k->runtime_handlers));
    else if (json_get(old, "runtimeHandlers"))
        json_set(status, "runtimeHandlers", cJSON_CreateNull());
    json_set(status, "conditions",
             node_conditions(json_get(old, "conditions"), &pressure, k->runtime_not_ready, k->network_not_ready,
                             time_now_seconds()));
    const char *why_not = atomic_load(&k->shutting_down) ? "node is shutting down" : a->stall;
    if (why_not)
        set_not_ready(json_get(status, "conditions"), json_get(old, "conditions"), why_not);
    pthread_mutex_unlock(&k->runtime_lock);
    cJSON *volumes = volumes_in_use(&k->volumes, json_get(old, "volumesInUse"));
    if (cJSON_GetArraySize(volumes) || cJSON_GetArraySize(json_get(old, "volumesInUse")))
        json_set(status, "volumesInUse", volumes);
    else
        cJSON_Delete(volumes);
    return status;
}

static void set_labels(struct node_agent *a, cJSON *node)
{
    cJSON *labels = json_ensure_object(node, "metadata.labels");
    cleanup_json cJSON *status = cJSON_CreateObject();
    node_set_facts(status, &a->facts, &a->config);
    const char *arch = json_str_or(status, "nodeInfo.architecture", "amd64");
    json_map_set_str(labels, "beta.kubernetes.io/arch", arch);
    json_map_set_str(labels, "beta.kubernetes.io/os", "linux");
    json_map_set_str(labels, "kubernetes.io/arch", arch);
    json_map_set_str(labels, "kubernetes.io/hostname", a->k->node_name);
    json_map_set_str(labels, "kubernetes.io/os", "linux");
    if (a->config.offline_restart)
        json_map_set_str(labels, OFFLINE_RESTART_KEY, "true");
    cleanup_free char *more = mem_strdup(a->config.labels ? a->config.labels : "");
    char *save = NULL;
    for (char *e = strtok_r(more, ",", &save); e; e = strtok_r(NULL, ",", &save)) {
        char *eq = strchr(e, '=');
        if (eq)
            *eq = '\0';
        json_map_set_str(labels, e, eq ? eq + 1 : "");
    }
}

/* In a patch, null removes what an earlier configuration has set. */
static void set_nat_annotations(const struct node_config *config, cJSON *node, bool is_patch)
{
    const char *const keys[] = {BEHIND_NAT_ANNOTATION, PUBLIC_ADDRESS_ANNOTATION};
    const char *const values[] = {config->behind_nat ? "true" : NULL, config->public_address};
    cJSON *annotations = json_ensure_object(node, "metadata.annotations");
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        if (values[i] && *values[i])
            json_map_set_str(annotations, keys[i], values[i]);
        else if (is_patch)
            json_map_set(annotations, keys[i], cJSON_CreateNull());
    }
}

static unsigned long long version_of(const struct kube_object *o)
{
    return strtoull(o->resource_version, NULL, 10);
}

/* The watch may have brought a later version while the answer was on its way, and will not repeat it. */
static void take_node(struct node_agent *a, cJSON *json)
{
    struct kube_object *o = kube_object_new(json);
    pthread_mutex_lock(&a->lock);
    if (a->node_is_from_watch && version_of(a->node) > version_of(o)) {
        kube_object_unref(o);
    } else {
        kube_object_unref(a->node);
        a->node = o;
        a->node_is_from_watch = false;
    }
    a->registered = true;
    pthread_mutex_unlock(&a->lock);
}

static void add_taint(cJSON *node, const char *key, const char *value, const char *effect)
{
    cJSON *taint = cJSON_CreateObject();
    json_set_str(taint, "key", key);
    if (*value)
        json_set_str(taint, "value", value);
    json_set_str(taint, "effect", effect);
    cJSON_AddItemToArray(json_ensure_array(node, "spec.taints"), taint);
}

static void add_own_taints(struct node_agent *a, cJSON *node)
{
    cleanup_free char *list = mem_strdup(a->config.taints ? a->config.taints : "");
    char *save = NULL;
    for (char *t = strtok_r(list, ",", &save); t; t = strtok_r(NULL, ",", &save)) {
        char *effect = strrchr(t, ':'), *value = strchr(t, '=');
        if (effect)
            *effect++ = '\0';
        if (value)
            *value++ = '\0';
        add_taint(node, t, value ? value : "", effect ? effect : "NoSchedule");
    }
}

/* The Node that somebody else made. */
static bool find_node(struct node_agent *a, struct error **err)
{
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, a->k->node_name, NULL);
    cleanup_json cJSON *patch = cJSON_CreateObject();
    cloud_provider_annotate(&a->config.cloud, patch, true);
    cJSON *answer = a->config.cloud.is_external
                        ? a->k->api.request(a->k->api.userdata, "PATCH", path, "application/merge-patch+json", patch, err)
                        : a->k->api.request(a->k->api.userdata, "GET", path, NULL, NULL, err);
    if (answer)
        take_node(a, answer);
    return answer != NULL;
}

static bool register_node(struct node_agent *a, struct error **err)
{
    struct kubelet *k = a->k;
    if (!a->config.register_node)
        return find_node(a, err);
    cleanup_json cJSON *node = cJSON_CreateObject();
    json_set_str(node, "apiVersion", "v1");
    json_set_str(node, "kind", "Node");
    json_set_str(node, "metadata.name", k->node_name);
    set_labels(a, node);
    set_nat_annotations(&a->config, node, false);
    cloud_provider_annotate(&a->config.cloud, node, false);
    json_map_set_str(json_ensure_object(node, "metadata.annotations"),
                     "volumes.kubernetes.io/controller-managed-attach-detach", "true");
    /* Nothing is scheduled here before the node life cycle controller has seen it ready. */
    add_taint(node, "node.kubernetes.io/not-ready", "", "NoSchedule");
    add_own_taints(a, node);
    if (a->config.cloud.is_external)
        add_taint(node, CLOUD_UNINITIALIZED_TAINT, "true", "NoSchedule");
    if (a->config.provider_id && *a->config.provider_id)
        json_set_str(node, "spec.providerID", a->config.provider_id);
    cleanup_json cJSON *status = status_now(a, NULL);
    json_set(node, "status", json_dup(status));

    cleanup_error struct error *failure = NULL;
    cleanup_json cJSON *answer = k->api.request(k->api.userdata, "POST", "/api/v1/nodes", NULL, node, &failure);
    if (answer) {
        log_info("Registered node", "node", k->node_name);
        tell_conditions(a, NULL, json_get(status, "conditions"));
        take_node(a, answer);
        answer = NULL;
        a->reported_at = time_monotonic_ms();
        return true;
    }
    if (!kube_error_is(failure, "AlreadyExists")) {
        error_move(err, failure);
        failure = NULL;
        return false;
    }
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, k->node_name, NULL);
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_map_set(json_ensure_object(patch, "metadata.labels"), OFFLINE_RESTART_KEY, cJSON_CreateNull());
    set_labels(a, patch);
    set_nat_annotations(&a->config, patch, true);
    cloud_provider_annotate(&a->config.cloud, patch, true);
    json_map_set_str(json_ensure_object(patch, "metadata.annotations"),
                     "volumes.kubernetes.io/controller-managed-attach-detach", "true");
    answer = k->api.request(k->api.userdata, "PATCH", path, "application/merge-patch+json", patch, err);
    if (!answer)
        return false;
    take_node(a, answer);
    answer = NULL;
    return true;
}

/* --- status --- */

/* Ready as the API has it, no more to say: heartbeats alone are the Lease's business. */
static bool worth_reporting(const cJSON *old, const cJSON *status)
{
    static const char *const plain[] = {"nodeInfo", "images", "addresses", "daemonEndpoints",
                                        "volumesInUse", "features", "runtimeHandlers"};
    for (size_t i = 0; i < ARRAY_LEN(plain); i++)
        if (json_get(status, plain[i]) && !json_equal(json_get(old, plain[i]), json_get(status, plain[i])))
            return true;
    static const char *const shared[] = {"capacity", "allocatable"}; /* with extended resources */
    const cJSON *c;
    for (size_t i = 0; i < ARRAY_LEN(shared); i++)
        cJSON_ArrayForEach (c, json_get(status, shared[i]))
            if (!json_equal(json_get(json_get(old, shared[i]), c->string), c))
                return true;
    cJSON_ArrayForEach(c, json_get(status, "conditions"))
    {
        const cJSON *was = condition_find(json_get(old, "conditions"), json_str_or(c, "type", ""));
        static const char *const fields[] = {"status", "reason", "message"};
        for (size_t i = 0; i < ARRAY_LEN(fields); i++)
            if (strcmp(json_str_or(was, fields[i], "?"), json_str_or(c, fields[i], "")) != 0)
                return true;
    }
    return false;
}

static bool report_status(struct node_agent *a, struct error **err)
{
    struct kubelet *k = a->k;
    int64_t now = time_monotonic_ms();
    if (now >= a->images_at && a->runtime_answered) {
        refresh_images(a);
        a->images_at = now + IMAGES_MS;
    }
    pthread_mutex_lock(&a->lock);
    cleanup_object struct kube_object *node = kube_object_ref(a->node);
    pthread_mutex_unlock(&a->lock);
    const cJSON *old = json_get(node->json, "status");
    cleanup_json cJSON *status = status_now(a, old);
    if (!worth_reporting(old, status) && a->reported_at && now - a->reported_at < a->config.status_report_ms)
        return true;
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set(patch, "status", json_dup(status));
    const cJSON *fact;
    cJSON_ArrayForEach (fact, json_get(old, "nodeInfo")) /* one that no longer holds, such as swap space */
        if (!json_get(json_get(status, "nodeInfo"), fact->string))
            json_map_set(json_path(patch, "status.nodeInfo"), fact->string, cJSON_CreateNull());
    /* Addresses are merged by their type, and a node may have two of one type: the list is replaced as a whole. */
    cJSON *directive = cJSON_CreateObject();
    json_map_set_str(directive, "$patch", "replace");
    json_array_insert(json_path(patch, "status.addresses"), 0, directive);
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, k->node_name, "status");
    cleanup_json cJSON *answer =
        k->api.request(k->api.userdata, "PATCH", path, "application/strategic-merge-patch+json", patch, err);
    if (!answer)
        return false;
    a->reported_at = now;
    tell_conditions(a, json_get(old, "conditions"), json_get(status, "conditions"));
    take_node(a, answer);
    answer = NULL;
    return true;
}

/* --- lease --- */

static void set_renewed(struct node_agent *a, cJSON *lease)
{
    char now[TIME_TEXT_MAX];
    json_set_str(lease, "spec.holderIdentity", a->k->node_name);
    json_set_int(lease, "spec.leaseDurationSeconds", a->config.lease_seconds);
    json_set_str(lease, "spec.renewTime", time_format_micro(time_now_micros(), now));
}

static bool renew_lease(struct node_agent *a, struct error **err)
{
    struct kubelet *k = a->k;
    cleanup_free char *path = kube_path_new("coordination.k8s.io/v1", "leases", LEASE_NAMESPACE, k->node_name, NULL);
    cleanup_error struct error *failure = NULL;
    if (a->lease) {
        set_renewed(a, a->lease);
        cJSON *answer = k->api.request(k->api.userdata, "PUT", path, NULL, a->lease, &failure);
        if (answer) {
            cJSON_Delete(a->lease);
            a->lease = answer;
            return true;
        }
        if (failure->code != 404 && failure->code != 409) {
            error_move(err, failure);
            failure = NULL;
            return false;
        }
        cJSON_Delete(a->lease);
        a->lease = NULL;
        error_free(failure);
        failure = NULL;
    }
    cJSON *known = k->api.request(k->api.userdata, "GET", path, NULL, NULL, &failure);
    if (known) {
        a->lease = known;
        set_renewed(a, known);
        cJSON *answer = k->api.request(k->api.userdata, "PUT", path, NULL, known, err);
        if (!answer)
            return false;
        cJSON_Delete(a->lease);
        a->lease = answer;
        return true;
    }
    if (failure->code != 404) {
        error_move(err, failure);
        failure = NULL;
        return false;
    }
    cleanup_json cJSON *fresh = cJSON_CreateObject();
    json_set_str(fresh, "apiVersion", "coordination.k8s.io/v1");
    json_set_str(fresh, "kind", "Lease");
    json_set_str(fresh, "metadata.name", k->node_name);
    json_set_str(fresh, "metadata.namespace", LEASE_NAMESPACE);
    pthread_mutex_lock(&a->lock);
    cleanup_object struct kube_object *node = kube_object_ref(a->node);
    pthread_mutex_unlock(&a->lock);
    if (node) {
        cJSON *owner = cJSON_CreateObject();
        json_set_str(owner, "apiVersion", "v1");
        json_set_str(owner, "kind", "Node");
        json_set_str(owner, "name", k->node_name);
        json_set_str(owner, "uid", node->uid);
        cJSON_AddItemToArray(json_ensure_array(fresh, "metadata.ownerReferences"), owner);
    }
    set_renewed(a, fresh);
    cleanup_free char *collection = kube_path_new("coordination.k8s.io/v1", "leases", LEASE_NAMESPACE, NULL, NULL);
    a->lease = k->api.request(k->api.userdata, "POST", collection, NULL, fresh, err);
    return a->lease != NULL;
}

/* --- podCIDR --- */

/* The runtime is about to see the new configuration. */
static void expect_network(void *agent)
{
    struct node_agent *a = agent;
    atomic_store(&a->cni_changed, true);
    node_agent_wake(a);
}

static void watch_other_cni(void *agent)
{
    struct node_agent *a = agent;
    cni_watch_until_ready(a->k, expect_network, a);
}

/* "10.244.1.0/24,fd00:10:244:1::/64"; "" when there is none (yet). The caller frees. */
static void follow_pod_cidr(struct node_agent *a)
{
    pthread_mutex_lock(&a->lock);
    cleanup_free char *cidr = a->node ? cni_ranges_of_node(a->node->json) : NULL;
    pthread_mutex_unlock(&a->lock);
    int64_t now = time_monotonic_ms();
    if (!cidr || !*cidr || !a->config.cni_conf_dir || !*a->config.cni_conf_dir)
        return;
    if (a->cni_cidrs && strcmp(a->cni_cidrs, cidr) == 0 && now < a->cni_due)
        return;
    bool changed = false;
    cleanup_error struct error *failure = NULL;
    if (!cni_configure(a->config.cni_conf_dir, a->config.cni_bin_dir, cidr, a->k->node_ip, &changed, &failure)) {
        log_error("Could not write the CNI configuration", "err", error_message(failure));
        return;
    }
    if (changed) {
        log_info("Wrote the CNI configuration", "podCIDR", cidr);
        expect_network(a);
    }
    free(a->cni_cidrs);
    a->cni_cidrs = mem_strdup(cidr);
    a->cni_due = now + CNI_MS;
}

/* Keeps the Node's annotation equal to the key that kube-proxy has put on the interface. */
static void publish_wireguard_key(struct node_agent *a)
{
    cleanup_buf struct buf alias = {0};
    buf_read_file(&alias, "/sys/class/net/" WIREGUARD_DEVICE "/ifalias", NULL);
    cleanup_free char *key = mem_strndup(buf_str(&alias), strcspn(buf_str(&alias), "\n"));
    pthread_mutex_lock(&a->lock);
    cleanup_object struct kube_object *node = kube_object_ref(a->node);
    pthread_mutex_unlock(&a->lock);
    const char *published = json_map_str(json_path(node->json, "metadata.annotations"), WIREGUARD_KEY_ANNOTATION);
    if (strcmp(published ? published : "", key) == 0)
        return;
    cleanup_json cJSON *patch = cJSON_CreateObject();
    cJSON_AddItemToObject(json_ensure_object(patch, "metadata.annotations"), WIREGUARD_KEY_ANNOTATION,
                          *key ? cJSON_CreateString(key) : cJSON_CreateNull());
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, a->k->node_name, NULL);
    cleanup_error struct error *failure = NULL;
    cJSON *answer = a->k->api.request(a->k->api.userdata, "PATCH", path, "application/merge-patch+json", patch, &failure);
    if (!answer) {
        log_error("Could not publish the WireGuard public key", "err", error_message(failure));
        return;
    }
    take_node(a, answer);
    a->cni_due = 0; /* the pods' MTU depends on the tunnel */
}

/* --- the thread --- */

static void wait_for(struct node_agent *a, int64_t until)
{
    pthread_mutex_lock(&a->lock);
    while (!a->woken && thread_cond_wait_until(&a->wake, &a->lock, until))
        ;
    a->woken = false;
    pthread_mutex_unlock(&a->lock);
}

static void collect_volumes(void *arg)
{
    struct kubelet *k = arg;
    volumes_collect(&k->volumes);
}

static void *agent_main(void *arg)
{
    struct node_agent *a = arg;
    struct kubelet *k = a->k;
    enum { RUNTIME_SOON_MS = 2, RUNTIME_PENDING_MS = 250 };
    int64_t retry = 200, runtime_pause = RUNTIME_PENDING_MS;
    struct clock_watch clock = {0};
    for (;;) {
        if (clock_has_jumped(&clock))
            pods_wake_all(k); /* their tokens and deadlines go by the wall clock */
        int64_t now = time_monotonic_ms(), next = now + 10000;
        pthread_mutex_lock(&a->lock);
        bool registered = a->registered;
        if (a->report_now)
            a->status_due = 0;
        a->report_now = false;
        pthread_mutex_unlock(&a->lock);
        if (atomic_exchange(&a->cni_changed, false)) {
            a->runtime_due = 0;
            runtime_pause = RUNTIME_SOON_MS;
        }
        if (now >= a->runtime_due) {
            if (ask_runtime(a))
                a->status_due = 0;
            if (check_progress(a))
                a->status_due = 0;
            pthread_mutex_lock(&k->runtime_lock);
            bool pending = k->network_not_ready || k->runtime_not_ready;
            pthread_mutex_unlock(&k->runtime_lock);
            a->runtime_due = pending ? now + runtime_pause : time_next_tick_ms(5000); /* while it comes up, pods wait for it */
            runtime_pause = backoff_double(runtime_pause, RUNTIME_PENDING_MS);
        }
        cleanup_error struct error *failure = NULL;
        if (!registered) {
            if (!a->started_told)
                kubelet_event(k, NULL, NULL, "Normal", "Starting", "Starting kubelet.");
            a->started_told = true;
            if (register_node(a, &failure)) {
                retry = 200;
                a->lease_due = a->status_due = 0;
                registered = true;
            } else {
                if (replace(&a->registration_failure, mem_strdup(error_message(failure))))
                    log_warn("Unable to register node with API server", "node", k->node_name, "err",
                             error_message(failure));
                next = now + retry;
                retry = backoff_double(retry, 5000);
            }
        }
        if (registered) {
            publish_wireguard_key(a);
            follow_pod_cidr(a);
            cleanup_error struct error *lease_failure = NULL, *status_failure = NULL;
            if (now >= a->lease_due) {
                bool ok = renew_lease(a, &lease_failure);
                a->lease_failures = ok ? 0 : a->lease_failures + 1;
                a->lease_due = ok ? time_next_tick_ms(a->config.lease_seconds * 1000 / 4)
                                  : now + backoff_delay(200, 5000, a->lease_failures);
                if (!ok)
                    log_debug(1, "Could not renew the lease", "err", error_message(lease_failure));
            }
            if (now >= a->status_due) {
                bool ok = report_status(a, &status_failure);
                pool_run(k->pool, collect_volumes, k);
                a->status_due = ok ? time_next_tick_ms(a->config.status_update_ms) : now + 1000;
                if (!ok)
                    log_debug(1, "Could not report the node's status", "err", error_message(status_failure));
            }
            next = MIN(next, MIN(a->lease_due, a->status_due));
        }
        wait_for(a, MIN(next, a->runtime_due));
    }
    return NULL;
}

struct node_agent *node_agent_start(struct kubelet *k, const struct node_config *c, const struct node_facts *f)
{
    struct node_agent *a = mem_alloc(sizeof(*a));
    a->k = k;
    a->config = *c;
    a->facts = *f;
    a->told_ready = -1;
    pthread_mutex_init(&a->lock, NULL);
    thread_cond_init(&a->wake);
    ask_runtime(a); /* the first pods already depend on its features */
    if (!c->cni_conf_dir || !*c->cni_conf_dir)
        pool_run(k->pool, watch_other_cni, a);
    pthread_attr_t thread_attr;
    pthread_attr_init(&thread_attr);
    pthread_attr_setstacksize(&thread_attr, 512 * 1024);
    pthread_create(&a->thread, &thread_attr, agent_main, a);
    pthread_attr_destroy(&thread_attr);
    return a;
}

void node_agent_wake(struct node_agent *a)
{
    pthread_mutex_lock(&a->lock);
    a->woken = true;
    pthread_cond_signal(&a->wake);
    pthread_mutex_unlock(&a->lock);
}

void node_agent_report(struct node_agent *a)
{
    if (!a)
        return;
    pthread_mutex_lock(&a->lock);
    a->report_now = true;
    pthread_mutex_unlock(&a->lock);
    node_agent_wake(a);
}

void node_agent_changed(void *agent, enum informer_event event, const struct kube_object *old,
                        const struct kube_object *new_object)
{
    struct node_agent *a = agent;
    pthread_mutex_lock(&a->lock);
    bool wake = false;
    bool volumes = old && new_object &&
                   (!json_equal_at(old->json, new_object->json, "status.volumesAttached") ||
                    !json_equal_at(old->json, new_object->json, "status.volumesInUse"));
    /* A node that somebody deletes stays away until its kubelet starts again, as in Kubernetes. */
    if (event == INFORMER_DELETED)
        log_error("This node's object was deleted from the API: it gets no pods until the kubelet is started again",
                  "node", a->k->node_name);
    /* What the agent itself has written may be newer than the event; unless the API's store was restored from a backup. */
    if (event != INFORMER_DELETED &&
        (!a->node || version_of(new_object) >= version_of(a->node) || kube_object_went_back(old, new_object))) {
        wake = !a->node || !json_equal_at(a->node->json, new_object->json, "spec.podCIDRs");
        kube_object_unref(a->node);
        a->node = kube_object_ref((struct kube_object *)new_object);
        a->node_is_from_watch = true;
    }
    pthread_mutex_unlock(&a->lock);
    if (wake)
        node_agent_wake(a);
    if (volumes)
        pods_retry_all(a->k); /* some may wait for just that */
}

struct kube_object *node_agent_object(struct node_agent *a)
{
    pthread_mutex_lock(&a->lock);
    struct kube_object *node = a->node ? kube_object_ref(a->node) : NULL;
    pthread_mutex_unlock(&a->lock);
    return node;
}

bool node_agent_ready(struct node_agent *a, char **why_not)
{
    pthread_mutex_lock(&a->lock);
    const char *why = !a->runtime_answered ? "the container runtime does not answer"
                      : !a->registered     ? "the node is not registered"
                                           : a->stall;
    pthread_mutex_unlock(&a->lock);
    if (why)
        *why_not = mem_strdup(why);
    return !why;
}

bool node_agent_healthy(struct node_agent *a, struct error **why)
{
    pthread_mutex_lock(&a->lock);
    const char *stall = a->stall;
    pthread_mutex_unlock(&a->lock);
    if (stall)
        error_setf(why, "%s", stall);
    return !stall;
}
