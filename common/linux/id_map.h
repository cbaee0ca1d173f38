/* The user and group IDs that exist for this process. Under rootless Podman or Docker there are
 * few, and capabilities count only inside the namespace; see user_namespaces(7). */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#define ID_MAP_USERS  "/proc/self/uid_map"
#define ID_MAP_GROUPS "/proc/self/gid_map"

/* Returns how many consecutive IDs, from `first` on, the map in this file has. Without the file,
 * as on a kernel without user namespaces, all IDs exist. */
uint32_t id_map_count_from(const char *path, uint32_t first);

/* Whether this process is in a user namespace that lacks some of the kernel's IDs. */
bool id_map_is_partial(void);
