/* A server whose Raft and connections are set by the test. Include it before the source file that
 * is tested. The IDs of members count from 1, and the server is the first. */
#pragma once
#include "common/base/mem.h"
#include "common/program/component.h"
#include "etcd-lite/kv/members.h"
#include "etcd-lite/server/server_internal.h"
#include "kv_test.h"
#include "tests/unit/suite.h"

enum { SELF = 1, SECOND, THIRD, FOURTH, FIFTH, STRANGER, CLUSTER_ID = 77, TERM = 5 };
static struct server server;
static struct fake {
    struct consensus_status raft;
    enum consensus_role roles[STRANGER + 1];
    uint64_t match_index;
    bool down[STRANGER + 1];
    bool repairs, stops;
} fake;

static inline unsigned count_voters(void)
{
    unsigned count = 0;
    for (size_t i = 0; i < ARRAY_LEN(fake.roles); i++)
        count += fake.roles[i] == CONSENSUS_VOTER;
    return count;
}

static inline struct consensus_server find_server(uint64_t id)
{
    return (struct consensus_server){.id = id, .role = fake.roles[id]};
}

#define consensus_status(c)          ((void)(c), fake.raft)
#define consensus_server(c, i)       ((void)(c), find_server((i) + 1))
#define consensus_find(c, id)        ((void)(c), find_server(id))
#define consensus_voters(c)          ((void)(c), count_voters())
#define consensus_match_index(c, id) ((void)(c), (void)(id), fake.match_index)
#define node_is_leader(s)            ((void)(s), fake.raft.state == CONSENSUS_LEADER)
#define node_term(s)                 ((void)(s), fake.raft.term)
#define peers_is_up(peers, id)       ((void)(peers), !fake.down[id])
#define server_repair(...)           (fake.repairs = true)
#define server_fail_advised(...)     (fake.stops = true)
#define component_request_stop()     (fake.stops = true)

/* Takes `url`, which may be NULL. */
static inline char **list_of_url(char *url)
{
    char **list = mem_alloc(2 * sizeof(*list));
    list[0] = url;
    return list;
}

/* One letter for each member: v is a voter, l a learner, and n a new voter that has never started.
 * A capital means that it is not connected. The server leads. */
static inline void create_cluster(const char *members)
{
    size_t count = strlen(members);
    server = (struct server){.o = {.member_id = SELF, .cluster_id = CLUSTER_ID}};
    server.noop_applied = TERM;
    server.ready = true;
    fake = (struct fake){.raft = {.state = CONSENSUS_LEADER, .term = TERM, .last_index = 1000}};
    fake.raft.n_servers = (unsigned)count;
    state_init(&server.state, test_now_ms);
    server.state.members_known = true;
    server.state.n_members = count;
    server.state.members = mem_alloc(count * sizeof(struct member_info));
    for (size_t id = 1; id <= count; id++) {
        char kind = members[id - 1];
        bool started = !strchr("nN", kind);
        fake.roles[id] = strchr("vV", kind) ? CONSENSUS_VOTER : CONSENSUS_STANDBY;
        fake.down[id] = strchr("VLN", kind) != NULL;
        server.state.members[id - 1] = (struct member_info){
            .id = id,
            .name = mem_strdup(started ? "member" : ""),
            .client_urls = list_of_url(started ? mem_strdup("http://127.0.0.1:2379") : NULL),
            .peer_urls = list_of_url(mem_printf("http://127.0.0.%zu:2380", id)),
            .learner = strchr("lL", kind) != NULL};
    }
}

/* Removes the oldest proposal from the queue. All fields are NULL if there is none. */
static inline struct command take_proposal(struct arena *arena)
{
    struct command command = {0};
    struct op *op = queue_pop(&server.unsent);
    if (!op)
        return command;
    const char *wire = arena_dup(arena, op->wire.data, op->wire.len);
    ck_assert(msg_decode(&command_type, wire, op->wire.len, &command, arena));
    op_finish(&server, op, KV_STOPPED);
    return command;
}

static inline void free_cluster(void)
{
    ck_assert_msg(!server.unsent.head, "an unexpected command was proposed");
    state_clear(&server.state);
}
