/* Reading maps in the format of /proc/PID/uid_map. */
#include <check.h>
#include <sys/mman.h>
#include "common/base/mem.h"
#include "common/linux/id_map.h"
#include "tests/unit/suite.h"

#define ROOTLESS "         0       1000          1\n         1     100000      65536\n"

static const struct {
    const char *map;
    uint32_t first, count;
} cases[] = {
    {"0 0 4294967295\n", 0, UINT32_MAX},
    {ROOTLESS, 0, 65537},
    {ROOTLESS, 65536, 1},
    {ROOTLESS, 65537, 0},
    {"10 500 5\n0 100 10\n20 900 7\n", 0, 15},
    {"10 500 5\n0 100 10\n20 900 7\n", 21, 6},
    {"", 0, 0},
};

START_TEST(adjacent_ranges_count_together)
{
    cleanup_close int fd = memfd_create("map", MFD_CLOEXEC);
    ck_assert_int_ge(dprintf(fd, "%s", cases[_i].map), 0);
    cleanup_free char *path = mem_printf("/proc/self/fd/%d", fd);
    ck_assert_uint_eq(id_map_count_from(path, cases[_i].first), cases[_i].count);
}
END_TEST

START_TEST(without_a_map_all_ids_exist)
{
    ck_assert_uint_eq(id_map_count_from("/proc/self/no_map", 5), UINT32_MAX - 5);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("id_map");
    TCase *t = tcase_create("all");
    tcase_add_loop_test(t, adjacent_ranges_count_together, 0, ARRAY_LEN(cases));
    tcase_add_test(t, without_a_map_all_ids_exist);
    suite_add_tcase(s, t);
    return suite_run(s);
}
