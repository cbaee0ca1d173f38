/* Routes: which listeners they attach to, at which hosts, and what their statuses say. A route
 * is attached while its status for that parent is made, and leaves one entry for each listener,
 * host and match, which gateway.c sorts. An invalid rule answers 500, or is dropped if its
 * matches are invalid; the others are served. */
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/api/selector.h"
#include "common/ingress/gateway_internal.h"
#include "common/ingress/ingress.h"
#include "common/ingress/model.h"

struct route {
    struct translation *t;
    const cJSON *object;
    enum route_kind kind;
    const char *ns;
    size_t age;
    struct route_rules *rules; /* those that are served */
    size_t all, dropped;
    int first_rule; /* number in the document; 0: not there yet */
    struct error *dropped_why;
    const char *bad_host;
};

const struct route_names route_kinds[ROUTE_KINDS] = {{"HTTPRoute", "httproutes"},
                                                     {"GRPCRoute", "grpcroutes"},
                                                     {"TLSRoute", "tlsroutes"},
                                                     {"TCPRoute", "tcproutes"},
                                                     {"UDPRoute", "udproutes"}};

enum route_kind route_kind_named(const char *name)
{
    enum route_kind kind = ROUTE_HTTP;
    while (kind < ROUTE_KINDS && strcmp(route_kinds[kind].kind, name) != 0)
        kind++;
    return kind;
}

static bool is_served_by_nginx(const struct route *r)
{
    return r->kind == ROUTE_HTTP || r->kind == ROUTE_GRPC;
}

/* --- references --- */

static bool find_service(void *ctx, const char *from, const char *ns, const char *name, int port,
                         bool *h2c, const char **reason, struct error **err)
{
    const struct route *r = ctx;
    const struct gateway_input *in = r->t->in;
    cleanup_free char *key = mem_printf("%s/%s", ns, name);
    if (!reference_granted(in, route_kinds[r->kind].kind, from, "Service", ns, name)) {
        *reason = "RefNotPermitted";
        error_setf(err, "no ReferenceGrant allows the Service \"%s\" to be used", key);
        return false;
    }
    cleanup_object struct kube_object *service = in->service(in->ctx, key);
    cleanup_free char *wanted =
        mem_printf("%d%s", port, r->kind == ROUTE_UDP ? MODEL_UDP_SUFFIX : "");
    const cJSON *found = service ? model_service_port(service->json, wanted) : NULL;
    if (!found) {
        *reason = "BackendNotFound";
        error_setf(err, service ? "Service \"%s\" has no port %s" : "Service \"%s\" was not found",
                   key, wanted);
        return false;
    }
    *h2c = !strcmp(json_str_or(found, "appProtocol", ""), "kubernetes.io/h2c");
    return true;
}

/* --- rules --- */

static void read_rules(struct route *r)
{
    const struct http_rule_lookup lookup = {find_service, r};
    const cJSON *rules = json_path(r->object, "spec.rules"), *rule;
    r->all = (size_t)cJSON_GetArraySize(rules);
    r->rules->rules = mem_alloc((r->all + 1) * sizeof(*r->rules->rules));
    cJSON_ArrayForEach(rule, rules)
    {
        cleanup_error struct error *err = NULL;
        /* A rule for TLS, TCP or UDP is read as an HTTP rule that has only backends. */
        if ((r->kind == ROUTE_GRPC ? grpc_rule_read : http_rule_read)(
                rule, r->ns, &lookup, &r->rules->rules[r->rules->count], &err)) {
            r->rules->count++;
            continue;
        }
        if (is_served_by_nginx(r) &&
            http_rule_read_broken(rule, r->kind == ROUTE_GRPC, &r->rules->rules[r->rules->count]))
            r->rules->count++;
        if (r->dropped++ == 0) {
            r->dropped_why = err;
            err = NULL;
        }
    }
    const cJSON *h;
    cJSON_ArrayForEach(h, json_path(r->object, "spec.hostnames"))
    {
        if (!cJSON_IsString(h) || !*h->valuestring || !ingress_host_valid(h->valuestring))
            r->bad_host = cJSON_IsString(h) ? h->valuestring : "";
    }
}

static void use_backend(struct route *r, const struct listener *l, const char *key)
{
    if (!*key)
        return;
    json_map_set(r->t->out->backends, key, cJSON_CreateTrue());
    backend_tls_note_use(r->t, l->of, key);
}

static void use_mirrors(struct route *r, const struct listener *l, const cJSON *filters)
{
    const cJSON *m;
    cJSON_ArrayForEach(m, json_get(filters, "mirrors"))
    {
        use_backend(r, l, json_str_or(m, "backend", ""));
    }
}

static void use_backends(struct route *r, const struct listener *l)
{
    for (size_t i = 0; i < r->rules->count; i++) {
        const cJSON *document = r->rules->rules[i].document, *b;
        use_mirrors(r, l, document);
        cJSON_ArrayForEach(b, json_get(document, "backends"))
        {
            use_backend(r, l, cJSON_GetArrayItem(b, 0)->valuestring);
            use_mirrors(r, l, cJSON_GetArrayItem(b, 2));
        }
    }
}

/* Into the document, when the first listener takes the route. */
static void publish_rules(struct route *r)
{
    cJSON *list = json_get(r->t->out->document, "rules");
    if (r->first_rule || !is_served_by_nginx(r))
        return;
    r->first_rule = cJSON_GetArraySize(list) + 1;
    cleanup_free char *key = mem_printf("%s/%s", r->ns, json_str_or(r->object, "metadata.name", ""));
    for (size_t i = 0; i < r->rules->count; i++) {
        cJSON_AddItemToArray(list, json_dup(r->rules->rules[i].document));
        json_append_str(r->t->out->origins, key);
    }
}

static void add_entries(struct route *r, const struct listener *l, const char *host)
{
    struct translation *t = r->t;
    size_t order = 0;
    publish_rules(r);
    for (size_t i = 0; i < r->rules->count; i++) {
        cJSON *m;
        cJSON_ArrayForEach(m, r->rules->rules[i].matches)
        {
            /* Twice as much whenever it is full. */
            ARRAY_GROW(t->entries, t->entry_count);
            t->entries[t->entry_count++] = (struct route_entry){.listener = l,
                                                                .host = mem_strdup(host),
                                                                .rules = r->rules,
                                                                .match = m,
                                                                .rule = r->first_rule + (int)i,
                                                                .age = r->age,
                                                                .order = order};
            order++;
        }
    }
}

/* --- attachment --- */

static bool namespace_allowed(const struct route *r, const struct listener *l)
{
    const char *from = json_str_or(l->json, "allowedRoutes.namespaces.from", "Same");
    if (!strcmp(from, "All"))
        return true;
    if (!strcmp(from, "Same"))
        return !strcmp(r->ns, l->of->ns);
    if (strcmp(from, "Selector"))
        return false;
    struct label_selector *selector =
        label_selector_from_json(json_path(l->json, "allowedRoutes.namespaces.selector"), NULL);
    bool matches = false;
    for (size_t i = 0; selector && i < r->t->in->namespaces.count && !matches; i++) {
        const cJSON *ns = r->t->in->namespaces.items[i]->json;
        matches = !strcmp(json_str_or(ns, "metadata.name", ""), r->ns) &&
                  label_selector_matches(selector, json_path(ns, "metadata.labels"));
    }
    label_selector_free(selector);
    return matches;
}

/* At each host that both have. */
static bool attach_to(struct route *r, const struct listener *l)
{
    const cJSON *hosts = json_path(r->object, "spec.hostnames"), *h;
    bool any = false;
    if (!cJSON_GetArraySize(hosts)) {
        add_entries(r, l, l->host);
        any = true;
    }
    cJSON_ArrayForEach(h, hosts)
    {
        cleanup_free char *host = gateway_host_both(l->host, h->valuestring);
        if (!host)
            continue;
        any = true;
        add_entries(r, l, host);
    }
    return any;
}

static struct gateway *find_parent(const struct route *r, const cJSON *ref)
{
    if (strcmp(json_str_or(ref, "group", GATEWAY_GROUP), GATEWAY_GROUP) ||
        strcmp(json_str_or(ref, "kind", "Gateway"), "Gateway"))
        return NULL;
    for (size_t i = 0; i < r->t->gateway_count; i++) {
        struct gateway *g = &r->t->gateways[i];
        if (!strcmp(g->name, json_str_or(ref, "name", "")) &&
            !strcmp(g->ns, json_str_or(ref, "namespace", r->ns)))
            return g;
    }
    return NULL;
}

/* Returns why not; NULL: it is attached. */
static const char *attach(struct route *r, const struct gateway *g, const cJSON *ref,
                          char **message)
{
    const char *section = json_str(ref, "sectionName");
    int64_t port = json_int(ref, "port", 0);
    bool named = false, allowed = false, attached = false;
    if (r->bad_host) {
        *message = mem_printf("hostname \"%.260s\" is not a DNS name", r->bad_host);
        return "UnsupportedValue";
    }
    bool is_invalid = r->all && r->dropped == r->all;
    for (size_t i = 0; i < g->count; i++) {
        struct listener *l = &g->listeners[i];
        if ((section && strcmp(section, l->name)) || (port && port != l->port))
            continue;
        named = true;
        if (!(l->kinds & 1U << r->kind) || !namespace_allowed(r, l))
            continue;
        allowed = true;
        if (l->unaccepted || l->conflict || !attach_to(r, l))
            continue;
        attached = true;
        l->attached += !is_invalid;
        if (is_served_by_nginx(r) || l->terminates_tls)
            use_backends(r, l);
    }
    if (is_invalid) {
        *message = mem_strdup(error_message(r->dropped_why));
        return "UnsupportedValue";
    }
    if (attached)
        return NULL;
    *message = mem_printf("the Gateway \"%s/%s\" has no listener %s", g->ns, g->name,
                          !named     ? "of this name and port"
                          : !allowed ? "that allows this route"
                                     : "for these hostnames");
    return !named     ? "NoMatchingParent"
           : !allowed ? "NotAllowedByListeners"
                      : "NoMatchingListenerHostname";
}

/* --- statuses --- */

static cJSON *parent_status(struct route *r, const cJSON *ref, const struct gateway *g)
{
    cleanup_free char *message = NULL;
    const char *reason = attach(r, g, ref, &message);
    cJSON *s = cJSON_CreateObject(), *c = cJSON_CreateArray();
    json_map_set(s, "parentRef", json_dup(ref));
    json_map_set_str(s, "controllerName", r->t->in->controller_name);
    add_condition(c, r->object, "Accepted", !reason, reason ? reason : "Accepted",
                  reason ? message : "");
    route_report_unsupported(r->t->in, r->object, r->kind, r->rules, c);
    const struct http_rule *unresolved = NULL;
    for (size_t i = r->rules->count; i > 0; i--)
        if (r->rules->rules[i - 1].unresolved)
            unresolved = &r->rules->rules[i - 1];
    add_condition(c, r->object, "ResolvedRefs", !unresolved,
                  unresolved ? unresolved->unresolved : "ResolvedRefs",
                  unresolved ? error_message(unresolved->unresolved_why) : "");
    if (!reason && r->dropped) {
        cleanup_free char *text = mem_printf("Dropped Rule: %s", error_message(r->dropped_why));
        add_condition(c, r->object, "PartiallyInvalid", true, "UnsupportedValue", text);
    }
    json_map_set(s, "conditions", c);
    return s;
}

/* The parents that are others' stay as they are. */
static void route_status(struct route *r)
{
    cJSON *status = cJSON_CreateObject(), *parents = cJSON_AddArrayToObject(status, "parents");
    const cJSON *p;
    bool had = copy_foreign_statuses(r->t, json_path(r->object, "status.parents"), parents);
    cJSON_ArrayForEach(p, json_path(r->object, "spec.parentRefs"))
    {
        const struct gateway *g = find_parent(r, p);
        if (!g)
            continue;
        had = true;
        cJSON_AddItemToArray(parents, parent_status(r, p, g));
    }
    if (had)
        add_status(r->t->out, r->object, route_kinds[r->kind].resource, status);
    else
        cJSON_Delete(status);
}

void attach_routes(struct translation *t)
{
    cleanup_free const cJSON **all = by_age(&t->in->routes);
    t->routes = mem_alloc((t->in->routes.count + 1) * sizeof(*t->routes));
    for (size_t i = 0; i < t->in->routes.count; i++) {
        struct route r = {.t = t,
                          .object = all[i],
                          .kind = route_kind_named(json_str_or(all[i], "kind", "HTTPRoute")),
                          .ns = json_str_or(all[i], "metadata.namespace", ""),
                          .age = i,
                          .rules = &t->routes[t->route_count]};
        if (json_str(all[i], "metadata.deletionTimestamp") || !ingress_name_valid(r.ns) ||
            r.kind == ROUTE_KINDS)
            continue;
        t->route_count++;
        read_rules(&r);
        route_status(&r);
        error_free(r.dropped_why);
    }
}
