/* `skiff status`: one line for each part of this machine and its cluster.
 * A line that shows a problem also says what to do, and makes the command fail, so that it can be
 * used for monitoring. */
#include <stdio.h>
#include "common/base/mem.h"
#include "common/program/component.h"
#include "tools/skiff/commands/command.h"
#include "tools/skiff/report/fault_report.h"
#include "tools/skiff/status/checks.h"

/* Causes come before their effects, which are then skipped. */
static void (*const checks[])(struct report *) = {
    status_check_setup,
    status_check_address,
    status_check_certificates,
    status_check_store,
    status_check_mounts,
    status_check_runtime_database,
    status_check_services,
    status_check_changes,
    status_check_runtime,
    status_check_proxy,
    status_check_avoided_nodes,
    status_check_cluster,
    status_check_floating_address,
    status_check_settings,
    status_check_effects,
    status_check_backups,
    status_check_disk_space,
    status_check_firewall,
    status_check_agent,
    status_check_protection,
};

static bool run(const struct invocation *invocation, struct error **err)
{
    if (invocation_has(invocation, "report"))
        return fault_report_write(invocation_option(invocation, "report"), err);
    cleanup_machine struct machine machine = {0};
    if (!machine_load(&machine, err))
        return false;
    printf("%s is a %s at %s, with Skiff " SKIFF_VERSION ".\n\n", machine_name(&machine),
           machine_is_worker(&machine) ? "worker" : "control plane", machine_address(&machine));
    struct report report = {.machine = &machine};
    for (size_t i = 0; i < ARRAY_LEN(checks); i++)
        checks[i](&report);
    int count = report.problem_count;
    if (count)
        error_setf(err, "%d problem%s found", count, count == 1 ? "" : "s");
    return !count;
}

const struct command command_status = {
    .name = "status",
    .usage = "[OPTION...]",
    .summary = "Show what works and what is wrong",
    .description =
        "Checks the services, the store, the API, the nodes, the pod network, the\n"
        "certificates, the backups and the disk. The exit status is 1 if there is a problem.\n\n"
        "For a sandbox, it needs no root, and shows the hosts, nodes, add-ons and published ports.\n"
        "`skiff host NAME skiff status` checks one host in depth.",
    .examples = "sudo skiff status\nsudo skiff status --report skiff-report.txt",
    .options =
        (const struct command_option[]){
            {"report", "FILE", "Write status, versions, settings and logs to a new file, or to -",
             NULL},
            {0}},
    .run = run,
};
