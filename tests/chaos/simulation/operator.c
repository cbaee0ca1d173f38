/* What an administrator does with etcdctl: adds, promotes and removes members, and moves the
 * leader. Requests may overlap, and nobody waits for a healthy cluster first. */
#include "etcd-lite/kv/members.h"
#include "tests/chaos/simulation/simulation.h"

void operator_follow_membership(const struct state *state)
{
    for (struct node *n = sim.nodes; n < sim.nodes + HOSTS; n++) {
        n->listed = false;
        for (size_t i = 0; i < state->n_members; i++)
            n->listed |= strcmp(state->members[i].peer_urls[0], n->url) == 0;
        if (n->listed && !n->installed)
            node_install(n);
    }
}

static void on_changed(struct server *s, struct op *op, enum kv_status status)
{
    trace("membership change: %s", status ? kv_status_info(status)->message : "done");
    counters[COUNT_CHANGES] += status == KV_OK;
    if (status == KV_OK && op->data) /* a removal */
        sim.open_removals--;
}

static void request_change(struct node *n, struct command command)
{
    struct op op = {
        .kind = OP_MEMBER, .done = on_changed, .data = command.member_remove ? n : NULL};
    op_set_command(&op, &command);
    node_submit(n, mem_dup(&op, sizeof(op)));
}

static void add_member(struct node *asked)
{
    if (sim.hosts_used == HOSTS)
        return;
    const struct node *n = &sim.nodes[sim.hosts_used++];
    struct bytes url = {n->url, strlen(n->url)};
    struct member added = {.peer_urls = {.items = &url, .n = 1}, .is_learner = one_in(3)};
    added.id = members_new_id(&added.peer_urls, world.now);
    trace("%s is asked to add %s, learner=%d", asked->name, n->name, added.is_learner);
    request_change(asked, (struct command){.member_add = &added});
}

void operator_change_membership(struct node *n)
{
    if (!n->run.serving || !n->run.server->state.members_known)
        return;
    const struct state *state = &n->run.server->state;
    const struct member_info *m = &state->members[random_below((int64_t)state->n_members)];
    struct member_id_request id = {(int64_t)m->id};
    if (m->learner && !one_in(4)) {
        trace("%s is asked to promote %s", n->name, m->peer_urls[0]);
        request_change(n, (struct command){.member_promote = &id});
    } else if (random_below(4) + 1 >= (int64_t)state->n_members) {
        add_member(n);
    } else if (!cluster_has_damage()) { /* a repair needs a majority of the others */
        trace("%s is asked to remove %s", n->name, m->peer_urls[0]);
        sim.open_removals++;
        request_change(n, (struct command){.member_remove = &id});
    }
}

static void on_moved(struct server *s, bool moved, void *unused)
{
    trace("the leader has %s", moved ? "moved" : "not moved");
}

static void move_leader(struct server *s, struct op *op, enum kv_status status)
{
    if (status != KV_OK || !node_is_leader(s))
        return;
    unsigned position = (unsigned)random_below(consensus_status(s->raft).n_servers);
    server_move_leader(s, consensus_server(s->raft, position).id, on_moved, NULL);
}

void operator_move_leader(struct node *n)
{
    struct op op = {.kind = OP_CALL, .done = move_leader};
    if (n->run.serving)
        node_submit(n, mem_dup(&op, sizeof(op)));
}

static void on_defragmented(struct server *s, struct op *op, enum kv_status status)
{
    trace("a defragmentation has ended with status %d", status);
}

static void defragment(struct server *s, struct op *op, enum kv_status status)
{
    op->done = on_defragmented;
    if (status == KV_OK)
        server_defragment(s, op);
}

void operator_defragment(struct node *n)
{
    struct op op = {.kind = OP_CALL, .done = defragment};
    if (n->run.serving)
        node_submit(n, mem_dup(&op, sizeof(op)));
}
