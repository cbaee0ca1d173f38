/* What the configuration of a container, config.json in its bundle, says to a shim. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>
#include "common/base/error.h"

struct bundle {
    char *group;    /* whose shim is to take it: the pod's sandbox; NULL: its own */
    char *cgroup;   /* path of its control group; NULL: left to the runtime */
    bool systemd;   /* systemd runs and creates that group, whose path is "slice:prefix:name" */
    bool of_pod;    /* made by containerd's CRI, which asks for its pid only after the start */
    bool confined;  /* by AppArmor or SELinux */
    uid_t root_uid; /* the node's IDs of its root; 0 without a user namespace */
    gid_t root_gid;
};

bool bundle_read(struct bundle *b, const char *path, struct error **err);
void bundle_free(struct bundle *b);
