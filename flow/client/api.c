/* Requests with the user's credentials. Those of a credential plugin are fetched when the
 * connection is made, and again when they expire or the server rejects them. Certificates and keys
 * that are not in files already are kept in memory files, because the TLS client reads only files.
 */
#include "flow/client/api.h"
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include "common/program/component.h"
#include "common/http/http_client.h"
#include "common/client/kube_client_internal.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "flow/client/credential_plugin.h"

enum { DEFAULT_TIMEOUT_MS = 15000, IDLE_CONNECTIONS = 8, IDLE_MS = 30000, STATUS_MAX = 65536 };

struct api {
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

static bool needs_plugin(const struct api *api)
{
    const char *expiry = json_str(api->credential, "expirationTimestamp");
    int64_t micros = 0;
    const cJSON *user = json_get(api->config, "user");
    if (!cJSON_IsObject(json_get(user, "exec")) || *json_str_or(user, "token", ""))
        return false;
    return !api->credential ||
           (expiry && time_parse(expiry, &micros) && micros < time_now_micros());
}

static bool refresh_credential(struct api *api, struct error **err)
{
    if (!needs_plugin(api))
        return true;
    cJSON_Delete(api->credential);
    api->credential = credential_plugin_run(api->config, err);
    const char *certificate = json_str(api->credential, "clientCertificateData");
    if (!certificate)
        return api->credential != NULL;
    cleanup_free char *pair =
        mem_printf("%s\n%s", certificate, json_str_or(api->credential, "clientKeyData", ""));
    if (api->http) {
        http_client_drop_connections(api->http);
        http_client_drop_connections(api->sticky_http);
    }
    return keep_in_memory(&api->pair_fd, pair, err);
}

static bool start_tls(struct api *api, struct error **err)
{
    const cJSON *cluster = json_get(api->config, "cluster"), *user = json_get(api->config, "user");
    cleanup_buf struct buf ca = {0}, pair = {0};
    if (!read_pem(cluster, "certificate-authority", &ca, err) ||
        !read_pem(user, "client-certificate", &pair, err) ||
        !read_pem(user, "client-key", &pair, err) ||
        (ca.len && !keep_in_memory(&api->ca_fd, ca.data, err)) ||
        (pair.len && !keep_in_memory(&api->pair_fd, pair.data, err)) ||
        !refresh_credential(api, err))
        return false;
    cleanup_free char *ca_file = ca.len ? mem_printf("/proc/self/fd/%d", api->ca_fd) : NULL;
    cleanup_free char *pair_file =
        api->pair_fd >= 0 ? mem_printf("/proc/self/fd/%d", api->pair_fd) : NULL;
    /* Files are named to the TLS client, which reads them again when they are renewed. */
    bool in_files = !api->credential && *json_str_or(user, "client-certificate", "") &&
                    !json_str(user, "client-certificate-data") &&
                    !json_str(user, "client-key-data");
    const char *certificate = in_files ? json_str(user, "client-certificate") : pair_file;
    const char *key = in_files ? json_str_or(user, "client-key", certificate) : pair_file;
    const char *name = json_str_or(cluster, "tls-server-name", "");
    bool insecure = json_bool(cluster, "insecure-skip-tls-verify", false);
    api->tls = *name ? tls_client_new_named(name, ca.data, certificate, key, insecure)
                     : tls_client_new(ca_file, certificate, key, insecure);
    api->http = http_client_new(api->tls, IDLE_CONNECTIONS, IDLE_MS);
    api->sticky_http = http_client_new(api->tls, IDLE_CONNECTIONS, IDLE_MS);
    return true;
}

static bool add_each(struct buf *headers, const char *name, const cJSON *values)
{
    const cJSON *value;
    cJSON_ArrayForEach (value, values)
        if (!cJSON_IsString(value) || !http_add_header(headers, name, value->valuestring))
            return false;
    return true;
}

static bool add_impersonation(struct api *api, struct error **err)
{
    const cJSON *user = json_get(api->config, "user"), *extra;
    const char *name = json_str_or(user, "as", ""), *uid = json_str_or(user, "as-uid", "");
    bool ok = (!*name || http_add_header(&api->headers, "Impersonate-User", name)) &&
              (!*uid || http_add_header(&api->headers, "Impersonate-Uid", uid)) &&
              add_each(&api->headers, "Impersonate-Group", json_get(user, "as-groups"));
    cJSON_ArrayForEach (extra, json_get(user, "as-user-extra")) {
        cleanup_buf struct buf header = {0};
        buf_adds(&header, "Impersonate-Extra-");
        buf_add_urlencoded(&header, extra->string ? extra->string : "");
        ok = ok && add_each(&api->headers, header.data, extra);
    }
    if (!ok)
        error_setf(err, "the user or group to impersonate cannot be written into a header");
    return ok;
}

struct api *api_connect(const struct kubeconfig_flags *flags, int timeout_ms, struct error **err)
{
    cJSON *config = kubeconfig_resolve(flags, err);
    if (!config)
        return NULL;
    const char *server = json_str(config, "cluster.server");
    struct api *api = mem_alloc(sizeof *api);
    *api =
        (struct api){.config = config,
                     .server = mem_printf("%s%s", strstr(server, "://") ? "" : "https://", server),
                     .timeout_ms = timeout_ms ? timeout_ms : DEFAULT_TIMEOUT_MS,
                     .ca_fd = -1,
                     .pair_fd = -1,
                     .lock = PTHREAD_MUTEX_INITIALIZER};
    for (char *last = strchr(api->server, '\0') - 1; last > api->server && *last == '/'; last--)
        *last = '\0';
    http_add_header(&api->headers, "User-Agent", "kubectl-flow/" SKIFF_VERSION);
    if (*json_str_or(config, "cluster.proxy-url", ""))
        error_setf(err, "the kubeconfig's proxy-url is not supported; run `kubectl proxy` and add "
                        "--server=http://127.0.0.1:8001");
    else if (add_impersonation(api, err) && start_tls(api, err))
        return api;
    api_free(api);
    return NULL;
}

void api_free(struct api *api)
{
    if (!api)
        return;
    http_client_free(api->http);
    http_client_free(api->sticky_http);
    if (api->tls)
        tls_client_free(api->tls);
    mem_cleanup_close(&api->ca_fd);
    mem_cleanup_close(&api->pair_fd);
    buf_free(&api->headers);
    cJSON_Delete(api->credential);
    cJSON_Delete(api->config);
    free(api->server);
    free(api);
}

const char *api_namespace(const struct api *api)
{
    return json_str(api->config, "namespace");
}

int64_t api_now(struct api *api)
{
    return time_now_seconds() + api->clock_offset;
}

static bool add_token(struct api *api, struct buf *headers, struct error **err)
{
    const cJSON *user = json_get(api->config, "user");
    const char *file = json_str_or(user, "tokenFile", "");
    cleanup_buf struct buf from_file = {0};
    if (!refresh_credential(api, err) || (*file && !buf_read_file(&from_file, file, err)))
        return false;
    const char *tokens[] = {from_file.data, json_str(user, "token"),
                            json_str(api->credential, "token"),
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
    struct api *api;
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
        transfer->api->clock_offset = timegm(&parts) - time_now_seconds();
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
    struct api *api = transfer.api;
    cleanup_buf struct buf headers = {0};
    buf_adds(&headers, api->headers.data);
    http_add_header(&headers, "Accept", call->accept ? call->accept : "application/json, */*");
    if (call->body || call->text)
        http_add_header(&headers, "Content-Type", "application/json");
    /* Like kubectl, it sends no token over a connection without TLS. */
    pthread_mutex_lock(&api->lock);
    bool ready = strncmp(api->server, "https:", 6) != 0 || add_token(api, &headers, err);
    pthread_mutex_unlock(&api->lock);
    if (!ready)
        return false;
    cleanup_free char *url = mem_printf("%s%s", api->server, call->path);
    cleanup_free char *printed = call->body ? json_text(call->body) : NULL;
    const char *body = printed ? printed : call->text;
    int timeout_ms = call->timeout_ms ? call->timeout_ms : api->timeout_ms;
    struct http_request request = {.method = body ? "POST" : "GET",
                                   .url = url,
                                   .headers = headers.data,
                                   .body = body,
                                   .body_len = body ? strlen(body) : 0,
                                   .connect_timeout_ms = api->timeout_ms,
                                   .timeout_ms = timeout_ms > 0 ? timeout_ms : 0,
                                   .wake_fd = call->wake_fd,
                                   .on_head = on_head,
                                   .on_body = on_body,
                                   .userdata = &transfer};
    cleanup_http_response struct http_response response = {0};
    struct error *failure = NULL;
    struct http_client *http = call->sticky ? api->sticky_http : api->http;
    bool ok = http_exchange(http, &request, &response, &failure) || transfer.ended_by_reader;
    if (ok) {
        error_free(failure);
    } else {
        error_wrap(&failure, "the API server at %s", api->server);
        error_move(err, failure);
    }
    if (ok && transfer.refused)
        kube_client_status_error(response.status, buf_str(&transfer.status), transfer.status.len,
                                 err);
    buf_free(&transfer.status);
    return ok && !transfer.refused;
}

/* Returns whether there was a plugin's credential to forget. */
static bool forget_credential(struct api *api)
{
    pthread_mutex_lock(&api->lock);
    cleanup_json cJSON *rejected = api->credential;
    api->credential = NULL;
    pthread_mutex_unlock(&api->lock);
    return rejected != NULL;
}

bool api_stream(struct api *api, const struct api_call *call,
                bool (*on_bytes)(void *userdata, const char *bytes, size_t length), void *userdata,
                struct error **err)
{
    struct transfer transfer = {.api = api, .on_bytes = on_bytes, .userdata = userdata};
    struct error *failure = NULL;
    if (send_once(call, transfer, &failure))
        return true;
    if (failure->code != 401 || !forget_credential(api)) {
        error_move(err, failure);
        return false;
    }
    error_free(failure);
    return send_once(call, transfer, err);
}

static bool collect(void *text, const char *bytes, size_t length)
{
    buf_add(text, bytes, length);
    return true;
}

cJSON *api_request(struct api *api, const struct api_call *call, struct error **err)
{
    cleanup_buf struct buf text = {0};
    if (!api_stream(api, call, collect, &text, err))
        return NULL;
    cJSON *answer = json_parse(buf_str(&text), text.len, err);
    if (!answer)
        error_wrap(err, "the answer to %s is not JSON", call->path);
    return answer;
}

cJSON *api_get(struct api *api, const char *path, struct error **err)
{
    return api_request(api, &(struct api_call){.path = path}, err);
}
