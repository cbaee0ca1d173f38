/* Removes what a cluster has put on this machine. The services must be stopped first. */
#pragma once
#include "skiff/machine/machine.h"

/* Kills the containers, and removes their mounts and cgroups and the cluster's network. */
bool cleanup_pods(const struct machine *machine, struct error **err);
/* Deletes configuration, keys, images and the store. Backups stay, and so does whatever is mounted
 * below these directories. */
bool cleanup_files(const struct machine *machine, bool delete_volumes, struct error **err);
