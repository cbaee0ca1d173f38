/* A leader's linearizable reads (the Raft thesis, section 6.4). */
#include "member_test.h"

static uint64_t last_answer[4];
#define peers_send(peers, to, type, payload, len) is_sent(payload)
#define peers_answer(peers, connection, type, payload, len)                                        \
    ((void)(peers), (void)(connection), memcpy(last_answer, payload, len))

static bool is_sent(const void *payload)
{
    return payload != NULL;
}

#include "etcd-lite/server/confirm.c"

static unsigned served;

static void count_read(struct server *s, struct op *op, enum kv_status status)
{
    (void)s, (void)op;
    ck_assert_int_eq(status, KV_OK);
    served++;
}

static void setup(void)
{
    create_cluster("vvvvl");
    fake.raft.committed = fake.raft.applied = 7;
    served = 0;
}

static void begin_read(struct op *read)
{
    *read = (struct op){.kind = OP_READ, .done = count_read};
    queue_push(&server.reads, read);
    reads_work(&server);
}

static void receive(uint64_t from, uint8_t type, uint64_t first, uint64_t second)
{
    const uint64_t frame[2] = {first, second};
    reads_on_frame(&server, from, 1, type, (const uint8_t *)frame, sizeof(frame));
    reads_work(&server);
}

static void confirm_by_majority(void)
{
    uint64_t round = server.round_id;
    receive(SECOND, FRAME_PONG, round, true);
    receive(THIRD, FRAME_PONG, round, true);
}

START_TEST(needs_a_majority_of_voters_in_this_term_and_round)
{
    struct op read;
    begin_read(&read);
    receive(SECOND, FRAME_PONG, server.round_id, true);
    receive(SECOND, FRAME_PONG, server.round_id, true);
    receive(FIFTH, FRAME_PONG, server.round_id, true);
    receive(THIRD, FRAME_PONG, server.round_id, false);
    receive(THIRD, FRAME_PONG, server.round_id - 1, true);
    ck_assert_uint_eq(served, 0);
    receive(THIRD, FRAME_PONG, server.round_id, true);
    ck_assert_uint_eq(served, 1);
}
END_TEST

START_TEST(a_later_read_needs_its_own_confirmation)
{
    struct op first, second;
    begin_read(&first);
    begin_read(&second);
    confirm_by_majority();
    reads_work(&server);
    ck_assert_uint_eq(served, 1);
    confirm_by_majority();
    ck_assert_uint_eq(served, 2);
}
END_TEST

START_TEST(waits_until_the_commit_index_is_applied)
{
    struct op read;
    fake.raft.committed++;
    begin_read(&read);
    confirm_by_majority();
    ck_assert_uint_eq(served, 0);
    fake.raft.applied++;
    reads_work(&server);
    ck_assert_uint_eq(served, 1);
}
END_TEST

START_TEST(waits_for_an_entry_of_its_own_term)
{
    struct op read;
    server.noop_applied = TERM - 1;
    begin_read(&read);
    confirm_by_majority();
    ck_assert_uint_eq(served, 0);
    server.noop_applied = TERM;
    reads_work(&server);
    confirm_by_majority();
    ck_assert_uint_eq(served, 1);
}
END_TEST

START_TEST(a_deposed_leader_serves_nothing)
{
    struct op read;
    begin_read(&read);
    fake.raft.state = CONSENSUS_FOLLOWER;
    confirm_by_majority();
    ck_assert_uint_eq(served, 0);
}
END_TEST

START_TEST(a_follower_confirms_only_the_leader_of_its_term)
{
    fake.raft.state = CONSENSUS_FOLLOWER;
    for (uint64_t term = TERM - 1; term <= TERM + 1; term++) {
        receive(SECOND, FRAME_PING, term, 42);
        ck_assert(last_answer[0] == 42 && last_answer[1] == (term == TERM));
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("leader reads");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, setup, free_cluster);
    tcase_add_test(t, needs_a_majority_of_voters_in_this_term_and_round);
    tcase_add_test(t, a_later_read_needs_its_own_confirmation);
    tcase_add_test(t, waits_until_the_commit_index_is_applied);
    tcase_add_test(t, waits_for_an_entry_of_its_own_term);
    tcase_add_test(t, a_deposed_leader_serves_nothing);
    tcase_add_test(t, a_follower_confirms_only_the_leader_of_its_term);
    suite_add_tcase(s, t);
    return suite_run(s);
}
