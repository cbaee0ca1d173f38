/* A node with the annotation skiff.dev/simulate=unreachable sends nothing until that is removed.
 * So that a test need not wait for the node controller's grace period, the node first gets the
 * conditions that the controller would give it. Taints and evictions are left to the controllers.
 */
#include "common/api/conditions.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/informer.h"
#include "hollow-nodes/hollow.h"
#include "hollow-nodes/simulation.h"

static bool report_unknown(const char *name, const cJSON *object)
{
    static const char *const types[] = {"Ready", "MemoryPressure", "DiskPressure", "PIDPressure"};
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_set_str(patch, "metadata.resourceVersion", json_str(object, "metadata.resourceVersion"));
    for (size_t i = 0; i < ARRAY_LEN(types); i++)
        condition_set(conditions_ensure(patch), types[i], "Unknown", "NodeStatusUnknown",
                      "Kubelet stopped posting node status.");
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, name, "status"),
                      *text = json_text(patch);
    if (client_call(NULL, "PATCH", path, text, NULL) != 200)
        return false;
    event_post(object, NULL, "Normal", "NodeNotReady", "Node %s status is now: NodeNotReady", name);
    return true;
}

static bool sync_node(const char *name, const cJSON *object)
{
    struct node *node = node_named(name);
    if (!node)
        return true;
    if (!object || same_text(behavior_text(object), "unreachable")) {
        atomic_store(&node->silent, true);
        return !object || condition_is(object, "Ready", "Unknown") || report_unknown(name, object);
    }
    if (*behavior_text(object))
        event_post(object, NULL, "Warning", "InvalidAnnotation",
                   "on a node, the annotation " SIMULATE_ANNOTATION " can only be \"unreachable\"");
    if (!atomic_load(&node->silent))
        return true;
    if (!node_report_ready(node))
        return false;
    atomic_store(&node->silent, false);
    event_post(object, NULL, "Normal", "NodeReady", "Node %s status is now: NodeReady", name);
    watch_resync_node(node);
    return true;
}

static struct follower follower = {.sync = sync_node};

struct kube_object *node_object(const struct node *node)
{
    return informer_get(follower.informer, node->name);
}

bool outages_start(struct error **err)
{
    return follow(
        &follower, "nodes",
        "metadata.annotations metadata.labels spec.taints status.allocatable status.conditions.type status.conditions.status",
        err);
}
