/* Keeps a follower that is several rotations behind from skipping a part of the log. */
#pragma once
#include <stdbool.h>
#include "common/base/error.h"

/* fd has been rotated away from path, and *next is open on the file that is there now. If other
 * files were rotated in between, *next is replaced by the first of them. Fails, and closes *next,
 * if that file has been compressed or may have been removed. */
bool log_rotation_find_next(int fd, const char *path, int *next, struct error **err);
