/* Connection attempts to an endpoint that drops every packet, in a real kernel. */
#include <poll.h>
#include "kube-proxy/kernel/conntrack.h"
#include "kube-proxy/services/stale_attempts.h"
#include "tests/unit/kube-proxy/in_kernel.h"

enum { SOURCE_PORT = 20000 };

static const struct {
    const char *ip;
    int port;
} frontends[] = {{"10.96.0.7", 80}, {"10.89.0.21", 30080}};

static struct stale_attempts attempts;

static void scan(void)
{
    stale_attempts_run(&attempts, AF_INET, rules);
}

static void use_endpoint(int number)
{
    set_service("TCP", "", number, 1);
    attempts.has_removal = true;
}

static void silence_first_endpoint(void)
{
    run("table ip silence { chain in { type filter hook input priority 0; "
        "ip daddr 10.244.1.2 drop; }; }");
}

/* Sends the SYN and returns the socket. */
static int begin_connecting(const char *ip, int port)
{
    struct sockaddr_in from = address("10.89.0.21", SOURCE_PORT);
    struct sockaddr_in to = address(ip, port);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&from, sizeof from), 0);
    ck_assert(connect(fd, (struct sockaddr *)&to, sizeof to) == 0 || errno == EINPROGRESS);
    return fd;
}

static bool is_readable(int fd, int within_ms)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, within_ms) == 1;
}

static bool count_and_keep(void *count, const struct conntrack_attempt *attempt)
{
    (void)attempt;
    ++*(int *)count;
    return false;
}

/* Connecting again would not tell: newer kernels replace the entry when its port is reused. */
static int count_tracked_attempts(void)
{
    int count = 0;
    ck_assert_int_eq(conntrack_delete_attempts(AF_INET, count_and_keep, &count, NULL), 0);
    return count;
}

START_TEST(a_reused_source_port_reaches_a_live_endpoint)
{
    const char *ip = frontends[_i].ip;
    int port = frontends[_i].port;
    int live = server(SOCK_STREAM, endpoint_ips[1]);
    silence_first_endpoint();
    use_endpoint(0);
    close(begin_connecting(ip, port));
    use_endpoint(1);
    scan();
    ck_assert_msg(count_tracked_attempts() == 1, "one run must leave time for an answer");
    scan();
    ck_assert_int_eq(count_tracked_attempts(), 0);
    ck_assert_uint_eq(attempts.suspects.count, 0);
    int fd = begin_connecting(ip, port);
    ck_assert(is_readable(live, 10000));
    close(fd);
}
END_TEST

START_TEST(a_waiting_client_reaches_a_live_endpoint)
{
    int live = server(SOCK_STREAM, endpoint_ips[1]);
    silence_first_endpoint();
    use_endpoint(0);
    int fd = begin_connecting("10.96.0.7", 80);
    use_endpoint(1);
    scan();
    scan();
    ck_assert(is_readable(live, 20000));
    close(fd);
}
END_TEST

START_TEST(an_attempt_to_a_current_endpoint_stays)
{
    silence_first_endpoint();
    use_endpoint(0);
    close(begin_connecting(frontends[_i].ip, frontends[_i].port));
    scan();
    ck_assert_uint_eq(attempts.suspects.count, 0);
    use_endpoint(1);
    scan();
    ck_assert_uint_eq(attempts.suspects.count, 1);
    stale_attempts_clear(&attempts);
}
END_TEST

START_TEST(a_connection_that_is_answered_between_two_runs_stays)
{
    int terminating = server(SOCK_STREAM, endpoint_ips[0]);
    silence_first_endpoint();
    use_endpoint(0);
    int fd = begin_connecting("10.96.0.7", 80);
    use_endpoint(1);
    scan();
    ck_assert_uint_eq(attempts.suspects.count, 1);
    run("delete table ip silence");
    ck_assert(is_readable(terminating, 20000));
    int accepted = accept(terminating, NULL, NULL);
    scan();
    char c = 0;
    ck_assert_int_eq(write(fd, "x", 1), 1);
    ck_assert(is_readable(accepted, 10000));
    ck_assert_int_eq(read(accepted, &c, 1), 1);
    ck_assert_int_eq(c, 'x');
}
END_TEST

/* Another program's rule translates the node port's number at an address that is not the node's. */
START_TEST(attempts_of_other_rules_stay)
{
    silence_first_endpoint();
    use_endpoint(1);
    shell("ip route add 10.77.0.0/16 dev lo");
    run("table ip other { chain out { type nat hook output priority -150; "
        "ip daddr 10.77.0.1 tcp dport 30080 dnat to 10.244.1.2:8080; }; }");
    close(begin_connecting("10.77.0.1", 30080));
    scan();
    ck_assert_uint_eq(attempts.suspects.count, 0);
}
END_TEST

int main(void)
{
    if (geteuid() != 0) {
        printf("0%%: Checks: 0, Failures: 0, Errors: 0 (needs root)\n");
        return 0;
    }
    Suite *s = suite_create("kube-proxy's stale connection attempts");
    TCase *t = tcase_create("attempts");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, a_reused_source_port_reaches_a_live_endpoint, 0, ARRAY_LEN(frontends));
    tcase_add_test(t, a_waiting_client_reaches_a_live_endpoint);
    tcase_add_loop_test(t, an_attempt_to_a_current_endpoint_stays, 0, ARRAY_LEN(frontends));
    tcase_add_test(t, a_connection_that_is_answered_between_two_runs_stays);
    tcase_add_test(t, attempts_of_other_rules_stay);
    suite_add_tcase(s, t);
    return suite_run(s);
}
