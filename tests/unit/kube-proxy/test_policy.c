/* NetworkPolicies: ranges, who is meant, and what a change costs. Nothing here touches the kernel.
 */
#include <check.h>
#include <string.h>
#include <sys/socket.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "kube-proxy/policy/table.h"
#include "tests/unit/suite.h"

static cJSON *parse(const char *text)
{
    cJSON *json = json_parse(text, strlen(text), NULL);
    ck_assert_msg(json != NULL, "%s", text);
    return json;
}

static struct policy *policy(const char *name, const char *spec)
{
    cleanup_free char *text =
        mem_printf("{\"metadata\":{\"namespace\":\"a\",\"name\":\"%s\"},\"spec\":%s}", name, spec);
    cleanup_json cJSON *json = parse(text);
    cleanup_error struct error *err = NULL;
    struct policy *p = policy_parse(json, &err);
    ck_assert_msg(p != NULL, "%s", error_message(err));
    return p;
}

static struct policy_pod *pod(const char *ns, const char *ip, const char *role, bool local,
                              bool terminating)
{
    cleanup_free char *text =
        mem_printf("{\"metadata\":{\"namespace\":\"%s\",\"labels\":{\"role\":\"%s\"}%s},\"spec\":{"
                   "\"nodeName\":\"%s\",\"containers\":"
                   "[{\"ports\":[{\"name\":\"http\",\"containerPort\":8080}]}]},\"status\":{"
                   "\"phase\":\"Running\",\"podIP\":\"%s\","
                   "\"podIPs\":[{\"ip\":\"%s\"},{\"ip\":\"fd00::%s\"}]}}",
                   ns, role, terminating ? ",\"deletionTimestamp\":\"2026-01-01T00:00:00Z\"" : "",
                   local ? "here" : "there", ip, ip, strrchr(ip, '.') + 1);
    cleanup_json cJSON *json = parse(text);
    struct policy_pod *p = policy_pod_new(json, "here");
    ck_assert_ptr_nonnull(p);
    return p;
}

static char *changes(struct policies *p)
{
    struct buf b = {0};
    policies_take_changes(p, &b);
    return buf_take(&b);
}

static char *everything(struct policies *p)
{
    struct buf b = {0};
    policies_take_all(p, &b);
    return buf_take(&b);
}

static void note_closed(void *out, const char *key, const char *reason)
{
    buf_printf(out, "%s: %s\n", key, reason);
}

static char *closed(const struct policies *p)
{
    struct buf b = {0};
    policies_each_closed(p, note_closed, &b);
    return buf_take(&b);
}

static void expect(const char *text, const char *piece)
{
    ck_assert_msg(strstr(text, piece) != NULL, "no \"%s\" in\n%.3000s", piece, text);
}

static void expect_not(const char *text, const char *piece)
{
    ck_assert_msg(strstr(text, piece) == NULL, "\"%s\" in\n%.3000s", piece, text);
}

START_TEST(ranges_are_exact)
{
    struct ranges r = {0};
    struct range cidr;
    int family;
    ck_assert(range_of_cidr("10.0.0.0/8", &family, &cidr));
    ck_assert_int_eq(family, AF_INET);
    struct range whole = cidr;
    struct ranges holes = {0};
    /* Host bits do not count. */
    static const char *const excepts[] = {"10.255.255.255/32", "10.1.2.3/16", "10.1.7.0/24",
                                          "9.0.0.0/8", "12.0.0.0/8"};
    for (size_t i = 0; i < ARRAY_LEN(excepts); i++) {
        ck_assert(range_of_cidr(excepts[i], &family, &cidr));
        ranges_collect(&holes, cidr.first, cidr.last);
    }
    ranges_sort(&holes);
    ranges_collect_except(&r, whole, &holes);
    ranges_sort(&r);
    ranges_clear(&holes);
    cleanup_buf struct buf b = {0};
    ranges_print_addresses(&r, AF_INET, &b);
    ck_assert_str_eq(b.data, "10.0.0.0-10.0.255.255, 10.2.0.0-10.255.255.254");
    ck_assert(range_of_cidr("0.0.0.0/0", &family, &cidr));
    ranges_add(&r, cidr.first, cidr.last);
    ck_assert(ranges_all(&r, AF_INET));
    ranges_clear(&r);
    ck_assert(range_of_cidr("::/0", &family, &cidr));
    ck_assert_int_eq(family, AF_INET6);
    ranges_add(&r, cidr.first, cidr.last);
    ck_assert(ranges_all(&r, AF_INET6));
    r.items[0].first = 1;
    ck_assert(!ranges_all(&r, AF_INET6));
    ranges_clear(&r);
    ranges_add(&r, 80, 90);
    ranges_add(&r, 5, 5);
    ranges_add(&r, 91, 100);
    ranges_add(&r, 85, 95);
    ck_assert_uint_eq(r.count, 2);
    ck_assert(r.items[1].first == 80 && r.items[1].last == 100);
    ranges_clear(&r);
    static const char *const bad[] = {"",           "10.0.0.0", "10.0.0.0/33", "::/129",
                                      "10.0.0.0/x", "/8",       "10.0.0.0/8 "};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        ck_assert_msg(!range_of_cidr(bad[i], &family, &cidr), "%s", bad[i]);
}
END_TEST

START_TEST(a_pod_costs_its_elements)
{
    struct policies *p = policies_new();
    policies_set_policy(
        p, "a/web",
        policy(
            "web",
            "{\"podSelector\":{\"matchLabels\":{\"role\":\"web\"}},\"ingress\":[{\"from\":["
            "{\"podSelector\":{\"matchLabels\":{\"role\":\"friend\"}}},{\"ipBlock\":{\"cidr\":"
            "\"192.168.0.0/24\",\"except\":[\"192.168.0.0/25\"]}}],\"ports\":[{\"port\":\"http\"},"
            "{\"port\":9000,\"endPort\":9010},{\"protocol\":\"UDP\"}]}]}"));
    policies_set_pod(p, "a/friend", pod("a", "10.0.0.2", "friend", false, false));
    cleanup_free char *idle = everything(p);
    expect_not(idle, "ingress/a/web"); /* it selects no pod of this node */
    policies_set_pod(p, "a/web-1", pod("a", "10.0.0.3", "web", true, false));
    cleanup_free char *first = changes(p);
    expect(first, "ingress/a/web/1 tcp dport 9000-9010 jump ingress/a/web/1-1\n");
    expect(first, "ingress/a/web/1 udp dport 0-65535 jump ingress/a/web/1-1\n");
    expect(first, "1 . ip daddr . meta l4proto . th dport @ports4 jump ingress/a/web/1-1\n");
    expect(first, "ingress/a/web/1-1 meta mark & 0 | 1 . ip saddr @peers4 accept");
    expect(first, "ingress/a/web/1-1 ip saddr 192.168.0.128-192.168.0.255 accept");
    expect(first, "peers4 { 1 . 10.0.0.2 }");
    expect(first, "peers6 { 1 . fd00::2 }");
    expect(first, "ports6 { 1 . fd00::3 . tcp . 8080 }");
    expect(first, "ingress-pods4 { 10.0.0.3 : goto ingress-2 }");
    expect(first, "add rule inet network-policy ingress-2 jump ingress/a/web/1\nadd rule inet "
                  "network-policy ingress-2 drop");
    expect_not(first, "egress-pods");
    cleanup_free char *none = changes(p);
    ck_assert_str_eq(none, "");

    policies_set_pod(p, "a/web-2", pod("a", "10.0.0.4", "web", true, false));
    cleanup_free char *second = changes(p);
    expect(second, "ingress-pods4 { 10.0.0.4 : goto ingress-2 }");
    expect_not(second, "chain");
    expect_not(second, "rule");
    policies_set_pod(p, "a/friend", pod("a", "10.0.0.2", "stranger", false, false));
    cleanup_free char *third = changes(p);
    ck_assert_str_eq(third, "delete element inet network-policy peers4 { 1 . 10.0.0.2 }\n"
                            "delete element inet network-policy peers6 { 1 . fd00::2 }\n");
    policies_set_pod(p, "a/web-1", NULL);
    policies_set_pod(p, "a/web-2", NULL);
    cleanup_free char *last = changes(p);
    expect(last, "delete chain inet network-policy ingress/a/web/1\n");
    expect(last, "delete chain inet network-policy ingress-2\n");
    policies_free(p);
}
END_TEST

START_TEST(directions_and_namespaces)
{
    struct policies *p = policies_new();
    policies_set_pod(p, "a/one", pod("a", "10.0.0.2", "x", true, false));
    policies_set_pod(p, "b/two", pod("b", "10.0.0.3", "x", false, false));
    policies_set_policy(
        p, "a/deny",
        policy("deny", "{\"podSelector\":{},\"policyTypes\":[\"Ingress\",\"Egress\"]}"));
    policies_set_policy(
        p, "a/blue",
        policy("blue", "{\"podSelector\":{},\"policyTypes\":[\"Egress\"],\"egress\":[{\"to\":[{"
                       "\"namespaceSelector\":{\"matchLabels\":{\"team\":\"blue\"}}}]}]}"));
    cleanup_free char *first = everything(p);
    expect(first, "jump egress/a/blue/1\nadd rule inet network-policy egress-3 drop\n");
    expect(first, "ingress-pods4 { 10.0.0.2 : goto ingress-2 }");
    expect_not(first, "10.0.0.3");
    policies_set_namespace(p, "b", parse("{\"team\":\"blue\"}"));
    cleanup_free char *second = changes(p);
    expect(second, "add element inet network-policy peers4 { 1 . 10.0.0.3 }");
    policies_set_namespace(p, "b", NULL);
    cleanup_free char *third = changes(p);
    expect(third, "delete element inet network-policy peers4 { 1 . 10.0.0.3 }");
    policies_set_policy(p, "a/deny", NULL);
    cleanup_free char *fourth = changes(p);
    expect(fourth, "delete element inet network-policy ingress-pods4 { 10.0.0.2 }");
    expect_not(fourth, "egress");
    policies_set_policy(p, "a/blue", NULL);
    free(changes(p));
    ck_assert(policies_none(p));
    cleanup_free char *nothing = everything(p);
    ck_assert_str_eq(nothing, "add table " POLICY_TABLE "\ndelete table " POLICY_TABLE "\n");
    policies_free(p);
}
END_TEST

START_TEST(a_new_pod_does_not_inherit_what_its_address_could_reach)
{
    struct policies *p = policies_new();
    policies_set_policy(p, "a/allow",
                        policy("allow", "{\"podSelector\":{},\"ingress\":[{\"from\":[{\"podSelector\":"
                                        "{\"matchLabels\":{\"role\":\"friend\"}}}]}]}"));
    policies_set_pod(p, "a/old", pod("a", "10.0.0.2", "friend", true, false));
    free(everything(p));
    policies_set_pod(p, "a/new", pod("a", "10.0.0.2", "stranger", true, false));
    free(changes(p));
    ck_assert_ptr_null(policies_local_pod(p, "a/new"));
    policies_set_pod(p, "a/old", pod("a", "10.0.0.2", "friend", true, true));
    cleanup_free char *taken = changes(p);
    expect(taken, "delete element inet network-policy peers4 { 1 . 10.0.0.2 }");
    ck_assert_ptr_nonnull(policies_local_pod(p, "a/new"));
    ck_assert_ptr_null(policies_local_pod(p, "a/old"));
    policies_free(p);
}
END_TEST

START_TEST(an_address_given_to_a_new_pod)
{
    struct policies *p = policies_new();
    policies_set_policy(p, "a/deny",
                        policy("deny", "{\"podSelector\":{\"matchLabels\":{\"role\":\"old\"}}}"));
    policies_set_pod(p, "a/old", pod("a", "10.0.0.2", "old", true, false));
    free(everything(p));
    policies_set_pod(p, "a/new", pod("a", "10.0.0.2", "new", true, false));
    cleanup_free char *both = changes(p);
    ck_assert_str_eq(both, "");
    policies_set_pod(p, "a/old", pod("a", "10.0.0.2", "old", true, true));
    policies_set_pod(p, "a/newer", pod("a", "10.0.0.5", "old", true, false));
    cleanup_free char *taken = changes(p);
    expect(taken, "delete element inet network-policy ingress-pods4 { 10.0.0.2 }");
    expect_not(taken, "{ 10.0.0.2 : ");
    policies_free(p);
}
END_TEST

START_TEST(nonsense_is_told)
{
    static const char *const bad[] = {
        "{\"podSelector\":{},\"ingress\":[{\"from\":[{}]}]}",
        "{\"podSelector\":{},\"ingress\":[{\"from\":[{\"ipBlock\":{\"cidr\":\"x\"}}]}]}",
        "{\"podSelector\":{},\"ingress\":[{\"ports\":[{\"port\":80,\"endPort\":79}]}]}",
        "{\"podSelector\":{},\"egress\":[{\"ports\":[{\"port\":99999}]}]}",
        "{\"podSelector\":{\"matchExpressions\":[{\"key\":\"a\",\"operator\":\"Near\"}]}}",
    };
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        cleanup_free char *text =
            mem_printf("{\"metadata\":{\"namespace\":\"a\",\"name\":\"n\"},\"spec\":%s}", bad[i]);
        cleanup_json cJSON *json = parse(text);
        cleanup_error struct error *err = NULL;
        ck_assert_msg(policy_parse(json, &err) == NULL && err, "%s", bad[i]);
        struct policies *p = policies_new();
        policies_set_policy(p, "a/n", policy_parse_closed(json));
        policies_set_pod(p, "a/one", pod("a", "10.0.0.2", "x", true, false));
        cleanup_free char *rules = everything(p), *reasons = closed(p);
        expect(rules, "ingress-pods4 { 10.0.0.2 : goto ingress-1 }");
        expect_not(rules, "ingress/a/n");
        expect(reasons, error_message(err));
        policies_free(p);
    }
}
END_TEST

START_TEST(long_names_stay_apart)
{
    char name[254];
    memset(name, 'n', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    struct policies *p = policies_new();
    cleanup_free char *one = mem_printf("a/%s", name);
    policies_set_policy(
        p, one,
        policy(name, "{\"podSelector\":{},\"ingress\":[{\"from\":[{\"podSelector\":{}}]}]}"));
    name[252] = 'm';
    cleanup_free char *two = mem_printf("a/%s", name);
    policies_set_policy(
        p, two,
        policy(name, "{\"podSelector\":{},\"ingress\":[{\"from\":[{\"podSelector\":{}}]}]}"));
    policies_set_pod(p, "a/one", pod("a", "10.0.0.2", "x", true, false));
    cleanup_free char *text = everything(p);
    expect(text, "nnn/1\n");
    expect(text, "nnn/2\n");
    expect_not(text, name + 100);
    policies_free(p);
}
END_TEST

/* Sets the policy a/NAME for all pods. It has `item` so many times as an ingress rule, each time
 * with another number for #. */
static void set_repeated(struct policies *p, const char *name, const char *item, int count)
{
    cleanup_buf struct buf spec = {0};
    buf_adds(&spec, "{\"podSelector\":{},\"ingress\":[");
    for (int i = 1; i <= count; i++) {
        buf_adds(&spec, i > 1 ? "," : "");
        for (const char *c = item; *c; c++)
            if (*c == '#')
                buf_printf(&spec, "%d", 2 * i);
            else
                buf_addc(&spec, *c == '\'' ? '"' : *c);
    }
    buf_adds(&spec, "]}");
    cleanup_free char *key = mem_printf("a/%s", name);
    policies_set_policy(p, key, policy(name, spec.data));
}

static size_t count_lines(const char *text, const char *start)
{
    size_t count = 0;
    for (const char *line = text; *line; line = strchr(line, '\n') + 1)
        count += strncmp(line, start, strlen(start)) == 0;
    return count;
}

static struct policies *with_pods(int count)
{
    struct policies *p = policies_new();
    for (int i = 0; i < count; i++) {
        cleanup_free char *key = mem_printf("a/%d", i), *ip = mem_printf("10.0.0.%d", i + 2);
        policies_set_pod(p, key, pod("a", ip, "x", i == 0, false));
    }
    return p;
}

#define DIFFERENT_RULE "{'from':[{'podSelector':{'matchLabels':{'a':'#'}}}],'ports':[{'port':#}]}"
#define MATCHING_RULE                                                                              \
    "{'from':[{'podSelector':{'matchExpressions':[{'key':'a#','operator':'DoesNotExist'}]}}],"     \
    "'ports':[{'port':#}]}"

static const struct {
    const char *rule;
    int count;
    size_t most; /* nftables rules, beside the three of the chain that leads to the policy */
} shapes[] = {
    {"{'from':[{'podSelector':{}}]}", 12000, 2},
    {"{'from':[{'podSelector':{'matchLabels':{'a':'#'}}}]}", 12000, 2},
    {"{'ports':[{'port':'p#'}]}", 12000, 2},
    {"{'from':[{'podSelector':{}}],'ports':[{'port':#}]}", 12000, 12002},
    {"{'from':[{'ipBlock':{'cidr':'fd00::#/128'}}],'ports':[{'port':1},{'port':3}]}", 4000, 4200},
    {DIFFERENT_RULE, 12000, 24000},
};

START_TEST(rules_grow_no_faster_than_a_policy)
{
    struct policies *p = with_pods(1);
    set_repeated(p, "large", shapes[_i].rule, shapes[_i].count);
    cleanup_free char *text = changes(p), *reasons = closed(p);
    ck_assert_str_eq(reasons, "");
    ck_assert_uint_le(count_lines(text, "add rule"), shapes[_i].most + 3);
    ck_assert_uint_eq(count_lines(text, "add set"), 0);
    policies_free(p);
}
END_TEST

static const struct {
    const char *rule;
    int count;
    const char *reason;
} excesses[] = {
    {DIFFERENT_RULE, 12500, "a/large: it needs more than 25000 nftables rules\n"},
    {"{'from':[{'podSelector':{'matchLabels':{'a':'#'}}}]}", 20001,
     "a/large: it needs more than 20000 selector terms and named ports\n"},
    {"{'from':[{'namespaceSelector':{'matchLabels':{'a':'#'}}}]}", 2001,
     "a/large: it needs more than 2000 selector terms and named ports for other namespaces\n"},
    {MATCHING_RULE, 1000, "a/large: it needs more than 52000 entries for the addresses of pods\n"},
};

START_TEST(a_policy_beyond_a_limit_is_closed_alone)
{
    struct policies *p = with_pods(40);
    set_repeated(p, "large", excesses[_i].rule, excesses[_i].count);
    set_repeated(p, "small", MATCHING_RULE, 1);
    cleanup_free char *text = changes(p), *reasons = closed(p);
    ck_assert_str_eq(reasons, excesses[_i].reason);
    expect(text, "jump ingress/a/small/");
    expect_not(text, "large");
    policies_set_policy(p, "a/small", NULL);
    cleanup_free char *alone = changes(p);
    expect(alone, "add element inet network-policy ingress-pods4 { 10.0.0.2 : goto");
    policies_free(p);
}
END_TEST

START_TEST(the_largest_policy_of_a_full_namespace_is_closed)
{
    struct policies *p = with_pods(1);
    set_repeated(p, "first", DIFFERENT_RULE, 10000);
    set_repeated(p, "second", DIFFERENT_RULE, 9000);
    free(changes(p));
    set_repeated(p, "third", DIFFERENT_RULE, 8000);
    cleanup_free char *text = changes(p), *reasons = closed(p);
    ck_assert_str_eq(reasons,
                     "a/first: the policies of its namespace need more than 50000 nftables rules\n");
    expect(text, "delete chain inet network-policy ingress/a/first/");
    policies_set_policy(p, "a/second", NULL);
    cleanup_free char *later = changes(p), *none = closed(p);
    ck_assert_str_eq(none, "");
    expect(later, "add chain inet network-policy ingress/a/first/");
    policies_free(p);
}
END_TEST

START_TEST(pods_that_come_later_can_close_a_policy)
{
    struct policies *p = with_pods(20);
    set_repeated(p, "large", MATCHING_RULE, 1000);
    free(changes(p));
    for (int round = 0; round < 2; round++) {
        for (int i = 100; i < 120; i++) {
            cleanup_free char *key = mem_printf("a/%d", i), *ip = mem_printf("10.0.0.%d", i);
            policies_set_pod(p, key, round ? NULL : pod("a", ip, "x", false, false));
        }
        if (round)
            policies_retry_closed(p);
        cleanup_free char *text = changes(p), *reasons = closed(p);
        ck_assert_uint_eq(count_lines(reasons, "a/large"), !round);
        expect(text, round ? "add chain inet network-policy ingress/a/large/"
                           : "delete chain inet network-policy ingress/a/large/");
        expect_not(text, "10.0.0.100");
    }
    policies_free(p);
}
END_TEST

static bool refuse_text(void *text, const char *commands, struct error **err)
{
    if (strstr(commands, text))
        error_setf(err, "refused");
    return !strstr(commands, text);
}

START_TEST(only_a_policy_that_the_kernel_refuses_is_blamed)
{
    struct policies *p = with_pods(1);
    set_repeated(p, "bad", MATCHING_RULE, 1);
    set_repeated(p, "good", MATCHING_RULE, 1);
    free(changes(p));
    policies_close_refused(p, refuse_text, "table");
    cleanup_free char *none = closed(p);
    ck_assert_str_eq(none, "");
    policies_close_refused(p, refuse_text, "a/bad");
    cleanup_free char *text = everything(p), *reasons = closed(p);
    ck_assert_str_eq(reasons, "a/bad: refused\n");
    expect(text, "jump ingress/a/good/");
    expect_not(text, "a/bad");
    policies_free(p);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("NetworkPolicies");
    TCase *t = tcase_create("policies");
    tcase_add_test(t, ranges_are_exact);
    tcase_add_test(t, a_pod_costs_its_elements);
    tcase_add_test(t, directions_and_namespaces);
    tcase_add_test(t, an_address_given_to_a_new_pod);
    tcase_add_test(t, a_new_pod_does_not_inherit_what_its_address_could_reach);
    tcase_add_test(t, nonsense_is_told);
    tcase_add_test(t, long_names_stay_apart);
    tcase_add_loop_test(t, rules_grow_no_faster_than_a_policy, 0, ARRAY_LEN(shapes));
    tcase_add_loop_test(t, a_policy_beyond_a_limit_is_closed_alone, 0, ARRAY_LEN(excesses));
    tcase_add_test(t, the_largest_policy_of_a_full_namespace_is_closed);
    tcase_add_test(t, pods_that_come_later_can_close_a_policy);
    tcase_add_test(t, only_a_policy_that_the_kernel_refuses_is_blamed);
    tcase_set_timeout(t, 120);
    suite_add_tcase(s, t);
    return suite_run(s);
}
