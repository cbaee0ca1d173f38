/* Streamed lists with gzip. The initial events are compressed in batches. Later ones are only
 * framed, because the cache's thread writes them for every watcher, and a compressor for each
 * watch would take 200 KB. */
#include "apiserver/request/gzip_stream.h"
#include "apiserver/server/watch_internal.h"
#include "common/base/mem.h"
#include "common/program/features.h"

enum { COMPRESS_FROM_BYTES = 1024 };

struct watch_gzip {
    struct gzip_stream stream;
    bool is_live; /* the initial events have been sent */
};

void watch_gzip_start(struct watch *w, const struct server_request *q)
{
    const struct watch_request *r = q->state;
    const char *encodings = httpd_header(q->pub.http, "Accept-Encoding");
    if (!r->options.initial_events || !w->bookmarks || w->faults || !encodings ||
        !strstr(encodings, "gzip") || !feature_enabled(FEATURE_WatchListCompression))
        return;
    httpd_add_header(q->pub.http, "Content-Encoding", "gzip");
    httpd_add_header(q->pub.http, "Vary", "Accept-Encoding");
    w->gzip = mem_alloc(sizeof *w->gzip);
}

void watch_gzip_write(struct watch *w, const char *bytes, size_t length)
{
    cleanup_buf struct buf out = {0};
    bool compresses = !w->gzip->is_live && length >= COMPRESS_FROM_BYTES;
    gzip_stream_add(&w->gzip->stream, bytes, length, compresses, &out);
    if (!httpd_stream_write(w->stream, out.data, out.len))
        w->over = true;
}

void watch_gzip_end_initial(struct watch *w)
{
    if (w->gzip)
        w->gzip->is_live = true;
}

void watch_gzip_finish(struct watch *w)
{
    if (!w->gzip)
        return;
    cleanup_buf struct buf out = {0};
    gzip_stream_finish(&w->gzip->stream, &out);
    httpd_stream_write(w->stream, out.data, out.len);
    free(w->gzip);
    w->gzip = NULL;
}
