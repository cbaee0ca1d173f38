/* The storage's start and stop, and its blocking reads and writes. Each write is one etcd
 * transaction that compares the key's mod revision and reads the key back if that fails. So an
 * update can start from the cached object, and a write whose answer was lost can be sent again.
 * Writes do not change the cache: it learns of them from etcd's watch (sync.c). */
#include "apiserver/storage/storage.h"

#include <inttypes.h>
#include <string.h>

#include "apiserver/apply/empty_fields.h"
#include "apiserver/encryption/encryption.h"
#include "apiserver/object/status.h"
#include "apiserver/schema/schema.h"
#include "apiserver/storage/cacher_internal.h"
#include "apiserver/storage/deferred.h"
#include "apiserver/storage/etcd_monitor.h"
#include "apiserver/storage/fence.h"
#include "apiserver/storage/observer.h"
#include "apiserver/storage/packed.h"
#include "apiserver/storage/scope.h"
#include "apiserver/storage/stored_value.h"
#include "common/json/json.h"
#include "common/json/json_fields.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

#define WRITE_TIMEOUT_MS 15000 /* outlasts an election; then the worker is freed and the client retries */
#define USUAL_VALUE_BYTES (16 << 10) /* most objects are printed without moving their buffer */

/* --- start and stop --- */

static void add_caches(struct storage *s)
{
    const struct resource_list *all = resource_builtin();
    s->caches = mem_alloc(all->count * sizeof *s->caches);
    for (size_t i = 0; i < all->count; i++) {
        const struct resource *r = all->items[i];
        if (!r->storage_prefix || r->stored_as)
            continue;
        bool known = false;
        for (size_t k = 0; k < s->cache_count; k++)
            known |= !strcmp(s->caches[k]->resource->storage_prefix, r->storage_prefix);
        if (!known)
            s->caches[s->cache_count++] = cache_new(s, r);
    }
}

static void storage_free(struct storage *s)
{
    for (size_t i = 0; i < s->cache_count; i++)
        cache_free(s->caches[i]);
    free(s->caches);
    while (s->custom) {
        struct cache *c = s->custom;
        s->custom = c->next;
        cache_free(c);
    }
    unreadable_free(s);
    etcd_watch_free(s->watch);
    etcd_client_free(s->etcd);
    pthread_mutex_destroy(&s->mutex);
    pthread_mutex_destroy(&s->load_mutex);
    pthread_mutex_destroy(&s->lease_mutex);
    for (size_t i = 0; i < WRITTEN_MAX; i++)
        stored_unref(s->written[i]);
    pthread_mutex_destroy(&s->written_mutex);
    pthread_mutex_destroy(&s->custom_mutex);
    pthread_cond_destroy(&s->changed);
    pthread_cond_destroy(&s->asked);
    free(s);
}

struct storage *storage_start(const struct storage_options *o, struct error **err)
{
    struct etcd_client *etcd = etcd_client_new(
        &(struct etcd_options){o->servers, o->ca_file, o->cert_file, o->key_file}, err);
    if (!etcd)
        return NULL;
    struct storage *s = mem_alloc(sizeof *s);
    s->etcd = etcd;
    s->watch = etcd_watch_new(etcd);
    s->compaction_interval_ms = o->compaction_interval_ms;
    s->event_ttl_seconds = o->event_ttl_seconds;
    s->loads_all_first = o->loads_all_first;
    s->timeout_ms = o->request_timeout_ms > 0 && o->request_timeout_ms < WRITE_TIMEOUT_MS
                        ? (int)o->request_timeout_ms
                        : WRITE_TIMEOUT_MS;
    pthread_mutex_init(&s->mutex, NULL);
    pthread_mutex_init(&s->load_mutex, NULL);
    pthread_mutex_init(&s->lease_mutex, NULL);
    pthread_mutex_init(&s->written_mutex, NULL);
    pthread_mutex_init(&s->custom_mutex, NULL);
    pthread_mutex_init(&s->unreadable_mutex, NULL);
    pthread_cond_init(&s->changed, NULL);
    pthread_cond_init(&s->asked, NULL);
    add_caches(s);
    s->monitor = etcd_monitor_start(etcd, s->watch, err);
    if (!s->monitor || !sync_start(s, err) || !upkeep_start(s, err))
        return NULL; /* no threads to be had: the process ends; what was started still uses s */
    return s;
}

void storage_stop(struct storage *s)
{
    if (!s)
        return;
    sync_stop(s);
    upkeep_stop(s);
    etcd_monitor_stop(s->monitor);
    storage_free(s);
}

struct cache *storage_cache(struct storage *s, const struct resource *r)
{
    if (r->origin)
        return r->origin->cache;
    r = resource_stored(r);
    for (size_t i = 0; i < s->cache_count; i++)
        if (s->caches[i]->resource == r)
            return s->caches[i];
    for (size_t i = 0; r->storage_prefix && i < s->cache_count; i++)
        if (!strcmp(s->caches[i]->resource->storage_prefix, r->storage_prefix))
            return s->caches[i];
    return NULL;
}

/* --- blocking reads --- */

struct block {
    pthread_mutex_t mutex;
    pthread_cond_t cond;
    bool done;
    struct error *err;
};

static void unblock(void *userdata, const struct error *err)
{
    struct block *b = userdata;
    pthread_mutex_lock(&b->mutex);
    if (err) {
        error_set(&b->err, err->code, err->reason, "%s", err->message);
        b->err->details = mem_strdup(err->details);
    }
    b->done = true;
    pthread_cond_signal(&b->cond);
    pthread_mutex_unlock(&b->mutex);
}

bool storage_catch_up(struct storage *s, struct error **err)
{
    struct block b = {.mutex = PTHREAD_MUTEX_INITIALIZER, .cond = PTHREAD_COND_INITIALIZER};
    storage_consistent(s, unblock, &b);
    pthread_mutex_lock(&b.mutex);
    while (!b.done)
        pthread_cond_wait(&b.cond, &b.mutex);
    pthread_mutex_unlock(&b.mutex);
    if (!b.err)
        return true;
    error_move(err, b.err);
    return false;
}

static struct cache *need_cache(struct storage *s, const struct resource *r, struct error **err)
{
    struct cache *c = storage_cache(s, r);
    if (!c)
        error_set(err, 500, "InternalError", "%s are not stored", r->plural);
    return c;
}

static struct stored *get_from_store(struct cache *c, const struct resource *r, const char *ns,
                                     const char *name, struct error **err);

struct stored *storage_get(struct storage *s, const struct resource *r, const char *ns,
                           const char *name, struct error **err)
{
    struct cache *c = need_cache(s, r, err);
    if (cache_is_loading(c))
        return get_from_store(c, r, ns, name, err);
    if (!c || !storage_catch_up(s, err) || !cache_readable(c, ns, name, err))
        return NULL;
    struct stored *o = cache_get(c, ns, name);
    if (!o)
        api_error_not_found(err, r, name);
    return o;
}

struct stored *storage_seen(struct storage *s, const struct resource *r, const char *ns,
                            const char *name, struct error **err)
{
    struct cache *c = need_cache(s, r, err);
    struct stored *o = c && !c->loading ? cache_get(c, ns, name) : NULL;
    return o || !c ? o : storage_get(s, r, ns, name, err);
}

bool storage_seems_absent(struct storage *s, const struct resource *r, const char *ns,
                          const char *name)
{
    struct cache *c = storage_cache(s, r);
    if (!c || c->loading || c->last_created > storage_revision(s) || !cache_readable(c, ns, name, NULL))
        return false;
    cleanup_stored struct stored *o = cache_get(c, ns, name);
    return !o;
}

bool storage_list_packed(struct storage *s, const struct resource *r, const char *ns,
                         struct stored ***items, size_t *count, uint64_t *revision, struct error **err)
{
    struct cache *c = need_cache(s, r, err);
    if (!c || !cache_require_loaded(c, err) || !storage_catch_up(s, err) || !cache_readable(c, ns, "", err))
        return false;
    uint64_t at;
    struct tree_root *root = cache_snapshot(c, &at);
    cleanup_buf struct buf prefix = {0};
    cache_prefix(c, ns, &prefix);
    struct tree_cursor cursor;
    tree_seek(&cursor, root, prefix.data, false);
    size_t cap = 0;
    *items = NULL;
    *count = 0;
    struct stored *o;
    while ((o = tree_next(&cursor)) && !strncmp(o->key, prefix.data, prefix.len)) {
        ARRAY_RESERVE(*items, *count, cap);
        (*items)[(*count)++] = stored_ref(o);
    }
    tree_root_unref(root);
    if (revision)
        *revision = at;
    return true;
}

bool storage_list(struct storage *s, const struct resource *r, const char *ns,
                  struct stored ***items, size_t *count, uint64_t *revision, struct error **err)
{
    if (cache_is_loading(storage_cache(s, r))) {
        if (!storage_catch_up(s, err))
            return false;
        uint64_t at = storage_revision(s);
        if (revision)
            *revision = at;
        return storage_range_at(s, r, ns, NULL, at, 0, items, count, &(int64_t){0}, err);
    }
    if (!storage_list_packed(s, r, ns, items, count, revision, err))
        return false;
    for (size_t i = 0; i < *count; i++) {
        cleanup_stored struct stored *packed = (*items)[i];
        (*items)[i] = stored_unpack(packed);
    }
    return true;
}

/* --- writes --- */

/* The state of one key as the store told it. */
struct current {
    bool exists;
    uint64_t revision;
    struct buf value;
};

static void current_clear(struct current *c)
{
    buf_free(&c->value);
    *c = (struct current){0};
}

static void read_current(struct current *c, const cJSON *range)
{
    current_clear(c);
    const cJSON *kv = cJSON_GetArrayItem(json_get(range, "kvs"), 0);
    if (!kv)
        return;
    c->exists = true;
    c->revision = etcd_uint(kv, "mod_revision");
    etcd_bytes(kv, "value", &c->value);
}

void storage_unavailable(struct error **err, const struct error *why)
{
    if (etcd_error_no_majority(why)) {
        error_set(err, 503, "ServiceUnavailable", "%s", why->message);
        if (err) /* with details it gets no Retry-After, after which kubectl would try ten more times */
            (*err)->details = mem_strdup("{}");
        return;
    }
    log_warn("The store does not answer", "err", error_message(why));
    error_set(err, 503, "ServiceUnavailable", "the store does not answer");
}

static bool store_error(struct error **err, enum etcd_outcome outcome, struct error *why)
{
    if (etcd_error_too_large(why)) {
        error_set(err, 500, "", "etcdserver: request is too large"); /* as Kubernetes says it */
    } else if (outcome == ETCD_UNKNOWN && etcd_error_no_majority(why)) {
        error_set(err, 500, "InternalError", "%s; the change may still take effect", why->message);
    } else if (outcome == ETCD_UNKNOWN) {
        log_warn("The store did not answer in time", "err", error_message(why));
        error_set(err, 500, "InternalError", "the store did not answer in time");
    } else {
        storage_unavailable(err, why);
    }
    return false;
}

static bool fetch(struct storage *s, const char *key, struct current *out, struct error **err)
{
    cleanup_buf struct buf body = {0};
    buf_addc(&body, '{');
    etcd_add_bytes(&body, "key", key, strlen(key));
    buf_addc(&body, '}');
    cleanup_json cJSON *answer = NULL;
    cleanup_error struct error *why = NULL;
    enum etcd_outcome outcome =
        etcd_call(s->etcd, "/v3/kv/range", body.data, true, s->timeout_ms, &answer, &why);
    if (outcome != ETCD_DONE)
        return store_error(err, ETCD_FAILED, why);
    read_current(out, answer);
    return true;
}

/* One transaction on one object and its claims. */
struct change {
    int64_t started_us; /* monotonic; set by commit() */
    const char *key;
    uint64_t expect;         /* mod revision that it must have; 0: it must not exist */
    const struct buf *value; /* NULL: delete */
    int64_t ttl;
    const struct stored *witness; /* must be as it was seen; NULL: none */
    const struct storage_claim *claims;
    int claim_count;
    const char *fence; /* the key of the object's fence, which is written or deleted with it; NULL: none */
};

static void add_key(struct buf *b, const char *key, bool claim)
{
    cleanup_free char *full = claim ? mem_printf("%s%s", storage_prefix(), key) : NULL;
    key = claim ? full : key;
    etcd_add_bytes(b, "key", key, strlen(key));
}

static void add_compare(struct buf *b, const char *key, bool claim, uint64_t revision)
{
    buf_adds(b, "{\"target\":\"MOD\",\"result\":\"EQUAL\",");
    add_key(b, key, claim);
    buf_adds(b, ",\"mod_revision\":\"");
    buf_add_uint(b, revision);
    buf_adds(b, "\"}");
}

/* Appends the member "value" with what is stored under a claimed key. */
static bool add_claim_value(struct storage *s, const struct storage_claim *claim, const char *owner,
                            struct buf *b, struct error **err)
{
    cleanup_free char *key = mem_printf("%s%s", storage_prefix(), claim->key);
    cleanup_cache struct cache *cache = claim->object ? storage_find_cache(s, key) : NULL;
    cleanup_buf struct buf value = {0};
    if (claim->object)
        stored_print(claim->object, &value);
    else
        buf_adds(&value, owner);
    if (cache && !encryption_seal(cache->name, key, &value, err))
        return false;
    buf_addc(b, ',');
    etcd_add_bytes(b, "value", value.data, value.len);
    return true;
}

static bool print_txn(struct storage *s, const struct change *c, uint64_t lease, struct buf *b,
                      struct error **err)
{
    buf_reserve(b, 1000 + (c->value ? c->value->len / 3 * 4 : 0));
    buf_adds(b, "{\"compare\":[");
    add_compare(b, c->key, false, c->expect);
    if (c->witness) {
        buf_addc(b, ',');
        add_compare(b, c->witness->key, false, c->witness->revision);
    }
    for (int i = 0; i < c->claim_count; i++) {
        if (c->claims[i].release)
            continue;
        buf_addc(b, ',');
        add_compare(b, c->claims[i].key, true, 0);
    }
    const struct fence *fence = fence_of_thread();
    if (fence->key) {
        buf_adds(b, ",{\"target\":\"MOD\",\"result\":\"LESS\",");
        add_key(b, fence->key, false);
        buf_printf(b, ",\"mod_revision\":\"%" PRIu64 "\"}", fence->revision + 1);
    }
    buf_adds(b, "],\"success\":[{");
    if (c->value) {
        buf_adds(b, "\"request_put\":{");
        add_key(b, c->key, false);
        buf_addc(b, ',');
        etcd_add_bytes(b, "value", c->value->data, c->value->len);
        if (lease)
            buf_printf(b, ",\"lease\":\"%" PRIu64 "\"", lease);
    } else {
        buf_adds(b, "\"request_delete_range\":{");
        add_key(b, c->key, false);
    }
    buf_adds(b, "}}");
    for (int i = 0; i < c->claim_count; i++) {
        buf_adds(b, c->claims[i].release ? ",{\"request_delete_range\":{" : ",{\"request_put\":{");
        add_key(b, c->claims[i].key, true);
        if (!c->claims[i].release && !add_claim_value(s, &c->claims[i], c->key, b, err))
            return false;
        buf_adds(b, "}}");
    }
    if (c->fence) {
        buf_adds(b, c->value ? ",{\"request_put\":{" : ",{\"request_delete_range\":{");
        add_key(b, c->fence, false);
        buf_adds(b, "}}");
    }
    buf_adds(b, "],\"failure\":[{\"request_range\":{");
    add_key(b, c->key, false);
    if (c->witness) {
        buf_adds(b, "}},{\"request_range\":{\"keys_only\":true,");
        add_key(b, c->witness->key, false);
    }
    if (fence->key) {
        buf_adds(b, "}},{\"request_range\":{");
        add_key(b, fence->key, false);
    }
    buf_adds(b, "}}]}");
    return true;
}

enum commit { COMMIT_DONE, COMMIT_MISMATCH, COMMIT_WITNESS, COMMIT_ERROR };

static const cJSON *read_back(const cJSON *answer, int i)
{
    return json_get(cJSON_GetArrayItem(json_get(answer, "responses"), i), "response_range");
}

static bool witness_changed(const struct change *c, const cJSON *answer)
{
    return c->witness && etcd_uint(cJSON_GetArrayItem(json_get(read_back(answer, 1), "kvs"), 0),
                                   "mod_revision") != c->witness->revision;
}

static bool leader_was_replaced(const struct change *c, const cJSON *answer)
{
    const cJSON *kv = cJSON_GetArrayItem(json_get(read_back(answer, c->witness ? 2 : 1), "kvs"), 0);
    return fence_of_thread()->key && etcd_uint(kv, "mod_revision") > fence_of_thread()->revision;
}

/* A lost answer leaves it open whether the change was made. As the transaction holds only if the
 * key is as expected, it can be sent again: if the first one was made after all, the second one
 * fails and shows our own value. */
static enum commit commit(struct storage *s, struct change *c, uint64_t *revision,
                          struct current *now, struct error **err)
{
    c->started_us = time_monotonic_us();
    int64_t deadline = c->started_us / 1000 + s->timeout_ms;
    bool resent = false;
    for (;;) {
        uint64_t lease = c->value && c->ttl ? upkeep_lease(s, c->ttl, err) : 0;
        if (c->value && c->ttl && !lease)
            return COMMIT_ERROR;
        cleanup_buf struct buf body = {0};
        if (!print_txn(s, c, lease, &body, err))
            return COMMIT_ERROR;
        cleanup_json cJSON *answer = NULL;
        cleanup_error struct error *why = NULL;
        int64_t left = deadline - time_monotonic_ms();
        enum etcd_outcome outcome =
            etcd_txn(s->etcd, body.data, left > 1000 ? (int)left : 1000, revision, &answer, &why);
        if (outcome == ETCD_DONE && !answer)
            return COMMIT_DONE;
        if (outcome == ETCD_DONE) {
            *revision = etcd_header_revision(answer);
            if (json_bool(answer, "succeeded", false))
                return COMMIT_DONE;
            read_current(now, read_back(answer, 0));
            /* Only then: without a resent copy, an equal value is somebody else's change to the
             * same state. */
            if (resent && c->value && now->exists && now->revision > c->expect &&
                now->value.len == c->value->len &&
                !memcmp(now->value.data, c->value->data, c->value->len)) {
                *revision = now->revision;
                return COMMIT_DONE;
            }
            if (!c->value && !now->exists && resent)
                return COMMIT_DONE;
            if (leader_was_replaced(c, answer)) {
                error_set(err, 403, "Forbidden", "the Lease of the leader that sent this request has another holder");
                return COMMIT_ERROR;
            }
            return !now->exists && witness_changed(c, answer) ? COMMIT_WITNESS : COMMIT_MISMATCH;
        }
        if (lease && etcd_error_no_lease(why) && left > 0) {
            upkeep_forget_lease(s, lease);
            continue;
        }
        if (outcome == ETCD_UNKNOWN && left > 0) {
            resent = true;
            continue;
        }
        store_error(err, resent ? ETCD_UNKNOWN : outcome, why);
        return COMMIT_ERROR;
    }
}

static int64_t ttl_of(const struct cache *c)
{
    int64_t configured = c->storage->event_ttl_seconds;
    return c->resource->ttl_seconds && configured ? configured : c->resource->ttl_seconds;
}

static char *object_key(const struct cache *c, const char *ns, const char *name)
{
    struct buf b = {0};
    cache_prefix(c, ns, &b);
    buf_adds(&b, name);
    return buf_take(&b);
}

static const char *name_of(const cJSON *object)
{
    return json_str_or(object, "metadata.name", "");
}

static struct stored *as_stored(const struct resource *r, const char *key, uint64_t revision,
                                const struct buf *value, const cJSON *dom, struct error **err)
{
    struct stored *s = stored_new(resource_stored(r), key, revision, value->data, value->len, dom);
    if (!s)
        error_set(err, 500, "InternalError", "the stored value of %s is not an object", key);
    return s;
}

/* What the store has told of a key that exists. */
static struct stored *open_current(const struct cache *c, const struct resource *r, const char *key,
                                   struct current *now, struct error **err)
{
    enum opened opened = encryption_open(c->name, key, &now->value, true, err);
    struct stored *s =
        opened ? stored_value_read(resource_stored(r), key, now->revision, &now->value, err) : NULL;
    if (s)
        s->stale = opened == OPEN_STALE;
    return s;
}

/* The caches of custom resources hold no selectable fields: they may change with the definition. */
static void note_written(struct storage *s, const struct resource *r, struct stored *object)
{
    if (!schema_is_custom(r->type) || !resource_stored(r)->field_selectors)
        sync_note_written(s, object);
}

static void notify_observer(const struct change *c, const struct resource *r, struct stored *old,
                            struct stored *made, uint64_t revision)
{
    if (storage_observer && (made || !c->value))
        storage_observer(&(struct storage_write){.resource = r,
                                                 .old = old,
                                                 .object = made,
                                                 .revision = revision,
                                                 .encrypted = c->value && text_after(c->value->data, "k8s:enc:"),
                                                 .store_started_us = c->started_us});
}

struct stored *storage_create(struct storage *s, const struct resource *r, const cJSON *object,
                              const struct stored *witness, const struct storage_claim *claims,
                              int claim_count, struct error **err)
{
    struct cache *c = need_cache(s, r, err);
    const char *ns = r->namespaced ? json_str(object, "metadata.namespace") : NULL;
    if (!c || !storage_scope_check_write(r, ns, name_of(object), false, err))
        return NULL;
    cleanup_free char *key = object_key(c, ns, name_of(object));
    cleanup_json cJSON *copy = NULL;
    object = empty_fields_view_stored(resource_stored(r)->type, object, &copy);
    cleanup_buf struct buf value = {0};
    buf_reserve(&value, USUAL_VALUE_BYTES);
    stored_print(object, &value);
    /* Made before the wait, so that it is noted before the watch reports the write. */
    cleanup_stored struct stored *draft = as_stored(r, key, 0, &value, object, err);
    if (!draft || !encryption_seal(c->name, key, &value, err))
        return NULL;
    cleanup_free char *fence = fence_key(r, ns, name_of(object));
    struct change change = {.key = key,
                            .value = &value,
                            .fence = fence,
                            .ttl = ttl_of(c),
                            .witness = witness,
                            .claims = claims,
                            .claim_count = claim_count};
    struct current now = {0};
    uint64_t revision;
    struct stored *made = NULL;
    switch (commit(s, &change, &revision, &now, err)) {
    case COMMIT_DONE:
        c->last_created = revision;
        made = stored_at_revision(draft, revision);
        note_written(s, r, made);
        notify_observer(&change, r, NULL, made, revision);
        break;
    case COMMIT_MISMATCH:
        if (now.exists)
            api_error_already_exists(err, r, name_of(object));
        else
            error_set(err, 409, "ClaimTaken", "an address or port of %s was taken meanwhile",
                      name_of(object));
        break;
    case COMMIT_WITNESS:
        error_set(err, 409, "WitnessChanged", "%s changed meanwhile", witness->name);
        break;
    case COMMIT_ERROR:
        break;
    }
    current_clear(&now);
    return made;
}

/* Where an update starts: the cache's state, which is nearly always the newest; the transaction
 * finds out. */
static struct stored *newest(struct storage *s, struct cache *c, const struct resource *r,
                             const char *key, const char *ns, const char *name, bool *fresh,
                             struct error **err)
{
    struct stored *o = *fresh || c->loading ? NULL : cache_get(c, ns, name);
    if (o)
        return o;
    *fresh = true;
    struct current now = {0};
    if (fetch(s, key, &now, err)) {
        if (now.exists)
            o = open_current(c, r, key, &now, err);
        else
            api_error_not_found(err, r, name);
    }
    current_clear(&now);
    return o;
}

static struct stored *get_from_store(struct cache *c, const struct resource *r, const char *ns,
                                     const char *name, struct error **err)
{
    cleanup_free char *key = object_key(c, ns, name);
    return newest(c->storage, c, r, key, ns, name, &(bool){true}, err);
}

/* After COMMIT_MISMATCH: what is there now, or NULL with the error. */
static struct stored *after_mismatch(const struct cache *c, const struct resource *r,
                                     const char *key, const char *name, uint64_t expected,
                                     struct current *now, struct error **err)
{
    if (!now->exists) {
        api_error_not_found(err, r, name);
        return NULL;
    }
    if (now->revision == expected) {
        error_set(err, 409, "ClaimTaken", "an address or port of %s was taken meanwhile", name);
        return NULL;
    }
    return open_current(c, r, key, now, err);
}

static const char *holder_of(const cJSON *lease)
{
    return json_str_or(lease, "spec.holderIdentity", "");
}

struct stored *storage_update(struct storage *s, const struct resource *r, const char *ns,
                              const char *name, struct storage_update *u, struct error **err)
{
    struct cache *c = need_cache(s, r, err);
    if (!c || !storage_scope_check_write(r, ns, name, u->is_side_effect, err))
        return NULL;
    cleanup_free char *key = object_key(c, ns, name);
    bool fresh = false;
    cleanup_stored struct stored *old =
        u->known ? stored_ref(u->known) : newest(s, c, r, key, ns, name, &fresh, err);
    while (old) {
        cleanup_json cJSON *current = json_parse_fields(old->json, old->len, u->fields, err);
        if (!current)
            return NULL;
        empty_fields_drop_nulls(resource_stored(r)->type, current);
        cleanup_free char *fence = fence_key(r, ns, name);
        cleanup_free char *holder = fence ? mem_strdup(holder_of(current)) : NULL;
        struct error *why = NULL;
        u->delete_instead = false;
        cleanup_json cJSON *object = u->change(u->userdata, current, old, &why);
        if (!object && !fresh &&
            !(u->delete_instead &&
              !why)) { /* it may have judged an old state: once more with the newest */
            uint64_t seen = old->revision;
            struct error *gone = NULL;
            fresh = true;
            struct stored *now = newest(s, c, r, key, ns, name, &fresh, &gone);
            bool changed = !now || now->revision != seen;
            stored_unref(old);
            old = now;
            if (changed) {
                error_free(why);
                if (!now)
                    error_move(err, gone);
                continue;
            }
        }
        if (why) {
            error_move(err, why);
            return NULL;
        }
        bool unchanged = !object && !u->delete_instead;
        if (unchanged && !old->stale)
            return stored_ref(old);
        empty_fields_add_stored(resource_stored(r)->type, object, current);
        /* An update that changes nothing re-encrypts the object with the current key. */
        if (unchanged && !(object = json_parse(old->json, old->len, err)))
            return NULL;
        cleanup_buf struct buf value = {0};
        cleanup_stored struct stored *draft = NULL; /* it lacks only its revision */
        if (!u->delete_instead) {
            buf_reserve(&value, old->len);
            stored_print(object, &value);
            draft = as_stored(r, key, 0, &value, object, err);
            if (!draft || !encryption_seal(c->name, key, &value, err))
                return NULL;
        }
        bool same_holder = fence && !u->delete_instead && same_text(holder, holder_of(object));
        /* Freed before the wait, so that the next write reuses memory that is in the CPU's cache. */
        json_cleanup(&object);
        json_cleanup(&current);
        struct change change = {.key = key,
                                .expect = old->revision,
                                .value = u->delete_instead ? NULL : &value,
                                .fence = same_holder ? NULL : fence,
                                .ttl = ttl_of(c),
                                .claims = u->claims,
                                .claim_count = unchanged ? 0 : u->claim_count};
        struct current now = {0};
        uint64_t revision = 0;
        enum commit result = commit(s, &change, &revision, &now, err);
        if (result == COMMIT_DONE) {
            current_clear(&now);
            if (u->delete_instead) {
                notify_observer(&change, r, old, NULL, revision);
                return stored_at_revision(old, revision);
            }
            struct stored *made = stored_at_revision(draft, revision);
            note_written(s, r, made);
            notify_observer(&change, r, old, made, revision);
            return made;
        }
        struct stored *next = NULL;
        if (result == COMMIT_MISMATCH)
            next = after_mismatch(c, r, key, name, old->revision, &now, err);
        fresh = true;
        current_clear(&now);
        stored_unref(old);
        old = next;
    }
    return NULL;
}

static bool preconditions_hold(const struct stored *o, const struct resource *r, const char *uid,
                               uint64_t revision, struct error **err)
{
    cleanup_free char *why = NULL;
    if (uid && strcmp(uid, o->uid) != 0)
        why = mem_printf("Precondition failed: UID in precondition: %s, UID in object meta: %s",
                         uid, o->uid);
    else if (revision && revision != o->revision)
        why = mem_printf("Precondition failed: ResourceVersion in precondition: %" PRIu64
                         ", ResourceVersion in object meta: %" PRIu64,
                         revision, o->revision);
    if (!why)
        return true;
    api_error_conflict(err, r, o->name, why);
    return false;
}

struct stored *storage_delete(struct storage *s, const struct resource *r, const char *ns,
                              const char *name, const char *uid, uint64_t revision,
                              const struct storage_claim *claims, int claim_count,
                              struct error **err)
{
    struct cache *c = need_cache(s, r, err);
    if (!c || !storage_scope_check_write(r, ns, name, false, err))
        return NULL;
    cleanup_free char *key = object_key(c, ns, name);
    bool fresh = false;
    cleanup_stored struct stored *old = newest(s, c, r, key, ns, name, &fresh, err);
    while (old) {
        struct error *why = NULL;
        if (!preconditions_hold(old, r, uid, revision, &why)) {
            if (fresh) {
                error_move(err, why);
                return NULL;
            }
            error_free(why);
            fresh = true;
            stored_unref(old);
            old = newest(s, c, r, key, ns, name, &fresh, err);
            continue;
        }
        cleanup_free char *fence = fence_key(r, ns, name);
        struct change change = {
            .key = key, .expect = old->revision, .claims = claims, .claim_count = claim_count, .fence = fence};
        struct current now = {0};
        uint64_t at = 0;
        enum commit result = commit(s, &change, &at, &now, err);
        struct stored *next = NULL;
        if (result == COMMIT_DONE) {
            current_clear(&now);
            notify_observer(&change, r, old, NULL, at);
            return stored_at_revision(old, at);
        }
        if (result == COMMIT_MISMATCH)
            next = after_mismatch(c, r, key, name, old->revision, &now, err);
        fresh = true;
        current_clear(&now);
        stored_unref(old);
        old = next;
    }
    return NULL;
}

static bool require_unreadable(const struct cache *c, const struct resource *r, const char *key,
                               const char *name, struct current *now, struct error **err)
{
    if (!now->exists) {
        api_error_not_found(err, r, name);
        return false;
    }
    cleanup_stored struct stored *object = open_current(c, r, key, now, NULL);
    if (object)
        api_error_conflict(err, r, name,
                           "unsafe deletion is not allowed because the object is decodable from storage");
    return !object;
}

bool storage_delete_unreadable(struct storage *s, const struct resource *r, const char *ns,
                               const char *name, bool dry_run, struct error **err)
{
    struct cache *c = need_cache(s, r, err);
    if (!c || !storage_scope_check_write(r, ns, name, false, err))
        return false;
    cleanup_free char *key = object_key(c, ns, name);
    struct current now = {0};
    enum commit result = fetch(s, key, &now, err) ? COMMIT_MISMATCH : COMMIT_ERROR;
    while (result == COMMIT_MISMATCH && require_unreadable(c, r, key, name, &now, err)) {
        struct change change = {.key = key, .expect = now.revision};
        uint64_t revision;
        result = dry_run ? COMMIT_DONE : commit(s, &change, &revision, &now, err);
    }
    current_clear(&now);
    return result == COMMIT_DONE;
}

bool storage_read_kv(const struct cache *c, const struct etcd_kv *kv, bool is_newest,
                     struct stored **object, struct error **err)
{
    cleanup_buf struct buf value = {0};
    const char *key = kv->key;
    buf_add(&value, kv->value_len ? kv->value : "", kv->value_len);
    if (!encryption_open(c->name, key, &value, true, err))
        return false;
    cleanup_error struct error *why = NULL;
    *object = stored_value_read(c->resource, key, kv->revision, &value, &why);
    if (!*object && !is_newest) {
        error_set(err, why->code, why->reason, "%s", why->message);
        return false;
    }
    if (!*object)
        unreadable_note(c, key, NULL, why);
    return true;
}

/* --- the past --- */

bool storage_range_at(struct storage *s, const struct resource *r, const char *ns,
                      const char *after, uint64_t revision, size_t limit, struct stored ***items,
                      size_t *count, int64_t *remaining, struct error **err)
{
    struct cache *c = need_cache(s, r, err);
    if (!c)
        return false;
    cleanup_buf struct buf from = {0}, end = {0}, body = {0};
    cache_prefix(c, ns, &end);
    if (after && !text_after(after, end.data))
        return storage_scope_refuse(r, ns, NULL, err);
    end.data[end.len - 1]++;
    if (after)
        buf_add(&from, after, strlen(after) + 1); /* with its NUL: the next possible key */
    else
        cache_prefix(c, ns, &from);
    buf_addc(&body, '{');
    etcd_add_bytes(&body, "key", from.data, from.len);
    buf_addc(&body, ',');
    etcd_add_bytes(&body, "range_end", end.data, end.len);
    buf_printf(&body, ",\"limit\":\"%zu\",\"revision\":\"%" PRIu64 "\"}", limit, revision);
    cleanup_etcd_range struct etcd_range range = {0};
    cleanup_error struct error *why = NULL;
    if (!etcd_range_read(s->etcd, body.data, s->timeout_ms, &range, &why)) {
        if (!etcd_error_compacted(why))
            return store_error(err, ETCD_FAILED, why);
        error_set(err, 410, "Expired", "The resourceVersion for the provided list is too old.");
        return false;
    }
    *items = mem_alloc((range.kv_count + 1) * sizeof **items);
    *count = 0;
    for (size_t i = 0; i < range.kv_count; i++) {
        struct stored *o = NULL;
        if (!storage_read_kv(c, &range.kvs[i], false, &o, err)) {
            while (*count)
                stored_unref((*items)[--*count]);
            free(*items);
            *items = NULL;
            return false;
        }
        if (o)
            (*items)[(*count)++] = o;
    }
    *remaining = range.total - (int64_t)range.kv_count;
    return true;
}
