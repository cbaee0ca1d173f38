/* The listener for other members. */
#include <arpa/inet.h>
#include "common/http/httpd.h"
#include "etcd-lite/network/transport.h"
#include "tests/unit/accept_failures.h"
#include "tests/unit/suite.h"

START_TEST(accepting_pauses_without_descriptors)
{
    uv_loop_t loop;
    int port;
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    ck_assert_int_eq(close(httpd_listen("127.0.0.1:0", &port, NULL)), 0);
    cleanup_free char *url = mem_printf("http://127.0.0.1:%d", port);
    struct transport *transport = transport_new(
        &(struct transport_options){.loop = &loop, .listen_url = url, .advertise_url = url}, NULL);
    ck_assert_ptr_nonnull(transport);

    make_accept_fail();
    struct sockaddr_in address;
    ck_assert_int_eq(uv_ip4_addr("127.0.0.1", port, &address), 0);
    cleanup_close int member = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(connect(member, (struct sockaddr *)&address, sizeof address), 0);
    while (!transport_is_greeting(transport))
        uv_run(&loop, UV_RUN_ONCE);
    assert_accept_paused();

    transport_stop(transport);
    uv_run(&loop, UV_RUN_DEFAULT);
    transport_free(transport);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("transport");
    TCase *t = tcase_create("transport");
    tcase_add_test(t, accepting_pauses_without_descriptors);
    suite_add_tcase(s, t);
    return suite_run(s);
}
