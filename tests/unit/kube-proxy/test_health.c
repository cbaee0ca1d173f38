/* A Service's health-check node port, in a network namespace of the test's own. */
#include <glob.h>
#include <stdatomic.h>
#include "kube-proxy/services/health.h"
#include "tests/unit/kube-proxy/in_kernel.h"

enum { PORT = 31000 };

static bool read_flag(void *flag)
{
    return atomic_load((atomic_bool *)flag);
}

static void check_answer(const char *status, const char *text)
{
    static const char request[] = "GET /healthz HTTP/1.0\r\n\r\n";
    int fd = client(SOCK_STREAM, NULL, "127.0.0.1", PORT);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(write(fd, request, strlen(request)), strlen(request));
    char answer[1024] = "";
    ck_assert_int_gt(recv(fd, answer, sizeof answer - 1, MSG_WAITALL), 0);
    close(fd);
    ck_assert_msg(strstr(answer, status) && strstr(answer, text), "%s", answer);
}

START_TEST(a_node_with_outdated_rules_fails_the_check)
{
    atomic_bool healthy = true;
    struct health_checks *checks = health_checks_new(read_flag, &healthy);
    const struct health_check_state state = {
        .port = PORT, .has_family = {true}, .local_endpoints = {2}};
    ck_assert(health_checks_set(checks, "default/web", &state, NULL));
    check_answer(" 200 ", "\"serviceProxyHealthy\": true");
    healthy = false;
    check_answer(" 503 ", "\"serviceProxyHealthy\": false");
    health_checks_free(checks);
}
END_TEST

START_TEST(a_port_in_use_is_tried_again)
{
    atomic_bool healthy = true;
    struct health_checks *checks = health_checks_new(read_flag, &healthy);
    const struct health_check_state state = {.port = PORT, .has_family = {true}};
    int other = server_at(SOCK_STREAM, "0.0.0.0", PORT);
    cleanup_error struct error *err = NULL;
    ck_assert(!health_checks_set(checks, "default/web", &state, &err));
    ck_assert_ptr_nonnull(strstr(error_message(err), "in use"));
    close(other);
    health_checks_follow(checks, &(struct settings){.node_port_addresses = "", .bind_address = ""},
                         NULL);
    check_answer(" 503 ", "\"localEndpoints\": 0");
    health_checks_free(checks);
}
END_TEST

static size_t count_threads(void)
{
    glob_t tasks;
    ck_assert_int_eq(glob("/proc/self/task/*", 0, NULL, &tasks), 0);
    size_t count = tasks.gl_pathc;
    globfree(&tasks);
    return count;
}

static bool set_numbered(struct health_checks *checks, int number, struct error **err)
{
    cleanup_free char *name = mem_printf("tenant/s%d", number);
    const struct health_check_state state = {.port = (uint16_t)(PORT + number),
                                             .has_family = {true}};
    return health_checks_set(checks, name, &state, err);
}

START_TEST(a_namespace_cannot_take_all_descriptors_and_threads)
{
    atomic_bool healthy = true;
    struct health_checks *checks = health_checks_new(read_flag, &healthy);
    ck_assert(set_numbered(checks, 1, NULL));
    size_t threads = count_threads();
    for (int i = 2; i <= HEALTH_CHECKS_PER_NAMESPACE; i++)
        ck_assert(set_numbered(checks, i, NULL));
    ck_assert_uint_eq(count_threads(), threads);
    cleanup_error struct error *err = NULL;
    ck_assert(!set_numbered(checks, HEALTH_CHECKS_PER_NAMESPACE + 1, &err));
    ck_assert_ptr_nonnull(strstr(error_message(err), "the namespace already has"));
    const struct health_check_state state = {
        .port = PORT, .has_family = {true}, .local_endpoints = {1}};
    ck_assert(health_checks_set(checks, "default/web", &state, NULL));
    check_answer(" 200 ", "\"name\": \"web\"");
    ck_assert(health_checks_set(checks, "tenant/s1", &(struct health_check_state){0}, NULL));
    ck_assert(set_numbered(checks, HEALTH_CHECKS_PER_NAMESPACE + 1, NULL));
    health_checks_free(checks);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("kube-proxy health checks");
    TCase *t = tcase_create("health");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, a_node_with_outdated_rules_fails_the_check);
    tcase_add_test(t, a_port_in_use_is_tried_again);
    tcase_add_test(t, a_namespace_cannot_take_all_descriptors_and_threads);
    suite_add_tcase(s, t);
    return suite_run(s);
}
