/* Walking, measuring, changing and removing trees of any shape, also while they change. Each test
 * has a tmpfs of its own, few descriptors and a small stack. */
#include <check.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/linux/remove_tree.h"
#include "kubelet/files/mounts.h"
#include "kubelet/files/walk.h"
#include "kubelet/stats/trees.h"
#include "tests/unit/suite.h"

enum { GROUP = 4711, FILE_BYTES = 65536 };

static void shell(const char *command)
{
    ck_assert_msg(system(command) == 0, "%s", command);
}

static void setup(void)
{
    ck_assert_int_eq(unshare(CLONE_NEWNS), 0);
    ck_assert_int_eq(mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
    ck_assert_int_eq(mount("test", "/tmp", "tmpfs", 0, "nr_inodes=0"), 0);
    ck_assert_int_eq(chdir("/tmp"), 0);
    shell("mkdir -m 700 volume outside && head -c 65536 /dev/zero >outside/private &&"
          "chmod 600 outside/private");
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){110, 110}), 0);
    ck_assert_int_eq(setrlimit(RLIMIT_STACK, &(struct rlimit){512 << 10, 512 << 10}), 0);
}

/* Nests directories called `name` in the volume, with `width` empty ones before and after each.
 * Returns a descriptor of the file at the bottom. */
static int dig(const char *name, size_t depth, size_t width)
{
    int at = open("volume", O_PATH | O_CLOEXEC);
    for (size_t level = 0; level < depth; level++) {
        for (size_t i = 0; i <= 2 * width; i++) {
            cleanup_free char *sibling = mem_printf("s%zu", i);
            if (mkdirat(at, i == width ? name : sibling, 0700) != 0)
                ck_abort_msg("mkdir at level %zu", level);
        }
        cleanup_close int parent = at;
        at = openat(parent, name, O_PATH | O_CLOEXEC);
    }
    int file = openat(at, "file", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    ck_assert_int_eq(posix_fallocate(file, 0, FILE_BYTES), 0);
    close(at);
    return file;
}

static void count_entry(const struct walk_entry *entry, void *count)
{
    if (same_text(entry->name, "private"))
        ck_abort_msg("the walk has left the volume");
    ++*(size_t *)count;
}

static void remove_directory(const struct walk_entry *entry, void *count)
{
    *(size_t *)count += unlinkat(entry->directory, entry->name, AT_REMOVEDIR) == 0;
}

static struct tree_usage measure_once(const char *pod, const char *path)
{
    return trees_measure(pod, path, &(size_t){TREE_STEPS_PER_POD});
}

static struct tree_usage measure_fully(const char *pod, const char *path)
{
    struct tree_usage usage;
    while ((usage = measure_once(pod, path)).is_partial && !*usage.obstacle)
        time_sleep_ms(5);
    return usage;
}

static void expect_outside_untouched(void)
{
    shell("test \"$(stat -c %a:%g outside outside/private | xargs)\" = '700:0 600:0'");
}

static const struct shape {
    size_t depth, width;
} shapes[] = {{0, 0}, {3, 2}, {73, 1}, {20000, 0}, {5000, 1}, {1, 10000}, {200, 30}};

START_TEST(every_entry_is_reached)
{
    const struct shape *shape = &shapes[_i];
    size_t directories = shape->depth * (2 * shape->width + 1), count = 0;
    cleanup_close int file = dig("d", shape->depth, shape->width);
    struct walk *walk = walk_begin("volume", WALK_ALL, count_entry, &count);
    ck_assert(walk_continue(walk, &(size_t){10 * directories + 10}) && walk_end(walk, NULL));
    ck_assert_uint_eq(count, directories + 1);
    struct tree_usage usage = measure_fully("pod", "volume");
    ck_assert_uint_eq(usage.inodes, directories + 2);
    ck_assert_uint_eq(usage.bytes, FILE_BYTES);
    struct stat status;
    ck_assert(apply_fs_group("volume", GROUP, NULL) && fstat(file, &status) == 0);
    ck_assert(status.st_gid == GROUP && status.st_mode == (S_IFREG | 0660));
    ck_assert(remove_tree("volume", NULL));
    shell("test ! -e volume");
}
END_TEST

START_TEST(directories_can_come_after_their_content)
{
    const struct shape *shape = &shapes[_i];
    size_t removed = 0;
    close(dig("d", shape->depth, shape->width));
    ck_assert(walk_tree("volume", WALK_EMPTIED_DIRECTORIES, remove_directory, &removed, NULL));
    ck_assert_uint_eq(removed, shape->depth * 2 * shape->width); /* the others lead to the file */
}
END_TEST

START_TEST(links_pipes_and_mounts_lead_nowhere)
{
    close(dig("d", 1, 0));
    shell("cd volume && ln d/file a && ln d/file b && mkfifo pipe && truncate -s 1T sparse &&"
          "ln -s ../outside link && ln -s . loop && mkdir mounted && touch bound &&"
          "mount --bind ../outside mounted && mount --bind ../outside/private bound");
    struct tree_usage usage = measure_once("pod", "volume");
    ck_assert(!usage.is_partial);
    ck_assert_uint_eq(usage.bytes, FILE_BYTES);
    ck_assert_uint_eq(usage.inodes, 7);
    ck_assert(apply_fs_group("volume", GROUP, NULL));
    ck_assert(!remove_tree("volume", NULL));
    expect_outside_untouched();
}
END_TEST

static void replace_by_link(const struct walk_entry *entry, void *count)
{
    count_entry(entry, count);
    ck_assert_int_eq(renameat(entry->directory, entry->name, AT_FDCWD, "away"), 0);
    ck_assert_int_eq(symlinkat("/tmp/outside", entry->directory, entry->name), 0);
}

START_TEST(a_directory_that_becomes_a_link_is_not_entered)
{
    size_t count = 0;
    close(dig("d", 1, 0));
    struct walk *walk = walk_begin("volume", WALK_ALL, replace_by_link, &count);
    walk_continue(walk, &(size_t){1});
    ck_assert(walk_end(walk, NULL));
    ck_assert_uint_eq(count, 1);
}
END_TEST

/* Ends when one of the two is removed. */
static void *swap_with_link(void *unused)
{
    while (renameat2(AT_FDCWD, "volume/d", AT_FDCWD, "volume/link", RENAME_EXCHANGE) == 0)
        continue;
    return unused;
}

START_TEST(a_late_link_does_not_lead_out_of_the_volume)
{
    close(dig("d", 1, 0));
    ck_assert_int_eq(symlink("../outside", "volume/link"), 0);
    pthread_t swapper;
    ck_assert_int_eq(pthread_create(&swapper, NULL, swap_with_link, NULL), 0);
    for (int i = 0; i < 2000; i++)
        ck_assert(apply_fs_group("volume", GROUP, NULL));
    while (!remove_tree("volume", NULL))
        continue;
    pthread_join(swapper, NULL);
    expect_outside_untouched();
}
END_TEST

static char *path_of_level(size_t level)
{
    struct buf path = {0};
    buf_adds(&path, "volume");
    while (level--)
        buf_adds(&path, "/d");
    return buf_take(&path);
}

START_TEST(a_move_is_reported_only_if_it_hides_entries)
{
    static const size_t levels[] = {1, 63, 100};
    size_t count = 0;
    close(dig("d", 300, 1));
    struct walk *walk = walk_begin("volume", WALK_ALL, count_entry, &count);
    while (count < 500)
        walk_continue(walk, &(size_t){1});
    cleanup_free char *moved = path_of_level(levels[_i]);
    ck_assert(rename(moved, "outside/moved") == 0 && symlink("/tmp/outside", moved) == 0);
    ck_assert(walk_continue(walk, &(size_t){10000}));
    cleanup_error struct error *failure = NULL;
    ck_assert(walk_end(walk, &failure) ? count == 901 : error_is(failure, WALK_MOVED));
    ck_assert(!failure == (levels[_i] < 64));
}
END_TEST

START_TEST(a_tree_beyond_the_limits_is_refused_but_removed)
{
    char name[256] = "";
    memset(name, 'n', sizeof(name) - 1);
    close(dig(name, 66000, 0));
    ck_assert_ptr_nonnull(strstr(measure_fully("pod", "volume").obstacle, "more than 16 MiB"));
    cleanup_error struct error *failure = NULL;
    ck_assert(!apply_fs_group("volume", GROUP, &failure));
    ck_assert_ptr_nonnull(strstr(error_message(failure), "more than 16 MiB"));
    ck_assert(remove_tree("volume", NULL));
}
END_TEST

START_TEST(a_large_tree_is_left_to_the_background)
{
    close(dig("d", 1, TREE_STEPS_PER_POD));
    size_t steps = TREE_STEPS_PER_POD;
    ck_assert(trees_measure("large", "volume", &steps).is_partial && !steps);
    struct tree_usage other = measure_once("small", "outside");
    ck_assert(!other.is_partial && other.bytes == FILE_BYTES);
    ck_assert_uint_eq(measure_fully("large", "volume").bytes, FILE_BYTES);
    shell("rm volume/d/file");
    while (measure_once("large", "volume").bytes)
        time_sleep_ms(5);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("walk");
    TCase *t = tcase_create("walk");
    tcase_set_timeout(t, 120);
    tcase_add_checked_fixture(t, setup, NULL);
    tcase_add_loop_test(t, every_entry_is_reached, 0, ARRAY_LEN(shapes));
    tcase_add_loop_test(t, directories_can_come_after_their_content, 0, ARRAY_LEN(shapes));
    tcase_add_test(t, links_pipes_and_mounts_lead_nowhere);
    tcase_add_test(t, a_directory_that_becomes_a_link_is_not_entered);
    tcase_add_test(t, a_late_link_does_not_lead_out_of_the_volume);
    tcase_add_loop_test(t, a_move_is_reported_only_if_it_hides_entries, 0, 3);
    tcase_add_test(t, a_tree_beyond_the_limits_is_refused_but_removed);
    tcase_add_test(t, a_large_tree_is_left_to_the_background);
    suite_add_tcase(s, t);
    return suite_run(s);
}
