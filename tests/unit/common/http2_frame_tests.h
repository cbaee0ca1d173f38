/* Part of test_httpd.c, whose server it uses: the order of HTTP/2 frames, which libraries hide. */
#pragma once
#include <nghttp2/nghttp2.h>
#include "common/http/connection.h"
#include "tests/unit/common/httpd_rules_tests.h"

static void send_frame(struct connection *c, uint8_t type, uint8_t flags, uint8_t stream,
                       const char *payload, uint8_t len)
{
    const uint8_t head[9] = {0, 0, len, type, flags, 0, 0, 0, stream};
    ck_assert_int_eq(connection_write(c, head, sizeof head), sizeof head);
    if (len)
        ck_assert_int_eq(connection_write(c, payload, len), len);
}

static void read_exactly(struct connection *c, uint8_t *bytes, size_t len)
{
    for (size_t have = 0; have < len;) {
        ssize_t n = connection_read(c, bytes + have, len - have);
        ck_assert_int_ge(n, 0);
        have += (size_t)n;
        if (!n)
            connection_wait(c, CONNECTION_READ, INT64_MAX, -1);
    }
}

/* Reads up to and including the next frame of this type. Returns whether GOAWAY came before it. */
static bool read_to_frame(struct connection *c, uint8_t type)
{
    for (bool saw_goaway = false;;) {
        uint8_t head[9], payload[UINT16_MAX];
        read_exactly(c, head, sizeof head);
        read_exactly(c, payload, (size_t)head[1] << 8 | head[2]);
        ck_assert_int_ne(head[3], NGHTTP2_RST_STREAM);
        if (head[3] == type)
            return saw_goaway;
        saw_goaway |= head[3] == NGHTTP2_GOAWAY;
    }
}

static bool response_comes_with_goaway(struct connection *c, uint8_t stream)
{
    /* GET https://a/hello in HPACK */
    static const char headers[] = "\x82\x87\x04\x06/hello\x01\x01"
                                  "a";
    send_frame(c, NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS | NGHTTP2_FLAG_END_STREAM, stream,
               headers, sizeof headers - 1);
    return read_to_frame(c, NGHTTP2_DATA);
}

static struct connection *open_session(struct tls_client *credentials)
{
    cleanup_free char *url = mem_printf("https://127.0.0.1:%d", httpd_port(server));
    struct connection *c = connection_open_http2(url, credentials, 20000, -1, NULL);
    ck_assert_ptr_nonnull(c);
    ck_assert_int_eq(connection_write(c, NGHTTP2_CLIENT_MAGIC, NGHTTP2_CLIENT_MAGIC_LEN),
                     NGHTTP2_CLIENT_MAGIC_LEN);
    send_frame(c, NGHTTP2_SETTINGS, 0, 0, "", 0);
    return c;
}

START_TEST(test_header_value_may_end_in_a_space)
{
    /* GET https://a/hello with "x: y " in HPACK */
    static const char headers[] = "\x82\x87\x04\x06/hello\x01\x01"
                                  "a\0\x01x\x02y ";
    struct tls_client *credentials = tls_client_new(file("ca.crt"), NULL, NULL, false);
    struct connection *c = open_session(credentials);
    send_frame(c, NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS | NGHTTP2_FLAG_END_STREAM, 1, headers,
               sizeof headers - 1);
    ck_assert(!read_to_frame(c, NGHTTP2_DATA));
    connection_close(c);
    tls_client_free(credentials);
}
END_TEST

START_TEST(test_idle_client_is_not_asked_to_reconnect)
{
    cleanup_buf struct buf certificate = {0};
    ck_assert(buf_read_file(&certificate, file("client.crt"), NULL));
    struct tls_client *credentials =
        tls_client_new(file("ca.crt"), file("client.crt"), file("client.key"), false);
    struct connection *c = open_session(credentials);
    ck_assert(!response_comes_with_goaway(c, 1));
    clock_offset = x509_expiry(certificate.data) - 200 - time(NULL);
    for (int i = 0; i < 2; i++) {
        send_frame(c, NGHTTP2_PING, 0, 0, "12345678", 8);
        ck_assert(!read_to_frame(c, NGHTTP2_PING));
    }
    ck_assert(response_comes_with_goaway(c, 3));
    clock_offset = 0;
    connection_close(c);
    tls_client_free(credentials);
}
END_TEST
