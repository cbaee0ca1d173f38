/* Collects a pod's credentials for an image, pulls with each until one works, and keeps the records
 * of who has pulled it. containerd 1.6 waits for ever for a registry that stops sending, so a pull
 * is watched, and cancelled when its pod ends or nothing arrives any more. */
#include "kubelet/pod/image_pull.h"
#include <assert.h>
#include "common/api/improvement.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/client/offline.h"
#include "common/json/json.h"
#include "common/cri-client/rpc.h"
#include "kubelet/credential/provider_account.h"
#include "kubelet/credential/pull_records.h"
#include "kubelet/cri/image_store.h"

enum {
    SECRET_AGE_MS = 10000,
    SAMPLES = 8, /* of a pull's progress, within its time limit */
    DOUBLINGS_MAX = 4,
    LAST_STEPS_MS = 10000, /* for a pull whose image is already listed */
    SETTLE_MS = 1000,      /* for containerd to notice a cancellation */
};

/* --- credentials --- */

/* The credentials for an image. The pod's own come first, and have a `secret.uid`. */
struct keyring {
    struct arena arena;
    struct credentials credentials;
    struct key {
        const char *source; /* for messages */
        struct pull_secret secret;
    } * keys;
    size_t count;
    struct buf notes; /* why a credential is absent; each begins with "; " */
    bool api_is_down; /* so a Secret may be missing */
};

static void keyring_clear(struct keyring *ring)
{
    arena_free(&ring->arena);
    free(ring->keys);
    buf_free(&ring->notes);
}
#define cleanup_keyring __attribute__((cleanup(keyring_clear)))

/* Names the origin of the credentials that were added last. `owner` is NULL for the node's. */
static void set_source(struct keyring *ring, const char *source, const struct kube_object *owner,
                       bool is_secret)
{
    for (; ring->count < ring->credentials.count; ring->count++) {
        ARRAY_GROW(ring->keys, ring->count);
        ring->keys[ring->count] =
            (struct key){source,
                         {owner ? arena_strdup(&ring->arena, owner->uid) : NULL,
                          is_secret ? ring->credentials.items[ring->count] : NULL}};
    }
}

static bool is_outage(const struct error *failure)
{
    return failure && (failure->code == 0 || failure->code >= 500);
}

static bool read_secret(struct keyring *ring, const cJSON *secret, const char *repository,
                        struct error **err)
{
    const cJSON *data = json_get(secret, "data");
    const char *text = json_map_str(data, ".dockerconfigjson");
    text = text ? text : json_map_str(data, ".dockercfg");
    cleanup_buf struct buf config = {0};
    if (text && buf_add_base64_decoded(&config, text, strlen(text)))
        return credentials_from_docker_config(&ring->credentials, &ring->arena, buf_str(&config),
                                              config.len, repository, err);
    error_setf(err, "it has no key .dockerconfigjson; create it with `kubectl create secret "
                    "docker-registry`");
    return false;
}

static void add_secret(struct keyring *ring, struct kubelet *k, const cJSON *pod, const char *name,
                       const char *image, int64_t max_age_ms)
{
    cleanup_error struct error *failure = NULL;
    cleanup_object struct kube_object *secret =
        object_cache_get(k->objects, "secrets", json_str_or(pod, "metadata.namespace", ""), name,
                         max_age_ms, &failure);
    if (!secret) {
        ring->api_is_down |= is_outage(failure);
        kubelet_event(
            k, pod, NULL, "Warning", "FailedToRetrieveImagePullSecret",
            "Unable to retrieve some image pull secrets (%s); attempting to pull the image may not succeed.",
            name);
        return;
    }
    if (!image)
        return;
    const char *repository = credential_repository(&ring->arena, image);
    const char *source = arena_printf(&ring->arena, "the Secret \"%s\"", name);
    if (!read_secret(ring, secret->json, repository, &failure)) {
        kubelet_event(k, pod, NULL, "Warning", "InvalidImagePullSecret",
                      "The image pull secret \"%s\" cannot be used: %s", name, failure->message);
        buf_printf(&ring->notes, "; %s cannot be used: %s", source, failure->message);
    } else if (ring->count == ring->credentials.count) {
        buf_printf(&ring->notes, "; %s has no entry for %s", source, repository);
    }
    set_source(ring, source, secret, true);
}

/* The pod's worker would cancel its pulls, but may itself be the one that reads the Secrets. */
static bool cancel_if_ending(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    if (p->removed || p->end_phase || json_str(p->object->json, "metadata.deletionTimestamp"))
        atomic_store(&p->cancel_pulls, true);
    pthread_mutex_unlock(&p->lock);
    return atomic_load(&p->cancel_pulls);
}

/* Each Secret may take a request, so this stops when the pod ends. */
static void add_secrets(struct keyring *ring, struct pod *p, const cJSON *pod, const char *image,
                        int64_t max_age_ms)
{
    const cJSON *reference;
    cJSON_ArrayForEach (reference, json_path(pod, "spec.imagePullSecrets"))
        if (*json_str_or(reference, "name", "") && !cancel_if_ending(p))
            add_secret(ring, p->kubelet, pod, json_str(reference, "name"), image, max_age_ms);
}

/* The pod's ServiceAccount, if a credential provider for the image uses it. */
static struct kube_object *account_for_image(struct kubelet *k, const cJSON *pod, const char *image,
                                             struct error **err)
{
    const char *name = json_str_or(pod, "spec.serviceAccountName", "");
    if (!*name || !credential_providers_use_account(k->credential_providers, image))
        return NULL;
    return object_cache_get(k->objects, "serviceaccounts",
                            json_str_or(pod, "metadata.namespace", ""), name, 0, err);
}

static void add_providers(struct keyring *ring, struct kubelet *k, const cJSON *pod,
                          const char *image)
{
    cleanup_error struct error *failure = NULL;
    cleanup_object struct kube_object *account = account_for_image(k, pod, image, &failure);
    const struct provider_account who = {&k->api, pod, account ? account->json : NULL};
    if (failure)
        buf_printf(&ring->notes, "; the ServiceAccount could not be read: %s", failure->message);
    else
        credentials_from_providers(&ring->credentials, &ring->arena, k->credential_providers, image,
                                   &who, &ring->notes);
    set_source(ring, "a credential provider", account, false);
    credentials_from_providers(&ring->credentials, &ring->arena, k->credential_providers, image,
                               NULL, &ring->notes);
    set_source(ring, "a credential provider", NULL, false);
}

static void add_node_file(struct keyring *ring, const struct kubelet *k, const char *image)
{
    const char *path = arena_printf(&ring->arena, "%s/config.json", k->root_dir ? k->root_dir : "");
    cleanup_buf struct buf text = {0};
    cleanup_error struct error *failure = NULL;
    if (buf_read_file(&text, path, NULL) &&
        !credentials_from_docker_config(&ring->credentials, &ring->arena, buf_str(&text), text.len,
                                        credential_repository(&ring->arena, image), &failure))
        buf_printf(&ring->notes, "; %s cannot be used: %s", path, failure->message);
    set_source(ring, path, NULL, false);
}

bool image_pull_is_optional(struct pod *p, const cJSON *pod, const char *container,
                            const char *image, const char *id)
{
    struct pull_records *records = p->kubelet->pull_records;
    if (pull_records_allow(records, image, id, NULL) || (offline_is_active() && pod_has_run(pod)))
        return true;
    cleanup_keyring struct keyring ring = {0};
    add_secrets(&ring, p, pod, image, SECRET_AGE_MS);
    for (size_t i = 0; i < ring.count; i++)
        if (pull_records_allow(records, image, id, &ring.keys[i].secret))
            return true;
    cleanup_error struct error *failure = NULL;
    cleanup_object struct kube_object *account =
        account_for_image(p->kubelet, pod, image, &failure);
    if (account &&
        pull_records_allow(records, image, id, &(struct pull_secret){account->uid, NULL}))
        return true;
    /* Containers must restart while the API is down. */
    const struct runtime_container *last = container ? pod_instance(p, container, NULL) : NULL;
    return (ring.api_is_down || is_outage(failure)) && last &&
           last->hash == container_hash(pod_find_container(pod, container, NULL));
}

void image_pull_check_secrets(struct pod *p, const cJSON *pod, const char *image)
{
    cleanup_keyring struct keyring ring = {0};
    if (!offline_is_active())
        add_secrets(&ring, p, pod, image, SECRET_AGE_MS);
}

/* --- watching a pull --- */

struct watch {
    struct pod *pod;
    const char *image;
    int64_t limit_ms, sampled_ms, progressed_ms; /* the last two are monotonic */
    uint64_t progress;
    int64_t cancel_ms; /* monotonic; 0 until the pod ends */
    bool was_present;  /* the image, at that moment */
    bool is_stalled;
};

static bool may_be_present(const struct watch *w)
{
    cleanup_free char *id = NULL;
    return !cri_image_status(&w->pod->kubelet->cri, w->image, &id, NULL) || id;
}

/* Any layer counts, because a pull may be waiting for one that another pull is fetching. */
static bool has_stalled(struct watch *w)
{
    if (!w->limit_ms || time_monotonic_ms() - w->sampled_ms < w->limit_ms / SAMPLES)
        return false;
    uint64_t progress = image_store_progress(&w->pod->kubelet->cri);
    w->sampled_ms = time_monotonic_ms();
    if (!progress || progress != w->progress)
        w->progressed_ms = w->sampled_ms;
    w->progress = progress;
    w->is_stalled = w->sampled_ms - w->progressed_ms >= w->limit_ms;
    return w->is_stalled;
}

static bool should_cancel(void *watch)
{
    struct watch *w = watch;
    if (!atomic_load(&w->pod->cancel_pulls))
        return has_stalled(w);
    if (!w->cancel_ms) { /* a pull that is just ending must be recorded */
        w->was_present = may_be_present(w);
        w->cancel_ms = time_monotonic_ms() + (w->was_present ? LAST_STEPS_MS : 0);
    }
    return time_monotonic_ms() >= w->cancel_ms;
}

/* Whether a pull that did not report success may have left its image on the node. */
static bool may_have_finished(const struct watch *w, const struct error *failure)
{
    if (!w->cancel_ms || w->was_present)
        return error_is(failure, "Unavailable") && may_be_present(w);
    time_sleep_ms(SETTLE_MS);
    return may_be_present(w);
}

static char *pull_once(struct watch *w, cri_auth *auth, cri_sandbox_config *sandbox,
                       struct error **err)
{
    const struct cri *cri = &w->pod->kubelet->cri;
    char *ref = NULL, limit[32];
    struct error *failure = NULL;
    w->sampled_ms = w->progressed_ms = time_monotonic_ms();
    rpc_cancel_when(should_cancel, w);
    bool ok = cri_pull_image(cri, w->image, auth, sandbox, &ref, &failure);
    rpc_cancel_when(NULL, NULL);
    if (ok)
        return ref;
    image_store_discard_bad_download(cri, error_message(failure));
    if (w->is_stalled) {
        error_free(failure);
        error_set(err, 504, PULL_STALLED, "the pull was cancelled after %s without progress",
                  backoff_text(w->limit_ms, limit));
    } else {
        error_move(err, failure);
    }
    return NULL;
}

/* --- pulling --- */

/* What `error` adds to `first`. Events are short, and a runtime's errors begin with the same long
 * clauses. */
static const char *new_part(const char *first, const char *error)
{
    const char *clause = error;
    for (size_t i = 0; first[i] && first[i] == error[i]; i++)
        if (i && text_after(error + i - 1, ": "))
            clause = error + i + 1;
    return clause;
}

/* The last attempt has no credential. Only then does containerd use those of its own configuration,
 * which a mirror may need. It is left out if the image does not exist. Sets *used to the index of
 * the attempt that worked. */
static char *try_credentials(struct watch *w, struct keyring *ring, cri_sandbox_config *sandbox,
                             size_t *used, struct error **err)
{
    cleanup_buf struct buf errors = {0};
    const char *first = NULL;
    bool is_missing = false;
    for (size_t i = 0;; i++) {
        bool is_last = i == ring->count;
        cleanup_error struct error *failure = NULL;
        char *ref = pull_once(w, is_last ? NULL : ring->credentials.items[i], sandbox, &failure);
        *used = i;
        if (ref)
            return ref;
        assert(failure);
        if (ring->count)
            buf_printf(&errors, "%s%s%s: ", i ? "; " : "",
                       is_last ? "without credentials" : "with ",
                       is_last ? "" : ring->keys[i].source);
        buf_adds(&errors, first ? new_part(first, failure->message) : failure->message);
        first = first ? first : arena_strdup(&ring->arena, failure->message);
        is_missing |= error_is(failure, "NotFound");
        if (is_last || (is_missing && i + 1 == ring->count) || w->is_stalled || w->cancel_ms ||
            error_is(failure, "Unavailable")) {
            error_set(err, failure->code, failure->reason, "%s%s", errors.data,
                      buf_str(&ring->notes));
            return NULL;
        }
    }
}

char *image_pull(struct pod *p, const cJSON *pod, const char *image, unsigned stalls,
                 struct error **err)
{
    struct kubelet *k = p->kubelet;
    cleanup_keyring struct keyring ring = {0};
    add_secrets(&ring, p, pod, image, 0);
    if (atomic_load(&p->cancel_pulls)) {
        error_setf(err, "the pull was cancelled, because the pod has ended");
        return NULL;
    }
    add_providers(&ring, k, pod, image);
    add_node_file(&ring, k, image);
    bool may_be_private = ring.count && ring.keys[0].secret.uid;
    if (may_be_private && !pull_records_begin(k->pull_records, image, err))
        return NULL;
    struct watch watch = {p, image,
                          .limit_ms = k->cri.timeout_ms
                                      << (stalls < DOUBLINGS_MAX ? stalls : DOUBLINGS_MAX)};
    struct error *failure = NULL;
    size_t used = 0;
    char *ref = try_credentials(
        &watch, &ring, translate_sandbox(&ring.arena, &k->translate, pod, 0, ""), &used, &failure);
    if (ref && used && used == ring.count)
        kubelet_event(
            k, pod, NULL, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
            "Every credential for \"%s\" failed, and the image was pulled without one. Kubernetes would not try that.",
            image);
    if (ref && k->pull_records) {
        cleanup_free char *id = NULL; /* CRI-O answers a pull with a digest instead */
        cri_image_status(&k->cri, ref, &id, NULL);
        bool is_private = used < ring.count && ring.keys[used].secret.uid;
        pull_records_add(k->pull_records, image, id ? id : ref,
                         is_private ? &ring.keys[used].secret : NULL);
    }
    if (may_be_private && !ref && may_have_finished(&watch, failure))
        pull_records_set_interrupted(k->pull_records, image, true);
    if (may_be_private)
        pull_records_end(k->pull_records, image);
    if (!ref)
        error_move(err, failure);
    return ref;
}
