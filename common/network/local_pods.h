/* Keeps Services, names and NetworkPolicies right on a node that is cut off. Its pods get new
 * addresses after a reboot, and no controller can update the EndpointSlices. So the kubelet writes
 * LOCAL_PODS_FILE, and kube-proxy, DNS and the ingress controller correct their saved objects by
 * it:
 *
 *   {"node": NAME, "dnsReady": BOOL, "readyIngress": NAME OF THE POD OF local_ingress.h,
 *    "pods": {"NAMESPACE/NAME": {"podIPs": [...], "ready": BOOL}}}
 */
#pragma once
#include "common/json/json.h"

#define LOCAL_PODS_DIR  "/run/skiff/local-pods"
#define LOCAL_PODS_FILE LOCAL_PODS_DIR "/pods.json"
/* As a label with "true", marks the nodes. As an annotation with "false", excludes a pod. */
#define OFFLINE_RESTART_KEY "skiff.dev/offline-restart"
/* The DaemonSet and Service in kube-system that replace kube-dns, and their k8s-app label. */
#define OFFLINE_DNS_NAME "dns-offline"

bool local_pods_is_offline_dns(const cJSON *pod);
/* An `adapt` function of common/client/offline.h, whose context is that file. */
bool local_pods_adapt(const char *resource, cJSON *object, const cJSON *context);
/* Calls offline_enable() with these. Does nothing if the directory is NULL or empty. */
bool local_pods_enable_offline(const char *directory, struct error **err);
