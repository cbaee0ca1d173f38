/* Requests and the watch stream to etcd, with failover between its members. A request that cannot
 * have reached a server is tried on the next one until its deadline. One that may have been carried
 * out is repeated only if the caller calls it harmless; otherwise the outcome is ETCD_UNKNOWN, and
 * the caller has to find out. */
#include "apiserver/storage/etcd_client.h"

#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "apiserver/storage/etcd_client_internal.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"

/* These three are for a quick server, and grow with its adaptive time-out. */
#define CONNECT_TIMEOUT_MS 1000
#define TRY_TIMEOUT_MS     3000 /* one server's turn; it may hang */
#define STATUS_TIMEOUT_MS  500
#define STATUS_MAX_MS      2000  /* a slower leader is no better than a follower */
#define LONG_TRY_MS        20000 /* when the caller has a minute: large answers */
#define WATCH_LINE_MAX     ((size_t)512 * 1024 * 1024)
#define IDLE_MAX           32 /* as many as there are workers to ask */
#define IDLE_MS            10000
#define ELECTION_MS        3000 /* a request that fails later than this blames the majority */
#define NO_MAJORITY        "NoMajority"
#define JSON_HEADER        "Content-Type: application/json\r\n"
#define PROTOBUF           "application/x-protobuf"

static struct etcd_server new_server(const char *url, bool secure)
{
    static const char unix_scheme[] = "unix://";
    size_t n = strlen(url);
    while (n && url[n - 1] == '/')
        n--;
    struct etcd_server s = {.name = mem_strndup(url, n), .interrupt_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    if (!strncmp(s.name, unix_scheme, sizeof unix_scheme - 1)) {
        s.socket = s.name + sizeof unix_scheme - 1;
        s.url = mem_strdup("http://localhost");
    } else {
        s.url = strstr(s.name, "://") ? mem_strdup(s.name)
                                      : mem_printf("%s://%s", secure ? "https" : "http", s.name);
    }
    return s;
}

struct etcd_client *etcd_client_new(const struct etcd_options *o, struct error **err)
{
    struct etcd_client *c = mem_alloc(sizeof *c);
    cleanup_free char *list = mem_strdup(o->servers);
    char *save = NULL;
    for (char *url = strtok_r(list, ", ", &save); url; url = strtok_r(NULL, ", ", &save)) {
        ARRAY_GROW(c->servers, c->server_count);
        c->servers[c->server_count++] = new_server(url, o->ca_file);
    }
    if (!c->server_count) {
        error_setf(err, "--etcd-servers names no server");
        etcd_client_free(c);
        return NULL;
    }
    c->tls = tls_client_new(o->ca_file, o->cert_file, o->key_file, false);
    c->http = http_client_new(c->tls, IDLE_MAX, IDLE_MS);
    return c;
}

void etcd_client_free(struct etcd_client *c)
{
    if (!c)
        return;
    http_client_free(c->http);
    tls_client_free(c->tls);
    for (unsigned i = 0; i < c->server_count; i++) {
        free(c->servers[i].url);
        free(c->servers[i].name);
        if (c->servers[i].interrupt_fd >= 0)
            close(c->servers[i].interrupt_fd);
    }
    free(c->servers);
    free(c);
}

/* The next request goes to another server, unless somebody else has turned away already. */
static void switch_to_next_server(struct etcd_client *c, unsigned from)
{
    atomic_compare_exchange_strong(&c->current, &from, (from + 1) % c->server_count);
}

/* Error answers: {"error":"etcdserver: ...","code":14,"message":"..."}. */
static bool server_is_unwell(int status, const cJSON *answer)
{
    int64_t code = json_int(answer, "code", 0);
    return status >= 500 || status == 408 || code == 14 || code == 4 || code == 8 || code == 13;
}

/* The revision of a transaction that succeeded; 0: the answer must be parsed to know. There is only
 * base64 and numbers in it, no text that could be taken for a member. */
static uint64_t succeeded_at(const char *answer)
{
    static const char name[] = "\"revision\":\"";
    const char *revision = strstr(answer, name), *succeeded = strstr(answer, "\"succeeded\":true");
    return revision && succeeded > revision ? strtoull(revision + sizeof name - 1, NULL, 10) : 0;
}

/* One try with one server. ETCD_FAILED with *elsewhere set: not done, another server may do it.
 * revision: NULL unless it is a transaction. protobuf: NULL unless that form is accepted. */
static enum etcd_outcome try_once(struct etcd_client *c, unsigned server, const char *path,
                                  const char *body, bool again, int timeout_ms, int wake_fd, uint64_t *revision,
                                  struct buf *protobuf, cJSON **answer, bool *elsewhere, struct error **err)
{
    struct etcd_server *to = &c->servers[server];
    cleanup_free char *url = mem_printf("%s%s", to->url, path);
    struct http_request q = {.method = "POST",
                             .url = url,
                             .unix_socket = to->socket,
                             .headers = protobuf ? JSON_HEADER "Accept: " PROTOBUF "\r\n" : JSON_HEADER,
                             .body = body,
                             .body_len = strlen(body),
                             .connect_timeout_ms = adaptive_timeout_ms(&to->timeout, CONNECT_TIMEOUT_MS),
                             .timeout_ms = timeout_ms,
                             .wake_fd = wake_fd,
                             .repeatable = again};
    cleanup_http_response struct http_response r = {0};
    cleanup_error struct error *why = NULL;
    *elsewhere = true;
    int64_t began_ms = time_monotonic_ms();
    bool answered = http_exchange(c->http, &q, &r, &why);
    adaptive_timeout_record(&to->timeout, time_monotonic_ms() - began_ms);
    if (!answered) {
        error_setf(err, "%s: %s", to->name, error_message(why));
        return r.sent ? ETCD_UNKNOWN : ETCD_FAILED;
    }
    if (revision && r.status == 200 && (*revision = succeeded_at(buf_str(&r.body))))
        return ETCD_DONE;
    const char *type = protobuf && r.status == 200 ? http_header(&r, "Content-Type") : NULL;
    if (type && !strcmp(type, PROTOBUF)) {
        *protobuf = r.body;
        r.body = (struct buf){0};
        return ETCD_DONE;
    }
    cleanup_json cJSON *json = json_parse(buf_str(&r.body), r.body.len, &why);
    if (r.status == 200 && json) {
        *answer = json;
        json = NULL;
        return ETCD_DONE;
    }
    const char *text = json_str(json, "error");
    if (!text)
        text = json_str_or(json, "message", error_message(why));
    error_setf(err, "%s: %s (HTTP %d)", to->name, text, r.status);
    if (r.status == 200 || server_is_unwell(r.status, json))
        return ETCD_UNKNOWN;
    *elsewhere = false;
    return ETCD_FAILED;
}

/* False, with no error, if the store may have a leader or is only electing one. */
static bool report_no_majority(const struct etcd_client *c, struct error **err)
{
    int64_t since_ms = c->leaderless_since_ms, now = time_monotonic_ms();
    if (!since_ms || now - since_ms < ELECTION_MS)
        return false;
    error_set(err, 503, NO_MAJORITY,
              "the store has no majority: it has had no leader for %lld seconds, and needs more than "
              "half of its members running and connected",
              (long long)(now - since_ms) / 1000);
    return true;
}

static enum etcd_outcome call_with_failover(struct etcd_client *c, const char *path,
                                            const char *body, bool again, int timeout_ms,
                                            uint64_t *revision, struct buf *protobuf, cJSON **answer,
                                            struct error **err)
{
    int64_t deadline = time_monotonic_ms() + timeout_ms;
    enum etcd_outcome outcome = ETCD_FAILED;
    for (unsigned tries = 1;; tries++) {
        if (c->has_no_majority && report_no_majority(c, err))
            break;
        etcd_note_waiting(c);
        cleanup_error struct error *why = NULL;
        unsigned server = atomic_load(&c->current) % c->server_count;
        int64_t left = deadline - time_monotonic_ms();
        int most = adaptive_timeout_ms(&c->servers[server].timeout,
                                       timeout_ms >= 60000 ? LONG_TRY_MS : TRY_TIMEOUT_MS);
        int limit = left < 200 ? 200 : left < most ? (int)left : most;
        bool elsewhere;
        outcome = try_once(c, server, path, body, again, limit, c->servers[server].interrupt_fd, revision,
                           protobuf, answer, &elsewhere, &why);
        if (outcome == ETCD_DONE || !elsewhere)
            c->waiting_since_ms = 0;
        if (outcome == ETCD_DONE)
            break;
        if (elsewhere)
            switch_to_next_server(c, server);
        log_debug(2, "Store request failed", "path", path, "err", error_message(why), "try",
                  log_int(tries));
        bool more =
            elsewhere && (outcome == ETCD_FAILED || again) && time_monotonic_ms() < deadline;
        if (!more) {
            if (elsewhere && report_no_majority(c, err))
                break;
            error_move(err, why);
            why = NULL;
            break;
        }
        if (tries % c->server_count == 0) /* each had its turn */
            time_sleep_ms(tries < 20 ? 20 : 100);
    }
    return outcome;
}

enum etcd_outcome etcd_call(struct etcd_client *c, const char *path, const char *body, bool again,
                            int timeout_ms, cJSON **answer, struct error **err)
{
    return call_with_failover(c, path, body, again, timeout_ms, NULL, NULL, answer, err);
}

enum etcd_outcome etcd_call_range(struct etcd_client *c, const char *body, int timeout_ms,
                                  struct buf *protobuf, cJSON **answer, struct error **err)
{
    return call_with_failover(c, "/v3/kv/range", body, true, timeout_ms, NULL, protobuf, answer, err);
}

enum etcd_outcome etcd_txn(struct etcd_client *c, const char *body, int timeout_ms,
                           uint64_t *revision, cJSON **answer, struct error **err)
{
    return call_with_failover(c, "/v3/kv/txn", body, false, timeout_ms, revision, NULL, answer, err);
}

bool etcd_ask_status(struct etcd_client *c, unsigned server, int stop_fd, struct etcd_status *status)
{
    cleanup_json cJSON *answer = NULL;
    bool elsewhere;
    int limit = adaptive_timeout_ms(&c->servers[server].timeout, STATUS_TIMEOUT_MS);
    if (try_once(c, server, "/v3/maintenance/status", "{}", true, MIN(limit, STATUS_MAX_MS), stop_fd, NULL,
                 NULL, &answer, &elsewhere, NULL) != ETCD_DONE)
        return false;
    *status = (struct etcd_status){.member = etcd_uint(json_get(answer, "header"), "member_id"),
                                   .leader = etcd_uint(answer, "leader"),
                                   .term = etcd_uint(answer, "raftTerm")};
    return status->member != 0;
}

bool etcd_error_no_majority(const struct error *e)
{
    return error_is(e, NO_MAJORITY);
}

bool etcd_error_compacted(const struct error *e)
{
    return e && strstr(e->message, "required revision has been compacted");
}

bool etcd_error_no_lease(const struct error *e)
{
    return e && strstr(e->message, "requested lease not found");
}

bool etcd_error_too_large(const struct error *e)
{
    return e && (strstr(e->message, "request is too large") || strstr(e->message, "larger than max"));
}

/* --- watch --- */

struct etcd_watch {
    struct etcd_client *client;
    int broken_fd; /* readable: etcd_watch_break() */
    struct buf line;
    bool (*on_result)(void *userdata, struct json_slice result);
    void *userdata;
    bool ended; /* by on_result */
    bool heard;
    char *error_text;
};

struct etcd_watch *etcd_watch_new(struct etcd_client *c)
{
    struct etcd_watch *w = mem_alloc(sizeof *w);
    w->client = c;
    w->broken_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (w->broken_fd < 0)
        abort();
    return w;
}

void etcd_watch_free(struct etcd_watch *w)
{
    if (!w)
        return;
    close(w->broken_fd);
    buf_free(&w->line);
    free(w->error_text);
    free(w);
}

void etcd_watch_break(struct etcd_watch *w)
{
    eventfd_write(w->broken_fd, 1);
}

static void note_error(struct etcd_watch *w, const char *text, size_t len)
{
    cleanup_json cJSON *json = json_parse(text, len, NULL);
    free(w->error_text);
    const char *why = json_str(json, "error.message");
    w->error_text =
        mem_strdup(why ? why : json_str_or(json, "error", "an answer that is not JSON"));
}

static bool take_line(struct etcd_watch *w, const char *text, size_t len)
{
    struct json_slice line = {text, text + len}, name, value;
    while (json_next_member(&line, &name, &value)) {
        if (!json_slice_is(&name, "result"))
            continue;
        w->heard = true;
        w->ended = !w->on_result(w->userdata, value);
        return !w->ended;
    }
    note_error(w, text, len);
    return false;
}

static bool on_watch_data(void *userdata, const char *p, size_t len)
{
    struct etcd_watch *w = userdata;
    const char *rest = p, *end = p + len, *newline;
    while ((newline = memchr(rest, '\n', (size_t)(end - rest)))) {
        bool ok;
        if (w->line.len) {
            buf_add(&w->line, rest, (size_t)(newline - rest));
            ok = take_line(w, w->line.data, w->line.len);
            buf_clear(&w->line);
        } else {
            ok = newline == rest || take_line(w, rest, (size_t)(newline - rest));
        }
        if (!ok)
            return false;
        rest = newline + 1;
    }
    if (w->line.len + (size_t)(end - rest) > WATCH_LINE_MAX)
        return false;
    if (rest < end)
        buf_add(&w->line, rest, (size_t)(end - rest));
    return true;
}

/* Was it ended by etcd_watch_break()? Forgets that. */
static bool was_broken(struct etcd_watch *w)
{
    eventfd_t n;
    return eventfd_read(w->broken_fd, &n) == 0;
}

bool etcd_watch_run(struct etcd_watch *w, uint64_t start_revision,
                    bool (*on_result)(void *userdata, struct json_slice result), void *userdata,
                    struct error **err)
{
    struct etcd_client *c = w->client;
    if (was_broken(w)) {
        error_setf(err, "the watch was ended");
        return false;
    }
    unsigned server = atomic_load(&c->current) % c->server_count;
    atomic_store(&c->watched, server);
    /* Key "\0" to "\0": every key there is. */
    cleanup_free char *body = mem_printf("{\"create_request\":{\"key\":\"AA==\",\"range_end\":\"AA="
                                         "=\",\"start_revision\":\"%llu\"}}",
                                         (unsigned long long)start_revision);
    struct etcd_server *to = &c->servers[server];
    cleanup_free char *url = mem_printf("%s/v3/watch", to->url);
    w->on_result = on_result;
    w->userdata = userdata;
    w->ended = w->heard = false;
    free(w->error_text);
    w->error_text = NULL;
    buf_clear(&w->line);
    struct http_request q = {.method = "POST",
                             .url = url,
                             .unix_socket = to->socket,
                             .headers = JSON_HEADER,
                             .body = body,
                             .body_len = strlen(body),
                             .connect_timeout_ms = adaptive_timeout_ms(&to->timeout, CONNECT_TIMEOUT_MS),
                             .wake_fd = w->broken_fd,
                             .repeatable = true,
                             .on_body = on_watch_data,
                             .userdata = w};
    cleanup_http_response struct http_response r = {0};
    cleanup_error struct error *why = NULL;
    int64_t began_ms = time_monotonic_ms();
    http_exchange(c->http, &q, &r, &why);
    if (r.failure == HTTP_UNREACHABLE)
        adaptive_timeout_record(&to->timeout, time_monotonic_ms() - began_ms);
    if (!w->ended)
        switch_to_next_server(c, server);
    if (w->ended)
        return true;
    if (was_broken(w))
        error_setf(err, "%s: the watch was ended", to->name);
    else
        error_setf(err, "%s: watch: %s (HTTP %d)", to->name,
                   w->error_text ? w->error_text
                   : why         ? error_message(why)
                                 : "the stream ended",
                   r.status);
    return false;
}

/* --- protobuf's JSON form --- */

uint64_t etcd_uint(const cJSON *o, const char *name)
{
    const cJSON *v = json_get(o, name);
    if (cJSON_IsString(v))
        return strtoull(v->valuestring, NULL, 10);
    return cJSON_IsNumber(v) && v->valuedouble > 0 ? (uint64_t)json_number_int(v) : 0;
}

bool etcd_bytes(const cJSON *o, const char *name, struct buf *b)
{
    const cJSON *v = json_get(o, name);
    return cJSON_IsString(v) && buf_add_base64_decoded(b, v->valuestring, strlen(v->valuestring));
}

void etcd_add_bytes(struct buf *b, const char *name, const void *p, size_t n)
{
    buf_addc(b, '"');
    buf_adds(b, name);
    buf_adds(b, "\":\"");
    buf_add_base64(b, p, n);
    buf_addc(b, '"');
}

uint64_t etcd_header_revision(const cJSON *answer)
{
    return etcd_uint(json_get(answer, "header"), "revision");
}
