/* Posts spans to an OpenTelemetry collector, configured by the standard environment variables. It
 * uses libcurl's multi interface, because a request must end at once when the process stops.
 * https://opentelemetry.io/docs/specs/otel/protocol/exporter/ */
#include "common/trace/span_collector.h"
#include "common/http/http_client.h"
#include "common/http/libcurl.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/tls/credential_file.h"
#include "common/tls/system_cas.h"

enum { TIMEOUT_MS = 10000 }; /* OpenTelemetry's default for an export */

struct span_collector {
    char *url;
    struct buf header_lines;  /* each ends with CRLF */
    struct http_client *http; /* instead of libcurl, where that is missing */
    const struct libcurl *curl;
    CURLM *multi; /* keeps the connection */
    CURL *easy;
    struct curl_slist *headers;
};

static const char *variable(const char *prefix, const char *name)
{
    cleanup_free char *whole = mem_printf("OTEL_EXPORTER_OTLP_%s%s", prefix, name);
    const char *value = getenv(whole);
    return value && *value ? value : NULL;
}

/* The variable for traces wins over the one for all signals. */
static const char *setting(const char *name)
{
    const char *value = variable("TRACES_", name);
    return value ? value : variable("", name);
}

/* The list is "name=value,name=value", with percent-encoded values. */
static void add_headers(struct span_collector *c, const char *list)
{
    while (list && *list) {
        cleanup_buf struct buf line = {0};
        bool in_value = false;
        for (list += strspn(list, " "); *list && *list != ','; list++) {
            char byte = *list;
            if (byte == '%' && hex_digit(list[1]) >= 0 && hex_digit(list[2]) >= 0) {
                byte = (char)(hex_digit(list[1]) * 16 + hex_digit(list[2]));
                list += 2;
            } else if (byte == '=' && !in_value) {
                byte = ':';
                in_value = true;
            }
            if ((unsigned char)byte >= ' ')
                buf_addc(&line, byte);
        }
        list += *list == ',';
        if (in_value)
            buf_printf(&c->header_lines, "%s\r\n", line.data);
    }
}

struct span_collector *span_collector_from_environment(void)
{
    static struct span_collector collector;
    const char *endpoint = setting("ENDPOINT"), *protocol = setting("PROTOCOL");
    if (!endpoint)
        return NULL;
    if (!text_after(endpoint, "http://") && !text_after(endpoint, "https://")) {
        log_warn("Ignoring OTEL_EXPORTER_OTLP_ENDPOINT: it must begin with http:// or https://");
        return NULL;
    }
    if (protocol && strcmp(protocol, "http/protobuf") != 0) {
        log_warn("Ignoring OTEL_EXPORTER_OTLP_ENDPOINT: the only supported protocol is "
                 "http/protobuf",
                 "protocol", protocol);
        return NULL;
    }
    const char *slash = endpoint[strlen(endpoint) - 1] == '/' ? "" : "/";
    free(collector.url);
    collector.url = variable("TRACES_", "ENDPOINT") ? mem_strdup(endpoint)
                                                    : mem_printf("%s%sv1/traces", endpoint, slash);
    buf_clear(&collector.header_lines);
    buf_adds(&collector.header_lines, "Content-Type: application/x-protobuf\r\n");
    add_headers(&collector, setting("HEADERS"));
    return &collector;
}

static size_t discard(const char *bytes, size_t size, size_t count, void *userdata)
{
    (void)bytes;
    (void)userdata;
    return size * count;
}

static bool prepare(struct span_collector *c, struct error **err)
{
    const struct libcurl *curl = c->curl = libcurl_load(err);
    if (!curl)
        return false;
    c->multi = c->multi ? c->multi : curl->multi_init();
    c->easy = c->multi ? curl->easy_init() : NULL;
    if (!c->easy) {
        error_setf(err, "cannot initialize libcurl");
        return false;
    }
    c->headers = curl->slist_append(NULL, "Expect:");
    cleanup_free char *lines = mem_strdup(c->header_lines.data);
    char *rest = NULL;
    for (char *line = strtok_r(lines, "\r\n", &rest); line; line = strtok_r(NULL, "\r\n", &rest))
        c->headers = curl->slist_append(c->headers, line);
    curl->easy_setopt(c->easy, CURLOPT_HTTPHEADER, c->headers);
    curl->easy_setopt(c->easy, CURLOPT_USERAGENT, "skiff");
    curl->easy_setopt(c->easy, CURLOPT_NOSIGNAL, 1L);
    curl->easy_setopt(c->easy, CURLOPT_TIMEOUT_MS, (long)TIMEOUT_MS);
    curl->easy_setopt(c->easy, CURLOPT_WRITEFUNCTION, discard);
    curl->easy_setopt(c->easy, CURLOPT_CAINFO, system_cas_file());
    if (setting("CERTIFICATE"))
        curl->easy_setopt(c->easy, CURLOPT_CAINFO,
                          credential_file_readable(setting("CERTIFICATE")));
    curl->easy_setopt(c->easy, CURLOPT_SSLCERT,
                      credential_file_readable(setting("CLIENT_CERTIFICATE")));
    curl->easy_setopt(c->easy, CURLOPT_SSLKEY, credential_file_readable(setting("CLIENT_KEY")));
    return true;
}

static CURLcode perform(const struct span_collector *c, int stop_fd)
{
    for (;;) {
        int running = 0, left = 0;
        if (c->curl->multi_perform(c->multi, &running) != CURLM_OK)
            return CURLE_FAILED_INIT;
        if (!running) {
            const CURLMsg *done = c->curl->multi_info_read(c->multi, &left);
            return done ? done->data.result : CURLE_FAILED_INIT;
        }
        struct curl_waitfd stop = {.fd = stop_fd, .events = CURL_WAIT_POLLIN};
        if (c->curl->multi_poll(c->multi, &stop, 1, TIMEOUT_MS, NULL) != CURLM_OK)
            return CURLE_FAILED_INIT;
        if (stop.revents)
            return CURLE_ABORTED_BY_CALLBACK;
    }
}

static bool check_status(long status, struct error **err)
{
    if (status / 100 != 2)
        error_set(err, (int)status, "", "the collector responded with the status code %ld", status);
    return status / 100 == 2;
}

/* The images of the DNS server and the ingress controller have no libcurl. */
static bool post_without_libcurl(struct span_collector *c, const struct buf *request, int stop_fd,
                                 struct error **err)
{
    c->http = c->http ? c->http : http_client_new(NULL, 1, TIMEOUT_MS);
    const struct http_request q = {.method = "POST",
                                   .url = c->url,
                                   .headers = c->header_lines.data,
                                   .body = request->data,
                                   .body_len = request->len,
                                   .timeout_ms = TIMEOUT_MS,
                                   .body_max = 65536,
                                   .wake_fd = stop_fd};
    cleanup_http_response struct http_response answer = {0};
    return http_exchange(c->http, &q, &answer, err) && check_status(answer.status, err);
}

bool span_collector_post(void *collector, const struct buf *request, int stop_fd,
                         struct error **err)
{
    struct span_collector *c = collector;
    if (!libcurl_load(NULL) && text_after(c->url, "http://"))
        return post_without_libcurl(c, request, stop_fd, err);
    if (!c->easy && !prepare(c, err))
        return false;
    c->curl->easy_setopt(c->easy, CURLOPT_URL, c->url);
    c->curl->easy_setopt(c->easy, CURLOPT_POSTFIELDSIZE, (long)request->len);
    c->curl->easy_setopt(c->easy, CURLOPT_POSTFIELDS, request->data);
    c->curl->multi_add_handle(c->multi, c->easy);
    CURLcode result = perform(c, stop_fd);
    long status = 0;
    c->curl->easy_getinfo(c->easy, CURLINFO_RESPONSE_CODE, &status);
    /* Removing the handle waits for a name lookup, which a process that is stopping must not. */
    if (result != CURLE_ABORTED_BY_CALLBACK)
        c->curl->multi_remove_handle(c->multi, c->easy);
    if (result != CURLE_OK)
        error_setf(err, "%s", c->curl->easy_strerror(result));
    return result == CURLE_OK && check_status(status, err);
}
