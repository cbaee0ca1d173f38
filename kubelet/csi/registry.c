/* Registers the plug-ins whose sockets appear in plugins_registry, and publishes the CSI drivers in
 * the CSINode and the Node's topology labels; DRA and device plugins are passed on. One thread
 * watches the directory. Drivers are reference-counted, as one may leave while it is being called. */
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/backoff.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/program/features.h"
#include "kubelet/csi/csi.h"
#include "kubelet/csi/csi.pb-c.h"
#include "kubelet/csi/registration.pb-c.h"
#include "kubelet/files/atomic.h"
#include "common/cri-client/rpc_message.h"
#include "kubelet/dra/drivers.h"
#include "kubelet/devices/plugins.h"
#include "kubelet/files/plugin_sockets.h"
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <unistd.h>

struct csi {
    struct csi_options o;
    char *registry; /* the folder */
    pthread_t thread;
    int stop, wake; /* eventfds */
    bool started;
    pthread_mutex_t lock;
    struct csi_driver **drivers; /* guarded by lock */
    size_t count;
    bool node_due; /* the CSINode must be written; the thread's own */
};

const struct csi_options *csi_config(const struct csi *c)
{
    return &c->o;
}

void csi_in_use_changed(struct csi *c)
{
    if (c->o.in_use_changed)
        c->o.in_use_changed(c->o.userdata);
}

ProtobufCMessage *csi_call(struct rpc_client *client, const char *method,
                           const ProtobufCMessage *request,
                           const ProtobufCMessageDescriptor *answer_type, struct error **err)
{
    /* Two minutes as in Kubernetes; less for calls that change no volume. */
    enum { TIMEOUT_MS = 120000, SHORT_MS = 10000 };
    bool mounts = strstr(method, "Volume") && !strstr(method, "VolumeStats");
    return rpc_message_call(client, method, request, answer_type, mounts ? TIMEOUT_MS : SHORT_MS, err);
}

/* --- drivers --- */

static void driver_free(struct csi_driver *d)
{
    rpc_client_free(d->client);
    cJSON_Delete(d->topology);
    free(d->name);
    free(d->endpoint);
    free(d->socket);
    free(d->node_id);
    free(d);
}

static void put_locked(struct csi_driver *d)
{
    if (--d->refs == 0)
        driver_free(d);
}

struct csi_driver *csi_driver_get(struct csi *c, const char *name, struct error **err)
{
    struct csi_driver *found = NULL;
    pthread_mutex_lock(&c->lock);
    for (size_t i = 0; i < c->count && !found; i++)
        if (strcmp(c->drivers[i]->name, name) == 0)
            found = c->drivers[i];
    if (found)
        found->refs++;
    pthread_mutex_unlock(&c->lock);
    if (!found)
        error_setf(err, "driver name %s not found in the list of registered CSI drivers", name);
    return found;
}

void csi_driver_put(struct csi *c, struct csi_driver *d)
{
    if (!d)
        return;
    pthread_mutex_lock(&c->lock);
    put_locked(d);
    pthread_mutex_unlock(&c->lock);
}

static Csi__V1__NodeGetInfoResponse *get_node_info(struct csi_driver *d, struct error **err)
{
    Csi__V1__NodeGetInfoRequest request = CSI__V1__NODE_GET_INFO_REQUEST__INIT;
    d->asked_ms = time_monotonic_ms();
    return (void *)csi_call(d->client, "/csi.v1.Node/NodeGetInfo", &request.base,
                            &csi__v1__node_get_info_response__descriptor, err);
}

static void refresh_volume_limit(struct csi *c, struct csi_driver *d)
{
    cleanup_error struct error *failure = NULL;
    cleanup_message Csi__V1__NodeGetInfoResponse *info = get_node_info(d, &failure);
    if (!info) {
        log_warn("Could not ask a CSI driver for its volume limit", "driver", d->name, "err", error_message(failure));
        return;
    }
    c->node_due |= d->max_volumes != info->max_volumes_per_node;
    d->max_volumes = info->max_volumes_per_node;
}

/* For nodeAllocatableUpdatePeriodSeconds. Returns the time until the next driver is due, at most
 * longest_ms. Runs on the registry's thread, which alone changes the list. */
static int refresh_volume_limits(struct csi *c, int longest_ms)
{
    int64_t next_ms = longest_ms;
    for (size_t i = 0; i < c->count && feature_enabled(FEATURE_MutableCSINodeAllocatableCount); i++) {
        struct csi_driver *d = c->drivers[i];
        if (atomic_exchange(&d->is_limit_outdated, false))
            refresh_volume_limit(c, d);
        cleanup_object struct kube_object *about = NULL;
        csi_about_driver(c, d->name, longest_ms, &about, NULL);
        int64_t seconds = about ? json_int(about->json, "spec.nodeAllocatableUpdatePeriodSeconds", 0) : 0;
        if (seconds <= 0 || seconds > INT32_MAX)
            continue;
        if (time_monotonic_ms() >= d->asked_ms + seconds * 1000)
            refresh_volume_limit(c, d);
        int64_t left_ms = d->asked_ms + seconds * 1000 - time_monotonic_ms();
        next_ms = left_ms < next_ms ? left_ms : next_ms;
    }
    return next_ms > 0 ? (int)next_ms : 0;
}

void csi_refresh_limit(struct csi *c, const char *name)
{
    struct csi_driver *d = csi_driver_get(c, name, NULL);
    if (!d)
        return;
    d->is_limit_outdated = true;
    csi_driver_put(c, d);
    eventfd_write(c->wake, 1);
}

/* Asks a driver what it can do. */
static bool query_driver_info(struct csi_driver *d, struct error **err)
{
    cleanup_message Csi__V1__NodeGetInfoResponse *i = get_node_info(d, err);
    if (!i)
        return false;
    d->node_id = mem_strdup(i->node_id);
    d->max_volumes = i->max_volumes_per_node;
    d->topology = cJSON_CreateObject();
    for (size_t n = 0; i->accessible_topology && n < i->accessible_topology->n_segments; n++)
        json_map_set_str(d->topology, i->accessible_topology->segments[n]->key,
                         i->accessible_topology->segments[n]->value);
    Csi__V1__NodeGetCapabilitiesRequest ask = CSI__V1__NODE_GET_CAPABILITIES_REQUEST__INIT;
    cleanup_message Csi__V1__NodeGetCapabilitiesResponse *a =
        (void *)csi_call(d->client, "/csi.v1.Node/NodeGetCapabilities", &ask.base,
                         &csi__v1__node_get_capabilities_response__descriptor, err);
    for (size_t n = 0; a && n < a->n_capabilities; n++) {
        if (a->capabilities[n]->type_case != CSI__V1__NODE_SERVICE_CAPABILITY__TYPE_RPC)
            continue;
        int type = a->capabilities[n]->rpc->type;
        d->stages |= type == CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__STAGE_UNSTAGE_VOLUME;
        d->expands |= type == CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__EXPAND_VOLUME;
        d->stats |= type == CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__GET_VOLUME_STATS;
        d->conditions |= type == CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__VOLUME_CONDITION;
        d->mount_group |= type == CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__VOLUME_MOUNT_GROUP;
        d->counts_writers |= type == CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__SINGLE_NODE_MULTI_WRITER;
    }
    return a != NULL;
}

/* --- the CSINode --- */

static cJSON *drivers_json(struct csi *c)
{
    cJSON *list = cJSON_CreateArray();
    pthread_mutex_lock(&c->lock);
    for (size_t i = 0; i < c->count; i++) {
        const struct csi_driver *d = c->drivers[i];
        cJSON *e = cJSON_CreateObject(), *keys = NULL;
        const cJSON *t;
        json_set_str(e, "name", d->name);
        json_set_str(e, "nodeID", d->node_id);
        cJSON_ArrayForEach(t, d->topology)
        {
            keys = json_ensure_array(e, "topologyKeys");
            int at = 0; /* sorted, because the driver's map has no order */
            for (const cJSON *key = keys->child; key && strcmp(key->valuestring, t->string) < 0; key = key->next)
                at++;
            json_array_insert(keys, at, cJSON_CreateString(t->string));
        }
        if (!keys)
            json_set(e, "topologyKeys", cJSON_CreateNull()); /* as the API returns it */
        if (d->max_volumes > 0)
            json_set_int(e, "allocatable.count", d->max_volumes);
        cJSON_AddItemToArray(list, e);
    }
    pthread_mutex_unlock(&c->lock);
    return list;
}

/* Labels by which volumes are placed, and the drivers' names of this node. */
static bool write_labels(struct csi *c, struct error **err)
{
    cleanup_json cJSON *patch = cJSON_CreateObject(), *ids = cJSON_CreateObject();
    cJSON *labels = json_ensure_object(patch, "metadata.labels");
    pthread_mutex_lock(&c->lock);
    for (size_t i = 0; i < c->count; i++) {
        const cJSON *t;
        cJSON_ArrayForEach(t, c->drivers[i]->topology)
        {
            json_map_set_str(labels, t->string, t->valuestring);
        }
        json_map_set_str(ids, c->drivers[i]->name, c->drivers[i]->node_id);
    }
    pthread_mutex_unlock(&c->lock);
    cleanup_free char *text = json_text(ids);
    json_map_set(json_ensure_object(patch, "metadata.annotations"),
                 "csi.volume.kubernetes.io/nodeid",
                 cJSON_GetArraySize(ids) ? cJSON_CreateString(text) : cJSON_CreateNull());
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, c->o.node_name, NULL);
    cleanup_json cJSON *answer = c->o.api->request(c->o.api->userdata, "PATCH", path,
                                                   "application/merge-patch+json", patch, err);
    return answer != NULL;
}

/* A driver's node ID and topology keys are immutable in the CSINode, so a driver that has changed
 * them must leave it first. Returns whether any was removed from `drivers`. */
static bool remove_changed_drivers(cJSON *drivers, const cJSON *published)
{
    bool any = false;
    const cJSON *old;
    cJSON_ArrayForEach (old, published)
        for (cJSON *d = drivers->child; d; d = d->next)
            if (json_equal_at(old, d, "name") &&
                !(json_equal_at(old, d, "nodeID") && json_equal_at(old, d, "topologyKeys"))) {
                cJSON_Delete(cJSON_DetachItemViaPointer(drivers, d));
                any = true;
                break;
            }
    return any;
}

static bool write_csinode(struct csi *c, struct error **err)
{
    const struct kubelet_api *api = c->o.api;
    cleanup_free char *path =
        kube_path_new("storage.k8s.io/v1", "csinodes", NULL, c->o.node_name, NULL);
    cleanup_error struct error *failure = NULL;
    cleanup_json cJSON *known = api->request(api->userdata, "GET", path, NULL, NULL, &failure),
                       *answer = NULL;
    cJSON *drivers = drivers_json(c);
    if (known && json_equal(json_path(known, "spec.drivers"), drivers)) {
        cJSON_Delete(drivers);
        return write_labels(c, err);
    }
    if (known) {
        bool is_first_step = remove_changed_drivers(drivers, json_path(known, "spec.drivers"));
        json_set(known, "spec.drivers", drivers);
        answer = api->request(api->userdata, "PUT", path, NULL, known, err);
        return answer && !is_first_step && write_labels(c, err);
    }
    if (failure->code != 404) {
        cJSON_Delete(drivers);
        error_move(err, failure);
        failure = NULL;
        return false;
    }
    cleanup_free char *node_path = kube_path_new("v1", "nodes", NULL, c->o.node_name, NULL);
    cleanup_json cJSON *node = api->request(api->userdata, "GET", node_path, NULL, NULL, err);
    if (!node) {
        cJSON_Delete(drivers);
        return false;
    }
    cleanup_json cJSON *fresh = cJSON_CreateObject();
    cJSON *owner = cJSON_CreateObject();
    json_set_str(fresh, "apiVersion", "storage.k8s.io/v1");
    json_set_str(fresh, "kind", "CSINode");
    json_set_str(fresh, "metadata.name", c->o.node_name);
    json_set_str(owner, "apiVersion", "v1");
    json_set_str(owner, "kind", "Node");
    json_set_str(owner, "name", c->o.node_name);
    json_set_str(owner, "uid", json_str(node, "metadata.uid"));
    cJSON_AddItemToArray(json_ensure_array(fresh, "metadata.ownerReferences"), owner);
    json_set(fresh, "spec.drivers", drivers);
    cleanup_free char *collection =
        kube_path_new("storage.k8s.io/v1", "csinodes", NULL, NULL, NULL);
    answer = api->request(api->userdata, "POST", collection, NULL, fresh, err);
    return answer && write_labels(c, err);
}

/* --- registration --- */

static void notify(struct rpc_client *client, bool ok, const char *message)
{
    Pluginregistration__RegistrationStatus status = PLUGINREGISTRATION__REGISTRATION_STATUS__INIT;
    status.plugin_registered = ok;
    status.error = (char *)message;
    cleanup_message ProtobufCMessage *answer =
        csi_call(client, "/pluginregistration.Registration/NotifyRegistrationStatus", &status.base,
                 &pluginregistration__registration_status_response__descriptor, NULL);
    (void)answer; /* says nothing */
}

/* Volumes were placed by the Node's labels, so a driver may not change one. Without the API, it is trusted. */
static bool check_topology(struct csi *c, const struct csi_driver *d, struct error **err)
{
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, c->o.node_name, NULL);
    cleanup_json cJSON *node = d->topology->child ? c->o.api->request(c->o.api->userdata, "GET", path, NULL, NULL, NULL) : NULL;
    const cJSON *t;
    cJSON_ArrayForEach (t, d->topology) {
        const char *label = json_map_str(json_path(node, "metadata.labels"), t->string);
        if (label && strcmp(label, t->valuestring) != 0) {
            error_setf(err, "detected topology value collision: driver reported \"%s\":\"%s\" but existing label is \"%s\":\"%s\"",
                       t->string, t->valuestring, t->string, label);
            return false;
        }
    }
    return true;
}

static bool add_driver(struct csi *c, const Pluginregistration__PluginInfo *info,
                       const char *socket, struct error **err)
{
    if (strcmp(info->type, "DRAPlugin") == 0)
        return dra_drivers_register(c->o.dra_drivers, info, socket, err);
    if (strcmp(info->type, "DevicePlugin") == 0)
        return device_plugins_register(c->o.device_plugins, info, socket, err);
    if (strcmp(info->type, "CSIPlugin") != 0) {
        error_setf(err, "plugin type %s is not supported", info->type);
        return false;
    }
    bool version = false;
    for (size_t i = 0; i < info->n_supported_versions; i++) {
        const char *v = info->supported_versions[i];
        version = version || strncmp(v + (*v == 'v'), "1.", 2) == 0;
    }
    const char *endpoint = *info->endpoint ? info->endpoint : socket;
    if (!version || !*info->name || *endpoint != '/') {
        error_setf(err, "no supported version, name or endpoint of driver \"%s\"", info->name);
        return false;
    }
    struct csi_driver *d = mem_alloc(sizeof(*d));
    d->refs = 1;
    d->name = mem_strdup(info->name);
    d->endpoint = mem_strdup(endpoint);
    d->socket = mem_strdup(socket);
    d->client = rpc_client_new(endpoint);
    if (!query_driver_info(d, err) || !check_topology(c, d, err)) {
        driver_free(d);
        return false;
    }
    pthread_mutex_lock(&c->lock);
    size_t at = c->count;
    for (size_t i = 0; i < c->count; i++)
        if (strcmp(c->drivers[i]->name, d->name) == 0)
            at = i; /* it comes again, perhaps a newer one */
    if (at < c->count) {
        put_locked(c->drivers[at]);
    } else {
        ARRAY_GROW(c->drivers, c->count);
        c->count++;
    }
    c->drivers[at] = d;
    pthread_mutex_unlock(&c->lock);
    c->node_due = true;
    log_info("Registered a CSI driver", "driver", d->name, "node", d->node_id);
    if (c->o.driver_registered)
        c->o.driver_registered(c->o.userdata);
    return true;
}

static bool register_socket(struct csi *c, const char *socket)
{
    struct rpc_client *client = rpc_client_new(socket);
    Pluginregistration__InfoRequest request = PLUGINREGISTRATION__INFO_REQUEST__INIT;
    cleanup_error struct error *failure = NULL;
    cleanup_message Pluginregistration__PluginInfo *info =
        (void *)csi_call(client, "/pluginregistration.Registration/GetInfo", &request.base,
                         &pluginregistration__plugin_info__descriptor, &failure);
    if (info) {
        bool ok = add_driver(c, info, socket, &failure);
        notify(client, ok, ok ? "" : error_message(failure));
    }
    if (failure)
        log_warn("Could not register a plugin", "socket", socket, "err", error_message(failure));
    rpc_client_free(client);
    return !failure;
}

static bool known_socket(struct csi *c, const char *socket)
{
    bool found = dra_drivers_have_socket(c->o.dra_drivers, socket) || device_plugins_have_socket(c->o.device_plugins, socket);
    pthread_mutex_lock(&c->lock);
    for (size_t i = 0; i < c->count; i++)
        found = found || strcmp(c->drivers[i]->socket, socket) == 0;
    pthread_mutex_unlock(&c->lock);
    return found;
}

/* Follows the sockets that came, went or were replaced. *registered has the stamps of those that have
 * registered. Returns false if any could not. */
static bool scan(struct csi *c, int notify_fd, cJSON **registered)
{
    bool ok = true;
    pthread_mutex_lock(&c->lock);
    for (size_t i = 0; i < c->count;) {
        struct csi_driver *d = c->drivers[i];
        if (access(d->socket, F_OK) == 0) {
            i++;
            continue;
        }
        log_info("A CSI driver is gone", "driver", d->name);
        c->drivers[i] = c->drivers[--c->count];
        put_locked(d);
        c->node_due = true;
    }
    pthread_mutex_unlock(&c->lock);
    device_plugins_drop_absent(c->o.device_plugins);
    cleanup_json cJSON *sockets = plugin_sockets_find(c->registry, notify_fd), *before = *registered;
    *registered = cJSON_CreateObject();
    const cJSON *socket;
    cJSON_ArrayForEach (socket, sockets) {
        if ((known_socket(c, socket->string) && json_equal(json_get(before, socket->string), socket)) || register_socket(c, socket->string))
            json_map_set(*registered, socket->string, json_dup(socket));
        else
            ok = false;
    }
    return ok;
}

static void *watch_plugin_registry(void *arg)
{
    struct csi *c = arg;
    enum { RETRY_MS = 2000, CALM_MS = 60000 };
    cleanup_close int notify_fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    cleanup_json cJSON *registered = NULL;
    int failures = !scan(c, notify_fd, &registered); /* a plugin may create its socket before it can answer */
    c->node_due = true;
    for (int64_t scanned_ms = time_monotonic_ms();;) {
        cleanup_error struct error *failure = NULL;
        int calm_ms = refresh_volume_limits(c, CALM_MS);
        if (failures)
            calm_ms = (int)backoff_delay(250, calm_ms, failures);
        if (c->node_due && write_csinode(c, &failure))
            c->node_due = false;
        if (failure)
            log_debug(1, "Could not write the CSINode", "err", error_message(failure));
        struct pollfd fds[] = {{.fd = c->stop, .events = POLLIN},
                               {.fd = notify_fd, .events = POLLIN},
                               {.fd = c->wake, .events = POLLIN}};
        bool expiring = dra_drivers_expire(c->o.dra_drivers, time_monotonic_ms());
        int n = poll(fds, ARRAY_LEN(fds), c->node_due || expiring ? RETRY_MS : calm_ms);
        if ((n < 0 && errno != EINTR) || fds[0].revents)
            return NULL;
        if (n == 0 && !c->node_due && !failures && time_monotonic_ms() - scanned_ms < CALM_MS)
            continue; /* only drivers were due */
        eventfd_read(c->wake, &(eventfd_t){0});
        scanned_ms = time_monotonic_ms();
        char events[4096];
        while (notify_fd >= 0 && read(notify_fd, events, sizeof(events)) > 0)
            continue;
        failures = scan(c, notify_fd, &registered) ? 0 : n > 0 ? 1 : failures + 1;
    }
}

struct csi *csi_new(const struct csi_options *o)
{
    struct csi *c = mem_alloc(sizeof(*c));
    c->o = *o;
    c->registry = mem_printf("%s/plugins_registry", o->root_dir);
    c->stop = c->wake = -1;
    pthread_mutex_init(&c->lock, NULL);
    return c;
}

bool csi_start(struct csi *c, struct error **err)
{
    cleanup_free char *plugins = mem_printf("%s/plugins", c->o.root_dir);
    if (!make_directories(c->registry, 0750, err) || !make_directories(plugins, 0750, err))
        return false;
    c->stop = eventfd(0, EFD_CLOEXEC);
    c->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    c->started = c->stop >= 0 && c->wake >= 0 && thread_start(&c->thread, watch_plugin_registry, c);
    if (!c->started)
        error_setf(err, "cannot start a thread");
    return c->started;
}

void csi_stop(struct csi *c)
{
    if (!c || !c->started)
        return;
    eventfd_write(c->stop, 1);
    pthread_join(c->thread, NULL);
    c->started = false;
}
