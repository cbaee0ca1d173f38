#include "common/base/mem.h"
#include <malloc.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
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

void mem_tune(enum mem_use use)
{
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
