/* What a rule allows, who may grant it, and how stored roles reach the authorizer. */
#include "apiserver/storage/cacher_internal.h"
#include "common/base/text.h"
#include "tests/unit/apiserver/access.h"
#include "tests/unit/apiserver/objects.h"
#include "tests/unit/suite.h"

#define RBAC       "rbac.authorization.k8s.io"
#define GET_PODS   ALLOW("'get'", "''", "'pods'")
#define EVERYTHING ALLOW("'*'", "'*'", "'*'") "," ALLOW_URLS("'*'", "'*'")
#define NOT_HELD   "attempting to grant RBAC permissions not currently held"

/* Holding the first rules allows the one request that the second describes, and to grant it. */
static const struct {
    const char *held, *wanted;
    bool is_covered;
} coverage[] = {
    {GET_PODS, GET_PODS, true},
    {"", GET_PODS, false},
    {ALLOW("'*'", "''", "'pods'"), GET_PODS, true},
    {ALLOW("'get'", "'*'", "'*'"), GET_PODS, true},
    {ALLOW("'list','get'", "'apps',''", "'nodes','pods'"), GET_PODS, true},
    {ALLOW("'list'", "''", "'pods'"), GET_PODS, false},
    {ALLOW("'get'", "'apps'", "'pods'"), GET_PODS, false},
    {ALLOW("'get'", "''", "'nodes'"), GET_PODS, false},
    {ALLOW("'get'", "", "'pods'"), GET_PODS, false},
    {ALLOW("'get'", "''", ""), GET_PODS, false},
    {ALLOW("'get'", "'apps'", "'pods'") "," ALLOW("'list'", "''", "'pods'"), GET_PODS, false},
    {GET_PODS, ALLOW("'*'", "''", "'pods'"), false},
    {GET_PODS, ALLOW("'get'", "'*'", "'pods'"), false},
    {GET_PODS, ALLOW("'get'", "''", "'*'"), false},
    {GET_PODS, ALLOW("'get'", "''", "'pods/log'"), false},
    {ALLOW("'get'", "''", "'*'"), ALLOW("'get'", "''", "'pods/log'"), true},
    {ALLOW("'get'", "''", "'pods/log'"), GET_PODS, false},
    {ALLOW("'get'", "''", "'pods/log'"), ALLOW("'get'", "''", "'pods/log'"), true},
    {ALLOW("'get'", "''", "'pods/log'"), ALLOW("'get'", "''", "'pods/exec'"), false},
    {ALLOW("'get'", "''", "'pods/log'"), ALLOW("'get'", "''", "'jobs/log'"), false},
    {ALLOW("'get'", "''", "'pods-log'"), ALLOW("'get'", "''", "'pods/log'"), false},
    {ALLOW("'get'", "''", "'*/log'"), ALLOW("'get'", "''", "'pods/log'"), true},
    {ALLOW("'get'", "''", "'*/log'"), ALLOW("'get'", "''", "'pods/exec'"), false},
    {ALLOW("'get'", "''", "'*/log'"), GET_PODS, false},
    {GET_PODS, ALLOW_NAMED("'get'", "''", "'pods'", "'a'"), true},
    {ALLOW_NAMED("'get'", "''", "'pods'", "'a'"), GET_PODS, false},
    {ALLOW_NAMED("'get'", "''", "'pods'", "'b','a'"), ALLOW_NAMED("'get'", "''", "'pods'", "'a'"),
     true},
    {ALLOW_NAMED("'get'", "''", "'pods'", "'*'"), ALLOW_NAMED("'get'", "''", "'pods'", "'a'"),
     false},
    {ALLOW_URLS("'get'", "'*'"), GET_PODS, false},
    {ALLOW("'get'", "'*'", "'*'"), ALLOW_URLS("'get'", "'/a'"), false},
    {ALLOW_URLS("'*'", "'*'"), ALLOW_URLS("'get'", "'/a'"), true},
    {ALLOW_URLS("'get'", "'/b','/a'"), ALLOW_URLS("'get'", "'/a'"), true},
    {ALLOW_URLS("'get'", "'/a'"), ALLOW_URLS("'post'", "'/a'"), false},
    {ALLOW_URLS("'get'", "'/a'"), ALLOW_URLS("'get'", "'/a/b'"), false},
    {ALLOW_URLS("'get'", "'/a/*'"), ALLOW_URLS("'get'", "'/a/b'"), true},
    {ALLOW_URLS("'get'", "'/a/*'"), ALLOW_URLS("'get'", "'/ab'"), false},
};

static const char *first_of(const cJSON *rule, const char *list)
{
    const char *text = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(rule, list), 0));
    return text ? text : "";
}

static bool jane_may(const char *rule_text, const char *ns)
{
    cleanup_user struct api_user jane = user_of("{'username':'jane','groups':['a','b']}");
    cleanup_json cJSON *rule = quoted_json("%s", rule_text);
    cleanup_free char *resource = mem_strdup(first_of(rule, "resources"));
    struct auth_attributes a = question(&jane, first_of(rule, "verbs"), first_of(rule, "apiGroups"),
                                        resource, ns, first_of(rule, "resourceNames"));
    char *rest = resource;
    strsep(&rest, "/");
    a.subresource = rest ? rest : "";
    a.path = first_of(rule, "nonResourceURLs");
    a.is_resource = !*a.path;
    return rbac_allowed(&a);
}

/* Jane writes the object, in the namespace x if it has one. `old` is a patch to it, or NULL. */
static void assert_write(size_t row, const char *plural, const char *text, const char *old,
                         const char *refusal)
{
    struct api_request request = {.storage = storage,
                                  .resource = resource_find(RBAC, "v1", plural),
                                  .info.ns = "x",
                                  .user = user_of("{'username':'jane'}")};
    cleanup_json cJSON *object = quoted_json("%s", text), *before = patched_json(text, old);
    struct error *err = NULL;
    bool ok = rbac_check_escalation(&request, object, before, &err);
    assert_outcome(row, ok, err, refusal);
    api_user_clear(&request.user);
}

START_TEST(a_user_may_do_and_grant_what_a_rule_covers)
{
    for (size_t i = 0; i < ARRAY_LEN(coverage); i++) {
        grant("jane", "", coverage[i].held);
        ck_assert_msg(jane_may(coverage[i].wanted, "x") == coverage[i].is_covered, "row %zu", i);
        cleanup_free char *role = mem_printf("{'rules':[%s]}", coverage[i].wanted);
        assert_write(i, "clusterroles", role, NULL, coverage[i].is_covered ? NULL : NOT_HELD);
    }
}
END_TEST

#define ROLE_OF(rules)      "{'metadata':{'name':'r'},'rules':[" rules "]}"
#define BINDING(kind, name) "{'roleRef':{'kind':'" kind "','name':'" name "'}}"
#define MAY(verb, resource) ALLOW_NAMED("'" verb "'", "'" RBAC "'", "'" resource "'", "'r'")
#define AGGREGATED          "{'aggregationRule':{'clusterRoleSelectors':[{}]}}"

START_TEST(nobody_grants_more_than_they_hold)
{
    static const struct {
        const char *held_in, *held, *plural, *object, *old, *refusal;
    } rows[] = {
        {"x", GET_PODS, "roles", ROLE_OF(GET_PODS), NULL, NULL},
        {"y", GET_PODS, "roles", ROLE_OF(GET_PODS), NULL, NOT_HELD},
        {"x", GET_PODS, "clusterroles", ROLE_OF(GET_PODS), NULL, NOT_HELD},
        {"x", GET_PODS "," ALLOW("'list'", "''", "'pods'"), "roles",
         ROLE_OF(ALLOW("'get','list'", "''", "'pods'")), NULL, NULL},
        {"x", GET_PODS, "roles", ROLE_OF(ALLOW("'list','get','watch'", "''", "'pods'")), NULL,
         ":\n{APIGroups:[\"\"], Resources:[\"pods\"], Verbs:[\"list\" \"watch\"]}"},
        {"x", GET_PODS, "roles", ROLE_OF(ALLOW("'get'", "'','apps'", "'pods','nodes'")), NULL,
         ":\n{APIGroups:[\"\"], Resources:[\"nodes\"], Verbs:[\"get\"]}\n"
         "{APIGroups:[\"apps\"], Resources:[\"nodes\"], Verbs:[\"get\"]}\n"
         "{APIGroups:[\"apps\"], Resources:[\"pods\"], Verbs:[\"get\"]}"},
        {"x", ALLOW_NAMED("'get'", "''", "'pods'", "'a'"), "roles",
         ROLE_OF(ALLOW_NAMED("'get'", "''", "'pods'", "'a','b'")), NULL, "ResourceNames:[\"b\"]"},
        {"", GET_PODS, "clusterroles", ROLE_OF(GET_PODS "," ALLOW_URLS("'get'", "'/a'")), NULL,
         ":\n{NonResourceURLs:[\"/a\"], Verbs:[\"get\"]}"},
        {"x", MAY("escalate", "roles"), "roles", ROLE_OF(GET_PODS), NULL, NULL},
        {"x", MAY("bind", "roles"), "roles", ROLE_OF(GET_PODS), NULL, NOT_HELD},
        {"", MAY("escalate", "roles"), "clusterroles", ROLE_OF(GET_PODS), NULL, NOT_HELD},
        {"x", MAY("escalate", "clusterroles"), "clusterroles", ROLE_OF(GET_PODS), NULL, NOT_HELD},
        /* The garbage collector edits roles that it does not hold. */
        {"", "", "roles", ROLE_OF(GET_PODS),
         "{'metadata':{'ownerReferences':[],'finalizers':['a'],'managedFields':[],"
         "'resourceVersion':'1','generation':1}}",
         NULL},
        {"", "", "roles", "{'metadata':{'finalizers':['a']},'rules':[" GET_PODS "]}",
         "{'metadata':{'finalizers':null}}", NULL},
        {"", "", "roles", ROLE_OF(GET_PODS), "{'metadata':{'labels':{'a':'b'}}}", NOT_HELD},
        {"", "", "roles", ROLE_OF(GET_PODS), "{'rules':[]}", NOT_HELD},
        {"", EVERYTHING, "clusterroles", AGGREGATED, NULL, NULL},
        {"", ALLOW("'*'", "''", "'*'"), "clusterroles", AGGREGATED, NULL, "cluster-admin"},
        {"", GET_PODS, "clusterroles", ROLE_OF(GET_PODS), AGGREGATED, "cluster-admin"},
        /* The Role x/r allows to get pods, and the ClusterRole r to get nodes. */
        {"x", GET_PODS, "rolebindings", BINDING("Role", "r"), NULL, NULL},
        {"y", GET_PODS, "rolebindings", BINDING("Role", "r"), NULL, NOT_HELD},
        {"x", GET_PODS, "rolebindings", BINDING("ClusterRole", "r"), NULL, NOT_HELD},
        {"x", GET_PODS, "rolebindings", BINDING("Role", "absent"), NULL, "not found"},
        {"x", EVERYTHING, "clusterrolebindings", BINDING("ClusterRole", "r"), NULL, NOT_HELD},
        {"x", MAY("bind", "roles"), "rolebindings", BINDING("Role", "r"), NULL, NULL},
        {"x", MAY("bind", "roles"), "rolebindings", BINDING("Role", "absent"), NULL, "not found"},
        {"x", MAY("bind", "roles"), "rolebindings", BINDING("ClusterRole", "r"), NULL, NOT_HELD},
        {"x", MAY("bind", "clusterroles"), "rolebindings", BINDING("ClusterRole", "r"), NULL, NULL},
        {"x", MAY("escalate", "roles"), "rolebindings", BINDING("Role", "r"), NULL, NOT_HELD},
        {"", "", "rolebindings", BINDING("Role", "r"), "{'subjects':[{'name':'a'}]}", NOT_HELD},
    };
    store(RBAC, "roles", "x", "r", ROLE_OF(GET_PODS));
    store(RBAC, "clusterroles", "", "r", ROLE_OF(ALLOW("'get'", "''", "'nodes'")));
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        grant("jane", rows[i].held_in, rows[i].held);
        assert_write(i, rows[i].plural, rows[i].object, rows[i].old, rows[i].refusal);
        grant("jane", rows[i].held_in, "");
    }
}
END_TEST

#define BINDS(kind, subject) "{'roleRef':{'kind':'" kind "','name':'w'},'subjects':[" subject "]}"
#define JANE                 "{'kind':'User','name':'jane'}"

static void delete_stored(const char *plural, const char *ns, const char *name)
{
    cleanup_stored struct stored *gone = storage_delete(storage, resource_find(RBAC, "v1", plural),
                                                        ns, name, NULL, 0, NULL, 0, NULL);
    ck_assert_ptr_nonnull(gone);
}

START_TEST(rights_follow_the_stored_roles_and_bindings)
{
    store(RBAC, "roles", "x", "w", "{'rules':[" GET_PODS "]}");
    store(RBAC, "rolebindings", "x", "w", BINDS("Role", JANE));
    ck_assert(rbac_watch_start(storage, NULL));
    ck_assert(jane_may(GET_PODS, "x") && !jane_may(GET_PODS, "y"));
    delete_stored("roles", "x", "w");
    fake_eventually(!jane_may(GET_PODS, "x"));
    store(RBAC, "clusterroles", "", "w", "{'rules':[" GET_PODS "]}");
    store(RBAC, "clusterrolebindings", "", "w",
          BINDS("ClusterRole", "{'kind':'Group','name':'b'}"));
    fake_eventually(jane_may(GET_PODS, "y"));
    /* After the cache was loaded again, no event reports what has gone. */
    struct tree empty;
    tree_init(&empty);
    cache_load(storage_cache(storage, resource_find(RBAC, "v1", "clusterrolebindings")), &empty,
               storage_revision(storage));
    fake_eventually(!jane_may(GET_PODS, "y"));
    store(RBAC, "rolebindings", "y", "w", BINDS("ClusterRole", JANE));
    fake_eventually(jane_may(GET_PODS, "y"));
    delete_stored("rolebindings", "y", "w");
    fake_eventually(!jane_may(GET_PODS, "y"));
}
END_TEST

static cJSON *stored_json(const char *plural, const char *name)
{
    cleanup_stored struct stored *s =
        storage_get(storage, resource_find(RBAC, "v1", plural), "", name, NULL);
    return s ? json_parse(s->json, s->len, NULL) : NULL;
}

static void assert_field(const char *plural, const char *name, const char *path, const char *wanted)
{
    cleanup_json cJSON *object = stored_json(plural, name);
    assert_json(0, json_path(object, path), wanted);
}

#define MASTERS "{'kind':'Group','apiGroup':'" RBAC "','name':'system:masters'}"

START_TEST(default_roles_are_completed_but_never_reduced)
{
    store(RBAC, "clusterroles", "", "cluster-admin", "{'rules':[" GET_PODS "]}");
    store(RBAC, "clusterrolebindings", "", "cluster-admin",
          "{'subjects':[{'kind':'User','apiGroup':'" RBAC "','name':'system:masters'}]}");
    store(RBAC, "clusterroles", "", "system:discovery",
          "{'metadata':{'annotations':{'rbac.authorization.kubernetes.io/autoupdate':'false'}},"
          "'rules':[" GET_PODS "]}");
    store(RBAC, "clusterroles", "", "view", "{}");
    store(RBAC, "clusterroles", "", "system:aggregated-metrics-reader", "{}");
    for (int start = 0; start < 2; start++) {
        ck_assert(rbac_bootstrap(storage, NULL));
        assert_field("clusterroles", "cluster-admin", "rules", "[" GET_PODS "," EVERYTHING "]");
        assert_field("clusterroles", "cluster-admin", "metadata.labels",
                     "{'kubernetes.io/bootstrapping':'rbac-defaults'}");
        assert_field("clusterrolebindings", "cluster-admin", "subjects",
                     "[{'kind':'User','apiGroup':'" RBAC "','name':'system:masters'}," MASTERS "]");
        assert_field("clusterroles", "system:discovery", "rules", "[" GET_PODS "]");
        assert_field("clusterroles", "view", "aggregationRule.clusterRoleSelectors",
                     "[{'matchLabels':{'" RBAC "/aggregate-to-view':'true'}}]");
        assert_field("clusterroles", "system:node", "metadata.name", "'system:node'");
        assert_field("clusterroles", "system:aggregated-metrics-reader", "kind", "'ClusterRole'");
    }
}
END_TEST

START_TEST(a_default_rule_is_added_unless_the_stored_ones_cover_it)
{
    static const struct {
        const char *stored;
        bool covers; /* the only rule of system:kube-dns: list and watch endpoints and services */
    } rows[] = {
        {ALLOW("'*'", "'*'", "'*'"), true},
        {ALLOW("'list'", "''", "'*'") "," ALLOW("'watch'", "''", "'services','endpoints'"), true},
        {ALLOW("'watch'", "'*'", "'*'"), false},
        {ALLOW("'*'", "'apps'", "'*'"), false},
        {ALLOW("'*'", "'*'", "'services'"), false},
        {ALLOW_NAMED("'*'", "'*'", "'*'", "'a'"), false},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_free char *role = mem_printf("{'rules':[%s]}", rows[i].stored);
        store(RBAC, "clusterroles", "", "system:kube-dns", role);
        ck_assert(rbac_bootstrap(storage, NULL));
        cleanup_json cJSON *before = quoted_json("%s", role),
                           *after = stored_json("clusterroles", "system:kube-dns");
        ck_assert_msg(json_equal_at(before, after, "rules") == rows[i].covers, "row %zu", i);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("roles");
    TCase *t = tcase_with_storage("roles");
    tcase_add_test(t, a_user_may_do_and_grant_what_a_rule_covers);
    tcase_add_test(t, nobody_grants_more_than_they_hold);
    tcase_add_test(t, rights_follow_the_stored_roles_and_bindings);
    tcase_add_test(t, default_roles_are_completed_but_never_reduced);
    tcase_add_test(t, a_default_rule_is_added_unless_the_stored_ones_cover_it);
    suite_add_tcase(s, t);
    return suite_run(s);
}
