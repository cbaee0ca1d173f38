/* Reading backups whose records are damaged, or are as only etcd writes them. */
#include "etcd-lite/disk/bolt.h"
#include "kv_test.h"
#include "tests/unit/suite.h"
#include "tests/unit/tables.h"

#include "etcd-lite/member/restore.c"

static struct state state;
static struct bolt *backup;
static int file;

static void setup(void)
{
    state_init(&state, test_now_ms);
    file = memfd_create("backup", MFD_CLOEXEC);
    ck_assert_int_ge(file, 0);
    backup = bolt_new(file);
}

static void teardown(void)
{
    bolt_free(backup);
    close(file);
    state_clear(&state);
}

/* Adds a revision of a key; a `length` of REVISION + 1 makes it a deletion. */
static void add_key(char revision, size_t length, const char *key, int64_t version)
{
    const char name[REVISION + 1] = {[7] = revision, [8] = '_', [REVISION] = 't'};
    struct key_value kv = {
        .key = B(key), .create_revision = 2, .version = version, .value = B(key)};
    cleanup_buf struct buf value = {0};
    if (*key)
        msg_encode(&key_value_type, &kv, &value);
    bolt_put(backup, name, length, buf_str(&value), value.len);
}

static void add_compaction(const char *name, char revision)
{
    const char value[REVISION] = {[7] = revision, [8] = '_'};
    bolt_put(backup, name, strlen(name), value, sizeof(value));
}

static void begin_keys(void)
{
    bolt_bucket(backup, "auth");
    bolt_bucket(backup, "key");
}

static void begin_meta(void)
{
    bolt_bucket(backup, "lease");
    bolt_bucket(backup, "meta");
}

static void assert_restore(const char *refusal)
{
    uint64_t size;
    ck_assert(bolt_finish(backup, &size));
    cleanup_free char *path = mem_printf("/proc/self/fd/%d", file);
    cleanup_buf struct buf data = {0};
    ck_assert(buf_read_file(&data, path, NULL));
    struct error *err = NULL;
    bool ok = restore_read((const uint8_t *)data.data, data.len, &state, &err);
    assert_outcome(0, ok, err, refusal);
}

static const struct {
    char revision;
    size_t length;
    const char *key;
    int64_t version;
    const char *refusal;
} damaged_keys[] = {
    {3, REVISION - 1, "a", 1, "a key cannot be read"},
    {3, REVISION + 1, "", 0, "a key cannot be read"},
    {0, REVISION, "", 0, "a key cannot be read"},
    {0, REVISION, "a", 1, "a revision is none"},
    {3, REVISION, "a", 0, "a revision is none"},
};

START_TEST(a_damaged_key_fails_the_restore)
{
    begin_keys();
    add_key(damaged_keys[_i].revision, damaged_keys[_i].length, damaged_keys[_i].key,
            damaged_keys[_i].version);
    add_key(4, REVISION, "intact", 1);
    begin_meta();
    assert_restore(damaged_keys[_i].refusal);
    ck_assert_uint_eq(mvcc_key_count(state.kv), 0);
}
END_TEST

static const struct {
    size_t name_length;
    const char *value, *refusal;
} leases[] = {
    {8, "\x08\x07\x10\x3c", NULL}, /* ID 7, TTL 60 */
    {7, "\x08\x07\x10\x3c", "a lease cannot be read"},
    {8, "\x08\x07\x10", "a lease cannot be read"},
    {8, "\x10\x3c", "a lease cannot be read"},
};

START_TEST(a_lease_is_restored_unless_it_is_damaged)
{
    const char name[8] = {[7] = 7};
    begin_keys();
    bolt_bucket(backup, "lease");
    bolt_put(backup, name, leases[_i].name_length, leases[_i].value, strlen(leases[_i].value));
    bolt_bucket(backup, "meta");
    assert_restore(leases[_i].refusal);
    const struct lease *lease = lessor_find(state.leases, 7);
    ck_assert(leases[_i].refusal ? !lease : lease && lease->ttl == 60);
}
END_TEST

START_TEST(an_unfinished_compaction_loses_no_key_and_revives_none)
{
    begin_keys();
    add_key(2, REVISION, "deleted", 1);
    add_key(3, REVISION, "old", 1);
    add_key(4, REVISION, "changed", 1);
    add_key(5, REVISION + 1, "deleted", 0);
    add_key(7, REVISION + 1, "changed", 0);
    begin_meta();
    add_compaction("finishedCompactRev", 2);
    add_compaction("scheduledCompactRev", 6);
    assert_restore(NULL);
    ck_assert_int_eq(mvcc_revision(state.kv), 7);
    ck_assert_int_eq(mvcc_compact_revision(state.kv), 6);
    ck_assert_uint_eq(mvcc_key_count(state.kv), 1);
    ck_assert_str_eq(value_at(&state, "old", 7), "old");
    ck_assert_str_eq(value_at(&state, "changed", 6), "changed");
    ck_assert_str_eq(value_at(&state, "deleted", 6), "");
}
END_TEST

/* The last revision was compacted away, or comes from etcdutl's --bump-revision. */
START_TEST(the_revision_does_not_go_back_to_that_of_the_last_key)
{
    begin_keys();
    add_key(2, REVISION, "a", 1);
    if (_i)
        add_key(9, REVISION, "", 0);
    begin_meta();
    if (!_i)
        add_compaction("finishedCompactRev", 9);
    assert_restore(NULL);
    ck_assert_int_eq(mvcc_revision(state.kv), 9);
    ck_assert_str_eq(value_at(&state, "a", 9), "a");
}
END_TEST

START_TEST(a_bump_that_overflows_is_refused)
{
    struct error *err = NULL;
    bool ok = bump(state.kv, INT64_MAX, &err);
    assert_outcome(0, ok, err, "revisions would grow too large");
    ck_assert_int_eq(mvcc_revision(state.kv), 1);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("restore");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_loop_test(t, a_damaged_key_fails_the_restore, 0, ARRAY_LEN(damaged_keys));
    tcase_add_loop_test(t, a_lease_is_restored_unless_it_is_damaged, 0, ARRAY_LEN(leases));
    tcase_add_test(t, an_unfinished_compaction_loses_no_key_and_revives_none);
    tcase_add_loop_test(t, the_revision_does_not_go_back_to_that_of_the_last_key, 0, 2);
    tcase_add_test(t, a_bump_that_overflows_is_refused);
    suite_add_tcase(s, t);
    return suite_run(s);
}
