/* Empties a namespace that is being deleted, then lets it go.
 * https://kubernetes.io/docs/concepts/overview/working-with-objects/namespaces/ ; pods go first
 * (KEP-5080). */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/saturate.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/controller.h"
#include "controller-manager/framework/discovery.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

enum { FINALIZER_ESTIMATE_S = 15, RECHECK_MS = 200, LONGEST_WAIT_MS = 60000, PAGE = 500 };

struct namespaces {
    struct informer *namespaces, *pods;
    pthread_mutex_t lock;
    struct strmap
        first_seen; /* uid of a namespace being deleted -> monotonic ms when we first saw that */
};

/* What one pass over the content found. */
struct pass {
    struct kube_client *client;
    const char *ns;
    int64_t deleted_at; /* the namespace's deletionTimestamp */
    /* Items of the conditions' messages. */
    struct strmap remaining, failures, finalizer_counts, stale_versions;
    struct error *discovery_failure, *first_failure;
    bool has_pods;
    int64_t estimate_s; /* when it is worth while to look again */
};

static void pass_clear(struct pass *p)
{
    strmap_clear(&p->remaining, NULL);
    strmap_clear(&p->failures, NULL);
    strmap_clear(&p->stale_versions, NULL);
    strmap_clear(&p->finalizer_counts, NULL);
    error_free(p->discovery_failure);
    error_free(p->first_failure);
}
#define cleanup_pass __attribute__((cleanup(pass_clear)))

static void note_failure(struct pass *p, struct error *e)
{
    strmap_add(&p->failures, error_message(e));
    error_move(p->first_failure ? NULL : &p->first_failure, e);
}

/* A pass lists every resource, and counts only if all of them answer. With many resources, a server
 * that refuses one request in twenty would hardly ever let that happen. */
static cJSON *list_retrying(struct kube_client *client, const char *query, struct error **err)
{
    enum { ATTEMPTS = 3, RETRY_AFTER_MS = 1000 };
    for (int attempt = 1;; attempt++) {
        struct error *e = NULL;
        cJSON *list = kube_get_metadata(client, query, &e);
        if (list)
            return list;
        if (attempt == ATTEMPTS || (e->code != 429 && e->code != 500)) {
            error_move(err, e);
            return NULL;
        }
        if (e->code == 429)
            time_sleep_ms(RETRY_AFTER_MS);
        error_free(e);
    }
}

/* The names and metadata of what is left of a resource, page by page. *token: NULL at first, the
 * caller's; NULL again after the last page. */
static cJSON *next_page(struct pass *p, const struct api_resource *r, int limit, char **token)
{
    cleanup_buf struct buf query = {0};
    kube_path(&query, r->api_version, r->resource, p->ns, NULL, NULL);
    buf_printf(&query, "?limit=%d", limit);
    kube_query(&query, "continue", *token);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *list = list_retrying(p->client, query.data, &e);
    free(*token);
    *token = NULL;
    if (list) {
        const char *next = json_str_or(list, "metadata.continue", "");
        *token = *next ? mem_strdup(next) : NULL;
        return cJSON_DetachItemFromObjectCaseSensitive(list, "items");
    }
    if (e->code != 405) { /* after a 404, the content may be served in another version */
        note_failure(p, e);
        e = NULL;
    }
    return NULL;
}

static bool delete_each(struct pass *p, const struct api_resource *r)
{
    char *token = NULL;
    bool ok = true;
    do {
        cleanup_json cJSON *items = next_page(p, r, PAGE, &token);
        const cJSON *item;
        cJSON_ArrayForEach(item, items)
        {
            cleanup_free char *path =
                kube_path_new(r->api_version, r->resource, p->ns, meta_name(item), NULL);
            struct error *e = NULL;
            const struct deletion how = {.any_version = true, .propagation = "Background"};
            if (delete_observed(p->client, path, item, how, &e))
                continue;
            ok = false;
            note_failure(p, e);
        }
    } while (token && ok);
    free(token);
    return ok;
}

static bool delete_all(struct pass *p, const struct api_resource *r)
{
    if (!r->can_delete_collection)
        return delete_each(p, r);
    cleanup_free char *path = kube_path_new(r->api_version, r->resource, p->ns, NULL, NULL);
    cleanup_error struct error *e = NULL;
    if (kube_delete(p->client, path, NULL, -1, "Background", &e))
        return true;
    if (e->code == 405 || e->code == 404)
        return delete_each(p, r);
    note_failure(p, e);
    e = NULL;
    return false;
}

static void count_remaining(struct pass *p, const struct api_resource *r)
{
    int64_t n = 0, estimate = 0;
    bool has_finalizers = false;
    bool pods = strcmp(r->resource, "pods") == 0 && !*r->group;
    char *token = NULL;
    do {
        cleanup_json cJSON *items = next_page(p, r, PAGE, &token);
        const cJSON *item, *f;
        cJSON_ArrayForEach(item, items)
        {
            n++;
            cJSON_ArrayForEach(f, json_path(item, "metadata.finalizers"))
            {
                if (!cJSON_IsString(f))
                    continue;
                strmap_count(&p->finalizer_counts, f->valuestring, 1);
                has_finalizers = true;
            }
            int64_t grace = pods ? json_int(item, "metadata.deletionGracePeriodSeconds", 0) : 0;
            estimate = grace > estimate ? saturate_seconds(grace) : estimate;
        }
    } while (token);
    if (!n)
        return;
    cleanup_free char *text = mem_printf("%s.%s has %lld resource instances", r->resource, r->group, (long long)n);
    strmap_add(&p->remaining, text);
    p->has_pods |= pods;
    if (has_finalizers) {
        estimate = estimate < FINALIZER_ESTIMATE_S ? FINALIZER_ESTIMATE_S : estimate;
    } else if (pods && time_now_seconds() > p->deleted_at + estimate) {
        cleanup_free char *overdue =
            mem_printf("unexpected items still remain in namespace: %s for gvr: /v1, Resource=pods", p->ns);
        strmap_add(&p->failures, overdue);
    }
    p->estimate_s = estimate > p->estimate_s ? estimate : p->estimate_s;
}

static void empty_resource(struct pass *p, const struct api_resource *r)
{
    char *token = NULL;
    cleanup_json cJSON *any = next_page(p, r, 1, &token);
    free(token);
    if (any && any->child && delete_all(p, r))
        count_remaining(p, r);
}

static bool deletable(const struct api_resource *r)
{
    return r->namespaced && r->can_delete && r->can_list;
}

static bool is_pods(const struct api_resource *r)
{
    return strcmp(r->api_version, "v1") == 0 && strcmp(r->resource, "pods") == 0;
}

static bool is_jobs(const struct api_resource *r)
{
    return strcmp(r->group, "batch") == 0 && strcmp(r->resource, "jobs") == 0;
}

static void empty_namespace(struct pass *p)
{
    cleanup_resources struct api_resources resources = {0};
    if (discover_resources(p->client, &resources, &p->discovery_failure) && resources.failed) {
        STRMAP_EACH (version, &resources.failed_versions) {
            cleanup_free char *text = mem_printf("%s: stale GroupVersion discovery: %s", version->key, version->key);
            strmap_add(&p->stale_versions, text);
        }
        error_move(&p->discovery_failure, resources.failed);
        resources.failed = NULL;
    }
    for (size_t i = 0; i < resources.count; i++)
        if (is_pods(&resources.items[i]) && deletable(&resources.items[i]))
            empty_resource(p, &resources.items[i]);
    /* A Job can hold a failed pod until it is replaced, which the namespace no longer allows. */
    for (size_t i = 0; i < resources.count && strmap_has(&p->finalizer_counts, JOB_TRACKING); i++)
        if (is_jobs(&resources.items[i]) && deletable(&resources.items[i]))
            delete_all(p, &resources.items[i]);
    if (p->has_pods || p->first_failure || strmap_has(&resources.failed_versions, "v1"))
        return; /* what pods may need while they end stays until they have */
    for (size_t i = 0; i < resources.count; i++) {
        const struct api_resource *r = &resources.items[i];
        if (deletable(r) && !is_pods(r) && !api_resource_is_events(r))
            empty_resource(p, r);
    }
    /* Last, because the removal of the rest makes events. */
    for (size_t i = 0; i < resources.count; i++)
        if (deletable(&resources.items[i]) && api_resource_is_events(&resources.items[i]))
            empty_resource(p, &resources.items[i]);
}

/* --- conditions --- */

/* The caller frees it. */
static char *sorted_message(const char *heading, const struct strmap *items)
{
    cleanup_free const char **texts = mem_alloc((items->count + 1) * sizeof(*texts));
    size_t count = 0;
    STRMAP_EACH (item, items)
        texts[count++] = item->key;
    array_sort(texts, count, sizeof(*texts), text_compare);
    struct buf message = {0};
    buf_adds(&message, heading);
    for (size_t i = 0; i < count; i++)
        buf_printf(&message, "%s%s", i ? ", " : ": ", texts[i]);
    return buf_take(&message);
}

static void set_conditions(struct pass *p, cJSON *conditions)
{
    cleanup_strmap struct strmap counted = {0};
    STRMAP_EACH (entry, &p->finalizer_counts) {
        cleanup_free char *text = mem_printf("%s in %lld resource instances", entry->key, (long long)entry->number);
        strmap_add(&counted, text);
    }
    cleanup_free char *failing =
        mem_printf("Discovery failed for some groups, %zu failing: unable to retrieve the complete list of server APIs",
                   p->stale_versions.count);
    cleanup_free char *discovery = p->stale_versions.count ? sorted_message(failing, &p->stale_versions)
                                                           : mem_strdup(error_message(p->discovery_failure));
    cleanup_free char *failed = mem_printf("Failed to delete all resource types, %zu remaining", p->failures.count);
    cleanup_free char *content = sorted_message(failed, &p->failures);
    cleanup_free char *remaining = sorted_message("Some resources are remaining", &p->remaining);
    cleanup_free char *finalizers = sorted_message("Some content in the namespace has finalizers remaining", &counted);
    bool has_totals = !p->has_pods; /* Kubernetes reports what remains only once the pods are gone */
    const struct {
        const char *type;
        bool bad;
        const char *bad_reason, *bad_message, *good_reason, *good_message;
    } all[] = {
        {"NamespaceDeletionDiscoveryFailure", p->discovery_failure != NULL, "DiscoveryFailed",
         discovery, "ResourcesDiscovered", "All resources successfully discovered"},
        {"NamespaceDeletionGroupVersionParsingFailure", false, "GroupVersionParsingFailed", "",
         "ParsedGroupVersions", "All legacy kube types successfully parsed"},
        {"NamespaceDeletionContentFailure", p->failures.count > 0, "ContentDeletionFailed", content,
         "ContentDeleted", "All content successfully deleted, may be waiting on finalization"},
        {"NamespaceContentRemaining", has_totals && p->remaining.count, "SomeResourcesRemain", remaining,
         "ContentRemoved", "All content successfully removed"},
        {"NamespaceFinalizersRemaining", has_totals && counted.count, "SomeFinalizersRemain", finalizers,
         "ContentHasNoFinalizers", "All content-preserving finalizers finished"},
    };
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        condition_set(conditions, all[i].type, all[i].bad ? "True" : "False",
                      all[i].bad ? all[i].bad_reason : all[i].good_reason,
                      all[i].bad ? all[i].bad_message : all[i].good_message);
}

static bool write_conditions(struct controller *c, struct pass *p, cJSON **live, struct error **err)
{
    cleanup_json cJSON *changed = json_dup(*live);
    json_set_str(changed, "status.phase", "Terminating");
    set_conditions(p, json_ensure_array(changed, "status.conditions"));
    if (json_equal(json_get(changed, "status"), json_get(*live, "status")))
        return true;
    cleanup_error struct error *e = NULL;
    cJSON *answer = update_status(c->client, "v1", "namespaces", changed, &e);
    if (!answer)
        return write_settled(false, &e, "NotFound", err);
    cJSON_Delete(*live);
    *live = answer;
    return true;
}

static bool finalize(struct controller *c, cJSON *live, struct error **err)
{
    const cJSON *finalizers = json_path(live, "spec.finalizers"), *f;
    cleanup_free const char **others = mem_alloc(((size_t)cJSON_GetArraySize(finalizers) + 1) * sizeof(*others));
    size_t count = 0;
    cJSON_ArrayForEach (f, finalizers)
        if (cJSON_IsString(f) && strcmp(f->valuestring, "kubernetes") != 0)
            others[count++] = f->valuestring;
    array_sort(others, count, sizeof(*others), text_compare); /* as Kubernetes leaves them */
    cJSON *kept = cJSON_CreateStringArray(others, (int)count);
    json_set(live, "spec.finalizers", kept);
    cleanup_free char *path = kube_path_new("v1", "namespaces", NULL, meta_name(live), "finalize");
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *answer = kube_update(c->client, path, live, &e);
    return write_settled(answer, &e, "NotFound", err);
}

/* Milliseconds that have passed since this process saw the deletion for the first time. Other
 * servers may not have seen it then, and may let one more object in. Operators also use the time
 * before the content is deleted to react, while their ServiceAccounts and Secrets still exist. */
static int64_t age_of_deletion(struct namespaces *s, const char *uid)
{
    int64_t now = time_monotonic_ms();
    pthread_mutex_lock(&s->lock);
    intptr_t first = (intptr_t)strmap_get(&s->first_seen, uid);
    if (!first) {
        first = (intptr_t)now;
        strmap_put(&s->first_seen, uid, (void *)first);
    }
    pthread_mutex_unlock(&s->lock);
    return now - first;
}

static bool sync_namespace(struct controller *c, const char *key, struct error **err)
{
    struct namespaces *s = c->state;
    cleanup_object struct kube_object *cached = informer_get(s->namespaces, key);
    if (!cached || !meta_deleting(cached->json))
        return true;
    cleanup_free char *path = kube_path_new("v1", "namespaces", NULL, key, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *live = kube_get(c->client, path, &e);
    if (!live)
        return write_settled(false, &e, "NotFound", err);
    const cJSON *finalizers = json_path(live, "spec.finalizers");
    if (!meta_deleting(live) || !finalizers || !finalizers->child)
        return true;
    int64_t age =
        age_of_deletion(s, meta_uid(live)) - manager_config(c->manager)->namespace_settle_ms;
    if (age < 0) {
        workqueue_add_after(c->queue, key, -age);
        return true;
    }
    cleanup_pass struct pass p = {
        .client = c->client, .ns = key, .deleted_at = json_time(live, "metadata.deletionTimestamp", 0)};
    empty_namespace(&p);
    if (!write_conditions(c, &p, &live, err))
        return false;
    if (p.first_failure || p.discovery_failure) {
        struct error **first = p.first_failure ? &p.first_failure : &p.discovery_failure;
        error_move(err, *first);
        *first = NULL;
        return false;
    }
    if (p.remaining.count) {
        log_debug(2, "Content remaining in namespace", "namespace", key, "first", p.remaining.first->key);
        int64_t wait_ms = p.estimate_s ? (p.estimate_s / 2 + 1) * 1000 : RECHECK_MS;
        if (wait_ms > LONGEST_WAIT_MS) /* a grace period of years may be shortened */
            wait_ms = LONGEST_WAIT_MS;
        /* Most finalizers are removed within moments. */
        if (!p.has_pods && age + RECHECK_MS < wait_ms)
            wait_ms = age + RECHECK_MS;
        workqueue_add_after(c->queue, key, wait_ms); /* the last pod's end wakes us earlier */
        return true;
    }
    return finalize(c, live, err);
}

static void on_namespace(void *userdata, enum informer_event event, const struct kube_object *old,
                         const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct namespaces *s = c->state;
    (void)old;
    if (event == INFORMER_DELETED) {
        pthread_mutex_lock(&s->lock);
        strmap_remove(&s->first_seen, old->uid);
        pthread_mutex_unlock(&s->lock);
    } else if (meta_deleting(new_object->json)) {
        workqueue_add(c->queue, new_object->key);
    }
}

static void on_pod(void *userdata, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    struct controller *c = userdata;
    struct namespaces *s = c->state;
    (void)new_object;
    if (event != INFORMER_DELETED)
        return;
    cleanup_object struct kube_object *ns = informer_get(s->namespaces, old->ns);
    if (ns && meta_deleting(ns->json) && !informer_count_by_index(s->pods, "namespace", old->ns))
        workqueue_add(c->queue, ns->key);
}

static void setup_namespaces(struct controller *c)
{
    struct namespaces *s = mem_alloc(sizeof(*s));
    c->state = s;
    pthread_mutex_init(&s->lock, NULL);
    s->namespaces = manager_informer(c->manager, "v1", "namespaces");
    s->pods = manager_informer(c->manager, "v1", "pods");
    informer_add_handler(s->namespaces, on_namespace, c);
    informer_add_handler(s->pods, on_pod, c);
}

static void free_namespaces(struct controller *c)
{
    struct namespaces *s = c->state;
    strmap_clear(&s->first_seen, NULL);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

const struct controller_type namespace_controller = {.name = "namespace-controller",
                                                     .queue = "namespace",
                                                     .workers = 2,
                                                     .setup = setup_namespaces,
                                                     .reconcile = sync_namespace,
                                                     .free_state = free_namespaces};
