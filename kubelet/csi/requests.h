/* The calls that change a volume on the node. The caller holds the volume's lock.
 * https://github.com/container-storage-interface/spec/blob/master/spec.md#node-service-rpc */
#pragma once
#include "kubelet/csi/csi.h"

/* All members are borrowed. Those that a call does not use may be NULL. */
struct csi_request {
    const struct csi_driver *driver;
    const char *handle;
    const cJSON *volume; /* from volume_resolve() */
    const char *staging_path, *target_path;
    const char *mount_group;
    const cJSON *publish_context, *volume_context, *secrets;
    bool is_read_only;
};

bool csi_node_stage(const struct csi_request *r, struct error **err);
bool csi_node_publish(const struct csi_request *r, struct error **err);
bool csi_node_expand(const struct csi_request *r, int64_t bytes, struct error **err);
bool csi_node_unpublish(const struct csi_request *r, struct error **err);
bool csi_node_unstage(const struct csi_request *r, struct error **err);

/* Whether the driver has finished with the call that failed. Otherwise it may still be at work. */
bool csi_error_is_final(const struct error *failure);
