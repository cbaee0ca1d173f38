/* The server of every component: health checks for anybody, metrics for clients of the cluster's CA
 * and for tokens whose user may read them.
 *
 * libmicrohttpd serves them on one thread. While another thread asks the API about a token or
 * renders the component's own page, the connection is suspended. */
#include "common/program/component.h"
#include <microhttpd.h>
#include <stdatomic.h>
#include <string.h>
#include <strings.h>
#include "common/component/component_access.h"
#include "common/component/component_server.h"
#include "common/http/httpd.h"
#include "common/http/microhttpd_listener.h"
#include "common/base/address.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/program/zpages.h"
#include "common/tls/self_signed.h"
#include "common/base/thread.h"
#include "common/tls/tls_files.h"
#include "common/tls/tls_policy.h"

enum { ASKING_MAX = 8 }; /* suspended requests at once */
enum { IDLE_SECONDS = 60, CONNECTIONS_MAX = 4096 };

struct component_server {
    struct microhttpd_listener *listener;
    struct tls_files *tls; /* NULL: plain HTTP */
    struct kube_client *client;
    atomic_int asking;
    bool (*ready)(void *userdata, struct error **why);
    bool (*healthy)(void *userdata, struct error **why);
    void *userdata;
    struct component_page page, second_page;
    const struct component_text *texts;
    bool has_client_ca, has_short_paths, has_zpages;
    char *open_paths;
};

struct page_request {
    struct component_server *server;
    struct MHD_Connection *connection;
    const char *path;  /* of a page that needs credentials */
    const char *token; /* the connection's; NULL until the API is asked about it */
    cJSON *user;       /* the same for the user of a certificate */
    atomic_int status; /* what came of that, or of rendering the component's own page */
    const struct component_page *page;
    const char *value; /* of that page's parameter */
    struct buf body;
    const char *warning; /* the response's header, or NULL */
};

static enum MHD_Result reply_as(const struct page_request *r, unsigned status, const char *type,
                                const char *text)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(strlen(text), (void *)text, MHD_RESPMEM_MUST_COPY);
    if (!response)
        return MHD_NO;
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    if (r->warning)
        MHD_add_response_header(response, "Warning", r->warning);
    enum MHD_Result queued = MHD_queue_response(r->connection, status, response);
    MHD_destroy_response(response);
    return queued;
}

static enum MHD_Result reply_text(const struct page_request *r, unsigned status, const char *text)
{
    return reply_as(r, status, "text/plain; charset=utf-8", text);
}

static bool is_ready(const struct component_server *s, struct error **why)
{
    if (!component_enter()) {
        error_setf(why, "shutting down");
        return false;
    }
    bool ready = !s->ready || s->ready(s->userdata, why);
    component_leave();
    return ready;
}

static enum MHD_Result reply_zpage(struct page_request *r)
{
    struct zpage page = zpage_render(
        r->path, MHD_lookup_connection_value(r->connection, MHD_HEADER_KIND, "Accept"));
    r->body = page.body;
    r->warning = page.warning;
    return reply_as(r, (unsigned)page.status, page.content_type, buf_str(&r->body));
}

/* who: the user, as a refusal begins with him; "" when his name is not known. */
static enum MHD_Result reply_protected(struct page_request *r, int status, const char *who)
{
    if (status == 200 && zpages_has(r->path))
        return reply_zpage(r);
    cleanup_buf struct buf body = {0};
    if (status == 200) {
        cleanup_error struct error *why = NULL;
        if (!strcmp(r->path, "/metrics"))
            metrics_render(&body);
        else
            metrics_render_health(&body, is_ready(r->server, &why));
        return reply_as(r, 200, "text/plain; version=0.0.4; charset=utf-8", buf_str(&body));
    }
    if (status == 500)
        return reply_text(r, 500, "Internal Server Error: the apiserver could not be asked to authorize the request\n");
    if (status != 403)
        return reply_text(r, (unsigned)status,
                          status == 401 ? "Unauthorized\n" : "too many requests\n");
    buf_printf(&body,
               "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"metadata\":{},\"status\":\"Failure\","
               "\"message\":\"forbidden: %scannot get path \\\"%s\\\"\",\"reason\":\"Forbidden\","
               "\"details\":{},\"code\":403}",
               who, r->path);
    return reply_as(r, 403, "application/json", body.data);
}

static void resume_request(struct page_request *r, int status)
{
    struct MHD_Connection *connection = r->connection;
    atomic_fetch_sub(&r->server->asking, 1);
    atomic_store(&r->status, status);
    MHD_resume_connection(connection);
}

/* `work` runs on a new thread, and ends with resume_request(). */
static enum MHD_Result suspend_request(struct page_request *r, void *(*work)(void *request))
{
    MHD_suspend_connection(r->connection);
    pthread_t thread;
    if (atomic_fetch_add(&r->server->asking, 1) < ASKING_MAX && thread_start(&thread, work, r))
        pthread_detach(thread);
    else
        resume_request(r, 429);
    return MHD_YES;
}

static void *review_access(void *request)
{
    struct page_request *r = request;
    enum access_verdict verdict = r->user ? component_access_of_user(r->server->client, r->user, r->path)
                                          : component_access(r->server->client, r->token, r->path);
    static const int statuses[] = {[ACCESS_ALLOWED] = 200, [ACCESS_UNKNOWN_USER] = 401,
                                   [ACCESS_FORBIDDEN] = 403, [ACCESS_REVIEW_FAILED] = 500};
    resume_request(r, statuses[verdict]);
    return NULL;
}

static gnutls_session_t session_of(struct MHD_Connection *connection)
{
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
}

/* As in Kubernetes, a pattern's first slash is optional. */
static bool lists_path(const char *patterns, const char *path)
{
    for (const char *at = patterns ? patterns : ""; *at; at += *at == ',') {
        at += *at == '/';
        size_t len = strcspn(at, ",");
        bool is_prefix = len && at[len - 1] == '*';
        if (strncmp(at, path + 1, len - is_prefix) == 0 && (is_prefix || !path[len + 1]))
            return true;
        at += len;
    }
    return false;
}

static enum MHD_Result serve_protected(struct page_request *r)
{
    const struct component_server *s = r->server;
    if (r->token || r->user)
        return reply_protected(r, atomic_load(&r->status), "");
    if (lists_path(s->open_paths, r->path) || !s->tls)
        return reply_protected(r, 200, "");
    if (s->has_client_ca && tls_client_is_allowed(session_of(r->connection), NULL)) {
        if (!s->client)
            return reply_protected(r, 200, "");
        r->user = component_user_of_certificate(session_of(r->connection));
        return suspend_request(r, review_access);
    }
    const char *authorization =
        MHD_lookup_connection_value(r->connection, MHD_HEADER_KIND, "Authorization");
    bool token = authorization && !strncasecmp(authorization, "Bearer ", 7);
    if (!token || !s->client)
        return reply_protected(r, 403, token ? "" : "User \\\"system:anonymous\\\" ");
    r->token = authorization + 7 + strspn(authorization + 7, " ");
    return suspend_request(r, review_access);
}

static void *render_own_page(void *request)
{
    struct page_request *r = request;
    const struct component_page *page = r->page;
    resume_request(r, page->render(page->userdata, r->value, &r->body));
    return NULL;
}

static enum MHD_Result serve_own_page(struct page_request *r, const struct component_page *page)
{
    unsigned status = (unsigned)atomic_load(&r->status);
    if (status == 200)
        return reply_as(r, status, "application/json", buf_str(&r->body));
    if (status)
        return reply_text(r, status, status == 429 ? "too many requests\n" : buf_str(&r->body));
    r->page = page;
    r->value = MHD_lookup_connection_value(r->connection, MHD_GET_ARGUMENT_KIND, page->parameter);
    return suspend_request(r, render_own_page);
}

static enum MHD_Result serve_health(const struct page_request *r)
{
    cleanup_error struct error *why = NULL;
    if (!r->server->healthy || r->server->healthy(r->server->userdata, &why))
        return reply_text(r, 200, "ok");
    cleanup_free char *text = mem_printf("%s\nhealthz check failed\n", error_message(why));
    return reply_text(r, 500, text);
}

static enum MHD_Result serve_readiness(const struct page_request *r, const char *success)
{
    cleanup_error struct error *why = NULL;
    if (is_ready(r->server, &why))
        return reply_text(r, 200, success);
    cleanup_free char *text = mem_printf("%s\nreadyz check failed\n", error_message(why));
    return reply_text(r, 503, text);
}

/* Called for the headers, for each piece of a body, at the request's end, and after a suspension.
 * An answer before the end would close the connection. */
static enum MHD_Result serve_page(void *server, struct MHD_Connection *connection, const char *path,
                                  const char *method, const char *version, const char *body,
                                  size_t *body_left, void **request)
{
    (void)version;
    (void)body;
    struct page_request *r = *request;
    if (!r)
        *request =
            mem_dup(&(struct page_request){.server = server, .connection = connection}, sizeof *r);
    if (!r || *body_left) {
        *body_left = 0;
        return MHD_YES;
    }
    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
        return reply_text(r, 405, "method not allowed\n");
    if (!strcmp(path, "/healthz") || !strcmp(path, "/livez"))
        return serve_health(r);
    if (!strcmp(path, "/readyz"))
        return serve_readiness(r, "ok");
    if (r->server->has_short_paths && !strcmp(path, "/health"))
        return reply_text(r, 200, "OK");
    if (r->server->has_short_paths && !strcmp(path, "/ready"))
        return serve_readiness(r, "OK");
    for (const struct component_text *text = r->server->texts; text && text->path; text++)
        if (!strcmp(path, text->path))
            return reply_as(r, 200, text->content_type, text->body);
    if (r->server->page.path && !strcmp(path, r->server->page.path))
        return serve_own_page(r, &r->server->page);
    if (r->server->second_page.path && !strcmp(path, r->server->second_page.path))
        return serve_own_page(r, &r->server->second_page);
    r->path = path;
    if (!strcmp(path, "/metrics") || !strcmp(path, "/metrics/slis") ||
        (r->server->has_zpages && zpages_has(path)))
        return serve_protected(r);
    return reply_text(r, 404, "404 page not found\n");
}

static void free_request(void *server, struct MHD_Connection *connection, void **request,
                         enum MHD_RequestTerminationCode why)
{
    (void)server;
    (void)connection;
    (void)why;
    struct page_request *r = *request;
    if (r) {
        buf_free(&r->body);
        cJSON_Delete(r->user);
    }
    free(r);
    *request = NULL;
}

/* libmicrohttpd keeps the certificate that it was started with. Each session gets the files'
 * present credentials instead, so that renewed ones need no restart. */
static void lend_credentials(void *server, struct MHD_Connection *connection, void **lent,
                             enum MHD_ConnectionNotificationCode event)
{
    const struct component_server *s = server;
    if (event == MHD_CONNECTION_NOTIFY_CLOSED) {
        tls_credentials_release(*lent);
        return;
    }
    struct tls_credentials *c = *lent = s->tls ? tls_files_read(s->tls, NULL) : NULL;
    if (!c)
        return;
    gnutls_credentials_set(session_of(connection), GNUTLS_CRD_CERTIFICATE, c->x509);
    tls_policy_attach(session_of(connection));
    if (s->has_client_ca)
        gnutls_certificate_server_set_request(session_of(connection), GNUTLS_CERT_REQUEST);
}

static bool load_credentials(struct component_server *s, const struct component_server_options *o,
                             struct buf *cert, struct buf *key, struct error **err)
{
    static const struct self_signed_names names = {"localhost", "localhost", "127.0.0.1"};
    struct tls_files_options files = {.ca_file = o->client_ca_file};
    cleanup_free char *pair = NULL;
    if (o->cert_file && *o->cert_file) {
        files.cert_file = o->cert_file;
        files.key_file = o->key_file ? o->key_file : o->cert_file;
        if (!buf_read_file(cert, files.cert_file, err) || !buf_read_file(key, files.key_file, err))
            return false;
    } else {
        if (!self_signed_generate(&names, cert, key, err))
            return false;
        log_info("Generated a self-signed serving certificate in memory");
        files.pair_text = pair = mem_printf("%s%s", cert->data, key->data);
    }
    s->tls = tls_files_new(&files);
    struct tls_credentials *c = tls_files_read(s->tls, err);
    tls_credentials_release(c);
    return c != NULL;
}

static int listen_at(const char *bind_address, int port, struct error **err)
{
    const char *host = bind_address && *bind_address ? bind_address : "0.0.0.0";
    cleanup_free char *address = address_join(host, port);
    int fd = httpd_listen_dual_stack(address, &(int){0}, err);
    if (fd < 0)
        error_wrap(err, "serving on %s", address);
    else
        log_info("Serving", "address", address);
    return fd;
}

/* Returns their number, which is 0 after a failure. */
static size_t open_sockets(const struct component_server_options *o,
                           int fds[MICROHTTPD_SOCKETS_MAX], struct error **err)
{
    const int ports[MICROHTTPD_SOCKETS_MAX] = {o->port, o->health_port, o->ready_port};
    size_t count = 0;
    for (size_t i = 0; i < ARRAY_LEN(ports); i++) {
        if (!ports[i])
            continue;
        if ((fds[count] = listen_at(o->bind_address, ports[i], err)) < 0) {
            while (count)
                close(fds[--count]);
            break;
        }
        count++;
    }
    return count;
}

static bool start_daemon(struct component_server *s, const struct component_server_options *o,
                         struct error **err)
{
    cleanup_buf struct buf cert = {0}, key = {0};
    cleanup_free char *priorities = tls_policy_priorities(err);
    if (!priorities || ((o->secure || o->cert_file) && !load_credentials(s, o, &cert, &key, err)))
        return false;
    int fds[MICROHTTPD_SOCKETS_MAX];
    size_t count = open_sockets(o, fds, err);
    if (!count)
        return false;
    struct MHD_OptionItem options[] = {
        {MHD_OPTION_CONNECTION_TIMEOUT, IDLE_SECONDS, NULL},
        {MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX, NULL},
        {MHD_OPTION_THREAD_STACK_SIZE, THREAD_STACK_SIZE, NULL},
        {MHD_OPTION_NOTIFY_COMPLETED, (intptr_t)free_request, s},
        {MHD_OPTION_NOTIFY_CONNECTION, (intptr_t)lend_credentials, s},
        {s->tls ? MHD_OPTION_HTTPS_PRIORITIES : MHD_OPTION_END, 0, priorities},
        {MHD_OPTION_HTTPS_MEM_CERT, 0, cert.data},
        {MHD_OPTION_HTTPS_MEM_KEY, 0, key.data},
        {MHD_OPTION_END, 0, NULL},
    };
    unsigned flags =
        MICROHTTPD_LISTENER_FLAGS | MHD_ALLOW_SUSPEND_RESUME | (s->tls ? MHD_USE_TLS : 0);
    struct MHD_Daemon *daemon = MHD_start_daemon(flags, 0, NULL, NULL, serve_page, s,
                                                 MHD_OPTION_ARRAY, options, MHD_OPTION_END);
    if (key.data)
        explicit_bzero(key.data, key.len);
    s->listener = microhttpd_listener_start_all(daemon, fds, count, err);
    return s->listener != NULL;
}

struct component_server *component_serve(const struct component_server_options *o,
                                         struct error **err)
{
    struct component_server *s = mem_alloc(sizeof(*s));
    metrics_add_build_info();
    s->ready = o->ready;
    s->healthy = o->healthy;
    s->page = o->page;
    s->texts = o->texts;
    s->second_page = o->second_page;
    s->client = o->client;
    s->userdata = o->userdata;
    s->has_client_ca = o->client_ca_file != NULL;
    s->open_paths = mem_strdup(o->open_paths);
    s->has_zpages = o->has_zpages;
    s->has_short_paths = o->health_port || o->ready_port;
    if ((o->port || s->has_short_paths) && !start_daemon(s, o, err)) {
        tls_files_free(s->tls);
        free(s->open_paths);
        free(s);
        return NULL;
    }
    return s;
}
