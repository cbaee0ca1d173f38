/* Translates Gateway API objects, in this order: GatewayClasses, Gateways and their listeners, the
 * routes that attach to them (gateway_routes.c), nginx' document, and last the Gateways' statuses,
 * which count those routes. Objects are taken oldest first, since the older one wins a conflict. */
#include "common/ingress/gateway.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/ingress/gateway_internal.h"
#include "common/ingress/ingress.h"

/* --- small things --- */

char *gateway_host_both(const char *a, const char *b)
{
    if (!*a || !strcmp(a, b))
        return mem_strdup(b);
    if (!*b)
        return mem_strdup(a);
    size_t n = strlen(a), m = strlen(b);
    bool wild_a = *a == '*', wild_b = *b == '*';
    /* What is under the one's suffix is the narrower one. */
    if (wild_a && m > n - 1 && !strcmp(b + m - (n - 1), a + 1))
        return mem_strdup(b);
    if (wild_b && n > m - 1 && !strcmp(a + n - (m - 1), b + 1))
        return mem_strdup(a);
    return NULL;
}

static int compare_ages(const void *a, const void *b)
{
    const cJSON *x = *(const cJSON *const *)a, *y = *(const cJSON *const *)b;
    int c = strcmp(json_str_or(x, "metadata.creationTimestamp", ""),
                   json_str_or(y, "metadata.creationTimestamp", ""));
    if (!c)
        c = strcmp(json_str_or(x, "metadata.namespace", ""),
                   json_str_or(y, "metadata.namespace", ""));
    return c ? c : strcmp(json_str_or(x, "metadata.name", ""), json_str_or(y, "metadata.name", ""));
}

const cJSON **by_age(const struct kube_object_list *list)
{
    const cJSON **all = mem_alloc((list->count + 1) * sizeof(*all));
    for (size_t i = 0; i < list->count; i++)
        all[i] = list->items[i]->json;
    array_sort(all, list->count, sizeof(*all), compare_ages);
    return all;
}

void add_condition(cJSON *conditions, const cJSON *object, const char *type, bool status,
                   const char *reason, const char *message)
{
    cJSON *c = cJSON_CreateObject();
    json_map_set_str(c, "type", type);
    json_map_set_str(c, "status", status ? "True" : "False");
    json_map_set_str(c, "reason", reason);
    json_map_set_str(c, "message", message ? message : "");
    json_set_int(c, "observedGeneration", json_int(object, "metadata.generation", 0));
    cJSON_AddItemToArray(conditions, c);
}

void add_status(struct gateway_outcome *o, const cJSON *object, const char *resource, cJSON *status)
{
    ARRAY_GROW(o->statuses, o->status_count);
    o->statuses[o->status_count++] = (struct gateway_status){object, resource, status};
}

bool copy_foreign_statuses(const struct translation *t, const cJSON *from, cJSON *to)
{
    bool had_ours = false;
    const cJSON *status;
    cJSON_ArrayForEach(status, from)
    {
        if (!strcmp(json_str_or(status, "controllerName", ""), t->in->controller_name))
            had_ours = true;
        else
            cJSON_AddItemToArray(to, json_dup(status));
    }
    return had_ours;
}

static bool grant_has(const cJSON *list, const char *group, const char *kind, const char *field,
                      const char *value)
{
    const cJSON *e;
    cJSON_ArrayForEach(e, list)
    {
        const char *has = json_str_or(e, field, "");
        if (!strcmp(json_str_or(e, "group", ""), group) &&
            !strcmp(json_str_or(e, "kind", ""), kind) &&
            (!strcmp(has, value) || (!*has && !strcmp(field, "name"))))
            return true;
    }
    return false;
}

bool reference_granted(const struct gateway_input *in, const char *from_kind, const char *from_ns,
                       const char *to_kind, const char *to_ns, const char *to_name)
{
    if (!strcmp(from_ns, to_ns))
        return true;
    for (size_t i = 0; i < in->grants.count; i++) {
        const cJSON *g = in->grants.items[i]->json;
        if (!strcmp(json_str_or(g, "metadata.namespace", ""), to_ns) &&
            grant_has(json_path(g, "spec.from"), GATEWAY_GROUP, from_kind, "namespace", from_ns) &&
            grant_has(json_path(g, "spec.to"), "", to_kind, "name", to_name))
            return true;
    }
    return false;
}

/* --- classes --- */

static bool class_accepted(const cJSON *class)
{
    return !json_path(class, "spec.parametersRef");
}

static void read_classes(struct translation *t)
{
    for (size_t i = 0; i < t->in->classes.count; i++) {
        const cJSON *class = t->in->classes.items[i]->json;
        if (strcmp(json_str_or(class, "spec.controllerName", ""), t->in->controller_name))
            continue;
        cJSON *status = cJSON_CreateObject(),
              *conditions = cJSON_AddArrayToObject(status, "conditions");
        if (class_accepted(class))
            add_condition(conditions, class, "Accepted", true, "Accepted",
                          "Gateways of this class are served");
        else
            add_condition(conditions, class, "Accepted", false, "InvalidParameters",
                          "parametersRef is not supported");
        if (t->in->features)
            json_map_set(status, "supportedFeatures", json_dup(t->in->features));
        add_status(t->out, class, "gatewayclasses", status);
    }
}

static bool class_ours(const struct translation *t, const char *name)
{
    for (size_t i = 0; i < t->in->classes.count; i++) {
        const cJSON *class = t->in->classes.items[i]->json;
        if (!strcmp(json_str_or(class, "metadata.name", ""), name))
            return !strcmp(json_str_or(class, "spec.controllerName", ""), t->in->controller_name) &&
                   class_accepted(class);
    }
    return false;
}

/* --- Gateways --- */

/* An address can be chosen only where the Gateway has a Service of its own to ask for it. */
static void read_addresses(const struct translation *t, struct gateway *g)
{
    const cJSON *address;
    cJSON_ArrayForEach(address, json_path(g->object, "spec.addresses"))
    {
        const char *value = json_str_or(address, "value", "");
        if (strcmp(json_str_or(address, "type", "IPAddress"), "IPAddress") != 0 ||
            (*value && !t->in->own)) {
            g->address_unsupported = true;
        } else if (*value) {
            g->asked_address = value;
            g->asked_count++;
        }
    }
}

static void read_gateways(struct translation *t)
{
    cleanup_free const cJSON **all = by_age(&t->in->gateways);
    t->gateways = mem_alloc((t->in->gateways.count + 1) * sizeof(*t->gateways));
    for (size_t i = 0; i < t->in->gateways.count; i++) {
        if (!class_ours(t, json_str_or(all[i], "spec.gatewayClassName", "")) ||
            json_str(all[i], "metadata.deletionTimestamp"))
            continue;
        struct gateway *g = &t->gateways[t->gateway_count++];
        const cJSON *l, *listeners = json_path(all[i], "spec.listeners");
        *g = (struct gateway){.object = all[i],
                              .ns = json_str_or(all[i], "metadata.namespace", ""),
                              .name = json_str_or(all[i], "metadata.name", "")};
        g->listeners =
            mem_alloc(((size_t)cJSON_GetArraySize(listeners) + 1) * sizeof(*g->listeners));
        cJSON_ArrayForEach(l, listeners)
        {
            g->listeners[g->count] = (struct listener){.of = g, .json = l};
            listener_read(t, &g->listeners[g->count++]);
        }
        g->refused = json_path(all[i], "spec.infrastructure.parametersRef") != NULL;
        read_addresses(t, g);
        gateway_read_backend_certificate(t, g);
        listeners_find_conflicts(t, g);
    }
}

/* --- statuses of Gateways --- */

/* The addresses at which a Gateway is reached; NULL: none are ever known. */
static const cJSON *addresses_of(const struct translation *t, const struct gateway *g)
{
    cleanup_free char *key = mem_printf("%s/%s", g->ns, g->name);
    const cJSON *own = json_get(t->in->own, key);
    bool uses_shared = json_bool(own, "stuck", false);
    for (size_t i = 0; i < g->count; i++)
        uses_shared = uses_shared && listener_is_shared(&g->listeners[i]);
    return t->in->own && !uses_shared ? json_get(own, "addresses") : t->in->addresses;
}

static bool has_asked_address(const struct gateway *g, const cJSON *addresses)
{
    const cJSON *address;
    cJSON_ArrayForEach(address, addresses)
    {
        if (g->asked_count == 1 && !strcmp(json_str_or(address, "value", ""), g->asked_address))
            return true;
    }
    return !g->asked_count;
}

static void gateway_status(struct translation *t, const struct gateway *g)
{
    cJSON *status = cJSON_CreateObject(), *conditions = cJSON_CreateArray(),
          *listeners = cJSON_CreateArray();
    size_t serving = 0;
    for (size_t i = 0; i < g->count; i++) {
        serving += listener_serves(&g->listeners[i]);
        cJSON_AddItemToArray(listeners, listener_status(g, &g->listeners[i]));
    }
    const cJSON *addresses = addresses_of(t, g);
    bool addressed = t->in->own ? cJSON_GetArraySize(addresses) > 0
                                : !addresses || cJSON_GetArraySize(addresses) > 0,
         usable = !g->address_unsupported && has_asked_address(g, addresses);
    if (g->address_unsupported)
        add_condition(conditions, g->object, "Accepted", false, "UnsupportedAddress",
                      t->in->own ? "only addresses of the type IPAddress are supported"
                                 : "all Gateways share one address, which cannot be chosen");
    else if (g->refused)
        add_condition(conditions, g->object, "Accepted", false, "InvalidParameters",
                      "infrastructure.parametersRef is not supported");
    else
        add_condition(conditions, g->object, "Accepted", serving > 0,
                      serving == g->count ? "Accepted" : "ListenersNotValid",
                      serving == g->count ? "" : "some listeners are not valid");
    if (g->address_unsupported || !serving || t->in->closed)
        add_condition(conditions, g->object, "Programmed", false, "Invalid", t->in->closed);
    else if (!usable)
        add_condition(conditions, g->object, "Programmed", false, "AddressNotUsable",
                      "one free address of the load balancers' range can be chosen");
    else
        add_condition(conditions, g->object, "Programmed", addressed,
                      addressed ? "Programmed" : "AddressNotAssigned",
                      addressed ? ""
                                : "its Service in the controller's namespace has no address yet; "
                                  "see that Service's events");
    gateway_add_tls_conditions(g, conditions);
    gateway_report_unsupported(g, conditions);
    json_map_set(status, "addresses",
                 addresses && usable ? json_dup(addresses) : cJSON_CreateArray());
    json_map_set(status, "conditions", conditions);
    json_map_set(status, "listeners", listeners);
    add_status(t->out, g->object, "gateways", status);
}

/* What it needs of an address of its own. */
static void want_ports(struct translation *t, const struct gateway *g)
{
    cleanup_free char *key = mem_printf("%s/%s", g->ns, g->name);
    cJSON *wanted = cJSON_CreateObject();
    for (const struct listener *l = g->listeners; l < g->listeners + g->count; l++) {
        bool known = l->unaccepted || l->conflict;
        for (const struct listener *m = g->listeners; m < l; m++)
            known |= listeners_share_port(l, m) && !m->unaccepted && !m->conflict;
        const char *field = gateway_ports_field(l->protocol == PROTOCOL_UDP);
        if (!known)
            cJSON_AddItemToArray(json_ensure_array(wanted, field), cJSON_CreateNumber(l->port));
    }
    if (!wanted->child || g->refused) {
        cJSON_Delete(wanted);
        return;
    }
    json_map_set_str(wanted, "uid", json_str(g->object, "metadata.uid"));
    json_map_set_str(wanted, "class", json_str(g->object, "spec.gatewayClassName"));
    if (g->asked_count == 1)
        json_map_set_str(wanted, "address", g->asked_address);
    static const char *const taken_over[] = {"labels", "annotations"};
    for (size_t i = 0; i < ARRAY_LEN(taken_over); i++) {
        const cJSON *of = json_get(json_path(g->object, "spec.infrastructure"), taken_over[i]);
        if (of)
            json_map_set(wanted, taken_over[i], json_dup(of));
    }
    json_map_set(t->out->wanted, key, wanted);
}

/* --- the document --- */

static int rank(const cJSON *match)
{
    const char *type = json_str_or(match, "type", "");
    return !strcmp(type, "exact") ? 0 : !strcmp(type, "regex") ? 1 : 2;
}

/* The specification's order of what matches a request: by host (the reader of the document goes
 * from the most specific one on), the path, the method, the headers, the parameters; then the
 * older route, and its first rule. */
static int compare_entries(const void *a, const void *b)
{
    const struct route_entry *x = a, *y = b;
    const cJSON *m = x->match, *n = y->match;
    int64_t c = (int64_t)x->listener->https - (int64_t)y->listener->https;
    c = c ? c : strcmp(x->listener->host, y->listener->host);
    c = c ? c : strcmp(x->host, y->host);
    c = c ? c : rank(m) - rank(n);
    c = c ? c : json_int(n, "length", 0) - json_int(m, "length", 0);
    c = c ? c : (json_str(n, "method") != NULL) - (json_str(m, "method") != NULL);
    c = c ? c
          : cJSON_GetArraySize(json_get(n, "headers")) - cJSON_GetArraySize(json_get(m, "headers"));
    c = c ? c : cJSON_GetArraySize(json_get(n, "query")) - cJSON_GetArraySize(json_get(m, "query"));
    c = c ? c : (x->age < y->age ? -1 : x->age > y->age);
    c = c ? c : (x->order < y->order ? -1 : x->order > y->order);
    return c < 0 ? -1 : c > 0;
}

static cJSON *member(cJSON *o, const char *name, cJSON *(*create)(void))
{
    cJSON *m = json_get(o, name);
    if (!m) {
        m = create();
        cJSON_AddItemToObject(o, name, m);
    }
    return m;
}

static cJSON *shared_scheme(struct translation *t, const struct listener *l)
{
    return member(member(t->out->document, "shared", cJSON_CreateObject),
                  l->https ? "https" : "http", cJSON_CreateObject);
}

/* At the shared address a host is that namespace's whose route had it first: nobody else's can take
 * it over. */
static void find_owners(struct translation *t)
{
    cleanup_json cJSON *ages = cJSON_CreateObject();
    for (size_t i = 0; i < t->entry_count; i++) {
        const struct route_entry *e = &t->entries[i];
        if (!listener_serves_http(e->listener) || !listener_is_shared(e->listener))
            continue;
        cleanup_free char *id = mem_printf("%d %s", e->listener->https, e->host);
        cJSON *owners = member(shared_scheme(t, e->listener), "owners", cJSON_CreateObject);
        if (!json_get(owners, e->host) || json_number_int(json_get(ages, id)) > (int64_t)e->age) {
            json_map_set_str(owners, e->host, e->listener->of->ns);
            json_map_set(ages, id, cJSON_CreateNumber((double)e->age));
        }
    }
}

/* The lists of matches for a listener's host: at its Gateway's own port, and at the shared address.
 * NULL: there are none. */
static cJSON *own_hosts(struct translation *t, const struct listener *l)
{
    char port[12];
    if (!l->own_port)
        return NULL;
    snprintf(port, sizeof port, "%d", l->own_port);
    cJSON *own =
        member(member(t->out->document, "ports", cJSON_CreateObject), port, cJSON_CreateObject);
    json_set_int(own, "port", l->port);
    json_set_bool(own, "https", l->https);
    if (json_path(l->of->object, "spec.tls.frontend"))
        listener_describe_tls(t, l, own);
    return member(member(own, "listeners", cJSON_CreateObject), l->host, cJSON_CreateObject);
}

static cJSON *shared_hosts(struct translation *t, const struct listener *l)
{
    if (!listener_is_shared(l))
        return NULL;
    cJSON *spaces = member(shared_scheme(t, l), "spaces", cJSON_CreateObject);
    return member(member(spaces, l->of->ns, cJSON_CreateObject), l->host, cJSON_CreateObject);
}

static void add_certificate(struct translation *t, const struct listener *l, int port)
{
    cJSON *c = cJSON_CreateObject();
    json_map_set_str(c, "host", l->host);
    json_map_set_str(c, "secret", l->secret);
    if (port)
        json_set_int(c, "port", port);
    cJSON_AddItemToArray(t->out->certificates, c);
}

static void fill_document(struct translation *t)
{
    for (size_t i = 0; i < t->gateway_count; i++)
        for (size_t j = 0; j < t->gateways[i].count; j++) {
            const struct listener *l = &t->gateways[i].listeners[j];
            if (!listener_serves_http(l))
                continue;
            if (own_hosts(t, l) && l->https)
                add_certificate(t, l, l->own_port);
            if (shared_hosts(t, l) && l->https)
                add_certificate(t, l, 0);
        }
    find_owners(t);
    array_sort(t->entries, t->entry_count, sizeof(*t->entries), compare_entries);
    for (size_t i = 0; i < t->entry_count; i++) {
        const struct route_entry *e = &t->entries[i];
        if (!listener_serves_http(e->listener))
            continue;
        cJSON *places[] = {own_hosts(t, e->listener), shared_hosts(t, e->listener)};
        for (size_t p = 0; p < ARRAY_LEN(places); p++) {
            if (!places[p])
                continue;
            cJSON *match = json_dup(e->match);
            json_set_int(match, "rule", e->rule);
            listener_describe_tls(t, e->listener, match);
            cJSON_AddItemToArray(member(places[p], e->host, cJSON_CreateArray), match);
        }
        if (listener_is_shared(e->listener) && *e->host && *e->host != '*')
            json_map_set(member(shared_scheme(t, e->listener), "exact", cJSON_CreateObject),
                         e->host, cJSON_CreateTrue());
    }
}

static void translation_clear(struct translation *t)
{
    for (size_t i = 0; i < t->gateway_count; i++) {
        for (size_t j = 0; j < t->gateways[i].count; j++) {
            free(t->gateways[i].listeners[j].secret);
            free(t->gateways[i].listeners[j].message);
            cJSON_Delete(t->gateways[i].listeners[j].clients);
        }
        free(t->gateways[i].identity);
        free(t->gateways[i].identity_problem);
        free(t->gateways[i].listeners);
    }
    for (size_t i = 0; i < t->entry_count; i++)
        free(t->entries[i].host);
    for (size_t i = 0; i < t->route_count; i++) {
        for (size_t j = 0; j < t->routes[i].count; j++)
            http_rule_clear(&t->routes[i].rules[j]);
        free(t->routes[i].rules);
    }
    free(t->gateways);
    free(t->entries);
    free(t->routes);
}

void gateway_translate(const struct gateway_input *in, struct gateway_outcome *out)
{
    __attribute__((cleanup(translation_clear))) struct translation t = {.in = in, .out = out};
    *out = (struct gateway_outcome){.document = cJSON_CreateObject(),
                                    .origins = cJSON_CreateArray(),
                                    .backends = cJSON_CreateObject(),
                                    .streams = cJSON_CreateObject(),
                                    .stream_backends = cJSON_CreateObject(),
                                    .backend_tls = cJSON_CreateObject(),
                                    .identities = cJSON_CreateObject(),
                                    .wanted = cJSON_CreateObject(),
                                    .certificates = cJSON_CreateArray()};
    cJSON_AddArrayToObject(out->document, "rules");
    read_classes(&t);
    read_gateways(&t);
    attach_routes(&t);
    backend_tls_apply(&t);
    fill_streams(&t);
    fill_document(&t);
    for (size_t i = 0; i < t.gateway_count; i++) {
        gateway_status(&t, &t.gateways[i]);
        want_ports(&t, &t.gateways[i]);
    }
}

void gateway_outcome_clear(struct gateway_outcome *o)
{
    cJSON_Delete(o->document);
    cJSON_Delete(o->origins);
    cJSON_Delete(o->backends);
    cJSON_Delete(o->certificates);
    cJSON_Delete(o->streams);
    cJSON_Delete(o->stream_backends);
    cJSON_Delete(o->backend_tls);
    cJSON_Delete(o->wanted);
    cJSON_Delete(o->identities);
    for (size_t i = 0; i < o->status_count; i++)
        cJSON_Delete(o->statuses[i].status);
    free(o->statuses);
    *o = (struct gateway_outcome){0};
}
