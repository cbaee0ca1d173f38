/* The outgoing connections in the kernel's tables of sockets, on a little-endian machine. */
#include <string.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "kubelet/server/socket_table.h"
#include "tests/unit/suite.h"

#define ROW(local, remote, state) " 0: " local " " remote " " state " 0:0 00:0 00000000 0 0 1\n"
#define MAPPED                    "0000000000000000FFFF0000"

static const cJSON *read_connected(cJSON *sockets, bool udp, const char *table)
{
    cleanup_fclose FILE *file = fmemopen((void *)table, strlen(table), "r");
    json_ensure_array(sockets, "listening");
    json_ensure_array(sockets, "connecting");
    const cJSON *connected = json_ensure_array(sockets, "connected");
    ck_assert(socket_table_read(file, udp, sockets));
    return connected;
}

static const struct {
    const char *row;
    int listed;
    bool udp;
} cases[] = {
    {ROW("0100000A:9000", "0200000A:1538", "01"), 1, false}, /* ESTABLISHED */
    {ROW("0100000A:9000", "0200000A:1538", "06"), 1, false}, /* TIME_WAIT */
    {ROW("0100000A:9000", "0200000A:1538", "08"), 1, false}, /* CLOSE_WAIT */
    {ROW("0100000A:9000", "0200000A:1538", "02"), 0, false}, /* SYN_SENT */
    {ROW("0100000A:0050", "0200000A:9000", "01"), 0, false}, /* incoming */
    {ROW("0100000A:0050", "0200000A:9000", "06"), 0, false},
    {ROW("0100000A:9000", "0200000A:0035", "01"), 0, true},
};

START_TEST(only_outgoing_tcp_is_listed)
{
    cleanup_json cJSON *sockets = cJSON_CreateObject();
    cleanup_free char *table =
        mem_printf(ROW("00000000:0050", "00000000:0000", "0A") "%s", cases[_i].row);
    ck_assert_int_eq(cJSON_GetArraySize(read_connected(sockets, cases[_i].udp, table)),
                     cases[_i].listed);
}
END_TEST

START_TEST(a_peer_in_both_tables_is_listed_once)
{
    cleanup_json cJSON *sockets = cJSON_CreateObject();
    read_connected(sockets, false, ROW(MAPPED "0100000A:9000", MAPPED "0200000A:1538", "01"));
    cleanup_free char *text =
        json_text(read_connected(sockets, false, ROW("0100000A:9001", "0200000A:1538", "06")));
    ck_assert_str_eq(text, "[{\"protocol\":\"TCP\",\"address\":\"10.0.0.2\",\"port\":5432}]");
}
END_TEST

START_TEST(the_list_is_bounded)
{
    cleanup_json cJSON *sockets = cJSON_CreateObject();
    cleanup_buf struct buf table = {0};
    for (unsigned port = 1; port <= 2000; port++)
        buf_printf(&table, ROW("0100000A:9000", "0200000A:%04X", "01"), port);
    ck_assert_int_eq(cJSON_GetArraySize(read_connected(sockets, false, buf_str(&table))), 1024);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("socket_table");
    TCase *t = tcase_create("connected");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, only_outgoing_tcp_is_listed, 0, ARRAY_LEN(cases));
    tcase_add_test(t, a_peer_in_both_tables_is_listed_once);
    tcase_add_test(t, the_list_is_bounded);
    suite_add_tcase(s, t);
    return suite_run(s);
}
