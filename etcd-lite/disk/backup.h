/* A backup: the state as a database file of etcd's (bbolt), which etcdctl checks and restores. */
#pragma once
#include "etcd-lite/disk/snapshot.h"

struct backup;
struct backup *backup_begin(struct state *s, uint64_t applied); /* raft thread; holds the store */
/* Writes the file in a directory, or in memory if that is NULL (any thread, slow). -1 on failure;
 * else a descriptor of a file without a name. */
int backup_write(struct backup *b, const char *dir, uint64_t *size, struct error **err);
void backup_end(struct backup *b); /* raft thread */

/* A version as etcd stores it: under its revision's name (not terminated; "t" at the end marks a
 * deletion), whose length is returned; the value is added to `value`. */
#define REVISION_KEY 17
size_t backup_record(const struct kv_version *v, char key[REVISION_KEY + 1], struct buf *value);
