/* Taints, tolerations, zones and pod CIDRs. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "controller-manager/framework/cidr_set.h"
#include "controller-manager/nodes/node_taints.h"
#include "controller-manager/framework/objects.h"
#include "tests/unit/suite.h"

#define NOW "2026-01-01T00:00:00Z"

static cJSON *parse(const char *text)
{
    cJSON *o = json_parse(text, strlen(text), NULL);
    ck_assert_msg(o != NULL, "%s", text);
    return o;
}

static cJSON *node(const char *ready, const char *spec)
{
    cleanup_free char *text = mem_printf("{\"metadata\":{\"name\":\"n\"},\"spec\":%s,\"status\":{"
                                         "\"conditions\":[{\"type\":\"Ready\",\"status\":\"%s\"},"
                                         "{\"type\":\"MemoryPressure\",\"status\":\"False\"}]}}",
                                         spec, ready);
    return parse(text);
}

static bool has_taint(const cJSON *taints, const char *key, const char *effect)
{
    const cJSON *t;
    cJSON_ArrayForEach(t, taints) if (!strcmp(json_str_or(t, "key", ""), key) &&
                                      !strcmp(json_str_or(t, "effect", ""), effect)) return true;
    return false;
}

START_TEST(no_schedule_taints_follow_conditions)
{
    cleanup_json cJSON *good =
        node("True", "{\"taints\":[{\"key\":\"mine\",\"effect\":\"NoSchedule\"}]}");
    ck_assert_ptr_null(taints_for_conditions(good, json_path(good, "spec.taints"), NOW));
    cleanup_json cJSON *bad = node(
        "False", "{\"unschedulable\":true,\"taints\":[{\"key\":\"mine\",\"effect\":\"NoSchedule\"},"
                 "{\"key\":\"node.kubernetes.io/unreachable\",\"effect\":\"NoSchedule\"},"
                 "{\"key\":\"node.kubernetes.io/unreachable\",\"effect\":\"NoExecute\"}]}");
    cleanup_json cJSON *t = taints_for_conditions(bad, json_path(bad, "spec.taints"), NOW);
    ck_assert(has_taint(t, "mine", "NoSchedule"));
    ck_assert(has_taint(t, "node.kubernetes.io/not-ready", "NoSchedule"));
    ck_assert(has_taint(t, "node.kubernetes.io/unschedulable", "NoSchedule"));
    ck_assert(!has_taint(t, "node.kubernetes.io/unreachable", "NoSchedule"));
    ck_assert(has_taint(t, "node.kubernetes.io/unreachable",
                        "NoExecute")); /* another effect is not ours here */
    ck_assert_int_eq(cJSON_GetArraySize(t), 4);
    ck_assert_ptr_null(taints_for_conditions(bad, t, NOW));
}
END_TEST

START_TEST(eviction_taints_are_one_or_the_other)
{
    cleanup_json cJSON *a = taints_for_eviction(NULL, TAINT_NOT_READY, NOW);
    ck_assert(has_taint(a, TAINT_NOT_READY, "NoExecute"));
    ck_assert_str_eq(json_str(a->child, "timeAdded"), NOW);
    cleanup_json cJSON *b = taints_for_eviction(a, TAINT_UNREACHABLE, NOW);
    ck_assert(has_taint(b, TAINT_UNREACHABLE, "NoExecute"));
    ck_assert(!has_taint(b, TAINT_NOT_READY, "NoExecute"));
    ck_assert_ptr_null(taints_for_eviction(b, TAINT_UNREACHABLE, NOW));
    cleanup_json cJSON *c = taints_for_eviction(b, NULL, NOW);
    ck_assert_int_eq(cJSON_GetArraySize(c), 0);
    ck_assert_ptr_null(taints_for_eviction(NULL, NULL, NOW));
}
END_TEST

#define ADDED 1767225600 /* NOW */
#define SEEN  (ADDED + 100)

static enum eviction judge(const char *tolerations, const char *taints, int64_t *at)
{
    cleanup_free char *text = mem_printf("{\"spec\":{\"tolerations\":%s}}", tolerations);
    cleanup_json cJSON *p = parse(text), *t = parse(taints);
    return taints_evict(p, json_path(p, "spec.tolerations"), t, SEEN, at);
}

#define TAINT(key, more) "{\"key\":\"" key "\",\"effect\":\"NoExecute\"" more "}"
#define DATED            ",\"timeAdded\":\"" NOW "\""
#define TAINTS           "[" TAINT("a", DATED) ",{\"key\":\"b\",\"effect\":\"NoSchedule\"}]"

START_TEST(tolerations_decide)
{
    int64_t at = 0;
    ck_assert_int_eq(judge("[]", "[]", &at), EVICT_NEVER);
    ck_assert_int_eq(judge("[]", TAINTS, &at), EVICT_NOW);
    ck_assert_int_eq(judge("[{\"operator\":\"Exists\"}]", TAINTS, &at), EVICT_NEVER);
    ck_assert_int_eq(judge("[{\"key\":\"a\",\"operator\":\"Exists\",\"effect\":\"NoSchedule\"}]",
                           TAINTS, &at),
                     EVICT_NOW);
    ck_assert_int_eq(judge("[{\"key\":\"a\",\"operator\":\"Exists\",\"tolerationSeconds\":300}]",
                           TAINTS, &at),
                     EVICT_LATER);
    ck_assert_int_eq(at, ADDED + 300);
    ck_assert_int_eq(judge("[{\"key\":\"a\",\"operator\":\"Exists\",\"tolerationSeconds\":0}]",
                           TAINTS, &at),
                     EVICT_LATER);
    ck_assert_int_eq(at, 0);
    ck_assert_int_eq(judge("[{\"key\":\"a\",\"value\":\"x\"}]", TAINTS, &at), EVICT_NOW);
    ck_assert_int_eq(judge("[{\"key\":\"a\"}]", TAINTS, &at), EVICT_NEVER);
    /* Without a date the time runs from when it was seen; a taint of somebody else's that is
     * tolerated for ever changes nothing. */
    ck_assert_int_eq(judge("[{\"key\":\"a\",\"tolerationSeconds\":5}]", "[" TAINT("a", "") "]", &at),
                     EVICT_LATER);
    ck_assert_int_eq(at, SEEN + 5);
    static const char both[] = "[" TAINT("a", DATED) "," TAINT("mine", "") "]";
    ck_assert_int_eq(judge("[{\"key\":\"a\",\"tolerationSeconds\":300},{\"key\":\"mine\"}]", both, &at),
                     EVICT_LATER);
    ck_assert_int_eq(at, ADDED + 300);
    ck_assert_int_eq(judge("[{\"key\":\"a\",\"tolerationSeconds\":300},{\"key\":\"mine\","
                           "\"tolerationSeconds\":10}]", both, &at),
                     EVICT_LATER);
    ck_assert_int_eq(at, SEEN + 10);
}
END_TEST

START_TEST(zones)
{
    ck_assert_int_eq(zone_state_of(1, 1, 0.55), ZONE_NORMAL);
    ck_assert_int_eq(zone_state_of(0, 1, 0.55), ZONE_FULL_DISRUPTION);
    ck_assert_int_eq(zone_state_of(0, 0, 0.55), ZONE_NORMAL);
    ck_assert_int_eq(zone_state_of(2, 3, 0.55), ZONE_PARTIAL_DISRUPTION);
    ck_assert_int_eq(zone_state_of(3, 3, 0.55), ZONE_NORMAL);
    ck_assert_int_eq(zone_state_of(3, 3, 0.5), ZONE_PARTIAL_DISRUPTION);
}
END_TEST

START_TEST(cidrs_are_given_once)
{
    struct cidr_set s;
    char a[CIDR_TEXT_MAX], b[CIDR_TEXT_MAX];
    ck_assert(cidr_set_init(&s, "10.244.0.0/16", 24, NULL));
    ck_assert_uint_eq(s.count, 256);
    ck_assert(cidr_set_allocate(&s, a));
    ck_assert_str_eq(a, "10.244.0.0/24");
    ck_assert(cidr_set_occupy(&s, "10.244.1.0/24"));
    ck_assert(cidr_set_allocate(&s, b));
    ck_assert_str_eq(b, "10.244.2.0/24");
    ck_assert(cidr_set_release(&s, a));
    ck_assert(cidr_set_allocate(&s, b));
    ck_assert_str_eq(b, "10.244.3.0/24"); /* not at once the one just given back */
    ck_assert(!cidr_set_occupy(&s, "10.96.0.0/16"));
    ck_assert(!cidr_set_occupy(&s, "nonsense"));
    ck_assert(cidr_set_occupy(&s, "10.0.0.0/8"));
    ck_assert(!cidr_set_allocate(&s, b));
    cidr_set_free(&s);
    cleanup_error struct error *e = NULL;
    ck_assert(!cidr_set_init(&s, "10.244.0.0/24", 16, &e));
    cleanup_error struct error *e2 = NULL;
    ck_assert(!cidr_set_init(&s, "300.1.0.0/16", 24, &e2));
    ck_assert(cidr_set_init(&s, "10.0.0.0/24", 26, NULL));
    for (int i = 0; i < 4; i++)
        ck_assert(cidr_set_allocate(&s, a));
    ck_assert_str_eq(a, "10.0.0.192/26");
    ck_assert(!cidr_set_allocate(&s, a));
    cidr_set_free(&s);
}
END_TEST

START_TEST(cidrs_of_ipv6)
{
    struct cidr_set s;
    char a[CIDR_TEXT_MAX];
    ck_assert(cidr_set_init(&s, "fd00:10:244::/56", 64, NULL));
    ck_assert_uint_eq(s.count, 256);
    ck_assert(cidr_set_allocate(&s, a));
    ck_assert_str_eq(a, "fd00:10:244::/64");
    ck_assert(cidr_set_is_free(&s, "fd00:10:244:1::/64"));
    ck_assert(!cidr_set_is_free(&s, "fd00:10:244::/64"));
    ck_assert(!cidr_set_is_free(&s, "10.244.0.0/24"));
    ck_assert(!cidr_set_is_free(&s, "fd00:11::/64"));
    ck_assert(cidr_set_occupy(&s, "fd00:10:244:1::/64"));
    ck_assert(!cidr_set_occupy(&s, "10.244.0.0/24"));
    ck_assert(cidr_set_allocate(&s, a));
    ck_assert_str_eq(a, "fd00:10:244:2::/64");
    ck_assert(cidr_set_occupy(&s, "::/0"));
    ck_assert(!cidr_set_allocate(&s, a));
    cidr_set_free(&s);
    cleanup_error struct error *e = NULL;
    ck_assert(!cidr_set_init(&s, "fd00::/32", 64, &e)); /* too many blocks */
    ck_assert(cidr_set_init(&s, "fd00::1:0/112", 128, NULL));
    ck_assert_uint_eq(s.count, 65536);
    cidr_set_free(&s);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("nodes");
    TCase *t = tcase_create("nodes");
    tcase_add_test(t, no_schedule_taints_follow_conditions);
    tcase_add_test(t, eviction_taints_are_one_or_the_other);
    tcase_add_test(t, tolerations_decide);
    tcase_add_test(t, zones);
    tcase_add_test(t, cidrs_of_ipv6);
    tcase_add_test(t, cidrs_are_given_once);
    suite_add_tcase(s, t);
    return suite_run(s);
}
