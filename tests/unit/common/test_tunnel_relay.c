/* The end of a tunnel that passes half-closes, between two plain sockets. */
#include <fcntl.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include "common/base/fiber.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/confine/system_calls.h"
#include "common/http/tunnel_relay.h"
#include "tests/unit/suite.h"

enum { WINDOW = 4096, DATA_BYTES = 6 * WINDOW, DESCRIPTORS = 256 };

static int backend_port;

static void relay(void *request)
{
    static const struct tunnel_relay_options options = {.passes_half_close = true};
    cleanup_free char *url = mem_printf("http://127.0.0.1:%d", backend_port);
    struct connection *backend = connection_open(url, NULL, 30000, -1, NULL);
    ck_assert_ptr_nonnull(backend);
    tunnel_relay(request, backend, &(struct buf){0}, &options);
}

static void handle(struct httpd_request *request, void *unused)
{
    (void)unused;
    ck_assert(fiber_start(relay, request));
}

static void shrink_window(int fd)
{
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){WINDOW}, sizeof(int)), 0);
}

static int open_tunnel(int port)
{
    static const char request[] = "GET / HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: raw\r\n\r\n";
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)port),
                                        .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    shrink_window(fd);
    ck_assert_int_eq(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(write(fd, request, strlen(request)), (ssize_t)strlen(request));
    cleanup_buf struct buf head = {0};
    for (char byte; !strstr(buf_str(&head), "\r\n\r\n"); buf_addc(&head, byte))
        ck_assert_int_eq(read(fd, &byte, 1), 1);
    return fd;
}

static int find_other_end(int fd)
{
    struct sockaddr_in own = {0}, peer = {0};
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&own, &(socklen_t){sizeof own}), 0);
    for (int other = 0; other < DESCRIPTORS; other++)
        if (getpeername(other, (struct sockaddr *)&peer, &(socklen_t){sizeof peer}) == 0 &&
            peer.sin_port == own.sin_port)
            return other;
    return -1;
}

static bool is_open(int fd)
{
    return fcntl(fd, F_GETFD) >= 0;
}

static void send_to_paused_reader(bool is_upload)
{
    cleanup_close int listener = httpd_listen("127.0.0.1:0", &backend_port, NULL);
    shrink_window(listener);
    struct httpd *server = httpd_start(
        &(struct httpd_options){.address = "127.0.0.1:0", .threads = 1, .handler = handle}, NULL);
    ck_assert_ptr_nonnull(server);
    cleanup_close int client = open_tunnel(httpd_port(server));
    cleanup_close int backend = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    int reader = is_upload ? backend : client, writer = is_upload ? client : backend;
    int relays_end = find_other_end(reader);

    static char data[DATA_BYTES + 1];
    shutdown(reader, SHUT_WR);
    ck_assert_int_eq(read(writer, data, 1), 0);
    ck_assert_int_eq(write(writer, data, DATA_BYTES), DATA_BYTES);
    shutdown(writer, SHUT_WR);
    time_sleep_ms(300);
    ck_assert(is_open(relays_end));

    ck_assert_int_eq(recv(reader, data, sizeof data, MSG_WAITALL), DATA_BYTES);
    while (is_open(relays_end))
        time_sleep_ms(10);
    httpd_stop(server);
}

/* Linux soon drops what a closed socket has not sent. The relay has the apiserver's filter of
 * system calls, in a child because Check cannot end a test under it. */
START_TEST(a_socket_stays_open_for_a_paused_reader_that_has_half_closed)
{
    pid_t child = fork();
    if (child == 0) {
        ck_assert(system_calls_restrict(false, NULL));
        send_to_paused_reader(_i);
        _exit(0);
    }
    int status;
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("tunnel relay");
    TCase *ends = tcase_create("ends");
    tcase_set_timeout(ends, 60);
    tcase_add_loop_test(ends, a_socket_stays_open_for_a_paused_reader_that_has_half_closed, 0, 2);
    suite_add_tcase(suite, ends);
    return suite_run(suite);
}
