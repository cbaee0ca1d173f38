/* Objects that were written with a key that this server lacks. They must not look absent, or the
 * garbage collector would act on it: reads that would contain one fail until it can be decrypted,
 * is written again or is deleted. */
#include "apiserver/encryption/encryption.h"
#include "apiserver/storage/cacher_internal.h"
#include "common/log.h"
#include "common/mem.h"

struct unreadable {
    struct unreadable *next;
    char *resource, *key, *why;
    struct buf value;
};

void unreadable_note(const struct cache *c, const char *key, const struct buf *value,
                     const struct error *why)
{
    log_error("A stored object cannot be read", "err", why->message);
    struct storage *s = c->storage;
    struct unreadable *u = mem_alloc(sizeof *u);
    *u = (struct unreadable){
        .resource = mem_strdup(c->name), .key = mem_strdup(key), .why = mem_strdup(why->message)};
    buf_add(&u->value, value->data, value->len);
    pthread_mutex_lock(&s->unreadable_mutex);
    u->next = s->unreadable;
    s->unreadable = u;
    s->any_unreadable = true;
    pthread_mutex_unlock(&s->unreadable_mutex);
}

void unreadable_forget(struct storage *s, const char *key)
{
    if (!s->any_unreadable)
        return;
    pthread_mutex_lock(&s->unreadable_mutex);
    for (struct unreadable **link = &s->unreadable, *u; (u = *link);) {
        if (key && strcmp(u->key, key) != 0) {
            link = &u->next;
            continue;
        }
        *link = u->next;
        free(u->resource);
        free(u->key);
        free(u->why);
        buf_free(&u->value);
        free(u);
    }
    s->any_unreadable = s->unreadable != NULL;
    pthread_mutex_unlock(&s->unreadable_mutex);
}

/* Copies: a KMS plugin may take its time, and readers wait for the mutex. */
static size_t copy_unreadable(struct storage *s, struct unreadable **copies)
{
    size_t count = 0;
    pthread_mutex_lock(&s->unreadable_mutex);
    for (const struct unreadable *u = s->unreadable; u; u = u->next)
        count++;
    struct unreadable *copy = *copies = mem_alloc((count + 1) * sizeof *copy);
    for (const struct unreadable *u = s->unreadable; u; u = u->next, copy++) {
        *copy = (struct unreadable){.resource = mem_strdup(u->resource), .key = mem_strdup(u->key)};
        buf_add(&copy->value, u->value.data, u->value.len);
    }
    pthread_mutex_unlock(&s->unreadable_mutex);
    return count;
}

void unreadable_retry(struct storage *s)
{
    cleanup_free struct unreadable *copies = NULL;
    size_t count = s->any_unreadable ? copy_unreadable(s, &copies) : 0;
    bool all_open = count > 0;
    for (size_t i = 0; i < count; i++) {
        struct unreadable *u = &copies[i];
        all_open = all_open && encryption_open(u->resource, u->key, &u->value, true, NULL);
        free(u->resource);
        free(u->key);
        buf_free(&u->value);
    }
    if (all_open) {
        atomic_store(&s->reload, true);
        etcd_watch_break(s->watch);
    }
}

bool cache_readable(const struct cache *c, const char *ns, const char *name, struct error **err)
{
    struct storage *s = c->storage;
    if (!s->any_unreadable)
        return true;
    cleanup_buf struct buf key = {0};
    cache_prefix(c, ns, &key);
    if (*name)
        buf_add(&key, name, strlen(name) + 1); /* with its NUL: this key alone */
    pthread_mutex_lock(&s->unreadable_mutex);
    const struct unreadable *u = s->unreadable;
    while (u && strncmp(u->key, key.data, key.len) != 0)
        u = u->next;
    if (u)
        error_setf(err, "%s", u->why);
    pthread_mutex_unlock(&s->unreadable_mutex);
    return !u;
}
