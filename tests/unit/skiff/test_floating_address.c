/* Which addresses float, where their holder is elected, and which priority a machine announces. */
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/linux/floating_label.h"
#include "tests/unit/suite.h"
#include "tools/skiff/base/vrrp.h"
#include "tools/skiff/floating/api_health.h"
#include "tools/skiff/machine/floating_address.h"

static const struct {
    const char *pool;
    int count;
    const char *last;
} pools[] = {
    {NULL, 1, "192.0.2.100"},
    {"192.0.2.128/29", 7, "192.0.2.134"},
    {"192.0.2.8/31", 3, "192.0.2.9"},
    {"192.0.2.254/31", 2, "192.0.2.254"},
    {"203.0.113.0/24", 1, "192.0.2.100"},
};

START_TEST(only_usable_addresses_of_the_network_float)
{
    struct lan lan = {.first = lan_number_of("192.0.2.0"), .last = lan_number_of("192.0.2.255")};
    cleanup_json cJSON *list = floating_address_list("192.0.2.100", pools[_i].pool, &lan);
    ck_assert_int_eq(cJSON_GetArraySize(list), pools[_i].count);
    ck_assert_str_eq(cJSON_GetArrayItem(list, pools[_i].count - 1)->valuestring, pools[_i].last);
}
END_TEST

START_TEST(addresses_of_one_network_never_share_an_election)
{
    enum { SIZE_OF_18 = 1 << 14 };
    cleanup_strmap struct strmap seen = {0};
    for (uint32_t i = 0; i < SIZE_OF_18; i++) {
        char address[ADDRESS_TEXT_MAX];
        struct vrrp_channel channel =
            vrrp_channel_of(lan_text_of(lan_number_of("10.7.64.0") + i, address));
        uint32_t group = lan_number_of(channel.group);
        if (channel.router_id < 1 || channel.router_id > 255 ||
            group < lan_number_of("224.0.0.151") || group > lan_number_of("224.0.0.250"))
            ck_abort_msg("%s has %s and %u", address, channel.group, channel.router_id);
        cleanup_free char *key = mem_printf("%s %u", channel.group, channel.router_id);
        strmap_add(&seen, key);
    }
    ck_assert_uint_eq(seen.count, SIZE_OF_18);
}
END_TEST

/* The machine was ready at the time 0, and the grace is 10. */
static const struct {
    bool is_holder;
    enum api_health observed;
    int64_t now_ms;
    enum api_health announced;
} ratings[] = {
    {true, API_HEALTH_UNREADY, 9, API_HEALTH_READY},
    {true, API_HEALTH_SILENT, 9, API_HEALTH_READY},
    {true, API_HEALTH_UNREADY, 10, API_HEALTH_UNREADY},
    {true, API_HEALTH_DOWN, 1, API_HEALTH_DOWN},
    {false, API_HEALTH_UNREADY, 1, API_HEALTH_UNREADY},
};

START_TEST(only_the_holder_rides_out_a_bad_moment)
{
    struct api_health_rating rating = {0};
    api_health_rate(&rating, API_HEALTH_READY, ratings[_i].is_holder, 0, 10);
    api_health_rate(&rating, ratings[_i].observed, ratings[_i].is_holder, ratings[_i].now_ms, 10);
    ck_assert_int_eq(rating.health, ratings[_i].announced);
}
END_TEST

START_TEST(the_label_marks_only_floating_addresses)
{
    char label[FLOATING_LABEL_SIZE];
    ck_assert_str_eq(floating_label_of("eth0", label), "eth0:skiff");
    ck_assert(floating_label_matches(floating_label_of("enx00e04c680001", label)));
    ck_assert(!floating_label_matches("eth0"));
    ck_assert(!floating_label_matches("eth0:1"));
    ck_assert(!floating_label_matches("lo:skiff"));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("floating address");
    TCase *cases = tcase_create("floating address");
    tcase_add_loop_test(cases, only_usable_addresses_of_the_network_float, 0, ARRAY_LEN(pools));
    tcase_add_test(cases, addresses_of_one_network_never_share_an_election);
    tcase_add_loop_test(cases, only_the_holder_rides_out_a_bad_moment, 0, ARRAY_LEN(ratings));
    tcase_add_test(cases, the_label_marks_only_floating_addresses);
    suite_add_tcase(suite, cases);
    return suite_run(suite);
}
