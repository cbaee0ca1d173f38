/* Values leave memory once they are saved, and nobody can tell. */
#include "etcd-lite/snapshot.h"
#include "snapshot_test.h"
#include "etcd-lite/hash.h"
#include "etcd-lite/value_file.h"
#include "tests/unit/suite.h"
#include <signal.h>

static struct state s;
static char dir[] = "/tmp/test_value_move.XXXXXX";
static struct snapshot_list saved;

static void setup(void)
{
    state_init(&s, test_now_ms);
    mvcc_saved(s.kv, 0);
    strcpy(dir + sizeof(dir) - 7, "XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
}

static void teardown(void)
{
    state_clear(&s);
    remove_files(&saved, dir);
}

static void save(int number)
{
    save_changes(&s, snapshot_changes_begin(&s, snapshot_list_revision(&saved)), &saved, dir,
                 number);
}

static struct kv_version *version_of(const char *key)
{
    return mvcc_visible(mvcc_find(s.kv, B(key)), 0);
}

static const char *long_value(int n)
{
    static char text[201];
    snprintf(text, sizeof(text), "%0200d", n);
    return text;
}

static void check_value(const char *key, int n)
{
    ck_assert(bytes_are(kv_value(version_of(key)), long_value(n)));
}

START_TEST(into_the_file)
{
    put(&s, "long", long_value(1), 0);
    put(&s, "short", "1", 0);
    ck_assert_ptr_null(version_of("long")->file);
    uint32_t hash = store_hash_now(&s, 0);
    save(0);
    ck_assert(mvcc_has_garbage(s.kv));
    collect_all(&s);
    ck_assert(!mvcc_has_garbage(s.kv));
    ck_assert_ptr_nonnull(version_of("long")->file);
    ck_assert_ptr_null(version_of("short")->file);
    check_value("long", 1);
    ck_assert(bytes_are(kv_value(version_of("short")), "1"));
    ck_assert_uint_eq(store_hash_now(&s, 0), hash);
    value_files_unmap_unused();
    check_value("long", 1);
    ck_assert(value_is_near(version_of("long")->value, 200));
}
END_TEST

/* Who reads a value keeps it where it is; it moves when they have gone. */
START_TEST(not_under_a_reader)
{
    put(&s, "a", long_value(1), 0);
    struct kv_version *v = kv_ref(version_of("a"));
    const char *place = v->value;
    save(0);
    collect_all(&s);
    ck_assert_ptr_eq(v->value, place);
    ck_assert(!mvcc_has_garbage(s.kv)); /* no spinning until then */
    kv_unref(v);
    put(&s, "b", long_value(2), 0);
    save(1);
    collect_all(&s);
    ck_assert_ptr_nonnull(version_of("a")->file);
    ck_assert_ptr_nonnull(version_of("b")->file);
    check_value("a", 1);
}
END_TEST

START_TEST(not_while_held)
{
    put(&s, "a", long_value(1), 0);
    save(0);
    mvcc_hold(s.kv);
    ck_assert(!mvcc_has_garbage(s.kv) && !mvcc_collect(s.kv, 100));
    ck_assert_ptr_null(version_of("a")->file);
    mvcc_release(s.kv);
    collect_all(&s);
    ck_assert_ptr_nonnull(version_of("a")->file);
}
END_TEST

/* What was written over or deleted before its turn came is just freed (the sanitizers look). */
START_TEST(dead_before_it_moves)
{
    put(&s, "a", long_value(1), 0);
    put(&s, "b", long_value(1), 0);
    save(0);
    put(&s, "a", long_value(2), 0);
    delete_range(&s, "b", "");
    compact(&s, mvcc_revision(s.kv));
    collect_all(&s);
    check_value("a", 2);
    ck_assert_ptr_null(version_of("a")->file);
}
END_TEST

/* A new base takes all values over, so that the files before it can go. */
START_TEST(into_a_new_base)
{
    struct snapshot_file base = {.name = "new.base"};
    struct snapshot_values values = {0};
    atomic_bool stop = false;
    put(&s, "a", long_value(1), 0);
    save(0);
    collect_all(&s);
    put(&s, "b", long_value(2), 0);
    struct value_file *before = version_of("a")->file;
    ck_assert(snapshot_base_write(&s, dir, &base, &stop, &values, NULL));
    save(1);
    collect_all(&s);
    snapshot_values_move(&values, s.kv);
    collect_all(&s);
    ck_assert_ptr_ne(version_of("a")->file, before);
    ck_assert_ptr_eq(version_of("a")->file, version_of("b")->file);
    snapshot_files_sweep(dir, dir, &(struct snapshot_list){0}); /* not even a name is needed */
    value_files_unmap_unused();
    check_value("a", 1);
    check_value("b", 2);
}
END_TEST

/* Bytes that changed on disk are not served. */
START_TEST(damaged)
{
    char path[200];
    put(&s, "a", long_value(1), 0);
    save(0);
    collect_all(&s);
    snprintf(path, sizeof(path), "%s/%s", dir, saved.files[0].name);
    FILE *f = fopen(path, "r+");
    ck_assert_ptr_nonnull(f);
    fseek(f, 100, SEEK_SET);
    fputc('7', f);
    fclose(f);
    snapshot_files_sweep(dir, dir, &(struct snapshot_list){0});
    rmdir(dir);
    kv_value(version_of("a"));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("value_move");
    TCase *t = tcase_create("value_move");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, into_the_file);
    tcase_add_test(t, not_under_a_reader);
    tcase_add_test(t, not_while_held);
    tcase_add_test(t, dead_before_it_moves);
    tcase_add_test(t, into_a_new_base);
    tcase_add_test_raise_signal(t, damaged, SIGABRT);
    suite_add_tcase(suite, t);
    return suite_run(suite);
}
