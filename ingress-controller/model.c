/* Merges all Ingresses into nginx' routes, and finds a backend's ready endpoints in its
 * EndpointSlices. All locations are sorted once, into the order in which nginx tries them. That
 * puts equal ones side by side: the first is served, those behind it are canaries or conflicts. */
#include "ingress-controller/model.h"
#include <stdlib.h>
#include <string.h>
#include "common/json.h"
#include "common/mem.h"
#include "common/text.h"

static int compare_ages(const void *a, const void *b)
{
    const struct ingress *x = *(struct ingress *const *)a, *y = *(struct ingress *const *)b;
    int c = strcmp(json_str_or(x->object, "metadata.creationTimestamp", ""),
                   json_str_or(y->object, "metadata.creationTimestamp", ""));
    return c ? c : strcmp(x->key, y->key);
}

void model_sort(struct ingress **ingresses, size_t count)
{
    qsort(ingresses, count, sizeof(*ingresses), compare_ages);
}

struct ordered {
    const struct ingress_location *location;
    size_t age;
};

/* By host; then the longer path first, an exact one before a prefix; then canaries behind what they
 * share; then the older Ingress. */
static int compare_locations(const void *a, const void *b)
{
    const struct ordered *x = a, *y = b;
    const struct ingress_location *l = x->location, *m = y->location;
    int c = strcmp(l->host, m->host);
    if (c)
        return c;
    if ((l->kind == PATH_DEFAULT) != (m->kind == PATH_DEFAULT))
        return l->kind == PATH_DEFAULT ? 1 : -1;
    size_t n = strlen(l->path), k = strlen(m->path);
    if (n != k)
        return n > k ? -1 : 1;
    if (l->kind != m->kind)
        return l->kind < m->kind ? -1 : 1;
    c = strcmp(l->path, m->path);
    if (c)
        return c;
    if (l->of->canary != m->of->canary)
        return l->of->canary ? 1 : -1;
    return x->age < y->age ? -1 : x->age > y->age;
}

static cJSON *location_json(const struct ingress_location *l, size_t number)
{
    static const char *const kinds[] = {"exact", "prefix", "regex", "prefix"};
    cJSON *o = cJSON_CreateObject();
    json_map_set_str(o, "path", l->path);
    json_map_set_str(o, "type", kinds[l->kind]);
    json_set_int(o, "length", (int64_t)strlen(l->path));
    json_map_set_str(o, "backend", l->backend);
    json_set_int(o, "of", (int64_t)number);
    return o;
}

static void add_canary(cJSON *location, const struct ingress_location *l, size_t number)
{
    cJSON *canary = cJSON_CreateObject();
    json_map_set_str(canary, "backend", l->backend);
    json_set_int(canary, "of", (int64_t)number);
    cJSON_AddItemToArray(json_ensure_array(location, "canaries"), canary);
}

/* What nginx gets of an Ingress beside its locations. */
static cJSON *ingress_json(const struct ingress *i)
{
    cJSON *o = json_dup(i->settings.document);
    json_map_set_str(o, "ingress", i->key);
    json_map_set_str(o, "closed", i->settings.closed);
    json_map_set_str(o, "default-backend", i->default_backend);
    json_map_set_str(o, "auth-backend", i->auth_backend);
    json_map_set_str(o, "mirror-backend", i->mirror_backend);
    return o;
}

static bool has_tls(const char *const *hosts, size_t count, const char *host)
{
    const char *dot = strchr(host, '.');
    cleanup_free char *wildcard = mem_printf("*%s", dot ? dot : "");
    const char *w = wildcard;
    return bsearch(&host, hosts, count, sizeof(*hosts), text_compare) ||
           (dot && bsearch(&w, hosts, count, sizeof(*hosts), text_compare));
}

/* All hosts that have a certificate, sorted; caller frees the array. */
static const char **tls_hosts(struct ingress *const *ingresses, size_t count, size_t *found)
{
    size_t total = 0;
    for (size_t i = 0; i < count; i++)
        total += ingresses[i]->tls_count;
    const char **hosts = mem_alloc((total + 1) * sizeof(*hosts));
    *found = 0;
    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; j < ingresses[i]->tls_count; j++)
            hosts[(*found)++] = ingresses[i]->tls[j].host;
    qsort(hosts, *found, sizeof(*hosts), text_compare);
    return hosts;
}

/* "www.a.b" leads to "a.b" and the other way round, where only one of them is served. */
static void add_redirect(cJSON *redirects, const cJSON *servers, const struct ingress_location *l)
{
    bool www = !strncmp(l->host, "www.", 4);
    if (!ingress_setting_flag(&l->of->settings, "from-to-www-redirect") || !*l->host ||
        *l->host == '*')
        return;
    cleanup_free char *other = www ? mem_strdup(l->host + 4) : mem_printf("www.%s", l->host);
    if (!json_get(servers, other) && !json_get(redirects, other))
        json_map_set_str(redirects, other, l->host);
}

/* [expression, host] of each host that is a pattern, for requests that no name is for. */
static void add_patterns(cJSON *patterns, const struct ingress *i)
{
    const cJSON *p;
    cJSON_ArrayForEach(p, i->patterns)
    {
        cJSON *pair = cJSON_CreateArray();
        cJSON_AddItemToArray(pair, cJSON_CreateString(p->valuestring));
        cJSON_AddItemToArray(pair, cJSON_CreateString(i->locations[0].host));
        cJSON_AddItemToArray(patterns, pair);
    }
}

/* Without an Ingress beside it a canary has nothing to take a share of. */
static void report_lonely_canary(const struct ingress_location *l, model_conflict *conflict,
                                 void *ctx)
{
    cleanup_free char *what = mem_printf("%s%s", l->host, l->path);
    if (conflict)
        conflict(ctx, l->of, what, NULL);
}

cJSON *model_routes(struct ingress *const *ingresses, size_t count, model_conflict *conflict,
                    void *ctx)
{
    size_t total = 0, tls_count, n = 0;
    for (size_t i = 0; i < count; i++)
        total += ingresses[i]->location_count;
    cleanup_free struct ordered *all = mem_alloc((total + 1) * sizeof(*all));
    cleanup_free const char **tls = tls_hosts(ingresses, count, &tls_count);
    cJSON *routes = cJSON_CreateObject(), *servers = cJSON_AddObjectToObject(routes, "servers"),
          *list = cJSON_AddArrayToObject(routes, "ingresses"),
          *redirects = cJSON_AddObjectToObject(routes, "redirects"),
          *patterns = cJSON_AddArrayToObject(routes, "patterns"), *server = NULL, *location = NULL;
    for (size_t i = 0; i < count; i++) {
        cJSON_AddItemToArray(list, ingress_json(ingresses[i]));
        add_patterns(patterns, ingresses[i]);
        for (size_t j = 0; j < ingresses[i]->location_count; j++)
            all[n++] = (struct ordered){&ingresses[i]->locations[j], i};
    }
    qsort(all, n, sizeof(*all), compare_locations);

    const struct ingress_location *last = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct ingress_location *l = all[i].location;
        size_t number = all[i].age + 1;
        bool same_host = last && !strcmp(last->host, l->host);
        if (same_host && last->kind == l->kind && !strcmp(last->path, l->path)) {
            if (l->of->canary) {
                add_canary(location, l, number);
            } else if (conflict && last->of != l->of) {
                cleanup_free char *what = mem_printf("%s%s", l->host, l->path);
                conflict(ctx, l->of, what, last->of);
            }
            continue;
        }
        if (l->of->canary) {
            report_lonely_canary(l, conflict, ctx);
            continue;
        }
        if (!same_host) {
            server = cJSON_CreateObject();
            json_set_bool(server, "tls", has_tls(tls, tls_count, l->host));
            cJSON_AddArrayToObject(server, "locations");
            cJSON_AddItemToObject(servers, l->host, server);
        }
        location = location_json(l, number);
        cJSON_AddItemToArray(json_get(server, "locations"), location);
        /* The oldest that asks for clients' certificates does so for the whole host. */
        if (ingress_setting_text(&l->of->settings, "auth-tls-secret") &&
            (int64_t)number < json_int(server, "client", INT64_MAX))
            json_set_int(server, "client", (int64_t)number);
        last = l;
    }
    for (size_t i = 0; i < n; i++)
        add_redirect(redirects, servers, all[i].location);
    return routes;
}

/* The Service's port that the key's last part names or numbers. */
static const cJSON *find_port(const cJSON *service, const char *wanted)
{
    const cJSON *p;
    char *end;
    long number = strtol(wanted, &end, 10);
    if (!*wanted)
        return cJSON_GetArrayItem(json_path(service, "spec.ports"), 0);
    cJSON_ArrayForEach(p, json_path(service, "spec.ports"))
    {
        if (*end ? !strcmp(json_str_or(p, "name", ""), wanted) : json_int(p, "port", 0) == number)
            return p;
    }
    return NULL;
}

/* A Service that is another name: nginx looks it up. */
static cJSON *external_endpoint(const cJSON *service, const char *port)
{
    const char *name = json_str_or(service, "spec.externalName", "");
    const cJSON *of_service = find_port(service, port);
    int64_t number = of_service ? json_int(of_service, "port", 0) : atoi(port);
    if (!ingress_name_valid(name) || !strcmp(name, "localhost") || !strncmp(name, "127.", 4) ||
        number < 1 || number > 65535)
        return cJSON_CreateArray();
    cleanup_free char *address = mem_printf("%s:%d", name, (int)number);
    cJSON *o = cJSON_CreateObject();
    json_map_set_str(o, "external", address);
    return o;
}

cJSON *model_endpoints(const char *backend_key, const cJSON *service,
                       const struct kube_object_list *slices)
{
    if (service && !strcmp(json_str_or(service, "spec.type", ""), "ExternalName"))
        return external_endpoint(service, strrchr(backend_key, '/') + 1);
    cJSON *list = cJSON_CreateArray();
    const cJSON *port = service ? find_port(service, strrchr(backend_key, '/') + 1) : NULL;
    if (!port)
        return list;
    const char *name = json_str_or(port, "name", "");
    for (size_t i = 0; i < slices->count; i++) {
        const cJSON *slice = slices->items[i]->json, *p, *e;
        int64_t number = 0;
        cJSON_ArrayForEach(p,
                           json_get(slice, "ports")) if (!strcmp(json_str_or(p, "name", ""), name))
            number = json_int(p, "port", 0);
        if (number < 1 || number > 65535 || !strcmp(json_str_or(slice, "addressType", ""), "FQDN"))
            continue;
        bool v6 = !strcmp(json_str_or(slice, "addressType", ""), "IPv6");
        cJSON_ArrayForEach(e, json_get(slice, "endpoints"))
        {
            const cJSON *address = cJSON_GetArrayItem(json_get(e, "addresses"), 0);
            if (!json_bool(e, "conditions.ready", true) || !cJSON_IsString(address))
                continue;
            cJSON *pair = cJSON_CreateArray();
            cleanup_free char *text = mem_printf(v6 ? "[%s]" : "%s", address->valuestring);
            cJSON_AddItemToArray(pair, cJSON_CreateString(text));
            cJSON_AddItemToArray(pair, cJSON_CreateNumber((double)number));
            cJSON_AddItemToArray(list, pair);
        }
    }
    return list;
}
