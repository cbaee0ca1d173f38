/* The walks over objects that server-side apply needs, after structured-merge-diff. Each sees a
 * value through a view taken from the schema: a leaf, owned and replaced as a whole, or a struct,
 * map, set or keyed list, whose parts have owners of their own. A value of the wrong shape counts
 * as a leaf; reporting it is left to typed_check.c. */
#include "apiserver/apply/typed.h"
#include <stdlib.h>
#include <string.h>
#include "apiserver/apply/zeros.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "common/base/text.h"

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

static struct view view_of_type(const struct schema_type *type)
{
    if (!type || type->flags & SCHEMA_ATOMIC)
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
        if (message && f->list_type == SCHEMA_MAP_GRANULAR)
            return (struct view){.form = STRUCT, .type = f->type};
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

const char *typed_key_default(const struct schema_type *type, const char *key)
{
    const struct schema_field *f = type ? schema_field(type, key) : NULL;
    if (!f || f->default_value || (f->flags & (SCHEMA_ALWAYS | SCHEMA_KEEP_ZERO)) != SCHEMA_ALWAYS)
        return f ? f->default_value : NULL;
    return f->value == SCHEMA_STRING ? "\"\"" : "0";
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
    cleanup_free char *copy = strchr(v->keys, ',') ? mem_strdup(v->keys) : NULL;
    const char *names[8] = {v->keys};
    size_t n = !copy && *v->keys;
    for (char *rest = copy; rest && *rest && n < ARRAY_LEN(names);)
        names[n++] = strsep(&rest, ",");
    array_sort(names, n, sizeof *names, text_compare);
    buf_adds(&b, "k:{");
    bool first = true;
    for (size_t i = 0; i < n; i++) {
        const cJSON *value = json_get(item, names[i]);
        const char *otherwise = value ? NULL : typed_key_default(v->type, names[i]);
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

/* --- the parts of a collection, sorted by name --- */

struct part {
    const char *name; /* a member's name, or a list item's path element */
    const cJSON *value;
    size_t position;
};
struct parts {
    struct part *at;
    size_t count;
    bool of_list; /* the names are allocated */
    struct part few[12];
};

static void parts_clear(struct parts *p)
{
    for (size_t i = 0; p->of_list && i < p->count; i++)
        free((char *)(uintptr_t)p->at[i].name);
    if (p->at != p->few)
        free(p->at);
}
#define cleanup_parts __attribute__((cleanup(parts_clear)))

static int compare_parts(const void *a, const void *b)
{
    const struct part *x = a, *y = b;
    int order = *x->name != *y->name ? (unsigned char)*x->name - (unsigned char)*y->name : strcmp(x->name, y->name);
    return order ? order : (x->position > y->position) - (x->position < y->position);
}

/* Most values have a few parts, for which calling qsort() costs more than sorting them. */
static void parts_sort(struct parts *p)
{
    if (p->count > ARRAY_LEN(p->few)) {
        array_sort(p->at, p->count, sizeof *p->at, compare_parts);
        return;
    }
    for (size_t i = 1, k; i < p->count; i++) {
        const struct part next = p->at[i];
        for (k = i; k > 0 && compare_parts(&p->at[k - 1], &next) > 0; k--)
            p->at[k] = p->at[k - 1];
        p->at[k] = next;
    }
}

/* A value that does not fit the view has no parts. with_zeros: a struct also has the absent fields that Go always writes. */
static void parts_read(struct parts *p, const struct view *v, const cJSON *value, bool with_zeros)
{
    p->at = p->few;
    p->count = 0;
    p->of_list = is_list(v->form);
    if (!value || fit(*v, value).form == LEAF)
        return;
    size_t fields = with_zeros && v->form == STRUCT ? v->type->field_count : 0, most = (size_t)cJSON_GetArraySize(value);
    for (size_t i = 0; i < fields; i++)
        most += !!(v->type->fields[i].flags & SCHEMA_ALWAYS);
    if (most > ARRAY_LEN(p->few))
        p->at = mem_alloc(most * sizeof *p->at);
    for (const cJSON *part = value->child; part; part = part->next, p->count++)
        p->at[p->count] = (struct part){p->of_list ? item_element(v, part) : part->string, part, p->count};
    for (size_t i = 0; i < fields; i++) {
        const struct schema_field *f = &v->type->fields[i];
        if (f->flags & SCHEMA_ALWAYS && !json_get(value, f->name))
            p->at[p->count++] = (struct part){f->name, zeros_value(f), 0};
    }
    parts_sort(p);
}

/* How many parts from index i on have this name. Only list items can have the same one. */
static size_t parts_named(const struct parts *p, size_t i, const char *name)
{
    size_t n = 0;
    while (i + n < p->count && (p->at[i + n].name == name || same_text(p->at[i + n].name, name)))
        n++;
    return n;
}

static int compare_part_name(const void *name, const void *part)
{
    return strcmp(name, ((const struct part *)part)->name);
}

static const cJSON *parts_find(const struct parts *p, const char *name)
{
    const struct part *found = array_search(name, p->at, p->count, sizeof *p->at, compare_part_name);
    return found ? found->value : NULL;
}

static struct view view_of_named(const struct view *v, const char *name)
{
    return is_list(v->form) ? view_of_item(v) : view_of_member(v, name);
}

static struct fieldset *child_named(struct fieldset *s, const struct view *v, const char *name)
{
    return is_list(v->form) ? fieldset_child(s, name) : fieldset_field(s, name);
}

/* --- which fields there are --- */

static void collect(struct view v, const cJSON *value, bool with_zeros, struct fieldset *out)
{
    v = fit(v, value);
    if (v.form == LEAF) {
        out->member = true;
        return;
    }
    cleanup_parts struct parts parts;
    parts_read(&parts, &v, value, with_zeros);
    if (!parts.count)
        out->member |= !is_list(v.form); /* a list is owned item by item, an empty one by nobody */
    for (size_t i = 0, n; i < parts.count; i += n) {
        const char *name = parts.at[i].name;
        struct fieldset *child = child_named(out, &v, name);
        if (v.form != STRUCT || !schema_field(v.type, name)) /* what no schema declares is there because it was said */
            child->member = true;
        n = parts_named(&parts, i, name);
        if (n == 1) /* items with the same key are owned together */
            collect(view_of_named(&v, name), parts.at[i].value, with_zeros, child);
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

struct fieldset *typed_fields(const struct schema_type *type, const cJSON *object, bool with_zeros)
{
    struct fieldset *s = fieldset_new();
    if (object && object->child)
        collect(view_of_type(type), object, with_zeros, s);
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

static void collect_incomplete(struct view v, const cJSON *value, struct fieldset *out)
{
    cleanup_parts struct parts parts;
    parts_read(&parts, &v, value, false);
    for (size_t i = 0; i < parts.count; i++) {
        const struct part *p = &parts.at[i];
        struct view own = view_of_named(&v, p->name);
        if (own.form != LEAF)
            collect_incomplete(own, p->value, child_named(out, &v, p->name));
        else if (v.form == STRUCT && zeros_missing(schema_field(v.type, p->name), p->value))
            child_named(out, &v, p->name)->member = true;
    }
}

struct fieldset *typed_incomplete_values(const struct schema_type *type, const cJSON *object)
{
    struct fieldset *s = fieldset_new();
    collect_incomplete(view_of_type(type), object, s);
    trim(s);
    return s;
}

static void own_atomic_as_whole(struct view v, struct fieldset *s)
{
    if (v.form == LEAF && s->count) {
        while (s->count)
            fieldset_drop(s, s->children[s->count - 1]->element);
        s->member = true;
    }
    for (size_t i = 0; v.form != DEDUCED && i < s->count; i++) {
        struct fieldset *child = s->children[i];
        if (!child->count || is_list(v.form) == (child->element[0] == 'f'))
            continue;
        if (v.form != STRUCT || schema_field(v.type, child->element + 2))
            own_atomic_as_whole(view_of_named(&v, child->element + 2), child);
    }
}

void typed_reconcile(const struct schema_type *type, struct fieldset *set)
{
    own_atomic_as_whole(view_of_type(type), set);
}

/* --- how two differ --- */

/* Everything in a value, containers too. */
static void collect_all(struct view v, const cJSON *value, struct fieldset *out)
{
    out->member = true;
    if (v.form == LEAF)
        return;
    cleanup_parts struct parts parts;
    parts_read(&parts, &v, value, true);
    for (size_t i = 0, n; i < parts.count; i += n) {
        const char *name = parts.at[i].name;
        n = parts.of_list ? parts_named(&parts, i, name) : 1;
        collect_all(n == 1 ? view_of_named(&v, name) : (struct view){.form = LEAF}, parts.at[i].value, child_named(out, &v, name));
    }
}

static bool same_values(const struct part *a, const struct part *b, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (!json_equal(a[i].value, b[i].value))
            return false;
    return true;
}

static void compare(struct view v, const cJSON *before, const cJSON *after, const struct comparison *out);

/* The parts with one name: `had` of them before, and `has` after. Several items with the same key count as one value without parts. */
static void compare_named(const struct view *v, const struct part *before, size_t had, const struct part *after, size_t has,
                          const struct comparison *out)
{
    if (had == has && same_values(before, after, has))
        return;
    const char *name = has ? after->name : before->name;
    const struct view own = view_of_named(v, name), whole = {.form = LEAF};
    if (had == 1 && has == 1 && own.form == LEAF && v->form == STRUCT &&
        zeros_equal(schema_field(v->type, name), before->value, after->value))
        return;
    if ((had == 1 && has == 1 && own.form == LEAF) || (had > 1 && has > 1)) {
        child_named(out->modified, v, name)->member = true;
    } else if (had == 1 && has == 1) {
        const struct comparison below = {child_named(out->added, v, name), child_named(out->modified, v, name),
                                         child_named(out->removed, v, name)};
        compare(own, before->value, after->value, &below);
    } else {
        if (had)
            collect_all(had == 1 ? own : whole, before->value, child_named(out->removed, v, name));
        if (has)
            collect_all(has == 1 ? own : whole, after->value, child_named(out->added, v, name));
    }
}

/* Of two values that are not equal. */
static void compare(struct view v, const cJSON *before, const cJSON *after, const struct comparison *out)
{
    cleanup_parts struct parts old, new;
    parts_read(&old, &v, before, true);
    parts_read(&new, &v, after, true);
    /* Beside a collection with parts, null is an empty one. */
    const cJSON *other = old.count ? after : before;
    out->modified->member = (!old.count && !new.count) || (fit(v, other).form == LEAF && !cJSON_IsNull(other));
    for (size_t i = 0, k = 0; i < old.count || k < new.count;) {
        bool old_first = k == new.count || (i < old.count && strcmp(old.at[i].name, new.at[k].name) < 0);
        const char *name = old_first ? old.at[i].name : new.at[k].name;
        size_t had = parts_named(&old, i, name), has = parts_named(&new, k, name);
        compare_named(&v, old.at + i, had, new.at + k, has, out);
        i += had;
        k += has;
    }
}

void typed_compare(const struct schema_type *type, const cJSON *before, const cJSON *after,
                   struct comparison *out)
{
    *out = (struct comparison){fieldset_new(), fieldset_new(), fieldset_new()};
    static const cJSON empty = {.type = cJSON_Object};
    compare(view_of_type(type), before ? before : &empty, after, out);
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

static void append_member(cJSON *object, const char *name, cJSON *value)
{
    json_set_key(value, name);
    cJSON_AddItemToArray(object, value);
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
    cleanup_parts struct parts ours, theirs;
    parts_read(&ours, &v, live, false);
    parts_read(&theirs, &v, applied, false);
    cJSON *out = cJSON_CreateObject();
    EACH (part, live) {
        const cJSON *said = parts_find(&theirs, part->string);
        append_member(out, part->string, said ? merge(view_of_member(&v, part->string), part, said) : json_dup(part));
    }
    EACH (part, applied)
        if (!parts_find(&ours, part->string))
            append_member(out, part->string, json_dup(part));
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
        if (child->member) {
            cJSON_Delete(cJSON_DetachItemViaPointer(value, part));
        } else if (part->child) {
            take_away(view_of_part(&v, part), part, child);
            if (!part->child)
                json_set_type(part, cJSON_NULL);
        }
    }
}

void typed_remove(const struct schema_type *type, cJSON *object, const struct fieldset *set)
{
    take_away(view_of_type(type), object, set);
}
