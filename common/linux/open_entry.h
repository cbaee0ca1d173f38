/* Opens one entry of a directory that others can change. */
#pragma once
#include <stdbool.h>

/* Like openat() with O_NOFOLLOW and O_CLOEXEC. Unless may_be_mount, fails with EXDEV if something
 * is mounted on the entry, also from the same file system. */
int open_entry(int directory, const char *name, int flags, bool may_be_mount);
