/* Removal beside real mounts, in a mount namespace of the test's own. */
#include <check.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/base/mem.h"
#include "common/linux/remove_tree.h"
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

static void setup_without_openat2(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_openat2, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {ARRAY_LEN(rules), rules};
    setup();
    ck_assert_int_eq(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter), 0);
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

START_TEST(a_deep_tree_is_removed_around_its_mounts)
{
    shell("p=top/$(printf 'd/%.0s' $(seq 100)) && mkdir -p ${p}mounted $p$p top/.removed-0/full &&"
          "touch top/.removed-1 ${p}file && ln -s /tmp/data top/.removed-2 &&"
          "mount --bind data ${p}mounted");
    cleanup_buf struct buf mounts = {0};
    ck_assert(remove_tree_around_mounts("top", &mounts, NULL));
    shell("test -e data/file && test $(find top -name file | wc -l) = 2 &&"
          "umount top/bound $(find top -name mounted)");
    ck_assert(remove_tree("top", NULL));
    shell("test -e data/file && test ! -e top");
}
END_TEST

static void add_tests(Suite *suite, const char *name, SFun fixture)
{
    TCase *all = tcase_create(name);
    tcase_set_timeout(all, 60);
    tcase_add_checked_fixture(all, fixture, NULL);
    tcase_add_test(all, a_mount_is_an_error);
    tcase_add_test(all, tolerated_mounts_are_listed_once);
    tcase_add_test(all, a_mount_at_the_top_is_emptied_only_if_tolerated);
    tcase_add_test(all, a_deep_tree_is_removed_around_its_mounts);
    tcase_add_test(all, missing_paths_remove_nothing);
    suite_add_tcase(suite, all);
}

int main(void)
{
    Suite *suite = suite_create("remove_tree");
    add_tests(suite, "with openat2", setup);
    add_tests(suite, "without openat2", setup_without_openat2);
    return suite_run(suite);
}
