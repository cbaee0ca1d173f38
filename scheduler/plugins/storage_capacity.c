/* A driver for local disks publishes one object for each node. So that a node is not compared with
 * all of them, they are grouped by the value of one label that they select. */
#include "scheduler/plugins/storage_capacity.h"
#include "common/api/quantity.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "scheduler/cache/node_matcher.h"

enum { BUCKETS = 1024 };

/* The nodeTopology of an object that has enough room. */
struct segment {
    const struct node_matcher *labels, *expressions;
    int64_t bytes;
    struct segment *next;
};

struct storage_capacity {
    const struct topology *topology; /* of the label by which segments are grouped */
    struct segment *by_domain[BUCKETS], *ungrouped;
};

static const struct topology *finest_topology(struct cache *cache, const cJSON *labels)
{
    const struct topology *finest = NULL;
    const cJSON *label;
    cJSON_ArrayForEach (label, labels) {
        const struct topology *topology = topology_get(cache, label->string);
        if (!finest || topology->values.count > finest->values.count)
            finest = topology;
    }
    return finest;
}

static void add_segment(struct cycle *c, struct storage_capacity *capacity, const cJSON *selector,
                        int64_t bytes)
{
    const cJSON *labels = json_get(selector, "matchLabels");
    struct segment *segment = arena_alloc(&c->arena, sizeof *segment);
    segment->bytes = bytes;
    segment->labels = node_matcher_new(&c->arena, c->cache, labels, NULL);
    if (cJSON_GetArraySize(json_get(selector, "matchExpressions")))
        segment->expressions = node_matcher_of_term(&c->arena, c->cache, selector);
    if (!capacity->topology)
        capacity->topology = finest_topology(c->cache, labels);
    const char *value = capacity->topology ? json_map_str(labels, capacity->topology->key) : NULL;
    struct segment **list =
        value ? &capacity->by_domain[topology_find(capacity->topology, value) % BUCKETS]
              : &capacity->ungrouped;
    segment->next = *list;
    *list = segment;
}

const struct storage_capacity *storage_capacity_find(struct cycle *c, const cJSON *claim,
                                                     const struct kube_object *class)
{
    const char *request = json_str(claim, "spec.resources.requests.storage");
    cleanup_object struct kube_object *driver =
        informer_get(c->owners->csi_drivers, json_str_or(class->json, "provisioner", ""));
    if (!request || !driver || !json_bool(driver->json, "spec.storageCapacity", false))
        return NULL;
    int64_t size = quantity_text_value(request);
    struct storage_capacity *capacity = arena_alloc(&c->arena, sizeof *capacity);
    cleanup_objects struct kube_object_list all = {0};
    informer_list(c->owners->capacities, &all);
    for (size_t i = 0; i < all.count; i++) {
        const cJSON *object = all.items[i]->json, *selector = json_get(object, "nodeTopology");
        const char *limit = json_str_or(object, "maximumVolumeSize", json_str(object, "capacity"));
        if (same_text(json_str_or(object, "storageClassName", ""), class->name) &&
            cJSON_IsObject(selector) && limit && quantity_text_value(limit) >= size)
            add_segment(c, capacity, selector,
                        quantity_text_value(json_str_or(object, "capacity", limit)));
    }
    return capacity;
}

static const struct segment *find_in(const struct segment *list, const struct node_info *n)
{
    while (list &&
           !(node_matcher_matches(list->labels, n) && node_matcher_matches(list->expressions, n)))
        list = list->next;
    return list;
}

int64_t storage_capacity_bytes(const struct storage_capacity *capacity, const struct node_info *n)
{
    const struct segment *found = find_in(capacity->ungrouped, n);
    if (!found)
        found = find_in(capacity->by_domain[topology_domain(capacity->topology, n) % BUCKETS], n);
    return found ? found->bytes : -1;
}

bool storage_capacity_fits(const struct storage_capacity *capacity, const struct node_info *n)
{
    return !capacity || storage_capacity_bytes(capacity, n) >= 0;
}
