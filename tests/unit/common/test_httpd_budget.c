/* The numbers that SECURITY.md gives for the HTTP server's memory budget. */
#include "tests/unit/budget_clients.h"
#include "tests/unit/suite.h"

enum { RESPONSE = 1 << 20, BUDGET = 8 * RESPONSE };

static struct httpd *server;
static size_t response_bytes = RESPONSE;

static void respond(struct httpd_request *r, void *userdata)
{
    (void)userdata;
    httpd_reply_take(r, 200, "text/plain", mem_alloc(response_bytes), response_bytes);
}

static void start(const char *pem, bool trusts_clients)
{
    const struct httpd_options options = {.cert_file = pem,
                                          .key_file = pem,
                                          .threads = 1,
                                          .read_timeout_seconds = 1, /* it counts every 100 ms */
                                          .memory_budget = BUDGET,
                                          .trusts_clients = trusts_clients,
                                          .handler = respond};
    server = httpd_start(&options, NULL);
    ck_assert_ptr_nonnull(server);
}

static void stop(const int *clients, size_t count)
{
    for (size_t i = 0; i < count; i++)
        close(clients[i]);
    httpd_stop(server);
}

static void request_without_reading(int *clients, size_t count)
{
    static const char request[] = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    for (size_t i = 0; i < count; i++)
        clients[i] = connect_and_send(server, request, strlen(request));
    advance_clock(server, 0);
    advance_clock(server, 100); /* by now, each response has been counted once */
}

/* The second run trusts its clients, as the store does. */
START_TEST(handshakes_get_twice_the_budget_for_two_seconds)
{
    char pem[] = "/tmp/test_httpd_budget_XXXXXX";
    write_server_pem(pem);
    start(pem, _i);
    int clients[3 * BUDGET / HANDSHAKE_BYTES];
    for (size_t i = 0; i < ARRAY_LEN(clients); i++)
        clients[i] = begin_handshake(server);
    unlink(pem);
    advance_clock(server, 1900);
    assert_kept(clients, 2 * BUDGET / HANDSHAKE_BYTES);
    advance_clock(server, 100);
    assert_kept(clients, BUDGET / HANDSHAKE_BYTES);
    stop(clients, ARRAY_LEN(clients));
}
END_TEST

START_TEST(responses_get_twice_the_budget_for_two_seconds)
{
    start(NULL, false);
    int clients[3 * BUDGET / RESPONSE];
    request_without_reading(clients, ARRAY_LEN(clients));
    advance_clock(server, 1800);
    assert_kept(clients, 2 * BUDGET / RESPONSE);
    advance_clock(server, 200);
    assert_kept(clients, BUDGET / RESPONSE);
    stop(clients, ARRAY_LEN(clients));
}
END_TEST

START_TEST(a_response_counts_as_at_most_a_quarter_of_the_budget)
{
    response_bytes = (size_t)3 * BUDGET;
    start(NULL, false);
    int clients[5];
    request_without_reading(clients, ARRAY_LEN(clients));
    advance_clock(server, 2000);
    ck_assert_int_eq(count_open(clients, ARRAY_LEN(clients)), 4);
    stop(clients, ARRAY_LEN(clients));
}
END_TEST

START_TEST(responses_to_trusted_clients_do_not_count)
{
    start(NULL, true);
    int clients[3 * BUDGET / RESPONSE];
    request_without_reading(clients, ARRAY_LEN(clients));
    advance_clock(server, 2000);
    ck_assert_int_eq(count_open(clients, ARRAY_LEN(clients)), ARRAY_LEN(clients));
    stop(clients, ARRAY_LEN(clients));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("httpd_budget");
    TCase *t = tcase_create("budget");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, handshakes_get_twice_the_budget_for_two_seconds, 0, 2);
    tcase_add_test(t, responses_get_twice_the_budget_for_two_seconds);
    tcase_add_test(t, a_response_counts_as_at_most_a_quarter_of_the_budget);
    tcase_add_test(t, responses_to_trusted_clients_do_not_count);
    suite_add_tcase(s, t);
    return suite_run(s);
}
