#include "skiff/commands/command.h"
#include "skiff/node/components.h"

static bool run(const struct invocation *invocation, struct error **err)
{
    const char *name = invocation_argument(invocation, 0);
    const struct component *component = component_named(name);
    cleanup_machine struct machine machine = {0};
    if (!component)
        error_setf(err, "there is no component \"%s\"", name);
    else if (machine_load(&machine, err))
        component_exec(component, &machine, err);
    return false;
}

const struct command command_run = {
    .name = "run",
    .usage = "COMPONENT",
    .summary = "Run one component in the foreground",
    .description =
        "Runs a component with the flags that follow from the settings. The services use\n"
        "this command.",
    .examples = "sudo systemctl stop skiff-kubelet && sudo skiff run kubelet",
    .subcommands =
        "etcd-lite apiserver controller-manager scheduler flow containerd kubelet kube-proxy agent",
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run,
};
