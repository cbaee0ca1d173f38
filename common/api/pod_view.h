/* A read-only view of all pods, with only what is needed to enforce NetworkPolicies. Every node may
 * read it as kube-proxy, so it must show nothing else of a pod. */
#pragma once

#define POD_VIEW_GROUP       "networking.skiff.dev"
#define POD_VIEW_API_VERSION POD_VIEW_GROUP "/v1"
/* As paths of json_fields.h. */
#define POD_VIEW_FIELDS                                                                            \
    "metadata.name metadata.namespace metadata.uid metadata.resourceVersion metadata.labels "      \
    "metadata.deletionTimestamp spec.nodeName spec.hostNetwork spec.containers.ports "             \
    "spec.containers.restartPolicy spec.initContainers.ports spec.initContainers.restartPolicy "   \
    "spec.containers.securityContext.privileged spec.containers.securityContext.capabilities.add " \
    "spec.initContainers.securityContext.privileged "                                              \
    "spec.initContainers.securityContext.capabilities.add "                                        \
    "status.phase status.podIP status.podIPs"
/* Skiff's version on a Node. Earlier releases, whose kube-proxy reads whole pods, do not set it. */
#define NODE_RELEASE_ANNOTATION "skiff.dev/release"
