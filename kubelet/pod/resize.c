/* Resizes a pod in two steps: new resources are allocated if they fit the node (else the resize is
 * Deferred or Infeasible), then applied to each container by a CRI update or a restart. There is no
 * checkpoint file: a restarted kubelet recovers both from the pod's reported status. */
#include "kubelet/pod/resize.h"
#include "common/api/quantity.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/base/saturate.h"
#include "common/program/features.h"
#include "kubelet/devices/allocations.h"
#include "kubelet/pod/shared_cpus.h"
#include <string.h>

#define RETRY_MS 10000 /* what the runtime refused; room that may come without our seeing it */
#define WHOLE_POD "" /* in an allocation: spec.resources, under a name that no container can have */

static bool same_resources(const cJSON *a, const cJSON *b)
{
    static const char *const kinds[] = {"requests", "limits"};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        const cJSON *x = json_get(a, kinds[i]), *y = json_get(b, kinds[i]);
        if (cJSON_GetArraySize(x) != cJSON_GetArraySize(y))
            return false;
        const cJSON *amount;
        cJSON_ArrayForEach(amount, x) /* by value: the status may spell it otherwise than the spec */
        {
            struct quantity one, other;
            if (!json_equal(amount, json_get(y, amount->string)) &&
                !(cJSON_IsString(amount) && quantity_parse(amount->valuestring, &one) && json_map_str(y, amount->string) &&
                  quantity_parse(json_map_str(y, amount->string), &other) && one.nano == other.nano))
                return false;
        }
    }
    return true;
}

/* What the API was told that a container runs with; NULL if it never was. */
static const cJSON *reported(const cJSON *status, enum container_kind kind, const char *name)
{
    const cJSON *e;
    cJSON_ArrayForEach(e, json_get(status, container_kind_status(kind)))
    {
        if (strcmp(json_str_or(e, "name", ""), name) == 0 && json_str(e, "containerID"))
            return json_get(e, "resources");
    }
    return NULL;
}

static cJSON *copy_or_empty(const cJSON *resources)
{
    return cJSON_IsObject(resources) ? json_dup(resources) : cJSON_CreateObject();
}

/* --- allocation --- */

/* {"containers":[{"name":"c","resources":{...}}],"generation":2}, as events show it. */
static char *resize_text(const struct kube_object *o, const char *error)
{
    cleanup_json cJSON *text = cJSON_CreateObject();
    cJSON *list = json_ensure_array(text, "containers");
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(o->json, &all);
    for (size_t i = 0; i < all.count && all.items[i].kind != CONTAINER_EPHEMERAL; i++) {
        cJSON *e = cJSON_CreateObject();
        json_set_str(e, "name", all.items[i].name);
        json_set(e, "resources", copy_or_empty(json_get(all.items[i].spec, "resources")));
        cJSON_AddItemToArray(list, e);
    }
    if (json_path(o->json, "spec.resources"))
        json_set(text, "resources", json_dup(json_path(o->json, "spec.resources")));
    json_set_int(text, "generation", json_int(o->json, "metadata.generation", 0));
    if (error)
        json_set_str(text, "error", error);
    return json_text(text);
}

static void note_pending(struct pod *p, const struct kube_object *o, const char *reason, const char *message)
{
    pthread_mutex_lock(&p->lock);
    bool told = p->resize_reason && strcmp(p->resize_reason, reason) == 0;
    char *r = mem_strdup(reason), *m = mem_strdup(message);
    free(p->resize_reason);
    free(p->resize_message);
    p->resize_reason = r;
    p->resize_message = m;
    pthread_mutex_unlock(&p->lock);
    if (told || !version_reached(35))
        return;
    cleanup_free char *text = resize_text(o, message), *event = mem_printf("Resize%s", reason);
    kubelet_event(p->kubelet, o->json, NULL, "Warning", event, "Pod resize %s: %s", reason, text);
}

static void clear_pending(struct pod *p)
{
    free(p->resize_reason);
    free(p->resize_message);
    p->resize_reason = p->resize_message = NULL;
}

/* Does what the pod asks for now fit the node? Otherwise notes that it never will, or not yet. */
static bool fits(struct pod *p, const struct kube_object *o, const cJSON *given)
{
    struct kubelet *k = p->kubelet;
    struct pod_resources own, had, used;
    int64_t pods;
    pod_effective_resources(o->json, &own);
    pod_effective_resources(given, &had);
    cleanup_free char *static_policy = allocations_shared_cpus(k->allocations);
    if (static_policy && !strcmp(pod_qos_class(o->json), "Guaranteed") && own.cpu_request_milli != had.cpu_request_milli) {
        note_pending(p, o, "Infeasible", "Resize is infeasible for Guaranteed Pods alongside CPU Manager static policy");
        return false;
    }
    pods_used(k, p, &pods, &used);
    const struct {
        const char *name;
        int64_t own, had, used, capacity;
    } limits[] = {
        {"cpu", own.cpu_request_milli, had.cpu_request_milli, used.cpu_request_milli, k->allocatable_cpu_milli},
        {"memory", own.memory_request, had.memory_request, used.memory_request, k->allocatable_memory},
    };
    for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
        long long want = limits[i].own, others = limits[i].used, capacity = limits[i].capacity;
        if (capacity <= 0 || want <= limits[i].had)
            continue;
        if (want > capacity) {
            cleanup_free char *message = mem_printf("Node didn't have enough capacity: %s, requested: %lld, capacity: %lld",
                                                    limits[i].name, want, capacity);
            note_pending(p, o, "Infeasible", message);
            return false;
        }
        if (saturating_add(want, others) > capacity) {
            cleanup_free char *message =
                mem_printf("Node didn't have enough resource: %s, requested: %lld, used: %lld, capacity: %lld",
                           limits[i].name, want, others, capacity);
            note_pending(p, o, "Deferred", message);
            pod_wake_after(p, RETRY_MS);
            return false;
        }
    }
    return true;
}

static void set_pod_resources(cJSON *pod, const cJSON *resources)
{
    if (cJSON_GetArraySize(resources))
        json_set(pod, "spec.resources", json_dup(resources));
    else
        json_remove(pod, "spec.resources");
}

/* The object with the resources that are allocated in place of those that are asked for. With the lock held. */
static cJSON *with_allocation(const struct pod *p, const struct kube_object *o)
{
    cJSON *copy = json_dup(o->json);
    static const char *const lists[] = {"spec.initContainers", "spec.containers"};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        cJSON *c;
        cJSON_ArrayForEach(c, json_path(copy, lists[i]))
        {
            const cJSON *given = json_get(p->allocation, json_str_or(c, "name", ""));
            if (given)
                json_set(c, "resources", json_dup(given));
        }
    }
    set_pod_resources(copy, json_get(p->allocation, WHOLE_POD));
    return copy;
}

struct kube_object *pod_allocate(struct pod *p, const struct kube_object *o)
{
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(o->json, &all);
    pthread_mutex_lock(&p->lock);
    const cJSON *whole = json_path(o->json, "spec.resources");
    if (!p->allocation) {
        const cJSON *told = whole ? json_get(pod_reported_status(p, o), "resources") : NULL;
        p->applied = copy_or_empty(told ? told : whole);
        p->allocation = cJSON_CreateObject();
        json_map_set(p->allocation, WHOLE_POD, json_dup(p->applied));
    }
    bool differs = !same_resources(json_get(p->allocation, WHOLE_POD), whole);
    for (size_t i = 0; i < all.count && all.items[i].kind != CONTAINER_EPHEMERAL; i++) {
        const cJSON *wanted = json_get(all.items[i].spec, "resources");
        const cJSON *given = json_get(p->allocation, all.items[i].name);
        if (!given) { /* seen for the first time, or we were restarted */
            given = reported(pod_reported_status(p, o), all.items[i].kind, all.items[i].name);
            json_map_set(p->allocation, all.items[i].name, copy_or_empty(given ? given : wanted));
            given = json_get(p->allocation, all.items[i].name);
        }
        differs = differs || !same_resources(given, wanted);
    }
    cJSON *copy = differs ? with_allocation(p, o) : NULL;
    if (!differs) {
        clear_pending(p);
        kube_object_unref(p->effective);
        p->effective = NULL;
    }
    pthread_mutex_unlock(&p->lock);
    if (!differs)
        return kube_object_ref((struct kube_object *)o);

    if (!fits(p, o, copy)) {
        struct kube_object *given = kube_object_new(copy);
        pthread_mutex_lock(&p->lock);
        kube_object_unref(p->effective);
        p->effective = kube_object_ref(given);
        pthread_mutex_unlock(&p->lock);
        return given;
    }
    if (!p->resizing) { /* a restarted kubelet has not set them yet, and must not shrink them unchecked */
        cgroup_pod_limits(copy, p->kubelet->pod_max_pids, &p->limits);
        p->limits.bounds = memory_qos_pod(&p->kubelet->translate.memory_qos, copy);
    }
    cJSON_Delete(copy);
    pthread_mutex_lock(&p->lock);
    json_map_set(p->allocation, WHOLE_POD, copy_or_empty(whole));
    for (size_t i = 0; i < all.count && all.items[i].kind != CONTAINER_EPHEMERAL; i++)
        json_map_set(p->allocation, all.items[i].name, copy_or_empty(json_get(all.items[i].spec, "resources")));
    clear_pending(p);
    p->resizing = true;
    kube_object_unref(p->effective);
    p->effective = NULL;
    pthread_mutex_unlock(&p->lock);
    pods_weigh(p->kubelet);
    cleanup_free char *text = resize_text(o, NULL);
    if (version_reached(35))
        kubelet_event(p->kubelet, o->json, NULL, "Normal", "ResizeStarted", "Pod resize started: %s", text);
    return kube_object_ref((struct kube_object *)o);
}

struct kube_object *pod_as_allocated(struct pod *p, const struct kube_object *o)
{
    pthread_mutex_lock(&p->lock);
    cJSON *copy = p->effective ? with_allocation(p, o) : NULL;
    pthread_mutex_unlock(&p->lock);
    return copy ? kube_object_new(copy) : kube_object_ref((struct kube_object *)o);
}

/* What the container runs with; where that is not known, what it was given. */
static const cJSON *held_by_container(const struct pod *p, const char *name)
{
    for (size_t i = 0; i < p->state_count; i++)
        if (strcmp(p->states[i].name, name) == 0 && p->states[i].applied)
            return p->states[i].applied;
    return json_get(p->allocation, name);
}

void pod_held_resources(const struct pod *p, const cJSON *given, struct pod_resources *out)
{
    static const char *const lists[] = {"spec.initContainers", "spec.containers"};
    pod_effective_resources(given, out);
    cleanup_json cJSON *before = NULL;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        const cJSON *c;
        int index = -1;
        cJSON_ArrayForEach(c, json_path(given, lists[i]))
        {
            index++;
            const cJSON *held = held_by_container(p, json_str_or(c, "name", ""));
            if (!held || same_resources(held, json_get(c, "resources")))
                continue;
            if (!before)
                before = json_dup(given);
            json_set(cJSON_GetArrayItem(json_path(before, lists[i]), index), "resources", json_dup(held));
        }
    }
    if (p->applied && !same_resources(p->applied, json_path(given, "spec.resources"))) {
        if (!before)
            before = json_dup(given);
        set_pod_resources(before, p->applied);
    }
    if (!before)
        return;
    struct pod_resources had;
    pod_effective_resources(before, &had);
    if (had.cpu_request_milli > out->cpu_request_milli)
        out->cpu_request_milli = had.cpu_request_milli;
    if (had.memory_request > out->memory_request)
        out->memory_request = had.memory_request;
}

void pods_retry_resizes(struct kubelet *k)
{
    struct pod **list = pods_all(k);
    for (size_t i = 0; list[i]; i++) {
        pthread_mutex_lock(&list[i]->lock);
        bool waits = list[i]->resize_reason != NULL;
        pthread_mutex_unlock(&list[i]->lock);
        if (waits)
            pod_wake(list[i]);
    }
    pods_free_list(list);
}

/* --- actuation --- */

void pod_set_applied(struct pod_container_state *s, const cJSON *pod, const cJSON *spec)
{
    cJSON_Delete(s->pod_resources);
    s->pod_resources = copy_or_empty(json_path(pod, "spec.resources"));
    cJSON_Delete(s->applied);
    s->applied = copy_or_empty(json_get(spec, "resources"));
}

/* A container without a limit of its own has that of its pod. */
static bool inherits_new_limit(const struct pod_container_state *s, const cJSON *pod, const cJSON *spec,
                               const char *resource)
{
    return !json_get(json_path(spec, "resources.limits"), resource) &&
           strcmp(json_str_or(json_get(s->pod_resources, "limits"), resource, ""),
                  json_str_or(json_path(pod, "spec.resources.limits"), resource, "")) != 0;
}

static bool needs_restart(const struct pod_container_state *s, const cJSON *pod, const cJSON *spec)
{
    cleanup_json cJSON *was = cJSON_CreateObject();
    json_set(was, "resources", json_dup(s->applied));
    const cJSON *policy;
    cJSON_ArrayForEach(policy, json_get(spec, "resizePolicy"))
    {
        const char *resource = json_str_or(policy, "resourceName", "");
        if (strcmp(json_str_or(policy, "restartPolicy", ""), "RestartContainer") == 0 &&
            (container_resource(spec, false, resource) != container_resource(was, false, resource) ||
             container_resource(spec, true, resource) != container_resource(was, true, resource) ||
             inherits_new_limit(s, pod, spec, resource)))
            return true;
    }
    return false;
}

static void note_error(struct pod *p, char *message_taken)
{
    pthread_mutex_lock(&p->lock);
    free(p->resize_error);
    p->resize_error = message_taken;
    pthread_mutex_unlock(&p->lock);
    if (message_taken)
        pod_wake_after(p, RETRY_MS);
}

/* The kernel would kill a process to get below such a limit. */
static void check_usage(struct pod *p, const char *cgroup, const char *whose, int64_t limit, struct buf *problems)
{
    int64_t usage = limit > 0 ? cgroups_memory_usage(p->kubelet->cgroups, cgroup) : 0;
    if (limit > 0 && usage > limit)
        buf_printf(problems, "%sattempting to set %s memory limit (%lld) below current usage (%lld)", problems->len ? ", " : "", whose,
                   (long long)limit, (long long)usage);
}

/* Checks the pod's limit, and that of a container if c is not NULL. */
static bool is_below_usage(struct pod *p, const cJSON *pod, const struct runtime_container *c, int64_t limit)
{
    struct pod_resources whole;
    pod_effective_resources(pod, &whole);
    cleanup_free char *group = cgroups_pod_path(p->kubelet->cgroups, pod_qos_class(pod), p->uid);
    cleanup_buf struct buf problems = {0};
    if (whole.memory_limit != p->limits.memory)
        check_usage(p, group, "pod", whole.memory_limit, &problems);
    if (c) {
        cleanup_free char *own = cgroups_container_path(p->kubelet->cgroups, group, c->id), *whose = mem_printf("container \"%s\"", c->name);
        size_t before = problems.len;
        check_usage(p, own, whose, limit, &problems);
        if (before && problems.len > before) {
            note_error(p, mem_printf("cannot decrease memory limits: [%s]", buf_str(&problems)));
            return true;
        }
    }
    if (problems.len)
        note_error(p, mem_printf("cannot decrease memory limits: %s", buf_str(&problems)));
    return problems.len > 0;
}

bool pod_actuate(struct pod *p, const struct kube_object *o, struct pod_container_state *s, const cJSON *spec,
                 const struct runtime_container *c)
{
    struct kubelet *k = p->kubelet;
    pthread_mutex_lock(&p->lock);
    if (!s->applied) {
        const cJSON *told = reported(pod_reported_status(p, o), s->kind, s->name);
        s->applied = copy_or_empty(told ? told : json_get(spec, "resources"));
        s->pod_resources = copy_or_empty(p->applied);
    }
    bool same = same_resources(s->applied, json_get(spec, "resources")) &&
                !inherits_new_limit(s, o->json, spec, "cpu") && !inherits_new_limit(s, o->json, spec, "memory");
    bool restart = !same && needs_restart(s, o->json, spec);
    bool limited = json_map_str(json_get(s->applied, "limits"), "cpu") != NULL;
    if (!same)
        p->resizing = true;
    if (restart && !s->stopping) {
        cleanup_free char *message = mem_printf("Container %s resize requires restart", s->name);
        s->restart_backoff = (struct backoff){0}; /* it counts for one size only */
        pod_restart_container(p, s, c->id, json_int(o->json, "spec.terminationGracePeriodSeconds", 30), message);
    }
    pthread_mutex_unlock(&p->lock);
    if (same || restart)
        return same;

    cleanup_arena struct arena a = {0};
    cri_resources *resources = translate_resources(&a, &k->translate, o->json, spec, true);
    if (!resources->cpu_quota && limited) {
        resources->cpu_quota = -1; /* zero leaves the old limit; where there is none, crun 1.8 refuses anything else */
        resources->cpu_period = CPU_PERIOD_US;
    }
    if (cpu_quota_is_waived(p, s->name))
        resources->cpu_quota = resources->cpu_period = 0;
    if (!resources->memory_limit_in_bytes)
        resources->memory_limit_in_bytes = -1;
    if (is_below_usage(p, o->json, c, resources->memory_limit_in_bytes))
        return false;
    cleanup_error struct error *failure = NULL;
    if (!cri_update_resources(&k->cri, c->id, resources, &failure)) {
        log_warn("Could not resize a container", "pod", p->key, "container", s->name, "err", error_message(failure));
        note_error(p, mem_strdup(error_message(failure)));
        return false;
    }
    note_error(p, NULL);
    pthread_mutex_lock(&p->lock);
    pod_set_applied(s, o->json, spec);
    pthread_mutex_unlock(&p->lock);
    return true;
}

bool pod_actuate_cgroup(struct pod *p, const struct kube_object *o, const char *cgroup,
                        const struct cgroup_limits *limits)
{
    const cJSON *whole = json_path(o->json, "spec.resources");
    if (whole && is_below_usage(p, o->json, NULL, 0))
        return false;
    cleanup_error struct error *failure = NULL;
    if (!cgroups_ensure_pod(p->kubelet->cgroups, cgroup, limits, &failure)) {
        note_error(p, mem_strdup(error_message(failure)));
        return false;
    }
    p->limits = *limits;
    note_error(p, NULL);
    pthread_mutex_lock(&p->lock);
    cJSON_Delete(p->applied);
    p->applied = copy_or_empty(whole);
    pthread_mutex_unlock(&p->lock);
    return true;
}

void pod_resize_settle(struct pod *p, const struct kube_object *o, bool done)
{
    pthread_mutex_lock(&p->lock);
    bool over = p->resizing && done;
    if (over)
        p->resizing = false;
    pthread_mutex_unlock(&p->lock);
    if (!over)
        return;
    pods_retry_resizes(p->kubelet); /* what it has let go of, others may wait for */
    cleanup_free char *text = resize_text(o, NULL);
    kubelet_event(p->kubelet, o->json, NULL, "Normal", "ResizeCompleted", "Pod resize completed: %s", text);
}

/* --- what is told --- */

static void add_resize_condition(const struct pod *p, cJSON *status, const char *type,
                                 const char *reason, const char *message, int64_t now)
{
    cJSON *o = cJSON_CreateObject();
    const cJSON *old = NULL, *c;
    cJSON_ArrayForEach(c, json_get(p->status, "conditions"))
    {
        if (strcmp(json_str_or(c, "type", ""), type) == 0)
            old = c;
    }
    char text[TIME_TEXT_MAX];
    json_set_str(o, "type", type);
    json_set_str(o, "status", "True");
    int64_t generation = json_int(p->object->json, "metadata.generation", 0);
    if (generation > 0)
        json_set_int(o, "observedGeneration", generation);
    json_set_str(o, "lastTransitionTime", json_str_or(old, "lastTransitionTime", time_format(now, text)));
    json_set_str(o, "reason", reason);
    json_set_str(o, "message", message);
    cJSON_AddItemToArray(json_ensure_array(status, "conditions"), o);
}

void resize_status(const struct pod *p, cJSON *status, int64_t now)
{
    const cJSON *requests = json_get(json_get(p->allocation, WHOLE_POD), "requests");
    bool has_fields = feature_enabled(FEATURE_InPlacePodLevelResourcesVerticalScaling) || json_path(p->object->json, "status.resources");
    if (has_fields && cJSON_GetArraySize(requests))
        json_set(status, "allocatedResources", json_dup(requests));
    if (has_fields && cJSON_GetArraySize(p->applied))
        json_set(status, "resources", json_dup(p->applied));
    const char *phase = json_str_or(status, "phase", "");
    if (strcmp(phase, "Succeeded") == 0 || strcmp(phase, "Failed") == 0)
        return; /* a finished pod is not resized any more */
    if (p->resize_reason)
        add_resize_condition(p, status, "PodResizePending", p->resize_reason, p->resize_message,
                             now);
    if (p->resizing)
        add_resize_condition(p, status, "PodResizeInProgress", p->resize_error ? "Error" : NULL,
                             p->resize_error, now);
}
