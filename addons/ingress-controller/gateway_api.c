/* Informers for the Gateway API, whose CustomResourceDefinitions may come and go at any time: when
 * the set of served resources changes, all are stopped and started anew. Statuses are patched under
 * the resourceVersion that was read, as other controllers write into the same lists. */
#include "addons/ingress-controller/gateway_api.h"
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_trimmed.h"
#include "common/api/conditions.h"
#include "common/client/offline.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

#define FEATURE_LIST "hasFeatureList" /* added to a definition's version in place of its schema */
enum { FIRST_LISTS_MS = 10000, ACCESS_RETRY_MS = 5000, VERSIONS_MAX = 3 };

#define LIST(name) offsetof(struct gateway_input, name)
static const struct {
    const char *resource;
    size_t list;
    const char *versions[VERSIONS_MAX]; /* the first that is served is used */
} resources[] = {{"gatewayclasses", LIST(classes), {"v1"}},
                 {"gateways", LIST(gateways), {"v1"}},
                 {"httproutes", LIST(routes), {"v1"}},
                 {"namespaces", LIST(namespaces), {"v1"}},
                 {"referencegrants", LIST(grants), {"v1beta1", "v1"}},
                 {"grpcroutes", LIST(routes), {"v1", "v1alpha2"}},
                 {"tlsroutes", LIST(routes), {"v1", "v1alpha3", "v1alpha2"}},
                 {"tcproutes", LIST(routes), {"v1", "v1alpha2"}},
                 {"udproutes", LIST(routes), {"v1", "v1alpha2"}},
                 {"backendtlspolicies", LIST(tls_policies), {"v1", "v1alpha3"}}};
/* Those after NAMESPACES are optional. */
enum { CLASSES, GATEWAYS, ROUTES, NAMESPACES, RESOURCES = ARRAY_LEN(resources) };

struct gateway_api {
    struct kube_client *client;
    void (*changed)(void *userdata);
    void *userdata;
    struct informer *definitions;
    struct informer *informers[RESOURCES]; /* NULL: not installed */
    const char *versions[RESOURCES];
    int64_t started_ms, denied_until_ms[RESOURCES];
    /* Tells when the informers have their first lists, which may be empty. */
    pthread_t waiter;
    bool waiting;
};

static void on_change(void *userdata, enum informer_event event, const struct kube_object *old,
                      const struct kube_object *new_object)
{
    struct gateway_api *g = userdata;
    (void)event, (void)old, (void)new_object;
    g->changed(g->userdata);
}

/* Of definitions only what tells whether a version is served. */
static void strip_definition(cJSON *o)
{
    cJSON *v;
    json_remove(o, "metadata.annotations");
    json_mark_trimmed(json_get(o, "metadata"), false, "annotations,managedFields");
    cJSON_ArrayForEach(v, json_path(o, "spec.versions"))
    {
        /* Older releases lack status.supportedFeatures, or have a list of strings there. */
        if (json_path(v, "schema.openAPIV3Schema.properties.status.properties.supportedFeatures."
                         "items.properties.name"))
            json_set_bool(v, FEATURE_LIST, true);
        json_remove(v, "schema");
        json_remove(v, "additionalPrinterColumns");
        json_mark_trimmed(v, false, "schema,additionalPrinterColumns");
    }
}

static const cJSON *find_served(const cJSON *definition, const char *version)
{
    const cJSON *v;
    cJSON_ArrayForEach(v, json_path(definition, "spec.versions"))
    {
        if (!strcmp(json_str_or(v, "name", ""), version) && json_bool(v, "served", false))
            return v;
    }
    return NULL;
}

/* The version to use, from `resources`; NULL if the resource is not installed. */
static const char *served(struct gateway_api *g, int which)
{
    const char *const *versions = resources[which].versions;
    if (which == NAMESPACES)
        return versions[0];
    cleanup_free char *name = mem_printf("%s." GATEWAY_GROUP, resources[which].resource);
    cleanup_object struct kube_object *d = informer_get(g->definitions, name);
    if (!d || json_str(d->json, "metadata.deletionTimestamp") ||
        !condition_is(d->json, "Established", "True"))
        return NULL;
    for (int i = 0; i < VERSIONS_MAX && versions[i]; i++)
        if (find_served(d->json, versions[i]))
            return versions[i];
    return NULL;
}

bool gateway_api_has_feature_list(struct gateway_api *g)
{
    cleanup_object struct kube_object *d =
        informer_get(g->definitions, "gatewayclasses." GATEWAY_GROUP);
    return d && json_bool(find_served(d->json, "v1"), FEATURE_LIST, false);
}

bool gateway_api_follows(const struct gateway_api *g, const char *resource)
{
    for (int i = 0; i < RESOURCES; i++)
        if (!strcmp(resources[i].resource, resource))
            return g->informers[i] != NULL;
    return false;
}

/* An older role lacks the newer kinds, whose informers would then hold up all the others. */
static bool may_list(struct gateway_api *g, int which, const char *version)
{
    const char *resource = resources[which].resource;
    if (which <= NAMESPACES || g->informers[which] || offline_is_active())
        return true;
    if (time_monotonic_ms() < g->denied_until_ms[which])
        return false;
    cleanup_free char *api_version = mem_printf(GATEWAY_GROUP "/%s", version);
    cleanup_buf struct buf path = {0};
    kube_path(&path, api_version, resource, NULL, NULL, NULL);
    kube_query(&path, "limit", "1");
    cleanup_error struct error *err = NULL;
    cJSON_Delete(kube_get(g->client, path.data, &err));
    if (!kube_error_is(err, "Forbidden"))
        return true;
    if (!g->denied_until_ms[which])
        log_warn("Ignoring a resource that the controller's role does not allow it to list",
                 "resource", resource);
    g->denied_until_ms[which] = time_monotonic_ms() + ACCESS_RETRY_MS;
    return false;
}

static void *wait_synced(void *arg)
{
    struct gateway_api *g = arg;
    bool all = informer_wait_synced(g->definitions);
    for (int i = 0; i < RESOURCES && all; i++)
        all = !g->informers[i] || informer_wait_synced(g->informers[i]);
    if (all)
        g->changed(g->userdata);
    return NULL;
}

static void join_waiter(struct gateway_api *g)
{
    if (g->waiting)
        pthread_join(g->waiter, NULL);
    g->waiting = false;
}

static void start_waiter(struct gateway_api *g)
{
    g->waiting = thread_start(&g->waiter, wait_synced, g);
    if (!g->waiting)
        log_error("Cannot start a thread", "for", "Gateway API");
}

struct gateway_api *gateway_api_start(struct kube_client *client, void (*changed)(void *userdata),
                                      void *userdata)
{
    struct gateway_api *g = mem_alloc(sizeof(*g));
    g->client = client;
    g->changed = changed;
    g->userdata = userdata;
    g->definitions =
        informer_new(&(struct informer_options){.client = client,
                                                .api_version = "apiextensions.k8s.io/v1",
                                                .resource = "customresourcedefinitions",
                                                .strip = strip_definition});
    informer_add_handler(g->definitions, on_change, g);
    informer_start(g->definitions);
    start_waiter(g);
    return g;
}

static void stop_resources(struct gateway_api *g)
{
    for (int i = 0; i < RESOURCES; i++)
        if (g->informers[i])
            informer_stop(g->informers[i]);
    join_waiter(g);
    for (int i = 0; i < RESOURCES; i++) {
        informer_free(g->informers[i]);
        g->informers[i] = NULL;
    }
}

bool gateway_api_update(struct gateway_api *g)
{
    if (!informer_synced(g->definitions))
        return true;
    bool wanted = served(g, CLASSES) && served(g, GATEWAYS) && served(g, ROUTES), same = true,
         allowed = true;
    for (int i = 0; i < RESOURCES; i++) {
        const char *version = wanted ? served(g, i) : NULL;
        if (version && !may_list(g, i, version)) {
            version = NULL;
            allowed = false;
        }
        same = same && version == g->versions[i];
        g->versions[i] = version;
    }
    if (same)
        return allowed;
    stop_resources(g);
    g->started_ms = time_monotonic_ms();
    for (int i = 0; i < RESOURCES; i++) {
        if (!g->versions[i])
            continue;
        cleanup_free char *version =
            mem_printf("%s%s", i == NAMESPACES ? "" : GATEWAY_GROUP "/", g->versions[i]);
        g->informers[i] =
            informer_new(&(struct informer_options){.client = g->client,
                                                    .api_version = version,
                                                    .resource = resources[i].resource,
                                                    .metadata_only = i == NAMESPACES});
        informer_add_handler(g->informers[i], on_change, g);
        informer_start(g->informers[i]);
    }
    log_info("Gateway API", "installed", wanted ? "true" : "false");
    if (wanted)
        start_waiter(g);
    return allowed;
}

bool gateway_api_just_started(const struct gateway_api *g)
{
    return g->informers[CLASSES] && time_monotonic_ms() - g->started_ms < FIRST_LISTS_MS;
}

bool gateway_api_synced(struct gateway_api *g)
{
    bool all = informer_synced(g->definitions);
    for (int i = 0; i < RESOURCES && all; i++)
        all = !g->informers[i] || informer_synced(g->informers[i]);
    return all;
}

static void append_objects(struct informer *informer, struct kube_object_list *list)
{
    cleanup_objects struct kube_object_list objects = {0};
    informer_list(informer, &objects);
    for (size_t i = 0; i < objects.count; i++) {
        ARRAY_GROW(list->items, list->count);
        list->items[list->count++] = kube_object_ref(objects.items[i]);
    }
}

bool gateway_api_read(struct gateway_api *g, struct gateway_input *in)
{
    if (!g->informers[CLASSES] || !gateway_api_synced(g))
        return false;
    for (int i = 0; i < RESOURCES; i++)
        if (g->informers[i])
            append_objects(g->informers[i], (void *)((char *)in + resources[i].list));
    return true;
}

void gateway_input_clear(struct gateway_input *in)
{
    kube_object_list_clear(&in->classes);
    kube_object_list_clear(&in->gateways);
    kube_object_list_clear(&in->routes);
    kube_object_list_clear(&in->grants);
    kube_object_list_clear(&in->tls_policies);
    kube_object_list_clear(&in->namespaces);
}

void gateway_api_stop(struct gateway_api *g)
{
    informer_stop(g->definitions);
}

void gateway_api_free(struct gateway_api *g)
{
    informer_stop(g->definitions);
    stop_resources(g);
    informer_free(g->definitions);
    free(g);
}

/* --- statuses --- */

/* Conditions keep the time of their last change; new ones get now. */
static void set_times(cJSON *conditions, const cJSON *before, const char *now)
{
    cJSON *c;
    cJSON_ArrayForEach(c, conditions)
    {
        const char *time = now;
        const cJSON *b;
        if (json_str(c, "lastTransitionTime"))
            continue; /* another controller's */
        cJSON_ArrayForEach(b, before)
        {
            if (!strcmp(json_str_or(b, "type", ""), json_str_or(c, "type", "")) &&
                !strcmp(json_str_or(b, "status", ""), json_str_or(c, "status", "")))
                time = json_str_or(b, "lastTransitionTime", now);
        }
        json_map_set_str(c, "lastTransitionTime", time);
    }
}

static void set_times_of_list(cJSON *list, const cJSON *before, const char *identity,
                              const char *now)
{
    cJSON *e;
    cJSON_ArrayForEach(e, list)
    {
        const cJSON *b, *was = NULL;
        cJSON_ArrayForEach(b, before)
        {
            bool ours =
                !strcmp(json_str_or(b, "controllerName", ""), json_str_or(e, "controllerName", ""));
            if (ours && json_equal(json_get(b, identity), json_get(e, identity)))
                was = b;
        }
        set_times(json_get(e, "conditions"), json_get(was, "conditions"), now);
    }
}

static bool write_status(struct kube_client *client, const struct gateway_status *s,
                         const char *now)
{
    const cJSON *before = json_get(s->object, "status");
    set_times(json_get(s->status, "conditions"), json_get(before, "conditions"), now);
    set_times_of_list(json_get(s->status, "listeners"), json_get(before, "listeners"), "name", now);
    set_times_of_list(json_get(s->status, "parents"), json_get(before, "parents"), "parentRef",
                      now);
    set_times_of_list(json_get(s->status, "ancestors"), json_get(before, "ancestors"),
                      "ancestorRef", now);
    bool same = true;
    const cJSON *field;
    cJSON_ArrayForEach(field, s->status)
    {
        const cJSON *has = json_get(before, field->string);
        same = same && (has ? json_equal(has, field)
                            : cJSON_IsArray(field) && cJSON_GetArraySize(field) == 0);
    }
    if (same)
        return true;
    const char *ns = json_str_or(s->object, "metadata.namespace", ""),
               *name = json_str_or(s->object, "metadata.name", "");
    cleanup_free char *path =
        kube_path_new(json_str_or(s->object, "apiVersion", GATEWAY_GROUP "/v1"), s->resource,
                      *ns ? ns : NULL, name, "status");
    cleanup_json cJSON *patch = cJSON_CreateObject();
    /* What others write into the same list must not get lost. */
    json_set_str(patch, "metadata.resourceVersion",
                 json_str_or(s->object, "metadata.resourceVersion", ""));
    json_map_set(patch, "status", json_dup(s->status));
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *answer = kube_merge_patch(client, path, patch, &err);
    /* After a conflict the newer object comes by the watch, and with it the next try. */
    if (answer || kube_error_is(err, "NotFound") || kube_error_is(err, "Conflict"))
        return true;
    log_warn("Cannot update the status", "resource", s->resource, "name", name, "error",
             error_message(err));
    return false;
}

bool gateway_statuses_write(struct kube_client *client, const struct gateway_outcome *o)
{
    char now[TIME_TEXT_MAX];
    time_format(time_now_seconds(), now);
    bool ok = true;
    for (size_t i = 0; i < o->status_count; i++)
        ok &= write_status(client, &o->statuses[i], now);
    return ok;
}
