/* Compares the applied settings with the wanted ones, row by row of the table.
 * Whether a change in one direction is possible is not derived from the values: the apiserver reads
 * the store with them. The same test, the other way round, decides what an undo may take back. */
#include "tools/skiff/upgrade/transition.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/cluster/addons.h"
#include "tools/skiff/cluster/api.h"
#include "tools/skiff/cluster/node_flags.h"
#include "tools/skiff/cluster/store_data.h"
#include "tools/skiff/machine/floating_address.h"
#include "tools/skiff/machine/identity.h"
#include "tools/skiff/node/components.h"
#include "tools/skiff/node/flag_checks.h"
#include "tools/skiff/node/floating_checks.h"
#include "tools/skiff/node/harmful_options.h"
#include "tools/skiff/node/preflight.h"
#include "tools/skiff/node/services.h"
#include "tools/skiff/node/setting_checks.h"
#include "tools/skiff/node/validation.h"
#include "tools/skiff/upgrade/capacity_check.h"
#include "tools/skiff/upgrade/encryption_check.h"

/* The component's flag as it is on the command line, or NULL. The caller frees it. */
static char *flag_in_effect(const struct machine *machine, const struct setting *flag)
{
    cleanup_free char *parent = settings_flag_parent(flag);
    const struct component *component = components;
    while (!component->extra_args || !same_text(component->extra_args, parent))
        component++;
    if (!component_runs_on(component, machine))
        return NULL;
    cleanup_free char *value = component_flag(component, machine, settings_flag_name(flag));
    if (value && flag->changes->part == FIRST_ITEM)
        return mem_strndup(value, strcspn(value, ","));
    return mem_strdup(value ? value : flag->default_value);
}

/* A flag that only spells out what skiff would set is no change. */
static bool is_changed(const struct machine *from, const struct machine *to,
                       const struct setting *setting)
{
    if (!settings_differ(from->settings, to->settings, setting))
        return false;
    if (setting->type != FLAG)
        return true;
    cleanup_free char *old = flag_in_effect(from, setting);
    cleanup_free char *new = flag_in_effect(to, setting);
    return old && new && !same_text(old, new);
}

static bool has_store_data(const struct machine *machine)
{
    bool is_etcd = same_text(settings_text(machine->settings, "etcd.local.program"), "etcd");
    cleanup_free char *log = store_data_path(machine, is_etcd ? "/member/wal" : "/member/raft");
    return file_exists(log);
}

static bool moves_services(const struct machine *from, const struct machine *to)
{
    return !(machine_uses_systemd(from) && machine_uses_systemd(to)) &&
           (services_pid(from, "agent") || services_pid(from, "kube-proxy"));
}

static bool is_so_already(const struct machine *from, const struct machine *to,
                          const struct setting *setting)
{
    switch (setting->changes->exception) {
    case IF_STATE_AGREES:
        return true; /* machine_check_unchanged() has compared it */
    case IF_KEY_FILE_AGREES:
        return machine_is_worker(to) ||
               settings_bool(to->settings, setting->path) == file_exists(ENCRYPTION_FILE);
    case IF_NODE_AGREES:
        return node_flags_agree(from, to, setting);
    case IF_DATA_IS_THERE:
        return !machine_runs_store(to) || (has_store_data(to) && !has_store_data(from));
    case IF_NO_SERVICE_MOVES:
        return !moves_services(from, to);
    case NO_EXCEPTION:
        break;
    }
    return false;
}

static bool check_fixed_settings(const struct machine *from, const struct machine *to,
                                 bool keeps_store, struct error **err)
{
    for (const struct setting *setting = settings_table; setting->path; setting++) {
        if (setting->changes->kind != CHANGE_NEVER ||
            (!keeps_store && setting->changes->exception == IF_DATA_IS_THERE) ||
            !is_changed(from, to, setting) || is_so_already(from, to, setting))
            continue;
        error_setf(err, "%s cannot be changed on a machine that is set up: %s", setting->path,
                   setting->changes->note);
        return false;
    }
    return true;
}

const struct setting *transition_find_one_way(const struct machine *machine, const cJSON *other)
{
    const struct machine before = {.settings = (cJSON *)other, .state = machine->state};
    for (const struct setting *setting = settings_table; setting->path; setting++)
        if (setting->changes->kind == CHANGE_ONE_WAY && machine_is_control_plane(machine) &&
            is_changed(&before, machine, setting))
            return setting;
    return NULL;
}

static bool check_same_cluster(const struct machine *from, const struct machine *to,
                               struct error **err)
{
    if (machine_runs_store(to) && !machine_runs_store(from)) {
        error_setf(err, "the local store lacks what was written to the external one; to go back, "
                        "write a backup, run `skiff reset`, and restore it");
        return false;
    }
    cleanup_free char *cluster = validation_read_store(to, err);
    /* The change may be the repair of settings that do not work. */
    cleanup_free char *former = cluster ? validation_read_store(from, NULL) : NULL;
    if (former && !same_text(former, cluster)) {
        error_setf(err, "that store holds another cluster");
        return false;
    }
    return cluster != NULL;
}

/* A file of the user's may have lost a key although its name is the same. */
static const struct setting *find_edited_key_file(const struct machine *machine)
{
    const struct setting *flag = settings_find("apiServer.extraArgs.encryption-provider-config");
    cleanup_free char *path = settings_value(machine->settings, flag);
    return *path && machine_is_control_plane(machine) && services_pid(machine, "apiserver") &&
                   !services_is_current(machine, "apiserver")
               ? flag
               : NULL;
}

static bool check_one_way_settings(const struct machine *from, const struct machine *to,
                                   struct error **err)
{
    const struct setting *setting = transition_find_one_way(to, from->settings);
    /* A trial that has not been undone yet may have written to the store too. */
    const cJSON *tried = json_path(to->state, "trial.settings");
    if (!setting && tried)
        setting = transition_find_one_way(to, tried);
    if (!setting)
        setting = find_edited_key_file(to);
    if (!setting || (check_same_cluster(from, to, err) && encryption_check(to, err)))
        return true;
    error_wrap(err, "%s", setting->path);
    return false;
}

static bool serves_cluster(const char *address)
{
    return api_answers_at(address, NULL);
}

static bool check_floating_address(const struct machine *from, const struct machine *to,
                                   struct error **err)
{
    cleanup_free char *old_pool = floating_address_pool(from), *pool = floating_address_pool(to);
    cleanup_error struct error *failure = NULL;
    if (!floating_address_runs_on(to) ||
        (same_text(floating_address(from), floating_address(to)) &&
         same_text(old_pool ? old_pool : "", pool ? pool : "")) ||
        floating_checks_run(from->settings, to, serves_cluster, &failure))
        return true;
    if (!preflight_is_ignored(to, FLOATING_CHECK)) {
        error_setf(err, "floatingAddress: %s", error_message(failure));
        return false;
    }
    console_warn("[" FLOATING_CHECK "] %s", error_message(failure));
    return true;
}

static bool check(const struct machine *wanted, bool keeps_store, struct error **err)
{
    const struct machine applied = {.settings = json_path(wanted->state, "applied.settings"),
                                    .state = wanted->state};
    if (!flag_checks_refuse_unsupported(wanted, err) || !machine_check_unchanged(wanted, err))
        return false;
    if (!applied.settings || !json_bool(wanted->state, "complete", false))
        return true;
    /* Without rollback, services may run from the new settings already, and the store be down. */
    bool may_read_store = keeps_store && settings_bool(applied.settings, "upgrade.rollback");
    return check_fixed_settings(&applied, wanted, keeps_store, err) &&
           setting_checks_run(applied.settings, wanted, err) &&
           check_floating_address(&applied, wanted, err) &&
           (!keeps_store || harmful_options_check(&applied, wanted, err)) &&
           capacity_check(&applied, wanted, keeps_store, err) &&
           (!may_read_store || check_one_way_settings(&applied, wanted, err)) &&
           (!keeps_store || addons_check_names(applied.settings, wanted, err));
}

bool transition_check(const struct machine *wanted, struct error **err)
{
    return check(wanted, true, err);
}

bool transition_check_for_restore(const struct machine *wanted, struct error **err)
{
    return validation_check_emulation(wanted, err) && check(wanted, false, err);
}

bool transition_can_return(const struct machine *machine, const cJSON *tried)
{
    const struct machine from = {.settings = (cJSON *)tried, .state = machine->state};
    return check_same_cluster(&from, machine, NULL);
}

void transition_keep_one_way(cJSON *settings, const cJSON *tried)
{
    for (const struct setting *setting = settings_table; setting->path; setting++)
        if (setting->changes->kind == CHANGE_ONE_WAY)
            settings_copy_value(settings, tried, setting);
}
