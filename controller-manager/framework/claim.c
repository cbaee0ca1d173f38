/* Adoption and release of an owner's children (Kubernetes' ControllerRefManager), and expectations.
 * The cache may be stale: before the first adoption the owner is read from the API server, and
 * every patch of ownerReferences names the child's uid and resourceVersion. */
#include "controller-manager/framework/claim.h"
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/timefmt.h"
#include "controller-manager/framework/objects.h"
#include "controller-manager/framework/requests.h"

struct kube_object *known_controller(struct informer *owners, const char *kind, const cJSON *child)
{
    const cJSON *ref = controller_ref(child);
    if (!ref || strcmp(json_str_or(ref, "kind", ""), kind) != 0)
        return NULL;
    struct kube_object *owner = informer_get_ns(owners, meta_ns(child), json_str_or(ref, "name", ""));
    if (owner && strcmp(owner->uid, json_str_or(ref, "uid", "")) == 0)
        return owner;
    kube_object_unref(owner);
    return NULL;
}

/* The child's finalizers, with the claim's own or without it. */
static cJSON *finalizers_of(const struct claim *c, const struct kube_object *child, bool adopted)
{
    cJSON *list = cJSON_CreateArray();
    const cJSON *f;
    cJSON_ArrayForEach(f, json_path(child->json, "metadata.finalizers"))
    {
        if (cJSON_IsString(f) && strcmp(f->valuestring, c->finalizer) != 0)
            cJSON_AddItemToArray(list, json_dup(f));
    }
    if (adopted)
        cJSON_AddItemToArray(list, cJSON_CreateString(c->finalizer));
    return list;
}

/* Writes metadata.ownerReferences anew, on the version that we know only. */
static bool write_owner_references(const struct claim *c, const struct kube_object *child,
                                   cJSON *references_taken, bool adopted, struct error **err)
{
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_str(patch, "metadata.uid", child->uid);
    json_set_str(patch, "metadata.resourceVersion", child->resource_version);
    json_set(patch, "metadata.ownerReferences", references_taken);
    if (c->finalizer)
        json_set(patch, "metadata.finalizers", finalizers_of(c, child, adopted));
    cleanup_free char *path =
        kube_path_new(c->child_api_version, c->child_resource, child->ns, child->name, NULL);
    cleanup_json cJSON *answer = kube_merge_patch(c->client, path, patch, err);
    return answer != NULL;
}

/* The owner as it is now: only a live one that is not being deleted adopts. */
static bool owner_may_adopt(const struct claim *c, struct error **err)
{
    cleanup_free char *path = kube_path_new(c->owner_api_version, c->owner_resource,
                                            meta_ns(c->owner), meta_name(c->owner), NULL);
    cleanup_json cJSON *live = kube_get(c->client, path, err);
    if (!live)
        return false;
    if (strcmp(meta_uid(live), meta_uid(c->owner)) != 0) {
        error_setf(err, "original %s %s/%s is gone: got uid %s, wanted %s", c->owner_kind,
                   meta_ns(c->owner), meta_name(c->owner), meta_uid(live), meta_uid(c->owner));
        return false;
    }
    if (meta_deleting(live)) {
        error_setf(err, "%s %s/%s has just been deleted", c->owner_kind, meta_ns(c->owner),
                   meta_name(c->owner));
        return false;
    }
    return true;
}

static bool adopt(const struct claim *c, const struct kube_object *child, struct error **err)
{
    const cJSON *old = json_path(child->json, "metadata.ownerReferences");
    cJSON *references = cJSON_IsArray(old) ? json_dup(old) : cJSON_CreateArray();
    cJSON_AddItemToArray(references,
                         controller_ref_new(c->owner_api_version, c->owner_kind, c->owner));
    return write_owner_references(c, child, references, true, err);
}

static bool release(const struct claim *c, const struct kube_object *child, struct error **err)
{
    cJSON *references = cJSON_CreateArray();
    const cJSON *ref;
    cJSON_ArrayForEach(
        ref,
        json_path(child->json, "metadata.ownerReferences")) if (strcmp(json_str_or(ref, "uid", ""),
                                                                       meta_uid(c->owner)) != 0)
        cJSON_AddItemToArray(references, json_dup(ref));
    cleanup_error struct error *e = NULL;
    if (write_owner_references(c, child, references, false, &e) || kube_error_is(e, "NotFound") ||
        kube_error_is(e, "Invalid"))
        return true; /* gone, or replaced by another of the same name */
    return write_settled(false, &e, NULL, err);
}

bool claim_matches(const struct claim *c, const cJSON *child)
{
    return label_selector_matches(c->selector, meta_labels(child)) &&
           (!c->belongs || c->belongs(c->owner, child));
}

struct group_visit {
    const struct claim *claim;
    void (*count)(void *ctx, const cJSON *sample, size_t children);
    void *ctx;
    bool must_write;
};

static bool may_change_owner(const struct claim *c, const cJSON *child)
{
    return !meta_deleting(c->owner) && (!c->eligible || c->eligible(child));
}

static bool visit_own(void *ctx, const cJSON *sample, size_t count)
{
    struct group_visit *v = ctx;
    if (!label_selector_matches(v->claim->selector, meta_labels(sample))) {
        v->must_write |= may_change_owner(v->claim, sample);
        return true;
    }
    if (v->count)
        v->count(v->ctx, sample, count);
    return !v->claim->ignored || !v->claim->ignored(sample);
}

static bool visit_orphans(void *ctx, const cJSON *sample, size_t count)
{
    struct group_visit *v = ctx;
    (void)count;
    bool adoptable = label_selector_matches(v->claim->selector, meta_labels(sample)) && !meta_deleting(sample) &&
                     may_change_owner(v->claim, sample);
    v->must_write |= adoptable;
    return adoptable;
}

bool claim_has_orphans(const struct claim *c, struct informer *children)
{
    struct group_visit v = {.claim = c};
    cleanup_free char *orphan_value = children_index_value(meta_ns(c->owner), NULL);
    informer_by_group(children, "controller", orphan_value, visit_orphans, &v, NULL);
    return v.must_write;
}

bool claim_count(const struct claim *c, struct informer *children,
                 void (*count)(void *ctx, const cJSON *sample, size_t children), void *ctx)
{
    struct group_visit v = {.claim = c, .count = count, .ctx = ctx};
    cleanup_free char *own_value = children_index_value(meta_ns(c->owner), meta_uid(c->owner));
    informer_by_group(children, "controller", own_value, visit_own, &v, NULL);
    return !v.must_write && !claim_has_orphans(c, children);
}

bool claim_children(const struct claim *c, struct informer *children, struct kube_object_list *out,
                    struct error **err)
{
    struct group_visit v = {.claim = c};
    struct error *first = NULL;

    cleanup_objects struct kube_object_list mine = {0};
    cleanup_free char *own_value = children_index_value(meta_ns(c->owner), meta_uid(c->owner));
    informer_by_group(children, "controller", own_value, visit_own, &v, &mine);
    for (size_t i = 0; i < mine.count; i++) {
        struct kube_object *child = mine.items[i];
        if (claim_matches(c, child->json)) {
            object_list_add(out, child);
        } else if (may_change_owner(c, child->json)) {
            struct error *e = NULL;
            if (!release(c, child, &e))
                error_move(first ? NULL : &first, e);
        }
    }

    cleanup_objects struct kube_object_list orphans = {0};
    cleanup_free char *orphan_value = children_index_value(meta_ns(c->owner), NULL);
    informer_by_group(children, "controller", orphan_value, visit_orphans, &v, &orphans);
    int may_adopt = -1; /* not asked yet */
    for (size_t i = 0; i < orphans.count; i++) {
        struct kube_object *child = orphans.items[i];
        if (!claim_matches(c, child->json))
            continue;
        struct error *e = NULL;
        if (may_adopt < 0)
            may_adopt = owner_may_adopt(c, &e);
        if (may_adopt && adopt(c, child, &e)) {
            object_list_add(out, child);
        } else if (e) {
            if (kube_error_is(e, "NotFound"))
                error_free(e);
            else
                error_move(first ? NULL : &first, e);
        }
    }
    if (!first)
        return true;
    error_move(err, first);
    return false;
}

/* --- expectations --- */

enum { EXPECTATION_LIFETIME_MS = 5 * 60 * 1000 }; /* as in Kubernetes */

struct awaited_deletion {
    char *object_key, *uid;
};
struct doubt {
    struct kube_client *client;
    bool is_list;
    int64_t due_ms; /* monotonic */
};
struct expectation {
    unsigned long long version;
    struct awaited_deletion *deletions;
    size_t deletion_count;
    int64_t since_ms;
    struct strmap doubts; /* paths of objects or lists -> struct doubt */
};
struct expectations {
    pthread_mutex_t lock;
    struct strmap by_key;
};

static void drop_deletions(struct expectation *x)
{
    for (size_t i = 0; i < x->deletion_count; i++) {
        free(x->deletions[i].object_key);
        free(x->deletions[i].uid);
    }
    free(x->deletions);
    x->deletions = NULL;
    x->deletion_count = 0;
}

static void expectation_free(void *p)
{
    if (!p)
        return;
    drop_deletions(p);
    strmap_clear(&((struct expectation *)p)->doubts, free);
    free(p);
}

struct expectations *expectations_new(void)
{
    struct expectations *e = mem_alloc(sizeof(*e));
    pthread_mutex_init(&e->lock, NULL);
    return e;
}

void expectations_free(struct expectations *e)
{
    if (!e)
        return;
    strmap_clear(&e->by_key, expectation_free);
    pthread_mutex_destroy(&e->lock);
    free(e);
}

static struct expectation *expectation_of(struct expectations *e, const char *key)
{
    struct expectation *x = strmap_get(&e->by_key, key);
    if (!x) {
        x = mem_alloc(sizeof(*x));
        strmap_put(&e->by_key, key, x);
    }
    x->since_ms = time_monotonic_ms();
    return x;
}

void expectations_wrote(struct expectations *e, const char *key,
                        unsigned long long resource_version)
{
    pthread_mutex_lock(&e->lock);
    struct expectation *x = expectation_of(e, key);
    if (resource_version > x->version)
        x->version = resource_version;
    pthread_mutex_unlock(&e->lock);
}

void expectations_deleted(struct expectations *e, const char *key, const char *object_key,
                          const char *uid)
{
    pthread_mutex_lock(&e->lock);
    struct expectation *x = expectation_of(e, key);
    ARRAY_GROW(x->deletions, x->deletion_count);
    x->deletions[x->deletion_count++] =
        (struct awaited_deletion){.object_key = mem_strdup(object_key), .uid = mem_strdup(uid)};
    pthread_mutex_unlock(&e->lock);
}

static void add_doubt(struct expectations *e, const char *key, const char *path, struct doubt doubt)
{
    pthread_mutex_lock(&e->lock);
    struct strmap_entry *entry = strmap_at(&expectation_of(e, key)->doubts, path);
    if (!entry->value)
        entry->value = mem_alloc(sizeof doubt);
    struct doubt *known = entry->value;
    if (doubt.due_ms >= known->due_ms)
        *known = doubt;
    pthread_mutex_unlock(&e->lock);
}

void expectations_maybe_created(struct expectations *e, const char *key, struct kube_client *client,
                                const char *path)
{
    add_doubt(e, key, path, (struct doubt){.client = client});
}

void expectations_maybe_generated(struct expectations *e, const char *key,
                                  struct kube_client *client, const char *list_path,
                                  int64_t delay_ms)
{
    add_doubt(e, key, list_path, (struct doubt){client, true, time_monotonic_ms() + delay_ms});
}

/* A list's own version may be that of another resource, which the cache would not reach. */
static bool resolve_doubt(struct expectations *e, const char *key, const char *path,
                          const struct doubt *doubt)
{
    if (time_monotonic_ms() < doubt->due_ms)
        return false;
    cleanup_error struct error *why = NULL;
    cleanup_json cJSON *found = doubt->is_list ? kube_get_metadata(doubt->client, path, &why)
                                               : get_or_list(doubt->client, path, &why);
    if (!found)
        return !outcome_unknown(why) && why->code != 429;
    if (!doubt->is_list)
        expectations_wrote(e, key, meta_version(found));
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(found, "items"))
        expectations_wrote(e, key, meta_version(item));
    return true;
}

/* False while the API does not say. */
static bool resolve_doubts(struct expectations *e, const char *key)
{
    cleanup_strmap struct strmap doubts = {0};
    pthread_mutex_lock(&e->lock);
    struct expectation *x = strmap_get(&e->by_key, key);
    if (x) {
        doubts = x->doubts;
        x->doubts = (struct strmap){0};
    }
    pthread_mutex_unlock(&e->lock);
    bool resolved = true;
    STRMAP_EACH (doubt, &doubts) {
        if (!resolve_doubt(e, key, doubt->key, doubt->value)) {
            add_doubt(e, key, doubt->key, *(struct doubt *)doubt->value);
            resolved = false;
        }
        free(doubt->value);
    }
    return resolved;
}

bool expectations_met(struct expectations *e, const char *key, struct informer *cache)
{
    if (!resolve_doubts(e, key))
        return false;
    pthread_mutex_lock(&e->lock);
    struct expectation *x = strmap_get(&e->by_key, key);
    bool met = true;
    if (x && time_monotonic_ms() - x->since_ms < EXPECTATION_LIFETIME_MS) {
        if (x->version && informer_resource_version(cache) < x->version)
            met = false;
        for (size_t i = 0; met && i < x->deletion_count; i++) {
            cleanup_object struct kube_object *o = informer_get(cache, x->deletions[i].object_key);
            met = !o || strcmp(o->uid, x->deletions[i].uid) != 0 || meta_deleting(o->json);
        }
    }
    if (x && met) {
        strmap_remove(&e->by_key, key);
        expectation_free(x);
    }
    pthread_mutex_unlock(&e->lock);
    return met;
}

void expectations_forget(struct expectations *e, const char *key)
{
    pthread_mutex_lock(&e->lock);
    expectation_free(strmap_remove(&e->by_key, key));
    pthread_mutex_unlock(&e->lock);
}
