/* Members that lost their disks and are started as if nothing had been: no vote of theirs counts,
 * nothing that they begin anew replaces what others still have. */
#include <inttypes.h>
#include "common/log.h"
#include "common/mem.h"
#include "etcd-lite/members.h"
#include "etcd-lite/server_internal.h"

uint64_t members_data_of(void *userdata, uint64_t id)
{
    return data_ids_of(((struct server *)userdata)->data_ids, id);
}

/* Remembered is the data of members that have started: until then they may begin anew. */
void members_on_data(void *userdata, uint64_t id, uint64_t data_id)
{
    struct server *s = userdata;
    const struct member_info *m = state_member(&s->state, id);
    data_ids_heard(s->data_ids, id, data_id);
    if (m && *m->client_urls)
        data_ids_keep(s->data_ids, id);
}

static bool is_known_lost(const struct server *s, uint64_t id)
{
    for (size_t i = 0; i < s->n_lost; i++)
        if (s->lost[i] == id)
            return true;
    return false;
}

void members_on_other_data(void *userdata, uint64_t peer, uint64_t lost)
{
    struct server *s = userdata;
    if (is_known_lost(s, lost) || s->n_lost == MAX_MEMBERS)
        return;
    s->lost[s->n_lost++] = lost;
    if (lost == s->o.member_id && !s->ever_had_leader) {
        server_fail_advised(s, "This member has been started before, and its data is not here",
                            "another member remembers other data", LOST_DATA_ADVICE);
        return;
    }
    cleanup_free char *text = mem_printf("%016" PRIx64, peer);
    log_error(lost == s->o.member_id
                  ? "A member remembers data of this one that is gone: it may have the last copy"
                  : "A member has lost its data, and is turned away",
              "member", text, "advice", LOST_DATA_ADVICE);
    unsigned voters = 0, left = 0;
    for (unsigned i = 0; i < s->raft.configuration.n; i++) {
        const struct raft_server *r = &s->raft.configuration.servers[i];
        voters += r->role == RAFT_VOTER;
        left += r->role == RAFT_VOTER && !is_known_lost(s, r->id);
    }
    if (lost != s->o.member_id && left <= voters / 2)
        server_fail_advised(s, "Most members have lost their data, and this one has it still",
                            "their new, empty cluster must not overwrite it", LAST_COPY_ADVICE);
}

void members_keep_data(struct server *s)
{
    for (size_t i = 0; i < s->state.n_members; i++)
        if (*s->state.members[i].client_urls)
            data_ids_keep(s->data_ids, s->state.members[i].id);
}
