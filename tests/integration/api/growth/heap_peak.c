/* A library for LD_PRELOAD that keeps three 64-bit numbers in the file $HEAP_PEAK_FILE: the bytes
 * that are allocated now, their minimum, and their largest rise above that minimum. A test resets
 * the last two before a request. */
#include <fcntl.h>
#include <malloc.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

void *real_malloc(size_t size) __asm__("__libc_malloc");
void *real_calloc(size_t count, size_t size) __asm__("__libc_calloc");
void *real_realloc(void *p, size_t size) __asm__("__libc_realloc");
void real_free(void *p) __asm__("__libc_free");

static struct {
    _Atomic int64_t now, low, rise;
} * heap;

__attribute__((constructor)) static void map_file(void)
{
    const char *path = getenv("HEAP_PEAK_FILE");
    int fd = path ? open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600) : -1;
    if (fd < 0 || ftruncate(fd, sizeof *heap) != 0)
        abort();
    heap = mmap(NULL, sizeof *heap, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (heap == MAP_FAILED)
        abort();
    close(fd);
}

static void *count_block(void *p, size_t freed)
{
    if (!heap)
        return p;
    int64_t change = (int64_t)malloc_usable_size(p) - (int64_t)freed;
    int64_t now = atomic_fetch_add(&heap->now, change) + change;
    if (now < heap->low)
        heap->low = now;
    if (now - heap->low > heap->rise)
        heap->rise = now - heap->low;
    return p;
}

void *malloc(size_t size)
{
    return count_block(real_malloc(size), 0);
}

void *calloc(size_t nmemb, size_t size)
{
    return count_block(real_calloc(nmemb, size), 0);
}

void *realloc(void *ptr, size_t size)
{
    size_t before = malloc_usable_size(ptr);
    return count_block(real_realloc(ptr, size), before);
}

void free(void *ptr)
{
    count_block(NULL, malloc_usable_size(ptr));
    real_free(ptr);
}
