/* The skiff command: finds the command, reads its command line and runs it.
 * The exit status is 0 on success, 1 if the command failed, and 2 if the command line is wrong.
 * Commands that only print text are defined here. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include "common/program/component.h"
#include "common/base/mem.h"
#include "common/base/spelling.h"
#include "common/base/text.h"
#include "tools/skiff/agent/duplicate.h"
#include "tools/skiff/commands/chaos.h"
#include "tools/skiff/commands/completion.h"
#include "tools/skiff/commands/image.h"
#include "tools/skiff/commands/sandbox.h"
#include "tools/skiff/commands/test.h"
#include "tools/skiff/machine/machine.h"
#include "tools/skiff/machine/settings_reference.h"
#include "tools/skiff/node/fallback.h"
#include "tools/skiff/temporary/envtest.h"
#include "tools/skiff/base/timeline.h"

static bool print_text(const struct invocation *invocation, struct error **err);

#define COMMANDS(...) ((const struct command *const[]){__VA_ARGS__, NULL})
#define PRINTS(word, arguments, text, most, choices)                                               \
    &(const struct command)                                                                        \
    {                                                                                              \
        .name = (word), .usage = (arguments), .summary = (text), .arguments_max = (most),          \
        .subcommands = (choices), .traits = COMMAND_FOR_ANYONE, .run = print_text                  \
    }

static const struct command command_kubectl = {
    .name = "kubectl",
    .usage = "ARGUMENT...",
    .summary = "Run kubectl as the administrator",
    .examples = "skiff kubectl get nodes\nskiff kubectl flow deployment/web",
    .traits = COMMAND_PASSES_ARGS,
    .run = kubectl_run,
};

static const struct command_group groups[] = {
    {"Set up machines",
     COMMANDS(&command_init, &command_join, &command_token, &command_leave, &command_reset)},
    {"Use and operate",
     COMMANDS(&command_kubectl, &command_kubeconfig, &command_image, &command_status,
              &command_backup, &command_restore, &command_recover, &command_upgrade,
              &command_rollback, &command_certs, &command_revoke, &command_rotate_key)},
    {"The sandbox",
     COMMANDS(&command_up, &command_down, &command_example, &command_host, &command_host_stop,
              &command_host_start, &command_host_replace, &command_configure)},
    {"Test applications", COMMANDS(&command_test, &command_chaos)},
    {"Other",
     COMMANDS(PRINTS("settings", "[json]", "Print all settings with their defaults", 1, "json"),
              PRINTS("version", "", "Print the version", 0, NULL),
              PRINTS("help", "[COMMAND | all]", "Print help", 1, NULL),
              PRINTS("completion", "[bash | zsh | fish]", "Print a shell's completion script", 1,
                     COMPLETION_SHELLS),
              PRINTS("man", "", "Print the source of the man page", 0, NULL), &command_run,
              &command_agent, &command_floating_address, &command_kubeadm)},
    {0},
};

static const struct command *find_command(const char *name, struct error **err)
{
    name = one_of(name, "--help,-h") ? "help" : strcmp(name, "--version") == 0 ? "version" : name;
    const char *meant = NULL;
    for (const struct command_group *group = groups; group->title; group++)
        for (const struct command *const *command = group->commands; *command; command++) {
            if (strcmp((*command)->name, name) == 0)
                return *command;
            if (spelling_is_nearer(name, (*command)->name, meant))
                meant = (*command)->name;
        }
    error_setf(err, "there is no command '%s'%s", name, meant ? "" : "; `skiff --help` lists them");
    spelling_suggest(err, "skiff ", meant);
    return NULL;
}

static bool print_text(const struct invocation *invocation, struct error **err)
{
    const char *name = find_command(invocation->argv[0], NULL)->name;
    const char *topic = invocation_argument(invocation, 0);
    if (strcmp(name, "version") == 0) {
        puts("Kubernetes " KUBERNETES_VERSION " (Skiff " SKIFF_VERSION ")");
    } else if (strcmp(name, "settings") == 0) {
        cleanup_buf struct buf text = {0};
        (topic ? settings_print_table : settings_print_reference)(&text);
        fputs(text.data, stdout);
    } else if (strcmp(name, "man") == 0) {
        help_print_man_page(groups);
    } else if (strcmp(name, "completion") == 0) {
        completion_print(groups, topic ? topic : "bash");
    } else if (topic && same_text(topic, "all")) {
        help_print_summaries(groups);
    } else if (topic) {
        const struct command *command = find_command(topic, err);
        if (!command)
            return false;
        help_print_command(command);
    } else {
        help_print_overview(groups, stdout);
    }
    return true;
}

/* On a copy of a node's disk, a command such as `leave` would act on the original. */
static bool check_not_duplicate(const struct command *command, struct error **err)
{
    cleanup_machine struct machine machine = {0};
    return !one_of(command->name, "init,join,leave,restore,recover,certs,status") ||
           !machine_load(&machine, NULL) || duplicate_refuse(&machine, err);
}

static bool run_command(const struct command *command, const struct invocation *invocation,
                        struct error **err)
{
    if (invocation_has(invocation, "help") && command != &command_kubectl) {
        help_print_command(command);
        return true;
    }
    /* The scripts know which hosts and examples there are, and list them. */
    if (command->run != sandbox_run && !invocation_check_subcommand(command, invocation, err))
        return false;
    /* The user who started the sandbox with sudo can read its kubeconfig. */
    if (!machine_is_set_up() && sandbox_exists()) {
        if (command == &command_status)
            return sandbox_run(invocation, err);
        if (command == &command_kubectl)
            return kubectl_run(invocation, err);
        if (!sandbox_refuse_machine_command(invocation, err))
            return false;
    }
    if (!(command->traits & COMMAND_FOR_ANYONE) && geteuid() != 0) {
        error_setf(err, "run this as root, for example with sudo");
        return false;
    }
    if (!(command->traits & COMMAND_PASSES_ARGS) && command != &command_run) {
        /* cron and `su` without a dash leave these out. */
        cleanup_free char *path = mem_printf("%s:/usr/local/sbin:/usr/sbin:/sbin",
                                             getenv("PATH") ? getenv("PATH") : "/usr/bin:/bin");
        setenv("PATH", path, 1);
        umask(022);
    }
    /* These run none of the programs, whose versions take a while to find out. */
    bool runs_control_plane =
        command == &command_run && one_of(invocation_argument(invocation, 0),
                                          "etcd-lite,apiserver,controller-manager,scheduler,flow");
    if (!(command->traits & COMMAND_FOR_ANYONE) && command != &command_kubectl &&
        !runs_control_plane)
        fallback_add_to_path(one_of(command->name, "init,join,restore,upgrade"));
    int64_t seconds = 0;
    if (invocation_seconds(invocation, "timeout", &seconds, NULL)) /* the command reports errors */
        machine_follow_timeout(seconds * 1000);
    bool locks = (command->traits & COMMAND_LOCKS) && !invocation_has(invocation, "dry-run");
    cleanup_close int lock = locks ? machine_lock(err) : -1;
    return (!locks || lock >= 0) && check_not_duplicate(command, err) &&
           command->run(invocation, err);
}

int main(int argc, char **argv)
{
    if (same_text(program_invocation_short_name, "kube-apiserver"))
        return envtest_main(argv);
    if (argc < 2) {
        help_print_overview(groups, stderr);
        return 2;
    }
    cleanup_error struct error *err = NULL;
    struct invocation invocation = {0};
    const struct command *command = find_command(argv[1], &err);
    if (command == &command_test)
        return test_command_main(argv + 1);
    if (command == &command_chaos)
        return chaos_command_main(argv + 1);
    int status = !command || !invocation_parse(command, argv + 1, &invocation, &err) ? 2
                 : run_command(command, &invocation, &err)                           ? 0
                                                                                     : 1;
    timeline_end(status == 0);
    invocation_clear(&invocation);
    if (fflush(stdout) != 0 && !status) {
        perror("skiff: write the output");
        return 1;
    }
    if (status)
        fprintf(stderr, "skiff: %s\n", error_message(err));
    if (status == 2 && command)
        fprintf(stderr, "See `skiff %s --help`.\n", command->name);
    return status;
}
