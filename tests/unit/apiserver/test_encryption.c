/* Encryption at rest: which stored values are accepted, and which configurations are not. */
#include <string.h>
#include <unistd.h>
#include "apiserver/encryption/config.h"
#include "apiserver/encryption/encryption.h"
#include "apiserver/kinds/builtin.h"
#include "common/base/mem.h"
#include "tests/unit/suite.h"

#define SECRET    "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
#define KEYS      "{keys: [{name: k, secret: '" SECRET "'}]}"
#define STORE_KEY "/registry/secrets/default/a"
#define HEAD      "{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, "

/* Each is the provider of the resource with its name. */
static const char *const ciphers[] = {"aescbc", "aesgcm", "secretbox"};

static void start(void)
{
    kinds_register();
    cleanup_buf struct buf text = {0};
    buf_adds(&text, HEAD "resources: [");
    for (size_t i = 0; i < ARRAY_LEN(ciphers); i++)
        buf_printf(&text, "{resources: [%s], providers: [{%s: " KEYS "}]},", ciphers[i],
                   ciphers[i]);
    buf_adds(&text, "{resources: [configmaps], providers: [{identity: {}}]}]}");
    char path[] = "/tmp/skiff-encryption-XXXXXX";
    cleanup_close int fd = mkstemp(path);
    ck_assert_int_eq(write(fd, text.data, text.len), text.len);
    cleanup_error struct error *err = NULL;
    bool started = encryption_start(path, false, &err);
    unlink(path);
    ck_assert_msg(started, "%s", error_message(err));
}

static void assert_round_trip(const char *resource, const char *plain, size_t len)
{
    cleanup_buf struct buf value = {0};
    cleanup_error struct error *err = NULL;
    buf_add(&value, plain, len);
    ck_assert(encryption_seal(resource, STORE_KEY, &value, NULL));
    ck_assert(!memmem(value.data, value.len, plain, len) == (strcmp(resource, "configmaps") != 0));
    ck_assert_msg(encryption_open(resource, STORE_KEY, &value, false, &err) == OPEN_CURRENT, "%s",
                  error_message(err));
    ck_assert_uint_eq(value.len, len);
    ck_assert_mem_eq(value.data, plain, len);
}

/* kube-apiserver stores the built-in kinds as protobuf. */
START_TEST(json_and_protobuf_are_decrypted)
{
    static const char json[] = "{\"kind\":\"Secret\"}", protobuf[] = "k8s\0\n\f\n\2v1\22\6Secret";
    assert_round_trip(ciphers[_i], json, sizeof json - 1);
    assert_round_trip(ciphers[_i], protobuf, sizeof protobuf - 1);
    assert_round_trip("configmaps", json, sizeof json - 1);
}
END_TEST

static void assert_refused(const char *resource, const struct buf *sealed, size_t len)
{
    cleanup_buf struct buf value = {0};
    cleanup_error struct error *err = NULL;
    buf_add(&value, sealed->data, len);
    ck_assert_int_eq(encryption_open(resource, STORE_KEY, &value, false, &err), OPEN_FAILED);
    ck_assert_ptr_nonnull(err);
    ck_assert_uint_eq(value.len, len);
    ck_assert_mem_eq(value.data, sealed->data, len);
}

START_TEST(a_damaged_value_is_refused_and_left_as_it_is)
{
    cleanup_buf struct buf value = {0};
    buf_adds(&value, "{\"kind\":\"Secret\",\"data\":{}}");
    ck_assert(encryption_seal(ciphers[_i], STORE_KEY, &value, NULL));
    for (size_t len = 0; len < value.len; len++)
        assert_refused(ciphers[_i], &value, len);
    size_t nonce = strlen(ENCRYPTED_PREFIX) + strlen(ciphers[_i]) + strlen(":v1:k:");
    value.data[nonce] ^= 1;
    assert_refused(ciphers[_i], &value, value.len);
}
END_TEST

#define IDENTITY "{identity: {}}"
#define KMS(x)   "{kms: {apiVersion: v2, " x "}}"
static const struct {
    const char *resources, *providers, *message;
} mistakes[] = {
    {"", IDENTITY, "resources: Required value"},
    {"''", IDENTITY, "must be the name of a resource"},
    {"'*'", IDENTITY, "use '*.' to encrypt"},
    {"events.events.k8s.io", IDENTITY, "Use 'events' instead"},
    {"secrets", "", "providers: Required value"},
    {"secrets", "aescbc", "must be an object"},
    {"secrets", "{identity: {}, aescbc: " KEYS "}", "exactly one provider"},
    {"secrets", "{aescbc: {keys: []}}", "keys: Required value"},
    {"secrets", "{aescbc: {keys: [{secret: '" SECRET "'}]}}", "name is a mandatory field"},
    {"secrets", "{aescbc: {keys: [{name: k, secret: '?'}]}}", "must be base64 encoded"},
    {"secrets", KMS("name: 'a:b', endpoint: 'unix:///a'"), "must not contain ':'"},
    {"secrets", KMS("name: a, endpoint: a"), "must begin with unix:///"},
    {"secrets", KMS("name: a, endpoint: 'unix:///a', timeout: 0s"), "positive duration"},
};

START_TEST(a_mistaken_configuration_is_refused)
{
    cleanup_free char *text = mem_printf(HEAD "resources: [{resources: [%s], providers: [%s]}]}",
                                         mistakes[_i].resources, mistakes[_i].providers);
    cleanup_error struct error *err = NULL;
    ck_assert_ptr_null(encryption_config_parse(text, strlen(text), &err));
    ck_assert_msg(strstr(error_message(err), mistakes[_i].message), "%s", error_message(err));
    ck_assert_ptr_null(strstr(error_message(err), SECRET));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("encryption");
    TCase *values = tcase_create("values"), *files = tcase_create("files");
    tcase_add_checked_fixture(values, start, NULL);
    tcase_add_loop_test(values, json_and_protobuf_are_decrypted, 0, ARRAY_LEN(ciphers));
    tcase_add_loop_test(values, a_damaged_value_is_refused_and_left_as_it_is, 0,
                        ARRAY_LEN(ciphers));
    tcase_add_loop_test(files, a_mistaken_configuration_is_refused, 0, ARRAY_LEN(mistakes));
    suite_add_tcase(s, values);
    suite_add_tcase(s, files);
    return suite_run(s);
}
