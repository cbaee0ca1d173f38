/* `skiff join`: adds this machine to a cluster.
 * A worker's kubelet gets its certificate with the bootstrap token, as in Kubernetes. A control
 * plane downloads the CAs' keys, signs its own certificates and becomes a member of the store.
 * Nothing is written before the token, the name and the machine have been checked. */
#include <string.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/json/json_find.h"
#include "common/tls/x509.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/cluster/addons.h"
#include "tools/skiff/cluster/discovery.h"
#include "tools/skiff/cluster/nat_detection.h"
#include "tools/skiff/cluster/pod_paths.h"
#include "tools/skiff/cluster/reachability.h"
#include "tools/skiff/cluster/store_data.h"
#include "tools/skiff/cluster/store_diagnosis.h"
#include "tools/skiff/cluster/store_join.h"
#include "tools/skiff/cluster/worker_credentials.h"
#include "tools/skiff/commands/network_test.h"
#include "tools/skiff/commands/steps.h"
#include "tools/skiff/machine/emulation.h"
#include "tools/skiff/node/services.h"
#include "tools/skiff/pki/certificates.h"
#include "tools/skiff/pki/kubeconfig.h"
#include "tools/skiff/machine/identity.h"
#include "tools/skiff/cluster/key_record.h"
#include "tools/skiff/machine/supplied_files.h"
#include "tools/skiff/prepared/image.h"
#include "tools/skiff/upgrade/transition.h"
#include "tools/skiff/base/timeline.h"
#include "tools/skiff/cluster/await.h"

/* What the steps need besides the machine. */
static struct {
    struct token token;
    struct discovery discovery;
    cJSON *keys; /* of token_fetch_keys() */
} join;

static bool read_token(const struct invocation *invocation, struct error **err)
{
    const char *text = invocation_option(invocation, "token");
    const char *hash = invocation_option(invocation, "discovery-token-ca-cert-hash");
    const char *pin = hash ? text_after(hash, "sha256:") : NULL;
    text = text ? text : getenv("SKIFF_TOKEN");
    if (!text) {
        error_setf(err, "--token is missing; `skiff token create` on a control plane prints the "
                        "whole command");
        return false;
    }
    if (!token_parse(text, &join.token, err))
        return false;
    if (pin)
        snprintf(join.token.pin, sizeof join.token.pin, "%s", pin);
    if (!*join.token.pin)
        error_setf(err, "the token has no hash of the CA; use the whole output of `skiff token "
                        "create`, or add --discovery-token-ca-cert-hash sha256:HASH");
    else if (invocation_has(invocation, "control-plane") && !*join.token.key)
        error_setf(err, "this is a worker's token, which cannot add a control plane; make one with "
                        "`skiff token create --control-plane`");
    else
        return true;
    return false;
}

/* Joining again is allowed: it finishes an interrupted join, or renews a worker's credentials. */
static bool check_earlier_join(const struct machine *machine, bool control_plane,
                               struct error **err)
{
    if (!machine_is_set_up())
        return true;
    cleanup_free char *ca = file_text(CA_FILE);
    cleanup_free char *pin = x509_pin(ca);
    if (!json_str(machine->state, "server") || (pin && strcmp(pin, join.token.pin) != 0))
        error_setf(err, "this machine already belongs to a cluster; run `skiff reset` first");
    else if (control_plane != machine_is_control_plane(machine) ||
             json_bool(machine->state, "left", false))
        error_setf(err, "this machine is a %s of this cluster; run `skiff leave` first",
                   machine_is_worker(machine) ? "worker" : "control plane");
    else
        return store_data_is_of_unfinished_join(machine) || store_check_not_removed(machine, err);
    return false;
}

/* Without these files, the kubelet and the next steps request new certificates with the token. */
static bool discard_refused_certificates(const struct machine *machine, struct error **err)
{
    return !api_refuses(machine, KUBELET_KUBECONFIG) ||
           (tree_remove(PKI_DIR "/kube-proxy.key", NULL, err) &&
            tree_remove(KUBELET_CLIENT_PAIR, NULL, err) &&
            tree_remove(KUBELET_KUBECONFIG, NULL, err));
}

static bool write_credentials(struct machine *machine, struct error **err)
{
    if (!store_join_forget_unstarted(machine, err))
        return false;
    /* The key may have been rotated since the token was made. */
    if (machine_is_set_up() && file_exists(ENCRYPTION_FILE))
        cJSON_DeleteItemFromObjectCaseSensitive(json_get(join.keys, "files"), "encryption.yaml");
    if (!machine_save(machine, err) || !make_directories(PKI_DIR, 0700, err))
        return false;
    if (machine_is_control_plane(machine))
        return certificates_write_shared(json_get(join.keys, "files"), err) &&
               (machine_runs_store(machine) || key_record_follow(machine, NULL, err));
    cleanup_free char *bearer = token_bearer(&join.token);
    struct kubeconfig config = {
        .server = join.discovery.server, .user = "tls-bootstrap-token-user", .token = bearer};
    /* Running ones would not look at the new token or address. */
    return services_stop(machine, "kubelet", err) && services_stop(machine, "kube-proxy", err) &&
           supplied_replace(CA_FILE, join.discovery.ca, 0644, err) &&
           kubeconfig_write(machine, BOOTSTRAP_KUBECONFIG, &config, err) &&
           (!file_exists(KUBELET_KUBECONFIG) ||
            kubeconfig_set_server(KUBELET_KUBECONFIG, join.discovery.server, err)) &&
           discard_refused_certificates(machine, err);
}
static const struct step step_write_credentials = {"Write the settings and credentials",
                                                   write_credentials, NULL};

static bool become_member(struct machine *machine, struct error **err)
{
    return store_join(machine, json_str(join.keys, "storeToken"), err);
}
static const struct step step_become_member = {"Join the store", become_member, machine_runs_store};

/* A cluster that an earlier release has set up lacks the binding. */
static bool bind_cluster_admins(struct machine *machine, struct error **err)
{
    return addons_bind_cluster_admins(machine, err);
}
static const struct step step_bind_cluster_admins = {NULL, bind_cluster_admins,
                                                     machine_is_control_plane};

static bool kubelet_has_registered(void *machine, struct error **err)
{
    cleanup_api struct kube_client *client =
        file_exists(KUBELET_KUBECONFIG) ? api_connect_as_machine(machine, NULL) : NULL;
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, machine_name(machine), NULL);
    cleanup_json cJSON *node = client ? api_await(client, path, NULL, NULL) : NULL;
    cleanup_free char *log = services_log_hint(machine, "kubelet");
    if (!node)
        error_setf(err, "the kubelet has not registered its node; see `%s`", log);
    return node != NULL;
}

static bool bootstrap_kubelet(struct machine *machine, struct error **err)
{
    return services_start(machine, "kubelet", err) &&
           wait_until(machine_timeout_ms(machine), kubelet_has_registered, machine, err) &&
           tree_remove(BOOTSTRAP_KUBECONFIG, NULL, err) &&
           worker_credentials_ensure(machine, false, time_now_seconds(), err) &&
           worker_credentials_fetch_token(machine, err);
}
static const struct step step_bootstrap_kubelet = {"Request the node's certificates",
                                                   bootstrap_kubelet, machine_is_worker};

static bool test_paths(struct machine *machine, struct error **err)
{
    if (reachability_check(machine, machine_timeout_ms(machine) / 24, err))
        return true;
    error_wrap(err, "this machine has joined, but the network needs a fix (`skiff status` tests "
                    "it again)");
    return false;
}
static const struct step step_test_paths = {"Test the paths to the other nodes", test_paths,
                                            machine_awaits_pods};

static bool has_lost_first_taint(const cJSON *node)
{
    return !json_find(json_path(node, "spec.taints"), "key", "node.kubernetes.io/not-ready");
}

/* The agents do this too, but only once a minute. So a failure here is not an error. */
static bool scale_addons(struct machine *machine, struct error **err)
{
    (void)err;
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, NULL);
    if (!client || !machine_awaits_pods(machine))
        return true;
    cleanup_free char *path = kube_path_new("v1", "nodes", NULL, machine_name(machine), NULL);
    cleanup_json cJSON *node = api_await(client, path, has_lost_first_taint, NULL);
    if (node)
        addons_scale(machine, client, NULL);
    return true;
}
static const struct step step_scale_addons = {NULL, scale_addons, machine_is_control_plane};

static void detect_nat(struct machine *machine)
{
    const char *setting = "nodeRegistration.behindNAT";
    if (!machine_is_worker(machine) || cJSON_IsBool(json_path(machine->settings, setting)))
        return;
    cleanup_free char *source = nat_detect(&join.discovery, &join.token);
    if (!source)
        return;
    printf("This machine is behind NAT: the control plane sees it as %s.\n", source);
    settings_set_text(machine->settings, setting, "true");
}

static bool prepare(const struct invocation *invocation, struct machine *machine,
                    struct error **err)
{
    bool control_plane = invocation_has(invocation, "control-plane");
    if (!read_token(invocation, err) ||
        !machine_prepare(machine, invocation_option(invocation, "config"), invocation->settings,
                         err) ||
        !check_earlier_join(machine, control_plane, err) ||
        !discovery_run(invocation_argument(invocation, 0), &join.token, &join.discovery, err) ||
        (control_plane && !(join.keys = token_fetch_keys(join.discovery.client, &join.token, err))))
        return false;
    /* The cluster's settings are the defaults of this machine's. */
    cJSON *settings = json_dup(join.discovery.settings);
    if (!control_plane) {
        cleanup_json cJSON *followed = emulation_take_settings(settings);
        emulation_follow(machine, followed);
    }
    settings_overlay(settings, machine->settings);
    cJSON_Delete(machine->settings);
    machine->settings = settings;
    json_set_bool(machine->state, "controlPlane", control_plane);
    json_set_str(machine->state, "server", join.discovery.server);
    machine_record_ranges(machine, join.discovery.settings);
    detect_nat(machine);
    return settings_validate(settings, err) && transition_check(machine, err) &&
           machine_identify(machine, join.discovery.host, err) &&
           discovery_check_name(&join.discovery, machine, err);
}

static bool prepare_and_join(const struct invocation *invocation, struct error **err)
{
    cleanup_machine struct machine machine = {0};
    if (!prepare(invocation, &machine, err))
        return false;
    timeline_begin("join", settings_text(machine.settings, "tracing.endpoint"),
                   machine_name(&machine));
    if (!check_machine(&machine, err))
        return false;
    const char *role = machine_is_worker(&machine) ? "worker" : "control plane";
    printf("Joining %s as the %s %s at %s.\n", join.discovery.server, role, machine_name(&machine),
           machine_address(&machine));
    if (!steps_run(STEPS(&step_write_credentials, &step_sign_certificates, &step_stop_pods,
                         &step_install_services, &step_become_member, &step_begin_runtime,
                         &step_start_control_plane, &step_bind_cluster_admins,
                         &step_start_containerd, &step_import_addon_images, &step_bootstrap_kubelet,
                         &step_start_node, &step_wait_for_node, &step_finish, &step_test_paths,
                         &step_scale_addons),
                   &machine, invocation, err))
        return false;
    if (invocation_has(invocation, "dry-run"))
        print_component_commands(&machine);
    else if (network_test_or_warn(&machine, POD_PATH_API | POD_PATH_NODES | POD_PATH_DNS))
        printf("\nThis machine has joined the cluster as a %s.\n", role);
    else
        printf("\nThis machine has joined as a %s, but its network needs the fix above.\n", role);
    return true;
}

static bool run(const struct invocation *invocation, struct error **err)
{
    if (!prepared_refuse_join(err))
        return false;
    bool ok = prepare_and_join(invocation, err);
    discovery_clear(&join.discovery);
    cJSON_Delete(join.keys);
    return ok;
}

const struct command command_join = {
    .name = "join",
    .usage = "HOST[:PORT] --token TOKEN [OPTION...]",
    .summary = "Add this machine to a cluster",
    .description =
        "HOST is any control plane; the others are found automatically. `skiff token create` on a\n"
        "control plane prints the whole command. If it is interrupted, run it again.\n\n"
        "Use one control plane or three: two stop when either of them fails.",
    .examples = "sudo skiff join 192.0.2.10 --token TOKEN\n"
                "sudo skiff join 192.0.2.10 --token TOKEN --control-plane",
    .options =
        (const struct command_option[]){
            {"token", "TOKEN", "The join token (default: the variable SKIFF_TOKEN)", NULL},
            {"control-plane", NULL, "Join as a control plane, which also runs pods", NULL},
            {"discovery-token-ca-cert-hash", "HASH", "The CA's hash, for a token of kubeadm's",
             NULL},
            OPTIONS_OF_NEW_MACHINE,
            {"kubernetes-version", "VERSION", "Stay at this version (default: the cluster's)",
             "kubernetesVersion"},
            {"no-wait", NULL, "Finish when the node has registered, without testing its pods",
             NULL},
            {0}},
    .arguments_min = 1,
    .arguments_max = 1,
    .traits = COMMAND_LOCKS,
    .run = run,
};
