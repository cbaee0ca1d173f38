/* When a machine is avoided, and which endpoints a Service has then. */
#include <check.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/json/json.h"
#include "common/network/service.h"
#include "kube-proxy/peers/suspicion.h"
#include "tests/unit/suite.h"

/* One result a second, and the state after each. */
static const struct {
    const char *results; /* Answered, Pod reached, Kernel only, Frozen, Silent, Not sent */
    const char *states;  /* unknown, healthy, recovering, silent, frozen */
} histories[] = {
    {"SSFFNPSA", "uuuuuuuh"},
    {"AKKPPNA", "hhhhhhh"},
    {"KS", "hs"},
    {"ASNSAAAAAA", "hsssrrrrrh"},
    {"ASPPPPPP", "hsrrrrrh"},
    {"ASKKKKKKKKAAAAAA", "hsrrrrrrrrrrrrrh"},
    {"AFKPKPKPKAAAAAA", "hffffffffrrrrrh"},
    {"AFSPPPPPP", "hfsrrrrrh"},
    {"ASASAAAAAAAAAAA", "hsrsrrrrrrrrrrh"},
};

START_TEST(states_follow_the_results)
{
    static const char results[] = "APKFSN", states[] = "uhrsf";
    struct suspicion suspicion = {0};
    char seen[32] = "";
    for (size_t i = 0; histories[_i].results[i]; i++) {
        ptrdiff_t result = strchr(results, histories[_i].results[i]) - results;
        suspicion_update(&suspicion, (enum probe_result)result, 1000 * (int64_t)i);
        seen[i] = states[suspicion.state];
    }
    ck_assert_str_eq(seen, histories[_i].states);
}
END_TEST

static int64_t hold_after_failure(struct suspicion *suspicion, enum probe_result answer,
                                  int64_t *now_ms)
{
    suspicion_update(suspicion, PROBE_SILENT, *now_ms);
    int64_t began_ms = *now_ms;
    for (suspicion_update(suspicion, answer, *now_ms); suspicion->state != PEER_HEALTHY;) {
        *now_ms += 1000;
        suspicion_update(suspicion, answer, *now_ms);
    }
    return *now_ms - began_ms;
}

START_TEST(the_hold_grows_to_a_limit_and_is_forgotten)
{
    static const int64_t seconds[] = {5, 10, 20, 40, 80, 120, 120};
    struct suspicion suspicion = {.state = PEER_HEALTHY};
    int64_t now_ms = 0;
    for (size_t i = 0; i < ARRAY_LEN(seconds); i++)
        ck_assert_int_eq(hold_after_failure(&suspicion, PROBE_ANSWERED, &now_ms),
                         1000 * seconds[i]);
    now_ms += SUSPICION_FORGET_MS;
    ck_assert_int_eq(hold_after_failure(&suspicion, PROBE_KERNEL_ONLY, &now_ms), 65000);
}
END_TEST

START_TEST(a_lasting_firewall_ends_the_watch)
{
    struct suspicion suspicion = {0};
    suspicion_update(&suspicion, PROBE_ANSWERED, 1000);
    suspicion_update(&suspicion, PROBE_POD_REACHED, 1000 + SUSPICION_PODS_ONLY_MS);
    suspicion_update(&suspicion, PROBE_SILENT, 2000 + SUSPICION_PODS_ONLY_MS);
    ck_assert_int_eq(suspicion.state, PEER_UNKNOWN);
}
END_TEST

#define ON(number, node, more)                                                                     \
    "{\"addresses\":[\"10.0.0." #number "\"],\"nodeName\":\"" node "\"" more "}"
#define ZONE(name)  ",\"hints\":{\"forZones\":[{\"name\":\"" name "\"}]}"
#define NOT_READY   ",\"conditions\":{\"ready\":false,\"serving\":false}"
#define TERMINATING ",\"conditions\":{\"ready\":false,\"terminating\":true}"

/* The nodes "off" and "back" are avoided, and so is the machine 10.0.0.9. */
static const struct {
    const char *endpoints;
    const char *used, *flows; /* the last digits of the addresses */
} choices[] = {
    {ON(1, "up", "") "," ON(2, "off", "") "," ON(3, "back", ""), "1", "13"},
    {ON(2, "off", "") "," ON(3, "back", ""), "3", "3"},
    {ON(1, "off", "") "," ON(2, "off", ""), "12", "12"},
    {ON(1, "up", NOT_READY) "," ON(2, "off", ""), "2", "2"},
    {ON(1, "up", TERMINATING) "," ON(2, "off", TERMINATING), "1", "12"},
    {ON(1, "up", ZONE("far")) "," ON(2, "off", ZONE("near")), "1", "1"},
    {ON(1, "up", ZONE("far")) "," ON(2, "off", ZONE("near")) "," ON(4, "up", ZONE("near")), "4",
     "14"},
    {"{\"addresses\":[\"10.0.0.8\"]},{\"addresses\":[\"10.0.0.9\"]}", "8", "8"},
};

static void check_group(const struct proxy_group *group, const char *expected)
{
    char digits[8] = "";
    for (size_t i = 0; i < group->count; i++)
        digits[i] = (char)('0' + group->endpoints[i].ip.bytes[3]);
    ck_assert_str_eq(digits, expected);
}

START_TEST(the_least_suspect_endpoints_are_used)
{
    static const char service_text[] =
        "{\"metadata\":{\"name\":\"a\",\"namespace\":\"b\"},\"spec\":{\"clusterIP\":\"10.96.0.7\","
        "\"ports\":[{\"port\":53,\"protocol\":\"UDP\"}]}}";
    cleanup_free char *slice_text =
        mem_printf("{\"ports\":[{\"port\":53,\"protocol\":\"UDP\"}],\"endpoints\":[%s]}",
                   choices[_i].endpoints);
    cleanup_json cJSON *service = json_parse(service_text, strlen(service_text), NULL);
    cleanup_json cJSON *slice = json_parse(slice_text, strlen(slice_text), NULL);
    struct proxy_avoided avoided[] = {
        {proxy_machine_of_node("off"), SUSPICION_DOWN},
        {proxy_machine_of_node("back"), SUSPICION_RECOVERING},
        {proxy_machine_of_address(&(struct address){AF_INET, {10, 0, 0, 9}}), SUSPICION_DOWN}};
    array_sort(avoided, ARRAY_LEN(avoided), sizeof *avoided, proxy_avoided_compare);
    const struct proxy_node here = {
        .name = "here", .zone = "near", .avoided = {avoided, ARRAY_LEN(avoided)}};
    struct proxy_service *built =
        proxy_service_build(service, (const cJSON *[]){slice}, 1, &here, AF_INET);
    check_group(&built->groups[built->frontends[0].group], choices[_i].used);
    check_group(&built->groups[built->frontends[0].serving_group], choices[_i].flows);
    proxy_service_free(built);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("kube-proxy avoids machines");
    TCase *t = tcase_create("avoidance");
    tcase_add_loop_test(t, states_follow_the_results, 0, ARRAY_LEN(histories));
    tcase_add_test(t, the_hold_grows_to_a_limit_and_is_forgotten);
    tcase_add_test(t, a_lasting_firewall_ends_the_watch);
    tcase_add_loop_test(t, the_least_suspect_endpoints_are_used, 0, ARRAY_LEN(choices));
    suite_add_tcase(s, t);
    return suite_run(s);
}
