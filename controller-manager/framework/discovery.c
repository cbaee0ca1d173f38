/* Asks the API server for its groups, and each version of each group for its resources. A version
 * that does not answer is recorded as failed and does not hide the others, so a caller can tell a
 * resource that is not served from one that could not be asked for. */
#include "controller-manager/framework/discovery.h"
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

static bool has_verb(const cJSON *resource, const char *verb)
{
    return json_has_str(json_get(resource, "verbs"), verb);
}

/* In a version that was asked before? */
static bool is_known(const struct api_resources *r, const char *api_version, const char *resource)
{
    size_t n = strcspn(api_version, "/");
    for (size_t i = 0; i < r->count; i++)
        if (!strcmp(r->items[i].resource, resource) && strlen(r->items[i].group) == n &&
            !strncmp(r->items[i].group, api_version, n))
            return true;
    return false;
}

static void add_resources(struct api_resources *out, const char *api_version, const cJSON *list)
{
    const cJSON *r;
    cJSON_ArrayForEach(r, json_get(list, "resources"))
    {
        const char *name = json_str_or(r, "name", ""), *kind = json_str_or(r, "kind", "");
        const char *slash = strchr(api_version, '/');
        if (!*name || !*kind || strchr(name, '/'))
            continue;
        cleanup_free char *key = mem_printf("%s/%s", api_version, name);
        strmap_add(&out->served, key);
        if (slash && is_known(out, api_version, name))
            continue;
        ARRAY_GROW(out->items, out->count);
        out->items[out->count++] = (struct api_resource){
            .api_version = mem_strdup(api_version),
            .kind = mem_strdup(kind),
            .resource = mem_strdup(name),
            .group =
                slash ? mem_strndup(api_version, (size_t)(slash - api_version)) : mem_strdup(""),
            .namespaced = json_bool(r, "namespaced", false),
            .can_delete = has_verb(r, "delete"),
            .can_delete_collection = has_verb(r, "deletecollection"),
            .can_list = has_verb(r, "list"),
            .can_watch = has_verb(r, "watch")};
    }
}

static void ask_group(struct kube_client *client, const char *api_version,
                      struct api_resources *out)
{
    cleanup_free char *path = kube_path_new(api_version, NULL, NULL, NULL, NULL);
    cleanup_error struct error *e = NULL;
    cleanup_json cJSON *list = kube_get(client, path, &e);
    if (list) {
        add_resources(out, api_version, list);
        return;
    }
    out->failed_count++;
    strmap_add(&out->failed_versions, api_version);
    error_wrap(&e, "%s", api_version);
    error_move(out->failed ? NULL : &out->failed, e);
    e = NULL;
}

bool discover_resources(struct kube_client *client, struct api_resources *out, struct error **err)
{
    *out = (struct api_resources){0};
    cleanup_json cJSON *groups = kube_get(client, "/apis", err);
    if (!groups)
        return false;
    ask_group(client, "v1", out);
    const cJSON *g;
    cJSON_ArrayForEach(g, json_get(groups, "groups"))
    {
        const char *preferred = json_str_or(g, "preferredVersion.groupVersion", "");
        const cJSON *v;
        if (*preferred)
            ask_group(client, preferred, out);
        cJSON_ArrayForEach(v, json_get(g, "versions"))
        {
            const char *version = json_str_or(v, "groupVersion", "");
            if (*version && strcmp(version, preferred) != 0)
                ask_group(client, version, out);
        }
    }
    if (!out->count) {
        error_move(err, out->failed);
        out->failed = NULL;
        api_resources_clear(out);
        return false;
    }
    return true;
}

const struct api_resources *discovery_recall(struct discovery *d, struct kube_client *client,
                                             int64_t max_age_ms, struct error **err)
{
    int64_t now = time_monotonic_ms();
    if (d->resources.count && now - d->asked_ms < max_age_ms)
        return &d->resources;
    struct api_resources found;
    if (!discover_resources(client, &found, err))
        return NULL;
    api_resources_clear(&d->resources);
    *d = (struct discovery){found, now};
    return &d->resources;
}

void api_resources_keep_failed(struct api_resources *found, const struct api_resources *known)
{
    for (const struct strmap_entry *e = known->served.first; e; e = e->next) {
        cleanup_free char *api_version = mem_strndup(e->key, (size_t)(strrchr(e->key, '/') - e->key));
        if (strmap_has(&found->failed_versions, api_version))
            strmap_add(&found->served, e->key);
    }
    for (size_t i = 0; i < known->count; i++) {
        struct api_resource r = known->items[i];
        if (!strmap_has(&found->failed_versions, r.api_version) ||
            is_known(found, r.api_version, r.resource))
            continue;
        r.api_version = mem_strdup(r.api_version);
        r.kind = mem_strdup(r.kind);
        r.resource = mem_strdup(r.resource);
        r.group = mem_strdup(r.group);
        ARRAY_GROW(found->items, found->count);
        found->items[found->count++] = r;
    }
}

void api_resources_clear(struct api_resources *r)
{
    for (size_t i = 0; i < r->count; i++) {
        free(r->items[i].api_version);
        free(r->items[i].kind);
        free(r->items[i].resource);
        free(r->items[i].group);
    }
    free(r->items);
    error_free(r->failed);
    strmap_clear(&r->failed_versions, NULL);
    strmap_clear(&r->served, NULL);
    *r = (struct api_resources){0};
}

bool api_resource_is_served(const struct api_resources *r, const char *api_version,
                            const char *resource)
{
    cleanup_free char *key = mem_printf("%s/%s", api_version, resource);
    return strmap_has(&r->served, key);
}

bool api_resource_is_events(const struct api_resource *r)
{
    return !strcmp(r->resource, "events") && (!*r->group || !strcmp(r->group, "events.k8s.io"));
}

const struct api_resource *api_resource_of_kind(const struct api_resources *r,
                                                const char *api_version, const char *kind)
{
    const char *slash = strchr(api_version, '/');
    size_t n = slash ? (size_t)(slash - api_version) : 0;
    const struct api_resource *same_group = NULL;
    bool is_lower_case = !strpbrk(kind, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    for (size_t i = 0; i < r->count; i++) {
        const struct api_resource *x = &r->items[i];
        if ((is_lower_case ? strcasecmp : strcmp)(x->kind, kind) != 0)
            continue;
        if (strcmp(x->api_version, api_version) == 0)
            return x;
        if (strlen(x->group) == n && strncmp(x->group, api_version, n) == 0 && !same_group)
            same_group = x;
    }
    return same_group;
}
