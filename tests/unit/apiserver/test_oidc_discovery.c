/* Keys are trusted only if the discovery document names the issuer and they come over HTTPS.
 * OpenID Connect Discovery 1.0, sections 3 and 4.3. */
#include "apiserver/auth/jwt.h"
#include "apiserver/auth/oidc.h"
#include "common/base/text.h"
#include "common/linux/remove_tree.h"
#include "common/tls/self_signed.h"
#include "tests/unit/suite.h"
#include "tests/unit/tables.h"

static char directory[] = "/tmp/skiff-oidc-XXXXXX";
static struct buf certificate;
static struct jwt_keys *signer;
static struct httpd *https_server, *http_server;
static char *_Atomic discovery;
static atomic_int key_requests;

static void serve(struct httpd_request *request, void *unused)
{
    (void)unused;
    bool wants_keys = same_text(httpd_path(request), "/keys");
    key_requests += wants_keys;
    cleanup_json cJSON *answer = wants_keys ? jwt_key_set(signer) : cJSON_Parse(discovery);
    fake_reply(request, 200, answer);
}

static char *write_file(const char *name, const struct buf *content)
{
    char *path = mem_printf("%s/%s", directory, name);
    ck_assert(buf_write_file_atomic(path, content->data, content->len, 0600, NULL));
    return path;
}

/* One key serves for TLS and for tokens. */
static void start_issuer(void)
{
    cleanup_buf struct buf key = {0};
    const struct self_signed_names names = {"issuer", "localhost", "127.0.0.1"};
    ck_assert(mkdtemp(directory) && self_signed_generate(&names, &certificate, &key, NULL));
    cleanup_free char *certificate_file = write_file("certificate", &certificate);
    cleanup_free char *key_file = write_file("key", &key);
    signer = jwt_keys_load((const char *const[]){NULL}, key_file, NULL);
    struct httpd_options options = {.address = "127.0.0.1:0", .threads = 1, .handler = serve};
    http_server = httpd_start(&options, NULL);
    options.cert_file = certificate_file;
    options.key_file = key_file;
    https_server = httpd_start(&options, NULL);
    ck_assert(signer && http_server && https_server);
}

static void stop_issuer(void)
{
    httpd_stop(https_server);
    httpd_stop(http_server);
    jwt_keys_free(signer);
    buf_free(&certificate);
    free(discovery);
    ck_assert(remove_tree(directory, NULL));
}

static const struct {
    const char *after_issuer, *key_scheme, *refusal;
} documents[] = {
    {"", "https", NULL},
    {"/other", "https", "issuer did not match the issuer returned by provider"},
    {"/", "https", "issuer did not match the issuer returned by provider"},
    {"", "http", "is not an https URL"},
};

START_TEST(a_token_is_accepted_only_after_a_valid_discovery)
{
    const char *scheme = documents[_i].key_scheme;
    cleanup_free char *url = mem_printf("https://127.0.0.1:%d", httpd_port(https_server));
    discovery = with_double_quotes(mem_printf(
        "{'issuer':'%s%s','jwks_uri':'%s://127.0.0.1:%d/keys'}", url, documents[_i].after_issuer,
        scheme, httpd_port(same_text(scheme, "https") ? https_server : http_server)));
    cleanup_json cJSON *issuer = quoted_json("{'url':'%s'}", url);
    json_set_str(issuer, "certificateAuthority", certificate.data);
    cleanup_json cJSON *claims = quoted_json("{'iss':'%s'}", url);
    cleanup_free char *token = jwt_sign(signer, claims, NULL);
    struct issuer_keys *keys = issuer_keys_new(issuer);
    struct error *err = NULL;
    bool ok = issuer_keys_verify(keys, token, true, &err);
    issuer_keys_release(keys);
    assert_outcome(_i, ok, err, documents[_i].refusal);
    ck_assert_int_eq(key_requests, ok);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("OIDC discovery");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 60);
    tcase_add_checked_fixture(t, start_issuer, stop_issuer);
    tcase_add_loop_test(t, a_token_is_accepted_only_after_a_valid_discovery, 0,
                        ARRAY_LEN(documents));
    suite_add_tcase(s, t);
    return suite_run(s);
}
