/* Gives each pod with `hostUsers: false` a range of the node's user and group IDs.
 * https://kubernetes.io/docs/concepts/workloads/pods/user-namespaces/ */
#pragma once
#include "kubelet/cri/translate.h"

enum { USER_NAMESPACE_UNIT = 65536 }; /* the default size of a range; others are multiples */

struct user_namespace_options {
    const char *root_dir; /* the kubelet's */
    const char *etc_dir;  /* has the files subuid and subgid */
    uint32_t ids_per_pod;
};

/* Returns the pod's range, and allocates one if it has none. The range stays taken until the pod's
 * directory is removed. Any thread may call this. */
bool user_namespace_ensure(const struct user_namespace_options *options, const char *pod_uid,
                           struct id_range *range, struct error **err);

/* Fails if the securityContext of a pod's spec or of a container names an ID that the node's own
 * user namespace lacks, or if a pod asks for a user namespace inside that one. */
bool user_namespace_check_ids(const cJSON *owner, struct error **err);
