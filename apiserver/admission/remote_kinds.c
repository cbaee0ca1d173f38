#include "apiserver/admission/remote_kinds.h"
#include <string.h>
#include "apiserver/schema/schema.h"
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"

static struct remote_kinds remote;

void remote_kinds_set(struct remote_kinds provider)
{
    remote = provider;
}

const struct resource *remote_kinds_resolve(struct arena *arena, const struct resource_list *served,
                                            const cJSON *reference)
{
    const struct resource *local = resource_of_reference(served, reference);
    const char *api_version = json_str_or(reference, "apiVersion", ""),
               *kind = json_str_or(reference, "kind", ""), *slash = strchr(api_version, '/');
    if (local || !slash || !remote.discover)
        return local;
    cleanup_free char *text = remote.discover(api_version);
    cleanup_json cJSON *resources = text ? json_parse(text, strlen(text), NULL) : NULL;
    const cJSON *listed;
    cJSON_ArrayForEach (listed, resources) {
        if (!*kind || !same_text(json_str_or(listed, "responseKind.kind", ""), kind))
            continue;
        struct resource *r = arena_alloc(arena, sizeof *r);
        *r = (struct resource){
            .group = arena_strndup(arena, api_version, (size_t)(slash - api_version)),
            .version = arena_strdup(arena, slash + 1),
            .kind = arena_strdup(arena, kind),
            .plural = arena_strdup(arena, json_str_or(listed, "resource", "")),
            .namespaced = same_text(json_str_or(listed, "scope", ""), "Namespaced")};
        return r;
    }
    return NULL;
}

/* A list, because Kubernetes too needs no more of the server than that. */
cJSON *remote_kinds_list(const struct resource *r, const char *ns, const char *name,
                         struct error **err)
{
    cleanup_buf struct buf path = {0};
    buf_printf(&path, "/apis/%s/%s/%s", r->group, r->version, *ns ? "namespaces/" : "");
    buf_add_urlencoded(&path, ns);
    buf_adds(&path, *ns ? "/" : "");
    buf_add_urlencoded(&path, r->plural);
    cleanup_json cJSON *list = remote.get(path.data, err);
    if (!list)
        return NULL;
    cleanup_free char *api_version = group_version_text(r->group, r->version);
    cJSON *found = cJSON_CreateArray();
    const cJSON *item;
    cJSON_ArrayForEach (item, json_get(list, "items")) {
        const char *own_name = json_str(item, "metadata.name");
        if (!own_name || (*name && !same_text(own_name, name)))
            continue;
        cJSON *object = json_dup(item);
        json_set_str(object, "apiVersion", api_version);
        json_set_str(object, "kind", r->kind);
        cJSON_AddItemToArray(found, object);
    }
    return found;
}
