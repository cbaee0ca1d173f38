/* consensus.h on replaced time, disks and network. Each test runs with several seeds, and all
 * durations are simulated. */
#include "consensus_test.h"
#include "tests/unit/suite.h"

enum { SEEDS = 8, ELECTION_MS = 20000, REPLICATION_MS = 1000 };

static struct member *leader_after(int ms)
{
    run_ms(ms);
    struct member *leader = NULL;
    for (struct member *m = world.members; m < world.members + MEMBERS; m++)
        if (m->raft && consensus_status(m->raft).state == CONSENSUS_LEADER) {
            ck_assert_ptr_null(leader);
            leader = m;
        }
    ck_assert_ptr_nonnull(leader);
    return leader;
}

static struct member *await_leader(void)
{
    return leader_after(ELECTION_MS);
}

static struct member *next_voter(const struct member *m)
{
    return &world.members[m->id % VOTERS];
}

static void propose(const struct member *leader, uint64_t first, uint64_t last)
{
    for (uint64_t number = first; number <= last; number++)
        ck_assert_int_eq(consensus_propose(leader->raft, &number, sizeof(number)), CONSENSUS_OK);
    run_ms(REPLICATION_MS);
}

/* It has applied exactly the numbers from 1 to `last`. */
static void assert_applied(const struct member *m, uint64_t last)
{
    ck_assert_uint_eq(m->applied.len, last * sizeof(last));
    for (uint64_t number = 1; number <= last; number++)
        ck_assert_mem_eq(m->applied.data + (number - 1) * sizeof(number), &number, sizeof(number));
}

static void assert_all_applied(uint64_t last)
{
    for (unsigned i = 0; i < VOTERS; i++)
        assert_applied(&world.members[i], last);
}

static void restart_all(void)
{
    for (unsigned i = 0; i < VOTERS; i++)
        cut_power(&world.members[i]);
    for (unsigned i = 0; i < VOTERS; i++)
        start(&world.members[i]);
}

START_TEST(a_power_cut_loses_only_what_was_not_applied)
{
    begin_world(_i);
    const struct member *leader = await_leader();
    propose(leader, 1, 5);
    for (unsigned i = 0; i < VOTERS; i++)
        world.members[i].disk_stalls = true;
    propose(leader, 100, 102);
    assert_all_applied(5);
    restart_all();
    propose(await_leader(), 6, 7);
    assert_all_applied(7);
    end_world();
}
END_TEST

static unsigned long isolate_leader(int seed)
{
    begin_world(seed);
    struct member *old = await_leader();
    propose(old, 1, 3);
    old->isolated = true;
    propose(old, 100, 104);
    propose(await_leader(), 4, 5);
    assert_applied(old, 3);
    old->isolated = false;
    propose(await_leader(), 6, 6);
    assert_all_applied(6);
    restart_all();
    propose(await_leader(), 7, 7);
    assert_all_applied(7);
    end_world();
    return world.trace;
}

START_TEST(a_partition_replays_exactly)
{
    unsigned long first = isolate_leader(_i);
    ck_assert_uint_ne(isolate_leader(_i + SEEDS), first);
    ck_assert_uint_eq(isolate_leader(_i), first);
}
END_TEST

START_TEST(a_new_member_gets_a_snapshot_and_votes)
{
    begin_world(_i);
    struct member *leader = await_leader(), *added = &world.members[VOTERS];
    propose(leader, 1, 10);
    consensus_request_snapshot(leader->raft);
    propose(leader, 11, 12);
    for (enum consensus_role role = CONSENSUS_SPARE; role <= CONSENSUS_VOTER; role++) {
        ck_assert(consensus_set_role(leader->raft, added->id, role, addresses[added->id]));
        run_ms(ELECTION_MS);
    }
    ck_assert_uint_eq(leader->roles_set, 3);
    ck_assert_uint_eq(added->restores, 1);
    assert_applied(added, 12);

    cut_power(added);
    start(added);
    ck_assert_uint_eq(added->restores, 1); /* from its own disk */
    ck_assert_uint_eq(consensus_voters(added->raft), MEMBERS);
    cut_power(leader); /* a majority now needs the new member */
    propose(await_leader(), 13, 13);
    assert_applied(added, 13);
    end_world();
}
END_TEST

START_TEST(a_leader_with_a_stalled_disk_hands_over)
{
    begin_world(_i);
    struct member *old = await_leader();
    propose(old, 1, 1);
    old->disk_stalls = true;
    propose(old, 2, 2);
    const struct member *leader = await_leader();
    ck_assert(consensus_status(old->raft).disk_stalls);
    propose(leader, 3, 3);
    assert_applied(next_voter(old), 3);
    old->disk_stalls = false;
    run_ms(ELECTION_MS);
    ck_assert(!consensus_status(old->raft).disk_stalls);
    assert_all_applied(3);
    end_world();
}
END_TEST

START_TEST(a_failed_write_is_reported_and_not_counted)
{
    begin_world(_i);
    const struct member *leader = await_leader();
    struct member *broken = next_voter(leader);
    propose(leader, 1, 1);
    cut_power(next_voter(broken));
    broken->disk_fails = true;
    propose(leader, 2, 2);
    ck_assert(broken->failed);
    ck_assert_int_eq(broken->fault, CONSENSUS_LOG_FAILED);
    assert_applied(leader, 1);
    cut_power(broken);
    start(broken);
    propose(await_leader(), 3, 3);
    assert_applied(broken, 3);
    end_world();
}
END_TEST

START_TEST(the_first_election_takes_two_round_trips)
{
    for (int delay_ms = 0; delay_ms < TIMEOUT_MS / 2; delay_ms += 100) {
        begin_world(_i);
        world.delay_ms = delay_ms;
        const struct member *leader = leader_after(150 + 4 * delay_ms);
        ck_assert_ptr_eq(await_leader(), leader);
        ck_assert_uint_eq(consensus_status(leader->raft).term, 2);
        end_world();
    }
}
END_TEST

START_TEST(the_timeout_backs_off_and_returns)
{
    begin_world(_i);
    world.delay_ms = 3 * (int64_t)TIMEOUT_MS;
    const struct member *leader = leader_after(150 * TIMEOUT_MS);
    propose(leader, 1, 1);
    ck_assert_ptr_eq(await_leader(), leader);
    assert_all_applied(1);
    world.delay_ms = 0;
    run_ms(60000);
    for (unsigned i = 0; i < VOTERS; i++)
        ck_assert_uint_eq(consensus_status(world.members[i].raft).election_ms, TIMEOUT_MS);
    end_world();
}
END_TEST

START_TEST(a_long_absence_does_not_slow_the_election)
{
    begin_world(_i);
    struct member *survivor = await_leader(), *other = next_voter(survivor);
    cut_power(other);
    cut_power(next_voter(other));
    propose(survivor, 1, 1); /* now only it can win */
    run_ms(600 * TIMEOUT_MS);
    start(other);
    ck_assert_ptr_eq(leader_after(200), survivor);
    end_world();
}
END_TEST

START_TEST(a_leader_that_is_gone_is_replaced_before_the_timeout)
{
    begin_world(_i);
    struct member *old = await_leader();
    uint64_t term = consensus_status(old->raft).term;
    for (int i = 0; i < 20; i++) { /* one member is mistaken */
        consensus_note_gone(next_voter(old)->raft, old->id);
        ck_assert_ptr_eq(leader_after(130), old);
    }
    cut_power(old);
    run_ms(30);
    consensus_note_gone(next_voter(old)->raft, old->id);
    consensus_note_gone(next_voter(next_voter(old))->raft, old->id);
    ck_assert_uint_eq(consensus_status(leader_after(TIMEOUT_MS / 4)->raft).term, term + 1);
    end_world();
}
END_TEST

START_TEST(a_slow_member_is_promoted_under_steady_writes)
{
    begin_world(_i);
    struct member *leader = await_leader();
    for (enum consensus_role role = CONSENSUS_SPARE; role < CONSENSUS_VOTER; role++) {
        ck_assert(consensus_set_role(leader->raft, MEMBERS, role, addresses[MEMBERS]));
        run_ms(REPLICATION_MS);
    }
    for (uint64_t number = 1; number < 60; number++) {
        propose(leader, number, number);
        if (world.delay_ms < 2 * (int64_t)TIMEOUT_MS) /* gradually, so that the leader stays */
            world.delay_ms += 100;
        else if (!consensus_status(leader->raft).changing && leader->roles_set < 3)
            ck_assert(consensus_set_role(leader->raft, MEMBERS, CONSENSUS_VOTER, NULL));
    }
    ck_assert_uint_eq(consensus_voters(leader->raft), MEMBERS);
    end_world();
}
END_TEST

START_TEST(later_entries_do_not_delay_a_commit)
{
    enum { DELAY_MS = 100, INTERVAL_MS = 20, ENTRIES = 50, ON_THEIR_WAY = 15 };
    begin_world(_i);
    struct member *leader = await_leader();
    world.delay_ms = DELAY_MS;
    for (uint64_t number = 1; number <= ENTRIES; number++) {
        ck_assert_int_eq(consensus_propose(leader->raft, &number, sizeof number), CONSENSUS_OK);
        run_ms(INTERVAL_MS);
    }
    ck_assert_uint_ge(leader->applied.len / sizeof(uint64_t), ENTRIES - ON_THEIR_WAY);
    end_world();
}
END_TEST

/* libraft reconnects whenever a member's address differs from that of the last message. */
START_TEST(requests_and_replies_to_a_moved_member_have_one_address)
{
    begin_world(0);
    world.all_moved = true;
    await_leader();
    ck_assert_uint_eq(world.sent_elsewhere, 0);
    end_world();
}
END_TEST

int main(void)
{
    Suite *s = suite_create("consensus");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, a_power_cut_loses_only_what_was_not_applied, 0, SEEDS);
    tcase_add_loop_test(t, a_partition_replays_exactly, 0, SEEDS);
    tcase_add_loop_test(t, a_new_member_gets_a_snapshot_and_votes, 0, SEEDS);
    tcase_add_loop_test(t, a_leader_with_a_stalled_disk_hands_over, 0, SEEDS);
    tcase_add_loop_test(t, a_failed_write_is_reported_and_not_counted, 0, SEEDS);
    tcase_add_loop_test(t, the_first_election_takes_two_round_trips, 0, SEEDS);
    tcase_add_loop_test(t, the_timeout_backs_off_and_returns, 0, SEEDS);
    tcase_add_loop_test(t, a_long_absence_does_not_slow_the_election, 0, SEEDS);
    tcase_add_loop_test(t, a_leader_that_is_gone_is_replaced_before_the_timeout, 0, SEEDS);
    tcase_add_loop_test(t, a_slow_member_is_promoted_under_steady_writes, 0, SEEDS);
    tcase_add_loop_test(t, later_entries_do_not_delay_a_commit, 0, SEEDS);
    tcase_add_test(t, requests_and_replies_to_a_moved_member_have_one_address);
    suite_add_tcase(s, t);
    return suite_run(s);
}
