/* The agent's periodic pass. On every machine it renews certificates. On a control plane it also
 * keeps cluster-info current and the manifests of /etc/kubernetes/addons applied,
 * and scales the add-ons when a node joins. What fails is tried again soon. */
#include <poll.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include "common/base/backoff.h"
#include "common/program/component.h"
#include "common/base/mem.h"
#include "tools/skiff/agent/beacon.h"
#include "tools/skiff/agent/release_mark.h"
#include "tools/skiff/agent/tasks.h"
#include "tools/skiff/agent/version_watch.h"
#include "tools/skiff/agent/worker.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/patience.h"
#include "tools/skiff/cluster/addons.h"
#include "tools/skiff/cluster/manifests.h"
#include "tools/skiff/cluster/runtime_classes.h"
#include "tools/skiff/node/layers.h"
#include "tools/skiff/node/salvage.h"
#include "tools/skiff/node/services.h"
#include "tools/skiff/pki/certificates.h"

/* If this file exists, the next pass renews all certificates that the agent is responsible for. */
#define RENEW_REQUEST PKI_DIR "/renew"
enum {
    PASS_INTERVAL_MS = 60000,
    FIRST_RETRY_MS = 1000,
    LAST_RETRY_MS = 32000,
    SETTLE_MS = 200,
    LOCKED_TIMEOUT_MS = 15000,
    ANNOUNCED_NODES_MAX = 500,
    /* A message may get lost, and the API's endpoints follow a move only after some seconds. */
    ANNOUNCEMENTS = 3,
    ANNOUNCEMENT_GAP_MS = 5000,
};

static int wake_fd = -1;
static atomic_int announcements_due = 1;

void maintenance_init(void)
{
    wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
}

void maintenance_wake(bool announce)
{
    if (announce)
        atomic_store(&announcements_due, ANNOUNCEMENTS);
    eventfd_write(wake_fd, 1);
}

/* The controller-manager reads the CA that it gives to pods only when it starts. */
static bool renew_own_certificates(const struct machine *machine, bool renew, struct error **err)
{
    cleanup_free char *before = file_text(CA_FILE);
    bool ok = certificates_ensure(machine, renew, err);
    cleanup_free char *after = file_text(CA_FILE);
    if (before && after && strcmp(before, after) != 0)
        ok = services_restart(machine, "controller-manager", ok ? err : NULL) && ok;
    return ok;
}

static void maintain_files(struct machine *machine, struct buf *problems)
{
    struct error *err = NULL;
    bool renew = file_exists(RENEW_REQUEST);
    if (machine_is_worker(machine) ? worker_maintain(machine, renew, &err)
                                   : renew_own_certificates(machine, renew, &err))
        unlink(RENEW_REQUEST);
    agent_note_problem(
        problems, machine_is_worker(machine) ? "stay connected to the API" : "renew certificates",
        &err);
}

/* A node that was away when this control plane moved does not know where to ask. */
static bool announce_to_nodes(const struct machine *machine, struct kube_client *client,
                              struct error **err)
{
    bool to_all = atomic_load(&announcements_due) > 0;
    const char *former = json_str(machine->state, "formerAddress");
    if (!to_all && !former)
        return true;
    cleanup_json cJSON *nodes = api_get(client, err, "/api/v1/nodes?limit=%d", ANNOUNCED_NODES_MAX);
    if (to_all && nodes)
        atomic_fetch_sub(&announcements_due, 1);
    const cJSON *node;
    cJSON_ArrayForEach (node, json_get(nodes, "items")) {
        if ((!to_all && node_is_ready(node)) ||
            strcmp(json_str_or(node, "metadata.name", ""), machine_name(machine)) == 0)
            continue;
        /* If this machine has the node's address now, the two may have swapped. */
        bool is_ours = former && strcmp(node_address(node), machine_address(machine)) == 0;
        beacon_send(machine, BEACON_HERE, is_ours ? former : node_address(node));
    }
    return nodes != NULL;
}

static void maintain_objects(const struct machine *machine, struct buf *problems)
{
    struct error *err = NULL;
    cleanup_api struct kube_client *client = api_connect_as_machine(machine, &err);
    agent_note_problem(problems, "connect to the API", &err);
    if (!client)
        return;
    addons_refresh_cluster_info(machine, client, &err);
    agent_note_problem(problems, "publish cluster-info", &err);
    announce_to_nodes(machine, client, &err);
    agent_note_problem(problems, "contact the nodes", &err);
    manifests_apply_directory(client, problems);
    addons_scale(machine, client, &err);
    agent_note_problem(problems, "scale the add-ons", &err);
}

static void run_pass(struct buf *problems)
{
    /* While a command runs, the machine may be between two states. */
    int lock = machine_lock(NULL);
    if (lock < 0)
        return;
    struct error *err = NULL;
    cleanup_machine struct machine machine = {0};
    bool is_active = agent_load_machine(&machine, &err);
    agent_note_problem(problems, "read the settings", &err);
    if (is_active) {
        /* The lock is held meanwhile, and commands must not wait long for it. */
        machine.timeout_ms = patience_ms(LOCKED_TIMEOUT_MS);
        maintain_files(&machine, problems);
    }
    bool is_connected = is_active && !problems->len;
    if (is_connected && machine_is_worker(&machine))
        version_watch_follow(&machine, &err);
    agent_note_problem(problems, "follow the cluster's Kubernetes version", &err);
    close(lock);
    if (is_active && machine_runs_pods(&machine))
        layers_record(&machine, &err);
    agent_note_problem(problems, "sync the images' layers", &err);
    if (is_active && machine_runs_pods(&machine))
        salvage_record_images(&machine);
    if (is_active && machine_is_control_plane(&machine))
        maintain_objects(&machine, problems);
    else
        atomic_store(&announcements_due, 0);
    if (is_connected)
        runtime_classes_sync(&machine, &err);
    agent_note_problem(problems, "publish the runtimes", &err);
    if (is_connected)
        release_mark_node(&machine);
}

static void wait_for_change(int inotify, int timeout_ms)
{
    char events[4096];
    inotify_add_watch(inotify, MANIFESTS_DIR, IN_CLOSE_WRITE | IN_MOVED_TO | IN_CREATE | IN_DELETE);
    struct pollfd ready[] = {{.fd = inotify, .events = POLLIN}, {.fd = wake_fd, .events = POLLIN}};
    if (poll(ready, ARRAY_LEN(ready), timeout_ms) <= 0)
        return;
    while (poll(ready, 1, SETTLE_MS) > 0 && read(inotify, events, sizeof events) > 0)
        continue;
    eventfd_read(wake_fd, &(eventfd_t){0});
}

void *maintenance_run(void *unused)
{
    int inotify = inotify_init1(IN_CLOEXEC), retry_ms = FIRST_RETRY_MS;
    wait_for_change(inotify, 0);
    while (!component_stopping()) {
        cleanup_buf struct buf problems = {0};
        run_pass(&problems);
        retry_ms = agent_publish_problems(AGENT_MAINTENANCE, &problems)
                       ? FIRST_RETRY_MS
                       : (int)backoff_double(retry_ms, LAST_RETRY_MS);
        int interval_ms = atomic_load(&announcements_due) ? ANNOUNCEMENT_GAP_MS : PASS_INTERVAL_MS;
        wait_for_change(inotify, problems.len ? retry_ms : interval_ms);
    }
    return unused;
}
