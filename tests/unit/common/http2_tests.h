/* Part of test_httpd.c, whose server it uses: several requests on one HTTP/2 connection, sent by
 * our own client. */
#pragma once
#include <sys/eventfd.h>
#include "common/http/http2_client.h"

struct shared_client {
    struct tls_client *tls;
    struct http2_client *http2;
    char server[64];
    int event_fd;
};

static struct shared_client shared_client_new(void)
{
    struct shared_client c = {.tls = tls_client_new(file("ca.crt"), NULL, NULL, false),
                              .event_fd = eventfd(0, EFD_NONBLOCK)};
    c.http2 = http2_client_new(c.tls);
    snprintf(c.server, sizeof c.server, "https://127.0.0.1:%d", httpd_port(server));
    return c;
}

static void shared_client_free(const struct shared_client *c)
{
    http2_client_free(c->http2);
    tls_client_free(c->tls);
    close(c->event_fd);
}

static struct http2_stream *open_shared(const struct shared_client *c, const char *target)
{
    static const char *const no_headers[] = {NULL};
    const struct http2_get request = {c->server, target, no_headers, 20000, c->event_fd};
    struct connection *fallback = NULL;
    eventfd_t count;
    eventfd_read(c->event_fd, &count);
    struct http2_stream *stream = http2_stream_open(c->http2, &request, &fallback, NULL);
    ck_assert_ptr_nonnull(stream);
    return stream;
}

/* Reads to the end and closes the stream. */
static enum http2_state read_shared(const struct shared_client *c, struct http2_stream *stream,
                                    struct buf *body)
{
    for (;;) {
        cleanup_buf struct buf bytes = {0};
        int status;
        enum http2_state state = http2_stream_take(stream, &status, &bytes);
        buf_add(body, buf_str(&bytes), bytes.len);
        if (state != HTTP2_OPEN) {
            http2_stream_close(stream);
            return state;
        }
        eventfd_t count;
        ck_assert_int_eq(poll(&(struct pollfd){c->event_fd, POLLIN, 0}, 1, 30000), 1);
        eventfd_read(c->event_fd, &count);
    }
}

static char *address_of_next_request(const struct shared_client *c)
{
    struct buf body = {0};
    ck_assert_int_eq(read_shared(c, open_shared(c, "/address"), &body), HTTP2_COMPLETE);
    return buf_take(&body);
}

START_TEST(test_streams_share_a_connection)
{
    struct shared_client c = shared_client_new();
    cleanup_free char *first = address_of_next_request(&c);
    /* Each is larger than its window, and they are read last first. */
    struct http2_stream *streams[8];
    for (size_t i = 0; i < ARRAY_LEN(streams); i++)
        streams[i] = open_shared(&c, "/pieces");
    for (size_t i = ARRAY_LEN(streams); i-- > 0;) {
        cleanup_buf struct buf body = {0};
        ck_assert_int_eq(read_shared(&c, streams[i], &body), HTTP2_COMPLETE);
        ck_assert_uint_eq(body.len, PIECES_LEN);
        size_t at = 0;
        while (at < body.len && body.data[at] == nth_byte(at))
            at++;
        ck_assert_uint_eq(at, PIECES_LEN);
    }
    cleanup_free char *same = address_of_next_request(&c);
    ck_assert_str_eq(first, same);
    http2_client_retire_connection(c.http2);
    cleanup_free char *other = address_of_next_request(&c);
    ck_assert_str_ne(first, other);
    shared_client_free(&c);
}
END_TEST

START_TEST(test_slow_stream_is_cut_off_alone)
{
    struct shared_client c = shared_client_new();
    cleanup_free char *before = address_of_next_request(&c);
    struct http2_stream *slow = open_shared(&c, "/held");
    struct httpd_stream *writer = take_held_stream();
    static const char piece[8192];
    while (httpd_stream_write(writer, piece, sizeof piece))
        nap();
    ck_assert(eventually(&gone_count, 1));
    httpd_stream_end(writer);
    cleanup_buf struct buf body = {0};
    ck_assert_int_eq(read_shared(&c, slow, &body), HTTP2_BROKEN);
    cleanup_free char *after = address_of_next_request(&c);
    ck_assert_str_eq(before, after);
    shared_client_free(&c);
}
END_TEST

START_TEST(test_canceled_stream_is_noticed)
{
    struct shared_client c = shared_client_new();
    struct http2_stream *stream = open_shared(&c, "/held");
    struct httpd_stream *writer = take_held_stream();
    http2_stream_close(stream);
    ck_assert(eventually(&gone_count, 1));
    httpd_stream_end(writer);
    shared_client_free(&c);
}
END_TEST

START_TEST(test_request_outlives_its_connection)
{
    struct shared_client c = shared_client_new();
    struct http2_stream *request = open_shared(&c, "/hold-request"),
                        *witness = open_shared(&c, "/held");
    struct httpd_stream *writer = take_held_stream();
    http2_stream_close(request);
    http2_stream_close(witness);
    shared_client_free(&c);
    ck_assert(eventually(&gone_count, 1));
    httpd_stream_end(writer);
    ck_assert_str_eq(httpd_method(held_request), "GET");
    httpd_reply_pieces(held_request, 200, "text/plain", PIECES_LEN, fill_piece, on_release, NULL);
    held_request = NULL;
    ck_assert(eventually(&released, 1));
}
END_TEST

static void add_http2(TCase *t)
{
    tcase_add_test(t, test_streams_share_a_connection);
    tcase_add_test(t, test_slow_stream_is_cut_off_alone);
    tcase_add_test(t, test_canceled_stream_is_noticed);
    tcase_add_test(t, test_request_outlives_its_connection);
}
