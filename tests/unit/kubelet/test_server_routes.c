/* The kubelet's real server, asked by anonymous clients and by users with a single right. However a
 * path is spelled, it is served only under the right that was checked for it. */
#include "common/base/text.h"
#include "common/http/http_client.h"
#include "kubelet/server/server.h"
#include "tests/unit/suite.h"
#include "tests/unit/tables.h"

/* The API server. A token is its user's name, and also the user's only right: "VERB:SUBRESOURCE".
 * Anonymous users would be allowed everything. */
static cJSON *review(void *userdata, const char *method, const char *path, const char *type,
                     const cJSON *body, struct error **err)
{
    (void)userdata, (void)method, (void)type, (void)err;
    if (strstr(path, "/tokenreviews"))
        return quoted_json("{'status':{'authenticated':true,'user':{'username':'%s'}}}",
                           json_str(body, "spec.token"));
    const char *user = json_str(body, "spec.user");
    cleanup_free char *asked = mem_printf("%s:%s", json_str(body, "spec.resourceAttributes.verb"),
                                          json_str(body, "spec.resourceAttributes.subresource"));
    bool allowed = same_text(user, asked) || same_text(user, "system:anonymous");
    return quoted_json("{'status':{'allowed':%s}}", allowed ? "true" : "false");
}

static struct kubelet kubelet = {
    .node_name = "n1", .api.request = review, .lock = PTHREAD_MUTEX_INITIALIZER};
static struct httpd *server;
static struct http_client *client;

static void start(void)
{
    const struct server_options options = {.address = "127.0.0.1", .configz = "{}"};
    server = server_start(&kubelet, &options, NULL);
    ck_assert_ptr_nonnull(server);
    client = http_client_new(NULL, 1, 60000);
}

static void stop(void)
{
    http_client_free(client);
    httpd_stop(server);
}

/* The status, a space and the body. The caller frees it. */
static char *ask(const char *token, const char *method, const char *path)
{
    cleanup_free char *url = mem_printf("http://127.0.0.1:%d%s", httpd_port(server), path);
    cleanup_free char *header = token ? mem_printf("Authorization: Bearer %s\r\n", token) : NULL;
    cleanup_http_response struct http_response response = {0};
    const struct http_request request = {.method = method, .url = url, .headers = header};
    ck_assert(http_exchange(client, &request, &response, NULL));
    return mem_printf("%d %s", response.status, buf_str(&response.body));
}

static const char *const rights[] = {
    "get:stats", "get:metrics",  "get:log",      "get:pods",    "get:healthz",      "get:configz",
    "get:proxy", "create:proxy", "create:stats", "get:statusz", "create:checkpoint"};

static const struct route {
    const char *method, *path, *rights;
    const char *response; /* its beginning, which only this handler sends */
} routes[] = {
    {"GET", "/pods", "get:pods,get:proxy", "200 {\"kind\":\"PodList\""},
    {"GET", "/healthz", "get:healthz,get:proxy", "200 ok"},
    {"GET", "/configz", "get:configz,get:proxy", "200 {}"},
    {"GET", "/containerLogs/x/p/c", "get:proxy", "404 pod \"p\" does not exist"},
    {"POST", "/run/x/p/c?cmd=id", "create:proxy", "404 pod does not exist"},
    {"POST", "/exec/x/p/c?command=id&output=1", "create:proxy", "404 pod does not exist"},
};

START_TEST(a_route_needs_its_own_right)
{
    const struct route *route = &routes[_i];
    cleanup_free char *anonymous = ask(NULL, route->method, route->path);
    ck_assert_str_eq(anonymous, "401 Unauthorized");
    for (size_t i = 0; i < ARRAY_LEN(rights); i++) {
        cleanup_free char *response = ask(rights[i], route->method, route->path);
        const char *wanted = one_of(rights[i], route->rights) ? route->response : "403 Forbidden";
        ck_assert_msg(text_after(response, wanted), "%s %s: %s", rights[i], route->path, response);
    }
}
END_TEST

START_TEST(no_spelling_leads_from_one_right_to_the_route_of_another)
{
    static const char *const beginnings[] = {"/stats", "/metrics", "/logs",       "/healthz",
                                             "/pods",  "/configz", "/checkpoint", "/"};
    static const char *const joints[] = {"",         "/..",    "/%2e%2e", "%2f..", "/.",
                                         "/x/../..", "%3f/..", ";/..",    ","};
    const struct route *route = &routes[_i];
    for (size_t i = 0; i < ARRAY_LEN(rights) * ARRAY_LEN(beginnings) * ARRAY_LEN(joints); i++) {
        const char *right = rights[i % ARRAY_LEN(rights)];
        size_t spelling = i / ARRAY_LEN(rights);
        if (one_of(right, route->rights))
            continue;
        cleanup_free char *path = mem_printf("%s%s%s", beginnings[spelling / ARRAY_LEN(joints)],
                                             joints[spelling % ARRAY_LEN(joints)], route->path);
        cleanup_free char *response = ask(right, route->method, path);
        ck_assert_msg(!text_after(response, route->response), "%s %s: %s", right, path, response);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("server routes");
    TCase *t = tcase_create("server routes");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, start, stop);
    tcase_add_loop_test(t, a_route_needs_its_own_right, 0, ARRAY_LEN(routes));
    tcase_add_loop_test(t, no_spelling_leads_from_one_right_to_the_route_of_another, 0,
                        ARRAY_LEN(routes));
    suite_add_tcase(s, t);
    return suite_run(s);
}
