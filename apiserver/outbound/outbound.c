/* The libcurl multi loop behind outbound calls. A caller queues a batch of transfers and sleeps
 * until the last is done; until then its calls belong to the loop's thread. That thread starts with
 * the first call and ends after an idle minute, closing the connections that it has kept. */
#include "apiserver/outbound/outbound.h"
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "apiserver/outbound/failure.h"
#include "apiserver/outbound/libcurl.h"
#include "common/mem.h"
#include "common/thread.h"
#include "common/timefmt.h"

enum {
    IDLE_MS = 60000, /* the thread ends after that, and with it all kept connections */
    CONNECTIONS_KEPT = 64,
    ANSWERS_MAX = 256 << 20, /* bytes of all answers that are on their way */
};

/* Calls that somebody waits for. */
struct batch {
    pthread_mutex_t mutex;
    pthread_cond_t done;
    size_t left;
};

struct transfer {
    struct transfer *next; /* in the queue */
    struct outbound_call *call;
    struct batch *batch;
    const char *traceparent;
    CURL *easy;
    struct curl_slist *headers, *dial;
    char message[CURL_ERROR_SIZE];
};

/* The mutex guards the queue and running. */
static struct {
    pthread_mutex_t mutex;
    struct transfer *queue;
    bool running;
    CURLM *multi;
    size_t answers; /* the thread's own */
} loop = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static bool (*wait_begin)(struct error **err);
static void (*wait_end)(void);

void outbound_on_wait(bool (*begin)(struct error **err), void (*end)(void))
{
    wait_begin = begin;
    wait_end = end;
}

static _Thread_local unsigned wait_depth;

bool outbound_wait_begin(struct error **err)
{
    if (!wait_depth && wait_begin && !wait_begin(err))
        return false;
    wait_depth++;
    return true;
}

void outbound_wait_end(void)
{
    if (!--wait_depth && wait_end)
        wait_end();
}

static _Thread_local const char *current_traceparent;

void outbound_set_traceparent(const char *traceparent)
{
    current_traceparent = traceparent;
}

/* --- one call --- */

static size_t take_answer(char *bytes, size_t size, size_t n, void *userdata)
{
    struct transfer *t = userdata;
    struct outbound_call *c = t->call;
    n *= size;
    if (c->answer.len + n > c->answer_max || loop.answers + n > ANSWERS_MAX)
        return CURL_WRITEFUNC_ERROR;
    loop.answers += n;
    buf_add(&c->answer, bytes, n);
    return n;
}

static void set_pem(const struct libcurl *curl, CURL *easy, CURLoption option, const char *pem)
{
    struct curl_blob blob = {
        .data = (void *)(uintptr_t)pem, .len = strlen(pem), .flags = CURL_BLOB_COPY};
    curl->easy_setopt(easy, option, &blob);
}

static void set_tls(const struct libcurl *curl, CURL *easy, const struct outbound_call *c)
{
    libcurl_allow_abrupt_close(curl, easy);
    if (c->authority) {
        set_pem(curl, easy, CURLOPT_CAINFO_BLOB, c->authority);
        curl->easy_setopt(easy, CURLOPT_CAPATH, NULL);
    }
    if (c->insecure) {
        curl->easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
        curl->easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    curl->easy_setopt(easy, CURLOPT_SSLCERT, c->cert_file);
    curl->easy_setopt(easy, CURLOPT_SSLKEY, c->key_file);
    if (c->cert_pem)
        set_pem(curl, easy, CURLOPT_SSLCERT_BLOB, c->cert_pem);
    if (c->key_pem)
        set_pem(curl, easy, CURLOPT_SSLKEY_BLOB, c->key_pem);
}

/* Adds nothing when the value is NULL. */
static void add_header(const struct libcurl *curl, struct transfer *t, const char *start,
                       const char *value)
{
    if (!value)
        return;
    cleanup_free char *line = mem_printf("%s%.*s", start, (int)strcspn(value, "\r\n"), value);
    t->headers = curl->slist_append(t->headers, line);
}

static bool is_loopback(const char *url)
{
    const char *host = strstr(url, "://");
    host = host ? host + 3 : url;
    return !strncasecmp(host, "localhost", 9) || !strncmp(host, "127.", 4) ||
           !strncmp(host, "[::1]", 5);
}

static void prepare_transfer(const struct libcurl *curl, struct transfer *t)
{
    struct outbound_call *c = t->call;
    CURL *easy = t->easy = curl->easy_init();
    add_header(curl, t, "Content-Type: ", c->grpc ? "application/grpc" : "application/json");
    add_header(curl, t, "Accept: ", "application/json, */*");
    add_header(curl, t, "Expect:", "");
    add_header(curl, t, "TE: ", c->grpc ? "trailers" : NULL);
    add_header(curl, t, "Authorization: Bearer ", c->token);
    add_header(curl, t, "Traceparent: ", t->traceparent);
    curl->easy_setopt(easy, CURLOPT_PRIVATE, t);
    curl->easy_setopt(easy, CURLOPT_URL, c->url);
    curl->easy_setopt(easy, CURLOPT_CUSTOMREQUEST, c->method);
    curl->easy_setopt(easy, CURLOPT_HTTPHEADER, t->headers);
    curl->easy_setopt(easy, CURLOPT_USERAGENT, "kube-apiserver-admission");
    curl->easy_setopt(easy, CURLOPT_ERRORBUFFER, t->message);
    curl->easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_answer);
    curl->easy_setopt(easy, CURLOPT_WRITEDATA, t);
    curl->easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl->easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)(c->timeout_ms > 0 ? c->timeout_ms : 1));
    curl->easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "https,http");
    /* One connection would bring all calls to one of a Service's endpoints. */
    curl->easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    if (c->grpc) {
        curl->easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE);
        curl->easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L); /* batches are seconds apart */
    }
    if (c->body) {
        curl->easy_setopt(easy, CURLOPT_POSTFIELDS, c->body);
        curl->easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)c->body_len);
    }
    if (c->dial) {
        cleanup_free char *to = mem_printf("::%s", c->dial);
        t->dial = curl->slist_append(NULL, to);
        curl->easy_setopt(easy, CURLOPT_CONNECT_TO, t->dial);
    }
    if (c->dial || c->grpc || is_loopback(c->url))
        curl->easy_setopt(easy, CURLOPT_PROXY, "");
    set_tls(curl, easy, c);
}

/* Wakes the caller after the last call; batch and calls must not be touched from then on. */
static void count_down_batch(struct batch *b)
{
    pthread_mutex_lock(&b->mutex);
    if (--b->left == 0)
        pthread_cond_signal(&b->done);
    pthread_mutex_unlock(&b->mutex);
}

static void finish_transfer(const struct libcurl *curl, struct transfer *t, CURLcode result)
{
    struct outbound_call *c = t->call;
    char *type = NULL;
    long status = 0;
    loop.answers -= c->answer.len;
    if (result == CURLE_OK) {
        curl->easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
        curl->easy_getinfo(t->easy, CURLINFO_CONTENT_TYPE, &type);
        c->status = (int)status;
        c->content_type = mem_strdup(type);
    } else {
        outbound_failure(curl, t->easy, result, t->message, c);
    }
    curl->easy_cleanup(t->easy);
    curl->slist_free_all(t->headers);
    curl->slist_free_all(t->dial);
    struct batch *b = t->batch;
    free(t);
    count_down_batch(b);
}

/* --- the thread --- */

/* Takes what was handed over; false when there has been nothing for long and the thread may end. */
static bool take_new(const struct libcurl *curl, bool idle)
{
    pthread_mutex_lock(&loop.mutex);
    struct transfer *list = loop.queue;
    loop.queue = NULL;
    bool ends = !list && idle;
    if (ends)
        loop.running = false;
    CURLM *multi = loop.multi;
    if (ends)
        loop.multi = NULL;
    pthread_mutex_unlock(&loop.mutex);
    if (ends) {
        curl->multi_cleanup(multi);
        return false;
    }
    for (struct transfer *t = list, *next; t; t = next) {
        next = t->next;
        prepare_transfer(curl, t);
        curl->multi_add_handle(multi, t->easy);
    }
    return true;
}

static void finish_done(const struct libcurl *curl)
{
    CURLMsg *m;
    int left;
    while ((m = curl->multi_info_read(loop.multi, &left))) {
        if (m->msg != CURLMSG_DONE)
            continue;
        CURLcode result = m->data.result;
        CURL *easy = m->easy_handle;
        struct transfer *t = NULL;
        curl->easy_getinfo(easy, CURLINFO_PRIVATE, &t);
        curl->multi_remove_handle(loop.multi, easy);
        finish_transfer(curl, t, result);
    }
}

static void *drive_transfers(void *arg)
{
    const struct libcurl *curl = arg;
    int64_t busy_ms = time_monotonic_ms();
    while (take_new(curl, time_monotonic_ms() - busy_ms >= IDLE_MS)) {
        int running = 0;
        curl->multi_perform(loop.multi, &running);
        finish_done(curl);
        if (running)
            busy_ms = time_monotonic_ms();
        curl->multi_poll(loop.multi, NULL, 0, IDLE_MS, NULL);
    }
    return NULL;
}

/* With the mutex held. */
static bool start_transfer_thread(const struct libcurl *curl, struct error **err)
{
    pthread_t thread;
    loop.multi = curl->multi_init();
    curl->multi_setopt(loop.multi, CURLMOPT_MAXCONNECTS, (long)CONNECTIONS_KEPT);
    if (!thread_start(&thread, drive_transfers, (void *)(uintptr_t)curl)) {
        curl->multi_cleanup(loop.multi);
        loop.multi = NULL;
        error_setf(err, "cannot start a thread");
        return false;
    }
    pthread_detach(thread);
    return loop.running = true;
}

static bool hand_over(struct outbound_call *calls, size_t count, struct batch *b,
                      struct error **err)
{
    const struct libcurl *curl = libcurl_load(err);
    if (!curl)
        return false;
    pthread_mutex_lock(&loop.mutex);
    bool ok = loop.running || start_transfer_thread(curl, err);
    for (size_t i = 0; ok && i < count; i++) {
        struct transfer *t = mem_alloc(sizeof *t);
        t->call = &calls[i];
        t->batch = b;
        t->traceparent = current_traceparent;
        t->next = loop.queue;
        loop.queue = t;
    }
    if (ok)
        curl->multi_wakeup(loop.multi);
    pthread_mutex_unlock(&loop.mutex);
    return ok;
}

void outbound_exchange(struct outbound_call *calls, size_t count)
{
    struct batch b = {.left = count};
    cleanup_error struct error *err = NULL;
    if (!count)
        return;
    if (outbound_wait_begin(&err)) {
        pthread_mutex_init(&b.mutex, NULL);
        thread_cond_init(&b.done);
        if (hand_over(calls, count, &b, &err)) {
            pthread_mutex_lock(&b.mutex);
            while (b.left)
                pthread_cond_wait(&b.done, &b.mutex);
            pthread_mutex_unlock(&b.mutex);
        }
        pthread_cond_destroy(&b.done);
        pthread_mutex_destroy(&b.mutex);
        outbound_wait_end();
    }
    for (size_t i = 0; err && i < count; i++)
        error_set(&calls[i].error, err->code, err->reason, "%s", err->message);
}

void outbound_call_clear(struct outbound_call *c)
{
    buf_free(&c->answer);
    free(c->content_type);
    error_free(c->error);
    c->content_type = NULL;
    c->error = NULL;
    c->status = 0;
}
