/* Changes to files and directories that survive a power cut once the function has returned. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include "common/error.h"

/* Syncs the directory that contains the path. */
bool durable_sync_parent(const char *path, struct error **err);
/* Creates or atomically replaces a file that only its owner may read. */
bool durable_write(const char *path, const void *data, size_t len, struct error **err);
bool durable_mkdir(const char *path, struct error **err);  /* it may exist already */
bool durable_remove(const char *path, struct error **err); /* a file or a tree; it may be missing */
bool durable_move(const char *from, const char *to, struct error **err); /* `from` may be missing */
