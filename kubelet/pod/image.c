/* Finds or pulls the images of containers and image volumes, by pull policy. A sync never waits for
 * a pull: it runs as a pool job that tries each credential in turn and then wakes the pod. Failed
 * pulls back off from 10 s to 5 minutes. https://kubernetes.io/docs/concepts/containers/images/ */
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/client/offline.h"
#include "common/pod/image_name.h"
#include "cri-client/rpc.h"
#include "kubelet/credential/provider_account.h"
#include "kubelet/credential/pull_records.h"
#include "kubelet/cri/bundled_images.h"
#include "kubelet/pod/pod.h"
#include <string.h>

/* "nginx" -> "nginx:latest"; a tag or digest stays. A ':' before the last '/' is a registry's port. */
static char *with_tag(const char *image)
{
    const char *slash = strrchr(image, '/');
    bool tagged = strchr(slash ? slash : image, ':') || strchr(image, '@');
    return mem_printf("%s%s", image, tagged ? "" : ":latest");
}

/* --- credentials --- */

/* The credentials for an image. The first `secret_count` are the pod's own. */
struct keyring {
    struct arena arena;
    struct credentials credentials;
    struct pull_secret *secrets;
    size_t secret_count;
    bool api_is_down; /* so a Secret may be missing */
};

static void keyring_clear(struct keyring *keys)
{
    arena_free(&keys->arena);
    free(keys->secrets);
}
#define cleanup_keyring __attribute__((cleanup(keyring_clear)))

/* The credentials that were added last come from this Secret or ServiceAccount. */
static void set_owner(struct keyring *keys, const struct kube_object *owner, bool is_secret)
{
    for (size_t i = keys->secret_count; i < keys->credentials.count; keys->secret_count = ++i) {
        ARRAY_GROW(keys->secrets, i);
        keys->secrets[i] = (struct pull_secret){arena_strdup(&keys->arena, owner->uid), is_secret ? keys->credentials.items[i] : NULL};
    }
}

static bool is_outage(const struct error *failure)
{
    return failure && (failure->code == 0 || failure->code >= 500);
}

static void add_pod_credentials(struct pod *p, const cJSON *pod, const char *image, int64_t max_age_ms, struct keyring *keys)
{
    struct kubelet *k = p->kubelet;
    const char *repository = credential_repository(&keys->arena, image);
    const cJSON *e;
    cJSON_ArrayForEach(e, json_path(pod, "spec.imagePullSecrets"))
    {
        const char *name = json_str(e, "name"), *ns = json_str_or(pod, "metadata.namespace", "");
        cleanup_error struct error *failure = NULL;
        cleanup_object struct kube_object *secret =
            name ? object_cache_get(k->objects, "secrets", ns, name, max_age_ms, &failure) : NULL;
        keys->api_is_down |= is_outage(failure);
        if (failure)
            kubelet_event(k, pod, NULL, "Warning", "FailedToRetrieveImagePullSecret",
                          "Unable to retrieve some image pull secrets (%s); attempting to pull the image may not succeed.",
                          name);
        const cJSON *data = secret ? json_get(secret->json, "data") : NULL;
        const char *text = json_map_str(data, ".dockerconfigjson");
        if (!text)
            text = json_map_str(data, ".dockercfg");
        cleanup_buf struct buf config = {0};
        if (!text || !buf_add_base64_decoded(&config, text, strlen(text)))
            continue;
        credentials_from_docker_config(&keys->credentials, &keys->arena, buf_str(&config), config.len, repository);
        set_owner(keys, secret, true);
    }
}

/* The pod's ServiceAccount, if a credential provider for the image uses it. */
static struct kube_object *account_for_image(struct kubelet *k, const cJSON *pod, const char *image, struct error **err)
{
    const char *name = json_str_or(pod, "spec.serviceAccountName", "");
    if (!*name || !credential_providers_use_account(k->credential_providers, image))
        return NULL;
    return object_cache_get(k->objects, "serviceaccounts", json_str_or(pod, "metadata.namespace", ""), name, 0, err);
}

static void add_account_credentials(struct kubelet *k, const cJSON *pod, const char *image, struct keyring *keys)
{
    cleanup_error struct error *failure = NULL;
    cleanup_object struct kube_object *account = account_for_image(k, pod, image, &failure);
    const struct provider_account who = {&k->api, pod, account ? account->json : NULL};
    if (failure)
        log_error("Could not read a ServiceAccount for a credential provider", "image", image, "err", error_message(failure));
    else
        credentials_from_providers(&keys->credentials, &keys->arena, k->credential_providers, image, &who);
    if (account)
        set_owner(keys, account, false);
}

static void add_node_credentials(struct kubelet *k, const char *image, struct arena *a, struct credentials *out)
{
    const char *repository = credential_repository(a, image);
    credentials_from_providers(out, a, k->credential_providers, image, NULL);
    cleanup_free char *path = mem_printf("%s/config.json", k->root_dir ? k->root_dir : "");
    cleanup_buf struct buf own = {0};
    if (buf_read_file(&own, path, NULL))
        credentials_from_docker_config(out, a, buf_str(&own), own.len, repository);
}

/* --- whose it is --- */

void image_state_clear(struct image_state *s)
{
    char **all[] = {&s->ref, &s->pull_error, &s->reason, &s->message};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        free(*all[i]);
        *all[i] = NULL;
    }
}

/* What an image is needed for: a container, or a volume of the pod. */
struct user {
    const char *container, *volume; /* one of them */
};

/* With the lock held. path: of its events, the caller's. NULL: the pod has it no more. */
static struct image_state *state_of(struct pod *p, const struct user *u, char **path)
{
    *path = NULL;
    for (size_t i = 0; u->volume && i < p->image_volume_count; i++)
        if (strcmp(p->image_volumes[i].name, u->volume) == 0)
            return &p->image_volumes[i].image;
    struct pod_container_state *s = u->container ? pod_state(p, u->container) : NULL;
    if (s)
        *path = pod_field_path(s);
    return s ? &s->image : NULL;
}

static void set_reason(struct image_state *s, const char *reason, const char *message)
{
    char *r = mem_strdup(reason), *m = mem_strdup(message);
    free(s->reason);
    free(s->message);
    s->reason = r;
    s->message = m;
}

/* With the lock held. */
static void set_found(struct image_state *s, const char *ref)
{
    image_state_clear(s);
    s->ref = mem_strdup(ref);
}

/* --- pulling --- */

struct pull {
    struct pod *pod;
    char *container, *volume, *image, *shown; /* shown: as the pod names it */
    bool bundled;                             /* imported instead of pulled */
};

static void record_pull_event(struct pull *j, const char *type, const char *reason,
                              const char *message)
{
    cleanup_free char *path = NULL;
    pthread_mutex_lock(&j->pod->lock);
    state_of(j->pod, &(struct user){j->container, j->volume}, &path);
    cleanup_object struct kube_object *o = kube_object_ref(j->pod->object);
    pthread_mutex_unlock(&j->pod->lock);
    kubelet_event(j->pod->kubelet, o->json, path, type, reason, "%s", message);
}

/* Why an image cannot be had. Clusters without a way to any registry are common here: then also what to do. */
static char *explain_failure(const char *error)
{
    static const char *const unreachable[] = {"dial tcp: lookup ", "network is unreachable", "no route to host"};
    for (size_t i = 0; i < sizeof(unreachable) / sizeof(unreachable[0]); i++)
        if (strstr(error, unreachable[i]))
            return mem_printf("%s (this node does not reach the registry; `skiff image` imports an image "
                              "without one)",
                              error);
    return mem_strdup(error);
}

/* Returns the image's ID, which the caller frees. */
static char *pull_from_registry(struct pod *p, const cJSON *pod, const char *image, struct error **err)
{
    struct kubelet *k = p->kubelet;
    cleanup_keyring struct keyring keys = {0};
    add_pod_credentials(p, pod, image, 0, &keys);
    add_account_credentials(k, pod, image, &keys);
    add_node_credentials(k, image, &keys.arena, &keys.credentials);
    const struct credentials credentials = keys.credentials;
    if (keys.secret_count && !pull_records_begin(k->pull_records, image, err))
        return NULL;
    cri_sandbox_config *sandbox = translate_sandbox(&keys.arena, &k->translate, pod, 0, "");
    struct error *failure = NULL;
    char *ref = NULL;
    bool ok = false;
    size_t tries = 0;
    rpc_cancel_on(&p->cancel_pulls);
    do { /* without credentials once, with each of them otherwise */
        error_free(failure);
        failure = NULL;
        cri_auth *auth = credentials.count ? credentials.items[tries] : NULL;
        ok = cri_pull_image(&p->kubelet->cri, image, auth, sandbox, &ref, &failure);
    } while (!ok && ++tries < credentials.count);
    rpc_cancel_on(NULL);
    if (ok && k->pull_records) {
        cleanup_free char *id = NULL; /* CRI-O answers a pull with a digest instead */
        cri_image_status(&k->cri, ref, &id, NULL);
        pull_records_add(k->pull_records, image, id ? id : ref, tries < keys.secret_count ? &keys.secrets[tries] : NULL);
    }
    if (keys.secret_count)
        pull_records_end(k->pull_records, image);
    if (!ok)
        error_move(err, failure);
    return ref;
}

static void pull_image(void *arg)
{
    struct pull *j = arg;
    struct pod *p = j->pod;
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *o = kube_object_ref(p->object);
    pthread_mutex_unlock(&p->lock);
    struct step *step = pod_step_begin(p);
    int64_t pull_began_us = time_monotonic_us();
    cleanup_free char *pulling = mem_printf("Pulling image \"%s\"%s", j->shown, j->bundled ? " from Skiff's own files" : "");
    record_pull_event(j, "Normal", "Pulling", pulling);
    int64_t started = time_monotonic_ms();
    cleanup_error struct error *failure = NULL;
    cleanup_free char *ref = j->bundled ? bundled_images_ensure(p->kubelet->bundled_images, &p->kubelet->cri, j->image, &failure)
                                        : pull_from_registry(p, o->json, j->image, &failure);
    bool ok = !failure;
    double seconds = (double)(time_monotonic_ms() - started) / 1000;
    cleanup_free char *why = ok ? NULL : explain_failure(error_message(failure));
    cleanup_free char *told =
        ok ? mem_printf("Successfully pulled image \"%s\" in %.3gs (%.3gs including waiting)", j->shown, seconds, seconds)
           : mem_printf("Failed to pull image \"%s\": %s", j->shown, why);
    if (ok || !atomic_load(&p->cancel_pulls))
        record_pull_event(j, ok ? "Normal" : "Warning", ok ? "Pulled" : "Failed", told);
    step_phase("pull-image", j->container, pull_began_us, why);
    if (ok)
        step_summarize("pulled the image %s", j->shown);
    else
        step_fail(told);
    step_end(step);
    cleanup_free char *path = NULL;
    pthread_mutex_lock(&p->lock);
    struct image_state *s = state_of(p, &(struct user){j->container, j->volume}, &path);
    if (s) {
        s->pulling = false;
        set_found(s, ref);
        if (!ok) {
            int64_t now = time_now_micros() / 1000;
            s->pull_error = mem_strdup(why);
            s->failed_ms = now;
            s->backoff_told = false;
            backoff_next(&s->backoff, container_backoff, now, now);
            set_reason(s, "ErrImagePull", s->pull_error);
        }
    }
    pthread_mutex_unlock(&p->lock);
    pod_wake(p);
    pod_unref(p);
    free(j->container);
    free(j->volume);
    free(j->image);
    free(j->shown);
    free(j);
}

static void image_fails(struct pod *p, const struct kube_object *o, struct image_state *s, const char *path,
                        const char *reason, const char *message)
{
    pthread_mutex_lock(&p->lock);
    bool told = s->reason && strcmp(s->reason, reason) == 0;
    set_reason(s, reason, message);
    pthread_mutex_unlock(&p->lock);
    if (!told)
        kubelet_event(p->kubelet, o->json, path, "Warning",
                      strcmp(reason, "InvalidImageName") == 0 ? "InspectFailed" : reason, "%s", message);
}

/* Already known to have failed: ErrImagePull until the next look, then ImagePullBackOff until it may try again. */
static bool backing_off(struct pod *p, const struct kube_object *o, struct image_state *s, const char *path,
                        const char *shown)
{
    int64_t now = time_now_micros() / 1000, remaining = 0;
    pthread_mutex_lock(&p->lock);
    bool active = s->pull_error && backoff_active(&s->backoff, container_backoff, s->failed_ms, now, &remaining);
    bool tell = active && !s->backoff_told && now - s->failed_ms >= 1000;
    if (tell) {
        s->backoff_told = true;
        cleanup_free char *message =
            mem_printf("Back-off pulling image \"%s\": ErrImagePull: %s", shown, s->pull_error);
        set_reason(s, "ImagePullBackOff", message);
    }
    bool told = s->backoff_told;
    pthread_mutex_unlock(&p->lock);
    if (tell)
        kubelet_event(p->kubelet, o->json, path, "Normal", "BackOff", "Back-off pulling image \"%s\"", shown);
    if (active)
        pod_wake_after(p, told ? remaining : 1000);
    return active;
}

enum { SECRET_AGE_MS = 10000 };

/* May the pod use an image that is on the node, without asking the registry? */
static bool may_use_image(struct pod *p, const cJSON *pod, const struct user *u, const char *image, const char *id)
{
    struct pull_records *records = p->kubelet->pull_records;
    if (pull_records_allow(records, image, id, NULL) || (offline_is_active() && pod_has_run(pod)))
        return true;
    cleanup_keyring struct keyring keys = {0};
    add_pod_credentials(p, pod, image, SECRET_AGE_MS, &keys);
    for (size_t i = 0; i < keys.secret_count; i++)
        if (pull_records_allow(records, image, id, &keys.secrets[i]))
            return true;
    cleanup_error struct error *failure = NULL;
    cleanup_object struct kube_object *account = account_for_image(p->kubelet, pod, image, &failure);
    if (account && pull_records_allow(records, image, id, &(struct pull_secret){account->uid, NULL}))
        return true;
    /* Containers must restart while the API is down. */
    const struct runtime_container *last = u->container ? pod_instance(p, u->container, NULL) : NULL;
    return (keys.api_is_down || is_outage(failure)) && last &&
           last->hash == container_hash(pod_find_container(pod, u->container, NULL));
}

/* The pod will need them on a node that lacks the image. */
static void warn_of_missing_secrets(struct pod *p, const cJSON *pod, const char *image)
{
    cleanup_keyring struct keyring keys = {0};
    if (!offline_is_active())
        add_pod_credentials(p, pod, image, SECRET_AGE_MS, &keys);
}

static bool ensure_image(struct pod *p, const struct kube_object *o, const struct user *u,
                         const char *shown, const char *policy)
{
    cleanup_free char *path = NULL;
    pthread_mutex_lock(&p->lock);
    struct image_state *s = state_of(p, u, &path); /* only this thread moves it */
    bool busy = s->pulling, known = s->ref != NULL;
    if (!busy && !known && (!s->name || strcmp(s->name, shown) != 0)) { /* another image does not wait for this one's back-off */
        image_state_clear(s);
        s->backoff = (struct backoff){0};
        free(s->name);
        s->name = mem_strdup(shown);
    }
    pthread_mutex_unlock(&p->lock);
    if (busy || known)
        return known;
    cleanup_free char *problem = image_name_problem(shown);
    if (problem) {
        cleanup_free char *message = mem_printf("Failed to apply default image tag \"%s\": couldn't parse image name \"%s\": %s", shown, shown, problem);
        image_fails(p, o, s, path, "InvalidImageName", message);
        return false;
    }
    cleanup_free char *image = with_tag(shown);
    bool bundled = bundled_images_include(p->kubelet->bundled_images, image);
    if (bundled || strcmp(policy, "Always") != 0 || (offline_is_active() && pod_has_run(o->json))) {
        cleanup_free char *ref = NULL;
        cleanup_error struct error *failure = NULL;
        if (!cri_image_status(&p->kubelet->cri, image, &ref, &failure)) {
            cleanup_free char *message =
                mem_printf("Failed to inspect image \"%s\": %s", shown, error_message(failure));
            image_fails(p, o, s, path, "ImageInspectError", message);
            pod_wake_after(p, 2000);
            return false;
        }
        if (ref && (bundled || may_use_image(p, o->json, u, image, ref))) {
            pthread_mutex_lock(&p->lock);
            set_found(s, ref);
            pthread_mutex_unlock(&p->lock);
            step_summarize("image present");
            warn_of_missing_secrets(p, o->json, image);
            kubelet_event(p->kubelet, o->json, path, "Normal", "Pulled",
                          "Container image \"%s\" already present on machine", shown);
            return true;
        }
        if (!bundled && strcmp(policy, "Never") == 0) {
            cleanup_free char *message =
                mem_printf("Container image \"%s\" is not present with pull policy of Never", shown);
            image_fails(p, o, s, path, "ErrImageNeverPull", message);
            pod_wake_after(p, 10000); /* somebody may import it */
            return false;
        }
    }
    if (backing_off(p, o, s, path, shown))
        return false;
    struct pull *j = mem_alloc(sizeof(*j));
    j->pod = pod_ref(p);
    j->container = mem_strdup(u->container);
    j->volume = mem_strdup(u->volume);
    j->image = mem_strdup(image);
    j->shown = mem_strdup(shown);
    j->bundled = bundled;
    pthread_mutex_lock(&p->lock);
    s->pulling = true;
    pthread_mutex_unlock(&p->lock);
    pool_run(p->kubelet->pulls && !bundled ? p->kubelet->pulls : p->kubelet->pool, pull_image, j);
    return false;
}

bool pod_container_image(struct pod *p, const struct kube_object *o, struct pod_container_state *s, const cJSON *spec)
{
    return ensure_image(p, o, &(struct user){s->name, NULL}, json_str_or(spec, "image", ""),
                        json_str_or(spec, "imagePullPolicy", "IfNotPresent"));
}

bool pod_volume_image(struct pod *p, const struct kube_object *o, const cJSON *volume, const struct image_state **state)
{
    const struct user u = {NULL, json_str_or(volume, "name", "")};
    cleanup_free char *none = NULL;
    pthread_mutex_lock(&p->lock);
    if (!state_of(p, &u, &none)) {
        ARRAY_GROW(p->image_volumes, p->image_volume_count);
        p->image_volumes[p->image_volume_count++] = (struct image_volume){.name = mem_strdup(u.volume)};
    }
    *state = state_of(p, &u, &none);
    pthread_mutex_unlock(&p->lock);
    return ensure_image(p, o, &u, json_str_or(volume, "image.reference", ""),
                        json_str_or(volume, "image.pullPolicy", "IfNotPresent"));
}

bool pod_mount_image(struct pod *p, const struct kube_object *o, const cJSON *volume, struct error **err)
{
    const struct user u = {NULL, json_str_or(volume, "name", "")};
    cleanup_free char *none = NULL, *ref = NULL;
    pthread_mutex_lock(&p->lock);
    struct image_state *s = state_of(p, &u, &none);
    ref = s ? mem_strdup(s->ref) : NULL;
    pthread_mutex_unlock(&p->lock);
    if (!ref) /* mounted by the kubelet that was here before us */
        return true;
    if (image_volume_setup(&p->kubelet->volumes, o->json, volume, ref, err))
        return true;
    pthread_mutex_lock(&p->lock);
    image_state_clear(s);
    pthread_mutex_unlock(&p->lock);
    return false;
}
