/* Failing over between API servers. The servers are small fakes that answer with their own name. */
#include <stdatomic.h>
#include <string.h>
#include "common/http/httpd.h"
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "tests/unit/suite.h"

struct server {
    const char *name;
    struct httpd *httpd;
    char url[64];
    atomic_bool unready;
    atomic_bool fails_on_post; /* answers 503, and is not ready from then on */
    atomic_int posts, readiness_checks, readiness_delay_ms;
    struct httpd_stream *_Atomic watch;
};

static struct server first, second;
static char file[] = "/tmp/skiff-servers-XXXXXX";
static struct kube_client *client;

static void on_watch_closed(void *unused)
{
    (void)unused;
}

static void answer(struct httpd_request *r, void *userdata)
{
    struct server *s = userdata;
    if (strcmp(httpd_path(r), "/watch") == 0) {
        s->watch = httpd_stream_start(r, 200, "application/json", 1024, on_watch_closed, NULL);
        httpd_stream_write(s->watch, "{}\n", 3);
        return;
    }
    if (strcmp(httpd_path(r), "/readyz") == 0) {
        s->readiness_checks++;
        time_sleep_ms(s->readiness_delay_ms);
    }
    if (strcmp(httpd_method(r), "POST") == 0) {
        s->posts++;
        if (s->fails_on_post)
            s->unready = true;
    }
    char *body = mem_printf("{\"name\":\"%s\"}", s->name);
    httpd_reply_take(r, s->unready ? 503 : 200, "application/json", body, strlen(body));
}

static void start_server(struct server *s, const char *name)
{
    s->name = name;
    s->httpd = httpd_start(&(struct httpd_options){.address = "127.0.0.1:0",
                                                   .threads = 1,
                                                   .max_body = 1024,
                                                   .handler = answer,
                                                   .userdata = s},
                           NULL);
    ck_assert_ptr_nonnull(s->httpd);
    snprintf(s->url, sizeof s->url, "http://127.0.0.1:%d", httpd_port(s->httpd));
}

static void stop_server(struct server *s)
{
    if (s->watch)
        httpd_stream_end(s->watch);
    if (s->httpd)
        httpd_stop(s->httpd);
    s->watch = NULL;
    s->httpd = NULL;
}

static void list_server(const char *url)
{
    cleanup_free char *text = mem_printf("\n# comment\nftp://other\n  %s/ \r\n%s", url, url);
    ck_assert(buf_write_file_atomic(file, text, strlen(text), 0600, NULL));
}

static void connect_to(char *url)
{
    client =
        kube_client_new(&(struct kube_client_config){.server = url, .servers_file = file}, NULL);
    ck_assert_ptr_nonnull(client);
}

static void set_up(void)
{
    close(mkstemp(file));
    start_server(&first, "first");
    start_server(&second, "second");
    list_server(second.url);
}

static void tear_down(void)
{
    kube_client_free(client);
    stop_server(&first);
    stop_server(&second);
    unlink(file);
}

static void assert_answered_by(const char *method, const char *name)
{
    cleanup_error struct error *err = NULL;
    cleanup_json cJSON *body = kube_request(client, method, "/thing", NULL, NULL, &err);
    ck_assert_msg(body, "%s", error_message(err));
    ck_assert_str_eq(json_str(body, "name"), name);
}

START_TEST(the_kubeconfigs_server_comes_first)
{
    connect_to(first.url);
    assert_answered_by("GET", "first");
    first.unready = true;
    assert_answered_by("GET", "second");
    first.unready = false;
    assert_answered_by("GET", "second");
    stop_server(&second);
    assert_answered_by("GET", "first");
}
END_TEST

START_TEST(a_refused_write_goes_to_another_server)
{
    unlink(file);
    stop_server(&first);
    connect_to(first.url);
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(kube_request(client, "POST", "/thing", NULL, NULL, &err));
    ck_assert_ptr_nonnull(strstr(error_message(err), "connection refused"));
    list_server(second.url);
    assert_answered_by("POST", "second");
    ck_assert_int_eq(second.posts, 1);
}
END_TEST

START_TEST(a_write_that_was_sent_is_not_repeated)
{
    first.fails_on_post = true;
    connect_to(first.url);
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(kube_request(client, "POST", "/thing", NULL, NULL, &err));
    assert_answered_by("GET", "second");
    ck_assert_int_eq(first.posts, 1);
    ck_assert_int_eq(second.posts, 0);
}
END_TEST

START_TEST(a_slow_server_replaces_a_dead_one)
{
    second.readiness_delay_ms = 3200;
    stop_server(&first);
    connect_to(first.url);
    cleanup_json cJSON *body = NULL;
    for (int tries = 0; tries < 4 && !body; tries++)
        body = kube_get(client, "/thing", NULL);
    ck_assert_pstr_eq(json_str(body, "name"), "second");
}
END_TEST

START_TEST(every_listed_server_is_tried)
{
    cleanup_buf struct buf text = {0};
    first.unready = true;
    for (int i = 0; i < 20; i++)
        buf_printf(&text, "%s/prefix-%d\n%s\n", first.url, i, i == 10 ? second.url : "");
    ck_assert(buf_write_file_atomic(file, text.data, text.len, 0600, NULL));
    connect_to(first.url);
    assert_answered_by("GET", "second");
}
END_TEST

START_TEST(a_server_that_hangs_is_left)
{
    int port = 0;
    cleanup_close int never_accepts = httpd_listen("127.0.0.1:0", &port, NULL);
    ck_assert_int_ge(never_accepts, 0);
    cleanup_free char *url = mem_printf("http://127.0.0.1:%d", port);
    connect_to(url);
    assert_answered_by("GET", "second");
}
END_TEST

static bool make_first_unready(void *unused, const char *line, size_t len)
{
    (void)unused, (void)line, (void)len;
    first.unready = true;
    return true;
}

START_TEST(an_idle_watch_ends_when_its_server_is_not_ready)
{
    connect_to(first.url);
    cleanup_error struct error *err = NULL;
    ck_assert(!kube_stream_quiet(client, "/watch", make_first_unready, NULL, NULL, 0, &err));
    ck_assert_ptr_nonnull(strstr(error_message(err), "is not ready"));
    assert_answered_by("POST", "second");
}
END_TEST

START_TEST(a_single_server_is_not_checked)
{
    list_server(first.url);
    first.unready = true;
    connect_to(first.url);
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(kube_get(client, "/thing", &err));
    ck_assert_int_eq(err->code, 503);
    ck_assert_int_eq(first.readiness_checks, 0);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("kube_client_servers");
    TCase *t = tcase_create("failover");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, set_up, tear_down);
    tcase_add_test(t, the_kubeconfigs_server_comes_first);
    tcase_add_test(t, a_refused_write_goes_to_another_server);
    tcase_add_test(t, a_write_that_was_sent_is_not_repeated);
    tcase_add_test(t, a_slow_server_replaces_a_dead_one);
    tcase_add_test(t, every_listed_server_is_tried);
    tcase_add_test(t, a_server_that_hangs_is_left);
    tcase_add_test(t, an_idle_watch_ends_when_its_server_is_not_ready);
    tcase_add_test(t, a_single_server_is_not_checked);
    suite_add_tcase(s, t);
    return suite_run(s);
}
