/* Runs the user's command against a temporary control plane. Signals stay blocked and are read
 * with sigwaitinfo(), so the control plane keeps serving while the command handles one.
 * Options are checked before anything starts, and reach the programs as envtest's variables. */
#include "skiff/commands/test.h"
#include <errno.h>
#include <sys/wait.h>
#include "common/base/mem.h"
#include "common/base/number.h"
#include "common/base/text.h"
#include "common/linux/bound_child.h"
#include "common/program/features.h"
#include "common/testing/service_routes.h"
#include "common/testing/saved_plane.h"
#include "common/testing/variables.h"
#include "skiff/commands/help.h"
#include "skiff/temporary/control_plane.h"
#include "skiff/temporary/save.h"

enum { NODES_MAX = 5000, DEFAULT_TIMEOUT_SECONDS = 240 };
/* From 125 on, as env(1) and timeout(1) use them. */
enum { BAD_USAGE = 2, PLANE_FAILED = 125, CANNOT_RUN = 126, NOT_FOUND = 127, SIGNALED = 128 };

const struct command command_test = {
    .name = "test",
    .usage = "[OPTION...] -- COMMAND [ARGUMENT...]",
    .summary = "Run a command against a temporary control plane",
    .description =
        "Starts a control plane on free ports of 127.0.0.1, runs the command with KUBECONFIG\n"
        "set, and removes the control plane, even if `skiff` is killed. It needs no root, and\n"
        "runs no containers. The exit status is the command's, or 125 if the control plane\n"
        "failed.",
    .examples = "skiff test -- pytest\nskiff test --nodes 3 -- helm install --wait shop ./chart\n"
                "skiff test --save ready.snapshot -- kubectl apply -f crds/\n"
                "skiff test --from ready.snapshot --faults all --spare kubectl -- ./run-tests",
    .options =
        (const struct command_option[]){
            {"nodes", "NUMBER", "Simulated nodes, whose pods become ready (default 0)", NULL},
            {"controllers", "NAMES", "The controllers to run (default *)", NULL},
            {"kubernetes-version", "VERSION", "Behave as this version, such as 1.35", NULL},
            {"emulated-version", "VERSION", "Another name for --kubernetes-version", NULL},
            {"feature-gates", "GATES", "Turn features on or off: NAME=true,NAME=false", NULL},
            {"runtime-config", "APIS", "Turn APIs on or off: GROUP/VERSION=true", NULL},
            {"save", "FILE", "Save the control plane if the command succeeds", NULL},
            {"from", "FILE", "Start from a copy of a saved control plane", NULL},
            {"service", "ROUTES", "Lead a Service to localhost: NAMESPACE/NAME=PORT", NULL},
            {"skip-webhooks", NULL, "Skip the webhooks and APIServices of other Services", NULL},
            {"faults", "MIX|FILE", "Make the API fail: all, controller, mild, or rules", NULL},
            {"seed", "NUMBER", "Repeat the faults of an earlier run", NULL},
            {"spare", "CLIENTS", "Programs or users that get no faults, such as kubectl", NULL},
            {"fault-log", "FILE", "Append every injected fault to this file", NULL},
            {"verbose", NULL, "Print the control plane's logs to standard error", NULL},
            OPTION_TIMEOUT,
            {0}},
    .traits = COMMAND_FOR_ANYONE,
};

static bool read_fault_options(const struct invocation *invocation, struct temporary_plane *plane,
                               struct error **err)
{
    const char *faults = invocation_option(invocation, "faults"),
               *seed = invocation_option(invocation, "seed");
    const char *spare = invocation_option(invocation, "spare"),
               *log = invocation_option(invocation, "fault-log");
    if (!faults && (seed || spare || log)) {
        error_setf(err, "--seed, --spare and --fault-log need --faults");
        return false;
    }
    json_set_str(plane->variables, VARIABLE_SPARE, spare);
    return !faults || temporary_faults_read(&plane->faults, faults, seed, log, err);
}

static bool read_snapshot_options(const struct invocation *invocation,
                                  struct temporary_plane *plane, struct error **err)
{
    const char *from = invocation_option(invocation, "from"),
               *save = invocation_option(invocation, "save");
    if (save && !saved_plane_check_target(save, err))
        return false;
    if (!from)
        return true;
    cleanup_free char *absolute = realpath(from, NULL);
    json_set_str(plane->variables, VARIABLE_SNAPSHOT, absolute ? absolute : from);
    plane->snapshot = saved_plane_read(from, err);
    return plane->snapshot != NULL;
}

static bool read_api_options(const struct invocation *invocation, struct temporary_plane *plane,
                             struct error **err)
{
    const char *version = invocation_option(invocation, "kubernetes-version"),
               *alias = invocation_option(invocation, "emulated-version");
    if (version && alias) {
        error_setf(err, "give only one of --kubernetes-version and --emulated-version");
        return false;
    }
    plane->api = (struct api_choice){mem_strdup(version ? version : alias),
                                     mem_strdup(invocation_option(invocation, "feature-gates")),
                                     mem_strdup(invocation_option(invocation, "runtime-config"))};
    if (!api_choice_complete(&plane->api, plane->snapshot, err))
        return false;
    if (!*plane->api.version)
        return true;
    json_set_str(plane->variables, VARIABLE_VERSION, plane->api.version);
    return emulated_version_parse(plane->api.version, err) != 0;
}

static bool read_options(const struct invocation *invocation, struct temporary_plane *plane,
                         struct error **err)
{
    const char *nodes = invocation_option(invocation, "nodes");
    const char *controllers = invocation_option(invocation, "controllers");
    if (!read_snapshot_options(invocation, plane, err) || !read_api_options(invocation, plane, err))
        return false;
    plane->nodes = json_int(plane->snapshot, "nodes", 0);
    if (nodes && !number_parse(nodes, plane->nodes, NODES_MAX, &plane->nodes)) {
        error_setf(err, "--nodes must be a number from %d to %d%s", (int)plane->nodes, NODES_MAX,
                   plane->nodes ? ", because a copy keeps the snapshot's nodes" : "");
        return false;
    }
    plane->controllers =
        controllers ? controllers : json_str_or(plane->snapshot, "controllers", "*");
    plane->verbose = invocation_has(invocation, "verbose");
    plane->timeout_seconds = DEFAULT_TIMEOUT_SECONDS;
    json_set_str(plane->variables, VARIABLE_SERVICES, invocation_option(invocation, "service"));
    if (invocation_has(invocation, "skip-webhooks") ||
        json_bool(plane->snapshot, "skipWebhooks", false))
        json_set_str(plane->variables, VARIABLE_SKIP_WEBHOOKS, "true");
    cleanup_json cJSON *routes =
        service_routes_parse(invocation_option(invocation, "service"), err);
    error_wrap(err, "--service");
    return routes && read_fault_options(invocation, plane, err) &&
           invocation_seconds(invocation, "timeout", &plane->timeout_seconds, err);
}

/* Signals that we were started to ignore, as by nohup, stay ignored. */
static void block_signals(sigset_t *interrupts)
{
    static const int forwarded[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
    sigemptyset(interrupts);
    for (size_t i = 0; i < ARRAY_LEN(forwarded); i++) {
        struct sigaction action;
        if (sigaction(forwarded[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
            sigaddset(interrupts, forwarded[i]);
    }
    sigset_t blocked = *interrupts;
    sigaddset(&blocked, SIGCHLD);
    sigaddset(&blocked, SIGPIPE);
    signal(SIGCHLD, SIG_DFL);
    sigprocmask(SIG_BLOCK, &blocked, NULL);
}

static void set_environment(const struct temporary_plane *plane)
{
    cleanup_free char *cache = mem_printf("%s/cache", plane->directory.path);
    setenv("KUBECONFIG", plane->kubeconfig, 1);
    setenv("KUBECACHEDIR", cache, 1);
    setenv("SKIFF_SPARED_KUBECONFIG", plane->spared_kubeconfig, 1);
    const cJSON *variable; /* for the control planes that the command starts with envtest */
    cJSON_ArrayForEach (variable, plane->variables)
        setenv(variable->string, variable->valuestring, 1);
    /* In a CI job that runs in a pod, some clients would prefer that pod's cluster. */
    unsetenv("KUBERNETES_SERVICE_HOST");
    unsetenv("KUBERNETES_SERVICE_PORT");
}

static int wait_for_command(struct temporary_plane *plane, pid_t pid)
{
    sigset_t signals = plane->interrupts;
    sigaddset(&signals, SIGCHLD);
    bool failed = false;
    int status = 0;
    while (waitpid(pid, &status, WNOHANG) == 0) {
        siginfo_t info = {0};
        int received = sigwaitinfo(&signals, &info);
        /* The terminal sends Ctrl-C to the command too. */
        bool from_keyboard = info.si_code == SI_KERNEL && received != SIGHUP;
        if (received > 0 && received != SIGCHLD && !from_keyboard)
            kill(pid, received);
        cleanup_error struct error *why = NULL;
        if (!temporary_plane_check(plane, &why)) {
            fprintf(stderr, "skiff: %s\n", error_message(why));
            failed = true;
        }
    }
    if (WIFSIGNALED(status))
        return SIGNALED + WTERMSIG(status);
    return failed ? PLANE_FAILED : WEXITSTATUS(status);
}

static int run_with_plane(struct temporary_plane *plane, char **words, const char *save,
                          struct error **err)
{
    block_signals(&plane->interrupts);
    if (!temporary_plane_start(plane, err))
        return plane->interrupted_by ? SIGNALED + plane->interrupted_by : PLANE_FAILED;
    set_environment(plane);
    const struct bound_child child = {.argv = (const char *const *)words, .death_signal = SIGTERM};
    pid_t pid = bound_child_start(&child, err);
    if (pid < 0)
        return errno == ENOENT ? NOT_FOUND : CANNOT_RUN;
    int status = wait_for_command(plane, pid);
    if (plane->faults.rules)
        temporary_faults_report(&plane->faults, status != 0);
    if (save && status)
        error_setf(err, "the command has failed, so %s was not written", save);
    else if (save && !temporary_plane_save(plane, save, err))
        return PLANE_FAILED;
    return status;
}

int test_command_main(char **argv)
{
    char **words = argv;
    while (*words && !same_text(*words, "--"))
        words++;
    if (*words)
        *words++ = NULL;
    cleanup_error struct error *err = NULL;
    struct invocation invocation = {0};
    cleanup_json cJSON *variables = cJSON_CreateObject();
    struct temporary_plane plane = {.variables = variables};
    int status = BAD_USAGE;
    bool parsed = invocation_parse(&command_test, argv, &invocation, &err);
    if (parsed && invocation_has(&invocation, "help")) {
        help_print_command(&command_test);
        status = 0;
    } else if (!*words) {
        fprintf(stderr, "skiff: usage: skiff test %s\n", command_test.usage);
    } else if (parsed && read_options(&invocation, &plane, &err)) {
        status = run_with_plane(&plane, words, invocation_option(&invocation, "save"), &err);
    }
    if (err && *words)
        fprintf(stderr, "skiff: %s\n", error_message(err));
    temporary_plane_stop(&plane);
    invocation_clear(&invocation);
    return status;
}
