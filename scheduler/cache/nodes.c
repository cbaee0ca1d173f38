/* The nodes of the cache. Pods and nodes arrive on separate watches, so an entry lives as long as
 * its Node exists or another object names it. Most updates of a Node are heartbeats; they are
 * recognized by a fingerprint of the fields that matter, and are not parsed. */
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/pod/declared_features.h"
#include "scheduler/cache/cache.h"
#include "scheduler/records/excerpt.h"

static const struct excerpt_field metadata_fields[] = {{"labels", 1, 0, NULL}, {0}};
static const struct excerpt_field spec_fields[] = {
    {"taints", 1, 0, NULL}, {"unschedulable", 1, 0, NULL}, {0}};
static const struct excerpt_field status_fields[] = {
    {"allocatable", 1, 0, NULL}, {"declaredFeatures", 1, 0, NULL}, {"images", 1, 0, NULL}, {0}};
static const struct excerpt_field node_fields[] = {
    {"metadata", 1, 0, metadata_fields},
    {"spec", 1, 0, spec_fields},
    {"status", 1, 0, status_fields},
    {0},
};

/* --- entries --- */

struct node_info *cache_node_at(struct cache *c, const char *name)
{
    struct strmap_entry *entry = strmap_at(&c->nodes_by_name, name);
    if (!entry->value) {
        const struct node_info n = {
            .id = c->free_id_count ? c->free_ids[--c->free_id_count] : ++c->last_node_id,
            .name = entry->key,
            .lowest_priority = INT32_MAX,
            .volume_limit = INT64_MAX,
        };
        entry->value = mem_dup(&n, sizeof n);
    }
    return entry->value;
}

void cache_release_node(struct cache *c, struct node_info *n)
{
    if (n->known || n->pod_count || n->nominations || n->attachment_count ||
        n->volume_limit != INT64_MAX)
        return;
    if (c->in_cycle) {
        strmap_add(&c->released, n->name);
        return;
    }
    ARRAY_GROW(c->free_ids, c->free_id_count);
    c->free_ids[c->free_id_count++] = n->id;
    strmap_remove(&c->nodes_by_name, n->name);
    resources_clear(&n->allocatable);
    resources_clear(&n->requested);
    free(n->pods);
    free(n->ports);
    free(n);
}

/* --- images --- */

static void add_image(struct cache *c, struct node_info *n, const char *name, int64_t size)
{
    struct strmap_entry *entry = strmap_at(&c->images, name);
    if (!entry->value)
        entry->value = mem_dup(&(struct image){.name = entry->key, .size = size > 0 ? size : 0},
                               sizeof(struct image));
    struct image *image = entry->value;
    count_map_add(&image->nodes, n->id, 1);
    ARRAY_GROW(n->images, n->image_count);
    n->images[n->image_count++] = image;
}

static void set_images(struct cache *c, struct node_info *n, const cJSON *images)
{
    cleanup_free struct image **old = n->images;
    size_t old_count = n->image_count;
    n->images = NULL;
    n->image_count = 0;
    const cJSON *image, *name;
    cJSON_ArrayForEach (image, images)
        cJSON_ArrayForEach (name, json_get(image, "names"))
            if (cJSON_IsString(name))
                add_image(c, n, name->valuestring, json_int(image, "sizeBytes", 0));
    for (size_t i = 0; i < old_count; i++) {
        count_map_add(&old[i]->nodes, n->id, -1);
        if (!old[i]->nodes.size)
            free(strmap_remove(&c->images, old[i]->name));
    }
}

/* --- changes --- */

/* Takes the labels and the reference to the taints, and updates all that depends on them. */
static void set_labels_and_taints(struct cache *c, struct node_info *n, cJSON *labels,
                                  struct taint_set *taints)
{
    pod_index_count_node(c, n, -1);
    node_sets_remove_node(c, n);
    topologies_remove_node(c, n);
    cJSON_Delete(n->labels);
    intern_unref(n->taints);
    n->labels = labels;
    n->taints = taints;
    topologies_add_node(c, n);
    if (n->known)
        node_sets_add_node(c, n);
    pod_index_count_node(c, n, 1);
}

static unsigned update_node(struct cache *c, struct node_info *n, const cJSON *node)
{
    const cJSON *labels = json_path(node, "metadata.labels");
    struct taint_set *taints = taint_set_intern(json_path(node, "spec.taints"));
    bool unschedulable = json_bool(node, "spec.unschedulable", false);
    unsigned features = declared_features_parse(json_path(node, "status.declaredFeatures"));
    struct resources allocatable = {0};
    resources_from_json(&allocatable, json_path(node, "status.allocatable"));

    unsigned events = 0;
    if (!n->known) {
        events = EVENT_NODE_ADD;
        n->known = true;
        n->index = c->node_count;
        ARRAY_RESERVE(c->nodes, c->node_count, c->node_capacity);
        c->nodes[c->node_count++] = n;
    } else {
        events |= resources_equal(&n->allocatable, &allocatable) ? 0 : EVENT_NODE_ALLOCATABLE;
        events |= json_equal(n->labels, labels) ? 0 : EVENT_NODE_LABEL;
        events |= n->taints == taints && n->unschedulable == unschedulable ? 0 : EVENT_NODE_TAINT;
        events |= n->declared_features == features ? 0 : EVENT_NODE_FEATURES;
    }
    if (events & (EVENT_NODE_ADD | EVENT_NODE_LABEL))
        c->nodes_in_order = false;
    if (events & (EVENT_NODE_ADD | EVENT_NODE_LABEL | EVENT_NODE_TAINT))
        set_labels_and_taints(c, n, json_dup(labels), taints);
    else
        intern_unref(taints);
    resources_clear(&n->allocatable);
    n->allocatable = allocatable;
    n->unschedulable = unschedulable;
    n->declared_features = features;
    set_images(c, n, json_path(node, "status.images"));
    c->generation += events != 0;
    return events;
}

unsigned cache_set_node(struct cache *c, const char *name, const char *text, size_t len,
                        bool keep_text)
{
    struct node_info *n = cache_node_at(c, name);
    free(n->text);
    n->text = keep_text ? mem_strndup(text, len) : NULL;
    cleanup_excerpt struct excerpt excerpt = {0};
    excerpt_take(&excerpt, text, len, node_fields);
    const struct buf *fields = &excerpt.copies[0];
    uint64_t fingerprint = text_hash(TEXT_HASH_START, buf_str(fields));
    if (n->known && n->fingerprint == fingerprint)
        return 0;
    n->fingerprint = fingerprint;
    cleanup_json cJSON *node = json_parse(buf_str(fields), fields->len, NULL);
    excerpt_mark(node, node_fields, 0);
    return update_node(c, n, node);
}

void cache_remove_node(struct cache *c, const char *name)
{
    struct node_info *n = cache_node(c, name);
    if (!n)
        return;
    if (n->known) {
        n->known = false;
        set_labels_and_taints(c, n, NULL, NULL);
        set_images(c, n, NULL);
        free(n->text);
        n->text = NULL;
        c->nodes[n->index] = c->nodes[--c->node_count];
        c->nodes[n->index]->index = n->index;
        c->nodes_in_order = false;
        c->generation++;
    }
    cache_release_node(c, n);
}

/* A stable counting sort by each node's rank within its zone. */
void cache_order_nodes(struct cache *c)
{
    size_t count = c->node_count;
    const struct topology *zones = topology_get(c, "topology.kubernetes.io/zone");
    cleanup_free struct node_info **old = mem_dup(c->nodes, count * sizeof(struct node_info *));
    cleanup_free size_t *ranks = mem_alloc((count + 1) * sizeof *ranks);
    cleanup_free size_t *starts = mem_alloc((count + 1) * sizeof *starts);
    struct count_map seen = {0};
    for (size_t i = 0; i < count; i++) {
        uint32_t zone = topology_domain(zones, old[i]) + 1;
        ranks[i] = (size_t)count_map_get(&seen, zone);
        count_map_add(&seen, zone, 1);
        starts[ranks[i] + 1]++;
    }
    count_map_clear(&seen);
    for (size_t rank = 1; rank < count; rank++)
        starts[rank] += starts[rank - 1];
    for (size_t i = 0; i < count; i++) {
        old[i]->index = starts[ranks[i]]++;
        c->nodes[old[i]->index] = old[i];
    }
    c->nodes_in_order = true;
}
