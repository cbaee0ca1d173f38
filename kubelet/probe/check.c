/* One blocking HTTP or TCP check of a container; exec and gRPC probes are run in pod/prober.c. As
 * in Kubernetes, certificates are not verified, a status from 200 to 399 is a success, and
 * redirects are followed on the same host only: one to another host succeeds with a warning. */
#include "kubelet/probe/check.h"
#include "common/base/address.h"
#include "common/http/http_client.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/pod/handlers.h"
#include <pthread.h>
#include <string.h>
#include <strings.h>

#define MAX_BODY 10240
#define MAX_HOPS 10

void check_argv_from_json(const cJSON *command, struct check_argv *out)
{
    *out = (struct check_argv){mem_alloc(((size_t)cJSON_GetArraySize(command) + 1) * sizeof(*out->items)), 0};
    const cJSON *e;
    cJSON_ArrayForEach(e, command)
    {
        if (cJSON_IsString(e))
            out->items[out->count++] = e->valuestring;
    }
}

void check_argv_clear(struct check_argv *a)
{
    free(a->items);
    *a = (struct check_argv){0};
}

/* --- HTTP --- */

bool check_http_from_json(const cJSON *http, const cJSON *container, const char *pod_ip, struct check_http *out,
                          struct error **err)
{
    *out = (struct check_http){0};
    int port = handler_port(http, "httpGet", container, err);
    if (port < 0)
        return false;
    const char *host = json_str(http, "host"), *path = json_str_or(http, "path", "/");
    if (!host || !*host)
        host = pod_ip;
    bool https = strcasecmp(json_str_or(http, "scheme", "HTTP"), "HTTPS") == 0;
    out->host = address_join(host, port);
    cleanup_buf struct buf url = {0};
    buf_printf(&url, "%s://%s%s", https ? "https" : "http", out->host, *path == '/' ? "" : "/");
    for (const char *p = path; *p; p++) /* what cannot stand in a URL */
        if (*p <= ' ' || *p == 0x7f || *p == '"' || *p == '<' || *p == '>')
            buf_printf(&url, "%%%02X", (unsigned char)*p);
        else
            buf_addc(&url, *p);
    out->url = buf_take(&url);
    const cJSON *headers = json_get(http, "httpHeaders"), *h;
    cJSON_ArrayForEach(h, headers) http_add_header(&out->headers, json_str_or(h, "name", ""), json_str_or(h, "value", ""));
    return true;
}

void check_http_clear(struct check_http *c)
{
    buf_free(&c->headers);
    free(c->url);
    free(c->host);
    *c = (struct check_http){0};
}

static bool take_body(void *userdata, const char *bytes, size_t len)
{
    struct buf *b = userdata;
    size_t room = MAX_BODY - b->len;
    buf_add(b, bytes, len < room ? len : room);
    return b->len < MAX_BODY; /* enough: ends the transfer */
}

static bool has_header(const char *lines, const char *name)
{
    size_t n = strlen(name);
    for (; *lines; lines += strcspn(lines, "\n") + 1)
        if (strncasecmp(lines, name, n) == 0 && lines[n] == ':')
            return true;
    return false;
}

/* What each probe sends unless it was told otherwise. */
static char *headers_of(const struct check_http *c, const char *version)
{
    const char *own = buf_str(&c->headers);
    struct buf b = {0};
    buf_adds(&b, own);
    if (!has_header(own, "User-Agent"))
        buf_printf(&b, "User-Agent: kube-probe/%s\r\n", version);
    if (!has_header(own, "Accept"))
        http_add_header(&b, "Accept", "*/*");
    if (!has_header(own, "Connection"))
        http_add_header(&b, "Connection", "close");
    return buf_take(&b);
}

/* As Kubernetes: a probe asks whether it answers, not who. The process's own; no connection is kept. */
static struct http_client *client;
static void make_client(void)
{
    client = http_client_new(tls_client_new(NULL, NULL, NULL, true), 0, 0);
}

/* Of this very host, whatever the port? A redirect to elsewhere is not followed. */
static bool leads_here(const struct check_http *c, const char *url)
{
    const char *host = strstr(url, "://");
    size_t n = (size_t)(strrchr(c->host, ':') - c->host);
    if (!host || strncmp(host + 3, c->host, n) != 0)
        return false;
    const char *rest = host + 3 + n;
    if (*rest == ':')
        rest += 1 + strspn(rest + 1, "0123456789");
    return !*rest || strchr("/?#", *rest);
}

enum check_result check_http(const struct check_http *c, int64_t timeout_ms, const char *version, struct buf *message)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, make_client);
    int64_t deadline_ms = time_monotonic_ms() + timeout_ms;
    cleanup_free char *url = mem_strdup(c->url), *headers = headers_of(c, version);
    cleanup_http_response struct http_response r = {0};
    cleanup_buf struct buf body = {0};
    for (int hops = 1;; hops++) {
        cleanup_error struct error *err = NULL;
        int64_t left = deadline_ms - time_monotonic_ms();
        struct http_request q = {.method = "GET",
                                 .url = url,
                                 .headers = headers,
                                 .timeout_ms = left > 0 ? (int)left : 1,
                                 .on_body = take_body,
                                 .userdata = &body};
        buf_clear(&body);
        if (!http_exchange(client, &q, &r, &err) && r.failure != HTTP_STOPPED) {
            buf_printf(message, "Get \"%s\": %s", c->url,
                       r.failure == HTTP_TIMEOUT
                           ? "context deadline exceeded (Client.Timeout exceeded while awaiting headers)"
                           : error_message(err));
            return CHECK_FAILURE;
        }
        const char *location = r.status >= 300 && r.status < 400 ? http_header(&r, "Location") : NULL;
        cleanup_free char *next = location ? http_url_join(url, location) : NULL;
        if (!next || !leads_here(c, next))
            break;
        if (hops == MAX_HOPS) {
            buf_printf(message, "Get \"%s\": stopped after %d redirects", next, MAX_HOPS);
            return CHECK_FAILURE;
        }
        free(url);
        url = next;
        next = NULL;
    }
    if (!c->any_status && (r.status < 200 || r.status >= 400)) {
        buf_printf(message, "HTTP probe failed with statuscode: %d", r.status);
        return CHECK_FAILURE;
    }
    bool redirected = r.status >= 300;
    if (redirected)
        buf_adds(message, "Probe terminated redirects, Response body: ");
    buf_add(message, body.data, body.len);
    return redirected ? CHECK_WARNING : CHECK_SUCCESS;
}

/* --- TCP --- */

enum check_result check_tcp(const char *host, int port, int64_t timeout_ms, struct buf *message)
{
    cleanup_free char *url = mem_printf(strchr(host, ':') ? "http://[%s]:%d" : "http://%s:%d", host, port);
    cleanup_error struct error *err = NULL;
    cleanup_connection struct connection *c = connection_open(url, NULL, (int)timeout_ms, -1, &err);
    if (!c)
        buf_adds(message, error_message(err));
    return c ? CHECK_SUCCESS : CHECK_FAILURE;
}
