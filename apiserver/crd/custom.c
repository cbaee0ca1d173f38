/* From a CustomResourceDefinition to one resource descriptor for each of its versions, so
 * that custom resources take the same paths through the server as built-in ones. Descriptors are
 * never changed: for a changed definition controller.c builds new ones. Their schema nodes are made
 * in structural/custom_type.c. */
#include "apiserver/crd/custom.h"
#include <stdlib.h>
#include <string.h>
#include "apiserver/crd/conversion.h"
#include "apiserver/kinds/kind.h"
#include "apiserver/kinds/strategy.h"
#include "apiserver/object/cells.h"
#include "apiserver/object/group_names.h"
#include "apiserver/storage/storage.h"
#include "apiserver/structural/rules.h"
#include "apiserver/structural/structural.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/timefmt.h"

static void custom_free(struct resource_origin *origin)
{
    struct custom *c = (struct custom *)(void *)origin;
    cache_release(origin->cache);
    conversion_free(c->conversion);
    for (size_t i = 0; i < c->rules_count; i++)
        rules_free(c->rules[i]);
    arena_free(&c->arena);
    free(c->rules);
    cJSON_Delete(c->definition);
    free(c);
}

void custom_release(struct custom *c)
{
    if (c)
        resource_origin_release(&c->origin);
}

/* --- descriptors --- */
static const char *const *copy_string_list(struct custom *owner, const cJSON *list)
{
    int n = cJSON_GetArraySize(list), i = 0;
    if (!n)
        return NULL;
    const char **out = arena_alloc(&owner->arena, sizeof *out * (size_t)(n + 1));
    const cJSON *s;
    cJSON_ArrayForEach(s, list) if (cJSON_IsString(s)) out[i++] = s->valuestring;
    out[i] = NULL;
    return out;
}

static const struct resource_column *columns(struct custom *owner, const struct custom_type *t)
{
    const cJSON *list = t->columns;
    int n = cJSON_GetArraySize(list), i = 0;
    struct resource_column *out = arena_alloc(&owner->arena, sizeof *out * (size_t)(n + 3));
    out[i++] = (struct resource_column){"Name", "string", "name",
                                        "Name must be unique within a namespace.", 0};
    const cJSON *c;
    cJSON_ArrayForEach(c, list)
    {
        if (c == t->malformed_column)
            break;
        const char *description = json_str(c, "description");
        if (!description)
            description = arena_printf(&owner->arena,
                                       "Custom resource definition column (in JSONPath format): %s",
                                       json_str_or(c, "jsonPath", ""));
        out[i++] = (struct resource_column){
            json_str_or(c, "name", ""), json_str_or(c, "type", "string"),
            json_str_or(c, "format", ""), description, (int)json_int(c, "priority", 0)};
    }
    if (!n)
        out[i++] =
            (struct resource_column){"Age", "date", "", "Time since the object was created.", 0};
    out[i] = (struct resource_column){0};
    return out;
}

static const struct subresource *subresources(struct custom *owner, const cJSON *version)
{
    struct subresource *out = arena_alloc(&owner->arena, 3 * sizeof *out), *s = out;
    if (json_path(version, "subresources.status"))
        *s++ = (struct subresource)SUB_STATUS;
    if (json_path(version, "subresources.scale"))
        *s++ = (struct subresource)SUB_SCALE;
    *s = (struct subresource){0};
    return out;
}

static bool drop_status_on_create(cJSON *object, const cJSON *old, const struct subresource *sub,
                                  struct error **err)
{
    (void)sub;
    (void)err;
    if (!old)
        json_remove(object, "status");
    return true;
}

static const char *plain_path(const cJSON *version, const char *member)
{
    const char *path = json_str(json_path(version, "subresources.scale"), member);
    return path && *path == '.' ? path + 1 : path;
}

/* Finalizers that are new, and whose names others may use as well. */
static void warn_finalizers(const cJSON *object, const cJSON *old,
                            void (*warn)(void *, const char *), void *ctx)
{
    const cJSON *f;
    cJSON_ArrayForEach (f, json_path(object, "metadata.finalizers")) {
        const char *name = cJSON_IsString(f) ? f->valuestring : "";
        bool standard = !strcmp(name, "orphan") || !strcmp(name, "foregroundDeletion") ||
                        !strcmp(name, "kubernetes");
        if (standard || strchr(name, '/') ||
            json_has_str(json_path(old, "metadata.finalizers"), name))
            continue;
        cleanup_free char *text =
            mem_printf("metadata.finalizers: \"%s\": prefer a domain-qualified finalizer name %sto "
                       "avoid accidental conflicts with "
                       "other finalizer writers",
                       name, strchr(name, '.') ? "including a path (/) " : "");
        warn(ctx, text);
    }
}

static const char *default_deprecation(struct custom *owner, const struct resource *r)
{
    const char *text =
        arena_printf(&owner->arena, "%s/%s %s is deprecated", r->group, r->version, r->kind);
    if (!owner->newest || api_versions_compare(owner->newest, r->version) >= 0)
        return text;
    return arena_printf(&owner->arena, "%s; use %s/%s %s", text, r->group, owner->newest, r->kind);
}

static const char *newest_supported(const cJSON *versions)
{
    const char *newest = NULL;
    EACH (v, versions) {
        const char *name = json_str_or(v, "name", "");
        if (json_bool(v, "served", false) && !json_bool(v, "deprecated", false) &&
            (!newest || api_versions_compare(name, newest) < 0))
            newest = name;
    }
    return newest;
}

static struct resource *describe_version(struct custom *owner, const cJSON *version)
{
    struct resource *r = arena_alloc(&owner->arena, sizeof *r);
    const cJSON *spec = json_get(owner->definition, "spec"), *names = json_get(spec, "names");
    const char *group = json_str(spec, "group");
    struct custom_type *t = custom_type_new(&owner->arena, owner->definition, version);
    owner->rules[owner->rules_count++] = t->rules;
    *r = (struct resource){
        .origin = &owner->origin,
        .group = group,
        .version = json_str(version, "name"),
        .kind = json_str(names, "kind"),
        .list_kind = t->list.name,
        .plural = json_str(names, "plural"),
        .singular = json_str_or(names, "singular", ""),
        .short_names = copy_string_list(owner, json_get(names, "shortNames")),
        .categories = copy_string_list(owner, json_get(names, "categories")),
        .namespaced = !strcmp(json_str_or(spec, "scope", ""), "Namespaced"),
        .verbs = VERBS_ALL,
        .subresources = subresources(owner, version),
        .storage_prefix = arena_printf(&owner->arena, "%s/%s", group, json_str(names, "plural")),
        .type = &t->type,
        .columns = columns(owner, t),
        .field_selectors = t->selectable,
        .has_status = t->has_status,
        .status_keeps = "metadata",
        .generation = true,
        .scale_spec = plain_path(version, "specReplicasPath"),
        .scale_status = plain_path(version, "statusReplicasPath"),
        .scale_selector = plain_path(version, "labelSelectorPath"),
        .prepare = t->has_status ? drop_status_on_create : NULL,
        .needs_resource_version = true,
        .warnings = warn_finalizers,
    };
    if (json_bool(version, "deprecated", false)) {
        const char *why = json_str(version, "deprecationWarning");
        r->deprecation = why ? why : default_deprecation(owner, r);
    }
    return r;
}

struct custom *custom_build(const cJSON *crd, bool deleting)
{
    static atomic_uint builds;
    cJSON *definition = json_dup(crd);
    const cJSON *versions = json_path(definition, "spec.versions"), *v;
    size_t n = (size_t)cJSON_GetArraySize(versions);
    struct custom *out = mem_alloc(sizeof *out + n * sizeof *out->served);
    *out = (struct custom){
        .origin = {.free = custom_free, .serial = ++builds, .terminating = deleting},
        .definition = definition,
        .newest = newest_supported(versions),
        .conversion = conversion_new(definition),
        .rules = mem_alloc(sizeof *out->rules * (n + 1))};
    atomic_init(&out->origin.holders, 1);
    cleanup_free struct resource **all = mem_alloc(sizeof *all * (n + 1));
    out->origin.versions = arena_alloc(&out->arena, sizeof *out->origin.versions * (n + 1));
    size_t count = 0;
    cJSON_ArrayForEach(v, versions)
    {
        bool is_stored = json_bool(v, "storage", false), served = json_bool(v, "served", false);
        struct resource *r = all[count++] = describe_version(out, v);
        out->origin.versions[out->origin.version_count++] = r;
        if (is_stored)
            out->stored = r;
        if (served)
            out->served[out->count++] = r;
    }
    for (size_t i = 0; i < count; i++) {
        all[i]->conversion = out->conversion;
        all[i]->convert = conversion_convert;
        if (all[i] != out->stored)
            all[i]->stored_as = out->stored;
    }
    return out;
}
