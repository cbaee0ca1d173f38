/* Objects that cannot be decrypted, because this server lacks their key, or cannot be decoded. They
 * must not look absent, or the garbage collector would act on it: reads that would contain one fail
 * until it can be decrypted, is written again or is deleted. */
#include "apiserver/encryption/encryption.h"
#include "apiserver/object/status.h"
#include "apiserver/storage/cacher_internal.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/program/features.h"

struct unreadable {
    char *resource, *key, *why;
    struct buf sealed; /* empty if decryption is not the problem */
    bool outdated;     /* the current load has not met it yet */
};

static void free_unreadable(void *pointer)
{
    struct unreadable *u = pointer;
    if (!u)
        return;
    free(u->resource);
    free(u->key);
    free(u->why);
    buf_free(&u->sealed);
    free(u);
}

static struct unreadable *new_unreadable(const char *resource, const char *key,
                                         const struct buf *sealed, const char *why)
{
    struct unreadable *u = mem_alloc(sizeof *u);
    *u = (struct unreadable){
        .resource = mem_strdup(resource), .key = mem_strdup(key), .why = mem_strdup(why)};
    if (sealed)
        buf_add(&u->sealed, sealed->data, sealed->len);
    return u;
}

void unreadable_note(const struct cache *c, const char *key, const struct buf *sealed,
                     const struct error *why)
{
    log_error("A stored object cannot be read", "err", why->message);
    struct storage *s = c->storage;
    struct unreadable *u = new_unreadable(c->name, key, sealed, why->message);
    pthread_mutex_lock(&s->unreadable_mutex);
    free_unreadable(strmap_put(&s->unreadable, key, u));
    s->any_unreadable = true;
    pthread_mutex_unlock(&s->unreadable_mutex);
}

void unreadable_forget(struct storage *s, const char *key)
{
    if (!s->any_unreadable)
        return;
    pthread_mutex_lock(&s->unreadable_mutex);
    free_unreadable(strmap_remove(&s->unreadable, key));
    s->any_unreadable = s->unreadable.count > 0;
    pthread_mutex_unlock(&s->unreadable_mutex);
}

void unreadable_forget_cache(const struct cache *c)
{
    struct storage *s = c->storage;
    pthread_mutex_lock(&s->unreadable_mutex);
    STRMAP_EACH (entry, &s->unreadable) {
        if (cache_has_key(c, entry->key))
            free_unreadable(strmap_remove(&s->unreadable, entry->key));
    }
    s->any_unreadable = s->unreadable.count > 0;
    pthread_mutex_unlock(&s->unreadable_mutex);
}

void unreadable_begin_load(struct storage *s)
{
    pthread_mutex_lock(&s->unreadable_mutex);
    STRMAP_EACH (entry, &s->unreadable) {
        struct unreadable *u = entry->value;
        u->outdated = true;
    }
    pthread_mutex_unlock(&s->unreadable_mutex);
}

void unreadable_end_load(struct storage *s)
{
    pthread_mutex_lock(&s->unreadable_mutex);
    STRMAP_EACH (entry, &s->unreadable) {
        const struct unreadable *u = entry->value;
        if (u->outdated)
            free_unreadable(strmap_remove(&s->unreadable, u->key));
    }
    s->any_unreadable = s->unreadable.count > 0;
    pthread_mutex_unlock(&s->unreadable_mutex);
}

void unreadable_free(struct storage *s)
{
    strmap_clear(&s->unreadable, free_unreadable);
}

/* Copies them: a KMS plugin may take its time, and readers wait for the mutex. */
static void copy_sealed(struct storage *s, struct strmap *copies)
{
    pthread_mutex_lock(&s->unreadable_mutex);
    STRMAP_EACH (entry, &s->unreadable) {
        const struct unreadable *u = entry->value;
        if (u->sealed.len)
            strmap_put(copies, u->key, new_unreadable(u->resource, u->key, &u->sealed, ""));
    }
    pthread_mutex_unlock(&s->unreadable_mutex);
}

void unreadable_retry(struct storage *s)
{
    if (!s->any_unreadable)
        return;
    struct strmap copies = {0};
    copy_sealed(s, &copies);
    bool all_open = copies.count > 0;
    STRMAP_EACH (entry, &copies) {
        struct unreadable *u = entry->value;
        all_open = all_open && encryption_open(u->resource, u->key, &u->sealed, true, NULL);
    }
    strmap_clear(&copies, free_unreadable);
    if (all_open) {
        atomic_store(&s->reload, true);
        etcd_watch_break(s->watch);
    }
}

static const struct unreadable *find_with_prefix(const struct storage *s, const struct buf *prefix)
{
    STRMAP_EACH (entry, &s->unreadable) {
        if (strncmp(entry->key, prefix->data, prefix->len) == 0)
            return entry->value;
    }
    return NULL;
}

/* Names the objects, so that an administrator can delete them. */
static void set_list_error(const struct cache *c, const char *prefix, const char *why,
                           struct error **err)
{
    enum { CAUSES_MAX = 100 };
    cJSON *causes = cJSON_CreateArray();
    int count = 0;
    STRMAP_EACH (entry, &c->storage->unreadable) {
        const struct unreadable *u = entry->value;
        if (!text_after(u->key, prefix))
            continue;
        cJSON *cause = cJSON_CreateObject();
        json_set_str(cause, "reason", "UnexpectedServerResponse");
        json_set_str(cause, "message", u->why);
        json_set_str(cause, "field", u->key);
        cJSON_AddItemToArray(causes, cause);
        if (++count == CAUSES_MAX)
            break;
    }
    error_set(err, 500, "StorageReadError", "failed to read one or more %s from the storage: %s",
              c->name, why);
    (*err)->details = api_error_details(c->resource, "list", causes);
}

bool cache_readable(const struct cache *c, const char *ns, const char *name, struct error **err)
{
    struct storage *s = c->storage;
    if (!s->any_unreadable)
        return true;
    cleanup_buf struct buf key = {0};
    cache_prefix(c, ns, &key);
    buf_adds(&key, name);
    pthread_mutex_lock(&s->unreadable_mutex);
    const struct unreadable *u =
        *name ? strmap_get(&s->unreadable, key.data) : find_with_prefix(s, &key);
    if (u && err && !*name && feature_enabled(FEATURE_AllowUnsafeMalformedObjectDeletion))
        set_list_error(c, key.data, u->why, err);
    else if (u)
        error_setf(err, "%s", u->why);
    pthread_mutex_unlock(&s->unreadable_mutex);
    return !u;
}
