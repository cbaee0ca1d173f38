/* Snapshot files between members. The receiver pulls: it asks for one piece, writes it in libuv's
 * thread pool, and only then asks for the next; a whole file is read back for its checksums. The
 * sender keeps nothing per transfer, so a request without an answer is simply repeated. */
#include "etcd-lite/server/fetch.h"
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/server/server_internal.h"

#define PIECE      ((size_t)1 << 20)
#define PING_MS    1000  /* reveals a connection that only the sender has closed */
#define GIVE_UP_MS 10000 /* without progress, if the sender is no longer the leader */
#define SERVING_MS 30000 /* a fetch may pause so long before files go */

struct fetch {
    struct server *server;
    char *dir;
    int64_t served_ms;
    bool stopped;

    bool active, ready;
    bool asked; /* on the connection that is open now */
    uint64_t from;
    struct snapshot_list list; /* what libraft will be given */
    struct snapshot_list missing;
    size_t at;
    struct snapshot_out *out;
    uint64_t offset, fetched;
    int64_t began_ms, progress_ms, asked_ms;
    /* Writing a piece, on another thread. */
    uv_work_t work;
    bool working, failed;
    struct buf piece;
};

struct fetch *fetch_new(struct server *s, const char *dir)
{
    struct fetch *f = mem_alloc(sizeof(*f));
    f->server = s;
    f->dir = mem_strdup(dir);
    f->served_ms = -SERVING_MS;
    return f;
}

static void reset_fetch(struct fetch *f)
{
    f->active = f->ready = false;
    snapshot_list_clear(&f->list);
    snapshot_list_clear(&f->missing);
    buf_free(&f->piece);
}

static void abandon(struct fetch *f, const char *why)
{
    if (!f->active || f->working)
        return;
    log_warn("Fetching a snapshot from another member has failed", "reason", why);
    snapshot_out_abandon(f->out);
    f->out = NULL;
    consensus_decline_offer(f->server->raft);
    reset_fetch(f);
}

static void request_piece(struct fetch *f, int64_t now)
{
    const struct snapshot_file *file = &f->missing.files[f->at];
    char frame[8 + SNAPSHOT_NAME_MAX];
    size_t n = strlen(file->name);
    memcpy(frame, &f->offset, 8);
    memcpy(frame + 8, file->name, n);
    f->asked_ms = now;
    f->asked = peers_send(f->server->peers, f->from, FRAME_FILE, frame, 8 + n);
}

static void next_file(struct fetch *f)
{
    cleanup_error struct error *e = NULL;
    int64_t now = server_now_ms();
    f->offset = 0;
    if (f->at == f->missing.n) {
        f->ready = true;
        log_info("Fetched a snapshot", "files", log_int((long long)f->missing.n), "bytes",
                 log_int((long long)f->fetched), "ms", log_int(now - f->began_ms));
        return;
    }
    f->out = snapshot_out_open(f->dir, f->missing.files[f->at].name, false, &e);
    if (f->out)
        request_piece(f, now);
    else
        abandon(f, error_message(e));
}

void fetch_offer(struct fetch *f, uint64_t from, const void *list, size_t len,
                 const struct snapshot_list *saved)
{
    cleanup_error struct error *e = NULL;
    struct snapshot_list offered = {0}, news = {0};
    if (f->server->stopping || !snapshot_list_decode(&offered, list, len, &e)) {
        if (e)
            log_error("A member sends a snapshot that cannot be used", "reason", error_message(e));
        consensus_decline_offer(f->server->raft);
        return;
    }
    f->active = true;
    f->from = from;
    if (snapshot_list_news(&offered, snapshot_list_revision(saved), &news) &&
        saved->n + news.n <= SNAPSHOT_FILES_MAX)
        snapshot_list_copy(&f->list, saved);
    else
        news.n = 0;
    const struct snapshot_list *more = news.n ? &news : &offered;
    for (size_t i = 0; i < more->n; i++)
        if (!snapshot_list_find(&f->list, more->files[i].name))
            snapshot_list_add(&f->list, &more->files[i]);
    for (size_t i = 0; i < f->list.n; i++)
        if (!snapshot_list_find(saved, f->list.files[i].name) &&
            !snapshot_file_exists(f->dir, &f->list.files[i]))
            snapshot_list_add(&f->missing, &f->list.files[i]);
    snapshot_list_clear(&news);
    snapshot_list_clear(&offered);
    f->at = 0;
    f->fetched = 0;
    f->began_ms = f->progress_ms = server_now_ms();
    next_file(f);
}

void fetch_deliver(struct fetch *f)
{
    if (!f->ready || f->stopped || consensus_status(f->server->raft).storing_snapshot)
        return;
    cleanup_buf struct buf b = {0};
    snapshot_list_encode(&f->list, &b);
    reset_fetch(f);
    consensus_accept_offer(f->server->raft, b.data, b.len);
}

void fetch_peer_down(struct fetch *f, uint64_t peer)
{
    if (peer == f->from)
        f->asked = false;
}

/* A piece is requested once per connection. Copies would clog a slow link, and a late one could be
 * taken for a piece of the next file. */
void fetch_tick(struct fetch *f, int64_t now)
{
    if (!f->active || f->ready || f->working)
        return;
    if (now - f->progress_ms > GIVE_UP_MS && f->from != f->server->leader) {
        abandon(f, "no progress");
    } else if (!f->asked) {
        request_piece(f, now);
    } else if (now - f->asked_ms > PING_MS) {
        const uint64_t ping[2] = {0};
        f->asked_ms = now;
        peers_send(f->server->peers, f->from, FRAME_PING, ping, sizeof(ping));
    }
}

/* --- pieces that come --- */
static bool is_whole(const struct fetch *f)
{
    return f->offset + f->piece.len == f->missing.files[f->at].bytes;
}

static void write_piece(uv_work_t *work)
{
    struct fetch *f = work->data;
    cleanup_error struct error *e = NULL;
    const struct snapshot_file *file = &f->missing.files[f->at];
    bool ok = snapshot_out_add(f->out, buf_str(&f->piece), f->piece.len, &e);
    if (ok && is_whole(f)) {
        struct snapshot_out *out = f->out;
        f->out = NULL;
        ok = snapshot_out_finish(out, &e) && snapshot_file_read(f->dir, file, NULL, NULL, &e);
        cleanup_free char *path = mem_printf("%s/%s", f->dir, file->name);
        if (!ok)
            unlink(path); /* the next offer would take it by its size */
    }
    if (!ok)
        log_warn("Cannot store a file of a snapshot", "err", error_message(e));
    f->failed = !ok;
}

static void on_piece_written(uv_work_t *work, int status)
{
    struct fetch *f = work->data;
    (void)status;
    f->working = false;
    f->progress_ms = server_now_ms();
    bool whole = is_whole(f);
    f->offset += f->piece.len;
    f->fetched += f->piece.len;
    buf_clear(&f->piece);
    if (f->failed || f->stopped) {
        abandon(f, f->stopped ? "stopping" : "see above");
    } else if (whole) {
        f->at++;
        next_file(f);
    } else {
        request_piece(f, f->progress_ms);
    }
}

/* offset, 1 if the file is there, bytes */
static void on_answer(struct fetch *f, uint64_t from, const uint8_t *p, size_t len)
{
    if (len < 9 || !f->active || f->ready || f->working || from != f->from ||
        frame_u64(p) != f->offset)
        return;
    size_t n = len - 9;
    uint64_t left = f->missing.files[f->at].bytes - f->offset;
    if (p[8] != 1 || n == 0 || n > left) {
        abandon(f, "the sender no longer has it");
        return;
    }
    buf_clear(&f->piece);
    buf_add(&f->piece, p + 9, n);
    f->work.data = f;
    f->working = true;
    if (uv_queue_work(&f->server->loop, &f->work, write_piece, on_piece_written) != 0) {
        f->working = false;
        abandon(f, "no thread");
    }
}

/* --- pieces that others ask for --- */
struct serving {
    uv_work_t work;
    struct fetch *f;
    uint64_t connection, offset;
    char name[SNAPSHOT_NAME_MAX];
    size_t len;
    char *answer;
};

static void read_piece(uv_work_t *work)
{
    struct serving *v = work->data;
    cleanup_free char *path = mem_printf("%s/%s", v->f->dir, v->name);
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    while (v->len < PIECE) {
        ssize_t n = pread(fd, v->answer + 9 + v->len, PIECE - v->len, (off_t)(v->offset + v->len));
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            break;
        v->len += (size_t)n;
    }
    v->answer[8] = 1;
}

static void on_piece_read(uv_work_t *work, int status)
{
    struct serving *v = work->data;
    (void)status;
    if (!v->f->stopped)
        peers_answer(v->f->server->peers, v->connection, FRAME_FILE_ANSWER, v->answer, 9 + v->len);
    free(v->answer);
    free(v);
}

static void serve_snapshot(struct fetch *f, uint64_t connection, const uint8_t *p, size_t len)
{
    if (len <= 8 || len - 8 >= SNAPSHOT_NAME_MAX || f->stopped)
        return;
    struct serving *v = mem_alloc(sizeof(*v));
    v->f = f;
    v->connection = connection;
    v->offset = frame_u64(p);
    memcpy(v->name, p + 8, len - 8);
    v->work.data = v;
    if (!snapshot_name_is_good(v->name) || v->offset > INT64_MAX - PIECE) {
        free(v);
        return;
    }
    f->served_ms = server_now_ms();
    v->answer = malloc(9 + PIECE);
    if (!v->answer)
        abort();
    memcpy(v->answer, &v->offset, 8);
    v->answer[8] = 0;
    if (uv_queue_work(&f->server->loop, &v->work, read_piece, on_piece_read) != 0) {
        free(v->answer);
        free(v);
    }
}

void fetch_on_frame(struct fetch *f, uint64_t from, uint64_t connection, uint8_t type,
                    const uint8_t *p, size_t len)
{
    if (type == FRAME_FILE)
        serve_snapshot(f, connection, p, len);
    else if (type == FRAME_FILE_ANSWER)
        on_answer(f, from, p, len);
}

/* --- the rest --- */
void fetch_keep(const struct fetch *f, struct snapshot_list *keep)
{
    for (size_t i = 0; f->active && i < f->list.n; i++)
        snapshot_list_add(keep, &f->list.files[i]);
}

bool fetch_is_serving(const struct fetch *f, int64_t now)
{
    return now - f->served_ms < SERVING_MS;
}

void fetch_stop(struct fetch *f)
{
    f->stopped = true;
    abandon(f, "stopping");
}

void fetch_free(struct fetch *f)
{
    if (!f)
        return;
    free(f->dir);
    free(f);
}
