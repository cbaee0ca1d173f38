/* Fibers: waiting, cancelling and taking turns. */
#include <sys/eventfd.h>
#include "common/base/fiber.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "tests/unit/suite.h"
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>
#endif

enum { MANY = 100 }; /* more than there are schedulers or helper threads */

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct fiber_cond changed = {.threads = PTHREAD_COND_INITIALIZER};
static int started, finished, succeeded;
static struct fiber *fibers[MANY];
static int event;

static void begin(void)
{
    pthread_mutex_lock(&mutex);
    fibers[started++] = fiber_current();
    fiber_cond_broadcast(&changed);
    pthread_mutex_unlock(&mutex);
}

static void end(bool has_succeeded)
{
    pthread_mutex_lock(&mutex);
    finished++;
    succeeded += has_succeeded;
    fiber_cond_broadcast(&changed);
    pthread_mutex_unlock(&mutex);
}

static void wait_for_all(const int *count)
{
    pthread_mutex_lock(&mutex);
    while (*count < MANY)
        fiber_cond_wait(&changed, &mutex, INT64_MAX);
    pthread_mutex_unlock(&mutex);
}

static void start_all(void (*run)(void *))
{
    started = finished = succeeded = 0;
    for (int i = 0; i < MANY; i++)
        ck_assert(fiber_start(run, NULL));
    wait_for_all(&started);
}

static void read_event(void *unused)
{
    (void)unused;
    struct pollfd fd = {.fd = dup(event), .events = POLLIN};
    begin();
    bool is_readable = fiber_poll(&fd, 1, INT64_MAX) == 1 && fd.revents == POLLIN;
    close(fd.fd);
    end(is_readable);
}

START_TEST(a_ready_descriptor_ends_a_poll_and_a_wake_does_not)
{
    event = eventfd(0, EFD_CLOEXEC);
    start_all(read_event);
    for (int i = 0; i < MANY; i++)
        fiber_wake(fibers[i]);
    eventfd_write(event, 1);
    wait_for_all(&finished);
    ck_assert_int_eq(succeeded, MANY);
    close(event);
}
END_TEST

static void sleep_until_trimmed(void *unused)
{
    (void)unused;
    volatile char data[20000];
    for (size_t i = 0; i < sizeof data; i++)
        data[i] = 1;
    begin();
    int64_t deadline_ms = time_monotonic_ms() + 700;
    bool ok = fiber_poll(NULL, 0, deadline_ms) == 0 && time_monotonic_ms() >= deadline_ms;
    for (size_t i = 0; i < sizeof data; i++)
        ok &= data[i] == 1;
    end(ok);
}

START_TEST(a_long_wait_ends_at_its_deadline_with_the_stack_intact)
{
    start_all(sleep_until_trimmed);
    wait_for_all(&finished);
    ck_assert_int_eq(succeeded, MANY);
}
END_TEST

static void poll_forever(void *unused)
{
    (void)unused;
    begin();
    end(fiber_poll(NULL, 0, INT64_MAX) == -1 && errno == ECANCELED);
}

static void wait_forever(void *unused)
{
    (void)unused;
    begin();
    pthread_mutex_lock(&mutex);
    while (fiber_cond_wait(&changed, &mutex, INT64_MAX))
        continue;
    pthread_mutex_unlock(&mutex);
    end(fiber_is_cancelled());
}

static void spin_forever(void *unused)
{
    (void)unused;
    begin();
    while (fiber_yield())
        continue;
    end(fiber_is_cancelled());
}

static void (*const endless[])(void *) = {poll_forever, wait_forever, spin_forever};

START_TEST(endless_fibers_let_others_start_and_can_be_cancelled)
{
    start_all(endless[_i]);
    pthread_mutex_lock(&mutex); /* keeps a fiber from ending while it is being cancelled */
    for (int i = 0; i < MANY; i++)
        fiber_cancel(fibers[i]);
    pthread_mutex_unlock(&mutex);
    wait_for_all(&finished);
    ck_assert_int_eq(succeeded, MANY);
}
END_TEST

static void block_until_all_have_started(void *was_on_thread)
{
    *(bool *)was_on_thread = !fiber_current();
    wait_for_all(&started);
}

static void call_blocking(void *unused)
{
    (void)unused;
    bool was_on_thread = false;
    begin();
    end(fiber_call_blocking(block_until_all_have_started, &was_on_thread, INT64_MAX) &&
        was_on_thread);
}

START_TEST(blocking_calls_do_not_hold_up_other_fibers)
{
    start_all(call_blocking);
    wait_for_all(&finished);
    ck_assert_int_eq(succeeded, MANY);
}
END_TEST

#ifdef __SANITIZE_ADDRESS__
static void wait_with_memory(void *unused)
{
    char *volatile memory = malloc(1);
    poll_forever(unused);
    free(memory);
}

START_TEST(memory_of_a_waiting_fiber_is_no_leak)
{
    start_all(wait_with_memory);
    ck_assert_int_eq(__lsan_do_recoverable_leak_check(), 0);
}
END_TEST
#endif

int main(void)
{
    Suite *s = suite_create("fiber");
    TCase *t = tcase_create("fiber");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, a_ready_descriptor_ends_a_poll_and_a_wake_does_not);
    tcase_add_test(t, a_long_wait_ends_at_its_deadline_with_the_stack_intact);
    tcase_add_loop_test(t, endless_fibers_let_others_start_and_can_be_cancelled, 0, 3);
    tcase_add_test(t, blocking_calls_do_not_hold_up_other_fibers);
#ifdef __SANITIZE_ADDRESS__
    tcase_add_test(t, memory_of_a_waiting_fiber_is_no_leak);
#endif
    suite_add_tcase(s, t);
    return suite_run(s);
}
