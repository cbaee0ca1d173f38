#include "tools/flow/client/kinds.h"
#include <ctype.h>
#include <strings.h>
#include "common/client/kube_client.h"
#include "common/base/mem.h"
#include "common/base/text.h"

#define AGGREGATED "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"

static void add_version(struct kinds *kinds, const char *group, cJSON *version)
{
    cleanup_free char *api_version =
        mem_printf("%s%s%s", group, *group ? "/" : "", json_str_or(version, "version", ""));
    json_set_str(version, "apiVersion", api_version);
    const cJSON *entry;
    cJSON_ArrayForEach (entry, json_get(version, "resources")) {
        const char *name = json_str_or(entry, "responseKind.kind", "");
        if (!*name)
            continue;
        ARRAY_GROW(kinds->items, kinds->count);
        kinds->items[kinds->count++] =
            (struct kind){.group = group,
                          .api_version = json_str(version, "apiVersion"),
                          .resource = json_str_or(entry, "resource", ""),
                          .name = name,
                          .namespaced = same_text(json_str_or(entry, "scope", ""), "Namespaced"),
                          .listable = json_has_str(json_get(entry, "verbs"), "list"),
                          .entry = entry};
    }
}

struct kinds *kinds_discover(struct api *api, struct error **err)
{
    static const char *const paths[] = {"/api", "/apis"};
    struct kinds *kinds = mem_alloc(sizeof *kinds);
    kinds->documents = cJSON_CreateArray();
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        struct api_call call = {.path = paths[i], .accept = AGGREGATED};
        cJSON *document = api_request(api, &call, err), *group, *version;
        if (!document) {
            kinds_free(kinds);
            return NULL;
        }
        cJSON_AddItemToArray(kinds->documents, document);
        cJSON_ArrayForEach (group, json_get(document, "items"))
            cJSON_ArrayForEach (version, json_get(group, "versions"))
                if (cJSON_IsObject(version))
                    add_version(kinds, json_str_or(group, "metadata.name", ""), version);
    }
    return kinds;
}

void kinds_free(struct kinds *kinds)
{
    if (!kinds)
        return;
    cJSON_Delete(kinds->documents);
    free(kinds->items);
    free(kinds);
}

/* qualifier: "GROUP", the beginning of one, or "VERSION.GROUP". */
static bool is_in(const struct kind *kind, const char *qualifier, bool exactly)
{
    const char *slash = strchr(kind->api_version, '/');
    cleanup_free char *full =
        mem_printf("%s.%s", slash ? slash + 1 : kind->api_version, kind->group);
    return same_text(qualifier, full) || same_text(qualifier, kind->group) ||
           (!exactly && *qualifier && text_after(kind->group, qualifier));
}

static bool is_called(const struct kind *kind, const char *word, bool by_short_name)
{
    if (by_short_name)
        return json_has_str(json_get(kind->entry, "shortNames"), word);
    return same_text(word, kind->resource) || strcasecmp(word, kind->name) == 0 ||
           same_text(word, json_str_or(kind->entry, "singularResource", "."));
}

const struct kind *kinds_resolve(const struct kinds *kinds, const char *text, struct error **err)
{
    cleanup_free char *word = mem_strdup(text);
    for (char *letter = word; *letter; letter++)
        *letter = (char)tolower((unsigned char)*letter);
    char *qualifier = strchr(word, '.');
    if (qualifier)
        *qualifier++ = '\0';
    /* Full names come before short ones, and whole groups before their beginnings. */
    for (int pass = 0; pass < 4 && *word; pass++)
        for (const struct kind *kind = kinds->items; kind < kinds->items + kinds->count; kind++)
            if (is_called(kind, word, pass % 2) && (!qualifier || is_in(kind, qualifier, pass < 2)))
                return kind;
    error_set(err, 404, "NotFound", "the server doesn't have a resource type \"%s\"", text);
    return NULL;
}

const struct kind *kinds_find(const struct kinds *kinds, const char *api_version, const char *name)
{
    const char *slash = strchr(api_version, '/');
    cleanup_free char *group = mem_strndup(api_version, slash ? (size_t)(slash - api_version) : 0);
    for (size_t i = 0; i < kinds->count; i++)
        if (same_text(kinds->items[i].name, name) && same_text(kinds->items[i].group, group))
            return &kinds->items[i];
    return NULL;
}

char *kind_path(const struct kind *kind, const char *namespace, const char *name)
{
    return kube_path_new(kind->api_version, kind->resource, kind->namespaced ? namespace : NULL,
                         name, NULL);
}

char *kind_history_path(const struct kind *kind, const char *namespace, const char *name)
{
    struct buf path = {0};
    buf_adds(&path, "/flow/v1/tree");
    kube_query(&path, "group", kind->group);
    kube_query(&path, "resource", kind->resource);
    kube_query(&path, "namespace", kind->namespaced && namespace ? namespace : "");
    kube_query(&path, "name", name);
    return buf_take(&path);
}
