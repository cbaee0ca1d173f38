/* From the state of Services to elements of the table's maps, and the difference to what is there.
 * Each Service is rendered as a sorted list of texts and compared with its last list, never with
 * the kernel: after a failed transaction the whole table must be written. Numbered endpoints are
 * compared as arrays, and only those that differ become text. Rendering waits until a transaction
 * is taken, because a transaction cannot delete an element that it adds. */
#include "kube-proxy/services/rules.h"
#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/param.h>
#include "common/base/fnv.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/strmap.h"
#include "kube-proxy/kernel/element_list.h"
#include "kube-proxy/services/rules_table.h"
#include "kube-proxy/services/service_size.h"

/* What a Service has besides elements of maps; their texts are told apart from those by the same
 * first character. */
enum {
    OWN_CHAIN = RULES_MAP_COUNT, /* "name\nrules" */
    OWN_CLIENTS,                 /* "name" of a set of clients */
    SHARED_CHAIN,                /* "name" of a chain that any Service may use */
};

/* A Service as it is in the table. */
struct applied {
    struct proxy_service *service;  /* each group's endpoints in the order of their numbers */
    struct proxy_service *rendered; /* what the elements are made of; may be the same */
    size_t size;                    /* as it counts for its namespace */
    char *left_out;                 /* why nothing of it is in the table, or NULL */
    struct element_list
        elements;  /* sorted: one character for the map, then "key" or "key : value" */
    struct strmap targets; /* one character for the map, then a frontend's key -> its group */
};

/* Elements of one map as commands; after this many bytes another one begins, lest a whole table be
 * one long command (nft_run_parts). */
enum { COMMAND_MAX = 256 << 10 };

struct commands {
    struct buf text;
    size_t began; /* the last one */
};

struct rules {
    struct rules_options options; /* its strings are owned */
    struct strmap services;       /* name -> struct applied */
    struct strmap dirty;          /* names of the Services that must be rendered */
    struct strmap unconfirmed;    /* names of those with changes that the kernel may refuse */
    struct strmap problems;       /* name -> struct rules_problem */
    struct strmap namespace_sizes;
    struct claims claims;
    struct strmap counted;        /* as text of the element -> how many Services have it */
    struct strmap chains;         /* chains that any Service may use, made since the last whole
                                   table -> self */
    struct strmap chain_users;    /* of those chains -> how many Services use it */
    struct strmap own;            /* names of chains and sets that one Service has -> self */
    bool garbage;                 /* some of those may be left in the kernel without a Service */
    bool has_removal;             /* see rules_take_removal() */
    struct buf declared, filled;  /* new chains and sets, and then rules */
    struct commands removed[RULES_MAP_COUNT], added[RULES_MAP_COUNT];
    struct strmap udp; /* frontend_key() -> struct rules_udp, of the frontends that changed */
};

bool rules_configure(struct rules *r, const struct rules_options *o)
{
    if (rules_options_equal(&r->options, o))
        return false;
    struct rules_options now = rules_options_copy(o);
    rules_options_clear(&r->options);
    r->options = now;
    return true;
}

struct rules *rules_new(const struct rules_options *o)
{
    struct rules *r = mem_alloc(sizeof *r);
    r->options = rules_options_copy(o);
    r->garbage = true;
    return r;
}

static void applied_free(void *p)
{
    struct applied *a = p;
    if (a->rendered != a->service)
        proxy_service_free(a->rendered);
    proxy_service_free(a->service);
    free(a->left_out);
    element_list_clear(&a->elements);
    strmap_clear(&a->targets, NULL);
    free(a);
}

static void drop_changes(struct rules *r)
{
    buf_free(&r->declared);
    buf_free(&r->filled);
    for (int i = 0; i < RULES_MAP_COUNT; i++) {
        buf_free(&r->removed[i].text);
        buf_free(&r->added[i].text);
    }
}

void rules_free(struct rules *r)
{
    if (!r)
        return;
    strmap_clear(&r->services, applied_free);
    strmap_clear(&r->dirty, NULL);
    strmap_clear(&r->unconfirmed, NULL);
    strmap_clear(&r->problems, free);
    strmap_clear(&r->namespace_sizes, NULL);
    claims_clear(&r->claims);
    strmap_clear(&r->counted, NULL);
    strmap_clear(&r->chains, NULL);
    strmap_clear(&r->chain_users, NULL);
    strmap_clear(&r->own, NULL);
    drop_changes(r);
    strmap_clear(&r->udp, free);
    rules_options_clear(&r->options);
    free(r);
}

/* --- chains that Services need; their names are the callers' to free --- */

/* Names are derived from what they are for, so that a restarted kube-proxy gives the same ones and
 * affinity survives. */
static char *hashed_name(const char *kind, const char *what)
{
    uint64_t hash = fnv64(FNV64_START, what, strlen(what));
    return mem_printf("%s-%016llx", kind, (unsigned long long)hash);
}

/* Does the chain, or the one that it leads to, belong to one Service? Then it goes with it; others
 * stay as long as any Service uses them. */
static bool is_own(const char *chain)
{
    return strstr(chain, "service-") != NULL;
}

/* Notes the use of a shared chain. False if the caller has to give its rules to need_chain(). */
static bool reuse_chain(const struct rules *r, const char *chain, struct element_list *l)
{
    if (is_own(chain))
        return false;
    element_list_add(l, "%c%s", 'a' + SHARED_CHAIN, chain);
    return strmap_has(&r->chains, chain);
}

static void need_chain(struct rules *r, struct element_list *l, const char *name, const char *rules)
{
    if (is_own(name)) {
        cleanup_free char *text = mem_printf("%c%s\n%s", 'a' + OWN_CHAIN, name, rules);
        element_list_append(l, text);
    } else {
        strmap_put(&r->chains, name, r);
        rules_print_chain(&r->declared, &r->filled, &r->options, name, rules);
    }
}

static void print_affinity(const struct rules *r, const struct proxy_group *g, struct buf *rules,
                           struct element_list *l)
{
    struct element_list clients = {0};
    /* The port's groups share what is remembered: it is of clients and endpoints. */
    size_t service = strcspn(g->name, ":");
    int port = (int)(service + strcspn(g->name + service, "/"));
    for (size_t i = 0; i < g->count; i++) {
        char ip[ADDRESS_TEXT_MAX];
        cleanup_free char *whose =
            mem_printf("%.*s %s:%d", port, g->name, address_text(&g->endpoints[i].ip, ip),
                       g->endpoints[i].port);
        cleanup_free char *set = hashed_name("clients", whose);
        element_list_append(&clients, set);
        element_list_add(l, "%c%s", 'a' + OWN_CLIENTS, set);
    }
    rules_print_affinity(rules, &r->options, g, clients.items);
    element_list_clear(&clients);
}

static char *own_endpoints_chain(struct rules *r, const struct proxy_group *g, struct element_list *l)
{
    char *name = hashed_name("service", g->name);
    cleanup_buf struct buf rules = {0};
    if (g->affinity_seconds > 0)
        print_affinity(r, g, &rules, l);
    else
        rules_print_spread(&rules, &r->options, g);
    need_chain(r, l, name, buf_str(&rules));
    return name;
}

/* Leads to one of the endpoints that `targets` has for the frontend. */
static char *pick_chain(struct rules *r, enum rules_map targets, size_t count, uint16_t port,
                        struct element_list *l)
{
    static const char *const kinds[RULES_MAP_COUNT] = {
        [RULES_TARGETS] = "pick",
        [RULES_NODE_TARGETS] = "node-pick",
        [RULES_LOCAL_TARGETS] = "local-pick",
        [RULES_LOCAL_NODE_TARGETS] = "local-node-pick",
    };
    char *name = mem_printf("%s-%zu-%u", kinds[targets], count, port);
    if (reuse_chain(r, name, l))
        return name;
    cleanup_buf struct buf rules = {0};
    rules_print_pick(&rules, &r->options, targets, count, port);
    need_chain(r, l, name, buf_str(&rules));
    return name;
}

static char *firewall_chain(struct rules *r, const struct proxy_service *s, struct element_list *l)
{
    char *name = hashed_name("service-sources", s->name);
    cleanup_buf struct buf rules = {0};
    rules_print_firewall(&rules, &r->options, &s->sources);
    need_chain(r, l, name, buf_str(&rules));
    return name;
}

static char *masquerade_chain(struct rules *r, const char *chain, struct element_list *l)
{
    char *name = mem_printf("masquerade/%s", chain);
    if (reuse_chain(r, name, l))
        return name;
    cleanup_buf struct buf rules = {0};
    rules_print_masquerade(&rules, &r->options, chain);
    need_chain(r, l, name, buf_str(&rules));
    return name;
}

/* outside: NULL where clients from outside have no endpoint. */
static char *by_source_chain(struct rules *r, const char *inside, const char *outside,
                             struct element_list *l)
{
    cleanup_free char *masquerade = masquerade_chain(r, inside, l);
    char *name = mem_printf("by-source/%s/%s", inside, outside ? outside : "none");
    if (reuse_chain(r, name, l))
        return name;
    cleanup_buf struct buf rules = {0};
    rules_print_by_source(&rules, &r->options, inside, masquerade, outside);
    need_chain(r, l, name, buf_str(&rules));
    return name;
}

/* --- from a Service to map elements --- */

/* For the endpoints that can be their own clients here. from_any_node: pods of other nodes also
 * arrive without being masqueraded. */
static void hairpin_elements(const struct proxy_group *g, bool from_any_node, struct element_list *l)
{
    for (size_t i = 0; i < g->count; i++) {
        char ip[ADDRESS_TEXT_MAX];
        if (!g->endpoints[i].local && g->endpoints[i].has_node && !from_any_node)
            continue;
        address_text(&g->endpoints[i].ip, ip);
        element_list_add(l, "%c%s . %s", 'a' + RULES_HAIRPIN, ip, ip);
    }
}

/* What the frontends of a group share, so that it is rendered once. */
struct group_parts {
    uint16_t port;       /* of service_numbered_port() */
    char *chain;         /* its own, if it has no such port */
    bool has_hairpin[2]; /* by from_any_node */
};

struct rendering {
    struct rules *rules;
    struct applied *applied;
    struct element_list *elements;
    struct group_parts *groups;
    char *firewall; /* the chain */
};

/* Returns the chain that leads from the frontend to one of the group's endpoints. */
static char *group_elements(struct rendering *c, size_t group, enum rules_map targets,
                            const char *key, bool from_any_node)
{
    enum { FEW_GROUPS = 8 };
    const struct proxy_service *s = c->applied->service;
    const struct proxy_group *g = &s->groups[group];
    struct group_parts *parts = &c->groups[group];
    if (!parts->has_hairpin[from_any_node])
        hairpin_elements(g, from_any_node, c->elements);
    parts->has_hairpin[from_any_node] = true;
    if (!parts->port && !parts->chain)
        parts->chain = own_endpoints_chain(c->rules, g, c->elements);
    if (!parts->port)
        return mem_strdup(parts->chain);
    cleanup_free char *name = mem_printf("%c%s", 'a' + (int)targets, key);
    strmap_put(&c->applied->targets, name, g);
    if (s->group_count <= FEW_GROUPS)
        return pick_chain(c->rules, targets, g->count, parts->port, c->elements);
    element_list_add(c->elements, "%c%s : %u", 'a' + (int)rules_ports_of(targets), key, parts->port);
    return pick_chain(c->rules, targets, g->count, 0, c->elements);
}

static void frontend_elements(struct rendering *c, const struct proxy_frontend *f)
{
    struct rules *r = c->rules;
    struct element_list *l = c->elements;
    const struct proxy_service *s = c->applied->service;
    size_t group = f->has_inside ? f->inside_group : f->group;
    const struct proxy_group *outside = &s->groups[f->group], *g = &s->groups[group];
    bool by_port = !f->ip.family;
    char key[FRONTEND_KEY_MAX];
    frontend_key(key, g->protocol, &f->ip, f->port);
    bool refuses_everybody = r->options.mode == PROXY_MODE_IPTABLES && g->count == 0;
    if (f->firewalled && !refuses_everybody && !ranges_all(&s->sources, r->options.family)) {
        if (!c->firewall)
            c->firewall = firewall_chain(r, s, l);
        element_list_add(l, "%c%s : goto %s", 'a' + RULES_FIREWALL, key, c->firewall);
    }
    if (outside->count == 0)
        element_list_add(l, "%c%s : %s",
                         'a' + (by_port ? RULES_NO_ENDPOINT_NODE_PORTS : RULES_NO_ENDPOINTS), key,
                         outside->elsewhere ? "drop" : "goto reject-service");
    if (g->count == 0)
        return;
    enum rules_map targets = by_port ? RULES_NODE_TARGETS : RULES_TARGETS;
    cleanup_free char *to_endpoints = group_elements(c, group, targets, key, f->has_inside),
                      *whole = NULL;
    if (f->has_inside) {
        enum rules_map local = by_port ? RULES_LOCAL_NODE_TARGETS : RULES_LOCAL_TARGETS;
        cleanup_free char *to_local =
            outside->count > 0 ? group_elements(c, f->group, local, key, false) : NULL;
        whole = by_source_chain(r, to_endpoints, to_local, l);
    } else if (f->masquerade) {
        whole = masquerade_chain(r, to_endpoints, l);
    }
    element_list_add(l, "%c%s : goto %s", 'a' + (by_port ? RULES_NODE_PORTS : RULES_SERVICE_IPS),
                     key, whole ? whole : to_endpoints);
}

static void render(struct rules *r, struct applied *a, struct element_list *l)
{
    const struct proxy_service *s = a->service;
    if (!s || a->left_out)
        return;
    struct rendering c = {r, a, l, mem_alloc((s->group_count + 1) * sizeof *c.groups), NULL};
    for (size_t i = 0; i < s->group_count; i++)
        c.groups[i].port = service_numbered_port(s, &s->groups[i]);
    char ip[ADDRESS_TEXT_MAX];
    element_list_add(l, "%c%s", 'a' + RULES_CLUSTER_IPS, address_text(&s->cluster_ip, ip));
    for (size_t i = 0; i < s->frontend_count; i++)
        if (claims_serve(&r->claims, s, &s->frontends[i]))
            frontend_elements(&c, &s->frontends[i]);
    element_list_sort(l);
    for (size_t i = 0; i < s->group_count; i++)
        free(c.groups[i].chain);
    free(c.groups);
    free(c.firewall);
}

/* --- endpoints keep their numbers --- */

/* Orders the new endpoints so that those which stay keep their place, new ones fill the gaps, and
 * the rest of the gaps is filled from the end: one change touches one or two elements, not all. */
static void keep_places(const struct proxy_group *old, struct proxy_group *g)
{
    struct proxy_endpoint *placed = mem_alloc((g->count + 1) * sizeof *placed);
    bool *taken = mem_alloc(g->count + 1), *filled = mem_alloc(g->count + 1);
    struct proxy_group_index index = proxy_group_index_new(old->count);
    for (size_t j = 0; j < old->count && j < g->count; j++)
        *proxy_group_index_slot(&index, old, &old->endpoints[j]) = (uint32_t)j + 1;
    for (size_t i = 0; i < g->count; i++) {
        uint32_t place = *proxy_group_index_slot(&index, old, &g->endpoints[i]);
        if (place && !filled[place - 1]) {
            placed[place - 1] = g->endpoints[i];
            filled[place - 1] = taken[i] = true;
        }
    }
    free(index.slots);
    size_t next = 0;
    for (size_t i = 0; i < g->count; i++) {
        if (taken[i])
            continue;
        while (filled[next])
            next++;
        placed[next] = g->endpoints[i];
        filled[next] = true;
    }
    free(g->endpoints);
    free(taken);
    free(filled);
    g->endpoints = placed;
}

/* Of the endpoints that remember a client, Kubernetes takes the first in this order. */
static int compare_as_text(const void *a, const void *b)
{
    char x[RULES_ENDPOINT_TEXT_MAX], y[RULES_ENDPOINT_TEXT_MAX];
    return strcmp(rules_endpoint_text(a, x), rules_endpoint_text(b, y));
}

static bool have_same_endpoints(const struct proxy_group *a, const struct proxy_group *b)
{
    for (size_t i = 0; a->count == b->count && i < a->count; i++)
        if (!proxy_endpoint_equal(&a->endpoints[i], &b->endpoints[i]))
            return false;
    return a->count == b->count;
}

/* Returns whether the endpoints of a UDP port have changed. */
static bool order_endpoints(const struct proxy_service *old, struct proxy_service *s)
{
    cleanup_strmap struct strmap old_groups = {0};
    for (size_t i = 0; old && i < old->group_count; i++)
        strmap_put(&old_groups, old->groups[i].name, &old->groups[i]);
    bool udp_changed = false;
    for (size_t i = 0; i < s->group_count; i++) {
        struct proxy_group *g = &s->groups[i];
        const struct proxy_group *before = strmap_get(&old_groups, g->name);
        if (g->affinity_seconds > 0)
            array_sort(g->endpoints, g->count, sizeof *g->endpoints, compare_as_text);
        else if (before)
            keep_places(before, g);
        udp_changed |= before && g->protocol == IPPROTO_UDP && !have_same_endpoints(before, g);
    }
    return udp_changed;
}

/* --- changes --- */

static void queue_element_command(const struct rules *r, struct commands *c, const char *verb,
                                  int map, const char *element_text)
{
    const char *end = *verb == 'd' ? strstr(element_text, " : ") : NULL;
    if (c->text.len == 0 || c->text.len > c->began + COMMAND_MAX) {
        if (c->text.len > 0)
            buf_adds(&c->text, " }\n");
        c->began = c->text.len;
        buf_printf(&c->text, "%s element %s " RULES_TABLE " %s { ", verb, rules_family(&r->options),
                   rules_map_names[map]);
    } else {
        buf_adds(&c->text, ", ");
    }
    buf_add(&c->text, element_text, end ? (size_t)(end - element_text) : strlen(element_text));
}

static void print_changes(struct commands *c, struct buf *out)
{
    if (c->text.len > 0) {
        buf_add(out, c->text.data, c->text.len);
        buf_adds(out, " }\n");
    }
    buf_free(&c->text);
}

/* Can several Services have one of its elements? A cluster IP may come to a new Service before the
 * old one's deletion is applied. */
static bool is_counted(int map)
{
    return map == RULES_HAIRPIN || map == RULES_CLUSTER_IPS;
}

/* Is this the first Service with the element, or the last one? */
static bool count_element(struct rules *r, const char *text, int by)
{
    int64_t count = strmap_count(&r->counted, text, by);
    return by > 0 ? count == 1 : count == 0;
}

static void remove_element(struct rules *r, const char *text)
{
    int map = text[0] - 'a';
    if (map == OWN_CHAIN || map == OWN_CLIENTS) {
        cleanup_free char *name = mem_strndup(text + 1, strcspn(text + 1, "\n"));
        strmap_remove(&r->own, name);
        if (map == OWN_CLIENTS) /* the endpoint may return before the set is deleted */
            buf_printf(&r->filled, "flush set %s " RULES_TABLE " %s\n", rules_family(&r->options), name);
        r->garbage = true;
    } else if (map == SHARED_CHAIN) {
        r->garbage |= strmap_count(&r->chain_users, text + 1, -1) == 0;
    } else if (!is_counted(map) || count_element(r, text, -1)) {
        queue_element_command(r, &r->removed[map], "delete", map, text + 1);
    }
}

static void make_own(struct rules *r, const char *text)
{
    cleanup_free char *name = mem_strndup(text + 1, strcspn(text + 1, "\n"));
    strmap_put(&r->own, name, r);
    if (text[0] - 'a' == OWN_CLIENTS)
        rules_print_clients(&r->declared, &r->options, name);
    else
        rules_print_chain(&r->declared, &r->filled, &r->options, name, text + 1 + strlen(name) + 1);
}

static void add_element(struct rules *r, const char *text)
{
    int map = text[0] - 'a';
    if (map == OWN_CHAIN || map == OWN_CLIENTS)
        make_own(r, text);
    else if (map == SHARED_CHAIN)
        strmap_count(&r->chain_users, text + 1, 1);
    else if (!is_counted(map) || count_element(r, text, 1))
        queue_element_command(r, &r->added[map], "add", map, text + 1);
}

/* Queues a command for each numbered endpoint of `targets` that `except` does not have there. */
static void queue_targets(struct rules *r, const char *verb, const struct strmap *targets,
                          const struct strmap *except)
{
    STRMAP_EACH (frontend, targets) {
        const struct proxy_group *g = frontend->value, *other = strmap_get(except, frontend->key);
        int map = frontend->key[0] - 'a';
        struct commands *c = *verb == 'd' ? &r->removed[map] : &r->added[map];
        for (size_t i = 0; i < g->count; i++) {
            const struct address *address = &g->endpoints[i].ip;
            if (other && i < other->count &&
                memcmp(address, &other->endpoints[i].ip, sizeof *address) == 0)
                continue;
            char text[160], ip[ADDRESS_TEXT_MAX];
            snprintf(text, sizeof text, "%s . %zu : %s", frontend->key + 1, i,
                     address_text(address, ip));
            queue_element_command(r, c, verb, map, text);
        }
    }
}

/* Brings the elements of a Service to what its state asks for. The state from which they were last
 * rendered must still exist. */
static void sync_service_elements(struct rules *r, struct applied *a)
{
    struct element_list now = {0}, *before = &a->elements;
    cleanup_strmap struct strmap targets_before = a->targets;
    a->targets = (struct strmap){0};
    render(r, a, &now);
    queue_targets(r, "delete", &targets_before, &a->targets);
    queue_targets(r, "add", &a->targets, &targets_before);
    size_t i = 0, j = 0;
    /* First all removals: what is only given another value has the same name. */
    for (i = 0, j = 0; i < before->count; i++) {
        while (j < now.count && strcmp(now.items[j], before->items[i]) < 0)
            j++;
        if (j == now.count || strcmp(now.items[j], before->items[i]) != 0)
            remove_element(r, before->items[i]);
    }
    for (i = 0, j = 0; j < now.count; j++) {
        while (i < before->count && strcmp(before->items[i], now.items[j]) < 0)
            i++;
        if (i == before->count || strcmp(before->items[i], now.items[j]) != 0)
            add_element(r, now.items[j]);
    }
    element_list_clear(&a->elements);
    a->elements = now;
}

static size_t changes_pending(const struct rules *r)
{
    size_t bytes = r->filled.len;
    for (int i = 0; i < RULES_MAP_COUNT; i++)
        bytes += r->removed[i].text.len + r->added[i].text.len;
    return bytes;
}

static void note_udp(struct rules *r, const struct proxy_service *s)
{
    for (size_t i = 0; s && i < s->frontend_count; i++) {
        const struct proxy_frontend *f = &s->frontends[i];
        char key[FRONTEND_KEY_MAX];
        if (s->groups[f->group].protocol == IPPROTO_UDP && !f->used_by &&
            !strmap_has(&r->udp, frontend_key(key, IPPROTO_UDP, &f->ip, f->port)))
            strmap_put(&r->udp, key,
                       mem_dup(&(struct rules_udp){.ip = f->ip, .port = f->port}, sizeof(struct rules_udp)));
    }
}

static void note_problem(struct rules *r, const char *name, const struct applied *a)
{
    cleanup_free char *message =
        a->left_out ? mem_strdup(a->left_out) : claims_explain_losses(&r->claims, a->service);
    free(strmap_remove(&r->problems, name));
    if (!message)
        return;
    struct rules_problem *problem = mem_alloc(sizeof *problem + strlen(message) + 1);
    problem->is_left_out = a->left_out != NULL;
    strcpy(problem->message, message);
    strmap_put(&r->problems, name, problem);
}

/* Is every address and endpoint of `old` still in `s`, in the same role? */
static bool keeps_all_paths(const struct proxy_service *old, const struct proxy_service *s)
{
    if (!old || !s || old == s || old->frontend_count != s->frontend_count || old->group_count != s->group_count)
        return false;
    for (size_t i = 0; i < s->frontend_count; i++) {
        const struct proxy_frontend *a = &old->frontends[i], *b = &s->frontends[i];
        if (!address_equal(&a->ip, &b->ip) || a->port != b->port || a->group != b->group ||
            a->has_inside != b->has_inside || a->inside_group != b->inside_group || a->used_by != b->used_by)
            return false;
    }
    for (size_t i = 0; i < s->group_count; i++) {
        /* order_endpoints() has left those that stay in their places, unless there is affinity. */
        struct proxy_group first = s->groups[i];
        first.count = MIN(first.count, old->groups[i].count);
        if (first.protocol != old->groups[i].protocol || !have_same_endpoints(&old->groups[i], &first))
            return false;
    }
    return true;
}

static void render_service(struct rules *r, const char *name)
{
    struct applied *a = strmap_get(&r->services, name);
    struct proxy_service *old = a->rendered;
    bool is_new = a->service != old;
    /* An endpoint that stops serving need not be in any rule. */
    bool udp_changed = is_new && a->service && order_endpoints(old, a->service);
    size_t changes_before = changes_pending(r);
    sync_service_elements(r, a);
    bool changed = changes_pending(r) != changes_before;
    if (changed)
        strmap_add(&r->unconfirmed, name);
    r->has_removal |= changed && !keeps_all_paths(old, a->service);
    if (changed || udp_changed) {
        note_udp(r, old);
        note_udp(r, a->service);
    }
    if (is_new)
        proxy_service_free(old);
    a->rendered = a->service;
    note_problem(r, name, a);
    if (!a->service)
        applied_free(strmap_remove(&r->services, name));
}

static void render_dirty(struct rules *r)
{
    STRMAP_EACH (name, &r->dirty)
        render_service(r, name->key);
    strmap_clear(&r->dirty, NULL);
}

void rules_set(struct rules *r, const char *name, struct proxy_service *desired)
{
    if (!desired && !strmap_has(&r->services, name))
        return;
    struct strmap_entry *entry = strmap_at(&r->services, name);
    if (!entry->value)
        entry->value = mem_alloc(sizeof(struct applied));
    struct applied *a = entry->value;
    free(a->left_out);
    a->left_out = service_size_admit(&r->namespace_sizes, name, desired, &a->size);
    if (a->left_out) {
        proxy_service_free(desired);
        desired = NULL;
    }
    claims_replace(&r->claims, entry->key, a->service, desired, &r->dirty);
    if (a->service != a->rendered)
        proxy_service_free(a->service);
    a->service = desired;
    strmap_add(&r->dirty, name);
}

void rules_leave_out(struct rules *r, const char *name, const char *why)
{
    struct applied *a = strmap_get(&r->services, name);
    free(a->left_out);
    a->left_out = mem_strdup(why);
    strmap_add(&r->dirty, name);
}

void rules_list_services(const struct rules *r, struct element_list *unchanged,
                         struct element_list *changed)
{
    STRMAP_EACH (e, &r->services) {
        const struct applied *a = e->value;
        if (!a->left_out)
            element_list_append(strmap_has(&r->unconfirmed, e->key) ? changed : unchanged, e->key);
    }
}

void rules_confirm(struct rules *r)
{
    strmap_clear(&r->unconfirmed, NULL);
}

const struct claims *rules_claims(const struct rules *r)
{
    return &r->claims;
}

struct strmap rules_take_problems(struct rules *r)
{
    struct strmap taken = r->problems;
    r->problems = (struct strmap){0};
    return taken;
}

/* --- transactions --- */

static void print_chains(struct rules *r, struct buf *out)
{
    buf_add(out, buf_str(&r->declared), r->declared.len);
    buf_add(out, buf_str(&r->filled), r->filled.len);
    buf_free(&r->declared);
    buf_free(&r->filled);
}

void rules_take_changes(struct rules *r, struct buf *out)
{
    render_dirty(r);
    print_chains(r, out);
    for (int i = 0; i < RULES_MAP_COUNT; i++)
        print_changes(&r->removed[i], out);
    for (int i = 0; i < RULES_MAP_COUNT; i++)
        print_changes(&r->added[i], out);
}

void rules_take_all(struct rules *r, struct buf *out)
{
    render_dirty(r);
    drop_changes(r);
    r->has_removal = true;
    strmap_clear(&r->chains, NULL);
    rules_print_maps(out, &r->options);
    STRMAP_EACH (e, &r->services) {
        struct applied *a = e->value;
        /* The elements are the same, but chains say what the options are. */
        element_list_clear(&a->elements);
        render(r, a, &a->elements);
        queue_targets(r, "add", &a->targets, &(struct strmap){0});
        for (size_t i = 0; i < a->elements.count; i++) {
            const char *text = a->elements.items[i];
            int map = text[0] - 'a';
            if (map == OWN_CHAIN || map == OWN_CLIENTS)
                make_own(r, text);
            else if (map < RULES_MAP_COUNT && !is_counted(map))
                queue_element_command(r, &r->added[map], "add", map, text + 1);
        }
    }
    STRMAP_EACH (e, &r->counted)
        queue_element_command(r, &r->added[*e->key - 'a'], "add", *e->key - 'a', e->key + 1);
    rules_take_changes(r, out);
    rules_print_hooks(out, &r->options);
}

bool rules_has_garbage(const struct rules *r)
{
    return r->garbage;
}

static void print_garbage(const struct rules *r, const struct element_list *names, const char *what,
                          bool (*is_of_a_service)(const char *name), struct buf *out)
{
    for (size_t i = 0; i < names->count; i++)
        if (is_of_a_service(names->items[i]) && !strmap_has(&r->own, names->items[i]) &&
            !strmap_has(&r->chain_users, names->items[i]))
            buf_printf(out, "%s %s " RULES_TABLE " %s\n", what, rules_family(&r->options),
                       names->items[i]);
}

/* A Service that grows one endpoint at a time leaves a shared chain for each of its sizes. */
static bool leads_to_endpoints(const char *chain)
{
    return is_own(chain) || strstr(chain, "pick-") != NULL;
}

static bool is_of_clients(const char *set)
{
    return strncmp(set, "clients-", 8) == 0 || strcmp(set, "sources") == 0; /* an earlier release's */
}

void rules_print_garbage(struct rules *r, const struct element_list *chains,
                         const struct element_list *sets, struct buf *out)
{
    /* They lead to each other and to sets. */
    print_garbage(r, chains, "flush chain", leads_to_endpoints, out);
    print_garbage(r, chains, "delete chain", leads_to_endpoints, out);
    STRMAP_EACH (chain, &r->chains)
        if (!strmap_has(&r->chain_users, chain->key))
            strmap_remove(&r->chains, chain->key);
    print_garbage(r, sets, "delete set", is_of_clients, out);
    r->garbage = false;
}

struct rules_udp_list rules_take_udp(struct rules *r)
{
    render_dirty(r);
    struct rules_udp_list list = {0};
    STRMAP_EACH (e, &r->udp) {
        const struct rules_udp *u = e->value;
        const struct claim *c = claims_find(&r->claims, IPPROTO_UDP, &u->ip, u->port);
        rules_udp_add(&list, *u, c ? &c->service->groups[c->frontend->serving_group] : NULL);
    }
    strmap_clear(&r->udp, free);
    rules_udp_sort(&list);
    return list;
}

bool rules_take_removal(struct rules *r)
{
    render_dirty(r);
    bool has_removal = r->has_removal;
    r->has_removal = false;
    return has_removal;
}

void rules_recheck_udp(struct rules *r)
{
    STRMAP_EACH (e, &r->services)
        note_udp(r, ((const struct applied *)e->value)->service);
}
