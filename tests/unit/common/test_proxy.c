/* Proxy URLs. The suite integration-kubeconfigs has the tunnels, through real proxies. */
#include <string.h>
#include "common/base/mem.h"
#include "common/http/proxy.h"
#include "tests/unit/suite.h"

static const char *const urls[][2] = {
    {"http://proxy", "http proxy 80 - -"},
    {"HTTP://proxy:3128/", "http proxy 3128 - -"},
    {"socks5://[::1]", "socks ::1 1080 - -"},
    {"socks5://a%40b:c:d@e%2@[::1]:9", "socks ::1 9 a@b c:d@e%2"},
    {"http://jane@proxy", "http proxy 80 jane "},
    {"https://proxy", "proxy-url must begin with http:// or socks5://"},
    {"proxy:3128", "proxy-url must begin with http:// or socks5://"},
    {"http://", "proxy-url has no valid host and port"},
    {"http://proxy:", "proxy-url has no valid host and port"},
    {"http://proxy:65536", "proxy-url has no valid host and port"},
    {"http://[::1", "proxy-url has no valid host and port"},
    {"http://jane:a/b@proxy", "proxy-url has no valid host and port"},
};

START_TEST(a_url_is_read_or_refused)
{
    cleanup_proxy struct proxy proxy = {0};
    cleanup_error struct error *err = NULL;
    cleanup_free char *outcome =
        proxy_parse(urls[_i][0], &proxy, &err)
            ? mem_printf("%s %s %s %s %s", proxy.is_socks ? "socks" : "http", proxy.host,
                         proxy.port, proxy.user ? proxy.user : "-",
                         proxy.password ? proxy.password : "-")
            : mem_strdup(error_message(err));
    ck_assert_str_eq(outcome, urls[_i][1]);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("proxy");
    TCase *cases = tcase_create("proxy");
    tcase_add_loop_test(cases, a_url_is_read_or_refused, 0, ARRAY_LEN(urls));
    suite_add_tcase(suite, cases);
    return suite_run(suite);
}
