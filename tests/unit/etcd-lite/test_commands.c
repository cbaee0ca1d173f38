/* The limits of transactions, the options of ranges, alarms and membership, as tables. Keys and
 * values are base64, in which "aaaa" comes before "bbbb". */
#include "etcd-lite/kv/members.h"
#include "tests/unit/etcd-lite/kv_test.h"
#include "tests/unit/suite.h"
#include "tests/unit/tables.h"

static struct state state;
static struct arena arena;

static void begin(void)
{
    state_init(&state, test_now_ms);
}

static void end(void)
{
    arena_free(&arena);
    state_clear(&state);
}

static void parse(const struct msg_type *type, const char *quoted, void *message)
{
    char *text = with_double_quotes(arena_printf(&arena, "%s", quoted));
    struct error *err = NULL;
    ck_assert_msg(msg_parse_json(type, text, strlen(text), NULL, message, &arena, &err), "%s: %s",
                  text, error_message(err));
}

struct step {
    const char *command;
    enum kv_status status;
};

static void apply_all(const struct step *steps, size_t count)
{
    enum { MAX_OPS = 3 };
    for (size_t i = 0; i < count; i++) {
        struct command command = {0};
        parse(&command_type, steps[i].command, &command);
        struct apply_result result = {.status = command.txn ? check_txn(command.txn, MAX_OPS) : 0};
        int64_t before = mvcc_revision(state.kv);
        if (!result.status)
            state_apply(&state, &command, &arena, &result);
        ck_assert_msg(result.status == steps[i].status, "%s: status %d, not %d", steps[i].command,
                      result.status, steps[i].status);
        ck_assert(!result.status || mvcc_revision(state.kv) == before);
    }
}

#define PUT(key)         "{'request_put':{'key':'" key "'}}"
#define DELETE(key, end) "{'request_delete_range':{'key':'" key "','range_end':'" end "'}}"
#define READ(revision)   "{'request_range':{'key':'aaaa','revision':" #revision "}}"
#define NESTED(yes, no)  "{'request_txn':{'success':[" yes "],'failure':[" no "]}}"
#define TXN(yes, no)     "{'txn':{'success':[" yes "],'failure':[" no "]}}"
#define WRITE(key, text) "{'put':{'key':'" key "','value':'" text "'}}"
#define THREE(item)      item "," item "," item
#define COMPARE          "{'key':'aaaa'}"

START_TEST(a_transaction_is_refused_as_a_whole)
{
    static const struct step steps[] = {
        {WRITE("aaaa", ""), KV_OK},
        {WRITE("aaaa", ""), KV_OK},
        {"{'compaction':{'revision':4}}", KV_FUTURE_REVISION},
        {"{'compaction':{'revision':3}}", KV_OK},
        {"{'compaction':{'revision':3}}", KV_COMPACTED},
        {TXN(READ(0) "," READ(3), READ(9)), KV_OK},
        {TXN(PUT("bbbb") "," READ(4), ""), KV_FUTURE_REVISION},
        {TXN(PUT("bbbb") "," NESTED(READ(2), ""), ""), KV_COMPACTED},
        {TXN(READ(1), ""), KV_COMPACTED},
        {TXN(READ(9) ",{'request_put':{'key':'bbbb','lease':1}}", ""), KV_LEASE_NOT_FOUND},
        {TXN(READ(1) ",{'request_put':{'key':'bbbb','ignore_value':true}}", ""), KV_KEY_NOT_FOUND},
        {TXN(THREE(READ(0)), THREE(READ(0))), KV_OK},
        {TXN("", THREE(READ(0)) "," READ(0)), KV_TOO_MANY_OPS},
        {"{'txn':{'compare':[" THREE(COMPARE) "," COMPARE "]}}", KV_TOO_MANY_OPS},
        {TXN("", PUT("")), KV_EMPTY_KEY},
        {TXN(NESTED(DELETE("", ""), ""), ""), KV_EMPTY_KEY},
        {TXN("", PUT("aaaa") "," PUT("aaaa")), KV_DUPLICATE_KEY},
        {TXN(PUT("aaaa") "," DELETE("aaaa", ""), ""), KV_DUPLICATE_KEY},
        {TXN(PUT("bbbb") "," DELETE("aaaa", ""), ""), KV_OK},
        {TXN(PUT("aaaa") "," PUT("cccc") "," DELETE("bbbb", "cccc"), ""), KV_OK},
        {TXN(NESTED(PUT("aaaa"), "") "," NESTED(PUT("aaaa"), ""), ""), KV_DUPLICATE_KEY},
        {TXN(NESTED(PUT("aaaa"), "") "," NESTED("", PUT("aaaa")), ""), KV_DUPLICATE_KEY},
        {TXN(DELETE("aaaa", "") "," NESTED(PUT("aaaa") "," PUT("bbbb"), PUT("cccc")), ""),
         KV_DUPLICATE_KEY},
        {TXN(DELETE("aaaa", "") "," NESTED("", PUT("aaaa") "," PUT("bbbb")), ""), KV_DUPLICATE_KEY},
        {TXN(NESTED(DELETE("aaaa", ""), "") "," PUT("aaaa"), ""), KV_DUPLICATE_KEY},
        {TXN(NESTED("", DELETE("aaaa", "")) "," PUT("aaaa"), ""), KV_DUPLICATE_KEY},
        {TXN(NESTED("", PUT("aaaa") "," PUT("aaaa")), ""), KV_DUPLICATE_KEY},
        {TXN(NESTED(PUT("aaaa"), DELETE("aaaa", "")), ""), KV_OK},
    };
    apply_all(steps, ARRAY_LEN(steps));
}
END_TEST

#define ALARM(action, member, type)                                                                \
    "{'alarm':{'action':'" action "','memberID':" #member ",'alarm':'" type "'}}"

START_TEST(without_space_only_what_frees_it_is_accepted)
{
    static const struct step steps[] = {
        {"{'lease_grant':{'ID':1,'TTL':60}}", KV_OK},
        {WRITE("aaaa", ""), KV_OK},
        {ALARM("ACTIVATE", 1, "NOSPACE"), KV_OK},
        {ALARM("ACTIVATE", 1, "NOSPACE"), KV_OK},
        {ALARM("ACTIVATE", 2, "NOSPACE"), KV_OK},
        {WRITE("aaaa", ""), KV_NO_SPACE},
        {TXN("", PUT("aaaa")), KV_NO_SPACE},
        {TXN(READ(0) "," NESTED(PUT("aaaa"), ""), ""), KV_NO_SPACE},
        {"{'lease_grant':{'ID':2,'TTL':60}}", KV_NO_SPACE},
        {TXN(DELETE("aaaa", ""), NESTED(READ(0), "")), KV_OK},
        {"{'delete_range':{'key':'aaaa'}}", KV_OK},
        {"{'compaction':{'revision':2}}", KV_OK},
        {"{'lease_revoke':{'ID':1}}", KV_OK},
        {ALARM("DEACTIVATE", 2, "NOSPACE"), KV_OK},
        {ALARM("DEACTIVATE", 1, "CORRUPT"), KV_OK},
        {ALARM("DEACTIVATE", 3, "NOSPACE"), KV_OK},
        {ALARM("GET", 1, "NOSPACE"), KV_OK},
        {WRITE("aaaa", ""), KV_NO_SPACE},
        {ALARM("DEACTIVATE", 1, "NOSPACE"), KV_OK},
        {WRITE("aaaa", ""), KV_OK},
    };
    apply_all(steps, ARRAY_LEN(steps));
}
END_TEST

START_TEST(a_range_is_filtered_sorted_and_limited)
{
    /* Created at 2, 3 and 4 in the order b, c, a; changed last at 4, 6 and 7 in the order a, c, b;
     * versions 1, 2 and 3 in the order a, b, c. */
    static const struct step writes[] = {
        {WRITE("bbbb", ""), KV_OK}, {WRITE("cccc", ""), KV_OK},     {WRITE("aaaa", "yyyy"), KV_OK},
        {WRITE("cccc", ""), KV_OK}, {WRITE("cccc", "xxxx"), KV_OK}, {WRITE("bbbb", "zzzz"), KV_OK},
    };
    static const struct {
        const char *options, *keys; /* "+": there are more */
    } rows[] = {
        {"'limit':3", "abc"},
        {"'limit':2", "ab+"},
        {"'count_only':true", ""},
        {"'sort_order':'DESCEND','limit':1", "c+"},
        {"'sort_order':'ASCEND'", "abc"},
        {"'sort_target':'CREATE'", "bca"},
        {"'sort_target':'MOD','sort_order':'ASCEND'", "acb"},
        {"'sort_target':'VERSION','sort_order':'DESCEND'", "cba"},
        {"'sort_target':'VALUE','sort_order':'ASCEND','limit':2", "ca+"},
        {"'min_mod_revision':6", "bc"},
        {"'max_mod_revision':6", "ac"},
        {"'min_create_revision':3", "ac"},
        {"'max_create_revision':3", "bc"},
        {"'max_create_revision':3,'limit':1", "b+"},
    };
    apply_all(writes, ARRAY_LEN(writes));
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct range_request request = {0};
        struct range_response response = {0};
        parse(&range_request_type,
              arena_printf(&arena, "{'key':'aaaa','range_end':'zzzz',%s}", rows[i].options),
              &request);
        ck_assert_int_eq(state_range(&state, &request, &arena, &response, NULL), KV_OK);
        cleanup_buf struct buf keys = {0};
        const struct key_value *found = response.kvs.items;
        for (size_t k = 0; k < response.kvs.n; k++) /* the first six bits are the first letter */
            buf_addc(&keys, (char)('a' - 26 + ((unsigned char)found[k].key.p[0] >> 2)));
        buf_adds(&keys, response.more ? "+" : "");
        ck_assert_msg(strcmp(buf_str(&keys), rows[i].keys) == 0 && response.count == 3, "%s: %s",
                      rows[i].options, buf_str(&keys));
    }
}
END_TEST

#define MEMBER(id, host, more) "{'ID':" #id ",'peerURLs':['http://" host ":1']" more "}"
#define LEARNER                ",'isLearner':true"
#define ADD(id, host, more)    "{'member_add':" MEMBER(id, host, more) "}"
#define UPDATE(id, host)       "{'member_update':" MEMBER(id, host, "") "}"
#define REMOVE(id)             "{'member_remove':{'ID':" #id "}}"
#define PROMOTE(id)            "{'member_promote':{'ID':" #id "}}"
#define PUBLISH(id)            "{'publish':{'ID':" #id ",'name':'m'}}"
#define INIT(members)          "{'members_init':{'members':[" members "]}}"

START_TEST(a_removed_member_never_returns_and_the_last_one_stays)
{
    static const struct step steps[] = {
        {ADD(2, "b", ""), KV_UNHEALTHY_CLUSTER},
        {PUBLISH(1), KV_OK},
        {INIT(MEMBER(1, "a", "")), KV_OK},
        {INIT(MEMBER(9, "z", "")), KV_OK},
        {REMOVE(9), KV_MEMBER_NOT_FOUND},
        {REMOVE(1), KV_NOT_ENOUGH_STARTED},
        {ADD(0, "b", ""), KV_MEMBER_EXISTS},
        {ADD(1, "b", ""), KV_MEMBER_EXISTS},
        {ADD(2, "a", ""), KV_PEER_URL_EXISTS},
        {ADD(2, "b", LEARNER), KV_OK},
        {ADD(3, "c", LEARNER), KV_TOO_MANY_LEARNERS},
        {ADD(3, "c", ""), KV_OK},
        {PROMOTE(1), KV_MEMBER_NOT_LEARNER},
        {PROMOTE(9), KV_MEMBER_NOT_FOUND},
        {PROMOTE(2), KV_OK},
        {PROMOTE(2), KV_MEMBER_NOT_LEARNER},
        {UPDATE(9, "z"), KV_MEMBER_NOT_FOUND},
        {UPDATE(2, "c"), KV_PEER_URL_EXISTS},
        {UPDATE(2, "b"), KV_OK},
        {UPDATE(3, "d"), KV_OK},
        {REMOVE(2), KV_OK},
        {ADD(2, "b", ""), KV_MEMBER_EXISTS},
        {PUBLISH(2), KV_MEMBER_NOT_FOUND},
        {ADD(4, "d", ""), KV_PEER_URL_EXISTS},
        {ADD(4, "b", ""), KV_OK},
    };
    apply_all(steps, ARRAY_LEN(steps));
    ck_assert_uint_eq(state.n_members, 3);
    ck_assert_str_eq(state_member(&state, 1)->name, "m");
}
END_TEST

/* Members from 1 on: a voter that has started, one that has not, or a learner. */
static const struct {
    const char *members, *command;
    bool keeps_quorum;
} quorums[] = {
    {"s", ADD(9, "z", ""), true},   {"ss", ADD(9, "z", ""), true},
    {"sn", ADD(9, "z", ""), false}, {"ssn", ADD(9, "z", ""), false},
    {"sss", ADD(9, "z", ""), true}, {"snn", ADD(9, "z", LEARNER), true},
    {"sss", REMOVE(1), true},       {"ssn", REMOVE(1), false},
    {"ssn", REMOVE(3), true},       {"sl", REMOVE(1), false},
    {"snnl", REMOVE(4), true},      {"snl", PROMOTE(3), true},
    {"snnl", PROMOTE(4), false},    {"snn", UPDATE(1, "z"), true},
};

START_TEST(a_change_must_leave_a_majority_of_started_voters)
{
    apply_all(&(struct step){INIT(""), KV_OK}, 1);
    const char *members = quorums[_i].members;
    for (int id = 1; members[id - 1]; id++) {
        const struct step steps[] = {
            {arena_printf(&arena, "{'member_add':{'ID':%d%s}}", id,
                          members[id - 1] == 'l' ? LEARNER : ""),
             KV_OK},
            {arena_printf(&arena, "{'publish':{'ID':%d,'name':'m'}}", id), KV_OK}};
        apply_all(steps, members[id - 1] == 'n' ? 1 : 2);
    }
    struct command command = {0};
    parse(&command_type, quorums[_i].command, &command);
    ck_assert_int_eq(members_check_quorum(&state, &command),
                     quorums[_i].keeps_quorum ? KV_OK : KV_NOT_ENOUGH_STARTED);
}
END_TEST

START_TEST(an_operation_of_two_kinds_is_refused_but_an_old_log_with_one_is_applied)
{
    struct request_op leased = {.put = &(struct put_request){.key = B("b"), .lease = 77}};
    struct compare never = {.key = B("z"), .target = COMPARE_VERSION, .version = 5};
    struct request_op ops[] = {
        {.delete_range = &(struct delete_range_request){.key = B("a")},
         .txn = &(struct txn_request){.compare.n = 0}},
        {.txn = &(struct txn_request){.compare = {&never, 1}, .success = {&leased, 1}}}};
    struct txn_request txn = {.success = {ops, ARRAY_LEN(ops)}};
    ck_assert_int_eq(check_txn(&txn, TXN_DEFAULT_MAX_OPS), KV_INVALID_ARGUMENT);

    const struct command log[] = {
        {.txn = &txn},
        {.lease_grant = &(struct lease_grant_request){.id = 77, .ttl = 9}},
        {.delete_range = &(struct delete_range_request){.key = B("b")}}};
    for (size_t i = 0; i < ARRAY_LEN(log); i++)
        state_apply_unanswered(&state, &log[i], &arena);
    ck_assert_int_eq(mvcc_revision(state.kv), 3); /* as its clients saw */
    ck_assert_uint_eq(mvcc_key_count(state.kv), 0);
}
END_TEST

START_TEST(the_largest_limit_returns_all_keys)
{
    put(&state, "a", "1", 0);
    struct range_response response = {0};
    struct range_request request = {.key = B("a"), .limit = INT64_MAX};
    ck_assert_int_eq(state_range(&state, &request, &arena, &response, NULL), KV_OK);
    ck_assert(response.kvs.n == 1 && !response.more);
}
END_TEST

/* A command that cannot be decoded would stop every member that applies it. */
START_TEST(a_transaction_too_deep_for_the_log_is_refused)
{
    enum { MAX_LEVELS = 49 };
    struct put_request request = {.key = B("a")};
    struct request_op ops[MAX_LEVELS + 1] = {{.put = &request}};
    struct txn_request txns[MAX_LEVELS + 1];
    for (size_t i = 0; i <= MAX_LEVELS; i++) {
        if (i > 0)
            ops[i] = (struct request_op){.txn = &txns[i - 1]};
        txns[i] = (struct txn_request){.success = {.items = &ops[i], .n = 1}};
        cleanup_buf struct buf wire = {0};
        msg_encode(&command_type, &(struct command){.txn = &txns[i]}, &wire);
        bool decodes = msg_decode(&command_type, wire.data, wire.len, &(struct command){0}, &arena);
        ck_assert(decodes == (i < MAX_LEVELS));
        ck_assert_int_eq(check_txn(&txns[i], TXN_DEFAULT_MAX_OPS),
                         decodes ? KV_OK : KV_TOO_MANY_OPS);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("commands");
    TCase *t = tcase_create("commands");
    tcase_add_checked_fixture(t, begin, end);
    tcase_add_test(t, a_transaction_is_refused_as_a_whole);
    tcase_add_test(t, without_space_only_what_frees_it_is_accepted);
    tcase_add_test(t, a_range_is_filtered_sorted_and_limited);
    tcase_add_test(t, a_removed_member_never_returns_and_the_last_one_stays);
    tcase_add_loop_test(t, a_change_must_leave_a_majority_of_started_voters, 0, ARRAY_LEN(quorums));
    tcase_add_test(t, a_transaction_too_deep_for_the_log_is_refused);
    tcase_add_test(t, an_operation_of_two_kinds_is_refused_but_an_old_log_with_one_is_applied);
    tcase_add_test(t, the_largest_limit_returns_all_keys);
    suite_add_tcase(s, t);
    return suite_run(s);
}
