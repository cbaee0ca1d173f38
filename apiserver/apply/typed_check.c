/* Checks that an applied document follows its schema: declared fields only, values of the right
 * type, no duplicate keys in lists. Any field may be null or missing, since the document is
 * partial. The messages are those of structured-merge-diff's validation; the first 20 are shown. */
#include <string.h>
#include "apiserver/apply/typed.h"
#include "apiserver/patch/go_value.h"
#include "apiserver/schema/versioned.h"
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"

/* A path is a chain on the stack. A step is a member's name, or else an item's text such as
 * "[name=\"c\"]", or else an index. */
struct place {
    const struct place *before;
    const char *name, *text;
    int index;
};

struct check {
    bool this_version; /* fields of other versions than the emulated one are not declared */
    struct buf errors; /* "\n  <path>: <what>" each */
    int count;
    bool custom; /* fields of a custom resource's own */
};
enum { ERRORS_MAX = 20 };

static void add_place(const struct place *p, struct buf *b)
{
    if (!p)
        return;
    add_place(p->before, b);
    if (p->name)
        buf_printf(b, ".%s", p->name);
    else if (p->text)
        buf_adds(b, p->text);
    else
        buf_printf(b, "[%d]", p->index);
}

static void report_mistake(struct check *c, const struct place *p, const char *what)
{
    if (c->count++ >= ERRORS_MAX)
        return;
    buf_adds(&c->errors, "\n  ");
    add_place(p, &c->errors);
    buf_printf(&c->errors, ": %s", what);
}

static void report_not_a_string(struct check *c, const struct place *p, const cJSON *v)
{
    cleanup_buf struct buf text = {0};
    go_print_syntax(v, &text);
    cleanup_free char *what = mem_printf("expected string, got &value.valueUnstructured{Value:%s}", buf_str(&text));
    report_mistake(c, p, what);
}

static void report_wrong_type(struct check *c, const struct place *p, const char *expected,
                              const cJSON *v)
{
    cleanup_buf struct buf text = {0};
    go_print_value(v, &text);
    cleanup_free char *what = mem_printf("expected %s, got &{%s}", expected, buf_str(&text));
    report_mistake(c, p, what);
}

static void check_message(struct check *c, const struct schema_type *t, const cJSON *v,
                          const struct place *p);

static void check_scalar(struct check *c, const struct schema_field *f, const cJSON *v,
                         const struct place *p)
{
    switch ((enum schema_value)f->value) {
    case SCHEMA_STRING:
    case SCHEMA_BYTES:
        if (f->flags & SCHEMA_ANY_SCALAR && (cJSON_IsArray(v) || cJSON_IsObject(v)))
            report_wrong_type(c, p, "any scalar", v);
        else if (!(f->flags & SCHEMA_ANY_SCALAR) && !cJSON_IsString(v))
            report_not_a_string(c, p, v);
        break;
    case SCHEMA_BOOL:
        if (!cJSON_IsBool(v))
            report_wrong_type(c, p, "boolean", v);
        break;
    case SCHEMA_INT32:
    case SCHEMA_INT64:
    case SCHEMA_DOUBLE:
        if (!cJSON_IsNumber(v)) {
            const char *is = cJSON_IsString(v)  ? "string"
                             : cJSON_IsBool(v)  ? "bool"
                             : cJSON_IsArray(v) ? "[]interface {}"
                                                : "map[string]interface {}";
            cleanup_free char *what = mem_printf("expected numeric (int or float), got %s", is);
            report_mistake(c, p, what);
        }
        break;
    case SCHEMA_RAW:
        if (c->custom && !cJSON_IsObject(v))
            report_wrong_type(c, p, "map", v);
        break;
    default:
        break;
    }
}

static void check_field(struct check *c, const struct schema_field *f, const cJSON *v,
                        const struct place *p);

static void check_value(struct check *c, const struct schema_field *f, const cJSON *v,
                        const struct place *p)
{
    if (cJSON_IsNull(v))
        return;
    if (schema_element(f))
        check_field(c, schema_element(f), v, p);
    else if (f->value == SCHEMA_MESSAGE)
        check_message(c, f->type, v, p);
    else
        check_scalar(c, f, v, p);
}

/* Why a list that is a set or a map cannot have such an item; NULL: it can. */
static const char *why_no_item(const struct schema_field *f, const cJSON *item)
{
    if (f->list_type != SCHEMA_LIST_SET)
        return cJSON_IsNull(item)      ? "associative list with keys may not have a null element"
               : !cJSON_IsObject(item) ? "associative list with keys may not have non-map elements"
                                       : NULL;
    return cJSON_IsObject(item)  ? "associative list without keys has an element that's a map type"
           : cJSON_IsArray(item) ? "not supported: associative list with lists as elements"
           : cJSON_IsNull(item)  ? "associative list without keys has an element that's an explicit null"
                                 : NULL;
}

/* An object is shown as its members alone. */
static void add_key_value(const cJSON *v, struct buf *b)
{
    if (!cJSON_IsObject(v)) {
        json_print(v, b);
        return;
    }
    for (const cJSON *m = v->child; m; m = m->next) {
        buf_printf(b, "%s=", m->string);
        add_key_value(m, b);
    }
}

/* [name="c"], [containerPort=80,protocol="TCP"], [="x"]; NULL with what is wrong. */
static char *item_text(const struct schema_field *f, const cJSON *item, char **why)
{
    struct buf b = {0};
    if (why_no_item(f, item)) {
        *why = mem_strdup(why_no_item(f, item));
        return NULL;
    }
    buf_addc(&b, '[');
    if (f->list_type == SCHEMA_LIST_SET) {
        buf_addc(&b, '=');
        json_print(item, &b);
    } else {
        for (const char *k = f->list_keys; *k;) {
            size_t n = strcspn(k, ",");
            cleanup_free char *key = mem_strndup(k, n);
            k += n + (k[n] == ',');
            const cJSON *v = json_get(item, key);
            const char *otherwise = v ? NULL : typed_key_default(f->type, key);
            if (!v && !otherwise)
                continue;
            if (b.len > 1)
                buf_addc(&b, ',');
            buf_add(&b, key, n);
            buf_addc(&b, '=');
            if (v)
                add_key_value(v, &b);
            else
                buf_adds(&b, otherwise);
        }
        if (b.len == 1) {
            cleanup_buf struct buf keys = {0};
            for (const char *k = f->list_keys; *k;) {
                size_t n = strcspn(k, ",");
                buf_printf(&keys, "%s\"%.*s\"", keys.len ? " " : "", (int)n, k);
                k += n + (k[n] == ',');
            }
            *why = mem_printf("associative list with keys has an element that omits all key fields [%s] "
                              "(and doesn't have default values for any key fields)",
                              buf_str(&keys));
            buf_free(&b);
            return NULL;
        }
    }
    buf_addc(&b, ']');
    return buf_take(&b);
}

static void check_list(struct check *c, const struct schema_field *f, const cJSON *v,
                       const struct place *p)
{
    cleanup_strmap struct strmap seen = {0};
    bool keyed =
        f->list_type == SCHEMA_LIST_SET || (f->list_type == SCHEMA_LIST_MAP && f->list_keys);
    const cJSON *item;
    int i = 0;
    cJSON_ArrayForEach(item, v)
    {
        cleanup_free char *why = NULL;
        cleanup_free char *text = keyed ? item_text(f, item, &why) : NULL;
        i++;
        if (why) {
            cleanup_free char *what = mem_printf("element %d: %s", i - 1, why);
            report_mistake(c, p, what);
            return; /* as Kubernetes does */
        }
        if (keyed && !strmap_add(&seen, text)) {
            cleanup_free char *what = mem_printf("duplicate entries for key %s", text);
            report_mistake(c, p, what);
        }
        check_value(c, f, item, &(const struct place){.before = p, .text = text, .index = i - 1});
    }
}

static void check_field(struct check *c, const struct schema_field *f, const cJSON *v,
                        const struct place *p)
{
    const cJSON *m;
    if (cJSON_IsNull(v))
        return;
    switch ((enum schema_shape)f->shape) {
    case SCHEMA_ONE:
        check_value(c, f, v, p);
        break;
    case SCHEMA_LIST:
        if (cJSON_IsArray(v))
            check_list(c, f, v, p);
        else
            report_wrong_type(c, p, "list", v);
        break;
    default:
        if (!cJSON_IsObject(v)) {
            report_wrong_type(c, p, "map", v);
            break;
        }
        for (m = f->shape == SCHEMA_MAP ? v->child : NULL; m; m = m->next)
            check_value(c, f, m, &(const struct place){.before = p, .name = m->string});
        break;
    }
}

static void check_message(struct check *c, const struct schema_type *t, const cJSON *v,
                          const struct place *p)
{
    if (!cJSON_IsObject(v)) {
        report_wrong_type(c, p, "map", v);
        return;
    }
    bool open = t->flags & (c->custom ? SCHEMA_UNKNOWN_DEDUCED : SCHEMA_PRESERVE_UNKNOWN);
    const cJSON *m;
    cJSON_ArrayForEach(m, v)
    {
        const struct schema_field *f = schema_field(t, m->string);
        const struct place at = {.before = p, .name = m->string};
        if (f && (!c->this_version || schema_field_exists(f)))
            check_field(c, f, m, &at);
        else if (t->flags & SCHEMA_IS_KIND && (!strcmp(m->string, "apiVersion") || !strcmp(m->string, "kind")))
            check_value(c, &(const struct schema_field){.value = SCHEMA_STRING}, m, &at);
        else if (!open)
            report_mistake(c, &at, "field not declared in schema");
    }
}

static char *find_mistakes(const struct schema_type *type, const cJSON *object, bool this_version)
{
    struct check c = {.custom = type->flags & SCHEMA_IS_CUSTOM, .this_version = this_version};
    check_message(&c, type, object, NULL);
    const char *text = buf_str(&c.errors);
    char *mistakes = c.count > 1 ? mem_printf("errors:%s", text) : c.count ? mem_strdup(text + 3) : NULL;
    buf_free(&c.errors);
    return mistakes;
}

char *typed_mistakes(const struct schema_type *type, const cJSON *object)
{
    return find_mistakes(type, object, false);
}

bool typed_check(const struct schema_type *type, const cJSON *object, bool this_version, struct error **err)
{
    cleanup_free char *mistakes = find_mistakes(type, object, this_version);
    if (mistakes)
        error_set(err, 500, "", "failed to create typed patch object (%s/%s; %s/%s, Kind=%s): %s",
                  json_str_or(object, "metadata.namespace", ""), json_str_or(object, "metadata.name", ""),
                  strcmp(type->group, "meta.k8s.io") ? type->group : "", type->version, type->name, mistakes);
    return !mistakes;
}
