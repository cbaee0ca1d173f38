/* The field manager of a write: its name, and what managedFields must know about the resource. */
#include <stdio.h>
#include <string.h>
#include "apiserver/apply/managed.h"
#include "apiserver/write/write.h"
#include "common/json/json.h"

enum { MANAGER_MAX = 128 };

static const struct field_path manager_path = {NULL, "fieldManager", NULL, 0};

/* 422 for a name that none may have. */
static bool check_manager(const struct write *w, const char *name, struct error **err)
{
    cleanup_field_errors struct field_errors errors = {0};
    if (strlen(name) > MANAGER_MAX)
        field_too_long(&errors, &manager_path, MANAGER_MAX);
    for (const char *c = name; *c; c++)
        if ((unsigned char)*c < 0x20 || *c == 0x7f) {
            field_invalid_str(&errors, &manager_path, name,
                              "invalid character U+%04X (at position %d)", (unsigned char)*c,
                              (int)(c - name));
            break;
        }
    return write_check_options(w, &errors, err);
}

static bool printable(const char *s)
{
    for (; *s; s++)
        if ((unsigned char)*s < 0x20 || *s == 0x7f)
            return false;
    return true;
}

/* --- the other versions of the resource --- */

static bool has_api_version(const struct resource *r, const char *api_version)
{
    size_t len = strlen(r->group);
    if (len && (strncmp(api_version, r->group, len) != 0 || api_version[len] != '/'))
        return false;
    return !strcmp(api_version + len + (len > 0), r->version);
}

/* As in Kubernetes, the Events of the two groups are not versions of each other here. */
static const struct resource *find_version(const struct resource *r, const char *api_version)
{
    const struct resource_list *builtin = resource_builtin();
    const struct resource *const *all = r->origin ? r->origin->versions : builtin->items;
    size_t count = r->origin ? r->origin->version_count : builtin->count;
    for (size_t i = 0; i < count; i++)
        if (same_text(all[i]->plural, r->plural) && same_text(all[i]->group, r->group) &&
            has_api_version(all[i], api_version))
            return all[i];
    return NULL;
}

static const struct schema_type *find_type(const void *resource, const char *api_version)
{
    const struct resource *r = find_version(resource, api_version);
    return r ? r->type : NULL;
}

static const char *find_replicas(const void *resource, const char *api_version)
{
    const struct resource *r = find_version(resource, api_version);
    return r ? r->scale_spec : NULL;
}

/* Custom resources are neither pruned nor defaulted here: that would look like a change. */
static cJSON *convert_object(const void *resource, const cJSON *object, const char *api_version,
                             struct error **err)
{
    const struct resource *to = find_version(resource, api_version),
                          *from = find_version(resource, json_str_or(object, "apiVersion", ""));
    if (!from)
        from = resource;
    if (to->conversion)
        return resource_convert(from, to, object, err);
    cleanup_json cJSON *copy = json_dup(object);
    cJSON *converted =
        schema_decode(from->type, copy, NULL, err) ? resource_convert(from, to, copy, err) : NULL;
    if (converted && !schema_decode(to->type, converted, NULL, err)) {
        cJSON_Delete(converted);
        converted = NULL;
    }
    return converted;
}

static void set_unowned(const struct write *w, struct field_manager *who)
{
    const struct subresource *sub = w->req->subresource;
    if (w->r->has_status)
        who->unowned[0] = subresource_is_status(sub) ? "spec" : "status";
    if (subresource_is_status(sub))
        who->unowned[1] = w->r->status_keeps;
    if (w->r->unowned)
        memcpy(who->unowned, w->r->unowned(sub), sizeof who->unowned);
}

bool write_manager(struct write *w, struct field_manager *out, char buffer[MANAGER_BUFFER],
                   struct error **err)
{
    const char *given = httpd_query(w->req->http, "fieldManager"),
               *agent = httpd_header(w->req->http, "User-Agent");
    char *name = buffer, *api_version = buffer + MANAGER_MAX + 1;
    if (given && *given) {
        if (!check_manager(w, given, err))
            return false;
        snprintf(name, MANAGER_MAX + 1, "%s", given);
    } else {
        size_t len = agent ? strcspn(agent, "/") : 0;
        snprintf(name, MANAGER_MAX + 1, "%.*s", (int)(len > MANAGER_MAX ? MANAGER_MAX : len),
                 agent ? agent : "");
        if (!*name || !printable(name))
            snprintf(name, MANAGER_MAX + 1, "unknown");
    }
    snprintf(api_version, MANAGER_BUFFER - MANAGER_MAX - 1, "%s%s%s", w->r->group,
             *w->r->group ? "/" : "", w->r->version);
    bool converts = !w->r->origin || w->r->conversion;
    *out = (struct field_manager){
        .name = name,
        .api_version = api_version,
        .subresource = w->sub,
        .new_sets_as_text = !w->dry_run, /* a dry run is answered from the tree */
        .versions = {w->r, find_type, converts ? convert_object : NULL, find_replicas}};
    set_unowned(w, out);
    if (!strcmp(w->sub, "scale"))
        out->replicas = w->r->scale_spec ? w->r->scale_spec : "spec.replicas";
    return true;
}
