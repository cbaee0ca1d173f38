/* Pages from proxied servers: nothing is lost but for prefixes. */
#include <stdint.h>
#include <stdlib.h>
#include "apiserver/subresources/html_links.h"
#include "tests/unit/apiserver/kinds.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct html_links h = {.prefix = "/p/proxy", .server = "http://a"};
    struct buf out = {0};
    size_t half = size / 2;
    html_links_feed(&h, (const char *)data, half, &out);
    html_links_feed(&h, (const char *)data + half, size - half, &out);
    html_links_end(&h, &out);
    if (out.len < size) /* a prefix is as long as what it may replace */
        abort();
    buf_free(&out);
    return 0;
}
