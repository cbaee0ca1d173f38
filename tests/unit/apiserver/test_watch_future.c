/* A watch from a resourceVersion that the store does not have, as after a restore from a backup. */
#include "tests/unit/suite.h"
#define watch_write_error     note_error
#define storage_revision      revision_in_test
#define cache_lock_watchers   lock_in_test
#define cache_unlock_watchers unlock_in_test
#include "apiserver/server/watch.c"

enum { REVISION = 100 };
static int errors;

void note_error(struct watch *w, const struct error *err)
{
    (void)w;
    ck_assert_int_eq(err->code, 410);
    ck_assert_str_eq(err->reason, "Expired");
    errors++;
}

uint64_t revision_in_test(struct storage *s)
{
    (void)s;
    return REVISION;
}

uint64_t lock_in_test(struct cache *c)
{
    (void)c;
    return REVISION;
}

void unlock_in_test(struct cache *c)
{
    (void)c;
}

static const struct {
    uint64_t since;
    int64_t age_ms;
    bool ends;
} cases[] = {
    {REVISION + 1, 5000, true},
    {REVISION + 1, 4999, false},
    {REVISION, 5000, false},
    {0, 5000, false},
};

START_TEST(expires_once_the_store_has_had_time_to_catch_up)
{
    struct watches all = {0};
    struct watch watch = {.base.since = cases[_i].since, .watches = &all};
    errors = 0;
    tend_watch(&watch, cases[_i].age_ms);
    tend_watch(&watch, cases[_i].age_ms);
    ck_assert_int_eq(errors, cases[_i].ends);
    ck_assert(watch.over == cases[_i].ends && watch.gone == cases[_i].ends);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("watch from the future");
    TCase *t = tcase_create("all");
    tcase_add_loop_test(t, expires_once_the_store_has_had_time_to_catch_up, 0, ARRAY_LEN(cases));
    suite_add_tcase(s, t);
    return suite_run(s);
}
