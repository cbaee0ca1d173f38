/* Whether this member can do its work, and whether its data may be served yet.
 *
 * A follower learns whether it keeps up by a barrier: a linearizable read of its own. The commit
 * index in the leader's messages would not do. It is as late as those messages, and a new leader's
 * is out of date until it has committed an entry. */
#include <errno.h>
#include <sys/param.h>
#include "common/base/mem.h"
#include "common/linux/file_fault.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/server/raft_snapshot.h"
#include "etcd-lite/server/server_internal.h"

#define BARRIER_MS       2000 /* between two */
#define BARRIER_RETRY_MS 100
#define BEHIND_MS        5000 /* at least four election timeouts */
#define UNVERIFIED_FILE  "member/unverified"

enum kv_status health_of_disk(int failure)
{
    return !failure ? KV_OK : failure == ENOSPC ? KV_DISK_FULL : KV_DISK_FAILED;
}

static enum kv_status find_trouble(const struct server *s, const struct consensus_status *r)
{
    int failure = r->disk_failure ? r->disk_failure : snapshots_failure(s->snapshots);
    if (failure || r->disk_stalls)
        return failure ? health_of_disk(failure) : KV_DISK_FAILED;
    return s->behind && r->leader && r->state != CONSENSUS_LEADER ? KV_BEHIND : KV_OK;
}

enum kv_status server_trouble(const struct server *s)
{
    return atomic_load(&s->trouble);
}

enum kv_status health_refusal(const struct server *s)
{
    struct consensus_status r = consensus_status(s->raft);
    if (r.state != CONSENSUS_LEADER)
        return health_of_disk(r.disk_failure);
    /* Until then, the entries that wait show which member could lead instead. */
    if (!r.disk_stalls || !r.disk_failure)
        return KV_OK;
    return health_of_disk(r.disk_failure) == KV_DISK_FULL ? KV_NO_SPACE : KV_DISK_FAILED;
}

static bool is_barrier_late(const struct server *s)
{
    int64_t election_ms = (int64_t)atomic_load(&s->seen_election_ms);
    return server_now_ms() - s->barrier_ms >= MAX(BEHIND_MS, 4 * election_ms);
}

static void on_barrier(struct server *s, struct op *op, enum kv_status status)
{
    s->awaits_barrier = false;
    s->passed_barrier |= status == KV_OK;
    s->behind = is_barrier_late(s) || (s->behind && status != KV_OK);
    free(op);
}

static void request_barrier(struct server *s)
{
    struct op *op = mem_alloc(sizeof(*op));
    *op = (struct op){.kind = OP_READ, .done = on_barrier, .deadline_ms = server_deadline_ms(s)};
    s->awaits_barrier = true;
    s->barrier_ms = server_now_ms();
    queue_push(&s->reads, op);
}

void health_work(struct server *s)
{
    struct consensus_status r = consensus_status(s->raft);
    bool is_settled = s->passed_barrier && !s->behind;
    if (s->awaits_barrier && !r.leader)
        s->barrier_ms = server_now_ms();
    else if (s->awaits_barrier)
        s->behind |= is_barrier_late(s);
    else if (r.leader && !(is_settled && r.state == CONSENSUS_LEADER) &&
             server_now_ms() - s->barrier_ms >= (is_settled ? BARRIER_MS : BARRIER_RETRY_MS))
        request_barrier(s);
    if (r.leader)
        atomic_store(&s->met_leader, true);
    atomic_store(&s->trouble, find_trouble(s, &r));
}

void health_require_check(struct server *s, bool unverified)
{
    cleanup_free char *path = mem_printf("%s/" UNVERIFIED_FILE, s->o.data_dir);
    if (unverified)
        data_dir_write(path, "", 0, NULL); /* a full disk must not prevent the start */
    else if (!file_may_exist(path))
        return;
    s->unverified = s->o.initial_check = true;
    atomic_store(&s->initial_check_over, false);
}

void health_note_checked(struct server *s)
{
    cleanup_free char *path = mem_printf("%s/" UNVERIFIED_FILE, s->o.data_dir);
    if (s->unverified)
        data_dir_remove(path, NULL);
    server_note_initial_check(s);
}

bool server_is_checked(const struct server *s)
{
    return atomic_load(&s->initial_check_over) && !server_failed(s);
}

bool server_allows_local_read(const struct server *s)
{
    return server_is_checked(s) || (!atomic_load(&s->met_leader) && !server_failed(s));
}
