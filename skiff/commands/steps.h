/* The steps that several commands share. Every step can be run again, so a command that was
 * interrupted is finished by repeating it. */
#pragma once
#include "skiff/commands/command.h"
#include "skiff/machine/machine.h"

struct step {
    const char *description;
    bool (*run)(struct machine *machine, struct error **err);
    bool (*applies)(const struct machine *machine); /* NULL: always */
};
/* Runs a list ended by NULL and shows the progress; with --dry-run it only prints the list. */
bool steps_run(const struct step *const *steps, struct machine *machine,
               const struct invocation *invocation, struct error **err);
#define STEPS(...) ((const struct step *const[]){__VA_ARGS__, NULL})

extern const struct step step_sign_certificates, step_stop_pods, step_install_services,
    step_start_control_plane, step_apply_bootstrap_objects, step_start_runtime, step_start_node,
    step_wait_for_node, step_apply_addons, step_finish;

/* Deletes the add-ons that are off, or lists their objects. A deletion cannot be rolled back, so it
 * comes after all else has succeeded. */
bool remove_disabled_addons(const struct machine *machine, bool is_dry_run, struct error **err);
/* Gives the Node the label of its role, which a kubelet may not do. */
bool label_control_plane(const struct machine *machine, struct error **err);
/* Fails with advice on a worker. */
bool require_control_plane(const struct machine *machine, struct error **err);
/* For --dry-run. */
void print_component_commands(const struct machine *machine);
