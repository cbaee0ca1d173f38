/* The CustomResourceDefinition controller, on a thread of its own. A round reads the definitions
 * that have changed or are not settled, checks their names and publishes their resources; only then
 * does it write conditions and delete the objects of terminating ones. The first round runs before
 * the server takes requests, and writes nothing. */
#include "apiserver/object/metadata.h"
#include "apiserver/crd/controller.h"
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/crd/conversion.h"
#include "apiserver/crd/custom.h"
#include "apiserver/crd/names.h"
#include "apiserver/crd/status.h"
#include "apiserver/object/group_names.h"
#include "apiserver/storage/follower.h"
#include "apiserver/storage/keys.h"
#include "common/api/conditions.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

/* "Established" tells clients to come: by then the other apiservers have heard of it too. */
#define ESTABLISH_MS 300
#define RETRY_MS     250

/* One definition as this server serves it. A round looks only at those that have changed, or that something is still to be done for: there
 * may be a thousand. */
struct served {
    struct served *next; /* in the order of names, as the cache has them */
    char *name, *uid;
    uint64_t revision;   /* that was looked at last */
    cJSON *summary;      /* what names are judged by; in self.summaries */
    cJSON *crd;          /* parsed, during a round that looks at it */
    bool settled;        /* nothing is to be done until it changes */
    bool is_unread;      /* its objects could not be read */
    int64_t generation;
    bool deleting, accepted;
    int64_t since_ms;       /* monotonic */
    struct custom *custom;  /* held; NULL: nothing can be served */
    struct custom *earlier; /* held: of the same form, but not deleting; its watches go on */
};

/* One per process, and the thread's own. */
static struct {
    struct storage *storage;
    const struct resource *resource;
    struct cache_follower follower;
    bool has_started;
    sem_t wake;
    struct served *served;
    cJSON *summaries; /* of all definitions */
    atomic_bool published; /* what is served has not changed since */
} self;

/* --- what is served --- */

/* Requests that hold the resource go on; its watches end. */
static void release_replaced(struct custom *custom)
{
    if (custom)
        atomic_store(&custom->origin.replaced, true);
    custom_release(custom);
}

/* NULL when its objects cannot be read yet. */
static struct custom *build_custom_resources(const struct served *s, const cJSON *crd,
                                             bool deleting)
{
    struct custom *custom = custom_build(crd, deleting);
    cleanup_error struct error *err = NULL;
    custom->origin.unlisted = definition_awaits_ca_bundle(crd);
    if (!custom->stored ||
        (custom->origin.cache = storage_add_cache(self.storage, custom->stored, !self.has_started, &err)))
        return custom;
    log_warn("The objects of a custom resource cannot be read yet", "crd", s->name, "err",
             error_message(err));
    custom_release(custom);
    return NULL;
}

/* The definition as it is to be served: new names wait until they are accepted, the old ones stay.
 * NULL when it has none. */
static cJSON *to_serve(const cJSON *crd, bool accepted)
{
    if (!accepted && !condition_is(crd, "Established", "True"))
        return NULL;
    cJSON *out = json_dup(crd);
    if (!accepted)
        json_set(out, "spec.names", json_dup(json_path(crd, "status.acceptedNames")));
    return out;
}

/* False when its objects cannot be read yet. */
static bool serve_definition(struct served *s, const cJSON *crd, bool accepted)
{
    const char *uid = json_str_or(crd, "metadata.uid", "");
    int64_t generation = json_int(crd, "metadata.generation", 0);
    bool deleting = json_str(crd, "metadata.deletionTimestamp") != NULL;
    bool same_uid = s->uid && !strcmp(s->uid, uid);
    if (same_uid && s->generation == generation && s->deleting == deleting &&
        s->accepted == accepted && s->custom)
        return true;
    cleanup_json cJSON *wanted = to_serve(crd, accepted);
    struct custom *custom = wanted ? build_custom_resources(s, wanted, deleting) : NULL;
    if (wanted && !custom)
        return false;
    /* As in Kubernetes only another spec is another form, for which watches end. */
    bool same_form = same_uid && custom && s->custom &&
                     json_equal(json_get(s->custom->definition, "spec"), json_get(wanted, "spec"));
    if (!same_uid)
        s->since_ms = time_monotonic_ms();
    self.published = false;
    release_replaced(s->earlier);
    s->earlier = same_form ? s->custom : NULL;
    if (!same_form)
        release_replaced(s->custom);
    s->custom = custom;
    free(s->uid);
    s->uid = mem_strdup(uid);
    s->generation = generation;
    s->deleting = deleting;
    s->accepted = accepted;
    return true;
}

/* By group, then the version that clients prefer, then name: the order of discovery. */
static int in_order(const void *a, const void *b)
{
    const struct resource *x = *(const struct resource *const *)a,
                          *y = *(const struct resource *const *)b;
    int order = x->origin->unlisted - y->origin->unlisted;
    if (!order)
        order = strcmp(x->group, y->group);
    if (!order)
        order = api_versions_compare(x->version, y->version);
    return order ? order : strcmp(x->plural, y->plural);
}

static void publish_served_resources(void)
{
    if (self.published)
        return;
    self.published = true;
    size_t n = 0;
    for (struct served *s = self.served; s; s = s->next)
        n += s->custom ? s->custom->count : 0;
    cleanup_free const struct resource **list = mem_alloc(sizeof *list * (n + 1));
    n = 0;
    for (struct served *s = self.served; s; s = s->next)
        for (size_t i = 0; s->custom && i < s->custom->count; i++)
            list[n++] = s->custom->served[i];
    array_sort(list, n, sizeof *list, in_order);
    resource_set_custom(list, n);
}

/* --- conditions --- */
static cJSON *change_conditions(void *userdata, cJSON *current, const struct stored *stored,
                                struct error **err)
{
    (void)stored;
    (void)err;
    cJSON *crd = json_dup(current);
    if (definition_set_status(crd, userdata))
        return crd;
    cJSON_Delete(crd);
    return NULL;
}

/* --- deletion --- */
static cJSON *mark_deleted(void *userdata, cJSON *current, const struct stored *stored,
                           struct error **err)
{
    (void)userdata;
    (void)stored;
    (void)err;
    if (json_str(current, "metadata.deletionTimestamp"))
        return NULL;
    cJSON *o = json_dup(current);
    meta_mark_deleted(o, time_now_seconds(), 0);
    return o;
}

/* True when none is left. */
static bool clear_instances(const struct served *s)
{
    const struct resource *r = s->custom ? s->custom->stored : NULL;
    if (!r)
        return true;
    struct stored **items = NULL;
    size_t count = 0;
    if (!storage_list(self.storage, r, NULL, &items, &count, NULL, NULL))
        return false;
    for (size_t i = 0; i < count; i++) {
        cleanup_json cJSON *o = json_parse(items[i]->json, items[i]->len, NULL);
        const char *ns = items[i]->ns, *name = items[i]->name;
        struct stored *last;
        if (cJSON_GetArraySize(json_path(o, "metadata.finalizers"))) {
            struct storage_update u = {.change = mark_deleted};
            last = storage_update(self.storage, r, ns, name, &u, NULL);
        } else {
            last = storage_delete(self.storage, r, ns, name, items[i]->uid, items[i]->revision, NULL, 0, NULL);
        }
        stored_unref(last);
        stored_unref(items[i]);
    }
    free(items);
    size_t left = 0;
    if (!storage_list(self.storage, r, NULL, &items, &left, NULL, NULL))
        return false;
    for (size_t i = 0; i < left; i++)
        stored_unref(items[i]);
    free(items);
    return left == 0;
}

static cJSON *drop_finalizer(void *userdata, cJSON *current, const struct stored *stored,
                             struct error **err)
{
    struct storage_update *u = userdata;
    (void)stored;
    (void)err;
    cJSON *o = json_dup(current), *list = json_path(o, "metadata.finalizers"), *f;
    cJSON_ArrayForEach(f, list) if (cJSON_IsString(f) && !strcmp(f->valuestring, CLEANUP_FINALIZER)) break;
    if (!f) {
        cJSON_Delete(o);
        return NULL;
    }
    cJSON_Delete(cJSON_DetachItemViaPointer(list, f));
    condition_set(conditions_ensure(o), "Terminating", "False", "InstanceDeletionCompleted",
                  "removed all instances");
    u->delete_instead = !list->child;
    if (!list->child)
        json_remove(o, "metadata.finalizers");
    return o;
}

/* --- the loop --- */
/* A single apiserver waits for nobody: a late write of the status would conflict with the update
 * of a client that has already found the resource in discovery. */
static bool is_served_everywhere(const struct served *s, const cJSON *crd)
{
    cleanup_storage_key_list struct storage_key_list apiservers = {0};
    return s->custom && (condition_is(crd, "Established", "True") ||
                         time_monotonic_ms() - s->since_ms >= ESTABLISH_MS ||
                         (storage_key_list_read(self.storage, APISERVER_LEASES, &apiservers, NULL) &&
                          apiservers.count == 1));
}

/* Writes what is to be written. True when it must be looked at again soon. Takes names. */
static bool follow_up(struct served *s, const cJSON *crd, const struct names_verdict *names)
{
    struct definition_state v = {
        .names = *names, .served = is_served_everywhere(s, crd), .deleting = s->deleting};
    cleanup_json cJSON *tried = json_dup(crd);
    if (definition_set_status(tried, &v)) {
        struct storage_update u = {.change = change_conditions, .userdata = &v};
        cleanup_stored struct stored *written =
            storage_update(self.storage, self.resource, NULL, s->name, &u, NULL);
        if (!written)
            return true;
    }
    if (!s->deleting || !definition_has_finalizer(crd))
        return !names->reason && !v.served;
    if (!clear_instances(s))
        return true;
    struct storage_update u = {.change = drop_finalizer};
    u.userdata = &u;
    stored_unref(storage_update(self.storage, self.resource, NULL, s->name, &u, NULL));
    return false;
}

static void stop_serving_definition(struct served *s)
{
    self.published = false;
    release_replaced(s->earlier);
    release_replaced(s->custom);
    cJSON_Delete(cJSON_DetachItemViaPointer(self.summaries, s->summary));
    cJSON_Delete(s->crd);
    free(s->name);
    free(s->uid);
    free(s);
}

static void copy_member(cJSON *to, const cJSON *from, const char *path)
{
    const cJSON *v = json_path(from, path);
    if (v)
        json_set(to, path, json_dup(v));
}

/* What names_judge() looks at. */
static void summarize(struct served *s)
{
    cJSON *summary = cJSON_CreateObject();
    copy_member(summary, s->crd, "metadata.name");
    copy_member(summary, s->crd, "metadata.creationTimestamp");
    copy_member(summary, s->crd, "spec.group");
    copy_member(summary, s->crd, "spec.names");
    copy_member(summary, s->crd, "status.acceptedNames");
    if (s->summary)
        cJSON_ReplaceItemViaPointer(self.summaries, s->summary, summary);
    else
        cJSON_AddItemToArray(self.summaries, summary);
    s->summary = summary;
}

/* Follows the cache: both are in the order of names. What has changed, or is not settled, is parsed. */
static void scan_definitions(void)
{
    uint64_t revision;
    struct tree_root *root = cache_snapshot(self.follower.cache, &revision);
    struct tree_cursor cursor;
    struct stored *o;
    struct served **link = &self.served;
    tree_seek(&cursor, root, "", false);
    while ((o = tree_next(&cursor))) {
        while (*link && strcmp((*link)->name, o->name) < 0) {
            struct served *gone = *link;
            *link = gone->next;
            stop_serving_definition(gone);
        }
        if (!*link || strcmp((*link)->name, o->name) != 0) {
            struct served *new = mem_alloc(sizeof *new);
            *new = (struct served){.next = *link, .name = mem_strdup(o->name)};
            *link = new;
        }
        struct served *s = *link;
        link = &s->next;
        if (s->settled && s->revision == o->revision)
            continue;
        s->crd = json_parse(o->json, o->len, NULL);
        if (s->revision != o->revision)
            summarize(s);
        s->revision = o->revision;
    }
    while (*link) {
        struct served *gone = *link;
        *link = gone->next;
        stop_serving_definition(gone);
    }
    tree_root_unref(root);
}

/* Takes definitions from a shared position in the list. Each is independent of the others. */
static void *serve_definitions(void *position)
{
    struct served *_Atomic *next = position;
    for (struct served *s; (s = atomic_load(next));) {
        if (!atomic_compare_exchange_strong(next, &s, s->next) || !s->crd)
            continue;
        cleanup_names_verdict struct names_verdict names = names_judge(s->crd, self.summaries);
        s->is_unread = !serve_definition(s, s->crd, !names.reason) && !names.reason;
        /* Names that are refused may become free when another definition changes. */
        s->settled = !s->is_unread && !names.reason;
    }
    return NULL;
}

/* At the start, the objects of all definitions are loaded, so several threads share them. */
static void serve_all_definitions(bool is_start)
{
    enum { HELPERS = 3, DEFINITIONS_PER_THREAD = 16 };
    struct served *_Atomic next = self.served;
    pthread_t helpers[HELPERS];
    int started = 0, wanted = is_start ? cJSON_GetArraySize(self.summaries) / DEFINITIONS_PER_THREAD : 0;
    while (started < wanted && started < HELPERS && !pthread_create(&helpers[started], NULL, serve_definitions, (void *)&next))
        started++;
    serve_definitions((void *)&next);
    while (started)
        pthread_join(helpers[--started], NULL);
}

/* True when it must be called again soon. write: the first round, before anything is served, only
 * reads. */
static bool sync_definitions(bool write)
{
    bool again = false;
    scan_definitions();
    serve_all_definitions(!write);
    publish_served_resources();
    for (struct served *s = self.served; s; s = s->next) {
        if (!s->crd)
            continue;
        again |= s->is_unread;
        cleanup_names_verdict struct names_verdict names = write ? names_judge(s->crd, self.summaries) : (struct names_verdict){0};
        if (write && follow_up(s, s->crd, &names)) {
            s->settled = false;
            again = true;
        }
        s->settled &= write;
        json_cleanup(&s->crd);
    }
    return again || !write;
}

static void *follow_definitions(void *unused)
{
    for (bool again = true;; again = sync_definitions(true)) {
        if (again)
            thread_sem_wait_until(&self.wake, time_monotonic_ms() + RETRY_MS);
        else
            sem_wait(&self.wake);
        cache_follower_take(&self.follower);
    }
    return unused;
}

bool crd_start(struct storage *storage, struct error **err)
{
    self.storage = storage;
    conversion_start(storage);
    self.resource = resource_find("apiextensions.k8s.io", "v1", "customresourcedefinitions");
    self.summaries = cJSON_CreateArray();
    sem_init(&self.wake, 0, 0);
    cache_follow(&self.follower, storage_cache(storage, self.resource), &self.wake);
    sync_definitions(false); /* before the first request comes */
    self.has_started = true;
    return thread_start_detached(follow_definitions, NULL, err);
}
