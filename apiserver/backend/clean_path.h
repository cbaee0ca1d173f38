/* The paths at which Kubernetes calls other servers. */
#pragma once

/* Decodes a URL's path, cleans it like Go's path.Join("/", path), and encodes it again: "//a/./b/"
 * becomes "/a/b". The caller frees the result. */
char *clean_url_path(const char *path);
/* Escapes a decoded path for a URL. The caller frees the result. */
char *escape_url_path(const char *decoded);
