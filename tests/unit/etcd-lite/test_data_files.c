/* What the store makes of its votes and its commit mark after a power cut. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "etcd-lite/disk/commit_mark.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/raft/raft_metadata.h"
#include "tests/unit/suite.h"

#define SELF 77

static char dir[64];

static void enter_directory(void)
{
    strcpy(dir, "/tmp/data-files.XXXXXX");
    ck_assert(mkdtemp(dir) && chdir(dir) == 0);
}

static void remove_directory(void)
{
    ck_assert(chdir("/") == 0 && data_dir_remove(dir, NULL));
}

static void create(const char *name)
{
    ck_assert(data_dir_write(name, "x", 1, NULL));
}

static void write_metadata(uint64_t version, uint64_t term, uint64_t vote)
{
    uint64_t content[] = {1, version, term, vote};
    ck_assert(data_dir_write(version % 2 ? "metadata1" : "metadata2", content, 32, NULL));
}

static void assert_metadata(uint64_t version, uint64_t term, uint64_t vote)
{
    uint64_t content[] = {1, version, term, vote};
    cleanup_buf struct buf b = {0};
    ck_assert(buf_read_file(&b, version % 2 ? "metadata1" : "metadata2", NULL));
    ck_assert_uint_eq(b.len, sizeof(content));
    ck_assert_mem_eq(b.data, content, sizeof(content));
}

static bool are_votes_lost(void)
{
    struct raft_metadata m;
    ck_assert(raft_metadata_load(".", SELF, &m, NULL));
    ck_assert(!m.unsaved || raft_metadata_save(".", &m, NULL));
    return m.lost;
}

START_TEST(a_lost_vote_cannot_be_cast_again)
{
    write_metadata(5, 3, 0);
    write_metadata(6, 3, 42);
    ck_assert(!are_votes_lost());
    assert_metadata(6, 3, 42);
    create("metadata1");
    ck_assert(!are_votes_lost());
    assert_metadata(7, 3, 42);
    assert_metadata(8, 3, 42);
    write_metadata(8, 4, 0);
    unlink("metadata1");
    ck_assert(!are_votes_lost());
    assert_metadata(9, 4, SELF);
    write_metadata(11, 2, 0);
    ck_assert(are_votes_lost());
}
END_TEST

START_TEST(the_commit_mark_survives_one_torn_slot)
{
    uv_loop_t loop;
    uv_loop_init(&loop);
    ck_assert(data_dir_mkdir("member", NULL));
    ck_assert_int_eq(commit_mark_read("."), -1);
    for (uint64_t index = 10; index <= 30; index += 10) {
        struct commit_mark *mark = commit_mark_open(".", &loop);
        commit_mark_advance(mark, index);
        commit_mark_advance(mark, 1);
        uv_run(&loop, UV_RUN_DEFAULT);
        commit_mark_close(mark);
        ck_assert_int_eq(commit_mark_read("."), index);
    }
    uv_loop_close(&loop);
    cleanup_buf struct buf b = {0};
    ck_assert(buf_read_file(&b, COMMIT_MARK_FILE, NULL));
    b.data[b.data[0] == 30 ? 0 : 512] ^= 0x40;
    ck_assert(data_dir_write(COMMIT_MARK_FILE, b.data, b.len, NULL));
    ck_assert_int_eq(commit_mark_read("."), 20);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("data_files");
    TCase *t = tcase_create("power cuts");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, enter_directory, remove_directory);
    tcase_add_test(t, a_lost_vote_cannot_be_cast_again);
    tcase_add_test(t, the_commit_mark_survives_one_torn_slot);
    suite_add_tcase(s, t);
    return suite_run(s);
}
