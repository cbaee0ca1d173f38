/* Namespaces' shares of a pool, and when a kubelet counts as stuck. */
#include <string.h>
#include "common/base/thread.h"
#include "kubelet/node/progress.h"
#include "tests/unit/suite.h"

enum { STEP_MS = 5000, LIMIT_MS = 180000 };

static sem_t started, released;
static struct kubelet k = {.cri.timeout_ms = 120000};
static struct progress progress;
static int64_t now_ms = 1;

static void block(void *unused)
{
    (void)unused;
    sem_post(&started);
    sem_wait(&released);
}

static void count(void *counter)
{
    ++*(atomic_int *)counter;
    sem_post(&started);
}

static void setup(void)
{
    sem_init(&started, 0, 0);
    sem_init(&released, 0, 0);
    k.workers = pool_new_shared(2, 1);
}

static void teardown(void)
{
    for (int i = 0; i < 10; i++)
        sem_post(&released);
    pool_stop(k.workers);
    pool_free(k.workers);
}

static void occupy_thread(const char *owner)
{
    pool_run_for(k.workers, owner, block, NULL);
    sem_wait(&started);
}

/* Returns the last verdict. */
static const char *pass_time(int64_t duration_ms, bool does_list, bool is_runtime_up)
{
    const char *verdict = NULL;
    for (int64_t end_ms = now_ms + duration_ms; now_ms < end_ms; now_ms += STEP_MS) {
        k.listings += does_list;
        verdict = progress_check(&progress, &k, is_runtime_up, now_ms);
    }
    return verdict;
}

START_TEST(an_owner_gets_only_its_share)
{
    static atomic_int waiting, cancelled, other;
    occupy_thread("a");
    pool_run_for(k.workers, "a", count, &cancelled);
    pool_run_for(k.workers, "b", count, &other);
    sem_wait(&started);
    ck_assert_int_eq(other, 1);
    ck_assert(pool_cancel_waiting(k.workers, "a", count, &cancelled));
    ck_assert(!pool_cancel_waiting(k.workers, "a", count, &cancelled));
    pool_run_for(k.workers, "a", count, &waiting);
    ck_assert_ptr_null(pass_time(10 * LIMIT_MS, true, true));
    ck_assert_int_eq(waiting, 0);
    sem_post(&released);
    sem_wait(&started);
    ck_assert_int_eq(waiting, 1);
    ck_assert_int_eq(cancelled, 0);
}
END_TEST

START_TEST(stuck_workers_are_reported_until_one_returns)
{
    occupy_thread("a");
    occupy_thread("b");
    pool_run_for(k.workers, "c", block, NULL);
    ck_assert_ptr_null(pass_time(LIMIT_MS, true, true));
    ck_assert_pstr_eq(pass_time(3 * STEP_MS, true, true),
                      "kubelet cannot work on pods: all pod workers are stuck");
    sem_post(&released);
    sem_wait(&started);
    ck_assert_ptr_null(pass_time(STEP_MS, true, true));
}
END_TEST

START_TEST(slow_workers_with_a_backlog_are_not_reported)
{
    occupy_thread("a");
    occupy_thread("b");
    for (char owner[] = "c"; *owner < 'h'; ++*owner)
        pool_run_for(k.workers, owner, block, NULL);
    for (int i = 0; i < 4; i++) {
        ck_assert_ptr_null(pass_time(LIMIT_MS, true, true));
        sem_post(&released);
        sem_wait(&started);
    }
}
END_TEST

START_TEST(missing_listings_count_only_while_kubelet_and_runtime_run)
{
    ck_assert_ptr_null(pass_time(10 * LIMIT_MS, false, false));
    now_ms += 10 * LIMIT_MS;
    ck_assert_ptr_null(pass_time(LIMIT_MS / 2, false, true));
    const char *verdict = pass_time(LIMIT_MS, false, true);
    ck_assert(verdict && strstr(verdict, "listing of containers"));
    ck_assert_ptr_null(pass_time(STEP_MS, true, true));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("kubelet progress");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 20);
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, an_owner_gets_only_its_share);
    tcase_add_test(t, stuck_workers_are_reported_until_one_returns);
    tcase_add_test(t, slow_workers_with_a_backlog_are_not_reported);
    tcase_add_test(t, missing_listings_count_only_while_kubelet_and_runtime_run);
    suite_add_tcase(s, t);
    return suite_run(s);
}
