/* What a member takes part in while its disk fails or lags. It does not vote or stand for election
 * until the disk works again, and it takes no more entries than it can be expected to store. */
#include "etcd-lite/raft/consensus_internal.h"
#include "etcd-lite/raft/log_disk.h"

#define BACKLOG_MAX ((size_t)32 << 20)

int admission_disk_failure(const struct consensus *c)
{
    return c->disk ? log_disk_failure(c->disk) : 0;
}

bool admission_allows(const struct consensus *c, const struct raft_message *m, bool incoming)
{
    bool elects = m->type == RAFT_REQUEST_VOTE || m->type == RAFT_REQUEST_VOTE_RESULT ||
                  (m->type == RAFT_TIMEOUT_NOW && incoming); /* it may still hand over */
    return !elects || !admission_disk_failure(c);
}

/* Turns the message into a heartbeat. A refusal would make the leader send all missing entries with
 * every heartbeat. So if the log is known to match the leader's, the message is made to fit it. */
void admission_limit_entries(struct consensus *c, struct raft_append_entries *a)
{
    if (c->backlog_bytes < BACKLOG_MAX && !c->disk_stalls && !admission_disk_failure(c))
        return;
    raft_guard_drop_entries(a);
    raft_index last = raft_last_index(&c->raft);
    if (a->prev_log_index > last && libraft_term_of(&c->raft, last) == a->term) {
        a->prev_log_index = last;
        a->prev_log_term = a->term;
    }
}
