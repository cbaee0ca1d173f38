/* A mistake in an annotation or in a key of the ConfigMap never widens access. */
#include <check.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/ingress/cipher_list.h"
#include "common/ingress/ingress.h"
#include "common/json/json.h"
#include "addons/ingress-controller/global_settings.h"
#include "addons/ingress-controller/proxy_protocol.h"
#include "tests/unit/suite.h"

/* "key=value|key=value", where a key's "@" stands for the prefix of annotations. */
static cJSON *pairs_of(const char *text)
{
    cJSON *map = cJSON_CreateObject();
    cleanup_free char *copy = mem_strdup(text);
    for (char *value, *rest = *copy ? copy : NULL; (value = strsep(&rest, "|"));) {
        const char *key = strsep(&value, "=");
        cleanup_free char *whole =
            *key == '@' ? mem_printf("nginx.ingress.kubernetes.io/%s", key + 1) : mem_strdup(key);
        json_map_set_str(map, whole, value);
    }
    return map;
}

/* want: "closed", "all closed", "open", or a part of the settings as JSON, which implies "open". */
static const struct {
    const char *config_map, *annotations, *want;
} cases[] = {
    {"", "@whitelist-source-range=10.0.0.0/8;192.168.0.0/16", "closed"},
    {"", "@whitelist-source-range=10.0.0.0/", "closed"},
    {"", "@whitelist-source-range=10.0.0.0 /8", "closed"},
    {"", "@whitelist-source-range=010.0.0.0/8", "closed"},
    {"", "@denylist-source-range= , ", "closed"},
    {"", "@whitelist-source-range= 10.0.0.0/8\n::1\n", "[[\"0a000000\",8],["},
    {"", "@denylist-source-range=|@auth-url= |@limit-rps=", "open"},
    {"", "@whitelist-source-range=", "closed"},
    {"", "@allowlist-source-range= \n", "closed"},
    {"", "@cors-allow-origin=", "\"cors-allow-origin\":[]"},
    {"whitelist-source-range=|block-cidrs=", "", "open"},
    {"", "@Whitelist_Source_Range=10.0.0.0/8", "closed"},
    {"", "@whitelist=10.0.0.0/8", "closed"},
    {"", "@blacklist-source-range=10.0.0.0/8", "closed"},
    {"", "@block-cidrs=10.0.0.0/8", "closed"},
    {"", "@atuh-url=http://a/", "closed"},
    {"", "@server-snipet=deny all;", "closed"},
    {"", "@limit-rsp=1", "closed"},
    {"", "@rate-limit=1", "closed"},
    {"", "@global-rate-limit=1", "closed"},
    {"", "@ssl-protocols=TLSv1.3", "closed"},
    {"", "@secure-verify-ca-secret=ca", "closed"},
    {"", "@enable-owasp-core-rules=True", "closed"},
    {"", "@enable-modsecurity=yes", "closed"},
    {"", "@enable-modsecurity=False|@modsecurity-transaction-id=1", "open"},
    {"", "ngnix.ingress.kubernetes.io/auth-type=basic", "closed"},
    {"", "nginx.ingress.kubernetes.io.auth-url=http://a/", "closed"},
    {"", "nginx.ingress.k8s.io/denylist-source-range=::/0", "closed"},
    {"", "whitelist-source-range=10.0.0.0/8", "closed"},
    {"", "traefik.ingress.kubernetes.io/whitelist-source-range=10.0.0.0/8", "closed"},
    {"", "haproxy.org/auth-type=basic-auth", "closed"},
    {"", "ingress.kubernetes.io/whitelist-source-range=::1|@allowlist-source-range=::1", "open"},
    {"", "ingress.kubernetes.io/ssl-redirect=true|ingress.kubernetes.io/proxy-body-size=0", "open"},
    {"",
     "alb.ingress.kubernetes.io/backend-protocol=HTTPS|alb.ingress.kubernetes.io/auth-type=none",
     "open"},
    {"", "kubernetes.io/ingress.class=nginx|kubernetes.io/tls-acme=true|example.com/auth-url=x",
     "open"},
    {"", "cert-manager.io/cluster-issuer=a|@proxy-read-timeot=5|@hsts=true|@cors-max-ages=1",
     "open"},
    {"", "@auth-secret=users", "closed"},
    {"", "@auth-type=basic", "closed"},
    {"", "@auth-type=Basic |@auth-secret=users", "\"auth-type\":\"basic\""},
    {"", "@auth-signin=https://a/|@auth-url=", "closed"},
    {"", "@auth-tls-verify-client=on", "closed"},
    {"", "@auth-tls-verify-client=true", "closed"},
    {"", "@auth-tls-verify-client=off|@auth-method=x|@canary-weight-total=x", "open"},
    {"", "@auth-tls-secret=ca|@auth-tls-verify-client=optinal",
     "\"auth-tls-verify-client\":\"on\""},
    {"", "@satisfy=some", "closed"},
    {"", "@limit-connections=-1", "closed"},
    {"", "@limit-rps=1|@limit-burst-multiplier=0", "\"limit-burst-multiplier\":1"},
    {"", "@backend-protocol=HTPS", "closed"},
    {"", "@backend-protocol=FCGI", "closed"},
    {"", "@ssl-protocols=TLSv1.2 TLSv1.3|@limit-req-status-code=429|@secure-backends=true", "open"},
    {"", "@backend-protocol=HTTPS|@proxy-ssl-secret=ca|@proxy-ssl-verify=yes", "closed"},
    {"", "@backend-protocol=HTTPS|@proxy-ssl-secret=ca|@proxy-ssl-verfy=on", "closed"},
    {"", "@backend-protocol=HTTPS|@proxy-ssl-protocols=TLS1.3", "closed"},
    {"", "@backend-protocol=HTTPS|@proxy-ssl-secret=ca|@proxy-ssl-verify=on|@proxy-ssl-name=$arg_a",
     "closed"},
    {"", "@ssl-passthrough=yes", "closed"},
    {"", "@ssl-passthrough=true|@limit-rps=1", "closed"},
    {"", "@ssl-passthrough=true|@limit-rps=0|@denylist-source-range=::1", "open"},
    {"", "@permanent-redirect=example.com", "closed"},
    {"", "@custom-headers=a/b/c", "closed"},
    {"", "@force-ssl-redirct=true", "\"force-ssl-redirect\":true"},
    {"", "@force-ssl-redirct=false", "{}"},
    {"", "@cors-allow-credentials=no", "\"cors-allow-credentials\":false"},
    {"", "@cors-allow-credential=false", "\"cors-allow-credentials\":false"},
    {"", "@cors-allow-origin=,", "\"cors-allow-origin\":[]"},
    {"", "@cors-allow-origin='https://a.test'", "\"cors-allow-origin\":[]"},
    {"", "@cors-allow-origin=a.test, https://a.*, http://b:*, https://a.test *",
     "\"cors-allow-origin\":[\"http://b:*\"]"},
    {"", "@cors-allow-methods=GET,\nPOST", "\"cors-allow-methods\":\"GET\""},
    {"", "@proxy-body-sise=2k", "\"proxy-body-size\":2048"},
    {"", "@proxy-body-sise=2g", "{}"},
    {"", "@mirror-target=http://a/|@mirror-request-body=off", "{\"mirror-request-body\":false}"},
    {"ssl-redirect=false", "@ssl-redirect=yes", "\"ssl-redirect\":true"},
    {"block-cidrs=10.0.0.0/8,198.51.100/24", "", "all closed"},
    {"block_cidrs=10.0.0.0/8", "", "all closed"},
    {"block-user-agents=~(", "", "all closed"},
    {"block-cidrs= 10.0.0.0/8 \n|use-forwarded-headers= True ", "", "open"},
    {"block-cidrs=10.0.0.0/8|use-proxy-protocol=yes", "", "all closed"},
    {"proxy-real-ip-cidr=10/8", "", "open"},
    {"proxy-real-ip-cidr=10/8", "@denylist-source-range=::1", "closed"},
    {"whitelist-source-range=10/8", "", "closed"},
    {"whitelist-source-range=10/8", "@allowlist-source-range=::1", "open"},
    {"globl-auth-url=http://a/", "", "closed"},
    {"global-auth-url=a", "@auth-url=http://a/", "open"},
    {"global-auth-url=http://a/", "@enable-global-auth=no", "closed"},
    {"global-auth-snippet=x", "@enable-global-auth=false", "open"},
    {"auth-type=basic", "", "closed"},
    {"auth-type=basic|auth-secret=users", "@auth-url=http://a/", "\"auth-type\":\"basic\""},
    {"server-snippet=deny all;", "", "closed"},
    {"annotations-risk-level=Low", "", "closed"},
    {"annotations-risk-level=Critical|allow-snippet-annotations=true|server-snippet=|nginx-status-ipv4-whitelist=::1",
     "", "open"},
};

START_TEST(mistakes_fail_closed)
{
    cleanup_json cJSON *config_map = cJSON_CreateObject(), *object = cJSON_CreateObject();
    json_set(config_map, "data", pairs_of(cases[_i].config_map));
    json_set(object, "metadata.annotations", pairs_of(cases[_i].annotations));
    json_set_str(object, "metadata.namespace", "n");
    json_set_str(object, "metadata.name", "i");
    cleanup_buf struct buf warnings = {0};
    struct global_settings global;
    global_settings_read(config_map, "", &global, &warnings);
    struct ingress *i = ingress_new(object, &global.defaults, &warnings, NULL);
    ck_assert_ptr_nonnull(i);
    cleanup_free char *settings = json_text(i->settings.document);
    const char *state = json_get(global.document, "closed") ? "all closed"
                        : i->settings.closed                ? "closed"
                                                            : "open";
    ck_assert_msg(
        !strcmp(state, cases[_i].want) || (!i->settings.closed && strstr(settings, cases[_i].want)),
        "%s and %s: %s, %s", cases[_i].config_map, cases[_i].annotations, state, settings);
    ingress_free(i);
    global_settings_clear(&global);
}
END_TEST

static const char *const cipher_lists[][2] = {
    {"ECDHE-RSA-AES128-GCM-SHA256, TLS_AES_128_GCM_SHA256", "[\"ECDHE-RSA-AES128-GCM-SHA256\"]"},
    {"ECDSA+AESGCM:!AES128:@STRENGTH", "[\"ECDHE-ECDSA-AES256-GCM-SHA384\"]"},
    {"CHACHA20:-aRSA:+AES", "[\"ECDHE-ECDSA-CHACHA20-POLY1305\"]"},
    {"!AES:AES", NULL},
    {"HIGH:@STRONG", NULL},
    {"HIGH:!", NULL},
    {"HIGH;", NULL},
    {"HIHG", NULL},
    {"!aNULL:DEFAULT", NULL},
};

START_TEST(cipher_lists_select_suites)
{
    cleanup_json cJSON *suites = cipher_list_read(cipher_lists[_i][0]);
    cleanup_free char *text = suites ? json_text(suites) : NULL;
    ck_assert_pstr_eq(text, cipher_lists[_i][1]);
}
END_TEST

START_TEST(proxy_headers_name_the_client)
{
    static const char text[] = "PROXY TCP6 2001:db8::1 ::1 1 2\r\n",
                      unknown[] = "PROXY UNKNOWN\r\n",
                      binary[] = "\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xc0\0\2\7\1\1\1\1\0\1\0\2";
    struct address client = {0};
    char address[ADDRESS_TEXT_MAX];
    proxy_protocol_source(text, sizeof text - 1, &client);
    ck_assert_str_eq(address_text(&client, address), "2001:db8::1");
    proxy_protocol_source(binary, sizeof binary - 1, &client);
    proxy_protocol_source(unknown, sizeof unknown - 1, &client);
    ck_assert_str_eq(address_text(&client, address), "192.0.2.7");
}
END_TEST

int main(void)
{
    Suite *s = suite_create("mistakes");
    TCase *t = tcase_create("mistakes");
    tcase_add_loop_test(t, mistakes_fail_closed, 0, (int)ARRAY_LEN(cases));
    tcase_add_loop_test(t, cipher_lists_select_suites, 0, (int)ARRAY_LEN(cipher_lists));
    tcase_add_test(t, proxy_headers_name_the_client);
    suite_add_tcase(s, t);
    return suite_run(s);
}
