/* The HTTP server and clients of all kinds, byte by byte. */
#include <arpa/inet.h>
#include <check.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/http/httpd.h"
#include "common/base/mem.h"
#include "tests/unit/suite.h"

static struct httpd *server;

static void *answer_later(void *r)
{
    httpd_reply(r, 200, "text/plain", "later", 5);
    return NULL;
}

/* Gives back what comes, until the client ends. */
static void *serve_upgrade(void *r)
{
    httpd_add_header(r, "Upgrade", "echo");
    struct httpd_upgrade *u = httpd_upgrade(r);
    char bytes[64];
    for (ssize_t n = 0; u && n != HTTPD_UPGRADE_OVER;) {
        n = httpd_upgrade_read(u, bytes, sizeof bytes);
        if (n > 0)
            ck_assert_int_eq(httpd_upgrade_write(u, bytes, (size_t)n), n);
    }
    if (u)
        httpd_upgrade_end(u);
    return NULL;
}

static void start_thread(void *(*fn)(void *), void *arg)
{
    pthread_t t;
    ck_assert_int_eq(pthread_create(&t, NULL, fn, arg), 0);
    pthread_detach(t);
}

static void handle(struct httpd_request *r, void *userdata)
{
    (void)userdata;
    const char *path = httpd_path(r);
    size_t len;
    if (!strcmp(path, "/later")) {
        start_thread(answer_later, r);
    } else if (!strcmp(path, "/upgrade")) {
        start_thread(serve_upgrade, r);
    } else if (!strcmp(path, "/stream")) {
        struct httpd_stream *s = httpd_stream_start(r, 200, "text/plain", 1000, NULL, NULL);
        httpd_stream_write(s, "one ", 4);
        httpd_stream_write(s, "two", 3);
        httpd_stream_end(s);
    } else if (!strcmp(path, "/header")) {
        const char *value = httpd_header(r, "x-a");
        httpd_add_header(r, "X-Bad", "a\r\nX-Injected: b");
        httpd_reply(r, 200, "text/plain", value ? value : "none", value ? strlen(value) : 4);
    } else {
        const char *body = httpd_body(r, &len);
        httpd_reply(r, 200, "text/plain", len ? body : "hello", len ? len : 5);
    }
}

static void setup(void)
{
    signal(SIGPIPE, SIG_IGN);
    struct httpd_options o = {
        .address = "127.0.0.1:0", .threads = 2, .max_body = 1 << 16, .handler = handle};
    server = httpd_start(&o, NULL);
    ck_assert_ptr_nonnull(server);
}

static void teardown(void)
{
    httpd_stop(server);
}

static int dial(void)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons((uint16_t)httpd_port(server))};
    a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&a, sizeof a), 0);
    struct timeval limit = {.tv_sec = 20};
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    return fd;
}

static void say(int fd, const char *text)
{
    ck_assert_int_eq(send(fd, text, strlen(text), MSG_NOSIGNAL), (ssize_t)strlen(text));
}

/* All until the server closes. */
static void hear(int fd, struct buf *out)
{
    char piece[512];
    ssize_t n;
    while ((n = recv(fd, piece, sizeof piece, 0)) > 0)
        buf_add(out, piece, (size_t)n);
    ck_assert_int_eq(n, 0);
    close(fd);
}

static void hear_until(int fd, const char *end, struct buf *out)
{
    char c;
    while (!strstr(buf_str(out), end)) {
        ck_assert_int_eq(recv(fd, &c, 1, 0), 1);
        buf_addc(out, c);
    }
}

#define CLOSE "Host: a\r\nConnection: close\r\n\r\n"

START_TEST(test_garbage_is_refused_and_harms_nobody)
{
    static const char *const garbage[] = {
        "\x16\x03\x01\x02garbage\r\n\r\n",
        "GET\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: a\r\nno colon here\r\n\r\n",
        "GET / HTTP/1.1\r\nConnection: close\r\nX-Name : value\r\n\r\n", /* CVE-2019-16276 */
        "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: -5\r\n\r\n",
        "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
    };
    for (size_t i = 0; i < ARRAY_LEN(garbage); i++) {
        cleanup_buf struct buf out = {0};
        int fd = dial();
        say(fd, garbage[i]);
        hear(fd, &out);
        ck_assert_msg(!strncmp(buf_str(&out), "HTTP/1.1 400 Bad Request\r\n", 26), "%zu: %s", i,
                      buf_str(&out));
    }
    /* One that ends amid its request hears nothing. */
    cleanup_buf struct buf out = {0};
    int fd = dial();
    say(fd, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\nshort");
    shutdown(fd, SHUT_WR);
    hear(fd, &out);
    ck_assert_uint_eq(out.len, 0);
    fd = dial();
    say(fd, "GET / HTTP/1.1\r\n" CLOSE);
    hear(fd, &out);
    ck_assert(strstr(buf_str(&out), "\r\n\r\nhello"));
}
END_TEST

START_TEST(test_headers_have_a_limit)
{
    cleanup_buf struct buf out = {0}, request = {0};
    buf_adds(&request, "GET /header HTTP/1.1\r\nX-A: ");
    for (int i = 0; i < 50000; i++)
        buf_addc(&request, 'a');
    size_t half = request.len;
    buf_adds(&request, "\r\n" CLOSE);
    int fd = dial();
    say(fd, request.data);
    hear(fd, &out);
    ck_assert_uint_gt(out.len, 50000);
    ck_assert(!strstr(out.data, "X-Injected"));
    request.len = half;
    for (int i = 0; i < 50000; i++)
        buf_addc(&request, 'a');
    buf_clear(&out);
    fd = dial();
    say(fd, request.data);
    hear(fd, &out);
    ck_assert(!strncmp(buf_str(&out), "HTTP/1.1 431 ", 13));
}
END_TEST

START_TEST(test_pipelined_requests_are_answered_in_order)
{
    cleanup_buf struct buf out = {0};
    int fd = dial();
    say(fd, "GET /later HTTP/1.1\r\nHost: a\r\n\r\n"
            "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nbody"
            "GET /stream HTTP/1.1\r\nHost: a\r\n\r\n"
            "GET / HTTP/1.1\r\n" CLOSE);
    hear(fd, &out);
    const char *at = buf_str(&out);
    static const char *const order[] = {"later", "body", "one ", "two", "0\r\n\r\n", "hello"};
    for (size_t i = 0; i < ARRAY_LEN(order); i++) {
        at = strstr(at, order[i]);
        ck_assert_msg(at != NULL, "%s in %s", order[i], buf_str(&out));
    }
}
END_TEST

START_TEST(test_a_request_may_come_byte_by_byte)
{
    static const char request[] =
        "POST /x%20y?a=b HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked"
        "\r\nConnection: close\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\nX-T: t\r\n\r\n";
    cleanup_buf struct buf out = {0};
    int fd = dial();
    for (const char *p = request; *p; p++)
        ck_assert_int_eq(send(fd, p, 1, MSG_NOSIGNAL), 1);
    hear(fd, &out);
    ck_assert(strstr(buf_str(&out), "\r\n\r\nabcde"));
}
END_TEST

/* HTTP/1.0 knows no chunks, and keeps a connection only if asked to. */
START_TEST(test_old_clients)
{
    cleanup_buf struct buf out = {0};
    int fd = dial();
    say(fd, "GET / HTTP/1.0\r\n\r\n");
    hear(fd, &out);
    ck_assert(strstr(buf_str(&out), "\r\n\r\nhello"));
    buf_clear(&out);
    fd = dial();
    say(fd, "GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\nGET /stream HTTP/1.0\r\n\r\n");
    hear(fd, &out);
    ck_assert(strstr(buf_str(&out), "Connection: keep-alive\r\n"));
    ck_assert(!strstr(buf_str(&out), "chunked"));
    ck_assert_str_eq(out.data + out.len - 11, "\r\n\r\none two");
}
END_TEST

START_TEST(test_head_has_no_body)
{
    cleanup_buf struct buf out = {0};
    int fd = dial();
    say(fd, "HEAD / HTTP/1.1\r\nHost: a\r\n\r\nHEAD /stream HTTP/1.1\r\n" CLOSE);
    hear(fd, &out);
    ck_assert(strstr(buf_str(&out), "Content-Length: 5\r\n"));
    ck_assert(strstr(buf_str(&out), "Transfer-Encoding: chunked\r\n"));
    ck_assert(!strstr(buf_str(&out), "hello") && !strstr(buf_str(&out), "one"));
    ck_assert_str_eq(out.data + out.len - 4, "\r\n\r\n");
}
END_TEST

/* Who does not wait for the 101 loses nothing. */
START_TEST(test_upgrade_has_what_came_early)
{
    cleanup_buf struct buf out = {0};
    int fd = dial();
    say(fd,
        "GET /upgrade HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\nearly ");
    hear_until(fd, "\r\n\r\nearly ", &out);
    say(fd, "late");
    hear_until(fd, "early late", &out);
    ck_assert(!strncmp(out.data, "HTTP/1.1 101 ", 13));
    close(fd);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("httpd_wire");
    TCase *t = tcase_create("wire");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, test_garbage_is_refused_and_harms_nobody);
    tcase_add_test(t, test_headers_have_a_limit);
    tcase_add_test(t, test_pipelined_requests_are_answered_in_order);
    tcase_add_test(t, test_a_request_may_come_byte_by_byte);
    tcase_add_test(t, test_old_clients);
    tcase_add_test(t, test_head_has_no_body);
    tcase_add_test(t, test_upgrade_has_what_came_early);
    suite_add_tcase(s, t);
    return suite_run(s);
}
