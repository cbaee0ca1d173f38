#include <errno.h>
#include "common/base/mem.h"
#include "tools/skiff/agent/duplicate.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/cluster/store_guard.h"
#include "tools/skiff/commands/command.h"
#include "tools/skiff/machine/revision.h"
#include "tools/skiff/node/components.h"
#include "tools/skiff/node/kernel_settings.h"

/* Installed programs do not run before `skiff upgrade` has tried them. Returns true if ours are the
 * ones to run. */
static bool switch_to_applied_programs(const struct machine *machine, char **words,
                                       struct error **err)
{
    cleanup_free char *root = revision_other_programs(machine->state);
    if (!root)
        return true;
    cleanup_free char *skiff = mem_printf("%s/bin/skiff", root);
    cleanup_json cJSON *command = cJSON_CreateArray();
    json_append_str(command, skiff);
    while (*words)
        json_append_str(command, *words++);
    cleanup_free const char **argv = process_argv_of(command);
    execv(skiff, (char **)argv);
    error_set_errno(err, errno, "run %s", skiff);
    return false;
}

static bool run(const struct invocation *invocation, struct error **err)
{
    const char *name = invocation_argument(invocation, 0);
    const struct component *component = component_named(name);
    cleanup_machine struct machine machine = {0};
    if (machine_load(&machine, err) &&
        (component == component_named("agent") || duplicate_refuse(&machine, err)) &&
        store_guard_wait(&machine, name, err) &&
        switch_to_applied_programs(&machine, invocation->argv, err)) {
        if (component == component_named("kubelet"))
            kernel_settings_apply(&machine);
        component_exec(component, &machine, invocation->arguments->child->next, err);
    }
    return false;
}

const struct command command_run = {
    .name = "run",
    .usage = "COMPONENT [-- FLAG...]",
    .summary = "Run one component in the foreground",
    .description = "Runs a component with the flags that follow from the settings, and then those\n"
                   "that are given. The services use this command.",
    .examples = "sudo systemctl stop skiff-kubelet && sudo skiff run kubelet",
    .subcommands =
        "etcd-lite apiserver controller-manager scheduler flow containerd kubelet kube-proxy "
        "floating-address agent",
    .arguments_min = 1,
    .arguments_max = -1,
    .run = run,
};
