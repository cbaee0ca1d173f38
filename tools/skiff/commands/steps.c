/* The steps that init, join, restore and upgrade share.
 * Each one brings a part of the machine to what the settings say, and does nothing where that is
 * so already. A component is restarted only if its fingerprint has changed. */
#include "tools/skiff/commands/steps.h"
#include "common/base/mem.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/cluster/addons.h"
#include "tools/skiff/cluster/reachability.h"
#include "tools/skiff/machine/floating_address.h"
#include "tools/skiff/machine/programs.h"
#include "tools/skiff/machine/revision.h"
#include "tools/skiff/node/cni_plugins.h"
#include "tools/skiff/node/harmful_options.h"
#include "tools/skiff/node/images.h"
#include "tools/skiff/node/kernel.h"
#include "tools/skiff/node/layers.h"
#include "tools/skiff/node/services.h"
#include "tools/skiff/pki/certificates.h"
#include "tools/skiff/pki/kubeconfig.h"
#include "tools/skiff/upgrade/compatibility.h"
#include "tools/skiff/cluster/revocation.h"
#include "tools/skiff/cluster/ownership.h"
#include "tools/skiff/cluster/store_join.h"
#include "tools/skiff/node/image_transfer.h"
#include "tools/skiff/node/pod_restart.h"
#include "tools/skiff/machine/kind_node.h"
#include "tools/skiff/node/pod_manifest.h"
#include "tools/skiff/node/static_pods.h"
#include "common/base/timefmt.h"
#include "tools/skiff/base/task.h"
#include "tools/skiff/base/timeline.h"
#include "tools/skiff/cluster/await.h"
#include "tools/skiff/commands/background.h"
#include "tools/skiff/node/preflight.h"
#include "tools/skiff/node/validation.h"

static bool run_and_show(const struct step *step, struct machine *machine, struct error **err)
{
    if (!step->description)
        return step->run(machine, err);
    int64_t began_us = time_now_micros();
    console_begin_step(step->description);
    bool ok = background_has(step) ? background_await(step, err) : step->run(machine, err);
    console_end_step(ok);
    timeline_add("step", step->description, began_us, ok);
    return ok;
}

bool steps_run(const struct step *const *steps, struct machine *machine,
               const struct invocation *invocation, struct error **err)
{
    int64_t seconds = 0;
    if (!invocation_seconds(invocation, "timeout", &seconds, err))
        return false;
    machine->timeout_ms = seconds * 1000;
    machine->skips_waiting = invocation_has(invocation, "no-wait");
    bool ok = true;
    for (; ok && *steps; steps++) {
        const struct step *step = *steps;
        if (step->applies && !step->applies(machine))
            continue;
        if (!invocation_has(invocation, "dry-run"))
            ok = run_and_show(step, machine, err);
        else if (step->description)
            printf("Would do: %s\n", step->description);
    }
    background_end();
    return ok;
}

static bool check_flags(const void *machine, struct error **err)
{
    return validation_check_flags(machine, false, err);
}

bool check_machine(const struct machine *machine, struct error **err)
{
    /* On a machine that is set up, transition_check() has looked at what changes. */
    if (!json_bool(machine->state, "complete", false) && !harmful_options_check(NULL, machine, err))
        return false;
    int64_t began_us = time_now_micros();
    struct task flags = {.run = check_flags, .argument = machine};
    task_start(&flags);
    bool ok = preflight_run(machine, err);
    ok = task_finish(&flags, ok ? err : NULL) && ok;
    timeline_add("step", "Check the machine and the flags", began_us, ok);
    return ok;
}

bool require_control_plane(const struct machine *machine, struct error **err)
{
    if (machine_is_worker(machine))
        error_setf(err, "this machine is a worker; run the command on a control plane");
    return machine_is_control_plane(machine);
}

void print_component_commands(const struct machine *machine)
{
    for (const struct component *component = components; component->name; component++) {
        if (!component_runs_on(component, machine))
            continue;
        cleanup_json cJSON *command = component_command(component, machine);
        printf("\nWould run %s as:", component->name);
        const cJSON *word;
        cJSON_ArrayForEach (word, command)
            printf("\n  %s%s", word == command->child ? "" : "  ", word->valuestring);
        putchar('\n');
    }
}

static bool sign_certificates(struct machine *machine, struct error **err)
{
    return certificates_ensure(machine, false, err);
}
const struct step step_sign_certificates = {"Sign the certificates", sign_certificates,
                                            machine_is_control_plane};

static bool stop_pods(struct machine *machine, struct error **err)
{
    return pod_restart_stop_pods(machine, err);
}
const struct step step_stop_pods = {"Stop the pods on this machine", stop_pods,
                                    pod_restart_is_needed};

static bool install_services(struct machine *machine, struct error **err)
{
    /* containerd's service does this at each boot, but here the store starts before it. */
    if (machine_runs_pods(machine) && !kernel_prepare(machine, err))
        return false;
    return (!machine_runs_pods(machine) || make_directories(STATIC_PODS_DIR, 0700, err)) &&
           (machine_is_worker(machine) || make_directories(MANIFESTS_DIR, 0700, err)) &&
           make_directories(DISCOVERY_DIR, 0700, err) && services_install(machine, err);
}
const struct step step_install_services = {"Install the services", install_services, NULL};

enum { MEMBER_CHECK_MS = 10000 }; /* most apiservers are ready before the first check */

struct api_wait {
    const struct machine *machine;
    int64_t checked_ms;
    bool member_is_removed;
};

/* The apiserver of a removed member never becomes ready. */
static bool api_wait_is_over(void *argument, struct error **err)
{
    struct api_wait *wait = argument;
    if (time_monotonic_ms() - wait->checked_ms >= MEMBER_CHECK_MS) {
        wait->member_is_removed = store_join_member_is_removed(wait->machine);
        wait->checked_ms = time_monotonic_ms();
    }
    return wait->member_is_removed || api_is_ready(LOCAL_API_URL, err);
}

/* The kubelet comes first here, and starts the pods that do not run yet side by side. */
static bool start_static_pods(struct machine *machine, struct error **err)
{
    for (const struct pod_component *pod = pod_components; pod->component; pod++)
        if (!services_pid(machine, pod->component) &&
            !static_pods_write(machine, pod->component, err))
            return false;
    bool has_runtime = background_has(&step_start_containerd)
                           ? background_await(&step_start_containerd, err)
                           : step_start_runtime.run(machine, err);
    if (!has_runtime || !services_start(machine, "kubelet", err))
        return false;
    for (const struct pod_component *pod = pod_components; pod->component; pod++)
        if (!static_pods_await(machine, pod->component, err))
            return false;
    return true;
}

static bool start_control_plane(struct machine *machine, struct error **err)
{
    if (kind_node_is_this_machine() &&
        !(services_start(machine, "flow", err) && start_static_pods(machine, err)))
        return false;
    if (!services_start_both(machine, "flow", "etcd-lite", err) ||
        !services_start(machine, "apiserver", err))
        return false;
    struct api_wait wait = {.machine = machine, .checked_ms = time_monotonic_ms()};
    bool is_ready = wait_until(machine_timeout_ms(machine), api_wait_is_over, &wait, err);
    if (wait.member_is_removed) {
        error_setf(err,
                   "the store has removed this machine's unfinished member; run the command again");
        return false;
    }
    if (!is_ready) {
        cleanup_free char *store = services_log_hint(machine, "etcd-lite");
        cleanup_free char *api = services_log_hint(machine, "apiserver");
        error_wrap(err,
                   "the API does not come up. A majority of the control planes must run and reach "
                   "each other on TCP port %d. See `%s` and `%s`",
                   STORE_PEER_PORT, store, api);
    }
    return services_start_both(machine, "controller-manager", "scheduler", is_ready ? err : NULL) &&
           is_ready;
}
const struct step step_start_control_plane = {"Start the control plane", start_control_plane,
                                              machine_is_control_plane};

/* For work that is usually refused for good if it fails. The time counts from the first failure,
 * because on a slow machine one attempt may take all of it. */
static bool retry_briefly(bool (*attempt)(void *machine, struct error **err),
                          struct machine *machine, struct error **err)
{
    cleanup_error struct error *first = NULL;
    return attempt(machine, &first) ||
           wait_until(machine_timeout_ms(machine) / 8, attempt, machine, err);
}

/* The store may be electing a leader, or the apiserver may not have made its namespaces yet. */
static bool try_bootstrap_objects(void *machine, struct error **err)
{
    /* Reading the revocations needs the binding. Creating that needs the administrator's
     * certificate, which may be revoked, so it is tried before and after. */
    bool is_bound = addons_bind_cluster_admins(machine, NULL);
    if (!revocation_replace_own(machine, err) ||
        !(is_bound || addons_bind_cluster_admins(machine, err)) ||
        !certificates_leave_admin_group(machine, err))
        return false;
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, err);
    return client && addons_apply_bootstrap(machine, client, err);
}

static bool apply_bootstrap_objects(struct machine *machine, struct error **err)
{
    return retry_briefly(try_bootstrap_objects, machine, err);
}
const struct step step_apply_bootstrap_objects = {
    "Publish cluster-info and the settings", apply_bootstrap_objects, machine_is_control_plane};

static bool start_containerd(struct machine *machine, struct error **err)
{
    return services_start(machine, "containerd", err) && layers_recover(machine, err) &&
           image_transfer_load(machine, err) && images_import(machine, IMAGES_OF_NODE, err) &&
           cni_plugins_prepare(machine, err);
}
const struct step step_start_containerd = {"Start containerd", start_containerd, machine_runs_pods};

/* The agent syncs and records their layers as soon as the command has ended. */
static bool import_addon_images(struct machine *machine, struct error **err)
{
    return images_import(machine, IMAGES_OF_ADDONS, err);
}
const struct step step_import_addon_images = {"Import the add-ons' images", import_addon_images,
                                              machine_runs_pods};

static bool begin_runtime(struct machine *machine, struct error **err)
{
    (void)err;
    static const struct step *const steps[] = {&step_start_containerd, &step_import_addon_images,
                                               NULL};
    if (!json_bool(machine->state, "complete", false))
        background_begin(steps, machine);
    return true;
}
const struct step step_begin_runtime = {NULL, begin_runtime, machine_runs_pods};

static bool start_runtime(struct machine *machine, struct error **err)
{
    return start_containerd(machine, err) && import_addon_images(machine, err) &&
           layers_record(machine, err);
}
const struct step step_start_runtime = {"Start containerd and import the images", start_runtime,
                                        machine_runs_pods};

static bool start_node(struct machine *machine, struct error **err)
{
    return services_start(machine, FLOATING_COMPONENT, err) &&
           services_start_both(machine, "kube-proxy", "kubelet", err);
}
const struct step step_start_node = {"Start the node's services", start_node, NULL};

static bool own_node_is_ready(void *argument, struct error **err)
{
    const struct machine *machine = argument;
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, err);
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, machine_name(machine), NULL);
    cleanup_json cJSON *node =
        client ? api_await(client, path, machine_awaits_pods(machine) ? node_is_ready : NULL, err)
               : NULL;
    if (!node)
        return false;
    /* After a restore or a reinstallation the Node is there before the kubelet is. */
    if ((node_is_ready(node) || !machine_awaits_pods(machine)) &&
        network_has_address(node_address(node)) &&
        (!reachability_kubelet_port(node) ||
         network_can_connect(node_address(node), KUBELET_PORT, NETWORK_CONNECT_MS, NULL)))
        return true;
    cleanup_free char *log = services_log_hint(machine, "kubelet");
    error_setf(err, "the node %s is not ready; see `%s`", machine_name(machine), log);
    return false;
}

static bool wait_for_node(struct machine *machine, struct error **err)
{
    return wait_until(machine_timeout_ms(machine), own_node_is_ready, machine, err);
}
const struct step step_wait_for_node = {"Wait until the node is ready", wait_for_node,
                                        machine_runs_pods};

static bool floating_address_answers(void *machine, struct error **err)
{
    if (api_answers_at(floating_address(machine), err))
        return true;
    cleanup_free char *log = services_log_hint(machine, FLOATING_COMPONENT);
    error_wrap(err, "the API does not answer at the floating address; see `%s`", log);
    return false;
}

/* An address that the machine has been running with must not hold up other changes. */
static bool floating_address_is_new(const struct machine *machine)
{
    const cJSON *applied = json_path(machine->state, "applied.settings");
    return floating_address_runs_on(machine) &&
           (!json_bool(machine->state, "complete", false) ||
            settings_differ(applied, machine->settings, settings_find("floatingAddress")));
}

static bool wait_for_floating_address(struct machine *machine, struct error **err)
{
    return wait_until(machine_timeout_ms(machine), floating_address_answers, machine, err);
}
const struct step step_wait_for_floating_address = {
    "Wait for the floating address", wait_for_floating_address, floating_address_is_new};

static bool try_addons(void *machine, struct error **err)
{
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, err);
    return client && addons_apply(machine, client, err);
}

/* A Namespace that cannot be deleted must not keep the machine from every other change. */
static bool apply_addons(struct machine *machine, struct error **err)
{
    struct error *failure = NULL;
    bool ok = retry_briefly(try_addons, machine, &failure);
    if (error_is(failure, NAMESPACE_IS_TERMINATING)) {
        console_warn("%s; run `skiff upgrade` when it is gone", failure->message);
        ok = true;
    }
    error_move(ok ? NULL : err, failure);
    return ok;
}
const struct step step_apply_addons = {"Apply the add-ons", apply_addons, machine_is_control_plane};

bool remove_disabled_addons(const struct machine *machine, bool is_dry_run, struct error **err)
{
    if (machine_is_worker(machine))
        return true;
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, err);
    return client && addons_remove(machine, client,
                                   is_dry_run              ? REMOVAL_LIST
                                   : machine->skips_backup ? REMOVAL_WITHOUT_BACKUP
                                                           : REMOVAL_AFTER_BACKUP,
                                   err);
}

bool label_control_plane(const struct machine *machine, struct error **err)
{
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, err);
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, machine_name(machine), NULL);
    cleanup_json cJSON *patch = cJSON_CreateObject();
    json_map_set_str(json_ensure_object(patch, "metadata.labels"),
                     "node-role.kubernetes.io/control-plane", "");
    cleanup_json cJSON *node =
        client ? api_request_retrying(client, "PATCH", patch, err, "%s", path) : NULL;
    return node != NULL;
}

/* They are what the first upgrade goes back to. */
static bool record_programs(struct machine *machine, struct error **err)
{
    cleanup_free char *earlier = revision_other_programs(machine->state);
    if (earlier)
        return true;
    cleanup_free char *root = programs_own_root();
    cleanup_free char *id = programs_own_id();
    json_set_str(machine->state, "applied.programs", id);
    compatibility_record_programs(machine, root);
    if (!machine_uses_systemd(machine))
        return true;
    cleanup_error struct error *failure = NULL;
    if (!programs_keep(&failure))
        console_warn("the next upgrade cannot be rolled back: %s", error_message(failure));
    return programs_mark_working(id, err);
}

static bool finish(struct machine *machine, struct error **err)
{
    if (machine_is_control_plane(machine) && machine_runs_pods(machine) &&
        !label_control_plane(machine, err))
        return false;
    if (!record_programs(machine, err))
        return false;
    json_set_bool(machine->state, "complete", true);
    return machine_save_state(machine, err) && services_start(machine, "agent", err);
}
const struct step step_finish = {"Start the agent", finish, NULL};
