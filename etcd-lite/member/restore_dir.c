/* Reads a stopped member's data directory as a backup: loads its snapshot and applies the log
 * behind it. The disk does not say what was committed, so every entry is applied, also one that no
 * client was told of. The old cluster's members and alarms are dropped. */
#include "etcd-lite/member/restore_dir.h"
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "etcd-lite/wire/entry.h"
#include "etcd-lite/kv/members.h"
#include "etcd-lite/disk/snapshot.h"
#include "etcd-lite/member/cluster.h"
#include "etcd-lite/raft/consensus.h"

struct replay {
    struct state *state;
    const char *snapshots;
};

static bool apply_entry(void *data, const void *entry, size_t len)
{
    struct state *s = ((struct replay *)data)->state;
    struct entry_reader r;
    cleanup_arena struct arena a = {0};
    uint64_t seq;
    struct command c;
    if (!entry_open(&r, entry, len))
        return false;
    while (entry_next(&r, &seq, &c, &a))
        state_apply_unanswered(s, &c, &a);
    return r.left == 0;
}

static bool load_snapshot(void *data, const void *snapshot, size_t len, struct error **err)
{
    const struct replay *replay = data;
    struct snapshot_list list;
    bool ok = snapshot_list_decode(&list, snapshot, len, err) &&
              snapshot_load(replay->state, &list, replay->snapshots, err);
    snapshot_list_clear(&list);
    return ok;
}

int restore_lock_dir(const char *data_dir, struct error **err)
{
    cleanup_free char *lock = mem_printf("%s/member/lock", data_dir);
    int fd = open(lock, O_RDWR | O_CLOEXEC);
    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    if (fd < 0)
        error_set_errno(err, errno, "%s is not an etcd-lite data directory", data_dir);
    else
        error_setf(err, "a member runs on the data directory %s: stop it first", data_dir);
    if (fd >= 0)
        close(fd);
    return -1;
}

bool restore_read_dir(const char *data_dir, int64_t committed, struct state *s, struct error **err)
{
    cleanup_free char *raft = mem_printf("%s/member/raft", data_dir),
                      *snapshots = mem_printf("%s/member/snap", data_dir);
    struct consensus_reader reader = {&(struct replay){s, snapshots}, load_snapshot, apply_entry};
    uint64_t member = cluster_member_of(data_dir);
    struct consensus_files files = {
        .committed = committed, .is_own_snapshot = snapshot_list_is_by, .data = &member};
    bool ok = consensus_read_log(raft, &files, &reader, err);
    /* Who belonged to the cluster, and what was wrong with them, is the past. */
    state_clear_members(s);
    s->members_known = false;
    s->n_alarms = 0;
    return ok;
}
