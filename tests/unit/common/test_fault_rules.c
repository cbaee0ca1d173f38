/* Rules for faults: what is refused, and that a seed decides the same in any order of objects. */
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/testing/fault_rules.h"
#include "tests/unit/suite.h"

enum { OBJECTS = 10, REQUESTS = 200 };

static struct fault_subject update_of(const char *name)
{
    static const char *const short_names[] = {"deploy", NULL};
    return (struct fault_subject){.program = "manager",
                                  .user = "admin",
                                  .verb = "update",
                                  .group = "apps",
                                  .version = "v1",
                                  .resource = "deployments",
                                  .kind = "Deployment",
                                  .short_names = short_names,
                                  .subresource = "",
                                  .ns = "shop",
                                  .name = name,
                                  .event = "",
                                  .selection = "",
                                  .can_conflict = true};
}

static void decide(const char *text, uint64_t seed, unsigned order, char kinds[OBJECTS][REQUESTS])
{
    struct fault_rules *rules = fault_rules_parse(text, NULL, NULL);
    int sent[OBJECTS] = {0};
    for (int left = OBJECTS * REQUESTS; left;) {
        int object = rand_r(&order) % OBJECTS;
        const char name[] = {(char)('a' + object), '\0'};
        struct fault_subject subject = update_of(name);
        if (rand_r(&order) % 2) {
            subject.verb = "get";
            fault_choose(rules, seed, &subject);
        } else if (sent[object] < REQUESTS) {
            kinds[object][sent[object]++] = (char)fault_choose(rules, seed, &subject).kind;
            left--;
        }
    }
    fault_rules_free(rules);
}

START_TEST(only_the_seed_decides)
{
    char first[OBJECTS][REQUESTS], second[OBJECTS][REQUESTS];
    decide("- fault: all", 7, 1, first);
    decide("- fault: all", 7, 2, second);
    ck_assert_mem_eq(first, second, sizeof first);
    ck_assert_mem_ne(first[0], first[1], REQUESTS);
    decide("- fault: all", 8, 1, second);
    ck_assert_mem_ne(first, second, sizeof first);
}
END_TEST

START_TEST(a_rate_is_kept)
{
    char kinds[OBJECTS][REQUESTS];
    decide("\xef\xbb\xbf- fault: 500\r\n  rate: 0.25\r\n", 1, 1, kinds);
    int count = 0;
    for (int i = 0; i < OBJECTS * REQUESTS; i++)
        count += kinds[i / REQUESTS][i % REQUESTS] == FAULT_500;
    ck_assert_int_lt(abs(count - OBJECTS * REQUESTS / 4), 60);
}
END_TEST

/* An owner's children are written in turn, and each failure makes its controller back off. */
START_TEST(a_mix_has_a_budget_for_each_owner)
{
    struct fault_rules *rules = fault_rules_parse("- fault: controller", NULL, NULL);
    for (int minute = 0; minute < 2; minute++) {
        int count = 0;
        for (int i = 0; i < 5000; i++) {
            const char name[] = {(char)('a' + i % 20), '\0'};
            struct fault_subject subject = update_of(name);
            subject.is_owned = true;
            subject.family = "owner";
            subject.now_ms = minute * 60000 + i;
            count += fault_choose(rules, (uint64_t)_i, &subject).kind != FAULT_NONE;
        }
        ck_assert_int_eq(count, 5);
    }
    fault_rules_free(rules);
}
END_TEST

START_TEST(a_watch_expires_twice_in_two_minutes)
{
    struct fault_rules *rules = fault_rules_parse("- fault: mild", NULL, NULL);
    int count = 0;
    for (int i = 0; i < 1000; i++) {
        cleanup_free char *name = mem_printf("web-%d", i);
        struct fault_subject subject = update_of(name);
        subject.verb = "watch";
        subject.event = "DELETED";
        subject.now_ms = (int64_t)i * 120;
        count += fault_choose(rules, (uint64_t)_i, &subject).kind == FAULT_WATCH_EXPIRE;
    }
    ck_assert_int_eq(count, 2);
    fault_rules_free(rules);
}
END_TEST

START_TEST(a_stale_write_is_not_counted)
{
    struct fault_rules *rules = fault_rules_parse("- {fault: 500, nth: 2}", NULL, NULL);
    struct fault_subject subject = update_of("web");
    for (int i = 0; i < 3; i++) {
        subject.is_stale = i == 1;
        struct fault fault = fault_choose(rules, 1, &subject);
        ck_assert_int_eq(fault.kind == FAULT_500 && fault.count == 2, i == 2);
    }
    fault_rules_free(rules);
}
END_TEST

static const struct {
    const char *selector;
    bool matches;
} selections[] = {{"clients: man*", true},
                  {"clients: [other, admin]", true},
                  {"clients: kubectl", false},
                  {"resources: deployments.apps", true},
                  {"resources: deployments/status", false},
                  {"clients: 'Helm, Manager '", true},
                  {"resources: 'pods, deployments'", true},
                  {"resources: deployment", true},
                  {"resources: Deployment.v1.apps", true},
                  {"resources: apps/deploy", true},
                  {"resources: apps/v1/deployments", true},
                  {"resources: 'apps/*'", true},
                  {"resources: deploy.batch", false},
                  {"resources: deploy/scale", false},
                  {"resources: 'deplo?'", false},
                  {"names: shop/web", true},
                  {"names: other/web", false},
                  {"verbs: [get, create]", false},
                  {"namespaces: shop, names: w?b", true},
                  {"owned: true", false}};

START_TEST(selectors)
{
    cleanup_free char *text = mem_printf("- {fault: 429, %s}", selections[_i].selector);
    struct fault_rules *rules = fault_rules_parse(text, NULL, NULL);
    const struct fault_subject subject = update_of("web");
    ck_assert_int_eq(fault_choose(rules, 1, &subject).kind == FAULT_429, selections[_i].matches);
    fault_rules_free(rules);
}
END_TEST

static const char *const mistakes[][2] = {
    {"", "has no rules"},
    {"fault: 500", "must be a list"},
    {"- 500", "fault must be one of"},
    {"- {fault: 503}", "fault must be one of"},
    {"- {fault: 500, rate: 10}", "from 0 to 1"},
    {"- {fault: 500, rate: 1, nth: 2}", "without a rate"},
    {"- {fault: 500, nth: 1.5}", "whole number"},
    {"- {fault: 500, delay: 1s}", "no effect"},
    {"- {fault: slow, delay: 5}", "duration"},
    {"- {fault: conflict, verbs: create}", "update,patch,delete"},
    {"- {fault: 500, seed: 1}", "an item of its own"},
    {"- {fault: 500, names: []}", "must list"}};

START_TEST(mistakes_are_refused)
{
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(fault_rules_parse(mistakes[_i][0], NULL, &err));
    ck_assert_msg(strstr(error_message(err), mistakes[_i][1]), "%s", error_message(err));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("fault rules");
    TCase *all = tcase_create("all");
    tcase_add_test(all, only_the_seed_decides);
    tcase_add_test(all, a_rate_is_kept);
    tcase_add_loop_test(all, a_mix_has_a_budget_for_each_owner, 0, 5);
    tcase_add_loop_test(all, a_watch_expires_twice_in_two_minutes, 0, 5);
    tcase_add_test(all, a_stale_write_is_not_counted);
    tcase_add_loop_test(all, selectors, 0, ARRAY_LEN(selections));
    tcase_add_loop_test(all, mistakes_are_refused, 0, ARRAY_LEN(mistakes));
    tcase_set_timeout(all, 120);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
