/* The chain of authorizers: its configuration, a webhook in this process, and access reviews. */
#include <unistd.h>
#include "apiserver/auth/authorizers.h"
#include "apiserver/auth/review_cache.h"
#include "common/linux/remove_tree.h"
#include "tests/unit/apiserver/access.h"
#include "tests/unit/suite.h"

#define ALLOWED  "{'allowed':true}"
#define SILENT   "{'allowed':false}"
#define DENIED   "{'allowed':false,'denied':true}"
#define BROKEN   NULL
#define GET_PODS ALLOW("'get'", "''", "'pods'")
#define RBAC     "{'type':'RBAC','name':'rbac'}"
#define CONDITIONS(list)                                                                           \
    "{'matchConditionSubjectAccessReviewVersion':'v1','matchConditions':[" list "]}"
#define CONDITION(expression) "{'expression':'" expression "'}"
#define UNDEFINED             CONDITION("request.groups[9] == request.user")

static char directory[] = "/tmp/skiff-authorizers-XXXXXX", *kubeconfig, *config_file;
static struct httpd *server;
static _Atomic(const char *) answer;
static _Atomic(cJSON *) last_review;
static atomic_int calls;

static void answer_review(struct httpd_request *r, void *unused)
{
    (void)unused;
    size_t length;
    const char *body = httpd_body(r, &length);
    cJSON_Delete(atomic_exchange(&last_review, json_parse(body, length, NULL)));
    calls++;
    cleanup_json cJSON *review = quoted_json("{'status':%s}", answer ? answer : "{}");
    fake_reply(r, answer ? 200 : 400, review);
}

static void write_json(const char *path, cJSON *taken)
{
    cleanup_json cJSON *json = taken;
    cleanup_free char *text = json_text(json);
    ck_assert(buf_write_file_atomic(path, text, strlen(text), 0600, NULL));
}

static void start_webhook(void)
{
    server = httpd_start(
        &(struct httpd_options){
            .address = "127.0.0.1:0", .threads = 1, .max_body = 65536, .handler = answer_review},
        NULL);
    ck_assert(server && mkdtemp(directory));
    kubeconfig = mem_printf("%s/kubeconfig", directory);
    config_file = mem_printf("%s/config", directory);
    write_json(kubeconfig,
               quoted_json("{'clusters':[{'name':'c','cluster':{'server':'http://127.0.0.1:%d'}}],"
                           "'contexts':[{'name':'c','context':{'cluster':'c'}}],"
                           "'current-context':'c'}",
                           httpd_port(server)));
}

static void stop_webhook(void)
{
    httpd_stop(server);
    ck_assert(remove_tree(directory, NULL));
}

static cJSON *config_of(const char *authorizers)
{
    return quoted_json("{'apiVersion':'apiserver.config.k8s.io/v1',"
                       "'kind':'AuthorizationConfiguration','authorizers':[%s]}",
                       authorizers);
}

/* A webhook with these changes to its settings, and then RBAC. */
static cJSON *config_with_webhook(const char *changes)
{
    cleanup_free char *base =
        mem_printf("{'timeout':'30s','subjectAccessReviewVersion':'v1','failurePolicy':'NoOpinion',"
                   "'connectionInfo':{'type':'KubeConfigFile','kubeConfigFile':'%s'}}",
                   kubeconfig);
    cJSON *config = config_of("{'type':'Webhook','name':'w'}," RBAC);
    json_set(json_get(config, "authorizers")->child, "webhook", patched_json(base, changes));
    return config;
}

static void configure(const char *changes)
{
    write_json(config_file, config_with_webhook(changes));
    struct error *err = NULL;
    bool ok =
        authorization_configure(&(struct authorization_options){.config_file = config_file}, &err);
    assert_outcome(0, ok, err, NULL);
}

/* Jane gets the pod x/p. */
static bool authorize(unsigned flags, const char *audited, struct error **err)
{
    struct api_request request = {.user = user_of("{'username':'jane','groups':['g']}"),
                                  .info = {.is_resource = true,
                                           .path = "",
                                           .verb = "get",
                                           .group = "",
                                           .version = "v1",
                                           .ns = "x",
                                           .resource = "pods",
                                           .subresource = "",
                                           .name = "p"}};
    bool ok = auth_authorize_with(&request, flags | AUTH_EXPLAIN, err);
    ck_assert_pstr_eq(json_map_str(request.annotations, "authorization.k8s.io/decision"), audited);
    cJSON_Delete(request.annotations);
    api_user_clear(&request.user);
    return ok;
}

static const struct {
    const char *settings, *answer;
    bool rbac_allows;
    int calls; /* for two requests */
    const char *audited, *refusal;
} decisions[] = {
    {"{}", ALLOWED, false, 1, "allow", NULL},
    {"{}", SILENT, true, 1, "allow", NULL},
    {"{}", "{'allowed':false,'reason':'not today'}", false, 1, "forbid", "\"x\": not today"},
    {"{}", DENIED, true, 1, "forbid", "is forbidden"},
    {"{}", "{'allowed':true,'denied':true}", true, 1, NULL, "both allowed and denied"},
    {"{}", BROKEN, true, 2, "allow", NULL},
    {"{}", BROKEN, false, 2, NULL, ""},
    {"{'failurePolicy':'Deny'}", BROKEN, true, 2, NULL, ""},
    {"{'cacheAuthorizedRequests':false}", ALLOWED, false, 2, "allow", NULL},
    {"{'cacheAuthorizedRequests':false}", DENIED, true, 1, "forbid", "is forbidden"},
    {"{'cacheUnauthorizedRequests':false}", DENIED, true, 2, "forbid", "is forbidden"},
    {"{'authorizedTTL':'1ms'}", ALLOWED, false, 2, "allow", NULL},
    {"{'unauthorizedTTL':'1ms'}", DENIED, true, 2, "forbid", "is forbidden"},
    {CONDITIONS(CONDITION("has(request.resourceAttributes)")), ALLOWED, false, 1, "allow", NULL},
    {CONDITIONS(CONDITION("true") "," CONDITION("false")), DENIED, true, 0, "allow", NULL},
    {CONDITIONS(UNDEFINED "," CONDITION("false")), ALLOWED, false, 0, "forbid", "is forbidden"},
    {CONDITIONS(UNDEFINED), ALLOWED, false, 0, NULL, "cel evaluation error"},
    {CONDITIONS(UNDEFINED), DENIED, true, 0, "allow", NULL},
    {"{'failurePolicy':'Deny','matchConditionSubjectAccessReviewVersion':'v1',"
     "'matchConditions':[" UNDEFINED "]}",
     ALLOWED, true, 0, NULL, "cel evaluation error"},
};

START_TEST(the_first_authorizer_with_an_opinion_decides)
{
    configure(decisions[_i].settings);
    grant("jane", "x", decisions[_i].rbac_allows ? GET_PODS : "");
    answer = decisions[_i].answer;
    for (int request = 0; request < 2; request++) {
        struct error *err = NULL;
        bool ok = authorize(AUTH_MAY_WAIT, decisions[_i].audited, &err);
        assert_outcome((size_t)_i, ok, err, decisions[_i].refusal);
        time_sleep_ms(2);
    }
    ck_assert_int_eq(calls, decisions[_i].calls);
    cleanup_buf struct buf metrics = {0};
    metrics_render(&metrics);
    cleanup_free char *line = mem_printf(
        "apiserver_authorization_webhook_evaluations_total{name=\"w\",result=\"%s\"} %d\n",
        answer ? "success" : "error", calls);
    ck_assert_msg(!calls || strstr(metrics.data, line), "no metric %s", line);
}
END_TEST

START_TEST(a_thread_that_must_not_wait_uses_only_the_cache)
{
    ck_assert(authorization_configure(&(struct authorization_options){.modes = "Webhook,RBAC",
                                                                      .webhook_file = kubeconfig,
                                                                      .authorized_ttl_ms = 600000},
                                      NULL));
    grant("jane", "x", GET_PODS);
    answer = ALLOWED;
    cleanup_error struct error *err = NULL;
    ck_assert(!authorize(0, NULL, &err) && error_is(err, AUTH_MUST_WAIT) && calls == 0);
    ck_assert(authorize(AUTH_MAY_WAIT, "allow", NULL) && authorize(0, "allow", NULL));
    ck_assert_int_eq(calls, 1);
    ck_assert_str_eq(json_str(last_review, "apiVersion"), "authorization.k8s.io/v1beta1");
    assert_json(0, json_path(last_review, "spec.group"), "['g']");
}
END_TEST

static cJSON *review_access(const char *kind, const char *spec, struct error **err)
{
    struct api_request request = {.resource = &(struct resource){.kind = kind},
                                  .user = user_of("{'username':'asker'}"),
                                  .info.ns = "x"};
    cleanup_json cJSON *review = quoted_json("{'spec':%s}", spec);
    bool ok = access_review(&request, review, err);
    api_user_clear(&request.user);
    return ok ? json_dup(json_get(review, "status")) : NULL;
}

#define GET_SECRET  ALLOW_NAMED("'get'", "''", "'secrets'", "'s'")
#define GET_PATH    ALLOW_URLS("'get'", "'/b'")
#define PATH        "'nonResourceAttributes':{'path':'/a','verb':'get'}"
#define PODS_IN(ns) "'resourceAttributes':{'namespace':'" ns "','verb':'get','resource':'pods'}"

/* The cache must tell these apart, too. */
START_TEST(the_webhook_learns_every_attribute)
{
    static const char *const specs[] = {
        "{'user':'jane'," PATH "}",
        "{'user':'jane','uid':'1','groups':['a','b'],'extra':{'k':['v']}," PATH "}",
        "{'user':'jane','resourceAttributes':{'namespace':'x','verb':'get','group':'apps',"
        "'version':'v1','resource':'deployments','subresource':'scale','name':'d'}}",
        "{'user':'jane','resourceAttributes':{'verb':'list','version':'v1','resource':'pods',"
        "'fieldSelector':{'requirements':[{'key':'a','operator':'In','values':['1,b=2']},"
        "{'key':'c','operator':'NotIn','values':['3']}]},"
        "'labelSelector':{'requirements':[{'key':'l','operator':'In','values':['1','2']}]}}}",
    };
    configure("{}");
    answer = ALLOWED;
    for (size_t i = 0; i < ARRAY_LEN(specs); i++) {
        cleanup_json cJSON *status = review_access("SubjectAccessReview", specs[i], NULL);
        assert_json(i, status, ALLOWED);
        assert_json(i, json_get(last_review, "spec"), specs[i]);
    }
}
END_TEST

START_TEST(a_review_reports_the_decision_for_the_right_user)
{
    static const struct {
        const char *kind, *spec, *answer, *status, *refusal;
    } rows[] = {
        {"SubjectAccessReview", "{'user':'jane'," PODS_IN("x") "}", SILENT,
         "{'allowed':true,'reason':'RBAC: allowed by RoleBinding \\'granted/x\\' of "
         "Role \\'granted\\' to User \\'jane\\''}",
         NULL},
        {"SubjectAccessReview", "{'user':'jane'," PODS_IN("y") "}", SILENT, SILENT, NULL},
        {"SubjectAccessReview", "{'groups':['g']," PATH "}", DENIED, DENIED, NULL},
        {"SelfSubjectAccessReview", "{'user':'jane'," PODS_IN("x") "}", SILENT, SILENT, NULL},
        {"LocalSubjectAccessReview", "{'user':'bob'," PODS_IN("x") "}", ALLOWED, ALLOWED, NULL},
        {"LocalSubjectAccessReview", "{'user':'bob'," PODS_IN("y") "}", ALLOWED, NULL,
         "must match metadata.namespace"},
        {"SubjectAccessReview", "{" PATH "}", ALLOWED, NULL, "at least one of user or group"},
        {"SubjectAccessReview", "{'user':'bob'}", ALLOWED, NULL, "exactly one of"},
        {"SubjectAccessReview", "{'user':'bob'," PATH "," PODS_IN("x") "}", ALLOWED, NULL,
         "in combination with"},
        {"SubjectAccessReview", "{'user':'bob','resourceAttributes':{'labelSelector':{}}}", ALLOWED,
         NULL, "requirements or rawSelector is required"},
        {"SelfSubjectRulesReview", "{}", ALLOWED, NULL, "no namespace"},
        {"SelfSubjectRulesReview", "{'namespace':'x'}", ALLOWED,
         "{'resourceRules':[" GET_SECRET "],'nonResourceRules':[" GET_PATH "],'incomplete':true,"
         "'evaluationError':'webhook authorizer does not support user rule resolution'}",
         NULL},
    };
    configure("{}");
    grant("jane", "x", GET_PODS);
    grant("asker", "", GET_SECRET "," GET_PATH);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        answer = rows[i].answer;
        struct error *err = NULL;
        cleanup_json cJSON *status = review_access(rows[i].kind, rows[i].spec, &err);
        assert_outcome(i, status != NULL, err, rows[i].refusal);
        if (status)
            assert_json(i, status, rows[i].status);
    }
}
END_TEST

static void assert_refused(size_t row, cJSON *taken, const char *refusal)
{
    cleanup_json cJSON *config = taken;
    cleanup_free char *text = json_text(config);
    struct error *err = NULL;
    bool ok = authorizers_parse(text, &err) != NULL;
    assert_outcome(row, ok, err, refusal);
}

START_TEST(a_mistaken_file_is_refused)
{
    static const struct {
        const char *text, *refusal; /* authorizers, or the changes to a webhook */
    } lists[] = {{"", "at least one authorization mode"},
                 {"{'type':'RBAC'}", "[0].name: Required"},
                 {"{'type':'RBAC','name':'R_'}", "authorizer name is invalid"},
                 {"{'type':'ABAC','name':'a'}", "[0].type: Unsupported"},
                 {RBAC ",{'type':'Node','name':'rbac'}", "[1].name: Duplicate"},
                 {RBAC ",{'type':'RBAC','name':'b'}", "[1].type: Duplicate"},
                 {"{'type':'Webhook','name':'w'}", "required when type=Webhook"},
                 {"{'type':'Node','name':'n','webhook':{}}", "may only be specified when"}},
      webhooks[] = {
          {"{'timeout':'0s'}", "must be > 0s"},
          {"{'timeout':'31s'}", "<= 30s"},
          {"{'failurePolicy':'Allow'}", "failurePolicy"},
          {"{'subjectAccessReviewVersion':'v2'}", "subjectAccessReviewVersion"},
          {"{'connectionInfo':{'type':'InClusterConfig'}}", "connectionInfo.type"},
          {"{'connectionInfo':{'kubeConfigFile':null}}", "kubeConfigFile: Required"},
          {"{'connectionInfo':{'kubeConfigFile':'a'}}", "must be an absolute path"},
          {"{'connectionInfo':{'kubeConfigFile':'/dev/null/a'}}", "error loading file"},
          {"{'matchConditions':[" CONDITION("true") "]}", "matchConditionSubjectAccessReview"},
          {CONDITIONS(CONDITION("true") "," CONDITION("true")), "Duplicate"},
          {CONDITIONS(CONDITION("1 +")), "matchConditions[0]"},
      };
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        assert_refused(i, config_of(lists[i].text), lists[i].refusal);
    for (size_t i = 0; i < ARRAY_LEN(webhooks); i++)
        assert_refused(i, config_with_webhook(webhooks[i].text), webhooks[i].refusal);
}
END_TEST

START_TEST(mistaken_flags_are_refused)
{
    const struct {
        struct authorization_options options;
        const char *refusal;
    } rows[] = {
        {{.config_file = config_file, .modes = "RBAC"}, "can not be specified when"},
        {{.config_file = config_file, .webhook_file = kubeconfig}, "can not be specified when"},
        {{.config_file = config_file, .webhook_version = "v1"}, "can not be specified when"},
        {{.modes = "Webhook"}, "webhook-config-file: Required"},
        {{.modes = "RBAC", .webhook_file = kubeconfig}, "without mode Webhook"},
        {{.webhook_version = "v2"}, "webhook-version: Unsupported"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct error *err = NULL;
        bool ok = authorization_configure(&rows[i].options, &err);
        assert_outcome(i, ok, err, rows[i].refusal);
    }
}
END_TEST

/* So many questions that they share buckets, and the oldest are forgotten. */
START_TEST(the_cache_is_bounded_and_never_gives_another_answer)
{
    enum { QUESTIONS = 20000, CAPACITY = 8192, RECENT = 100 };
    struct review_cache *cache = review_cache_new();
    int known = 0;
    for (int i = 0; i < 2 * QUESTIONS; i++) {
        cleanup_json cJSON *text = quoted_json("'%d'", i % QUESTIONS);
        if (i < QUESTIONS) {
            review_cache_put(cache, text->valuestring, text, 600000);
            continue;
        }
        cleanup_json cJSON *found = review_cache_get(cache, text->valuestring);
        ck_assert(found ? json_equal(found, text) : i < 2 * QUESTIONS - RECENT);
        known += found != NULL;
    }
    ck_assert_int_le(known, CAPACITY);
    review_cache_free(cache);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("authorizers");
    TCase *t = tcase_create("authorizers");
    tcase_add_checked_fixture(t, start_webhook, stop_webhook);
    tcase_add_loop_test(t, the_first_authorizer_with_an_opinion_decides, 0, ARRAY_LEN(decisions));
    tcase_add_test(t, a_thread_that_must_not_wait_uses_only_the_cache);
    tcase_add_test(t, the_webhook_learns_every_attribute);
    tcase_add_test(t, a_review_reports_the_decision_for_the_right_user);
    tcase_add_test(t, a_mistaken_file_is_refused);
    tcase_add_test(t, mistaken_flags_are_refused);
    tcase_add_test(t, the_cache_is_bounded_and_never_gives_another_answer);
    suite_add_tcase(s, t);
    return suite_run(s);
}
