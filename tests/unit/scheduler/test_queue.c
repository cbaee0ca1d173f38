#include <check.h>
#include <pthread.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "scheduler/queue.h"
#include "tests/unit/suite.h"

static const struct queue_options fast = {
    .backoff_initial_ms = 40, .backoff_max_ms = 100, .unschedulable_max_ms = 400};
/* Longer than a test may take: what comes out of this queue has not waited. */
static const struct queue_options slow = {
    .backoff_initial_ms = 3600000, .backoff_max_ms = 3600000, .unschedulable_max_ms = 3600000};

static struct pod_info *pod(const char *name, int priority, const char *spec_more)
{
    cleanup_free char *text = mem_printf(
        "{\"metadata\":{\"name\":\"%s\",\"namespace\":\"x\",\"uid\":\"%s\"},\"spec\":{\"priority\":%d%s}}",
        name, name, priority, spec_more);
    return pod_info_parse(text, strlen(text), POD_TEXT_NONE);
}

static void add(struct queue *q, const char *name, int priority)
{
    cleanup_pod struct pod_info *p = pod(name, priority, "");
    queue_set(q, p);
}

static struct queued_pod *expect(struct queue *q, const char *name)
{
    struct queued_pod *qp = queue_pop(q);
    ck_assert_ptr_nonnull(qp);
    ck_assert_str_eq(qp->pod->name, name);
    return qp;
}

START_TEST(by_priority_then_age)
{
    struct queue *q = queue_new(&fast);
    add(q, "low", 0);
    nanosleep(&(struct timespec){.tv_nsec = 3000000}, NULL);
    add(q, "later", 0);
    add(q, "high", 1000);
    queue_done(q, expect(q, "high"));
    queue_done(q, expect(q, "low"));
    queue_done(q, expect(q, "later"));
    ck_assert_int_eq(queue_count(q).active, 0);
    queue_close(q);
    ck_assert_ptr_null(queue_pop(q));
    queue_free(q);
}
END_TEST

START_TEST(unschedulable_waits_for_its_event)
{
    struct queue *q = queue_new(&slow);
    add(q, "a", 0);
    queue_retry(q, expect(q, "a"), EVENT_NODE_ADD | EVENT_POD_DELETE, false);
    ck_assert_int_eq(queue_count(q).unschedulable, 1);
    queue_event(q, EVENT_NODE_LABEL, NULL, NULL);
    ck_assert_int_eq(queue_count(q).unschedulable, 1);
    queue_event(q, EVENT_POD_DELETE, NULL, NULL);
    ck_assert_int_eq(queue_count(q).unschedulable, 0);
    ck_assert_int_eq(queue_count(q).backoff, 1);
    /* Nothing else to do: taken before its back-off ends. */
    struct queued_pod *qp = expect(q, "a");
    ck_assert_int_eq(qp->attempts, 2);
    queue_done(q, qp);
    queue_free(q);
}
END_TEST

START_TEST(event_while_in_flight_counts)
{
    struct queue *q = queue_new(&slow);
    add(q, "a", 0);
    struct queued_pod *qp = expect(q, "a");
    queue_event(q, EVENT_NODE_ADD, NULL, NULL);
    queue_retry(q, qp, EVENT_NODE_ADD, false);
    ck_assert_int_eq(queue_count(q).unschedulable, 0);
    qp = expect(q, "a");
    queue_event(q, EVENT_NODE_LABEL, NULL, NULL); /* not one that helps */
    queue_retry(q, qp, EVENT_NODE_ADD, false);
    ck_assert_int_eq(queue_count(q).unschedulable, 1);
    queue_free(q);
}
END_TEST

START_TEST(errors_back_off)
{
    struct queue *q = queue_new(&fast);
    add(q, "a", 0);
    static const int least[] = {40, 80, 100};
    for (int i = 0; i < 3; i++) {
        struct queued_pod *qp = expect(q, "a");
        int64_t start = time_monotonic_ms();
        queue_retry(q, qp, 0, false);
        qp = expect(q, "a");
        int64_t took = time_monotonic_ms() - start;
        ck_assert_int_ge(took, least[i] - 1);
        queue_retry(q, qp, EVENT_NODE_ADD, false);
        queue_event(q, EVENT_NODE_ADD, NULL, NULL);
        if (i == 0) {
            /* attempts: 1, 2 -> the next error waits 2^2 times */
            qp = expect(q, "a");
            ck_assert_int_eq(qp->attempts, 3);
            queue_done(q, qp);
            add(q, "a", 0);
            queue_retry(q, expect(q, "a"), EVENT_NODE_ADD, false);
            queue_event(q, EVENT_NODE_ADD, NULL, NULL);
        }
    }
    queue_free(q);
}
END_TEST

START_TEST(flushed_after_a_while)
{
    struct queue *q = queue_new(&fast);
    add(q, "a", 0);
    int64_t start = time_monotonic_ms();
    queue_retry(q, expect(q, "a"), EVENT_NODE_ADD, false);
    struct queued_pod *qp = expect(q, "a");
    ck_assert_int_ge(time_monotonic_ms() - start, 399);
    queue_done(q, qp);
    queue_free(q);
}
END_TEST

START_TEST(updates)
{
    struct queue *q = queue_new(&fast);
    add(q, "a", 0);
    queue_retry(q, expect(q, "a"), EVENT_NODE_ADD, false);
    /* The same spec again (a status that we wrote ourselves): stays. */
    add(q, "a", 0);
    ck_assert_int_eq(queue_count(q).unschedulable, 1);
    /* A new toleration could help. */
    cleanup_pod struct pod_info *changed = pod("a", 0, ",\"tolerations\":[{\"operator\":\"Exists\"}]");
    queue_set(q, changed);
    struct queued_pod *qp = expect(q, "a");
    ck_assert_ptr_eq(qp->pod, changed);
    /* A change while in flight. */
    cleanup_pod struct pod_info *again = pod("a", 0, ",\"nodeSelector\":{}");
    queue_set(q, again);
    ck_assert_ptr_eq(qp->pod, changed);
    queue_retry(q, qp, EVENT_NODE_ADD, false);
    qp = expect(q, "a");
    ck_assert_ptr_eq(qp->pod, again);
    /* Removed while in flight. */
    queue_remove(q, "a");
    queue_retry(q, qp, EVENT_NODE_ADD, false);
    struct queue_counts c = queue_count(q);
    ck_assert_int_eq(c.active + c.backoff + c.unschedulable, 0);
    add(q, "b", 0);
    queue_remove(q, "b");
    queue_remove(q, "never-seen");
    ck_assert_int_eq(queue_count(q).active, 0);
    queue_free(q);
}
END_TEST

START_TEST(gates)
{
    struct queue *q = queue_new(&fast);
    cleanup_pod struct pod_info *gated = pod("a", 0, ",\"schedulingGates\":[{\"name\":\"x\"}]");
    queue_set(q, gated);
    ck_assert_int_eq(queue_count(q).gated, 1);
    ck_assert_int_eq(queue_count(q).active, 0);
    queue_event(q, EVENT_ALL, NULL, NULL);
    ck_assert_int_eq(queue_count(q).gated, 1);
    add(q, "a", 0);
    queue_done(q, expect(q, "a"));
    queue_free(q);
}
END_TEST

static bool never_helps(const void *context, const struct pod_info *waiting, unsigned events)
{
    (void)context, (void)waiting, (void)events;
    return false;
}

START_TEST(identical_pods_wake_one_another)
{
    static const char *const names[] = {"a", "b", "c", "d", "e"};
    struct queue *q = queue_new(&slow);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        add(q, names[i], 0);
        queue_retry(q, expect(q, names[i]), EVENT_ROOM, false);
    }
    queue_event(q, EVENT_ROOM, never_helps, NULL);
    ck_assert_int_eq(queue_count(q).unschedulable, 5);
    /* The first one fails, so the others stay. */
    queue_event(q, EVENT_ROOM, NULL, NULL);
    queue_retry(q, expect(q, "a"), EVENT_ROOM, false);
    ck_assert_int_eq(queue_count(q).unschedulable, 5);
    /* One that is bound wakes two more, and so does one that is deleted before its attempt. */
    queue_event(q, EVENT_ROOM, NULL, NULL);
    queue_done(q, expect(q, "b"));
    ck_assert_int_eq(queue_count(q).backoff, 2);
    queue_remove(q, "c");
    ck_assert_int_eq(queue_count(q).backoff, 3);
    ck_assert_int_eq(queue_count(q).unschedulable, 0);
    queue_free(q);
}
END_TEST

START_TEST(identical_pods_all_report_a_new_reason)
{
    static const char *const names[] = {"a", "b", "c"};
    struct queue *q = queue_new(&slow);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        add(q, names[i], 0);
        queue_retry(q, expect(q, names[i]), EVENT_ROOM, false);
    }
    queue_event(q, EVENT_ROOM, NULL, NULL);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        ck_assert_int_eq(queue_count(q).backoff, 1);
        struct queued_pod *qp = expect(q, names[i]);
        qp->failure = 1;
        queue_retry(q, qp, EVENT_ROOM, false);
    }
    ck_assert_int_eq(queue_count(q).unschedulable, 3);
    queue_free(q);
}
END_TEST

static void *pop_late(void *arg)
{
    return queue_pop(arg);
}

START_TEST(pop_wakes)
{
    struct queue *q = queue_new(&fast);
    pthread_t t;
    void *got;
    pthread_create(&t, NULL, pop_late, q);
    nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
    add(q, "a", 0);
    pthread_join(t, &got);
    ck_assert_str_eq(((struct queued_pod *)got)->pod->name, "a");
    queue_done(q, got);
    pthread_create(&t, NULL, pop_late, q);
    nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
    queue_close(q);
    pthread_join(t, &got);
    ck_assert_ptr_null(got);
    queue_free(q);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("queue");
    TCase *t = tcase_create("queue");
    tcase_add_test(t, by_priority_then_age);
    tcase_add_test(t, unschedulable_waits_for_its_event);
    tcase_add_test(t, event_while_in_flight_counts);
    tcase_add_test(t, errors_back_off);
    tcase_add_test(t, flushed_after_a_while);
    tcase_add_test(t, updates);
    tcase_add_test(t, gates);
    tcase_add_test(t, identical_pods_wake_one_another);
    tcase_add_test(t, identical_pods_all_report_a_new_reason);
    tcase_add_test(t, pop_wakes);
    suite_add_tcase(s, t);
    return suite_run(s);
}
