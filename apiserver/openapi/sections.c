/* The sections of the API: one for each group version, and one for each other path that Kubernetes
 * documents. v3 has a document for each section, and v2 has all of them in one. */
#include "apiserver/openapi/operation.h"
#include "common/base/mem.h"

static const struct fixed_section {
    const char *name, *id, *tag, *media, *response, *description;
} fixed_sections[] = {
    {".well-known/openid-configuration", "getServiceAccountIssuerOpenIDConfiguration", "WellKnown",
     "application/json", NULL, "read the token issuer's configuration"},
    {"api", "getCoreAPIVersions", "core", OBJECT_MEDIA, "APIVersions", "list the core versions"},
    {"apis", "getAPIVersions", "apis", OBJECT_MEDIA, "APIGroupList", "list the API groups"},
    {"openid/v1/jwks", "getServiceAccountIssuerOpenIDKeyset", "openid", "application/jwk-set+json",
     NULL, "read the token issuer's public keys"},
    {"version", "getCodeVersion", "version", "application/json", "Info", "read the version"},
};

char *document_name(const char *group, const char *version)
{
    return mem_printf("%s%s%s%s", *group ? "apis/" : "api", group, *version ? "/" : "", version);
}

cJSON *document_sections(const struct resource_list *all)
{
    cJSON *sections = cJSON_CreateObject();
    cleanup_strmap struct strmap seen = {0};
    for (size_t i = 0; i < ARRAY_LEN(fixed_sections); i++) {
        strmap_add(&seen, fixed_sections[i].name);
        cJSON_AddNullToObject(sections, fixed_sections[i].name);
    }
    for (size_t i = 0; i < all->count; i++) {
        const struct resource *r = all->items[i];
        cleanup_free char *group = document_name(r->group, "");
        cleanup_free char *version = document_name(r->group, r->version);
        if (!r->origin && strmap_add(&seen, group))
            cJSON_AddNullToObject(sections, group);
        if (strmap_add(&seen, version))
            cJSON_AddNullToObject(sections, version);
    }
    return sections;
}

static void add_root(struct document *d, const struct fixed_section *section)
{
    cleanup_free char *path = mem_printf("/%s/", section->name);
    const struct operation op = {
        .method = "get",
        .id = section->id,
        .tag = section->tag,
        .description = section->description,
        .consumes = section->response ? section->media : NULL,
        .produces = section->media,
        .response =
            section->response ? schema_find_type("meta.k8s.io", "v1", section->response) : NULL,
    };
    json_begin_member(&d->w, path, '{');
    document_add_operation(d, &op);
    json_end(&d->w, '}');
}

static void add_discovery(struct document *d, const char *name, const char *group,
                          const char *version)
{
    cleanup_free char *title = operation_title(group, version),
                      *tag = operation_tag(group, version);
    cleanup_free char *id = mem_printf("get%sAPI%s", title, *version ? "Resources" : "Group");
    add_root(d, &(struct fixed_section){name, id, tag, OBJECT_MEDIA,
                                        *version ? "APIResourceList" : "APIGroup",
                                        *version ? "list the resources" : "list the versions"});
}

void document_add_section(struct document *d, const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(fixed_sections); i++)
        if (same_text(fixed_sections[i].name, name)) {
            add_root(d, &fixed_sections[i]);
            return;
        }
    cleanup_free char *copy = mem_strdup(name);
    char *rest = copy;
    const char *group = same_text(strsep(&rest, "/"), "apis") ? strsep(&rest, "/") : "";
    const char *version = rest ? rest : "";
    bool is_builtin = false;
    for (size_t i = 0; i < d->all->builtin; i++)
        is_builtin |= same_text(d->all->items[i]->group, group);
    if (is_builtin)
        add_discovery(d, name, group, version);
    document_add_paths(d, group, version);
}
