#include <check.h>
#include <sys/eventfd.h>
#include "common/base/parking.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "tests/unit/suite.h"

static void post(void *semaphore)
{
    sem_post(semaphore);
}

START_TEST(only_the_readable_descriptor_is_resumed_and_only_once)
{
    sem_t resumed[2];
    int fds[2];
    for (int i = 0; i < 2; i++) {
        sem_init(&resumed[i], 0, 0);
        fds[i] = eventfd(0, 0);
        ck_assert(parking_add(fds[i], INT64_MAX, post, &resumed[i]));
    }
    eventfd_write(fds[1], 1);
    sem_wait(&resumed[1]);
    ck_assert_int_eq(sem_trywait(&resumed[0]), -1);
    eventfd_write(fds[0], 1);
    sem_wait(&resumed[0]);
    ck_assert_int_eq(sem_trywait(&resumed[1]), -1); /* although it is still readable */
    ck_assert(parking_add(fds[1], INT64_MAX, post, &resumed[1]));
    sem_wait(&resumed[1]);
}
END_TEST

START_TEST(an_earlier_time_overtakes_a_later_one)
{
    static sem_t late, early;
    sem_init(&late, 0, 0);
    sem_init(&early, 0, 0);
    int64_t due_ms = time_monotonic_ms() + 30;
    ck_assert(parking_add(-1, due_ms + 3600000, post, &late));
    ck_assert(parking_add(eventfd(0, 0), due_ms, post, &early));
    sem_wait(&early);
    ck_assert_int_ge(time_monotonic_ms(), due_ms);
    ck_assert_int_eq(sem_trywait(&late), -1);
}
END_TEST

static pthread_barrier_t both;

static void meet_and_post(void *semaphore)
{
    pthread_barrier_wait(&both);
    sem_post(semaphore);
}

START_TEST(a_call_that_blocks_delays_no_other)
{
    sem_t done;
    sem_init(&done, 0, 0);
    pthread_barrier_init(&both, NULL, 2);
    for (int i = 0; i < 2; i++)
        ck_assert(parking_add(-1, 0, meet_and_post, &done));
    for (int i = 0; i < 2; i++)
        sem_wait(&done);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("parking");
    TCase *t = tcase_create("parking");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, only_the_readable_descriptor_is_resumed_and_only_once);
    tcase_add_test(t, an_earlier_time_overtakes_a_later_one);
    tcase_add_test(t, a_call_that_blocks_delays_no_other);
    suite_add_tcase(s, t);
    return suite_run(s);
}
