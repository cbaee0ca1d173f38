#include "controller-manager/framework/cached_fields.h"
#include "common/json/json.h"
#include "common/json/json_trimmed.h"
#include "common/base/text.h"
#include "controller-manager/framework/objects.h"

#define FOLLOWED_CONDITIONS "Ready,DisruptionTarget,PodResizePending"

#define CONTAINER(list) list ".name " list ".ports " list ".resources " list ".restartPolicy "
#define CONTAINER_STATUS(list)                                                                     \
    list ".name " list ".restartCount " list ".state.terminated.exitCode " list                    \
         ".state.terminated.finishedAt " list ".state.waiting.reason " list ".resources " list     \
         ".allocatedResources "

// clang-format off
static const char pod_fields[] =
    "metadata -metadata.generateName "
    "spec.nodeName spec.hostname spec.subdomain spec.tolerations spec.affinity "
    "spec.activeDeadlineSeconds spec.priorityClassName spec.overhead spec.resources "
    "spec.resourceClaims spec.volumes.name spec.volumes.persistentVolumeClaim "
    "spec.volumes.ephemeral "
    CONTAINER("spec.containers")
    CONTAINER("spec.initContainers")
    "status.phase status.reason status.podIP status.podIPs status.startTime "
    "status.conditions.type status.conditions.status status.conditions.lastTransitionTime "
    "status.conditions.reason status.resourceClaimStatuses status.extendedResourceClaimStatus "
    CONTAINER_STATUS("status.containerStatuses")
    CONTAINER_STATUS("status.initContainerStatuses")
    CONTAINER_STATUS("status.ephemeralContainerStatuses");
// clang-format on

static const char node_fields[] = "metadata spec status.conditions status.addresses "
                                  "status.allocatable status.volumesInUse status.volumesAttached";

static void keep_items(cJSON *parent, const char *list, bool (*is_read)(const cJSON *item))
{
    cJSON *items = json_get(parent, list);
    for (cJSON *item = items ? items->child : NULL, *next; item; item = next) {
        next = item->next;
        if (!is_read(item))
            cJSON_Delete(cJSON_DetachItemViaPointer(items, item));
    }
    if (items && !items->child)
        json_remove(parent, list);
}

static bool is_claim(const cJSON *volume)
{
    return json_get(volume, "persistentVolumeClaim") || json_get(volume, "ephemeral");
}

static bool is_followed(const cJSON *condition)
{
    return one_of(json_str_or(condition, "type", ""), FOLLOWED_CONDITIONS);
}

static void strip_pod(cJSON *pod)
{
    cJSON *status = json_get(pod, "status");
    keep_items(json_get(pod, "spec"), "volumes", is_claim);
    /* A Job's failure policy can name any condition. */
    if (strcmp(json_str_or(controller_ref(pod), "kind", ""), "Job") != 0) {
        keep_items(status, "conditions", is_followed);
        json_mark_trimmed(json_get(status, "conditions"), true, FOLLOWED_CONDITIONS);
    }
    if (json_get(status, "podIP") && cJSON_GetArraySize(json_get(status, "podIPs")) == 1)
        json_remove(status, "podIPs");
}

/* StatefulSets hold references to all their pods, so those stay trees. */
static const char *family_of_pod(const cJSON *pod)
{
    const cJSON *owner = controller_ref(pod);
    const char *kind = json_str_or(owner, "kind", "");
    if (same_text(kind, "StatefulSet"))
        return NULL;
    /* Many Jobs have only one pod. */
    return same_text(kind, "Job") ? "" : json_str_or(owner, "uid", "");
}

static const char *one_family(const cJSON *object)
{
    (void)object;
    return "";
}

void choose_cached_fields(struct informer_options *options)
{
    /* There are many of these, and controllers read only a few at a time. */
    if (one_of(options->resource,
               "deployments,replicasets,endpoints,endpointslices,ipaddresses,leases"))
        options->packed_family = one_family;
    if (strcmp(options->api_version, "v1") != 0)
        return;
    if (!strcmp(options->resource, "pods")) {
        options->fields = pod_fields;
        options->strip = strip_pod;
        options->packed_family = family_of_pod;
    } else if (!strcmp(options->resource, "nodes")) {
        options->fields = node_fields;
    }
}
