/* When a request to the store goes to another server, and when it must not be sent twice. */
#include "apiserver/storage/etcd_client_internal.h"
#include "apiserver/storage/etcd_monitor.h"
#include "tests/unit/suite.h"
#include "tests/unit/tables.h"

#define WRITTEN "{'header':{'revision':'7'},'succeeded':true}"
enum { REFUSES_CONNECTIONS = 0, PATIENCE_MS = 30000 };

struct server {
    int status;
    const char *body;
    struct httpd *httpd;
    atomic_int requests;
};
static struct server servers[2];
static struct etcd_client *client;

static void serve(struct httpd_request *r, void *userdata)
{
    struct server *server = userdata;
    server->requests++;
    char *body = with_double_quotes(mem_strdup(server->body));
    httpd_reply_take(r, server->status, "application/json", body, strlen(body));
}

/* The second server is well. */
static void start(int status, const char *body, const char *second_body)
{
    servers[0].status = status;
    servers[0].body = body;
    servers[1].status = 200;
    servers[1].body = second_body;
    for (size_t i = 0; i < ARRAY_LEN(servers); i++) {
        servers[i].httpd = httpd_start(&(struct httpd_options){.address = "127.0.0.1:0",
                                                               .threads = 1,
                                                               .max_body = 4096,
                                                               .handler = serve,
                                                               .userdata = &servers[i]},
                                       NULL);
        ck_assert_ptr_nonnull(servers[i].httpd);
    }
    cleanup_free char *first = status == REFUSES_CONNECTIONS
                                   ? mem_strdup("unix:///dev/null/socket")
                                   : mem_printf("127.0.0.1:%d", httpd_port(servers[0].httpd));
    cleanup_free char *urls =
        mem_printf("%s,http://127.0.0.1:%d/", first, httpd_port(servers[1].httpd));
    client = etcd_client_new(&(struct etcd_options){.servers = urls}, NULL);
    /* A busy machine must not make it give a server up. */
    for (size_t i = 0; i < ARRAY_LEN(servers); i++)
        adaptive_timeout_record(&client->servers[i].timeout, PATIENCE_MS);
}

static void stop(void)
{
    etcd_client_free(client);
    for (size_t i = 0; i < ARRAY_LEN(servers); i++)
        httpd_stop(servers[i].httpd);
}

static const struct {
    int status;
    const char *body;
    enum etcd_outcome read, write;
    bool turns_away;
} answers[] = {
    {200, WRITTEN, ETCD_DONE, ETCD_DONE, false},
    {REFUSES_CONNECTIONS, "", ETCD_DONE, ETCD_DONE, true},
    {200, "{'header':", ETCD_DONE, ETCD_UNKNOWN, true},
    {500, "{'error':'a'}", ETCD_DONE, ETCD_UNKNOWN, true},
    {503, WRITTEN, ETCD_DONE, ETCD_UNKNOWN, true},
    {408, "{'error':'a'}", ETCD_DONE, ETCD_UNKNOWN, true},
    {429, "{'error':'a','code':8}", ETCD_DONE, ETCD_UNKNOWN, true},
    {400, "{'error':'a','code':4}", ETCD_DONE, ETCD_UNKNOWN, true},
    {400, "{'error':'a','code':13}", ETCD_DONE, ETCD_UNKNOWN, true},
    {400, "{'error':'a','code':14}", ETCD_DONE, ETCD_UNKNOWN, true},
    {400, "{'error':'a','code':3}", ETCD_FAILED, ETCD_FAILED, false},
};

START_TEST(a_read_is_repeated_elsewhere_and_a_write_only_if_it_was_not_sent)
{
    size_t row = (size_t)_i / 2;
    bool is_write = _i % 2;
    start(answers[row].status, answers[row].body, WRITTEN);
    cleanup_json cJSON *answer = NULL;
    cleanup_error struct error *err = NULL;
    uint64_t revision = 0;
    enum etcd_outcome outcome =
        is_write ? etcd_txn(client, "{}", PATIENCE_MS, &revision, &answer, &err)
                 : etcd_call(client, "/v3/kv/range", "{}", true, PATIENCE_MS, &answer, &err);
    ck_assert_int_eq(outcome, is_write ? answers[row].write : answers[row].read);
    ck_assert_int_eq(err == NULL, outcome == ETCD_DONE);
    ck_assert_uint_eq(revision + etcd_header_revision(answer), err ? 0 : 7);
    ck_assert_int_eq(servers[0].requests, answers[row].status != REFUSES_CONNECTIONS);
    ck_assert_int_eq(servers[1].requests, answers[row].turns_away && !err);
    ck_assert_uint_eq(client->current, answers[row].turns_away);
}
END_TEST

START_TEST(a_transaction_whose_comparison_failed_has_no_revision)
{
    start(200, "{'header':{'revision':'7'},'responses':[]}", WRITTEN);
    cleanup_json cJSON *answer = NULL;
    uint64_t revision = 0;
    ck_assert_int_eq(etcd_txn(client, "{}", PATIENCE_MS, &revision, &answer, NULL), ETCD_DONE);
    ck_assert(revision == 0 && json_get(answer, "responses"));
}
END_TEST

#define STATUS(member, leader, term)                                                               \
    "{'header':{'member_id':'" #member "'},'leader':'" #leader "','raftTerm':'" #term "'}"
static const struct {
    const char *first, *second;
    bool changes, is_leaderless;
} leaders[] = {
    {STATUS(1, 1, 5), STATUS(2, 2, 4), false, false},
    {STATUS(1, 1, 4), STATUS(2, 2, 5), true, false},
    {STATUS(1, 2, 5), STATUS(2, 2, 5), true, false},
    {STATUS(1, 3, 5), STATUS(2, 3, 5), false, false},
    {STATUS(1, 0, 5), STATUS(2, 3, 5), false, false},
    {"{}", STATUS(2, 2, 5), true, false},
    {STATUS(1, 0, 5), "{}", false, true},
    {"{}", "{}", false, false},
};

START_TEST(the_monitor_follows_the_leader)
{
    start(200, leaders[_i].first, leaders[_i].second);
    client->waiting_since_ms = 1;
    struct etcd_watch *watch = etcd_watch_new(client);
    struct etcd_monitor *monitor = etcd_monitor_start(client, watch, NULL);
    while (servers[0].requests < 3 || servers[1].requests < 3)
        time_sleep_ms(10);
    ck_assert_int_eq(client->leaderless_since_ms != 0, leaders[_i].is_leaderless);
    etcd_monitor_stop(monitor);
    ck_assert_uint_eq(client->current, leaders[_i].changes);
    etcd_watch_free(watch);
}
END_TEST

static bool count_result(void *count, struct json_slice result)
{
    return ++*(int *)count && !memchr(result.at, '!', (size_t)(result.end - result.at));
}

static const struct {
    const char *stream, *failure;
    int results;
} watches[] = {
    {"{'result':{}}\n\n{'result':'!'}\n{'result':{}}\n", NULL, 2},
    {"{'result':{}}\n{'result':", "the stream ended", 1},
    {"{'error':{'message':'no leader'}}\n{'result':{}}\n", "no leader", 0},
};

START_TEST(a_watch_that_breaks_goes_on_with_another_server)
{
    start(200, watches[_i].stream, "");
    struct etcd_watch *watch = etcd_watch_new(client);
    int results = 0;
    struct error *err = NULL;
    bool ok = etcd_watch_run(watch, 1, count_result, &results, &err);
    assert_outcome((size_t)_i, ok, err, watches[_i].failure);
    ck_assert_int_eq(results, watches[_i].results);
    ck_assert_uint_eq(client->current, !ok);
    etcd_watch_free(watch);
}
END_TEST

/* How long a stream lasted says nothing about how quickly its server answers. */
START_TEST(only_a_watch_that_cannot_connect_counts_for_the_time_out)
{
    start(_i ? REFUSES_CONNECTIONS : 200, "", "");
    client->servers[0].timeout.zero_at_ms = 0;
    struct etcd_watch *watch = etcd_watch_new(client);
    ck_assert(!etcd_watch_run(watch, 1, count_result, &(int){0}, NULL));
    ck_assert_int_eq(client->servers[0].timeout.zero_at_ms != 0, !servers[0].requests);
    etcd_watch_free(watch);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("etcd client");
    TCase *t = tcase_create("etcd client");
    tcase_add_checked_fixture(t, NULL, stop);
    tcase_add_loop_test(t, a_read_is_repeated_elsewhere_and_a_write_only_if_it_was_not_sent, 0,
                        2 * ARRAY_LEN(answers));
    tcase_add_test(t, a_transaction_whose_comparison_failed_has_no_revision);
    tcase_add_loop_test(t, the_monitor_follows_the_leader, 0, ARRAY_LEN(leaders));
    tcase_add_loop_test(t, a_watch_that_breaks_goes_on_with_another_server, 0, ARRAY_LEN(watches));
    tcase_add_loop_test(t, only_a_watch_that_cannot_connect_counts_for_the_time_out, 0, 2);
    suite_add_tcase(s, t);
    return suite_run(s);
}
