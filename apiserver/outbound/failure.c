#include "apiserver/outbound/failure.h"
#include <string.h>
#include "common/mem.h"

/* X509_V_ERR_* of OpenSSL, which keeps these numbers. */
enum { NOT_YET_VALID = 9, HAS_EXPIRED = 10 };

static char *host_of(const char *url)
{
    const char *host = strstr(url, "://");
    host = host ? host + 3 : url;
    return mem_strndup(host, strcspn(host, "/?"));
}

static char *no_connection(const struct libcurl *curl, CURL *easy, const struct outbound_call *c,
                           const char *host)
{
    long number = 0;
    char text[128];
    curl->easy_getinfo(easy, CURLINFO_OS_ERRNO, &number);
    cleanup_free char *why =
        mem_strdup(number ? strerror_r((int)number, text, sizeof text) : "connection refused");
    if (*why >= 'A' && *why <= 'Z')
        *why = (char)(*why | 0x20);
    return mem_printf("dial tcp %s: connect: %s", c->dial ? c->dial : host, why);
}

static char *not_trusted(const struct libcurl *curl, CURL *easy, const char *message,
                         const char *host)
{
    long verified = 0;
    curl->easy_getinfo(easy, CURLINFO_SSL_VERIFYRESULT, &verified);
    if (strstr(message, "subject name"))
        return mem_printf(
            "tls: failed to verify certificate: x509: certificate is not valid for %.*s",
            (int)strcspn(host, ":"), host);
    return mem_strdup(
        verified == HAS_EXPIRED || verified == NOT_YET_VALID
            ? "tls: failed to verify certificate: x509: certificate has expired or is not yet valid"
            : "tls: failed to verify certificate: x509: certificate signed by unknown authority");
}

static char *reason_of(const struct libcurl *curl, CURL *easy, CURLcode result, const char *message,
                       const struct outbound_call *c)
{
    cleanup_free char *host = host_of(c->url);
    switch (result) {
    case CURLE_OPERATION_TIMEDOUT:
        return mem_strdup("context deadline exceeded");
    case CURLE_COULDNT_RESOLVE_HOST:
        return mem_printf("dial tcp: lookup %.*s: no such host", (int)strcspn(host, ":"), host);
    case CURLE_COULDNT_CONNECT:
        return no_connection(curl, easy, c, host);
    case CURLE_PEER_FAILED_VERIFICATION:
        return not_trusted(curl, easy, message, host);
    case CURLE_SSL_CACERT_BADFILE:
        return mem_strdup("unable to load root certificates: unable to parse bytes as PEM block");
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
        return mem_strdup(result == CURLE_GOT_NOTHING ? "EOF" : "unexpected EOF");
    case CURLE_WRITE_ERROR:
        return mem_printf("the answer is longer than %zu bytes", c->answer_max);
    default:
        return mem_strdup(*message ? message : curl->easy_strerror(result));
    }
}

void outbound_failure(const struct libcurl *curl, CURL *easy, CURLcode result, const char *message,
                      struct outbound_call *c)
{
    cleanup_free char *why = reason_of(curl, easy, result, message, c);
    /* As Go writes the method: "Post". */
    cleanup_free char *method = mem_strdup(c->method);
    for (char *m = method + (*method != 0); *m; m++)
        *m = (char)(*m | 0x20);
    error_setf(&c->error, "%s \"%s\": %s", method, c->url, why);
}
