/* Who may do what. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/auth/auth.h"
#include "apiserver/auth/pod_references.h"
#include "apiserver/auth/options.h"
#include "apiserver/auth/rbac.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "tests/unit/apiserver/kinds.h"
#include "tests/unit/suite.h"

/* "get /api", "list pods", "update coordination.k8s.io/leases kube-system/kube-scheduler", "update
 * pods/status ns/x": verb, then [group/]resource[:subresource], then [namespace/]name. */
struct question {
    struct api_user user;
    struct auth_attributes a;
    char *memory[6];
};

static void question(struct question *q, const char *name, const char *group_list, const char *verb,
                     const char *group, const char *resource, const char *sub, const char *ns,
                     const char *object)
{
    memset(q, 0, sizeof *q);
    const char *groups[8] = {0};
    size_t n = 0;
    char *copy = strdup(group_list), *save = NULL;
    for (char *g = strtok_r(copy, ",", &save); g; g = strtok_r(NULL, ",", &save))
        groups[n++] = g;
    api_user_set(&q->user, name, groups);
    free(copy);
    q->a = (struct auth_attributes){.user = &q->user,
                                    .verb = verb,
                                    .is_resource = true,
                                    .group = group,
                                    .version = "v1",
                                    .resource = resource,
                                    .subresource = sub,
                                    .ns = ns,
                                    .name = object,
                                    .path = ""};
}

static bool may(const char *user, const char *groups, const char *verb, const char *group,
                const char *resource, const char *sub, const char *ns, const char *object)
{
    struct question q;
    question(&q, user, groups, verb, group, resource, sub, ns, object);
    cleanup_buf struct buf reason = {0};
    bool ok = auth_allowed(&q.a, &reason);
    api_user_clear(&q.user);
    return ok;
}

static bool may_path(const char *user, const char *groups, const char *verb, const char *path)
{
    struct question q;
    question(&q, user, groups, verb, "", "", "", "", "");
    q.a.is_resource = false;
    q.a.path = path;
    cleanup_buf struct buf reason = {0};
    bool ok = auth_allowed(&q.a, &reason);
    api_user_clear(&q.user);
    return ok;
}

#define AUTHENTICATED "system:authenticated"
#define ANONYMOUS     "system:anonymous", "system:unauthenticated"

START_TEST(test_masters)
{
    ck_assert(may("kubernetes-admin", "system:masters," AUTHENTICATED, "delete", "apps",
                  "deployments", "", "x", "y"));
    ck_assert(may_path("kubernetes-admin", "system:masters," AUTHENTICATED, "post", "/anything"));
}
END_TEST

START_TEST(test_nobody)
{
    ck_assert(!may("jane", AUTHENTICATED, "get", "", "pods", "", "default", "web"));
    ck_assert(may_path("jane", AUTHENTICATED, "get", "/apis/apps/v1"));
    ck_assert(may_path("jane", AUTHENTICATED, "get", "/openapi/v3"));
    ck_assert(!may_path("jane", AUTHENTICATED, "get", "/metrics"));
    ck_assert(!may_path("jane", AUTHENTICATED, "post", "/api"));
    ck_assert(may("jane", AUTHENTICATED, "create", "authorization.k8s.io",
                  "selfsubjectaccessreviews", "", "", ""));
    ck_assert(!may("jane", AUTHENTICATED, "create", "authorization.k8s.io", "subjectaccessreviews",
                   "", "", ""));
}
END_TEST

static bool set_modes(char *modes, struct error **err)
{
    return authorization_configure(&(struct authorization_options){.modes = modes}, err);
}

START_TEST(test_modes)
{
    struct error *err = NULL;
    ck_assert(set_modes("AlwaysAllow", &err));
    ck_assert(may("jane", AUTHENTICATED, "get", "", "pods", "", "default", "web"));
    ck_assert(set_modes("Node,AlwaysDeny", &err));
    ck_assert(!may_path("jane", AUTHENTICATED, "get", "/apis/apps/v1"));
    ck_assert(may("system:node:n1", "system:nodes", "get", "", "nodes", "", "", "n1"));
    ck_assert(may("admin", "system:masters", "get", "", "pods", "", "default", "web"));
    ck_assert(set_modes("RBAC", &err));
    ck_assert(may_path("jane", AUTHENTICATED, "get", "/apis/apps/v1"));
    ck_assert(!may("system:node:n1", "system:nodes", "get", "", "nodes", "", "", "n1"));
    ck_assert(!set_modes("RBAC,ABAC", &err));
    ck_assert_ptr_nonnull(strstr(err->message, "Unsupported value: \"ABAC\""));
    error_free(err);
}
END_TEST

START_TEST(test_anonymous)
{
    ck_assert(may_path(ANONYMOUS, "get", "/healthz"));
    ck_assert(may_path(ANONYMOUS, "get", "/livez"));
    ck_assert(may_path(ANONYMOUS, "get", "/readyz"));
    ck_assert(may_path(ANONYMOUS, "get", "/version"));
    ck_assert(!may_path(ANONYMOUS, "get", "/readyz/etcd"));
    ck_assert(!may_path(ANONYMOUS, "get", "/metrics"));
    ck_assert(!may_path(ANONYMOUS, "get", "/apis"));
    ck_assert(!may(ANONYMOUS, "get", "", "pods", "", "default", "web"));
    ck_assert(
        !may(ANONYMOUS, "create", "authorization.k8s.io", "selfsubjectaccessreviews", "", "", ""));
}
END_TEST

#define SCHEDULER "system:kube-scheduler", AUTHENTICATED

START_TEST(test_scheduler)
{
    ck_assert(may(SCHEDULER, "list", "", "pods", "", "", ""));
    ck_assert(may(SCHEDULER, "create", "", "pods", "binding", "default", "web"));
    ck_assert(may(SCHEDULER, "patch", "", "pods", "status", "default", "web"));
    ck_assert(!may(SCHEDULER, "create", "", "pods", "", "default", ""));
    ck_assert(!may(SCHEDULER, "get", "", "secrets", "", "default", "s"));
    ck_assert(may(SCHEDULER, "create", "", "events", "", "default", ""));
    ck_assert(may(SCHEDULER, "patch", "events.k8s.io", "events", "", "default", "e"));
    ck_assert(may(SCHEDULER, "update", "coordination.k8s.io", "leases", "", "kube-system",
                  "kube-scheduler"));
    ck_assert(!may(SCHEDULER, "update", "coordination.k8s.io", "leases", "", "kube-node-lease",
                   "worker-1"));
    ck_assert(may(SCHEDULER, "create", "coordination.k8s.io", "leases", "", "kube-system", ""));
}
END_TEST

#define MANAGER      "system:kube-controller-manager", AUTHENTICATED
#define REPLICA_SETS "system:serviceaccount:kube-system:replicaset-controller", AUTHENTICATED

START_TEST(test_controller_manager)
{
    ck_assert(may(MANAGER, "watch", "example.com", "things", "", "", ""));
    ck_assert(may(MANAGER, "create", "", "serviceaccounts", "", "x", ""));
    ck_assert(may(MANAGER, "create", "", "serviceaccounts", "token", "kube-system", "a"));
    ck_assert(may(REPLICA_SETS, "create", "", "pods", "", "default", ""));
    ck_assert(!may(REPLICA_SETS, "patch", "", "nodes", "", "", "n1"));
    ck_assert(!may(MANAGER, "create", "", "pods", "", "default", ""));
    ck_assert(!may(MANAGER, "deletecollection", "example.com", "things", "", "x", ""));
    ck_assert(!may(MANAGER, "create", "", "pods", "exec", "x", "web"));
    ck_assert(!may(MANAGER, "create", "", "nodes", "", "", ""));
    ck_assert(!may(MANAGER, "impersonate", "", "users", "", "", "jane"));
}
END_TEST

START_TEST(test_proxy)
{
    ck_assert(may("system:kube-proxy", AUTHENTICATED, "watch", "", "services", "", "", ""));
    ck_assert(may("system:kube-proxy", AUTHENTICATED, "list", "discovery.k8s.io", "endpointslices",
                  "", "", ""));
    ck_assert(may("system:kube-proxy", AUTHENTICATED, "get", "", "nodes", "", "", "n1"));
    ck_assert(!may("system:kube-proxy", AUTHENTICATED, "update", "", "services", "", "x", "web"));
    ck_assert(may("system:kube-proxy", AUTHENTICATED, "list", "networking.k8s.io", "networkpolicies",
                  "", "", ""));
    ck_assert(may("system:kube-proxy", AUTHENTICATED, "watch", "networking.skiff.dev", "pods", "", "", ""));
    ck_assert(!may("system:kube-proxy", AUTHENTICATED, "watch", "", "pods", "", "", ""));
    ck_assert(!may("system:kube-proxy", AUTHENTICATED, "list", "", "secrets", "", "", ""));
}
END_TEST

#define NODE "system:node:n1", "system:nodes," AUTHENTICATED

START_TEST(test_node)
{
    ck_assert(may(NODE, "create", "", "nodes", "", "", ""));
    ck_assert(may(NODE, "patch", "", "nodes", "status", "", "n1"));
    ck_assert(!may(NODE, "patch", "", "nodes", "status", "", "n2"));
    ck_assert(!may(NODE, "delete", "", "nodes", "", "", "n2"));
    ck_assert(may(NODE, "update", "coordination.k8s.io", "leases", "", "kube-node-lease", "n1"));
    ck_assert(!may(NODE, "update", "coordination.k8s.io", "leases", "", "kube-node-lease", "n2"));
    ck_assert(!may(NODE, "update", "coordination.k8s.io", "leases", "", "kube-system", "n1"));
    ck_assert(may(NODE, "get", "", "nodes", "", "", "n1"));
    ck_assert(!may(NODE, "get", "", "nodes", "", "", "n2"));
    ck_assert(!may(NODE, "list", "", "nodes", "", "", ""));
    ck_assert(!may(NODE, "list", "", "pods", "", "", ""));
    ck_assert(!may(NODE, "get", "", "pods", "", "default", "web"));
    ck_assert(!may(NODE, "get", "", "serviceaccounts", "", "default", "default"));
    ck_assert(!may(NODE, "get", "", "persistentvolumes", "", "", "v"));
    ck_assert(!may(NODE, "get", "storage.k8s.io", "volumeattachments", "", "", "a"));
    ck_assert(may(NODE, "delete", "", "pods", "", "default", "web"));
    ck_assert(!may(NODE, "patch", "", "pods", "", "default", "web"));
    ck_assert(
        !may(NODE, "get", "", "secrets", "", "default", "s")); /* no pod on the node refers to it */
    ck_assert(!may(NODE, "list", "", "secrets", "", "default", ""));
    ck_assert(!may(NODE, "list", "", "configmaps", "", "", ""));
    ck_assert(!may(NODE, "create", "apps", "deployments", "", "default", ""));
    ck_assert(may_path(NODE, "get", "/api"));
    /* The name alone makes no node. */
    ck_assert(!may("system:node:n1", AUTHENTICATED, "list", "", "pods", "", "", ""));
    ck_assert(!may("n1", "system:nodes," AUTHENTICATED, "list", "", "pods", "", "", ""));
}
END_TEST

static bool may_select(const char *verb, const char *group, const char *resource,
                       const char *selector)
{
    struct question q;
    question(&q, NODE, verb, group, resource, "", "", "");
    q.a.field_selector = selector;
    cleanup_buf struct buf reason = {0};
    bool ok = auth_allowed(&q.a, &reason);
    api_user_clear(&q.user);
    return ok;
}

START_TEST(test_node_selects)
{
    ck_assert(may_select("list", "", "pods", "spec.nodeName=n1"));
    ck_assert(may_select("watch", "", "pods", "status.phase!=Failed,spec.nodeName==n1"));
    ck_assert(!may_select("list", "", "pods", "spec.nodeName=n2"));
    ck_assert(!may_select("list", "", "pods", "spec.nodeName!=n1"));
    ck_assert(!may_select("list", "", "pods", "spec.nodeName=n1\\,"));
    ck_assert(!may_select("list", "", "pods", "status.phase=Running"));
    ck_assert(may_select("deletecollection", "resource.k8s.io", "resourceslices", "spec.nodeName=n1"));
    ck_assert(!may_select("deletecollection", "resource.k8s.io", "resourceslices", ""));
}
END_TEST

/* --- what pods refer to --- */

static void note_reference(void *ctx, const char *resource, const char *name)
{
    buf_printf(ctx, "%s/%s ", resource, name);
}

static char *references(const char *pod)
{
    cleanup_json cJSON *json = json_parse(pod, strlen(pod), NULL);
    ck_assert_ptr_nonnull(json);
    struct buf out = {0};
    pod_visit_references(json, note_reference, &out);
    return buf_take(&out);
}

static void check_references(const char *spec, const char *want)
{
    cleanup_free char *pod = mem_printf("{\"metadata\":{\"name\":\"p\"},\"spec\":%s}", spec);
    cleanup_free char *found = references(pod);
    ck_assert_str_eq(found, want);
}

START_TEST(test_references)
{
    check_references("{\"containers\":[{\"name\":\"c\"}],\"volumes\":[{\"emptyDir\":{}}]}", "");
    check_references("{\"serviceAccountName\":\"a\",\"imagePullSecrets\":[{\"name\":\"p\"}]}",
                     "serviceaccounts/a secrets/p ");
    check_references("{\"initContainers\":[{\"env\":[{\"valueFrom\":{\"secretKeyRef\":{\"name\":\"s\"}}}]}],"
                     "\"containers\":[{\"envFrom\":[{\"configMapRef\":{\"name\":\"c\"}},{\"secretRef\":{\"name\":\"t\"}}]}],"
                     "\"ephemeralContainers\":[{\"env\":[{\"valueFrom\":{\"configMapKeyRef\":{\"name\":\"d\"}}}]}]}",
                     "secrets/s configmaps/c secrets/t configmaps/d ");
    check_references("{\"volumes\":[{\"secret\":{\"secretName\":\"s\"}},{\"configMap\":{\"name\":\"c\"}},"
                     "{\"csi\":{\"driver\":\"d\"}},{\"csi\":{\"nodePublishSecretRef\":{\"name\":\"n\"}}},"
                     "{\"iscsi\":{\"secretRef\":{\"name\":\"i\"}}},{\"azureFile\":{\"secretName\":\"z\"}},"
                     "{\"persistentVolumeClaim\":{\"claimName\":\"v\"}},{\"name\":\"e\",\"ephemeral\":{}}]}",
                     "secrets/s configmaps/c csidrivers/d secrets/n secrets/i secrets/z "
                     "persistentvolumeclaims/v persistentvolumeclaims/p-e ");
    check_references("{\"volumes\":[{\"projected\":{\"sources\":[{\"secret\":{\"name\":\"s\"}},"
                     "{\"configMap\":{\"name\":\"c\"}},{\"clusterTrustBundle\":{\"signerName\":\"x\"}},"
                     "{\"serviceAccountToken\":{}}]}}],\"resourceClaims\":[{\"resourceClaimName\":\"r\"}]}",
                     "secrets/s configmaps/c clustertrustbundles/ serviceaccounts/ resourceclaims/r ");
}
END_TEST

static void check_message(const char *verb, const char *group, const char *resource,
                          const char *sub, const char *ns, const char *name, const char *want,
                          const char *details)
{
    struct question q;
    question(&q, "jane", AUTHENTICATED, verb, group, resource, sub, ns, name);
    cleanup_error struct error *err = NULL;
    auth_forbidden(&err, &q.a, "");
    ck_assert_int_eq(err->code, 403);
    ck_assert_str_eq(err->reason, "Forbidden");
    ck_assert_str_eq(err->message, want);
    ck_assert_str_eq(err->details, details);
    api_user_clear(&q.user);
}

START_TEST(test_messages)
{
    check_message("list", "", "pods", "", "y", "",
                  "pods is forbidden: User \"jane\" cannot list resource \"pods\" in API group "
                  "\"\" in the namespace \"y\"",
                  "{\"kind\":\"pods\"}");
    check_message("list", "", "nodes", "", "", "",
                  "nodes is forbidden: User \"jane\" cannot list resource \"nodes\" in API group "
                  "\"\" at the cluster scope",
                  "{\"kind\":\"nodes\"}");
    check_message("patch", "apps", "deployments", "scale", "y", "web",
                  "deployments.apps \"web\" is forbidden: User \"jane\" cannot patch resource "
                  "\"deployments/scale\" in API "
                  "group \"apps\" in the namespace \"y\"",
                  "{\"name\":\"web\",\"group\":\"apps\",\"kind\":\"deployments\"}");
    struct question q;
    question(&q, "system:anonymous", "", "get", "", "", "", "", "");
    q.a.is_resource = false;
    q.a.path = "/metrics";
    cleanup_error struct error *err = NULL;
    auth_forbidden(&err, &q.a, NULL);
    ck_assert_str_eq(err->message,
                     "forbidden: User \"system:anonymous\" cannot get path \"/metrics\"");
    api_user_clear(&q.user);
}
END_TEST

START_TEST(test_rules)
{
    struct rbac_rule rule = {
        .verbs = (char *[]){"get", NULL},
        .groups = (char *[]){"", "apps", NULL},
        .resources = (char *[]){"pods/log", "*/scale", NULL},
        .names = (char *[]){"web", NULL},
    };
    struct question q;
    question(&q, "jane", "", "get", "", "pods", "log", "y", "web");
    ck_assert(rbac_rule_allows(&rule, &q.a));
    q.a.name = "other";
    ck_assert(!rbac_rule_allows(&rule, &q.a));
    q.a.name = "web";
    q.a.subresource = "";
    ck_assert(!rbac_rule_allows(&rule, &q.a));
    q.a.resource = "deployments";
    q.a.subresource = "scale";
    q.a.group = "apps";
    ck_assert(rbac_rule_allows(&rule, &q.a));
    q.a.group = "batch";
    ck_assert(!rbac_rule_allows(&rule, &q.a));
    api_user_clear(&q.user);
}
END_TEST

/* --- reviews --- */

static cJSON *review(const char *kind, const char *user, const char *groups, const char *spec,
                     struct error **err)
{
    struct resource r = {
        .group = "authorization.k8s.io", .version = "v1", .kind = kind, .plural = ""};
    struct question q;
    question(&q, user, groups, "", "", "", "", "", "");
    struct api_request req = {.resource = &r, .user = q.user, .info = {.ns = "y"}};
    cJSON *object = cJSON_CreateObject();
    cJSON *parsed = json_parse(spec, strlen(spec), NULL);
    ck_assert_ptr_nonnull(parsed);
    json_map_set(object, "spec", parsed);
    bool ok = access_review(&req, object, err);
    api_user_clear(&q.user);
    if (ok)
        return object;
    cJSON_Delete(object);
    return NULL;
}

#define PODS "\"resourceAttributes\":{\"namespace\":\"y\",\"verb\":\"list\",\"resource\":\"pods\"}"

START_TEST(test_reviews)
{
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *a =
        review("SelfSubjectAccessReview", "admin", "system:masters", "{" PODS "}", &err);
    ck_assert(json_bool(a, "status.allowed", false));
    cleanup_json cJSON *b =
        review("SelfSubjectAccessReview", "jane", AUTHENTICATED, "{" PODS "}", &err);
    ck_assert(!json_bool(b, "status.allowed", true));
    cleanup_json cJSON *c = review("SubjectAccessReview", "admin", "system:masters",
                                   "{\"user\":\"system:kube-scheduler\"," PODS "}", &err);
    ck_assert(json_bool(c, "status.allowed", false));
    cleanup_json cJSON *d =
        review("SelfSubjectRulesReview", "jane", AUTHENTICATED, "{\"namespace\":\"y\"}", &err);
    ck_assert_int_gt(cJSON_GetArraySize(json_path(d, "status.nonResourceRules")), 0);
    ck_assert_int_eq(cJSON_GetArraySize(json_path(d, "status.resourceRules")), 2);
    cleanup_json cJSON *e = review("SelfSubjectReview", "jane", AUTHENTICATED, "{}", &err);
    ck_assert_str_eq(json_str(e, "status.userInfo.username"), "jane");
    ck_assert_ptr_null(err);
    ck_assert_ptr_null(review("SelfSubjectAccessReview", "jane", AUTHENTICATED, "{}", &err));
    ck_assert_int_eq(err->code, 422);
}
END_TEST

#define NODE_PODS(selector)                                                                        \
    "{\"user\":\"system:node:n1\",\"groups\":[\"system:nodes\"],\"resourceAttributes\":{"                \
    "\"verb\":\"list\",\"resource\":\"pods\",\"fieldSelector\":" selector "}}"

START_TEST(test_reviews_select)
{
    static const struct {
        const char *spec;
        bool allowed;
    } cases[] = {
        {NODE_PODS("{\"rawSelector\":\"spec.nodeName=n1\"}"), true},
        {NODE_PODS("{\"rawSelector\":\"spec.nodeName=n2\"}"), false},
        {NODE_PODS("{\"requirements\":[{\"key\":\"spec.nodeName\",\"operator\":\"In\",\"values\":[\"n1\"]}]}"),
         true},
        {NODE_PODS("{\"requirements\":[{\"key\":\"spec.nodeName\",\"operator\":\"NotIn\",\"values\":[\"n1\"]}]}"),
         false},
        {NODE_PODS("{\"requirements\":[{\"key\":\"spec.nodeName\",\"operator\":\"In\",\"values\":[\"n1\",\"n2\"]}]}"),
         false},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_error struct error *err = NULL;
        cleanup_json cJSON *r =
            review("SubjectAccessReview", "admin", "system:masters", cases[i].spec, &err);
        ck_assert_msg(r != NULL, "%s", error_message(err));
        ck_assert_msg(json_bool(r, "status.allowed", !cases[i].allowed) == cases[i].allowed, "%s",
                      cases[i].spec);
    }
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(review("SubjectAccessReview", "admin", "system:masters",
                              NODE_PODS("{\"rawSelector\":\"a=b\",\"requirements\":[{\"key\":\"a\"}]}"),
                              &err));
    ck_assert_ptr_nonnull(strstr(err->message, "may not specified at the same time as requirements"));
}
END_TEST

static void setup(void)
{
    rbac_start();
}

int main(void)
{
    Suite *s = suite_create("auth");
    TCase *t = tcase_create("rules");
    tcase_add_unchecked_fixture(t, setup, NULL);
    tcase_add_test(t, test_masters);
    tcase_add_test(t, test_nobody);
    tcase_add_test(t, test_anonymous);
    tcase_add_test(t, test_modes);
    tcase_add_test(t, test_scheduler);
    tcase_add_test(t, test_controller_manager);
    tcase_add_test(t, test_proxy);
    tcase_add_test(t, test_node);
    tcase_add_test(t, test_node_selects);
    tcase_add_test(t, test_references);
    tcase_add_test(t, test_messages);
    tcase_add_test(t, test_rules);
    tcase_add_test(t, test_reviews);
    tcase_add_test(t, test_reviews_select);
    suite_add_tcase(s, t);
    return suite_run(s);
}
