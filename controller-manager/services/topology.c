/* Zone hints for Services with topology-mode Auto (KEP-2433). A zone's share of the endpoints
 * follows the allocatable CPU of its ready worker nodes; endpoints leave their own zone to bring
 * others nearer to theirs. If no distribution keeps the overload of each endpoint within 20%, no
 * hints are set at all. */
#include "controller-manager/services/topology.h"
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/api/quantity.h"
#include "common/base/strmap.h"
#include "common/program/features.h"
#include "controller-manager/framework/objects.h"

#define ZONE_LABEL "topology.kubernetes.io/zone"
/* How much more traffic an endpoint may get than in a cluster without zones (KEP-2433). */
#define OVERLOAD 0.2

#define FEW_NODES                                                                                  \
    "Insufficient Node information: allocatable CPU or zone not specified on one or more nodes"
#define NO_ZONE       "One or more endpoints do not have a zone specified"
#define FEW_ENDPOINTS "Insufficient number of endpoints"
#define OVERLOADED    "Minimum allocation of endpoints per zone exceeds the overload threshold"

struct zone {
    const char *name;
    double cpu;      /* thousandths, of its nodes */
    double desired;  /* endpoints: its share, and at least its minimum */
    size_t minimum;  /* with fewer, each of them would have too much */
    size_t maximum;  /* with more, another zone would lack its minimum */
    size_t assigned; /* endpoints meant for it */
};
struct zones {
    struct zone *all;
    size_t count;
};

bool topology_wanted(const cJSON *service)
{
    const char *mode = meta_annotation(service, "service.kubernetes.io/topology-mode");
    if (!mode)
        mode = meta_annotation(service, "service.kubernetes.io/topology-aware-hints");
    return mode && (!strcmp(mode, "Auto") || !strcmp(mode, "auto"));
}

/* --- nodes --- */

/* Control planes run no clients that would count. */
static bool node_counts(const cJSON *node)
{
    const cJSON *labels = meta_labels(node);
    return !json_map_str(labels, "node-role.kubernetes.io/control-plane") &&
           !json_map_str(labels, "node-role.kubernetes.io/master") &&
           condition_is(node, "Ready", "True");
}

static const char *node_zone(const cJSON *node)
{
    const char *zone = json_map_str(meta_labels(node), ZONE_LABEL);
    return zone && *zone ? zone : NULL;
}

static int64_t node_cpu(const cJSON *node)
{
    return quantity_text_milli(json_str(node, "status.allocatable.cpu"));
}

bool topology_node_changed(const cJSON *old, const cJSON *new_node)
{
    if (!old || !new_node || condition_is(old, "Ready", "True") != condition_is(new_node, "Ready", "True"))
        return true;
    const char *zone = node_zone(old), *other = node_zone(new_node);
    return (zone != NULL) != (other != NULL) || (zone && strcmp(zone, other) != 0);
}

static struct zone *find_zone(const struct zones *z, const char *name)
{
    for (size_t i = 0; i < z->count; i++)
        if (name && !strcmp(z->all[i].name, name))
            return &z->all[i];
    return NULL;
}

static int compare_zones(const void *a, const void *b)
{
    return strcmp(((const struct zone *)a)->name, ((const struct zone *)b)->name);
}

cJSON *topology_zone_cpus(const struct kube_object_list *nodes)
{
    cJSON *cpus = cJSON_CreateObject();
    for (size_t i = 0; i < nodes->count; i++) {
        const cJSON *node = nodes->items[i]->json;
        if (!node_counts(node))
            continue;
        const char *name = node_zone(node);
        int64_t cpu = node_cpu(node);
        if (!name || cpu <= 0) {
            cJSON_Delete(cpus);
            return cJSON_CreateObject();
        }
        cJSON *sum = json_get(cpus, name);
        if (sum)
            sum->valuedouble += (double)cpu;
        else
            cJSON_AddNumberToObject(cpus, name, (double)cpu);
    }
    return cpus;
}

static struct zones zones_of(const cJSON *cpus)
{
    struct zones z = {.all = mem_alloc(((size_t)cJSON_GetArraySize(cpus) + 1) * sizeof(*z.all))};
    const cJSON *cpu;
    cJSON_ArrayForEach (cpu, cpus)
        z.all[z.count++] = (struct zone){.name = cpu->string, .cpu = cpu->valuedouble};
    array_sort(z.all, z.count, sizeof(*z.all), compare_zones);
    return z;
}

/* --- shares --- */

static size_t round_up(double value)
{
    size_t whole = (size_t)value;
    return whole + ((double)whole < value);
}

static const char *compute_zone_shares(struct zones *z, size_t endpoints)
{
    double cpu = 0;
    size_t minimum = 0;
    if (z->count < 2)
        return FEW_NODES;
    if (z->count > endpoints)
        return FEW_ENDPOINTS;
    for (size_t i = 0; i < z->count; i++)
        cpu += z->all[i].cpu;
    for (size_t i = 0; i < z->count; i++) {
        struct zone *zone = &z->all[i];
        double share = zone->cpu / cpu * (double)endpoints;
        zone->minimum = round_up(share * (1 / (1 + OVERLOAD)));
        zone->desired = share > (double)zone->minimum ? share : (double)zone->minimum;
        minimum += zone->minimum;
    }
    if (minimum > endpoints)
        return OVERLOADED;
    for (size_t i = 0; i < z->count; i++)
        z->all[i].maximum = z->all[i].minimum + endpoints - minimum;
    return NULL;
}

/* --- endpoints --- */

struct assignment {
    const cJSON *address;
    cJSON *endpoint;
    struct zone *zone; /* NULL: its own, which has no nodes that count */
    bool is_kept;      /* it has that hint already, and its slice need not be written */
};

static int compare_assignments(const void *a, const void *b)
{
    const struct assignment *x = a, *y = b;
    return strcmp(x->address->valuestring, y->address->valuestring);
}

static double surplus(const struct zone *z)
{
    return (double)z->assigned - z->desired;
}

static void assign(struct assignment *a, struct zone *zone)
{
    if (a->zone)
        a->zone->assigned--;
    a->zone = zone;
    zone->assigned++;
}

/* Endpoints are meant for their own zone. Then the zone with the largest surplus gives one to the
 * zone with the largest deficit, while both are at least a half and one is at least a whole. */
static void distribute(const struct zones *z, struct assignment *all, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct zone *own = find_zone(z, json_str(all[i].endpoint, "zone"));
        if (own && !all[i].is_kept)
            assign(&all[i], own);
    }
    for (;;) {
        struct zone *from = z->all, *to = z->all;
        for (struct zone *zone = z->all; zone < z->all + z->count; zone++) {
            from = surplus(zone) > surplus(from) ? zone : from;
            to = surplus(zone) < surplus(to) ? zone : to;
        }
        double spare = surplus(from), missing = -surplus(to);
        if (spare < 0.5 || missing < 0.5 || (spare < 1 && missing < 1))
            return;
        size_t i = count;
        while (i && (all[i - 1].zone != from || all[i - 1].is_kept))
            i--;
        struct assignment none = {.zone = from};
        assign(i ? &all[i - 1] : &none, to);
    }
}

static const char *hinted_zone(const cJSON *endpoint)
{
    return json_str(cJSON_GetArrayItem(json_path(endpoint, "hints.forZones"), 0), "name");
}

/* Takes over the hints of a slice that is otherwise unchanged, if they are within the limits. */
static void keep_hints(const struct zones *z, const cJSON *slice, const struct strmap *by_address)
{
    cleanup_free size_t *added = mem_alloc(z->count * sizeof(*added));
    const cJSON *endpoint;
    cJSON_ArrayForEach (endpoint, json_get(slice, "endpoints")) {
        const struct zone *zone = find_zone(z, hinted_zone(endpoint));
        if (json_bool(endpoint, "conditions.ready", false) &&
            (!zone || zone->assigned + ++added[zone - z->all] > zone->maximum))
            return;
    }
    cJSON_ArrayForEach (endpoint, json_get(slice, "endpoints")) {
        struct assignment *a = strmap_get(by_address, cJSON_GetStringValue(json_get(endpoint, "addresses")->child));
        if (a && json_bool(endpoint, "conditions.ready", false)) {
            assign(a, find_zone(z, hinted_zone(endpoint)));
            a->is_kept = true;
        }
    }
}

static void zones_clear(struct zones *z)
{
    free(z->all);
}

bool topology_needs_new_hints(const cJSON *zone_cpus, const struct kube_object_list *slices, const char *family)
{
    __attribute__((cleanup(zones_clear))) struct zones z = zones_of(zone_cpus);
    size_t hinted = 0;
    for (size_t i = 0; i < slices->count; i++) {
        const cJSON *slice = slices->items[i]->json, *endpoint;
        if (strcmp(json_str_or(slice, "addressType", ""), family) != 0)
            continue;
        cJSON_ArrayForEach (endpoint, json_get(slice, "endpoints")) {
            const char *name = hinted_zone(endpoint);
            struct zone *zone = find_zone(&z, name);
            hinted += name != NULL;
            if (zone)
                zone->assigned++;
        }
    }
    if (!hinted) /* Kubernetes 1.34 tries again only when the Service or its pods change */
        return emulated_minor() > 34;
    if (compute_zone_shares(&z, hinted))
        return true;
    for (size_t i = 0; i < z.count; i++)
        if (z.all[i].assigned < z.all[i].minimum)
            return true;
    return false;
}

const char *topology_add_hints(const cJSON *zone_cpus, const struct json_list *unchanged,
                               struct slice_endpoint *endpoints, size_t count)
{
    __attribute__((cleanup(zones_clear))) struct zones z = zones_of(zone_cpus);
    cleanup_free struct assignment *all = mem_alloc((count + 1) * sizeof(*all));
    size_t n = 0;
    if (!z.count)
        return FEW_NODES;
    for (size_t i = 0; i < count; i++) {
        cJSON *e = endpoints[i].endpoint;
        if (!json_bool(e, "conditions.ready", false))
            continue;
        if (!json_str(e, "zone"))
            return NO_ZONE;
        all[n++] = (struct assignment){.address = json_get(e, "addresses")->child, .endpoint = e};
    }
    const char *why = compute_zone_shares(&z, n);
    if (why)
        return why;
    array_sort(all, n, sizeof(*all), compare_assignments);
    cleanup_strmap struct strmap by_address = {0};
    for (size_t i = 0; i < n; i++)
        strmap_put(&by_address, all[i].address->valuestring, &all[i]);
    for (size_t i = 0; i < unchanged->count; i++)
        keep_hints(&z, unchanged->items[i], &by_address);
    distribute(&z, all, n);
    for (size_t i = 0; i < n; i++) {
        cJSON *name = cJSON_CreateObject();
        json_map_set_str(name, "name", all[i].zone ? all[i].zone->name : json_str(all[i].endpoint, "zone"));
        cJSON_AddItemToArray(json_ensure_array(all[i].endpoint, "hints.forZones"), name);
    }
    return NULL;
}
