/* The gzip encoder of responses, judged by zlib. */
#include <check.h>
#include <string.h>
#include <zlib.h>
#include "apiserver/request/gzip_stream.h"
#include "common/base/mem.h"
#include "tests/unit/suite.h"

/* Text that compresses well, random bytes, or runs of zeros and ones, which ISA-L treats apart. */
static void add_random_piece(unsigned *seed, struct buf *plain)
{
    static const size_t longest[] = {1, 20, 2000, 70000, 300000};
    size_t length = (size_t)rand_r(seed) % longest[(size_t)rand_r(seed) % ARRAY_LEN(longest)];
    int sort = rand_r(seed) % 5;
    buf_reserve(plain, length);
    for (size_t i = 0; i < length; i++) {
        bool is_random = sort == 0 || (sort == 1 && i % 50 == 0) || (sort == 4 && i > length / 2);
        plain->data[plain->len++] = (char)(is_random   ? rand_r(seed)
                                           : sort == 1 ? 'a' + (int)(i % 7)
                                           : sort == 2 ? -1
                                                       : 0);
    }
}

static void check_inflates_to(const struct buf *encoded, const struct buf *plain, int status)
{
    cleanup_free char *got = mem_alloc(plain->len + 1);
    z_stream z = {.next_in = (Bytef *)encoded->data,
                  .avail_in = (uInt)encoded->len,
                  .next_out = (Bytef *)got,
                  .avail_out = (uInt)plain->len + 1};
    ck_assert_int_eq(inflateInit2(&z, MAX_WBITS + 16), Z_OK);
    ck_assert_int_eq(inflate(&z, Z_SYNC_FLUSH), status);
    ck_assert_uint_eq(z.avail_in, 0);
    ck_assert_uint_eq(z.total_out, plain->len);
    ck_assert(!memcmp(got, plain->data, plain->len));
    inflateEnd(&z);
}

START_TEST(test_each_piece_can_be_decoded_at_once)
{
    unsigned seed = (unsigned)_i;
    struct gzip_stream stream = {0}, later = {.has_header = true};
    cleanup_buf struct buf plain = {0}, encoded = {0};
    for (int piece = 0; piece < 8; piece++) {
        size_t begin = plain.len;
        add_random_piece(&seed, &plain);
        gzip_stream_add(piece < _i % 8 + 1 ? &stream : &later, plain.data + begin,
                        plain.len - begin, rand_r(&seed) % 5, &encoded);
        check_inflates_to(&encoded, &plain, Z_OK);
        ck_assert_mem_eq(encoded.data + encoded.len - 4, "\0\0\xff\xff", 4);
    }
    gzip_stream_join(&stream, &later);
    gzip_stream_finish(&stream, &encoded);
    check_inflates_to(&encoded, &plain, Z_STREAM_END);
}
END_TEST

START_TEST(test_similar_objects_shrink)
{
    cleanup_buf struct buf plain = {0}, encoded = {0};
    for (int i = 0; i < 5000; i++)
        buf_printf(&plain, "{\"metadata\":{\"name\":\"web-%d\",\"namespace\":\"default\"}},", i);
    gzip_stream_add(&(struct gzip_stream){0}, plain.data, plain.len, true, &encoded);
    ck_assert_uint_lt(encoded.len, plain.len / 10);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("gzip");
    TCase *t = tcase_create("stream");
    tcase_add_loop_test(t, test_each_piece_can_be_decoded_at_once, 0, 40);
    tcase_add_test(t, test_similar_objects_shrink);
    suite_add_tcase(s, t);
    return suite_run(s);
}
