/* Each value of an index has a doubly linked list of the objects with that value, and each object
 * knows its links. So a change costs the same in a namespace of ten pods as in one of 100,000, and
 * an index function runs once for each version of an object. */
#include "common/informer_store.h"
#include <string.h>
#include "common/json.h"
#include "common/mem.h"

struct store_index {
    struct store_index *next;
    char *name;
    informer_index_fn *fn;
    struct strmap values; /* struct index_value */
};

struct index_value {
    struct store_index *index;
    const char *text; /* its key in index->values */
    struct index_link *first, *last;
    size_t count;
};

struct index_link {
    struct index_link *previous, *next;
    struct index_value *value;
    struct kube_object *object;
};

struct store_entry {
    struct kube_object *object;
    size_t link_count;
    struct index_link links[];
};

/* The index values of one object. */
struct found_values {
    struct store_index *index;
    struct index_value **items;
    size_t count;
};

static void find_value(void *ctx, const char *text)
{
    struct found_values *found = ctx;
    if (!text)
        return;
    struct strmap_entry *at = strmap_at(&found->index->values, text);
    if (!at->value) {
        struct index_value value = {.index = found->index, .text = at->key};
        at->value = mem_dup(&value, sizeof value);
    }
    ARRAY_GROW(found->items, found->count);
    found->items[found->count++] = at->value;
}

static struct store_entry *entry_new(struct store *s, struct kube_object *o)
{
    struct found_values found = {0};
    for (found.index = s->indexes; found.index; found.index = found.index->next)
        found.index->fn(o->json, find_value, &found);
    struct store_entry *entry = mem_alloc(sizeof *entry + found.count * sizeof(struct index_link));
    entry->object = kube_object_ref(o);
    for (size_t i = 0; i < found.count; i++) {
        struct index_value *value = found.items[i];
        if (value->last && value->last->object == o)
            continue; /* the function gave the same value twice */
        struct index_link *link = &entry->links[entry->link_count++];
        *link = (struct index_link){.previous = value->last, .value = value, .object = o};
        *(value->last ? &value->last->next : &value->first) = link;
        value->last = link;
        value->count++;
    }
    free(found.items);
    return entry;
}

/* Returns the entry's reference to its object; NULL for NULL. */
static struct kube_object *entry_free(struct store_entry *entry)
{
    if (!entry)
        return NULL;
    for (size_t i = 0; i < entry->link_count; i++) {
        struct index_link *link = &entry->links[i];
        struct index_value *value = link->value;
        *(link->previous ? &link->previous->next : &value->first) = link->next;
        *(link->next ? &link->next->previous : &value->last) = link->previous;
        if (!--value->count)
            free(strmap_remove(&value->index->values, value->text));
    }
    struct kube_object *o = entry->object;
    free(entry);
    return o;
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
    const struct store_entry *entry = strmap_get(&s->objects, key);
    return entry ? entry->object : NULL;
}

struct kube_object *store_put(struct store *s, struct kube_object *o)
{
    struct strmap_entry *at = strmap_at(&s->objects, o->key);
    struct kube_object *old = entry_free(at->value);
    at->value = entry_new(s, o);
    return old;
}

struct kube_object *store_remove(struct store *s, const char *key)
{
    return entry_free(strmap_remove(&s->objects, key));
}

void store_list(const struct store *s, struct kube_object_list *out)
{
    out->items = mem_alloc((s->objects.count + 1) * sizeof(struct kube_object *));
    out->count = 0;
    STRMAP_EACH (e, &s->objects)
        out->items[out->count++] = kube_object_ref(((struct store_entry *)e->value)->object);
}

static const struct index_value *index_value_of(const struct store *s, const char *index,
                                                const char *text)
{
    const struct store_index *x = s->indexes;
    while (x && strcmp(x->name, index) != 0)
        x = x->next;
    return x ? strmap_get(&x->values, text) : NULL;
}

void store_by_index(const struct store *s, const char *index, const char *value,
                    struct kube_object_list *out)
{
    *out = (struct kube_object_list){0};
    const struct index_value *found = index_value_of(s, index, value);
    if (!found)
        return;
    out->items = mem_alloc(found->count * sizeof(struct kube_object *));
    for (const struct index_link *link = found->first; link; link = link->next)
        out->items[out->count++] = kube_object_ref(link->object);
}

size_t store_count_by_index(const struct store *s, const char *index, const char *value)
{
    const struct index_value *found = index_value_of(s, index, value);
    return found ? found->count : 0;
}

void store_free(struct store *s)
{
    STRMAP_EACH (e, &s->objects)
        kube_object_unref(entry_free(e->value));
    strmap_clear(&s->objects, NULL);
    for (struct store_index *x; (x = s->indexes); free(x)) {
        s->indexes = x->next;
        strmap_clear(&x->values, NULL);
        free(x->name);
    }
}
