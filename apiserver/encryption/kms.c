/* Envelope encryption as in KEP-3299. The plugin wraps one random seed for each of its keys and
 * each start of this server; every value carries that wrapped seed, and is encrypted here with a
 * key derived from it. So the plugin is asked once a seed, never once a value. */
#include "apiserver/encryption/kms.h"
#include <gnutls/gnutls.h>
#include <gnutls/crypto.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include "apiserver/encryption/grpc_call.h"
#include "apiserver/encryption/kms.pb-c.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"

#define SERVICE "v2.KeyManagementService/"
enum { SEED_BYTES = 32, WRAPPED_BYTES_MAX = 1024, SOURCE_IS_SEED = 1 };
enum { STATUS_EVERY_MS = 10000, SEED_VALID_MS = 180000 };

struct source {
    struct source *next;
    struct buf wrapped, plain; /* plain is empty when the plugin has not given it */
};

struct kms {
    struct grpc_target plugin;
    int64_t status_due_ms;
    atomic_bool healthy;    /* when it was last asked */
    pthread_mutex_t mutex;  /* guards what follows */
    Kms__Response *wrapped; /* of the seed that is written with; NULL: none yet */
    unsigned char seed[SEED_BYTES];
    int64_t valid_until_ms;
    struct source *sources;
};

struct kms *kms_new(const char *socket, int64_t timeout_ms)
{
    struct kms *k = mem_alloc(sizeof *k);
    k->plugin = (struct grpc_target){mem_strdup(socket), timeout_ms};
    pthread_mutex_init(&k->mutex, NULL);
    return k;
}

void kms_free(struct kms *k)
{
    if (!k)
        return;
    for (struct source *s = k->sources, *next; s; s = next) {
        next = s->next;
        buf_free(&s->wrapped);
        buf_free(&s->plain);
        free(s);
    }
    message_cleanup(&k->wrapped);
    free(k->plugin.socket);
    free(k);
}

/* With the mutex. */
static struct source *find_source(const struct kms *k, ProtobufCBinaryData wrapped)
{
    struct source *s = k->sources;
    while (s && (s->wrapped.len != wrapped.len ||
                 memcmp(s->wrapped.data, wrapped.data, wrapped.len) != 0))
        s = s->next;
    return s;
}

static void remember_source(struct kms *k, ProtobufCBinaryData wrapped, struct bytes plain)
{
    pthread_mutex_lock(&k->mutex);
    struct source *s = find_source(k, wrapped);
    if (!s) {
        s = mem_alloc(sizeof *s);
        buf_add(&s->wrapped, wrapped.data, wrapped.len);
        s->next = k->sources;
        k->sources = s;
    }
    if (!s->plain.len)
        buf_add(&s->plain, plain.at, plain.len);
    pthread_mutex_unlock(&k->mutex);
}

static Kms__Response *ask_plugin(const struct kms *k, const char *method, Kms__Request request,
                                 struct error **err)
{
    unsigned char random[16] = {0};
    char uid[37];
    gnutls_rnd(GNUTLS_RND_NONCE, random, sizeof random);
    uuid_text(random, uid);
    request.uid = uid;
    return grpc_call_unary(&k->plugin, method, &request.base, &kms__response__descriptor, err);
}

/* --- writing --- */

static bool rotate_seed(struct kms *k, const char *key_id, struct error **err)
{
    unsigned char seed[SEED_BYTES];
    if (gnutls_rnd(GNUTLS_RND_KEY, seed, sizeof seed) != 0) {
        error_setf(err, "no random bytes");
        return false;
    }
    Kms__Request request = KMS__REQUEST__INIT;
    request.data = (ProtobufCBinaryData){sizeof seed, seed};
    cleanup_message Kms__Response *wrapped = ask_plugin(k, SERVICE "Encrypt", request, err);
    if (!wrapped)
        return false;
    if (!wrapped->data.len || wrapped->data.len > WRAPPED_BYTES_MAX ||
        strcmp(wrapped->key_id, key_id) != 0) {
        error_setf(err,
                   "the plugin must answer Encrypt with 1 to %d bytes and the key ID of its status",
                   WRAPPED_BYTES_MAX);
        return false;
    }
    remember_source(k, wrapped->data, (struct bytes){seed, sizeof seed});
    pthread_mutex_lock(&k->mutex);
    message_cleanup(&k->wrapped);
    k->wrapped = wrapped;
    wrapped = NULL;
    memcpy(k->seed, seed, sizeof seed);
    pthread_mutex_unlock(&k->mutex);
    return true;
}

static bool follow_status(struct kms *k, struct error **err)
{
    cleanup_message Kms__StatusResponse *status =
        grpc_call_unary(&k->plugin, SERVICE "Status", NULL, &kms__status_response__descriptor, err);
    if (!status)
        return false;
    if (!one_of(status->version, "v2,v2beta1") || strcmp(status->healthz, "ok") != 0 ||
        !*status->key_id) {
        error_setf(err,
                   "the plugin at %s must say version v2, healthz ok and a key ID; it says \"%s\" "
                   "and \"%s\"",
                   k->plugin.socket, status->version, status->healthz);
        return false;
    }
    if ((!k->wrapped || strcmp(k->wrapped->key_id, status->key_id) != 0) &&
        !rotate_seed(k, status->key_id, err))
        return false;
    k->status_due_ms = time_monotonic_ms() + STATUS_EVERY_MS;
    pthread_mutex_lock(&k->mutex);
    k->valid_until_ms = time_monotonic_ms() + SEED_VALID_MS;
    pthread_mutex_unlock(&k->mutex);
    return true;
}

bool kms_refresh(struct kms *k, struct error **err)
{
    if (time_monotonic_ms() >= k->status_due_ms)
        atomic_store(&k->healthy, follow_status(k, err));
    return atomic_load(&k->healthy);
}

bool kms_is_healthy(const struct kms *k)
{
    return atomic_load(&k->healthy);
}

bool kms_seal(struct kms *k, const char *context, struct bytes plain, struct buf *out,
              struct error **err)
{
    cleanup_buf struct buf data = {0};
    pthread_mutex_lock(&k->mutex);
    bool ok =
        time_monotonic_ms() < k->valid_until_ms &&
        cipher_derived_aesgcm.seal((struct bytes){k->seed, SEED_BYTES}, context, plain, &data);
    if (ok) {
        Kms__Envelope envelope = KMS__ENVELOPE__INIT;
        envelope.data = (ProtobufCBinaryData){data.len, (uint8_t *)data.data};
        envelope.key_id = k->wrapped->key_id;
        envelope.wrapped_source = k->wrapped->data;
        envelope.annotations = k->wrapped->annotations;
        envelope.n_annotations = k->wrapped->n_annotations;
        envelope.source_type = SOURCE_IS_SEED;
        message_append(out, &envelope.base);
    }
    pthread_mutex_unlock(&k->mutex);
    if (!ok)
        error_setf(err, "the KMS plugin has confirmed no key in the last three minutes");
    return ok;
}

/* --- reading --- */

static bool is_source_size(const Kms__Envelope *envelope, size_t size)
{
    if (envelope->source_type == SOURCE_IS_SEED)
        return size >= SEED_BYTES;
    return size == 16 || size == 24 || size == 32;
}

static bool unwrap_source(struct kms *k, const Kms__Envelope *envelope, bool insist,
                          struct buf *out, struct error **err)
{
    pthread_mutex_lock(&k->mutex);
    const struct source *known = find_source(k, envelope->wrapped_source);
    if (known)
        buf_add(out, buf_str(&known->plain), known->plain.len);
    pthread_mutex_unlock(&k->mutex);
    if (out->len)
        return true;
    if (known && !insist) {
        error_setf(err, "the KMS plugin has not decrypted its key yet");
        return false;
    }
    Kms__Request request = KMS__REQUEST__INIT;
    request.data = envelope->wrapped_source;
    request.key_id = envelope->key_id;
    request.annotations = envelope->annotations;
    request.n_annotations = envelope->n_annotations;
    cleanup_message Kms__Response *answer = ask_plugin(k, SERVICE "Decrypt", request, err);
    if (answer && is_source_size(envelope, answer->data.len))
        buf_add(out, answer->data.data, answer->data.len);
    else if (answer)
        error_setf(err, "the KMS plugin answered Decrypt with a key of %zu bytes",
                   answer->data.len);
    remember_source(k, envelope->wrapped_source, bytes_of(out, 0));
    return out->len > 0;
}

enum opened kms_open(struct kms *k, const char *context, struct bytes sealed, bool insist,
                     struct buf *out, struct error **err)
{
    cleanup_message Kms__Envelope *envelope = kms__envelope__unpack(NULL, sealed.len, sealed.at);
    if (!envelope || !envelope->wrapped_source.len ||
        envelope->wrapped_source.len > WRAPPED_BYTES_MAX) {
        error_setf(err, "the value is not a KMS v2 envelope");
        return OPEN_FAILED;
    }
    cleanup_buf struct buf source = {0};
    if (!unwrap_source(k, envelope, insist, &source, err))
        return OPEN_FAILED;
    bool seeded = envelope->source_type == SOURCE_IS_SEED;
    const struct cipher *cipher = seeded ? &cipher_derived_aesgcm : &cipher_aesgcm;
    if (!cipher->open(bytes_of(&source, 0), context,
                      (struct bytes){envelope->data.data, envelope->data.len}, out)) {
        error_setf(err, "message authentication failed");
        return OPEN_FAILED;
    }
    pthread_mutex_lock(&k->mutex);
    bool stale = k->wrapped && (!seeded || strcmp(k->wrapped->key_id, envelope->key_id) != 0);
    pthread_mutex_unlock(&k->mutex);
    return stale ? OPEN_STALE : OPEN_CURRENT;
}
