/* All chunks lie in one mapping, so an address tells whether it came from here, and from which
 * chunk. A thread fills one chunk from front to back, and the chunk counts the pieces that have not
 * been freed. That bookkeeping is outside the mapping, where an overflow cannot reach it. */
#include "common/json/json_arena.h"
#include <cjson/cJSON.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>
#include "common/base/mem.h"

enum { CHUNK_BYTES = 16 << 10, CHUNKS = JSON_ARENA_BYTES / CHUNK_BYTES, PIECE_MAX = 256 };
enum { ALIGNMENT = _Alignof(cJSON), CACHE_LINE = 64 };
/* More than a chunk's pieces: its count cannot reach zero while a thread still fills it. */
enum { BEING_FILLED = CHUNK_BYTES };

struct chunk {
    _Alignas(CACHE_LINE) atomic_int pieces;
    bool has_pages;
    struct chunk *next_unused;
};

static char *mapping;
static struct chunk chunks[CHUNKS];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct chunk *unused; /* the last one freed comes first, because the cache may hold it */
static size_t ever_used, in_use;

static _Thread_local struct {
    bool entered;
    struct chunk *chunk;
    char *next;
    size_t room;
    int pieces; /* given out from this chunk */
} filling;

/* Pieces that a thread has freed in a row, and not yet subtracted from their chunk's count. */
static _Thread_local struct {
    struct chunk *chunk;
    int pieces;
} freed;

static char *start_of(const struct chunk *chunk)
{
    return mapping + (chunk - chunks) * CHUNK_BYTES;
}

static void drop_pieces(struct chunk *chunk, int count)
{
    int left = atomic_fetch_sub_explicit(&chunk->pieces, count, memory_order_acq_rel) - count;
    if (left < 0)
        abort(); /* something was freed twice */
    if (left > 0)
        return;
    pthread_mutex_lock(&lock);
    chunk->next_unused = unused;
    unused = chunk;
    in_use--;
    pthread_mutex_unlock(&lock);
}

static struct chunk *take_chunk(void)
{
    pthread_mutex_lock(&lock);
    struct chunk *chunk = unused;
    if (chunk)
        unused = chunk->next_unused;
    else if (ever_used < CHUNKS)
        chunk = &chunks[ever_used++];
    if (chunk) {
        chunk->has_pages = true;
        atomic_store_explicit(&chunk->pieces, BEING_FILLED, memory_order_relaxed);
        in_use++;
    }
    pthread_mutex_unlock(&lock);
    return chunk;
}

static void subtract_freed(void)
{
    if (freed.chunk)
        drop_pieces(freed.chunk, freed.pieces);
    freed.chunk = NULL;
    freed.pieces = 0;
}

/* With NULL, the thread uses malloc until it enters again. */
static void switch_to(struct chunk *chunk)
{
    subtract_freed();
    if (filling.chunk)
        drop_pieces(filling.chunk, BEING_FILLED - filling.pieces);
    filling.entered = chunk != NULL;
    filling.chunk = chunk;
    filling.next = chunk ? start_of(chunk) : NULL;
    filling.room = chunk ? CHUNK_BYTES : 0;
    filling.pieces = 0;
}

void *json_arena_alloc(size_t size)
{
    if (!filling.entered || !size || size > PIECE_MAX)
        return mem_realloc(NULL, size);
    size = (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    if (size > filling.room)
        switch_to(take_chunk());
    if (!filling.chunk)
        return mem_realloc(NULL, size);
    char *piece = filling.next;
    filling.next += size;
    filling.room -= size;
    filling.pieces++;
    return piece;
}

static void free_piece(void *piece)
{
    uintptr_t offset = (uintptr_t)piece - (uintptr_t)mapping;
    if (offset >= JSON_ARENA_BYTES) {
        free(piece);
        return;
    }
    struct chunk *chunk = &chunks[offset / CHUNK_BYTES];
    if (chunk != freed.chunk)
        subtract_freed();
    freed.chunk = chunk;
    freed.pieces++;
    if (!filling.entered)
        subtract_freed();
}

void json_arena_enable(void)
{
    void *pages = mmap(NULL, JSON_ARENA_BYTES, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (pages == MAP_FAILED)
        return;
    (void)madvise(pages, JSON_ARENA_BYTES, MADV_NOHUGEPAGE);
    mapping = pages;
    cJSON_InitHooks(&(cJSON_Hooks){json_arena_alloc, free_piece});
}

void json_arena_enter(void)
{
    filling.entered = mapping != NULL;
}

void json_arena_leave(void)
{
    switch_to(NULL);
}

void json_arena_trim(void)
{
    /* The kernel would round up to a page, and so clear the neighbours. */
    if (sysconf(_SC_PAGESIZE) > CHUNK_BYTES)
        return;
    pthread_mutex_lock(&lock);
    for (struct chunk *chunk = unused; chunk && chunk->has_pages; chunk = chunk->next_unused) {
        (void)madvise(start_of(chunk), CHUNK_BYTES, MADV_DONTNEED);
        chunk->has_pages = false;
    }
    pthread_mutex_unlock(&lock);
}

size_t json_arena_used_bytes(void)
{
    pthread_mutex_lock(&lock);
    size_t bytes = in_use * CHUNK_BYTES;
    pthread_mutex_unlock(&lock);
    return bytes;
}
