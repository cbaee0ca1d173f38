/* Paths as text. Nothing here looks at the file system. */
#pragma once
#include <stdbool.h>

/* Go's path.Join("/", path): "a//./b/../c/" becomes "/a/c". The caller frees the result. */
char *path_clean_absolute(const char *path);
/* Is "." or ".." one of its segments? */
bool path_has_dot_segment(const char *path);
