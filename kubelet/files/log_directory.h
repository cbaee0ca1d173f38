/* The directories of containers' logs. The system may empty /var/log at any time. */
#pragma once
#include <cjson/cJSON.h>
#include "common/base/error.h"

/* Creates an absolute path and its parents. Where one of them is a symbolic link whose target is
 * gone, as after a boot with the logs in memory, it creates that target. */
bool log_directory_create(const char *path, struct error **err);
/* Creates the link in /var/log/containers, where log collectors look, if it is missing. */
void log_directory_link(const cJSON *pod, const char *container, const char *id,
                        const char *log_path);
void log_directory_unlink(const cJSON *pod, const char *container, const char *id);
/* The paths of a log's rotated files, oldest first. Removes what an interrupted compression left.
 * The caller frees the array and each path. */
char **log_directory_rotated(const char *path, size_t *count);
/* Removes a dead container's log and its rotated files. The path may be NULL or empty. */
void log_directory_remove(const char *log_path);
