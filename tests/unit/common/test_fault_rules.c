/* Rules for faults: what is refused, and that a seed decides the same in any order of objects. */
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/testing/fault_rules.h"
#include "tests/unit/suite.h"

enum { OBJECTS = 10, REQUESTS = 200 };

static struct fault_subject update_of(const char *name)
{
    return (struct fault_subject){"manager", "admin", "update", "apps", "deployments", "",
                                  "shop",    name,    "",       "",     false,         true};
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

static const struct {
    const char *selector;
    bool matches;
} selections[] = {{"clients: man*", true},
                  {"clients: [other, admin]", true},
                  {"clients: kubectl", false},
                  {"resources: deployments.apps", true},
                  {"resources: deployments/status", false},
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
    {"- {fault: 500, resources: Pod}", "as in RBAC"},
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
    tcase_add_loop_test(all, selectors, 0, ARRAY_LEN(selections));
    tcase_add_loop_test(all, mistakes_are_refused, 0, ARRAY_LEN(mistakes));
    tcase_set_timeout(all, 120);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
