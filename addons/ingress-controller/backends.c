/* For each Service behind an Ingress or route, remembers the values that nginx has and the versions
 * of the objects that they were made from. An update reads only the slices whose version differs,
 * and a document has only the values whose text differs. */
#include "addons/ingress-controller/backends.h"
#include <pthread.h>
#include <string.h>
#include "common/ingress/model.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/network/slice_cache.h"
#include "common/base/text.h"

/* A value as nginx has it. */
struct posted {
    char *text;
    char *source; /* the identities and versions of the objects that it was made from */
    bool wanted;  /* only during an update */
};

struct served_service {
    struct strmap backends; /* keys */
    struct strmap posted;   /* name -> struct posted */
    bool copied;
};

struct backends {
    struct informer *services, *slices;
    bool nginx_has_all;
    pthread_mutex_t lock;  /* for what follows; the worker reads `served` without it */
    struct strmap served;  /* key of a Service -> struct served_service */
    struct strmap changed; /* keys of Services */
    bool copy_is_stale;
};

static char *service_of_backend(const char *backend)
{
    return mem_strndup(backend, (size_t)(strrchr(backend, '/') - backend));
}

static void index_by_service(const cJSON *slice, void (*add)(void *, const char *), void *ctx)
{
    cleanup_free char *key = slice_service_key(slice);
    if (key)
        add(ctx, key);
}

struct backends *backends_new(struct informer *services, struct informer *slices)
{
    struct backends *b = mem_alloc(sizeof *b);
    b->services = services;
    b->slices = slices;
    pthread_mutex_init(&b->lock, NULL);
    informer_add_index(slices, "service", index_by_service);
    return b;
}

static void free_posted(void *value)
{
    struct posted *posted = value;
    free(posted->text);
    free(posted->source);
    free(posted);
}

static void free_served(void *value)
{
    struct served_service *served = value;
    strmap_clear(&served->backends, NULL);
    strmap_clear(&served->posted, free_posted);
    free(served);
}

void backends_free(struct backends *b)
{
    strmap_clear(&b->served, free_served);
    strmap_clear(&b->changed, NULL);
    pthread_mutex_destroy(&b->lock);
    free(b);
}

/* --- which Services are backends --- */

void backends_set(struct backends *b, const struct strmap *wanted)
{
    pthread_mutex_lock(&b->lock);
    b->copy_is_stale = false;
    STRMAP_EACH (entry, &b->served) {
        struct served_service *served = entry->value;
        strmap_clear(&served->backends, NULL);
        served->copied = false;
        strmap_add(&b->changed, entry->key);
    }
    STRMAP_EACH (backend, wanted) {
        cleanup_free char *key = service_of_backend(backend->key);
        struct strmap_entry *entry = strmap_at(&b->served, key);
        if (!entry->value)
            entry->value = mem_alloc(sizeof(struct served_service));
        strmap_add(&((struct served_service *)entry->value)->backends, backend->key);
        strmap_add(&b->changed, key);
    }
    pthread_mutex_unlock(&b->lock);
}

bool backends_note_slice(struct backends *b, const struct kube_object *slice)
{
    cleanup_free char *key = slice ? slice_service_key(slice->json) : NULL;
    pthread_mutex_lock(&b->lock);
    const struct served_service *served = strmap_get(&b->served, key);
    if (served)
        strmap_add(&b->changed, key);
    b->copy_is_stale |= served && served->copied;
    pthread_mutex_unlock(&b->lock);
    return served != NULL;
}

bool backends_each_endpoint(struct backends *b, bool (*visit)(void *ctx, const cJSON *endpoint),
                            void *ctx)
{
    cleanup_strmap struct strmap services = {0};
    pthread_mutex_lock(&b->lock);
    STRMAP_EACH (entry, &b->served)
        if (((struct served_service *)entry->value)->backends.count)
            strmap_add(&services, entry->key);
    pthread_mutex_unlock(&b->lock);
    STRMAP_EACH (service, &services) {
        cleanup_objects struct kube_object_list slices = {0};
        informer_by_index(b->slices, "service", service->key, &slices);
        const cJSON *endpoint;
        for (size_t i = 0; i < slices.count; i++)
            cJSON_ArrayForEach (endpoint, json_get(slices.items[i]->json, "endpoints"))
                if (!visit(ctx, endpoint))
                    return false;
    }
    return true;
}

bool backends_include_service(const struct backends *b, const char *service_key)
{
    return strmap_has(&b->served, service_key);
}

static bool is_external(const struct kube_object *service)
{
    return service && same_text(json_str_or(service->json, "spec.type", ""), "ExternalName");
}

cJSON *backends_copy_endpoints(struct backends *b, const char *backend)
{
    cleanup_free char *key = service_of_backend(backend);
    struct served_service *served = strmap_get(&b->served, key);
    pthread_mutex_lock(&b->lock);
    if (served)
        served->copied = true;
    pthread_mutex_unlock(&b->lock);
    cleanup_object struct kube_object *service = informer_get(b->services, key);
    cleanup_objects struct kube_object_list slices = {0};
    informer_by_index(b->slices, "service", key, &slices);
    return model_endpoints(backend, service ? service->json : NULL, &slices);
}

bool backends_copy_is_stale(struct backends *b)
{
    pthread_mutex_lock(&b->lock);
    bool stale = b->copy_is_stale;
    pthread_mutex_unlock(&b->lock);
    return stale;
}

/* --- documents --- */

struct update {
    cJSON *document;
    struct served_service *served;
    const struct kube_object *service; /* NULL if it does not exist */
};

static struct posted *keep_posted(const struct update *u, const char *name)
{
    struct strmap_entry *entry = strmap_at(&u->served->posted, name);
    if (!entry->value)
        entry->value = mem_alloc(sizeof(struct posted));
    struct posted *posted = entry->value;
    posted->wanted = true;
    return posted;
}

/* Takes the value. True if it went into the document. */
static bool put_value(const struct update *u, const char *name, cJSON *value, bool even_if_equal)
{
    struct posted *posted = keep_posted(u, name);
    char *text = json_text(value);
    bool put = even_if_equal || !posted->text || !same_text(text, posted->text);
    free(posted->text);
    posted->text = text;
    cJSON_Delete(value);
    if (put)
        cJSON_AddRawToObject(u->document, name, text);
    return put;
}

static bool update_slice(const struct update *u, const char *backend, const char *name,
                         struct kube_object *slice)
{
    struct posted *posted = keep_posted(u, name);
    char *source = mem_printf("%s %s %s %s", u->service->uid, u->service->resource_version,
                              slice->uid, slice->resource_version);
    bool same = posted->source && same_text(source, posted->source);
    free(posted->source);
    posted->source = source;
    const struct kube_object_list only = {&slice, 1};
    return !same && put_value(u, name, model_endpoints(backend, u->service->json, &only), false);
}

static void update_backend(const struct update *u, const char *backend,
                           const struct kube_object_list *slices)
{
    if (!u->service || is_external(u->service)) {
        const cJSON *service = u->service ? u->service->json : NULL;
        put_value(u, backend, model_endpoints(backend, service, slices), false);
        return;
    }
    cJSON *value = cJSON_CreateObject(), *names = cJSON_AddArrayToObject(value, "slices");
    bool changed = false;
    for (size_t i = 0; i < slices->count; i++) {
        cleanup_free char *name = mem_printf("%s %s", backend, slices->items[i]->name);
        changed |= update_slice(u, backend, name, slices->items[i]);
        cJSON_AddItemToArray(names, cJSON_CreateString(name));
    }
    /* nginx's workers look at the slices only when the backend has a new version. */
    put_value(u, backend, value, changed);
}

static void update_service(struct backends *b, const char *key, cJSON *document)
{
    struct served_service *served = strmap_get(&b->served, key);
    if (!served)
        return;
    cleanup_object struct kube_object *service = informer_get(b->services, key);
    cleanup_objects struct kube_object_list slices = {0};
    informer_by_index(b->slices, "service", key, &slices);
    const struct update u = {document, served, service};
    STRMAP_EACH (backend, &served->backends)
        update_backend(&u, backend->key, &slices);
    STRMAP_EACH (entry, &served->posted) {
        struct posted *posted = entry->value;
        if (posted->wanted) {
            posted->wanted = false;
        } else {
            cJSON_AddFalseToObject(document, entry->key);
            free_posted(strmap_remove(&served->posted, entry->key));
        }
    }
    if (served->backends.count == 0) {
        pthread_mutex_lock(&b->lock);
        free_served(strmap_remove(&b->served, key));
        pthread_mutex_unlock(&b->lock);
    }
}

cJSON *backends_take_document(struct backends *b, const char **name)
{
    pthread_mutex_lock(&b->lock);
    cleanup_strmap struct strmap changed = b->changed;
    b->changed = (struct strmap){0};
    pthread_mutex_unlock(&b->lock);
    cJSON *document = cJSON_CreateObject();
    STRMAP_EACH (service, &changed)
        update_service(b, service->key, document);
    *name = b->nginx_has_all ? "backend-changes" : "backends";
    if (b->nginx_has_all && !document->child) {
        cJSON_Delete(document);
        return NULL;
    }
    b->nginx_has_all = true;
    return document;
}

void backends_forget_posted(struct backends *b)
{
    b->nginx_has_all = false;
    pthread_mutex_lock(&b->lock);
    STRMAP_EACH (entry, &b->served) {
        strmap_clear(&((struct served_service *)entry->value)->posted, free_posted);
        strmap_add(&b->changed, entry->key);
    }
    pthread_mutex_unlock(&b->lock);
}
