/* Whom the kubelet's server lets in, by bearer token, and what it asks the API server. */
#include "common/base/text.h"
#include "common/http/http_client.h"
#include "kubelet/server/auth.h"
#include "tests/unit/suite.h"
#include "tests/unit/tables.h"

/* The API server. A token is its user's name. An "admin" is in system:masters, and a "revocable"
 * user has a certificate that may be revoked. */
static _Atomic(const char *) permitted; /* "USER VERB SUBRESOURCE" */
static atomic_int failure_code, reviews;
static _Atomic(cJSON *) last_access_review;

static cJSON *review(void *userdata, const char *method, const char *path, const char *type,
                     const cJSON *body, struct error **err)
{
    (void)userdata, (void)method, (void)type;
    const char *token = json_str(body, "spec.token");
    reviews++;
    if (failure_code) {
        error_set(err, failure_code, "", "told to fail");
        return NULL;
    }
    if (strstr(path, "/tokenreviews"))
        return quoted_json("{'status':{'authenticated':%s,'user':{'username':'%s','uid':'1',"
                           "'groups':['%s'],'extra':{'%s':['1']}}}}",
                           same_text(token, "forged") ? "false" : "true", token,
                           strstr(token, "admin") ? "system:masters" : "g",
                           strstr(token, "revocable") ? "skiff.local/certificate" : "k");
    cJSON_Delete(atomic_exchange(&last_access_review, json_dup(body)));
    cleanup_free char *asked = mem_printf("%s %s %s", json_str(body, "spec.user"),
                                          json_str(body, "spec.resourceAttributes.verb"),
                                          json_str(body, "spec.resourceAttributes.subresource"));
    return quoted_json("{'status':{'allowed':%s}}", same_text(asked, permitted) ? "true" : "false");
}

static struct kubelet kubelet = {.node_name = "n1", .api.request = review};
static _Atomic(struct server_auth *) auth;
static struct httpd *server;
static struct http_client *client;

/* As the kubelet does, it asks the API only if what it remembers is not enough. */
static void serve(struct httpd_request *r, void *unused)
{
    static const int codes[] = {[SERVER_ALLOWED] = 200,
                                [SERVER_UNKNOWN_USER] = 401,
                                [SERVER_FORBIDDEN] = 403,
                                [SERVER_REVIEW_FAILED] = 500,
                                [SERVER_MUST_ASK] = 599};
    (void)unused;
    cleanup_free char *known = NULL, *asked = NULL;
    int before = reviews;
    enum server_verdict verdict = server_auth_known(auth, r, &known);
    if (verdict == SERVER_MUST_ASK && reviews == before)
        verdict = server_auth_ask(auth, r, &asked);
    else if (reviews != before) /* it has blocked the I/O thread */
        verdict = SERVER_MUST_ASK;
    httpd_reply(r, codes[verdict], "text/plain", "", 0);
}

static void start(void)
{
    server = httpd_start(
        &(struct httpd_options){.address = "127.0.0.1:0", .threads = 1, .handler = serve}, NULL);
    ck_assert_ptr_nonnull(server);
    client = http_client_new(NULL, 1, 60000);
}

static void stop(void)
{
    http_client_free(client);
    httpd_stop(server);
}

static int status_of(const char *credential, const char *method, const char *path)
{
    cleanup_free char *url = mem_printf("http://127.0.0.1:%d%s", httpd_port(server), path);
    cleanup_free char *header = credential ? mem_printf("Authorization: %s\r\n", credential) : NULL;
    cleanup_http_response struct http_response response = {0};
    ck_assert(http_exchange(client,
                            &(struct http_request){.method = method, .url = url, .headers = header},
                            &response, NULL));
    return response.status;
}

static const struct {
    const char *credential, *method, *path, *permitted;
    bool allows_anonymous;
    int status, reviews;
} rows[] = {
    {"Bearer jane", "GET", "/stats/summary", "jane get stats", false, 200, 2},
    {"bearer   jane", "GET", "/metrics", "jane get metrics", false, 200, 2},
    {"Bearer jane", "GET", "/metrics", "jane get stats", false, 403, 2},
    {"Bearer jane", "GET", "/metrics", "jane get proxy", false, 403, 2},
    {"Bearer jane", "GET", "/metricsx", "jane get metrics", false, 403, 2},
    {"Bearer jane", "GET", "/logs/a", "jane get log", false, 200, 2},
    {"Bearer jane", "POST", "/checkpoint/x/p/c", "jane create checkpoint", false, 200, 2},
    {"Bearer jane", "POST", "/checkpoint/x/p/c", "jane create proxy", false, 403, 2},
    {"Bearer jane", "GET", "/pods", "jane get pods", false, 200, 2},
    {"Bearer jane", "GET", "/pods", "jane get proxy", false, 200, 3},
    {"Bearer jane", "GET", "/pods", "jane get healthz", false, 403, 3},
    {"Bearer jane", "GET", "/healthz", "jane get healthz", false, 200, 2},
    {"Bearer jane", "GET", "/configz", "jane get configz", false, 200, 2},
    {"Bearer jane", "POST", "/exec/x/p/c", "jane create proxy", false, 200, 2},
    {"Bearer jane", "POST", "/exec/x/p/c", "jane get proxy", false, 403, 2},
    {"Bearer admin", "POST", "/exec/x/p/c", "", false, 200, 1},
    {"Bearer forged", "GET", "/pods", "forged get pods", true, 401, 1},
    {"Basic jane", "GET", "/pods", "jane get pods", false, 401, 0},
    {NULL, "GET", "/pods", "system:anonymous get pods", false, 401, 0},
    {NULL, "GET", "/pods", "system:anonymous get pods", true, 200, 1},
    {NULL, "GET", "/metrics", "", true, 403, 1},
};

START_TEST(a_request_is_reviewed_once)
{
    auth = server_auth_new(&kubelet, rows[_i].allows_anonymous);
    permitted = rows[_i].permitted;
    for (int request = 0; request < 2; request++) {
        ck_assert_int_eq(status_of(rows[_i].credential, rows[_i].method, rows[_i].path),
                         rows[_i].status);
        ck_assert_int_eq(reviews, rows[_i].reviews);
    }
}
END_TEST

START_TEST(an_answer_holds_only_for_its_question_and_a_failure_for_none)
{
    auth = server_auth_new(&kubelet, false);
    permitted = "jane get stats";
    ck_assert_int_eq(status_of("Bearer jane", "GET", "/stats"), 200);
    assert_json(
        0, json_get(last_access_review, "spec"),
        "{'user':'jane','uid':'1','groups':['g'],'extra':{'k':['1']},'resourceAttributes':"
        "{'verb':'get','version':'v1','resource':'nodes','subresource':'stats','name':'n1'}}");
    ck_assert_int_eq(status_of("Bearer bob", "GET", "/stats"), 403);
    ck_assert_int_eq(status_of("Bearer jane", "POST", "/stats"), 403);
    permitted = "jane get metrics";
    failure_code = 503;
    ck_assert_int_eq(status_of("Bearer jane", "GET", "/stats"), 200);
    ck_assert_int_eq(status_of("Bearer jane", "GET", "/metrics"), 500);
    ck_assert_int_eq(status_of("Bearer jane", "GET", "/pods"), 500);
    ck_assert_int_eq(status_of("Bearer admin", "GET", "/metrics"), 401);
    failure_code = 0;
    ck_assert_int_eq(status_of("Bearer jane", "GET", "/metrics"), 200);
    ck_assert_int_eq(status_of("Bearer admin", "GET", "/metrics"), 200);
}
END_TEST

START_TEST(a_revoked_administrator_is_soon_refused_unless_the_api_server_is_down)
{
    auth = server_auth_new(&kubelet, false);
    permitted = "revocable-admin get stats";
    ck_assert_int_eq(status_of("Bearer revocable-admin", "GET", "/stats"), 200);
    permitted = "";
    fake_eventually(status_of("Bearer revocable-admin", "GET", "/stats") == 403);
    failure_code = 500;
    ck_assert_int_eq(status_of("Bearer revocable-admin", "GET", "/metrics"), 200);
    failure_code = 403;
    ck_assert_int_eq(status_of("Bearer revocable-admin", "GET", "/metrics"), 500);
}
END_TEST

START_TEST(tokens_and_the_cache_can_be_turned_off)
{
    const struct server_auth_settings usual = server_auth_settings;
    auth = server_auth_new(&kubelet, false);
    permitted = "jane get stats";
    server_auth_settings = (struct server_auth_settings){.accepts_tokens = true};
    ck_assert_int_eq(status_of("Bearer jane", "GET", "/stats"), 200);
    permitted = "";
    ck_assert_int_eq(status_of("Bearer jane", "GET", "/stats"), 403);
    ck_assert_int_eq(reviews, 4);
    server_auth_settings.accepts_tokens = false;
    ck_assert_int_eq(status_of("Bearer admin", "GET", "/stats"), 401);
    server_auth_settings = usual;
}
END_TEST

int main(void)
{
    Suite *s = suite_create("server auth");
    TCase *t = tcase_create("server auth");
    tcase_add_checked_fixture(t, start, stop);
    tcase_add_loop_test(t, a_request_is_reviewed_once, 0, ARRAY_LEN(rows));
    tcase_add_test(t, an_answer_holds_only_for_its_question_and_a_failure_for_none);
    tcase_add_test(t, tokens_and_the_cache_can_be_turned_off);
    tcase_set_timeout(t, 60);
    tcase_add_test(t, a_revoked_administrator_is_soon_refused_unless_the_api_server_is_down);
    suite_add_tcase(s, t);
    return suite_run(s);
}
