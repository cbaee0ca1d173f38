/* The controller's sync loop. Every change queues the same key, and one worker builds all documents
 * anew from the informers' caches. Those that differ from what nginx has are posted, certificates
 * and backends before the routes that name them. A change of endpoints has a key of its own, which
 * updates only the backends. Every replica does so for its own nginx; only the leader writes
 * statuses. */
#include "addons/ingress-controller/controller.h"
#include <stdlib.h>
#include <string.h>
#include "common/client/offline.h"
#include "common/program/component.h"
#include "common/ingress/classes.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "addons/ingress-controller/controller_internal.h"
#include "addons/ingress-controller/gateway_aliases.h"
#include "addons/ingress-controller/gateway_services.h"

#define ENDPOINTS_KEY      "endpoints"
#define SYNC_KEY           "sync"
#define ELECT_KEY          "elect"
#define USED_CERTIFICATES  "used-certificates"
/* How long readiness waits for the Gateway API, which may be installed but kept from this
 * controller. */
#define GATEWAY_MS 10000
/* When a Secret is asked for again that could not be read. */
#define CREDENTIALS_RETRY_MS 5000
#define HEADER_WAIT_MS       200
#define HEADER_WAITS         50

static const char *const document_names[DOCUMENTS] = {"certificates", "gateway", "routes"};

/* --- what is watched --- */

static void on_change(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *new_object)
{
    (void)event;
    atomic_store(&((struct controller *)userdata)->objects_changed, true);
    steps_note_change(userdata, new_object ? new_object : old);
    workqueue_add(((struct controller *)userdata)->queue, SYNC_KEY);
}

static void strip_secret(cJSON *o)
{
    json_trim_to(json_get(o, "data"), "tls.crt,tls.key");
}

static void on_slice(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *new_object)
{
    (void)event;
    struct controller *c = userdata;
    bool was_backend = backends_note_slice(c->backends, old);
    if (!backends_note_slice(c->backends, new_object) && !was_backend)
        return;
    steps_note_change(c, new_object ? new_object : old);
    avoidance_note_change(c->avoidance);
    workqueue_add(c->queue, ENDPOINTS_KEY);
}

static struct informer *watch_slices(struct controller *c)
{
    struct informer *i = informer_new(&(struct informer_options){.client = c->options.client,
                                                                 .api_version = "discovery.k8s.io/v1",
                                                                 .resource = "endpointslices",
                                                                 .fields = BACKENDS_SLICE_FIELDS});
    informer_add_handler(i, on_slice, c);
    return i;
}

static struct informer *start_informer(struct controller *c, const char *api_version,
                                       const char *resource, const char *field_selector)
{
    struct informer *i =
        informer_new(&(struct informer_options){.client = c->options.client,
                                                .api_version = api_version,
                                                .resource = resource,
                                                .field_selector = field_selector,
                                                .saved_subset = field_selector ? USED_CERTIFICATES : NULL,
                                                .strip = field_selector ? strip_secret : NULL});
    informer_add_handler(i, on_change, c);
    return i;
}

static struct informer *watch_config(struct controller *c)
{
    const char *key = c->options.config_map, *slash = strchr(key, '/');
    cleanup_free char *ns = mem_strndup(key, slash ? (size_t)(slash - key) : 0),
                      *selector = mem_printf("metadata.name=%s", slash ? slash + 1 : key);
    struct informer *i = informer_new(&(struct informer_options){.client = c->options.client,
                                                                 .api_version = "v1",
                                                                 .resource = "configmaps",
                                                                 .ns = slash ? ns : c->options.ns,
                                                                 .field_selector = selector});
    informer_add_handler(i, on_change, c);
    return i;
}

bool controller_takes(struct controller *c, const cJSON *ingress)
{
    const char *name = json_str(ingress, "spec.ingressClassName");
    cleanup_object struct kube_object *class = name ? informer_get(c->classes, name) : NULL;
    const struct ingress_classes ours = {.controller = c->options.controller_class,
                                         .annotation = c->options.ingress_class,
                                         .without_class = c->options.without_class};
    return ingress_classes_include(&ours, ingress, class ? class->json : NULL);
}

/* --- one round --- */

static void round_clear(struct round *r)
{
    for (size_t i = 0; i < r->count; i++)
        ingress_free(r->ingresses[i]);
    free(r->ingresses);
    kube_object_list_clear(&r->objects);
    gateway_outcome_clear(&r->gateway);
    gateway_input_clear(&r->gateway_input);
    kube_object_list_clear(&r->gateway_services);
    cJSON_Delete(r->gateway_addresses);
    cJSON_Delete(r->gateway_own);
    cJSON_Delete(r->gateway_features);
}

/* An Ingress that must not be served open, or as it says: what its users are told. */
static void report_ingress(struct controller *c, const struct ingress *i,
                           const struct buf *warnings)
{
    if (i->settings.closed) {
        cleanup_free char *text = mem_printf(
            "%s: %s", i->canary ? "the canary gets no requests" : "its paths answer 503", i->settings.closed);
        report(c, i->object, "Warning", "Closed", text);
    }
    if (warnings->len)
        report(c, i->object, "Warning", "Ignored", warnings->data);
    else if (!i->settings.closed)
        report(c, i->object, "Normal", "Sync", "Scheduled for sync");
}

static void translate(struct round *r)
{
    informer_list(r->c->ingresses, &r->objects);
    r->ingresses = mem_alloc((r->objects.count + 1) * sizeof(*r->ingresses));
    for (size_t i = 0; i < r->objects.count; i++) {
        const cJSON *object = r->objects.items[i]->json;
        if (!controller_takes(r->c, object))
            continue;
        cleanup_buf struct buf warnings = {0};
        cleanup_error struct error *err = NULL;
        struct ingress *ingress = ingress_new(object, &r->c->global.defaults, &warnings, &err);
        if (!ingress) {
            report(r->c, object, "Warning", "Rejected", error_message(err));
            if ((ingress = ingress_new_rejected(object, &r->c->global.defaults)))
                r->ingresses[r->count++] = ingress;
            continue;
        }
        r->ingresses[r->count++] = ingress;
        credentials_add(r->c->credentials, ingress,
                        json_get(r->c->global.document, "global-allowed-response-headers"));
        ingress_warn_without_pages(ingress, *r->c->options.default_backend, &warnings);
        report_ingress(r->c, ingress, &warnings);
    }
    model_sort(r->ingresses, r->count);
}

static void on_conflict(void *ctx, const struct ingress *i, const char *what,
                        const struct ingress *holder)
{
    cleanup_free char *text =
        holder ? mem_printf("%s is served already by the older Ingress %s", what, holder->key)
               : mem_printf("no other Ingress serves %s, of which this one is a canary", what);
    report(ctx, i->object, "Warning", "Conflict", text);
}

const cJSON *controller_key_pair(struct controller *c, const char *secret_key, struct error **err)
{
    cleanup_object struct kube_object *secret = informer_get(c->secrets, secret_key);
    if (!secret) {
        cJSON_DeleteItemFromObjectCaseSensitive(c->key_pairs, secret_key);
        error_setf(err, "it was not found");
        return NULL;
    }
    used_objects_keep(c->used_certificates, secret_key, secret->json);
    const cJSON *known = json_get(c->key_pairs, secret_key);
    if (known && !strcmp(json_str_or(known, "version", ""), secret->resource_version))
        return known;
    cJSON *pair = model_key_pair(secret->json, err);
    cJSON_DeleteItemFromObjectCaseSensitive(c->key_pairs, secret_key);
    if (!pair)
        return NULL;
    json_map_set_str(pair, "version", secret->resource_version);
    json_map_set(c->key_pairs, secret_key, pair);
    return pair;
}

/* hosts: the place for it in the document. */
static void add_certificate(struct round *r, cJSON *document, cJSON *hosts, const char *host,
                            const char *secret, const cJSON *ingress)
{
    cJSON *pairs = json_get(document, "pairs");
    cleanup_error struct error *err = NULL;
    const cJSON *pair = controller_key_pair(r->c, secret, &err);
    if (!pair) {
        cleanup_free char *text = mem_printf("certificate \"%s\" for \"%s\" is not used: %s",
                                             secret, host, error_message(err));
        if (ingress)
            report(r->c, ingress, "Warning", "Certificate", text);
        else
            log_warn("Default certificate is not used", "secret", secret, "error",
                     error_message(err));
        return;
    }
    if (json_get(hosts, host))
        return; /* an older one has it */
    json_map_set_str(hosts, host, secret);
    if (!json_get(pairs, secret))
        json_map_set(pairs, secret, json_dup(pair));
}

static cJSON *certificates(struct round *r)
{
    cJSON *document = cJSON_CreateObject(), *hosts = cJSON_AddObjectToObject(document, "hosts"),
          *ports = cJSON_AddObjectToObject(document, "ports");
    cJSON_AddObjectToObject(document, "pairs");
    if (*r->c->options.default_certificate)
        add_certificate(r, document, hosts, "", r->c->options.default_certificate, NULL);
    for (size_t i = 0; i < r->count; i++)
        for (size_t j = 0; j < r->ingresses[i]->tls_count; j++) {
            const struct ingress_tls *t = &r->ingresses[i]->tls[j];
            if (t->secret && *t->host)
                add_certificate(r, document, hosts, t->host, t->secret, r->ingresses[i]->object);
        }
    const cJSON *g;
    cJSON_ArrayForEach(g, r->gateway.certificates)
    {
        char port[12];
        snprintf(port, sizeof port, "%d", (int)json_int(g, "port", 0) + RELAY_TLS_OFFSET);
        add_certificate(r, document, json_get(g, "port") ? json_ensure_object(ports, port) : hosts,
                        json_str_or(g, "host", ""), json_str_or(g, "secret", ""), NULL);
    }
    return document;
}

static void add_key(void *keys, const char *key)
{
    strmap_add(keys, key);
}

static void choose_backends(struct round *r)
{
    cleanup_strmap struct strmap keys = {0};
    const cJSON *g;
    for (size_t i = 0; i < r->count; i++)
        ingress_each_backend(r->ingresses[i], add_key, &keys);
    cJSON_ArrayForEach(g, r->gateway.backends) add_key(&keys, g->string);
    cleanup_free char *fallback = mem_printf("%s/", r->c->options.default_backend);
    if (fallback[0] != '/')
        add_key(&keys, fallback);
    backends_set(r->c->backends, &keys);
    avoidance_note_change(r->c->avoidance);
}

/* Gives a document to nginx unless it has it. */
static bool post_if_changed(struct round *r, int which, const cJSON *document, struct error **err)
{
    struct controller *c = r->c;
    cleanup_free char *text = json_text(document);
    if (c->posted[which] && !strcmp(c->posted[which], text))
        return true;
    if (!nginx_post(c->nginx, document_names[which], text, strlen(text), err))
        return false;
    free(c->posted[which]);
    c->posted[which] = mem_strdup(text);
    r->posted = true;
    log_debug(2, "Gave nginx a document", "name", document_names[which], "bytes",
              log_int((long long)strlen(text)));
    return true;
}

static bool post_backends(struct round *r, struct error **err)
{
    const char *name;
    cleanup_json cJSON *document = backends_take_document(r->c->backends, &name);
    if (!document)
        return true;
    cleanup_free char *text = json_text(document);
    if (!nginx_post(r->c->nginx, name, text, strlen(text), err)) {
        backends_forget_posted(r->c->backends);
        return false;
    }
    r->posted = true;
    return true;
}

static void forget_posted(struct controller *c)
{
    backends_forget_posted(c->backends);
    for (int i = 0; i < DOCUMENTS; i++) {
        if (c->posted[i])
            explicit_bzero(c->posted[i], strlen(c->posted[i]));
        free(c->posted[i]);
        c->posted[i] = NULL;
    }
}

/* With its first documents nginx should have those of the Gateway API, too, and headers of
 * ConfigMaps. */
static bool more_awaited(struct controller *c)
{
    int64_t left = c->started_ms + GATEWAY_MS - time_monotonic_ms();
    if ((gateway_api_synced(c->gateway) && !credentials_awaited(c->credentials)) || left <= 0)
        return false;
    workqueue_add_after(c->queue, SYNC_KEY, left);
    return true;
}

static void something_changed(void *userdata)
{
    workqueue_add(((struct controller *)userdata)->queue, SYNC_KEY);
}

static void read_global_settings(struct controller *c)
{
    cleanup_object struct kube_object *config = informer_get(c->config, c->options.config_map);
    const char *version = config ? config->resource_version : "";
    if (c->global_version && !strcmp(c->global_version, version))
        return;
    cleanup_buf struct buf resolv_conf = {0}, warnings = {0};
    buf_read_file(&resolv_conf, "/etc/resolv.conf", NULL);
    global_settings_clear(&c->global);
    global_settings_read(config ? config->json : NULL, buf_str(&resolv_conf), &c->global,
                         &warnings);
    free(c->global_version);
    c->global_version = mem_strdup(version);
    if (!config && c->options.needs_config_map) {
        cleanup_free char *why =
            mem_printf("the ConfigMap %s, which --configmap names, was not found", c->options.config_map);
        json_map_set_str(c->global.defaults.problems, "configmap", why);
        json_set_str(c->global.document, "closed", why);
    }
    if (warnings.len)
        log_warn("Some settings of the ConfigMap could not be applied", "configmap", c->options.config_map,
                 "why", warnings.data);
    if (c->global.defaults.problems->child)
        log_warn("A setting of the ConfigMap blocks requests", "configmap", c->options.config_map,
                 "why", c->global.defaults.problems->child->valuestring);
    free(c->global_warnings);
    c->global_warnings = mem_strdup(warnings.data);
}

/* In every round, because this replica may have become the leader since it read them. */
static void report_global_settings(struct controller *c)
{
    cleanup_object struct kube_object *config = informer_get(c->config, c->options.config_map);
    const char *all = json_str(c->global.document, "closed"),
               *some = cJSON_GetStringValue(c->global.defaults.problems->child);
    if (config && c->global_warnings)
        report(c, config->json, "Warning", "Ignored", c->global_warnings);
    if (config && some) {
        cleanup_free char *text = mem_printf(
            "%s answer 503: %s", all ? "all Ingresses and Gateways" : "the Ingresses that depend on it",
            all ? all : some);
        report(c, config->json, "Warning", "Closed", text);
    }
}

/* Adds the headers of the ConfigMap that a setting names, as "SETTING-data". False: they cannot be
 * had, which closes the Ingresses. */
static bool add_headers(struct controller *c, const char *setting)
{
    const char *name = json_str(c->global.document, setting);
    if (!name)
        return true;
    cleanup_free char *key = strchr(name, '/') ? mem_strdup(name) : mem_printf("%s/%s", c->options.ns, name),
                      *member = mem_printf("%s-data", setting);
    cleanup_error struct error *err = NULL;
    cJSON *headers = credentials_headers_of(c->credentials, key, &err);
    cleanup_free char *why =
        headers ? NULL : mem_printf("ConfigMap key %s: \"%s\" can't be used: %s", setting, key, error_message(err));
    json_set_str(c->global.defaults.problems, member, why);
    json_map_set(c->global.document, member, headers ? headers : cJSON_CreateObject());
    return headers != NULL;
}

static cJSON *route_document(struct round *r)
{
    cJSON *routes = model_routes(r->ingresses, r->count, on_conflict, r->c);
    cJSON *global = json_dup(r->c->global.document);
    if (*r->c->options.default_backend) {
        cleanup_free char *fallback = mem_printf("%s/", r->c->options.default_backend);
        json_map_set_str(global, "default-backend", fallback);
    }
    json_map_set(routes, "global", global);
    return routes;
}

static bool sync_all(struct controller *c, struct error **err)
{
    __attribute__((cleanup(round_clear))) struct round r = {.c = c};
    unsigned generation = nginx_generation(c->nginx);
    if (generation != c->posted_to)
        forget_posted(c);
    c->posted_to = generation;
    read_global_settings(c);
    bool has_headers = add_headers(c, "add-headers");
    has_headers = add_headers(c, "proxy-set-headers") && has_headers;
    /* The first use of a ConfigMap must not close all Ingresses while ConfigMaps are listed. */
    if (!has_headers && credentials_awaited(c->credentials) && c->header_waits++ < HEADER_WAITS) {
        workqueue_add_after(c->queue, SYNC_KEY, HEADER_WAIT_MS);
        return true;
    }
    report_global_settings(c);
    translate(&r);
    bool knew_gateways = gateway_api_synced(c->gateway);
    round_translate_gateways(&r);
    if (!atomic_load(&c->ready) && more_awaited(c))
        return true;
    /* A new definition must not interrupt the routes while their informers start again. */
    if (!r.gateway.document && gateway_api_just_started(c->gateway)) {
        workqueue_add_after(c->queue, SYNC_KEY, 1000);
        return true;
    }
    cleanup_json cJSON *no_gateway = cJSON_CreateObject();
    cleanup_json cJSON *certificate_document = certificates(&r);
    choose_backends(&r);
    cleanup_json cJSON *routes = route_document(&r);
    cJSON *gateway = r.gateway.document ? r.gateway.document : no_gateway;
    bool has_work = r.count || r.gateway_input.gateways.count || *c->options.default_backend;
    if (has_work)
        nginx_demand(c->nginx);
    if (!round_configure_relay(&r, routes, gateway, err))
        return false;
    if ((has_work || !nginx_is_dormant()) &&
        (!post_if_changed(&r, DOCUMENT_CERTIFICATES, certificate_document, err) ||
         !post_backends(&r, err) ||
         !post_if_changed(&r, DOCUMENT_GATEWAY, gateway, err) ||
         !post_if_changed(&r, DOCUMENT_ROUTES, routes, err)))
        return false;
    steps_report(&r);
    bool saw_all = knew_gateways && gateway_api_synced(c->gateway) && !offline_is_active();
    used_objects_end_round(c->used_certificates, saw_all);
    if (!credentials_sweep(c->credentials, saw_all))
        workqueue_add_after(c->queue, SYNC_KEY, CREDENTIALS_RETRY_MS);
    if (!atomic_exchange(&c->ready, true))
        log_info("Serving", "ingresses", log_int((long long)r.count));
    report_forget(c, &r.objects);
    status_sync(c, r.ingresses, r.count);
    if (atomic_load(&c->leader))
        round_write_gateways(&r);
    return true;
}

/* A full round is needed if more than nginx's endpoints may be out of date. */
static bool sync_key(struct controller *c, const char *key, struct error **err)
{
    if (atomic_exchange(&c->objects_changed, false) || strcmp(key, ENDPOINTS_KEY) != 0 ||
        workqueue_retries(c->queue, SYNC_KEY) || workqueue_retries(c->queue, ENDPOINTS_KEY) ||
        nginx_generation(c->nginx) != c->posted_to || backends_copy_is_stale(c->backends))
        return sync_all(c, err);
    struct round r = {.c = c};
    if (!post_backends(&r, err))
        return false;
    steps_report(&r);
    return true;
}

static void *process_queue(void *arg)
{
    struct controller *c = arg;
    char *key;
    while ((key = workqueue_get(c->queue))) {
        cleanup_error struct error *err = NULL;
        if (!strcmp(key, ELECT_KEY)) {
            status_elect(c);
        } else if (atomic_load(&c->synced)) {
            span_batch_begin(&c->steps, "program-ingress", "ingress");
            if (sync_key(c, key, &err)) {
                workqueue_forget(c->queue, key);
            } else {
                if (workqueue_retries(c->queue, key) > 5) /* nginx needs a moment to start */
                    log_warn("Sync failed", "error", error_message(err));
                workqueue_add_rate_limited(c->queue, key);
            }
            steps_postpone(c);
        }
        workqueue_done(c->queue, key);
        free(key);
    }
    return NULL;
}

static void *wait_synced(void *arg)
{
    struct controller *c = arg;
    struct informer *all[] = {c->ingresses, c->classes, c->services,
                              c->slices,    c->secrets, c->config};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        if (!informer_wait_synced(all[i]))
            return NULL;
    if (!credentials_wait_synced(c->credentials))
        return NULL;
    atomic_store(&c->synced, true);
    workqueue_add(c->queue, SYNC_KEY);
    if (c->options.update_status)
        workqueue_add(c->queue, ELECT_KEY);
    return NULL;
}

static void nginx_restarted(void *userdata)
{
    struct controller *c = userdata;
    workqueue_forget(c->queue, SYNC_KEY); /* what failed before says nothing about this one */
    workqueue_add(c->queue, SYNC_KEY);
}

struct controller *controller_start(const struct controller_options *o, struct error **err)
{
    struct controller *c = mem_alloc(sizeof(*c));
    c->options = *o;
    c->started_ms = time_monotonic_ms();
    c->queue = workqueue_new("ingress", 20, 5000);
    c->key_pairs = cJSON_CreateObject();
    c->reported = cJSON_CreateObject();
    c->used_certificates = used_objects_open(USED_CERTIFICATES);
    c->nginx = nginx_start(&(struct nginx_options){.program = o->nginx,
                                                   .configuration = o->nginx_conf,
                                                   .run_dir = o->run_dir,
                                                   .workers = o->workers,
                                                   .restarted = nginx_restarted,
                                                   .userdata = c},
                           err);
    if (!c->nginx)
        return NULL; /* the process ends */
    if (!(c->relay = relay_start(o->run_dir, err)))
        return NULL;
    c->recorder = recorder_new(o->client, "nginx-ingress-controller", NULL);
    c->ingresses = start_informer(c, "networking.k8s.io/v1", "ingresses", NULL);
    c->classes = start_informer(c, "networking.k8s.io/v1", "ingressclasses", NULL);
    c->services = start_informer(c, "v1", "services", NULL);
    c->slices = watch_slices(c);
    c->backends = backends_new(c->services, c->slices);
    c->external = external_addresses_new(something_changed, c);
    c->avoidance = avoidance_start(&(struct avoidance_options){.node_name = o->node_name,
                                                               .node_address = o->node_address,
                                                               .backends = c->backends,
                                                               .nginx = c->nginx,
                                                               .relay = c->relay},
                                   err);
    if (!c->avoidance)
        return NULL;
    informer_add_index(c->services, GATEWAY_SERVICE_INDEX, gateway_services_index);
    gateway_aliases_add_index(c->services);
    c->secrets = start_informer(c, "v1", "secrets", "type=kubernetes.io/tls");
    c->config = watch_config(c);
    struct informer *all[] = {c->ingresses, c->classes, c->services,
                              c->slices,    c->secrets, c->config};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        informer_start(all[i]);
    c->credentials = credentials_start(o->client, o->run_dir, something_changed, c);
    c->gateway = gateway_api_start(o->client, something_changed, c);
    if (!thread_start(&c->worker, process_queue, c) || !thread_start(&c->waiter, wait_synced, c))
        abort(); /* no threads at the start of a process: nothing works */
    return c;
}

bool controller_ready(struct controller *c)
{
    return atomic_load(&c->ready);
}

void controller_stop(struct controller *c, int64_t grace_ms)
{
    struct informer *all[] = {c->ingresses, c->classes, c->services,
                              c->slices,    c->secrets, c->config};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        informer_stop(all[i]);
    gateway_api_stop(c->gateway);
    credentials_stop(c->credentials);
    pthread_join(c->waiter, NULL);
    workqueue_shut_down(c->queue);
    pthread_join(c->worker, NULL);
    leader_election_release(c->election);
    avoidance_stop(c->avoidance);
    int64_t until = time_monotonic_ms() + grace_ms;
    relay_close(c->relay);
    nginx_stop(c->nginx, grace_ms);
    relay_stop(c->relay, until);
    recorder_flush(c->recorder, 1000);
    recorder_free(c->recorder);
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        informer_free(all[i]);
    gateway_api_free(c->gateway);
    credentials_free(c->credentials);
    global_settings_clear(&c->global);
    free(c->global_version);
    free(c->global_warnings);
    external_addresses_free(c->external);
    workqueue_free(c->queue);
    span_batch_clear(&c->steps);
    forget_posted(c);
    backends_free(c->backends);
    cJSON_Delete(c->key_pairs);
    used_objects_free(c->used_certificates);
    cJSON_Delete(c->reported);
    strmap_clear(&c->address_deadlines, NULL);
    free(c);
}
