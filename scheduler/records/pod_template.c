/* Parses the excerpt of a pod into requests, host ports, affinity terms and spread constraints.
 * This happens once for all replicas. The template of a pending pod keeps its JSON tree for the
 * plugins that read it; that of a bound pod frees it. */
#include "scheduler/records/pod_template.h"
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/pod/declared_features.h"

#define REQUIRED  "requiredDuringSchedulingIgnoredDuringExecution"
#define PREFERRED "preferredDuringSchedulingIgnoredDuringExecution"
enum { WEIGHT_MAX = 100 };

static int int_within(const cJSON *object, const char *field, int low, int high)
{
    int64_t value = json_int(object, field, low);
    return value < low ? low : value > high ? high : (int)value;
}

static void parse_ports(struct pod_template *t, const cJSON *container)
{
    const cJSON *json;
    cJSON_ArrayForEach (json, json_get(container, "ports")) {
        struct host_port port = {.port = int_within(json, "hostPort", 0, UINT16_MAX)};
        if (!port.port)
            continue;
        const char *ip = json_str_or(json, "hostIP", "");
        snprintf(port.ip, sizeof port.ip, "%s", same_text(ip, "0.0.0.0") ? "" : ip);
        snprintf(port.protocol, sizeof port.protocol, "%s", json_str_or(json, "protocol", "TCP"));
        ARRAY_GROW(t->ports, t->port_count);
        t->ports[t->port_count++] = port;
    }
}

static void add_term(struct pod_terms *terms, const cJSON *json, const char *ns, int weight)
{
    ARRAY_GROW(terms->items, terms->count);
    terms->items[terms->count++] = (struct pod_term){
        .matcher = pod_matcher_intern(json_get(json, "labelSelector"), json_get(json, "namespaces"),
                                      json_get(json, "namespaceSelector"), ns),
        .topology_key = mem_strdup(json_str_or(json, "topologyKey", "")),
        .weight = weight,
    };
}

static void parse_terms(struct pod_template *t, const cJSON *affinity, const char *ns,
                        enum term_kind kind)
{
    const cJSON *term;
    cJSON_ArrayForEach (term, json_get(affinity, REQUIRED))
        add_term(&t->terms[kind], term, ns, 1);
    cJSON_ArrayForEach (term, json_get(affinity, PREFERRED)) {
        int weight = int_within(term, "weight", 0, WEIGHT_MAX);
        add_term(&t->terms[TERM_PREFERRED], json_get(term, "podAffinityTerm"), ns,
                 kind == TERM_AFFINITY ? weight : -weight);
    }
}

struct spread_constraint spread_constraint_from_json(const cJSON *json)
{
    return (struct spread_constraint){
        .topology_key = json_str_or(json, "topologyKey", ""),
        .max_skew = int_within(json, "maxSkew", 1, INT32_MAX),
        .min_domains = int_within(json, "minDomains", 0, INT32_MAX),
        .hard = !same_text(json_str_or(json, "whenUnsatisfiable", ""), "ScheduleAnyway"),
        .honor_affinity = !same_text(json_str_or(json, "nodeAffinityPolicy", ""), "Ignore"),
        .honor_taints = same_text(json_str_or(json, "nodeTaintsPolicy", ""), "Honor"),
    };
}

static void parse_spread(struct pod_template *t, const char *ns)
{
    const cJSON *json;
    cJSON_ArrayForEach (json, json_get(t->spec, "topologySpreadConstraints")) {
        cleanup_json cJSON *selector = json_dup(json_get(json, "labelSelector"));
        const cJSON *keys = json_get(json, "matchLabelKeys");
        if (cJSON_IsObject(selector) && cJSON_GetArraySize(keys))
            label_selector_join_keys(selector, keys, json_path(t->json, "metadata.labels"), NULL,
                                     "In");
        ARRAY_GROW(t->spread, t->spread_count);
        t->spread[t->spread_count] = spread_constraint_from_json(json);
        t->spread[t->spread_count++].matcher = pod_matcher_intern(selector, NULL, NULL, ns);
    }
}

static const cJSON *unless_empty(const cJSON *json)
{
    return json && json->child ? json : NULL;
}

static void parse_pending(struct pod_template *t, cJSON *pod_taken, const char *ns)
{
    t->json = pod_taken;
    t->spec = json_get(t->json, "spec");
    t->tolerations = unless_empty(json_get(t->spec, "tolerations"));
    t->node_selector = unless_empty(json_get(t->spec, "nodeSelector"));
    const cJSON *required = json_path(t->spec, "affinity.nodeAffinity." REQUIRED), *owner;
    t->required_nodes = cJSON_IsObject(required) ? required : NULL;
    t->preferred_nodes = unless_empty(json_path(t->spec, "affinity.nodeAffinity." PREFERRED));
    cJSON_ArrayForEach (owner, json_path(t->json, "metadata.ownerReferences"))
        if (json_bool(owner, "controller", false))
            t->controller = owner;
    t->needed_features = declared_features_for_pod(t->json);
    t->scheduler_name = json_str_or(t->spec, "schedulerName", "default-scheduler");
    t->may_preempt = !same_text(json_str_or(t->spec, "preemptionPolicy", ""), "Never");
    t->gated = unless_empty(json_get(t->spec, "schedulingGates"));
    t->claims_devices = unless_empty(json_get(t->spec, "resourceClaims"));
    parse_spread(t, ns);
}

struct template_source {
    bool pending;
    const struct excerpt_field *fields;
    int copy;
};

static void *create_template(const char *text, const void *argument)
{
    const struct template_source *source = argument;
    struct pod_template *t = mem_alloc(sizeof *t);
    cJSON *pod = json_parse(text, strlen(text), NULL);
    excerpt_mark(pod, source->fields, source->copy);
    if (pod && source->pending) /* it holds no resources yet */
        json_set(pod, "status", cJSON_CreateObject());
    const cJSON *spec = json_get(pod, "spec"), *container;
    const char *ns = json_str_or(pod, "metadata.namespace", "");

    struct resources nonzero = {0};
    resources_of_pod(&t->requests, pod, false);
    resources_of_pod(&nonzero, pod, true);
    t->nonzero_cpu = nonzero.cpu;
    t->nonzero_memory = nonzero.memory;
    resources_clear(&nonzero);

    cJSON_ArrayForEach (container, json_get(spec, "containers"))
        parse_ports(t, container);
    /* Of init containers, only sidecars keep their ports while the pod runs. */
    cJSON_ArrayForEach (container, json_get(spec, "initContainers"))
        if (container_is_sidecar(container))
            parse_ports(t, container);
    parse_terms(t, json_path(spec, "affinity.podAffinity"), ns, TERM_AFFINITY);
    parse_terms(t, json_path(spec, "affinity.podAntiAffinity"), ns, TERM_ANTI_AFFINITY);
    if (source->pending)
        parse_pending(t, pod, ns);
    else
        cJSON_Delete(pod);
    return t;
}

static void destroy_template(void *record)
{
    struct pod_template *t = record;
    for (struct pod_terms *terms = t->terms; terms < t->terms + TERM_KINDS; terms++) {
        for (size_t i = 0; i < terms->count; i++) {
            intern_unref(terms->items[i].matcher);
            free(terms->items[i].topology_key);
        }
        free(terms->items);
    }
    for (size_t i = 0; i < t->spread_count; i++)
        intern_unref(t->spread[i].matcher);
    free(t->spread);
    free(t->ports);
    resources_clear(&t->requests);
    cJSON_Delete(t->json);
    free(t);
}

const struct pod_template *pod_template_intern(const char *text, bool pending,
                                               const struct excerpt_field *fields, int copy)
{
    static struct intern_table tables[] = {
        {.create = create_template, .destroy = destroy_template},
        {.create = create_template, .destroy = destroy_template},
    };
    return intern(&tables[pending], text, &(struct template_source){pending, fields, copy});
}
