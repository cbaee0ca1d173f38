/* Notices that a disk is not mounted. Without the disk, its mount point is an ordinary directory,
 * in which a program would start with no data or with an old copy. */
#pragma once
#include <stdbool.h>
#include "common/base/error.h"

/* Adds the mount point that holds `path` to the file `record`. Failures are logged. */
void disks_remember(const char *record, const char *path);
/* Fails if `path`, which need not exist, is at or below a mount point that is in the record or in
 * /etc/fstab, and nothing is mounted there. */
bool disks_check(const char *record, const char *path, struct error **err);
/* Resolves the links in the part of the path that exists; "/" becomes "". The caller frees it. */
char *disks_resolve_path(const char *path);
