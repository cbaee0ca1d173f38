/* Removal beside real mounts, in a mount namespace of the test's own. */
#include <check.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <unistd.h>
#include "common/remove_tree.h"
#include "tests/unit/suite.h"

static void shell(const char *command)
{
    ck_assert_msg(system(command) == 0, "%s", command);
}

static void setup(void)
{
    ck_assert_int_eq(unshare(CLONE_NEWNS), 0);
    ck_assert_int_eq(mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
    ck_assert_int_eq(mount("test", "/tmp", "tmpfs", 0, NULL), 0);
    ck_assert_int_eq(chdir("/tmp"), 0);
    shell("mkdir -p data top/a/mounted top/b && touch data/file top/a/file top/b/file top/bound &&"
          "mount --bind data top/a/mounted && mount --bind data/file top/bound &&"
          "ln -s ../data top/link");
}

START_TEST(a_mount_is_an_error)
{
    cleanup_error struct error *err = NULL;
    ck_assert(!remove_tree("top/a", &err));
    ck_assert_str_eq(error_message(err), "remove top/a: mounted is a mount point");
    shell("test -e data/file");
}
END_TEST

START_TEST(tolerated_mounts_are_listed_once)
{
    cleanup_buf struct buf mounts = {0};
    ck_assert(remove_tree_around_mounts("top/a", &mounts, NULL));
    ck_assert_str_eq(buf_str(&mounts), "top/a/mounted\n");
    ck_assert(remove_tree_around_mounts("top/", NULL, NULL));
    shell("test \"$(find top data | sort | xargs)\" = "
          "'data data/file top top/a top/a/mounted top/a/mounted/file top/bound'");
}
END_TEST

START_TEST(a_mount_at_the_top_is_emptied_only_if_tolerated)
{
    cleanup_buf struct buf mounts = {0};
    ck_assert(!remove_tree("top/a/mounted", NULL));
    shell("test -e data/file && umount top/bound");
    ck_assert(remove_tree_around_mounts("top/a/mounted", &mounts, NULL));
    ck_assert_str_eq(buf_str(&mounts), "");
    shell("test ! -e data/file");
}
END_TEST

START_TEST(missing_paths_remove_nothing)
{
    ck_assert(remove_tree("", NULL) && remove_tree("none", NULL) && remove_tree("no/ne", NULL));
    shell("test -e data/file");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("remove_tree");
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 60);
    tcase_add_checked_fixture(all, setup, NULL);
    tcase_add_test(all, a_mount_is_an_error);
    tcase_add_test(all, tolerated_mounts_are_listed_once);
    tcase_add_test(all, a_mount_at_the_top_is_emptied_only_if_tolerated);
    tcase_add_test(all, missing_paths_remove_nothing);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
