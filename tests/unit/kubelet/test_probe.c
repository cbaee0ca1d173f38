/* Probes: settings, verdicts, and single looks at servers on loopback. */
#include <arpa/inet.h>
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/base/thread.h"
#include "common/http/httpd.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "kubelet/probe/check.h"
#include "kubelet/probe/probe.h"
#include "tests/unit/suite.h"

static cJSON *parse(const char *text)
{
    struct error *err = NULL;
    cJSON *o = json_parse(text, strlen(text), &err);
    ck_assert_msg(o != NULL, "%s", error_message(err));
    return o;
}

START_TEST(settings)
{
    struct probe_settings s;
    probe_settings_from_json(NULL, &s);
    ck_assert_int_eq(s.initial_delay_ms, 0);
    ck_assert_int_eq(s.period_ms, 10000);
    ck_assert_int_eq(s.timeout_ms, 1000);
    ck_assert_int_eq(s.success_threshold, 1);
    ck_assert_int_eq(s.failure_threshold, 3);
    cleanup_json cJSON *p = parse("{\"initialDelaySeconds\":3,\"periodSeconds\":2,\"timeoutSeconds\":4,\"successThreshold\":5,\"failureThreshold\":6}");
    probe_settings_from_json(p, &s);
    ck_assert_int_eq(s.initial_delay_ms, 3000);
    ck_assert_int_eq(s.period_ms, 2000);
    ck_assert_int_eq(s.timeout_ms, 4000);
    ck_assert_int_eq(s.success_threshold, 5);
    ck_assert_int_eq(s.failure_threshold, 6);
    cleanup_json cJSON *odd = parse("{\"periodSeconds\":-1,\"timeoutSeconds\":1e18,\"initialDelaySeconds\":-7}");
    probe_settings_from_json(odd, &s);
    ck_assert_int_eq(s.period_ms, 10000);
    ck_assert_int_eq(s.initial_delay_ms, 0);
    ck_assert_int_eq(s.timeout_ms, INT32_MAX * 1000LL);
}
END_TEST

START_TEST(verdicts)
{
    struct probe_settings s = {.success_threshold = 2, .failure_threshold = 3};
    struct probe_run r = {0};
    ck_assert(!probe_count(&r, &s, CHECK_SUCCESS));
    ck_assert(probe_count(&r, &s, CHECK_SUCCESS));
    ck_assert(!probe_count(&r, &s, CHECK_FAILURE));
    ck_assert(!probe_count(&r, &s, CHECK_FAILURE));
    ck_assert(!probe_count(&r, &s, CHECK_UNKNOWN)); /* says nothing, forgets nothing */
    ck_assert(probe_count(&r, &s, CHECK_FAILURE));
    ck_assert(!probe_count(&r, &s, CHECK_SUCCESS)); /* in a row, that is */
    ck_assert(!probe_count(&r, &s, CHECK_FAILURE));
}
END_TEST

static void answer(struct httpd_request *r, void *userdata)
{
    (void)userdata;
    const char *path = httpd_path(r);
    if (strcmp(path, "/ok") == 0) {
        const char *agent = httpd_header(r, "User-Agent"), *extra = httpd_header(r, "X-Extra"), *accept = httpd_header(r, "Accept");
        cleanup_free char *body = mem_printf("%s|%s|%s", agent ? agent : "", extra ? extra : "", accept ? accept : "");
        httpd_reply(r, 200, "text/plain", body, strlen(body));
    } else if (strcmp(path, "/credentials") == 0) {
        cleanup_free char *body = mem_printf("%d %d", !!httpd_header(r, "Authorization"), !!httpd_header(r, "X-Extra"));
        httpd_reply(r, 200, "text/plain", body, strlen(body));
    } else if (strcmp(path, "/redirect") == 0) {
        httpd_add_header(r, "Location", "/ok");
        httpd_reply(r, 302, "text/plain", "", 0);
    } else if (strcmp(path, "/away") == 0) {
        httpd_add_header(r, "Location", "http://192.0.2.1/x");
        httpd_reply(r, 301, "text/plain", "", 0);
    } else if (strcmp(path, "/disguised") == 0) {
        httpd_add_header(r, "Location", "http://127.0.0.1:1@localhost/x");
        httpd_reply(r, 301, "text/plain", "", 0);
    } else if (strcmp(path, "/loop") == 0) {
        httpd_add_header(r, "Location", "/loop");
        httpd_reply(r, 302, "text/plain", "", 0);
    } else if (strcmp(path, "/big") == 0) {
        char *body = malloc(100000);
        memset(body, 'x', 100000);
        httpd_reply_take(r, 200, "text/plain", body, 100000);
    } else {
        httpd_reply(r, 503, "text/plain", "no", 2);
    }
}

static void post(void *semaphore)
{
    sem_post(semaphore);
}

/* Frees the check. */
static enum check_result run(struct check *c, int64_t timeout_ms, struct buf *message)
{
    static sem_t done;
    sem_init(&done, 0, 0);
    check_start(c, "default", timeout_ms, post, &done);
    sem_wait(&done);
    const char *text;
    enum check_result r = check_result(c, &text);
    buf_adds(message, text);
    check_free(c);
    return r;
}

static enum check_result look(int port, const char *path, int64_t timeout_ms, struct buf *message)
{
    cleanup_free char *text = mem_printf("{\"path\":\"%s\",\"port\":\"web\",\"httpHeaders\":[{\"name\":\"X-Extra\",\"value\":\"1\"},"
                                         "{\"name\":\"Bad\\r\\nName\",\"value\":\"x\"}]}", path);
    cleanup_free char *container_text = mem_printf("{\"ports\":[{\"name\":\"web\",\"containerPort\":%d}]}", port);
    cleanup_json cJSON *http = parse(text), *container = parse(container_text);
    struct error *err = NULL;
    struct check *c = check_new_http(http, container, "127.0.0.1", "1.36", false, &err);
    ck_assert_msg(c, "%s", error_message(err));
    return run(c, timeout_ms, message);
}

START_TEST(http)
{
    struct httpd_options o = {.address = "127.0.0.1:0", .threads = 1, .max_body = 1000, .handler = answer};
    struct error *err = NULL;
    struct httpd *h = httpd_start(&o, &err);
    ck_assert_msg(h != NULL, "%s", error_message(err));
    int port = httpd_port(h);
    struct buf m = {0};
    ck_assert_int_eq(look(port, "/ok", 20000, &m), CHECK_SUCCESS);
    ck_assert_str_eq(buf_str(&m), "kube-probe/1.36|1|*/*");
    buf_clear(&m);
    ck_assert_int_eq(look(port, "/redirect", INT32_MAX * 1000LL, &m), CHECK_SUCCESS);
    buf_clear(&m);
    ck_assert_int_eq(look(port, "/away", 20000, &m), CHECK_WARNING); /* it answers; where to is not asked */
    ck_assert_ptr_nonnull(strstr(buf_str(&m), "Probe terminated redirects, Response body: "));
    buf_clear(&m);
    ck_assert_int_eq(look(port, "/disguised", 20000, &m), CHECK_WARNING); /* it only begins like the pod's address */
    buf_clear(&m);
    ck_assert_int_eq(look(port, "/loop", 20000, &m), CHECK_FAILURE);
    ck_assert_ptr_nonnull(strstr(buf_str(&m), "/loop\": stopped after 10 redirects"));
    buf_clear(&m);
    ck_assert_int_eq(look(port, "/big", 20000, &m), CHECK_SUCCESS);
    ck_assert_uint_le(m.len, 10240);
    buf_clear(&m);
    ck_assert_int_eq(look(port, "/none", 20000, &m), CHECK_FAILURE);
    ck_assert_str_eq(buf_str(&m), "HTTP probe failed with statuscode: 503");
    httpd_stop(h);
    buf_clear(&m);
    ck_assert_int_eq(look(port, "/ok", 20000, &m), CHECK_FAILURE);
    cleanup_free char *refused =
        mem_printf("Get \"http://127.0.0.1:%d/ok\": dial tcp 127.0.0.1:%d: connect: connection refused", port, port);
    ck_assert_str_eq(buf_str(&m), refused);
    buf_free(&m);
}
END_TEST

START_TEST(only_a_hook_falls_back_to_http)
{
    struct httpd *h = httpd_start(&(struct httpd_options){.address = "127.0.0.1:0", .threads = 1, .handler = answer}, NULL);
    ck_assert_ptr_nonnull(h);
    cleanup_json cJSON *action = parse("{\"scheme\":\"HTTPS\",\"path\":\"/credentials\",\"httpHeaders\":"
                                       "[{\"name\":\"authorization\",\"value\":\"x\"},{\"name\":\"X-Extra\",\"value\":\"1\"}]}");
    json_set_int(action, "port", httpd_port(h));
    cleanup_buf struct buf m = {0};
    ck_assert_int_eq(run(check_new_http(action, NULL, "127.0.0.1", "1.36", _i, NULL), 20000, &m), _i ? CHECK_SUCCESS : CHECK_FAILURE);
    ck_assert_msg(strstr(buf_str(&m), _i ? "0 1" : "server gave HTTP response to HTTPS client"), "%s", buf_str(&m));
    httpd_stop(h);
}
END_TEST

/* A port that accepts connections (by its backlog) and never says anything. */
static int silent_port(int *fd)
{
    *fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(a);
    ck_assert_int_eq(bind(*fd, (struct sockaddr *)&a, sizeof(a)), 0);
    ck_assert_int_eq(listen(*fd, 4), 0);
    ck_assert_int_eq(getsockname(*fd, (struct sockaddr *)&a, &len), 0);
    return ntohs(a.sin_port);
}

START_TEST(tcp_and_silence)
{
    int fd, port = silent_port(&fd);
    struct buf m = {0};
    ck_assert_int_eq(run(check_new_tcp("127.0.0.1", port), 20000, &m), CHECK_SUCCESS);
    ck_assert_int_eq(run(check_new_tcp("localhost", port), 20000, &m), CHECK_SUCCESS);
    ck_assert_int_eq(look(port, "/ok", 150, &m), CHECK_FAILURE);
    ck_assert_ptr_nonnull(strstr(buf_str(&m), "context deadline exceeded (Client.Timeout exceeded while awaiting headers)"));
    close(fd);
    buf_clear(&m);
    ck_assert_int_eq(run(check_new_tcp("127.0.0.1", port), 20000, &m), CHECK_FAILURE);
    cleanup_free char *refused = mem_printf("dial tcp 127.0.0.1:%d: connect: connection refused", port);
    ck_assert_str_eq(buf_str(&m), refused);
    buf_free(&m);
}
END_TEST

#define BYTES(text) text, sizeof(text) - 1
#define FRAME(length, type, flags, stream) "\0\0" length type flags "\0\0\0" stream
#define SETTINGS FRAME("\0", "\4", "\0", "\0")
#define HEADERS FRAME("\1", "\1", "\4", "\1") "\x88"
#define STATUS(code) FRAME("\x0f", "\1", "\5", "\1") "\0\x0bgrpc-status\1" code
#define HEALTH(value) FRAME("\7", "\0", "\0", "\1") "\0\0\0\0\2\x08" value

/* What a server sends once, and what it then repeats until the client leaves. */
static const struct script {
    bool is_grpc;
    const char *first;
    size_t first_length;
    const char *repeated;
    size_t repeated_length;
    int pause_us, timeout_ms;
    enum check_result result;
    const char *message;
} scripts[] = {
    {false, BYTES("HTTP/1.1 200 OK\r\n\r\n"), BYTES("endless"), 0, 0, CHECK_SUCCESS, "endless"},
    {false, BYTES("HTTP/1.1 103 Early\r\nA: b\r\n\r\nHTTP/1.1 204 None\r\n\r\n"), BYTES(""), 1000, 0, CHECK_SUCCESS, ""},
    {false, BYTES(""), BYTES("HTTP/1.1 100 Continue\r\n\r\n"), 0, 0, CHECK_FAILURE, "more than 1 MiB"},
    {false, BYTES("HTTP/1.1 200 OK\r\n"), BYTES("Another: header\r\n"), 0, 0, CHECK_FAILURE, "malformed HTTP response"},
    {false, BYTES("HTTP/1.1 200 OK\r\n\r\n"), BYTES("x"), 20000, 300, CHECK_FAILURE, "context deadline exceeded"},
    {true, BYTES(SETTINGS HEADERS HEALTH("\1") STATUS("0")), BYTES(""), 1000, 0, CHECK_SUCCESS, ""},
    {true, BYTES(SETTINGS HEADERS HEALTH("\2") STATUS("0")), BYTES(""), 1000, 0, CHECK_FAILURE, "\"NOT_SERVING\""},
    {true, BYTES(SETTINGS HEADERS STATUS("5")), BYTES(""), 1000, 0, CHECK_FAILURE, "rpc error: code = NotFound"},
    {true, BYTES(SETTINGS HEADERS), BYTES(FRAME("\7", "\0", "\0", "\1") "\0\x7fhuge."), 0, 0, CHECK_FAILURE, "error: health rpc failed"},
    {true, BYTES(SETTINGS HEADERS), BYTES(""), 1000, 300, CHECK_FAILURE, "timeout: "},
    {true, BYTES(""), BYTES(""), 1000, 300, CHECK_FAILURE, "timeout: failed to connect service"},
};
static const struct script *script;

static void *play_script(void *listener)
{
    cleanup_close int fd = accept(*(int *)listener, NULL, NULL);
    char request[4096];
    ssize_t count = recv(fd, request, sizeof(request), 0);
    send(fd, script->first, script->first_length, MSG_NOSIGNAL);
    while (count && send(fd, script->repeated, script->repeated_length, MSG_NOSIGNAL) >= 0) {
        count = recv(fd, request, sizeof(request), MSG_DONTWAIT);
        if (script->pause_us)
            usleep((unsigned)script->pause_us);
    }
    return NULL;
}

START_TEST(unusual_servers)
{
    script = &scripts[_i];
    int fd, port = silent_port(&fd);
    pthread_t server;
    ck_assert(thread_start(&server, play_script, &fd));
    cleanup_buf struct buf m = {0};
    enum check_result r = script->is_grpc ? run(check_new_grpc("127.0.0.1", port, "app"), script->timeout_ms, &m)
                                          : look(port, "/", script->timeout_ms, &m);
    ck_assert_msg(r == script->result && strstr(buf_str(&m), script->message), "%d: %.300s", r, buf_str(&m));
    shutdown(fd, SHUT_RDWR);
    pthread_join(server, NULL);
    close(fd);
}
END_TEST

START_TEST(hung_checks_delay_no_other_and_can_be_cancelled)
{
    int silent, silent_number = silent_port(&silent), open, open_number = silent_port(&open);
    struct check *checks[300];
    static sem_t done;
    sem_init(&done, 0, 0);
    for (size_t i = 0; i < ARRAY_LEN(checks); i++) {
        checks[i] = check_new_grpc("127.0.0.1", silent_number, "");
        check_start(checks[i], "default", 0, post, &done);
    }
    cleanup_buf struct buf m = {0};
    ck_assert_int_eq(run(check_new_tcp("127.0.0.1", open_number), 0, &m), CHECK_SUCCESS);
    ck_assert_int_eq(sem_trywait(&done), -1);
    for (size_t i = 0; i < ARRAY_LEN(checks); i++) {
        check_cancel(checks[i]);
        sem_wait(&done);
        const char *text;
        ck_assert_int_eq(check_result(checks[i], &text), CHECK_UNKNOWN);
        check_free(checks[i]);
    }
    close(silent);
    close(open);
}
END_TEST

START_TEST(ports)
{
    cleanup_json cJSON *c = parse("{\"ports\":[{\"name\":\"web\",\"containerPort\":8080}]}");
    static const struct {
        const char *json;
        int want;
    } cases[] = {{"80", 80}, {"\"web\"", 8080}, {"\"81\"", 81}, {"\"none\"", -1}, {"0", -1}, {"70000", -1}, {"null", -1}, {"\"\"", -1}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_json cJSON *p = parse(cases[i].json);
        ck_assert_int_eq(handler_find_port(p, c), cases[i].want);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("kubelet probes");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 20);
    tcase_add_test(t, settings);
    tcase_add_test(t, verdicts);
    tcase_add_test(t, http);
    tcase_add_loop_test(t, only_a_hook_falls_back_to_http, 0, 2);
    tcase_add_test(t, tcp_and_silence);
    tcase_add_loop_test(t, unusual_servers, 0, ARRAY_LEN(scripts));
    tcase_add_test(t, hung_checks_delay_no_other_and_can_be_cancelled);
    tcase_add_test(t, ports);
    suite_add_tcase(s, t);
    return suite_run(s);
}
