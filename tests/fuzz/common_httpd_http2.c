/* The HTTP server gets arbitrary HTTP/2 frames over TLS. Whatever it makes of them, it then serves
 * the next client.
 *
 * The input is a series of records: type, flags, stream, length and payload, a byte each for the
 * first four. Most payloads of HEADERS choose among prepared fields, because random bytes are
 * rarely valid HPACK. A few types that HTTP/2 does not have steer the test itself. */
#include <gnutls/gnutls.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/http/httpd.h"
#include "common/base/mem.h"
#include "common/tls/self_signed.h"
#include "tests/fuzz/memory_file.h"
#include "tests/fuzz/upload_reader.h"

enum {
    HEADERS = 1,
    SETTINGS = 4,
    PING = 6,
    RAW_HEADERS = 10,
    RAW_BYTES,
    WAIT,
    LARGE_HEADERS,
    TYPES
};
enum { END_STREAM = 1, END_HEADERS = 4, STOP_READING = 2, HELD_MAX = 64, FRAME_HEAD = 9 };

/* --- the server --- */

/* Requests and streams that the fuzzer's thread finishes later. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct held {
    struct httpd_request *request;
    struct httpd_stream *stream;
} held[HELD_MAX];
static size_t held_count;
static const char filler[40000];

static void ignore(void *unused)
{
    (void)unused;
}

static size_t fill(void *owner, uint64_t at, char *out, size_t max)
{
    (void)owner;
    memset(out, (int)(at % 256), max);
    return max;
}

static bool hold(struct httpd_request *r, bool as_stream)
{
    pthread_mutex_lock(&lock);
    bool has_room = held_count < HELD_MAX && !is_stopping;
    if (has_room && as_stream)
        held[held_count++] =
            (struct held){.stream = httpd_stream_start(r, 200, "text/plain", 65536, ignore, NULL)};
    else if (has_room)
        held[held_count++] = (struct held){.request = r};
    pthread_mutex_unlock(&lock);
    return has_room;
}

static void finish_held(void)
{
    for (;;) {
        pthread_mutex_lock(&lock);
        struct held next = held_count ? held[--held_count] : (struct held){0};
        pthread_mutex_unlock(&lock);
        if (next.request) {
            httpd_reply(next.request, 200, "text/plain", filler, sizeof filler);
        } else if (next.stream) {
            httpd_stream_write(next.stream, "line\n", 5);
            httpd_stream_write_shared(next.stream, filler, sizeof filler, ignore, NULL);
            httpd_stream_end(next.stream);
        } else {
            return;
        }
    }
}

static bool wants_body(struct httpd_request *r, void *userdata)
{
    (void)userdata;
    return !httpd_query(r, "unwanted");
}

static void handle(struct httpd_request *r, void *userdata)
{
    (void)userdata;
    if (serve_upload(r))
        return;
    size_t len;
    const char *body = httpd_body(r, &len), *path = httpd_path(r), *values[4];
    size_t n = strlen(httpd_method(r)) + strlen(httpd_raw_path(r)) + strlen(httpd_query_string(r)) +
               httpd_header_all(r, "Cookie", values, 4) + strlen(httpd_client_address(r));
    if (httpd_header(r, "Host"))
        httpd_add_header(r, "X-Host", httpd_header(r, "Host"));
    if (!strcmp(path, "/pieces"))
        httpd_reply_pieces(r, 200, "text/plain", n % 8 ? 100000 : 1200000, fill, ignore, NULL);
    else if (!(!strcmp(path, "/later") && hold(r, false)) &&
             !(!strcmp(path, "/stream") && hold(r, true)))
        httpd_reply(r, n % 2 ? 200 : 404, "text/plain", body, len);
}

static struct httpd *start_server(void)
{
    static struct httpd_options options = {.http2 = true,
                                           .threads = 1,
                                           .max_body = 300,
                                           .wants_body = wants_body,
                                           .streams_body = is_upload,
                                           .handler = handle};
    if (options.cert_file)
        return httpd_start(&options, NULL);
    cleanup_buf struct buf certificate = {0}, key = {0};
    const struct self_signed_names names = {.common_name = "fuzz", .dns_name = "fuzz"};
    if (signal(SIGPIPE, SIG_IGN) == SIG_ERR ||
        !self_signed_generate(&names, &certificate, &key, NULL))
        abort();
    options.cert_file = file_with(certificate.data);
    options.key_file = file_with(key.data);
    return httpd_start(&options, NULL);
}

static void stop_server(struct httpd *h)
{
    is_stopping = true;
    finish_held();
    httpd_stop(h);
    is_stopping = false;
}

/* --- the client --- */

static void add_frame(struct buf *out, const uint8_t head[3], const void *payload, size_t len)
{
    const uint8_t bytes[FRAME_HEAD] = {
        0, (uint8_t)(len >> 8), (uint8_t)len, head[0], head[1], 0, 0, 0, head[2]};
    buf_add(out, bytes, sizeof bytes);
    buf_add(out, payload, len);
}

/* A literal field without indexing (RFC 7541, section 6.2.2). */
static void add_field(struct buf *out, const char *name, const char *value)
{
    buf_printf(out, "%c%c%s%c%s", 0, (int)strlen(name), name, (int)strlen(value), value);
}

/* The first two bytes choose the method and the path, and each other one a field. */
static void add_headers(struct buf *out, const uint8_t head[3], const uint8_t *choices, size_t len)
{
    static const char *const methods[] = {"GET", "POST", "HEAD", "CONNECT",
                                          "AMETHODWHOSENAMEISFARTOOLONG"};
    static const char *const paths[] = {
        "/",        "/later",   "/stream",           "/pieces", "/?unwanted=1", "*",
        "/%zz?a=%", "/a%00b?a", "/later?unwanted=1", "/upload", "/upload?early"};
    static const char *const fields[][2] = {
        {"cookie", "a=1"},          {"cookie", ""},          {"host", "b"},
        {"content-length", "0"},    {"content-length", "5"}, {"content-length", "999"},
        {"expect", "100-continue"}, {"te", "trailers"},      {"upgrade", "websocket"},
        {"accept", "*/*"},          {":path", "/"}};
    cleanup_buf struct buf block = {0};
    if (len >= 2) { /* otherwise trailers */
        add_field(&block, ":method", methods[choices[0] % ARRAY_LEN(methods)]);
        add_field(&block, ":scheme", "https");
        add_field(&block, ":path", paths[choices[1] % ARRAY_LEN(paths)]);
        add_field(&block, ":authority", "a");
    }
    for (size_t i = len >= 2 ? 2 : 0; i < len; i++) {
        const char *const *field = fields[choices[i] % ARRAY_LEN(fields)];
        add_field(&block, field[0], field[1]);
    }
    add_frame(out, head, buf_str(&block), block.len);
}

/* The payload is the method. A field of 1,000 bytes enters HPACK's table and is repeated from there
 * as often as the flags say. */
static void add_large_headers(struct buf *out, const uint8_t head[3], const uint8_t *payload,
                              size_t len)
{
    cleanup_free char *method = mem_strndup((const char *)payload, len % 127);
    cleanup_buf struct buf block = {0};
    add_field(&block, ":method", method);
    add_field(&block, ":authority", "a");
    buf_printf(&block, "\x87\x84\x40\1x\x7f\xe9\6%01000d", 0); /* https, /, and x: 000... */
    for (int i = 0; i < head[1]; i++)
        buf_adds(&block, "\xbe");
    add_frame(out, (uint8_t[]){HEADERS, END_STREAM | END_HEADERS, head[2]}, block.data, block.len);
}

static void send_all(gnutls_session_t tls, struct buf *bytes)
{
    ssize_t sent = 0;
    for (size_t at = 0; at < bytes->len && sent >= 0; at += (size_t)sent)
        sent = gnutls_record_send(tls, bytes->data + at, bytes->len - at);
    buf_clear(bytes);
}

static bool receive(gnutls_session_t tls, uint8_t *out, size_t len)
{
    while (len) {
        ssize_t n = gnutls_record_recv(tls, out, len);
        if (n == GNUTLS_E_AGAIN || n == GNUTLS_E_INTERRUPTED) /* also after a session ticket */
            continue;
        if (n <= 0)
            return false;
        out += n;
        len -= (size_t)n;
    }
    return true;
}

/* False if the server closes first. libFuzzer's -timeout reports a server that says nothing. */
static bool wait_for_frame(gnutls_session_t tls, int type)
{
    static uint8_t payload[1 << 24];
    uint8_t head[FRAME_HEAD];
    while (receive(tls, head, sizeof head) &&
           receive(tls, payload, (size_t)(head[0] << 16 | head[1] << 8 | head[2])))
        if (head[3] == type)
            return true;
    return false;
}

static gnutls_session_t connect_to(struct httpd *h, int send_buffer, struct buf *out)
{
    static gnutls_certificate_credentials_t credentials;
    static unsigned char h2[] = "h2";
    gnutls_session_t tls;
    int pair[2];
    if ((!credentials && gnutls_certificate_allocate_credentials(&credentials)) ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) ||
        gnutls_init(&tls, GNUTLS_CLIENT))
        abort();
    setsockopt(pair[1], SOL_SOCKET, SO_SNDBUF, &send_buffer, sizeof send_buffer);
    httpd_add_connection(h, pair[1], NULL, 0);
    gnutls_transport_set_int(tls, pair[0]);
    if (gnutls_priority_set_direct(tls, "NORMAL:-GROUP-ALL:+GROUP-X25519", NULL) ||
        gnutls_credentials_set(tls, GNUTLS_CRD_CERTIFICATE, credentials) ||
        gnutls_alpn_set_protocols(tls, &(gnutls_datum_t){h2, 2}, 1, 0))
        abort();
    int result;
    do
        result = gnutls_handshake(tls);
    while (result < 0 && !gnutls_error_is_fatal(result));
    if (result < 0)
        abort();
    buf_adds(out, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    add_frame(out, (uint8_t[]){SETTINGS, 0, 0}, "", 0);
    return tls;
}

static void disconnect(gnutls_session_t tls)
{
    close(gnutls_transport_get_int(tls));
    gnutls_deinit(tls);
}

static void play(gnutls_session_t tls, struct buf *out, const uint8_t *data, size_t size)
{
    bool framed = true; /* so the server is sure to answer a PING, or to close */
    for (size_t len; size >= 4; data += 4 + len, size -= 4 + len) {
        uint8_t head[] = {data[0] % TYPES, data[1], data[2] % 16};
        len = data[3] < size - 4 ? data[3] : size - 4;
        if (head[0] == HEADERS) {
            add_headers(out, head, data + 4, len);
        } else if (head[0] == LARGE_HEADERS && out->len < 8192) {
            add_large_headers(out, head, data + 4, len);
        } else if (head[0] == RAW_BYTES) {
            buf_add(out, data + 4, len);
            framed = false;
        } else if (head[0] == WAIT && framed) {
            add_frame(out, (uint8_t[]){PING, 0, 0}, "12345678", 8);
            if (head[1] == STOP_READING)
                shutdown(gnutls_transport_get_int(tls), SHUT_RD);
            send_all(tls, out);
            wait_for_frame(tls, PING);
            if (head[1] & 1)
                finish_held();
        } else {
            head[0] = head[0] == RAW_HEADERS ? HEADERS : head[0];
            add_frame(out, head, data + 4, len);
        }
    }
    send_all(tls, out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct httpd *h;
    if (!h && !(h = start_server()))
        abort();
    cleanup_buf struct buf out = {0};
    gnutls_session_t tls = connect_to(h, size % 2 ? 1 << 14 : 1 << 22, &out);
    if (size == 1)
        out.data[data[0] % out.len] ^= 1;             /* the preface */
    play(tls, &out, data, size < 2048 ? size : 2048); /* more could fill both socket buffers */
    if (size % 64 == 63) { /* with the connection in whatever state the input has left it */
        stop_server(h);
        h = NULL;
    }
    shutdown(gnutls_transport_get_int(tls), SHUT_WR);
    wait_for_frame(tls, -1);
    disconnect(tls);
    finish_held();

    static unsigned runs;
    if (!h || runs++ % 16) /* a handshake takes longer than all the rest */
        return 0;
    tls = connect_to(h, 1 << 14, &out);
    add_headers(&out, (uint8_t[]){HEADERS, END_STREAM | END_HEADERS, 1}, (uint8_t[]){0, 0}, 2);
    send_all(tls, &out);
    if (!wait_for_frame(tls, HEADERS))
        abort();
    disconnect(tls);
    return 0;
}
