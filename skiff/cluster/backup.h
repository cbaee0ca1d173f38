/* Backups: a gzip-compressed tar archive that holds store.db, which is a snapshot in etcd's format,
 * and a copy of /etc/kubernetes under kubernetes/. */
#pragma once
#include "skiff/machine/machine.h"

#define BACKUP_SNAPSHOT "store.db"
#define BACKUP_CONFIG   "kubernetes"

/* Returns a new file name in the backup directory. The caller frees it. */
char *backup_new_path(const struct machine *machine, bool scheduled);
/* The file appears only when it is complete and on disk. */
bool backup_write(const struct machine *machine, const char *path, struct error **err);
/* Writes a scheduled backup if one is due, and deletes the oldest beyond backup.keep. */
bool backup_run_schedule(const struct machine *machine, struct error **err);
/* The age in seconds of the newest backup in the backup directory, or -1. */
int64_t backup_newest_age(const struct machine *machine);
bool backup_is_archive(const char *path);
/* Unpacks into an emptied directory. */
bool backup_unpack(const char *path, const char *directory, struct error **err);
