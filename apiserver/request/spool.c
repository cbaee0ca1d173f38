/* Blocks are compressed with LZ4, which an I/O thread unpacks about as fast as it copies, or at
 * once with gzip if they will be sent like that. LZ4 adds a seventh to the cost of a list, so the
 * responses of the moment may together keep a few megabytes as they are. */
#include "apiserver/request/spool.h"
#include <assert.h>
#include <lz4.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/param.h>
#include "common/base/mem.h"

enum { BLOCK_BYTES = 256 << 10, GZIP_PIECE_BYTES = 2 * BLOCK_BYTES, PLAIN_MAX = 8 << 20 };
static_assert((int)BLOCK_BYTES >= (int)GZIP_MIN, "a response with a block is long enough for gzip");

struct spool_block {
    struct spool_block *next;
    struct buf bytes;
    int unpacked_len; /* 0 if the bytes are not packed */
};

static atomic_size_t plain_bytes; /* in the blocks of all spools */

static void deflate_tail(struct spool *spool)
{
    spool->gzip.has_header = true; /* the head will have it */
    for (size_t at = 0; at < spool->tail.len; at += GZIP_PIECE_BYTES)
        gzip_stream_add(&spool->gzip, spool->tail.data + at,
                        MIN(spool->tail.len - at, GZIP_PIECE_BYTES), true, &spool->deflated);
}

static struct buf pack(const struct buf *bytes)
{
    int room = LZ4_compressBound((int)bytes->len);
    char *packed = mem_realloc(NULL, (size_t)room);
    size_t len = (size_t)LZ4_compress_default(bytes->data, packed, (int)bytes->len, room);
    return (struct buf){.data = mem_realloc(packed, len), .len = len, .cap = len};
}

static void keep_tail(struct spool *spool)
{
    struct spool_block *block = mem_alloc(sizeof *block);
    struct buf *tail = &spool->tail;
    if (atomic_load(&plain_bytes) + tail->cap <= PLAIN_MAX) {
        atomic_fetch_add(&plain_bytes, tail->cap);
        block->bytes = *tail;
        *tail = (struct buf){0};
        buf_reserve(tail, BLOCK_BYTES);
    } else {
        block->bytes = pack(tail);
        block->unpacked_len = (int)tail->len;
    }
    *(spool->last ? &spool->last->next : &spool->first) = block;
    spool->last = block;
}

void spool_compact(struct spool *spool, const struct api_request *req)
{
    if (spool->tail.len < BLOCK_BYTES || spool->tail.len > LZ4_MAX_INPUT_SIZE)
        return;
    spool->block_bytes += spool->tail.len;
    (req->gzip ? deflate_tail : keep_tail)(spool);
    buf_clear(&spool->tail);
}

/* The caller frees the bytes. */
static struct buf take_block(struct spool *spool, int *unpacked_len)
{
    cleanup_free struct spool_block *block = spool->first;
    spool->first = block->next;
    *unpacked_len = block->unpacked_len;
    if (!block->unpacked_len)
        atomic_fetch_sub(&plain_bytes, block->bytes.cap);
    return block->bytes;
}

/* Replaces the head by the part that follows it. False at the end. */
static bool advance(struct spool *spool)
{
    struct buf *head = &spool->head;
    buf_free(head);
    if (!spool->first) {
        *head = spool->tail;
        spool->tail = (struct buf){0};
        return head->len > 0;
    }
    int len;
    *head = take_block(spool, &len);
    if (!len)
        return true;
    cleanup_buf struct buf packed = *head;
    *head = (struct buf){
        .data = mem_realloc(NULL, (size_t)len), .len = (size_t)len, .cap = (size_t)len};
    if (LZ4_decompress_safe(packed.data, head->data, (int)packed.len, len) != len)
        abort(); /* memory has been overwritten */
    return true;
}

struct sender {
    struct spool spool;
    size_t sent; /* of the head */
};

static size_t send_piece(void *owner, uint64_t at, char *out, size_t max)
{
    struct sender *sender = owner;
    const struct buf *head = &sender->spool.head;
    (void)at; /* in order */
    if (sender->sent == head->len) {
        sender->sent = 0;
        if (!advance(&sender->spool))
            return 0;
    }
    size_t len = head->len - sender->sent < max ? head->len - sender->sent : max;
    memcpy(out, head->data + sender->sent, len);
    sender->sent += len;
    return len;
}

static void sender_free(void *owner)
{
    struct spool *spool = &((struct sender *)owner)->spool;
    for (int len; spool->first;)
        free(take_block(spool, &len).data);
    buf_free(&spool->head);
    buf_free(&spool->tail);
    free(owner);
}

/* Afterwards the head and the tail are all of the response. */
static void finish_gzip(struct spool *spool)
{
    struct gzip_stream whole = {0};
    struct spool done = {0};
    deflate_tail(spool);
    gzip_stream_add(&whole, buf_str(&spool->head), spool->head.len, false, &done.head);
    gzip_stream_join(&whole, &spool->gzip);
    gzip_stream_finish(&whole, &spool->deflated);
    done.tail = spool->deflated;
    buf_free(&spool->head);
    buf_free(&spool->tail);
    *spool = done;
}

static size_t length(const struct spool *spool)
{
    return spool->head.len + spool->block_bytes + spool->tail.len;
}

void spool_reply(struct spool *spool, struct api_request *req, const char *content_type)
{
    if (req->gzip && length(spool) >= GZIP_MIN) {
        finish_gzip(spool);
        httpd_add_header(req->http, "Content-Encoding", "gzip");
        httpd_add_header(req->http, "Vary", "Accept-Encoding");
    }
    size_t len = length(spool);
    if (len == spool->tail.len) {
        buf_free(&spool->head);
        httpd_reply_take(api_answered(req, 200), 200, content_type, buf_take(&spool->tail), len);
        return;
    }
    struct sender *sender = mem_dup(&(struct sender){.spool = *spool}, sizeof *sender);
    *spool = (struct spool){0};
    httpd_reply_pieces(api_answered(req, 200), 200, content_type, len, send_piece, sender_free,
                       sender);
}
