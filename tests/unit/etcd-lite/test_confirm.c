/* A follower's linearizable reads, with the test in the leader's place, and lease renewals. */
#include <check.h>
#include "tests/unit/suite.h"
#define peers_send send_to_test
#include "etcd-lite/server/confirm.c"

enum { SELF = 1, LEADER = 2 };
static unsigned questions;
static uint64_t question;

bool send_to_test(struct peers *peers, uint64_t to, uint8_t type, const void *payload, size_t len)
{
    (void)peers;
    ck_assert(to == LEADER && type == FRAME_READ_INDEX && len == sizeof(question));
    memcpy(&question, payload, len);
    questions++;
    return true;
}

START_TEST(asks_again_when_the_answer_is_lost)
{
    static struct server s = {.o.member_id = SELF, .leader = LEADER};
    s.raft = consensus_new(&(struct consensus_options){.id = SELF});
    struct op read = {.kind = OP_READ, .deadline_ms = INT64_MAX};
    int64_t began = server_now_ms();
    queue_push(&s.reads, &read);
    reads_work(&s);
    uint64_t first = question;
    reads_tick(&s, began);
    ck_assert_uint_eq(questions, 1);

    reads_tick(&s, server_now_ms() + 1000);
    ck_assert_uint_eq(questions, 2);
    ck_assert_uint_eq(question, first); /* so that an answer that is only slow still counts */

    uint64_t answer[3] = {first, KV_OK, 7};
    reads_on_frame(&s, LEADER, 1, FRAME_READ_INDEX_ANSWER, (const uint8_t *)answer, sizeof(answer));
    ck_assert_ptr_eq(queue_pop(&s.waiting), &read);
    ck_assert_uint_eq(read.index, 7);
    reads_tick(&s, server_now_ms() + 2000);
    ck_assert_uint_eq(questions, 2);
    consensus_free(s.raft);
}
END_TEST

START_TEST(an_expired_lease_is_reported_gone_only_once_it_is_revoked)
{
    static struct server s;
    s.state.leases = lessor_new();
    struct lease *expired = lessor_grant(s.state.leases, 7, 2, server_now_ms() - 3000);
    struct op renewal = {.kind = OP_LEASE, .lease = 7, .renew = true};
    ck_assert(!answer_lease(&s, &renewal));
    lessor_remove(s.state.leases, expired);
    ck_assert(answer_lease(&s, &renewal));
    ck_assert_int_eq(renewal.ttl, -1);
    lessor_free(s.state.leases);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("confirm");
    TCase *t = tcase_create("all");
    tcase_add_test(t, asks_again_when_the_answer_is_lost);
    tcase_add_test(t, an_expired_lease_is_reported_gone_only_once_it_is_revoked);
    suite_add_tcase(s, t);
    return suite_run(s);
}
