#include "tools/skiff/agent/release_mark.h"
#include "common/api/pod_view.h"
#include "common/base/mem.h"
#include "common/program/component.h"
#include "tools/skiff/cluster/api.h"

void release_mark_node(const struct machine *machine)
{
    static bool is_done;
    if (is_done || !machine_runs_pods(machine) || json_get(machine->state, "trial"))
        return;
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, NULL);
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, machine_name(machine), NULL);
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_map_set_str(json_ensure_object(patch, "metadata.annotations"), NODE_RELEASE_ANNOTATION,
                     SKIFF_VERSION);
    cleanup_json cJSON *node = client ? kube_merge_patch(client, path, patch, NULL) : NULL;
    is_done = node != NULL;
}
