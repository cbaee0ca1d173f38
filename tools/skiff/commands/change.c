/* A change is a trial: its revision is written to the state, the services are restarted from it and
 * watched, and one more write makes it the applied one. Undoing it restarts the services from the
 * applied revision. No write is lost either way, and add-ons are deleted only after that decision.
 *
 * Each release knows its own flags, units and add-ons. Kept programs are therefore started by
 * their own skiff, to which the machine's lock is handed over. */
#include "tools/skiff/commands/change.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include "common/base/mem.h"
#include "tools/skiff/agent/duplicate.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/network.h"
#include "tools/skiff/base/patience.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/cluster/backup.h"
#include "tools/skiff/cluster/store_guard.h"
#include "tools/skiff/commands/aftermath.h"
#include "tools/skiff/commands/restart.h"
#include "tools/skiff/effects/effects.h"
#include "tools/skiff/machine/address.h"
#include "tools/skiff/machine/floating_address.h"
#include "tools/skiff/machine/programs.h"
#include "tools/skiff/machine/revision.h"
#include "tools/skiff/node/image_transfer.h"
#include "tools/skiff/node/pod_settings.h"
#include "tools/skiff/node/rollback_service.h"
#include "tools/skiff/node/services.h"
#include "tools/skiff/upgrade/compatibility.h"
#include "tools/skiff/upgrade/health.h"
#include "tools/skiff/upgrade/transition.h"

#define CHANGE_LOCK RUN_DIR "/upgrade.lock"
enum { LOCK_WAIT_MS = 120000, STEADY_SETTINGS_MS = 3000, STEADY_PROGRAMS_MS = 10000 };

static void unlock(int *lock)
{
    if (*lock >= 0)
        close(*lock);
    *lock = -1;
}

void change_clear(struct change *change)
{
    machine_clear(&change->machine);
    free(change->backup);
    unlock(&change->machine_lock);
    unlock(&change->change_lock);
}

static bool is_service(const struct change *change)
{
    return invocation_has(change->invocation, "if-interrupted");
}

/* A timeout that is too short for the trial must not make the rollback fail as well. */
static bool reload(struct change *change, struct error **err)
{
    int64_t seconds = 0;
    struct machine loaded = {0};
    if (!invocation_seconds(change->invocation, "timeout", &seconds, err) ||
        !machine_load(&loaded, err)) {
        machine_clear(&loaded);
        return false;
    }
    if (revision_is_on_trial(loaded.state) || !json_get(loaded.state, "trial"))
        loaded.timeout_ms = seconds * 1000;
    else
        loaded.timeout_ms = MAX(machine_timeout_ms(&loaded), settings_duration_ms(NULL, "timeout"));
    loaded.skips_backup = change->backup || invocation_has(change->invocation, "skip-backup");
    machine_clear(&change->machine);
    change->machine = loaded;
    return true;
}

static bool try_locks(void *argument, struct error **err)
{
    struct change *change = argument;
    if (change->machine_lock < 0 && flock(change->change_lock, LOCK_EX | LOCK_NB) == 0)
        change->machine_lock = machine_try_lock(NULL);
    if (change->machine_lock < 0)
        error_setf(err,
                   "another skiff command is changing this machine; wait until it has finished");
    return change->machine_lock >= 0;
}

static bool lock_and_reload(struct change *change, struct error **err)
{
    return wait_until(is_service(change) ? INT64_MAX : patience_ms(LOCK_WAIT_MS), try_locks, change,
                      err) &&
           reload(change, err);
}

static bool check_not_duplicate(struct change *change, struct error **err)
{
    if (!invocation_has(change->invocation, "take-over"))
        return duplicate_refuse(&change->machine, err);
    return duplicate_take_over(&change->machine, err) &&
           (invocation_has(change->invocation, "dry-run") ||
            machine_save_state(&change->machine, err));
}

/* A trial would fail for the wrong reason, and earlier programs might serve an empty store. */
static bool check_store_data(const struct machine *machine, struct error **err)
{
    return !settings_bool(machine->settings, "upgrade.rollback") || store_guard_check(machine, err);
}

bool change_begin(struct change *change, struct error **err)
{
    if (!reload(change, err))
        return false;
    if (!invocation_has(change->invocation, "dry-run")) {
        if (!make_directories(RUN_DIR, 0755, err))
            return false;
        change->change_lock = open(CHANGE_LOCK, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
        if (change->change_lock < 0)
            error_set_errno(err, errno, "open " CHANGE_LOCK);
        if (change->change_lock < 0 || !lock_and_reload(change, err) ||
            (services_pid(&change->machine, "containerd") &&
             !pod_settings_adopt(&change->machine, err)))
            return false;
    }
    const cJSON *state = change->machine.state;
    if (json_bool(state, "complete", false) && !json_bool(state, "left", false))
        return check_not_duplicate(change, err) && check_store_data(&change->machine, err);
    error_setf(
        err,
        "an earlier `skiff init`, `join`, `restore` or `leave` has not finished; run it again");
    return false;
}

static bool accepts_settings_file(const char *root)
{
    cleanup_free char *skiff = mem_printf("%s/bin/skiff", root);
    cleanup_error struct error *refusal = NULL;
    if (process_run(ARGV(skiff, "upgrade", "--dry-run"), -1, NULL, &refusal))
        return true;
    console_warn("a rollback to the previous programs will not be possible: %s",
                 error_message(refusal));
    return false;
}

bool change_adopt_machine(struct change *change, struct error **err)
{
    struct machine *machine = &change->machine;
    cleanup_free char *root = programs_unrecorded();
    if (!root && json_get(machine->state, "applied"))
        return true;
    cleanup_free char *id = root && accepts_settings_file(root) ? programs_id(root) : NULL;
    cleanup_json cJSON *revision = revision_new(machine->settings, id);
    json_remove(machine->state, "history");
    revision_commit(machine->state, revision, false);
    return machine_save_state(machine, err) && programs_mark_working(id, err);
}

static bool hand_over(struct change *change, const char *root, const cJSON *revision,
                      struct error **err)
{
    bool reads_file = programs_predate_rollback(root);
    if (reads_file && !revision_restore_file(revision, err))
        return false;
    cleanup_free char *skiff = mem_printf("%s/bin/skiff", root);
    cleanup_free char *timeout =
        mem_printf("--timeout=%lldms", (long long)machine_timeout_ms(&change->machine));
    console_begin_step("Start the earlier programs");
    unlock(&change->machine_lock);
    bool ok = process_run(ARGV(skiff, "upgrade", timeout, reads_file ? NULL : "--restart-only"), -1,
                          NULL, err);
    ok = lock_and_reload(change, ok ? err : NULL) && ok;
    console_end_step(ok);
    return ok;
}

/* The revision must be in force. */
static bool start_revision(struct change *change, const cJSON *revision, struct error **err)
{
    cleanup_free char *root = revision_other_programs(change->machine.state);
    if (!root)
        return restart_outdated(&change->machine, false, err);
    /* Earlier programs may not know that a setting needs this. */
    int64_t timeout_ms = change->machine.timeout_ms;
    bool are_stopped =
        steps_run(STEPS(&step_stop_pods), &change->machine, &(struct invocation){0}, err);
    change->machine.timeout_ms = timeout_ms;
    /* Nor may they know this service. */
    if (are_stopped && !floating_address_runs_on(&change->machine))
        are_stopped = services_stop(&change->machine, FLOATING_COMPONENT, err);
    return are_stopped && hand_over(change, root, revision, err);
}

static bool wait_for_health(const struct machine *machine, unsigned parts, int64_t steady_ms,
                            struct error **err)
{
    console_begin_step("Check that the services are healthy");
    bool ok = health_wait(machine, parts, steady_ms, err);
    console_end_step(ok);
    return ok;
}

static bool wait_for_effects(const struct machine *machine, struct error **err)
{
    unsigned effects = (unsigned)json_int(machine->state, "trial.effectsBefore", 0);
    if (!effects)
        return true;
    console_begin_step("Check that what worked before still works");
    bool ok = effects_wait(machine, effects, err);
    console_end_step(ok);
    return ok;
}

static bool tidy_up(const struct change *change, struct error **err)
{
    const struct machine *machine = &change->machine;
    const char *applied = json_str(machine->state, "applied.programs");
    /* The sandbox's hosts share the installation with the computer that they run on. */
    if (!machine_uses_systemd(machine))
        return true;
    if (!programs_mark_working(applied, err))
        return false;
    programs_prune(applied, revision_previous_programs(machine->state));
    return rollback_service_remove(machine, !is_service(change), err);
}

static void pin_backup(struct change *change, const cJSON *revision)
{
    cJSON *state = change->machine.state;
    if (change->backup && !json_equal_at(json_get(state, "applied"), revision, "programs"))
        json_set_str(state, "programsBackup", change->backup);
}

bool change_commit(struct change *change, const cJSON *revision, struct error **err)
{
    cJSON *state = change->machine.state;
    pin_backup(change, revision);
    cleanup_free char *installed = programs_own_id();
    json_remove(state, "declinedPrograms");
    if (change->is_rollback) {
        cJSON_DeleteItemFromArray(json_get(state, "history"), 0);
        json_set_str(state, "declinedPrograms", installed);
    }
    revision_commit(state, revision, !change->is_rollback);
    return machine_save_state(&change->machine, err) &&
           (!change->is_rollback || revision_restore_file(revision, err)) && tidy_up(change, err);
}

/* Until the trial is removed, an interruption is followed by another rollback. */
static bool record_trial(struct change *change, const cJSON *revision, unsigned health,
                         unsigned effects, struct error **err)
{
    struct machine *machine = &change->machine;
    json_set(machine->state, "trial", json_dup(revision));
    json_set_int(machine->state, "trial.healthBefore", health);
    json_set_int(machine->state, "trial.effectsBefore", effects);
    json_set_str(machine->state, "trial.addressBefore", machine_address(machine));
    return rollback_service_start(machine, err) && machine_save_state(machine, err);
}

static bool prepare_undo(struct change *change, struct error **err)
{
    struct machine *machine = &change->machine;
    if (!json_get(machine->state, "trial"))
        return record_trial(change, json_get(machine->state, "applied"),
                            health_measure(machine, false), 0, err) &&
               reload(change, err);
    const char *address = json_str(machine->state, "trial.addressBefore");
    if (address && network_has_address(address))
        address_record(machine, address);
    return machine_save_state(machine, err);
}

/* The trial's apiserver may have written what the applied settings cannot read. Then they take over
 * the trial's way of reading the store, which was checked before it began. */
static bool keep_what_reads_the_store(struct change *change, const cJSON *tried, struct error **err)
{
    struct machine *machine = &change->machine;
    const struct setting *setting = transition_find_one_way(machine, tried);
    if (!setting)
        return true;
    if (!services_stop(machine, "apiserver", err))
        return false;
    services_start(machine, "etcd-lite", NULL); /* if it fails, nothing can be read */
    if (transition_can_return(machine, tried))
        return true;
    change->kept_setting = setting->path;
    console_warn("%s keeps its new value, because the earlier one cannot read the store any more",
                 setting->path);
    cleanup_json cJSON *settings = json_dup(json_path(machine->state, "applied.settings"));
    transition_keep_one_way(settings, tried);
    revision_amend_settings(machine->state, settings);
    return machine_save_state(machine, err) && reload(change, err);
}

static void record_outcome(struct change *change, const char *reason, bool is_undone)
{
    cJSON *state = change->machine.state;
    json_remove(state, "trial");
    cleanup_free char *line =
        reason ? mem_printf("%.*s%s%s%s", (int)strcspn(reason, "\n"), reason,
                            change->kept_setting ? "; " : "",
                            change->kept_setting ? change->kept_setting : "",
                            change->kept_setting ? " had to keep its new value" : "")
               : NULL;
    json_set_str(state, "failure", line);
    json_set_nonzero(state, "failedUndo", !is_undone);
}

bool change_undo(struct change *change, const char *reason, struct error **err)
{
    struct machine *machine = &change->machine;
    if (!lock_and_reload(change, err) || !prepare_undo(change, err))
        return false;
    cleanup_json cJSON *tried = json_dup(json_path(machine->state, "trial.settings"));
    unsigned health = (unsigned)json_int(machine->state, "trial.healthBefore", 0);
    if (!keep_what_reads_the_store(change, tried, err))
        return false;
    if (settings_differ(tried, machine->settings, settings_find("containerd.root")))
        image_transfer_discard(tried);
    bool ok = start_revision(change, json_get(machine->state, "applied"), err) &&
              wait_for_health(machine, health, 0, err);
    if (change->machine_lock < 0)
        return false;
    if (ok)
        aftermath_run(tried, machine);
    record_outcome(change, reason, ok);
    if (!machine_save_state(machine, ok ? err : NULL) || !tidy_up(change, ok ? err : NULL) || !ok)
        return false;
    cleanup_error struct error *failure = NULL;
    if (!remove_disabled_addons(machine, false, &failure))
        console_warn("%s", error_message(failure));
    return true;
}

void change_fail(struct change *change, const struct error *failure, struct error **err)
{
    puts("\nThe change has failed. Rolling it back.");
    cleanup_error struct error *second = NULL;
    cleanup_free char *programs =
        programs_find(json_str(change->machine.state, "applied.programs"));
    const char *message = error_message(failure);
    if (!change_undo(change, message, &second))
        error_setf(err, "%s\nThe rollback has failed too: %s", message, error_message(second));
    else if (change->kept_setting)
        error_setf(err, "%s\nThe change was rolled back, except for %s.", message,
                   change->kept_setting);
    else if (programs)
        error_setf(err, "%s\nThe change was rolled back.", message);
    else
        error_setf(
            err,
            "%s\nOnly the settings were rolled back: there is no copy of the previous programs.",
            message);
}

/* A control plane that is down must not be kept from its repair by the lack of a backup. */
static bool write_backup(struct change *change, bool is_required, struct error **err)
{
    if (machine_is_worker(&change->machine) || invocation_has(change->invocation, "skip-backup"))
        return true;
    cleanup_error struct error *failure = NULL;
    console_begin_step("Write a backup");
    change->backup = backup_create(&change->machine, BACKUP_UPGRADE, &failure);
    bool ok = change->backup != NULL;
    console_end_step(ok);
    if (ok)
        printf("The backup is %s.\n", change->backup);
    else if (is_required)
        error_setf(err, "%s\nNothing was changed. To go on without a backup, add --skip-backup.",
                   error_message(failure));
    else
        console_warn("going on without a backup, because the API is down: %s",
                     error_message(failure));
    return ok || !is_required;
}

/* Once the new programs have run, older ones may not read the store, not even after a power cut. */
static void record_data_format(struct change *change, const cJSON *revision)
{
    struct machine *machine = &change->machine;
    const char *id = json_str(revision, "programs");
    cleanup_free char *next = programs_find(id);
    cleanup_free char *applied = programs_find(json_str(machine->state, "applied.programs"));
    if (next)
        compatibility_record_programs(machine, next);
    if (!applied || compatibility_check_programs(machine, applied, NULL))
        return;
    console_warn("the new programs have a newer data format, so they cannot be rolled back");
    cleanup_json cJSON *fallback = json_dup(json_get(machine->state, "applied"));
    json_set_str(fallback, "programs", id);
    pin_backup(change, fallback);
    revision_commit(machine->state, fallback, true);
}

static bool affects_runtime(const struct machine *machine, const cJSON *revision)
{
    const cJSON *applied = json_get(machine->state, "applied");
    return !json_equal_at(applied, revision, "programs") ||
           !json_equal_at(applied, revision, "dropIns") ||
           !json_equal_at(applied, revision, "settings.containerd");
}

/* The kubelet takes some seconds to notice that containerd does not work. */
static int64_t steady_time_ms(const struct machine *machine, const cJSON *revision)
{
    if (affects_runtime(machine, revision))
        return STEADY_PROGRAMS_MS;
    for (const struct component *component = components; component->name; component++)
        if (component_runs_on(component, machine) && !services_is_current(machine, component->name))
            return STEADY_SETTINGS_MS;
    return 0;
}

/* Returns whether the revision stays. It may do so despite an error: without a quorum, a change
 * that every control plane needs can only be made if the first one keeps it. */
static bool run_trial(struct change *change, const cJSON *revision, unsigned health,
                      struct error **err)
{
    const struct machine *machine = &change->machine;
    cleanup_close int trial = revision_hold_trial(err);
    if (trial < 0 || !reload(change, err))
        return false;
    int64_t steady_ms = steady_time_ms(machine, revision);
    if (start_revision(change, revision, err)) {
        if (!wait_for_health(machine, health, steady_ms, err) || !wait_for_effects(machine, err))
            return false;
        aftermath_run(json_path(machine->state, "applied.settings"), machine);
        return change_commit(change, revision, err);
    }
    bool depends_on_others = !(health & HEALTH_API) && error_is(*err, RESTART_API_IS_DOWN);
    return depends_on_others && wait_for_health(machine, 0, steady_ms, NULL) &&
           change_commit(change, revision, NULL);
}

/* Those that the revision must keep. An interrupted trial may have broken some already. */
static unsigned measure_effects(const struct machine *machine, const cJSON *revision,
                                unsigned health)
{
    const struct machine next = {.settings = json_get(revision, "settings"),
                                 .state = machine->state};
    unsigned kept = effects_kept_by(machine, &next);
    unsigned known = kept & (unsigned)json_int(machine->state, "trial.effectsBefore", 0);
    return known | (health & HEALTH_API ? effects_measure(machine, kept & ~known) : 0);
}

bool change_try(struct change *change, const cJSON *revision, struct error **err)
{
    struct machine *machine = &change->machine;
    unsigned health = health_measure(machine, affects_runtime(machine, revision));
    bool differs = !revision_equal(json_get(machine->state, "applied"), revision);
    if (differs && !write_backup(change, health & HEALTH_API, err))
        return false;
    /* The user who asks for an earlier revision gets it back as it was. */
    unsigned effects = change->is_rollback ? 0 : measure_effects(machine, revision, health);
    health |= (unsigned)json_int(machine->state, "trial.healthBefore", 0);
    record_data_format(change, revision);
    if (!record_trial(change, revision, health, effects, err))
        return false;
    cleanup_error struct error *failure = NULL;
    if (run_trial(change, revision, health, &failure)) {
        if (failure)
            error_setf(err, "%s\nThe API was down before, so the change was not rolled back.",
                       error_message(failure));
    } else if (revision_equal(json_get(machine->state, "applied"), revision)) {
        /* There is nothing else to go back to. */
        change->is_rollback = false;
        change_commit(change, revision, NULL);
        error_setf(err, "%s", error_message(failure));
    } else {
        change_fail(change, failure, err);
    }
    return !failure && remove_disabled_addons(machine, false, err);
}

bool change_announce(const struct invocation *invocation, const char *plan, struct error **err)
{
    if (isatty(STDIN_FILENO) && !invocation_has(invocation, "yes") &&
        !invocation_has(invocation, "dry-run"))
        return invocation_confirm(invocation, plan, err);
    puts(plan);
    return true;
}

char *change_describe_pod_restart(const struct machine *wanted)
{
    const struct setting *setting = pod_settings_find_change(wanted);
    return setting
               ? mem_printf("Because %s changes, all pods on this machine will be stopped%s.",
                            setting->path,
                            machine_runs_pods(wanted) ? " and started again, as by a reboot" : "")
               : NULL;
}
