/* A long-running process stays small: how it starts, and what its threads keep of freed memory. */
#include <check.h>
#include <fcntl.h>
#include <malloc.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "tests/unit/suite.h"

enum { THREADS = 16, CHUNKS = 7, SIZES = 40, KEPT_MAX = 16 * 1024 /* bytes a thread */ };

static pthread_barrier_t freed, counted;

/* Frees some chunks of many sizes and stays. */
static void *litter(void *unused)
{
    void *p[CHUNKS * SIZES];
    for (int i = 0; i < CHUNKS * SIZES; i++)
        p[i] = mem_alloc((size_t)(i / CHUNKS + 1) * 24);
    for (int i = 0; i < CHUNKS * SIZES; i++)
        free(p[i]);
    pthread_barrier_wait(&freed);
    pthread_barrier_wait(&counted);
    return unused;
}

/* In secure-execution mode, newer releases of glibc remove GLIBC_TUNABLES at each start. */
static int secure_child(char **argv)
{
    if (!getauxval(AT_SECURE))
        _exit(2);
    if (getenv("TEST_STARTED"))
        _exit(3);
    setenv("TEST_STARTED", "1", 1);
    mem_tune(argv, MEM_CALM);
    _exit(0); /* the leak check cannot trace such a process */
}

/* The started program: 0 if all is as it should be, or which check failed. */
static int child(char **argv)
{
    const char *parent = getenv("TEST_PARENT");
    if (strcmp(argv[1], "secure") == 0)
        return secure_child(argv);
    mem_tune(argv, MEM_CALM); /* starts this once more */
    if (!parent || atoi(parent) != getppid())
        return 2; /* not the same process any more, or without its environment */
    if (strcmp(argv[1], "child") != 0 || argv[2])
        return 3;
    if (getenv("GLIBC_TUNABLES"))
        return 4;
    pthread_barrier_init(&freed, NULL, THREADS + 1);
    pthread_barrier_init(&counted, NULL, THREADS + 1);
    size_t before = mallinfo2().uordblks;
    pthread_t threads[THREADS];
    for (int i = 0; i < THREADS; i++)
        if (pthread_create(&threads[i], NULL, litter, NULL) != 0)
            return 5;
    pthread_barrier_wait(&freed);
    size_t kept = mallinfo2().uordblks - before;
    pthread_barrier_wait(&counted);
    for (int i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
#ifndef __SANITIZE_ADDRESS__
    if (kept > (size_t)THREADS * KEPT_MAX)
        return 6;
#endif
    mem_release_heap();
    return kept == (size_t)-1;
}

static void run_child(const char *mode, const char *tunables, int expected)
{
    pid_t pid = fork();
    if (pid == 0) {
        char parent[16];
        snprintf(parent, sizeof(parent), "%d", (int)getppid());
        setenv("TEST_PARENT", parent, 1);
        if (tunables)
            setenv("GLIBC_TUNABLES", tunables, 1);
        else
            unsetenv("GLIBC_TUNABLES");
        execl("/proc/self/exe", "a name of its own", mode, (char *)NULL);
        _exit(127);
    }
    ck_assert_int_gt(pid, 0);
    int status = 0;
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert(WIFEXITED(status));
    ck_assert_int_eq(WEXITSTATUS(status), expected);
}

START_TEST(starts_once_more_in_the_same_process)
{
    run_child("child", NULL, 0);
}
END_TEST

START_TEST(own_tunables_are_kept)
{
    run_child("child", "glibc.malloc.tcache_count=2", 4);
}
END_TEST

/* Different real and effective groups select that mode, as a file capability does. */
START_TEST(no_restart_in_secure_execution_mode)
{
    ck_assert_int_eq(setegid(getgid() + 1), 0);
    run_child("secure", NULL, 0);
}
END_TEST

int main(int argc, char **argv)
{
    if (argc > 1)
        return child(argv);
    Suite *s = suite_create("mem_tune");
    TCase *t = tcase_create("mem_tune");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, starts_once_more_in_the_same_process);
    tcase_add_test(t, own_tunables_are_kept);
    if (geteuid() == 0)
        tcase_add_test(t, no_restart_in_secure_execution_mode);
    suite_add_tcase(s, t);
    return suite_run(s);
}
