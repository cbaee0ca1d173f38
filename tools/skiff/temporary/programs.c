/* Starts, checks and stops the programs of `skiff test` and of envtest's launcher. Both run the
 * controller-manager, the scheduler and the simulated nodes with the flags that are defined here.
 * Under `skiff test`, each program has a log in the temporary directory, which errors quote. */
#include "tools/skiff/temporary/programs.h"
#include <assert.h>
#include <ctype.h>
#include <string.h>
#include <sys/wait.h>
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "common/client/kube_client.h"
#include "common/linux/bound_child.h"
#include "common/testing/variables.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/process.h"
#include "tools/skiff/machine/paths.h"

#define CLIENT_FLAGS(plane)     "--kubeconfig", (plane)->components_kubeconfig, FEATURES_OF(plane)
#define CONTROLLER_FLAGS(plane) CLIENT_FLAGS(plane), "--leader-elect=false", "--secure-port=0"
enum { POLL_MS = 3, COMPLAINTS_MAX = 5 };

/* The user's environment is not passed on: ETCD_*, proxies and the like are meant for others. */
static pid_t start_in_directory(const struct temporary_plane *plane, const char *name,
                                struct bound_child child, struct error **err)
{
    cleanup_free char *log_name = mem_printf("%s.log", name);
    cleanup_close int log = temporary_directory_open(&plane->directory, log_name, err);
    const int output = plane->verbose ? STDERR_FILENO : log;
    cleanup_json cJSON *settings = json_split_commas("LC_ALL=C," VARIABLE_STARTED_BY "=skiff-test");
    const cJSON *variable;
    cJSON_ArrayForEach (variable, plane->variables) {
        cleanup_free char *setting = mem_printf("%s=%s", variable->string, variable->valuestring);
        json_append_str(settings, setting);
    }
    cleanup_free const char **environment = process_argv_of(settings);
    child.env = environment;
    child.directory = plane->directory.path;
    child.in = &plane->directory.in_use;
    child.out = &output;
    child.own_session = true;
    return log < 0 ? -1 : bound_child_start(&child, err);
}

bool plane_start_program(struct temporary_plane *plane, const char **argv, struct error **err)
{
    assert(plane->program_count < TEMPORARY_PROGRAMS_MAX);
    const char *name = argv[0];
    cleanup_free char *path = mem_printf("%s/%s", paths_programs(), name);
    argv[0] = path;
    const struct bound_child child = {.argv = argv, .death_signal = SIGKILL};
    pid_t pid = plane->directory.path ? start_in_directory(plane, name, child, err)
                                      : bound_child_start(&child, err);
    plane->programs[plane->program_count].name = argv[0] = name;
    plane->programs[plane->program_count++].pid = pid;
    return pid > 0;
}

bool plane_start_controller_manager(struct temporary_plane *plane, const char *extra,
                                    struct error **err)
{
    cleanup_buf struct buf controllers = {0};
    buf_printf(&controllers, "--controllers=%s", extra);
    if (plane->controllers) /* Pods need their ServiceAccount, and new nodes must lose their taint.
                             */
        buf_printf(&controllers, "%sserviceaccount,%s%s", *extra ? "," : "",
                   plane->nodes ? "nodelifecycle," : "", plane->controllers);
    /* A connection to a load balancer's address stays on the machine. */
    const char *load_balancers = plane->nodes ? "127.17.0.0/16" : "";
    /* Only a directory has the CA's files. Without one, the arguments end before them. */
    const char *root_ca = plane->directory.path ? "--root-ca-file=ca.crt" : NULL;
    return plane_start_program(
        plane,
        PROGRAM("controller-manager", CONTROLLER_FLAGS(plane), controllers.data,
                "--use-service-account-credentials", "--allocate-node-cidrs=false",
                "--load-balancer-ip-range", load_balancers, root_ca,
                "--cluster-signing-cert-file=ca.crt", "--cluster-signing-key-file=ca.key"),
        err);
}

bool plane_start_scheduler(struct temporary_plane *plane, struct error **err)
{
    return plane_start_program(plane, PROGRAM("scheduler", CONTROLLER_FLAGS(plane)), err);
}

bool plane_start_nodes(struct temporary_plane *plane, struct error **err)
{
    cleanup_free char *count = mem_printf("--nodes=%lld", (long long)plane->nodes);
    return plane_start_program(plane,
                               PROGRAM("hollow-nodes", CLIENT_FLAGS(plane), count, "--shared-watch",
                                       "--loopback", "--for-tests"),
                               err);
}

void plane_kill_programs(struct temporary_plane *plane, int kept)
{
    while (plane->program_count > kept)
        bound_child_kill(&plane->programs[--plane->program_count].pid);
}

/* Appends the last lines of the program's log that are not for information or part of a backtrace.
 */
static void add_complaints(const struct temporary_plane *plane, const char *name, struct buf *out)
{
    cleanup_free char *path = mem_printf("%s/%s.log", plane->directory.path, name);
    cleanup_free char *log = file_text(path);
    const char *last[COMPLAINTS_MAX] = {0};
    size_t count = 0;
    char *rest = log;
    for (const char *line; (line = strsep(&rest, "\n"));)
        if (*line && !(*line == 'I' && isdigit((unsigned char)line[1])) && !strstr(line, "]   "))
            last[count++ % COMPLAINTS_MAX] = line;
    for (size_t i = count; i < count + COMPLAINTS_MAX; i++)
        if (last[i % COMPLAINTS_MAX])
            buf_printf(out, "\n  %s: %.1000s", name, last[i % COMPLAINTS_MAX]);
}

bool temporary_plane_check(struct temporary_plane *plane, struct error **err)
{
    for (int i = 0; i < plane->program_count; i++) {
        int status;
        if (plane->programs[i].pid <= 0 || waitpid(plane->programs[i].pid, &status, WNOHANG) <= 0)
            continue;
        plane->programs[i].pid = 0;
        const char *name = plane->programs[i].name;
        cleanup_buf struct buf complaints = {0};
        add_complaints(plane, name, &complaints);
        error_setf(err, "%s has stopped (%s)%s", name,
                   WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it exited",
                   buf_str(&complaints));
        return false;
    }
    return true;
}

bool plane_connect(struct temporary_plane *plane, const char *kubeconfig, struct error **err)
{
    struct kube_client_config config;
    if (kube_client_config_load(kubeconfig, &config, err))
        plane->client = kube_client_new(&config, err);
    kube_client_config_clear(&config);
    return plane->client != NULL;
}

bool plane_wait_for(struct temporary_plane *plane, const char *what,
                    bool (*is_ready)(const struct temporary_plane *), struct error **err)
{
    const int64_t began = time_monotonic_ms();
    while (!is_ready(plane)) {
        int64_t waited_ms = time_monotonic_ms() - began;
        int64_t pause_ms = waited_ms < 2000 ? POLL_MS + waited_ms / 10 : 200;
        int received = sigtimedwait(&plane->interrupts, NULL,
                                    &(struct timespec){.tv_nsec = pause_ms * 1000000});
        if (received > 0) {
            plane->interrupted_by = received;
            error_setf(err, "interrupted while waiting for %s", what);
            return false;
        }
        if (!temporary_plane_check(plane, err))
            return false;
        if (waited_ms / 1000 >= plane->timeout_seconds) {
            cleanup_buf struct buf complaints = {0};
            for (int i = plane->program_count > 1; i < plane->program_count; i++)
                add_complaints(plane, plane->programs[i].name, &complaints);
            error_setf(err, "timed out waiting for %s; --verbose shows the whole logs%s", what,
                       buf_str(&complaints));
            return false;
        }
    }
    return true;
}
