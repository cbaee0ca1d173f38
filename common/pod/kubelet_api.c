/* Reads the API objects that pods refer to, on demand and without watches: each caller says how old
 * a cached copy may be, and a 404 is cached too. The lock is not held during a request. While the
 * API server is unreachable or answers 5xx, a stale copy is served so that pods can restart. */
#include "common/pod/kubelet_api.h"
#include "common/base/backoff.h"
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include <pthread.h>
#include <string.h>
#include <time.h>

#define UNUSED_MS (10 * 60 * 1000)

bool kubelet_api_ask(const struct kubelet_api *api, const char *method, const char *path,
                     const cJSON *body, cJSON **answer, struct error **err)
{
    enum { FIRST_MS = 10, LONGEST_MS = 1280, RETRIES = 8 };
    for (int retries = 0;; retries++) {
        cleanup_error struct error *failure = NULL;
        *answer = api->request(api->userdata, method, path, NULL, body, &failure);
        if (*answer)
            return true;
        bool unheard =
            failure && failure->code == 403 && strstr(failure->message, "no relationship found");
        if (!unheard || retries == RETRIES) {
            error_move(err, failure);
            failure = NULL;
            return false;
        }
        time_sleep_ms(backoff_delay(FIRST_MS, LONGEST_MS, retries));
    }
}

bool kubelet_api_delete_pod(const struct kubelet_api *api, const struct kube_object *pod,
                            struct error **err)
{
    cleanup_json cJSON *options = cJSON_CreateObject();
    json_set_str(options, "apiVersion", "v1");
    json_set_str(options, "kind", "DeleteOptions");
    json_set_int(options, "gracePeriodSeconds", 0);
    json_set_str(options, "preconditions.uid", pod->uid);
    cleanup_free char *path = kube_path_new("v1", "pods", pod->ns, pod->name, NULL);
    cleanup_json cJSON *answer = api->request(api->userdata, "DELETE", path, NULL, options, err);
    return answer != NULL;
}

struct cached {
    struct cached *next;
    char *path;
    struct kube_object *object; /* NULL: it did not exist */
    int64_t fetched_ms, used_ms;
    struct strmap
        pods; /* UIDs; while there are any, the object is immutable and is not read again */
};
struct object_cache {
    const struct kubelet_api *api;
    pthread_mutex_t lock;
    struct cached *entries; /* a node's pods use tens of them, not thousands */
};

struct object_cache *object_cache_new(const struct kubelet_api *api)
{
    struct object_cache *c = mem_alloc(sizeof(*c));
    c->api = api;
    pthread_mutex_init(&c->lock, NULL);
    return c;
}

static void free_entry(struct cached *e)
{
    kube_object_unref(e->object);
    strmap_clear(&e->pods, NULL);
    free(e->path);
    free(e);
}

void object_cache_free(struct object_cache *c)
{
    while (c->entries) {
        struct cached *next = c->entries->next;
        free_entry(c->entries);
        c->entries = next;
    }
    pthread_mutex_destroy(&c->lock);
    free(c);
}

static struct cached *find_cached(struct object_cache *c, const char *path)
{
    for (struct cached *e = c->entries; e; e = e->next)
        if (strcmp(e->path, path) == 0)
            return e;
    return NULL;
}

static void put_cached(struct object_cache *c, const char *path, struct kube_object *object,
                       int64_t asked_ms)
{
    struct cached *e = find_cached(c, path);
    if (!e) {
        e = mem_alloc(sizeof(*e));
        e->path = mem_strdup(path);
        e->next = c->entries;
        c->entries = e;
    }
    if (e->pods.count)
        return;
    kube_object_unref(e->object);
    e->object = kube_object_ref(object);
    e->fetched_ms = asked_ms;
    e->used_ms = time_monotonic_ms();
}

struct kube_object *object_cache_get(struct object_cache *c, const char *resource, const char *ns,
                                     const char *name, int64_t max_age_ms, struct error **err)
{
    const char *version = strcmp(resource, "csidrivers") == 0 ? "storage.k8s.io/v1" : "v1";
    cleanup_free char *path = kube_path_new(version, resource, ns, name, NULL);
    struct error *failure = NULL;
    bool can_exist = kube_path_check(path, NULL); /* an optional reference may have any name */
    struct kube_object *o = can_exist ? object_cache_get_path(c, path, max_age_ms, &failure) : NULL;
    if (!can_exist || (failure && failure->code == 404)) {
        error_free(failure);
        error_set(err, 404, "NotFound", "%.*s \"%s\" not found", (int)strlen(resource) - 1,
                  resource, name ? name : "");
    } else if (failure) {
        error_move(err, failure);
    }
    return o;
}

struct kube_object *object_cache_get_path(struct object_cache *c, const char *path,
                                          int64_t max_age_ms, struct error **err)
{
    pthread_mutex_lock(&c->lock);
    struct cached *e = find_cached(c, path);
    if (e && (e->pods.count || time_monotonic_ms() - e->fetched_ms < max_age_ms)) {
        e->used_ms = time_monotonic_ms();
        struct kube_object *o = kube_object_ref(e->object);
        pthread_mutex_unlock(&c->lock);
        if (!o)
            error_set(err, 404, "NotFound", "%s not found", path);
        return o;
    }
    pthread_mutex_unlock(&c->lock);

    cleanup_error struct error *failure = NULL;
    int64_t asked_ms = time_monotonic_ms(); /* the answer may be as old as the question */
    cJSON *json;
    kubelet_api_ask(c->api, "GET", path, NULL, &json, &failure);
    struct kube_object *o = json ? kube_object_new(json) : NULL;
    pthread_mutex_lock(&c->lock);
    if (o || (failure && failure->code == 404)) {
        put_cached(c, path, o, asked_ms);
    } else if ((e = find_cached(c, path)) && e->object &&
               (!failure || failure->code == 0 || failure->code >= 500)) {
        o = kube_object_ref(
            e->object); /* an old copy is better than a pod that cannot start again */
        e->used_ms = time_monotonic_ms();
    }
    pthread_mutex_unlock(&c->lock);
    if (!o) {
        error_move(err, failure);
        failure = NULL;
    }
    return o;
}

struct kube_object *object_cache_get_for_pod(struct object_cache *c, const char *resource,
                                             const cJSON *pod, const char *name, int64_t max_age_ms,
                                             struct error **err)
{
    const char *ns = json_str_or(pod, "metadata.namespace", "");
    struct kube_object *o = object_cache_get(c, resource, ns, name, max_age_ms, err);
    if (!o || !json_bool(o->json, "immutable", false))
        return o;
    cleanup_free char *path = kube_path_new("v1", resource, ns, name, NULL);
    pthread_mutex_lock(&c->lock);
    put_cached(c, path, o, 0); /* so that it is read again when its last pod has gone */
    strmap_add(&find_cached(c, path)->pods, json_str_or(pod, "metadata.uid", ""));
    pthread_mutex_unlock(&c->lock);
    return o;
}

void object_cache_forget_pod(struct object_cache *c, const char *uid)
{
    pthread_mutex_lock(&c->lock);
    for (struct cached *e = c->entries; e; e = e->next)
        strmap_remove(&e->pods, uid);
    pthread_mutex_unlock(&c->lock);
}

void object_cache_expire(struct object_cache *c)
{
    int64_t now = time_monotonic_ms();
    pthread_mutex_lock(&c->lock);
    for (struct cached **p = &c->entries; *p;) {
        struct cached *e = *p;
        if (!e->pods.count && now - e->used_ms > UNUSED_MS) {
            *p = e->next;
            free_entry(e);
        } else {
            p = &e->next;
        }
    }
    pthread_mutex_unlock(&c->lock);
}
