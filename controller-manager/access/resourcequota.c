/* Counts what the objects of a namespace use of its quotas: when a quota is made or changed, when
 * something that it counts goes, and now and then. (What is added, the API server adds when it
 * admits it.) */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/json/json_index.h"
#include "common/base/mem.h"
#include "common/api/quota.h"
#include "common/api/quota_usage.h"
#include "common/base/text.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/discovery.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/access/quota_claims.h"
#include "controller-manager/access/quota_pods.h"
#include "controller-manager/framework/requests.h"

enum { COUNT_AGAIN_MS = 60000, ASK_AGAIN_MS = 10000 };

struct quotas {
    struct informer *quotas, *pods;
    struct quota_pods *classes;
    struct quota_claims devices;
    struct discovery kinds; /* the worker's */
    struct strmap watched;  /* the worker's: "API VERSION/RESOURCE" -> an informer of our own */
    pthread_mutex_t lock;   /* of is_stopped */
    bool is_stopped;
};

static void count_namespace(void *controller, const char *ns)
{
    struct controller *c = controller;
    struct quotas *s = c->state;
    cleanup_objects struct kube_object_list list = {0};
    informer_by_index(s->quotas, "namespace", ns, &list);
    for (size_t i = 0; i < list.count; i++)
        workqueue_add(c->queue, list.items[i]->key);
}

static void on_counted(void *userdata, enum informer_event event, const struct kube_object *old,
                       const struct kube_object *new_object)
{
    (void)new_object;
    if (event == INFORMER_DELETED)
        count_namespace(userdata, old->ns);
}

struct tally {
    const char *group, *plural;
    const cJSON *quota;
    cJSON *used;
};

/* Adds what `count` objects like the sample use. */
static void add_alike(void *tally, const cJSON *sample, size_t count)
{
    const struct tally *t = tally;
    if (!count || !quota_in_scope(t->quota, t->group, t->plural, sample))
        return;
    cleanup_json cJSON *one = cJSON_CreateObject(), *all = cJSON_CreateObject();
    const cJSON *amount;
    quota_add_usage(t->group, t->plural, sample, one);
    cJSON_ArrayForEach(amount, one)
    {
        struct quantity q;
        char text[QUANTITY_TEXT_MAX];
        if (!quantity_parse(amount->valuestring, &q))
            continue;
        q.nano *= count;
        cJSON_AddStringToObject(all, amount->string, quantity_print(q, text));
    }
    quota_sum(t->used, all, NULL, false);
}

/* Adds what the namespace's objects of one informer use. */
static void add_objects(struct quotas *s, struct informer *i, struct tally *t)
{
    const char *ns = json_str_or(t->quota, "metadata.namespace", "");
    if (i == s->devices.claims && quota_in_scope(t->quota, t->group, t->plural, NULL))
        quota_claims_add(&s->devices, ns, t->used);
    if (!*t->group && !strcmp(t->plural, "pods")) {
        quota_pods_each_class(s->classes, ns, add_alike, t);
    } else if (!*t->group && one_of(t->plural, "services,persistentvolumeclaims")) {
        cleanup_objects struct kube_object_list list = {0};
        informer_by_index(i, "namespace", ns, &list);
        for (size_t k = 0; k < list.count; k++)
            if (quota_in_scope(t->quota, t->group, t->plural, list.items[k]->json))
                quota_add_usage(t->group, t->plural, list.items[k]->json, t->used);
    } else { /* of all others only the number counts */
        add_alike(t, NULL, informer_count_by_index(i, "namespace", ns));
    }
}

/* "count/widgets.example.com". NULL: nothing of that name can be counted. */
static const struct api_resource *counted_kind(const struct api_resources *kinds, const char *name)
{
    const char *plural = name + strlen("count/"), *dot = strchr(plural, '.');
    size_t len = dot ? (size_t)(dot - plural) : strlen(plural);
    for (size_t i = 0; kinds && i < kinds->count; i++) {
        const struct api_resource *r = &kinds->items[i];
        if (r->namespaced && r->can_list && r->can_watch && strcmp(r->group, dot ? dot + 1 : "") == 0 &&
            strlen(r->resource) == len && strncmp(r->resource, plural, len) == 0)
            return r;
    }
    return NULL;
}

static const struct api_resource *discover_counted_kind(struct controller *c, const char *name)
{
    struct quotas *s = c->state;
    const int period_ms = manager_config(c->manager)->discovery_period_ms;
    if (one_of(name, "count/events,count/events.events.k8s.io"))
        return NULL;
    const struct api_resource *r =
        counted_kind(discovery_recall(&s->kinds, c->client, period_ms, NULL), name);
    if (!r) /* it may be new */
        r = counted_kind(discovery_recall(&s->kinds, c->client, ASK_AGAIN_MS / 2, NULL), name);
    return r;
}

/* Our own informers outlive the shared ones, which on_counted() reads. */
static void on_watched(void *userdata, enum informer_event event, const struct kube_object *old,
                       const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct quotas *s = c->state;
    pthread_mutex_lock(&s->lock);
    if (!s->is_stopped)
        on_counted(c, event, old, new_object);
    pthread_mutex_unlock(&s->lock);
}

/* From now on, a deleted object of this kind frees its quota at once. */
static void watch_deletions(struct controller *c, const struct api_resource *r)
{
    struct quotas *s = c->state;
    cleanup_free char *key = mem_printf("%s/%s", r->api_version, r->resource);
    struct strmap_entry *entry = strmap_at(&s->watched, key);
    if (entry->value)
        return;
    entry->value = informer_new(&(struct informer_options){.client = c->client,
                                                           .api_version = r->api_version,
                                                           .resource = r->resource,
                                                           .metadata_only = true,
                                                           .fields = "metadata.name",
                                                           .optional = true});
    informer_add_handler(entry->value, on_watched, c);
    informer_start(entry->value);
}

/* How many objects of a kind that no other controller follows there are: the API says how many it
 * left out of a list of one. -1 when it cannot be told. */
static int64_t fetch_object_count(struct controller *c, const struct api_resource *r, const char *ns)
{
    watch_deletions(c, r);
    cleanup_free char *path = kube_path_new(r->api_version, r->resource, ns, NULL, NULL);
    cleanup_free char *limited = mem_printf("%s?limit=1", path);
    cleanup_json cJSON *list = kube_get_metadata(c->client, limited, NULL);
    return list ? cJSON_GetArraySize(json_get(list, "items")) +
                      json_int(list, "metadata.remainingItemCount", 0)
                : -1;
}

/* *asked: something had to be asked for, of which no event tells. */
static cJSON *count(struct controller *c, const cJSON *quota, bool *asked)
{
    cleanup_json cJSON *all = cJSON_CreateObject(), *followed = cJSON_CreateObject();
    const char *api_version, *resource;
    struct informer *i;
    for (size_t k = 0; (i = manager_informer_at(c->manager, k, &api_version, &resource)); k++) {
        const char *slash = strchr(api_version, '/');
        cleanup_free char *group =
            slash ? mem_strndup(api_version, (size_t)(slash - api_version)) : mem_strdup("");
        cleanup_free char *name = mem_printf(*group ? "count/%s.%s" : "count/%s", resource, group);
        if (!informer_served(i) || json_get(followed, name))
            continue;
        json_map_set_str(followed, name, "");
        add_objects(c->state, i, &(struct tally){group, resource, quota, all});
    }
    cJSON *used = cJSON_CreateObject();
    const cJSON *hard, *stored = json_path(quota, "status.used");
    cleanup_json_index struct json_index index = {0};
    cJSON_ArrayForEach(hard, json_path(quota, "spec.hard"))
    {
        const char *n = cJSON_GetStringValue(json_index_get(&index, all, hard->string));
        cleanup_free char *number = NULL;
        if (!n && quota_name_is_built_in(hard->string))
            n = "0";
        if (!n && text_after(hard->string, "count/")) {
            const struct api_resource *r = discover_counted_kind(c, hard->string);
            int64_t found = r ? 0 : -1;
            bool is_followed = r && json_get(followed, hard->string);
            if (r && !is_followed && quota_in_scope(quota, r->group, r->resource, NULL))
                found = fetch_object_count(c, r, json_str_or(quota, "metadata.namespace", ""));
            n = number = found >= 0 ? mem_printf("%lld", (long long)found) : NULL;
            *asked = *asked || !is_followed;
        }
        /* What cannot be counted keeps its usage, or has none. */
        if (!n)
            n = cJSON_GetStringValue(json_index_get(&index, stored, hard->string));
        if (n)
            cJSON_AddStringToObject(used, hard->string, n);
    }
    return used;
}

/* Whatever the units. Admission may have written a sum in others. */
static bool have_same_amounts(const cJSON *a, const cJSON *b)
{
    const cJSON *amount;
    cleanup_json_index struct json_index index = {0};
    cJSON_ArrayForEach(amount, a)
    {
        struct quantity x, y;
        if (!quota_parse_amount(amount, &x) ||
            !quota_parse_amount(json_index_get(&index, b, amount->string), &y) || x.nano != y.nano)
            return false;
    }
    return cJSON_GetArraySize(a) == cJSON_GetArraySize(b);
}

static bool sync_quota(struct controller *c, const char *key, struct error **err)
{
    struct quotas *s = c->state;
    cleanup_object struct kube_object *cached = informer_get(s->quotas, key);
    if (!cached) {
        cleanup_free char *ns = mem_strndup(key, strcspn(key, "/"));
        if (!informer_count_by_index(s->quotas, "namespace", ns))
            quota_pods_forget(s->classes, ns);
        return true;
    }
    /* The API server changes it all the time: begin with the newest. */
    cleanup_free char *path = kube_path_new("v1", "resourcequotas", cached->ns, cached->name, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *quota = get_or_list(c->client, path, &e), *answer = NULL;
    bool asked = false;
    if (quota) {
        cJSON *status = cJSON_CreateObject();
        const cJSON *hard = json_path(quota, "spec.hard");
        if (hard)
            json_map_set(status, "hard", json_dup(hard));
        json_map_set(status, "used", count(c, quota, &asked));
        bool same = have_same_amounts(hard, json_path(quota, "status.hard")) &&
                    have_same_amounts(json_get(status, "used"), json_path(quota, "status.used"));
        json_map_set(quota, "status", status);
        cleanup_free char *status_path =
            kube_path_new("v1", "resourcequotas", cached->ns, cached->name, "status");
        if (!same)
            answer = kube_update(c->client, status_path, quota, &e);
    }
    if (e && !kube_error_is(e, "NotFound"))
        return write_settled(false, &e, NULL, err);
    workqueue_add_after(c->queue, key, asked ? ASK_AGAIN_MS : COUNT_AGAIN_MS);
    return true;
}

static void on_quota(void *userdata, enum informer_event event, const struct kube_object *old,
                     const struct kube_object *new_object)
{
    struct controller *c = userdata;
    if (event == INFORMER_UPDATED &&
        json_equal(json_get(old->json, "spec"), json_get(new_object->json, "spec")))
        return;
    workqueue_add(c->queue, (new_object ? new_object : old)->key);
}

/* Services and claims can come to need less, others only go. A claim's status counts too. */
static void on_changeable(void *userdata, enum informer_event event, const struct kube_object *old,
                          const struct kube_object *new_object)
{
    if (event == INFORMER_UPDATED &&
        (!json_equal(json_get(old->json, "spec"), json_get(new_object->json, "spec")) ||
         !json_equal(json_get(old->json, "status"), json_get(new_object->json, "status"))))
        count_namespace(userdata, old->ns);
}

static void setup_resource_quotas(struct controller *c)
{
    static const char *const counted[][2] = {{"v1", "configmaps"},
                                             {"v1", "secrets"},
                                             {"v1", "replicationcontrollers"},
                                             {"apps/v1", "deployments"},
                                             {"apps/v1", "replicasets"}};
    struct quotas *s = mem_alloc(sizeof(*s));
    c->state = s;
    pthread_mutex_init(&s->lock, NULL);
    s->quotas = manager_informer(c->manager, "v1", "resourcequotas");
    s->pods = manager_informer(c->manager, "v1", "pods");
    s->classes = quota_pods_new(s->pods, count_namespace, c);
    s->devices = (struct quota_claims){
        manager_informer(c->manager, "resource.k8s.io/v1", "resourceclaims"),
        manager_informer(c->manager, "resource.k8s.io/v1", "deviceclasses"), s->pods};
    informer_add_handler(s->quotas, on_quota, c);
    informer_add_handler(manager_informer(c->manager, "v1", "services"), on_changeable, c);
    informer_add_handler(manager_informer(c->manager, "v1", "persistentvolumeclaims"),
                         on_changeable, c);
    for (size_t i = 0; i < ARRAY_LEN(counted); i++)
        manager_metadata_informer(c->manager, counted[i][0], counted[i][1]);
    const char *api_version, *resource;
    struct informer *informer;
    for (size_t i = 0; (informer = manager_informer_at(c->manager, i, &api_version, &resource)); i++)
        informer_add_handler(informer, on_counted, c);
}

static void stop_resource_quotas(struct controller *c)
{
    struct quotas *s = c->state;
    pthread_mutex_lock(&s->lock);
    s->is_stopped = true;
    pthread_mutex_unlock(&s->lock);
}

static void free_informer(void *informer)
{
    informer_free(informer);
}

static void free_resource_quotas(struct controller *c)
{
    struct quotas *s = c->state;
    strmap_clear(&s->watched, free_informer);
    pthread_mutex_destroy(&s->lock);
    quota_pods_free(s->classes);
    api_resources_clear(&s->kinds.resources);
    free(s);
}

const struct controller_type resource_quota_controller = {.name = "resourcequota-controller",
                                                          .queue = "resourcequota_primary",
                                                          .workers = 1,
                                                          .works_without = "*",
                                                          .setup = setup_resource_quotas,
                                                          .reconcile = sync_quota,
                                                          .stop = stop_resource_quotas,
                                                          .free_state = free_resource_quotas};
