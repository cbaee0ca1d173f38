/* Which changes of members a leader refuses, as etcd does with --strict-reconfig-check, when it
 * acknowledges them, and what a member does when others refuse it. */
#include "member_test.h"

#include "etcd-lite/server/member_change.c"

enum change { ADD, ADD_LEARNER, REMOVE, PROMOTE };
static const struct {
    const char *members;
    enum change change;
    int id;
    uint64_t match_index;
    enum kv_status status;
} changes[] = {
    {"v", ADD, STRANGER, 0, KV_OK},
    {"vvv", ADD, STRANGER, 0, KV_OK},
    {"vvvL", ADD, STRANGER, 0, KV_OK},
    {"vvV", ADD, STRANGER, 0, KV_UNHEALTHY_CLUSTER},
    {"vvV", ADD_LEARNER, STRANGER, 0, KV_UNHEALTHY_CLUSTER},
    {"vvn", ADD, STRANGER, 0, KV_NOT_ENOUGH_STARTED},
    {"vvv", REMOVE, SECOND, 0, KV_OK},
    {"vv", REMOVE, SELF, 0, KV_OK},
    {"vvV", REMOVE, THIRD, 0, KV_OK},
    {"vvVl", REMOVE, FOURTH, 0, KV_OK},
    {"vvvvV", REMOVE, SECOND, 0, KV_OK},
    {"vvV", REMOVE, SECOND, 0, KV_UNHEALTHY_CLUSTER},
    {"vvV", REMOVE, SELF, 0, KV_UNHEALTHY_CLUSTER},
    {"vvVl", REMOVE, SECOND, 0, KV_UNHEALTHY_CLUSTER},
    {"vvvVV", REMOVE, SECOND, 0, KV_UNHEALTHY_CLUSTER},
    {"vvn", REMOVE, SECOND, 0, KV_NOT_ENOUGH_STARTED},
    {"v", REMOVE, SELF, 0, KV_NOT_ENOUGH_STARTED},
    /* A learner needs 90% of the leader's log. */
    {"vl", PROMOTE, SECOND, 900, KV_OK},
    {"vl", PROMOTE, SECOND, 899, KV_LEARNER_NOT_READY},
    {"vL", PROMOTE, SECOND, 1000, KV_LEARNER_NOT_READY},
};

START_TEST(refuses_changes_that_could_cost_the_majority)
{
    create_cluster(changes[_i].members);
    fake.match_index = changes[_i].match_index;
    enum change change = changes[_i].change;
    struct member added = {.id = changes[_i].id, .is_learner = change == ADD_LEARNER};
    struct member_id_request request = {changes[_i].id};
    struct command command = {.member_add = change == ADD || change == ADD_LEARNER ? &added : NULL,
                              .member_remove = change == REMOVE ? &request : NULL,
                              .member_promote = change == PROMOTE ? &request : NULL};
    ck_assert_int_eq(check_change(&server, &command), changes[_i].status);
}
END_TEST

START_TEST(checks_a_change_only_against_the_latest_members)
{
    create_cluster("vvv");
    ck_assert(can_check_change(&server));
    server.noop_applied = TERM - 1;
    ck_assert(!can_check_change(&server));
    server.noop_applied = TERM;

    struct op change = {0};
    propose_change(&server, &change,
                   &(struct command){.member_remove = &(struct member_id_request){THIRD}});
    ck_assert(!can_check_change(&server));
    op_finish(&server, queue_pop(&server.unsent), KV_NOT_LEADER);
    ck_assert_ptr_eq(queue_pop(&server.changes), &change);
    ck_assert(can_check_change(&server));
}
END_TEST

static void note_status(struct server *s, struct op *op, enum kv_status status)
{
    (void)s;
    op->seq = status;
}

START_TEST(a_change_that_timed_out_blocks_the_next_until_the_log_is_applied)
{
    create_cluster("vvv");
    struct op change = {.done = note_status};
    propose_change(&server, &change,
                   &(struct command){.member_remove = &(struct member_id_request){THIRD}});
    op_finish(&server, queue_pop(&server.unsent), KV_TIMEOUT);
    ck_assert_uint_eq(change.seq, KV_TIMEOUT);
    fake.raft.applied = fake.raft.last_index - 1;
    ck_assert(!can_check_change(&server));
    fake.raft.applied++;
    ck_assert(can_check_change(&server));
}
END_TEST

START_TEST(acknowledges_a_change_once_raft_has_committed_it)
{
    create_cluster("vvl");
    struct op removal = {.member = SECOND, .settled_when = SETTLED_WHEN_GONE},
              promotion = {.member = THIRD, .settled_when = SETTLED_WHEN_VOTER};
    ck_assert(!is_settled(&server, &removal) && !is_settled(&server, &promotion));
    fake.roles[SECOND] = CONSENSUS_ABSENT;
    fake.roles[THIRD] = CONSENSUS_VOTER;
    fake.raft.uncommitted_change = 9;
    ck_assert(!is_settled(&server, &removal) && !is_settled(&server, &promotion));
    fake.raft.uncommitted_change = 0;
    ck_assert(is_settled(&server, &removal) && is_settled(&server, &promotion));
}
END_TEST

START_TEST(exits_when_most_members_report_a_cluster_id_mismatch)
{
    create_cluster("vvv");
    server.ever_had_leader = _i;
    members_on_refused(&server, SECOND, REFUSED_OTHER_CLUSTER);
    members_on_refused(&server, SECOND, REFUSED_OTHER_CLUSTER);
    members_on_refused(&server, THIRD, REFUSED_OTHER_MEMBER);
    ck_assert(!fake.stops && !server.failed);
    members_on_refused(&server, THIRD, REFUSED_OTHER_CLUSTER);
    /* A member that has had a leader is in the right cluster. */
    ck_assert(fake.stops == !server.ever_had_leader && server.failed == fake.stops);
    ck_assert(!fake.repairs && !server.removed);
}
END_TEST

static const struct {
    uint64_t last_index;
    bool auto_repair, joining, had_leader, repairs;
} removals[] = {
    {1, true, false, false, true}, {2, true, false, false, false}, {1, false, false, false, false},
    {1, true, true, false, false}, {1, true, false, true, false},
};

START_TEST(a_removed_member_repairs_itself_only_if_its_directory_was_emptied)
{
    create_cluster("vvv");
    fake.raft.last_index = removals[_i].last_index;
    server.o.auto_repair = removals[_i].auto_repair;
    server.o.joining = removals[_i].joining;
    server.ever_had_leader = removals[_i].had_leader;
    members_on_refused(&server, SECOND, REFUSED_REMOVED);
    ck_assert(fake.repairs == removals[_i].repairs && server.removed != fake.repairs);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("membership");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, NULL, free_cluster);
    tcase_add_loop_test(t, refuses_changes_that_could_cost_the_majority, 0, ARRAY_LEN(changes));
    tcase_add_test(t, checks_a_change_only_against_the_latest_members);
    tcase_add_test(t, a_change_that_timed_out_blocks_the_next_until_the_log_is_applied);
    tcase_add_test(t, acknowledges_a_change_once_raft_has_committed_it);
    tcase_add_loop_test(t, exits_when_most_members_report_a_cluster_id_mismatch, 0, 2);
    tcase_add_loop_test(t, a_removed_member_repairs_itself_only_if_its_directory_was_emptied, 0,
                        ARRAY_LEN(removals));
    suite_add_tcase(s, t);
    return suite_run(s);
}
