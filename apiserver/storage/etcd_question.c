/* The fast path for reading etcd's current revision: a request prepared once per connection, and an
 * answer that is searched, not parsed. Only a small 200 with a Content-Length is understood;
 * anything else closes the connection. When a new connection fails too, the general client
 * (etcd_client.c) does the asking for a second. */
#include "apiserver/storage/etcd_question.h"

#include <string.h>
#include <strings.h>

#include "apiserver/storage/etcd_client_internal.h"
#include "common/http/connection.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

/* Both are for a quick server. A slow one gets up to SLOW_MS before etcd_call() takes over. */
#define CONNECT_MS 800
#define ANSWER_MS  500
#define SLOW_MS    3000
#define PAUSE_MS   1000 /* after a failure etcd_call() has it alone for so long */
#define ANSWER_MAX 4096
#define BODY       "{\"key\":\"AA==\",\"limit\":\"1\",\"count_only\":true}"

struct etcd_question {
    struct etcd_client *client;
    unsigned server;       /* to which this is connected */
    struct connection *to; /* NULL: not */
    char *request;
    int64_t pause_until_ms;
};

struct etcd_question *etcd_question_new(struct etcd_client *c)
{
    struct etcd_question *q = mem_alloc(sizeof *q);
    q->client = c;
    return q;
}

static void hang_up(struct etcd_question *q)
{
    connection_close(q->to);
    q->to = NULL;
    free(q->request);
    q->request = NULL;
}

void etcd_question_free(struct etcd_question *q)
{
    if (!q)
        return;
    hang_up(q);
    free(q);
}

static int timeout_ms(const struct etcd_question *q, int least_ms)
{
    int ms = adaptive_timeout_ms(&q->client->servers[q->server].timeout, least_ms);
    return MIN(ms, SLOW_MS);
}

static bool call_up(struct etcd_question *q)
{
    q->server = atomic_load(&q->client->current) % q->client->server_count;
    const struct etcd_server *s = &q->client->servers[q->server];
    q->to = s->socket ? connection_open_unix(s->socket, CONNECT_MS, -1, NULL)
                      : connection_open(s->url, q->client->tls, timeout_ms(q, CONNECT_MS), s->interrupt_fd, NULL);
    if (!q->to)
        return false;
    q->request =
        mem_printf("POST /v3/kv/range HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\n"
                   "Content-Length: %zu\r\n\r\n" BODY,
                   strstr(s->url, "://") + 3, sizeof BODY - 1);
    return true;
}

/* --- asking --- */

static bool wait_for(const struct etcd_question *q, bool to_write, int64_t deadline_ms)
{
    return connection_wait(q->to, to_write ? CONNECTION_WRITE : CONNECTION_READ, deadline_ms,
                           q->client->servers[q->server].interrupt_fd) == CONNECTION_READY;
}

/* Where the body begins and how long it is; false when this is no answer that we can use. */
static bool read_head(const char *answer, const char **body, size_t *len)
{
    const char *end = strstr(answer, "\r\n\r\n");
    if (!end || strncmp(answer, "HTTP/1.1 200 ", 13) != 0)
        return false;
    *body = end + 4;
    for (const char *line = strstr(answer, "\r\n"); line && line < end;
         line = strstr(line + 2, "\r\n")) {
        if (!strncasecmp(line + 2, "Content-Length:", 15)) {
            *len = strtoul(line + 17, NULL, 10);
            return *len < ANSWER_MAX;
        }
    }
    return false;
}

static bool read_revision(const char *body, uint64_t *revision)
{
    static const char name[] = "\"revision\":\"";
    const char *at = strstr(body, name);
    if (!at)
        return false;
    *revision = strtoull(at + sizeof name - 1, NULL, 10);
    return *revision > 0;
}

static bool exchange(struct etcd_question *q, uint64_t *revision)
{
    int64_t began = time_monotonic_ms(), deadline = began + timeout_ms(q, ANSWER_MS);
    size_t all = strlen(q->request);
    for (size_t sent = 0; sent < all;) {
        ssize_t n = connection_write(q->to, q->request + sent, all - sent);
        if (n < 0 || (!n && !wait_for(q, true, deadline)))
            return false;
        sent += (size_t)n;
    }
    char answer[ANSWER_MAX + 1];
    size_t got = 0;
    while (got < ANSWER_MAX) {
        ssize_t n = wait_for(q, false, deadline)
                        ? connection_read(q->to, answer + got, ANSWER_MAX - got)
                        : -1;
        if (n < 0)
            return false;
        got += (size_t)n;
        answer[got] = 0;
        if (!n || !strstr(answer, "\r\n\r\n"))
            continue;
        const char *body;
        size_t len;
        if (!read_head(answer, &body, &len))
            return false;
        size_t have = (size_t)(answer + got - body);
        if (have > len) /* nobody asked for more: we are out of step */
            return false;
        if (have == len) {
            adaptive_timeout_record(&q->client->servers[q->server].timeout, time_monotonic_ms() - began);
            q->client->waiting_since_ms = 0;
            return read_revision(body, revision);
        }
    }
    return false;
}

bool etcd_question_ask(struct etcd_question *q, uint64_t *revision)
{
    if (q->client->has_no_majority)
        return false;
    etcd_note_waiting(q->client);
    if (q->to && q->server != atomic_load(&q->client->current) % q->client->server_count)
        hang_up(q);
    bool kept = q->to != NULL;
    if (kept) {
        int64_t began = time_monotonic_ms();
        if (exchange(q, revision))
            return true;
        hang_up(q); /* it may have been closed while it was idle: once more with a new one */
        if (time_monotonic_ms() - began >= ANSWER_MS) /* no, the server is slow or hangs */
            return false;
    }
    if (time_monotonic_ms() < q->pause_until_ms)
        return false;
    if (call_up(q) && exchange(q, revision))
        return true;
    hang_up(q);
    q->pause_until_ms = time_monotonic_ms() + PAUSE_MS;
    return false;
}
