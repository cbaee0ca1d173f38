/* A member compares its data, with the test in the place of two others. */
#include "kv_test.h"
#include "tests/unit/suite.h"
#include "etcd-lite/raft/consensus.h"
#define consensus_status(c)    ((void)(c), (struct consensus_status){.n_servers = 3})
#define consensus_server(c, i) ((struct consensus_server){.id = (i) + 1})
#define node_term              term_in_test
#define peers_send             send_to_test
#define server_fail_advised    note_failure
#define server_repair          note_repair
#define server_propose         note_alarm
#define node_is_leader         leads_in_test
#include "etcd-lite/server/corruption.c"

enum { SELF = 1, SECOND, THIRD };
static struct server server;
static struct other {
    bool connected;
    unsigned questions;
    uint64_t id, revision, compact_revision; /* of the last one */
} others[THIRD + 1];
static bool leads, ended, repairs;
static int64_t alarm_for;

bool send_to_test(struct peers *peers, uint64_t to, uint8_t type, const void *payload, size_t len)
{
    (void)peers;
    ck_assert(to != SELF && type == FRAME_HASH && len == 24);
    struct other *other = &others[to];
    const uint8_t *p = payload;
    if (other->connected)
        *other = (struct other){true, other->questions + 1, frame_u64(p), frame_u64(p + 8),
                                frame_u64(p + 16)};
    return other->connected;
}

void note_failure(struct server *s, const char *what, const char *why, const char *advice)
{
    (void)s, (void)what, (void)why, (void)advice;
    ended = true;
}

void note_repair(struct server *s, const char *what, const char *why)
{
    (void)s, (void)what, (void)why;
    repairs = true;
}

void note_alarm(struct server *s, const struct command *c)
{
    (void)s;
    alarm_for = c->alarm->member_id;
}

bool leads_in_test(const struct server *s)
{
    (void)s;
    return leads;
}

uint64_t term_in_test(const struct server *s)
{
    return s->noop_applied;
}

static void setup(void)
{
    server =
        (struct server){.o = {.member_id = SELF, .initial_check = true}, .passed_barrier = true};
    memset(others, 0, sizeof(others));
    leads = ended = repairs = false;
    alarm_for = -1;
    uv_loop_init(&server.loop);
    state_init(&server.state, test_now_ms);
    put(&server.state, "a", "b", 0);
    server.corruption = corruption_new(&server);
}

static void teardown(void)
{
    corruption_free(server.corruption);
    state_clear(&server.state);
    uv_loop_close(&server.loop);
}

/* What the server's loop does, as if it were so much later. */
static void run_after(int64_t ms)
{
    corruption_tick(server.corruption, server_now_ms() + ms);
    corruption_work(server.corruption);
    uv_run(&server.loop, UV_RUN_DEFAULT);
}

static void answer_with(uint64_t member, enum kv_status status, uint32_t hash, uint64_t compacted)
{
    uint64_t frame[5] = {others[member].id, status, hash, others[member].revision, compacted};
    corruption_on_frame(server.corruption, member, 1, FRAME_HASH_ANSWER, (const uint8_t *)frame,
                        sizeof(frame));
    run_after(0);
}

enum likeness { SAME, OTHER };
static void answer(uint64_t member, enum likeness data)
{
    ck_assert_uint_gt(others[member].questions, 0);
    uint32_t ours = store_hash_now(&server.state, (int64_t)others[member].revision);
    answer_with(member, KV_OK, data == SAME ? ours : ~ours, others[member].compact_revision);
}

static void connect_to(uint64_t member)
{
    others[member].connected = true;
    run_after(0);
}

static bool serves(void)
{
    return atomic_load(&server.initial_check_over) && !ended;
}

START_TEST(asks_members_that_are_connected_later)
{
    run_after(0);
    run_after(1000);
    ck_assert(!serves());
    connect_to(SECOND);
    connect_to(THIRD);
    answer(SECOND, OTHER);
    answer(THIRD, OTHER);
    ck_assert(ended);
}
END_TEST

START_TEST(does_not_end_for_a_damaged_member_that_answers_first)
{
    connect_to(SECOND);
    answer(SECOND, OTHER);
    ck_assert(!ended && !serves());
    connect_to(THIRD);
    answer(THIRD, SAME);
    ck_assert(serves());
}
END_TEST

START_TEST(compares_only_when_it_has_applied_all_that_is_committed)
{
    server.passed_barrier = false;
    server.ready = true;
    connect_to(SECOND);
    ck_assert_uint_eq(others[SECOND].questions, 0);
}
END_TEST

START_TEST(finds_that_it_lacks_a_revision_of_entries_that_it_has_applied)
{
    for (uint64_t member = SECOND; member <= THIRD; member++) {
        connect_to(member);
        const struct other *o = &others[member];
        uint64_t same = store_hash_now(&server.state, (int64_t)o->revision);
        uint64_t frame[] = {o->id, KV_OK,          same, o->revision, o->compact_revision,
                            0,     o->revision + 1};
        corruption_on_frame(server.corruption, member, 1, FRAME_HASH_ANSWER, (const uint8_t *)frame,
                            sizeof(frame));
    }
    ck_assert(ended);
}
END_TEST

START_TEST(does_not_wait_for_more_than_a_majority)
{
    connect_to(SECOND);
    answer(SECOND, SAME);
    ck_assert(serves());
}
END_TEST

START_TEST(does_not_wait_for_ever)
{
    run_after(0);
    run_after(CONNECT_MS);
    ck_assert(serves());
}
END_TEST

START_TEST(asks_again_on_a_new_connection)
{
    connect_to(SECOND);
    run_after(1000);
    ck_assert_uint_eq(others[SECOND].questions, 1);
    corruption_peer_down(server.corruption, SECOND);
    run_after(0);
    ck_assert_uint_eq(others[SECOND].questions, 2);
}
END_TEST

START_TEST(catches_up_with_a_compaction_and_compares_then)
{
    connect_to(SECOND);
    answer_with(SECOND, KV_COMPACTED, 0, 3);
    run_after(1000);
    ck_assert(!serves());
    ck_assert_uint_eq(others[SECOND].questions, 1);
    put(&server.state, "a", "c", 0);
    run_after(0);
    ck_assert_uint_eq(others[SECOND].revision, 3);
    answer(SECOND, SAME);
    ck_assert(serves());
}
END_TEST

START_TEST(serves_if_it_does_not_catch_up_in_time)
{
    connect_to(SECOND);
    answer_with(SECOND, KV_COMPACTED, 0, 3);
    server.corruption->catch_up_deadline_ms -= CATCH_UP_MS;
    run_after(0);
    answer_with(SECOND, KV_COMPACTED, 0, 3);
    ck_assert(serves());
}
END_TEST

START_TEST(the_leader_waits_for_a_member_that_is_connected_later)
{
    server.corruption->initial_over = leads = true;
    server.o.corrupt_check_ms = 60000;
    others[SECOND].connected = true;
    run_after(60000);
    answer(SECOND, SAME);
    connect_to(THIRD);
    answer(THIRD, OTHER);
    ck_assert_int_eq(alarm_for, THIRD);
}
END_TEST

/* Members that have compacted further send another hash for the same data. */
START_TEST(compares_as_of_the_later_compaction)
{
    struct state theirs;
    state_init(&theirs, test_now_ms);
    put(&theirs, "a", "b", 0);
    put(&theirs, "a", _i == SAME ? "c" : "damaged", 0);
    put(&server.state, "a", "c", 0);
    int64_t revision = mvcc_revision(theirs.kv);
    put(&theirs, "d", "e", 0);
    put(&server.state, "d", "e", 0);
    ck_assert_int_eq(compact(&theirs, revision), KV_OK);
    uint32_t hash = store_hash_now(&theirs, 0);
    state_clear(&theirs);
    ck_assert_uint_ne(hash, store_hash_now(&server.state, 0));

    connect_to(SECOND);
    connect_to(THIRD);
    answer_with(SECOND, KV_OK, hash, (uint64_t)revision);
    answer_with(THIRD, KV_OK, hash, (uint64_t)revision);
    run_after(0);
    ck_assert(_i == SAME ? serves() : ended);
}
END_TEST

/* The others' hashes are given as differences from ours. */
static const struct {
    uint32_t second, third;
    bool auto_repair, repairs, ends;
    int64_t alarm_for;
} mismatches[] = {
    {1, 1, true, true, false, SELF},
    {1, 1, false, false, true, SELF},
    {1, 2, true, false, true, 0}, /* no majority: ours may be the right data */
    {1, 0, true, false, false, SECOND},
};

static void answer_with_mismatch(int row)
{
    uint32_t ours = store_hash_now(&server.state, 0);
    answer_with(SECOND, KV_OK, ours ^ mismatches[row].second, others[SECOND].compact_revision);
    answer_with(THIRD, KV_OK, ours ^ mismatches[row].third, others[THIRD].compact_revision);
}

START_TEST(repairs_at_start_only_if_a_majority_agrees_on_other_data)
{
    server.o.auto_repair = mismatches[_i].auto_repair;
    connect_to(SECOND);
    connect_to(THIRD);
    answer_with_mismatch(_i);
    ck_assert(repairs == mismatches[_i].repairs && ended == mismatches[_i].ends);
    ck_assert_int_eq(alarm_for, -1);
}
END_TEST

START_TEST(the_alarm_names_a_member_only_if_a_majority_differs_from_it)
{
    server.o.auto_repair = mismatches[_i].auto_repair;
    server.o.corrupt_check_ms = 1000;
    others[SECOND].connected = others[THIRD].connected = true;
    server.corruption->initial_over = leads = true;
    run_after(1000);
    server.o.corrupt_check_ms = 0;
    answer_with_mismatch(_i);
    ck_assert_int_eq(alarm_for, mismatches[_i].alarm_for);
    ck_assert(!repairs && !ended);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("corruption");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, asks_members_that_are_connected_later);
    tcase_add_test(t, does_not_end_for_a_damaged_member_that_answers_first);
    tcase_add_test(t, does_not_wait_for_more_than_a_majority);
    tcase_add_test(t, compares_only_when_it_has_applied_all_that_is_committed);
    tcase_add_test(t, finds_that_it_lacks_a_revision_of_entries_that_it_has_applied);
    tcase_add_test(t, does_not_wait_for_ever);
    tcase_add_test(t, asks_again_on_a_new_connection);
    tcase_add_test(t, catches_up_with_a_compaction_and_compares_then);
    tcase_add_test(t, serves_if_it_does_not_catch_up_in_time);
    tcase_add_test(t, the_leader_waits_for_a_member_that_is_connected_later);
    tcase_add_loop_test(t, compares_as_of_the_later_compaction, SAME, OTHER + 1);
    tcase_add_loop_test(t, repairs_at_start_only_if_a_majority_agrees_on_other_data, 0,
                        ARRAY_LEN(mismatches));
    tcase_add_loop_test(t, the_alarm_names_a_member_only_if_a_majority_differs_from_it, 0,
                        ARRAY_LEN(mismatches));
    suite_add_tcase(s, t);
    return suite_run(s);
}
