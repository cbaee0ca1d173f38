#include "common/base/mem.h"
#include "kubelet/protection.h"
#include "tests/unit/suite.h"

#define HEADING "Filename\tType\tSize\tUsed\tPriority\n"

static bool starts_with_swap_table(const char *table)
{
    char path[] = "/tmp/swaps-XXXXXX";
    cleanup_close int fd = mkstemp(path);
    ck_assert_int_eq(write(fd, table, strlen(table)), strlen(table));
    bool starts = protection_refuse_swap(path, NULL);
    unlink(path);
    return starts;
}

START_TEST(only_swap_in_use_is_refused)
{
    ck_assert(!starts_with_swap_table(HEADING "/var/swap\tfile\t102396\t0\t-2\n"));
    ck_assert(starts_with_swap_table(HEADING));
    ck_assert(protection_refuse_swap("/proc/no-swaps", NULL));
}
END_TEST

START_TEST(defaults_are_merged_for_omitted_signals)
{
    cleanup_free char *thresholds = mem_strdup("nodefs.available<0%,memory.available<1Gi");
    protection_merge_thresholds(&thresholds);
    ck_assert_str_eq(thresholds, "nodefs.available<0%,memory.available<1Gi,nodefs.inodesFree<5%,"
                                 "imagefs.available<15%,imagefs.inodesFree<5%");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("protection");
    TCase *cases = tcase_create("protection");
    tcase_add_test(cases, only_swap_in_use_is_refused);
    tcase_add_test(cases, defaults_are_merged_for_omitted_signals);
    suite_add_tcase(suite, cases);
    return suite_run(suite);
}
