/* What the parts of local volumes share: mounting (local.c), formatting (local_device.c), and the
 * directories of the provisioner skiff.dev/local-path (local_path.c). */
#pragma once
#include "kubelet/files/volume_lock.h"
#include "kubelet/volume/type.h"
#include "kubelet/volume/volume.h"

#define LOCAL_PLUGIN "kubernetes.io~local-volume"

/* Locks the directory or device at `path`, by whichever name a volume has it. */
struct volume_lock *local_volume_lock(const char *path, int64_t wait_ms, struct error **err);

struct local_users {
    bool has_name;   /* another pod has, or is setting up, the PersistentVolume of that name */
    bool is_mounted; /* another pod has the directory or device mounted, by any name */
};
/* `own_dir` is the caller's own mount point, or NULL. */
bool local_volume_find_users(const struct volume_node *n, const char *name, const char *path,
                             const char *own_dir, struct local_users *users, struct error **err);

/* Mounts the file system of the block device `path` at v->dir. Unless another pod has it mounted,
 * the device is checked first, or formatted if it is blank. */
bool local_device_mount(const struct pod_volume *v, const char *path, bool is_mounted_elsewhere,
                        struct error **err);

/* If the mounted volume is a block device, grows its file system after the device and the
 * PersistentVolume have grown (local_expand.c). The result is an Event. */
void local_device_expand(const struct pod_volume *v);
/* Grows the file system on `path`, which is mounted at v->dir, to the size of the device. */
bool local_device_grow(const struct pod_volume *v, const char *path, struct error **err);

/* Creates the directory of a new local-path volume. Fails if one that has existed is missing. */
bool local_path_create(const struct pod_volume *v, const char *path, struct error **err);
