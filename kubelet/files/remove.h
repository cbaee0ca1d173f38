/* rm -r for directories that others mount things into. */
#pragma once
#include <stdbool.h>
#include "common/error.h"

/* Follows no link and enters no other mount, bind mounts of the same file system included: what is
 * mounted below path stays with all that it shows, and the answer is false. True as well when there
 * was nothing. */
bool remove_tree(const char *path, struct error **err);
