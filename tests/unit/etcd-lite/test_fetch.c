/* A member fetches a snapshot's file, with the test as the sender. A failed attempt must leave
 * nothing that the next one would take for the file. */
#include "snapshot_test.h"
#include "tests/unit/suite.h"
#include "etcd-lite/raft/consensus.h"
#define consensus_status(c)     ((void)(c), (struct consensus_status){0})
#define consensus_accept_offer  note_accepted
#define consensus_decline_offer note_declined
#define peers_send              note_request
static void note_accepted(struct consensus *raft, const void *list, size_t len);
static void note_declined(struct consensus *raft);
#include "etcd-lite/server/fetch.c"

enum { SENDER = 2 };
static struct server server;
static struct fetch *fetch;
static char directory[32];
static struct snapshot_list offered;
static struct buf content;
static int requests, accepted, declined;

static void note_accepted(struct consensus *raft, const void *list, size_t len)
{
    (void)raft, (void)list, (void)len;
    accepted++;
}

static void note_declined(struct consensus *raft)
{
    (void)raft;
    declined++;
}

bool note_request(struct peers *peers, uint64_t to, uint8_t type, const void *payload, size_t len)
{
    (void)peers, (void)payload, (void)len;
    requests += to == SENDER && type == FRAME_FILE;
    return true;
}

static void setup(void)
{
    snprintf(directory, sizeof(directory), "/tmp/test_fetch.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    struct state state;
    state_init(&state, test_now_ms);
    mvcc_saved(state.kv, 0);
    put(&state, "key", "value", 0);
    save_changes(&state, snapshot_changes_begin(&state, 0), &offered, directory, 1);
    state_clear(&state);
    cleanup_free char *path = mem_printf("%s/%s", directory, offered.files[0].name);
    ck_assert(buf_read_file(&content, path, NULL));
    ck_assert_int_eq(unlink(path), 0);
    server = (struct server){.leader = SENDER};
    uv_loop_init(&server.loop);
    fetch = fetch_new(&server, directory);
    requests = accepted = declined = 0;
}

static void teardown(void)
{
    fetch_stop(fetch);
    fetch_free(fetch);
    uv_loop_close(&server.loop);
    buf_free(&content);
    remove_files(&offered, directory);
}

static void offer(void)
{
    cleanup_buf struct buf list = {0};
    int before = requests;
    snapshot_list_encode(&offered, &list);
    fetch_offer(fetch, SENDER, list.data, list.len, &(struct snapshot_list){0});
    ck_assert_int_eq(requests, before + 1);
}

/* Without bytes, the answer says that the file is gone. */
static void send_piece(uint64_t offset, size_t len)
{
    cleanup_buf struct buf frame = {0};
    buf_add(&frame, &offset, sizeof(offset));
    buf_addc(&frame, len ? 1 : 0);
    buf_add(&frame, content.data + offset, len);
    fetch_on_frame(fetch, SENDER, 1, FRAME_FILE_ANSWER, (const uint8_t *)frame.data, frame.len);
    uv_run(&server.loop, UV_RUN_DEFAULT);
    fetch_deliver(fetch);
}

static void assert_declined_and_fetched_again(void)
{
    ck_assert(declined == 1 && accepted == 0);
    offer();
    send_piece(0, content.len);
    ck_assert(declined == 1 && accepted == 1);
    ck_assert(snapshot_file_read(directory, &offered.files[0], NULL, NULL, NULL));
}

START_TEST(a_damaged_file_is_not_kept)
{
    offer();
    content.data[content.len / 2] ^= 1;
    send_piece(0, content.len);
    content.data[content.len / 2] ^= 1;
    assert_declined_and_fetched_again();
}
END_TEST

START_TEST(the_sender_loses_the_file_half_way)
{
    offer();
    send_piece(0, content.len / 2);
    send_piece(content.len / 2, 0);
    assert_declined_and_fetched_again();
}
END_TEST

START_TEST(a_silent_sender_is_waited_for_only_while_it_leads)
{
    offer();
    int64_t later = server_now_ms() + GIVE_UP_MS + 1;
    fetch_tick(fetch, later);
    ck_assert_int_eq(declined, 0);
    server.leader = SENDER + 1;
    fetch_tick(fetch, later);
    assert_declined_and_fetched_again();
}
END_TEST

int main(void)
{
    Suite *s = suite_create("fetch");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, a_damaged_file_is_not_kept);
    tcase_add_test(t, the_sender_loses_the_file_half_way);
    tcase_add_test(t, a_silent_sender_is_waited_for_only_while_it_leads);
    suite_add_tcase(s, t);
    return suite_run(s);
}
