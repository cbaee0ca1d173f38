/* Who may act as whom, in each mode of impersonation. */
#include "apiserver/auth/impersonation_modes.h"
#include "tests/unit/apiserver/access.h"
#include "tests/unit/suite.h"

#define AUTHN                          "'authentication.k8s.io'"
#define LEGACY(resource, name)         ALLOW_NAMED("'impersonate'", "''", "'" resource "'", "'" name "'")
#define AS(mode, resource, names)      ALLOW_NAMED("'impersonate:" mode "'", AUTHN, resource, names)
#define ON(mode, verb)                 ALLOW("'impersonate-on:" mode ":" verb "'", "''", "'pods'")
#define LEGACY_BOB                     LEGACY("users", "bob") ","
#define AS_BOB                         ON("user-info", "get") "," AS("user-info", "'users'", "'bob'")
#define AS_ANYTHING(mode)              ON(mode, "get") "," AS(mode, "'*'", "")
#define AS_NAMED(mode, resource, name) ON(mode, "get") "," AS(mode, "'" resource "'", "'" name "'")

#define USER(name)     "{'username':'" name "'}"
#define BOB_WITH(more) "{'username':'bob'," more "}"
#define ACCOUNT        "system:serviceaccount:x:a"
#define AGENT          "system:serviceaccount:kube-system:agent" /* on the node n1 */
#define LOGGED_IN      "['system:authenticated']"
#define ACCOUNT_GROUPS                                                                             \
    "['system:serviceaccounts','system:serviceaccounts:x','system:authenticated']"
#define NODE_GROUPS "['system:nodes','system:authenticated']"
#define REFUSED     "is forbidden"

static const struct {
    const char *held, *wanted;
    const char *outcome; /* the resulting groups, or a part of the refusal */
    const char *constraint;
} rows[] = {
    {"", USER("bob"), REFUSED, NULL},
    {LEGACY("users", "bob"), USER("bob"), LOGGED_IN, NULL},
    {LEGACY("users", "bob"), USER("eve"), REFUSED, NULL},
    {LEGACY("users", "system:anonymous"), USER("system:anonymous"), "['system:unauthenticated']",
     NULL},
    {LEGACY("users", "system:node:n2"), USER("system:node:n2"), LOGGED_IN, NULL},
    {LEGACY("serviceaccounts", "a"), USER(ACCOUNT), ACCOUNT_GROUPS, NULL},
    {LEGACY("users", ACCOUNT), USER(ACCOUNT), REFUSED, NULL},
    {LEGACY("serviceaccounts", "a"), USER("system:serviceaccount:X:a"), REFUSED, NULL},
    {LEGACY("serviceaccounts", "a") "," LEGACY("groups", "g"),
     "{'username':'" ACCOUNT "','groups':['g']}", "['g','system:authenticated']", NULL},
    {LEGACY_BOB LEGACY("groups", "g"), BOB_WITH("'groups':['g','h']"), REFUSED, NULL},
    {LEGACY_BOB LEGACY("groups", "*"), BOB_WITH("'groups':['a','b','c','d']"), REFUSED, NULL},
    {LEGACY_BOB LEGACY("groups", "system:masters"), BOB_WITH("'groups':['system:masters']"),
     "['system:masters','system:authenticated']", NULL},
    {LEGACY_BOB LEGACY("groups", "system:unauthenticated"),
     BOB_WITH("'groups':['system:unauthenticated']"), "['system:unauthenticated']", NULL},
    {LEGACY_BOB LEGACY("groups", "system:authenticated"), BOB_WITH("'groups':" LOGGED_IN),
     LOGGED_IN, NULL},
    {ALLOW("'impersonate'", "''", "'serviceaccounts'"), USER("system:serviceaccount:x:A"), REFUSED,
     NULL},
    {LEGACY_BOB LEGACY("uids", "1"), BOB_WITH("'uid':'1'"), REFUSED, NULL},
    {LEGACY_BOB ALLOW_NAMED("'impersonate'", AUTHN, "'uids'", "'1'"), BOB_WITH("'uid':'1'"),
     LOGGED_IN, NULL},
    {LEGACY_BOB ALLOW_NAMED("'impersonate'", AUTHN, "'userextras/k'", "'1'"),
     BOB_WITH("'extra':{'k':['1']}"), LOGGED_IN, NULL},
    {LEGACY_BOB ALLOW_NAMED("'impersonate'", AUTHN, "'userextras/k'", "'1'"),
     BOB_WITH("'extra':{'k':['1','2']}"), REFUSED, NULL},

    {AS_BOB, USER("bob"), LOGGED_IN, "impersonate:user-info"},
    {AS_BOB, USER("eve"), REFUSED, NULL},
    {AS_BOB, BOB_WITH("'uid':'1'"), REFUSED, NULL},
    {AS("user-info", "'*'", ""), USER("bob"), REFUSED, NULL},
    {ON("user-info", "list") "," AS("user-info", "'*'", ""), USER("bob"), REFUSED, NULL},
    {AS_BOB "," LEGACY("groups", "g"), BOB_WITH("'groups':['g']"), REFUSED, NULL},
    {AS_BOB "," AS("user-info", "'groups'", "'*'"), BOB_WITH("'groups':['a','b','c']"), REFUSED,
     NULL},
    {AS_BOB "," AS("user-info", "'groups'", "'*'"), BOB_WITH("'groups':['a','b','c','d']"),
     "['a','b','c','d','system:authenticated']", "impersonate:user-info"},
    {AS_BOB, BOB_WITH("'groups':['a','b','c','d']"), REFUSED, NULL},
    {AS_BOB "," AS("user-info", "'userextras/*'", "'*'"),
     BOB_WITH("'extra':{'a.io/k':['1','2'],'a.io/l':['1','2']}"), LOGGED_IN,
     "impersonate:user-info"},
    {AS_BOB, BOB_WITH("'extra':{'a.io/k':['1','2','3','4']}"), REFUSED, NULL},
    {AS_ANYTHING("user-info"), BOB_WITH("'groups':['system:masters']"), "masters group", NULL},
    {AS_ANYTHING("user-info"), BOB_WITH("'groups':['']"), "the empty string group", NULL},
    {AS_ANYTHING("user-info"), BOB_WITH("'extra':{'':['1']}"), "the empty string key", NULL},
    {AS_ANYTHING("user-info"), BOB_WITH("'extra':{'k':['1']}"), "an invalid key", NULL},
    {AS_ANYTHING("user-info"), BOB_WITH("'extra':{'a.io/K':['1']}"), "a non-lowercase key", NULL},
    {AS_ANYTHING("user-info"), BOB_WITH("'extra':{'a.io/k':['']}"), "the empty string value", NULL},
    {AS_ANYTHING("user-info"), USER(ACCOUNT), REFUSED, NULL},
    {AS_ANYTHING("user-info"), USER("system:node:n1"), REFUSED, NULL},

    {AS_NAMED("serviceaccount", "serviceaccounts", "a"), USER(ACCOUNT), ACCOUNT_GROUPS,
     "impersonate:serviceaccount"},
    {AS_NAMED("serviceaccount", "serviceaccounts", "b"), USER(ACCOUNT), REFUSED, NULL},
    {AS_ANYTHING("serviceaccount"), "{'username':'" ACCOUNT "','groups':['g']}", REFUSED, NULL},
    {AS_ANYTHING("serviceaccount"), USER("bob"), REFUSED, NULL},

    {AS_NAMED("arbitrary-node", "nodes", "n2"), USER("system:node:n2"), NODE_GROUPS,
     "impersonate:arbitrary-node"},
    {AS_NAMED("arbitrary-node", "nodes", "n2"), USER("system:node:n1"), REFUSED, NULL},
    {AS_ANYTHING("arbitrary-node"), USER("system:node:N_1"), REFUSED, NULL},
    {AS_ANYTHING("arbitrary-node"), USER("bob"), REFUSED, NULL},
    {AS_NAMED("associated-node", "nodes", "*"), USER("system:node:n1"), NODE_GROUPS,
     "impersonate:associated-node"},
    {AS_ANYTHING("associated-node"), USER("system:node:n2"), REFUSED, NULL},
};

static bool may_act_as(const char *name, cJSON *wanted, const char **constraint, struct error **err)
{
    cleanup_free char *info = mem_printf(
        "{'username':'%s','extra':{'authentication.kubernetes.io/node-name':['n1']}}", name);
    cleanup_user struct api_user user = user_of(info);
    struct auth_attributes request = question(&user, "get", "", "pods", "x", "p");
    return impersonation_authorize(&request, AUTH_MAY_WAIT, wanted, constraint, err);
}

/* One after the other, because the last mode that succeeded is tried first. */
START_TEST(each_part_of_an_identity_needs_the_right_of_one_mode)
{
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        grant(AGENT, "", rows[i].held);
        cleanup_json cJSON *wanted = quoted_json("%s", rows[i].wanted);
        const char *constraint = NULL;
        struct error *err = NULL;
        bool ok = may_act_as(AGENT, wanted, &constraint, &err);
        assert_outcome(i, ok, err, *rows[i].outcome == '[' ? NULL : rows[i].outcome);
        ck_assert_pstr_eq(constraint, rows[i].constraint);
        if (ok)
            assert_json(i, json_get(wanted, "groups"), rows[i].outcome);
    }
}
END_TEST

START_TEST(only_a_service_account_is_associated_with_a_node)
{
    grant("jane", "", AS_ANYTHING("associated-node"));
    cleanup_json cJSON *wanted = quoted_json(USER("system:node:n1"));
    ck_assert(!may_act_as("jane", wanted, &(const char *){NULL}, NULL));
}
END_TEST

START_TEST(a_right_in_one_namespace_covers_only_its_service_accounts)
{
    grant("jane", "x", LEGACY("serviceaccounts", "a") "," LEGACY("users", "bob"));
    static const char *const names[] = {ACCOUNT, "system:serviceaccount:y:a", "bob"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        cleanup_json cJSON *wanted = quoted_json(USER("%s"), names[i]);
        ck_assert_int_eq(may_act_as("jane", wanted, &(const char *){NULL}, NULL), i == 0);
    }
}
END_TEST

START_TEST(constrained_modes_need_their_feature_gate)
{
    feature_flags.gates = "ConstrainedImpersonation=false";
    ck_assert(features_configure(NULL));
    cleanup_json cJSON *wanted = quoted_json(USER("bob"));
    grant("jane", "", AS_BOB);
    ck_assert(!may_act_as("jane", wanted, &(const char *){NULL}, NULL));
    grant("jane", "", LEGACY("users", "bob"));
    ck_assert(may_act_as("jane", wanted, &(const char *){NULL}, NULL));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("impersonation");
    TCase *t = tcase_create("impersonation");
    tcase_add_test(t, each_part_of_an_identity_needs_the_right_of_one_mode);
    tcase_add_test(t, only_a_service_account_is_associated_with_a_node);
    tcase_add_test(t, a_right_in_one_namespace_covers_only_its_service_accounts);
    tcase_add_test(t, constrained_modes_need_their_feature_gate);
    suite_add_tcase(s, t);
    return suite_run(s);
}
