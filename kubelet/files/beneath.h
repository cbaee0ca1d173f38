/* Opens paths that others control, without leaving a directory. */
#pragma once

/* Opens `path` below the directory `root` with these flags of open(). Symbolic links, also absolute
 * ones, are followed if they end inside `root`. Returns a descriptor, or -1 and errno, which is
 * EXDEV for a path that leads outside. Needs Linux 5.6. */
int open_beneath(int root, const char *path, int flags);
