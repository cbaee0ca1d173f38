/* One HTTP request of a call, and what follows from its response. Redirects are followed as by Go's
 * http.Client, and Retry-After is honoured as by client-go. Everything here runs on the transfer
 * thread. */
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include "apiserver/outbound/transfer.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

enum {
    ANSWERS_MAX = 256 << 20, /* bytes of all answers that are on their way */
    REDIRECTS_MAX = 10,
    RETRIES_MAX = 10,
    RECONNECTS_MAX = 100, /* more than the connections that are kept */
};

static size_t answer_bytes; /* of all running attempts */

char *transfer_url_part(const struct transfer *t, const char *url, CURLUPart part)
{
    const struct libcurl *curl = t->curl;
    CURLU *parsed = curl->url();
    char *text = NULL;
    if (parsed && curl->url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK)
        curl->url_get(parsed, part, &text, CURLU_DEFAULT_PORT);
    char *copy = mem_strdup(text);
    curl->free(text);
    curl->url_cleanup(parsed);
    return copy;
}

/* --- the response --- */

static size_t take_answer(const char *bytes, size_t size, size_t count, void *transfer)
{
    struct outbound_call *c = ((struct transfer *)transfer)->call;
    size_t length = size * count;
    if (c->answer.len + length > c->answer_max || answer_bytes + length > ANSWERS_MAX)
        return CURL_WRITEFUNC_ERROR;
    answer_bytes += length;
    buf_add(&c->answer, bytes, length);
    return length;
}

/* What follows `start` in the line, whatever its case; NULL when the line begins differently. */
static const char *header_value(const char *line, const char *start)
{
    return strncasecmp(line, start, strlen(start)) ? NULL : line + strlen(start);
}

static size_t take_header(const char *bytes, size_t size, size_t count, void *transfer)
{
    struct transfer *t = transfer;
    struct attempt *a = &t->attempt;
    cleanup_free char *line = mem_strndup(bytes, size * count);
    line[strcspn(line, "\r\n")] = '\0';
    if (header_value(line, "HTTP/"))
        a->headers_complete = a->has_framing = false;
    a->headers_complete |= !*line;
    a->has_framing |=
        header_value(line, "Content-Length:") || header_value(line, "Transfer-Encoding:");
    const char *value = header_value(line, "Retry-After:");
    if (value) { /* client-go ignores the form with a date */
        char *end;
        long seconds = strtol(value, &end, 10);
        if (end != value && !end[strspn(end, " \t")])
            t->call->retry_after = (int)MIN(MAX(seconds, 0), INT32_MAX);
    }
    return size * count;
}

/* --- the request --- */

/* Adds nothing when the value is NULL. */
static void add_header(struct transfer *t, const char *start, const char *value)
{
    if (!value)
        return;
    cleanup_free char *line = mem_printf("%s%.*s", start, (int)strcspn(value, "\r\n"), value);
    t->attempt.headers = t->curl->slist_append(t->attempt.headers, line);
}

/* Has this part of the URL stayed the same through the redirects? */
static bool keeps_url_part(const struct transfer *t, CURLUPart part)
{
    if (!t->redirects)
        return true;
    cleanup_free char *first = transfer_url_part(t, t->call->url, part),
                      *now = transfer_url_part(t, t->url, part);
    return first && now && !strcasecmp(first, now);
}

static void set_request(struct transfer *t)
{
    const struct libcurl *curl = t->curl;
    const struct outbound_call *c = t->call;
    CURL *easy = t->attempt.easy;
    if (c->body && !t->changed_to_get) {
        add_header(t, "Content-Type: ", c->grpc ? "application/grpc" : "application/json");
        curl->easy_setopt(easy, CURLOPT_POSTFIELDS, c->body);
        curl->easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)c->body_len);
    }
    add_header(t, "Accept: ", "application/json, */*");
    add_header(t, "Expect:", "");
    add_header(t, "TE: ", c->grpc ? "trailers" : NULL);
    add_header(t, "Traceparent: ", t->traceparent);
    if (keeps_url_part(t, CURLUPART_HOST) && keeps_url_part(t, CURLUPART_SCHEME))
        add_header(t, "Authorization: Bearer ", c->token);
    for (const char *line = c->impersonation; line && *line; line = strchr(line, '\n') + 1)
        add_header(t, "", line);
    curl->easy_setopt(easy, CURLOPT_URL, t->url);
    curl->easy_setopt(easy, CURLOPT_CUSTOMREQUEST, t->changed_to_get ? "GET" : c->method);
    curl->easy_setopt(easy, CURLOPT_HTTPHEADER, t->attempt.headers);
    curl->easy_setopt(easy, CURLOPT_USERAGENT, "kube-apiserver-admission");
}

static bool is_loopback(const char *url)
{
    const char *host = strstr(url, "://");
    host = host ? host + 3 : url;
    return !strncasecmp(host, "localhost", 9) || !strncmp(host, "127.", 4) ||
           !strncmp(host, "[::1]", 5);
}

/* As in Go, a SOCKS proxy resolves the name, and no_proxy makes no exception. */
static void set_proxy(struct transfer *t)
{
    const char *given = t->call->proxy_url;
    bool is_socks = !strncasecmp(given, "socks5:", strlen("socks5:"));
    cleanup_free char *url = mem_printf("%s%s", is_socks ? "socks5h" : "http", strchr(given, ':'));
    t->curl->easy_setopt(t->attempt.easy, CURLOPT_PROXY, url);
    t->curl->easy_setopt(t->attempt.easy, CURLOPT_PROXYPORT, is_socks ? 1080L : 80L); /* default */
    t->curl->easy_setopt(t->attempt.easy, CURLOPT_NOPROXY, "");
}

static void set_connection(struct transfer *t)
{
    const struct libcurl *curl = t->curl;
    const struct outbound_call *c = t->call;
    CURL *easy = t->attempt.easy;
    /* One HTTP/2 connection would bring all calls to one of a Service's endpoints. */
    curl->easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    if (c->grpc) {
        curl->easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE);
        curl->easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L); /* batches are seconds apart */
    }
    if (c->dial && keeps_url_part(t, CURLUPART_HOST) && keeps_url_part(t, CURLUPART_PORT)) {
        cleanup_free char *to = mem_printf("::%s", c->dial);
        t->attempt.dial = curl->slist_append(NULL, to);
        curl->easy_setopt(easy, CURLOPT_CONNECT_TO, t->attempt.dial);
    }
    if (c->proxy_url)
        set_proxy(t);
    else if (t->attempt.dial || c->grpc || is_loopback(t->url))
        curl->easy_setopt(easy, CURLOPT_PROXY, "");
    curl->easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    /* Without this, a call that times out during a DNS lookup makes libcurl, and so every other
     * call, wait for the lookup's thread. That thread releases its own memory when it ends. */
    curl->easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
}

void attempt_prepare(struct transfer *t)
{
    const struct libcurl *curl = t->curl;
    CURL *easy = curl->easy_init();
    t->attempt = (struct attempt){.easy = easy};
    t->call->retry_after = -1;
    buf_clear(&t->call->answer);
    curl->easy_setopt(easy, CURLOPT_PRIVATE, t);
    curl->easy_setopt(easy, CURLOPT_ERRORBUFFER, t->attempt.message);
    curl->easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_answer);
    curl->easy_setopt(easy, CURLOPT_WRITEDATA, t);
    curl->easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header);
    curl->easy_setopt(easy, CURLOPT_HEADERDATA, t);
    curl->easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl->easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)MAX(t->deadline_ms - time_monotonic_ms(), 1));
    set_request(t);
    set_connection(t);
    attempt_set_tls(t);
}

/* --- what follows from the response --- */

static long read_number(const struct transfer *t, CURLINFO info)
{
    long number = 0;
    t->curl->easy_getinfo(t->attempt.easy, info, &number);
    return number;
}

/* For Go's client, a server that closes the connection without TLS's close_notify has ended its
 * response. Python's http.server does that, and gives no length. */
static CURLcode accept_abrupt_close(const struct attempt *a, CURLcode result)
{
    /* libcurl reports GNUTLS_E_PREMATURE_TERMINATION only in its message. */
    if (result != CURLE_RECV_ERROR || !strstr(a->message, "(-110)"))
        return result;
    return !a->headers_complete ? CURLE_GOT_NOTHING
           : a->has_framing     ? CURLE_PARTIAL_FILE
                                : CURLE_OK;
}

static void set_url(struct transfer *t, const char *url)
{
    free(t->url);
    t->url = mem_strdup(url);
}

static bool is_redirect(long status)
{
    return (status >= 301 && status <= 303) || status == 307 || status == 308;
}

static bool follow_redirect(struct transfer *t, long status, const char *location)
{
    set_url(t, location);
    t->changed_to_get |= status <= 303;
    if (++t->redirects < REDIRECTS_MAX)
        return true;
    transfer_fail(t, "stopped after 10 redirects");
    return false;
}

/* Schedules the whole call again if the server asks for that. */
static bool schedule_retry(struct transfer *t, long status)
{
    const struct outbound_call *c = t->call;
    int64_t start_ms = time_monotonic_ms() + (int64_t)c->retry_after * 1000;
    if (!c->honours_retry_after || c->retry_after < 0 || (status != 429 && status < 500) ||
        t->retries == RETRIES_MAX)
        return false;
    set_url(t, c->url);
    t->start_ms = MIN(start_ms, t->deadline_ms);
    t->retries++;
    t->redirects = 0;
    t->changed_to_get = false;
    return true;
}

static bool handle_response(struct transfer *t)
{
    long status = read_number(t, CURLINFO_RESPONSE_CODE);
    const char *location = NULL, *type = NULL;
    t->curl->easy_getinfo(t->attempt.easy, CURLINFO_REDIRECT_URL, &location);
    if (location && is_redirect(status) && !t->call->grpc)
        return follow_redirect(t, status, location);
    if (schedule_retry(t, status))
        return true;
    t->curl->easy_getinfo(t->attempt.easy, CURLINFO_CONTENT_TYPE, &type);
    t->call->status = (int)status;
    t->call->content_type = mem_strdup(type);
    return false;
}

static bool handle_failure(struct transfer *t, CURLcode result)
{
    /* A kept connection may be older than the server's certificate and the bundle. It has been
     * closed, and nothing was sent on it. */
    if (t->attempt.refusal && !read_number(t, CURLINFO_NUM_CONNECTS) &&
        t->reconnects++ < RECONNECTS_MAX)
        return true;
    attempt_explain_failure(t, result);
    return false;
}

bool attempt_finish(struct transfer *t, CURLcode result)
{
    struct attempt *a = &t->attempt;
    answer_bytes -= t->call->answer.len;
    result = accept_abrupt_close(a, result);
    bool again = result == CURLE_OK ? handle_response(t) : handle_failure(t, result);
    t->curl->easy_cleanup(a->easy);
    t->curl->slist_free_all(a->headers);
    t->curl->slist_free_all(a->dial);
    error_free(a->refusal);
    return again;
}
