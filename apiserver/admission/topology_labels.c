/* PodTopologyLabels (KEP-4742): a pod gets its node's zone and region labels when it is assigned to
 * the node. A Binding's labels are copied to its pod. */
#include "apiserver/admission/builtin.h"
#include "apiserver/storage/cacher.h"
#include "common/base/text.h"
#include "common/json/json.h"

static const char *assigned_node(const struct admission_request *a)
{
    if (!*a->sub)
        return json_str(a->object, "spec.nodeName");
    bool is_node = same_text(json_str_or(a->object, "target.kind", ""), "Node");
    return is_node ? json_str(a->object, "target.name") : NULL;
}

bool topology_labels_mutate(struct admission_request *a, struct error **err)
{
    (void)err;
    const char *name = assigned_node(a);
    struct cache *nodes = name ? storage_cache(a->storage, resource_find("", "v1", "nodes")) : NULL;
    cleanup_stored struct stored *node = nodes ? cache_get_packed(nodes, "", name) : NULL;
    for (const char **label = node ? node->labels : NULL; label && *label; label += 2)
        if (one_of(label[0], "topology.kubernetes.io/zone,topology.kubernetes.io/region"))
            json_map_set_str(json_ensure_object(a->object, "metadata.labels"), label[0], label[1]);
    return true;
}
