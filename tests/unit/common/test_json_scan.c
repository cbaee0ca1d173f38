/* The scanner for blocks agrees with one that reads byte by byte, however the text is cut. */
#include <stdlib.h>
#include "common/json/json_scan.h"
#include "tests/unit/suite.h"

enum { TEXT_MAX = 400 };

static size_t scan_bytes(struct json_scan *scan, const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        char c = text[i];
        if (scan->escaped || c == '\\')
            scan->escaped = !scan->escaped;
        else if (c == '"')
            scan->in_string = !scan->in_string;
        else if (!scan->in_string && (c == '{' || c == '['))
            scan->depth++;
        else if (!scan->in_string && (c == '}' || c == ']') && --scan->depth == 0)
            return i + 1;
    }
    return len;
}

START_TEST(agrees_with_reading_byte_by_byte)
{
    static const char letters[] = "\"\"\\\\\\{}[]ab;=\xfb\xdd, ";
    unsigned seed = 1, closed = 0;
    for (int round = 0; round < 20000; round++) {
        char text[TEXT_MAX] = {0};
        size_t len = (size_t)rand_r(&seed) % TEXT_MAX;
        for (size_t i = 0; i < len; i++)
            text[i] = letters[(size_t)rand_r(&seed) % (sizeof letters - 1)];
        for (size_t i = 0; round % 2 && i < len; i++) /* long strings */
            if (text[i] == '"' && rand_r(&seed) % 10)
                text[i] = 'q';
        struct json_scan wanted = {.depth = 1 + (size_t)rand_r(&seed) % 8}, got = wanted;
        const char *end = text + scan_bytes(&wanted, text, len), *at = text;
        while (got.depth && at < text + len) {
            size_t piece = 1 + (size_t)rand_r(&seed) % 150, left = (size_t)(text + len - at);
            at = (_i ? json_scan_out : json_scan_out_portably)(&got, 0, at,
                                                               at + (piece < left ? piece : left));
        }
        if (at != end || got.depth != wanted.depth || got.in_string != wanted.in_string ||
            got.escaped != wanted.escaped)
            ck_abort_msg("round %d: %.*s", round, (int)len, text);
        closed += !got.depth;
    }
    ck_assert(closed > 2000 && closed < 18000);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("json_scan");
    TCase *t = tcase_create("json_scan");
    tcase_add_loop_test(t, agrees_with_reading_byte_by_byte, 0, 2);
    suite_add_tcase(s, t);
    return suite_run(s);
}
