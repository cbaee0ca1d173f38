/* The life of a member's process: the steps of etcd-lite's main() without flags and gateways, and a
 * supervisor that restarts it. The store's process-wide services are replaced by one per member. */
#include "etcd-lite/member/repair.h"
#include "tests/chaos/simulation/simulation.h"

#define RESTART (40 * MS)

struct consensus *__real_consensus_new(const struct consensus_options *o);
void __real_consensus_close(struct consensus *c);

static bool (*apply_entry)(void *server, const void *entry, size_t len);

struct node *node_current(void)
{
    return &sim.nodes[world.process->host->number];
}

struct node *node_serving(void)
{
    struct node *serving[HOSTS];
    int count = 0;
    for (struct node *n = sim.nodes; n < sim.nodes + HOSTS; n++)
        if (n->run.serving)
            serving[count++] = n;
    return count ? serving[random_below(count)] : NULL;
}

struct node *node_leading(void)
{
    struct node *leader = NULL;
    for (struct node *n = sim.nodes; n < sim.nodes + HOSTS; n++)
        if (n->run.serving && n->run.seen.state == CONSENSUS_LEADER &&
            (!leader || n->run.seen.term > leader->run.seen.term))
            leader = n;
    return leader;
}

void node_submit(struct node *n, struct op *op)
{
    struct process *caller = world.process;
    world.process = n->host->process;
    server_submit(n->run.server, op);
    world.process = caller;
}

static void record_identity(void *data, bool removed)
{
    struct cluster *cluster = data;
    cluster->joining = false;
    cluster->removed |= removed;
    cluster_note(cluster, NULL);
}

static bool open_data(struct node *n, struct cluster *cluster, struct error **err)
{
    cleanup_buf struct buf members = {0};
    bool founder = n->host->number < sim.founders;
    for (int i = 0; i < (founder ? sim.founders : HOSTS); i++)
        if (founder || sim.nodes[i].installed)
            buf_printf(&members, "%s=%s,", sim.nodes[i].name, sim.nodes[i].url);
    struct cluster_options o = {.data_dir = DATA_DIR,
                                .name = n->name,
                                .initial_cluster = members.data,
                                .token = "simulation",
                                .advertise_peer_url = n->url,
                                .listen_peer_url = n->url,
                                .existing = !founder,
                                .election_ms = sim.options.election_ms,
                                .damage = n->restart_reason};
    n->restart_reason = NULL;
    if (cluster_open(cluster, &o, err))
        return true;
    if (!cluster->damaged)
        return false;
    const char *reason = error_message(*err);
    if (!n->damaged && n->listed)
        violation("%s reports damage that nobody caused: %s", n->name, reason);
    *err = NULL;
    faults_tempt(n);
    return repair_member(cluster, &o, reason, err);
}

static void serve(struct node *n, struct cluster *cluster, struct error **err)
{
    struct server_options o = sim.options;
    o.name = n->name;
    o.listen_peer_url = o.advertise_peer_url = n->url;
    o.client_urls = (const char *[]){n->url, NULL};
    o.cluster_id = cluster->id;
    o.member_id = cluster->self;
    o.members = cluster->members;
    o.n_members = cluster->n_members;
    o.fresh = cluster->fresh;
    o.joining = cluster->joining;
    o.note = record_identity;
    o.note_data = cluster;
    trace("starts as %016llx", (unsigned long long)o.member_id);
    if (n->damaged && cluster->joining && cluster->self != n->damaged_id) {
        n->damaged = n->log_damaged = false;
        counters[COUNT_REPAIRS]++;
    }
    struct server *s = server_start(&o, err);
    if (s && (!cluster->fresh || cluster_note(cluster, err)) && server_check_initially(s) &&
        !n->run.stopping) {
        n->run.serving = true;
        n->run.waiting = thread_current();
        thread_suspend();
        n->run.serving = false;
    }
    if (s)
        server_stop(s);
    if ((!s || server_failed(s)) && !n->run.may_fail && !n->damaged)
        violation("%s has failed on a healthy disk", n->name);
    n->run.server = NULL;
    server_free(s);
}

static void run_process(void *node)
{
    struct node *n = node;
    struct cluster cluster;
    struct error *e = NULL;
    if (open_data(n, &cluster, &e) && !cluster.removed)
        serve(n, &cluster, &e);
    trace("exits: %s", e ? error_message(e) : "no error");
    if (cluster.removed)
        n->down_until = INT64_MAX;
    cluster_close(&cluster);
    node_kill(n, false);
}

static void crash_in_write(void *host)
{
    counters[COUNT_CRASHES]++;
    node_kill(node_current(), one_in(2));
}

static void start_process(void *node)
{
    struct node *n = node;
    if (n->down_until == INT64_MAX)
        return;
    if (n->down_until > world.now && !sim.healed) {
        schedule(NULL, RESTART, start_process, n);
        return;
    }
    world.process = n->host->process = mem_alloc(sizeof(struct process));
    world.process->host = n->host;
    world.process->crash = crash_in_write;
    n->starts++;
    n->run.may_fail = n->host->disk_full_until > world.now;
    thread_spawn(run_process, n);
}

void node_install(struct node *n)
{
    n->installed = true;
    schedule(NULL, random_delay(RESTART), start_process, n);
}

void node_kill(struct node *n, bool power_cut)
{
    struct process *p = n->host->process;
    if (!p)
        return;
    trace("%s %s", n->name, power_cut ? "loses power" : "has ended");
    p->dead = true;
    raft_disk_close(n);
    sockets_close_all(p, power_cut);
    if (power_cut)
        disk_lose_unsynced(n->host->root);
    n->host->process = NULL;
    memset(&n->run, 0, sizeof(n->run));
    node_install(n);
}

void node_request_stop(struct node *n)
{
    if (n->run.waiting)
        schedule(n->host->process, random_delay(MS), thread_resume, n->run.waiting);
    n->run.waiting = NULL;
    n->run.stopping = true;
}

/* --- the Raft layer --- */
static bool apply_and_check(void *server, const void *entry, size_t len)
{
    bool ok = apply_entry(server, entry, len);
    invariants_check_entry(node_current(), entry, len);
    return ok;
}

struct consensus *__wrap_consensus_new(const struct consensus_options *o)
{
    struct consensus_options observed = *o;
    apply_entry = o->apply;
    observed.apply = apply_and_check;
    node_current()->run.server = o->data;
    return __real_consensus_new(&observed);
}

static void poll_and_check(void *node)
{
    struct node *n = node;
    consensus_poll(n->run.server->raft);
    invariants_check_member(n);
}

static int64_t read_clock(void *node)
{
    const struct host *h = ((struct node *)node)->host;
    return (MAX(world.now, h->blocked_until) + h->clock_offset) / MS;
}

static uint32_t draw_number(void *node)
{
    return (uint32_t)random_below(UINT32_MAX);
}

bool __wrap_consensus_use_system(struct consensus *c, uv_loop_t *loop, struct transport *transport,
                                 struct error **err)
{
    struct node *n = node_current();
    struct consensus_environment e = {.data = n, .now_ms = read_clock, .random = draw_number};
    raft_disk_open(n, &e);
    raft_network_open(n, &e);
    consensus_use_environment(c, &e);
    loop_set_hook(loop_of(loop), poll_and_check, n);
    return true;
}

void __wrap_consensus_close(struct consensus *c)
{
    __real_consensus_close(c);
    raft_disk_close(node_current());
    raft_network_close(node_current());
}

/* --- process-wide services --- */
void __wrap_component_request_stop(void)
{
    node_request_stop(node_current());
}

bool __wrap_component_stopping(void)
{
    return node_current()->run.stopping;
}

void __wrap_damage_restart(const char *reason)
{
    node_current()->restart_reason = mem_strdup(reason);
    node_kill(node_current(), false);
    abandon_event();
}

/* These would use memory of earlier schedules. */
void __wrap_value_files_unmap_unused(void)
{
}

void __wrap_store_metric_record(int metric, double value)
{
}

void __wrap_store_metric_record_peer(int metric, uint64_t member, double value)
{
}

void __wrap_store_metric_record_since(int metric, int64_t began_us)
{
}
