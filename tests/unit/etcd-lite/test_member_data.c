/* When a member gives up its data for a repair, and when a leader replaces a member. */
#include "member_test.h"

static bool answered;
#define transport_close_stream(stream) (void)(stream)
#define uv_write(write, stream, buffers, count, done)                                              \
    ((void)(buffers), (void)(done), answered = true, UV_EPIPE)
#include "etcd-lite/server/member_data.c"
#include "etcd-lite/server/member_replace.c"

static const struct {
    bool auto_repair, restored, had_leader, repairs, stops;
} losses[] = {
    {.auto_repair = true, .repairs = true, .stops = true},
    {.stops = true},
    {.auto_repair = true, .restored = true, .stops = true},
    {.auto_repair = true, .had_leader = true},
};

START_TEST(a_restored_or_working_member_keeps_data_that_others_do_not_know)
{
    create_cluster("vvv");
    server.o.auto_repair = losses[_i].auto_repair;
    server.o.restored = losses[_i].restored;
    server.ever_had_leader = losses[_i].had_leader;
    members_on_other_data(&server, SECOND, SELF);
    ck_assert(fake.repairs == losses[_i].repairs && fake.stops == losses[_i].stops);
}
END_TEST

START_TEST(the_last_copy_stops_when_the_other_voters_have_lost_their_data)
{
    create_cluster(_i ? "vvvll" : "vvvvl");
    server.o.auto_repair = true;
    members_on_other_data(&server, FIFTH, FIFTH);
    members_on_other_data(&server, SECOND, SECOND);
    members_on_other_data(&server, SECOND, SECOND);
    ck_assert(!fake.stops);
    members_on_other_data(&server, THIRD, THIRD);
    ck_assert(fake.stops && !fake.repairs);
}
END_TEST

static const struct {
    const char *members;
    int64_t member, alarm;
    bool auto_repair, ready, repairs;
} alarms[] = {
    {"vvv", SELF, ALARM_CORRUPT, true, true, true},
    {"vvv", SELF, ALARM_CORRUPT, false, true, false},
    {"vvv", SELF, ALARM_CORRUPT, true, false, false},
    {"vvl", SELF, ALARM_CORRUPT, true, true, false},
    {"vvv", SECOND, ALARM_CORRUPT, true, true, false},
    {"vvv", 0, ALARM_CORRUPT, true, true, false},
    {"vvv", SELF, ALARM_NOSPACE, true, true, false},
};

START_TEST(only_its_own_corrupt_alarm_starts_a_repair)
{
    create_cluster(alarms[_i].members);
    server.o.auto_repair = alarms[_i].auto_repair;
    server.ready = alarms[_i].ready;
    state_add_alarm(&server.state, alarms[_i].member, alarms[_i].alarm);
    members_check_alarm(&server);
    ck_assert(fake.repairs == alarms[_i].repairs);
}
END_TEST

static const struct {
    const char *members;
    enum connection_kind kind;
    int cluster_id, from, at;
    enum kv_status confirmation;
    enum { REFUSES, LISTS, REPLACES } outcome;
} queries[] = {
    {"vvV", CONNECTION_REPLACE, CLUSTER_ID, THIRD, THIRD, KV_OK, REPLACES},
    {"vvV", CONNECTION_REPLACE, 0, 0, THIRD, KV_OK, REPLACES},
    {"vvL", CONNECTION_REPLACE, CLUSTER_ID, THIRD, THIRD, KV_OK, REPLACES},
    {"vvN", CONNECTION_REPLACE, CLUSTER_ID, THIRD, THIRD, KV_OK, REPLACES},
    /* The caller was replaced already, and has missed the answer. */
    {"vvN", CONNECTION_REPLACE, CLUSTER_ID, STRANGER, THIRD, KV_OK, LISTS},
    {"vvV", CONNECTION_LEADER, CLUSTER_ID, THIRD, THIRD, KV_OK, LISTS},
    {"vvV", CONNECTION_REPLACE, CLUSTER_ID + 1, THIRD, THIRD, KV_OK, REFUSES},
    {"vvV", CONNECTION_REPLACE, CLUSTER_ID, THIRD, THIRD, KV_TIMEOUT, REFUSES},
    {"vvV", CONNECTION_REPLACE, CLUSTER_ID, THIRD, STRANGER, KV_OK, REFUSES},
    {"vvv", CONNECTION_REPLACE, CLUSTER_ID, THIRD, THIRD, KV_OK, REFUSES},
    {"Vvv", CONNECTION_REPLACE, CLUSTER_ID, SELF, SELF, KV_OK, REFUSES},
};

static void assert_third_is_replaced(void)
{
    cleanup_arena struct arena arena = {0};
    const struct member_id_request *removal = take_proposal(&arena).member_remove;
    ck_assert(removal && removal->id == THIRD);
    for (int64_t kind = ALARM_NOSPACE; kind <= ALARM_CORRUPT; kind++) {
        const struct alarm_request *alarm = take_proposal(&arena).alarm;
        ck_assert(alarm && alarm->action == ALARM_DEACTIVATE && alarm->member_id == THIRD &&
                  alarm->alarm == kind);
    }
    const struct member *added = take_proposal(&arena).member_add;
    ck_assert(added && added->id != THIRD && added->peer_urls.n == 1 &&
              added->is_learner == state_member(&server.state, THIRD)->learner);
}

START_TEST(a_confirmed_leader_replaces_only_a_member_that_it_misses)
{
    create_cluster(queries[_i].members);
    answered = false;
    cleanup_free char *url = mem_printf("http://127.0.0.%d:2380", queries[_i].at);
    struct transport_caller caller = {queries[_i].kind, (uint64_t)queries[_i].cluster_id,
                                      (uint64_t)queries[_i].from, SELF, url};
    members_on_query(&server, &caller, NULL);
    struct op *read = queue_pop(&server.reads);
    if (read)
        op_finish(&server, read, queries[_i].confirmation);
    ck_assert(answered == (queries[_i].outcome == LISTS));
    if (queries[_i].outcome == REPLACES)
        assert_third_is_replaced();
}
END_TEST

int main(void)
{
    Suite *s = suite_create("member data");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, NULL, free_cluster);
    tcase_add_loop_test(t, a_restored_or_working_member_keeps_data_that_others_do_not_know, 0,
                        ARRAY_LEN(losses));
    tcase_add_loop_test(t, the_last_copy_stops_when_the_other_voters_have_lost_their_data, 0, 2);
    tcase_add_loop_test(t, only_its_own_corrupt_alarm_starts_a_repair, 0, ARRAY_LEN(alarms));
    tcase_add_loop_test(t, a_confirmed_leader_replaces_only_a_member_that_it_misses, 0,
                        ARRAY_LEN(queries));
    suite_add_tcase(s, t);
    return suite_run(s);
}
