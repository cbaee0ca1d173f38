/* A driver registers by a socket in plugins_registry. During a rolling update it has two, and the
 * newer one is called. Calls are rare, so each has a connection of its own. When a driver has been
 * gone for a while, its ResourceSlices of this node are deleted, so that no more pods are sent here
 * for it. */
#include "kubelet/dra/drivers.h"
#include <pthread.h>
#include <string.h>
#include <unistd.h>
#include "common/json.h"
#include "common/log.h"
#include "common/mem.h"
#include "common/names.h"
#include "common/timefmt.h"
#include "kubelet/cri/rpc_message.h"
#include "kubelet/dra/dra.pb-c.h"

enum { CALL_TIMEOUT_MS = 45000, WIPE_DELAY_MS = 30000 };

struct registration {
    struct registration *next;
    char *driver, *socket, *endpoint;
    const char *service;
    _Atomic int64_t gone_ms; /* monotonic; 0: it is there */
};

struct dra_drivers {
    const struct kubelet_api *api;
    const char *node_name;
    void (*on_registered)(void *userdata);
    void *userdata;
    pthread_mutex_t lock; /* the registering thread alone changes the list, and reads it without */
    struct registration *newest;
};

struct dra_drivers *dra_drivers_new(const struct kubelet_api *api, const char *node_name,
                                    void (*on_registered)(void *userdata), void *userdata)
{
    struct dra_drivers *all = mem_alloc(sizeof *all);
    *all = (struct dra_drivers){
        .api = api, .node_name = node_name, .on_registered = on_registered, .userdata = userdata};
    pthread_mutex_init(&all->lock, NULL);
    return all;
}

/* --- registration --- */

static struct registration *find_socket(const struct dra_drivers *all, const char *socket)
{
    struct registration *r = all->newest;
    while (r && (r->gone_ms || strcmp(r->socket, socket) != 0))
        r = r->next;
    return r;
}

bool dra_drivers_have_socket(struct dra_drivers *all, const char *socket)
{
    return find_socket(all, socket) != NULL;
}

static const char *choose_service(const Pluginregistration__PluginInfo *info)
{
    static const char *const services[] = {"v1.DRAPlugin", "v1beta1.DRAPlugin"};
    for (size_t s = 0; s < ARRAY_LEN(services); s++)
        for (size_t i = 0; i < info->n_supported_versions; i++)
            if (!strcmp(info->supported_versions[i], services[s]))
                return services[s];
    return NULL;
}

bool dra_drivers_register(struct dra_drivers *all, const Pluginregistration__PluginInfo *info,
                          const char *socket, struct error **err)
{
    const char *service = choose_service(info),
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
    pthread_mutex_lock(&all->lock);
    all->newest = r;
    pthread_mutex_unlock(&all->lock);
    if (replaced)
        replaced->gone_ms = time_monotonic_ms();
    log_info("Registered a DRA driver", "driver", r->driver, "service", service);
    all->on_registered(all->userdata);
    return true;
}

/* Deletes the slices of a driver unless it has another registration. */
static bool wipe_slices(const struct dra_drivers *all, const struct registration *gone)
{
    for (const struct registration *r = all->newest; r; r = r->next)
        if (r != gone && !strcmp(r->driver, gone->driver))
            return true;
    cleanup_free char *path =
        mem_printf("/apis/resource.k8s.io/v1/"
                   "resourceslices?fieldSelector=spec.nodeName%%3D%s,spec.driver%%3D%s",
                   all->node_name, gone->driver);
    cleanup_error struct error *why = NULL;
    cleanup_json cJSON *answer =
        all->api->request(all->api->userdata, "DELETE", path, NULL, NULL, &why);
    if (!answer)
        log_warn("Could not delete the ResourceSlices of a driver that is gone", "driver",
                 gone->driver, "err", error_message(why));
    return answer != NULL;
}

bool dra_drivers_expire(struct dra_drivers *all)
{
    bool pending = false;
    for (struct registration **link = &all->newest, *r; (r = *link);) {
        if (!r->gone_ms && access(r->socket, F_OK) != 0)
            r->gone_ms = time_monotonic_ms();
        if (!r->gone_ms || time_monotonic_ms() - r->gone_ms < WIPE_DELAY_MS ||
            !wipe_slices(all, r)) {
            pending |= r->gone_ms != 0;
            link = &r->next;
            continue;
        }
        pthread_mutex_lock(&all->lock);
        *link = r->next;
        pthread_mutex_unlock(&all->lock);
        free(r->driver);
        free(r->socket);
        free(r->endpoint);
        free(r);
    }
    return pending;
}

/* --- calls --- */

/* The caller's; NULL with an error. */
static char *find_endpoint(struct dra_drivers *all, const char *driver, const char **service,
                           struct error **err)
{
    char *endpoint = NULL;
    pthread_mutex_lock(&all->lock);
    for (const struct registration *r = all->newest; r && !endpoint; r = r->next) {
        if (!r->gone_ms && !strcmp(r->driver, driver)) {
            endpoint = mem_strdup(r->endpoint);
            *service = r->service;
        }
    }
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

static cJSON *device_json(const Dra__Device *d)
{
    cJSON *device = cJSON_CreateObject();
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
        cJSON_AddItemToArray(devices, device_json(result->devices[i]));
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
