/* What a repair does with the damaged data, and which answer gives the member its new identity. */
#include "common/linux/remove_tree.h"
#include "kv_test.h"
#include "tests/unit/suite.h"
#define cluster_adopt note_adopted
#include "etcd-lite/member/repair.c"

enum { CLUSTER_ID = 77, OLD_ID = 1, NEW_ID };
#define OUR_URL "http://127.0.0.1:2380"
static char directory[64];
static const struct cluster_options options = {.data_dir = directory,
                                               .advertise_peer_url = OUR_URL};
static struct repair repair;
static int64_t adopted;

void note_adopted(struct cluster *c, const struct member_list_response *answer,
                  const struct member *self)
{
    (void)c, (void)answer;
    adopted = self->id;
}

static void make_directory(const char *name)
{
    cleanup_free char *path = in_data_dir(&repair, name);
    ck_assert(data_dir_mkdir(path, NULL));
}

static void write_log(const char *text)
{
    make_directory("member/raft");
    cleanup_free char *path = in_data_dir(&repair, "member/raft/log");
    ck_assert(buf_write_file_atomic(path, text, strlen(text), 0600, NULL));
}

static void remove_marker(void)
{
    cleanup_free char *path = in_data_dir(&repair, REPAIR_FILE);
    ck_assert_int_eq(unlink(path), 0);
}

static void set_data_aside(void)
{
    ck_assert(begin_repair(&repair, "damage", NULL) && move_data_aside(&repair, NULL));
    ck_assert(!cluster_has_data(directory));
}

static void assert_kept_log(const char *text)
{
    cleanup_free char *path = in_data_dir(&repair, "damaged/member/raft/log");
    cleanup_buf struct buf log = {0};
    ck_assert(buf_read_file(&log, path, NULL));
    ck_assert_str_eq(buf_str(&log), text);
}

static void setup(void)
{
    snprintf(directory, sizeof(directory), "/tmp/skiff-repair-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    repair = (struct repair){.options = &options,
                             .request = {.cluster_id = CLUSTER_ID, .member_id = OLD_ID}};
    make_directory("member");
    adopted = 0;
}

static void teardown(void)
{
    ck_assert(remove_tree(directory, NULL));
}

START_TEST(keeps_the_latest_damaged_data_even_if_a_later_repair_has_none)
{
    write_log("first");
    set_data_aside();
    assert_kept_log("first");
    remove_marker();
    write_log("second");
    set_data_aside();
    assert_kept_log("second");
    remove_marker();
    make_directory("member/raft");
    set_data_aside();
    assert_kept_log("second");
}
END_TEST

START_TEST(a_repair_that_is_repeated_after_a_crash_keeps_the_damaged_data)
{
    write_log("damaged");
    set_data_aside();
    write_log("new");
    set_data_aside();
    assert_kept_log("damaged");
}
END_TEST

static const struct {
    int64_t cluster_id, id;
    const char *url;
    bool started, is_adopted;
} answers[] = {
    {CLUSTER_ID, NEW_ID, OUR_URL, false, true},
    {CLUSTER_ID + 1, NEW_ID, OUR_URL, false, false},
    {CLUSTER_ID, OLD_ID, OUR_URL, false, false},
    {CLUSTER_ID, NEW_ID, "http://127.0.0.2:2380", false, false},
    {CLUSTER_ID, NEW_ID, OUR_URL, true, false}, /* it may have voted */
};

START_TEST(adopts_only_a_new_identity_that_has_never_started)
{
    struct bytes url = B(answers[_i].url);
    struct member member = {.id = answers[_i].id,
                            .peer_urls = {.items = &url, .n = 1},
                            .client_urls = {.items = &url, .n = answers[_i].started}};
    struct response_header header = {.cluster_id = answers[_i].cluster_id};
    struct member_list_response answer = {.header = &header, .members = {.items = &member, .n = 1}};
    ck_assert(on_replaced(&repair, &answer) == answers[_i].is_adopted);
    ck_assert_int_eq(adopted, answers[_i].is_adopted ? NEW_ID : 0);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("repair");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, keeps_the_latest_damaged_data_even_if_a_later_repair_has_none);
    tcase_add_test(t, a_repair_that_is_repeated_after_a_crash_keeps_the_damaged_data);
    tcase_add_loop_test(t, adopts_only_a_new_identity_that_has_never_started, 0,
                        ARRAY_LEN(answers));
    suite_add_tcase(s, t);
    return suite_run(s);
}
