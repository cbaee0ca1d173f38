/* Finds or pulls the images of containers and image volumes, by pull policy. A sync never waits for
 * a pull (image_pull.h) or a repair: it runs as a pool job that then wakes the pod. Failed
 * pulls back off from 10 s to 5 minutes. https://kubernetes.io/docs/concepts/containers/images/ */
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/client/offline.h"
#include "common/pod/image_name.h"
#include "kubelet/credential/pull_records.h"
#include "kubelet/cri/bundled_images.h"
#include "kubelet/cri/image_store.h"
#include "kubelet/pod/image_pull.h"
#include <string.h>

/* "nginx" -> "nginx:latest"; a tag or digest stays. A ':' before the last '/' is a registry's port. */
static char *with_tag(const char *image)
{
    const char *slash = strrchr(image, '/');
    bool tagged = strchr(slash ? slash : image, ':') || strchr(image, '@');
    return mem_printf("%s%s", image, tagged ? "" : ":latest");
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

void image_state_fail(struct image_state *s, const struct error *failure)
{
    int64_t now = time_now_micros() / 1000;
    if (image_store_is_damaged(error_message(failure)) &&
        !backoff_active(&s->repair_backoff, container_backoff, s->repair_backoff.updated_ms, now, NULL)) {
        s->needs_repair = true;
        backoff_next(&s->repair_backoff, container_backoff, now, now);
    }
    image_state_clear(s);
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
    bool repairs;                             /* the image is on the node, but damaged */
    bool may_pull;
    unsigned stalls;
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

/* Why an image cannot be had and, for the common mistakes, what to do. */
static char *explain_failure(const char *error, bool repairs)
{
#define UNREACHABLE "this node does not reach the registry; `skiff image` imports an image without one"
    static const char *const advice[][2] = {
        {"proxyconnect ", "this node does not reach its proxy; check the setting httpProxy"},
        {"dial tcp: lookup ", UNREACHABLE},
        {"network is unreachable", UNREACHABLE},
        {"no route to host", UNREACHABLE},
        {"server gave HTTP response to HTTPS client", "for a registry without TLS, list its http:// URL as its mirror in the setting registries"},
        {"signed by unknown authority", "name the registry's CA as its caFile in the setting registries"},
        {"429 Too Many Requests", "the registry limits the rate of pulls; use credentials or a mirror"},
    };
    if (repairs)
        return mem_printf("%s (the node's copy is damaged; if it was imported, import it again)", error);
    for (size_t i = 0; i < ARRAY_LEN(advice); i++)
        if (strstr(error, advice[i][0]))
            return mem_printf("%s (%s)", error, advice[i][1]);
    return mem_strdup(error);
}

/* Returns the image's ID, which the caller frees. */
static char *fetch_image(const struct pull *j, const cJSON *pod, struct error **err)
{
    struct kubelet *k = j->pod->kubelet;
    if (j->bundled)
        return bundled_images_ensure(k->bundled_images, &k->cri, j->image, err);
    struct error *failure = NULL;
    char *ref = image_pull(j->pod, pod, j->image, j->stalls, &failure);
    if (ref)
        return ref;
    if (!j->repairs && image_store_is_damaged(error_message(failure))) /* containerd reuses the layers that it believes to have */
        bundled_images_repair(k->bundled_images, NULL);
    error_move(err, failure);
    return NULL;
}

/* The same, with its events. An error's message is for the user. */
static char *fetch_and_report(struct pull *j, const cJSON *pod, struct error **err)
{
    struct step *step = pod_step_begin(j->pod);
    int64_t pull_began_us = time_monotonic_us();
    cleanup_free char *pulling = mem_printf("Pulling image \"%s\"%s%s", j->shown, j->bundled ? " from Skiff's own files" : "",
                                            j->repairs ? " again, because the node's copy is damaged" : "");
    record_pull_event(j, "Normal", "Pulling", pulling);
    int64_t started = time_monotonic_ms();
    cleanup_error struct error *failure = NULL;
    char *ref = fetch_image(j, pod, &failure);
    double seconds = (double)(time_monotonic_ms() - started) / 1000;
    cleanup_free char *why = ref ? NULL : explain_failure(error_message(failure), j->repairs);
    cleanup_free char *told =
        ref ? mem_printf("Successfully pulled image \"%s\" in %.3gs (%.3gs including waiting)", j->shown, seconds, seconds)
            : mem_printf("Failed to pull image \"%s\": %s", j->shown, why);
    if (ref || !atomic_load(&j->pod->cancel_pulls))
        record_pull_event(j, ref ? "Normal" : "Warning", ref ? "Pulled" : "Failed", told);
    step_phase("pull-image", j->container, pull_began_us, why);
    if (ref) {
        step_summarize("pulled the image %s", j->shown);
    } else {
        step_fail(told);
        error_set(err, 0, error_is(failure, PULL_STALLED) ? PULL_STALLED : "", "%s", why);
    }
    step_end(step);
    return ref;
}

static void pull_image(void *arg)
{
    struct pull *j = arg;
    struct pod *p = j->pod;
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *o = kube_object_ref(p->object);
    pthread_mutex_unlock(&p->lock);
    if (j->repairs)
        bundled_images_repair(p->kubelet->bundled_images, j->bundled ? j->image : NULL);
    cleanup_error struct error *failure = NULL;
    cleanup_free char *ref = j->may_pull && !atomic_load(&p->cancel_pulls) ? fetch_and_report(j, o->json, &failure) : NULL;
    cleanup_free char *path = NULL;
    pthread_mutex_lock(&p->lock);
    struct image_state *s = state_of(p, &(struct user){j->container, j->volume}, &path);
    if (s) {
        s->pulling = NULL;
        s->stalls = ref ? 0 : s->stalls + error_is(failure, PULL_STALLED);
        set_found(s, ref);
        if (failure && !j->repairs) { /* a repair may have worked without the registry, and has its own back-off */
            int64_t now = time_now_micros() / 1000;
            s->pull_error = mem_strdup(failure->message);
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

/* A pull that waits behind stalled ones of its namespace would keep the pod in memory. */
static void dequeue_pull(struct pod *p, struct pull *j)
{
    if (j && pool_cancel_waiting(p->kubelet->pulls, p->namespace, pull_image, j))
        pool_run_for(p->kubelet->workers, p->namespace, pull_image, j);
}

bool pod_cancel_pulls(struct pod *p)
{
    bool had_pull = false;
    atomic_store(&p->cancel_pulls, true);
    for (size_t i = 0; i < p->state_count; i++) {
        had_pull = had_pull || p->states[i].image.pulling;
        dequeue_pull(p, p->states[i].image.pulling);
    }
    for (size_t i = 0; i < p->image_volume_count; i++)
        dequeue_pull(p, p->image_volumes[i].image.pulling);
    return had_pull;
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

/* *id is NULL if the image is absent. */
static bool find_image(struct kubelet *k, const char *image, char **id, struct error **err)
{
    if (!cri_image_status(&k->cri, image, id, err))
        return false;
    if (!*id)
        *id = image_store_find_by_digest(&k->cri, image);
    if (!*id)
        pull_records_set_interrupted(k->pull_records, image, false);
    return true;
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
        s->backoff = s->repair_backoff = (struct backoff){0};
        s->stalls = 0;
        s->needs_repair = false;
        free(s->name);
        s->name = mem_strdup(shown);
    }
    bool repairs = s->needs_repair;
    pthread_mutex_unlock(&p->lock);
    if (busy || known)
        return known;
    cleanup_error struct error *invalid = NULL;
    if (!image_name_check(shown, &invalid)) {
        image_pull_check_secrets(p, o->json, NULL);
        image_fails(p, o, s, path, invalid->reason, invalid->message);
        return false;
    }
    cleanup_free char *image = with_tag(shown);
    bool bundled = bundled_images_include(p->kubelet->bundled_images, image);
    if (!repairs && (bundled || strcmp(policy, "Always") != 0 || (offline_is_active() && pod_has_run(o->json)))) {
        cleanup_free char *ref = NULL;
        cleanup_error struct error *failure = NULL;
        if (!find_image(p->kubelet, image, &ref, &failure)) {
            cleanup_free char *message =
                mem_printf("Failed to inspect image \"%s\": %s", shown, error_message(failure));
            image_fails(p, o, s, path, "ImageInspectError", message);
            pod_wake_after(p, 2000);
            return false;
        }
        if (ref && (bundled || image_pull_is_optional(p, o->json, u->container, image, ref))) {
            pthread_mutex_lock(&p->lock);
            set_found(s, ref);
            pthread_mutex_unlock(&p->lock);
            step_summarize("image present");
            image_pull_check_secrets(p, o->json, image); /* the pod will need them on a node that lacks the image */
            kubelet_event(p->kubelet, o->json, path, "Normal", "Pulled",
                          "Container image \"%s\" already present on machine", shown);
            return true;
        }
        if (!bundled && strcmp(policy, "Never") == 0) {
            cleanup_free char *message =
                mem_printf("Container image \"%s\" is not present with pull policy of Never", shown);
            image_pull_check_secrets(p, o->json, image);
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
    j->repairs = repairs;
    j->may_pull = bundled || strcmp(policy, "Never") != 0;
    pthread_mutex_lock(&p->lock);
    j->stalls = s->stalls;
    s->needs_repair = false;
    s->pulling = j;
    pthread_mutex_unlock(&p->lock);
    pool_run_for(bundled ? p->kubelet->workers : p->kubelet->pulls, p->namespace, pull_image, j);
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
    struct error *failure = NULL;
    if (image_volume_setup(&p->kubelet->volumes, o->json, volume, ref, &failure))
        return true;
    pthread_mutex_lock(&p->lock);
    image_state_fail(s, failure);
    pthread_mutex_unlock(&p->lock);
    error_move(err, failure);
    return false;
}
