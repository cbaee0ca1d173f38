/* The connection to an extender. Each call borrows a libcurl handle from a list of idle ones, so
 * the scheduling loop and the binder's threads can call at the same time and still reuse
 * connections. Redirects are not followed, and no proxy is used. */
#include "scheduler/extender_client.h"
#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/mman.h>
#include "common/program/component.h"
#include "common/json/json.h"
#include "common/http/libcurl.h"
#include "common/base/mem.h"
#include "common/tls/credential_file.h"
#include "common/tls/system_cas.h"

/* An extender's httpTimeout replaces the default, which is Kubernetes'. */
enum { DEFAULT_TIMEOUT_MS = 5000, RESPONSE_MAX = 256 << 20 };

static const struct {
    const char *file, *data;
    CURLoption option;
} credentials[] = {
    {"tlsConfig.caFile", "tlsConfig.caData", CURLOPT_CAINFO},
    {"tlsConfig.certFile", "tlsConfig.certData", CURLOPT_SSLCERT},
    {"tlsConfig.keyFile", "tlsConfig.keyData", CURLOPT_SSLKEY},
};
enum { CA, CREDENTIALS = 3 };

struct extender_client {
    const struct libcurl *curl;
    const char *configured_url;
    char *url; /* with tlsConfig.serverName as its host, and without a final slash */
    struct curl_slist *headers, *connect_to;
    int64_t timeout_ms;
    bool insecure;
    char *paths[CREDENTIALS];
    int fds[CREDENTIALS];
    pthread_mutex_t lock;
    CURL **idle;
    size_t idle_count, idle_capacity;
};

/* libcurl's GnuTLS build reads credentials only from files, so they go into memory files. */
static bool load_credential(struct extender_client *c, const cJSON *json, size_t i,
                            struct error **err)
{
    const char *file = json_str_or(json, credentials[i].file, "");
    const char *data = json_str_or(json, credentials[i].data, "");
    cleanup_buf struct buf pem = {0};
    if (!*data) {
        c->paths[i] = *file ? mem_strdup(file) : NULL;
        return !*file || buf_read_file(&pem, file, err);
    }
    buf_add_base64_decoded(&pem, data, strlen(data));
    c->fds[i] = memfd_create("extender", MFD_CLOEXEC);
    if (c->fds[i] < 0 || write(c->fds[i], buf_str(&pem), pem.len) != (ssize_t)pem.len) {
        error_set_errno(err, errno, "keep %s in memory", credentials[i].data);
        return false;
    }
    c->paths[i] = mem_printf("/proc/self/fd/%d", c->fds[i]);
    return true;
}

/* To verify another name, the URL gets that name, and the connection goes to the URL's own host. */
static bool set_url(struct extender_client *c, const char *server_name, struct error **err)
{
    const struct libcurl *curl = c->curl;
    CURLU *url = curl->url();
    char *host = NULL, *text = NULL;
    bool ok = url && !curl->url_set(url, CURLUPART_URL, c->configured_url, 0) &&
              !curl->url_get(url, CURLUPART_HOST, &host, 0) &&
              (!*server_name || !curl->url_set(url, CURLUPART_HOST, server_name, 0)) &&
              !curl->url_get(url, CURLUPART_URL, &text, 0);
    if (ok) {
        size_t len = strlen(text);
        while (len && text[len - 1] == '/')
            len--;
        c->url = mem_strndup(text, len);
        cleanup_free char *rule = mem_printf("::%s:", host);
        c->connect_to = *server_name ? curl->slist_append(NULL, rule) : NULL;
    } else {
        error_setf(err, "urlPrefix or tlsConfig.serverName is malformed");
    }
    curl->free(host);
    curl->free(text);
    curl->url_cleanup(url);
    return ok;
}

struct extender_client *extender_client_new(const cJSON *json, struct error **err)
{
    const struct libcurl *curl = libcurl_load(err);
    if (!curl)
        return NULL;
    struct extender_client *c = mem_alloc(sizeof *c);
    *c = (struct extender_client){
        .curl = curl, .configured_url = json_str(json, "urlPrefix"), .fds = {-1, -1, -1}};
    pthread_mutex_init(&c->lock, NULL);
    component_parse_duration(json_str_or(json, "httpTimeout", "0"), &c->timeout_ms);
    if (c->timeout_ms <= 0)
        c->timeout_ms = DEFAULT_TIMEOUT_MS;
    c->headers =
        curl->slist_append(curl->slist_append(NULL, "Content-Type: application/json"), "Expect:");
    bool ok = set_url(c, json_str_or(json, "tlsConfig.serverName", ""), err);
    for (size_t i = 0; ok && i < CREDENTIALS; i++)
        ok = load_credential(c, json, i, err);
    /* kube-scheduler does not verify the server when enableHTTPS is set and there is no CA. */
    c->insecure = json_bool(json, "tlsConfig.insecure", false) ||
                  (json_bool(json, "enableHTTPS", false) && !c->paths[CA]);
    if (ok)
        return c;
    extender_client_free(c);
    return NULL;
}

void extender_client_free(struct extender_client *c)
{
    if (!c)
        return;
    for (size_t i = 0; i < c->idle_count; i++)
        c->curl->easy_cleanup(c->idle[i]);
    for (size_t i = 0; i < CREDENTIALS; i++) {
        free(c->paths[i]);
        mem_cleanup_close(&c->fds[i]);
    }
    c->curl->slist_free_all(c->headers);
    c->curl->slist_free_all(c->connect_to);
    pthread_mutex_destroy(&c->lock);
    free(c->idle);
    free(c->url);
    free(c);
}

static size_t take_response(char *bytes, size_t size, size_t count, void *response)
{
    struct buf *b = response;
    if (b->len + size * count > RESPONSE_MAX)
        return 0;
    buf_add(b, bytes, size * count);
    return size * count;
}

static CURL *take_handle(struct extender_client *c)
{
    const struct libcurl *curl = c->curl;
    pthread_mutex_lock(&c->lock);
    CURL *easy = c->idle_count ? c->idle[--c->idle_count] : NULL;
    pthread_mutex_unlock(&c->lock);
    if (easy || !(easy = curl->easy_init()))
        return easy;
    curl->easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl->easy_setopt(easy, CURLOPT_PROXY, "");
    curl->easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl->easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl->easy_setopt(easy, CURLOPT_USERAGENT, "kube-scheduler");
    curl->easy_setopt(easy, CURLOPT_HTTPHEADER, c->headers);
    curl->easy_setopt(easy, CURLOPT_CONNECT_TO, c->connect_to);
    curl->easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)c->timeout_ms);
    curl->easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_response);
    curl->easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, c->insecure ? 0L : 1L);
    curl->easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, c->insecure ? 0L : 2L);
    curl->easy_setopt(easy, CURLOPT_CAINFO, system_cas_file());
    if (c->paths[CA]) /* only this CA is trusted */
        curl->easy_setopt(easy, CURLOPT_CAPATH, NULL);
    for (size_t i = 0; i < CREDENTIALS; i++)
        if (c->paths[i])
            curl->easy_setopt(easy, credentials[i].option, credential_file_readable(c->paths[i]));
    return easy;
}

cJSON *extender_client_post(struct extender_client *c, const char *verb, const struct buf *body,
                            struct error **err)
{
    const struct libcurl *curl = c->curl;
    cleanup_free char *url = mem_printf("%s/%s", c->url, verb);
    cleanup_buf struct buf response = {0};
    CURLcode code = CURLE_FAILED_INIT;
    long status = 0;
    CURL *easy = take_handle(c);
    if (easy) {
        curl->easy_setopt(easy, CURLOPT_URL, url);
        curl->easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)body->len);
        curl->easy_setopt(easy, CURLOPT_POSTFIELDS, buf_str(body));
        curl->easy_setopt(easy, CURLOPT_WRITEDATA, &response);
        code = curl->easy_perform(easy);
        curl->easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
        pthread_mutex_lock(&c->lock);
        ARRAY_RESERVE(c->idle, c->idle_count, c->idle_capacity);
        c->idle[c->idle_count++] = easy;
        pthread_mutex_unlock(&c->lock);
    }
    cJSON *json = NULL;
    if (code != CURLE_OK)
        error_setf(err, "%s", curl->easy_strerror(code));
    else if (status != 200)
        error_set(err, 502, "", "HTTP status %ld", status);
    else
        json = json_parse(buf_str(&response), response.len, err);
    if (!json)
        error_wrap(err, "failed %s with extender at URL %s", verb, c->configured_url);
    return json;
}
