/* What every cluster has from the start: the system namespaces, the ServiceCIDR "kubernetes", and the
 * Service "kubernetes" through which pods reach the API.
 *
 * The Service's endpoints are the living apiservers: each keeps a key in the store that ends with
 * it
 * (/registry/masterleases/<address>, as Kubernetes' do). */
#include <arpa/inet.h>
#include <pthread.h>
#include <string.h>
#include <time.h>
#include "apiserver/admission/admission.h"
#include "apiserver/auth/rbac.h"
#include "apiserver/auth/rbac_surplus.h"
#include "apiserver/auth/token.h"
#include "apiserver/kinds/core/cidr.h"
#include "apiserver/kinds/core/services.h"
#include "apiserver/server/identity.h"
#include "apiserver/server/server.h"
#include "apiserver/storage/keys.h"
#include "apiserver/write/write.h"
#include "common/program/component.h"
#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/sort.h"
#include "common/linux/service_notify.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum { RENEW_MS = 5000, RETRY_MS = 500, LEASE_SECONDS = 15 };

/* The bootstrap thread's own. */
static struct {
    const struct api_config *config;
    struct storage *storage;
    int64_t publishing_ms; /* how long the endpoints took last time */
    uint64_t lease;        /* of this server's key; 0: none */
} self;

static const char *const system_namespaces[] = {"kube-system", "kube-public", "kube-node-lease",
                                                "default"};

/* --- objects --- */

static bool is_there(const struct error *e)
{
    return e && e->code == 409 && !strcmp(e->reason, "AlreadyExists");
}

/* Creates it unless it exists. */
static bool create_if_missing(const struct resource *r, cJSON *object, const struct claims *claims,
                              struct error **err)
{
    struct error *why = NULL;
    struct stored *s = storage_create(self.storage, r, object, NULL, claims ? claims->items : NULL,
                                      claims ? claims->count : 0, &why);
    stored_unref(s);
    if (s || is_there(why)) {
        error_free(why);
        return true;
    }
    error_move(err, why);
    return false;
}

static bool exists(const struct resource *r, const char *ns, const char *name)
{
    cleanup_stored struct stored *s = storage_seen(self.storage, r, ns, name, NULL);
    return s;
}

static bool ensure_namespaces(struct error **err)
{
    const struct resource *r = resource_find("", "v1", "namespaces");
    for (size_t i = 0; i < ARRAY_LEN(system_namespaces); i++) {
        if (exists(r, "", system_namespaces[i]))
            continue;
        cleanup_json cJSON *ns = namespace_new(system_namespaces[i]);
        if (!create_if_missing(r, ns, NULL, err))
            return false;
    }
    return true;
}

/* The ranges of Services' addresses that the apiserver was started with, for everyone to see. */
static bool ensure_service_cidr(struct error **err)
{
    const struct resource *r = resource_find("networking.k8s.io", "v1", "servicecidrs");
    if (exists(r, "", "kubernetes"))
        return true;
    cleanup_json cJSON *o =
        meta_new_object("networking.k8s.io/v1", "ServiceCIDR", NULL, "kubernetes");
    json_set_int(o, "metadata.generation", 1);
    for (int i = 0; service_range_text(i); i++)
        cJSON_AddItemToArray(json_ensure_array(o, "spec.cidrs"),
                             cJSON_CreateString(service_range_text(i)));
    condition_set(conditions_ensure(o), "Ready", "True", "",
                  "Kubernetes default Service CIDR is ready");
    return create_if_missing(r, o, NULL, err);
}

static bool ensure_service(struct error **err)
{
    const struct resource *r = resource_find("", "v1", "services");
    if (exists(r, "default", "kubernetes"))
        return true;
    struct cidr range;
    char ip[ADDRESS_TEXT_MAX];
    if (!cidr_parse(service_range_text(0), &range, err))
        return false;
    cleanup_json cJSON *service = meta_new_object("v1", "Service", "default", "kubernetes");
    cJSON *labels = json_ensure_object(service, "metadata.labels");
    json_map_set_str(labels, "component", "apiserver");
    json_map_set_str(labels, "provider", "kubernetes");
    cJSON *port = cJSON_CreateObject();
    json_map_set_str(port, "name", "https");
    json_map_set_str(port, "protocol", "TCP");
    json_set_int(port, "port", 443);
    json_set_int(port, "targetPort", self.config->secure_port);
    cJSON_AddItemToArray(json_ensure_array(service, "spec.ports"), port);
    cidr_address(&range, range.first, ip);
    json_set_str(service, "spec.clusterIP", ip);
    cJSON_AddItemToArray(json_ensure_array(service, "spec.clusterIPs"), cJSON_CreateString(ip));
    json_set_str(service, "spec.type", "ClusterIP");
    json_set_str(service, "spec.sessionAffinity", "None");
    cJSON_AddItemToArray(json_ensure_array(service, "spec.ipFamilies"),
                         cJSON_CreateString(range.base.family == AF_INET6 ? "IPv6" : "IPv4"));
    json_set_str(service, "spec.ipFamilyPolicy", "SingleStack");
    json_set_str(service, "spec.internalTrafficPolicy", "Cluster");
    json_ensure_object(service, "status.loadBalancer");
    struct claims claims = {0};
    bool ok = service_allocate(self.storage, service, NULL, 0, &claims, err) &&
              create_if_missing(r, service, &claims, err);
    claims_clear(&claims);
    return ok;
}

/* --- the living apiservers --- */

/* Renews this server's key, and returns all keys as storage_keys() does. */
static char **renew_own_key(struct error **err)
{
    /* The key must outlast the rest of this round and the next one, however slow the store is. */
    int64_t ttl = LEASE_SECONDS + 2 * self.publishing_ms / 1000;
    char **list = storage_renew_ttl(self.storage, self.lease, ttl) ? storage_keys(self.storage, APISERVER_LEASES, NULL) : NULL;
    for (char **a = list; a && *a; a++)
        if (same_text(*a, self.config->endpoint_address))
            return list;
    for (char **a = list; a && *a; a++)
        free(*a);
    free(list);
    cleanup_free char *key = mem_printf(APISERVER_LEASES "%s", self.config->endpoint_address);
    if (storage_put_ttl(self.storage, key, "{}", ttl, &self.lease, err))
        return storage_keys(self.storage, APISERVER_LEASES, err);
    self.lease = 0;
    return NULL;
}

/* Sorted addresses, freed by the caller; NULL with an error. */
static char **living_addresses(size_t *n, struct error **err)
{
    char **list = renew_own_key(err);
    *n = 0;
    for (char **a = list; a && *a; a++) {
        if (is_ip(*a, 0))
            list[(*n)++] = *a;
        else
            free(*a);
    }
    if (list) {
        list[*n] = NULL;
        array_sort(list, *n, sizeof *list, text_compare);
    }
    return list;
}

static cJSON *replace_with(void *userdata, cJSON *current, const struct stored *stored,
                           struct error **err)
{
    (void)stored;
    (void)err;
    const cJSON *wanted = userdata;
    cJSON *object = json_dup(current);
    const cJSON *m;
    cJSON_ArrayForEach(m, wanted) if (strcmp(m->string, "metadata") != 0)
        json_map_set(object, m->string, json_dup(m));
    cJSON_ArrayForEach(m, json_path(wanted, "metadata.labels"))
        json_map_set(json_ensure_object(object, "metadata.labels"), m->string, json_dup(m));
    if (json_equal(object, current)) {
        cJSON_Delete(object);
        return NULL;
    }
    return object;
}

static bool create_or_replace(const struct resource *r, cJSON *object, struct error **err)
{
    struct storage_update u = {.change = replace_with, .userdata = object};
    struct error *why = NULL;
    stored_unref(storage_update(self.storage, r, json_str(object, "metadata.namespace"),
                                json_str(object, "metadata.name"), &u, &why));
    if (!why)
        return true;
    if (why->code == 404) {
        error_free(why);
        return create_if_missing(r, object, NULL, err);
    }
    error_move(err, why);
    return false;
}

static cJSON *https_port(void)
{
    cJSON *port = cJSON_CreateObject();
    json_map_set_str(port, "name", "https");
    json_set_int(port, "port", self.config->secure_port);
    json_map_set_str(port, "protocol", "TCP");
    return port;
}

static bool put_endpoints(char **addresses, size_t n, struct error **err)
{
    cleanup_json cJSON *endpoints = meta_new_object("v1", "Endpoints", "default", "kubernetes");
    json_map_set_str(json_ensure_object(endpoints, "metadata.labels"),
                     "endpointslice.kubernetes.io/skip-mirror", "true");
    cJSON *subset = cJSON_CreateObject();
    cJSON_AddItemToArray(json_ensure_array(endpoints, "subsets"), subset);
    cleanup_json cJSON *slice =
        meta_new_object("discovery.k8s.io/v1", "EndpointSlice", "default", "kubernetes");
    json_map_set_str(json_ensure_object(slice, "metadata.labels"), "kubernetes.io/service-name",
                     "kubernetes");
    json_set_int(slice, "metadata.generation", 1);
    json_map_set_str(slice, "addressType", strchr(addresses[0], ':') ? "IPv6" : "IPv4");
    for (size_t i = 0; i < n; i++) {
        cJSON *address = cJSON_CreateObject(), *endpoint = cJSON_CreateObject();
        json_map_set_str(address, "ip", addresses[i]);
        cJSON_AddItemToArray(json_ensure_array(subset, "addresses"), address);
        cJSON_AddItemToArray(json_ensure_array(endpoint, "addresses"),
                             cJSON_CreateString(addresses[i]));
        json_set_bool(endpoint, "conditions.ready", true);
        cJSON_AddItemToArray(json_ensure_array(slice, "endpoints"), endpoint);
    }
    cJSON_AddItemToArray(json_ensure_array(subset, "ports"), https_port());
    cJSON_AddItemToArray(json_ensure_array(slice, "ports"), https_port());
    return create_or_replace(resource_find("", "v1", "endpoints"), endpoints, err) &&
           create_or_replace(resource_find("discovery.k8s.io", "v1", "endpointslices"), slice, err);
}

static bool ensure_objects(struct error **err)
{
    return ensure_namespaces(err) && ensure_service_cidr(err) && ensure_service(err);
}

static bool publish_endpoints(struct error **err)
{
    if (!self.config->endpoint_address)
        return true;
    size_t n = 0;
    int64_t began_ms = time_monotonic_ms();
    char **addresses = living_addresses(&n, err);
    bool ok = addresses && (n == 0 || put_endpoints(addresses, n, err));
    if (ok)
        self.publishing_ms = time_monotonic_ms() - began_ms;
    for (size_t i = 0; i < n; i++)
        free(addresses[i]);
    free(addresses);
    return ok;
}

static bool sync_bootstrap_objects(struct error **err)
{
    return ensure_objects(err) && token_keep_usage(self.storage, err) && publish_endpoints(err);
}

static bool add_file(cJSON *data, const char *key, const char *path)
{
    cleanup_buf struct buf text = {0};
    if (path && buf_read_file(&text, path, NULL))
        json_map_set_str(data, key, buf_str(&text));
    return text.len;
}

/* Names joined by commas, as the text of a JSON array. */
static void add_names(cJSON *data, const char *key, const char *given, const char *otherwise)
{
    cleanup_json cJSON *list = cJSON_CreateArray();
    cleanup_free char *copy = mem_strdup(given ? given : otherwise);
    for (char *rest = NULL, *name = strtok_r(copy, ",", &rest); name; name = strtok_r(NULL, ",", &rest))
        cJSON_AddItemToArray(list, cJSON_CreateString(name));
    cleanup_free char *text = json_text(list);
    json_map_set_str(data, key, text);
}

/* How extension servers know the API's clients, and this server when it asks for them. */
static bool publish_client_ca(struct error **err)
{
    const struct front_proxy *f = &self.config->front_proxy;
    cleanup_json cJSON *map =
        meta_new_object("v1", "ConfigMap", "kube-system", "extension-apiserver-authentication");
    cJSON *data = json_ensure_object(map, "data");
    add_file(data, "client-ca-file", self.config->client_ca_file);
    if (add_file(data, "requestheader-client-ca-file", f->ca_file)) {
        add_names(data, "requestheader-allowed-names", f->allowed_names, "");
        add_names(data, "requestheader-username-headers", f->username_headers, "X-Remote-User");
        add_names(data, "requestheader-uid-headers", f->uid_headers, "X-Remote-Uid");
        add_names(data, "requestheader-group-headers", f->group_headers, "X-Remote-Group");
        add_names(data, "requestheader-extra-headers-prefix", f->extra_prefixes, "X-Remote-Extra-");
    }
    return !data->child || create_or_replace(resource_find("", "v1", "configmaps"), map, err);
}

static bool ensure_roles(struct error **err)
{
    return publish_client_ca(err) && rbac_bootstrap(self.storage, err) && priority_bootstrap(self.storage, err);
}

/* Calls what until it succeeds (true) or the process stops; says once that it does not. */
static bool retry_until_done(bool (*what)(struct error **err))
{
    for (bool said = false; !component_stopping(); said = true) {
        cleanup_error struct error *err = NULL;
        if (what(&err))
            return true;
        if (!said)
            log_warn("Cannot update the kubernetes Service and the system namespaces; will retry",
                     "err", error_message(err));
        time_sleep_ms(RETRY_MS);
    }
    return false;
}

static void *keep_bootstrap_objects(void *arg)
{
    (void)arg;
    while (retry_until_done(sync_bootstrap_objects)) {
        if (self.config->endpoint_address)
            identity_keep(self.storage);
        time_sleep_ms(RENEW_MS);
        rbac_remove_surplus(self.storage, self.config->endpoint_address);
    }
    return NULL;
}

bool bootstrap_start(const struct api_config *config, struct storage *storage, struct error **err)
{
    self.config = config;
    self.storage = storage;
    /* Whoever finds this apiserver ready finds the namespaces too. */
    if (!ensure_objects(NULL) || !ensure_roles(NULL)) {
        service_notify_ready("Waiting for the store");
        if (!retry_until_done(ensure_objects) || !retry_until_done(ensure_roles))
            return true;
    }
    publish_endpoints(NULL); /* a test may read them at once; the thread retries */
    rbac_remove_surplus(storage, config->endpoint_address);
    return thread_start_detached(keep_bootstrap_objects, NULL, err);
}
