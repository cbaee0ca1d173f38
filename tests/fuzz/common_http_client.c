/* A server's answer, in one piece and in small ones: the same is read whatever the pieces. And the
 * same bytes as a Location and as a header. */
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "common/http/http_client.h"
#include "common/base/mem.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The server takes one connection at a time; what it says changes only when it is done with that.
 */
static struct {
    int listener;
    char path[64];
    const uint8_t *data;
    size_t size, piece;
    sem_t done;
} server;

static void answer(int fd)
{
    char request[4096];
    size_t got = 0;
    while (got < 4 || memcmp(request + got - 4, "\r\n\r\n", 4) != 0) {
        ssize_t n = recv(fd, request + got, sizeof request - got, 0);
        if (n <= 0)
            return;
        got += (size_t)n;
    }
    for (size_t at = 0; at < server.size; at += server.piece) {
        size_t n = server.size - at < server.piece ? server.size - at : server.piece;
        if (send(fd, server.data + at, n, MSG_NOSIGNAL) < 0)
            return;
    }
}

static void *serve(void *unused)
{
    (void)unused;
    for (;;) {
        cleanup_close int fd = accept(server.listener, NULL, NULL);
        assert(fd >= 0);
        answer(fd);
        sem_post(&server.done);
    }
    return NULL;
}

static void remove_socket(void)
{
    unlink(server.path);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    (void)argc, (void)argv;
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    snprintf(server.path, sizeof server.path, "/tmp/fuzz-http-%d", (int)getpid());
    strcpy(to.sun_path, server.path);
    unlink(server.path);
    server.listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert(bind(server.listener, (const struct sockaddr *)&to, sizeof to) == 0 &&
           listen(server.listener, 16) == 0);
    atexit(remove_socket);
    sem_init(&server.done, 0, 0);
    pthread_t t;
    assert(pthread_create(&t, NULL, serve, NULL) == 0);
    return 0;
}

static void ask(const uint8_t *data, size_t size, size_t piece, const char *method,
                struct http_response *r)
{
    server.data = data;
    server.size = size;
    server.piece = piece;
    struct http_client *c = http_client_new(NULL, 0, 0); /* a connection a request */
    struct http_request q = {.method = method,
                             .url = "http://server/path",
                             .unix_socket = server.path,
                             .body_max = 1 << 16};
    bool ok = http_exchange(c, &q, r, NULL);
    http_client_free(c);
    TEMP_FAILURE_RETRY(sem_wait(&server.done));
    assert(ok == (r->failure == HTTP_NONE));
    assert(!ok || r->status >= 200);
    for (const char *line = NULL; (line = http_next_header(r, line));)
        assert(r->failure != HTTP_NONE || strstr(line, ": "));
}

static bool same(const struct buf *a, const struct buf *b)
{
    return a->len == b->len && (!a->len || !memcmp(a->data, b->data, a->len));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (!size)
        return 0;
    size_t piece = data[0] / 2 + 1u;
    const char *method = data[0] % 2 ? "GET" : "HEAD";
    data++, size--;
    cleanup_http_response struct http_response whole = {0}, parts = {0};
    ask(data, size, size + 1, method, &whole);
    ask(data, size, piece, method, &parts);
    assert(whole.failure == parts.failure && whole.status == parts.status);
    if (!whole.failure)
        assert(same(&whole.headers, &parts.headers) && same(&whole.body, &parts.body));

    cleanup_free char *text = mem_strndup((const char *)data, size);
    cleanup_free char *to = http_url_join("https://server:8443/a/b?c#d", text);
    assert(*to);
    cleanup_free char *from = http_url_join(text, "/x");
    assert(*from);
    cleanup_buf struct buf line = {0};
    if (http_add_header(&line, "Name", text)) {
        assert(strstr(line.data, "\r\n") == line.data + line.len - 2);
    } else {
        assert(!line.len);
    }
    return 0;
}
