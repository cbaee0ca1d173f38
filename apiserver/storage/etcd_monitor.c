/* Finds out who leads the store, or that nobody does. Each member has a thread that asks for its
 * status, so that a dead one delays no news of the others. Only what a member says counts as
 * evidence: silence may be a slow store. */
#include "apiserver/storage/etcd_monitor.h"
#include <sys/eventfd.h>
#include "apiserver/storage/etcd_client_internal.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/thread.h"
#include "common/base/timefmt.h"

enum {
    URGENT_PERIOD_MS = 200, /* while requests wait, or there is no leader */
    CALM_PERIOD_MS = 1000,
    OVERDUE_MS = 300,       /* without any answer to a request */
    LEFT_BEHIND_MS = 400,   /* without naming a leader; less than an election takes */
    EVIDENCE_MS = 2000,     /* how long one member's status outweighs another's */
    NO_MAJORITY_MS = 10000, /* without a leader; far more than an election takes */
};

struct member {
    struct etcd_monitor *monitor;
    pthread_t thread;
    unsigned index;
    bool leads;            /* by its last answer */
    int64_t had_leader_ms; /* when it last named one */
    int64_t heard_ms;
    int64_t interrupted_ms; /* when its requests were ended; 0: they may run */
};

struct etcd_monitor {
    struct etcd_client *client;
    struct etcd_watch *watch;
    int stop_fd;
    pthread_mutex_t lock; /* of the rest, and of the members */
    pthread_cond_t stopped;
    bool stopping;
    uint64_t term; /* of the leader that was seen last */
    int64_t term_seen_ms;
    unsigned started;
    struct member members[];
};

static void interrupt_requests(struct member *member, int64_t now)
{
    member->interrupted_ms = now;
    eventfd_write(member->monitor->client->servers[member->index].interrupt_fd, 1);
}

static void allow_requests(struct member *member)
{
    eventfd_t count;
    if (member->interrupted_ms)
        eventfd_read(member->monitor->client->servers[member->index].interrupt_fd, &count);
    member->interrupted_ms = 0;
}

static void follow_leader(struct member *leader, uint64_t term, int64_t now)
{
    struct etcd_monitor *m = leader->monitor;
    /* A deposed leader may not know it yet. A restored store stays at a lower term. */
    if (term < m->term && now - m->term_seen_ms < EVIDENCE_MS)
        return;
    bool is_new = m->term && term != m->term;
    m->term = term;
    m->term_seen_ms = now;
    allow_requests(leader);
    if (atomic_exchange(&m->client->current, leader->index) != leader->index)
        log_debug(1, "Went over to the store's leader");
    if (atomic_exchange(&m->client->watched, leader->index) != leader->index)
        etcd_watch_break(m->watch);
    for (unsigned i = 0; is_new && i < m->client->server_count; i++)
        if (now - m->members[i].had_leader_ms > LEFT_BEHIND_MS)
            interrupt_requests(&m->members[i], now);
}

static void note_majority(struct etcd_monitor *m)
{
    m->client->leaderless_since_ms = 0;
    if (!atomic_exchange(&m->client->has_no_majority, false))
        return;
    for (unsigned i = 0; i < m->client->server_count; i++)
        allow_requests(&m->members[i]);
}

static void note_no_leader(struct etcd_monitor *m, int64_t now)
{
    struct etcd_client *c = m->client;
    for (unsigned i = 0; i < c->server_count; i++)
        if (m->members[i].had_leader_ms == m->members[i].heard_ms &&
            now - m->members[i].heard_ms < EVIDENCE_MS)
            return;
    if (!c->leaderless_since_ms)
        c->leaderless_since_ms = now;
    if (now - c->leaderless_since_ms < NO_MAJORITY_MS || atomic_exchange(&c->has_no_majority, true))
        return;
    log_warn("The store has no majority; requests fail until it has a leader again");
    for (unsigned i = 0; i < c->server_count; i++)
        interrupt_requests(&m->members[i], now);
}

/* What members said before they all fell silent may be out of date. */
static void note_silence(struct etcd_monitor *m, int64_t now)
{
    for (unsigned i = 0; i < m->client->server_count; i++)
        if (now - m->members[i].heard_ms < EVIDENCE_MS)
            return;
    note_majority(m);
}

/* Lets go of the lock while it asks. */
static void check_member(struct member *member)
{
    struct etcd_monitor *m = member->monitor;
    struct etcd_status status = {0};
    pthread_mutex_unlock(&m->lock);
    bool answered = etcd_ask_status(m->client, member->index, m->stop_fd, &status);
    pthread_mutex_lock(&m->lock);
    int64_t now = time_monotonic_ms();
    member->leads = answered && status.leader == status.member;
    if (!answered) {
        note_silence(m, now);
        return;
    }
    member->heard_ms = now;
    if (!status.leader) {
        note_no_leader(m, now);
        return;
    }
    member->had_leader_ms = now;
    note_majority(m);
    if (member->leads)
        follow_leader(member, status.term, now);
}

static bool is_check_due(const struct member *member, int64_t checked_ms)
{
    const struct etcd_monitor *m = member->monitor;
    const struct etcd_client *c = m->client;
    int64_t now = time_monotonic_ms(), waiting_since_ms = c->waiting_since_ms;
    if (c->leaderless_since_ms || (waiting_since_ms && now - waiting_since_ms > OVERDUE_MS))
        return true;
    unsigned current = c->current;
    return c->server_count > 1 && now - checked_ms >= CALM_PERIOD_MS &&
           (member->index == current || !m->members[current].leads);
}

/* With a single endpoint there is no other member to move to, so the first check can wait. */
static int pause_ms(const struct member *member)
{
    const struct etcd_client *c = member->monitor->client;
    bool is_calm = c->server_count == 1 && !c->leaderless_since_ms && !c->waiting_since_ms &&
                   !member->interrupted_ms;
    return is_calm ? (int)time_until_tick_ms(CALM_PERIOD_MS) : URGENT_PERIOD_MS;
}

static void *monitor_member(void *arg)
{
    struct member *member = arg;
    struct etcd_monitor *m = member->monitor;
    pthread_mutex_lock(&m->lock);
    for (int64_t checked_ms = 0; !m->stopping;) {
        if (time_monotonic_ms() - member->interrupted_ms >= URGENT_PERIOD_MS)
            allow_requests(member);
        if (is_check_due(member, checked_ms)) {
            check_member(member);
            checked_ms = time_monotonic_ms();
        }
        if (!m->stopping)
            thread_cond_wait_until(&m->stopped, &m->lock, time_monotonic_ms() + pause_ms(member));
    }
    pthread_mutex_unlock(&m->lock);
    return NULL;
}

struct etcd_monitor *etcd_monitor_start(struct etcd_client *client, struct etcd_watch *watch,
                                        struct error **err)
{
    struct etcd_monitor *m = mem_alloc(sizeof *m + client->server_count * sizeof *m->members);
    m->client = client;
    m->watch = watch;
    m->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    pthread_mutex_init(&m->lock, NULL);
    thread_cond_init(&m->stopped);
    for (unsigned i = 0; i < client->server_count; i++)
        m->members[i] = (struct member){.monitor = m, .index = i};
    while (m->stop_fd >= 0 && m->started < client->server_count &&
           thread_start(&m->members[m->started].thread, monitor_member, &m->members[m->started]))
        m->started++;
    if (m->started == client->server_count)
        return m;
    error_setf(err, "cannot start the threads that monitor the store");
    etcd_monitor_stop(m);
    return NULL;
}

void etcd_monitor_stop(struct etcd_monitor *monitor)
{
    if (!monitor)
        return;
    pthread_mutex_lock(&monitor->lock);
    monitor->stopping = true;
    pthread_cond_broadcast(&monitor->stopped);
    pthread_mutex_unlock(&monitor->lock);
    eventfd_write(monitor->stop_fd, 1);
    for (unsigned i = 0; i < monitor->started; i++)
        pthread_join(monitor->members[i].thread, NULL);
    if (monitor->stop_fd >= 0)
        close(monitor->stop_fd);
    pthread_cond_destroy(&monitor->stopped);
    pthread_mutex_destroy(&monitor->lock);
    free(monitor);
}
