/* The reflector: list, then watch from that resourceVersion on, for ever. Only the informer's
 * thread changes the store, and it calls handlers without the lock. A new list is compared with the
 * store, so handlers hear only of what differs. During a long list of packed objects, a second
 * thread stores them in its place. While the watch is quiet, there is no thread (base/parking.h).
 * https://kubernetes.io/docs/reference/using-api/api-concepts/#efficient-detection-of-changes */
#include "common/client/informer.h"
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/backoff.h"
#include "common/client/informer_store.h"
#include "common/json/json.h"
#include "common/json/json_arena.h"
#include "common/json/json_fields.h"
#include "common/json/json_packed.h"
#include "common/json/json_skim.h"
#include "common/client/kube_client_list.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/pipeline.h"
#include "common/base/text.h"
#include "common/trace/span_step.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/client/offline.h"
#include "common/client/served.h"
#include "common/client/retry.h"

#define BACKOFF_MIN_MS 100
#define BACKOFF_MAX_MS 5000
#define REFUSED_MAX_MS                                                                                       \
    1000 /* when nobody answers, which costs nobody anything: servers are back within a second or two */
#define WATCH_MIN_S    300   /* watches are ended by the server after 5 to 10 minutes, spread by chance */
#define SILENCE_MAX_MS 90000 /* bookmarks come each minute; a longer silence is a dead server */
#define THROTTLED_QUIET_MS 30000 /* a server that has just started answers 429 while it loads */
#define UNSERVED_MIN_MS 1000
#define UNSERVED_MAX_MS 30000

static unsigned long long version(const char *resource_version)
{
    return strtoull(resource_version, NULL, 10);
}

struct handler {
    struct handler *next;
    informer_handler *fn;
    void *userdata;
    bool skips_first_list;
};

struct informer {
    struct kube_client *client;
    char *api_version, *resource, *ns, *label_selector, *field_selector;
    const char *_Atomic used_version; /* api_version, or its beta version */
    bool optional;
    char *kind; /* of the items, learned from the list */
    struct handler *handlers;
    bool shares_json;
    const char *(*packed_family)(const cJSON *object);
    struct json_fields fields, event_fields; /* of an object, and of a watch event */
    struct informer_sink sink;
    void (*strip)(cJSON *object);
    struct offline_copy *saved; /* NULL: none */
    bool started; /* and not yet ended; guarded by the lock */
    volatile bool stop;

    pthread_mutex_t lock; /* of the store and the wake-ups below */
    pthread_cond_t changed;
    struct store store;
    atomic_bool synced, unserved;
    char resource_version[32]; /* written by the thread, under the lock */

    /* The thread's own. */
    bool must_list;       /* no usable resourceVersion */
    bool list_consistent; /* the last resourceVersion was refused: ask for the newest state */
    bool other_history;   /* the server went back to an older state: equal versions are not equal objects */
    bool heard;           /* the current watch brought something */
    bool failing;         /* an error was logged and nothing worked since */
    unsigned seed;
    struct error *watch_error; /* an ERROR event */
    struct kube_stream *suspended;
    int backoff_ms;
    int64_t began_ms, failing_since_ms; /* of the current list or watch; 0: nothing is failing */
};

static void choose_fields(struct informer *i, const struct informer_options *o)
{
    json_fields_add(&i->fields, o->sink ? "" : o->metadata_only ? "metadata" : o->fields ? o->fields : "*");
    json_fields_add(&i->fields, "apiVersion kind metadata.name metadata.namespace metadata.uid "
                                "metadata.resourceVersion -metadata.managedFields");
    json_fields_add(&i->event_fields, "type");
    json_fields_add_below(&i->event_fields, "object", &i->fields);
}

struct informer *informer_new(const struct informer_options *o)
{
    struct informer *i = mem_alloc(sizeof(*i));
    i->client = o->client;
    i->used_version = i->api_version = mem_strdup(o->api_version);
    i->optional = o->optional;
    i->resource = mem_strdup(o->resource);
    i->ns = mem_strdup(o->ns);
    i->label_selector = mem_strdup(o->label_selector);
    i->field_selector = mem_strdup(o->field_selector);
    pthread_mutex_init(&i->lock, NULL);
    thread_cond_init(&i->changed);
    store_init(&i->store);
    i->must_list = true;
    i->backoff_ms = BACKOFF_MIN_MS;
    choose_fields(i, o);
    if (o->sink)
        i->sink = *o->sink;
    i->shares_json = o->shares_json;
    i->packed_family = o->packed_family;
    i->strip = o->strip;
    i->saved = offline_copy_new(o->resource, o->saved_subset);
    i->list_consistent = o->consistent;
    i->seed = (unsigned)time_now_micros() ^ (unsigned)(uintptr_t)i;
    return i;
}

static void append_handler(struct informer *i, struct handler handler)
{
    struct handler **at = &i->handlers;
    while (*at)
        at = &(*at)->next;
    *at = mem_dup(&handler, sizeof handler);
}

void informer_add_handler(struct informer *i, informer_handler *fn, void *userdata)
{
    append_handler(i, (struct handler){.fn = fn, .userdata = userdata});
}

void informer_add_change_handler(struct informer *i, informer_handler *fn, void *userdata)
{
    append_handler(i, (struct handler){.fn = fn, .userdata = userdata, .skips_first_list = true});
}

void informer_add_index(struct informer *i, const char *index_name, informer_index_fn *fn)
{
    store_add_index(&i->store, index_name, fn);
}

static void notify(struct informer *i, enum informer_event event, const struct kube_object *old,
                   const struct kube_object *new_object)
{
    span_set_delivered((new_object ? new_object : old)->resource_version);
    for (struct handler *h = i->handlers; h; h = h->next)
        if (!h->skips_first_list || informer_synced(i))
            h->fn(h->userdata, event, old, new_object);
    span_set_delivered(NULL);
}

static bool stopped(const struct informer *i)
{
    return __atomic_load_n(&i->stop, __ATOMIC_ACQUIRE);
}

/* With the lock held. */
static void set_resource_version(struct informer *i, const char *rv)
{
    if (rv && *rv)
        snprintf(i->resource_version, sizeof(i->resource_version), "%s", rv);
}

/* Does the server tell of something older than what it told before? Then its store was restored from a backup. */
static bool is_past(const struct informer *i, const char *rv)
{
    return rv && *rv && version(rv) < version(i->resource_version);
}

static void remove_object(struct informer *i, const char *key)
{
    pthread_mutex_lock(&i->lock);
    cleanup_object struct kube_object *gone = store_remove(&i->store, key);
    pthread_mutex_unlock(&i->lock);
    notify(i, INFORMER_DELETED, gone, NULL);
}

/* Stores the object in place of `old` (or NULL), with the version that the store now has, and tells the
 * handlers. */
static void upsert(struct informer *i, const struct kube_object *old, struct kube_object *o, const char *rv)
{
    /* Deleted and made again while we were not looking: two objects, not one that changed. */
    if (old && strcmp(old->uid, o->uid) != 0) {
        remove_object(i, o->key);
        old = NULL;
    }
    pthread_mutex_lock(&i->lock);
    store_put(&i->store, o);
    set_resource_version(i, rv);
    pthread_mutex_unlock(&i->lock);
    notify(i, old ? INFORMER_UPDATED : INFORMER_ADDED, old, o);
}

/* An object as the store keeps it: a reference to one of the two. */
struct prepared {
    struct kube_object *object;
    struct json_packed *packed;
};

/* Takes the tree. Items of a list come without apiVersion and kind. */
static struct prepared prepare(struct informer *i, cJSON *json)
{
    if (!json_get(json, "apiVersion"))
        json_set_str(json, "apiVersion", i->used_version);
    if (!json_get(json, "kind") && i->kind)
        json_set_str(json, "kind", i->kind);
    if (i->strip)
        i->strip(json);
    const char *family = i->packed_family ? i->packed_family(json) : NULL;
    if (!family)
        return (struct prepared){.object = i->shares_json ? kube_object_new_shared(json) : kube_object_new(json)};
    struct prepared prepared = {.packed = json_pack(json, family)};
    cJSON_Delete(json);
    return prepared;
}

static struct kube_object *take_object(struct prepared prepared)
{
    struct kube_object *o = prepared.packed ? kube_object_unpack(prepared.packed) : prepared.object;
    json_packed_unref(prepared.packed);
    return o;
}

/* A tree that is only copied into shared blocks would leave holes between them in the heap. */
static void enter_arena(const struct informer *i)
{
    if (i->shares_json || i->sink.set)
        json_arena_enter();
}

static void add_selectors(const struct informer *i, struct buf *path)
{
    kube_query(path, "labelSelector", i->label_selector);
    kube_query(path, "fieldSelector", i->field_selector);
}

struct listing {
    struct informer *informer;
    bool begun;
    struct offline_copy *saved; /* NULL if the items are not to be saved */
    struct pipeline *pipeline;  /* to store_item(); NULL: it is called directly */
};

static void store_item(void *informer, const void *prepared)
{
    struct informer *i = informer;
    cleanup_object struct kube_object *o = take_object(*(const struct prepared *)prepared);
    cleanup_object struct kube_object *old = store_get(&i->store, o->key);
    if (old && !i->other_history && !strcmp(old->resource_version, o->resource_version) && !strcmp(old->uid, o->uid))
        store_confirm(&i->store, o->key);
    else
        upsert(i, old, o, NULL);
}

static void wait_until_stored(struct listing *l)
{
    pipeline_finish(l->pipeline);
    l->pipeline = NULL;
}

static void on_list_head(void *userdata, const cJSON *head)
{
    struct listing *l = userdata;
    struct informer *i = l->informer;
    wait_until_stored(l); /* the items from a server that has failed */
    l->begun = true;
    offline_copy_begin_list(l->saved);
    i->other_history |= is_past(i, json_str(head, "metadata.resourceVersion"));
    const char *list_kind = json_str_or(head, "kind", "");
    size_t n = strlen(list_kind);
    if (!i->kind && n > 4 && !strcmp(list_kind + n - 4, "List"))
        i->kind = mem_strndup(list_kind, n - 4);
    store_mark_all_stale(&i->store);
    if (i->sink.set)
        i->sink.list_begins(i->sink.userdata);
}

static bool on_list_item(void *userdata, const char *text, size_t len)
{
    struct listing *l = userdata;
    struct informer *i = l->informer;
    if (*text != '{')
        return true;
    offline_copy_add_item(l->saved, i->kind, text, len);
    if (i->sink.set) {
        span_set_delivered_text(text, len);
        i->sink.set(i->sink.userdata, text, len);
        span_set_delivered(NULL);
        return true;
    }
    enter_arena(i);
    cJSON *json = json_parse_fields(text, len, &i->fields, NULL);
    struct prepared prepared = json ? prepare(i, json) : (struct prepared){0};
    json_arena_leave();
    if (!prepared.object && !prepared.packed)
        return false;
    if (i->packed_family && !l->pipeline)
        l->pipeline = pipeline_new(sizeof prepared, store_item, i);
    if (l->pipeline)
        pipeline_put(l->pipeline, &prepared);
    else
        store_item(i, &prepared);
    return true;
}

static void end_list(struct informer *i, const char *rv)
{
    cleanup_strmap struct strmap unlisted = {0};
    store_stale_keys(&i->store, &unlisted);
    STRMAP_EACH (e, &unlisted)
        remove_object(i, e->key);
    if (i->sink.set)
        i->sink.list_ends(i->sink.userdata);
    pthread_mutex_lock(&i->lock);
    set_resource_version(i, rv);
    atomic_store(&i->unserved, false);
    atomic_store(&i->synced, true);
    pthread_cond_broadcast(&i->changed);
    pthread_mutex_unlock(&i->lock);
}

static bool list(struct informer *i, struct error **err)
{
    cleanup_buf struct buf path = {0};
    kube_path(&path, i->used_version, i->resource, i->ns, NULL, NULL);
    /* The first list may come from the server's cache; after a refusal we want the newest state, and never
     * one older than what was seen already. */
    if (i->list_consistent)
        buf_adds(&path, "?limit=0");
    else
        kube_query(&path, "resourceVersion", *i->resource_version ? i->resource_version : "0");
    add_selectors(i, &path);
    struct listing l = {.informer = i, .saved = i->saved};
    const struct json_list_handlers handlers = {on_list_head, on_list_item, &l};
    cleanup_json cJSON *answer = kube_list_items(i->client, path.data, &handlers, err);
    wait_until_stored(&l);
    i->list_consistent |= l.begun && !answer; /* the store may be ahead of our resourceVersion now */
    if (!answer)
        return false;
    if (!cJSON_IsArray(json_get(answer, "items")) && !cJSON_IsNull(json_get(answer, "items"))) {
        error_setf(err, "listing %s: the response is not a list", i->resource);
        return false;
    }
    const char *rv = json_str(answer, "metadata.resourceVersion");
    if (is_past(i, rv) && !i->other_history) { /* it came after the items, which were compared wrongly */
        i->other_history = true;
        return true;
    }
    if (!l.begun) /* "items": null */
        on_list_head(&l, answer);
    offline_copy_end_list(i->saved);
    end_list(i, rv);
    i->must_list = i->list_consistent = i->other_history = false;
    return true;
}

static void fall_back_to_saved(struct informer *i, const struct error *failure)
{
    i->must_list = i->list_consistent = true;
    cleanup_json cJSON *items = offline_copy_note_failure(i->saved, failure);
    if (!items)
        return;
    struct listing l = {.informer = i};
    i->other_history = true; /* they have been adapted, and kept their resourceVersion */
    on_list_head(&l, NULL);
    for (const cJSON *item = items->child; item; item = item->next)
        on_list_item(&l, item->valuestring, strlen(item->valuestring));
    wait_until_stored(&l);
    end_list(i, NULL);
}

static void pass_to_sink(struct informer *i, bool deleted, const char *line, size_t len)
{
    struct json_slice event = {line, line + len}, name, value;
    while (json_next_member(&event, &name, &value))
        if (json_slice_is(&name, "object"))
            (deleted ? i->sink.deleted : i->sink.set)(i->sink.userdata, value.at, (size_t)(value.end - value.at));
}

/* Later events would move the resourceVersion past the change that this one carried. */
static bool on_unreadable_event(struct informer *i, const char *line, size_t len)
{
    while (len && json_is_space(line[len - 1]))
        len--;
    if (!len)
        return !stopped(i);
    i->must_list = i->list_consistent = true;
    error_set(&i->watch_error, 500, "", "cannot parse a watch event; listing again");
    return false;
}

static bool on_watch_line(void *userdata, const char *line, size_t len)
{
    struct informer *i = userdata;
    enter_arena(i);
    cleanup_json cJSON *event = json_parse_fields(line, len, &i->event_fields, NULL);
    json_arena_leave();
    const char *type = json_str_or(event, "type", "");
    cJSON *object = json_get(event, "object");
    if (!cJSON_IsObject(object) || !one_of(type, "ADDED,MODIFIED,DELETED,BOOKMARK,ERROR"))
        return on_unreadable_event(i, line, len);
    if (!strcmp(type, "ERROR")) {
        cleanup_json cJSON *whole = json_parse(line, len, NULL);
        object = json_get(whole, "object");
        int code = (int)json_int(object, "code", 500);
        bool gone = code == 410 || !strcmp(json_str_or(object, "reason", ""), "Expired");
        error_set(&i->watch_error, gone ? 410 : code, gone ? "Expired" : "", "%s",
                  json_str_or(object, "message", "unknown"));
        return false;
    }
    i->heard = true;
    cleanup_free char *rv = mem_strdup(json_str_or(object, "metadata.resourceVersion", ""));
    if (is_past(i, rv)) {
        i->other_history = true;
        error_set(&i->watch_error, 410, "Expired", "the server went back from resource version %s to %s",
                  i->resource_version, rv);
        return false;
    }
    offline_copy_add_event(i->saved, line, len);
    if (i->sink.set) {
        span_set_delivered(rv);
        if (!strcmp(type, "ADDED") || !strcmp(type, "MODIFIED") || !strcmp(type, "DELETED"))
            pass_to_sink(i, !strcmp(type, "DELETED"), line, len);
        span_set_delivered(NULL);
        pthread_mutex_lock(&i->lock);
        set_resource_version(i, rv);
        pthread_mutex_unlock(&i->lock);
    } else if (!strcmp(type, "ADDED") || !strcmp(type, "MODIFIED")) {
        cJSON_DetachItemViaPointer(event, object);
        cleanup_object struct kube_object *o = take_object(prepare(i, object)), *old = store_get(&i->store, o->key);
        upsert(i, old, o, rv);
    } else if (!strcmp(type, "DELETED")) {
        cJSON_DetachItemViaPointer(event, object);
        cleanup_object struct kube_object *last = take_object(prepare(i, object));
        pthread_mutex_lock(&i->lock);
        cleanup_object struct kube_object *old = store_remove(&i->store, last->key);
        set_resource_version(i, rv);
        pthread_mutex_unlock(&i->lock);
        if (old)
            notify(i, INFORMER_DELETED, strcmp(old->uid, last->uid) ? old : last, NULL);
    } else if (!strcmp(type, "BOOKMARK")) {
        pthread_mutex_lock(&i->lock);
        set_resource_version(i, rv);
        pthread_mutex_unlock(&i->lock);
    }
    return !stopped(i);
}

static bool begin_watch(struct informer *i, struct error **err)
{
    cleanup_buf struct buf path = {0};
    kube_path(&path, i->used_version, i->resource, i->ns, NULL, NULL);
    buf_adds(&path, "?watch=true&allowWatchBookmarks=true");
    kube_query(&path, "resourceVersion", i->resource_version);
    buf_printf(&path, "&timeoutSeconds=%d", WATCH_MIN_S + (int)(rand_r(&i->seed) % WATCH_MIN_S));
    add_selectors(i, &path);
    i->heard = false;
    return kube_stream_until_quiet(i->client, path.data, on_watch_line, i, &i->stop, SILENCE_MAX_MS, &i->suspended,
                                   err);
}

static bool watch(struct informer *i, struct error **err)
{
    bool ok = i->suspended ? kube_stream_resume(i->client, &i->suspended, err) : begin_watch(i, err);
    if (i->watch_error) {
        error_move(err, i->watch_error);
        i->watch_error = NULL;
        ok = false;
    }
    return ok;
}

/* Waits, unless told to stop, with up to a quarter more by chance so that clients don't come all at once. */
static void pause_ms(struct informer *i, int ms)
{
    int64_t until = time_monotonic_ms() + ms + rand_r(&i->seed) % (unsigned)(ms / 4 + 1);
    pthread_mutex_lock(&i->lock);
    while (!stopped(i) && time_monotonic_ms() < until)
        thread_cond_wait_until(&i->changed, &i->lock, until);
    pthread_mutex_unlock(&i->lock);
}

static void mark_unserved(struct informer *i)
{
    pthread_mutex_lock(&i->lock);
    bool was_unserved = atomic_exchange(&i->unserved, true);
    atomic_store(&i->synced, true);
    pthread_cond_broadcast(&i->changed);
    pthread_mutex_unlock(&i->lock);
    if (!was_unserved)
        log_info("The API server does not serve a resource", "apiVersion", i->api_version, "resource",
                 i->resource);
}

/* Lists an optional resource, as soon as the server has a version of it. */
static bool list_when_served(struct informer *i, struct error **err)
{
    const char *beta = served_beta_version(i->api_version, i->resource);
    bool was_missing = false;
    for (int pause = UNSERVED_MIN_MS; !stopped(i); pause = (int)backoff_double(pause, UNSERVED_MAX_MS)) {
        for (int left = beta ? 2 : 1; left > 0; left--) {
            if (list(i, err))
                return true;
            /* A kube-apiserver that is starting refuses everything, so one such failure is not reported. */
            bool is_excused = was_missing && !informer_served(i);
            was_missing = *err && served_is_missing(i->client, i->used_version, i->resource, *err);
            if (!was_missing && !is_excused)
                return false;
            error_free(*err);
            *err = NULL;
            if (!was_missing)
                break;
            i->other_history = true; /* the stored objects may be of the other version */
            i->used_version = beta && i->used_version != beta ? beta : i->api_version;
        }
        mark_unserved(i);
        pause_ms(i, pause);
    }
    return false;
}

static void list_and_watch(void *arg)
{
    struct informer *i = arg;
    while (i->suspended || !stopped(i)) {
        cleanup_error struct error *err = NULL;
        if (!i->suspended)
            i->began_ms = time_monotonic_ms();
        bool listing = i->must_list && !i->suspended;
        bool ok = !listing ? watch(i, &err) : i->optional ? list_when_served(i, &err) : list(i, &err);
        if (i->suspended && kube_stream_park(i->suspended, list_and_watch, i))
            return;
        if (i->suspended)
            continue;
        if (stopped(i))
            break;
        const char *fallback = served_fallback_version(i->api_version);
        if (fallback && err && (err->code == 403 || err->code == 404))
            i->used_version = i->used_version == fallback ? i->api_version : fallback;
        if (i->optional && err && err->code == 404) { /* of a watch */
            i->must_list = i->list_consistent = true;
            pause_ms(i, UNSERVED_MIN_MS);
            continue;
        }
        if (ok && i->failing) {
            log_info("Connection to the API works again", "resource", i->resource);
            i->failing = false;
        }
        bool worked = ok && listing;
        /* A watch that lived was fine, however it ended. */
        if (!listing && (i->heard || (ok && time_monotonic_ms() - i->began_ms > 1000)))
            worked = true;
        if (worked)
            i->backoff_ms = BACKOFF_MIN_MS;
        if (worked || time_monotonic_ms() - i->began_ms > THROTTLED_QUIET_MS)
            i->failing_since_ms = 0;
        if (ok && worked)
            continue;
        if (!i->failing_since_ms)
            i->failing_since_ms = time_monotonic_ms();
        int asked_ms = err && err->code == 429 ? retry_pause_when_throttled(err) : 0;
        if (asked_ms && time_monotonic_ms() - i->failing_since_ms < THROTTLED_QUIET_MS) {
            log_debug(2, "The API server asks to wait", "resource", i->resource, "error", err->message);
            pause_ms(i, asked_ms);
            continue;
        }
        if (err && (err->code == 410 || kube_error_is(err, "Expired") || kube_error_is(err, "Gone"))) {
            log_debug(1, "Listing again", "resource", i->resource, "why", err->message);
            if (!i->list_consistent) {
                i->must_list = i->list_consistent = true;
                continue;
            }
        } else if (err && listing && err->code == 504) {
            i->list_consistent = true; /* this server has not reached our resourceVersion yet */
        }
        if (err) {
            if (!i->failing)
                log_warn(listing ? "Cannot list" : "Watch ended", "resource", i->resource, "error",
                         err->message);
            else
                log_debug(2, listing ? "Cannot list" : "Watch ended", "resource", i->resource, "error",
                          err->message);
            i->failing = i->failing || listing || !i->heard;
            if (i->saved)
                fall_back_to_saved(i, err);
        }
        int pause = err && err->code == 0 ? retry_pause_when_unreachable(i->client, i->failing_since_ms, i->backoff_ms) : i->backoff_ms;
        pause_ms(i, pause > asked_ms ? pause : asked_ms);
        if (pause < i->backoff_ms)
            continue;
        int max = err && err->code == 0 ? REFUSED_MAX_MS : BACKOFF_MAX_MS;
        i->backoff_ms = (int)backoff_double(i->backoff_ms, max);
    }
    pthread_mutex_lock(&i->lock);
    i->started = false;
    pthread_cond_broadcast(&i->changed);
    pthread_mutex_unlock(&i->lock);
}

static void *run_first_thread(void *informer)
{
    list_and_watch(informer);
    return NULL;
}

void informer_start(struct informer *i)
{
    pthread_t thread;
    pthread_mutex_lock(&i->lock);
    if (!i->started && thread_start(&thread, run_first_thread, i)) {
        pthread_detach(thread);
        i->started = true;
    } else if (!i->started) {
        log_error("Cannot start a thread", "resource", i->resource);
    }
    pthread_mutex_unlock(&i->lock);
}

bool informer_wait_synced(struct informer *i)
{
    pthread_mutex_lock(&i->lock);
    while (!stopped(i) && !atomic_load(&i->synced))
        pthread_cond_wait(&i->changed, &i->lock);
    pthread_mutex_unlock(&i->lock);
    return atomic_load(&i->synced);
}

bool informer_synced(const struct informer *i)
{
    return atomic_load(&i->synced);
}

bool informer_served(const struct informer *i)
{
    return !atomic_load(&i->unserved);
}

void informer_wait_served(struct informer *i)
{
    if (informer_served(i))
        return;
    pthread_mutex_lock(&i->lock);
    while (!stopped(i) && !informer_served(i))
        pthread_cond_wait(&i->changed, &i->lock);
    pthread_mutex_unlock(&i->lock);
}

const char *informer_api_version(const struct informer *i)
{
    return i->used_version;
}

struct kube_object *informer_get(struct informer *i, const char *key)
{
    pthread_mutex_lock(&i->lock);
    struct kube_object *o = store_get(&i->store, key);
    pthread_mutex_unlock(&i->lock);
    return o;
}

struct kube_object *informer_get_ns(struct informer *i, const char *ns, const char *name)
{
    if (!ns || !*ns)
        return informer_get(i, name);
    cleanup_free char *key = mem_printf("%s/%s", ns, name);
    return informer_get(i, key);
}

void informer_list(struct informer *i, struct kube_object_list *out)
{
    pthread_mutex_lock(&i->lock);
    store_list(&i->store, out);
    pthread_mutex_unlock(&i->lock);
}

void informer_by_index(struct informer *i, const char *index_name, const char *value,
                       struct kube_object_list *out)
{
    informer_by_group(i, index_name, value, NULL, NULL, out);
}

void informer_by_group(struct informer *i, const char *index_name, const char *value, informer_group_fn *choose,
                       void *ctx, struct kube_object_list *out)
{
    informer_filter_groups(i, index_name, value, &(struct informer_group_filter){.choose = choose, .ctx = ctx}, out);
}

void informer_filter_groups(struct informer *i, const char *index_name, const char *value,
                            const struct informer_group_filter *filter, struct kube_object_list *out)
{
    pthread_mutex_lock(&i->lock);
    store_by_index(&i->store, index_name, value, filter, out);
    pthread_mutex_unlock(&i->lock);
}

size_t informer_count_by_index(struct informer *i, const char *index_name, const char *value)
{
    pthread_mutex_lock(&i->lock);
    size_t count = store_count_by_index(&i->store, index_name, value);
    pthread_mutex_unlock(&i->lock);
    return count;
}

unsigned long long informer_resource_version(struct informer *i)
{
    pthread_mutex_lock(&i->lock);
    unsigned long long rv = version(i->resource_version);
    pthread_mutex_unlock(&i->lock);
    return rv;
}

void informer_stop(struct informer *i)
{
    pthread_mutex_lock(&i->lock);
    __atomic_store_n(&i->stop, true, __ATOMIC_RELEASE);
    pthread_cond_broadcast(&i->changed);
    pthread_mutex_unlock(&i->lock);
    kube_stream_wake(i->client, &i->stop);
}

void informer_join(struct informer *i)
{
    informer_stop(i);
    pthread_mutex_lock(&i->lock);
    while (i->started)
        pthread_cond_wait(&i->changed, &i->lock);
    pthread_mutex_unlock(&i->lock);
}

void informer_free(struct informer *i)
{
    if (!i)
        return;
    informer_join(i);
    for (struct handler *h = i->handlers, *next; h; h = next) {
        next = h->next;
        free(h);
    }
    store_free(&i->store);
    offline_copy_free(i->saved);
    json_fields_clear(&i->fields);
    json_fields_clear(&i->event_fields);
    pthread_mutex_destroy(&i->lock);
    pthread_cond_destroy(&i->changed);
    error_free(i->watch_error);
    free(i->api_version);
    free(i->resource);
    free(i->ns);
    free(i->label_selector);
    free(i->field_selector);
    free(i->kind);
    free(i);
}

/* --- index functions --- */

void informer_index_controller_uid(const cJSON *object, void (*add)(void *, const char *), void *ctx)
{
    const cJSON *owner;
    cJSON_ArrayForEach(owner, json_path(object, "metadata.ownerReferences")) {
        const char *uid = json_str(owner, "uid");
        if (uid && json_bool(owner, "controller", false))
            add(ctx, uid);
    }
}

void informer_index_node_name(const cJSON *object, void (*add)(void *, const char *), void *ctx)
{
    const char *node = json_str(object, "spec.nodeName");
    if (node && *node)
        add(ctx, node);
}
