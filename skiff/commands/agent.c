/* `skiff agent`: the service that does a machine's periodic work.
 * On every machine it renews certificates and syncs new image layers. On a control plane it also
 * writes backups, keeps the manifests of /etc/kubernetes/addons applied, and scales the add-ons
 * when a second node comes. What fails is logged, tried again soon, and shown by `skiff status`. */
#include <poll.h>
#include <string.h>
#include <sys/inotify.h>
#include "common/component.h"
#include "common/log.h"
#include "common/mem.h"
#include "common/thread.h"
#include "skiff/base/files.h"
#include "skiff/cluster/addons.h"
#include "skiff/cluster/backup.h"
#include "skiff/cluster/manifests.h"
#include "skiff/cluster/worker_credentials.h"
#include "skiff/commands/command.h"
#include "skiff/node/layers.h"
#include "skiff/pki/certificates.h"

/* If this file exists, the next pass renews all certificates that the agent is responsible for. */
#define RENEW_REQUEST PKI_DIR "/renew"
enum {
    PASS_INTERVAL_MS = 60000,
    FIRST_RETRY_MS = 1000,
    SETTLE_MS = 200,
    LOCKED_TIMEOUT_MS = 15000
};

static void note(struct buf *problems, const char *task, struct error **err)
{
    if (*err)
        buf_printf(problems, "%s: %.*s\n", task, (int)strcspn((*err)->message, "\n"),
                   (*err)->message);
    error_free(*err);
    *err = NULL;
}

static void maintain_files(const struct machine *machine, struct buf *problems)
{
    struct error *err = NULL;
    bool renew = file_exists(RENEW_REQUEST);
    if (machine_is_worker(machine) ? worker_credentials_ensure(machine, renew, &err)
                                   : certificates_ensure(machine, renew, &err))
        unlink(RENEW_REQUEST);
    note(problems, "renew certificates", &err);
    if (machine_is_control_plane(machine))
        backup_run_schedule(machine, &err);
    note(problems, "write a backup", &err);
}

static void maintain_objects(const struct machine *machine, struct buf *problems)
{
    struct error *err = NULL;
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, &err);
    if (client) {
        manifests_apply_directory(client, problems);
        addons_scale(machine, client, &err);
    }
    note(problems, "scale the add-ons", &err);
}

static void run_pass(struct buf *problems)
{
    /* While a command runs, the machine may be between two states. */
    int lock = machine_lock(NULL);
    if (lock < 0)
        return;
    struct error *err = NULL;
    cleanup_machine struct machine machine = {0};
    bool is_active = machine_load(&machine, &err) && json_bool(machine.state, "complete", false) &&
                     !json_bool(machine.state, "left", false);
    note(problems, "read the settings", &err);
    if (is_active) {
        /* The lock is held meanwhile, and commands must not wait long for it. */
        machine.timeout_ms = LOCKED_TIMEOUT_MS;
        maintain_files(&machine, problems);
    }
    close(lock);
    if (is_active && machine_runs_pods(&machine))
        layers_record(&machine, &err);
    note(problems, "sync the images' layers", &err);
    if (is_active && machine_is_control_plane(&machine))
        maintain_objects(&machine, problems);
}

static void wait_for_change(int inotify, int timeout_ms)
{
    char events[4096];
    inotify_add_watch(inotify, MANIFESTS_DIR, IN_CLOSE_WRITE | IN_MOVED_TO | IN_CREATE | IN_DELETE);
    struct pollfd ready = {.fd = inotify, .events = POLLIN};
    while (poll(&ready, 1, timeout_ms) > 0 && read(inotify, events, sizeof events) > 0)
        timeout_ms = SETTLE_MS;
}

/* Returns whether they differ from those of the pass before. */
static bool publish(const struct buf *problems)
{
    cleanup_free char *earlier = file_text(AGENT_PROBLEMS_FILE);
    if (strcmp(earlier ? earlier : "", buf_str(problems)) == 0)
        return false;
    if (problems->len)
        log_warn("Some tasks failed and will be retried", "problems", problems->data);
    else
        log_info("All tasks succeed again");
    file_write(AGENT_PROBLEMS_FILE, buf_str(problems), 0600, NULL);
    return true;
}

static void *work(void *unused)
{
    int inotify = inotify_init1(IN_CLOEXEC), retry_ms = FIRST_RETRY_MS;
    wait_for_change(inotify, 0);
    while (!component_stopping()) {
        cleanup_buf struct buf problems = {0};
        run_pass(&problems);
        if (publish(&problems))
            retry_ms = FIRST_RETRY_MS;
        else if (retry_ms < PASS_INTERVAL_MS / 2)
            retry_ms *= 2;
        wait_for_change(inotify, problems.len ? retry_ms : PASS_INTERVAL_MS);
    }
    return unused;
}

static bool run(const struct invocation *invocation, struct error **err)
{
    (void)invocation;
    component_init_signals();
    if (!thread_start_detached(work, NULL, err))
        return false;
    component_wait();
    /* The other thread may be inside a library that exit() would tear down. All of its writes are
     * atomic, so it can end anywhere. */
    _exit(0);
}

const struct command command_agent = {
    .name = "agent",
    .usage = "",
    .summary = "Renew certificates, write backups and apply manifests",
    .description = "Runs as the service skiff-agent. There is no need to start it by hand.",
    .examples = "journalctl -u skiff-agent",
    .run = run,
};
