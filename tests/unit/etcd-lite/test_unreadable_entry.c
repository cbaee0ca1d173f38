/* A member stops at a log entry that it cannot read. Only damage may start a repair, which sets the
 * member's data aside. */
#include <sys/mman.h>
#include <unistd.h>
#include "kv_test.h"
#include "tests/unit/suite.h"
#define damage_restart note_repair
#include "etcd-lite/server/raft_node.c"

enum { VERSION_OFFSET = 2, MEMBER_OFFSET = 8 };
static bool repairs;

void note_repair(const char *reason)
{
    (void)reason;
    repairs = true;
}

/* Applies an entry in which one byte was incremented. The caller frees what the member logged. */
static char *apply_changed_entry(size_t offset)
{
    struct server server = {.o.auto_repair = true, .ready = true};
    cleanup_buf struct buf entry = {0}, log = {0};
    entry_begin(&entry, (struct entry_origin){1, 1});
    entry_finish(&entry);
    entry.data[offset]++;
    repairs = false;

    cleanup_close int file = memfd_create("log", MFD_CLOEXEC), original = dup(STDERR_FILENO);
    ck_assert_int_ge(dup2(file, STDERR_FILENO), 0);
    bool applied = on_apply(&server, entry.data, entry.len);
    ck_assert_int_ge(dup2(original, STDERR_FILENO), 0);
    ck_assert(!applied && server.failed && !server.ready);
    cleanup_free char *path = mem_printf("/proc/self/fd/%d", file);
    ck_assert(buf_read_file(&log, path, NULL));
    return buf_take(&log);
}

START_TEST(a_damaged_entry_starts_a_repair)
{
    cleanup_free char *log = apply_changed_entry(MEMBER_OFFSET);
    ck_assert(repairs);
    ck_assert_msg(strstr(log, "its data is damaged"), "%s", log);
}
END_TEST

START_TEST(an_entry_of_a_newer_release_is_not_damage)
{
    cleanup_free char *log = apply_changed_entry(VERSION_OFFSET);
    ck_assert(!repairs);
    ck_assert_msg(strstr(log, "of a newer version") && strstr(log, "nothing is damaged"), "%s",
                  log);
}
END_TEST

/* Its checksum is right, so every member has the same entry and a repair would not help. */
START_TEST(a_malformed_command_stops_the_member_without_a_repair)
{
    struct server server = {.o.auto_repair = true, .ready = true};
    server.raft = consensus_new(&(struct consensus_options){.id = 1});
    state_init(&server.state, test_now_ms);
    cleanup_buf struct buf entry = {0};
    entry_begin(&entry, (struct entry_origin){1, 1});
    /* A field that is longer than the command, and one of a newer release; first or last. */
    entry_add(&entry, 1, _i % 2 ? "\x0a\x7f" : "\x7a\x00", 2);
    if (_i >= 2)
        entry_add(&entry, 2, "\x3a\x00", 2);
    entry_finish(&entry);
    repairs = false;
    ck_assert(!on_apply(&server, entry.data, entry.len));
    ck_assert(server.failed && !server.ready && !repairs);
    state_clear(&server.state);
    consensus_free(server.raft);
}
END_TEST

START_TEST(no_repair_starts_if_it_is_turned_off_or_the_member_is_ending)
{
    struct server server = {.o.auto_repair = _i != 0, .stopping = _i == 1, .failed = _i == 2};
    repairs = false;
    server_repair(&server, "A log entry cannot be read", "it is damaged");
    ck_assert(server.failed && !repairs);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("unreadable entry");
    TCase *t = tcase_create("all");
    tcase_add_test(t, a_damaged_entry_starts_a_repair);
    tcase_add_test(t, an_entry_of_a_newer_release_is_not_damage);
    tcase_add_loop_test(t, a_malformed_command_stops_the_member_without_a_repair, 0, 4);
    tcase_add_loop_test(t, no_repair_starts_if_it_is_turned_off_or_the_member_is_ending, 0, 3);
    suite_add_tcase(s, t);
    return suite_run(s);
}
