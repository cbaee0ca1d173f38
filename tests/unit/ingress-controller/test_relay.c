/* Connections through the relay, with sockets of this test in the places of nginx and of
 * applications. Each test has a network of its own. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "common/http/httpd.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/tcp.h"
#include "common/base/timefmt.h"
#include "common/json/yaml.h"
#include "common/tls/self_signed.h"
#include "addons/ingress-controller/relay.h"
#include "tests/unit/accept_failures.h"
#include "tests/unit/ingress-controller/tls_client.h"
#include "tests/unit/silent_port.h"
#include "tests/unit/suite.h"

static char folder[] = "/tmp/relay-XXXXXX";
static struct relay *relay;

static void setup(void)
{
    cleanup_error struct error *err = NULL;
    ck_assert_msg(unshare(CLONE_NEWNET) == 0, "unshare: %s", strerror(errno));
    ck_assert_int_eq(system("ip link set lo up"), 0);
    ck_assert_ptr_nonnull(mkdtemp(folder));
    relay = relay_start(folder, &err);
    ck_assert_msg(relay != NULL, "%s", error_message(err));
}

static void teardown(void)
{
    relay_stop(relay, time_monotonic_ms() + 1000);
    cleanup_free char *command = mem_printf("rm -r '%s'", folder);
    ck_assert_int_eq(system(command), 0);
}

static void configure(const char *text)
{
    cleanup_json cJSON *document = json_parse(text, strlen(text), NULL);
    cleanup_error struct error *err = NULL;
    ck_assert(document != NULL);
    ck_assert_msg(relay_configure(relay, document, &err), "%s", error_message(err));
}

/* nginx' socket, or an application's. */
static int server(const char *address)
{
    int port;
    cleanup_error struct error *err = NULL;
    cleanup_free char *text =
        strchr(address, ':') ? mem_strdup(address) : mem_printf("unix://%s/%s", folder, address);
    int fd = httpd_listen(text, &port, &err);
    ck_assert_msg(fd >= 0, "%s", error_message(err));
    return fd;
}

static int client(int port)
{
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_port = htons((uint16_t)port),
                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_msg(connect(fd, (struct sockaddr *)&a, sizeof a) == 0, "port %d: %s", port,
                  strerror(errno));
    return fd;
}

static int accepted(int listener)
{
    struct pollfd p = {.fd = listener, .events = POLLIN};
    ck_assert_int_eq(poll(&p, 1, 20000), 1);
    return accept(listener, NULL, NULL);
}

static void say(int fd, const char *data, size_t n)
{
    ck_assert_int_eq(send(fd, data, n, MSG_NOSIGNAL), (ssize_t)n);
}

/* n bytes, or all that comes until the other side ends (n 0). */
static void hear(int fd, size_t n, struct buf *out)
{
    char bytes[65536];
    buf_clear(out);
    while (!n || out->len < n) {
        struct pollfd p = {.fd = fd, .events = POLLIN};
        ck_assert_msg(poll(&p, 1, 20000) == 1, "after %zu bytes", out->len);
        ssize_t got =
            recv(fd, bytes, n && n - out->len < sizeof bytes ? n - out->len : sizeof bytes, 0);
        ck_assert_msg(got >= 0, "%s", strerror(errno));
        if (got == 0)
            break;
        buf_add(out, bytes, (size_t)got);
    }
}

static void heard(int fd, const char *text)
{
    cleanup_buf struct buf b = {0};
    hear(fd, strlen(text), &b);
    ck_assert_str_eq(buf_str(&b), text);
}

static int port_of(int fd)
{
    struct sockaddr_in a;
    getsockname(fd, (struct sockaddr *)&a, &(socklen_t){sizeof a});
    return ntohs(a.sin_port);
}

START_TEST(a_gateways_port)
{
    int http = server("http.sock"), http2 = server("http2.sock"), tls = server("127.0.0.1:21001");
    configure("{\"ports\":{\"20000\":\"http\",\"20001\":\"https\"}}");
    int c = client(20000);
    say(c, "G", 1);
    say(c, "ET", 2);
    int s = accepted(http);
    cleanup_free char *want =
        mem_printf("PROXY TCP4 127.0.0.1 127.0.0.1 %d 20000\r\nGET", port_of(c));
    heard(s, want);
    say(s, "hello", 5);
    heard(c, "hello");
    /* One side ends, the other one goes on. */
    shutdown(c, SHUT_WR);
    cleanup_buf struct buf rest = {0};
    hear(s, 0, &rest);
    ck_assert_uint_eq(rest.len, 0);
    say(s, "bye", 3);
    close(s);
    hear(c, 0, &rest);
    ck_assert_str_eq(buf_str(&rest), "bye");
    close(c);

    c = client(20000);
    say(c, "PRI * HTTP/2.0", 14);
    s = accepted(http2);
    hear(s, 10, &rest);
    ck_assert_str_eq(buf_str(&rest), "PROXY TCP4");
    close(s);
    close(c);
    c = client(20001);
    say(c, "\x16", 1);
    s = accepted(tls);
    hear(s, 10, &rest);
    ck_assert_str_eq(buf_str(&rest), "PROXY TCP4");

    /* A port that is gone takes no one; who is there stays. */
    configure("{\"ports\":{\"20000\":\"http\"}}");
    struct sockaddr_in a = {
        .sin_family = AF_INET, .sin_port = htons(20001), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int late = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(connect(late, (struct sockaddr *)&a, sizeof a), -1);
    say(s, "still", 5);
    heard(c, "still");
    close(s);
    close(c);
    close(late);
}
END_TEST

#define APPLICATION                                                                                \
    "{\"passthrough\":{\"*.app.test\":[[\"127.0.0.1\",9],[\"127.0.0.1\",9443]],\"v6.test\":[[\"[:" \
    ":1]\",9443]],\"none.test\":[]}}"

/* Which server gets the client's TLS, and that it is as the client has sent it. */
static void goes_to(const char *name, int listener, bool untouched, int port)
{
    cleanup_buf struct buf hello = {0}, got = {0};
    int c = client(port);
    tls_client_hello(name, &hello);
    say(c, hello.data, 50);
    say(c, hello.data + 50, hello.len - 50);
    int s = accepted(listener);
    if (!untouched) {
        cleanup_free char *want =
            mem_printf("PROXY TCP4 127.0.0.1 127.0.0.1 %d 443\r\n", port_of(c));
        heard(s, want);
    }
    hear(s, hello.len, &got);
    ck_assert(!memcmp(got.data, hello.data, hello.len));
    close(s);
    close(c);
}

START_TEST(tls_of_applications)
{
    int port, public = httpd_listen("127.0.0.1:0", &port, NULL), https = server("https.sock"),
              application = server("[::]:9443");
    configure(APPLICATION);
    relay_take_tls(relay, public, -1, false);
    for (int i = 0; i < 4; i++)
        goes_to("a.app.test", application, true, port); /* its first endpoint is dead */
    goes_to("v6.test", application, true, port);
    goes_to("app.test", https, false, port);
    goes_to("b.a.app.test", https, false, port);
    goes_to(NULL, https, false, port);
    /* What is no TLS at all is nginx' to refuse. */
    int c = client(port);
    say(c, "GET / HTTP/1.1\r\n\r\n", 18);
    cleanup_buf struct buf got = {0};
    hear(accepted(https), 10, &got);
    ck_assert_str_eq(buf_str(&got), "PROXY TCP4");
    close(c);
    /* Nobody is there: the connection ends. */
    cleanup_buf struct buf hello = {0};
    c = client(port);
    tls_client_hello("none.test", &hello);
    say(c, hello.data, hello.len);
    hear(c, 0, &got);
    ck_assert_uint_eq(got.len, 0);
    close(c);
}
END_TEST

START_TEST(the_next_endpoint_is_tried_after_a_timeout)
{
    int port;
    cleanup_close int public = httpd_listen("127.0.0.1:0", &port, NULL);
    cleanup_close int application = server("127.0.0.1:9443");
    open_silent_port(9);
    configure(APPLICATION);
    relay_take_tls(relay, public, -1, false);
    for (int i = 0; i < 2; i++) /* each endpoint comes first once */
        goes_to("a.app.test", application, true, port);
}
END_TEST

START_TEST(behind_a_load_balancer)
{
    static const char header[] = "PROXY TCP4 192.0.2.7 192.0.2.8 1234 443\r\n";
    int port, public = httpd_listen("127.0.0.1:0", &port, NULL), https = server("https.sock"),
              application = server("127.0.0.1:9443");
    cleanup_buf struct buf hello = {0}, got = {0}, other = {0};
    cleanup_free char *document = mem_printf("{\"trusted\":[[\"7f000000\",8]],%s", &APPLICATION[1]);
    configure(document);
    relay_take_tls(relay, public, -1, true);
    int c = client(port);
    tls_client_hello("a.app.test", &hello);
    say(c, header, sizeof header - 1);
    say(c, hello.data, hello.len);
    hear(accepted(application), hello.len, &got);
    ck_assert(!memcmp(got.data, hello.data, hello.len));
    close(c);
    c = client(port);
    tls_client_hello("other.test", &other);
    say(c, header, sizeof header - 1);
    say(c, other.data, other.len);
    heard(accepted(https), header); /* nginx learns who the client is */
    close(c);
    configure(APPLICATION);
    c = client(port);
    say(c, header, sizeof header - 1);
    say(c, other.data, other.len);
    heard(accepted(https), "PROXY TCP4 127.0.0.1 "); /* only from a sender that is trusted */
    close(c);
    c = client(port);
    say(c, "\x16\3\1", 3);
    hear(c, 0, &got);
    ck_assert_uint_eq(got.len, 0);
    close(c);
}
END_TEST

START_TEST(accepting_pauses_without_descriptors)
{
    cleanup_close int http = server("http.sock");
    configure("{\"ports\":{\"20000\":\"http\"}}");
    make_accept_fail();
    cleanup_close int front = client(20000);
    say(front, "GET", 3);
    cleanup_close int back = accepted(http);
    heard(back, "PROXY TCP4");
    assert_accept_paused();
}
END_TEST

static void *send_much(void *arg)
{
    static const char block[100000];
    for (int i = 0; i < 200; i++)
        if (send(*(int *)arg, block, sizeof block, MSG_NOSIGNAL) < 0)
            break;
    shutdown(*(int *)arg, SHUT_WR);
    return NULL;
}

/* Who reads slowly holds up who writes; nothing is lost, both ways at a time. */
START_TEST(much_at_a_time)
{
    int http = server("http.sock");
    configure("{\"ports\":{\"20000\":\"http\"}}");
    int c = client(20000);
    say(c, "GET", 3);
    int s = accepted(http);
    cleanup_buf struct buf greeting = {0}, got = {0};
    cleanup_free char *want =
        mem_printf("PROXY TCP4 127.0.0.1 127.0.0.1 %d 20000\r\nGET", port_of(c));
    hear(s, strlen(want), &greeting);
    pthread_t up, down;
    pthread_create(&up, NULL, send_much, &c);
    pthread_create(&down, NULL, send_much, &s);
    usleep(200000);
    hear(s, 0, &got);
    ck_assert_uint_eq(got.len, 20000000);
    hear(c, 0, &got);
    ck_assert_uint_eq(got.len, 20000000);
    pthread_join(up, NULL);
    pthread_join(down, NULL);
    close(s);
    close(c);
}
END_TEST

/* The relay's TLS client talks to its own TLS server, which leads to port 9000. */
static int connect_through_tls(const char *hostname)
{
    cleanup_buf struct buf certificate = {0}, key = {0};
    const struct self_signed_names names = {.common_name = "a.test", .dns_name = "a.test"};
    ck_assert(self_signed_generate(&names, &certificate, &key, NULL));
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    snprintf(at.sun_path, sizeof at.sun_path, "%s/backend.sock", folder);
    cleanup_free char *text =
        mem_printf("sockets: {%s: {backend: secure}}\n"
                   "endpoints: {secure: [[127.0.0.1, 20000]], plain: [[127.0.0.1, 9000]]}\n"
                   "streams: {'20000': {protocol: TLS, listeners: {'': {'*.test':\n"
                   "  {secret: s, backends: [{name: plain, weight: 1}]}}}}}",
                   at.sun_path);
    cleanup_json cJSON *document = yaml_to_json(text, strlen(text), NULL);
    json_set_str(document, "tls.secure.hostname", hostname);
    json_set_str(document, "tls.secure.ca", certificate.data);
    json_set_str(document, "pairs.s.certificate", certificate.data);
    json_set_str(document, "pairs.s.key", key.data);
    ck_assert(relay_configure(relay, document, NULL));
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&at, sizeof at), 0);
    return fd;
}

START_TEST(tls_passes_on_a_half_close)
{
    cleanup_buf struct buf got = {0};
    cleanup_close int listener = server("127.0.0.1:9000"), front = connect_through_tls("a.test");
    say(front, "request", 7);
    shutdown(front, SHUT_WR);
    cleanup_close int back = accepted(listener);
    hear(back, 0, &got);
    ck_assert_str_eq(buf_str(&got), "request");
    say(back, "response", 8);
    shutdown(back, SHUT_WR);
    hear(front, 0, &got);
    ck_assert_str_eq(buf_str(&got), "response");
}
END_TEST

START_TEST(an_unverified_backend_gets_nothing)
{
    cleanup_close int listener = server("127.0.0.1:9000"), front = connect_through_tls("b.test");
    send(front, "request", 7, MSG_NOSIGNAL); /* the relay may have closed already */
    cleanup_close int back = accepted(listener);
    ck_assert_int_eq(poll(&(struct pollfd){.fd = back, .events = POLLIN}, 1, 20000), 1);
    ck_assert_int_le(recv(back, &(char){0}, 1, 0), 0);
}
END_TEST

static int udp_socket(int port, bool listens)
{
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_port = htons((uint16_t)port),
                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    ck_assert_int_eq(listens ? bind(fd, (struct sockaddr *)&a, sizeof a)
                             : connect(fd, (struct sockaddr *)&a, sizeof a),
                     0);
    return fd;
}

START_TEST(a_udp_client_follows_the_endpoints)
{
    cleanup_buf struct buf got = {0};
    cleanup_close int front = udp_socket(20000, false);
    cleanup_close int first = udp_socket(9000, true), second = udp_socket(9001, true);
    for (int i = 0; i < 2; i++) {
        cleanup_free char *text =
            mem_printf("endpoints: {b: [[127.0.0.1, %d]]}\n"
                       "streams: {'20000': {protocol: UDP, listeners: {'': {'':\n"
                       "  {backends: [{name: b, weight: 1}]}}}}}",
                       9000 + i);
        cleanup_json cJSON *document = yaml_to_json(text, strlen(text), NULL);
        ck_assert(relay_configure(relay, document, NULL));
        say(front, "ping", 4);
        hear(i ? second : first, 4, &got);
        ck_assert_str_eq(buf_str(&got), "ping");
    }
}
END_TEST

static void avoid(const char *address, enum endpoint_rank rank)
{
    cleanup_json cJSON *avoided = cJSON_CreateObject();
    json_map_set(json_ensure_object(avoided, "addresses"), address, cJSON_CreateNumber(rank));
    relay_avoid(relay, avoided);
}

static void configure_route(const char *protocol, const char *endpoints)
{
    cleanup_free char *text = mem_printf("endpoints: {b: %s}\n"
                                         "streams: {'20000': {protocol: %s, listeners: {'': {'':\n"
                                         "  {backends: [{name: b, weight: 1}]}}}}}",
                                         endpoints, protocol);
    cleanup_json cJSON *document = yaml_to_json(text, strlen(text), NULL);
    ck_assert(relay_configure(relay, document, NULL));
}

START_TEST(a_reset_reaches_the_other_side)
{
    cleanup_close int listener = server("127.0.0.1:9000");
    configure_route("TCP", "[[127.0.0.1, 9000]]");
    int ends[2] = {client(20000), -1};
    ends[1] = accepted(listener);
    say(ends[_i], "half", 4);
    heard(ends[1 - _i], "half");
    tcp_set_reset_on_close(ends[_i], true);
    close(ends[_i]);
    ck_assert_int_eq(recv(ends[1 - _i], &(char){0}, 1, 0), -1);
    ck_assert_int_eq(errno, ECONNRESET);
    close(ends[1 - _i]);
}
END_TEST

START_TEST(a_udp_client_leaves_a_lost_node)
{
    cleanup_buf struct buf got = {0};
    cleanup_close int front = udp_socket(20000, false), back = udp_socket(9000, true);
    avoid("127.0.0.1", RANK_RECOVERING);
    configure_route("UDP", "[[127.0.0.1, 9000], [127.0.0.2, 9001]]");
    cleanup_close int far = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in at = {
        .sin_family = AF_INET, .sin_port = htons(9001), .sin_addr.s_addr = inet_addr("127.0.0.2")};
    ck_assert_int_eq(bind(far, (struct sockaddr *)&at, sizeof at), 0);
    say(front, "ping", 4);
    hear(far, 4, &got);
    avoid("127.0.0.2", RANK_LOST);
    say(front, "pong", 4);
    hear(back, 4, &got);
    ck_assert_str_eq(buf_str(&got), "pong");
}
END_TEST

/* The connection knows only of the silent endpoint, so its timeout could not lead to the other. */
START_TEST(a_connection_attempt_leaves_a_lost_node)
{
    cleanup_close int listener = server("127.0.0.2:9001");
    open_silent_port(9000);
    configure_route("TCP", "[[127.0.0.1, 9000]]");
    cleanup_close int front = client(20000);
    while (system("ss -Htn state syn-sent dport = :9000 | grep -q .") != 0)
        time_sleep_ms(10);
    configure_route("TCP", "[[127.0.0.1, 9000], [127.0.0.2, 9001]]");
    avoid("127.0.0.1", RANK_LOST);
    cleanup_close int back = accepted(listener);
    cleanup_buf struct buf got = {0};
    avoid("127.0.0.2", RANK_LOST); /* an established connection stays */
    say(front, "ping", 4);
    hear(back, 4, &got);
    ck_assert_str_eq(buf_str(&got), "ping");
}
END_TEST

int main(void)
{
    if (geteuid() != 0) {
        printf("0%%: Checks: 0, Failures: 0, Errors: 0 (needs root)\n");
        return 0;
    }
    Suite *s = suite_create("relay");
    TCase *t = tcase_create("relay");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_set_timeout(t, 60);
    tcase_add_test(t, a_gateways_port);
    tcase_add_test(t, tls_of_applications);
    tcase_add_test(t, the_next_endpoint_is_tried_after_a_timeout);
    tcase_add_test(t, a_connection_attempt_leaves_a_lost_node);
    tcase_add_loop_test(t, a_reset_reaches_the_other_side, 0, 2);
    tcase_add_test(t, a_udp_client_leaves_a_lost_node);
    tcase_add_test(t, behind_a_load_balancer);
    tcase_add_test(t, accepting_pauses_without_descriptors);
    tcase_add_test(t, much_at_a_time);
    tcase_add_test(t, tls_passes_on_a_half_close);
    tcase_add_test(t, an_unverified_backend_gets_nothing);
    tcase_add_test(t, a_udp_client_follows_the_endpoints);
    suite_add_tcase(s, t);
    return suite_run(s);
}
