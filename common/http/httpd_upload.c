/* A queue between the I/O thread and the handler's fiber. Each of the two holds a reference, and
 * the last one frees it. The protocols bound the queue: HTTP/1.1 stops reading, and HTTP/2 opens
 * the stream's window only for bytes that have been used. */
#include "common/http/httpd_upload.h"
#include "common/base/mem.h"
#include "common/http/httpd_internal.h"

struct httpd_upload {
    int64_t length;
    pthread_mutex_t mutex;
    struct httpd_response *response; /* NULL once the I/O thread has let go */
    struct fiber *reader;            /* NULL unless it waits */
    enum http_body_state state;
    bool is_released;
    struct buf queue;
    /* Bytes of httpd_upload_add() that are in the queue, in the reader's piece, or done with. */
    size_t queued, taken, used;
};

static void unlock_and_free_if_unused(struct httpd_upload *u)
{
    bool is_unused = u->is_released && !u->response;
    pthread_mutex_unlock(&u->mutex);
    if (!is_unused)
        return;
    pthread_mutex_destroy(&u->mutex);
    free(u);
}

/* --- the I/O thread --- */

static void wake_reader(struct httpd_upload *u)
{
    if (u->reader)
        fiber_wake(u->reader);
    u->reader = NULL;
}

void httpd_upload_start(struct httpd_request *r, int64_t length)
{
    struct httpd_upload *u = r->upload = r->response->upload = mem_alloc(sizeof *u);
    u->length = length;
    u->response = r->response;
    pthread_mutex_init(&u->mutex, NULL);
    if (r->body_len)
        buf_add(&u->queue, r->body, r->body_len);
    httpd_request_drop_body(r);
}

bool httpd_upload_add(struct httpd_upload *u, const char *bytes, size_t len)
{
    pthread_mutex_lock(&u->mutex);
    bool is_wanted = !u->is_released;
    if (is_wanted) {
        buf_add(&u->queue, bytes, len);
        u->queued += len;
        wake_reader(u);
    }
    pthread_mutex_unlock(&u->mutex);
    return is_wanted;
}

size_t httpd_upload_queued(struct httpd_upload *u)
{
    pthread_mutex_lock(&u->mutex);
    size_t queued = u->queued;
    pthread_mutex_unlock(&u->mutex);
    return queued;
}

size_t httpd_upload_collect_used(struct httpd_upload *u)
{
    pthread_mutex_lock(&u->mutex);
    size_t used = u->used;
    u->used = 0;
    pthread_mutex_unlock(&u->mutex);
    return used;
}

void httpd_upload_end(struct httpd_response *response, bool is_complete)
{
    struct httpd_upload *u = response->upload;
    if (!u)
        return;
    response->upload = NULL;
    pthread_mutex_lock(&u->mutex);
    u->response = NULL;
    u->state = is_complete ? HTTP_BODY_COMPLETE : HTTP_BODY_BROKEN;
    wake_reader(u);
    unlock_and_free_if_unused(u);
}

/* --- the handler --- */

/* The reader has finished with its last piece, and takes the queue as the next one. */
static void take_queue(struct httpd_upload *u, struct buf *piece)
{
    buf_free(piece);
    *piece = u->queue;
    u->queue = (struct buf){0};
    bool has_made_room = u->taken || u->queued;
    u->used += u->taken;
    u->taken = u->queued;
    u->queued = 0;
    if (has_made_room && u->response)
        u->response->protocol->wake(u->response);
}

static enum http_body_state next_piece(void *upload, struct buf *piece)
{
    struct httpd_upload *u = upload;
    pthread_mutex_lock(&u->mutex);
    take_queue(u, piece);
    u->reader = piece->len ? NULL : fiber_current();
    enum http_body_state state = u->state;
    pthread_mutex_unlock(&u->mutex);
    return state;
}

bool httpd_has_upload(const struct httpd_request *r)
{
    return r->upload != NULL;
}

struct httpd_upload *httpd_take_upload(struct httpd_request *r, struct http_body_source *source)
{
    struct httpd_upload *u = r->upload;
    r->upload = NULL;
    if (u)
        *source = (struct http_body_source){.next = next_piece, .owner = u, .length = u->length};
    return u;
}

void httpd_upload_release(struct httpd_upload *u)
{
    if (!u)
        return;
    cleanup_buf struct buf dropped = {0};
    pthread_mutex_lock(&u->mutex);
    u->is_released = true;
    u->reader = NULL;
    take_queue(u, &dropped);
    u->used += u->taken;
    unlock_and_free_if_unused(u);
}
