/* A driver registers by a socket in plugins_registry. During a rolling update it has two, and the
 * newer one is called. Calls are rare, so each has a connection of its own. A driver that crashes
 * leaves its socket behind, so its endpoint is probed regularly. When a driver has been unavailable
 * for a while, its ResourceSlices of this node are deleted, so that no more pods are sent here for
 * it. At startup the same is done at once for all drivers that have not registered. */
#include "kubelet/dra/drivers.h"
#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/client/kube_path.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/program/features.h"
#include "common/cri-client/rpc_message.h"
#include "kubelet/dra/dra.pb-c.h"
#include "kubelet/dra/health.h"

enum { CALL_TIMEOUT_MS = 45000, WIPE_DELAY_MS = 30000 }; /* as in Kubernetes */

struct registration {
    struct registration *next;
    char *driver, *socket, *endpoint;
    const char *service;
    struct health_watch *health; /* or NULL */
    _Atomic bool gone;           /* its socket was removed or replaced: it will not come back */
    _Atomic int64_t down_ms; /* since when it is gone or does not answer, monotonic; 0: it is up */
    bool expired;            /* it has been down for WIPE_DELAY_MS, and that was acted on */
};

struct dra_drivers {
    const struct kubelet_api *api;
    const char *node_name;
    void (*changed)(void *userdata);
    void *userdata;
    pthread_mutex_t lock; /* the registering thread alone changes the list, and reads it without */
    struct registration *newest;
    bool swept; /* the slices of drivers that were absent at startup are deleted */
};

struct dra_drivers *dra_drivers_new(const struct kubelet_api *api, const char *node_name,
                                    void (*changed)(void *userdata), void *userdata)
{
    struct dra_drivers *all = mem_alloc(sizeof *all);
    *all = (struct dra_drivers){
        .api = api, .node_name = node_name, .changed = changed, .userdata = userdata};
    pthread_mutex_init(&all->lock, NULL);
    return all;
}

/* --- registration --- */

static struct registration *find_socket(const struct dra_drivers *all, const char *socket)
{
    struct registration *r = all->newest;
    while (r && (r->gone || strcmp(r->socket, socket) != 0))
        r = r->next;
    return r;
}

bool dra_drivers_have_socket(struct dra_drivers *all, const char *socket)
{
    return find_socket(all, socket) != NULL;
}

static const char *choose_service(const Pluginregistration__PluginInfo *info, const char *preferred,
                                  const char *older)
{
    const char *const services[] = {preferred, older};
    for (size_t s = 0; s < ARRAY_LEN(services); s++)
        for (size_t i = 0; i < info->n_supported_versions; i++)
            if (!strcmp(info->supported_versions[i], services[s]))
                return services[s];
    return NULL;
}

bool dra_drivers_register(struct dra_drivers *all, const Pluginregistration__PluginInfo *info,
                          const char *socket, struct error **err)
{
    const char *service = choose_service(info, "v1.DRAPlugin", "v1beta1.DRAPlugin"),
               *endpoint = *info->endpoint ? info->endpoint : socket;
    if (!service || name_caseless_dns_subdomain(info->name) || *endpoint != '/') {
        error_setf(err, "no supported service, name or endpoint of DRA driver \"%s\"", info->name);
        return false;
    }
    struct registration *r = mem_alloc(sizeof *r), *replaced = find_socket(all, socket);
    *r = (struct registration){.next = all->newest,
                               .driver = mem_strdup(info->name),
                               .socket = mem_strdup(socket),
                               .endpoint = mem_strdup(endpoint),
                               .service = service};
    const char *health = choose_service(info, "v1.DRAResourceHealth", "v1alpha1.DRAResourceHealth");
    if (health && feature_enabled(FEATURE_ResourceHealthStatus))
        r->health = health_watch_new(r->endpoint, health, all->changed, all->userdata);
    pthread_mutex_lock(&all->lock);
    all->newest = r;
    pthread_mutex_unlock(&all->lock);
    if (replaced)
        replaced->gone = true;
    log_info("Registered a DRA driver", "driver", r->driver, "service", service);
    all->changed(all->userdata);
    return true;
}

/* --- drivers that are gone --- */

/* Only a clear refusal counts: a full backlog or a lack of descriptors says nothing about it. */
static bool refuses_connections(const char *endpoint)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || strlen(endpoint) >= sizeof to.sun_path)
        return false;
    memcpy(to.sun_path, endpoint, strlen(endpoint));
    return connect(fd, (struct sockaddr *)&to, sizeof to) != 0 &&
           (errno == ECONNREFUSED || errno == ENOENT);
}

static void probe(struct dra_drivers *all, struct registration *r, int64_t now_ms)
{
    if (!r->gone && access(r->socket, F_OK) != 0)
        r->gone = true;
    bool down = r->gone || refuses_connections(r->endpoint);
    health_watch_poll(r->health, !down, now_ms);
    if (down && !r->down_ms) {
        log_info("A DRA driver's endpoint is down", "driver", r->driver, "endpoint", r->endpoint);
        r->down_ms = now_ms;
    } else if (!down && r->down_ms) {
        r->down_ms = 0;
        r->expired = false;
        all->changed(all->userdata);
    }
}

/* Deletes the slices that match the field selector. False: it must be tried again. */
static bool delete_slices(const struct dra_drivers *all, const char *selector)
{
    cleanup_buf struct buf path = {0};
    kube_path(&path, "resource.k8s.io/v1", "resourceslices", NULL, NULL, NULL);
    kube_query(&path, "fieldSelector", selector);
    cleanup_error struct error *why = NULL;
    cleanup_json cJSON *answer =
        all->api->request(all->api->userdata, "DELETE", path.data, NULL, NULL, &why);
    if (answer || why->code == 404) /* 404: the cluster does not serve this API */
        return true;
    log_debug(1, "Could not delete the ResourceSlices of absent drivers", "err",
              error_message(why));
    return false;
}

static bool wipe_unregistered(const struct dra_drivers *all)
{
    cleanup_buf struct buf terms = {0};
    kube_selector_add(&terms, "spec.nodeName", "=", all->node_name);
    for (const struct registration *r = all->newest; r; r = r->next)
        kube_selector_add(&terms, "spec.driver", "!=", r->driver);
    return delete_slices(all, buf_str(&terms));
}

/* Of a driver's registrations, the last one to expire deletes the slices. */
static bool wipe_if_last(const struct dra_drivers *all, const struct registration *down)
{
    for (const struct registration *r = all->newest; r; r = r->next)
        if (r != down && !r->expired && !strcmp(r->driver, down->driver))
            return true;
    cleanup_buf struct buf terms = {0};
    kube_selector_add(&terms, "spec.nodeName", "=", all->node_name);
    kube_selector_add(&terms, "spec.driver", "=", down->driver);
    return delete_slices(all, buf_str(&terms));
}

bool dra_drivers_expire(struct dra_drivers *all, int64_t now_ms)
{
    all->swept = all->swept || wipe_unregistered(all);
    for (struct registration *r = all->newest; r; r = r->next)
        probe(all, r, now_ms);
    for (struct registration **link = &all->newest, *r; (r = *link);) {
        if (r->down_ms && !r->expired && now_ms - r->down_ms >= WIPE_DELAY_MS)
            r->expired = wipe_if_last(all, r);
        if (!r->expired || !r->gone) {
            link = &r->next;
            continue;
        }
        pthread_mutex_lock(&all->lock);
        *link = r->next;
        pthread_mutex_unlock(&all->lock);
        health_watch_free(r->health);
        free(r->driver);
        free(r->socket);
        free(r->endpoint);
        free(r);
    }
    return !all->swept || all->newest;
}

cJSON *dra_device_health(struct dra_drivers *all, const cJSON *device)
{
    cJSON *health = NULL;
    pthread_mutex_lock(&all->lock);
    for (const struct registration *r = all->newest; r && !health; r = r->next)
        if (!strcmp(r->driver, json_str_or(device, "driver", "")))
            health = health_watch_get(r->health, json_str_or(device, "pool", ""),
                                      json_str_or(device, "device", ""));
    pthread_mutex_unlock(&all->lock);
    if (!health) {
        health = cJSON_CreateObject();
        json_set_str(health, "health", "Unknown");
    }
    return health;
}

/* --- calls --- */

/* The caller's; NULL with an error. */
static char *find_endpoint(struct dra_drivers *all, const char *driver, const char **service,
                           struct error **err)
{
    const struct registration *best = NULL; /* the newest that is up, or else the newest */
    pthread_mutex_lock(&all->lock);
    for (const struct registration *r = all->newest; r; r = r->next)
        if (!r->gone && !strcmp(r->driver, driver) && (!best || (best->down_ms && !r->down_ms)))
            best = r;
    char *endpoint = best ? mem_strdup(best->endpoint) : NULL;
    if (best)
        *service = best->service;
    pthread_mutex_unlock(&all->lock);
    if (!endpoint)
        error_setf(err, "DRA driver %s is not registered", driver);
    return endpoint;
}

bool dra_driver_is_registered(struct dra_drivers *all, const char *driver, struct error **err)
{
    const char *service;
    cleanup_free char *endpoint = find_endpoint(all, driver, &service, err);
    return endpoint != NULL;
}

static void *call_driver(struct dra_drivers *all, const char *driver, const char *method,
                         const cJSON *claim, const ProtobufCMessageDescriptor *answer_type,
                         struct error **err)
{
    const char *service = "";
    cleanup_free char *endpoint = find_endpoint(all, driver, &service, err);
    if (!endpoint)
        return NULL;
    Dra__Claim named = DRA__CLAIM__INIT, *list = &named;
    named.ns = (char *)json_str_or(claim, "namespace", "");
    named.name = (char *)json_str_or(claim, "name", "");
    named.uid = (char *)json_str_or(claim, "uid", "");
    Dra__Request request = DRA__REQUEST__INIT;
    request.n_claims = 1;
    request.claims = &list;
    cleanup_free char *path = mem_printf("/k8s.io.kubelet.pkg.apis.dra.%s/%s", service, method);
    struct rpc_client *client = rpc_client_new(endpoint);
    void *answer = rpc_message_call(client, path, &request.base, answer_type, CALL_TIMEOUT_MS, err);
    rpc_client_free(client);
    if (!answer)
        error_wrap(err, "%s", method);
    return answer;
}

/* uid: the key of the answer's only result, else NULL. */
static bool check_result(const char *method, const cJSON *claim, const char *uid,
                         const char *failure, struct error **err)
{
    if (!uid || strcmp(uid, json_str_or(claim, "uid", "")) != 0)
        failure = "the driver's answer is not about this claim";
    if (*failure)
        error_setf(err, "%s failed for ResourceClaim %s: %s", method,
                   json_str_or(claim, "name", ""), failure);
    return !*failure;
}

static cJSON *device_json(const char *driver, const Dra__Device *d)
{
    cJSON *device = cJSON_CreateObject();
    json_set_str(device, "driver", driver);
    json_set_str(device, "pool", d->pool_name);
    json_set_str(device, "device", d->device_name);
    json_set_str(device, "shareID", *d->share_id ? d->share_id : NULL);
    for (size_t i = 0; i < d->n_request_names; i++) { /* containers know no "request/subrequest" */
        cleanup_free char *name =
            mem_strndup(d->request_names[i], strcspn(d->request_names[i], "/"));
        cJSON_AddItemToArray(json_ensure_array(device, "requests"), cJSON_CreateString(name));
    }
    for (size_t i = 0; i < d->n_cdi_device_ids; i++)
        cJSON_AddItemToArray(json_ensure_array(device, "cdi"),
                             cJSON_CreateString(d->cdi_device_ids[i]));
    return device;
}

bool dra_driver_prepare(struct dra_drivers *all, const char *driver, const cJSON *claim,
                        cJSON *devices, struct error **err)
{
    static const char method[] = "NodePrepareResources";
    cleanup_message Dra__PrepareResponse *answer =
        call_driver(all, driver, method, claim, &dra__prepare_response__descriptor, err);
    if (!answer)
        return false;
    const char *uid = answer->n_claims == 1 ? answer->claims[0]->key : NULL;
    const Dra__Prepared *result = uid ? answer->claims[0]->value : NULL;
    if (!check_result(method, claim, uid, result ? result->error : "", err))
        return false;
    for (size_t i = 0; result && i < result->n_devices; i++)
        cJSON_AddItemToArray(devices, device_json(driver, result->devices[i]));
    return true;
}

bool dra_driver_unprepare(struct dra_drivers *all, const char *driver, const cJSON *claim,
                          struct error **err)
{
    static const char method[] = "NodeUnprepareResources";
    cleanup_message Dra__UnprepareResponse *answer =
        call_driver(all, driver, method, claim, &dra__unprepare_response__descriptor, err);
    if (!answer)
        return false;
    const char *uid = answer->n_claims == 1 ? answer->claims[0]->key : NULL;
    const Dra__Unprepared *result = uid ? answer->claims[0]->value : NULL;
    return check_result(method, claim, uid, result ? result->error : "", err);
}
