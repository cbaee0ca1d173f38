/* Paths as text. Nothing here looks at the file system. */
#pragma once

/* Go's path.Join("/", path): "a//./b/../c/" becomes "/a/c". The caller frees the result. */
char *path_clean_absolute(const char *path);
