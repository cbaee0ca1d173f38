/* The kubelet's real server keeps 64 MiB for clients that have shown no credentials. */
#include <sys/resource.h>
#include "kubelet/server/server.h"
#include "tests/unit/budget_clients.h"
#include "tests/unit/suite.h"

enum { FITTING = (64 << 20) / HANDSHAKE_BYTES };

START_TEST(handshakes_above_the_budget_are_closed)
{
    struct rlimit files;
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &files), 0);
    files.rlim_cur = files.rlim_max;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &files), 0);
    char pem[] = "/tmp/test_server_budget_XXXXXX";
    write_server_pem(pem);
    static struct kubelet kubelet = {.node_name = "n1"};
    const struct server_options options = {
        .address = "127.0.0.1", .cert_file = pem, .key_file = pem, .configz = "{}"};
    struct httpd *server = server_start(&kubelet, &options, NULL);
    ck_assert_ptr_nonnull(server);

    int clients[FITTING + 20];
    for (size_t i = 0; i < ARRAY_LEN(clients); i++)
        clients[i] = begin_handshake(server);
    unlink(pem);
    advance_clock(server, 5000); /* the server counts again, and no handshake has timed out */
    assert_kept(clients, FITTING);
    for (size_t i = 0; i < ARRAY_LEN(clients); i++)
        close(clients[i]);
    httpd_stop(server);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("server budget");
    TCase *t = tcase_create("server budget");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, handshakes_above_the_budget_are_closed);
    suite_add_tcase(s, t);
    return suite_run(s);
}
