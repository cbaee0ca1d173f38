/* fsGroup on a volume in which a running pod replaces files and directories by links. */
#include <check.h>
#include <fcntl.h>
#include <ftw.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/linux/remove_tree.h"
#include "kubelet/files/mounts.h"
#include "tests/unit/suite.h"

/* Replaces the library's function. It reports regular files, as if the links had appeared since. */
int nftw(const char *dir, int (*visit)(const char *, const struct stat *, int, struct FTW *),
         int descriptors, int flags)
{
    (void)descriptors, (void)flags;
    static const char *const names[] = {"file", "was-file", "was-directory/private"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        cleanup_free char *path = mem_printf("%s/%s", dir, names[i]);
        visit(path, &(struct stat){.st_mode = S_IFREG | 0600}, FTW_F, &(struct FTW){0});
    }
    return 0;
}

static unsigned mode_of(const char *path)
{
    struct stat st;
    ck_assert_int_eq(stat(path, &st), 0);
    return st.st_mode & 07777;
}

START_TEST(a_late_link_does_not_lead_out_of_the_volume)
{
    char root[] = "/tmp/skiff-fs-group-XXXXXX";
    ck_assert(mkdtemp(root) && chdir(root) == 0 && mkdir("volume", 0700) == 0);
    ck_assert(mknod("private", S_IFREG | 0600, 0) == 0 &&
              mknod("volume/file", S_IFREG | 0600, 0) == 0);
    ck_assert(symlink("../private", "volume/was-file") == 0 &&
              symlink(root, "volume/was-directory") == 0);
    ck_assert(apply_fs_group("volume", getgid(), NULL));
    ck_assert_uint_eq(mode_of("volume/file"), 0660);
    ck_assert_uint_eq(mode_of("private"), 0600);
    ck_assert(remove_tree(root, NULL));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("fsGroup");
    TCase *t = tcase_create("fsGroup");
    tcase_add_test(t, a_late_link_does_not_lead_out_of_the_volume);
    suite_add_tcase(s, t);
    return suite_run(s);
}
