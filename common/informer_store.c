#include "common/informer_store.h"
#include <string.h>
#include "common/json.h"
#include "common/mem.h"

struct store_index {
    struct store_index *next;
    char *name;
    informer_index_fn *fn;
    struct strmap values; /* each a kube_object_list without references: the store has them */
};

struct index_change {
    struct store_index *index;
    struct kube_object *object;
};

static void index_add_value(void *ctx, const char *value)
{
    struct index_change *c = ctx;
    if (!value)
        return;
    struct strmap_entry *at = strmap_at(&c->index->values, value);
    if (!at->value)
        at->value = mem_alloc(sizeof(struct kube_object_list));
    struct kube_object_list *l = at->value;
    if (l->count && l->items[l->count - 1] == c->object)
        return; /* the function gave the same value twice */
    ARRAY_GROW(l->items, l->count);
    l->items[l->count++] = c->object;
}

static void free_index_value(void *list)
{
    free(((struct kube_object_list *)list)->items);
    free(list);
}

static void index_remove_value(void *ctx, const char *value)
{
    struct index_change *c = ctx;
    struct kube_object_list *l = strmap_get(&c->index->values, value);
    if (!l)
        return;
    for (size_t i = l->count; i-- > 0;) { /* what has changed lately changes again */
        if (l->items[i] == c->object) {
            l->items[i] = l->items[--l->count];
            break;
        }
    }
    if (!l->count)
        free_index_value(strmap_remove(&c->index->values, value));
}

static void index_object(struct store *s, struct kube_object *o,
                         void (*change)(void *, const char *))
{
    for (struct store_index *x = s->indexes; o && x; x = x->next) {
        struct index_change c = {x, o};
        x->fn(o->json, change, &c);
    }
}

static void index_namespace(const cJSON *object, void (*add)(void *, const char *), void *ctx)
{
    add(ctx, json_str_or(object, "metadata.namespace", ""));
}

void store_add_index(struct store *s, const char *name, informer_index_fn *fn)
{
    struct store_index x = {.next = s->indexes, .name = mem_strdup(name), .fn = fn};
    s->indexes = mem_dup(&x, sizeof x);
}

void store_init(struct store *s)
{
    *s = (struct store){0};
    store_add_index(s, "namespace", index_namespace);
}

struct kube_object *store_find(const struct store *s, const char *key)
{
    return strmap_get(&s->objects, key);
}

struct kube_object *store_put(struct store *s, struct kube_object *o)
{
    struct kube_object *old = strmap_put(&s->objects, o->key, kube_object_ref(o));
    index_object(s, old, index_remove_value);
    index_object(s, o, index_add_value);
    return old;
}

struct kube_object *store_remove(struct store *s, const char *key)
{
    struct kube_object *o = strmap_remove(&s->objects, key);
    index_object(s, o, index_remove_value);
    return o;
}

void store_list(const struct store *s, struct kube_object_list *out)
{
    out->items = mem_alloc((s->objects.count + 1) * sizeof(struct kube_object *));
    out->count = 0;
    STRMAP_EACH (e, &s->objects)
        out->items[out->count++] = kube_object_ref(e->value);
}

void store_by_index(const struct store *s, const char *index, const char *value,
                    struct kube_object_list *out)
{
    *out = (struct kube_object_list){0};
    const struct store_index *x = s->indexes;
    while (x && strcmp(x->name, index) != 0)
        x = x->next;
    const struct kube_object_list *l = x ? strmap_get(&x->values, value) : NULL;
    if (!l)
        return;
    out->items = mem_alloc(l->count * sizeof(struct kube_object *));
    for (; out->count < l->count; out->count++)
        out->items[out->count] = kube_object_ref(l->items[out->count]);
}

void store_free(struct store *s)
{
    for (struct store_index *x; (x = s->indexes); free(x)) {
        s->indexes = x->next;
        strmap_clear(&x->values, free_index_value);
        free(x->name);
    }
    STRMAP_EACH (e, &s->objects)
        kube_object_unref(e->value);
    strmap_clear(&s->objects, NULL);
}
