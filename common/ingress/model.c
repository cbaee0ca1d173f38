/* Merges all Ingresses into nginx' routes, and finds a backend's ready endpoints in its
 * EndpointSlices. All locations are sorted once, into the order in which nginx tries them. That
 * puts equal ones side by side: the first is served, those behind it are conflicts. Canaries are
 * then attached to the served locations by their host and path. */
#include "common/ingress/model.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/ingress/annotation_values.h"

static int compare_ages(const void *a, const void *b)
{
    const struct ingress *x = *(struct ingress *const *)a, *y = *(struct ingress *const *)b;
    int c = ingress_setting_flag(&x->settings, "rejected") - ingress_setting_flag(&y->settings, "rejected");
    if (!c)
        c = strcmp(json_str_or(x->object, "metadata.creationTimestamp", ""),
                   json_str_or(y->object, "metadata.creationTimestamp", ""));
    return c ? c : strcmp(x->key, y->key);
}

void model_sort(struct ingress **ingresses, size_t count)
{
    array_sort(ingresses, count, sizeof(*ingresses), compare_ages);
}

struct ordered {
    const struct ingress_location *location;
    size_t number; /* of its Ingress, from 1 on: lower is older */
    cJSON *json;   /* the location in the document, once it is served */
};

/* Exact, prefix and regex paths share a group and are ordered by their length. */
static int group_of(enum path_kind kind)
{
    return kind < PATH_DEFAULT ? 0 : (int)kind;
}

/* By host; then the longer path first, paths of one length in descending order as in ingress-nginx,
 * and an exact one before the others. Equal locations compete for the same requests. */
static int compare_places(const void *a, const void *b)
{
    const struct ingress_location *l = ((const struct ordered *)a)->location,
                                  *m = ((const struct ordered *)b)->location;
    int c = strcmp(l->host, m->host);
    if (c)
        return c;
    if (group_of(l->kind) != group_of(m->kind))
        return group_of(l->kind) - group_of(m->kind);
    if (l->length != m->length)
        return l->length > m->length ? -1 : 1;
    c = strncmp(m->path, l->path, l->length);
    return c ? c : (m->kind == PATH_EXACT) - (l->kind == PATH_EXACT);
}

/* Of equal locations, the older Ingress' comes first, and within an Ingress the earlier one. */
static int compare_locations(const void *a, const void *b)
{
    const struct ordered *x = a, *y = b;
    int c = compare_places(x, y);
    if (c)
        return c;
    if (x->number != y->number)
        return x->number < y->number ? -1 : 1;
    return x->location < y->location ? -1 : x->location > y->location;
}

static cJSON *location_json(const struct ingress_location *l, size_t number, bool regex_host)
{
    static const char *const kinds[] = {"exact", "prefix", "regex", "prefix", "host"};
    cleanup_free char *path = mem_strndup(l->path, l->length);
    cJSON *o = cJSON_CreateObject();
    json_map_set_str(o, "path", path);
    json_map_set_str(o, "type", kinds[l->kind]);
    json_set_int(o, "length", (int64_t)l->length);
    json_map_set_str(o, "backend", l->backend);
    json_set_int(o, "of", (int64_t)number);
    if (regex_host)
        json_map_set_str(o, "expression", l->expression);
    if (ingress_location_rewrites(l)) {
        const char *target = ingress_setting_text(&l->of->settings, "rewrite-target");
        json_map_set_str(o, rewrite_target_is_url(target) ? "redirect" : "rewrite", target);
    }
    return o;
}

/* What nginx gets of an Ingress beside its locations. */
static cJSON *ingress_json(const struct ingress *i)
{
    cJSON *o = json_dup(i->settings.document);
    json_map_set_str(o, "ingress", i->key);
    json_map_set_str(o, "closed", i->settings.closed);
    if (i->settings.protects)
        json_set_bool(o, "protects", true);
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
    return array_search(&host, hosts, count, sizeof(*hosts), text_compare) ||
           (dot && array_search(&w, hosts, count, sizeof(*hosts), text_compare));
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
    array_sort(hosts, *found, sizeof(*hosts), text_compare);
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

struct merge {
    struct ordered *served; /* sorted by compare_places */
    size_t count;
    model_conflict *conflict;
    void *ctx;
};

static void report(const struct merge *m, const struct ingress_location *l,
                   const struct ingress *holder)
{
    cleanup_free char *what = mem_printf("%s%s", l->host, l->path);
    if (m->conflict && !ingress_setting_flag(&l->of->settings, "rejected"))
        m->conflict(m->ctx, l->of, what, holder);
}

static void report_rule(const struct merge *m, const struct ingress_location *l, const char *how,
                        const char *rule, const struct ingress *holder)
{
    cleanup_free char *what = mem_printf("%s%s %s %s", l->host, l->path, how, rule);
    if (m->conflict)
        m->conflict(m->ctx, l->of, what, holder);
}

/* Sorts the locations and keeps the first of those that are equal. */
static void resolve_conflicts(struct merge *m)
{
    array_sort(m->served, m->count, sizeof(*m->served), compare_locations);
    size_t kept = 0;
    for (size_t i = 0; i < m->count; i++) {
        const struct ingress_location *l = m->served[i].location;
        if (!kept || compare_places(&m->served[kept - 1], &m->served[i]))
            m->served[kept++] = m->served[i];
        else if (l->kind != PATH_HOST && m->served[kept - 1].location->of != l->of)
            report(m, l, m->served[kept - 1].location->of);
    }
    m->count = kept;
}

/* As in ingress-nginx, one Ingress with use-regex or a rewrite makes all paths of its host regular
 * expressions, and one with app-root redirects the host's "/". */
static cJSON *server_json(struct ordered *of_host, size_t count)
{
    bool regex = false;
    for (size_t i = 0; i < count; i++)
        regex = regex || of_host[i].location->of->settings.use_regex ||
                (of_host[i].location->kind < PATH_DEFAULT &&
                 ingress_location_rewrites(of_host[i].location));
    cJSON *server = cJSON_CreateObject(), *locations = cJSON_AddArrayToObject(server, "locations");
    for (size_t i = 0; i < count; i++) {
        const struct ingress_location *l = of_host[i].location;
        int64_t number = (int64_t)of_host[i].number;
        of_host[i].json = location_json(l, of_host[i].number, regex);
        if (!json_get(server, "app-root"))
            json_map_set_str(server, "app-root", ingress_setting_text(&l->of->settings, "app-root"));
        if (l->kind == PATH_HOST) {
            json_map_set(server, "root", of_host[i].json);
            continue;
        }
        cJSON_AddItemToArray(locations, of_host[i].json);
        /* The oldest that asks for clients' certificates does so for the whole host. */
        if (ingress_setting_text(&l->of->settings, "auth-tls-secret") &&
            strcmp(json_str_or(l->of->settings.document, "auth-tls-verify-client", ""), "off") &&
            number < json_int(server, "client", INT64_MAX))
            json_set_int(server, "client", number);
    }
    return server;
}

/* A handshake has one CA and one depth, so a path that wants others than its host's is closed. */
static void check_client_rules(const struct merge *m, size_t first, size_t end, int64_t number)
{
    const struct ingress *holder = NULL;
    for (size_t i = first; i < end; i++)
        if ((int64_t)m->served[i].number == number)
            holder = m->served[i].location->of;
    for (size_t i = first; holder && i < end; i++) {
        const struct ingress_location *l = m->served[i].location;
        const cJSON *own = l->of->settings.document, *of_host = holder->settings.document;
        if (l->kind == PATH_HOST || !json_get(own, "authority") ||
            (json_equal_at(own, of_host, "authority") &&
             json_int(own, "auth-tls-verify-depth", 1) >= json_int(of_host, "auth-tls-verify-depth", 1)))
            continue;
        json_set_bool(m->served[i].json, "closed", true);
        report_rule(m, l, "with another", "client CA or depth", holder);
    }
}

static void add_servers(struct merge *m, cJSON *servers, const char *const *tls, size_t tls_count)
{
    for (size_t first = 0, end = 0; first < m->count; first = end) {
        const char *host = m->served[first].location->host;
        while (end < m->count && !strcmp(m->served[end].location->host, host))
            end++;
        cJSON *server = server_json(m->served + first, end - first);
        check_client_rules(m, first, end, json_int(server, "client", 0));
        json_set_bool(server, "tls", has_tls(tls, tls_count, host));
        cJSON_AddItemToObject(servers, host, server);
    }
}

/* The served location with l's path on that host, whichever of the two is an expression: first as
 * the path is written, then without slashes at its end. NULL: there is none. */
static cJSON *find_served(const struct merge *m, const struct ingress_location *l, char *host)
{
    struct ingress_location key = *l;
    key.host = host;
    key.length = strlen(l->path);
    for (;; key.length--) {
        const struct ordered *found = array_search(&(struct ordered){.location = &key}, m->served,
                                              m->count, sizeof(*m->served), compare_places);
        if (found)
            return found->json;
        if (l->kind == PATH_EXACT || key.length == 1 || key.path[key.length - 1] != '/')
            return NULL;
    }
}

/* The annotation by which the holder's backends get its credentials or its clients', if the canary
 * is in another namespace. */
static const char *find_withheld(const struct ingress *holder, const struct ingress *canary)
{
    static const char *const names[] = {"proxy-ssl-secret", "auth-response-headers"};
    if (json_equal_at(holder->object, canary->object, "metadata.namespace"))
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (json_get(holder->settings.document, names[i]))
            return names[i];
    return NULL;
}

/* Without an Ingress beside it a canary has nothing to take a share of. Requests pass only that
 * one's access rules, so a canary that wants others gets none. */
static void add_canary(const struct merge *m, struct ingress *const *ingresses,
                       const struct ingress_location *l, size_t number)
{
    cJSON *location = find_served(m, l, l->host);
    if (!location) {
        report(m, l, NULL);
        return;
    }
    const struct ingress *holder = ingresses[json_int(location, "of", 1) - 1];
    const char *lacking = ingress_settings_lacking(&holder->settings, l->of->object);
    if (lacking)
        report_rule(m, l, "without this canary's", lacking, holder);
    const char *withheld = find_withheld(holder, l->of);
    if (withheld)
        report_rule(m, l, "with another namespace's", withheld, holder);
    if (lacking || withheld || l->of->settings.closed)
        return;
    cJSON *canary = cJSON_CreateObject();
    json_map_set_str(canary, "backend", l->backend);
    json_set_int(canary, "of", (int64_t)number);
    cJSON_AddItemToArray(json_ensure_array(location, "canaries"), canary);
}

/* An alias is another name of its host, so it has that host's canaries. */
static void share_canaries(const struct merge *m, const struct ordered *alias)
{
    const struct ingress_location *l = alias->location;
    const cJSON *canaries = json_get(find_served(m, l, l->of->locations[0].host), "canaries");
    if (canaries && !json_get(alias->json, "canaries"))
        json_map_set(alias->json, "canaries", json_dup(canaries));
}

cJSON *model_routes(struct ingress *const *ingresses, size_t count, model_conflict *conflict,
                    void *ctx)
{
    size_t total = 0, tls_count;
    for (size_t i = 0; i < count; i++)
        total += ingresses[i]->location_count;
    cleanup_free struct ordered *served = mem_alloc((total + 1) * sizeof(*served));
    struct merge m = {.served = served, .conflict = conflict, .ctx = ctx};
    cleanup_free const char **tls = tls_hosts(ingresses, count, &tls_count);
    cJSON *routes = cJSON_CreateObject(), *servers = cJSON_AddObjectToObject(routes, "servers"),
          *list = cJSON_AddArrayToObject(routes, "ingresses"),
          *redirects = cJSON_AddObjectToObject(routes, "redirects"),
          *patterns = cJSON_AddArrayToObject(routes, "patterns");
    for (size_t i = 0; i < count; i++) {
        cJSON_AddItemToArray(list, ingress_json(ingresses[i]));
        add_patterns(patterns, ingresses[i]);
        for (size_t j = 0; !ingresses[i]->canary && j < ingresses[i]->location_count; j++)
            served[m.count++] = (struct ordered){&ingresses[i]->locations[j], i + 1, NULL};
    }
    resolve_conflicts(&m);
    add_servers(&m, servers, tls, tls_count);
    for (size_t i = 0; i < count; i++) {
        for (size_t j = 0; j < ingresses[i]->location_count; j++) {
            if (ingresses[i]->canary)
                add_canary(&m, ingresses, &ingresses[i]->locations[j], i + 1);
            add_redirect(redirects, servers, &ingresses[i]->locations[j]);
        }
    }
    for (size_t i = 0; i < m.count; i++)
        if (served[i].location->alias)
            share_canaries(&m, &served[i]);
    return routes;
}

const cJSON *model_service_port(const cJSON *service, const char *wanted)
{
    const cJSON *p, *other_protocol = NULL;
    char *end;
    long number = strtol(wanted, &end, 10);
    bool udp = !strcmp(end, MODEL_UDP_SUFFIX);
    if (!*wanted)
        return cJSON_GetArrayItem(json_path(service, "spec.ports"), 0);
    cJSON_ArrayForEach(p, json_path(service, "spec.ports"))
    {
        if (*end && !udp ? strcmp(json_str_or(p, "name", ""), wanted) != 0
                         : json_int(p, "port", 0) != number)
            continue;
        if (!strcmp(json_str_or(p, "protocol", "TCP"), udp ? "UDP" : "TCP"))
            return p;
        other_protocol = p;
    }
    return udp ? NULL : other_protocol;
}

/* A Service that is another name: nginx looks it up. It would take "unix:80" for a socket. */
static cJSON *external_endpoint(const cJSON *service, const char *port)
{
    const char *name = json_str_or(service, "spec.externalName", "");
    const cJSON *of_service = model_service_port(service, port);
    int64_t number = of_service ? json_int(of_service, "port", 0) : atoi(port);
    if (!ingress_name_valid(name) || one_of(name, "localhost,unix") || !strncmp(name, "127.", 4) ||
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
    const cJSON *port = service ? model_service_port(service, strrchr(backend_key, '/') + 1) : NULL;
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
