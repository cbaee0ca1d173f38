/* Each value of an index has a doubly linked list of the objects with that value, and each object
 * knows its links. So a change costs the same in a namespace of ten pods as in one of 100,000, and
 * an index function runs once for each version of an object. */
#include "common/client/informer_store.h"
#include <string.h>
#include "common/json/json.h"
#include "common/json/json_packed.h"
#include "common/base/mem.h"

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
    size_t count;                        /* with those of its groups */
    struct index_value *parent;          /* of a group: the value that it belongs to */
    struct index_value *previous, *next; /* a ring of the value and its groups, oldest first */
};

struct index_link {
    struct index_link *previous, *next;
    struct index_value *value;
    struct store_entry *entry;
};

struct store_entry {
    struct kube_object *object; /* one of these two */
    struct json_packed *packed;
    uint32_t link_count;
    bool stale;
    struct index_link links[];
};

/* The index values of one object. */
struct found_values {
    struct store_index *index;
    struct index_value **items;
    size_t count, capacity;
};

static struct index_value *ensure_value(struct store_index *index, const char *text)
{
    struct strmap_entry *at = strmap_at(&index->values, text);
    if (at->value)
        return at->value;
    struct index_value *value = at->value = mem_alloc(sizeof *value);
    *value =
        (struct index_value){.index = index, .text = at->key, .previous = value, .next = value};
    const char *group = strchr(text, *INFORMER_GROUP);
    if (group) {
        cleanup_free char *parent_text = mem_strndup(text, (size_t)(group - text));
        value->next = value->parent = ensure_value(index, parent_text);
        value->previous = value->parent->previous;
        value->previous->next = value->next->previous = value;
    }
    return value;
}

static void find_value(void *ctx, const char *text)
{
    struct found_values *found = ctx;
    if (!text)
        return;
    ARRAY_RESERVE(found->items, found->count, found->capacity);
    found->items[found->count++] = ensure_value(found->index, text);
}

static struct store_entry *entry_new(struct store *s, struct kube_object *o)
{
    struct found_values found = {0};
    for (found.index = s->indexes; found.index; found.index = found.index->next)
        found.index->fn(o->json, find_value, &found);
    struct store_entry *entry = mem_alloc(sizeof *entry + found.count * sizeof(struct index_link));
    if (o->packed)
        entry->packed = json_packed_ref(o->packed);
    else
        entry->object = kube_object_ref(o);
    for (size_t i = 0; i < found.count; i++) {
        struct index_value *value = found.items[i];
        if (value->last && value->last->entry == entry)
            continue; /* the function gave the same value twice */
        struct index_link *link = &entry->links[entry->link_count++];
        *link = (struct index_link){.previous = value->last, .value = value, .entry = entry};
        *(value->last ? &value->last->next : &value->first) = link;
        value->last = link;
        value->count++;
        if (value->parent)
            value->parent->count++;
    }
    free(found.items);
    return entry;
}

static void count_down(struct index_value *value)
{
    if (--value->count)
        return;
    value->previous->next = value->next;
    value->next->previous = value->previous;
    free(strmap_remove(&value->index->values, value->text));
}

/* A new reference; NULL for NULL. */
static struct kube_object *object_of(const struct store_entry *entry)
{
    if (!entry)
        return NULL;
    return entry->packed ? kube_object_unpack(entry->packed) : kube_object_ref(entry->object);
}

static void entry_free(struct store_entry *entry)
{
    if (!entry)
        return;
    for (size_t i = 0; i < entry->link_count; i++) {
        struct index_link *link = &entry->links[i];
        struct index_value *value = link->value;
        *(link->previous ? &link->previous->next : &value->first) = link->next;
        *(link->next ? &link->next->previous : &value->last) = link->previous;
        struct index_value *parent = value->parent;
        count_down(value);
        if (parent)
            count_down(parent);
    }
    kube_object_unref(entry->object);
    json_packed_unref(entry->packed);
    free(entry);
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

struct kube_object *store_get(const struct store *s, const char *key)
{
    return object_of(strmap_get(&s->objects, key));
}

void store_put(struct store *s, struct kube_object *o)
{
    struct strmap_entry *at = strmap_at(&s->objects, o->key);
    entry_free(at->value);
    at->value = entry_new(s, o);
}

struct kube_object *store_remove(struct store *s, const char *key)
{
    struct store_entry *entry = strmap_remove(&s->objects, key);
    struct kube_object *o = object_of(entry);
    entry_free(entry);
    return o;
}

void store_mark_all_stale(struct store *s)
{
    STRMAP_EACH (e, &s->objects)
        ((struct store_entry *)e->value)->stale = true;
}

void store_confirm(struct store *s, const char *key)
{
    struct store_entry *entry = strmap_get(&s->objects, key);
    if (entry)
        entry->stale = false;
}

void store_stale_keys(const struct store *s, struct strmap *out)
{
    STRMAP_EACH (e, &s->objects)
        if (((struct store_entry *)e->value)->stale)
            strmap_add(out, e->key);
}

void store_list(const struct store *s, struct kube_object_list *out)
{
    out->items = mem_alloc((s->objects.count + 1) * sizeof(struct kube_object *));
    out->count = 0;
    STRMAP_EACH (e, &s->objects)
        out->items[out->count++] = object_of(e->value);
}

static const struct index_value *index_value_of(const struct store *s, const char *index,
                                                const char *text)
{
    const struct store_index *x = s->indexes;
    while (x && strcmp(x->name, index) != 0)
        x = x->next;
    return x ? strmap_get(&x->values, text) : NULL;
}

static void visit_group(const struct index_link *link, size_t count,
                        const struct informer_group_filter *filter, struct kube_object_list *out)
{
    cleanup_object struct kube_object *sample = object_of(link->entry);
    if ((filter->choose && !filter->choose(filter->ctx, sample->json, count)) || !out)
        return;
    for (size_t i = 0; i < count; i++, link = link->next) {
        ARRAY_GROW(out->items, out->count);
        out->items[out->count++] = i ? object_of(link->entry) : kube_object_ref(sample);
    }
}

void store_by_index(const struct store *s, const char *index, const char *value,
                    const struct informer_group_filter *filter, struct kube_object_list *out)
{
    if (out)
        *out = (struct kube_object_list){0};
    const struct index_value *found = index_value_of(s, index, value);
    if (!found)
        return;
    for (const struct index_link *link = found->first; link; link = link->next)
        visit_group(link, 1, filter, out);
    size_t name_at = strlen(value) + strlen(INFORMER_GROUP);
    for (const struct index_value *group = found->next; group != found; group = group->next)
        if (!filter->by_name || filter->by_name(filter->ctx, group->text + name_at))
            visit_group(group->first, group->count, filter, out);
}

size_t store_count_by_index(const struct store *s, const char *index, const char *value)
{
    const struct index_value *found = index_value_of(s, index, value);
    return found ? found->count : 0;
}

void store_free(struct store *s)
{
    STRMAP_EACH (e, &s->objects)
        entry_free(e->value);
    strmap_clear(&s->objects, NULL);
    for (struct store_index *x; (x = s->indexes); free(x)) {
        s->indexes = x->next;
        strmap_clear(&x->values, NULL);
        free(x->name);
    }
}
