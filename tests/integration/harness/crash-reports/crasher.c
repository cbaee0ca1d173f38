/* crasher KIND THREADS: crashes in the function crash_KIND, on that many threads, or in main(). */
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/program/crash.h"

#define KEPT __attribute__((noinline))

static int *volatile no_memory;
static void (*volatile no_function)(void);
static volatile int depth;
static pthread_barrier_t all_started;

KEPT static void crash_write(void)
{
    *no_memory = 1;
}

KEPT static void crash_call(void)
{
    no_function();
    depth++;
}

KEPT static void crash_overflow(void) /* NOLINT(misc-no-recursion) */
{
    if (++depth)
        crash_overflow();
    depth--;
}

KEPT static void crash_heap(void)
{
    char *volatile inside = (char *)mem_alloc(64) + 1;
    free(inside); /* NOLINT(clang-analyzer-unix.Malloc) */
    depth++;
}

KEPT static void crash_exit(void)
{
    crash_set_serving(true);
    exit(3);
}

static void *run(void *kind)
{
    static const struct {
        const char *name;
        void (*crash)(void);
    } kinds[] = {{"write", crash_write},
                 {"call", crash_call},
                 {"overflow", crash_overflow},
                 {"heap", crash_heap},
                 {"exit", crash_exit}};
    pthread_barrier_wait(&all_started);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        if (strcmp(kinds[i].name, kind) == 0)
            kinds[i].crash();
    return NULL;
}

int main(int argc, char **argv)
{
    if (argc != 3)
        return 2;
    unsigned count = (unsigned)strtoul(argv[2], NULL, 10);
    pthread_barrier_init(&all_started, NULL, count ? count : 1);
    if (!count)
        run(argv[1]);
    pthread_t thread;
    for (unsigned i = 1; i <= count; i++)
        if (thread_start(&thread, run, argv[1]) && i == count)
            pthread_join(thread, NULL);
    return 0;
}
