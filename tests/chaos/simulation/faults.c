/* The faults. Each schedule uses a random subset of the kinds, so that some pile up few kinds. They
 * overlap freely, and come at random times or just after a member's critical steps. */
#include "tests/chaos/simulation/simulation.h"

static int64_t random_end(void)
{
    return world.now + random_below(sim.options.election_ms * MS * (one_in(2) ? 2 : 6));
}

static void crash(struct node *n)
{
    if (!n->host->process)
        return;
    counters[COUNT_CRASHES]++;
    n->down_until = one_in(2) ? 0 : random_end();
    node_kill(n, one_in(2));
}

static void crash_many(struct node *n)
{
    for (int i = 0; i < HOSTS; i++)
        if (!one_in(4))
            crash(&sim.nodes[i]);
}

static void crash_in_write(struct node *n)
{
    n->host->process->writes_until_crash = 1 + (unsigned)random_below(16);
}

static void pause_process(struct node *n)
{
    n->host->process->paused_until = random_end();
}

/* The arguments are sets of hosts. */
static void cut(int64_t from, int64_t to, int64_t until)
{
    for (int i = 0; i < HOSTS; i++)
        for (int k = 0; k < HOSTS; k++)
            if ((from >> i & 1) && (to >> k & 1))
                world.hosts[i].cut_until[k] = until;
}

static void separate(int64_t some, int64_t others)
{
    int64_t until = random_end(), direction = random_below(6);
    if (direction != 0)
        cut(some, others, until);
    if (direction != 1)
        cut(others, some, until);
}

static void isolate(struct node *n)
{
    separate(1 << n->host->number, (1 << HOSTS) - 1);
}

static void cut_some_links(struct node *n)
{
    separate(1 << n->host->number, random_below(1 << HOSTS));
}

static void partition(struct node *n)
{
    int64_t side = random_below(1 << HOSTS);
    separate(side, (1 << HOSTS) - 1 - side);
}

static void reset_connections(struct node *n)
{
    sockets_reset_some(n->host->process);
}

static void delay_connections(struct node *n)
{
    sockets_delay_some(n->host->process, random_end());
}

static void stall_disk(struct node *n)
{
    n->host->disk_stalled_until = one_in(10) ? world.now + 3 * SECOND : random_end();
}

static void fill_disk(struct node *n)
{
    n->host->disk_full_until = random_end();
    n->run.may_fail = true;
}

static bool do_others_remember(const struct node *n)
{
    for (const struct node *other = sim.nodes; other < sim.nodes + HOSTS; other++)
        if (other != n && other->listed &&
            !data_ids_of(other->run.server->data_ids, n->run.server->o.member_id))
            return false;
    return true;
}

/* Only as much is destroyed as the store promises to survive. */
static void damage_data(struct node *n)
{
    if (!n->listed || sim.open_removals || cluster_has_damage() || !cluster_is_whole() ||
        consensus_voters(n->run.server->raft) < 3 || !do_others_remember(n))
        return;
    n->damaged = true;
    n->damaged_id = n->run.server->o.member_id;
    crash(n);
    struct inode *file = file_pick(file_find(n->host, DATA_DIR "/member/snap"));
    /* A sole founder with an empty disk starts a second cluster until the others call it. */
    if (one_in(3) && (sim.founders > 1 || n->host->number > 0)) {
        trace("%s gets an empty disk", n->name);
        disk_erase(n->host);
    } else if (file && file->data.len && one_in(2)) {
        trace("%s gets a damaged snapshot file", n->name);
        file->data.data[random_below((int64_t)file->data.len)] ^= 1;
        file->writes_through = true;
    } else {
        trace("%s gets a damaged log", n->name);
        n->log_damaged = true;
    }
}

static const struct fault {
    const char *name;
    void (*inject)(struct node *n);
    int weight;
} faults[] = {
    {"crash", crash, 4},
    {"crash of many", crash_many, 1},
    {"crash in a write", crash_in_write, 2},
    {"stop", node_request_stop, 2},
    {"pause", pause_process, 2},
    {"isolation", isolate, 5},
    {"cut links", cut_some_links, 2},
    {"partition", partition, 2},
    {"connection resets", reset_connections, 2},
    {"slow connections", delay_connections, 3},
    {"stalled disk", stall_disk, 3},
    {"full disk", fill_disk, 1},
    {"damage", damage_data, 4},
    {"membership change", operator_change_membership, 8},
    {"leader move", operator_move_leader, 3},
    {"defragmentation", operator_defragment, 2},
};

static struct plan {
    int weights[ARRAY_LEN(faults)], total;
    int64_t interval, temptation;
} plan;

static void inject(void *node)
{
    struct node *n = node;
    if (sim.healed || !n || !n->host->process)
        return;
    size_t i = 0;
    for (int64_t dice = random_below(plan.total); dice >= plan.weights[i]; i++)
        dice -= plan.weights[i];
    trace("FAULT on %s: %s", n->name, faults[i].name);
    counters[COUNT_FAULTS]++;
    faults[i].inject(n);
}

static void inject_regularly(void *unused)
{
    inject(one_in(3) ? node_leading() : &sim.nodes[random_below(sim.hosts_used)]);
    schedule(NULL, random_below(2 * plan.interval), inject_regularly, NULL);
}

void faults_tempt(struct node *n)
{
    while (sim.faulty && one_in(plan.temptation)) {
        struct node *victim = one_in(3) ? node_leading() : n;
        schedule(NULL, one_in(2) ? 0 : random_delay(n->host->disk_latency), inject, victim);
    }
}

void faults_start(void)
{
    sim.faulty = true;
    plan = (struct plan){0};
    plan.interval = (60 + random_below(300)) * MS * sim.stretch;
    plan.temptation = 2 + random_below(8);
    while (plan.total == 0)
        for (size_t i = 0; i < ARRAY_LEN(faults); i++)
            plan.total += plan.weights[i] = one_in(2) ? faults[i].weight : 0;
    schedule(NULL, random_below(600 * MS), inject_regularly, NULL);
}

void faults_heal(void)
{
    trace("the faults are over");
    sim.healed = true;
    for (struct host *h = world.hosts; h < world.hosts + HOSTS; h++) {
        memset(h->cut_until, 0, sizeof(h->cut_until));
        h->disk_stalled_until = h->disk_full_until = 0;
        h->latency = h->disk_latency = MS;
        if (h->process)
            h->process->writes_until_crash = 0;
    }
}
