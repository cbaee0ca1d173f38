/* Fuzz target: a proxy's URL, and after the first line its responses. */
#include <assert.h>
#include <stdint.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/http/proxy.h"

struct input {
    const uint8_t *next;
    size_t left;
};

static bool transfer(void *context, bool reads, void *bytes, size_t length, struct error **err)
{
    struct input *input = context;
    if (!reads)
        return true;
    if (length > input->left) {
        error_setf(err, "closed");
        return false;
    }
    memcpy(bytes, input->next, length);
    input->next += length;
    input->left -= length;
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_free char *url = mem_strndup((const char *)data, size);
    size_t length = strcspn(url, "\n");
    url[length] = '\0';
    cleanup_proxy struct proxy proxy = {0};
    if (!proxy_parse(url, &proxy, NULL) || length == size)
        return 0;
    assert(*proxy.host && *proxy.port && !proxy.user == !proxy.password);
    struct input input = {data + length + 1, size - length - 1};
    cleanup_error struct error *err = NULL;
    const struct proxy_link link = {transfer, &input};
    bool is_open = proxy_open_tunnel(&proxy, &link, proxy.host, proxy.port, &err);
    assert(is_open == !err);
    return 0;
}
