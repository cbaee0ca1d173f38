/* `skiff reset`: removes the services and the pods, and then the files of node/inventory.c.
 * Files are deleted only after the pods' mounts are gone. With --keep-data, which the package's
 * removal uses, the plan is saved for a later purge instead. */
#include "tools/skiff/commands/reset.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/linux/pod_bridge.h"
#include "tools/skiff/base/console.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/commands/sandbox.h"
#include "tools/skiff/machine/programs.h"
#include "tools/skiff/node/cleanup.h"
#include "tools/skiff/node/inventory.h"
#include "tools/skiff/node/kernel_settings.h"
#include "tools/skiff/node/services.h"
#include "tools/skiff/cluster/store_data.h"

static bool remove_services(struct machine *machine, struct error **err)
{
    return services_uninstall(machine, err);
}
static const struct step step_remove_services = {"Stop and remove the services", remove_services,
                                                 NULL};

static bool remove_pods(struct machine *machine, struct error **err)
{
    return cleanup_pods(machine, err);
}
static const struct step step_remove_pods = {"Remove the pods, mounts, rules and links",
                                             remove_pods, NULL};

static void plan_deletion(const struct machine *machine, bool with_volumes, struct deletion *plan)
{
    inventory_add_runtime(machine, plan);
    if (with_volumes)
        inventory_add_volumes(plan);
    inventory_add_files(machine, plan);
}

static bool run_deletion(const struct deletion *plan, struct error **err)
{
    cleanup_buf struct buf mounts = {0};
    bool ok = deletion_run(plan, &mounts, err);
    if (mounts.len)
        console_warn("these are mounted from elsewhere and were left alone:\n%.*s",
                     (int)mounts.len - 1, mounts.data);
    return ok;
}

static bool delete_files(struct machine *machine, struct error **err)
{
    cleanup_deletion struct deletion plan = {0};
    plan_deletion(machine, false, &plan);
    return run_deletion(&plan, err);
}
static const struct step step_delete_files = {"Delete the store, keys, settings and images",
                                              delete_files, NULL};

static bool delete_files_and_volumes(struct machine *machine, struct error **err)
{
    cleanup_deletion struct deletion plan = {0};
    plan_deletion(machine, true, &plan);
    return run_deletion(&plan, err);
}
static const struct step step_delete_all = {"Delete the store, keys, settings, images, volumes",
                                            delete_files_and_volumes, NULL};

static void add_lines(struct buf *out, const char *prefix, const cJSON *paths)
{
    const cJSON *path;
    cJSON_ArrayForEach (path, paths)
        buf_printf(out, "%s%s\n", prefix, path->valuestring);
}

/* deploy/package/skiff.postrm reads this. Without it, a purge deletes nothing. */
static void save_purge_list(const struct machine *machine)
{
    cleanup_deletion struct deletion plan = {0};
    cleanup_buf struct buf list = {0};
    cleanup_error struct error *failure = NULL;
    unlink(PURGE_LIST_FILE);
    plan_deletion(machine, false, &plan);
    add_lines(&list, "delete ", plan.paths);
    buf_adds(&list, "delete " PURGE_LIST_FILE "\n");
    add_lines(&list, "delete-if-empty ", plan.directories);
    buf_printf(&list, "backups %s\n", settings_text(machine->settings, "backup.directory"));
    if (!file_write(PURGE_LIST_FILE, list.data, 0600, &failure))
        console_warn("%s", failure->message);
}

static void print_plan(const struct deletion *plan)
{
    cleanup_buf struct buf text = {0};
    add_lines(&text, "Would delete ", plan->paths);
    add_lines(&text, "Would remove if empty: ", plan->directories);
    fputs(buf_str(&text), stdout);
}

/* services_uninstall() removes these. */
static void print_service_files(void)
{
    cleanup_deletion struct deletion units = {0};
    deletion_add(
        &units, "/etc/systemd/system",
        "{cri-containerd-.scope,kubepods.slice,kubepods-.slice,skiff-etcd-lite.service}.d/50-skiff.conf");
    for (const struct component *component = components; component->name; component++) {
        cleanup_free char *pattern =
            mem_printf("{,multi-user.target.wants/}skiff-%s.service", component->name);
        deletion_add(&units, "/etc/systemd/system", pattern);
    }
    print_plan(&units);
    cleanup_free char *programs = programs_kept_directory();
    if (programs && file_exists(programs))
        printf("Would delete %s\n", programs);
}

static void mention_kept(const char *what, const char *directory)
{
    cleanup_names char **names = directory_names(directory);
    if (names[0])
        printf("%s kept in %s.\n", what, directory);
}

static void print_kept(const struct machine *machine, bool with_volumes,
                       const struct deletion *plan)
{
    enum { LINES_MAX = 30 };
    const char *backups = settings_text(machine->settings, "backup.directory");
    if (!with_volumes)
        mention_kept("The data of volumes is", VOLUMES_DIR);
    mention_kept("Backups are", backups);
    cleanup_json cJSON *leftovers = deletion_leftovers(plan);
    int count = 0;
    const cJSON *entry;
    cJSON_ArrayForEach (entry, leftovers) {
        const char *path = entry->valuestring;
        if (text_after(path, backups) || text_after(path, POD_BRIDGE_RESULTS_DIR) ||
            (!with_volumes && text_after(path, VOLUMES_DIR "/")))
            continue;
        if (count == 0)
            puts("These other files and mounts are kept:");
        if (++count <= LINES_MAX)
            puts(path);
    }
    if (count > LINES_MAX)
        printf("... and %d more\n", count - LINES_MAX);
    if ((file_exists(SETTINGS_FILE) && !json_has_str(plan->paths, SETTINGS_FILE)) ||
        (file_exists(CA_FILE) && !json_has_str(plan->paths, CA_FILE)))
        puts("The next `skiff init` or `skiff join` uses your settings and keys, unless you delete "
             "them.");
}

bool reset_machine(const struct invocation *invocation, struct machine *machine, struct error **err)
{
    bool with_volumes = invocation_has(invocation, "delete-volumes");
    bool is_dry_run = invocation_has(invocation, "dry-run");
    if (!steps_run(STEPS(&step_remove_services, &step_remove_pods), machine, invocation, err))
        return false;
    if (!is_dry_run) {
        kernel_settings_restore();
        store_data_return_to_root(machine);
    }
    if (is_dry_run && machine_uses_systemd(machine))
        print_service_files();
    if (invocation_has(invocation, "keep-data")) {
        if (!is_dry_run)
            save_purge_list(machine);
        return true;
    }
    cleanup_deletion struct deletion plan = {0};
    plan_deletion(machine, with_volumes, &plan);
    if (!steps_run(STEPS(with_volumes ? &step_delete_all : &step_delete_files), machine, invocation,
                   err))
        return false;
    if (is_dry_run)
        print_plan(&plan);
    print_kept(machine, with_volumes, &plan);
    return true;
}

static bool delete_remaining_volumes(const struct invocation *invocation, struct error **err)
{
    cleanup_deletion struct deletion plan = {0};
    inventory_add_volumes(&plan);
    if (invocation_has(invocation, "dry-run")) {
        print_plan(&plan);
        return true;
    }
    return (!plan.paths ||
            invocation_confirm(invocation, "This deletes the volumes in " VOLUMES_DIR ".", err)) &&
           run_deletion(&plan, err);
}

static const char *question_for(const struct invocation *invocation)
{
    if (invocation_has(invocation, "keep-data"))
        return "This stops Skiff and all pods on this machine, until `skiff upgrade` is run.";
    return invocation_has(invocation, "delete-volumes")
               ? "This stops all pods on this machine, and deletes its copy of the cluster's "
                 "objects, its keys, its settings and THE DATA OF ITS VOLUMES."
               : "This stops all pods on this machine, and deletes its copy of the cluster's "
                 "objects, its keys and its settings. Volumes, backups and your own files stay.";
}

static bool run(const struct invocation *invocation, struct error **err)
{
    /* Without a state file, whatever is in these directories may be another Kubernetes'. */
    if (!machine_is_set_up()) {
        puts("This machine is not part of a cluster.");
        if (sandbox_exists())
            puts("It has a sandbox, which `skiff down` removes.");
        return !invocation_has(invocation, "delete-volumes") ||
               invocation_has(invocation, "keep-data") || delete_remaining_volumes(invocation, err);
    }
    cleanup_machine struct machine machine = {0};
    cleanup_error struct error *damage = NULL;
    if (!machine_load(&machine, &damage)) {
        console_warn("%s\nThe default settings are assumed.", damage->message);
        machine_clear(&machine);
        machine = (struct machine){.settings = cJSON_CreateObject(), .state = cJSON_CreateObject()};
    }
    return invocation_confirm(invocation, question_for(invocation), err) &&
           reset_machine(invocation, &machine, err);
}

const struct command command_reset = {
    .name = "reset",
    .usage = "[OPTION...]",
    .summary = "Remove the cluster from this machine",
    .description =
        "Stops all pods here, and removes the services, network rules, links, mounts and files.\n"
        "Volumes, backups, and files that Skiff did not create stay, such as a CA that you supplied\n"
        "and a skiff.yaml that you wrote or edited. --dry-run lists the paths.\n\n"
        "It does not inform the other machines. To take a machine out of a cluster that goes on,\n"
        "use `skiff leave`.",
    .examples = "sudo skiff reset\nsudo skiff reset --yes --delete-volumes",
    .options =
        (const struct command_option[]){
            OPTION_YES,
            {"delete-volumes", NULL, "Also delete the data of local-path volumes", NULL},
            {"keep-data", NULL, "Delete no files, so that `skiff upgrade` starts all again", NULL},
            OPTION_DRY_RUN,
            {0}},
    .traits = COMMAND_LOCKS,
    .run = run,
};
