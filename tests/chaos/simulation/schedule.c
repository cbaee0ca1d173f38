/* One schedule: a random cluster runs under faults, must recover without help, and is checked. */
#include <inttypes.h>
#include "tests/chaos/simulation/simulation.h"
#include "tests/chaos/store/check.h"

#define RECOVERY     (60 * SECOND)
#define SLOW_STRETCH 8
#define SLOW_ROUNDS  6 /* in each, every member must answer a write and then a read */
#define SLOW_ROUND   (15 * SECOND)

struct simulation sim;
static int64_t deadline;
static int rounds_left;

bool cluster_has_damage(void)
{
    for (int i = 0; i < HOSTS; i++)
        if (sim.nodes[i].damaged)
            return true;
    return false;
}

static bool has_settled_membership(const struct server *s, size_t listed)
{
    struct consensus_status status = consensus_status(s->raft);
    bool settled = s->ready && s->published && !status.changing && status.n_servers == listed &&
                   s->state.n_members == listed && s->state.members_known;
    for (size_t i = 0; settled && i < listed; i++) {
        const struct member_info *m = &s->state.members[i];
        settled = consensus_find(s->raft, m->id).role ==
                  (m->learner ? CONSENSUS_STANDBY : CONSENSUS_VOTER);
    }
    return settled;
}

bool cluster_is_whole(void)
{
    size_t listed = 0;
    for (int i = 0; i < HOSTS; i++)
        listed += sim.nodes[i].listed;
    for (const struct node *n = sim.nodes; n < sim.nodes + HOSTS; n++)
        if (n->listed && !(n->run.serving && has_settled_membership(n->run.server, listed)))
            return false;
    return listed > 0;
}

/* NULL if the cluster has recovered. */
static const char *find_obstacle(void)
{
    const struct node *leader = node_leading();
    if (!leader)
        return "there is no leader";
    if (!cluster_is_whole())
        return "a member is missing or has the wrong role";
    const char *obstacle = NULL;
    for (struct node *n = sim.nodes; n < sim.nodes + HOSTS; n++)
        if (n->listed && !clients_probe(n))
            obstacle = "a member does not answer";
        else if (n->listed && n->run.seen.applied != leader->run.seen.last_index)
            obstacle = "a member stays behind";
    if (obstacle)
        return obstacle;
    const struct state *state = &leader->run.server->state;
    if (lessor_count(state->leases))
        return "a lease does not expire";
    return watchers_revision() < mvcc_revision(state->kv) ? "a watcher stays behind" : NULL;
}

static void check_outcome(void)
{
    struct state *state = &node_leading()->run.server->state;
    uint32_t hash = store_hash_now(state, 0);
    watchers_finish(mvcc_revision(state->kv));
    for (struct node *n = sim.nodes; n < sim.nodes + HOSTS; n++) {
        if (!n->listed)
            continue;
        world.process = n->host->process;
        clients_record_final(n);
        if (store_hash_now(&n->run.server->state, 0) != hash)
            violation("%s ends with a different hash", n->name);
    }
    struct verdict verdict;
    check_history(&sim.history, &verdict);
    for (enum rule rule = 0; rule < RULES; rule++)
        if (verdict.violated[rule])
            violation("the history breaks \"%s\": %s", rule_name(rule), verdict.messages[rule][0]);
    history_clear(&sim.history);
}

static void trace_members(void)
{
    for (const struct node *n = sim.nodes; n < sim.nodes + sim.hosts_used; n++) {
        const struct consensus_status *s = &n->run.seen;
        trace("%s listed=%d serving=%d state=%d servers=%u voters=%u changing=%d term=%" PRIu64
              " last=%" PRIu64 " stored=%" PRIu64 " applied=%" PRIu64,
              n->name, n->listed, n->run.serving, s->state, s->n_servers,
              n->run.serving ? consensus_voters(n->run.server->raft) : 0, s->changing, s->term,
              s->last_index, s->stored, s->applied);
    }
}

static void await_recovery(void *unused)
{
    if (!sim.healed)
        faults_heal();
    const char *obstacle = find_obstacle();
    if (obstacle && world.now < deadline) {
        schedule(NULL, 20 * MS, await_recovery, NULL);
        return;
    }
    trace_members();
    if (obstacle)
        violation("the cluster does not recover: %s", obstacle);
    check_outcome();
    world.finished = true;
}

static void begin_faults(void)
{
    faults_start();
    int64_t duration = 2 * SECOND + random_below(one_in(20) ? 12 * SECOND : 2 * SECOND);
    duration *= sim.stretch;
    deadline = world.now + duration + (sim.stretch > 1 ? 3 : 1) * RECOVERY;
    schedule(NULL, duration, await_recovery, NULL);
}

static void await_progress(void *unused)
{
    bool answered = true;
    for (struct node *n = sim.nodes; n < sim.nodes + sim.founders; n++)
        answered &= n->run.serving && clients_probe(n);
    if (answered) {
        trace("every member has answered");
        clients_reset_probes();
        rounds_left--;
        deadline = world.now + SLOW_ROUND;
    } else if (world.now > deadline) {
        violation("a slow cluster makes no progress in round %d", SLOW_ROUNDS - rounds_left + 1);
    }
    if (rounds_left)
        schedule(NULL, 20 * MS, await_progress, NULL);
    else
        begin_faults();
}

/* With etcd-lite's default settings. The slowness lasts from the cold start to the end. */
static void begin_slowly(void)
{
    sim.options.heartbeat_ms = 100;
    sim.options.election_ms = 500;
    world.network_delay = one_in(5) ? 0 : 200 * MS;
    world.sync_delay = one_in(5) ? 0 : 500 * MS;
    world.throttled = !one_in(5);
    rounds_left = SLOW_ROUNDS;
    deadline = RECOVERY;
    await_progress(NULL);
}

static void choose_options(struct server_options *o)
{
    *o = (struct server_options){.data_dir = DATA_DIR, .auto_repair = true};
    o->heartbeat_ms = one_in(5) ? 100 : 40;
    o->election_ms = 5 * o->heartbeat_ms;
    o->snapshot_count = 4 + (unsigned)random_below(40);
    o->compress_from_bytes = one_in(4) ? 0 : -1;
    o->initial_check = one_in(4);
    o->corrupt_check_ms = one_in(4) ? 500 : 0;
}

void schedule_run(uint64_t seed, bool slow, bool verbose)
{
    static const int sizes[] = {1, 2, 3, 3, 3, 3, 3, 3, 4, 5};
    world_reset(seed, verbose);
    invariants_reset();
    sim = (struct simulation){.stretch = slow ? SLOW_STRETCH : 1};
    sim.hosts_used = sim.founders = sizes[random_below(ARRAY_LEN(sizes))];
    choose_options(&sim.options);
    for (int i = 0; i < HOSTS; i++) {
        struct node *n = &sim.nodes[i];
        n->host = &world.hosts[i];
        n->host->latency = 200 << random_below(6);
        n->host->disk_latency = 500 << random_below(6);
        snprintf(n->name, sizeof(n->name), "h%c", '0' + i);
        snprintf(n->url, sizeof(n->url), "http://h%c:2380", '0' + i);
        n->listed = i < sim.founders;
        if (n->listed)
            node_install(n);
    }
    watchers_start();
    clients_start();
    if (slow)
        begin_slowly();
    else
        begin_faults();
    world_run();
}
