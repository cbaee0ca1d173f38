#include "apiserver/admission/view.h"
#include <string.h>
#include "apiserver/apply/empty_fields.h"
#include "apiserver/apply/zeros.h"
#include "apiserver/object/defaults.h"
#include "apiserver/schema/defaults.h"
#include "common/json/json.h"

/* --- other forms of an object --- */

const struct schema_type *view_type(const struct admission_request *a, const struct resource *shown)
{
    return a->type == a->r->type ? shown->type : a->type; /* a Scale is the same for all */
}

cJSON *view_object(const struct admission_request *a, const struct resource *shown,
                   const cJSON *object, struct error **err)
{
    if (!object || shown == a->r || a->type != a->r->type)
        return json_dup(object);
    return resource_convert(a->r, shown, object, err);
}

bool view_is_same_kind(const cJSON *x, const cJSON *y)
{
    return !strcmp(json_str_or(x, "kind", ""), json_str_or(y, "kind", "")) &&
           !strcmp(json_str_or(x, "apiVersion", ""), json_str_or(y, "apiVersion", ""));
}

bool view_write_back(struct admission_request *a, const struct resource *shown, cJSON *object,
                     bool *changed, struct error **err)
{
    const struct schema_type *type = view_type(a, shown);
    cleanup_json cJSON *converted = NULL;
    drop_repeated_owners(object, true, a->warn, a->ctx);
    if (type == shown->type)
        default_whole_object(shown, object);
    else
        schema_default(type, object);
    if (shown != a->r && a->type == a->r->type) {
        converted = resource_convert(shown, a->r, object, err);
        empty_fields_drop_nulls(a->type, converted);
        object = converted;
    }
    if (!object)
        return false;
    zeros_keep_stored(a->type, object, a->object);
    *changed |= !json_equal(a->object, object);
    cJSON *members = a->object->child; /* a->object stays where it is */
    a->object->child = object->child;
    object->child = members;
    return true;
}

/* --- the request --- */

const char *view_namespace(const struct admission_request *a)
{
    return a->r->is_namespace && !a->name_is_late ? a->name : a->ns;
}

static void add_text(struct buf *b, const char *before, const char *text)
{
    buf_adds(b, before);
    json_print_string(text, strlen(text), b);
}

static void add_kind(struct buf *b, const char *member, const struct schema_type *t)
{
    buf_printf(b, ",\"%s\":{\"group\":\"%s\",\"version\":\"%s\",\"kind\":\"%s\"}", member, t->group,
               t->version, t->name);
}

static void add_resource(struct buf *b, const char *member, const struct resource *r)
{
    buf_printf(b, ",\"%s\":{\"group\":\"%s\",\"version\":\"%s\",\"resource\":\"%s\"}", member,
               r->group, r->version, r->plural);
}

static void add_user(struct buf *b, const struct api_user *u)
{
    add_text(b, ",\"userInfo\":{\"username\":", u->name ? u->name : "");
    if (u->uid && *u->uid)
        add_text(b, ",\"uid\":", u->uid);
    for (char **g = u->groups; g && *g; g++)
        add_text(b, g == u->groups ? ",\"groups\":[" : ",", *g);
    buf_adds(b, u->groups && *u->groups ? "]" : "");
    if (u->extra && u->extra->child) {
        buf_adds(b, ",\"extra\":");
        json_print(u->extra, b);
    }
    buf_addc(b, '}');
}

static void add_json(struct buf *b, const char *member, const cJSON *value)
{
    buf_printf(b, ",\"%s\":", member);
    if (value)
        json_print(value, b);
    else
        buf_adds(b, "null");
}

void view_print_request(struct admission_request *a, const struct resource *shown,
                        const cJSON *object, const cJSON *old, struct buf *b)
{
    const char *operation = a->operation == ADMISSION_CREATE   ? "CREATE"
                            : a->operation == ADMISSION_UPDATE ? "UPDATE"
                            : a->operation == ADMISSION_DELETE ? "DELETE"
                                                               : "CONNECT";
    const char *ns = view_namespace(a);
    add_kind(b, "kind", view_type(a, shown));
    add_resource(b, "resource", shown);
    if (*a->sub)
        add_text(b, ",\"subResource\":", a->sub);
    add_kind(b, "requestKind", a->type);
    add_resource(b, "requestResource", a->r);
    if (*a->sub)
        add_text(b, ",\"requestSubResource\":", a->sub);
    /* As in Kubernetes, the deletion of a collection has no name. Rules still match by it. */
    if (*a->name && !(a->verb && same_text(a->verb, "deletecollection")))
        add_text(b, ",\"name\":", a->name);
    if (*ns)
        add_text(b, ",\"namespace\":", ns);
    buf_printf(b, ",\"operation\":\"%s\"", operation);
    if (a->complete_user)
        a->complete_user(a->ctx);
    add_user(b, a->user);
    cleanup_json cJSON *copy = NULL, *old_copy = NULL;
    add_json(b, "object", empty_fields_view(view_type(a, shown), object, &copy));
    add_json(b, "oldObject", empty_fields_view(view_type(a, shown), old, &old_copy));
    buf_adds(b, a->dry_run ? ",\"dryRun\":true" : ",\"dryRun\":false");
    add_json(b, "options", admission_options(a));
}
