/* The registry of what is served: the built-in resources, registered once, and the custom ones of
 * the moment. A built-in resource needs neither lock nor reference count. When custom resources
 * change, a new list replaces the current one, and the old one lives until its last holder releases
 * it. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/object/resource.h"
#include "apiserver/schema/schema.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"

static struct resource_list *builtin; /* never freed */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct resource_list *current; /* guarded by the mutex; held */

static void append_builtin(struct resource_list **list, const struct resource *r)
{
    size_t count = *list ? (*list)->count : 0;
    struct resource_list *l = *list =
        mem_realloc(*list, sizeof *l + (count + 1) * sizeof(struct resource *));
    l->items[count] = r;
    l->builtin = l->count = count + 1;
    l->generation = l->unlisted = 0;
    atomic_init(&l->holders, 1);
}

void resource_register(struct resource *r)
{
    r->type = schema_find(r->group, r->version, r->kind);
    append_builtin(&builtin, r);
    if (!r->hidden)
        append_builtin(&current, r);
}

const struct resource_list *resource_builtin(void)
{
    return builtin;
}

/* --- holding --- */

const struct resource *resource_hold(const struct resource *r)
{
    if (r && r->origin)
        atomic_fetch_add(&r->origin->holders, 1);
    return r;
}

void resource_origin_release(struct resource_origin *o)
{
    if (atomic_fetch_sub(&o->holders, 1) == 1)
        o->free(o);
}

void resource_release(const struct resource *r)
{
    if (r && r->origin)
        resource_origin_release(r->origin);
}

const struct resource_list *resource_all(void)
{
    pthread_mutex_lock(&mutex);
    struct resource_list *l = current;
    atomic_fetch_add(&l->holders, 1);
    pthread_mutex_unlock(&mutex);
    return l;
}

void resource_list_release(const struct resource_list *list)
{
    struct resource_list *l = (struct resource_list *)list;
    if (!l || atomic_fetch_sub(&l->holders, 1) != 1)
        return;
    for (size_t i = l->builtin; i < l->count + l->unlisted; i++)
        resource_release(l->items[i]);
    free(l);
}

void resource_list_cleanup(const struct resource_list **l)
{
    resource_list_release(*l);
}

void resource_set_custom(const struct resource *const *list, size_t count)
{
    cleanup_resource_list const struct resource_list *before = resource_all();
    size_t n = before->builtin;
    bool same = before->count + before->unlisted == n + count;
    for (size_t i = 0; same && i < count; i++)
        same = before->items[n + i] == list[i];
    if (same)
        return;
    struct resource_list *l = mem_alloc(sizeof *l + (n + count) * sizeof *l->items);
    atomic_init(&l->holders, 1);
    l->generation = before->generation + 1;
    l->builtin = n;
    for (size_t i = 0; i < count; i++)
        l->unlisted += list[i]->origin && list[i]->origin->unlisted;
    l->count = n + count - l->unlisted;
    memcpy(l->items, before->items, n * sizeof *l->items);
    for (size_t i = 0; i < count; i++)
        l->items[n + i] = resource_hold(list[i]);
    pthread_mutex_lock(&mutex);
    struct resource_list *old = current;
    current = l;
    pthread_mutex_unlock(&mutex);
    resource_list_release(old);
}

/* --- finding --- */

static const struct resource *find_by_plural(const struct resource_list *l, size_t from,
                                             const char *group, const char *version,
                                             const char *plural)
{
    for (size_t i = from; i < l->count + l->unlisted; i++) {
        const struct resource *r = l->items[i];
        if (same_text(r->plural, plural) && same_text(r->group, group) &&
            same_text(r->version, version))
            return r;
    }
    return NULL;
}

const struct resource *resource_find(const char *group, const char *version, const char *plural)
{
    return find_by_plural(resource_builtin(), 0, group, version, plural);
}

const struct resource *resource_find_served(const char *group, const char *version,
                                            const char *plural)
{
    const struct resource *r = resource_find(group, version, plural);
    if (r)
        return r->hidden ? NULL : r;
    cleanup_resource_list const struct resource_list *all = resource_all();
    return resource_hold(find_by_plural(all, all->builtin, group, version, plural));
}

const struct resource *resource_find_kind(const char *group, const char *version, const char *kind)
{
    const struct resource_list *l = resource_builtin();
    for (size_t i = 0; i < l->count; i++) {
        const struct resource *r = l->items[i];
        if (!strcmp(r->kind, kind) && !strcmp(r->group, group) && !strcmp(r->version, version))
            return r;
    }
    return NULL;
}

const struct subresource *resource_subresource(const struct resource *r, const char *name)
{
    for (const struct subresource *s = r->subresources; s && s->name; s++)
        if (same_text(s->name, name))
            return s;
    return NULL;
}

char *resource_list_kind(const struct resource *r)
{
    return r->list_kind ? mem_strdup(r->list_kind) : mem_printf("%sList", r->kind);
}

const struct resource *resource_of_reference(const struct resource_list *served,
                                             const cJSON *reference)
{
    if (!reference)
        return NULL;
    const char *kind = json_str_or(reference, "kind", "");
    const char *group = json_str_or(reference, "apiVersion", ""), *slash = strchr(group, '/');
    size_t len = slash ? (size_t)(slash - group) : 0;
    for (size_t i = 0; i < served->count; i++) {
        const struct resource *r = served->items[i];
        if (same_text(r->kind, kind) && !strcmp(r->version, slash ? slash + 1 : group) &&
            !strncmp(r->group, group, len) && !r->group[len] && resource_stored(r)->storage_prefix)
            return r;
    }
    return NULL;
}

cJSON *resource_pod_spec(const struct resource *r, const cJSON *object)
{
    if (!r->pod_template)
        return NULL;
    return json_get(*r->pod_template ? json_path(object, r->pod_template) : object, "spec");
}
