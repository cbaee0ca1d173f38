/* The walks over objects that server-side apply needs, after structured-merge-diff. Each sees a
 * value through a view taken from the schema: a leaf, owned and replaced as a whole, or a struct,
 * map, set or keyed list, whose parts have owners of their own. A value of the wrong shape counts
 * as a leaf; reporting it is left to typed_check.c. */
#include "apiserver/apply/typed.h"
#include <stdlib.h>
#include <string.h>
#include "common/json.h"
#include "common/mem.h"
#include "common/strmap.h"
#include "common/text.h"

/* How a value is seen: as one thing, or as a collection of parts that have owners of their own. */
enum form {
    LEAF,
    STRUCT,
    MAP,
    LIST_SET,
    LIST_MAP,
    DEDUCED, /* without a schema: an object is a map of such, all else is a leaf */
};
struct view {
    enum form form;
    const struct schema_type
        *type;        /* STRUCT; of the items of LIST_MAP; of the values of MAP, or NULL */
    const char *keys; /* LIST_MAP: "a,b" */
    const struct schema_field *element; /* MAP: of its values, where they are lists or maps themselves */
};

/* Types whose fields have one owner, wherever they stand (OpenAPI's x-kubernetes-map-type: atomic).
 * Sorted. */
static const char *const atomic_types[] = {
    "ConfigMapKeySelector",
    "CrossVersionObjectReference",
    "EndpointAddress",
    "EndpointPort",
    "FileKeySelector",
    "LabelSelector",
    "LocalObjectReference",
    "MatchResources",
    "NamedRuleWithOperations",
    "NodeSelector",
    "NodeSelectorTerm",
    "ObjectFieldSelector",
    "ObjectReference",
    "OwnerReference",
    "ParamKind",
    "ParamRef",
    "ResourceFieldSelector",
    "RoleRef",
    "ScopeSelector",
    "SecretKeySelector",
    "SecretReference",
    "TopologySelectorTerm",
    "TypedLocalObjectReference",
};

static int compare_type_name(const void *key, const void *item)
{
    return strcmp(key, *(const char *const *)item);
}

static struct view view_of_type(const struct schema_type *type)
{
    if (!type || bsearch(type->name, atomic_types, ARRAY_LEN(atomic_types), sizeof *atomic_types,
                         compare_type_name))
        return (struct view){.form = LEAF};
    return (struct view){.form = STRUCT, .type = type};
}

static struct view view_of_field(const struct schema_field *f)
{
    bool message = f->value == SCHEMA_MESSAGE;
    if (f->list_type == SCHEMA_MAP_ATOMIC)
        return (struct view){.form = LEAF};
    if (f->flags & SCHEMA_DEDUCED && f->shape != SCHEMA_LIST)
        return (struct view){.form = DEDUCED};
    switch (f->shape) {
    case SCHEMA_ONE:
        return view_of_type(message ? f->type : NULL);
    case SCHEMA_MAP:
        return (struct view){.form = MAP, .type = message ? f->type : NULL, .element = schema_element(f)};
    case SCHEMA_LIST:
        if (f->list_type == SCHEMA_LIST_SET)
            return (struct view){.form = LIST_SET};
        if (f->list_type == SCHEMA_LIST_MAP && f->list_keys)
            return (struct view){.form = LIST_MAP, .type = f->type, .keys = f->list_keys};
        break;
    default:
        break;
    }
    return (struct view){.form = LEAF};
}

/* The view of a member; apiVersion and kind are no fields of the schema, and unknown members are
 * seen whole. */
static struct view view_of_member(const struct view *v, const char *name)
{
    if (v->form == MAP)
        return v->element ? view_of_field(v->element) : view_of_type(v->type);
    if (v->form == DEDUCED)
        return *v;
    const struct schema_field *f = schema_field(v->type, name);
    bool deduced = v->type->flags & SCHEMA_UNKNOWN_DEDUCED && strcmp(name, "apiVersion") != 0 &&
                   strcmp(name, "kind") != 0;
    return f ? view_of_field(f) : (struct view){.form = deduced ? DEDUCED : LEAF};
}

static char *field_element(const char *name)
{
    size_t size = strlen(name) + 1;
    char *element = mem_alloc(2 + size);
    memcpy(element, "f:", 2);
    memcpy(element + 2, name, size);
    return element;
}

static const char *default_of_key(const struct schema_type *type, const char *key)
{
    const struct schema_field *f = type ? schema_field(type, key) : NULL;
    return f ? f->default_value : NULL;
}

/* k:{"containerPort":80,"protocol":"TCP"}, its keys in order; a key that is left out has its
 * default. */
static char *item_element(const struct view *v, const cJSON *item)
{
    struct buf b = {0};
    if (v->form == LIST_SET) {
        buf_adds(&b, "v:");
        json_print(item, &b);
        return buf_take(&b);
    }
    char *names[8] = {0};
    size_t n = 0;
    for (const char *p = v->keys; *p && n < ARRAY_LEN(names);) {
        size_t len = strcspn(p, ",");
        names[n++] = mem_strndup(p, len);
        p += len + (p[len] == ',');
    }
    qsort(names, n, sizeof *names, text_compare);
    buf_adds(&b, "k:{");
    bool first = true;
    for (size_t i = 0; i < n; i++) {
        const cJSON *value = json_get(item, names[i]);
        const char *otherwise = value ? NULL : default_of_key(v->type, names[i]);
        if (value || otherwise) {
            if (!first)
                buf_addc(&b, ',');
            first = false;
            json_print_string(names[i], strlen(names[i]), &b);
            buf_addc(&b, ':');
            if (value)
                json_print(value, &b);
            else
                buf_adds(&b, otherwise);
        }
        free(names[i]);
    }
    buf_addc(&b, '}');
    return buf_take(&b);
}

static struct view view_of_item(const struct view *v)
{
    return v->form == LIST_MAP ? view_of_type(v->type) : (struct view){.form = LEAF};
}

/* Does the value have the shape that the schema says? What has not is seen whole. */
static struct view fit(struct view v, const cJSON *value)
{
    bool ok = v.form == LEAF ||
              (v.form == STRUCT || v.form == MAP || v.form == DEDUCED ? cJSON_IsObject(value)
                                                                      : cJSON_IsArray(value));
    return ok ? v : (struct view){.form = LEAF};
}

static bool is_list(enum form form)
{
    return form == LIST_SET || form == LIST_MAP;
}

static char *element_of(const struct view *v, const cJSON *part)
{
    return is_list(v->form) ? item_element(v, part) : field_element(part->string);
}

static struct view view_of_part(const struct view *v, const cJSON *part)
{
    return is_list(v->form) ? view_of_item(v) : view_of_member(v, part->string);
}

/* --- which fields there are --- */

static void collect(struct view v, const cJSON *value, struct fieldset *out)
{
    v = fit(v, value);
    if (v.form == LEAF || !value->child) {
        out->member |= !is_list(v.form); /* a list is owned item by item, an empty one by nobody */
        return;
    }
    const cJSON *part;
    cJSON_ArrayForEach(part, value)
    {
        cleanup_free char *element = element_of(&v, part);
        struct fieldset *child = fieldset_child(out, element);
        if (v.form != STRUCT || !schema_field(v.type, part->string)) /* what no schema declares is there because it was said */
            child->member = true;
        collect(view_of_part(&v, part), part, child);
    }
}

/* Takes nodes out that lead to no member. */
static void trim(struct fieldset *s)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++) {
        trim(s->children[i]);
        if (s->children[i]->member || s->children[i]->count)
            s->children[kept++] = s->children[i];
        else
            fieldset_free(s->children[i]);
    }
    s->count = kept;
}

struct fieldset *typed_fields(const struct schema_type *type, const cJSON *object)
{
    struct fieldset *s = fieldset_new();
    if (object && object->child)
        collect(view_of_type(type), object, s);
    trim(s);
    return s;
}

static void include_parents(struct view v, struct fieldset *s)
{
    for (size_t i = 0; v.form != LEAF && i < s->count; i++) {
        struct fieldset *child = s->children[i];
        if (is_list(v.form)) {
            include_parents(view_of_item(&v), child);
        } else if (!strncmp(child->element, "f:", 2)) {
            child->member |= v.form == STRUCT && schema_field(v.type, child->element + 2) && !fieldset_empty(child);
            include_parents(view_of_member(&v, child->element + 2), child);
        }
    }
}

void typed_include_parents(const struct schema_type *type, struct fieldset *set)
{
    include_parents(view_of_type(type), set);
}

static void add_atomic_paths(struct view v, const cJSON *value, const char *path, struct buf *out)
{
    if (v.form == LEAF && (cJSON_IsArray(value) || cJSON_IsObject(value)))
        buf_printf(out, "%s%s", out->len ? ", " : "", path);
    v = fit(v, value);
    if (v.form != STRUCT && v.form != LIST_MAP)
        return;
    const cJSON *part;
    int i = 0;
    cJSON_ArrayForEach(part, value)
    {
        cleanup_free char *below = v.form == STRUCT ? mem_printf("%s.%s", path, part->string) : mem_printf("%s[%d]", path, i++);
        add_atomic_paths(view_of_part(&v, part), part, below, out);
    }
}

void typed_atomic_paths(const struct schema_type *type, const cJSON *object, struct buf *out)
{
    add_atomic_paths(view_of_type(type), object, "", out);
}

cJSON *typed_empty(const struct schema_type *type)
{
    cJSON *o = cJSON_CreateObject();
    for (size_t i = 0; i < type->field_count; i++) {
        const struct schema_field *f = &type->fields[i];
        struct view v = view_of_field(f);
        if (v.form == STRUCT && f->flags & SCHEMA_VALUE)
            cJSON_AddItemToObject(o, f->name, typed_empty(v.type));
        else if (f->flags & SCHEMA_REQUIRED && (is_list(v.form) || v.form == MAP))
            cJSON_AddItemToObject(o, f->name,
                                  v.form == MAP ? cJSON_CreateObject() : cJSON_CreateArray());
    }
    return o;
}

void typed_keep_said(cJSON *decoded, const cJSON *said)
{
    if (cJSON_IsObject(decoded) && cJSON_IsObject(said)) {
        for (cJSON *m = decoded->child, *next; m; m = next) {
            next = m->next;
            const cJSON *other = json_get(said, m->string);
            if (other)
                typed_keep_said(m, other);
            else
                cJSON_Delete(cJSON_DetachItemViaPointer(decoded, m));
        }
    } else if (cJSON_IsArray(decoded) && cJSON_IsArray(said) &&
               cJSON_GetArraySize(decoded) == cJSON_GetArraySize(said)) {
        const cJSON *other = said->child;
        for (cJSON *m = decoded->child; m; m = m->next, other = other->next)
            typed_keep_said(m, other);
    }
}

/* --- how two differ --- */

/* Everything in a value, containers too. */
static void collect_all(struct view v, const cJSON *value, struct fieldset *out)
{
    v = fit(v, value);
    out->member = true;
    if (v.form == LEAF)
        return;
    const cJSON *part;
    cJSON_ArrayForEach(part, value)
    {
        cleanup_free char *element = element_of(&v, part);
        collect_all(view_of_part(&v, part), part, fieldset_child(out, element));
    }
}

static const cJSON *find_part(const struct view *v, const cJSON *value, const cJSON *like,
                              const char *element)
{
    if (!is_list(v->form))
        return json_get(value, like->string);
    const cJSON *part;
    cJSON_ArrayForEach(part, value)
    {
        cleanup_free char *other = item_element(v, part);
        if (!strcmp(other, element))
            return part;
    }
    return NULL;
}

static void compare(struct view v, const cJSON *before, const cJSON *after, struct fieldset *added,
                    struct fieldset *modified, struct fieldset *removed)
{
    if (json_equal(before, after))
        return;
    /* Beside a collection with parts, null is an empty one. */
    bool had_parts = fit(v, before).form != LEAF && before->child, has_parts = fit(v, after).form != LEAF && after->child;
    const cJSON *other = had_parts ? after : before;
    modified->member = (!had_parts && !has_parts) || (fit(v, other).form == LEAF && !cJSON_IsNull(other));
    before = had_parts ? before : NULL;
    after = has_parts ? after : NULL;
    const cJSON *part;
    cJSON_ArrayForEach(part, after)
    {
        cleanup_free char *element = element_of(&v, part);
        const cJSON *old = find_part(&v, before, part, element);
        if (old && json_equal(old, part))
            continue;
        if (old)
            compare(view_of_part(&v, part), old, part, fieldset_child(added, element),
                    fieldset_child(modified, element), fieldset_child(removed, element));
        else
            collect_all(view_of_part(&v, part), part, fieldset_child(added, element));
    }
    cJSON_ArrayForEach(part, before)
    {
        cleanup_free char *element = element_of(&v, part);
        if (!find_part(&v, after, part, element))
            collect_all(view_of_part(&v, part), part, fieldset_child(removed, element));
    }
}

void typed_compare(const struct schema_type *type, const cJSON *before, const cJSON *after,
                   struct comparison *out)
{
    *out = (struct comparison){fieldset_new(), fieldset_new(), fieldset_new()};
    compare(view_of_type(type), before, after, out->added, out->modified, out->removed);
    trim(out->added);
    trim(out->modified);
    trim(out->removed);
}

void comparison_clear(struct comparison *c)
{
    fieldset_free(c->added);
    fieldset_free(c->modified);
    fieldset_free(c->removed);
    *c = (struct comparison){0};
}

/* --- merging --- */

static cJSON *merge(struct view v, const cJSON *live, const cJSON *applied);

struct items {
    const cJSON **at;
    char **elements; /* what each is known by */
    size_t count;
    struct strmap by_element; /* the item; 0 when there are several */
};

static struct items items_of(const struct view *v, const cJSON *list)
{
    size_t n = (size_t)cJSON_GetArraySize(list);
    struct items x = {.at = mem_alloc((n + 1) * sizeof *x.at), .elements = mem_alloc((n + 1) * sizeof *x.elements)};
    const cJSON *item;
    cJSON_ArrayForEach(item, list)
    {
        char *element = item_element(v, item);
        bool again = strmap_has(&x.by_element, element);
        strmap_put(&x.by_element, element, again ? NULL : item);
        x.at[x.count] = item;
        x.elements[x.count++] = element;
    }
    return x;
}

static void items_clear(struct items *x)
{
    for (size_t i = 0; i < x->count; i++)
        free(x->elements[i]);
    free(x->elements);
    free(x->at);
    strmap_clear(&x->by_element, NULL);
}

static bool has_item(const struct items *x, const char *element)
{
    return strmap_has(&x->by_element, element);
}

/* The next of the applied items, from i on, that are live already. */
static size_t next_shared(const struct items *live, const struct items *applied, size_t i)
{
    while (i < applied->count && !has_item(live, applied->elements[i]))
        i++;
    return i;
}

/* Items of both stand in the order in which they are applied; those that are only live stay behind the one that they followed. */
static cJSON *merge_list(const struct view *v, const cJSON *live, const cJSON *applied)
{
    struct items ours = items_of(v, live), theirs = items_of(v, applied);
    cleanup_strmap struct strmap merged = {0};
    cJSON *out = cJSON_CreateArray();
    size_t l = 0, a = 0, shared = next_shared(&ours, &theirs, 0);
    while (l < ours.count || a < theirs.count) {
        const char *element = l < ours.count ? ours.elements[l] : NULL;
        bool same = element && a < theirs.count && !strcmp(element, theirs.elements[a]);
        if (element && !same && !has_item(&theirs, element)) {
            cJSON_AddItemToArray(out, json_dup(ours.at[l++])); /* nobody else's business */
            continue;
        }
        if (element && !same && a < theirs.count && shared < theirs.count && strcmp(theirs.elements[shared], element) != 0) {
            l++; /* its turn comes with the applied ones */
            continue;
        }
        l += element && (same || strmap_has(&merged, element));
        if (a == theirs.count)
            continue;
        const cJSON *old = strmap_get(&ours.by_element, theirs.elements[a]);
        cJSON_AddItemToArray(out, merge(view_of_item(v), old, theirs.at[a]));
        strmap_add(&merged, theirs.elements[a]);
        if (a++ == shared)
            shared = next_shared(&ours, &theirs, a);
    }
    items_clear(&ours);
    items_clear(&theirs);
    return out;
}

static cJSON *merge(struct view v, const cJSON *live, const cJSON *applied)
{
    if (cJSON_IsNull(applied) && live && live->child && fit(v, live).form != LEAF)
        return json_dup(live); /* null is a collection in which nothing is said */
    v = fit(v, applied);
    if (v.form == LEAF || (live && fit(v, live).form == LEAF))
        return json_dup(applied);
    if (is_list(v.form))
        return merge_list(&v, live, applied);
    cJSON *out = live ? json_dup(live) : cJSON_CreateObject();
    const cJSON *part;
    cJSON_ArrayForEach(part, applied) json_map_set(
        out, part->string,
        merge(view_of_member(&v, part->string), live ? json_get(live, part->string) : NULL, part));
    return out;
}

cJSON *typed_merge(const struct schema_type *type, const cJSON *live, const cJSON *applied)
{
    return merge(view_of_type(type), live, applied);
}

/* --- taking away --- */

static void take_away(struct view v, cJSON *value, const struct fieldset *set)
{
    v = fit(v, value);
    if (v.form == LEAF)
        return;
    for (cJSON *part = value->child, *next; part; part = next) {
        next = part->next;
        cleanup_free char *element = element_of(&v, part);
        const struct fieldset *child = fieldset_find(set, element);
        if (!child)
            continue;
        if (child->member)
            cJSON_Delete(cJSON_DetachItemViaPointer(value, part));
        else
            take_away(view_of_part(&v, part), part, child);
    }
}

void typed_remove(const struct schema_type *type, cJSON *object, const struct fieldset *set)
{
    take_away(view_of_type(type), object, set);
}
