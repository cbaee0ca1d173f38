/* Which containers of a pod should run, and in which order they come up.
 * https://kubernetes.io/docs/concepts/workloads/pods/init-containers/
 * https://kubernetes.io/docs/concepts/workloads/pods/sidecar-containers/ */
#include "common/api/improvement.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/trace/span_step.h"
#include "common/base/timefmt.h"
#include "common/client/offline.h"
#include "common/pod/sandbox.h"
#include "kubelet/csi/csi.h"
#include "kubelet/cri/bundled_images.h"
#include "kubelet/cri/image_store.h"
#include "kubelet/files/node_resolver.h"
#include "kubelet/files/resolv.h"
#include "kubelet/metrics.h"
#include "kubelet/pod/allocate.h"
#include "kubelet/pod/interface.h"
#include "kubelet/files/log_directory.h"
#include "kubelet/pod/pod.h"
#include "kubelet/pod/resize.h"
#include "kubelet/pod/restart_all.h"
#include "kubelet/pod/runtime_handler.h"
#include "kubelet/pod/user_namespace.h"
#include "kubelet/credential/pod_certificate.h"
#include "kubelet/dra/claims.h"
#include "kubelet/devices/allocations.h"
#include "kubelet/pod/shared_cpus.h"
#include <string.h>
#include <unistd.h>

static const struct backoff_limits retry_limits = {500, 122000};

/* --- trying again what failed for the whole pod (volumes, sandbox) --- */

static bool retry_waits(struct pod *p)
{
    int64_t now = time_now_micros() / 1000, remaining = 0;
    pthread_mutex_lock(&p->lock);
    bool waits = p->retry_failed_ms && backoff_active(&p->retry, retry_limits, p->retry_failed_ms, now, &remaining);
    pthread_mutex_unlock(&p->lock);
    if (waits)
        pod_wake_after(p, remaining);
    return waits;
}

static void retry_later(struct pod *p)
{
    int64_t now = time_now_micros() / 1000;
    pthread_mutex_lock(&p->lock);
    backoff_next(&p->retry, retry_limits, now, now);
    p->retry_failed_ms = now;
    int64_t delay = p->retry.delay_ms;
    pthread_mutex_unlock(&p->lock);
    pod_wake_after(p, delay);
}

static void retry_over(struct pod *p)
{
    pthread_mutex_lock(&p->lock);
    p->retry = (struct backoff){0};
    p->retry_failed_ms = 0;
    pthread_mutex_unlock(&p->lock);
}

/* --- the sandbox --- */

cri_sandbox_config *pod_sandbox_config(struct kubelet *k, struct arena *a, const cJSON *pod, uint32_t attempt, const char *cgroup)
{
    struct translate_node node = k->translate;
    cleanup_buf struct buf resolv = {0};
    if (k->resolv_conf) {
        resolv_conf_read(k->resolv_conf, &resolv);
        if (!pod_host_network(pod))
            node_resolver_adapt_for_pod(&resolv);
        node.resolv_conf = buf_str(&resolv);
    }
    return translate_sandbox(a, &node, pod, attempt, cgroup);
}

bool pod_user_namespace(struct pod *p, const cJSON *pod, struct id_range *users, struct error **err)
{
    const struct user_namespace_options options = {p->kubelet->root_dir, "/etc", p->kubelet->ids_per_pod};
    *users = (struct id_range){0};
    return json_bool(pod, "spec.hostUsers", true) || user_namespace_ensure(&options, p->uid, users, err);
}

/* The runtime would try to pull it. */
static bool ensure_sandbox_image(struct kubelet *k, struct error **err)
{
    if (!bundled_images_include(k->bundled_images, k->sandbox_image))
        return true;
    cleanup_free char *id = bundled_images_ensure(k->bundled_images, &k->cri, k->sandbox_image, err);
    return id != NULL;
}

static bool run_sandbox(struct pod *p, const cJSON *pod, struct arena *a, cri_sandbox_config *config, struct error **err)
{
    cleanup_free char *handler = runtime_handler_choose(p->kubelet, pod, err), *id = NULL;
    struct id_range users;
    if (!handler || !pod_user_namespace(p, pod, &users, err) || !ensure_sandbox_image(p->kubelet, err))
        return false;
    translate_sandbox_users(a, users, config);
    struct error *failure = NULL;
    if (cri_run_sandbox(&p->kubelet->cri, config, handler, &id, &failure))
        return true;
    if (image_store_is_damaged(error_message(failure)))
        bundled_images_repair(p->kubelet->bundled_images, p->kubelet->sandbox_image);
    error_move(err, failure);
    return false;
}

static void check_dns(struct kubelet *k, struct arena *a, const cJSON *pod, cri_sandbox_config *config)
{
    const char *warning = translate_limit_dns(a, config), *servers = k->translate.cluster_dns;
    if (warning)
        kubelet_event(k, pod, NULL, "Warning", "DNSConfigForming", "%s", warning);
    if (pod_wants_cluster_dns(pod) && !(servers && *servers))
        kubelet_event(k, pod, NULL, "Warning", "MissingClusterDNS",
                      "kubelet does not have ClusterDNS IP configured and cannot create Pod using \"ClusterFirst\" policy. "
                      "Falling back to \"Default\" policy.");
}

static void report_improvements(struct kubelet *k, const cJSON *pod)
{
    if (json_path(pod, "spec.securityContext.runAsGroup") && !json_path(pod, "spec.securityContext.runAsUser"))
        kubelet_event(k, pod, NULL, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
                      "The pod has runAsGroup without runAsUser. Kubernetes with containerd would fail to create its sandbox.");
    const cJSON *container, *port;
    cJSON_ArrayForEach(container, json_path(pod, "spec.initContainers"))
    {
        cJSON_ArrayForEach(port, json_get(container, "ports"))
        {
            if (json_int(port, "hostPort", 0) && !pod_host_network(pod))
                kubelet_event(k, pod, NULL, "Warning", REASON_DIFFERS_FROM_KUBERNETES,
                              "An init container's hostPort is published. Kubernetes 1.34 would ignore it.");
        }
    }
}

/* Called by the worker: the current sandbox, made anew when it is missing or broken. NULL: not yet. */
static const struct runtime_sandbox *ensure_sandbox(struct pod *p, const struct kube_object *o)
{
    struct kubelet *k = p->kubelet;
    const struct runtime_sandbox *current = pod_current_sandbox(p);
    if (current && current->ready && (pod_host_network(o->json) || (current->ip && !pod_interface_was_deleted(current->id))))
        return current;
    if (current && current->ready && !current->has_status) { /* its status could not be read: not a reason to end it */
        pod_wake_after(p, 1000);
        return NULL;
    }
    cleanup_error struct error *failure = NULL;
    uint32_t attempt = current ? current->attempt + 1 : 0;
    if (current) {
        if (!current->ready && pod_empty_sandbox(p, o)) /* one that has only lost its network is replaced at once */
            return NULL;
        kubelet_event(k, o->json, NULL, "Normal", "SandboxChanged",
                      "Pod sandbox changed, it will be killed and re-created.");
        for (size_t i = 0; i < p->sandboxes.count; i++) {
            if (!cri_stop_sandbox(&k->cri, p->sandboxes.items[i].id, &failure)) {
                log_warn("Could not stop a sandbox", "pod", p->key, "err", error_message(failure));
                retry_later(p);
                return NULL;
            }
        }
        pod_refresh_runtime(p, NULL); /* its containers have ended; `current` is not valid any more */
        if (pod_is_done(p, o)) {
            pod_wake(p);
            return NULL;
        }
    }
    pthread_mutex_lock(&k->runtime_lock);
    cleanup_free char *not_ready = mem_strdup(k->network_not_ready);
    pthread_mutex_unlock(&k->runtime_lock);
    if (not_ready && !pod_host_network(o->json)) {
        if (!p->network_waiting_told)
            kubelet_event(k, o->json, NULL, "Warning", "NetworkNotReady", "network is not ready: container runtime network not ready: %s",
                          not_ready);
        p->network_waiting_told = true;
        pod_wake_after(p, 2000); /* and at once when the network is there */
        return NULL;
    }
    cleanup_arena struct arena a = {0};
    cleanup_free char *cgroup = cgroups_pod_path(k->cgroups, pod_qos_class(o->json), p->uid);
    cri_sandbox_config *config = pod_sandbox_config(k, &a, o->json, attempt, cgroup);
    check_dns(k, &a, o->json, config);
    if (k->policy_gate && !pod_host_network(o->json))
        policy_gate_prefetch(k->policy_gate, &p->policy_pass);
    int64_t began_us = time_monotonic_us();
    if (!sandbox_check_hostname(config->hostname, &failure) || !run_sandbox(p, o->json, &a, config, &failure)) {
        kubelet_event(k, o->json, NULL, "Warning", "FailedCreatePodSandBox", "Failed to create pod sandbox: %s",
                      error_message(failure));
        step_phase("sandbox", NULL, began_us, error_message(failure));
        step_fail("could not create the sandbox");
        retry_later(p);
        return NULL;
    }
    retry_over(p);
    report_improvements(k, o->json);
    kubelet_metrics_started_pod();
    step_phase("sandbox", NULL, began_us, NULL);
    step_summarize("created the sandbox");
    if (!pod_refresh_runtime(p, &failure)) {
        log_warn("Could not list a pod's containers", "pod", p->key, "err", error_message(failure));
        pod_wake_after(p, 1000);
        return NULL;
    }
    current = pod_current_sandbox(p);
    if (!current || !current->ready)
        pod_wake_after(p, 200);
    return current && current->ready ? current : NULL;
}

/* Another volume may just be leaving the node, so the pod is given up only after Kubernetes' timeout for mounts. */
static void wait_for_attach_limit(struct pod *p, const struct kube_object *o, const struct error *failure)
{
    enum { PATIENCE_MS = 123000 };
    int64_t now = time_monotonic_ms();
    if (!p->attach_deadline_ms)
        p->attach_deadline_ms = now + PATIENCE_MS;
    if (now >= p->attach_deadline_ms) {
        cleanup_free char *message = mem_printf("Node has reached its volume attachment limit, rejecting pod. %s", error_message(failure));
        pod_reject(p, o, CSI_ATTACH_LIMIT, message);
    }
    pod_wake_after(p, p->attach_deadline_ms - now);
}

/* --- containers --- */

enum { FAILED_TURN_MS = 10000 }; /* after which Kubernetes repeats a failed sync */

static bool image_has_failed(const struct image_state *image)
{
    return image->pull_error || image->reason;
}

/* A restart whose image fails uses up its turn, so the image's reason alternates with CrashLoopBackOff until the longest back-off has
 * passed since the container's end. */
static bool shows_failed_image(struct pod *p, const struct pod_container_state *s, int64_t ended_ms, int64_t now)
{
    if (!image_has_failed(&s->image) || now - ended_ms >= container_backoff.max_ms)
        return image_has_failed(&s->image);
    int64_t shown_ms = llabs(now - (s->turn_ms > s->image.failed_ms ? s->turn_ms : s->image.failed_ms));
    if (shown_ms < FAILED_TURN_MS)
        pod_wake_after(p, FAILED_TURN_MS - shown_ms);
    return shown_ms < FAILED_TURN_MS;
}

/* May a container that ended be started again yet? Otherwise says so and comes back when it may. */
static bool restart_waits(struct pod *p, const struct kube_object *o, struct pod_container_state *s,
                          const struct runtime_container *ended)
{
    int64_t now = time_now_micros() / 1000, ended_ms = ended->finished_at / 1000000, remaining = 0;
    if (ended_ms <= 0)
        ended_ms = ended->created_at / 1000000;
    if (s->has_turn || s->image.pulling || s->image.ref || shows_failed_image(p, s, ended_ms, now))
        return false; /* it was its turn already */
    if (!backoff_active(&s->restart_backoff, container_backoff, ended_ms, now, &remaining)) {
        s->turn_ms = now;
        if (image_has_failed(&s->image))
            pod_wake_after(p, FAILED_TURN_MS);
        backoff_next(&s->restart_backoff, container_backoff, ended_ms, now);
        int64_t max_ms = p->kubelet->max_restart_delay_ms;
        if (max_ms && s->restart_backoff.delay_ms > max_ms)
            s->restart_backoff.delay_ms = max_ms;
        return false;
    }
    char delay[32];
    backoff_text(s->restart_backoff.delay_ms, delay);
    cleanup_free char *message =
        mem_printf("back-off %s restarting failed container=%s pod=%s_%s(%s)", delay, s->name,
                   json_str_or(o->json, "metadata.name", ""), json_str_or(o->json, "metadata.namespace", ""), p->uid);
    pthread_mutex_lock(&p->lock);
    bool told = s->waiting_message && strcmp(s->waiting_message, message) == 0;
    pod_set_waiting(s, "CrashLoopBackOff", message);
    cleanup_free char *path = pod_field_path(s);
    pthread_mutex_unlock(&p->lock);
    if (!told)
        kubelet_event(p->kubelet, o->json, path, "Warning", "BackOff",
                      "Back-off restarting failed container %s in pod %s_%s(%s)", s->name,
                      json_str_or(o->json, "metadata.name", ""), json_str_or(o->json, "metadata.namespace", ""),
                      p->uid);
    pod_wake_after(p, remaining);
    return true;
}

/* Could it not be made or started a moment ago? Whatever wakes the pod meanwhile is no reason to try again. */
static bool start_held(struct pod *p, const struct pod_container_state *s)
{
    int64_t remaining = s->held_until_ms - time_monotonic_ms();
    if (s->held_until_ms && remaining > 0)
        pod_wake_after(p, remaining);
    return s->held_until_ms && remaining > 0;
}

/* Keeps the newest dead container of a name (for `kubectl logs --previous`), removes older ones with their logs. */
static void prune(struct pod *p, const char *name)
{
    bool seen_running = false, kept = false;
    for (size_t i = 0; i < p->containers.count; i++) {
        const struct runtime_container *c = &p->containers.items[i];
        if (strcmp(c->name, name) != 0)
            continue;
        if (c->state == CONTAINER_RUNNING && !seen_running) {
            seen_running = true;
        } else if (c->state == CONTAINER_EXITED) {
            if (!kept) {
                kept = true;
            } else {
                log_directory_remove(c->log_path);
                cri_remove_container(&p->kubelet->cri, c->id, NULL);
            }
        }
    }
}

static bool definition_changed(const struct runtime_container *c, const cJSON *spec)
{
    return c->hash && c->hash != container_hash(spec) && c->hash != container_former_hash(spec);
}

/* Stops a running container whose hook or probe has failed, or whose definition has changed. With the lock held. */
static void stop_if_unfit(struct pod *p, const struct kube_object *o, struct pod_container_state *s,
                          const struct pod_container *want, const struct runtime_container *c)
{
    enum { KILLED = 137 };
    int64_t grace = json_int(o->json, "spec.terminationGracePeriodSeconds", 30);
    cleanup_free char *message = NULL;
    if (s->kill_reason && strcmp(s->kill_reason, "FailedPostStartHook") == 0) {
        pod_kill_container(p, s, c->id, grace, "FailedPostStartHook");
    } else if (s->kill_reason) {
        const char *probe = strcmp(s->kill_reason, "startup") == 0 ? "startupProbe" : "livenessProbe";
        grace = json_int(json_get(want->spec, probe), "terminationGracePeriodSeconds", grace);
        /* It has failed, even if it answers TERM with exit code 0. */
        bool again = container_restarts(o->json, want, KILLED);
        message = mem_printf("Container %s failed %s probe%s", s->name, s->kill_reason, again ? ", will be restarted" : "");
        if (again)
            pod_restart_container(p, s, c->id, grace, message);
        else
            pod_kill_container(p, s, c->id, grace, message);
    } else if (want->kind != CONTAINER_INIT && definition_changed(c, want->spec)) {
        message = mem_printf("Container %s definition changed, will be restarted", s->name);
        pod_restart_container(p, s, c->id, grace, message);
    }
}

/* A container that is known to run: is it still the one that the pod wants, and alive? */
static void check_running(struct pod *p, const struct kube_object *o, struct pod_container_state *s,
                          const struct pod_container *want, const struct runtime_container *c)
{
    const cJSON *spec = want->spec;
    pthread_mutex_lock(&p->lock);
    if (!s->instance || strcmp(s->instance, c->id) != 0) {
        /* Found running (we were restarted): what was reported of this very container still holds. */
        free(s->instance);
        s->instance = mem_strdup(c->id);
        s->started = !json_get(spec, "startupProbe");
        s->ready = !json_get(spec, "readinessProbe");
        s->post_start_running = false;
        s->probing = 0;
        const cJSON *e;
        cJSON_ArrayForEach(e, json_get(pod_reported_status(p, o), container_kind_status(s->kind)))
        {
            const char *id = json_str(e, "containerID");
            const char *own = id ? strstr(id, "://") : NULL; /* after the runtime's name */
            if (own && strcmp(own + 3, c->id) == 0) {
                s->started = s->started || json_bool(e, "started", false);
                s->ready = s->ready || json_bool(e, "ready", false);
            }
        }
    }
    if (!s->stopping)
        stop_if_unfit(p, o, s, want, c);
    pthread_mutex_unlock(&p->lock);
}

/* Whether a container with stdin has run for long enough to be told so. */
static void expire_settling_period(struct pod *p, struct pod_container_state *s)
{
    int64_t remaining = s->settling_until_ms - time_monotonic_ms();
    if (!s->settling_until_ms)
        return;
    pthread_mutex_lock(&p->lock);
    if (remaining <= 0)
        s->settling_until_ms = 0;
    pthread_mutex_unlock(&p->lock);
    if (remaining > 0)
        pod_wake_after(p, remaining);
}

static bool was_started(struct pod *p, const struct kube_object *o, const struct pod_container *want)
{
    bool found = pod_instance(p, want->name, NULL) != NULL;
    pthread_mutex_lock(&p->lock);
    const cJSON *e;
    cJSON_ArrayForEach(e, json_get(pod_reported_status(p, o), container_kind_status(want->kind)))
    {
        found = found || (strcmp(json_str_or(e, "name", ""), want->name) == 0 && json_str(e, "containerID"));
    }
    pthread_mutex_unlock(&p->lock);
    return found;
}

/* It has ended, in whichever of the pod's sandboxes, and its restart policy leaves it at that. */
static bool container_is_done(struct pod *p, const struct kube_object *o, const struct pod_container *want)
{
    const struct runtime_container *c = pod_instance(p, want->name, NULL);
    return c && c->state == CONTAINER_EXITED && !container_restarts(o->json, want, c->exit_code) &&
           !pod_container_is_replaced(pod_state(p, want->name), c);
}

/* Starts it if it should run and does not. True when containers after it may come up. */
static bool bring_up(struct pod *p, const struct kube_object *o, const struct pod_container *want,
                     const struct runtime_sandbox *sandbox, bool initialized, bool *resized)
{
    struct pod_container_state *s = pod_state(p, want->name);
    struct runtime_container *c = pod_instance(p, want->name, sandbox->id);
    if (c && c->state == CONTAINER_RUNNING) {
        check_running(p, o, s, want, c);
        expire_settling_period(p, s);
        /* One that is being stopped keeps its old size until it has exited. */
        if (want->kind != CONTAINER_EPHEMERAL && (s->stopping || !pod_actuate(p, o, s, want->spec, c)))
            *resized = false;
        pthread_mutex_lock(&p->lock);
        bool up = want->kind == CONTAINER_SIDECAR ? s->started && !s->post_start_running : want->kind >= CONTAINER_MAIN;
        pthread_mutex_unlock(&p->lock);
        return up || initialized;
    }
    if (want->kind == CONTAINER_EPHEMERAL && !c && was_started(p, o, want))
        return true; /* once only, whatever became of it */
    if (want->kind == CONTAINER_MAIN && container_is_done(p, o, want))
        return true;
    if (c && c->state == CONTAINER_UNKNOWN) { /* the runtime lost sight of it: end it for certain, then start anew */
        pthread_mutex_lock(&p->lock);
        if (!s->stopping)
            pod_kill_container(p, s, c->id, 0, "Container is in unknown state, try killing it");
        pthread_mutex_unlock(&p->lock);
        return initialized;
    }
    if (want->kind == CONTAINER_INIT) {
        pthread_mutex_lock(&p->lock);
        if (p->resizing) /* it does not run, so it holds nothing of its old size */
            pod_set_applied(s, o->json, want->spec);
        pthread_mutex_unlock(&p->lock);
        if (initialized || (c && c->state == CONTAINER_EXITED && c->exit_code == 0 && !pod_container_is_replaced(s, c)))
            return true;
    }
    if (c && c->state == CONTAINER_EXITED) {
        if (want->kind != CONTAINER_SIDECAR && container_is_done(p, o, want))
            return want->kind >= CONTAINER_MAIN;
        bool was_tried = s->image.name && same_text(s->image.name, json_str_or(want->spec, "image", ""));
        if (definition_changed(c, want->spec) && !was_tried) /* a new image does not pay for the old one's crashes */
            s->restart_backoff = (struct backoff){0};
        if (start_held(p, s) || restart_waits(p, o, s, c))
            return initialized;
    }
    if (start_held(p, s))
        return initialized;
    bool ok = pod_start_container(p, o, s, want->spec, sandbox);
    if (ok)
        prune(p, want->name);
    expire_settling_period(p, s);
    bool no_wait = want->kind != CONTAINER_INIT && s->started && !s->post_start_running;
    return initialized || (ok && no_wait);
}

/* Its image is being pulled or has just arrived, or its postStart hook runs. The end of either wakes the pod. */
static bool is_starting(struct pod *p, const struct pod_container *want)
{
    pthread_mutex_lock(&p->lock);
    const struct pod_container_state *s = pod_state(p, want->name);
    bool starting = s->image.pulling || s->image.ref || s->post_start_running;
    pthread_mutex_unlock(&p->lock);
    return starting;
}

static void refresh_volumes(struct pod *p, const struct kube_object *o)
{
    enum { REFRESH_MS = 60000 };
    int64_t now = time_monotonic_ms();
    if (!volumes_need_refresh(o->json))
        return;
    if (p->refreshed_ms && now - p->refreshed_ms < REFRESH_MS) {
        pod_wake_after(p, REFRESH_MS - (now - p->refreshed_ms));
        return;
    }
    p->refreshed_ms = now;
    pod_wake_after(p, REFRESH_MS);
}

/* Changing an annotation or a label is the documented way to refresh a pod's volumes at once. */
static int64_t content_max_age(struct pod *p, const struct kube_object *o, bool is_running)
{
    cleanup_buf struct buf text = {0};
    static const char *const maps[] = {"metadata.annotations", "metadata.labels"};
    for (size_t i = 0; i < ARRAY_LEN(maps); i++)
        if (json_path(o->json, maps[i]))
            json_print(json_path(o->json, maps[i]), &text);
    uint64_t before = p->metadata_hash;
    p->metadata_hash = text_hash(TEXT_HASH_START, buf_str(&text));
    return !is_running ? 0 : before != p->metadata_hash ? VOLUMES_REFRESH_NOW : 5000;
}

static void sync_certificates(struct pod *p, const struct kube_object *o)
{
    struct kubelet *k = p->kubelet;
    if (!pod_has_certificates(o->json))
        return;
    struct node_agent *agent = __atomic_load_n(&k->agent, __ATOMIC_ACQUIRE);
    cleanup_object struct kube_object *node = agent ? k->node_object(agent) : NULL;
    struct certificate_progress progress = {.delay_ms = 1000};
    if (node)
        progress = pod_certificates_sync(&k->api, o->json, node->json, time_now_micros() / 1000);
    if (progress.answered)
        retry_over(p);
    if (progress.delay_ms)
        pod_wake_after(p, progress.delay_ms);
}

static bool waits_for_network_policies(struct pod *p, const struct kube_object *o, const struct runtime_sandbox *sandbox)
{
    struct kubelet *k = p->kubelet;
    if (!k->policy_gate || pod_host_network(o->json))
        return false;
    for (size_t i = 0; i < p->containers.count; i++)
        if (strcmp(p->containers.items[i].sandbox_id, sandbox->id) == 0)
            return false; /* it has passed already, perhaps before the kubelet restarted */
    cleanup_error struct error *warning = NULL;
    bool has_run = sandbox->attempt > 0 || (offline_is_active() && pod_has_run(o->json));
    const struct policy_gate_pod pod = {o, sandbox->ip, p->is_static, has_run};
    int64_t delay_ms = policy_gate_check(k->policy_gate, &p->policy_pass, &pod, &warning);
    if (warning)
        kubelet_event(k, o->json, NULL, "Warning", "NetworkPolicyNotReady", "%s", error_message(warning));
    if (delay_ms)
        pod_wake_after(p, delay_ms);
    return delay_ms != 0;
}

void pod_sync_containers(struct pod *p, const struct kube_object *o)
{
    struct kubelet *k = p->kubelet;
    sync_certificates(p, o);
    if (retry_waits(p))
        return;
    cleanup_error struct error *failure = NULL;
    cleanup_free char *cgroup = cgroups_pod_path(k->cgroups, pod_qos_class(o->json), p->uid);
    struct cgroup_limits limits;
    cgroup_pod_limits(o->json, k->pod_max_pids, &limits);
    limits.bounds = memory_qos_pod(&k->translate.memory_qos, o->json);
    if (cpu_quota_is_waived(p, NULL))
        limits.cpu_quota = -1;
    if (p->resizing)
        cgroup_limits_widen(&p->limits, &limits); /* first for what grows */
    else
        p->limits = limits;
    if (!user_namespace_check_ids(json_get(o->json, "spec"), &failure)) {
        kubelet_event(k, o->json, NULL, "Warning", "FailedCreatePodSandBox", "Failed to create pod sandbox: %s", error_message(failure));
        retry_later(p);
        return;
    }
    if (!cgroups_ensure_pod(k->cgroups, cgroup, &p->limits, &failure)) {
        kubelet_event(k, o->json, NULL, "Warning", "FailedCreatePodContainer",
                      "unable to ensure pod container exists: %s", error_message(failure));
        retry_later(p);
        return;
    }
    pthread_mutex_lock(&p->lock);
    struct downward_source downward;
    pod_downward(p, o, &downward);
    cleanup_free char *ips = mem_strdup(downward.pod_ips);
    downward.pod_ips = ips;
    const struct runtime_sandbox *was = pod_current_sandbox(p);
    bool running = was && was->ready;
    pthread_mutex_unlock(&p->lock);
    /* A first mount shows what the API has now: it may be a minute until it is renewed. */
    int64_t began_us = time_monotonic_us();
    bool mounted = volumes_ensure(&k->volumes, &downward, content_max_age(p, o, running), &failure);
    if (!running && json_path(o->json, "spec.volumes"))
        step_phase("volumes", NULL, began_us, mounted ? NULL : "FailedMount"); /* a driver may quote its secrets */
    if (!mounted) {
        step_fail("could not mount the volumes");
        bool is_full = error_is(failure, CSI_ATTACH_LIMIT);
        if (is_full && !was)
            wait_for_attach_limit(p, o, failure);
        else if (!is_full && *failure->reason)
            kubelet_event(k, o->json, NULL, "Warning", failure->reason, "%s", error_message(failure));
        if (!running) {
            retry_later(p);
            return;
        }
    }
    refresh_volumes(p, o);
    if (!running && !pod_allocate_devices(p, o)) {
        retry_later(p);
        return;
    }
    if (!running && !dra_prepare_pod(k->claims, o->json, &failure)) {
        kubelet_event(k, o->json, NULL, "Warning", "FailedPrepareDynamicResources",
                      "Failed to prepare dynamic resources: %s", error_message(failure));
        retry_later(p);
        return;
    }
    const struct runtime_sandbox *sandbox = ensure_sandbox(p, o);
    if (!sandbox || waits_for_network_policies(p, o, sandbox))
        return;

    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(o->json, &all);
    bool initialized = false;
    for (size_t i = 0; i < all.count; i++) {
        const struct runtime_container *c = pod_instance(p, all.items[i].name, sandbox->id);
        if (all.items[i].kind == CONTAINER_MAIN && c && !pod_instance_is_outdated(p, o->json, c))
            initialized = true;
    }
    bool resized = true;
    bool held = false; /* containers start one after the other, so each may rely on the postStart hooks before it */
    bool up = true; /* an init container waits for the one before, ephemeral ones for none */
    for (size_t i = 0; i < all.count; i++) {
        const struct runtime_container *c = pod_instance(p, all.items[i].name, sandbox->id);
        if ((!up && all.items[i].kind != CONTAINER_EPHEMERAL) || (held && !(c && c->state == CONTAINER_RUNNING)))
            continue;
        bool came_up = bring_up(p, o, &all.items[i], sandbox, initialized, &resized);
        up = came_up || all.items[i].kind >= CONTAINER_MAIN;
        held = held || is_starting(p, &all.items[i]);
    }
    if (p->resizing && resized)
        resized = pod_actuate_cgroup(p, o, cgroup, &limits);
    pod_resize_settle(p, o, resized);
}

bool pod_is_done(struct pod *p, const struct kube_object *o)
{
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(o->json, &all);
    bool any = false;
    for (size_t i = 0; i < all.count; i++) {
        bool done = container_is_done(p, o, &all.items[i]);
        if (all.items[i].kind == CONTAINER_INIT) {
            if (done && pod_instance(p, all.items[i].name, NULL)->exit_code != 0)
                return true; /* the pod failed in its initialization */
        } else if (all.items[i].kind == CONTAINER_MAIN) {
            if (!done)
                return false;
            any = true;
        }
    }
    return any;
}
