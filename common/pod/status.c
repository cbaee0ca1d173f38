/* Derives a PodStatus from the runtime's containers and the worker's state: first the container
 * statuses, from those the phase, from both the conditions. What the runtime has forgotten (a
 * container's end, a finished pod's IP) comes from the old status. */
#include "common/pod/status.h"
#include "common/api/pod_qos.h"
#include "common/api/quantity.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/base/utf8.h"
#include <string.h>
#include "common/json/json_find.h"

/* --- containers --- */

static const struct container_progress *find_state(const struct status_input *in, const char *name)
{
    for (size_t i = 0; i < in->state_count; i++)
        if (strcmp(in->states[i].name, name) == 0)
            return &in->states[i];
    return NULL;
}

static void set_container_id(const struct status_input *in, cJSON *o, const char *path,
                             const char *id)
{
    cleanup_free char *text = mem_printf("%s://%s", in->runtime ? in->runtime : "containerd", id);
    json_set_str(o, path, text);
}

static void set_time(cJSON *o, const char *path, int64_t nanoseconds)
{
    char text[TIME_TEXT_MAX];
    if (nanoseconds >= 0) /* 0: it never was, which Kubernetes shows as 1970 */
        json_set_str(o, path, time_format(nanoseconds / 1000000000, text));
}

static cJSON *terminated(const struct status_input *in, const struct runtime_container *c)
{
    cJSON *o = cJSON_CreateObject(), *t = json_ensure_object(o, "terminated");
    json_set_int(t, "exitCode", c->exit_code);
    const char *reason = c->reason && *c->reason ? c->reason : c->exit_code ? "Error" : "Completed";
    json_set_str(t, "reason", reason);
    if (c->message && *c->message)
        json_set_str(t, "message", c->message);
    set_time(t, "startedAt", c->started_at);
    set_time(t, "finishedAt", c->finished_at);
    set_container_id(in, t, "containerID", c->id);
    return o;
}

static cJSON *waiting(const char *reason, const char *message)
{
    cJSON *o = cJSON_CreateObject(), *w = json_ensure_object(o, "waiting");
    json_set_str(w, "reason", reason);
    if (message && *message)
        json_set_str(w, "message", message);
    return o;
}

/* allocatedResources: what the container was given; resources: what it runs with. */
static void set_resources(cJSON *o, const cJSON *spec, const cJSON *applied)
{
    const cJSON *resources = json_get(spec, "resources");
    const cJSON *requests = json_get(resources, "requests");
    if (cJSON_GetArraySize(requests))
        json_set(o, "allocatedResources", json_dup(requests));
    const cJSON *actual = applied ? applied : resources;
    json_set(o, "resources", cJSON_IsObject(actual) ? json_dup(actual) : cJSON_CreateObject());
    struct quantity limit; /* Kubernetes reads it back from the runtime, in bytes */
    if (json_path(o, "state.running") &&
        quantity_parse(json_str_or(actual, "limits.memory", ""), &limit)) {
        char text[QUANTITY_TEXT_MAX];
        limit.format = QUANTITY_BINARY_SI;
        json_set_str(o, "resources.limits.memory", quantity_print(limit, text));
    }
}

static void set_volume_mounts(cJSON *o, const cJSON *spec, bool recursive_read_only)
{
    const cJSON *m;
    cJSON_ArrayForEach (m, json_get(spec, "volumeMounts")) {
        cJSON *e = cJSON_CreateObject();
        json_set_str(e, "name", json_str_or(m, "name", ""));
        json_set_str(e, "mountPath", json_str_or(m, "mountPath", ""));
        if (json_bool(m, "readOnly", false)) {
            json_set_bool(e, "readOnly", true);
            json_set_str(e, "recursiveReadOnly",
                         recursive_read_only && mount_asks_recursive_read_only(m) ? "Enabled"
                                                                                  : "Disabled");
        }
        cJSON_AddItemToArray(json_ensure_array(o, "volumeMounts"), e);
    }
}

/* An init container runs again in a new sandbox, but the API may not let its status leave the state
 * "terminated". Returns the reported status in that case. */
static const cJSON *final_init_status(const cJSON *pod, const struct pod_container *want)
{
    const cJSON *status =
        json_find(json_path(pod, "status.initContainerStatuses"), "name", want->name);
    const cJSON *end = json_path(status, "state.terminated");
    bool is_final = end && !container_restarts(pod, want, (int)json_int(end, "exitCode", 0)) &&
                    !pod_may_restart_all(pod);
    return is_final ? status : NULL;
}

static cJSON *container_status(const struct status_input *in, const struct pod_container *want,
                               const cJSON *old_array)
{
    const struct container_progress *s = find_state(in, want->name);
    const struct runtime_container *c = NULL, *previous = NULL;
    for (size_t i = 0; i < in->containers->count && !previous; i++) {
        const struct runtime_container *k = &in->containers->items[i];
        if (strcmp(k->name, want->name) != 0)
            continue;
        if (!c)
            c = k;
        else if (k->state == CONTAINER_EXITED)
            previous = k;
    }
    const cJSON *old = json_find(old_array, "name", want->name);
    bool was_terminated = json_path(old, "state.terminated") != NULL;
    if (!c && old && (was_terminated || (in->terminal && json_str(old, "containerID"))))
        return json_dup(old); /* the runtime forgot a container whose end was reported */
    const cJSON *final = final_init_status(in->pod, want);
    if (final && c && c->state != CONTAINER_EXITED)
        return json_dup(final);

    cJSON *o = cJSON_CreateObject();
    json_set_str(o, "name", want->name);
    const char *blocked = s && !in->terminal ? s->waiting_reason : NULL;
    /* As Kubernetes says it: of every container of a pod that has init containers. */
    const cJSON *init = json_path(in->pod, "spec.initContainers");
    const char *idle = cJSON_GetArraySize(init) ? "PodInitializing" : "ContainerCreating";
    bool ready = false, started = false;
    cJSON *state = NULL, *last = NULL;
    if (c && c->state == CONTAINER_RUNNING && !(s && s->starting)) {
        state = cJSON_CreateObject();
        json_ensure_object(state, "running");
        set_time(state, "running.startedAt", c->started_at);
        started = s && s->started && s->instance && strcmp(s->instance, c->id) == 0;
        ready = started && s->ready &&
                (want->kind == CONTAINER_MAIN || want->kind == CONTAINER_SIDECAR);
        if (want->kind == CONTAINER_INIT)
            started = true;
    } else if (c && c->state == CONTAINER_EXITED) {
        bool stays_ended =
            want->kind >= CONTAINER_MAIN && !container_restarts(in->pod, want, c->exit_code);
        bool replaced = s && s->replaced && strcmp(s->replaced, c->id) == 0;
        if (((blocked && !stays_ended) || replaced) && !in->terminal && !final) {
            state = waiting(blocked ? blocked : idle, blocked ? s->waiting_message : NULL);
            last = terminated(in, c);
        } else {
            state = terminated(in, c);
            ready = want->kind == CONTAINER_INIT && c->exit_code == 0;
        }
    } else {
        state = waiting(blocked ? blocked : idle, blocked ? s->waiting_message : NULL);
    }
    if (!last && previous)
        last = terminated(in, previous);
    json_set(o, "state", state);
    json_set(o, "lastState", last ? last : cJSON_CreateObject());
    json_set_bool(o, "ready", ready);
    json_set_int(o, "restartCount", c ? c->restart_count : json_int(old, "restartCount", 0));
    const char *spec_image = json_str_or(want->spec, "image", "");
    json_set_str(o, "image",
                 c && c->image && *c->image && strncmp(c->image, "sha256:", 7) != 0 ? c->image
                                                                                    : spec_image);
    json_set_str(o, "imageID", c && c->image_ref ? c->image_ref : "");
    if (c && c->state != CONTAINER_CREATED)
        set_container_id(in, o, "containerID", c->id);
    if (want->kind != CONTAINER_EPHEMERAL) /* without probes nothing is said of it */
        json_set_bool(o, "started", started);
    if (c)
        set_resources(o, want->spec, s && c->state == CONTAINER_RUNNING ? s->applied : NULL);
    if (c && c->user)
        json_set(o, "user", json_dup(c->user));
    set_volume_mounts(o, want->spec, in->recursive_read_only);
    return o;
}

/* --- phase --- */

static bool exited_badly(const cJSON *state)
{
    return json_get(state, "terminated") && json_int(state, "terminated.exitCode", 0) != 0;
}

const char *status_phase(const cJSON *pod, const cJSON *init_statuses, const cJSON *statuses,
                         bool terminal)
{
    const cJSON *spec, *status;
    int pending_init = 0, pending_sidecars = 0, failed_init = 0;
    bool init_ended = false; /* one failed, and is not tried again */
    cJSON_ArrayForEach (spec, json_path(pod, "spec.initContainers")) {
        status = json_find(init_statuses, "name", json_str_or(spec, "name", ""));
        const cJSON *state = json_get(status, "state");
        if (strcmp(json_str_or(spec, "restartPolicy", ""), "Always") == 0) {
            if (!json_bool(status, "started", false))
                pending_sidecars++;
        } else if (exited_badly(state) ||
                   (json_get(state, "waiting") && exited_badly(json_get(status, "lastState")))) {
            failed_init++;
            struct pod_container c = {spec, "", CONTAINER_INIT};
            if (!json_get(state, "waiting") &&
                !container_restarts(pod, &c, (int)json_int(state, "terminated.exitCode", 0)))
                init_ended = true;
        } else if (!json_get(state, "terminated")) {
            pending_init++;
        }
    }
    int waiting_count = 0, running = 0, stopped = 0, succeeded = 0, unknown = 0, again = 0;
    cJSON_ArrayForEach (spec, json_path(pod, "spec.containers")) {
        status = json_find(statuses, "name", json_str_or(spec, "name", ""));
        const cJSON *state = json_get(status, "state");
        if (json_get(state, "running")) {
            running++;
        } else if (json_get(state, "terminated")) {
            stopped++;
            succeeded += !exited_badly(state);
            struct pod_container c = {spec, "", CONTAINER_MAIN};
            again += container_restarts(pod, &c, (int)json_int(state, "terminated.exitCode", 0));
        } else if (json_get(state, "waiting")) {
            if (json_path(status, "lastState.terminated")) {
                stopped++;
                again++;
            } else {
                waiting_count++;
            }
        } else {
            unknown++;
        }
    }
    bool started = running + stopped > 0;
    if (init_ended)
        return "Failed";
    if (terminal && (stopped || running))
        return stopped + running == succeeded && !waiting_count ? "Succeeded" : "Failed";
    if (terminal && (failed_init || pending_init || pending_sidecars || waiting_count))
        return "Failed"; /* it ended before it came to run */
    if ((pending_init || pending_sidecars || failed_init) && !started)
        return "Pending";
    if (pending_init && again && !running && !pod_may_restart_all(pod))
        return "Pending"; /* it is initialized again in a new sandbox */
    if (waiting_count)
        return "Pending";
    if (running && !unknown)
        return "Running";
    if (!running && stopped && !unknown)
        return again ? "Running" : stopped == succeeded ? "Succeeded" : "Failed";
    return "Pending";
}

bool status_may_have_running(const struct runtime_containers *containers)
{
    for (size_t i = 0; i < containers->count; i++)
        if (containers->items[i].state == CONTAINER_RUNNING ||
            containers->items[i].state == CONTAINER_UNKNOWN)
            return true;
    return false;
}

/* A terminal phase tells controllers that the pod may be deleted at once and that its resources are
 * free. So it is withheld until every container has exited, sidecars and ephemeral containers
 * included. */
static void withhold_terminal_phase(const struct status_input *in, cJSON *status)
{
    const char *phase = json_str(status, "phase");
    if ((strcmp(phase, "Succeeded") != 0 && strcmp(phase, "Failed") != 0) ||
        !status_may_have_running(in->containers))
        return;
    bool started = false;
    const cJSON *s;
    cJSON_ArrayForEach (s, json_get(status, "containerStatuses")) {
        started = started || json_str(s, "containerID");
    }
    json_set_str(status, "phase", started ? "Running" : "Pending");
}

static bool was_created(const cJSON *status)
{
    return status &&
           (!json_path(status, "state.waiting") || json_path(status, "lastState.terminated"));
}

static bool has_waiting(const cJSON *statuses)
{
    const cJSON *s;
    cJSON_ArrayForEach (s, statuses) {
        if (!was_created(s))
            return true;
    }
    return false;
}

static void terminate_if_waiting(cJSON *s)
{
    if (!json_path(s, "state.waiting"))
        return;
    json_remove(s, "state.waiting");
    json_set_int(s, "state.terminated.exitCode", 137);
    json_set_str(s, "state.terminated.reason", "ContainerStatusUnknown");
    json_set_str(s, "state.terminated.message",
                 "The container could not be located when the pod was terminated");
}

/* In a pod that has ended, the containers whose turn had come are shown as killed. */
static void terminate_waiting(const struct status_input *in, cJSON *status)
{
    cJSON *init = json_get(status, "initContainerStatuses"), *s;
    terminate_if_waiting(cJSON_GetArrayItem(init, 0));
    const cJSON *old = json_find(json_get(in->old_status, "conditions"), "type", "Initialized");
    if (init && strcmp(json_str_or(old, "status", ""), "True") != 0)
        return;
    cJSON_ArrayForEach (s, json_get(status, "containerStatuses")) {
        terminate_if_waiting(s);
    }
}

/* All termination messages of a pod together have at most 12 KiB. */
static void shorten_messages(cJSON *container_status, size_t containers)
{
    static const char *const paths[] = {"state.terminated.message", "lastState.terminated.message"};
    size_t most = (size_t)12 * 1024 / containers;
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        cJSON *message = json_path(container_status, paths[i]);
        if (!cJSON_IsString(message) || strlen(message->valuestring) <= most)
            continue;
        message->valuestring[utf8_boundary(message->valuestring, most)] = '\0';
    }
}

/* --- conditions --- */

struct condition {
    const char *type;
    bool status;
    const char *reason, *message;
};

static void add_condition(const struct status_input *in, cJSON *conditions,
                          const struct condition *c)
{
    const cJSON *old = json_find(json_get(in->old_status, "conditions"), "type", c->type);
    cJSON *o = cJSON_CreateObject();
    json_set_str(o, "type", c->type);
    const char *status = c->status ? "True" : "False";
    json_set_str(o, "status", status);
    int64_t generation = json_int(in->pod, "metadata.generation", 0);
    if (generation > 0)
        json_set_int(o, "observedGeneration", generation);
    char now[TIME_TEXT_MAX];
    const char *since = json_str(old, "lastTransitionTime");
    bool same = old && strcmp(json_str_or(old, "status", ""), status) == 0 && since;
    json_set_str(o, "lastTransitionTime", same ? since : time_format(in->now, now));
    if (c->reason && *c->reason)
        json_set_str(o, "reason", c->reason);
    if (c->message && *c->message)
        json_set_str(o, "message", c->message);
    cJSON_AddItemToArray(conditions, o);
}

static void list_name(struct buf *b, const char *name)
{
    buf_printf(b, "%s%s", b->len ? " " : "", name);
}

static void add_conditions(const struct status_input *in, cJSON *status,
                           const struct pod_container_list *all)
{
    const char *phase = json_str_or(status, "phase", "");
    bool done = strcmp(phase, "Succeeded") == 0, failed = strcmp(phase, "Failed") == 0;
    /* Kubernetes fails a pod that was deleted while Pending, but leaves its conditions alone. */
    bool was_pending = in->terminal && !in->end_phase &&
                       has_waiting(json_get(status, "containerStatuses")) &&
                       strcmp(status_phase(in->pod, json_get(status, "initContainerStatuses"),
                                           json_get(status, "containerStatuses"), false),
                              "Pending") == 0;
    cleanup_buf struct buf incomplete = {0}, unready = {0};
    bool started = false;
    for (size_t i = 0; i < all->count && all->items[i].kind != CONTAINER_EPHEMERAL; i++) {
        bool is_main = all->items[i].kind == CONTAINER_MAIN;
        const cJSON *s =
            json_find(json_get(status, is_main ? "containerStatuses" : "initContainerStatuses"),
                      "name", all->items[i].name);
        if (is_main && (json_path(s, "state.running") || json_path(s, "state.terminated")))
            started = true;
        bool up = json_bool(s, "ready", false);
        if (all->items[i].kind != CONTAINER_INIT && !up)
            list_name(&unready, all->items[i].name);
        if ((all->items[i].kind == CONTAINER_INIT && !up) ||
            (all->items[i].kind == CONTAINER_SIDECAR && !json_bool(s, "started", false)))
            list_name(&incomplete, all->items[i].name);
    }
    const struct runtime_sandbox *sandbox = in->sandboxes->count ? &in->sandboxes->items[0] : NULL;
    cJSON *conditions = json_ensure_array(status, "conditions");
    add_condition(in, conditions,
                  &(struct condition){"PodReadyToStartContainers",
                                      sandbox && sandbox->ready && in->pod_ips && *in->pod_ips &&
                                          !done && !failed,
                                      NULL, NULL});
    cleanup_free char *incomplete_text =
        mem_printf("containers with incomplete status: [%s]", buf_str(&incomplete));
    if (done)
        add_condition(in, conditions,
                      &(struct condition){"Initialized", true, "PodCompleted", NULL});
    else if (incomplete.len && !started)
        add_condition(
            in, conditions,
            &(struct condition){"Initialized", false, "ContainersNotInitialized", incomplete_text});
    else
        add_condition(in, conditions, &(struct condition){"Initialized", true, NULL, NULL});

    cleanup_free char *unready_text =
        mem_printf("containers with unready status: [%s]", buf_str(&unready));
    struct condition ready = {"Ready", true, NULL, NULL};
    if (done)
        ready = (struct condition){"Ready", false, "PodCompleted", NULL};
    else if (failed && !was_pending)
        ready = (struct condition){"Ready", false, "PodFailed", NULL};
    else if (unready.len)
        ready = (struct condition){"Ready", false, "ContainersNotReady", unready_text};
    struct condition containers_ready = ready;
    containers_ready.type = "ContainersReady";
    cleanup_buf struct buf gates = {0};
    const cJSON *gate;
    cJSON_ArrayForEach (gate, json_path(in->pod, "spec.readinessGates")) {
        const char *type = json_str_or(gate, "conditionType", "");
        const cJSON *c = json_find(json_path(in->pod, "status.conditions"), "type", type);
        if (!c)
            buf_printf(&gates,
                       "%scorresponding condition of pod readiness gate \"%s\" does not exist.",
                       gates.len ? ", " : "", type);
        else if (strcmp(json_str_or(c, "status", ""), "True") != 0)
            buf_printf(&gates, "%sthe status of pod readiness gate \"%s\" is not \"True\", but %s",
                       gates.len ? ", " : "", type, json_str_or(c, "status", ""));
    }
    if (ready.status && gates.len)
        ready = (struct condition){"Ready", false, "ReadinessGatesNotReady", buf_str(&gates)};
    add_condition(in, conditions, &ready);
    add_condition(in, conditions, &containers_ready);
    add_condition(in, conditions, &(struct condition){"PodScheduled", true, NULL, NULL});
    if (in->disruption)
        add_condition(
            in, conditions,
            &(struct condition){"DisruptionTarget", true, "TerminationByKubelet", in->disruption});
}

/* --- addresses --- */

/* The API takes one address of each family. */
static void add_ips(cJSON *status, const char *single, const char *plural, const char *ips)
{
    cleanup_free char *list = mem_strdup(ips);
    char *save = NULL;
    bool has_family[2] = {false, false};
    for (char *ip = strtok_r(list, ",", &save); ip; ip = strtok_r(NULL, ",", &save)) {
        bool six = strchr(ip, ':') != NULL;
        if (has_family[six])
            continue;
        if (!has_family[!six])
            json_set_str(status, single, ip);
        has_family[six] = true;
        cJSON *e = cJSON_CreateObject();
        json_set_str(e, "ip", ip);
        cJSON_AddItemToArray(json_ensure_array(status, plural), e);
    }
}

static void insert_by_name(cJSON *statuses, cJSON *status)
{
    int index = 0;
    const cJSON *other;
    cJSON_ArrayForEach (other, statuses) {
        index += strcmp(json_str_or(other, "name", ""), json_str_or(status, "name", "")) <= 0;
    }
    json_array_insert(statuses, index, status);
}

cJSON *status_compute(const struct status_input *in)
{
    cJSON *status = cJSON_CreateObject();
    int64_t generation = json_int(in->pod, "metadata.generation", 0);
    if (generation > 0)
        json_set_int(status, "observedGeneration", generation);
    char now[TIME_TEXT_MAX];
    json_set_str(status, "startTime",
                 json_str_or(in->old_status, "startTime", time_format(in->now, now)));
    json_set_str(status, "qosClass",
                 json_str_or(in->pod, "status.qosClass", pod_qos_class(in->pod)));
    if (in->end_reason)
        json_set_str(status, "reason", in->end_reason);
    if (in->end_message)
        json_set_str(status, "message", in->end_message);
    if (in->rejected) {
        json_set_str(status, "phase", "Failed");
        return status;
    }
    cleanup_pod_containers struct pod_container_list all = {0};
    pod_containers(in->pod, &all);
    bool has_init = false;
    cJSON *statuses = cJSON_CreateArray(), *init_statuses = cJSON_CreateArray();
    for (size_t i = 0; i < all.count; i++) {
        const char *field = container_kind_status(all.items[i].kind);
        cJSON *s = container_status(in, &all.items[i], json_get(in->old_status, field));
        shorten_messages(s, all.count);
        if (all.items[i].kind == CONTAINER_MAIN) {
            insert_by_name(statuses, s);
            continue;
        }
        if (all.items[i].kind == CONTAINER_EPHEMERAL) {
            insert_by_name(json_ensure_array(status, "ephemeralContainerStatuses"), s);
            continue;
        }
        has_init = true;
        cJSON_AddItemToArray(init_statuses, s);
    }
    const char *end = pod_is_terminal(in->pod) ? json_str(in->pod, "status.phase") : in->end_phase;
    const char *phase = status_phase(in->pod, init_statuses, statuses, in->terminal);
    /* As in Kubernetes, a pod that the kubelet terminates succeeds if its containers do. */
    if (in->disruption && in->terminal && strcmp(phase, "Succeeded") == 0) {
        json_remove(status, "reason");
        json_remove(status, "message");
    } else if (end) {
        phase = end;
    }
    json_set_str(status, "phase", phase);
    if (has_init)
        json_set(status, "initContainerStatuses", init_statuses);
    else
        cJSON_Delete(init_statuses);
    json_set(status, "containerStatuses", statuses);
    add_conditions(in, status, &all);
    if (in->terminal)
        terminate_waiting(in, status);
    withhold_terminal_phase(
        in, status); /* after the conditions, which say that the pod has completed */
    if (in->host_ip && *in->host_ip)
        add_ips(status, "hostIP", "hostIPs", in->host_ip);
    /* A pod that ended keeps the address that it had. */
    if (in->pod_ips && *in->pod_ips) {
        add_ips(status, "podIP", "podIPs", in->pod_ips);
    } else if (in->terminal && json_str(in->old_status, "podIP")) {
        json_set_str(status, "podIP", json_str(in->old_status, "podIP"));
        json_set(status, "podIPs", json_dup(json_get(in->old_status, "podIPs")));
    }
    return status;
}

void status_keep_end(const cJSON *was, cJSON *status)
{
    static const char *const members[] = {"phase", "reason", "message"};
    const char *phase = json_str_or(was, "phase", "");
    if (strcmp(phase, "Failed") != 0 && strcmp(phase, "Succeeded") != 0)
        return;
    for (size_t i = 0; i < ARRAY_LEN(members); i++) {
        json_remove(status, members[i]);
        if (json_str(was, members[i]))
            json_set_str(status, members[i], json_str(was, members[i]));
    }
}
