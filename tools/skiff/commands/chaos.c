/* Reads the options of `skiff chaos`, finds the cluster, and undoes what a killed run has left.
 * All options are checked before the cluster is looked for, and all names of hosts before the first
 * fault. */
#include "tools/skiff/commands/chaos.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/testing/rule_file.h"
#include "tools/skiff/chaos/plan.h"
#include "tools/skiff/chaos/rules.h"
#include "tools/skiff/chaos/run.h"
#include "tools/skiff/chaos/step.h"
#include "tools/skiff/commands/fault_options.h"
#include "tools/skiff/commands/help.h"
#include "tools/skiff/commands/sandbox.h"
#include "tools/skiff/search/search.h"

enum { DEFAULT_DURATION_MS = 120000, DEFAULT_TIMEOUT_MS = 120000 };

const struct command command_chaos = {
    .name = "chaos",
    .usage = "[OPTION...] [-- COMMAND [ARGUMENT...]]",
    .summary = "Break a test cluster, and check that an application survives",
    .description =
        "Injects one fault after another into the sandbox or the three containers, and\n"
        "refuses any other cluster. The command runs before the first fault and after each.\n"
        "All faults are undone at the end. The exit status is 0 if the application has\n"
        "survived, the command's if that has failed, 1 if the probe or a pod has failed, and\n"
        "125 if the test could not be made.\n"
        "\n"
        "By default the probe may fail or stall for 5s in each fault, and no request may fail\n"
        "in a drain or restart. A container must exit within its grace period.\n"
        "\n"
        "The kinds are kill-pod, pause-pod, kill-component, pause-component, drain, power-off,\n"
        "partition and restart. A named fault is kill, pause, drain, power-off, partition or\n"
        "restart, with a target such as shop/web, worker-1, kubelet@worker-1 or store-leader.",
    .examples = "skiff chaos --duration 2m --probe http://shop.localhost:8080/ -- ./check-my-data\n"
                "skiff chaos --fault kill:store-leader\n"
                "skiff chaos --namespace shop --faults kill-pod,drain --search 30m -- ./check",
    .options =
        (const struct command_option[]){
            {"duration", "DURATION", "How long to go on with new faults (default 2m)", NULL},
            {"probe", "URL", "Request this ten times a second", NULL},
            {"max-downtime", "DURATION", "How long the probe may fail or stall in one fault", NULL},
            {"namespace", "NAMES", "The application's namespaces (default: all but Skiff's)", NULL},
            {"faults", "KINDS|FILE", "The kinds for the seed to choose from, or rules", NULL},
            {"fault", "FAULTS", "Inject only these, each as FAULT:TARGET", NULL},
            {"for", "DURATION", "How long each of those lasts (default 10s)", NULL},
            {"during", NULL, "Repeat the command all the time, also during the faults", NULL},
            {"hold", NULL, "Keep the named faults while the command runs; check nothing", NULL},
            {"setup", "SCRIPT", "A shell command that resets the application before a run", NULL},
            OPTIONS_OF_FAULTS,
            {"timeout", "DURATION", "How long a recovery may take (default 2m)", NULL},
            {"kubeconfig", "FILE", "The cluster (default: KUBECONFIG, or the sandbox)", NULL},
            {"undo", NULL, "Only undo the faults of a run that was killed", NULL},
            {"verbose", NULL, "Print the command's output during a search", NULL},
            {0}},
    .traits = COMMAND_FOR_ANYONE,
};

static bool check_combination(const struct invocation *invocation, const struct chaos *chaos,
                              struct error **err)
{
    static const char *const conflicts[][2] = {
        {"fault", "faults,duration"},
        {"hold", "duration,probe,for,during,setup,search"},
        {"undo", "duration,probe,faults,fault,during,hold,setup,search"}};
    for (size_t i = 0; i < ARRAY_LEN(conflicts); i++) {
        const char *other = invocation_find_option(invocation, conflicts[i][1]);
        if (other && invocation_has(invocation, conflicts[i][0])) {
            error_setf(err, "--%s cannot be used with --%s", conflicts[i][0], other);
            return false;
        }
    }
    bool holds = invocation_has(invocation, "hold");
    if (invocation_has(invocation, "for") && !invocation_has(invocation, "fault"))
        error_setf(err, "--for needs --fault");
    else if (invocation_has(invocation, "max-downtime") && !chaos->url)
        error_setf(err, "--max-downtime needs --probe");
    else if ((holds || chaos->runs_during) && !*chaos->command.words)
        error_setf(err, "--hold and --during need a command after --");
    else if (holds && !chaos->rules)
        error_setf(err, "--hold needs --fault, or a file of rules");
    else if (chaos->rules && invocation_has(invocation, "duration"))
        error_setf(err, "--duration has no effect on a file of rules");
    else if (chaos->url && !text_after(chaos->url, "http://") &&
             !text_after(chaos->url, "https://"))
        error_setf(err, "--probe must begin with http:// or https://");
    else
        return true;
    return false;
}

static bool read_faults(const struct invocation *invocation, struct chaos *chaos, int64_t *seed,
                        struct error **err)
{
    const char *names = invocation_option(invocation, "fault");
    const char *setting = invocation_option(invocation, "faults");
    if (names) {
        chaos->rules = chaos_rules_from_names(names, invocation_option(invocation, "for"), err);
        error_wrap(err, "--fault");
        return chaos->rules != NULL;
    }
    chaos->kinds = chaos_kinds_parse(setting ? setting : "all");
    if (chaos->kinds)
        return true;
    cleanup_free char *text =
        rule_file_read(setting, "must be some of " CHAOS_KINDS ", or a file of rules", err);
    chaos->rules = text ? chaos_rules_parse(text, seed, err) : NULL;
    error_wrap(err, "--faults %s", setting);
    return chaos->rules != NULL;
}

static bool read_options(const struct invocation *invocation, struct chaos *chaos,
                         struct fault_options *options, struct error **err)
{
    int64_t seed = search_random_seed();
    chaos->url = invocation_option(invocation, "probe");
    chaos->setup = invocation_option(invocation, "setup");
    chaos->runs_during = invocation_has(invocation, "during");
    chaos->namespaces = rule_file_split(invocation_option(invocation, "namespace"));
    chaos->duration_ms = DEFAULT_DURATION_MS;
    chaos->downtime_max_ms = chaos->timeout_ms = -1;
    if (!read_faults(invocation, chaos, &seed, err) || !check_combination(invocation, chaos, err) ||
        !invocation_milliseconds(invocation, "duration", &chaos->duration_ms, err) ||
        !invocation_milliseconds(invocation, "max-downtime", &chaos->downtime_max_ms, err) ||
        !invocation_milliseconds(invocation, "timeout", &chaos->timeout_ms, err) ||
        !fault_options_read(invocation, options, err))
        return false;
    options->seed = options->seed < 0 ? seed : options->seed;
    chaos->log = options->log;
    return true;
}

static bool open_cluster(const struct invocation *invocation, struct chaos *chaos,
                         struct error **err)
{
    struct test_cluster *cluster = &chaos->cluster;
    cleanup_free char *sandbox = sandbox_exists() ? sandbox_directory() : NULL;
    if (!test_cluster_open(cluster, invocation_option(invocation, "kubeconfig"), sandbox, err))
        return false;
    if (chaos->timeout_ms < 0)
        chaos->timeout_ms = (int64_t)DEFAULT_TIMEOUT_MS * cluster->slowness;
    chaos->undo = (struct undo_log){.cluster = cluster, .timeout_ms = chaos->timeout_ms};
    cleanup_free char *kubeconfig = realpath(cluster->kubeconfig, NULL);
    setenv("KUBECONFIG", kubeconfig ? kubeconfig : cluster->kubeconfig, 1);
    user_command_block_signals(&chaos->command);
    int undone = undo_log_recover(cluster, chaos->timeout_ms, err);
    if (!undone && invocation_has(invocation, "undo"))
        puts("There is nothing to undo.");
    return undone >= 0;
}

static int run_with_monitors(const struct invocation *invocation, struct chaos *chaos,
                             const struct fault_options *options, struct error **err)
{
    const struct experiment experiment = {
        .command = &chaos->command,
        .context = chaos,
        .run = chaos_run,
        .rules_for = chaos_rules_for,
        .variant_count = 1,
        .describe = chaos_rule_describe,
        .damage_advice = "If the failure has damaged the application, let --setup reset it."};
    if (!(chaos->api = monitor_start_api(&chaos->cluster, err)) ||
        (chaos->url && !(chaos->probe = monitor_start_probe(&chaos->cluster, chaos->url, err))))
        return STATUS_NOT_TESTED;
    if (options->search_ms)
        return fault_options_search(invocation, options, &experiment, err);
    cleanup_outcome struct outcome outcome = {0};
    chaos_run(chaos, options->seed, NULL, &outcome, err);
    fputs(buf_str(&outcome.report), stderr);
    if (outcome.status || outcome.faults->child)
        return outcome.status;
    error_setf(err, "NO FAULT WAS INJECTED, so this run says nothing");
    return STATUS_NOT_TESTED;
}

static int run_chaos(const struct invocation *invocation, struct chaos *chaos,
                     struct fault_options *options, struct error **err)
{
    if (!read_options(invocation, chaos, options, err))
        return STATUS_BAD_USAGE;
    if (!open_cluster(invocation, chaos, err))
        return STATUS_NOT_TESTED;
    if (invocation_has(invocation, "undo"))
        return 0;
    const cJSON *rule;
    cJSON_ArrayForEach (rule, chaos->rules)
        if (!step_check_rule(&chaos->cluster, rule, err))
            return STATUS_BAD_USAGE;
    int status = invocation_has(invocation, "hold")
                     ? chaos_hold(chaos, err)
                     : run_with_monitors(invocation, chaos, options, err);
    if (chaos->command.interrupted_by && !*err)
        error_setf(err, "interrupted; all faults are undone");
    return status;
}

int chaos_command_main(char **argv)
{
    cleanup_error struct error *err = NULL;
    struct invocation invocation = {0};
    struct fault_options options = {0};
    struct chaos chaos = {0};
    user_command_take(&chaos.command, argv);
    int status = invocation_parse(&command_chaos, argv, &invocation, &err) ? 0 : STATUS_BAD_USAGE;
    if (!status && invocation_has(&invocation, "help"))
        help_print_command(&command_chaos);
    else if (!status)
        status = run_chaos(&invocation, &chaos, &options, &err);
    fflush(stdout);
    if (err)
        fprintf(stderr, "skiff: %s\n", error_message(err));
    monitor_stop(chaos.probe);
    monitor_stop(chaos.api);
    test_cluster_close(&chaos.cluster);
    cJSON_Delete(chaos.kinds);
    cJSON_Delete(chaos.rules);
    cJSON_Delete(chaos.namespaces);
    free(options.log);
    invocation_clear(&invocation);
    return status;
}
