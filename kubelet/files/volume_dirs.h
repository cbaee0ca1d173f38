/* Reads the directories and JSON files in which the kubelet records its volumes. They are the
 * evidence that a volume is unused, so only a path that does not exist counts as empty. Any other
 * failure is an error. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include "common/base/error.h"

/* Appends the path of each entry of `dir` to the array `paths`. */
bool volume_dirs_list(const char *dir, cJSON *paths, struct error **err);
/* The same for PARENT/x/MIDDLE, for every entry x of `parent`. */
bool volume_dirs_list_nested(const char *parent, const char *middle, cJSON *paths,
                             struct error **err);
/* The directories of all pods' volumes of a plugin, such as "kubernetes.io~csi". */
bool volume_dirs_of_pods(const char *root_dir, const char *plugin, cJSON *paths,
                         struct error **err);

/* *content is the caller's, and NULL if the file does not exist. A file that is not a JSON object
 * fails with the reason VOLUME_FILE_DAMAGED. */
bool volume_file_read(const char *path, cJSON **content, struct error **err);
#define VOLUME_FILE_DAMAGED "Damaged"
/* Replaces the file atomically, and creates its directory. */
bool volume_file_write(const char *path, const cJSON *content, struct error **err);
