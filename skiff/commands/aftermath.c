#include "skiff/commands/aftermath.h"
#include "skiff/base/console.h"
#include "skiff/cluster/node_flags.h"
#include "skiff/commands/steps.h"
#include "skiff/node/cni_plugins.h"
#include "skiff/pki/certificates.h"

static void warn_of(const char *task, struct error **failure)
{
    if (*failure)
        console_warn("could not %s: %s", task, error_message(*failure));
    error_free(*failure);
    *failure = NULL;
}

void aftermath_run(const cJSON *former, const struct machine *machine)
{
    const struct machine before = {.settings = (cJSON *)former, .state = machine->state};
    struct error *failure = NULL;
    cni_remove_former_config(former, machine);
    node_flags_drop_labels(former, machine, &failure);
    warn_of("remove the Node's former labels", &failure);
    if (machine_is_control_plane(machine))
        certificates_drop_names(former, machine, &failure);
    warn_of("remove the former names from the API's certificate", &failure);
    if (machine_runs_pods(machine) && !machine_runs_pods(&before))
        label_control_plane(machine, &failure);
    warn_of("label the Node as a control plane", &failure);
    if (!machine_runs_pods(machine) && machine_runs_pods(&before))
        console_say(
            "The Node and its volumes stay. To remove it and its pods from the cluster, run "
            "`kubectl delete node %s`.",
            machine_name(machine));
    if (settings_differ(former, machine->settings, settings_find("containerd.root")))
        console_say("%s is no longer used, and still has a copy of the images.",
                    settings_text(former, "containerd.root"));
}
