/* One call to a server that is not ours, and its outcome. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "common/base/buf.h"
#include "common/base/error.h"

struct outbound_call {
    const char *method;    /* "POST" */
    const char *url;       /* "https://name:443/path?query" */
    const char *dial;      /* "10.96.1.7:443": connected to in the place of the url's host; NULL */
    const char *proxy_url; /* NULL: the one that the environment names, if any */
    const char *server_name; /* which the server must prove; NULL: the url's host */
    const char *authority;   /* PEM: who may vouch for the server; NULL: whom the system trusts */
    const char *cert_file, *key_file; /* what the server is shown; NULL: nothing */
    const char *cert_pem, *key_pem;   /* the same as text */
    const char *token;                /* a bearer token; NULL: none */
    const char *impersonation;        /* header lines, each with its CRLF; NULL: none */
    bool insecure;                    /* the server's certificate is not verified */
    bool grpc;                        /* HTTP/2 without TLS; body and answer are gRPC's frames */
    bool honours_retry_after; /* a 429 or 5xx with Retry-After is repeated, up to ten times */
    const char *body;         /* JSON; NULL: none */
    size_t body_len;
    int64_t timeout_ms; /* for the whole, with redirects and retries */
    size_t answer_max;  /* a longer answer fails */

    /* The outcome; to be cleared. */
    int status; /* 0: no answer, and error says why, in the words of Go's net/http */
    struct buf answer;
    char *content_type; /* or NULL */
    int retry_after;    /* with an answer: the seconds of its Retry-After header, or -1 */
    struct error *error;
    bool was_reset; /* the error is a connection reset */
};
