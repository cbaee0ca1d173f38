/* Prepares the archive of an image that comes with Skiff for `ctr images import`. containerd 1.6
 * imports no compressed archives, and it stores every blob before it notices that it has it. */
#pragma once

/* Returns a descriptor from which the plain archive can be read, or -1 if the file is missing or
 * damaged. It may be compressed with gzip. Unless `known_blobs` is NULL, the blobs that have a file
 * of their name in that directory are left out. */
int bundled_archive_open(const char *path, const char *known_blobs);
