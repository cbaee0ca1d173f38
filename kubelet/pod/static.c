/* Runs static pods from manifest files and maintains their mirror pods. A thread rereads the
 * manifests on inotify events and every 20 s. A pod's UID is a hash of its manifest, path and node,
 * so an edit ends the old pod and starts a new one; deleting a mirror only gets it recreated. */
#include "kubelet/pod/static.h"
#include "common/base/backoff.h"
#include "common/json/json.h"
#include "common/client/kube_client.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/text.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"
#include "common/json/yaml.h"
#include "common/pod/image_name.h"
#include "kubelet/volume/type.h"
#include <dirent.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#define ANNOTATION_MIRROR "kubernetes.io/config.mirror"
#define ANNOTATION_HASH   "kubernetes.io/config.hash"
#define ANNOTATION_SOURCE "kubernetes.io/config.source"
#define ANNOTATION_SEEN   "kubernetes.io/config.seen"

static const char *annotation(const cJSON *pod, const char *key)
{
    return json_map_str(json_path(pod, "metadata.annotations"), key);
}

bool is_mirror_pod(const cJSON *pod)
{
    return annotation(pod, ANNOTATION_MIRROR) != NULL;
}

/* --- from a file to a pod --- */

/* A static pod must be able to run without the API: nothing of it may come from there. */
static bool refers_to_api(const cJSON *pod, struct error **err)
{
    const char *what = NULL;
    if (*json_str_or(pod, "spec.serviceAccountName", ""))
        what = "serviceaccounts";
    if (cJSON_GetArraySize(json_path(pod, "spec.resourceClaims")))
        what = "resourceclaims";
    const cJSON *v, *e;
    cJSON_ArrayForEach(v, json_path(pod, "spec.volumes"))
    {
        const char *references = volume_api_references(v);
        if (references)
            what = references;
    }
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(pod, &all);
    for (size_t i = 0; i < all.count; i++) {
        cJSON_ArrayForEach(e, json_get(all.items[i].spec, "env"))
        {
            if (json_path(e, "valueFrom.configMapKeyRef") || json_path(e, "valueFrom.secretKeyRef"))
                what = "configmaps or secrets";
        }
        if (cJSON_GetArraySize(json_get(all.items[i].spec, "envFrom")))
            what = "configmaps or secrets";
    }
    if (what)
        error_setf(err, "static pods may not reference %s", what);
    return what != NULL;
}

static char *content_hash(const cJSON *pod, const char *file, const char *node_name)
{
    cleanup_free char *text = json_text(pod);
    cleanup_free char *all = mem_printf("host:%s\nfile:%s\n%s", node_name, file, text);
    unsigned char digest[32];
    if (gnutls_hash_fast(GNUTLS_DIG_SHA256, all, strlen(all), digest) != 0)
        memset(digest, 0, sizeof(digest));
    char *hex = mem_alloc(33);
    for (int i = 0; i < 16; i++)
        snprintf(hex + 2 * i, 3, "%02x", digest[i]);
    return hex;
}

static bool has_unique_names(const cJSON *pod, struct error **err)
{
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(pod, &all);
    for (size_t i = 0; i < all.count; i++)
        if (pod_find_container(pod, all.items[i].name, NULL) != all.items[i].spec) {
            error_setf(err, "two containers are named \"%s\"", all.items[i].name);
            return false;
        }
    return true;
}

/* A manifest may give a quantity as a number, and the API never does. */
static void quote_amounts(cJSON *amounts)
{
    for (cJSON *amount = cJSON_IsObject(amounts) ? amounts->child : NULL, *next; amount; amount = next) {
        next = amount->next;
        cleanup_free char *name = mem_strdup(amount->string), *text = json_text(amount);
        if (cJSON_IsNumber(amount))
            cJSON_ReplaceItemInObjectCaseSensitive(amounts, name, cJSON_CreateString(text));
    }
}

/* Those of the API's defaults that depend on other fields. */
static void default_containers(cJSON *containers)
{
    cJSON *c;
    cJSON_ArrayForEach(c, containers)
    {
        if (!json_get(c, "imagePullPolicy"))
            json_set_str(c, "imagePullPolicy", image_default_pull_policy(json_str_or(c, "image", "")));
        quote_amounts(json_path(c, "resources.requests"));
        quote_amounts(json_path(c, "resources.limits"));
        const cJSON *limit;
        cJSON_ArrayForEach(limit, json_path(c, "resources.limits"))
        {
            if (limit->string && !json_get(json_path(c, "resources.requests"), limit->string))
                json_map_set(json_ensure_object(c, "resources.requests"), limit->string, json_dup(limit));
        }
    }
}

cJSON *static_pod_parse(const char *text, size_t len, const char *file, const char *node_name,
                        struct error **err)
{
    cleanup_json cJSON *pod = yaml_to_json(text, len, err); /* of which JSON is a part */
    if (!pod)
        return NULL;
    if (!cJSON_IsObject(pod) || strcmp(json_str_or(pod, "kind", ""), "Pod") != 0 ||
        strcmp(json_str_or(pod, "apiVersion", ""), "v1") != 0) {
        error_setf(err, "it is not a v1 Pod");
        return NULL;
    }
    const char *given = json_str_or(pod, "metadata.name", "");
    if (!*given || !cJSON_GetArraySize(json_path(pod, "spec.containers"))) {
        error_setf(err, "it has no name or no container");
        return NULL;
    }
    if (refers_to_api(pod, err) || !has_unique_names(pod, err))
        return NULL;
    cleanup_free char *hash = content_hash(pod, file, node_name);
    default_containers(json_path(pod, "spec.initContainers"));
    default_containers(json_path(pod, "spec.containers"));
    cleanup_free char *name = mem_printf("%s-%s", given, node_name);
    json_set_str(pod, "metadata.name", name);
    if (!*json_str_or(pod, "metadata.namespace", ""))
        json_set_str(pod, "metadata.namespace", "default");
    json_set_str(pod, "metadata.uid", hash);
    json_remove(pod, "metadata.resourceVersion");
    json_remove(pod, "metadata.deletionTimestamp");
    json_remove(pod, "status");
    cJSON *notes = json_ensure_object(pod, "metadata.annotations");
    char now[TIME_TEXT_MAX];
    json_map_set_str(notes, ANNOTATION_HASH, hash);
    json_map_set_str(notes, ANNOTATION_SEEN, time_format_micro(time_now_micros(), now));
    json_map_set_str(notes, ANNOTATION_SOURCE, "file");
    json_map_set_str(notes, ANNOTATION_MIRROR, NULL);
    json_set_str(pod, "spec.nodeName", node_name);
    /* It stays whatever becomes of the node. */
    cJSON *tolerations = json_ensure_array(pod, "spec.tolerations"), *all = cJSON_CreateObject();
    json_set_str(all, "operator", "Exists");
    json_set_str(all, "effect", "NoExecute");
    cJSON_AddItemToArray(tolerations, all);
    json_set_str(pod, "status.phase", "Pending");
    if (!translate_safe_names(pod, err))
        return NULL;
    cJSON *out = pod;
    pod = NULL;
    return out;
}

/* --- the folder --- */

struct static_pods {
    struct kubelet *k;
    char *path;
    pthread_t thread;
    int stop; /* eventfd */
};

static void add_file(struct static_pods *s, const char *file, struct kube_object ***list,
                     size_t *count)
{
    cleanup_error struct error *failure = NULL;
    cleanup_buf struct buf text = {0};
    struct stat st;
    if (stat(file, &st) != 0 || !S_ISREG(st.st_mode) || st.st_size > 10 << 20)
        return;
    cJSON *pod = buf_read_file(&text, file, &failure)
                     ? static_pod_parse(buf_str(&text), text.len, file, s->k->node_name, &failure)
                     : NULL;
    if (!pod) {
        log_error("Could not process manifest file", "path", file, "err", error_message(failure));
        return;
    }
    struct kube_object *o = kube_object_new(pod);
    for (size_t i = 0; i < *count; i++) {
        if (strcmp((*list)[i]->key, o->key) == 0 || strcmp((*list)[i]->uid, o->uid) == 0) {
            log_error("Two manifest files define the same pod", "path", file, "pod", o->key);
            kube_object_unref(o);
            return;
        }
    }
    ARRAY_GROW(*list, *count);
    (*list)[(*count)++] = o;
}

static void read_all(struct static_pods *s, struct kube_object ***list, size_t *count)
{
    DIR *d = opendir(s->path);
    if (!d) {
        add_file(s, s->path, list, count); /* one file, or nothing yet */
        return;
    }
    char **names = NULL;
    size_t n = 0;
    for (struct dirent *e; (e = readdir(d));) {
        if (e->d_name[0] == '.')
            continue;
        ARRAY_GROW(names, n);
        names[n++] = mem_printf("%s/%s", s->path, e->d_name);
    }
    closedir(d);
    array_sort(names, n, sizeof(*names), text_compare);
    for (size_t i = 0; i < n; i++) {
        add_file(s, names[i], list, count);
        free(names[i]);
    }
    free(names);
}

/* What the files say now becomes what runs: pods that they do not name any more end, new ones
 * begin. */
static void sync_static_pods(struct static_pods *s)
{
    struct kube_object **wanted = NULL;
    size_t count = 0;
    read_all(s, &wanted, &count);
    struct pod **old = pods_all(s->k);
    for (size_t i = 0; old[i]; i++) {
        bool keep = !old[i]->is_static;
        for (size_t n = 0; n < count && !keep; n++)
            keep = strcmp(wanted[n]->uid, old[i]->uid) == 0;
        pthread_mutex_lock(&old[i]->lock);
        bool ends = !keep && !old[i]->removed;
        old[i]->removed = old[i]->removed || ends;
        pthread_mutex_unlock(&old[i]->lock);
        if (ends)
            pod_wake(old[i]);
    }
    pods_free_list(old);
    for (size_t n = 0; n < count; n++) {
        cleanup_pod struct pod *known = pods_find_uid(s->k, wanted[n]->uid);
        /* One that is ending comes back when it has ended. */
        if (!known)
            pods_add(s->k, wanted[n], true);
        kube_object_unref(wanted[n]);
    }
    free(wanted);
}

static void *watch_manifests(void *arg)
{
    enum { CHECK_MS = 20000 }; /* Kubernetes' --file-check-frequency */
    struct static_pods *s = arg;
    cleanup_close int notify = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    int watch = -1;
    for (;;) {
        if (watch < 0 && notify >= 0) {
            watch = inotify_add_watch(notify, s->path,
                                      IN_CLOSE_WRITE | IN_MOVED_TO | IN_MOVED_FROM | IN_DELETE |
                                          IN_DELETE_SELF);
            if (watch >= 0)
                sync_static_pods(s); /* what came before we looked */
        }
        struct pollfd fds[] = {{.fd = s->stop, .events = POLLIN}, {.fd = notify, .events = POLLIN}};
        if (poll(fds, 2, CHECK_MS) < 0 && errno != EINTR)
            return NULL;
        if (fds[0].revents)
            return NULL;
        char events[4096] __attribute__((aligned(__alignof__(struct inotify_event))));
        for (ssize_t n; notify >= 0 && (n = read(notify, events, sizeof(events))) > 0;)
            for (char *p = events; p < events + n;) {
                const struct inotify_event *e = (const void *)p;
                if (e->mask & IN_IGNORED)
                    watch = -1;
                p += sizeof(*e) + e->len;
            }
        sync_static_pods(s);
    }
}

struct static_pods *static_pods_start(struct kubelet *k, const char *path)
{
    struct static_pods *s = mem_alloc(sizeof(*s));
    s->k = k;
    s->path = mem_strdup(path);
    s->stop = eventfd(0, EFD_CLOEXEC);
    sync_static_pods(s);
    if (s->stop < 0 || !thread_start(&s->thread, watch_manifests, s)) {
        log_error("Cannot watch manifest files", "path", path);
        free(s->path);
        free(s);
        return NULL;
    }
    return s;
}

void static_pods_stop(struct static_pods *s)
{
    if (!s)
        return;
    eventfd_write(s->stop, 1);
    pthread_join(s->thread, NULL);
    close(s->stop);
    free(s->path);
    free(s);
}

/* --- mirrors --- */

static bool delete_mirror(struct kubelet *k, const struct kube_object *mirror, struct error **err)
{
    cleanup_error struct error *failure = NULL;
    bool gone = kubelet_api_delete_pod(&k->api, mirror, &failure) ||
                (failure && (failure->code == 404 || failure->code == 409));
    if (!gone && failure) {
        error_move(err, failure);
        failure = NULL;
    }
    return gone;
}

struct removal {
    struct kubelet *k;
    struct kube_object *mirror;
    int tries;
};

static void remove_mirror(void *arg)
{
    struct removal *j = arg;
    /* A file may have come meanwhile that makes the very pod; the mirror is its own to replace
     * then. */
    cleanup_pod struct pod *p = pods_find(j->k, j->mirror->ns, j->mirror->name);
    bool wanted = p && p->is_static && !p->removed;
    if (!wanted && !atomic_load(&j->k->stopping) && !delete_mirror(j->k, j->mirror, NULL)) {
        pool_run_after(j->k->pool, backoff_delay(500, 16000, ++j->tries), remove_mirror, j);
        return;
    }
    kube_object_unref(j->mirror);
    free(j);
}

static void remove_mirror_later(struct kubelet *k, struct kube_object *mirror)
{
    struct removal *j = mem_alloc(sizeof(*j));
    *j = (struct removal){k, kube_object_ref(mirror), 0};
    pool_run(k->pool, remove_mirror, j);
}

void static_mirror_changed(struct kubelet *k, enum informer_event event, struct kube_object *mirror)
{
    cleanup_pod struct pod *p = pods_find(k, mirror->ns, mirror->name);
    if (!p || !p->is_static) {
        if (event != INFORMER_DELETED)
            remove_mirror_later(k, mirror); /* its file went away while we did not look */
        return;
    }
    pthread_mutex_lock(&p->lock);
    bool same = p->mirror && strcmp(p->mirror->uid, mirror->uid) == 0;
    if (event != INFORMER_DELETED || same) {
        kube_object_unref(p->mirror);
        p->mirror = event == INFORMER_DELETED ? NULL : kube_object_ref(mirror);
    }
    p->status_dirty = p->status_dirty || !p->removed;
    pthread_mutex_unlock(&p->lock);
    pod_wake(p);
}

/* The node owns it, so that it goes when the node goes. */
static void set_node_as_owner(struct pod *p, cJSON *mirror)
{
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, p->kubelet->node_name, NULL);
    cleanup_json cJSON *node =
        p->kubelet->api.request(p->kubelet->api.userdata, "GET", path, NULL, NULL, NULL);
    const char *uid = json_str(node, "metadata.uid");
    if (!uid)
        return;
    cJSON *ref = cJSON_CreateObject();
    json_set_str(ref, "apiVersion", "v1");
    json_set_str(ref, "kind", "Node");
    json_set_str(ref, "name", p->kubelet->node_name);
    json_set_str(ref, "uid", uid);
    json_set_bool(ref, "controller", true);
    cJSON_AddItemToArray(json_ensure_array(mirror, "metadata.ownerReferences"), ref);
}

bool static_mirror_ensure(struct pod *p, struct error **err)
{
    struct kubelet *k = p->kubelet;
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *mirror = kube_object_ref(p->mirror),
                                      *o = kube_object_ref(p->object);
    pthread_mutex_unlock(&p->lock);
    if (mirror) {
        const char *of = annotation(mirror->json, ANNOTATION_MIRROR);
        if (of && strcmp(of, p->uid) == 0 && !json_str(mirror->json, "metadata.deletionTimestamp"))
            return true;
        /* Deleted by somebody, or of an earlier file: the pod itself goes on. */
        if (!delete_mirror(k, mirror, err))
            return false;
    }
    cleanup_json cJSON *copy = json_dup(o->json);
    json_remove(copy, "metadata.uid");
    json_remove(copy, "status");
    json_map_set_str(json_ensure_object(copy, "metadata.annotations"), ANNOTATION_MIRROR, p->uid);
    set_node_as_owner(p, copy);
    cleanup_free char *path = kube_path_new("v1", "pods", o->ns, NULL, NULL);
    cleanup_json cJSON *made = k->api.request(k->api.userdata, "POST", path, NULL, copy, err);
    if (!made)
        return false; /* there is one already? The watch brings it. */
    struct kube_object *fresh = kube_object_new(made);
    made = NULL;
    pthread_mutex_lock(&p->lock);
    if (p->mirror && strcmp(p->mirror->uid, fresh->uid) == 0) {
        kube_object_unref(fresh); /* the watch was faster, and may have brought a later version */
    } else {
        kube_object_unref(p->mirror);
        p->mirror = fresh;
    }
    pthread_mutex_unlock(&p->lock);
    return true;
}

void static_pod_ended(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *mirror = kube_object_ref(p->mirror);
    pthread_mutex_unlock(&p->lock);
    if (mirror)
        remove_mirror_later(p->kubelet, mirror);
}
