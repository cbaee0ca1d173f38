#include "common/base/mem.h"
#include <limits.h>
#include <malloc.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <unistd.h>

static void *must(void *p)
{
    if (!p) {
        static const char text[] = "out of memory\n";
        ssize_t ignored = write(STDERR_FILENO, text, sizeof(text) - 1);
        (void)ignored;
        abort();
    }
    return p;
}

void *mem_alloc(size_t size)
{
    enum { SMALL = 1024 }; /* calloc() looks past what the thread keeps of those */
    if (size > SMALL)
        return must(calloc(1, size));
    return memset(must(malloc(size ? size : 1)), 0, size);
}

void *mem_realloc(void *p, size_t size)
{
    return must(realloc(p, size ? size : 1));
}

char *mem_strdup(const char *s)
{
    return s ? must(strdup(s)) : NULL;
}

char *mem_strndup(const char *s, size_t n)
{
    return s ? must(strndup(s, n)) : NULL;
}

void *mem_dup(const void *p, size_t n)
{
    void *copy = must(malloc(n ? n : 1));
    if (n)
        memcpy(copy, p, n);
    return copy;
}

char *mem_printf(const char *fmt, ...)
{
    char *text = NULL;
    va_list ap;
    va_start(ap, fmt);
    if (vasprintf(&text, fmt, ap) < 0)
        text = NULL;
    va_end(ap);
    return must(text);
}

/* Each thread keeps up to seven freed chunks of each of 64 sizes for itself: 20 to 200 KB that no
 * trimming reaches, times a hundred threads. Just the smallest sizes (nodes and strings of JSON),
 * which come and go by the thousand, are worth it; a tenth of a busy apiserver's time is saved when
 * it keeps all of an object's. glibc reads this at the start of a program only; mallopt() does not
 * know it. */
#define TUNABLES_NAME "GLIBC_TUNABLES"
#define TUNABLES_CALM "glibc.malloc.tcache_max=80"
#define TUNABLES_BUSY TUNABLES_CALM ":glibc.malloc.tcache_count=127"

static void start_with_tunables(char **argv, const char *tunables)
{
#ifndef __SANITIZE_ADDRESS__
    const char *set = getenv(TUNABLES_NAME);
    if (getauxval(AT_SECURE))
        return; /* With file capabilities or setuid, glibc ignores the variable and may remove it. */
    if (!set) {
        char self[PATH_MAX];
        ssize_t n = readlink("/proc/self/exe", self, sizeof(self) - 1);
        /* Without AT_BASE, that is the dynamic loader, which was run with us as its argument. */
        if (n > 0 && getauxval(AT_BASE) && setenv(TUNABLES_NAME, tunables, 1) == 0) {
            self[n] = '\0';
            execv(self, argv);
        }
    } else if (strcmp(set, tunables) != 0) {
        return; /* somebody's own choice */
    } else if (argv[0]) {
        /* For ps and pkill: a program that was started through a link keeps the link's name. */
        const char *slash = strrchr(argv[0], '/');
        prctl(PR_SET_NAME, slash ? slash + 1 : argv[0]);
    }
    unsetenv(TUNABLES_NAME); /* not for the programs that we start; and if exec has failed, it goes
                                without */
#else
    (void)argv;
    (void)tunables;
#endif
}

void mem_tune(char **argv, enum mem_use use)
{
    start_with_tunables(argv, use == MEM_BUSY ? TUNABLES_BUSY : TUNABLES_CALM);
    /* glibc would make up to eight arenas a core, each keeping what its threads freed. */
    mallopt(M_ARENA_MAX, use == MEM_BUSY ? 4 : 2);
    /* A busy process keeps some memory, as getting it from the kernel again and again takes a tenth
     * of its time; a calm one gives it back (mem_release_heap). */
    mallopt(M_TRIM_THRESHOLD, 8 * 1024 * 1024);
    mallopt(M_TOP_PAD, 512 * 1024);
    mallopt(M_MMAP_THRESHOLD, 2 * 1024 * 1024);
}

void mem_release_heap(void)
{
    malloc_trim(0);
}
