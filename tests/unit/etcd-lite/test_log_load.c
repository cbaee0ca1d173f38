/* Which files a start takes for the log, after a crash or an earlier release's failed call. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"
#include "etcd-lite/base/data_dir.h"
#include "etcd-lite/raft/log_load.h"
#include "etcd-lite/wire/entry.h"
#include "tests/unit/suite.h"

#define DAMAGED "damaged"
#define CLOSED(from, to, ...)                                                                      \
    {                                                                                              \
        .name = #from "-" #to, .first = (from), .last = (to), __VA_ARGS__                          \
    }
#define OPEN(number, from, to, ...)                                                                \
    {                                                                                              \
        .name = "open-" #number, .first = (from), .last = (to), __VA_ARGS__                        \
    }
#define SPARE OPEN(4, 0, 0)

/* An entry's proposal has the entry's true index as its number. */
struct file {
    const char *name;
    unsigned first, last, term, member;
};

static const struct load_case {
    const char *what;
    const char *log; /* "FIRST-LAST" as loaded; "empty"; or DAMAGED */
    struct file files[5];
    unsigned snapshot; /* its index; its term is 1 */
    bool own_snapshot;
    int64_t committed;
} cases[] = {
    {"an open segment with its position", "1-25",
     .files = {CLOSED(1, 20), OPEN(1000000000000021, 21, 25)}},
    {"the segment before it is missing", DAMAGED,
     .files = {CLOSED(1, 10), OPEN(1000000000000021, 21, 25)}},
    {"a log that ends before the commit mark", DAMAGED, {CLOSED(1, 20)}, .committed = 21},
    {"a segment with fewer entries than its name", DAMAGED,
     .files = {{"1-20", .first = 1, .last = 19}}},
    {"a removal that a power cut has undone",
     "21-30",
     {CLOSED(1, 10), CLOSED(21, 30)},
     .snapshot = 25},
    {"an interrupted truncation", "1-14",
     .files = {CLOSED(1, 9), CLOSED(10, 14), CLOSED(10, 20), CLOSED(21, 30)}},
    {"the same, but more was committed",
     DAMAGED,
     {CLOSED(1, 9), CLOSED(10, 14), CLOSED(10, 20)},
     .committed = 15},
    {"the log before an installed snapshot", "empty", {CLOSED(1, 9)}, .snapshot = 50},
    {"a log that contradicts an installed snapshot",
     "empty",
     {CLOSED(1, 60, .term = 2)},
     .snapshot = 50},

    {"an earlier release's open segment", "1-25", .files = {CLOSED(1, 20), OPEN(3, 21, 25), SPARE}},
    {"two of them", "1-30", .files = {CLOSED(1, 20), OPEN(3, 21, 25), OPEN(4, 26, 30)}},
    {"one with another member's proposals", "1-25",
     .files = {CLOSED(1, 20), OPEN(3, 21, 25, .member = 2), SPARE}},
    {"one behind an installed snapshot", "51-55", {OPEN(3, 51, 55), SPARE}, .snapshot = 50},
    {"a leftover that the snapshot covers",
     "41-60",
     {CLOSED(41, 60), OPEN(1, 2, 20)},
     .snapshot = 55},
    {"a leftover beside the segment in use",
     "41-65",
     {CLOSED(41, 60), OPEN(1, 2, 20), OPEN(4, 61, 65)},
     .snapshot = 55},
    {"a leftover of an earlier term",
     "41-70",
     {CLOSED(41, 60), CLOSED(61, 70, .term = 2), OPEN(1, 2, 20, .member = 2)},
     .snapshot = 55},
    {"a leftover that only the numbers show",
     "41-65",
     {CLOSED(41, 60), OPEN(1, 2, 20, .member = 2), OPEN(4, 61, 65)},
     .snapshot = 55},
    {"a leftover between closed segments", "1-30",
     .files = {CLOSED(1, 10), CLOSED(21, 30), OPEN(2, 11, 20)}},
    {"two leftovers that hold the snapshot's end",
     "11-40",
     {CLOSED(31, 40), OPEN(2, 11, 20), OPEN(3, 21, 30)},
     .snapshot = 15},
    {"a leftover that does not fill the hole", DAMAGED,
     .files = {CLOSED(1, 10), CLOSED(21, 30), OPEN(2, 11, 15)}},
    {"a leftover without any closed segment",
     DAMAGED,
     {OPEN(1, 2, 22), OPEN(2, 23, 25)},
     .snapshot = 20,
     .own_snapshot = true},
    {"a possible leftover", DAMAGED, {CLOSED(41, 60), OPEN(1, 2, 20, .member = 2)}, .snapshot = 55},
    {"a failed truncation", DAMAGED, .files = {CLOSED(1, 9), CLOSED(9, 15, .term = 2)}},
    {"a failed truncation of a whole segment", DAMAGED,
     .files = {CLOSED(1, 8), CLOSED(9, 9), CLOSED(9, 15, .term = 2)}},
};

static char dir[] = "/tmp/log-load.XXXXXX";

static void create_directory(void)
{
    ck_assert(mkdtemp(strcpy(dir, "/tmp/log-load.XXXXXX")));
}

static void remove_directory(void)
{
    ck_assert(data_dir_remove(dir, NULL));
}

static void write_segment(const struct file *f)
{
    static uint8_t content[16384];
    size_t used = FORMAT_BYTES;
    memset(content, 0, sizeof(content));
    content[0] = f->first ? SEGMENT_FORMAT : 0;
    for (unsigned index = f->first; index && index <= f->last; index++) {
        cleanup_buf struct buf bytes = {0};
        entry_begin(&bytes, (struct entry_origin){f->member, 1});
        entry_add(&bytes, index, "", 0);
        entry_finish(&bytes);
        struct raft_entry entry = {
            .term = f->term ? f->term : 1, .type = RAFT_COMMAND, .buf = {bytes.data, bytes.len}};
        used += segment_encode_batch(content + used, &entry, 1);
    }
    struct buf file = {.data = (char *)content, .len = *f->name == 'o' ? sizeof(content) : used};
    ck_assert(log_write_file(dir, f->name, &file, NULL));
}

static void write_snapshot(unsigned index)
{
    struct raft_snapshot snapshot = {
        .index = index, .term = 1, .bufs = &(struct raft_buffer){"the data", 8}, .n_bufs = 1};
    ck_assert_int_eq(raft_configuration_add(&snapshot.configuration, 1, "here", RAFT_VOTER), 0);
    struct stored_snapshot stored = stored_snapshot_encode(&snapshot);
    ck_assert(stored_snapshot_write(dir, &stored, NULL));
    stored_snapshot_clear(&stored);
    raft_configuration_close(&snapshot.configuration);
}

static bool is_own(void *load_case, const struct buf *snapshot)
{
    (void)snapshot;
    return ((const struct load_case *)load_case)->own_snapshot;
}

static void assert_log(const struct load_case *c, const struct libraft_stored *log)
{
    cleanup_free char *range =
        log->n ? mem_printf("%llu-%llu", log->first, log->first + log->n - 1) : mem_strdup("empty");
    ck_assert_msg(strcmp(range, c->log) == 0, "%s: %s", c->what, range);
    for (size_t i = 0; i < log->n; i++) {
        struct entry_reader reader;
        uint64_t index = 0;
        ck_assert(entry_open(&reader, log->entries[i].buf.base, log->entries[i].buf.len));
        ck_assert(entry_next_seq(&reader, &index));
        ck_assert_msg(index == log->first + i, "%s: an entry is at the wrong index", c->what);
    }
}

/* The member may crash after each step that tidies the directory. */
START_TEST(every_start_finds_the_same_log)
{
    const struct load_case *c = &cases[_i];
    for (const struct file *f = c->files; f->name; f++)
        write_segment(f);
    if (c->snapshot)
        write_snapshot(c->snapshot);
    for (bool more = true; more;) {
        struct consensus_files files = {
            .committed = c->committed, .is_own_snapshot = is_own, .data = (void *)c};
        struct loaded_log log;
        cleanup_error struct error *e = NULL;
        enum consensus_result result = log_load(dir, &files, &log, &e);
        bool damaged = strcmp(c->log, DAMAGED) == 0;
        ck_assert_msg(result == (damaged ? CONSENSUS_DAMAGED : CONSENSUS_OK), "%s: %s", c->what,
                      e ? error_message(e) : "it is loaded");
        if (!damaged)
            assert_log(c, &log.stored);
        more = log.n_steps > 0;
        ck_assert(!more || log_take_step(dir, log.steps, NULL));
        loaded_log_clear(&log);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("log_load");
    TCase *t = tcase_create("directories");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, create_directory, remove_directory);
    tcase_add_loop_test(t, every_start_finds_the_same_log, 0, ARRAY_LEN(cases));
    suite_add_tcase(s, t);
    return suite_run(s);
}
