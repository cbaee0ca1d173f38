/* Set operations on trees of field paths, and their FieldsV1 form. Path elements are compared as
 * text, without a schema; typed.c makes them from objects. A node without children is written as a
 * member, so subtraction and intersection drop the branches that no longer lead to a member. */
#include "apiserver/apply/fieldset.h"
#include <string.h>
#include "common/json/json.h"
#include "common/json/json_arena.h"
#include "common/base/mem.h"

/* Sets are as numerous and short-lived as a request's trees, so they share their arena. */
static struct fieldset *allocate_node(size_t element_size)
{
    return memset(json_arena_alloc(sizeof(struct fieldset) + element_size), 0, sizeof(struct fieldset));
}

static void set_capacity(struct fieldset *s, size_t capacity)
{
    struct fieldset **children = json_arena_alloc(capacity * sizeof *children);
    if (s->count)
        memcpy(children, s->children, s->count * sizeof *children);
    cJSON_free(s->children);
    s->children = children;
    s->capacity = capacity;
}

static struct fieldset *new_node(const char *element)
{
    size_t size = strlen(element) + 1;
    struct fieldset *s = allocate_node(size);
    memcpy(s->element, element, size);
    return s;
}

struct fieldset *fieldset_new(void)
{
    return new_node("");
}

void fieldset_free(struct fieldset *s)
{
    if (!s)
        return;
    for (size_t i = 0; i < s->count; i++)
        fieldset_free(s->children[i]);
    cJSON_free(s->children);
    cJSON_free(s);
}

void fieldset_cleanup(struct fieldset **s)
{
    fieldset_free(*s);
}

struct fieldset *fieldset_copy(const struct fieldset *s)
{
    struct fieldset *c = new_node(s->element);
    c->member = s->member;
    if (s->count)
        set_capacity(c, s->count);
    c->count = s->count;
    for (size_t i = 0; i < s->count; i++)
        c->children[i] = fieldset_copy(s->children[i]);
    return c;
}

/* The index of the element, or where it would be. */
static size_t position(const struct fieldset *s, const char *element, bool *found)
{
    size_t low = 0, high = s->count;
    while (low < high) {
        size_t mid = (low + high) / 2;
        int order = strcmp(s->children[mid]->element, element);
        if (!order) {
            *found = true;
            return mid;
        }
        if (order < 0)
            low = mid + 1;
        else
            high = mid;
    }
    *found = false;
    return low;
}

/* The same, but quicker when elements are added in order. */
static size_t position_of_new(const struct fieldset *s, const char *element, bool *found)
{
    *found = false;
    bool last = !s->count || strcmp(s->children[s->count - 1]->element, element) < 0;
    return last ? s->count : position(s, element, found);
}

struct fieldset *fieldset_find(const struct fieldset *s, const char *element)
{
    bool found = false;
    size_t at = s ? position(s, element, &found) : 0;
    return found ? s->children[at] : NULL;
}

static void insert(struct fieldset *s, size_t at, struct fieldset *child)
{
    if (s->count == s->capacity)
        set_capacity(s, s->count ? 2 * s->count : 4);
    memmove(s->children + at + 1, s->children + at, (s->count - at) * sizeof *s->children);
    s->children[at] = child;
    s->count++;
}

struct fieldset *fieldset_child(struct fieldset *s, const char *element)
{
    bool found;
    size_t at = position_of_new(s, element, &found);
    if (found)
        return s->children[at];
    struct fieldset *c = new_node(element);
    insert(s, at, c);
    return c;
}

struct fieldset *fieldset_field(struct fieldset *s, const char *name)
{
    size_t size = strlen(name) + 1;
    struct fieldset *c = allocate_node(2 + size);
    memcpy(c->element, "f:", 2);
    memcpy(c->element + 2, name, size);
    bool found;
    size_t at = position_of_new(s, c->element, &found);
    if (found)
        cJSON_free(c);
    else
        insert(s, at, c);
    return s->children[at];
}

static void drop_at(struct fieldset *s, size_t at)
{
    fieldset_free(s->children[at]);
    s->count--;
    memmove(s->children + at, s->children + at + 1, (s->count - at) * sizeof *s->children);
}

void fieldset_drop(struct fieldset *s, const char *element)
{
    bool found;
    size_t at = position(s, element, &found);
    if (found)
        drop_at(s, at);
}

bool fieldset_empty(const struct fieldset *s)
{
    if (!s)
        return true;
    if (s->member)
        return false;
    for (size_t i = 0; i < s->count; i++)
        if (!fieldset_empty(s->children[i]))
            return false;
    return true;
}

void fieldset_add(struct fieldset *a, const struct fieldset *b)
{
    if (!b)
        return;
    a->member |= b->member;
    for (size_t i = 0; i < b->count; i++) {
        bool found;
        size_t at = position(a, b->children[i]->element, &found);
        if (found)
            fieldset_add(a->children[at], b->children[i]);
        else
            insert(a, at, fieldset_copy(b->children[i]));
    }
}

void fieldset_subtract(struct fieldset *a, const struct fieldset *b)
{
    if (!b)
        return;
    a->member &= !b->member;
    for (size_t i = a->count; i-- > 0;) {
        const struct fieldset *other = fieldset_find(b, a->children[i]->element);
        if (!other)
            continue;
        fieldset_subtract(a->children[i], other);
        if (!a->children[i]->member && !a->children[i]->count)
            drop_at(a, i);
    }
}

struct fieldset *fieldset_intersection(const struct fieldset *a, const struct fieldset *b)
{
    struct fieldset *out = new_node(a->element);
    out->member = b && a->member && b->member;
    for (size_t i = 0; b && i < a->count; i++) {
        const struct fieldset *other = fieldset_find(b, a->children[i]->element);
        if (!other)
            continue;
        struct fieldset *both = fieldset_intersection(a->children[i], other);
        if (both->member || both->count)
            insert(out, out->count, both);
        else
            fieldset_free(both);
    }
    return out;
}

struct fieldset *fieldset_of_path(const char *dotted)
{
    struct fieldset *root = fieldset_new(), *s = root;
    for (const char *p = dotted; *p;) {
        size_t len = strcspn(p, ".");
        cleanup_free char *name = mem_strndup(p, len);
        s = fieldset_field(s, name);
        p += len + (p[len] == '.');
    }
    s->member = true;
    return root;
}

struct fieldset *fieldset_at(const struct fieldset *s, const char *dotted)
{
    size_t len = strcspn(dotted, ".");
    cleanup_free char *element = mem_printf("f:%.*s", (int)len, dotted);
    struct fieldset *child = fieldset_find(s, element);
    return child && dotted[len] ? fieldset_at(child, dotted + len + 1) : child;
}

void fieldset_drop_at(struct fieldset *s, const char *dotted)
{
    size_t len = strcspn(dotted, ".");
    cleanup_free char *element = mem_printf("f:%.*s", (int)len, dotted);
    struct fieldset *child = fieldset_find(s, element);
    if (child && dotted[len])
        fieldset_drop_at(child, dotted + len + 1);
    if (child && (!dotted[len] || fieldset_empty(child)))
        fieldset_drop(s, element);
}

/* --- FieldsV1 --- */

static bool is_element(const char *name)
{
    return name && name[0] && name[1] == ':' && strchr("fkvi", name[0]);
}

static bool read_json(struct fieldset *s, const cJSON *json)
{
    if (!cJSON_IsObject(json))
        return false;
    const cJSON *c;
    cJSON_ArrayForEach(c, json)
    {
        if (!strcmp(c->string, ".")) {
            s->member = true;
            continue;
        }
        if (!is_element(c->string))
            return false;
        struct fieldset *child = fieldset_child(s, c->string);
        if (!read_json(child, c))
            return false;
        if (!c->child)
            child->member = true;
    }
    return true;
}

struct fieldset *fieldset_from_json(const cJSON *json)
{
    struct fieldset *s = fieldset_new();
    if (read_json(s, json))
        return s;
    fieldset_free(s);
    return NULL;
}

cJSON *fieldset_to_json(const struct fieldset *s)
{
    cJSON *out = cJSON_CreateObject();
    if (s->member && s->count)
        cJSON_AddItemToObject(out, ".", cJSON_CreateObject());
    for (size_t i = 0; i < s->count; i++)
        cJSON_AddItemToObject(out, s->children[i]->element, fieldset_to_json(s->children[i]));
    return out;
}

void fieldset_print(const struct fieldset *s, struct buf *out)
{
    buf_addc(out, '{');
    if (s->member && s->count)
        buf_adds(out, "\".\":{},");
    for (size_t i = 0; i < s->count; i++) {
        const struct fieldset *child = s->children[i];
        json_print_string(child->element, strlen(child->element), out);
        buf_add(out, ":{},", child->count ? 1 : 4); /* most are leaves */
        if (child->count) {
            fieldset_print(child, out);
            buf_addc(out, ',');
        }
    }
    out->len -= s->count > 0; /* the last comma */
    buf_addc(out, '}');
}

static void add_readable(struct buf *b, const char *element)
{
    if (element[0] == 'f') {
        buf_printf(b, ".%s", element + 2);
        return;
    }
    if (element[0] == 'v') {
        buf_printf(b, "[=%s]", element + 2);
        return;
    }
    if (element[0] == 'i') {
        buf_printf(b, "[%s]", element + 2);
        return;
    }
    cleanup_json cJSON *keys = json_parse(element + 2, strlen(element + 2), NULL);
    const cJSON *k;
    buf_addc(b, '[');
    cJSON_ArrayForEach(k, keys)
    {
        cleanup_free char *value = json_text(k);
        buf_printf(b, "%s%s=%s", k == keys->child ? "" : ",", k->string, value);
    }
    buf_addc(b, ']');
}

static void visit_below(const struct fieldset *s, struct buf *path,
                        void (*visit)(void *ctx, const char *path), void *ctx)
{
    size_t len = path->len;
    /* As in Kubernetes' messages, a node's members come before what is below them. */
    for (size_t i = 0; i < 2 * s->count; i++) {
        const struct fieldset *child = s->children[i % s->count];
        add_readable(path, child->element);
        if (i >= s->count)
            visit_below(child, path, visit, ctx);
        else if (child->member)
            visit(ctx, buf_str(path));
        path->len = len;
        if (path->data)
            path->data[len] = 0;
    }
}

void fieldset_visit(const struct fieldset *s, void (*visit)(void *ctx, const char *path), void *ctx)
{
    cleanup_buf struct buf path = {0};
    visit_below(s, &path, visit, ctx);
}
