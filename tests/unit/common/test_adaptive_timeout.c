#include "common/base/timefmt.h"
#include "tests/unit/suite.h"

static int64_t now_ms = 1;
#define time_monotonic_ms() now_ms
#include "common/base/adaptive_timeout.h"

START_TEST(it_doubles_up_to_a_limit_and_shrinks_with_time)
{
    struct adaptive_timeout t = {0};
    static const int expected_ms[] = {3000, 6000, 12000, 15000, 15000};
    for (int i = 0; i < 5; i++) {
        adaptive_timeout_record(&t, 10); /* quick reads say nothing about slow writes */
        ck_assert_int_eq(adaptive_timeout_ms(&t, 3000), expected_ms[i]);
        adaptive_timeout_record(&t, expected_ms[i]);
    }
    now_ms += 60000;
    ck_assert_int_eq(adaptive_timeout_ms(&t, 3000), 9000);
    now_ms += 600000;
    ck_assert_int_eq(adaptive_timeout_ms(&t, 3000), 3000);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("adaptive_timeout");
    TCase *t = tcase_create("adaptive_timeout");
    tcase_add_test(t, it_doubles_up_to_a_limit_and_shrinks_with_time);
    suite_add_tcase(s, t);
    return suite_run(s);
}
