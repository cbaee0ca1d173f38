/* Directories that volumes are mounted at. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>
#include "common/base/error.h"
#include "common/base/strmap.h"

/* Its name in the table of mounts; caller frees. */
char *mount_point_name(const char *dir);
bool is_mount_point(const char *dir); /* of another file system than its parent's */
bool mounted_at(const char *dir);
/* What is mounted there, such as a device, or NULL. The caller frees it. */
char *mount_source_at(const char *dir);
/* Adds the directories that containerd's running containers write to, by container ID, if they are
 * on overlayfs. The caller frees the values. */
void find_writable_layers(struct strmap *paths);
/* A recursive bind that follows the mounts below `from`, but never changes them. Fails before
 * Linux 5.12. */
bool bind_as_slave(const char *from, const char *to);
/* Does nothing if dir is a mount point already. size: in bytes, or 0 for the kernel's default. */
bool mount_tmpfs(const char *dir, int64_t size, struct error **err);
/* Gives a bind mount a PersistentVolume's mountOptions. As with mount(8), those that belong to the
 * whole file system have no effect. */
bool apply_mount_options(const char *dir, const cJSON *options, struct error **err);
/* fsGroup, as the pod's fsGroupChangePolicy says. */
bool volume_give_to_group(const char *dir, const cJSON *pod, int64_t gid, struct error **err);
/* The same whatever the policy. */
bool apply_fs_group(const char *dir, int64_t gid, struct error **err);
