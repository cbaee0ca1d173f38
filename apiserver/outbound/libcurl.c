#include "apiserver/outbound/libcurl.h"
#include <dlfcn.h>
#include <pthread.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include "common/mem.h"

#define FUNCTION(name)                                                                             \
    {                                                                                              \
        "curl_" #name, offsetof(struct libcurl, name)                                              \
    }
static const struct {
    const char *name;
    size_t at;
} functions[] = {
    FUNCTION(easy_init),        FUNCTION(easy_setopt),         FUNCTION(easy_getinfo),
    FUNCTION(easy_strerror),    FUNCTION(easy_cleanup),        FUNCTION(slist_append),
    FUNCTION(slist_free_all),   FUNCTION(multi_init),          FUNCTION(multi_setopt),
    FUNCTION(multi_add_handle), FUNCTION(multi_remove_handle), FUNCTION(multi_perform),
    FUNCTION(multi_poll),       FUNCTION(multi_wakeup),        FUNCTION(multi_info_read),
    FUNCTION(multi_cleanup),    FUNCTION(easy_perform),
};

static struct libcurl library;
static bool loaded;
static uint64_t (*set_tls_options)(void *context,
                                   uint64_t options); /* of the OpenSSL that libcurl brings */

static void load_libcurl(void)
{
    void *handle = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    CURLcode (*init)(long) = NULL;
    if (!handle)
        return;
    for (size_t i = 0; i < ARRAY_LEN(functions); i++) {
        void *found = dlsym(handle, functions[i].name);
        if (!found)
            return;
        memcpy((char *)&library + functions[i].at, &found, sizeof found);
    }
    void *found = dlsym(handle, "SSL_CTX_set_options");
    memcpy(&set_tls_options, &found, sizeof found);
    found = dlsym(handle, "curl_global_init");
    memcpy(&init, &found, sizeof found);
    loaded = init && init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

const struct libcurl *libcurl_load(struct error **err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load_libcurl);
    if (!loaded)
        error_setf(err, "libcurl.so.4 is not installed (Debian's package libcurl4)");
    return loaded ? &library : NULL;
}

static CURLcode ignore_unexpected_eof(CURL *easy, void *context, void *unused)
{
    enum { SSL_OP_IGNORE_UNEXPECTED_EOF = 1 << 7 }; /* OpenSSL 3 */
    (void)easy, (void)unused;
    set_tls_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
    return CURLE_OK;
}

void libcurl_allow_abrupt_close(const struct libcurl *curl, CURL *easy)
{
    if (set_tls_options)
        curl->easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, ignore_unexpected_eof);
}
