#include <unistd.h>
#include "common/base/mem.h"
#include "common/base/pipeline.h"
#include "tests/unit/suite.h"

static const int lengths[] = {0, 1, 256, 257, 512, 513, 20000};

/* Its pauses let the producer fill the pipeline. */
static void expect_next(void *ctx, const void *item)
{
    int *next = ctx;
    *next = *next == *(const int *)item ? *next + 1 : -1;
    if (*next % 5000 == 0)
        usleep(5000);
}

START_TEST(all_items_come_once_and_in_order)
{
    int next = 0;
    struct pipeline *p = pipeline_new(sizeof(int), expect_next, &next);
    for (int i = 0; i < lengths[_i]; i++)
        pipeline_put(p, &i);
    pipeline_finish(p);
    ck_assert_int_eq(next, lengths[_i]);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("pipeline");
    TCase *t = tcase_create("pipeline");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, all_items_come_once_and_in_order, 0, ARRAY_LEN(lengths));
    suite_add_tcase(s, t);
    return suite_run(s);
}
