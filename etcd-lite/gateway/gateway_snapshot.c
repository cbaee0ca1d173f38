/* Maintenance.Snapshot: the whole state as a database file, in pieces, then their SHA-256. By gRPC
 * a stream of messages, by HTTP one of JSON documents. The store is held only while a helper thread
 * writes the file (backup.c), and is given back before the first piece is sent: a slow client does
 * not delay compaction. */
#include <errno.h>
#include <gnutls/crypto.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/base/descriptors.h"
#include "etcd-lite/disk/backup.h"
#include "etcd-lite/gateway/gateway_internal.h"

#define PIECE       (128u << 10)
#define SHA256      32
#define MAX_QUEUED  ((size_t)1 << 20) /* one piece as JSON is far less */
#define SEND_FAILED "etcdserver: error sending snapshot"

enum { GRPC_UNKNOWN = 2 };

struct download {
    struct op op; /* first: gives the store back */
    struct call *call;
    struct backup *backup;
    int fd;
    struct error *failure; /* why there is no file */
    uint64_t size, sent;
    gnutls_hash_hd_t hash;
    bool hash_sent;
    /* HTTP: a piece is done with when it was queued and was sent (or never will be), whatever comes
     * last; so it goes on once, and the stack does not grow. */
    struct httpd_stream *http;
    char *piece;
    bool lost;
    atomic_int to_come;
};

static void end_download(struct download *d, int code, const char *message)
{
    if (d->call->rpc) {
        rpc_finish(d->call->rpc, code, message);
    } else if (d->http) {
        if (code && !d->lost) {
            cleanup_free char *text =
                mem_printf("{\"error\":{\"grpc_code\":%d,\"http_code\":500,\"message\":\"%s\"}}\n",
                           code, message);
            httpd_stream_write(d->http, text, strlen(text));
        }
        httpd_stream_end(d->http);
    } else {
        reply_error(d->call->req, 500, code, message);
    }
    if (d->fd >= 0)
        close(d->fd);
    if (d->hash)
        gnutls_hash_deinit(d->hash, NULL);
    error_free(d->failure);
    call_free(d->call);
    free(d);
}

static void send_next(struct download *d);

/* One piece is on its way at a time: a slow client costs no memory. */
static void on_piece_sent(void *owner)
{
    send_next(owner);
}

static void on_queued_or_sent(void *owner)
{
    struct download *d = owner;
    if (atomic_fetch_sub(&d->to_come, 1) > 1)
        return;
    free(d->piece);
    d->piece = NULL;
    send_next(d);
}

static void send_message(struct download *d, const struct snapshot_response *resp)
{
    struct buf b = {0};
    if (d->call->rpc) {
        msg_encode(&snapshot_response_type, resp, &b);
        size_t len = b.len;
        rpc_send(d->call->rpc, buf_take(&b), len, on_piece_sent, d);
        return;
    }
    buf_adds(&b, "{\"result\":");
    msg_print_json(&snapshot_response_type, resp, &b);
    buf_adds(&b, "}\n");
    size_t len = b.len;
    d->piece = buf_take(&b);
    atomic_store(&d->to_come, 2);
    store_metric_record(STORE_CLIENT_SENT_BYTES, (double)len);
    if (!httpd_stream_write_shared(d->http, d->piece, len, on_queued_or_sent, d))
        d->lost = true;
    on_queued_or_sent(d);
}

static void send_next(struct download *d)
{
    char digest[SHA256];
    cleanup_free char *piece = NULL;
    struct snapshot_response resp = {0};
    if (d->lost || (d->call->rpc && rpc_is_gone(d->call->rpc))) {
        end_download(d, GRPC_UNKNOWN, SEND_FAILED);
        return;
    }
    if (d->sent == d->size) {
        if (d->hash_sent) {
            end_download(d, 0, NULL);
            return;
        }
        gnutls_hash_output(d->hash, digest);
        d->hash_sent = true;
        resp.blob = (struct bytes){digest, SHA256};
    } else {
        size_t want = d->size - d->sent < PIECE ? (size_t)(d->size - d->sent) : PIECE;
        piece = mem_alloc(want);
        ssize_t n;
        do
            n = pread(d->fd, piece, want, (off_t)d->sent);
        while (n < 0 && errno == EINTR);
        if (n <= 0) {
            end_download(d, GRPC_UNKNOWN, SEND_FAILED);
            return;
        }
        d->sent += (uint64_t)n;
        gnutls_hash(d->hash, piece, (size_t)n);
        resp.remaining_bytes = d->size - d->sent;
        resp.blob = (struct bytes){piece, (size_t)n};
    }
    send_message(d, &resp);
}

static void on_given_back(struct server *s, struct op *op, enum kv_status status)
{
    (void)status;
    struct download *d = (struct download *)op;
    struct state *st = server_state(s);
    pthread_rwlock_wrlock(&st->lock); /* after the server has stopped, this is not its thread */
    backup_end(d->backup);
    pthread_rwlock_unlock(&st->lock);
    if (d->fd < 0) {
        cleanup_free char *message =
            mem_printf("etcdserver: cannot write the snapshot: %s", error_message(d->failure));
        end_download(d, GRPC_UNKNOWN, message);
        return;
    }
    if (!d->call->rpc)
        d->http = httpd_stream_start(d->call->req, 200, "application/json", MAX_QUEUED, NULL, NULL);
    send_next(d);
}

/* The file may take half of the available memory. Its pages are about two thirds full. */
static bool fits_in_memory(struct server *s)
{
    static const char field[] = "MemAvailable:";
    struct server_status status;
    server_get_status(s, &status);
    cleanup_buf struct buf text = {0};
    const char *line =
        buf_read_file(&text, "/proc/meminfo", NULL) ? strstr(buf_str(&text), field) : NULL;
    return line && strtoull(line + strlen(field), NULL, 10) * 1024 / 3 > status.bytes;
}

static void write_file(void *data)
{
    struct download *d = data;
    struct server *s = d->call->g->server;
    bool allowed = descriptors_allow_client(false); /* the file stays open while the client reads */
    d->fd = allowed ? backup_write(d->backup, server_data_dir(s), &d->size, &d->failure) : -1;
    if (!allowed)
        error_setf(&d->failure, "too many clients");
    /* A backup is needed most when the disk is full or failing. */
    if (d->fd < 0 && allowed && fits_in_memory(s))
        d->fd = backup_write(d->backup, NULL, &d->size, NULL);
    if (d->fd >= 0 && gnutls_hash_init(&d->hash, GNUTLS_DIG_SHA256) < 0) {
        close(d->fd);
        d->fd = -1;
    }
    if (d->fd < 0)
        log_error("Cannot make a backup", "err", error_message(d->failure));
    d->op.kind = OP_CALL;
    d->op.done = on_given_back;
    server_submit(s, &d->op);
}

static void start_download(struct server *s, struct op *op, enum kv_status status)
{
    struct call *c = (struct call *)op;
    if (status) {
        call_fail(c, status);
        return;
    }
    struct server_status st;
    server_get_status(s, &st);
    struct download *d = mem_alloc(sizeof(*d));
    d->call = c;
    d->backup = backup_begin(server_state(s), st.applied);
    server_offload(s, write_file, d);
}

void handle_snapshot(struct call *c)
{
    if (call_parse(c, &empty_type))
        call_submit(c, server_allows_local_read(c->g->server) ? OP_CALL : OP_READ, start_download);
}
