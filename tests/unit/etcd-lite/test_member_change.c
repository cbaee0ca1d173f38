/* What a follower makes of the leader's answer to a change of members. */
#include "tests/unit/suite.h"
#define op_finish note_finished
#include "etcd-lite/server/member_change.c"

static enum kv_status reported;

void note_finished(struct server *s, struct op *op, enum kv_status status)
{
    (void)s, (void)op;
    reported = status;
}

static const struct {
    enum kv_status answer;
    bool asked_twice;
    enum { SETTLES, FAILS, IS_REPEATED } outcome;
} cases[] = {
    {KV_OK, false, SETTLES},
    {KV_NOT_LEADER, false, IS_REPEATED},
    {KV_MEMBER_NOT_FOUND, false, FAILS},
    /* An earlier leader has made the change, but its answer was lost. */
    {KV_MEMBER_NOT_FOUND, true, SETTLES},
    {KV_MEMBER_EXISTS, true, SETTLES},
    {KV_MEMBER_NOT_LEARNER, true, SETTLES},
    {KV_UNHEALTHY_CLUSTER, true, FAILS},
};

START_TEST(a_change_fails_only_if_it_was_not_made)
{
    struct server server = {0};
    struct op other = {.seq = 1}, change = {.seq = 2, .asked_twice = cases[_i].asked_twice};
    queue_push(&server.asked_changes, &other);
    queue_push(&server.asked_changes, &change);
    reported = KV_OK;
    const uint64_t frame[3] = {change.seq, cases[_i].answer, 0};
    members_on_frame(&server, 1, FRAME_CHANGE_ANSWER, (const uint8_t *)frame, sizeof(frame));
    ck_assert_int_eq(reported, cases[_i].outcome == FAILS ? cases[_i].answer : KV_OK);
    ck_assert_ptr_eq(queue_pop(&server.settling), cases[_i].outcome == SETTLES ? &change : NULL);
    ck_assert_ptr_eq(queue_pop(&server.changes), cases[_i].outcome == IS_REPEATED ? &change : NULL);
    ck_assert_ptr_eq(queue_pop(&server.asked_changes), &other);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("member change");
    TCase *t = tcase_create("all");
    tcase_add_loop_test(t, a_change_fails_only_if_it_was_not_made, 0, ARRAY_LEN(cases));
    suite_add_tcase(s, t);
    return suite_run(s);
}
