/* The HTTP server gets arbitrary bytes from a client, in two pieces; whatever it makes of them, the
 * next client is served. That one sends the same bytes inside a valid request, and gets them back.
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/http/httpd.h"
#include "tests/fuzz/upload_reader.h"

static size_t fill(void *owner, uint64_t at, char *out, size_t max)
{
    (void)owner, (void)at;
    memset(out, 'x', max);
    return max;
}

static void echo_header(void *request, const char *rest, const char *value)
{
    httpd_add_header(request, rest, value);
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
    const char *body = httpd_body(r, &len), *values[4];
    /* Every part is asked for. */
    size_t n = strlen(httpd_method(r)) + strlen(httpd_path(r)) + strlen(httpd_raw_path(r)) +
               strlen(httpd_query_string(r)) + httpd_query_all(r, "a", values, 4) +
               httpd_header_all(r, "Accept", values, 4) +
               httpd_header_lists(r, "Connection", "upgrade") + strlen(httpd_client_address(r));
    if (httpd_header(r, "Host"))
        httpd_add_header(r, "X-Host", httpd_header(r, "Host"));
    httpd_headers_prefixed(r, "X-", echo_header, r);
    n += httpd_wants_websocket(r) + httpd_body_unread(r) +
         !httpd_header_first_of(r, "Connection", (const char *const[]){"close"}, 1);
    if (httpd_client_cn(r) || *httpd_client_orgs(r) || *httpd_client_cert_sha256(r) ||
        httpd_client_cert_expiry(r))
        abort(); /* no bytes give a client an identity */
    static const int statuses[] = {200, 204, 404, 599};
    int status = statuses[n % 4];
    if (!strcmp(httpd_path(r), "/stream")) {
        struct httpd_stream *stream = httpd_stream_start(r, status, "text/plain", 64, NULL, NULL);
        httpd_stream_write(stream, "line\n", 5);
        httpd_stream_end(stream);
    } else if (!strcmp(httpd_path(r), "/pieces")) {
        httpd_reply_pieces(r, status, "text/plain", 300000, fill, NULL, NULL);
    } else if (httpd_header_lists(r, "echo", "parts") && httpd_query(r, "a")) {
        char *parts = mem_printf("%s|%s|%s", httpd_path(r), httpd_query(r, "a"), body);
        httpd_replace_body(r, parts, strlen(parts), "text/plain");
        httpd_reply(r, 200, httpd_header(r, "Content-Type"), parts, strlen(parts));
    } else {
        httpd_reply(r, status, "text/plain", body, len);
    }
}

static int connect_to(struct httpd *h)
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
        abort();
    struct timeval limit = {.tv_sec = 10};
    setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    limit = (struct timeval){.tv_usec = 20000}; /* a server that cannot write stops reading */
    setsockopt(pair[0], SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    httpd_add_connection(h, pair[1], NULL, 0);
    return pair[0];
}

static void send_all(int fd, const char *p, size_t n)
{
    while (n) {
        ssize_t sent = send(fd, p, n, MSG_NOSIGNAL);
        if (sent <= 0)
            return;
        p += sent;
        n -= (size_t)sent;
    }
}

/* Until the server closes. */
static struct buf read_all(int fd)
{
    struct buf all = {0};
    char piece[16384];
    for (ssize_t n; (n = TEMP_FAILURE_RETRY(recv(fd, piece, sizeof piece, 0))) > 0;)
        buf_add(&all, piece, (size_t)n);
    return all;
}

/* One byte stands for many letters, so that short inputs reach the limits. */
static struct buf expand(const uint8_t *data, size_t size)
{
    enum { MANY_LETTERS = 0xfe, LETTERS = 9000, EXPANDED_MAX = 100000 };
    struct buf bytes = {0};
    char letters[LETTERS];
    for (size_t i = 0; i < size; i++)
        if (data[i] == MANY_LETTERS && bytes.len < EXPANDED_MAX)
            buf_add(&bytes, memset(letters, 'a', LETTERS), LETTERS);
        else
            buf_addc(&bytes, (char)data[i]);
    return bytes;
}

static void send_arbitrary(struct httpd *h, const uint8_t *data, size_t size)
{
    cleanup_buf struct buf bytes = expand(data, size);
    cleanup_close int fd = connect_to(h);
    size_t first = data[size - 1] % size + 1;
    bool hangs_up = size % 8 == 0;
    if (size % 16 == 0)
        shutdown(fd, SHUT_RD); /* even the server's first write fails */
    send_all(fd, bytes.data, first);
    send_all(fd, bytes.data + first, bytes.len - first);
    if (hangs_up || memmem(data, size, "/stream", 7)) /* a stream ends with its client's input */
        poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 2);
    if (hangs_up)
        return;
    shutdown(fd, SHUT_WR);
    cleanup_buf struct buf answer = read_all(fd);
    if (answer.len && strncmp(answer.data, "HTTP/1.1 ", 9) != 0)
        abort();
}

static void send_valid(struct httpd *h, const char *text)
{
    cleanup_buf struct buf encoded = {0};
    buf_add_urlencoded(&encoded, text);
    cleanup_free char *request =
        mem_printf("POST /+%s?b&a=+%s HTTP/1.1\r\nEcho: all, parts\r\nConnection: close\r\n"
                   "Transfer-Encoding: chunked\r\n\r\n1\r\n<\r\n%zx\r\n%s>\r\n0\r\n\r\n",
                   buf_str(&encoded), buf_str(&encoded), strlen(text) + 1, text);
    cleanup_free char *expected = mem_printf("\r\n\r\n/+%s| %s|<%s>", text, text, text);
    cleanup_close int fd = connect_to(h);
    send_all(fd, request, strlen(request));
    cleanup_buf struct buf answer = read_all(fd);
    if (!strstr(buf_str(&answer), expected))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct httpd *h;
    static const struct httpd_options options = {.threads = 1,
                                                 .max_body = 20000,
                                                 .wants_body = wants_body,
                                                 .streams_body = is_upload,
                                                 .handler = handle};
    if (!h && !(h = httpd_start(&options, NULL)))
        abort();
    if (!size)
        return 0;
    send_arbitrary(h, data, size);
    cleanup_free char *text = mem_strndup((const char *)data, size < 600 ? size : 600);
    send_valid(h, text);
    return 0;
}
