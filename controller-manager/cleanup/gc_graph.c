/* Keeps the ownership graph up to date from informer events (Kubernetes' GraphBuilder) and queues
 * for gc.c the objects that a change concerns. An edge is in two lists: the dependent's
 * owners and the owner's dependents. "Coordinates" are apiVersion, kind, namespace and name, which
 * a reference may give wrongly for its uid. */
#include "controller-manager/cleanup/gc_graph.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "controller-manager/framework/objects.h"

enum { ABSENT_MAX = 500 };

static const char *intern(struct gc_graph *g, const char *text)
{
    const char *known = strmap_get(&g->interned, text);
    if (known)
        return known;
    char *copy = mem_strdup(text);
    strmap_put(&g->interned, text, copy);
    return copy;
}

static void release_reference(struct gc_owner *o)
{
    if (--o->edges)
        return;
    free(o->name);
    free(o->uid);
    free(o);
}

static void edge_free(struct gc_edge *e)
{
    release_reference(e->reference);
    free(e);
}

static struct gc_node *node_new(struct strmap_entry *entry)
{
    return entry->value = mem_dup(&(struct gc_node){.uid = entry->key}, sizeof(struct gc_node));
}

static void set_coordinates(struct gc_graph *g, struct gc_node *n, const char *api_version,
                            const char *kind, const char *ns, const char *name)
{
    size_t ns_size = strlen(ns) + 1, name_size = strlen(name) + 1;
    char *text = mem_realloc(NULL, ns_size + name_size);
    n->name = memcpy(mempcpy(text, ns, ns_size), name, name_size);
    free(n->ns);
    n->ns = text;
    n->api_version = intern(g, api_version);
    n->kind = intern(g, kind);
}

static void node_free(void *p)
{
    struct gc_node *n = p;
    for (struct gc_edge *e; (e = n->owners); edge_free(e))
        n->owners = e->next_owner;
    free(n->ns);
    free(n);
}

void gc_graph_clear(struct gc_graph *g)
{
    strmap_clear(&g->nodes, node_free);
    strmap_clear(&g->interned, free);
    strmap_clear(&g->absent, NULL);
}

struct gc_node *gc_graph_node(const struct gc_graph *g, const char *uid)
{
    return strmap_get(&g->nodes, uid);
}

static void enqueue_node(struct gc_graph *g, const struct gc_node *n, int kind)
{
    g->look(g->userdata, n, kind);
}

/* --- owners that the API said are not there --- */

static char *identity_text(const char *api_version, const char *kind, const char *ns,
                           const char *name, const char *uid)
{
    return mem_printf("%s|%s|%s|%s|%s", api_version, kind, ns, name, uid);
}

void gc_graph_note_absent_owner(struct gc_graph *g, const char *api_version, const char *kind,
                                const char *ns, const char *name, const char *uid,
                                enum gc_absence how)
{
    if (g->absent.count >= ABSENT_MAX)
        strmap_clear(&g->absent, NULL); /* it is a cache: the API will say so again */
    cleanup_free char *key = identity_text(api_version, kind, ns, name, uid);
    strmap_at(&g->absent, key)->number = how;
}

enum gc_absence gc_graph_owner_known_absent(const struct gc_graph *g, const char *api_version,
                                            const char *kind, const char *ns, const char *name,
                                            const char *uid)
{
    const struct gc_node *n = gc_graph_node(g, uid);
    if (n && !n->is_virtual)
        return GC_NOT_KNOWN_ABSENT; /* it came back with a restored backup */
    cleanup_free char *here = identity_text(api_version, kind, ns, name, uid);
    cleanup_free char *cluster = identity_text(api_version, kind, "", name, uid);
    return strmap_number(&g->absent, here, strmap_number(&g->absent, cluster, GC_NOT_KNOWN_ABSENT));
}

/* --- edges --- */

static bool has_same_coordinates(const struct gc_owner *o, const cJSON *ref)
{
    return !strcmp(o->name, json_str_or(ref, "name", "")) &&
           !strcmp(o->kind, json_str_or(ref, "kind", "")) &&
           !strcmp(o->api_version, json_str_or(ref, "apiVersion", ""));
}

static bool is_same_reference(const struct gc_owner *o, const cJSON *ref)
{
    return has_same_coordinates(o, ref) && o->blocks == json_bool(ref, "blockOwnerDeletion", false);
}

/* sibling: an edge to the same owner, or NULL. */
static struct gc_owner *share_reference(struct gc_graph *g, const cJSON *ref, const struct gc_edge *sibling)
{
    struct gc_owner *o = sibling ? sibling->reference : NULL;
    if (!o || !is_same_reference(o, ref)) {
        o = mem_alloc(sizeof *o);
        *o = (struct gc_owner){.api_version = intern(g, json_str_or(ref, "apiVersion", "")),
                               .kind = intern(g, json_str_or(ref, "kind", "")),
                               .name = mem_strdup(json_str_or(ref, "name", "")),
                               .uid = mem_strdup(json_str(ref, "uid")),
                               .blocks = json_bool(ref, "blockOwnerDeletion", false)};
    }
    o->edges++;
    return o;
}

/* The link that points to the edge with that owner, or the last link. */
static struct gc_edge **find_edge(struct gc_edge **link, const char *owner_uid)
{
    while (*link && strcmp((*link)->reference->uid, owner_uid) != 0)
        link = &(*link)->next_owner;
    return link;
}

/* Does the dependent give its owner other coordinates than it has? The API tells who is right. */
static void check_coordinates(struct gc_graph *g, const struct gc_edge *e, const struct gc_node *owner)
{
    bool is_elsewhere = (*owner->ns || owner->is_virtual) && strcmp(owner->ns, e->dependent->ns) != 0;
    if (is_elsewhere && !owner->is_virtual && g->report_foreign_owner)
        g->report_foreign_owner(g->userdata, e);
    if (is_elsewhere || strcmp(owner->name, e->reference->name) != 0 || strcmp(owner->kind, e->reference->kind) != 0 ||
        (owner->is_virtual && strcmp(owner->api_version, e->reference->api_version) != 0))
        enqueue_node(g, e->dependent, GC_LOOK_DELETE);
}

static struct gc_edge *add_to_owner(struct gc_graph *g, struct gc_node *n, const cJSON *ref)
{
    struct strmap_entry *entry = strmap_at(&g->nodes, json_str(ref, "uid"));
    bool is_known = entry->value != NULL;
    struct gc_node *owner = is_known ? entry->value : node_new(entry);
    struct gc_edge *last = owner->dependents ? owner->dependents->previous : NULL;
    struct gc_edge *e = mem_alloc(sizeof *e);
    *e = (struct gc_edge){.reference = share_reference(g, ref, last), .dependent = n, .previous = last};
    *(last ? &last->next : &owner->dependents) = e;
    owner->dependents->previous = e;
    const struct gc_owner *o = e->reference;
    if (!is_known) {
        set_coordinates(g, owner, o->api_version, o->kind, n->ns, o->name);
        owner->is_virtual = true;
        enqueue_node(g, owner, GC_LOOK_VIRTUAL);
    } else {
        owner->has_late_dependents |= owner->deleting_dependents && o->blocks;
        if (owner->deleting_dependents && g->is_loading)
            enqueue_node(g, n, GC_LOOK_DELETE);
        check_coordinates(g, e, owner);
    }
    return e;
}

static void remove_from_owner(struct gc_graph *g, struct gc_edge *e)
{
    if (!e->previous)
        return;
    struct gc_node *owner = gc_graph_node(g, e->reference->uid);
    (e->next ? e->next : owner->dependents)->previous = e->previous;
    *(e == owner->dependents ? &owner->dependents : &e->previous->next) = e->next;
    e->next = e->previous = NULL;
}

/* A dependent in another namespace is not the owner's, and must not be able to keep it. */
static bool holds_up(const struct gc_edge *e, const struct gc_node *owner)
{
    const char *ns = e->dependent->ns;
    return e->reference->blocks && (!*owner->ns || !*ns || !strcmp(owner->ns, ns));
}

/* The last dependent that held up its owner's deletion wakes the owner. As in Kubernetes, those that
 * came late are deleted when another one goes. */
static void wake_unblocked_owner(struct gc_graph *g, const char *owner_uid)
{
    struct gc_node *owner = gc_graph_node(g, owner_uid);
    if (!owner || !owner->deleting_dependents)
        return;
    for (const struct gc_edge *e = owner->dependents; e && owner->has_late_dependents; e = e->next)
        if (e->reference->blocks)
            enqueue_node(g, e->dependent, GC_LOOK_DELETE);
    owner->has_late_dependents = false;
    for (const struct gc_edge *e = owner->dependents; e; e = e->next)
        if (holds_up(e, owner))
            return;
    enqueue_node(g, owner, GC_LOOK_DELETE);
}

/* A reference to an owner that no informer knows has changed, for example to a version that is
 * served. The owner is looked for at the new coordinates. It is NULL if its node was removed. */
static void follow_reference(struct gc_graph *g, const struct gc_edge *e, struct gc_node *owner)
{
    const struct gc_owner *o = e->reference;
    if (owner) {
        set_coordinates(g, owner, o->api_version, o->kind, e->dependent->ns, o->name);
        enqueue_node(g, owner, GC_LOOK_VIRTUAL);
    }
    enqueue_node(g, e->dependent, GC_LOOK_DELETE);
}

static void update_edge(struct gc_graph *g, struct gc_edge *e, const cJSON *ref)
{
    struct gc_owner *old = e->reference;
    e->reference = share_reference(g, ref, e);
    struct gc_node *owner = gc_graph_node(g, old->uid);
    if ((!owner || owner->is_virtual) && !has_same_coordinates(old, ref))
        follow_reference(g, e, owner);
    if (owner && owner->deleting_dependents && !old->blocks && e->reference->blocks)
        owner->has_late_dependents = true;
    if (old->blocks && !e->reference->blocks)
        wake_unblocked_owner(g, old->uid);
    release_reference(old);
}

/* Of several references to one uid, the first counts, or the first that blocks. */
static void replace_owners(struct gc_graph *g, struct gc_node *n, const cJSON *object)
{
    const cJSON *refs = json_path(object, "metadata.ownerReferences");
    struct gc_edge *before = n->owners;
    n->owners = NULL;
    for (const cJSON *ref = cJSON_IsArray(refs) ? refs->child : NULL; ref; ref = ref->next) {
        const char *uid = json_str_or(ref, "uid", "");
        struct gc_edge **now = find_edge(&n->owners, uid), **old = find_edge(&before, uid);
        if (*now && !(*now)->reference->blocks && json_bool(ref, "blockOwnerDeletion", false))
            update_edge(g, *now, ref);
        if (!*uid || *now)
            continue;
        if (*old) {
            *now = *old;
            *old = (*old)->next_owner;
            (*now)->next_owner = NULL;
            update_edge(g, *now, ref);
        } else {
            *now = add_to_owner(g, n, ref);
        }
    }
    for (struct gc_edge *e; (e = before); edge_free(e)) {
        before = e->next_owner;
        remove_from_owner(g, e);
        if (e->reference->blocks)
            wake_unblocked_owner(g, e->reference->uid);
    }
}

/* --- events --- */

static void look_at_dependents(struct gc_graph *g, const struct gc_node *n)
{
    for (const struct gc_edge *e = n->dependents; e; e = e->next)
        enqueue_node(g, e->dependent, GC_LOOK_DELETE);
}

/* Did the object's deletion begin to wait for this finalizer with this event? */
static bool starts_waiting_for(const cJSON *old, const cJSON *object, const char *finalizer)
{
    if (!meta_deleting(object) || !meta_has_finalizer(object, finalizer))
        return false;
    return !old || !meta_deleting(old) || !meta_has_finalizer(old, finalizer);
}

static void note_transitions(struct gc_graph *g, struct gc_node *n, const cJSON *old,
                             const cJSON *object)
{
    n->being_deleted = n->being_deleted || meta_deleting(object);
    if (starts_waiting_for(old, object, FINALIZER_ORPHAN)) {
        enqueue_node(g, n, GC_LOOK_ORPHAN);
    } else if (starts_waiting_for(old, object, FINALIZER_FOREGROUND)) {
        n->deleting_dependents = true;
        look_at_dependents(g, n);
        enqueue_node(g, n, GC_LOOK_DELETE);
    }
}

void gc_graph_observe(struct gc_graph *g, const cJSON *old, const cJSON *object)
{
    const char *uid = meta_uid(object);
    if (!*uid)
        return;
    struct strmap_entry *entry = strmap_at(&g->nodes, uid);
    struct gc_node *n = entry->value;
    if (!n || n->is_virtual) {
        n = n ? n : node_new(entry);
        n->is_virtual = false;
        set_coordinates(g, n, json_str_or(object, "apiVersion", ""), json_str_or(object, "kind", ""),
                        meta_ns(object), meta_name(object));
        for (const struct gc_edge *e = n->dependents; e; e = e->next)
            check_coordinates(g, e, n);
    }
    n->is_unwatched = false;
    replace_owners(g, n, object);
    note_transitions(g, n, old, object);
}

static void remove_node(struct gc_graph *g, struct gc_node *n)
{
    for (struct gc_edge *e = n->owners; e; e = e->next_owner)
        remove_from_owner(g, e);
    /* Its dependents are to be judged anew, and owners that waited for it may be free to go. */
    look_at_dependents(g, n);
    for (struct gc_edge *e; (e = n->dependents); e->next = e->previous = NULL)
        n->dependents = e->next;
    strmap_remove(&g->nodes, n->uid);
    for (const struct gc_edge *e = n->owners; e; e = e->next_owner)
        wake_unblocked_owner(g, e->reference->uid);
    node_free(n);
}

void gc_graph_deleted(struct gc_graph *g, const char *uid)
{
    struct gc_node *n = gc_graph_node(g, uid);
    if (!n)
        return;
    if (n->dependents)
        gc_graph_note_absent_owner(g, n->api_version, n->kind, n->ns, n->name, n->uid, GC_SEEN_DELETED);
    remove_node(g, n);
}

/* Coordinates that a dependent in another place gives to the same uid: a virtual node lives on
 * under those. */
static bool take_other_coordinates(struct gc_graph *g, struct gc_node *n, const char *api_version,
                                   const char *kind, const char *ns, const char *name)
{
    const struct gc_owner *other = NULL;
    const struct gc_node *by = NULL;
    for (int pass = 0; pass < 2; pass++) {
        for (const struct gc_edge *e = n->dependents; e; e = e->next) {
            const struct gc_node *d = e->dependent;
            const struct gc_owner *o = e->reference;
            bool same = strcmp(o->name, name) == 0 && strcmp(o->kind, kind) == 0 &&
                        strcmp(o->api_version, api_version) == 0 &&
                        (!*ns || strcmp(d->ns, ns) == 0);
            if (!same) {
                other = o;
                by = d;
            } else if (pass == 1) {
                enqueue_node(g, d, GC_LOOK_DELETE);
            }
        }
        if (!other)
            return false;
    }
    if (strcmp(n->name, name) == 0 && strcmp(n->kind, kind) == 0 && strcmp(n->ns, ns) == 0) {
        set_coordinates(g, n, other->api_version, other->kind, by->ns, other->name);
        enqueue_node(g, n, GC_LOOK_VIRTUAL);
    }
    return true;
}

void gc_graph_absent(struct gc_graph *g, const char *api_version, const char *kind, const char *ns,
                     const char *name, const char *uid)
{
    struct gc_node *n = gc_graph_node(g, uid);
    gc_graph_note_absent_owner(g, api_version, kind, ns, name, uid, GC_CONFIRMED_ABSENT);
    if (!n)
        return;
    bool same_place =
        strcmp(n->name, name) == 0 && strcmp(n->kind, kind) == 0 && strcmp(n->ns, ns) == 0;
    if (n->is_virtual) {
        if (take_other_coordinates(g, n, api_version, kind, ns, name))
            return;
    } else if (!same_place) {
        return; /* seen alive elsewhere */
    }
    remove_node(g, n);
}

size_t gc_graph_blocking_dependents(const struct gc_node *node, struct gc_node **out, size_t max)
{
    size_t count = 0;
    for (const struct gc_edge *e = node->dependents; e; e = e->next) {
        if (!holds_up(e, node))
            continue;
        if (count < max)
            out[count] = e->dependent;
        count++;
    }
    return count;
}
