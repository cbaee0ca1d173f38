/* The list of this node's pods: routes API and runtime events to their workers, admits new pods,
 * and removes containers, directories and cgroups that belong to none. The list keeps the order of
 * arrival, so that a pod can wait for its predecessor of the same name. The kubelet's lock is taken
 * before a pod's. */
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/linux/remove_tree.h"
#include "common/base/saturate.h"
#include "common/linux/file_fault.h"
#include "common/pod/admission.h"
#include "kubelet/credential/token.h"
#include "kubelet/metrics.h"
#include "kubelet/pod/admit.h"
#include "kubelet/pod/interface.h"
#include "kubelet/pod/orphans.h"
#include "kubelet/pod/pod.h"
#include "kubelet/pod/resize.h"
#include "kubelet/pod/static.h"
#include "kubelet/spec/manifest_checks.h"
#include "kubelet/dra/claims.h"
#include "kubelet/devices/allocations.h"
#include "kubelet/pod/changes.h"
#include <dirent.h>
#include <string.h>
#include <unistd.h>

/* --- the list --- */

struct pod *pods_find_uid(struct kubelet *k, const char *uid)
{
    struct pod *found = NULL;
    pthread_mutex_lock(&k->lock);
    for (size_t i = 0; i < k->pod_count && !found; i++)
        if (strcmp(k->pods[i]->uid, uid) == 0)
            found = pod_ref(k->pods[i]);
    pthread_mutex_unlock(&k->lock);
    return found;
}

struct pod *pods_find(struct kubelet *k, const char *ns, const char *name)
{
    cleanup_free char *key = mem_printf("%s/%s", ns, name);
    struct pod *found = NULL;
    pthread_mutex_lock(&k->lock);
    for (size_t i = 0; i < k->pod_count; i++) {
        struct pod *p = k->pods[i];
        if (strcmp(p->key, key) == 0 && (!found || !p->removed)) { /* of two of one name, the living one */
            pod_unref(found);
            found = pod_ref(p);
        }
    }
    pthread_mutex_unlock(&k->lock);
    return found;
}

struct pod **pods_all(struct kubelet *k)
{
    pthread_mutex_lock(&k->lock);
    struct pod **list = mem_alloc((k->pod_count + 1) * sizeof(*list));
    for (size_t i = 0; i < k->pod_count; i++)
        list[i] = pod_ref(k->pods[i]);
    pthread_mutex_unlock(&k->lock);
    return list;
}

void pods_free_list(struct pod **list)
{
    for (size_t i = 0; list[i]; i++)
        pod_unref(list[i]);
    free(list);
}

void pods_wake_all(struct kubelet *k)
{
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i]; i++)
        pod_wake(list[i]);
    pods_free_list(list);
}

void pods_retry_all(struct kubelet *k)
{
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i]; i++) {
        pthread_mutex_lock(&list[i]->lock);
        bool waits = list[i]->retry_failed_ms != 0;
        list[i]->retry = (struct backoff){0};
        list[i]->retry_failed_ms = 0;
        pthread_mutex_unlock(&list[i]->lock);
        if (waits)
            pod_wake(list[i]);
    }
    pods_free_list(list);
}

/* A pod with the resources that it was given. With its lock held. */
static const cJSON *given(const struct pod *p)
{
    return (p->effective ? p->effective : p->object)->json;
}

/* The CPU weight and the protected memory of a QoS class are the sums of its pods' requests. */
void pods_weigh(struct kubelet *k)
{
    static pthread_mutex_t weighing = PTHREAD_MUTEX_INITIALIZER; /* so that the newest sums are written last */
    pthread_mutex_lock(&weighing);
    int64_t milli = 0, burstable_bytes = 0, guaranteed_bytes = 0;
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i]; i++) {
        pthread_mutex_lock(&list[i]->lock);
        const char *class = pod_qos_class(list[i]->object->json);
        if (!list[i]->resources_released && strcmp(class, "BestEffort") != 0) {
            struct pod_resources r;
            pod_effective_resources(given(list[i]), &r);
            if (strcmp(class, "Burstable") == 0) {
                milli = saturating_add(milli, r.cpu_request_milli);
                burstable_bytes = saturating_add(burstable_bytes, r.memory_request);
            } else {
                guaranteed_bytes = saturating_add(guaranteed_bytes, r.memory_request);
            }
        }
        pthread_mutex_unlock(&list[i]->lock);
    }
    pods_free_list(list);
    struct memory_bounds all, burstable;
    memory_qos_classes(&k->translate.memory_qos, guaranteed_bytes, burstable_bytes, &all, &burstable);
    cgroups_set_classes(k->cgroups, milli, all, burstable);
    pthread_mutex_unlock(&weighing);
}

static bool newer(const char *a, const char *b)
{
    return strtoull(a, NULL, 10) > strtoull(b, NULL, 10);
}

void pods_add(struct kubelet *k, struct kube_object *o, bool is_static)
{
    cleanup_pod struct pod *p = pod_new(k, o);
    p->is_static = is_static;
    pthread_mutex_lock(&k->lock);
    /* Of two static pods of one name the new one takes the old one's mirror over, and replaces it. */
    for (size_t i = 0; is_static && i < k->pod_count; i++) {
        struct pod *other = k->pods[i];
        if (!other->is_static || strcmp(other->key, p->key) != 0)
            continue;
        pthread_mutex_lock(&other->lock);
        kube_object_unref(p->mirror);
        p->mirror = other->mirror;
        other->mirror = NULL;
        pthread_mutex_unlock(&other->lock);
    }
    ARRAY_GROW(k->pods, k->pod_count);
    k->pods[k->pod_count++] = pod_ref(p);
    pthread_mutex_unlock(&k->lock);
    pods_weigh(k);
    pod_wake(p);
}

struct pod *pods_predecessor(struct pod *p)
{
    struct kubelet *k = p->kubelet;
    struct pod *found = NULL;
    pthread_mutex_lock(&k->lock);
    for (size_t i = 0; i < k->pod_count && k->pods[i] != p && !found; i++)
        if (strcmp(k->pods[i]->key, p->key) == 0)
            found = pod_ref(k->pods[i]);
    pthread_mutex_unlock(&k->lock);
    return found;
}

void pod_drop_source(cJSON *pod)
{
    cJSON_DeleteItemFromObjectCaseSensitive(json_path(pod, "metadata.annotations"), "kubernetes.io/config.source");
}

/* A new reference. */
static struct kube_object *without_source(const struct kube_object *pod)
{
    if (!json_get(json_path(pod->json, "metadata.annotations"), "kubernetes.io/config.source"))
        return kube_object_ref((struct kube_object *)pod);
    cJSON *copy = json_dup(pod->json);
    pod_drop_source(copy);
    return kube_object_new(copy);
}

void pods_handle_event(void *kubelet, enum informer_event event, const struct kube_object *old,
                       const struct kube_object *new_object)
{
    struct kubelet *k = kubelet;
    const struct kube_object *o = event == INFORMER_DELETED ? old : new_object;
    cleanup_error struct error *bad = NULL;
    if (!translate_safe_names(o->json, &bad)) {
        log_error("Ignoring a pod", "pod", o->key, "err", error_message(bad));
        return;
    }
    if (is_mirror_pod(o->json)) {
        static_mirror_changed(k, event, (struct kube_object *)o);
        return;
    }
    cleanup_pod struct pod *p = pods_find_uid(k, o->uid);
    if (!p && event == INFORMER_DELETED)
        return;
    /* A name given anew while we did not look: what had it is gone. */
    if (event == INFORMER_UPDATED && strcmp(old->uid, o->uid) != 0)
        pods_handle_event(k, INFORMER_DELETED, old, NULL);
    cleanup_object struct kube_object *own = without_source(o);
    if (!p) {
        pods_add(k, own, false);
        return;
    }
    pthread_mutex_lock(&p->lock);
    if (event == INFORMER_DELETED)
        p->removed = true;
    bool went_back = kube_object_went_back(old, new_object);
    if (went_back) { /* the API does not have what it was told */
        free(p->status_sent);
        p->status_sent = NULL;
    }
    if (newer(o->resource_version, p->object->resource_version) || event == INFORMER_DELETED || went_back) {
        kube_object_unref(p->object);
        p->object = kube_object_ref(own);
    }
    pthread_mutex_unlock(&p->lock);
    pod_wake(p);
}

void pods_forget(struct pod *p)
{
    struct kubelet *k = p->kubelet;
    bool found = false;
    pthread_mutex_lock(&k->lock);
    cleanup_pod struct pod *next = NULL; /* of its name, waiting for its end */
    for (size_t i = 0; i < k->pod_count; i++) {
        if (k->pods[i] == p)
            found = true;
        else if (!next && strcmp(k->pods[i]->key, p->key) == 0)
            next = pod_ref(k->pods[i]);
        if (found && i + 1 < k->pod_count)
            k->pods[i] = k->pods[i + 1]; /* in the order in which they came: pods_predecessor() */
    }
    k->pod_count -= found;
    pthread_mutex_unlock(&k->lock);
    if (found) {
        pod_cancel_wake(p);
        pod_changes_announce();
        volume_tokens_forget(p->uid);
        pod_unref(p);
        pods_weigh(k);
        if (next)
            pod_wake(next);
    }
}

/* --- admission --- */

bool pod_reject(struct pod *p, const struct kube_object *o, const char *reason, const char *message)
{
    pthread_mutex_lock(&p->lock);
    if (!p->end_phase) {
        p->rejected = !p->admitted;
        p->end_phase = mem_strdup("Failed");
        p->end_reason = mem_strdup(reason);
        p->end_message = mem_printf(ADMISSION_REJECTED "%s", message);
    }
    p->settled = false;
    pthread_mutex_unlock(&p->lock);
    kubelet_event(p->kubelet, o->json, NULL, "Warning", reason, "%s", message);
    return false;
}

void pods_used(struct kubelet *k, const struct pod *but, int64_t *pods, struct pod_resources *out)
{
    *pods = 0;
    *out = (struct pod_resources){0};
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i]; i++) {
        if (list[i] == but)
            continue;
        pthread_mutex_lock(&list[i]->lock);
        bool counts = pod_holds_resources(list[i]);
        struct pod_resources r = {0};
        if (counts)
            pod_held_resources(list[i], given(list[i]), &r);
        pthread_mutex_unlock(&list[i]->lock);
        *pods += counts;
        out->cpu_request_milli = saturating_add(out->cpu_request_milli, r.cpu_request_milli);
        out->memory_request = saturating_add(out->memory_request, r.memory_request);
    }
    pods_free_list(list);
}

bool pods_admit(struct pod *p, const struct kube_object *o)
{
    struct kubelet *k = p->kubelet;
    /* What runs already was admitted before we were started again. */
    if (p->sandboxes.count || p->containers.count) {
        p->admitted = true;
        return true;
    }
    cleanup_error struct error *refused = NULL;
    if (p->is_static && !manifest_check(o->json, &refused)) {
        log_error("A static pod's manifest is invalid", "pod", p->key, "err", refused->message);
        return pod_reject(p, o, "FailedValidation", refused->message);
    }
    if (!admit_pod(k, o->json, &refused))
        return pod_reject(p, o, refused->reason, refused->message);
    static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER; /* or two get the last place */
    pthread_mutex_lock(&one_at_a_time);
    p->admitted = admit_resources(k, p, o->json, &refused);
    pthread_mutex_unlock(&one_at_a_time);
    return !refused || pod_reject(p, o, refused->reason, refused->message);
}

/* --- what the runtime has --- */

/* What was last seen of each container, to find what changed. Guarded by seen_lock; used by one relist at a time. */
static struct seen {
    char id[72];
    char uid[64];
    int state;
} *seen;
static size_t seen_count;
static pthread_mutex_t seen_lock = PTHREAD_MUTEX_INITIALIZER;

static int state_seen(const char *id)
{
    for (size_t i = 0; i < seen_count; i++)
        if (strcmp(seen[i].id, id) == 0)
            return seen[i].state;
    return -1;
}

static void remember(struct seen *next, size_t *n, const char *id, const char *uid, int state)
{
    snprintf(next[*n].id, sizeof(next[*n].id), "%s", id);
    snprintf(next[*n].uid, sizeof(next[*n].uid), "%s", uid);
    next[*n].state = state;
    (*n)++;
}

/* What changed since the last listing, as uids of pods (with repetitions); the caller frees all. */
static char **changes(const struct runtime_sandboxes *sandboxes, const struct runtime_containers *containers)
{
    size_t total = sandboxes->count + containers->count, n = 0, changed = 0;
    struct seen *next = mem_alloc((total + 1) * sizeof(*next));
    pthread_mutex_lock(&seen_lock);
    char **uids = mem_alloc((total + seen_count + 1) * sizeof(*uids));
    for (size_t i = 0; i < total; i++) {
        bool is_sandbox = i < sandboxes->count;
        const struct runtime_sandbox *s = is_sandbox ? &sandboxes->items[i] : NULL;
        const struct runtime_container *c = is_sandbox ? NULL : &containers->items[i - sandboxes->count];
        const char *id = is_sandbox ? s->id : c->id, *uid = is_sandbox ? s->pod_uid : c->pod_uid;
        int state = is_sandbox ? (int)(s->ready && !pod_interface_was_deleted(id)) : 10 + (int)c->state;
        if (state_seen(id) != state)
            uids[changed++] = mem_strdup(uid);
        remember(next, &n, id, uid, state);
    }
    for (size_t i = 0; i < seen_count; i++) {
        bool there = false;
        for (size_t m = 0; m < n && !there; m++)
            there = strcmp(next[m].id, seen[i].id) == 0;
        if (!there)
            uids[changed++] = mem_strdup(seen[i].uid);
    }
    free(seen);
    seen = next;
    seen_count = n;
    pthread_mutex_unlock(&seen_lock);
    return uids;
}

static void count_running(const struct runtime_sandboxes *sandboxes, const struct runtime_containers *containers)
{
    size_t pods = 0, states[4] = {0};
    for (size_t i = 0; i < sandboxes->count; i++)
        pods += sandboxes->items[i].ready;
    for (size_t i = 0; i < containers->count; i++)
        states[containers->items[i].state & 3]++;
    kubelet_metrics_running(pods, states[CONTAINER_RUNNING], states[CONTAINER_CREATED], states[CONTAINER_EXITED]);
}

bool pods_relist(struct kubelet *k, bool collect)
{
    cleanup_runtime_sandboxes struct runtime_sandboxes sandboxes = {0};
    cleanup_runtime_containers struct runtime_containers containers = {0};
    int64_t began_us = time_monotonic_us();
    bool listed = cri_list_sandboxes(&k->cri, NULL, &sandboxes, NULL) && cri_list_containers(&k->cri, NULL, &containers, NULL);
    kubelet_metrics_relist(began_us);
    if (!listed)
        return false;
    char **changed = changes(&sandboxes, &containers);
    count_running(&sandboxes, &containers);
    for (size_t i = 0; changed[i]; i++) {
        cleanup_pod struct pod *p = pods_find_uid(k, changed[i]);
        if (p)
            pod_wake(p);
        free(changed[i]);
    }
    free(changed);
    for (size_t i = 0; collect && i < sandboxes.count; i++) {
        const char *uid = sandboxes.items[i].pod_uid;
        bool first = true;
        for (size_t m = 0; m < i && first; m++)
            first = strcmp(sandboxes.items[m].pod_uid, uid) != 0;
        cleanup_pod struct pod *p = pods_find_uid(k, uid);
        if (!p && first)
            orphan_end(k, uid);
    }
    return true;
}

void pods_container_changed(struct kubelet *k, const char *id, bool ended)
{
    struct pod **list = pods_all(k);
    bool found = false;
    for (size_t i = 0; list[i] && !found; i++) {
        struct pod *p = list[i];
        pthread_mutex_lock(&p->lock);
        for (size_t n = 0; n < p->containers.count && !found; n++)
            found = strcmp(p->containers.items[n].id, id) == 0;
        for (size_t n = 0; n < p->sandboxes.count && !found; n++)
            found = strcmp(p->sandboxes.items[n].id, id) == 0;
        /* One that was started a moment ago is known by its state before the list has it. */
        for (size_t n = 0; n < p->state_count && !found; n++)
            found = p->states[n].instance && strcmp(p->states[n].instance, id) == 0;
        bool busy = p->running;
        if (found && ended) {
            free(p->ended_id);
            p->ended_id = mem_strdup(id);
            p->ended_looks = 0;
        }
        pthread_mutex_unlock(&p->lock);
        if (found || busy) /* a pod that is being synced may be about to know it */
            pod_wake(p);
    }
    pods_free_list(list);
}

/* --- garbage --- */

static bool known_uid(struct kubelet *k, const char *uid)
{
    cleanup_pod struct pod *p = pods_find_uid(k, uid);
    return p != NULL;
}

static bool runs(struct kubelet *k, const char *uid)
{
    cleanup_runtime_sandboxes struct runtime_sandboxes sandboxes = {0};
    return !cri_list_sandboxes(&k->cri, uid, &sandboxes, NULL) || sandboxes.count > 0;
}

static void remove_group(void *userdata, const char *uid, const char *path)
{
    struct kubelet *k = userdata;
    if (!known_uid(k, uid) && !runs(k, uid))
        cgroups_remove_pod(k->cgroups, path, NULL);
}

/* The directory of the logs may be a disk with other files. A static pod's UID has no dashes. */
static bool has_form_of_uid(const char *text)
{
    size_t length = strspn(text, "0123456789abcdef-");
    return !text[length] && (length == 32 || length == 36);
}

void pods_collect_garbage(struct kubelet *k)
{
    cleanup_free char *pods_dir = mem_printf("%s/pods", k->root_dir);
    DIR *d = opendir(pods_dir);
    for (struct dirent *e; d && (e = readdir(d));) {
        if (e->d_name[0] == '.' || known_uid(k, e->d_name) || runs(k, e->d_name))
            continue;
        cleanup_error struct error *failure = NULL;
        allocations_release(k->allocations, e->d_name);
        if (!dra_unprepare_pod(k->claims, e->d_name, &failure) || !volumes_teardown(&k->volumes, e->d_name, &failure))
            log_warn("Could not remove the directory of a pod that is gone", "uid", e->d_name, "err",
                     error_message(failure));
    }
    if (d)
        closedir(d);
    d = opendir("/var/log/pods");
    for (struct dirent *e; d && (e = readdir(d));) {
        const char *uid = strrchr(e->d_name, '_');
        if (e->d_name[0] == '.' || !uid || !has_form_of_uid(uid + 1) || known_uid(k, uid + 1) || runs(k, uid + 1))
            continue;
        cleanup_free char *dir = mem_printf("/var/log/pods/%s", e->d_name);
        remove_tree(dir, NULL);
    }
    if (d)
        closedir(d);
    d = opendir("/var/log/containers");
    for (struct dirent *e; d && (e = readdir(d));) {
        cleanup_free char *link = mem_printf("/var/log/containers/%s", e->d_name);
        if (e->d_type == DT_LNK && !file_may_exist(link))
            unlink(link);
    }
    if (d)
        closedir(d);
    cgroups_each_pod(k->cgroups, remove_group, k);
    object_cache_expire(k->objects);
}
