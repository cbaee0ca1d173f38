/* Requests with the user's credentials. Those of a credential plugin are fetched when the
 * connection is made, and again when they expire or the server rejects them. Certificates and keys
 * that are not in files already are kept in memory files, because the TLS client reads only files.
 */
#include "tools/flow/client/session.h"
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include "common/client/kube_path.h"
#include "common/program/component.h"
#include "common/http/http_client.h"
#include "common/client/impersonation.h"
#include "common/client/kube_client_internal.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "tools/flow/client/credential_plugin.h"

/* A person waits for these requests, and can repeat the command. */
enum { DEFAULT_TIMEOUT_MS = 15000, IDLE_CONNECTIONS = 8, IDLE_MS = 30000, STATUS_MAX = 65536 };

struct session {
    cJSON *config;
    char *server;
    int timeout_ms;
    int ca_fd, pair_fd; /* memory files, so that keys never reach a disk */
    struct tls_client *tls;
    struct http_client *http, *sticky_http;
    struct buf headers; /* those of every request */
    _Atomic int64_t clock_offset;
    pthread_mutex_t lock;
    cJSON *credential; /* the plugin's, under the lock */
};

/* Appends FIELD-data, or the file that FIELD names, or nothing. */
static bool read_pem(const cJSON *entry, const char *field, struct buf *out, struct error **err)
{
    cleanup_free char *inline_form = mem_printf("%s-data", field);
    const char *data = json_str_or(entry, inline_form, ""), *file = json_str_or(entry, field, "");
    cleanup_buf struct buf text = {0};
    if (*data && !buf_add_base64_decoded(&text, data, strlen(data))) {
        error_setf(err, "%s in the kubeconfig is not base64", inline_form);
        return false;
    }
    if (!*data && *file && !buf_read_file(&text, file, err))
        return false;
    if (text.len)
        buf_printf(out, "%s\n", text.data);
    return true;
}

static bool keep_in_memory(int *fd, const char *text, struct error **err)
{
    if (*fd < 0)
        *fd = memfd_create("credentials", MFD_CLOEXEC);
    size_t length = strlen(text);
    if (*fd >= 0 && pwrite(*fd, text, length, 0) == (ssize_t)length &&
        ftruncate(*fd, (off_t)length) == 0)
        return true;
    error_set_errno(err, errno, "keep credentials in memory");
    return false;
}

static bool needs_plugin(const struct session *session)
{
    const char *expiry = json_str(session->credential, "expirationTimestamp");
    int64_t micros = 0;
    const cJSON *user = json_get(session->config, "user");
    if (!cJSON_IsObject(json_get(user, "exec")) || *json_str_or(user, "token", ""))
        return false;
    return !session->credential ||
           (expiry && time_parse(expiry, &micros) && micros < time_now_micros());
}

static bool refresh_credential(struct session *session, struct error **err)
{
    if (!needs_plugin(session))
        return true;
    cJSON_Delete(session->credential);
    session->credential = credential_plugin_run(session->config, err);
    const char *certificate = json_str(session->credential, "clientCertificateData");
    if (!certificate)
        return session->credential != NULL;
    cleanup_free char *pair =
        mem_printf("%s\n%s", certificate, json_str_or(session->credential, "clientKeyData", ""));
    if (session->http) {
        http_client_drop_connections(session->http);
        http_client_drop_connections(session->sticky_http);
    }
    return keep_in_memory(&session->pair_fd, pair, err);
}

static bool start_tls(struct session *session, struct error **err)
{
    const cJSON *cluster = json_get(session->config, "cluster"),
                *user = json_get(session->config, "user");
    cleanup_buf struct buf ca = {0}, pair = {0};
    if (!read_pem(cluster, "certificate-authority", &ca, err) ||
        !read_pem(user, "client-certificate", &pair, err) ||
        !read_pem(user, "client-key", &pair, err) ||
        (ca.len && !keep_in_memory(&session->ca_fd, ca.data, err)) ||
        (pair.len && !keep_in_memory(&session->pair_fd, pair.data, err)) ||
        !refresh_credential(session, err))
        return false;
    cleanup_free char *ca_file = ca.len ? mem_printf("/proc/self/fd/%d", session->ca_fd) : NULL;
    cleanup_free char *pair_file =
        session->pair_fd >= 0 ? mem_printf("/proc/self/fd/%d", session->pair_fd) : NULL;
    /* Files are named to the TLS client, which reads them again when they are renewed. */
    bool in_files = !session->credential && *json_str_or(user, "client-certificate", "") &&
                    !json_str(user, "client-certificate-data") &&
                    !json_str(user, "client-key-data");
    const char *certificate = in_files ? json_str(user, "client-certificate") : pair_file;
    const char *key = in_files ? json_str_or(user, "client-key", certificate) : pair_file;
    const char *name = json_str_or(cluster, "tls-server-name", "");
    bool insecure = json_bool(cluster, "insecure-skip-tls-verify", false);
    session->tls = *name ? tls_client_new_named(name, ca.data, certificate, key, insecure)
                         : tls_client_new(ca_file, certificate, key, insecure);
    const char *proxy = json_str_or(cluster, "proxy-url", "");
    tls_client_set_route(session->tls, *proxy ? proxy : NULL, NULL);
    session->http = http_client_new(session->tls, IDLE_CONNECTIONS, IDLE_MS);
    session->sticky_http = http_client_new(session->tls, IDLE_CONNECTIONS, IDLE_MS);
    return true;
}

struct session *session_open(const struct kubeconfig_flags *flags, int timeout_ms,
                             struct error **err)
{
    cJSON *config = kubeconfig_resolve(flags, err);
    if (!config)
        return NULL;
    const char *server = json_str(config, "cluster.server");
    struct session *session = mem_alloc(sizeof *session);
    *session = (struct session){
        .config = config,
        .server = mem_printf("%s%s", strstr(server, "://") ? "" : "https://", server),
        .timeout_ms = timeout_ms ? timeout_ms : DEFAULT_TIMEOUT_MS,
        .ca_fd = -1,
        .pair_fd = -1,
        .lock = PTHREAD_MUTEX_INITIALIZER};
    for (char *last = strchr(session->server, '\0') - 1; last > session->server && *last == '/';
         last--)
        *last = '\0';
    http_add_header(&session->headers, "User-Agent", "kubectl-flow/" SKIFF_VERSION);
    if (impersonation_add_headers(json_get(config, "user"), &session->headers, err) &&
        start_tls(session, err))
        return session;
    session_free(session);
    return NULL;
}

void session_free(struct session *session)
{
    if (!session)
        return;
    http_client_free(session->http);
    http_client_free(session->sticky_http);
    if (session->tls)
        tls_client_free(session->tls);
    mem_cleanup_close(&session->ca_fd);
    mem_cleanup_close(&session->pair_fd);
    buf_free(&session->headers);
    cJSON_Delete(session->credential);
    cJSON_Delete(session->config);
    free(session->server);
    free(session);
}

const char *session_namespace(const struct session *session)
{
    return json_str(session->config, "namespace");
}

int64_t session_now(struct session *session)
{
    return time_now_seconds() + session->clock_offset;
}

static bool add_token(struct session *session, struct buf *headers, struct error **err)
{
    const cJSON *user = json_get(session->config, "user");
    const char *file = json_str_or(user, "tokenFile", "");
    cleanup_buf struct buf from_file = {0};
    if (!refresh_credential(session, err) || (*file && !buf_read_file(&from_file, file, err)))
        return false;
    const char *tokens[] = {from_file.data, json_str(user, "token"),
                            json_str(session->credential, "token"),
                            json_str(user, "auth-provider.config.id-token")};
    for (size_t i = 0; i < ARRAY_LEN(tokens); i++)
        if (tokens[i] && *tokens[i]) {
            buf_printf(headers, "Authorization: Bearer %.*s\r\n", (int)strcspn(tokens[i], "\r\n"),
                       tokens[i]);
            break;
        }
    return true;
}

struct transfer {
    struct session *session;
    bool (*on_bytes)(void *userdata, const char *bytes, size_t length);
    void *userdata;
    bool refused, ended_by_reader;
    struct buf status; /* the body of a refusal */
};

static bool on_head(void *userdata, const struct http_response *response)
{
    struct transfer *transfer = userdata;
    const char *date = http_header(response, "Date");
    struct tm parts = {0};
    if (date && strptime(date, "%a, %d %b %Y %H:%M:%S GMT", &parts))
        transfer->session->clock_offset = timegm(&parts) - time_now_seconds();
    transfer->refused = response->status >= 300;
    return true;
}

static bool on_body(void *userdata, const char *bytes, size_t length)
{
    struct transfer *transfer = userdata;
    if (!transfer->refused)
        transfer->ended_by_reader = !transfer->on_bytes(transfer->userdata, bytes, length);
    else if (transfer->status.len < STATUS_MAX)
        buf_add(&transfer->status, bytes, length);
    return !transfer->ended_by_reader;
}

static bool send_once(const struct api_call *call, struct transfer transfer, struct error **err)
{
    struct session *session = transfer.session;
    cleanup_buf struct buf headers = {0};
    buf_adds(&headers, session->headers.data);
    http_add_header(&headers, "Accept", call->accept ? call->accept : "application/json, */*");
    if (call->body || call->text)
        http_add_header(&headers, "Content-Type", "application/json");
    /* Like kubectl, it sends no token over a connection without TLS. */
    pthread_mutex_lock(&session->lock);
    bool ready = strncmp(session->server, "https:", 6) != 0 || add_token(session, &headers, err);
    pthread_mutex_unlock(&session->lock);
    if (!ready)
        return false;
    cleanup_free char *url = mem_printf("%s%s", session->server, call->path);
    cleanup_free char *printed = call->body ? json_text(call->body) : NULL;
    const char *body = printed ? printed : call->text;
    int timeout_ms = call->timeout_ms ? call->timeout_ms : session->timeout_ms;
    struct http_request request = {.method = body ? "POST" : "GET",
                                   .url = url,
                                   .headers = headers.data,
                                   .body = body,
                                   .body_len = body ? strlen(body) : 0,
                                   .connect_timeout_ms = session->timeout_ms,
                                   .timeout_ms = timeout_ms > 0 ? timeout_ms : 0,
                                   .wake_fd = call->wake_fd,
                                   .on_head = on_head,
                                   .on_body = on_body,
                                   .userdata = &transfer};
    cleanup_http_response struct http_response response = {0};
    struct error *failure = NULL;
    struct http_client *http = call->sticky ? session->sticky_http : session->http;
    bool ok = http_exchange(http, &request, &response, &failure) || transfer.ended_by_reader;
    if (ok) {
        error_free(failure);
    } else {
        error_wrap(&failure, "the API server at %s", session->server);
        error_move(err, failure);
    }
    if (ok && transfer.refused)
        kube_client_status_error(response.status, buf_str(&transfer.status), transfer.status.len,
                                 err);
    buf_free(&transfer.status);
    return ok && !transfer.refused;
}

/* Returns whether there was a plugin's credential to forget. */
static bool forget_credential(struct session *session)
{
    pthread_mutex_lock(&session->lock);
    cleanup_json cJSON *rejected = session->credential;
    session->credential = NULL;
    pthread_mutex_unlock(&session->lock);
    return rejected != NULL;
}

bool session_stream(struct session *session, const struct api_call *call,
                    bool (*on_bytes)(void *userdata, const char *bytes, size_t length),
                    void *userdata, struct error **err)
{
    struct transfer transfer = {.session = session, .on_bytes = on_bytes, .userdata = userdata};
    struct error *failure = NULL;
    if (!kube_path_check(call->path, &failure)) { /* a reference to what cannot exist */
        error_set(err, 404, "NotFound", "%s", failure->message);
        error_free(failure);
        return false;
    }
    if (send_once(call, transfer, &failure))
        return true;
    if (failure->code != 401 || !forget_credential(session)) {
        error_move(err, failure);
        return false;
    }
    error_free(failure);
    return send_once(call, transfer, err);
}
