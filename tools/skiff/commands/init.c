/* `skiff init`: makes this machine the first control plane of a new cluster.
 * Nothing is written before the settings and the machine have been checked. CAs that are already
 * in /etc/kubernetes/pki are used. */
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/cluster/addons.h"
#include "tools/skiff/cluster/pod_paths.h"
#include "tools/skiff/cluster/store.h"
#include "tools/skiff/cluster/token.h"
#include "tools/skiff/commands/init_copy.h"
#include "tools/skiff/commands/network_test.h"
#include "tools/skiff/commands/steps.h"
#include "tools/skiff/pki/certificates.h"
#include "tools/skiff/machine/identity.h"
#include "tools/skiff/prepared/image.h"
#include "tools/skiff/upgrade/transition.h"
#include "tools/skiff/base/timeline.h"

static bool disable_addons(const struct invocation *invocation, struct error **err)
{
    cleanup_json cJSON *names = json_split_commas(invocation_option(invocation, "disable"));
    const cJSON *name;
    cJSON_ArrayForEach (name, names) {
        if (!one_of(name->valuestring, "dns,ingress,storage,loadBalancer,metrics")) {
            error_setf(err,
                       "there is no add-on \"%s\"; the add-ons are dns, ingress, storage, "
                       "loadBalancer and metrics",
                       name->valuestring);
            return false;
        }
        cleanup_free char *setting = mem_printf("addons.%s", name->valuestring);
        settings_set_text(invocation->settings, setting, "false");
    }
    return true;
}

static bool create_keys(struct machine *machine, struct error **err)
{
    if (!json_get(machine->state, "store"))
        store_begin_alone(machine);
    /* Other control planes may have joined since, and they would not get a new key. */
    bool may_begin_encryption = !json_bool(machine->state, "complete", false);
    return machine_save(machine, err) && make_directories(PKI_DIR, 0700, err) &&
           certificates_create_cas(PKI_DIR, err) &&
           (!may_begin_encryption || !settings_bool(machine->settings, "encryptSecrets") ||
            certificates_create_encryption_key(err));
}
static const struct step step_create_keys = {"Create the CAs and keys", create_keys, NULL};

static bool addons_answer(void *machine, struct error **err)
{
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, err);
    return client && addons_are_available(machine, client, err);
}

static bool wait_for_addons(struct machine *machine, struct error **err)
{
    return wait_until(machine_timeout_ms(machine), addons_answer, machine, err);
}
static const struct step step_wait_for_addons = {"Wait for the add-ons", wait_for_addons,
                                                 machine_awaits_pods};

static bool print_next_steps(const struct machine *machine, bool network_works, struct error **err)
{
    struct token worker, control_plane;
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, err);
    if (!client || !token_create(machine, client, false, WORKER_TOKEN_SECONDS, &worker, err) ||
        !token_create(machine, client, true, CONTROL_PLANE_TOKEN_SECONDS, &control_plane, err))
        return false;
    cleanup_free char *join_worker = token_join_command(machine, &worker);
    cleanup_free char *join_control_plane = token_join_command(machine, &control_plane);
    printf(
        "\nThe cluster is %s. To use it:\n\n"
        "  sudo skiff kubectl get nodes\n\n"
        "or, with your own kubectl, here or on another computer:\n\n"
        "  (umask 077 && sudo skiff kubeconfig > ~/skiff.kubeconfig)\n"
        "  export KUBECONFIG=~/skiff.kubeconfig\n\n"
        "To add a worker, install Skiff there and run this within 24 hours:\n\n  %s\n\n"
        "To add a control plane, run this within 2 hours. Its token gives full access:\n\n  %s\n\n"
        "`skiff token create` makes new tokens.\n",
        !machine_has_pod_network(machine) ? "set up, and waits for your CNI"
        : machine->skips_waiting          ? "starting"
        : network_works                   ? "ready"
                                          : "set up, but its network needs the fix above",
        join_worker, join_control_plane);
    return true;
}

static bool run(const struct invocation *invocation, struct error **err)
{
    cleanup_machine struct machine machine = {0};
    if (!disable_addons(invocation, err) ||
        !machine_prepare(&machine, invocation_option(invocation, "config"), invocation->settings,
                         err))
        return false;
    if (json_str(machine.state, "server")) {
        error_setf(err, "this machine has joined the cluster at %s; run `skiff leave` first",
                   json_str(machine.state, "server"));
        return false;
    }
    json_set_bool(machine.state, "controlPlane", true);
    if (prepared_is_pending())
        return init_copy(invocation, &machine, err);
    if (!transition_check(&machine, err) || !machine_identify(&machine, NULL, err))
        return false;
    timeline_begin("init", settings_text(machine.settings, "tracing.endpoint"),
                   machine_name(&machine));
    if (!check_machine(&machine, err))
        return false;
    bool is_repeated = machine_is_set_up();
    printf("Setting up the control plane %s at %s.\n", machine_name(&machine),
           machine_address(&machine));
    if (!steps_run(STEPS(&step_create_keys, &step_sign_certificates, &step_stop_pods,
                         &step_install_services, &step_begin_runtime, &step_start_control_plane,
                         &step_apply_bootstrap_objects, &step_start_containerd, &step_start_node,
                         &step_import_addon_images, &step_apply_addons, &step_wait_for_node,
                         &step_wait_for_floating_address, &step_finish, &step_test_api_path,
                         &step_wait_for_addons),
                   &machine, invocation, err))
        return false;
    if (is_repeated && json_bool(machine.state, "complete", false) &&
        !remove_disabled_addons(&machine, invocation_has(invocation, "dry-run"), err))
        return false;
    if (invocation_has(invocation, "dry-run")) {
        print_component_commands(&machine);
        return true;
    }
    bool network_works = network_test_or_warn(&machine, POD_PATH_AWAITED_DNS);
    return invocation_has(invocation, "skip-token-print") ||
           print_next_steps(&machine, network_works, err);
}

const struct command command_init = {
    .name = "init",
    .usage = "[OPTION...]",
    .summary = "Start a new cluster on this machine",
    .description =
        "Makes this machine a cluster that runs pods, with DNS, a default StorageClass, Ingress on\n"
        "ports 80 and 443, LoadBalancer Services, `kubectl top`, encrypted Secrets and scheduled\n"
        "backups. It needs no network. If it is interrupted, run it again.",
    .examples = "sudo skiff init\n"
                "sudo skiff init --disable ingress --pod-network-cidr 10.42.0.0/16\n"
                "sudo skiff init --config skiff.yaml --dry-run",
    .options =
        (const struct command_option[]){
            OPTIONS_OF_NEW_MACHINE,
            {"no-wait", NULL, "Finish when the node has registered, without testing its pods",
             NULL},
            {"kubernetes-version", "VERSION", "Behave as this version, such as 1.35",
             "kubernetesVersion"},
            {"disable", "ADDONS", "Leave out dns, ingress, storage, loadBalancer or metrics", NULL},
            {"pod-network-cidr", "RANGE", "The pods' addresses (default 10.244.0.0/16)",
             "networking.podSubnet"},
            {"service-cidr", "RANGE", "The Services' addresses (default 10.96.0.0/16)",
             "networking.serviceSubnet"},
            {"service-dns-domain", "DOMAIN", "The cluster's domain (default cluster.local)",
             "networking.dnsDomain"},
            {"control-plane-endpoint", "HOST", "A load balancer or DNS name in front of the API",
             "controlPlaneEndpoint"},
            {"floating-address", "IP", "An unused address of the LAN, for the API and the Ingress",
             "floatingAddress"},
            {"apiserver-advertise-address", "IP", "kubeadm's name for --address",
             "localAPIEndpoint.advertiseAddress"},
            {"apiserver-cert-extra-sans", "NAMES", "More names for the API's certificate",
             "apiServer.certSANs"},
            {"skip-token-print", NULL, "Do not create and print join tokens", NULL},
            {0}},
    .traits = COMMAND_LOCKS,
    .run = run,
};
