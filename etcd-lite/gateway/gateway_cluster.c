/* etcd's Maintenance service (status, alarms, defragmentation, hashes, moving the leader), and
 * the space quota, which is checked before a write is proposed. Monitors are answered in
 * gateway_monitor.c. Calls about members stand in gateway_member.c. */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "etcd-lite/gateway/gateway_internal.h"

static void on_status(struct server *s, struct op *op, enum kv_status status)
{
    struct call *c = (struct call *)op;
    if (status) {
        call_fail(c, status);
        return;
    }
    struct server_status st;
    server_get_status(s, &st);
    int64_t size = (int64_t)mvcc_bytes(server_state(s)->kv);
    struct status_response resp = {.header = call_header(c),
                                   .version = {API_VERSION, strlen(API_VERSION)},
                                   .db_size = size,
                                   .db_size_in_use = size,
                                   .leader = (int64_t)st.leader,
                                   .raft_index = (int64_t)st.index,
                                   .raft_term = (int64_t)st.term,
                                   .raft_applied_index = (int64_t)st.applied,
                                   .is_learner = st.is_learner};
    const enum kv_status errors[] = {st.leader ? KV_OK : KV_NO_LEADER, server_trouble(s)};
    for (size_t i = 0; i < ARRAY_LEN(errors); i++) {
        const char *text = kv_status_info(errors[i])->message;
        if (errors[i])
            *(struct bytes *)msg_list_add(&resp.errors, sizeof(struct bytes), &c->arena) =
                (struct bytes){text, strlen(text)};
    }
    struct msg_list alarms = {0};
    state_list_alarms(server_state(s), ALARM_NONE, &c->arena, &alarms);
    const struct alarm_member *alarm = alarms.items;
    for (size_t i = 0; i < alarms.n; i++) {
        char text[80];
        int n = snprintf(text, sizeof(text), "memberID:%llu alarm:%s ",
                         (unsigned long long)alarm[i].member_id,
                         alarm[i].alarm == ALARM_NOSPACE ? "NOSPACE" : "CORRUPT");
        *(struct bytes *)msg_list_add(&resp.errors, sizeof(struct bytes), &c->arena) =
            (struct bytes){arena_dup(&c->arena, text, (size_t)n), (size_t)n};
    }
    call_answer(c, &status_response_type, &resp);
}

void handle_status(struct call *c)
{
    if (call_parse(c, &empty_type))
        call_submit(c, OP_CALL, on_status);
}

/* --- alarms --- */
static void on_alarm_raised(struct server *s, struct op *op, enum kv_status status)
{
    (void)s;
    (void)status; /* it is raised again by the next request that does not fit */
    free(op);
}

enum kv_status call_check_quota(struct call *c, size_t cost)
{
    struct server *s = c->g->server;
    struct server_status st;
    server_get_status(s, &st);
    if (!st.quota || st.bytes + cost <= st.quota)
        return KV_OK;
    struct response_header self = {0};
    server_fill_header(s, &self);
    struct state *state = server_state(s);
    pthread_rwlock_rdlock(&state->lock);
    bool raised = state_has_alarm(state, ALARM_NOSPACE);
    pthread_rwlock_unlock(&state->lock);
    if (!raised) {
        log_warn("The space quota is exceeded: raising an alarm", "bytes",
                 log_int((long long)st.bytes), "quota", log_int((long long)st.quota));
        struct op *op = mem_alloc(sizeof(*op));
        op->kind = OP_PROPOSE;
        op->done = on_alarm_raised;
        op_set_command(op, &(struct command){.alarm = &(struct alarm_request){
                                                 ALARM_ACTIVATE, self.member_id, ALARM_NOSPACE}});
        server_submit(s, op);
    }
    return KV_NO_SPACE;
}

static void on_alarms_confirmed(struct server *s, struct op *op, enum kv_status status)
{
    struct call *c = (struct call *)op;
    if (status) {
        call_fail(c, status);
        return;
    }
    struct alarm_response resp = {.header = call_header(c)};
    state_list_alarms(server_state(s), ((struct alarm_request *)c->request)->alarm, &c->arena,
                      &resp.alarms);
    call_answer(c, &alarm_response_type, &resp);
}

void handle_alarm(struct call *c)
{
    if (!call_parse(c, &alarm_request_type))
        return;
    struct alarm_request *r = c->request;
    if (r->action == ALARM_GET) {
        call_submit(c, OP_READ, on_alarms_confirmed);
    } else if (r->action > ALARM_DEACTIVATE || r->alarm < ALARM_NONE || r->alarm > ALARM_CORRUPT) {
        call_fail(c, KV_UNIMPLEMENTED);
    } else {
        op_set_command(&c->op, &(struct command){.alarm = r});
        call_submit(c, OP_PROPOSE, call_on_proposed);
    }
}

static void on_defragmented(struct server *s, struct op *op, enum kv_status status)
{
    (void)s;
    struct call *c = (struct call *)op;
    if (status)
        call_fail(c, status);
    else
        call_answer(c, &header_response_type, &(struct header_response){call_header(c)});
}

static void start_defragmentation(struct server *s, struct op *op, enum kv_status status)
{
    op->done = on_defragmented;
    if (status)
        on_defragmented(s, op, status);
    else
        server_defragment(s, op);
}

/* The files of the snapshot become one; what malloc holds unused goes back to the kernel. */
void handle_defragment(struct call *c)
{
    if (!call_parse(c, &empty_type))
        return;
    malloc_trim(0);
    call_submit(c, OP_CALL, start_defragmentation);
}

/* --- sums over the store --- */
static void on_hash(struct server *s, void *data, const struct store_hash *h)
{
    (void)s;
    struct call *c = data;
    if (h->status) {
        call_fail(c, h->status);
        return;
    }
    struct hash_kv_response resp = {
        .header = call_header(c),
        .hash = h->hash,
        .compact_revision = h->compact_revision ? h->compact_revision : -1 /* as etcd */};
    call_answer(c, &hash_kv_response_type, &resp);
}

static void on_hash_kv_here(struct server *s, struct op *op, enum kv_status status)
{
    struct call *c = (struct call *)op;
    const struct hash_kv_request *r = c->request;
    if (status)
        call_fail(c, status);
    else
        server_hash(s, r->revision > 0 ? r->revision : 0, 0, on_hash, c);
}

void handle_hash_kv(struct call *c)
{
    if (call_parse(c, &hash_kv_request_type))
        call_submit(c, OP_CALL, on_hash_kv_here);
}

static void on_hash_here(struct server *s, struct op *op, enum kv_status status)
{
    struct call *c = (struct call *)op;
    if (status)
        call_fail(c, status);
    else
        server_hash(s, 0, 0, on_hash, c);
}

/* Of all that is kept. */
void handle_hash(struct call *c)
{
    if (call_parse(c, &empty_type))
        call_submit(c, OP_CALL, on_hash_here);
}

/* --- handing the lead to another member --- */
static void on_moved(struct server *s, bool moved, void *data)
{
    (void)s;
    struct call *c = data;
    struct header_response resp = {call_header(c)};
    if (moved)
        call_answer(c, &header_response_type, &resp);
    else
        call_fail(c, KV_TIMEOUT);
}

static void on_move_here(struct server *s, struct op *op, enum kv_status status)
{
    struct call *c = (struct call *)op;
    const struct move_leader_request *r = c->request;
    if (!status)
        status = server_move_leader(s, (uint64_t)r->target_id, on_moved, c);
    if (status)
        call_fail(c, status);
}

void handle_move_leader(struct call *c)
{
    if (call_parse(c, &move_leader_request_type))
        call_submit(c, OP_CALL, on_move_here);
}
