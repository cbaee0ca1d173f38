/* Which route a path takes, and which keys lie within what was authorized. */
#include <check.h>

#include "apiserver/request/request.h"
#include "common/base/mem.h"
#include "tests/unit/suite.h"

static const struct {
    const char *method, *path;
    enum request_route route;
} paths[] = {
    {"GET", "/api/v1/pods/", ROUTE_RESOURCE},
    {"GET", "/api/v1/watch", ROUTE_RESOURCE},
    {"GET", "/apis/a/v1/watch/namespaces/b/c/d", ROUTE_RESOURCE},
    {"GET", "/api/v1/nodes/n/proxy/..//a", ROUTE_RESOURCE},
    {"POST", "/api/v1/watch/pods", ROUTE_WRONG_METHOD},
    {"GET", "/api/v1/watch/nodes/n/status", ROUTE_NONE},
    {"GET", "/api/v1/proxy/nodes/n", ROUTE_NONE},
    {"GET", "//api/v1/pods", ROUTE_NONE},
    {"GET", "api/v1/pods", ROUTE_NONE},
    {"GET", "/api/v1//pods", ROUTE_NONE},
    {"GET", "/apis//v1/secrets", ROUTE_NONE},
    {"GET", "/api/v1/namespaces//secrets", ROUTE_NONE},
    {"GET", "/api/v1/namespaces/../secrets", ROUTE_NONE},
    {"GET", "/api/v1/nodes/./proxy", ROUTE_NONE},
    {"GET", "/api", ROUTE_DISCOVERY},
    {"GET", "/apis/a/v1/", ROUTE_DISCOVERY},
    {"GET", "/apis/a/..", ROUTE_NONE},
    {"GET", "/livez/ping", ROUTE_HEALTH},
    {"GET", "/livezx", ROUTE_NONE},
    {"GET", "/metrics", ROUTE_METRICS},
    {"GET", "/metrics/", ROUTE_NONE},
    {"GET", "/flow/a", ROUTE_FLOW},
    {"GET", "/flow/a/../b", ROUTE_NONE},
    {"GET", "/", ROUTE_INDEX},
    {"GET", "", ROUTE_NONE},
};

START_TEST(a_path_takes_its_route)
{
    struct request_info info;
    request_info_parse((struct request_line){.method = paths[_i].method, .path = paths[_i].path},
                       &info);
    ck_assert_msg(info.route == paths[_i].route, "%s takes route %d", info.path, info.route);
    request_info_clear(&info);
}
END_TEST

static const struct resource pods = {.group = "", .plural = "pods", .namespaced = true};
static const struct resource quotas = {.group = "", .plural = "resourcequotas", .namespaced = true};
static const struct resource nodes = {.group = "", .plural = "nodes"};
static const struct resource spaces = {.group = "", .plural = "namespaces", .is_namespace = true};

static const struct {
    struct storage_scope scope;
    const struct resource *resource;
    const char *ns, *name;
    bool is_within;
} keys[] = {
    {{"pods", "", ""}, &pods, NULL, NULL, true},
    {{"pods", "a", ""}, &pods, "a", NULL, true},
    {{"pods", "a", ""}, &pods, "b", "p", false},
    {{"pods", "a", ""}, &pods, NULL, NULL, false},
    {{"pods", "a", "p"}, &pods, "a", "p", true},
    {{"pods", "a", "p"}, &pods, "a", "q", false},
    {{"pods", "a", "p"}, &pods, "a", NULL, false},
    {{"pods", "a", "p"}, &quotas, "a", "q", true},
    {{"pods", "a", "p"}, &quotas, "b", "q", false},
    {{"pods", "a", "p"}, &spaces, NULL, "a", true},
    {{"nodes", "a", ""}, &nodes, "a", "a", false},
    {{"namespaces", "a", "a"}, &spaces, NULL, "a", true},
    {{"namespaces", "a", "b"}, &spaces, "a", "b", false},
    {{"namespaces", "a", ""}, &spaces, "a", NULL, false},
    {{NULL, NULL, NULL}, &pods, "a", "p", false},
};

START_TEST(a_key_is_within_the_scope_or_refused)
{
    cleanup_error struct error *err = NULL;
    bool is_within =
        storage_scope_check(&keys[_i].scope, keys[_i].resource, keys[_i].ns, keys[_i].name, &err);
    ck_assert_int_eq(is_within, keys[_i].is_within);
    ck_assert_int_eq(err ? err->code : 0, is_within ? 0 : 403);
}
END_TEST

START_TEST(a_side_effect_may_have_another_name_only)
{
    storage_scope_limit_writes(&(struct storage_scope){"resourcequotas", "a", "q"});
    ck_assert(!storage_scope_check_write(&quotas, "a", "r", false, NULL));
    ck_assert(storage_scope_check_write(&quotas, "a", "r", true, NULL));
    ck_assert(!storage_scope_check_write(&quotas, "b", "r", true, NULL));
    storage_scope_limit_writes(NULL);
    ck_assert(storage_scope_check_write(&quotas, "b", "r", false, NULL));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("routes");
    TCase *t = tcase_create("routes");
    tcase_add_loop_test(t, a_path_takes_its_route, 0, (int)ARRAY_LEN(paths));
    tcase_add_loop_test(t, a_key_is_within_the_scope_or_refused, 0, (int)ARRAY_LEN(keys));
    tcase_add_test(t, a_side_effect_may_have_another_name_only);
    suite_add_tcase(s, t);
    return suite_run(s);
}
