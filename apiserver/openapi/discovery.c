/* Discovery: /api, /apis, /apis/<group>, /api/v1 and /apis/<group>/<version>, plain and aggregated.
 * Documents are made for each request from the resource descriptors; those of extension servers
 * come from what the aggregator has fetched.
 * https://kubernetes.io/docs/concepts/overview/kubernetes-api/#discovery-api */
#include <gnutls/crypto.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/openapi/groups.h"
#include "apiserver/openapi/discovery.h"
#include "apiserver/openapi/serve.h"
#include "apiserver/openapi/served_versions.h"
#include "common/json/json.h"
#include "common/base/mem.h"

static cJSON *string_array(const char *const *list)
{
    cJSON *a = cJSON_CreateArray();
    for (; list && *list; list++)
        cJSON_AddItemToArray(a, cJSON_CreateString(*list));
    return a;
}

cJSON *discovery_versions(const char *server_address)
{
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "kind", "APIVersions");
    cJSON_AddItemToArray(cJSON_AddArrayToObject(o, "versions"), cJSON_CreateString("v1"));
    cJSON *cidr = cJSON_CreateObject();
    cJSON_AddStringToObject(cidr, "clientCIDR", "0.0.0.0/0");
    cJSON_AddStringToObject(cidr, "serverAddress", server_address);
    cJSON_AddItemToArray(cJSON_AddArrayToObject(o, "serverAddressByClientCIDRs"), cidr);
    return o;
}

static cJSON *version_json(const struct served_version *r)
{
    cleanup_free char *gv = group_version_text(r->group, r->version);
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "groupVersion", gv);
    cJSON_AddStringToObject(o, "version", r->version);
    return o;
}

static void add_group(cJSON *o, const struct served_versions *all, size_t first)
{
    cJSON_AddStringToObject(o, "name", all->items[first].group);
    cJSON *versions = cJSON_AddArrayToObject(o, "versions");
    for (size_t i = first, end = served_group_end(all, first); i < end; i++)
        cJSON_AddItemToArray(versions, version_json(&all->items[i]));
    cJSON_AddItemToObject(o, "preferredVersion", version_json(&all->items[first]));
}

cJSON *discovery_groups(void)
{
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "kind", "APIGroupList");
    cJSON_AddStringToObject(o, "apiVersion", "v1");
    cJSON *groups = cJSON_AddArrayToObject(o, "groups");
    cleanup_served_versions struct served_versions all = served_versions();
    for (size_t i = 0; i < all.count; i = served_group_end(&all, i)) {
        if (!*all.items[i].group)
            continue;
        cJSON *g = cJSON_CreateObject();
        add_group(g, &all, i);
        cJSON_AddItemToArray(groups, g);
    }
    return o;
}

cJSON *discovery_group(const char *group)
{
    cleanup_served_versions struct served_versions all = served_versions();
    size_t first = 0;
    while (first < all.count && strcmp(all.items[first].group, group) != 0)
        first++;
    if (!*group || first == all.count)
        return NULL;
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "kind", "APIGroup");
    cJSON_AddStringToObject(o, "apiVersion", "v1");
    add_group(o, &all, first);
    return o;
}

/* Says which form is stored; Kubernetes hashes group, version and kind as well. */
static void add_storage_hash(cJSON *o, const struct resource *r)
{
    const struct resource *s = resource_stored(r);
    cleanup_free char *text = mem_printf("%s/%s/%s", s->group, s->version, s->kind);
    unsigned char digest[32] = {0};
    gnutls_hash_fast(GNUTLS_DIG_SHA256, text, strlen(text), digest);
    cleanup_buf struct buf b = {0};
    buf_add_base64(&b, digest, 8);
    cJSON_AddStringToObject(o, "storageVersionHash", buf_str(&b));
}

static cJSON *listed_verbs(const struct resource *r)
{
    unsigned hidden = r->origin && r->origin->terminating ? VERB_CREATE | VERB_UPDATE | VERB_PATCH : 0;
    return verbs_json(r->verbs & ~hidden);
}

static cJSON *resource_json(const struct resource *r)
{
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "name", r->plural);
    cJSON_AddStringToObject(o, "singularName", r->singular);
    cJSON_AddBoolToObject(o, "namespaced", r->namespaced);
    cJSON_AddStringToObject(o, "kind", r->kind);
    cJSON_AddItemToObject(o, "verbs", listed_verbs(r));
    if (r->short_names)
        cJSON_AddItemToObject(o, "shortNames", string_array(r->short_names));
    if (r->categories)
        cJSON_AddItemToObject(o, "categories", string_array(r->categories));
    if (r->storage_prefix)
        add_storage_hash(o, r);
    return o;
}

static cJSON *subresource_json(const struct resource *r, const struct subresource *s)
{
    const char *group, *version, *kind;
    subresource_kind(r, s, &group, &version, &kind);
    cleanup_free char *name = mem_printf("%s/%s", r->plural, s->name);
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "name", name);
    cJSON_AddStringToObject(o, "singularName", "");
    cJSON_AddBoolToObject(o, "namespaced", r->namespaced);
    if (strcmp(group, r->group) != 0 || strcmp(version, r->version) != 0) {
        cJSON_AddStringToObject(o, "group", group);
        cJSON_AddStringToObject(o, "version", version);
    }
    cJSON_AddStringToObject(o, "kind", kind);
    cJSON_AddItemToObject(o, "verbs", verbs_json(s->verbs));
    return o;
}

cJSON *discovery_resources(const char *group, const char *version)
{
    cleanup_resource_list const struct resource_list *all = resource_all();
    if (!group_version_served(all, group, version))
        return NULL;
    cleanup_free char *gv = group_version_text(group, version);
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "kind", "APIResourceList");
    if (*group)
        cJSON_AddStringToObject(o, "apiVersion", "v1");
    cJSON_AddStringToObject(o, "groupVersion", gv);
    cJSON *list = cJSON_AddArrayToObject(o, "resources");
    size_t n;
    cleanup_free const struct resource **resources = group_version_resources(all, group, version, &n);
    for (size_t i = 0; i < n; i++) {
        cJSON_AddItemToArray(list, resource_json(resources[i]));
        for (const struct subresource *s = resources[i]->subresources; s && s->name; s++)
            cJSON_AddItemToArray(list, subresource_json(resources[i], s));
    }
    return o;
}

/* --- aggregated --- */
/* For built-in resources, Kubernetes leaves out their own group and version. */
static cJSON *kind_json(const struct resource *r, const char *group, const char *version, const char *kind)
{
    if (!r->origin && same_text(group, r->group) && same_text(version, r->version))
        group = version = "";
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "group", group);
    cJSON_AddStringToObject(o, "version", version);
    cJSON_AddStringToObject(o, "kind", kind);
    return o;
}

static cJSON *resource_aggregated(const struct resource *r)
{
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "resource", r->plural);
    cJSON_AddItemToObject(o, "responseKind", kind_json(r, r->group, r->version, r->kind));
    cJSON_AddStringToObject(o, "scope", r->namespaced ? "Namespaced" : "Cluster");
    cJSON_AddStringToObject(o, "singularResource", r->singular);
    cJSON_AddItemToObject(o, "verbs", listed_verbs(r));
    if (r->short_names)
        cJSON_AddItemToObject(o, "shortNames", string_array(r->short_names));
    if (r->categories)
        cJSON_AddItemToObject(o, "categories", string_array(r->categories));
    cJSON *subs = NULL;
    for (const struct subresource *s = r->subresources; s && s->name; s++) {
        const char *group, *version, *kind;
        subresource_kind(r, s, &group, &version, &kind);
        cJSON *sub = cJSON_CreateObject();
        cJSON_AddStringToObject(sub, "subresource", s->name);
        cJSON_AddItemToObject(sub, "responseKind", kind_json(r, group, version, kind));
        cJSON_AddItemToObject(sub, "verbs", verbs_json(s->verbs));
        if (!subs)
            subs = cJSON_AddArrayToObject(o, "subresources");
        cJSON_AddItemToArray(subs, sub);
    }
    return o;
}

static cJSON *version_aggregated(const struct resource_list *all, const char *group, const char *version)
{
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "version", version);
    cJSON *list = cJSON_AddArrayToObject(o, "resources");
    size_t n;
    cleanup_free const struct resource **resources = group_version_resources(all, group, version, &n);
    for (size_t i = 0; i < n; i++)
        cJSON_AddItemToArray(list, resource_aggregated(resources[i]));
    cJSON_AddStringToObject(o, "freshness", "Current");
    return o;
}

static cJSON *remote_aggregated(struct remote_api *r)
{
    cleanup_free char *resources = remote_document(r, REMOTE_RESOURCES);
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "version", r->version);
    if (resources)
        cJSON_AddItemToObject(o, "resources", json_parse(resources, strlen(resources), NULL));
    cJSON_AddStringToObject(o, "freshness", resources && r->answers ? "Current" : "Stale");
    return o;
}

cJSON *discovery_aggregated(bool core, const char *version)
{
    cleanup_free char *api_version = mem_printf("apidiscovery.k8s.io/%s", version);
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "kind", "APIGroupDiscoveryList");
    cJSON_AddStringToObject(o, "apiVersion", api_version);
    cJSON_AddObjectToObject(o, "metadata");
    cJSON *items = cJSON_AddArrayToObject(o, "items");
    cleanup_served_versions struct served_versions all = served_versions();
    for (size_t i = 0; i < all.count; i = served_group_end(&all, i)) {
        const char *group = all.items[i].group;
        if (core != !*group)
            continue;
        cJSON *item = cJSON_CreateObject(), *meta = cJSON_AddObjectToObject(item, "metadata");
        if (*group)
            cJSON_AddStringToObject(meta, "name", group);
        cJSON *versions = cJSON_AddArrayToObject(item, "versions");
        for (size_t k = i, end = served_group_end(&all, i); k < end; k++) {
            const struct served_version *v = &all.items[k];
            cJSON_AddItemToArray(versions, v->remote ? remote_aggregated(v->remote)
                                                     : version_aggregated(all.resources, group, v->version));
        }
        cJSON_AddItemToArray(items, item);
    }
    return o;
}

/* One media range of Accept has parameters in any order; the first range that we can serve wins. */
const char *discovery_aggregated_version(const char *accept)
{
    while (accept && *accept) {
        size_t n = strcspn(accept, ",");
        cleanup_free char *range = mem_strndup(accept, n);
        accept += n + (accept[n] == ',');
        char *save = NULL;
        const char *part = strtok_r(range, "; \t", &save), *type = part ? part : "", *v = NULL;
        bool group = false, as = false;
        while ((part = strtok_r(NULL, "; \t", &save))) {
            group |= !strcmp(part, "g=apidiscovery.k8s.io");
            as |= !strcmp(part, "as=APIGroupDiscoveryList");
            if (!strcmp(part, "v=v2"))
                v = "v2";
            else if (!strcmp(part, "v=v2beta1"))
                v = "v2beta1";
        }
        if (strcmp(type, "application/json") != 0 && strcmp(type, "*/*") != 0)
            continue;
        if (!group && !as)
            return NULL; /* plain JSON is wanted before */
        if (group && as && v)
            return v;
    }
    return NULL;
}

bool discovery_serve(struct api_request *req)
{
    const char *group = req->info.group, *version = req->info.version;
    if (!one_of(req->info.verb, "get,head"))
        return false;
    bool core = !text_after(req->info.path, "/apis");
    bool root = !*group && !*version;
    const char *aggregated = root ? discovery_aggregated_version(httpd_header(req->http, "Accept")) : NULL;
    cleanup_json cJSON *o = NULL;
    if (aggregated) {
        o = discovery_aggregated(core, aggregated);
    } else if (root && core) {
        cleanup_free char *address =
            mem_printf("%s:%lld", req->config->advertise_address ? req->config->advertise_address : "",
                       (long long)req->config->secure_port);
        o = discovery_versions(address);
    } else if (root) {
        o = discovery_groups();
    } else if (*version) {
        o = discovery_resources(group, version);
    } else {
        o = discovery_group(group);
    }
    if (!o)
        return false;
    struct api_accept accept = {0};
    if (!aggregated && accept_parse(httpd_header(req->http, "Accept"), NULL, false, &accept, NULL) &&
        accept.yaml) {
        req->accept = accept;
        api_reply_json(req, 200, o);
        return true;
    }
    struct buf b = {0};
    json_print(o, &b);
    buf_addc(&b, '\n');
    cleanup_free char *type =
        aggregated
            ? mem_printf("application/json;g=apidiscovery.k8s.io;v=%s;as=APIGroupDiscoveryList", aggregated)
            : mem_strdup("application/json");
    size_t len = b.len;
    reply_document(req, type, buf_take(&b), len, root);
    return true;
}
