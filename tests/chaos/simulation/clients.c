/* Clients, which submit operations as the gateway does and record them for the history checks. An
 * operation is recorded as unknown when it begins, and corrected when its answer comes. */
#include <inttypes.h>
#include "tests/chaos/simulation/simulation.h"

#define CLIENTS 4
#define KEYS    2
/* Then all go on to new keys: the search for an order is exponential in the unknown operations. */
#define OPERATIONS_PER_KEYS 24
#define LEASE_TTL           2

struct client {
    int64_t number, pause; /* a probe has no pause */
    struct node *node;
    struct request *waiting; /* for this answer, or until it loses patience */
    int64_t patient_until;
    int64_t known[KEYS]; /* revisions to compare with */
    int64_t lease, renew_at;
    bool granted, attached;
    int64_t successes;
};

struct request {
    struct op op; /* first */
    struct client *client;
    size_t record, n_records;
};

static struct clients {
    struct client regular[CLIENTS], lessee, probes[HOSTS];
    int64_t operations, values;
} all;

/* Some are long enough to be compressed, and to be read from snapshot files. */
static size_t value_size(int64_t number)
{
    return sizeof(number) * (number % 4 ? 1 : 20);
}

static struct bytes value_bytes(int64_t number, struct arena *a)
{
    int64_t *words = arena_alloc(a, value_size(number));
    for (size_t i = 0; i < value_size(number) / sizeof(number); i++)
        words[i] = number;
    return (struct bytes){(char *)words, value_size(number)};
}

int64_t value_number(struct bytes value)
{
    int64_t number = 0;
    if (value.n >= sizeof(number))
        memcpy(&number, value.p, sizeof(number));
    bool intact = value.n == value_size(number) &&
                  memcmp(value.p, value.p + sizeof(number), value.n - sizeof(number)) == 0;
    return intact ? number : -1;
}

static struct bytes key_of(const struct hist_record *r)
{
    return (struct bytes){r->key, r->key ? strlen(r->key) : 0};
}

/* --- answers --- */
static int64_t note_found(struct hist_record *r, const struct key_value *kv)
{
    r->mod = kv->mod_revision;
    r->version = kv->version;
    return value_number(kv->value);
}

static void read_key(struct server *s, struct hist_record *r)
{
    cleanup_arena struct arena a = {0};
    struct range_response found = {0};
    if (state_range(&s->state, &(struct range_request){.key = key_of(r)}, &a, &found, NULL))
        violation("%s cannot be read", r->key);
    r->rev = found.header->revision;
    r->value = found.kvs.n ? note_found(r, found.kvs.items) : 0;
}

static void note_result(struct server *s, const struct op *op, struct hist_record *r)
{
    r->outcome = HIST_OK;
    if (op->kind == OP_PROPOSE)
        r->rev = op->result->header->revision;
    if (r->kind == HIST_GET || r->kind == HIST_SGET) {
        read_key(s, r);
    } else if (r->kind == HIST_DELETE) {
        r->done = ((struct delete_range_response *)op->result->response)->deleted > 0;
    } else if (r->kind == HIST_CAS) {
        const struct txn_response *txn = op->result->response;
        const struct response_op *first = txn->responses.items;
        r->done = txn->succeeded;
        if (!r->done && first->range->kvs.n)
            r->seen = note_found(r, first->range->kvs.items);
    } else if (r->kind == HIST_KEEPALIVE) {
        r->ttl = op->ttl;
        r->outcome = op->ttl > 0 ? HIST_OK : HIST_FAIL;
    }
}

static void on_answer(struct server *s, struct op *op, enum kv_status status)
{
    struct request *request = (struct request *)op;
    struct client *c = request->client;
    for (size_t i = 0; i < request->n_records; i++) {
        struct hist_record *r = &sim.history.records[request->record + i];
        r->ret = world.now;
        if (status == KV_OK)
            note_result(s, op, r);
        else if (op->kind == OP_PROPOSE && (op->result || status == KV_NO_LEADER))
            r->outcome = HIST_FAIL;
        if (r->key && status == KV_OK)
            c->known[r->key[strlen(r->key) - 1] % KEYS] = r->mod ? r->mod : r->value ? r->rev : 0;
        if (r->lease && r->lease == c->lease && r->outcome != HIST_UNKNOWN)
            c->granted = r->outcome == HIST_OK;
        if (world.verbose) {
            char text[512];
            hist_describe(r, text, sizeof(text));
            trace("%s", text);
        }
    }
    counters[COUNT_ANSWERS] += status == KV_OK;
    if (c->waiting == request) {
        c->waiting = NULL;
        c->successes += status == KV_OK;
    }
    free(request);
}

/* --- requests --- */
static struct request *new_request(struct client *c, enum op_kind kind)
{
    struct request request = {{.kind = kind, .done = on_answer}, c, sim.history.n, 0};
    all.operations++;
    c->patient_until = world.now + sim.stretch * (c->pause ? random_below(400 * MS) : 2 * SECOND);
    return c->waiting = mem_dup(&request, sizeof(request));
}

static void add_record(struct request *request, struct hist_record *r)
{
    const struct client *c = request->client;
    r->outcome = HIST_UNKNOWN;
    r->op = all.operations;
    r->client = c->number;
    r->member = c->node->host->number;
    r->conn = c->node->starts;
    r->inv = world.now;
    if (r->kind == HIST_PUT || r->kind == HIST_CAS)
        r->value = ++all.values;
    history_add(&sim.history, r);
    request->n_records++;
}

static void propose(struct request *request, struct command command)
{
    op_set_command(&request->op, &command);
    node_submit(request->client->node, &request->op);
}

static void send_query(struct client *c, enum op_kind kind, struct hist_record r)
{
    struct request *request = new_request(c, kind);
    request->op.lease = r.lease;
    request->op.renew = true;
    add_record(request, &r);
    node_submit(c->node, &request->op);
}

static void send_change(struct client *c, struct hist_record r)
{
    cleanup_arena struct arena a = {0};
    struct request *request = new_request(c, OP_PROPOSE);
    add_record(request, &r);
    struct put_request put = {
        .key = key_of(&r), .value = value_bytes(r.value, &a), .lease = r.lease};
    struct compare compare = {.target = COMPARE_MOD, .key = put.key, .mod_revision = r.expect};
    struct request_op success = {.put = &put},
                      failure = {.range = &(struct range_request){.key = put.key}};
    struct txn_request swap = {
        {.items = &compare, .n = 1}, {.items = &success, .n = 1}, {.items = &failure, .n = 1}};
    const struct command commands[] = {
        [HIST_PUT] = {.put = &put},
        [HIST_CAS] = {.txn = &swap},
        [HIST_DELETE] = {.delete_range = &(struct delete_range_request){.key = put.key}},
        [HIST_GRANT] = {.lease_grant = &(struct lease_grant_request){r.ttl, r.lease}},
        [HIST_REVOKE] = {.lease_revoke = &(struct lease_id_request){r.lease}}};
    propose(request, commands[r.kind]);
}

static void put_all_keys(struct client *c, const char *key)
{
    cleanup_arena struct arena a = {0};
    struct request *request = new_request(c, OP_PROPOSE);
    struct put_request puts[KEYS];
    struct request_op steps[KEYS];
    for (int i = 0; i < KEYS; i++) {
        struct hist_record r = {.kind = HIST_PUT, .key = arena_strdup(&a, key)};
        r.key[strlen(key) - 1] = (char)('0' + i);
        add_record(request, &r);
        puts[i] = (struct put_request){.key = key_of(&r), .value = value_bytes(r.value, &a)};
        steps[i] = (struct request_op){.put = &puts[i]};
    }
    struct txn_request txn = {.success = {.items = steps, .n = KEYS}};
    propose(request, (struct command){.txn = &txn});
}

static void use_keys(struct client *c)
{
    char key[48];
    int64_t k = random_below(KEYS), dice = random_below(100);
    snprintf(key, sizeof(key), "r/%" PRId64 "/%" PRId64, all.operations / OPERATIONS_PER_KEYS, k);
    struct compaction_request compaction = {.revision = watchers_revision()};
    if (dice < 30)
        send_query(c, OP_READ, (struct hist_record){.kind = HIST_GET, .key = key});
    else if (dice < 35)
        send_query(c, OP_CALL, (struct hist_record){.kind = HIST_SGET, .key = key});
    else if (dice < 60)
        send_change(c, (struct hist_record){.kind = HIST_PUT, .key = key});
    else if (dice < 78)
        send_change(c, (struct hist_record){.kind = HIST_CAS, .key = key, .expect = c->known[k]});
    else if (dice < 88)
        send_change(c, (struct hist_record){.kind = HIST_DELETE, .key = key});
    else if (dice < 97)
        put_all_keys(c, key);
    else
        propose(new_request(c, OP_PROPOSE), (struct command){.compaction = &compaction});
}

/* A lease is granted, gets a key, and is renewed, sometimes only just in time. */
static void use_lease(struct client *c)
{
    char key[32];
    snprintf(key, sizeof(key), "l/%" PRId64, c->lease);
    if (!c->granted) {
        c->lease = ++all.values;
        c->attached = false;
        send_change(c,
                    (struct hist_record){.kind = HIST_GRANT, .lease = c->lease, .ttl = LEASE_TTL});
    } else if (!c->attached) {
        c->attached = true;
        send_change(c, (struct hist_record){.kind = HIST_PUT, .key = key, .lease = c->lease});
    } else if (world.now < c->renew_at) {
        send_query(c, OP_READ, (struct hist_record){.kind = HIST_GET, .key = key});
    } else if (one_in(10)) {
        send_change(c, (struct hist_record){.kind = HIST_REVOKE, .lease = c->lease});
    } else {
        c->renew_at = world.now + (one_in(3) ? LEASE_TTL * SECOND - c->pause : 600 * MS);
        send_query(c, OP_LEASE, (struct hist_record){.kind = HIST_KEEPALIVE, .lease = c->lease});
    }
}

static bool is_waiting(const struct client *c)
{
    return c->waiting && world.now < c->patient_until;
}

static void run_client(void *client)
{
    struct client *c = client;
    if (sim.healed)
        return;
    schedule(NULL, random_below(one_in(3) ? 4 * MS : 3 * c->pause), run_client, c);
    if (is_waiting(c))
        return;
    if (!c->node || !c->node->run.serving || c->waiting || one_in(3))
        c->node = node_serving();
    if (c->node && c == &all.lessee)
        use_lease(c);
    else if (c->node)
        use_keys(c);
}

void clients_start(void)
{
    all = (struct clients){.lessee = {.number = CLIENTS, .pause = 100 * MS}};
    int64_t pause = (25 + random_below(75)) * MS;
    for (int i = 0; i < CLIENTS; i++) {
        all.regular[i] = (struct client){.number = i, .pause = pause};
        run_client(&all.regular[i]);
    }
    if (one_in(4))
        run_client(&all.lessee);
}

bool clients_probe(struct node *n)
{
    struct client *c = &all.probes[n->host->number];
    c->node = n;
    if (c->successes == 0 && !is_waiting(c))
        send_change(c, (struct hist_record){.kind = HIST_PUT, .key = n->name});
    else if (c->successes == 1 && !is_waiting(c))
        send_query(c, OP_READ, (struct hist_record){.kind = HIST_GET, .key = n->name});
    return c->successes == 2;
}

void clients_reset_probes(void)
{
    memset(all.probes, 0, sizeof(all.probes));
}

void clients_record_final(struct node *n)
{
    cleanup_arena struct arena a = {0};
    struct range_request everything = {.key = {"", 1}, .range_end = {"", 1}};
    struct range_response found = {0};
    if (state_range(&n->run.server->state, &everything, &a, &found, NULL))
        violation("%s cannot list its keys", n->name);
    struct hist_record r = {
        .kind = HIST_END, .member = n->host->number, .rev = found.header->revision};
    history_add(&sim.history, &r);
    const struct key_value *kvs = found.kvs.items;
    for (size_t i = 0; i < found.kvs.n; i++) {
        r.kind = HIST_FINAL;
        r.key = arena_strndup(&a, kvs[i].key.p, kvs[i].key.n);
        r.value = note_found(&r, &kvs[i]);
        r.lease = kvs[i].lease;
        history_add(&sim.history, &r);
    }
}
