/* Starts one container, on its pod's worker: images, environment, mounts, devices, then CRI's
 * create and start. A step that fails sets the container's waiting reason and leaves the retry to a
 * later sync. The postStart hook runs beside the syncs (wait.h). */
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json_find.h"
#include "common/trace/span_step.h"
#include "common/base/timefmt.h"
#include "common/pod/container_checks.h"
#include "kubelet/files/log_directory.h"
#include "kubelet/files/atomic.h"
#include "kubelet/metrics.h"
#include "kubelet/pod/pod.h"
#include "kubelet/pod/resize.h"
#include "kubelet/pod/runtime_handler.h"
#include "kubelet/pod/user_namespace.h"
#include "kubelet/pod/wait.h"
#include "kubelet/dra/claims.h"
#include "kubelet/dra/cdi.h"
#include "kubelet/devices/allocations.h"
#include "kubelet/pod/shared_cpus.h"
#include "kubelet/spec/env_file.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Who waits for a container with stdin to run attaches to it then, and may come too late for its output. If it is over in a
 * moment, that must be the first thing that is heard of it: `kubectl run -i` prints its log then. Kubernetes' kubelet looks at
 * its containers each second. */
#define SETTLING_MS 1000
#define RETRY_MS 5000 /* a configuration that cannot work yet: a ConfigMap that is missing, ... */

static void create_fails(struct pod *p, const struct kube_object *o, struct pod_container_state *s, const char *reason,
                         const struct error *failure)
{
    const char *message = error_message(failure), *description = strstr(message, " desc = ");
    if (description && text_after(message, "rpc error: ")) /* Kubernetes shows the runtime's own words */
        message = description + strlen(" desc = ");
    cleanup_free char *outcome = mem_printf("could not start container %s: %s", s->name, reason);
    step_fail(outcome); /* the message may quote the container's environment */
    pthread_mutex_lock(&p->lock);
    pod_set_waiting(s, reason, message);
    s->held_until_ms = time_monotonic_ms() + RETRY_MS;
    s->has_turn = true;
    image_state_clear(&s->image); /* the next attempt looks for the image that the spec names then */
    cleanup_free char *path = pod_field_path(s);
    pthread_mutex_unlock(&p->lock);
    kubelet_event(p->kubelet, o->json, path, "Warning", "Failed", "Error: %s", message);
    pod_wake_after(p, RETRY_MS);
}

/* --- images --- */

/* The volume of the pod that this mount shows, if it is an image. */
static const cJSON *image_volume_of(const cJSON *pod, const cJSON *mount)
{
    const cJSON *volume = volume_find(pod, json_str_or(mount, "name", ""));
    return volume && volume_is_image(volume) ? volume : NULL;
}

/* The container waits for this image. True: the status says why. */
static bool waits_for(struct pod *p, const struct kube_object *o, struct pod_container_state *s,
                      const struct image_state *image)
{
    pthread_mutex_lock(&p->lock);
    cleanup_free char *path = pod_field_path(s);
    cleanup_free char *reason = mem_strdup(image->reason);
    bool told = !reason || (s->waiting_reason && strcmp(s->waiting_reason, reason) == 0);
    if (reason)
        pod_set_waiting(s, reason, image->message);
    pthread_mutex_unlock(&p->lock);
    if (!told)
        kubelet_event(p->kubelet, o->json, path, "Warning", "Failed", "Error: %s", reason);
    return reason != NULL;
}

/* Those of the container and of its volumes are looked for, and pulled, side by side. */
static bool images_are_here(struct pod *p, const struct kube_object *o, struct pod_container_state *s, const cJSON *spec)
{
    bool all = true, said = false;
    const cJSON *m;
    cJSON_ArrayForEach(m, json_get(spec, "volumeMounts"))
    {
        const struct image_state *state;
        const cJSON *volume = image_volume_of(o->json, m);
        if (!volume || image_volume_mounted(&p->kubelet->volumes, o->json, volume) ||
            pod_volume_image(p, o, volume, &state))
            continue;
        all = false;
        said = said || waits_for(p, o, s, state);
    }
    if (pod_container_image(p, o, s, spec)) {
        pthread_mutex_lock(&p->lock);
        if (said) /* it holds up no other container, and may name another image by the next attempt */
            image_state_clear(&s->image);
        pthread_mutex_unlock(&p->lock);
        return all;
    }
    if (!said)
        waits_for(p, o, s, &s->image);
    return false;
}

/* Mounts the container's image volumes, once their images are present. */
static bool mount_images(struct pod *p, const struct kube_object *o, const cJSON *spec, struct error **err)
{
    const cJSON *m;
    cJSON_ArrayForEach(m, json_get(spec, "volumeMounts"))
    {
        const cJSON *volume = image_volume_of(o->json, m);
        if (volume && !pod_mount_image(p, o, volume, err)) {
            error_wrap(err, "ImageVolumeMountFailed");
            return false;
        }
    }
    return true;
}

/* --- mounts --- */

/* /etc/hosts of the pod: all its containers share one file, written when the first starts. */
static bool hosts_file(struct pod *p, const cJSON *pod, const char *ips, char **path, struct error **err)
{
    cleanup_free char *dir = volumes_pod_dir(&p->kubelet->volumes, p->uid);
    *path = mem_printf("%s/etc-hosts", dir);
    cleanup_buf struct buf text = {0}, host = {0}, domain = {0};
    if (pod_host_network(pod)) {
        buf_adds(&text, "# Kubernetes-managed hosts file (host network).\n");
        buf_read_file(&text, "/etc/hosts", NULL);
    } else {
        buf_adds(&text, "# Kubernetes-managed hosts file.\n"
                        "127.0.0.1\tlocalhost\n"
                        "::1\tlocalhost ip6-localhost ip6-loopback\n"
                        "fe00::0\tip6-localnet\n"
                        "fe00::0\tip6-mcastprefix\n"
                        "fe00::1\tip6-allnodes\n"
                        "fe00::2\tip6-allrouters\n");
        pod_hostname(pod, p->kubelet->translate.cluster_domain, &host, &domain);
        cleanup_free char *list = mem_strdup(ips ? ips : "");
        char *save = NULL;
        for (char *ip = strtok_r(list, ",", &save); ip; ip = strtok_r(NULL, ",", &save)) {
            if (domain.len)
                buf_printf(&text, "%s\t%s.%s\t%s\n", ip, buf_str(&host), buf_str(&domain), buf_str(&host));
            else
                buf_printf(&text, "%s\t%s\n", ip, buf_str(&host));
        }
    }
    const cJSON *alias, *name;
    const cJSON *aliases = json_path(pod, "spec.hostAliases");
    if (cJSON_GetArraySize(aliases))
        buf_adds(&text, "\n# Entries added by HostAliases.\n");
    cJSON_ArrayForEach(alias, aliases)
    {
        buf_adds(&text, json_str_or(alias, "ip", ""));
        cJSON_ArrayForEach(name, json_get(alias, "hostnames"))
        {
            if (cJSON_IsString(name))
                buf_printf(&text, "\t%s", name->valuestring);
        }
        buf_addc(&text, '\n');
    }
    /* In place, for containers that have it mounted already. */
    cleanup_close int fd = open(*path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644);
    if (fd < 0 || write(fd, text.data, text.len) != (ssize_t)text.len) {
        error_set_errno(err, errno, "write %s", *path);
        return false;
    }
    return true;
}

static bool mounts_path(const cJSON *container, const char *path)
{
    return json_find(json_get(container, "volumeMounts"), "mountPath", path);
}

static bool all_mounts(struct pod *p, const cJSON *pod, const cJSON *container, const struct env_list *env,
                       const char *ips, int restart_count, struct translate_mounts *out, struct error **err)
{
    if (!volumes_mounts(&p->kubelet->volumes, pod, container, env, out, err))
        return false;
    if (!mounts_path(container, "/etc/hosts")) {
        cleanup_free char *hosts = NULL;
        if (!hosts_file(p, pod, ips, &hosts, err))
            return false;
        translate_mounts_add(out, hosts, "/etc/hosts", false, NULL);
    }
    const char *path = json_str_or(container, "terminationMessagePath", "/dev/termination-log");
    if (*path) {
        cleanup_free char *pod_dir = volumes_pod_dir(&p->kubelet->volumes, p->uid);
        cleanup_free char *dir = mem_printf("%s/containers/%s", pod_dir, json_str_or(container, "name", ""));
        cleanup_free char *file = mem_printf("%s/%d", dir, restart_count);
        if (!make_directories(dir, 0750, err))
            return false;
        /* Any user of the container may write its last words. */
        cleanup_close int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0666);
        if (fd < 0 || fchmod(fd, 0666) != 0) {
            error_set_errno(err, errno, "create %s", file);
            return false;
        }
        translate_mounts_add(out, file, path, false, NULL);
    }
    return true;
}

/* The container's claimed devices: named in *cdi for the runtime or, if that would ignore them, added to env and mounts. */
static bool claimed_devices(struct pod *p, const char *container, struct env_list *env, struct translate_mounts *mounts,
                            cJSON *cdi, struct error **err)
{
    pthread_mutex_lock(&p->lock);
    cleanup_object struct kube_object *o = kube_object_ref(p->object); /* with the spec's resources, also during a resize */
    pthread_mutex_unlock(&p->lock);
    bool supported = true;
    if (!dra_prepare_container(p->kubelet->claims, o->json, pod_find_container(o->json, container, NULL), cdi, err) ||
        (cdi->child && !cri_supports_cdi(&p->kubelet->cri, &supported, err)))
        return false;
    if (supported)
        return true;
    cleanup_json cJSON *specs = cdi_load_specs();
    bool ok = cdi_inject(specs, cdi, env, mounts, err);
    while (cdi->child)
        cJSON_DeleteItemFromArray(cdi, 0);
    return ok;
}

static bool service_env(struct pod *p, const cJSON *pod, struct env_list *out, struct error **err)
{
    enum { AGE_MS = 1000 };
    const char *ns = json_str_or(pod, "metadata.namespace", "");
    /* The Services that were there before the pod are in its environment. */
    int64_t known_ms = p->first_seen_ms ? time_monotonic_ms() - p->first_seen_ms : AGE_MS;
    bool has_api = true;
    if (json_bool(pod, "spec.enableServiceLinks", true)) {
        /* A static pod runs without an API, too. */
        cleanup_object struct kube_object *own = object_cache_get(p->kubelet->objects, "services", ns, NULL, known_ms < AGE_MS ? known_ms : AGE_MS,
                                                                     p->is_static ? NULL : err);
        if (!own && !p->is_static)
            return false;
        has_api = own != NULL;
        if (own)
            env_add_services(out, own->json, NULL);
    }
    if (env_get(out, "KUBERNETES_SERVICE_HOST") || (p->is_static && !has_api))
        return true;
    cleanup_object struct kube_object *of_default =
        object_cache_get(p->kubelet->objects, "services", "default", NULL, 10000, p->is_static ? NULL : err);
    if (!of_default)
        return p->is_static;
    env_add_services(out, of_default->json, "kubernetes");
    return true;
}

static bool check_run_as_non_root(struct pod *p, const cJSON *pod, const cJSON *container, const char *image,
                                  struct error **err)
{
    if (!non_root_depends_on_image(pod, container))
        return non_root_check_spec(pod, container, err);
    int64_t uid = -1;
    cleanup_free char *username = NULL;
    return cri_image_user(&p->kubelet->cri, image, &uid, &username, err) && non_root_check_image(pod, container, uid, username, err);
}

/* --- postStart --- */

struct post_start {
    struct pod *pod;
    struct kube_object *object;
    char *container, *id;
};

static void end_post_start(void *arg, const struct wait_outcome *outcome)
{
    struct post_start *j = arg;
    struct pod *p = j->pod;
    bool ok = !hook_has_failed(outcome);
    pthread_mutex_lock(&p->lock);
    struct pod_container_state *s = pod_state(p, j->container);
    cleanup_free char *path = NULL;
    if (s && s->instance && strcmp(s->instance, j->id) == 0) {
        s->post_start_running = false;
        path = pod_field_path(s);
        if (!ok) {
            free(s->kill_reason);
            s->kill_reason = mem_strdup("FailedPostStartHook");
        }
    }
    pthread_mutex_unlock(&p->lock);
    if (!ok)
        kubelet_event(p->kubelet, j->object->json, path, "Warning", "FailedPostStartHook", "PostStartHook failed");
    pod_wake(p);
    pod_unref(p);
    kube_object_unref(j->object);
    free(j->container);
    free(j->id);
    free(j);
}

static void begin_post_start(struct pod *p, const struct kube_object *o, const char *container, const char *id)
{
    struct post_start *j = mem_alloc(sizeof(*j));
    j->pod = pod_ref(p);
    j->object = kube_object_ref((struct kube_object *)o);
    j->container = mem_strdup(container);
    j->id = mem_strdup(id);
    const cJSON *spec = pod_find_container(o->json, container, NULL);
    pod_wait_hook((struct waiter){p, j->id, end_post_start, j}, spec, json_path(spec, "lifecycle.postStart"), 0);
}

/* --- */

static int next_restart_count(struct pod *p, const struct kube_object *o, const struct pod_container_state *s)
{
    const struct runtime_container *last = pod_instance(p, s->name, NULL);
    if (last)
        return last->restart_count + 1;
    /* The runtime lost its dead containers: go on from what was reported. */
    const cJSON *e;
    cJSON_ArrayForEach(e, json_get(pod_reported_status(p, o), container_kind_status(s->kind)))
    {
        if (strcmp(json_str_or(e, "name", ""), s->name) == 0 && json_str(e, "containerID"))
            return (int)json_int(e, "restartCount", 0) + 1;
    }
    return 0;
}

static void set_instance(struct pod *p, struct pod_container_state *s, const char *id)
{
    pthread_mutex_lock(&p->lock);
    free(s->instance);
    s->instance = mem_strdup(id);
    pthread_mutex_unlock(&p->lock);
}

bool pod_start_container(struct pod *p, const struct kube_object *o, struct pod_container_state *s, const cJSON *spec,
                         const struct runtime_sandbox *sandbox)
{
    struct kubelet *k = p->kubelet;
    cleanup_error struct error *failure = NULL;
    if (!images_are_here(p, o, s, spec))
        return false;
    /* As in Kubernetes, a start that has pulled its image goes on with it. If the spec has another by now, the next sync replaces it. */
    cleanup_json cJSON *as_pulled = strcmp(s->image.name, json_str_or(spec, "image", "")) != 0 ? json_dup(spec) : NULL;
    if (as_pulled) {
        json_set_str(as_pulled, "image", s->image.name);
        spec = as_pulled;
        pod_wake(p);
    }
    int64_t began_us = time_monotonic_us();
    if (!mount_images(p, o, spec, &failure)) {
        create_fails(p, o, s, "CreateContainerError", failure);
        return false;
    }
    pthread_mutex_lock(&p->lock);
    struct downward_source downward;
    pod_downward(p, o, &downward);
    cleanup_free char *ips = mem_strdup(downward.pod_ips);
    downward.pod_ips = ips;
    const char *target_name = json_str(spec, "targetContainerName");
    const struct runtime_container *target =
        target_name && *target_name ? pod_instance(p, target_name, sandbox->id) : NULL;
    cleanup_free char *target_id = target ? mem_strdup(target->id) : NULL;
    /* Created, but we died before it was started: its number is free. One of an earlier sandbox may have run when the node lost its power. */
    const struct runtime_container *leftover = pod_instance(p, s->name, sandbox->id);
    cleanup_free char *unstarted =
        leftover && leftover->state == CONTAINER_CREATED ? mem_strdup(leftover->id) : NULL;
    int restart_count = unstarted ? leftover->restart_count : next_restart_count(p, o, s);
    cleanup_free char *image = mem_strdup(s->image.ref);
    cleanup_free char *path = pod_field_path(s);
    pthread_mutex_unlock(&p->lock);
    p->listing_outdated = true;
    if (unstarted)
        cri_remove_container(&k->cri, unstarted, NULL);

    cleanup_free char *empty_dirs = empty_dir_volumes_path(&k->volumes, p->uid);
    downward.empty_dirs = empty_dirs;
    downward.read_env_file = env_file_read;
    cleanup_env struct env_list services = {0}, env = {0};
    cleanup_mounts struct translate_mounts mounts = {0};
    cleanup_arena struct arena a = {0};
    cri_container_config *config = NULL;
    cleanup_json cJSON *cdi = cJSON_CreateArray();
    cleanup_json cJSON *allocated = allocations_of(k->allocations, p->uid), *annotations = cJSON_CreateObject();
    const cJSON *grants = json_get(allocated, s->name);
    cleanup_json cJSON *with_groups = volumes_add_groups(&k->volumes, o->json);
    struct translate_container_input in = {with_groups ? with_groups : o->json, spec, restart_count, image, &env, &mounts, target_id, .users = {0},
                                           .recursive_read_only = runtime_handler_has_recursive_read_only(k, sandbox->handler)};
    if (!container_check_target(spec, target_id != NULL, &failure) ||
        !pod_user_namespace(p, o->json, &in.users, &failure) || !service_env(p, o->json, &services, &failure) ||
        !env_build(&downward, spec, k->objects, &services, &env, &failure) ||
        !check_run_as_non_root(p, o->json, spec, image, &failure) || !user_namespace_check_ids(spec, &failure) ||
        !all_mounts(p, o->json, spec, &env, ips, restart_count, &mounts, &failure) ||
        !allocations_inject(k->allocations, grants, &env, &mounts, cdi, annotations, &failure) ||
        !claimed_devices(p, s->name, &env, &mounts, cdi, &failure) ||
        !(config = translate_container(&a, &k->translate, &in, &failure)) ||
        !translate_image_user(&a, &k->cri, image, config, &failure)) {
        create_fails(p, o, s, "CreateContainerConfigError", failure);
        return false;
    }
    translate_cdi_devices(&a, cdi, config);
    if (annotations->child)
        translate_annotations(&a, annotations, config);
    cleanup_free char *shared_cpus = allocations_shared_cpus(k->allocations);
    if (shared_cpus)
        config->linux->resources->cpuset_cpus = arena_strdup(&a, json_str_or(grants, "cpu.cpus", shared_cpus));
    if (cpu_quota_is_waived(p, s->name))
        config->linux->resources->cpu_quota = config->linux->resources->cpu_period = 0;
    cleanup_free char *log_dir = pod_log_dir(o->json);
    cleanup_free char *container_logs = mem_printf("%s/%s", log_dir, s->name);
    cleanup_free char *log_path = mem_printf("%s/%s", log_dir, config->log_path);
    cleanup_free char *cgroup = cgroups_pod_path(k->cgroups, pod_qos_class(o->json), p->uid);
    cri_sandbox_config *sandbox_config = pod_sandbox_config(k, &a, o->json, sandbox->attempt, cgroup);
    translate_sandbox_users(&a, in.users, sandbox_config);
    cleanup_free char *id = NULL;
    if (!log_directory_create(container_logs, &failure) ||
        !cri_create_container(&k->cri, sandbox->id, config, sandbox_config, &id, &failure)) {
        pthread_mutex_lock(&p->lock);
        image_state_fail(&s->image, failure);
        pthread_mutex_unlock(&p->lock);
        create_fails(p, o, s, "CreateContainerError", failure);
        return false;
    }
    kubelet_event(k, o->json, path, "Normal", "Created", "Created container: %s", s->name);
    set_instance(p, s, id); /* its end may be told before its start returns */
    if (!cri_start_container(&k->cri, id, &failure)) {
        set_instance(p, s, NULL);
        create_fails(p, o, s, "RunContainerError", failure);
        s->has_turn = false; /* the next one comes after its back-off */
        return false;
    }
    kubelet_event(k, o->json, path, "Normal", "Started", "Started container %s", s->name);
    kubelet_metrics_started_container();
    step_phase("start-container", s->name, began_us, NULL);
    step_summarize("%s container %s", restart_count ? "restarted" : "started", s->name);
    log_debug(1, "Started container", "pod", p->key, "container", s->name, "id", id);
    log_directory_link(o->json, s->name, id, log_path);

    bool hook = json_path(spec, "lifecycle.postStart") != NULL;
    pthread_mutex_lock(&p->lock);
    s->started = !json_get(spec, "startupProbe");
    s->ready = !json_get(spec, "readinessProbe");
    s->post_start_running = hook;
    s->settling_until_ms = json_bool(spec, "stdin", false) ? time_monotonic_ms() + SETTLING_MS : 0;
    pod_set_applied(s, o->json, spec);
    s->probing = 0;
    free(s->kill_reason);
    s->kill_reason = NULL;
    s->has_turn = false;
    image_state_clear(&s->image); /* the next start looks again, as its pull policy says */
    pod_set_waiting(s, NULL, NULL);
    pthread_mutex_unlock(&p->lock);
    if (hook)
        begin_post_start(p, o, s->name, id);
    return true;
}
