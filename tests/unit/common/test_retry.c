#include <check.h>
#include "common/client/informer.h"
#include "common/client/retry.h"
#include "tests/unit/common/fake_api.h"
#include "tests/unit/suite.h"

static struct fake_api *api;
static struct kube_client *client;
static int64_t began_ms;

static void throttle_next_request(void)
{
    api = fake_api_new();
    client = fake_client(api);
    api->fail_requests = 1;
    api->fail_code = 429;
    began_ms = time_monotonic_ms();
}

static void stop_api(void)
{
    kube_client_free(client);
    fake_api_free(api);
}

START_TEST(a_request_is_repeated_after_the_time_given)
{
    api->retry_after = "1";
    cleanup_json cJSON *list = kube_get(client, "/api/v1/pods", NULL);
    ck_assert_ptr_nonnull(list);
    ck_assert_int_ge(time_monotonic_ms() - began_ms, 1000);
}
END_TEST

static const char *const unusable[] = {NULL, "10", "0", "-1", "soon", "99999999999999999999"};

START_TEST(other_waits_are_left_to_the_caller)
{
    api->retry_after = unusable[_i];
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(kube_get(client, "/api/v1/pods", &err));
    ck_assert_int_eq(err->code, 429);
}
END_TEST

START_TEST(an_informer_waits_too)
{
    struct informer *pods = informer_new(
        &(struct informer_options){.client = client, .api_version = "v1", .resource = "pods"});
    informer_start(pods);
    ck_assert(informer_wait_synced(pods));
    ck_assert_int_ge(time_monotonic_ms() - began_ms, 1000);
    informer_free(pods);
    char usual[] = "{\"retryAfterSeconds\":3}", huge[] = "{\"retryAfterSeconds\":9000000000}";
    ck_assert_int_eq(retry_pause_when_throttled(&(struct error){.details = usual}), 3000);
    ck_assert_int_eq(retry_pause_when_throttled(&(struct error){.details = huge}), 30000);
}
END_TEST

START_TEST(only_a_local_server_is_tried_sooner)
{
    char url[] = "https://192.0.2.1:6443";
    struct kube_client *remote = kube_client_new(&(struct kube_client_config){.server = url}, NULL);
    ck_assert_int_eq(retry_pause_when_unreachable(remote, began_ms, 9000), 9000);
    ck_assert_int_lt(retry_pause_when_unreachable(client, began_ms, 9000), 9000);
    ck_assert_int_eq(retry_pause_when_unreachable(client, began_ms - 90000, 9000), 9000);
    kube_client_free(remote);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("retry");
    TCase *t = tcase_create("retry");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, throttle_next_request, stop_api);
    tcase_add_test(t, a_request_is_repeated_after_the_time_given);
    tcase_add_loop_test(t, other_waits_are_left_to_the_caller, 0, ARRAY_LEN(unusable));
    tcase_add_test(t, an_informer_waits_too);
    tcase_add_test(t, only_a_local_server_is_tried_sooner);
    suite_add_tcase(s, t);
    return suite_run(s);
}
