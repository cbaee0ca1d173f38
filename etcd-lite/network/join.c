/* Talks to running members before this one's raft thread exists. Each function here runs an event
 * loop of its own and returns when it has an answer or its time is over. Nothing is sent but the
 * greeting, whose kind is the question. */
#include "etcd-lite/network/join.h"
#include <stdlib.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "etcd-lite/network/transport.h"

#define ANSWER_MAX  (1u << 20)
#define URLS_MAX    64
#define POLL_MS     10
#define GREETING_MS 2000 /* the extra time for a caller that is in its handshake */

struct asking;
struct question {
    struct asking *a;
    uv_stream_t *stream;
    struct buf in;
    bool over;
};
struct asking {
    uv_loop_t loop;
    uv_timer_t timer;
    struct transport *transport;
    struct question *questions;
    size_t n, open;
    bool done, ended;
    bool (*found)(void *userdata, const struct member_list_response *answer);
    void *userdata;
};

static void stop_asking(struct asking *a)
{
    if (a->ended)
        return;
    a->ended = true;
    uv_close((uv_handle_t *)&a->timer, NULL);
    for (size_t i = 0; i < a->n; i++)
        if (a->questions[i].stream) {
            a->questions[i].stream->data = NULL;
            transport_close_stream(a->questions[i].stream);
        }
    transport_stop(a->transport);
}

static void close_question(struct question *q)
{
    if (q->over)
        return;
    q->over = true;
    if (q->stream) {
        q->stream->data = NULL;
        transport_close_stream(q->stream);
        q->stream = NULL;
    }
    if (--q->a->open == 0 || q->a->done)
        stop_asking(q->a);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct question *q = handle->data;
    (void)suggested;
    if (!q) {
        *buf = uv_buf_init(NULL, 0);
        return;
    }
    buf_reserve(&q->in, 4096);
    *buf = uv_buf_init(q->in.data + q->in.len, 4096);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    (void)buf;
    struct question *q = stream->data;
    if (!q || n == 0)
        return;
    if (n > 0)
        q->in.len += (size_t)n;
    uint32_t len = ANSWER_MAX + 1;
    if (q->in.len >= sizeof(len))
        memcpy(&len, q->in.data, sizeof(len));
    if (q->in.len >= sizeof(len) && len <= ANSWER_MAX && q->in.len - sizeof(len) >= len) {
        cleanup_arena struct arena arena = {0};
        struct member_list_response answer = {0};
        if (msg_decode(&member_list_response_type, q->in.data + sizeof(len), len, &answer,
                       &arena) &&
            answer.header && !q->a->done)
            q->a->done = q->a->found(q->a->userdata, &answer);
        close_question(q);
    } else if (n < 0 || (q->in.len >= sizeof(len) && len > ANSWER_MAX)) {
        close_question(q);
    }
}

static void on_connected(void *userdata, uv_stream_t *stream)
{
    struct question *q = userdata;
    if (q->a->ended) {
        transport_close_stream(stream);
        return;
    }
    q->stream = stream;
    if (stream)
        stream->data = q;
    if (!stream || uv_read_start(stream, on_alloc, on_read) != 0)
        close_question(q);
}

static void on_timeout(uv_timer_t *timer)
{
    stop_asking(timer->data);
}

bool join_request(const struct join_request *r, char *const *urls, join_found *found,
                  void *userdata, struct error **err)
{
    struct asking a = {.found = found, .userdata = userdata};
    while (urls && urls[a.n])
        a.n++;
    if (a.n == 0)
        return false;
    uv_loop_init(&a.loop);
    a.transport = transport_new(&(struct transport_options){.loop = &a.loop,
                                                            .tls = *r->tls,
                                                            .cluster_id = r->cluster_id,
                                                            .member_id = r->member_id,
                                                            .handshake_ms = r->timeout_ms,
                                                            .advertise_url = r->advertise_url},
                                err);
    if (!a.transport) {
        uv_loop_close(&a.loop);
        return false;
    }
    a.questions = mem_alloc(a.n * sizeof(*a.questions));
    a.open = a.n;
    uv_timer_init(&a.loop, &a.timer);
    a.timer.data = &a;
    uv_timer_start(&a.timer, on_timeout, r->timeout_ms, 0);
    for (size_t i = 0; i < a.n; i++)
        a.questions[i].a = &a;
    for (size_t i = 0; i < a.n && !a.ended; i++)
        if (!transport_connect(a.transport, r->kind, 0, urls[i], on_connected, &a.questions[i]))
            close_question(&a.questions[i]);
    uv_run(&a.loop, UV_RUN_DEFAULT);
    transport_free(a.transport);
    uv_loop_close(&a.loop);
    for (size_t i = 0; i < a.n; i++)
        buf_free(&a.questions[i].in);
    free(a.questions);
    return a.done;
}

bool join_ask(const struct member_tls *tls, char *const *urls, unsigned timeout_ms,
              join_found *found, void *userdata, struct error **err)
{
    struct join_request r = {
        .tls = tls, .kind = CONNECTION_MEMBERS, .timeout_ms = timeout_ms, .advertise_url = ""};
    return join_request(&r, urls, found, userdata, err);
}

const struct member *join_find_member(const struct member_list_response *answer, const char *url)
{
    const struct member *m = answer->members.items;
    for (size_t i = 0; i < answer->members.n; i++) {
        const struct bytes *urls = m[i].peer_urls.items;
        for (size_t u = 0; u < m[i].peer_urls.n; u++)
            if (urls[u].n == strlen(url) && memcmp(urls[u].p, url, urls[u].n) == 0)
                return &m[i];
    }
    return NULL;
}

/* --- callers --- */
bool url_list_add(struct url_list *list, const char *url, size_t len)
{
    for (size_t i = 0; i < list->n; i++)
        if (strlen(list->urls[i]) == len && memcmp(list->urls[i], url, len) == 0)
            return false;
    if (len == 0 || list->n == URLS_MAX)
        return false;
    list->urls = mem_realloc(list->urls, (list->n + 2) * sizeof(char *));
    list->urls[list->n++] = mem_strndup(url, len);
    list->urls[list->n] = NULL;
    return true;
}

void url_list_clear(struct url_list *list)
{
    text_list_free(list->urls);
    *list = (struct url_list){0};
}

struct listening {
    struct transport *transport;
    uint64_t cluster_id;
    int64_t end_ms;
    struct url_list *callers;
    bool found;
};

static void on_caller(void *listening, const struct transport_caller *caller)
{
    struct listening *l = listening;
    if (!l->cluster_id || caller->cluster_id == l->cluster_id)
        l->found |= url_list_add(l->callers, caller->url, strlen(caller->url));
}

static void stop_listening_when_done(uv_timer_t *timer)
{
    struct listening *l = timer->data;
    int64_t extra_ms = l->transport && transport_is_greeting(l->transport) ? GREETING_MS : 0;
    if (!l->found && time_monotonic_ms() < l->end_ms + extra_ms)
        return;
    uv_close((uv_handle_t *)timer, NULL);
    if (l->transport)
        transport_stop(l->transport);
}

bool join_listen(const struct member_tls *tls, const char *listen_url, uint64_t cluster_id,
                 unsigned duration_ms, struct url_list *callers)
{
    uv_loop_t loop;
    uv_timer_t timer;
    struct listening l = {.cluster_id = cluster_id, .callers = callers};
    uv_loop_init(&loop);
    /* If the URL cannot be used, the member reports that when it starts. */
    l.transport = transport_new(&(struct transport_options){.loop = &loop,
                                                            .listen_url = listen_url,
                                                            .tls = *tls,
                                                            .advertise_url = "",
                                                            .on_caller = on_caller,
                                                            .userdata = &l},
                                NULL);
    l.end_ms = time_monotonic_ms() + duration_ms;
    uv_timer_init(&loop, &timer);
    timer.data = &l;
    uv_timer_start(&timer, stop_listening_when_done, POLL_MS, POLL_MS);
    uv_run(&loop, UV_RUN_DEFAULT);
    transport_free(l.transport);
    uv_loop_close(&loop);
    return l.found;
}
