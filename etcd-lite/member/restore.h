/* A new cluster from a backup: of etcd-lite's or of etcd's (etcdctl snapshot save), or the data
 * directory of a member that does not run. */
#pragma once
#include "etcd-lite/member/cluster.h"
#include "etcd-lite/kv/state.h"

/* Makes the data directory of one member of the new cluster; with the same backup and flags, each
 * member makes its own. The directory must not be one already. */
struct restore_options {
    const char *backup; /* a file, or a data directory */
    bool skip_hash_check;
    /* By how much revisions go on after the backup's last. Clients may have seen revisions that the
     * backup does not have: with a bump all that they know counts as compacted, and they list anew.
     * 0: revisions go on as they are. */
    int64_t bump_revision;
    size_t offset; /* where in the file the backup begins */
};
bool restore_member(const struct restore_options *r, const struct cluster_options *o,
                    struct error **err);
/* What is in a database file; the state is fresh. */
bool restore_read(const uint8_t *data, size_t len, struct state *s, struct error **err);
/* Checks a backup file, and visits the keys of its last revision in order. Values are not copied
 * into memory. */
bool restore_list_keys(const char *path, void (*visit)(void *userdata, struct bytes key),
                       void *userdata, int64_t *revision, struct error **err);
