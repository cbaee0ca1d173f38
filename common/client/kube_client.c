/* Blocking requests to the API server over pooled connections: JSON there and back, with a
 * failure's Status turned into a struct error. Headers that carry the bearer token are wiped after
 * use. Watches are in kube_client_stream.c, kubeconfig files in kube_client_config.c. */
#include "common/client/kube_client_internal.h"
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/http/connection.h"
#include "common/http/http2_client.h"
#include "common/http/http_client.h"
#include "common/http/proxy.h"
#include "common/json/json.h"
#include "common/json/json_trimmed.h"
#include "common/json/json_arena.h"
#include "common/client/kube_client_flow.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/trace/span_step.h"
#include "common/base/timefmt.h"
#include "common/base/broker.h"

#define REQUEST_TIMEOUT_MS 30000 /* twice what an apiserver waits for its store */
#define SPANS_TIMEOUT_MS   3000  /* traces may be lost */
#define THROTTLED_MAX_MS   5000
#define IDLE_MAX           6
#define IDLE_MS            30000

/* tls_client reads credentials from files only. Inline ones go to a memory file, never to a disk. */
static bool memory_file(const char *name, const char *data, int *fd, char **path, struct error **err)
{
    if (!data)
        return true;
    *fd = memfd_create(name, MFD_CLOEXEC);
    size_t n = strlen(data);
    if (*fd < 0 || write(*fd, data, n) != (ssize_t)n) {
        error_setf(err, "cannot keep inline credentials in memory");
        return false;
    }
    free(*path);
    *path = mem_printf("/proc/self/fd/%d", *fd);
    return true;
}

static bool server_is_ready(void *client, const char *server, int timeout_ms, int stop_fd);

struct kube_client *kube_client_new(const struct kube_client_config *config, struct error **err)
{
    struct kube_client *c = mem_alloc(sizeof(*c));
    c->ca_fd = c->cert_fd = c->key_fd = -1;
    struct kube_client_config *k = &c->config;
    k->server = mem_strdup(config->server);
    k->ca_file = mem_strdup(config->ca_file);
    k->cert_file = mem_strdup(config->cert_file);
    k->key_file = mem_strdup(config->key_file);
    k->token_file = mem_strdup(config->token_file);
    k->token = mem_strdup(config->token);
    k->user_agent = mem_strdup(config->user_agent ? config->user_agent : "skiff");
    k->insecure = config->insecure;
    k->proxy_url = mem_strdup(config->proxy_url);
    k->server_name = mem_strdup(config->server_name);
    k->impersonation = mem_strdup(config->impersonation ? config->impersonation : "");
    pthread_mutex_init(&c->lock, NULL);
    if (!k->server || !*k->server) {
        error_setf(err, "no server given");
        kube_client_free(c);
        return NULL;
    }
    size_t n = strlen(k->server);
    while (n && k->server[n - 1] == '/')
        k->server[--n] = 0;
    if (!proxy_check_url(k->proxy_url, err) ||
        !memory_file("ca", config->ca_data, &c->ca_fd, &k->ca_file, err) ||
        !memory_file("cert", config->cert_data, &c->cert_fd, &k->cert_file, err) ||
        !memory_file("key", config->key_data, &c->key_fd, &k->key_file, err)) {
        kube_client_free(c);
        return NULL;
    }
    c->tls = tls_client_new(k->ca_file, k->cert_file, k->key_file, k->insecure);
    tls_client_set_route(c->tls, k->proxy_url, k->server_name);
    c->http = http_client_new(c->tls, IDLE_MAX, IDLE_MS);
    c->watches = http2_client_new(c->tls);
    c->gate = write_gate_new();
    bool has_file = config->servers_file && *config->servers_file;
    /* Behind a Service or a load balancer, only the watches' own connection shows that their apiserver is dead. */
    if (!kube_server_is_local(k->server))
        http2_client_use_pings(c->watches);
    c->servers = kube_servers_new(&(struct kube_servers_options){.first_url = k->server,
                                                                 .file = has_file ? config->servers_file : NULL,
                                                                 .is_ready = server_is_ready,
                                                                 .moved = kube_client_wake_streams,
                                                                 .userdata = c});
    return c;
}

void kube_client_free(struct kube_client *c)
{
    if (!c)
        return;
    kube_servers_free(c->servers);
    if (!c->account) {
        http_client_free(c->http);
        write_gate_free(c->gate);
    }
    account_tokens_free(c->account);
    kube_client_free(c->anonymous);
    http2_client_free(c->watches);
    tls_client_free(c->tls);
    int fds[] = {c->ca_fd, c->cert_fd, c->key_fd};
    for (size_t i = 0; i < ARRAY_LEN(fds); i++)
        if (fds[i] >= 0)
            close(fds[i]);
    pthread_mutex_destroy(&c->lock);
    free(c->token);
    kube_client_config_clear(&c->config);
    free(c);
}

void kube_client_reconnect(struct kube_client *c)
{
    http_client_drop_connections(c->http);
    http2_client_retire_connection(c->watches);
    if (c->anonymous)
        kube_client_reconnect(c->anonymous);
}

bool kube_client_server_certificate(struct kube_client *c, struct buf *out, struct error **err)
{
    cleanup_kube_server struct kube_server *server = kube_servers_current(c->servers);
    cleanup_connection struct connection *to = connection_open(server->url, c->tls, CONNECT_TIMEOUT_MS, -1, err);
    if (to)
        connection_peer_certificate(to, out);
    return to != NULL;
}

/* --- errors --- */

/* metav1.StatusReason values; errors point into this table. */
static const struct {
    const char *reason;
    int code;
} reasons[] = {
    {"BadRequest", 400},
    {"Unauthorized", 401},
    {"Forbidden", 403},
    {"NotFound", 404},
    {"MethodNotAllowed", 405},
    {"NotAcceptable", 406},
    {"Conflict", 409},
    {"AlreadyExists", 409},
    {"Gone", 410},
    {"Expired", 410},
    {"RequestEntityTooLarge", 413},
    {"UnsupportedMediaType", 415},
    {"Invalid", 422},
    {"TooManyRequests", 429},
    {"InternalError", 500},
    {"ServiceUnavailable", 503},
    {"Timeout", 504},
    {"ServerTimeout", 500},
    {"StoreReadError", 500},
};

static const char *intern_reason(const char *reason, long code)
{
    for (size_t i = 0; i < ARRAY_LEN(reasons); i++)
        if (reason && *reason ? !strcmp(reasons[i].reason, reason) : reasons[i].code == code)
            return reasons[i].reason;
    return "";
}

/* A patch that names a uid is refused as invalid if the object has been replaced. For callers that is
 * a conflict, as it is in an update. */
static bool names_other_uid(const cJSON *status)
{
    const cJSON *cause;
    cJSON_ArrayForEach (cause, json_path(status, "details.causes"))
        if (!strcmp(json_str_or(cause, "field", ""), "metadata.uid"))
            return true;
    return false;
}

void kube_client_status_error(long http_status, const char *body, size_t len, struct error **err)
{
    if (!err)
        return;
    cleanup_json cJSON *status = json_parse(body, len, NULL);
    if (status && !strcmp(json_str_or(status, "kind", ""), "Status")) {
        long code = (long)json_int(status, "code", http_status);
        const char *reason = intern_reason(json_str(status, "reason"), code);
        if (code == 422 && names_other_uid(status)) {
            code = 409;
            reason = "Conflict";
        }
        const char *message = json_str_or(status, "message", "");
        error_set(err, (int)code, reason, "%s", *message ? message : *reason ? reason : "unknown");
        const cJSON *details = json_get(status, "details");
        if (cJSON_IsObject(details))
            (*err)->details = json_text(details);
        return;
    }
    int shown = len > 512 ? 512 : (int)len;
    while (shown && (body[shown - 1] == '\n' || body[shown - 1] == ' '))
        shown--;
    error_set(err, (int)http_status, intern_reason(NULL, http_status),
              "the server responded with the status code %ld%s%.*s", http_status, shown ? ": " : "", shown,
              shown ? body : "");
    /* As in client-go, this cause marks a response that was not a Status. */
    cleanup_json cJSON *details = cJSON_CreateObject();
    cleanup_free char *text = mem_strndup(shown ? body : "", (size_t)shown);
    cJSON *cause = cJSON_CreateObject();
    json_set_str(cause, "reason", "UnexpectedServerResponse");
    json_set_str(cause, "message", text);
    cJSON_AddItemToArray(json_ensure_array(details, "causes"), cause);
    (*err)->details = json_text(details);
}

bool kube_error_is(const struct error *e, const char *reason)
{
    return error_is(e, reason);
}

/* --- requests --- */

char *kube_client_authorization(struct kube_client *c)
{
    if (c->account)
        return account_tokens_authorization(c->account);
    if (c->config.token)
        return mem_printf("Authorization: Bearer %s", c->config.token);
    if (!c->config.token_file)
        return NULL;
    pthread_mutex_lock(&c->lock);
    struct stat st;
    if (broker_stat(c->config.token_file, &st) == 0 && (!c->token || st.st_mtim.tv_sec != c->token_mtime.tv_sec ||
                                                 st.st_mtim.tv_nsec != c->token_mtime.tv_nsec)) {
        cleanup_buf struct buf b = {0};
        if (buf_read_file(&b, c->config.token_file, NULL)) {
            free(c->token);
            c->token = mem_strndup(buf_str(&b), strcspn(buf_str(&b), "\r\n"));
            c->token_mtime = st.st_mtim;
        }
    }
    char *header = c->token ? mem_printf("Authorization: Bearer %s", c->token) : NULL;
    pthread_mutex_unlock(&c->lock);
    return header;
}

static void add_headers(struct kube_client *c, const char *accept, const char *content_type, struct buf *headers)
{
    http_add_header(headers, "User-Agent", c->config.user_agent);
    http_add_header(headers, "Accept", accept);
    if (content_type)
        http_add_header(headers, "Content-Type", content_type);
    buf_adds(headers, c->config.impersonation);
    char *authorization = kube_client_authorization(c);
    if (authorization) {
        buf_printf(headers, "%s\r\n", authorization);
        explicit_bzero(authorization, strlen(authorization));
        free(authorization);
    }
}

/* A server that rejects our credentials counts as ready: the others would reject them too. */
/* A server checks a client certificate once per connection, so a refusal would outlast its cause:
 * a certificate that has been renewed since, or a clock that has been corrected. */
static bool is_refused(struct kube_client *c, const struct http_response *answer)
{
    if (answer->status == 401 && c->account)
        account_tokens_refused(c->account);
    if (answer->status == 401 && c->config.cert_file)
        http_client_drop_connections(c->http);
    return answer->status == 401 && c->config.cert_file;
}

static bool server_is_ready(void *client, const char *server, int timeout_ms, int stop_fd)
{
    struct kube_client *c = client;
    cleanup_buf struct buf headers = {0};
    cleanup_http_response struct http_response answer = {0};
    cleanup_free char *url = mem_printf("%s/readyz", server);
    buf_reserve(&headers, 4096);
    add_headers(c, "*/*", NULL, &headers);
    const struct http_request q = {
        .method = "GET", .url = url, .headers = buf_str(&headers), .timeout_ms = timeout_ms, .wake_fd = stop_fd};
    bool answered = http_exchange(c->http, &q, &answer, NULL);
    explicit_bzero(headers.data, headers.len);
    return answered && answer.status < 500 && !is_refused(c, &answer);
}

/* A leader's write waits while its Lease is in doubt. The gate is asked once more after connecting,
 * because the process may have been paused meanwhile. */
static bool exchange_through_gate(struct kube_client *c, struct http_request q, struct http_response *answer,
                                  struct error **err)
{
    int64_t deadline_ms = time_monotonic_ms() + (q.timeout_ms ? q.timeout_ms : REQUEST_TIMEOUT_MS);
    q.may_send = write_gate_is_open;
    q.userdata = c->gate;
    http_response_clear(answer);
    while (write_gate_wait(c->gate, deadline_ms, err)) {
        int64_t left_ms = deadline_ms - time_monotonic_ms();
        if (q.timeout_ms)
            q.timeout_ms = left_ms > 1 ? (int)left_ms : 1;
        struct error *why = NULL;
        if (http_exchange(c->http, &q, answer, &why))
            return true;
        if (answer->sent || write_gate_is_open(c->gate)) {
            error_move(err, why);
            return false;
        }
        error_free(why);
    }
    return false;
}

/* Sends the request to the current server. If that fails and the client moves to another server,
 * it is sent there too, provided that it cannot take effect twice. */
static bool send_with_failover(struct kube_client *c, struct http_request q, const char *path_and_query,
                               struct http_response *answer, struct error **err)
{
    if (!kube_path_check(path_and_query, err))
        return false;
    int64_t deadline_ms = q.timeout_ms ? time_monotonic_ms() + q.timeout_ms : 0;
    for (;;) {
        cleanup_kube_server struct kube_server *server = kube_servers_current(c->servers);
        cleanup_free char *url = mem_printf("%s%s", server->url, path_and_query);
        struct error *why = NULL;
        q.url = url;
        q.wake_fd = server->abandoned_fd;
        q.dials_max = q.reserves_connection ? 0 : c->dials_max;
        int64_t started_us = time_monotonic_us();
        bool answered = write_gate_applies(c->gate, q.method, path_and_query)
                            ? exchange_through_gate(c, q, answer, &why)
                            : http_exchange(c->http, &q, answer, &why);
        if (answered && is_refused(c, answer))
            kube_servers_fail_over(c->servers, server, 0);
        kube_client_count_request(server->url, q.method, answer->status, started_us);
        if (answered && answer->status < 500)
            return true;
        bool repeatable = !answer->sent || !strcmp(q.method, "GET");
        int64_t wait_until_ms = deadline_ms ? deadline_ms : time_monotonic_ms() + REQUEST_TIMEOUT_MS;
        bool moved = kube_servers_fail_over(c->servers, server, repeatable ? wait_until_ms : 0);
        int64_t left_ms = wait_until_ms - time_monotonic_ms();
        if (!moved || !repeatable || left_ms <= 0) {
            error_wrap(&why, "%s %s", q.method, url);
            if (why)
                error_move(err, why);
            return answered;
        }
        error_free(why);
        if (deadline_ms)
            q.timeout_ms = (int)left_ms;
    }
}

/* A request that got 429 has had no effect. It is sent again if Retry-After asks for a short wait;
 * a longer one is left to the caller's own retries, which hold no thread. */
static bool send_with_retry_after(struct kube_client *c, struct http_request q, const char *path_and_query,
                                  struct http_response *answer, struct error **err)
{
    int64_t began_ms = time_monotonic_ms(), timeout_ms = q.timeout_ms;
    int64_t patience_ms = timeout_ms && timeout_ms / 2 < THROTTLED_MAX_MS ? timeout_ms / 2 : THROTTLED_MAX_MS;
    while (send_with_failover(c, q, path_and_query, answer, err)) {
        const char *header = answer->status == 429 ? http_header(answer, "Retry-After") : NULL;
        int64_t seconds = header ? strtoll(header, NULL, 10) : 0, spent_ms = time_monotonic_ms() - began_ms;
        if (seconds < 1 || seconds > (patience_ms - spent_ms) / 1000)
            return true;
        int64_t pause_ms = seconds * 1000 + time_monotonic_us() % 250; /* clients must not return in step */
        http_response_clear(answer);
        time_sleep_ms(pause_ms);
        if (timeout_ms)
            q.timeout_ms = (int)(timeout_ms - spent_ms - pause_ms);
    }
    return false;
}

bool kube_client_post_spans(void *client, const struct buf *request, int stop_fd, struct error **err)
{
    struct kube_client *c = client;
    cleanup_kube_server struct kube_server *server = kube_servers_current(c->servers);
    cleanup_free char *url = mem_printf("%s/flow/v1/traces", server->url);
    cleanup_buf struct buf headers = {0};
    cleanup_http_response struct http_response answer = {0};
    buf_reserve(&headers, 4096);
    add_headers(c, "*/*", "application/x-protobuf", &headers);
    const struct http_request q = {.method = "POST",
                                   .url = url,
                                   .headers = buf_str(&headers),
                                   .body = request->data,
                                   .body_len = request->len,
                                   .timeout_ms = SPANS_TIMEOUT_MS,
                                   .wake_fd = stop_fd};
    bool answered = http_exchange(c->http, &q, &answer, err);
    explicit_bzero(headers.data, headers.len);
    if (answered && answer.status >= 300)
        kube_client_status_error(answer.status, buf_str(&answer.body), answer.body.len, err);
    return answered && answer.status < 300;
}

static cJSON *read_answer(const struct http_response *answer, const char *method, const char *path_and_query,
                          struct error **err)
{
    if (answer->status >= 400) {
        kube_client_status_error(answer->status, buf_str(&answer->body), answer->body.len, err);
        return NULL;
    }
    json_arena_enter();
    cJSON *result = json_parse(buf_str(&answer->body), answer->body.len, err);
    json_arena_leave();
    if (!result)
        error_wrap(err, "%s %s: malformed answer", method, path_and_query);
    return result;
}

static cJSON *exchange(struct kube_client *c, const char *method, const char *path_and_query, const char *accept,
                       const char *content_type, const cJSON *body, int timeout_ms, bool is_urgent, struct error **err)
{
    cleanup_buf struct buf sent = {0}, headers = {0};
    cleanup_http_response struct http_response answer = {0};
    struct http_request q = {.method = method, .connect_timeout_ms = CONNECT_TIMEOUT_MS, .reserves_connection = is_urgent};
    if (body) {
        json_print(body, &sent);
        q.body = buf_str(&sent);
        q.body_len = sent.len;
    } else if (strcmp(method, "GET") && strcmp(method, "DELETE")) {
        q.body = "";
    }
    buf_reserve(&headers, 4096); /* no realloc, which would leave a copy of the token */
    char traceparent[TRACEPARENT_LENGTH + 1];
    bool in_step = step_traceparent(traceparent);
    if (in_step)
        http_add_header(&headers, "Traceparent", traceparent);
    if (write_gate_applies(c->gate, method, path_and_query))
        write_gate_add_header(c->gate, &headers);
    add_headers(c, accept, !body ? NULL : content_type ? content_type : "application/json", &headers);
    q.headers = buf_str(&headers);
    q.timeout_ms = timeout_ms;
    struct error *why = NULL;
    bool ok = send_with_retry_after(c, q, path_and_query, &answer, &why);
    explicit_bzero(headers.data, headers.len);
    log_debug(6, "Request", "method", method, "path", path_and_query, "status", log_int(answer.status));
    cJSON *result = ok ? read_answer(&answer, method, path_and_query, &why) : NULL;
    if (in_step)
        step_note_request(&(struct step_request){.method = method,
                                                 .path = path_and_query,
                                                 .revision = http_header(&answer, REVISION_HEADER),
                                                 .answer = result,
                                                 .error = why});
    if (why)
        error_move(err, why);
    return result;
}

cJSON *kube_request_timeout(struct kube_client *c, const char *method, const char *path_and_query,
                            const char *content_type, const cJSON *body, int timeout_ms, struct error **err)
{
    return exchange(c, method, path_and_query, "application/json", content_type, body, timeout_ms, false, err);
}

cJSON *kube_request_urgent(struct kube_client *c, const char *method, const char *path_and_query, const cJSON *body,
                           int timeout_ms, struct error **err)
{
    return exchange(c, method, path_and_query, "application/json", NULL, body, timeout_ms, true, err);
}

cJSON *kube_request(struct kube_client *c, const char *method, const char *path_and_query,
                    const char *content_type, const cJSON *body, struct error **err)
{
    return kube_request_timeout(c, method, path_and_query, content_type, body, REQUEST_TIMEOUT_MS, err);
}

bool kube_client_send(struct kube_client *c, struct http_request q, const char *path_and_query,
                      struct http_response *answer, struct error **err)
{
    cleanup_buf struct buf headers = {0};
    buf_reserve(&headers, 4096); /* no realloc, which would leave a copy of the token */
    if (write_gate_applies(c->gate, q.method, path_and_query))
        write_gate_add_header(c->gate, &headers);
    add_headers(c, "application/json", q.body ? "application/json" : NULL, &headers);
    q.headers = buf_str(&headers);
    q.connect_timeout_ms = CONNECT_TIMEOUT_MS;
    q.timeout_ms = REQUEST_TIMEOUT_MS;
    bool ok = send_with_failover(c, q, path_and_query, answer, err);
    explicit_bzero(headers.data, headers.len);
    log_debug(6, "Request", "method", q.method, "path", path_and_query, "status", log_int(answer->status));
    return ok;
}

cJSON *kube_get(struct kube_client *c, const char *path, struct error **err)
{
    return kube_request(c, "GET", path, NULL, NULL, err);
}

cJSON *kube_get_metadata(struct kube_client *c, const char *collection_path, struct error **err)
{
    return exchange(c, "GET", collection_path,
                    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json", NULL, NULL,
                    REQUEST_TIMEOUT_MS, false, err);
}

cJSON *kube_create(struct kube_client *c, const char *collection_path, const cJSON *object,
                   struct error **err)
{
    return kube_request(c, "POST", collection_path, NULL, object, err);
}

cJSON *kube_update(struct kube_client *c, const char *path, const cJSON *object, struct error **err)
{
    if (json_is_trimmed(object)) /* an update would erase all that was dropped */
        json_check_name(object, "*", 1);
    return kube_request(c, "PUT", path, NULL, object, err);
}

cJSON *kube_merge_patch(struct kube_client *c, const char *path, const cJSON *patch, struct error **err)
{
    return kube_request(c, "PATCH", path, "application/merge-patch+json", patch, err);
}

bool kube_delete(struct kube_client *c, const char *path, const char *uid, int64_t grace_seconds,
                 const char *propagation, struct error **err)
{
    cleanup_json cJSON *options = cJSON_CreateObject();
    json_set_str(options, "kind", "DeleteOptions");
    json_set_str(options, "apiVersion", "v1");
    if (uid)
        json_set_str(options, "preconditions.uid", uid);
    if (grace_seconds >= 0)
        json_set_int(options, "gracePeriodSeconds", grace_seconds);
    if (propagation)
        json_set_str(options, "propagationPolicy", propagation);
    cleanup_json cJSON *answer = kube_request(c, "DELETE", path, NULL, options, err);
    return answer != NULL;
}
