/* Which objects a list or a watch is about. The cache keeps labels and the selectable fields of
 * built-in kinds beside each object. The fields of a custom resource are looked up in its text, as
 * the requested version shows it. */
#include <string.h>

#include "apiserver/object/status.h"
#include "apiserver/request/filter.h"
#include "apiserver/storage/shown.h"
#include "common/json/json.h"
#include "common/json/json_skim.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/api/selector.h"

/* Custom resources: their definitions change, so the cache knows nothing of their fields. */
static bool field_is(const struct stored *s, const char *path, const char *wanted)
{
    struct json_slice object = {s->json, s->json + s->len}, name, value = {0};
    for (const char *p = path;; p++) {
        size_t n = strcspn(p, ".");
        bool found = false;
        while (!found && json_next_member(&object, &name, &value))
            found = (size_t)(name.end - name.at) == n && !memcmp(name.at, p, n);
        if (!found)
            return !*wanted;
        p += n;
        if (!*p)
            break;
        object = value;
    }
    if (json_slice_is(&value, "null"))
        return !*wanted;
    size_t len = (size_t)(value.end - value.at);
    if (len && *value.at != '"')
        return json_slice_is(&value, wanted);
    cleanup_json cJSON *text = json_parse(value.at, len, NULL);
    return text && !strcmp(text->valuestring, wanted);
}

static bool find_field(const struct resource *r, const char *name, int *at)
{
    for (const char *const *a = r->field_aliases; a && *a; a += 2)
        if (!strcmp(a[0], name))
            name = a[1];
    if (!strcmp(name, "metadata.name")) {
        *at = FILTER_NAME;
        return true;
    }
    if (!strcmp(name, "metadata.namespace")) {
        *at = FILTER_NAMESPACE;
        return r->namespaced;
    }
    const char *const *fields = (r->origin ? r : resource_stored(r))->field_selectors;
    for (int i = 0; fields && fields[i]; i++) {
        if (!strcmp(fields[i], name)) {
            *at = r->origin ? FILTER_PATH : i;
            return true;
        }
    }
    return false;
}

bool filter_parse(const struct resource *r, const char *ns, const char *labels, const char *fields,
                  struct object_filter *out, struct error **err)
{
    *out = (struct object_filter){.resource = r, .ns = ns};
    if (labels && *labels) {
        out->labels = label_selector_parse(labels, err);
        if (!out->labels)
            return false;
        out->selects = !label_selector_empty(out->labels);
    }
    if (!fields || !*fields)
        return true;
    if (!field_selector_parse(fields, &out->fields, err)) {
        filter_clear(out);
        return false;
    }
    out->field_at = mem_alloc(((size_t)out->fields.count + 1) * sizeof *out->field_at);
    for (int i = 0; i < out->fields.count; i++) {
        const char *name = out->fields.terms[i].field;
        if (find_field(r, name, &out->field_at[i])) {
            out->later |= r->conversion && out->field_at[i] == FILTER_PATH;
            continue;
        }
        if (r->origin || (r->field_selectors && r->field_selectors[0]))
            api_error_bad_request(err, "field label not supported: %s", name);
        else
            api_error_bad_request(err,
                                  "\"%s\" is not a known field selector: only \"metadata.name\"%s",
                                  name, r->namespaced ? ", \"metadata.namespace\"" : "");
        filter_clear(out);
        return false;
    }
    out->selects |= out->fields.count > 0;
    return true;
}

/* The name is added as a term, and never as text, in which it could mean something else. */
static bool select_name(struct object_filter *f, const char *name, struct error **err)
{
    const char *selected = filter_selection(f).name;
    if (selected && same_text(selected, name))
        return true;
    if (f->fields.count) {
        api_error_bad_request(err, "fieldSelector metadata.name doesn't match requested name");
        return false;
    }
    f->fields.terms = mem_realloc(f->fields.terms, sizeof *f->fields.terms);
    f->fields.terms[f->fields.count++] = (struct field_selector_term){
        .field = mem_strdup("metadata.name"), .value = mem_strdup(name), .equals = true};
    f->field_at = mem_realloc(f->field_at, sizeof *f->field_at);
    f->field_at[0] = FILTER_NAME;
    f->selects = true;
    return true;
}

bool filter_of_request(const struct api_request *req, struct object_filter *out, struct error **err)
{
    const struct request_info *i = &req->info;
    const struct resource *r = req->resource;
    if (!filter_parse(r, r->namespaced ? i->ns : "", i->label_selector, i->field_selector, out, err) ||
        (*i->name && !select_name(out, i->name, err)))
        return false;
    struct cache_selection range = filter_selection(out);
    return storage_scope_check(&req->scope, r, range.ns, range.name, err);
}

/* Selectors see defaults, as clients do. */
static struct stored *as_shown(const struct resource *r, const struct stored *s)
{
    cleanup_json cJSON *shown = stored_view(r, s, NULL);
    return stored_with(s, shown);
}

bool filter_matches(const struct object_filter *f, const struct stored *s)
{
    if (*f->ns && strcmp(f->ns, s->ns) != 0)
        return false;
    if (!f->selects)
        return true;
    cleanup_stored struct stored *shown = NULL;
    for (int i = 0; i < f->fields.count; i++) {
        int at = f->field_at[i];
        if (at == FILTER_PATH && f->later)
            continue;
        if (at == FILTER_PATH) {
            if (!shown && stored_needs_conversion(f->resource, s))
                shown = as_shown(f->resource, s);
            if (field_is(shown ? shown : s, f->fields.terms[i].field, f->fields.terms[i].value) != f->fields.terms[i].equals)
                return false;
            continue;
        }
        const char *value = at == FILTER_NAME        ? s->name
                            : at == FILTER_NAMESPACE ? s->ns
                                                     : s->fields[at];
        if (!strcmp(value, f->fields.terms[i].value) != f->fields.terms[i].equals)
            return false;
    }
    return !f->labels || label_selector_matches_flat(f->labels, s->labels);
}

struct cache_selection filter_selection(const struct object_filter *f)
{
    struct cache_selection selection = {.ns = *f->ns ? f->ns : NULL};
    for (int i = 0; i < f->fields.count; i++) {
        const char *value = f->fields.terms[i].value;
        if (!f->fields.terms[i].equals || !*value)
            continue;
        if (f->field_at[i] == FILTER_NAME)
            selection.name = value;
        else if (f->field_at[i] >= 0 && !strcmp(f->fields.terms[i].field, "spec.nodeName"))
            selection.node = value;
    }
    return selection;
}

void filter_clear(struct object_filter *f)
{
    label_selector_free(f->labels);
    field_selector_clear(&f->fields);
    free(f->field_at);
    *f = (struct object_filter){.ns = ""};
}
