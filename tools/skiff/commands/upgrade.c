/* `skiff upgrade`: checks the installed programs and skiff.yaml, and then tries them (change.h).
 * What the checks refuse never reaches a running service. With upgrade.rollback off there is no
 * trial, and the new revision is applied before the services restart. */
#include <errno.h>
#include <stdio.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/commands/aftermath.h"
#include "tools/skiff/commands/change.h"
#include "tools/skiff/commands/restart.h"
#include "tools/skiff/machine/drop_ins.h"
#include "tools/skiff/machine/programs.h"
#include "tools/skiff/machine/revision.h"
#include "tools/skiff/node/services.h"
#include "tools/skiff/node/validation.h"
#include "tools/skiff/upgrade/compatibility.h"
#include "tools/skiff/upgrade/transition.h"

static bool uses_rollback(const struct machine *machine)
{
    return settings_bool(machine->settings, "upgrade.rollback");
}

static bool check_programs(struct change *change, struct error **err)
{
    const struct machine *machine = &change->machine;
    cleanup_free char *own = programs_own_root();
    cleanup_free char *earlier = revision_other_programs(machine->state);
    cleanup_error struct error *failure = NULL;
    if (compatibility_check_programs(machine, own, &failure) &&
        (!uses_rollback(machine) || validation_check_programs(machine, &failure)))
        return true;
    /* Refusing is not enough: new pods would get the installed shim and CNI plugin. */
    if (!earlier || invocation_has(change->invocation, "dry-run"))
        error_setf(err, "%s", error_message(failure));
    else if (change_adopt_machine(change, err))
        change_fail(change, failure, err);
    return false;
}

/* Returns whether any service is affected. */
static bool print_plan(const struct machine *wanted)
{
    cleanup_free char *earlier = revision_other_programs(wanted->state);
    bool any = false;
    for (const struct component *component = components; component->name; component++) {
        if (!component_runs_on(component, wanted) ||
            (!earlier && services_is_current(wanted, component->name)))
            continue;
        printf("%s will be %s.\n", component->name,
               services_pid(wanted, component->name) ? "restarted" : "started");
        any = true;
    }
    return any;
}

/* Both are kept, because a trial may issue tokens and then be undone. */
static void remember_domain(cJSON *state, const cJSON *wanted)
{
    const char *domains[] = {
        settings_text(json_path(state, "applied.settings"), "networking.dnsDomain"),
        settings_text(wanted, "networking.dnsDomain")};
    if (!json_get(state, "applied") || same_text(domains[0], domains[1]))
        return;
    for (size_t i = 0; i < ARRAY_LEN(domains); i++)
        if (!json_has_str(json_get(state, "domains"), domains[i]))
            json_append_str(json_ensure_array(state, "domains"), domains[i]);
}

/* With a read-only /usr, only the settings can change, and their rollback needs no copy. */
static bool keep_programs(struct error **err)
{
    cleanup_free char *own = programs_own_root();
    return (access(own, W_OK) != 0 && errno == EROFS) || programs_keep(err);
}

/* The packaged programs of a machine with runit are not kept, so only its settings go back. */
static bool apply(struct change *change, const struct machine *wanted, bool restarts,
                  struct error **err)
{
    struct machine *machine = &change->machine;
    cleanup_free char *own = programs_own_root();
    cleanup_free char *id = programs_own_id();
    cleanup_json cJSON *revision = revision_new(wanted->settings, id);
    drop_ins_record(revision);
    if (machine_uses_systemd(machine) &&
        (!change_adopt_machine(change, err) || !keep_programs(err)))
        return false;
    remember_domain(machine->state, wanted->settings);
    bool is_change = restarts || json_get(machine->state, "trial") ||
                     !revision_equal(revision, json_get(machine->state, "applied"));
    if (uses_rollback(wanted) && is_change)
        return change_adopt_machine(change, err) && change_try(change, revision, err);
    compatibility_record_programs(machine, own);
    cleanup_json cJSON *former = json_dup(json_path(machine->state, "applied.settings"));
    if (!change_commit(change, revision, err) || !restart_outdated(machine, false, err))
        return false;
    aftermath_run(former, machine);
    return remove_disabled_addons(machine, false, err);
}

static bool show_dry_run(struct machine *wanted, struct error **err)
{
    cleanup_error struct error *failure = NULL;
    if (!restart_outdated(wanted, true, err))
        return false;
    if (!remove_disabled_addons(wanted, true, &failure))
        console_warn("cannot list what would be deleted: %s", error_message(failure));
    return true;
}

/* Later releases call this on a kept copy, so it must stay. */
static bool restart_only(const struct invocation *invocation, struct error **err)
{
    cleanup_close int lock = machine_lock(err);
    cleanup_machine struct machine machine = {0};
    int64_t seconds = 0;
    if (lock < 0 || !machine_load(&machine, err) ||
        !invocation_seconds(invocation, "timeout", &seconds, err))
        return false;
    machine.timeout_ms = seconds * 1000;
    return restart_outdated(&machine, invocation_has(invocation, "dry-run"), err);
}

static bool run(const struct invocation *invocation, struct error **err)
{
    if (invocation_has(invocation, "restart-only"))
        return restart_only(invocation, err);
    cleanup_change struct change change = CHANGE_INIT(invocation);
    cleanup_machine struct machine wanted = {0};
    if (!change_begin(&change, err) || !check_programs(&change, err))
        return false;
    if (!machine_prepare(&wanted, NULL, NULL, err) || !transition_check(&wanted, err) ||
        !validation_check_flags(&wanted, uses_rollback(&wanted), err) ||
        !files_check_readings(err)) {
        error_wrap(err, "nothing was changed");
        return false;
    }
    drop_ins_record(json_ensure_object(wanted.state, "applied")); /* for the plan; never saved */
    bool restarts = print_plan(&wanted);
    cleanup_free char *pod_restart = change_describe_pod_restart(&wanted);
    if (pod_restart && !change_announce(invocation, pod_restart, err))
        return false;
    return invocation_has(invocation, "dry-run")
               ? show_dry_run(&wanted, err)
               : apply(&change, &wanted, restarts, err) && files_check_readings(err);
}

const struct command command_upgrade = {
    .name = "upgrade",
    .usage = "[OPTION...]",
    .summary = "Apply new programs and changed settings",
    .description =
        "Checks the programs and settings, writes a backup, restarts the components that are\n"
        "affected, and updates the add-ons. If the components do not become healthy, the previous\n"
        "ones run again. Installing a new package runs this command.\n\n"
        "Your pods keep running, except for the few settings that `skiff settings` marks.\n"
        "--dry-run also lists the objects of add-ons that would be deleted.",
    .examples = "sudoedit /etc/kubernetes/skiff.yaml && sudo skiff upgrade",
    .options =
        (const struct command_option[]){
            {"skip-backup", NULL, "Do not write a backup first", NULL},
            {"take-over", NULL, "Let a copy of a node's disk replace the original", NULL},
            {"restart-only", NULL, "Only start what does not run with the applied settings", NULL},
            OPTION_YES,
            OPTION_TIMEOUT,
            OPTION_DRY_RUN,
            {0}},
    .run = run,
};
