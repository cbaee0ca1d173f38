/* Parses NetworkPolicies and pods, and tells which pods a policy selects or a rule has as peers.
 * ipBlocks become ranges with their exceptions cut out, numbered ports ranges by protocol. Named
 * ports stay names: their numbers differ from pod to pod (rules_text.c). */
#include "common/network/policy.h"
#include <netinet/in.h>
#include <string.h>
#include "common/api/selector_indexed.h"
#include "common/base/sort.h"
#include "common/json/json.h"
#include "common/json/json_shared.h"
#include "common/base/mem.h"
#include "common/network/service.h"

const char *const policy_direction_names[POLICY_DIRECTIONS] = {"ingress", "egress"};

/* --- policies --- */

static bool parse_block(struct policy_rule *rule, const cJSON *block, struct error **err)
{
    struct range range, except;
    int family, except_family;
    if (!range_of_cidr(json_str(block, "cidr"), &family, &range)) {
        error_setf(err, "ipBlock: \"%s\" is not a CIDR", json_str_or(block, "cidr", ""));
        return false;
    }
    struct ranges holes = {0};
    const cJSON *e;
    cJSON_ArrayForEach(e, json_get(block, "except"))
    {
        if (cJSON_IsString(e) && range_of_cidr(e->valuestring, &except_family, &except) &&
            except_family == family)
            ranges_collect(&holes, except.first, except.last);
    }
    ranges_sort(&holes);
    ranges_collect_except(family == AF_INET ? &rule->blocks4 : &rule->blocks6, range, &holes);
    ranges_clear(&holes);
    return true;
}

static bool parse_selector(const cJSON *json, struct label_selector **out, struct error **err)
{
    *out = NULL;
    return !cJSON_IsObject(json) || (*out = label_selector_from_json(json, err)) != NULL;
}

static size_t count_terms(const cJSON *selector)
{
    size_t count = (size_t)cJSON_GetArraySize(json_get(selector, "matchLabels"));
    const cJSON *expression;
    cJSON_ArrayForEach (expression, json_get(selector, "matchExpressions")) {
        size_t values = (size_t)cJSON_GetArraySize(json_get(expression, "values"));
        count += values ? values : 1;
    }
    return count;
}

static bool parse_peer(struct policy_rule *rule, const cJSON *json, struct error **err)
{
    const cJSON *block = json_get(json, "ipBlock"), *pods = json_get(json, "podSelector"),
                *namespaces = json_get(json, "namespaceSelector");
    if (cJSON_IsObject(block))
        return parse_block(rule, block, err);
    if (!cJSON_IsObject(pods) && !cJSON_IsObject(namespaces)) {
        error_setf(err, "a peer has no selector and no ipBlock");
        return false;
    }
    ARRAY_GROW(rule->peers, rule->peer_count);
    struct policy_peer *peer = &rule->peers[rule->peer_count++];
    size_t terms = count_terms(pods) + count_terms(namespaces);
    *peer = (struct policy_peer){.terms = terms ? terms : 1};
    return parse_selector(pods, &peer->pods, err) &&
           parse_selector(namespaces, &peer->namespaces, err);
}

static bool parse_port(struct policy_rule *rule, const cJSON *json, struct error **err)
{
    const cJSON *port = json_get(json, "port");
    uint8_t protocol;
    if (!proxy_protocol_parse(json_str(json, "protocol"), &protocol)) {
        error_setf(err, "unknown protocol");
        return false;
    }
    if (cJSON_IsString(port)) {
        ARRAY_GROW(rule->named, rule->named_count);
        rule->named[rule->named_count++] =
            (struct policy_named_port){.name = mem_strdup(port->valuestring), .protocol = protocol};
        return true;
    }
    int64_t first = json_int(json, "port", 0), last = json_int(json, "endPort", first);
    if (!port) {
        first = 0;
        last = 65535;
    }
    if (first < 0 || last < first || last > 65535) {
        error_setf(err, "a port is out of range");
        return false;
    }
    ranges_collect(protocol == IPPROTO_TCP   ? &rule->tcp
                   : protocol == IPPROTO_UDP ? &rule->udp
                                             : &rule->sctp,
                   (range_number)first, (range_number)last);
    return true;
}

static int compare_named_ports(const void *a, const void *b)
{
    const struct policy_named_port *x = a, *y = b;
    return x->protocol != y->protocol ? x->protocol - y->protocol : strcmp(x->name, y->name);
}

void policy_rule_sort(struct policy_rule *rule)
{
    struct ranges *all[] = {&rule->blocks4, &rule->blocks6, &rule->tcp, &rule->udp, &rule->sctp};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        ranges_sort(all[i]);
    array_sort(rule->named, rule->named_count, sizeof *rule->named, compare_named_ports);
    size_t kept = 0;
    for (size_t i = 0; i < rule->named_count; i++) {
        if (kept && compare_named_ports(&rule->named[kept - 1], &rule->named[i]) == 0)
            free(rule->named[i].name);
        else
            rule->named[kept++] = rule->named[i];
    }
    rule->named_count = kept;
}

static bool parse_rules(struct policy_rules *out, const cJSON *list, const char *peers_name,
                        struct error **err)
{
    const cJSON *json, *item;
    cJSON_ArrayForEach(json, list)
    {
        ARRAY_GROW(out->items, out->count);
        struct policy_rule *rule = &out->items[out->count++];
        const cJSON *peers = json_get(json, peers_name), *ports = json_get(json, "ports");
        *rule = (struct policy_rule){.any_peer = cJSON_GetArraySize(peers) == 0,
                                     .any_port = cJSON_GetArraySize(ports) == 0};
        cJSON_ArrayForEach(item, peers)
        {
            if (!parse_peer(rule, item, err))
                return false;
        }
        cJSON_ArrayForEach(item, ports)
        {
            if (!parse_port(rule, item, err))
                return false;
        }
        policy_rule_sort(rule);
    }
    return true;
}

static struct policy *parse_without_selectors(const cJSON *json)
{
    const cJSON *spec = json_get(json, "spec"), *type;
    struct policy *p = mem_alloc(sizeof *p);
    p->ns = mem_strdup(json_str_or(json, "metadata.namespace", ""));
    p->key = mem_printf("%s/%s", p->ns, json_str_or(json, "metadata.name", ""));
    const cJSON *types = json_get(spec, "policyTypes");
    cJSON_ArrayForEach(type, types)
    {
        if (cJSON_IsString(type))
            p->directions[strcmp(type->valuestring, "Egress") == 0 ? POLICY_EGRESS : POLICY_INGRESS]
                .applies = true;
    }
    if (!types) {
        p->directions[POLICY_INGRESS].applies = true;
        p->directions[POLICY_EGRESS].applies = cJSON_GetArraySize(json_get(spec, "egress")) > 0;
    }
    return p;
}

struct policy *policy_parse(const cJSON *json, struct error **err)
{
    const cJSON *spec = json_get(json, "spec"), *selector = json_get(spec, "podSelector");
    struct policy *p = parse_without_selectors(json);
    p->pods = cJSON_IsObject(selector) ? label_selector_from_json(selector, err)
                                       : label_selector_from_map(NULL);
    if (!p->pods ||
        !parse_rules(&p->directions[POLICY_INGRESS], json_get(spec, "ingress"), "from", err) ||
        !parse_rules(&p->directions[POLICY_EGRESS], json_get(spec, "egress"), "to", err)) {
        policy_free(p);
        return NULL;
    }
    return p;
}

struct policy *policy_parse_closed(const cJSON *json)
{
    cleanup_error struct error *err = NULL;
    struct policy *p = policy_parse(json, &err);
    if (p)
        return p;
    p = parse_without_selectors(json);
    p->problem = mem_strdup(error_message(err));
    if (!parse_selector(json_path(json, "spec.podSelector"), &p->pods, NULL) || !p->pods)
        p->pods = label_selector_from_map(NULL);
    return p;
}

void policy_rule_clear(struct policy_rule *rule)
{
    for (size_t i = 0; i < rule->peer_count; i++) {
        label_selector_free(rule->peers[i].namespaces);
        label_selector_free(rule->peers[i].pods);
    }
    for (size_t i = 0; i < rule->named_count; i++)
        free(rule->named[i].name);
    free(rule->peers);
    free(rule->named);
    ranges_clear(&rule->blocks4);
    ranges_clear(&rule->blocks6);
    ranges_clear(&rule->tcp);
    ranges_clear(&rule->udp);
    ranges_clear(&rule->sctp);
}

void policy_free(struct policy *p)
{
    if (!p)
        return;
    for (int d = 0; d < POLICY_DIRECTIONS; d++) {
        for (size_t i = 0; i < p->directions[d].count; i++)
            policy_rule_clear(&p->directions[d].items[i]);
        free(p->directions[d].items);
    }
    label_selector_free(p->pods);
    free(p->problem);
    free(p->key);
    free(p->ns);
    free(p);
}

/* --- pods --- */

static void add_address(struct policy_pod *p, const char *text)
{
    struct address a;
    if (p->address_count >= 2 || !address_parse(text, &a) ||
        (p->address_count && a.family == p->addresses[0].family))
        return;
    p->addresses[p->address_count++] = a;
}

static void add_ports(struct policy_pod *p, const cJSON *containers, bool sidecars_only)
{
    const cJSON *container, *port;
    cJSON_ArrayForEach(container, containers)
    {
        if (sidecars_only && strcmp(json_str_or(container, "restartPolicy", ""), "Always") != 0)
            continue;
        cJSON_ArrayForEach(port, json_get(container, "ports"))
        {
            const char *name = json_str(port, "name");
            int64_t number = json_int(port, "containerPort", 0);
            uint8_t protocol;
            if (!name || number < 1 || number > 65535 ||
                !proxy_protocol_parse(json_str(port, "protocol"), &protocol))
                continue;
            ARRAY_GROW(p->ports, p->port_count);
            p->ports[p->port_count++] = (struct policy_pod_port){
                .name = mem_strdup(name), .protocol = protocol, .number = (uint16_t)number};
        }
    }
}

static int compare_port_names(const void *a, const void *b)
{
    const struct policy_pod_port *x = a, *y = b;
    return compare_named_ports(&(struct policy_named_port){x->name, x->protocol},
                               &(struct policy_named_port){y->name, y->protocol});
}

static int compare_ports(const void *a, const void *b)
{
    const struct policy_pod_port *x = a, *y = b;
    int order = compare_port_names(x, y);
    return order ? order : x->number - y->number;
}

/* Containers may share a port's name. Without a bound, one pod could fill the rules of other
 * namespaces' policies. */
static void sort_ports(struct policy_pod *p)
{
    enum { SAME_NAME_MAX = 8 };
    array_sort(p->ports, p->port_count, sizeof *p->ports, compare_ports);
    size_t kept = 0;
    for (size_t i = 0; i < p->port_count; i++) {
        const struct policy_pod_port *port = &p->ports[i];
        if ((kept && compare_ports(&p->ports[kept - 1], port) == 0) ||
            (kept >= SAME_NAME_MAX && compare_port_names(&p->ports[kept - SAME_NAME_MAX], port) == 0))
            free(port->name);
        else
            p->ports[kept++] = *port;
    }
    p->port_count = kept;
}

size_t policy_pod_find_ports(const struct policy_pod *pod, const struct policy_named_port *named,
                             const struct policy_pod_port **first)
{
    const struct policy_pod_port key = {.name = named->name, .protocol = named->protocol};
    const struct policy_pod_port *end = *first =
        array_search(&key, pod->ports, pod->port_count, sizeof key, compare_port_names);
    if (!end)
        return 0;
    while (*first > pod->ports && compare_port_names(*first - 1, &key) == 0)
        (*first)--;
    while (end < pod->ports + pod->port_count && compare_port_names(end, &key) == 0)
        end++;
    return (size_t)(end - *first);
}

/* The Pod Security level baseline allows none of these. */
static bool may_configure_network(const cJSON *containers)
{
    const cJSON *container, *added;
    cJSON_ArrayForEach (container, containers) {
        if (json_bool(container, "securityContext.privileged", false))
            return true;
        cJSON_ArrayForEach (added, json_path(container, "securityContext.capabilities.add")) {
            const char *name = cJSON_IsString(added) ? added->valuestring : "";
            if (strcasestr(name, "NET_ADMIN") || strcasecmp(name, "ALL") == 0)
                return true;
        }
    }
    return false;
}

struct policy_pod *policy_pod_new(const cJSON *json, const char *node_name)
{
    const char *phase = json_str_or(json, "status.phase", "");
    if (json_bool(json, "spec.hostNetwork", false) || strcmp(phase, "Succeeded") == 0 ||
        strcmp(phase, "Failed") == 0)
        return NULL;
    struct policy_pod *p = mem_alloc(sizeof *p);
    const cJSON *entry;
    cJSON_ArrayForEach(entry, json_path(json, "status.podIPs"))
        add_address(p, json_str(entry, "ip"));
    add_address(p, json_str(json, "status.podIP"));
    if (p->address_count == 0) {
        free(p);
        return NULL;
    }
    const cJSON *labels = json_path(json, "metadata.labels");
    p->ns = mem_strdup(json_str_or(json, "metadata.namespace", ""));
    p->uid = mem_strdup(json_str_or(json, "metadata.uid", ""));
    p->labels = labels ? json_shared_new(labels) : NULL;
    p->label_index = json_index_is_large(labels) ? mem_alloc(sizeof *p->label_index) : NULL;
    p->local = strcmp(json_str_or(json, "spec.nodeName", ""), node_name) == 0;
    p->terminating = json_str(json, "metadata.deletionTimestamp") != NULL;
    add_ports(p, json_path(json, "spec.containers"), false);
    add_ports(p, json_path(json, "spec.initContainers"), true);
    sort_ports(p);
    p->privileged = may_configure_network(json_path(json, "spec.containers")) ||
                    may_configure_network(json_path(json, "spec.initContainers"));
    return p;
}

void policy_pod_free(struct policy_pod *p)
{
    if (!p)
        return;
    for (size_t i = 0; i < p->port_count; i++)
        free(p->ports[i].name);
    free(p->ports);
    if (p->label_index)
        json_index_clear(p->label_index);
    free(p->label_index);
    if (p->labels)
        json_shared_free(p->labels);
    free(p->uid);
    free(p->ns);
    free(p);
}

bool policy_pod_equal(const struct policy_pod *a, const struct policy_pod *b)
{
    if (!a || !b)
        return a == b;
    if (a->address_count != b->address_count || a->port_count != b->port_count ||
        a->local != b->local || a->terminating != b->terminating || a->privileged != b->privileged ||
        strcmp(a->uid, b->uid) != 0 || !json_equal(a->labels, b->labels))
        return false;
    for (size_t i = 0; i < a->address_count; i++)
        if (!address_equal(&a->addresses[i], &b->addresses[i]))
            return false;
    for (size_t i = 0; i < a->port_count; i++)
        if (a->ports[i].number != b->ports[i].number ||
            a->ports[i].protocol != b->ports[i].protocol ||
            strcmp(a->ports[i].name, b->ports[i].name) != 0)
            return false;
    return true;
}

/* --- who is meant --- */

static bool matches_pod(const struct label_selector *selector, const struct policy_pod *pod)
{
    return label_selector_matches_indexed(selector, pod->labels, pod->label_index);
}

bool policy_selects(const struct policy *p, const struct policy_pod *pod)
{
    return strcmp(p->ns, pod->ns) == 0 && matches_pod(p->pods, pod);
}

bool policy_rule_names(const struct policy *p, const struct policy_rule *rule,
                       const struct policy_pod *pod, const cJSON *namespace_labels)
{
    for (size_t i = 0; i < rule->peer_count; i++) {
        const struct policy_peer *peer = &rule->peers[i];
        bool there = peer->namespaces ? label_selector_matches(peer->namespaces, namespace_labels)
                                      : strcmp(p->ns, pod->ns) == 0;
        if (there && (!peer->pods || matches_pod(peer->pods, pod)))
            return true;
    }
    return false;
}
