#include <check.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "common/json/json.h"
#include "common/base/mem.h"
#include "kubelet/server/stream.h"
#include "common/http/tunnel_translation.h"
#include "tests/unit/suite.h"

/* kubectl takes a text with a colon in it for YAML, and shows nothing of it. */
START_TEST(what_the_runtime_says_is_kept)
{
    static const char said[] =
        "rpc error: code = Unknown desc = container is in CONTAINER_EXITED state";
    cleanup_error struct error *err = NULL;
    error_set(&err, 0, "", "%s", said);
    cleanup_free char *body = stream_failure(err);
    cleanup_json cJSON *status = json_parse(body, strlen(body), NULL);
    ck_assert_ptr_nonnull(status);
    ck_assert_str_eq(json_str_or(status, "kind", ""), "Status");
    ck_assert_str_eq(json_str_or(status, "apiVersion", ""), "v1");
    ck_assert_str_eq(json_str_or(status, "status", ""), "Failure");
    ck_assert_str_eq(json_str_or(status, "message", ""), said);
    ck_assert_int_eq((int)cJSON_GetObjectItem(status, "code")->valuedouble, 500);
}
END_TEST

/* --- exec inside a WebSocket, as kubectl 1.31 and later speak it --- */

static unsigned u32(const char *p)
{
    const unsigned char *u = (const void *)p;
    return (unsigned)u[0] << 24 | (unsigned)u[1] << 16 | (unsigned)u[2] << 8 | u[3];
}

/* The types of the streams that are opened, and whether their ids are those of a client. */
static void opened(const struct buf *b, char *types, size_t max)
{
    z_stream z = {0};
    ck_assert_int_eq(inflateInit(&z), Z_OK);
    unsigned id = 1;
    *types = 0;
    for (size_t at = 0; at < b->len; id += 2) {
        ck_assert_mem_eq(b->data + at, "\x80\x03\0\x01\0", 5);
        unsigned len = u32(b->data + at + 4);
        ck_assert_uint_eq(u32(b->data + at + 8), id);
        unsigned char block[256];
        z.next_in = (unsigned char *)b->data + at + 18;
        z.avail_in = len - 10;
        z.next_out = block;
        z.avail_out = sizeof block;
        ck_assert_int_eq(inflate(&z, Z_SYNC_FLUSH), Z_OK);
        ck_assert_mem_eq(block, "\0\0\0\x01\0\0\0\x0astreamtype", 18);
        size_t used = strlen(types);
        snprintf(types + used, max - used, "%.*s ", (int)u32((char *)block + 18), block + 22);
        at += 8 + len;
    }
    inflateEnd(&z);
}

static void message(struct buf *out, const char *text, size_t n)
{
    buf_addc(out, (char)0x82);
    buf_addc(out, (char)(0x80 | n));
    buf_add(out, "\0\0\0\0", 4); /* a mask that changes nothing */
    buf_add(out, text, n);
}

static void reply(struct buf *out, unsigned id)
{
    buf_add(out, "\x80\x03\0\x02\0\0\0\x04\0\0\0", 11);
    buf_addc(out, (char)id);
}

static void data(struct buf *out, unsigned id, unsigned flags, const char *text)
{
    buf_add(out, "\0\0\0", 3);
    buf_addc(out, (char)id);
    buf_addc(out, (char)flags);
    buf_add(out, "\0\0", 2);
    buf_addc(out, (char)strlen(text));
    buf_adds(out, text);
}

START_TEST(the_runtimes_streams_are_opened_first)
{
    const struct translation_streams s = {.in = true, .out = true, .tty = true};
    struct tunnel_codec *c = translation_new_channels(&s);
    cleanup_buf struct buf up = {0}, down = {0}, in = {0};
    ck_assert_str_eq(c->told, "v5.channel.k8s.io");
    ck_assert_str_eq(c->asked, "v4.channel.k8s.io");
    c->begin(c, &up);
    char types[128];
    opened(&up, types, sizeof types);
    ck_assert_str_eq(types, "error stdin stdout resize ");
    for (unsigned id = 1; id < 9; id += 2) {
        ck_assert(!c->is_ready(c));
        ck_assert_uint_eq(down.len, 0);
        buf_clear(&in);
        reply(&in, id);
        ck_assert(c->from_server(c, in.data, in.len, &up, &down));
    }
    ck_assert(c->is_ready(c));
    ck_assert_uint_eq(down.len, 3);
    ck_assert_mem_eq(down.data, "\x82\x01\x01", 3); /* nothing, on stdout: it stands */
    translation_free(c);
}
END_TEST

START_TEST(messages_become_frames_and_a_close_the_end_of_stdin)
{
    const struct translation_streams s = {.in = true, .out = true, .err = true};
    struct tunnel_codec *c = translation_new_channels(&s);
    cleanup_buf struct buf up = {0}, down = {0}, in = {0};
    message(&in, "\0hi", 3);
    message(&in, "\x04{}", 3);     /* a size, without a terminal */
    message(&in, "\x01never", 6);  /* stdout is not the client's */
    message(&in, "", 0);
    message(&in, "\xff\x01", 2);  /* nor is it his to close */
    message(&in, "\xff\0", 2);
    message(&in, "\0late", 5);
    for (size_t i = 0; i < in.len; i++)
        ck_assert(c->from_client(c, in.data + i, 1, &up, &down));
    static const char expected[] = "\0\0\0\x03\0\0\0\x01h\0\0\0\x03\0\0\0\x01i\0\0\0\x03\x01\0\0";
    ck_assert_uint_eq(up.len, sizeof expected);
    ck_assert_mem_eq(up.data, expected, sizeof expected);
    ck_assert_uint_eq(down.len, 0);
    translation_free(c);
}
END_TEST

START_TEST(the_status_comes_last_and_whole)
{
    const struct translation_streams s = {.out = true, .err = true};
    struct tunnel_codec *c = translation_new_channels(&s);
    cleanup_buf struct buf up = {0}, down = {0}, in = {0};
    c->begin(c, &up);
    buf_clear(&up);
    buf_clear(&down);
    data(&in, 1, 0, "{\"status\":");
    data(&in, 1, 1, "\"S\"}");
    data(&in, 3, 0, "out");
    data(&in, 5, 1, "");
    buf_add(&in, "\x80\x03\0\x06\0\0\0\x04\0\0\0\x02", 12); /* a ping */
    ck_assert(c->from_server(c, in.data, in.len, &up, &down));
    ck_assert_mem_eq(up.data, "\x80\x03\0\x06\0\0\0\x04\0\0\0\x02", 12);
    ck_assert_uint_eq(down.len, 8);
    ck_assert_mem_eq(down.data, "\x82\x04\x01out\x8a", 8); /* and an empty pong */
    buf_clear(&down);
    ck_assert(!c->from_server(c, "\x80\x03\0\x03\0\0\0\x08\0\0\0\x03\0\0\0\x05", 16, &up, &down));
    c->server_ended(c, &down); /* as the relay tells it */
    static const char expected[] = "\x82\x0f\x03{\"status\":\"S\"}\x88\x02\x03\xe8";
    ck_assert_uint_eq(down.len, sizeof expected - 1);
    ck_assert_mem_eq(down.data, expected, sizeof expected - 1);
    translation_free(c);
}
END_TEST

START_TEST(a_lost_runtime_is_no_success)
{
    const struct translation_streams s = {.out = true};
    struct tunnel_codec *c = translation_new_channels(&s);
    cleanup_buf struct buf up = {0}, down = {0};
    c->begin(c, &up);
    ck_assert(!c->from_server(c, "\x80\x03\0\x07\0\0\0\x08\0\0\0\0\0\0\0", 16, &up, &down)); /* goes away */
    c->server_ended(c, &down);
    ck_assert_ptr_nonnull(memmem(down.data, down.len, "\"status\":\"Failure\"", 18));
    ck_assert_ptr_nonnull(memmem(down.data, down.len, "\x88\x02\x03\xf3", 4));
    translation_free(c);
}
END_TEST

START_TEST(frames_that_break_the_protocol_end_it)
{
    static const char bad[][9] = {"\x80\x02\0\x02\0\0\0\x04" /* SPDY/2 */,
                                  "\x80\x03\0\x06\0\0\0\x02" /* too short a ping */,
                                  "\x80\x03\0\x03\0\0\0\0" /* a reset of nothing */};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        const struct translation_streams s = {.out = true};
        struct tunnel_codec *c = translation_new_channels(&s);
        cleanup_buf struct buf up = {0}, down = {0};
        ck_assert(!c->from_server(c, bad[i], 8, &up, &down));
        translation_free(c);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("stream");
    TCase *c = tcase_create("failure");
    tcase_add_test(c, what_the_runtime_says_is_kept);
    suite_add_tcase(s, c);
    c = tcase_create("translation");
    tcase_add_test(c, the_runtimes_streams_are_opened_first);
    tcase_add_test(c, messages_become_frames_and_a_close_the_end_of_stdin);
    tcase_add_test(c, the_status_comes_last_and_whole);
    tcase_add_test(c, a_lost_runtime_is_no_success);
    tcase_add_test(c, frames_that_break_the_protocol_end_it);
    suite_add_tcase(s, c);
    return suite_run(s);
}
