/* The functions of libcurl that are used here, found when they are first needed: libcurl and the
 * twenty libraries that it brings take 3 MB of resident memory, which a server without webhooks
 * does without. Debian's curl, which every host has, depends on the library. */
#pragma once
#include <curl/curl.h>
#include "common/error.h"

struct libcurl {
    CURL *(*easy_init)(void);
    CURLcode (*easy_setopt)(CURL *easy, CURLoption option, ...);
    CURLcode (*easy_getinfo)(CURL *easy, CURLINFO info, ...);
    const char *(*easy_strerror)(CURLcode code);
    CURLcode (*easy_perform)(CURL *easy);
    void (*easy_cleanup)(CURL *easy);
    struct curl_slist *(*slist_append)(struct curl_slist *list, const char *text);
    void (*slist_free_all)(struct curl_slist *list);
    CURLM *(*multi_init)(void);
    CURLMcode (*multi_setopt)(CURLM *multi, CURLMoption option, ...);
    CURLMcode (*multi_add_handle)(CURLM *multi, CURL *easy);
    CURLMcode (*multi_remove_handle)(CURLM *multi, CURL *easy);
    CURLMcode (*multi_perform)(CURLM *multi, int *running);
    CURLMcode (*multi_poll)(CURLM *multi, struct curl_waitfd extra[], unsigned extra_count,
                            int timeout_ms, int *ready);
    CURLMcode (*multi_wakeup)(CURLM *multi);
    CURLMsg *(*multi_info_read)(CURLM *multi, int *left);
    CURLMcode (*multi_cleanup)(CURLM *multi);
};
/* NULL with an error when this machine has none. Any thread. */
const struct libcurl *libcurl_load(struct error **err);
/* A server that closes without TLS's close_notify has ended its answer, as for Go's client:
 * Python's http.server does so, and gives no length. An answer that is shorter than it said still
 * fails. */
void libcurl_allow_abrupt_close(const struct libcurl *curl, CURL *easy);
