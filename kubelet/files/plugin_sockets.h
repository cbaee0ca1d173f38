/* Finds the sockets through which plugins register with the kubelet. */
#pragma once
#include <cjson/cJSON.h>

/* Returns {path: stamp} of the sockets in a directory and its subdirectories, which the caller
 * frees. A socket's stamp changes when it is replaced. Names that begin with a dot are skipped.
 * Each directory is added to the inotify descriptor, which may be -1. */
cJSON *plugin_sockets_find(const char *directory, int notify_fd);
