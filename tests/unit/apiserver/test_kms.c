/* What the KMS v2 provider does with bad answers of its plugin, and with damaged values. */
#include <arpa/inet.h>
#include <errno.h>
#include "apiserver/encryption/grpc_call.h"
#include "apiserver/encryption/kms.h"
#include "apiserver/encryption/kms.pb-c.h"
#include "common/base/text.h"
#include "tests/unit/suite.h"
#include "tests/unit/tables.h"

#define KEY    "/registry/secrets/default/a"
#define SECRET "password"
enum { SEED_BYTES = 32, FRAME_HEAD = 5, TOO_LONG = 1025 };

/* The plugin wraps a seed by padding it. */
struct plugin {
    char *version, *healthz, *status_key, *encrypt_key;
    size_t wrapped_bytes, unwrapped_bytes;
    bool is_down;
};
static struct plugin plugin = {"v2", "ok", "1", "1", SEED_BYTES, SEED_BYTES, false};
static int calls;

/* This and the next function take the place of grpc_socket.c. */
int grpc_socket_exchange(const struct grpc_target *to, const char *method,
                         const struct buf *request, struct grpc_response *response)
{
    (void)to;
    calls++;
    if (plugin.is_down)
        return ECONNREFUSED;
    Kms__StatusResponse status = KMS__STATUS_RESPONSE__INIT;
    status.version = plugin.version;
    status.healthz = plugin.healthz;
    status.key_id = plugin.status_key;
    uint8_t data[TOO_LONG] = {0};
    cleanup_message Kms__Request *asked = kms__request__unpack(
        NULL, request->len - FRAME_HEAD, (const uint8_t *)request->data + FRAME_HEAD);
    if (asked->data.len)
        memcpy(data, asked->data.data, asked->data.len);
    Kms__Response answer = KMS__RESPONSE__INIT;
    answer.key_id = plugin.encrypt_key;
    answer.data.data = data;
    answer.data.len = strstr(method, "Encrypt") ? plugin.wrapped_bytes : plugin.unwrapped_bytes;
    const ProtobufCMessage *message = strstr(method, "Status") ? &status.base : &answer.base;
    uint32_t length = htonl((uint32_t)protobuf_c_message_get_packed_size(message));
    buf_addc(&response->body, 0);
    buf_add(&response->body, &length, sizeof length);
    message_append(&response->body, message);
    buf_adds(&response->status, "0");
    return 0;
}

void grpc_response_clear(struct grpc_response *response)
{
    buf_free(&response->body);
    buf_free(&response->status);
}

static bool seal(struct kms *kms, struct buf *sealed, struct error **err)
{
    return kms_seal(kms, KEY, (struct bytes){(const unsigned char *)SECRET, strlen(SECRET)}, sealed,
                    err);
}

static const struct {
    struct plugin plugin;
    const char *refusal;
} answers[] = {
    {{"v2", "ok", "1", "1", 1024, 0, false}, NULL},
    {{"v2beta1", "ok", "1", "1", 1, 0, false}, NULL},
    {{"v1beta1", "ok", "1", "1", 1, 0, false}, "must say version v2"},
    {{"v2", "sealed", "1", "1", 1, 0, false}, "\"sealed\""},
    {{"v2", "ok", "", "", 1, 0, false}, "a key ID"},
    {{"v2", "ok", "1", "2", 1, 0, false}, "must answer Encrypt"},
    {{"v2", "ok", "1", "1", 0, 0, false}, "must answer Encrypt"},
    {{"v2", "ok", "1", "1", TOO_LONG, 0, false}, "must answer Encrypt"},
    {{.is_down = true}, "Status at plugin.sock"},
};

START_TEST(nothing_is_written_unless_the_plugin_answers_properly)
{
    plugin = answers[_i].plugin;
    struct kms *kms = kms_new("plugin.sock", 1000);
    struct error *err = NULL;
    bool ok = kms_refresh(kms, &err);
    assert_outcome(_i, ok, err, answers[_i].refusal);
    ck_assert_int_eq(kms_is_healthy(kms), ok);
    cleanup_buf struct buf sealed = {0};
    ck_assert_int_eq(seal(kms, &sealed, NULL), ok);
    ck_assert_int_eq(sealed.len > 0, ok);
    kms_free(kms);
}
END_TEST

/* A value from before a restart, and a provider that does not know its seed yet. */
static struct buf stored;
static struct kms *reader;

static void write_and_restart(void)
{
    struct kms *writer = kms_new("plugin.sock", 1000);
    ck_assert(kms_refresh(writer, NULL) && seal(writer, &stored, NULL));
    kms_free(writer);
    reader = kms_new("plugin.sock", 1000);
    ck_assert(kms_refresh(reader, NULL));
}

static void free_reader(void)
{
    kms_free(reader);
    buf_free(&stored);
}

static void assert_read(int row, const char *key, const struct buf *value, bool insist,
                        const char *refusal)
{
    cleanup_buf struct buf plain = {0};
    struct error *err = NULL;
    bool ok = kms_open(reader, key, bytes_of(value, 0), insist, &plain, &err) != OPEN_FAILED;
    assert_outcome(row, ok, err, refusal);
    if (ok)
        ck_assert_str_eq(buf_str(&plain), SECRET);
}

START_TEST(a_truncated_or_moved_value_is_an_error)
{
    for (size_t length = 0; length < stored.len; length++) {
        cleanup_buf struct buf part = {0};
        buf_add(&part, stored.data, length);
        assert_read((int)length, KEY, &part, true, "");
    }
    assert_read(0, KEY "-copy", &stored, true, "message authentication failed");
    assert_read(0, KEY, &stored, true, NULL);
}
END_TEST

enum damage { DATA_BIT, SEED_BIT, NO_DATA, NO_SEED, LONG_SEED, DAMAGES };

START_TEST(a_damaged_envelope_is_an_error)
{
    cleanup_message Kms__Envelope *original =
        kms__envelope__unpack(NULL, stored.len, (const uint8_t *)stored.data);
    Kms__Envelope envelope = *original;
    uint8_t zeros[TOO_LONG] = {0};
    envelope.data.data[envelope.data.len - 1] ^= _i == DATA_BIT;
    envelope.wrapped_source.data[0] ^= _i == SEED_BIT;
    if (_i == NO_DATA)
        envelope.data.len = 0;
    bool is_malformed = _i == NO_SEED || _i == LONG_SEED;
    if (is_malformed)
        envelope.wrapped_source = (ProtobufCBinaryData){_i == NO_SEED ? 0 : TOO_LONG, zeros};
    cleanup_buf struct buf damaged = {0};
    message_append(&damaged, &envelope.base);
    assert_read(_i, KEY, &damaged, true,
                is_malformed ? "not a KMS v2 envelope" : "message authentication failed");
    assert_read(_i, KEY, &stored, true, NULL);
}
END_TEST

START_TEST(a_value_is_read_once_the_plugin_is_back)
{
    plugin.is_down = true;
    assert_read(0, KEY, &stored, false, "Decrypt at plugin.sock");
    int before = calls;
    assert_read(1, KEY, &stored, false, "has not decrypted its key yet");
    ck_assert_int_eq(calls, before);
    plugin.is_down = false;
    assert_read(2, KEY, &stored, true, NULL);
    plugin.is_down = true;
    assert_read(3, KEY, &stored, true, NULL);
}
END_TEST

static const size_t wrong_sizes[] = {0, 1, SEED_BYTES - 1};

START_TEST(a_seed_of_the_wrong_size_is_not_remembered)
{
    plugin.unwrapped_bytes = wrong_sizes[_i];
    assert_read(_i, KEY, &stored, true, "answered Decrypt with a key of");
    plugin.unwrapped_bytes = SEED_BYTES;
    assert_read(_i, KEY, &stored, true, NULL);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("KMS");
    TCase *writing = tcase_create("writing"), *reading = tcase_create("reading");
    tcase_add_loop_test(writing, nothing_is_written_unless_the_plugin_answers_properly, 0,
                        ARRAY_LEN(answers));
    tcase_add_checked_fixture(reading, write_and_restart, free_reader);
    tcase_add_test(reading, a_truncated_or_moved_value_is_an_error);
    tcase_add_loop_test(reading, a_damaged_envelope_is_an_error, 0, DAMAGES);
    tcase_add_test(reading, a_value_is_read_once_the_plugin_is_back);
    tcase_add_loop_test(reading, a_seed_of_the_wrong_size_is_not_remembered, 0,
                        ARRAY_LEN(wrong_sizes));
    suite_add_tcase(s, writing);
    suite_add_tcase(s, reading);
    return suite_run(s);
}
