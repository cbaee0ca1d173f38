/* What a SPDY client of exec reads on its error stream, wherever the kubelet's side ends. */
#include "apiserver/subresources/exit_status_guard.h"
#include "common/http/spdy.h"
#include "tests/unit/suite.h"

#define SUCCESS "{\"status\":\"Success\"}"

static void collect(void *streams, size_t stream, enum spdy_event event, const void *bytes,
                    size_t len)
{
    if (event == SPDY_DATA)
        buf_add((struct buf *)streams + stream, bytes, len);
}

/* The server accepts two streams, writes on both, and ends `missing` bytes early. */
static void run_session(const char *first_stream, size_t missing, struct buf streams[2])
{
    static const char replies[] = "\x80\x03\0\x02\0\0\0\x04\0\0\0\x01"
                                  "\x80\x03\0\x02\0\0\0\x04\0\0\0\x03";
    struct tunnel_codec *guard = exit_status_guard_new("v4.channel.k8s.io");
    struct spdy client = {0};
    cleanup_buf struct buf opening = {0}, answer = {0}, up = {0}, down = {0};
    spdy_open(&client, &opening, "streamtype", (const char *[]){first_stream, "stdout"}, 2);
    buf_add(&answer, replies, sizeof replies - 1);
    spdy_data(&answer, 1, "output", strlen("output"), true);
    spdy_data(&answer, 0, SUCCESS, strlen(SUCCESS), true);
    for (size_t i = 0; i < opening.len; i++)
        ck_assert(guard->from_client(guard, opening.data + i, 1, &up, &down));
    ck_assert(up.len == opening.len && memcmp(up.data, opening.data, up.len) == 0);
    for (size_t i = 0; i < answer.len - missing; i++)
        ck_assert(guard->from_server(guard, answer.data + i, 1, &up, &down));
    guard->server_ended(guard, &down);
    exit_status_guard_free(guard);
    ck_assert(spdy_feed(&client, down.data, down.len, collect, streams, &up));
    ck_assert_uint_eq(client.head_len, 0);
}

static const struct {
    const char *first_stream;
    size_t missing;
    const char *status, *output;
} cases[] = {
    {"error", 0, " " SUCCESS, "output"},
    {"error", 2, " {\"status\":\"Success", "output"},
    {"error", sizeof SUCCESS + 3, " " TUNNEL_LOST_STATUS, "output"},
    {"error", sizeof SUCCESS + 10, " " TUNNEL_LOST_STATUS, "out"},
    {"stderr", 0, SUCCESS, "output"},
    {"stderr", sizeof SUCCESS + 10, "", "out"},
};

START_TEST(only_a_whole_session_has_a_successful_status)
{
    struct buf streams[2] = {0};
    run_session(cases[_i].first_stream, cases[_i].missing, streams);
    ck_assert_str_eq(buf_str(&streams[0]), cases[_i].status);
    ck_assert_str_eq(buf_str(&streams[1]), cases[_i].output);
    buf_free(&streams[0]);
    buf_free(&streams[1]);
}
END_TEST

START_TEST(older_protocols_take_any_text_for_an_error)
{
    ck_assert_ptr_null(exit_status_guard_new("v3.channel.k8s.io"));
    ck_assert_ptr_null(exit_status_guard_new("portforward.k8s.io"));
    ck_assert_ptr_null(exit_status_guard_new(NULL));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("exit status guard");
    TCase *all = tcase_create("all");
    tcase_add_loop_test(all, only_a_whole_session_has_a_successful_status, 0,
                        sizeof cases / sizeof *cases);
    tcase_add_test(all, older_protocols_take_any_text_for_an_error);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
