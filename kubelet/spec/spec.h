/* What a Pod object says: questions about the JSON that several parts of the kubelet ask. Never
 * changes it. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "common/base/buf.h"
#include "common/base/error.h"
#include "common/api/pod_qos.h"
#include "common/pod/containers.h"

bool pod_is_critical(const cJSON *pod);
bool pod_strict_groups(const cJSON *pod); /* no groups that only the image knows */
bool pod_wants_cluster_dns(const cJSON *pod);
/* "net/ipv4/tcp_syncookies" becomes "net.ipv4.tcp_syncookies". The caller frees the result. */
char *sysctl_with_dots(const char *name);
/* Whether the status shows that each of its regular containers has been started at some time. */
bool pod_has_run(const cJSON *pod);

/* A JSON number as an integer, at the ends of the range when it lies beyond. */
int64_t number_value(const cJSON *number);

struct pod_resources {
    int64_t cpu_request_milli, memory_request; /* effective, with init containers */
    int64_t cpu_limit_milli, memory_limit;     /* -1 unless all containers have one */
};
void pod_effective_resources(const cJSON *pod, struct pod_resources *out);
/* One resource of a container; the request falls back to the limit. -1 when there is none. */
int64_t container_resource(const cJSON *container, bool limit, const char *resource);
/* The container's limit, or else its pod's. Not positive when there is none. */
int64_t container_limit(const cJSON *pod, const cJSON *container, const char *resource);

/* FNV-1a (32 bit) over what makes a running container another one: name and image. */
uint64_t container_hash(const cJSON *container);
/* The hash of containers that release skiff.2 or an earlier one has started. */
uint64_t container_former_hash(const cJSON *container);

/* The hostname inside the pod, and its domain ("" if none). */
void pod_hostname(const cJSON *pod, const char *cluster_domain, struct buf *hostname,
                  struct buf *domain);

/* --- downward API --- */
struct downward_source {
    const cJSON *pod;
    const char *node_name, *host_ip,
        *pod_ips; /* pod_ips comma-joined, first is primary; NULL if not known yet */
    int64_t allocatable_cpu_milli, allocatable_memory, allocatable_ephemeral;
    const char *seen; /* when the kubelet first saw the pod; may be NULL */
    const char
        *empty_dirs; /* the directory of the pod's emptyDir volumes, for fileKeyRef; or NULL */
};
/* Appends the value. fieldRef paths of environment variables and volumes. */
bool downward_field(const struct downward_source *s, const char *path, struct buf *out,
                    struct error **err);
/* resourceFieldRef; container: the one it is about when the reference names none. */
bool downward_resource(const struct downward_source *s, const cJSON *container, const cJSON *ref,
                       struct buf *out, struct error **err);

/* Members that a pod's volume gets from its claim's PersistentVolume. */
#define VOLUME_PV            "pv" /* its name */
#define VOLUME_CLAIM         "claim"
#define VOLUME_CLAIM_UID     "claimUID"
#define VOLUME_CLAIM_SIZE    "claimCapacity"
#define VOLUME_GID           "gid" /* a supplemental group for the pod's containers */
#define VOLUME_READONLY      "claimReadOnly"
#define VOLUME_OURS          "localPath" /* its directory is for us to make */
#define VOLUME_CREATED       "created"   /* that directory has existed */
#define VOLUME_ACCESS_MODES  "accessModes"
#define VOLUME_MOUNT_OPTIONS "mountOptions"
#define VOLUME_BLOCK         "block" /* volumeMode Block: a device */
#define VOLUME_USED_BY_OTHER_POD                                                                   \
    "volume uses the ReadWriteOncePod access mode and is already in use by another pod"
