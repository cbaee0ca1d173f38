#include <check.h>
#include "common/client/leader_election.h"
#include "tests/unit/common/fake_api.h"
#include "tests/unit/suite.h"

#define LEASES "coordination.k8s.io/v1/leases"

/* Far enough apart for a busy machine. */
enum { LEASE_MS = 5000, RENEW_DEADLINE_MS = 2500 };
static int renew_deadline_ms = RENEW_DEADLINE_MS, alone_extra_ms;
static int lease_ms = LEASE_MS, min_lease_ms;
static bool guards_writes;

struct candidate {
    struct leader_election *election;
    atomic_int started, lost;
};

static void on_started(void *userdata)
{
    atomic_fetch_add(&((struct candidate *)userdata)->started, 1);
}

static void on_lost(void *userdata)
{
    atomic_fetch_add(&((struct candidate *)userdata)->lost, 1);
}

static void stand(struct candidate *k, struct kube_client *c, const char *identity)
{
    struct leader_election_options o = {.client = c,
                                        .ns = "kube-system",
                                        .name = "kube-test",
                                        .identity = identity,
                                        .component = "kube-test",
                                        .lease_duration_ms = lease_ms,
                                        .renew_deadline_ms = renew_deadline_ms,
                                        .retry_period_ms = 50,
                                        .alone_extra_ms = alone_extra_ms,
                                        .min_lease_duration_ms = min_lease_ms,
                                        .guards_writes = guards_writes};
    *k = (struct candidate){0};
    k->election = leader_election_start(&o, on_started, on_lost, k);
}

static bool field_is(struct fake_api *a, const char *path, const char *value)
{
    cleanup_free char *got = fake_field(a, LEASES, "kube-system", "kube-test", path);
    return !strcmp(got, value);
}

/* Is there an event about the lease with this message? */
static bool has_event(struct fake_api *a, const char *message)
{
    bool found = false;
    pthread_mutex_lock(&a->lock);
    for (struct fake_object *o = a->objects; o; o = o->next)
        found = found || (!strcmp(o->collection, "v1/events") && !strcmp(o->ns, "kube-system") &&
                          !strcmp(json_str_or(o->json, "involvedObject.kind", ""), "Lease") &&
                          !strcmp(json_str_or(o->json, "involvedObject.name", ""), "kube-test") &&
                          !strcmp(json_str_or(o->json, "source.component", ""), "kube-test") &&
                          !strcmp(json_str_or(o->json, "reason", ""), "LeaderElection") &&
                          !strcmp(json_str_or(o->json, "message", ""), message));
    pthread_mutex_unlock(&a->lock);
    return found;
}

START_TEST(one_leads_and_hands_over)
{
    struct fake_api *a = fake_api_new();
    struct kube_client *c = fake_client(a);
    struct candidate one, two;
    renew_deadline_ms = LEASE_MS - 500; /* nobody is to give up here */
    stand(&one, c, "one");
    fake_eventually(atomic_load(&one.started) == 1);
    ck_assert(leader_election_is_leader(one.election));
    ck_assert(field_is(a, "spec.holderIdentity", "one"));
    ck_assert(field_is(a, "spec.leaseTransitions", "0"));
    ck_assert(field_is(a, "spec.leaseDurationSeconds", "5"));
    cleanup_free char *renewed = fake_field(a, LEASES, "kube-system", "kube-test", "spec.renewTime");
    ck_assert_uint_eq(strlen(renewed), strlen("2026-11-24T10:26:08.123456Z"));
    cleanup_free char *acquired = fake_field(a, LEASES, "kube-system", "kube-test", "spec.acquireTime");
    fake_eventually(!field_is(a, "spec.renewTime", renewed));
    ck_assert(field_is(a, "spec.acquireTime", acquired));
    stand(&two, c, "two");
    nanosleep(&(struct timespec){.tv_sec = LEASE_MS / 1000, .tv_nsec = 300000000}, NULL);
    ck_assert_int_eq(atomic_load(&two.started), 0);
    int64_t start = time_monotonic_ms();
    leader_election_release(one.election);
    fake_eventually(atomic_load(&two.started) == 1);
    ck_assert_int_lt(time_monotonic_ms() - start, LEASE_MS - 500); /* not waiting for the lease to run out */
    ck_assert(field_is(a, "spec.holderIdentity", "two"));
    ck_assert(field_is(a, "spec.leaseTransitions", "1"));
    ck_assert_int_eq(atomic_load(&one.lost), 0);
    ck_assert(has_event(a, "one became leader") && has_event(a, "one stopped leading"));
    leader_election_release(two.election);
    ck_assert(field_is(a, "spec.holderIdentity", ""));
    kube_client_free(c);
    fake_api_free(a);
}
END_TEST

START_TEST(dead_leader_is_replaced)
{
    struct fake_api *a = fake_api_new();
    struct kube_client *c = fake_client(a);
    /* Its clock is far ahead: only what we see counts. */
    fake_add(
        a, LEASES,
        "{\"metadata\":{\"name\":\"kube-test\",\"namespace\":\"kube-system\"},\"spec\":{\"holderIdentity\":"
        "\"dead\","
        "\"leaseDurationSeconds\":1,\"renewTime\":\"2099-01-01T00:00:00.000000Z\",\"leaseTransitions\":4}}");
    struct candidate one;
    int64_t start = time_monotonic_ms();
    stand(&one, c, "one");
    fake_eventually(atomic_load(&one.started) == 1);
    ck_assert_int_ge(time_monotonic_ms() - start, 1000);
    ck_assert(field_is(a, "spec.leaseTransitions", "5"));
    leader_election_release(one.election);
    kube_client_free(c);
    fake_api_free(a);
}
END_TEST

START_TEST(only_a_predecessor_is_replaced_at_once)
{
    struct fake_api *a = fake_api_new();
    struct kube_client *c = fake_client(a);
    fake_add(a, LEASES,
             "{\"metadata\":{\"name\":\"kube-test\",\"namespace\":\"kube-system\"},"
             "\"spec\":{\"holderIdentity\":\"edge-2_old\",\"leaseDurationSeconds\":3600}}");
    setenv("SKIFF_LEADER_INSTANCE", "edge", 1);
    struct candidate one;
    stand(&one, c, "edge_new");
    time_sleep_ms(200);
    ck_assert_int_eq(atomic_load(&one.started), 0);
    fake_change(a, LEASES, "kube-system", "kube-test", "{\"spec\":{\"holderIdentity\":\"edge_old\"}}");
    fake_eventually(atomic_load(&one.started) == 1);
    leader_election_release(one.election);
    unsetenv("SKIFF_LEADER_INSTANCE");
    kube_client_free(c);
    fake_api_free(a);
}
END_TEST

START_TEST(lost_when_it_cannot_renew)
{
    struct fake_api *a = fake_api_new();
    struct kube_client *c = fake_client(a);
    struct candidate one;
    stand(&one, c, "one");
    fake_eventually(atomic_load(&one.started) == 1);
    int64_t start = time_monotonic_ms();
    pthread_mutex_lock(&a->lock);
    a->refuse_writes = true;
    pthread_mutex_unlock(&a->lock);
    fake_eventually(atomic_load(&one.lost) == 1);
    int64_t took = time_monotonic_ms() - start;
    ck_assert_int_ge(took, RENEW_DEADLINE_MS / 4);
    ck_assert_int_lt(took, LEASE_MS); /* before another may take over */
    ck_assert(!leader_election_is_leader(one.election));
    leader_election_release(one.election);
    kube_client_free(c);
    fake_api_free(a);
}
END_TEST

START_TEST(a_hanging_server_does_not_prolong_it)
{
    struct fake_api *a = fake_api_new();
    struct kube_client *c = fake_client(a);
    struct candidate one;
    stand(&one, c, "one");
    fake_eventually(atomic_load(&one.started) == 1);
    pthread_mutex_lock(&a->lock);
    a->hold_next_write = true;
    a->refuse_writes = true;
    pthread_mutex_unlock(&a->lock);
    int64_t start = time_monotonic_ms();
    fake_eventually(atomic_load(&one.lost) == 1);
    ck_assert_int_lt(time_monotonic_ms() - start, LEASE_MS);
    leader_election_release(one.election);
    kube_client_free(c);
    fake_api_free(a);
}
END_TEST

START_TEST(short_trouble_is_survived)
{
    struct fake_api *a = fake_api_new();
    struct kube_client *c = fake_client(a);
    struct candidate one;
    stand(&one, c, "one");
    fake_eventually(atomic_load(&one.started) == 1);
    pthread_mutex_lock(&a->lock);
    a->fail_requests = 3;
    a->fail_code = 503;
    pthread_mutex_unlock(&a->lock);
    fake_eventually(fake_counter(a, &a->fail_requests) == 0);
    /* Somebody touched the lease, but it is still ours. */
    fake_change(a, LEASES, "kube-system", "kube-test", "{\"metadata\":{\"labels\":{\"a\":\"b\"}}}");
    cleanup_free char *renewed = fake_field(a, LEASES, "kube-system", "kube-test", "spec.renewTime");
    fake_eventually(!field_is(a, "spec.renewTime", renewed));
    ck_assert_int_eq(atomic_load(&one.lost), 0);
    ck_assert(field_is(a, "metadata.labels.a", "b"));
    /* Somebody else took it: we are no longer leader. */
    fake_change(a, LEASES, "kube-system", "kube-test", "{\"spec\":{\"holderIdentity\":\"usurper\"}}");
    fake_eventually(atomic_load(&one.lost) == 1);
    leader_election_release(one.election);
    ck_assert(field_is(a, "spec.holderIdentity", "usurper"));
    kube_client_free(c);
    fake_api_free(a);
}
END_TEST

START_TEST(a_leader_slows_down_until_it_has_a_rival)
{
    struct fake_api *a = fake_api_new();
    struct kube_client *c = fake_client(a);
    struct candidate one, two;
    renew_deadline_ms = LEASE_MS - 500;
    alone_extra_ms = 1000;
    stand(&one, c, "one");
    fake_eventually(field_is(a, "spec.leaseDurationSeconds", "5"));
    time_sleep_ms(LEASE_MS);
    fake_eventually(field_is(a, "spec.leaseDurationSeconds", "6"));
    stand(&two, c, "two");
    fake_eventually(field_is(a, "spec.leaseDurationSeconds", "5"));
    ck_assert(leader_election_is_leader(one.election));
    ck_assert_int_eq(atomic_load(&two.started), 0);
    leader_election_release(two.election);
    leader_election_release(one.election);
    kube_client_free(c);
    fake_api_free(a);
}
END_TEST

static void refuse_writes(struct fake_api *a, bool refuses)
{
    pthread_mutex_lock(&a->lock);
    a->refuse_writes = refuses;
    pthread_mutex_unlock(&a->lock);
}

/* The HTTP status of a write, or 0 if it was held back. */
static int status_of_write(struct kube_client *c, int timeout_ms)
{
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *answer =
        kube_request_timeout(c, "DELETE", "/api/v1/namespaces/a/pods/b", NULL, NULL, timeout_ms, &err);
    return err && (err->code || strstr(err->message, "was not sent")) ? err->code : -1;
}

START_TEST(a_short_lease_holds_writes_back_until_it_is_renewed)
{
    struct fake_api *a = fake_api_new();
    struct kube_client *c = fake_client(a);
    struct candidate one;
    lease_ms = 100000, renew_deadline_ms = 90000, min_lease_ms = 3000, guards_writes = true;
    stand(&one, c, "one");
    fake_eventually(field_is(a, "spec.leaseDurationSeconds", "100"));
    fake_change(a, LEASES, "kube-system", "kube-test",
                "{\"metadata\":{\"annotations\":{\"skiff.io/has-rival\":\"true\"}}}");
    fake_eventually(field_is(a, "spec.leaseDurationSeconds", "3"));
    refuse_writes(a, true);
    fake_eventually(status_of_write(c, 200) == 0);
    refuse_writes(a, false);
    ck_assert_int_eq(status_of_write(c, 30000), 404);
    ck_assert_int_eq(atomic_load(&one.lost), 0);
    /* Another has led and has given the lease up. */
    fake_change(a, LEASES, "kube-system", "kube-test", "{\"spec\":{\"holderIdentity\":\"\"}}");
    fake_eventually(atomic_load(&one.lost) == 1);
    ck_assert_int_eq(status_of_write(c, 200), 0);
    leader_election_release(one.election);
    kube_client_free(c);
    fake_api_free(a);
}
END_TEST

START_TEST(the_holder_gets_a_last_chance_when_writes_work_again)
{
    struct fake_api *a = fake_api_new();
    struct kube_client *c = fake_client(a);
    fake_add(a, LEASES,
             "{\"metadata\":{\"name\":\"kube-test\",\"namespace\":\"kube-system\"},"
             "\"spec\":{\"holderIdentity\":\"dead\",\"leaseDurationSeconds\":1}}");
    refuse_writes(a, true);
    struct candidate one;
    min_lease_ms = 3000;
    stand(&one, c, "one");
    time_sleep_ms(1500);
    int64_t start = time_monotonic_ms();
    refuse_writes(a, false);
    fake_eventually(atomic_load(&one.started) == 1);
    ck_assert_int_ge(time_monotonic_ms() - start, 1000);
    leader_election_release(one.election);
    kube_client_free(c);
    fake_api_free(a);
}
END_TEST

START_TEST(identity)
{
    cleanup_free char *a = leader_election_identity(), *b = leader_election_identity();
    ck_assert_str_ne(a, b);
    ck_assert_ptr_nonnull(strchr(a, '_'));
    ck_assert_uint_eq(strlen(strrchr(a, '_') + 1), 36);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("leader_election");
    TCase *t = tcase_create("leader_election");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, one_leads_and_hands_over);
    tcase_add_test(t, dead_leader_is_replaced);
    tcase_add_test(t, only_a_predecessor_is_replaced_at_once);
    tcase_add_test(t, lost_when_it_cannot_renew);
    tcase_add_test(t, a_hanging_server_does_not_prolong_it);
    tcase_add_test(t, short_trouble_is_survived);
    tcase_add_test(t, a_leader_slows_down_until_it_has_a_rival);
    tcase_add_test(t, a_short_lease_holds_writes_back_until_it_is_renewed);
    tcase_add_test(t, the_holder_gets_a_last_chance_when_writes_work_again);
    tcase_add_test(t, identity);
    suite_add_tcase(s, t);
    return suite_run(s);
}
